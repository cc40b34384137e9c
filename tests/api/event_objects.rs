//! `data.object` of events: the resource as its `GET` returns it.

use janua_tests::node::answer;
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

/// Sends a request of a server, in an organization unless its id is empty. Returns the resource of the response.
async fn call(node: &Node, organization: &str, method: Method, path: &str, body: Value) -> Value {
    let mut request = node.server(method, path);
    if !organization.is_empty() {
        request = request.header("X-Organization-ID", organization);
    }
    let response = answer(if body.is_null() { request } else { request.json(&body) }).await;
    assert!(response.status < 300, "{path}: {}", response.text);
    response.body.get("data").unwrap_or(&response.body).clone()
}

async fn get(node: &Node, organization: &str, path: &str) -> Value {
    call(node, organization, Method::GET, path, Value::Null).await
}

async fn events(node: &Node, types: &str) -> Vec<Value> {
    let page = get(node, "", &format!("/events?limit=1000&types={types}")).await;
    page["events"].as_array().expect("events").clone()
}

async fn last_object(node: &Node, event_type: &str) -> Value {
    let last = events(node, event_type).await.pop();
    last.unwrap_or_else(|| panic!("no {event_type}"))["data"]["object"].clone()
}

/// Fails unless the last event of a type has every field of a resource, apart from `absent`.
async fn expect_object(node: &Node, event_type: &str, resource: &Value, absent: &[&str]) {
    let object = last_object(node, event_type).await;
    for (name, value) in resource.as_object().expect("a resource") {
        let expected = (!absent.contains(&name.as_str())).then_some(value);
        assert_eq!(object.get(name), expected, "{name} of {event_type}: {object}");
    }
}

async fn import(node: &Node, lines: &[Value]) {
    let body: Vec<_> = lines.iter().map(Value::to_string).collect();
    let request = node.server(Method::POST, "/users/import").body(body.join("\n"));
    answer(request.header("Content-Type", "application/x-ndjson")).await.expect_ok(200);
}

fn id(resource: &Value) -> &str {
    resource["id"].as_str().expect("an id")
}

#[tokio::test]
async fn the_events_of_an_account_contain_it_until_it_is_erased() {
    let node = Node::start().await;
    let line = json!({
        "email": "ada@example.com", "firstName": "Ada", "lastName": "Lovelace", "externalId": "crm-7",
        "metadata": { "team": "engines", "share": 0.1 },
    });
    import(&node, &[line]).await;
    let path = format!("/users/{}", id(&last_object(&node, "user.created").await));
    expect_object(&node, "user.created", &get(&node, "", &path).await, &[]).await;
    let changes = json!({ "phoneNumber": "+14155550123", "emailVerified": true });
    for (event_type, method, action, body) in [
        ("user.updated", Method::PATCH, "", changes),
        ("user.password_changed", Method::PATCH, "", json!({ "password": "Another-river-77!" })),
        ("user.suspended", Method::POST, "/suspend", Value::Null),
        ("user.reactivated", Method::POST, "/reactivate", Value::Null),
    ] {
        call(&node, "", method, &format!("{path}{action}"), body).await;
        expect_object(&node, event_type, &get(&node, "", &path).await, &[]).await;
    }

    call(&node, "", Method::DELETE, &path, Value::Null).await;
    wait::until("the values are erased", async || {
        let text = Value::from(events(&node, "*").await).to_string();
        let values = ["ada@", "Lovelace", "engines", "+1415555"];
        (!values.iter().any(|value| text.contains(value))).then_some(())
    })
    .await;
    assert_eq!(last_object(&node, "user.deleted").await["externalId"], "crm-7");
    assert_eq!(get(&node, "", "/audit/verify").await["valid"], true);

    let bob = node.register_verified("bob").await;
    let path = format!("/users/{}", bob.id);
    assert_eq!(last_object(&node, "user.email_verified").await["emailVerified"], true);
    bob.session.put("/users/me", json!({ "email": "robert@example.com" })).await.expect_ok(200);
    let pending = json!({ "pendingEmail": get(&node, "", &path).await["pendingEmail"] });
    expect_object(&node, "user.updated", &pending, &[]).await;
}

#[tokio::test]
async fn only_the_owner_of_a_directory_receives_its_id_as_the_external_id() {
    let node = Node::start().await;
    let acme = call(&node, "", Method::POST, "/organizations", json!({ "name": "Acme" })).await;
    let domains = format!("/organizations/{}/domains", id(&acme));
    let domain = json!({ "domain": "example.com", "verified": true });
    call(&node, "", Method::POST, &domains, domain).await;
    // The organization would end with its only member.
    call(&node, id(&acme), Method::POST, "/scim/v2/Users", json!({ "userName": "b@example.com" }))
        .await;
    for (org, deletion) in [("", "/users"), (id(&acme), "/users"), (id(&acme), "/scim/v2/Users")] {
        let resource = json!({ "userName": "ada@example.com", "externalId": "okta-1" });
        let user = call(&node, org, Method::POST, "/scim/v2/Users", resource).await;
        let account = get(&node, "", &format!("/users/{}", id(&user))).await;
        let shown = |reader: &str, id: &str| json!((reader == org).then_some(id));
        assert_eq!(account["externalId"], shown("", "okta-1"));
        expect_object(&node, "user.created", &account, &[]).await;
        let resource = json!({ "userName": "ada@example.com", "externalId": "okta-2" });
        call(&node, org, Method::PUT, &format!("/scim/v2/Users/{}", id(&user)), resource).await;
        assert_eq!(last_object(&node, "user.updated").await["externalId"], shown("", "okta-2"));

        let path = format!("{deletion}/{}", id(&user));
        let scope = if deletion == "/users" { "" } else { org };
        call(&node, scope, Method::DELETE, &path, Value::Null).await;
        for reader in ["", org] {
            let page = get(&node, reader, "/events?types=user.deleted").await;
            let last = page["events"].as_array().and_then(|all| all.last()).expect("an event");
            let object = &last["data"]["object"];
            assert_eq!(
                (&object["id"], &object["externalId"]),
                (&user["id"], &shown(reader, "okta-2"))
            );
        }
    }
}

#[tokio::test]
async fn an_event_that_waits_behind_a_failed_delivery_arrives_without_erased_values() {
    let setup = Node::with("outbound.allow_private_addresses", true);
    let node = setup.with("webhooks.retries", "5s").start().await;
    let receiver = WebhookReceiver::start().await;
    receiver.will_answer(&[500]);
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    call(&node, "", Method::POST, "/webhooks", webhook).await;
    let lines = ["ada", "bob"].map(|name| json!({ "email": format!("{name}@example.com") }));
    import(&node, &lines).await;
    receiver.call(0).await;
    let bob = last_object(&node, "user.created").await;
    call(&node, "", Method::DELETE, &format!("/users/{}", id(&bob)), Value::Null).await;
    let delivered = receiver.call(2).await;
    assert_eq!(delivered.body["data"]["object"]["id"], bob["id"]);
    assert!(!delivered.text.contains("bob@"), "{}", delivered.text);
}

#[tokio::test]
async fn a_response_that_quotes_an_erased_event_is_not_shown() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    receiver.will_quote();
    let webhook = json!({ "url": receiver.url(), "events": ["user.created"] });
    let webhook = call(&node, "", Method::POST, "/webhooks", webhook).await;
    let ada = call(&node, "", Method::POST, "/users", json!({ "email": "ada@example.com" })).await;
    let path = format!("/webhooks/{}/deliveries", id(&webhook));
    let is_quoted = async || {
        let page = get(&node, "", &path).await;
        page["deliveries"][0]["response"]["body"].as_str().map(|body| !body.is_empty())
    };
    assert!(wait::until("the delivery is listed", async || is_quoted().await).await);
    call(&node, "", Method::DELETE, &format!("/users/{}", id(&ada)), Value::Null).await;
    wait::until("the quote is gone", async || is_quoted().await.filter(|quoted| !quoted)).await;
}

#[tokio::test]
async fn the_events_of_an_organization_contain_its_resources() {
    let node = Node::start().await;
    let created = call(&node, "", Method::POST, "/organizations", json!({ "name": "Acme" })).await;
    let org = id(&created);
    let base = format!("/organizations/{}", id(&created));
    let post = async |path: &str, body: Value| call(&node, org, Method::POST, path, body).await;
    let first =
        async |list: &str| get(&node, org, &format!("{base}/{list}")).await[list][0].clone();
    expect_object(&node, "organization.created", &get(&node, org, &base).await, &[]).await;
    let changes = json!({
        "slug": "other", "settings": { "sessionTimeout": 3600 },
        "metadata": { "region": "eu" }, "externalId": "cus-1", "maxMembers": 9,
    });
    call(&node, org, Method::PUT, &base, changes).await;
    expect_object(&node, "organization.updated", &get(&node, org, &base).await, &[]).await;

    let role = post("/roles", json!({ "name": "Editor", "permissions": ["content:*"] })).await;
    let role_path = format!("/roles/{}", id(&role));
    expect_object(&node, "role.created", &get(&node, org, &role_path).await, &[]).await;
    let user = call(&node, "", Method::POST, "/users", json!({ "email": "a@example.com" })).await;
    let member = json!({ "userId": user["id"], "permissions": ["billing:read"] });
    post(&format!("{base}/members"), member).await;
    expect_object(&node, "organization.member_added", &first("members").await, &[]).await;
    post(&format!("{role_path}/members"), json!({ "userId": user["id"] })).await;
    expect_object(&node, "organization.role_changed", &first("members").await, &[]).await;
    call(&node, org, Method::PATCH, &role_path, json!({ "name": "Author" })).await;
    expect_object(&node, "role.updated", &get(&node, org, &role_path).await, &[]).await;

    post(&format!("{base}/invites"), json!({ "email": "b@example.com", "message": "Hi" })).await;
    expect_object(&node, "organization.invite_created", &first("invites").await, &[]).await;
    for (event_type, is_verified) in [("domain_added", false), ("domain_verified", true)] {
        let domain = json!({ "domain": "acme.example", "verified": is_verified });
        post(&format!("{base}/domains"), domain).await;
        let event_type = format!("organization.{event_type}");
        expect_object(&node, &event_type, &first("domains").await, &["txtName"]).await;
    }
    let connection = json!({ "type": "oidc", "enabled": false });
    post(&format!("{base}/connections"), connection).await;
    let connection = first("connections").await;
    let absent =
        ["redirectUri", "spEntityId", "acsUrl", "spMetadataUrl", "warnings", "lastFailure"];
    expect_object(&node, "organization.connection_created", &connection, &absent).await;
    let group =
        json!({ "displayName": "IT", "externalId": "G-1", "members": [{ "value": user["id"] }] });
    let group = post("/scim/v2/Groups", group).await;
    expect_object(&node, "group.created", &group, &["schemas", "meta", "members"]).await;

    call(&node, org, Method::DELETE, &base, Value::Null).await;
    let deleted = last_object(&node, "organization.deleted").await;
    assert_eq!(deleted["memberIds"], json!([user["id"]]));
}

#[tokio::test]
async fn the_events_of_a_tenant_contain_its_resources_without_secrets() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let key =
        json!({ "name": "CRM", "type": "secret", "scopes": ["users:read"], "rateLimit": "5/min" });
    let webhook = json!({
        "url": "http://127.0.0.1:9/", "events": ["group.*"], "description": "CRM",
        "headers": { "Authorization": "Bearer of-the-receiver" },
    });
    for (list, kind, body, secret, changes) in [
        ("/api-keys", "api_key", key, "key", json!({ "name": "ERP" })),
        ("/webhooks", "webhook", webhook, "secret", json!({ "ordering": "strict" })),
    ] {
        let created = call(&node, "", Method::POST, list, body).await;
        let absent = [secret, "backlog", "lastSuccessAt", "failingSince"];
        expect_object(&node, &format!("{kind}.created"), &created, &absent).await;
        let path = format!("{list}/{}", id(&created));
        call(&node, "", Method::PATCH, &path, changes).await;
        expect_object(&node, &format!("{kind}.updated"), &get(&node, "", &path).await, &absent)
            .await;
    }
    assert!(!Value::from(events(&node, "*").await).to_string().contains("of-the-receiver"));
    let permission = json!({ "id": "invoices:read", "name": "Read invoices", "roles": ["member"] });
    let permission = call(&node, "", Method::POST, "/permissions", permission).await;
    expect_object(&node, "permission.created", &permission, &[]).await;
    let changes = json!({ "roles": ["viewer"] });
    let permission = call(&node, "", Method::PATCH, "/permissions/invoices:read", changes).await;
    expect_object(&node, "permission.updated", &permission, &[]).await;
    let renaming = Some(json!({ "name": "Other" }));
    let tenant = node.operator(Method::PATCH, "/admin/tenants/default", renaming).await;
    expect_object(
        &node,
        "tenant.updated",
        tenant.expect_ok(200).data(),
        &[
            "settings",
            "createdAt",
            "users",
            "storageUsed",
            "storageQuota",
            "storageState",
            "publicUrl",
            "issuerPath",
            "shard",
            "movingTo",
            "status",
            "purgeAt",
            "requestsPerSecond",
            "writesPerSecond",
            "etag",
        ],
    )
    .await;
}

#[tokio::test]
async fn lists_streams_and_the_audit_log_accept_the_patterns_of_webhooks() {
    let node = Node::start().await;
    node.register("alice").await.log_in().await;
    let types = async |patterns: &str| -> Vec<Value> {
        events(&node, patterns).await.iter().map(|event| event["type"].clone()).collect()
    };
    assert_eq!(types("user.*").await, ["user.created"]);
    assert_eq!(types("auth.*,user.created,user.*").await[0], "user.created");
    assert!(types("auth.*").await.contains(&json!("auth.login")));
    assert_eq!(events(&node, "*").await.len(), get(&node, "", "/audit/verify").await["checked"]);
    for pattern in ["users.*", "user*", "*.created", "*,other"] {
        let request = node.server(Method::GET, &format!("/events?types={pattern}"));
        answer(request).await.expect_error(400, "validation_error");
    }
    let found =
        call(&node, "", Method::POST, "/audit/events", json!({ "eventType": "user.*" })).await;
    assert_eq!(found["events"][0]["eventType"], "user.login");
    let stream = node.server(Method::GET, "/events/stream?after=0&types=user.*").send().await;
    let mut stream = stream.expect("a response");
    let mut text = String::new();
    while !text.contains("alice@") {
        text += &String::from_utf8_lossy(&stream.chunk().await.expect("a body").expect("a chunk"));
    }
    assert!(!text.contains("tenant.created"), "{text}");
}
