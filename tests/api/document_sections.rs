//! Permissions, webhooks, hooks, API keys and texts in the configuration document.

use janua_base::secret::Secret;
use janua_services::outbound::standard_signature;
use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::{Node, Response, WebhookReceiver};
use reqwest::Method;
use serde_json::{Value, json};

const PATH: &str = "/tenant/configuration";
const KEY: &str = "jsk_given-by-the-document-0123456789";

async fn start() -> (Node, WebhookReceiver, Value) {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    let document = json!({
        "source": "git",
        "permissions": { "projects:read": { "name": "Read projects", "roles": ["member"] } },
        "webhooks": { "crm": { "url": receiver.url(), "events": ["user.deleted"] } },
        "hooks": { "login": { "url": receiver.url() } },
        "apiKeys": { "ci": { "type": "secret", "scopes": ["tenant:read"], "key": KEY } },
        "texts": { "de": { "texts": { "sign_in": "Herein" } } },
    });
    (node, receiver, document)
}

async fn apply(node: &Node, query: &str, document: &Value) -> Response {
    node.manage(Method::PUT, &format!("{PATH}{query}"), document.clone()).await
}

async fn get(node: &Node, path: &str) -> Value {
    node.manage(Method::GET, path, Value::Null).await.expect_ok(200).data().clone()
}

/// The entry of a list that the document manages.
async fn managed(node: &Node, path: &str, list: &str) -> Value {
    let all = get(node, path).await;
    let found = all[list].as_array().expect("a list").iter().find(|one| one["managedBy"] == "git");
    found.expect(path).clone()
}

async fn managed_path(node: &Node, path: &str, list: &str) -> String {
    format!("{path}/{}", managed(node, path, list).await["id"].as_str().expect("an id"))
}

async fn tenant_of(node: &Node, key: &str) -> Response {
    answer(node.api.request(Method::GET, "/tenant").header("X-API-Key", key)).await
}

fn changes(response: Response) -> usize {
    response.expect_ok(200).data()["changes"].as_array().expect("changes").len()
}

#[tokio::test]
async fn only_the_document_changes_its_resources_and_only_force_undoes_a_revocation() {
    let (node, receiver, mut document) = start().await;
    let applied = apply(&node, "", &document).await.expect_ok(200);
    has_exactly(&applied.data()["secrets"], &["hooks.login", "webhooks.crm"]);
    let mut export = get(&node, PATH).await;
    has_exactly(&export["apiKeys"], &["ci"]);
    assert!(!export.to_string().contains("jsk_") && !export.to_string().contains("whsec_"));
    export["source"] = "git".into();
    assert_eq!(changes(apply(&node, "", &export).await), 0);

    let permission = managed_path(&node, "/permissions", "permissions").await;
    let webhook = managed_path(&node, "/webhooks", "webhooks").await;
    let key = managed_path(&node, "/api-keys", "apiKeys").await;
    managed(&node, "/tenant/texts", "languages").await;
    for (method, path, body) in [
        (Method::PATCH, permission.as_str(), json!({ "name": "Other" })),
        (Method::PATCH, webhook.as_str(), json!({ "active": false, "events": ["*"] })),
        (Method::PATCH, key.as_str(), json!({ "scopes": ["*"] })),
        (Method::PUT, "/hooks/login", json!({ "url": receiver.url_of("other") })),
        (Method::PUT, "/tenant/texts/de", json!({ "texts": {} })),
    ] {
        node.manage(method, path, body).await.expect_error(409, "managed_resource");
        if path != key {
            node.manage(Method::DELETE, path, Value::Null)
                .await
                .expect_error(409, "managed_resource");
        }
    }
    for (method, path, body) in [
        (Method::POST, format!("{webhook}/rotate-secret"), Value::Null),
        (Method::POST, format!("{key}/rotate"), Value::Null),
        (Method::POST, "/hooks/login/rotate-secret".into(), Value::Null),
        (Method::PATCH, webhook.clone(), json!({ "active": false })),
        (Method::PUT, "/hooks/login".into(), json!({ "url": receiver.url(), "enabled": false })),
    ] {
        assert_eq!(
            node.manage(method, &path, body).await.expect_ok(200).data()["managedBy"],
            "git"
        );
    }
    node.manage(Method::DELETE, &key, Value::Null).await.expect_http(200);
    let mut renamed = document.clone();
    renamed["apiKeys"] = json!({ "build": document["apiKeys"]["ci"] });
    apply(&node, "?allowDelete=true", &renamed).await.expect_error(400, "validation_error");
    apply(&node, "?force=true", &document).await.expect_error(400, "validation_error");
    let new = format!("{KEY}-new");
    for (query, value, is_on) in
        [("", KEY, false), ("", new.as_str(), false), ("?force=true", new.as_str(), true)]
    {
        document["apiKeys"]["ci"]["key"] = value.into();
        assert_eq!(changes(apply(&node, query, &document).await), 3);
        assert_eq!(tenant_of(&node, value).await.status == 200, is_on);
        tenant_of(&node, KEY).await.expect_error(401, "invalid_token");
        assert_eq!(get(&node, &webhook).await["active"], is_on);
        assert_eq!(managed(&node, "/hooks", "hooks").await["enabled"], is_on);
    }
    assert_eq!(changes(apply(&node, "?allowDelete=true", &json!({ "source": "git" })).await), 5);
    assert_eq!(get(&node, PATH).await, json!({ "tenant": "default", "settings": {} }));
    apply(&node, "", &document).await.expect_error(400, "validation_error");
    document["apiKeys"]["ci"]["key"] = format!("{KEY}-third").into();
    assert_eq!(changes(apply(&node, "", &document).await), 5);
}

#[tokio::test]
async fn an_absent_secret_stays_and_a_changed_one_ends_the_former_at_once() {
    let (node, receiver, mut without) = start().await;
    apply(&node, "", &without).await.expect_ok(200);
    without["apiKeys"]["ci"].as_object_mut().expect("a key").remove("key");
    let webhook = managed_path(&node, "/webhooks", "webhooks").await;
    let mut document = without.clone();
    let secret = format!("{KEY}-second");
    document["apiKeys"]["ci"]["key"] = json!(secret);
    document["hooks"]["login"]["secret"] = json!(secret);
    document["webhooks"]["crm"]["secret"] = json!(secret);
    document["webhooks"]["crm"]["headers"] = json!({ "Authorization": secret });
    without["webhooks"]["crm"]["description"] = "CRM".into();
    for (document, expected) in [(&document, 3), (&document, 0), (&without, 1)] {
        let applied = apply(&node, "", document).await;
        assert!(!applied.text.contains(KEY));
        assert_eq!(changes(applied), expected);
    }
    tenant_of(&node, KEY).await.expect_error(401, "invalid_token");
    tenant_of(&node, &secret).await.expect_ok(200);
    for path in ["/hooks/login", webhook.as_str()] {
        node.manage(Method::POST, &format!("{path}/test"), Value::Null).await.expect_ok(200);
        let call = receiver.received().pop().expect("a call");
        let time: u64 = call.headers["webhook-timestamp"].parse().expect("a time");
        let signature = standard_signature(
            &Secret::given(&secret),
            &call.headers["webhook-id"],
            time,
            &call.text,
        );
        assert_eq!(call.headers["webhook-signature"], signature);
        assert_eq!(call.headers.get("authorization") == Some(&secret), path == webhook);
    }
}

#[tokio::test]
async fn a_given_key_reaches_its_tenant_and_takes_no_other_key() {
    let (node, _, document) = start().await;
    let acme = node.create_tenant("acme").await;
    let give = async |tenant: &str, key: &str| {
        let mut keys = json!({ "apiKeys": document["apiKeys"] });
        keys["apiKeys"]["ci"]["key"] = key.into();
        let request = node.api.request(Method::PUT, PATH).bearer_auth(node.keys().operator);
        answer(request.header("X-Tenant-ID", tenant).json(&keys)).await
    };
    give("acme", KEY).await.expect_ok(200);
    let initial = node.keys().secret;
    let foreign = format!("jsk_1_{}", "A".repeat(43));
    for (tenant, key) in [
        ("default", KEY),
        ("default", initial.as_str()),
        ("acme", initial.as_str()),
        ("acme", foreign.as_str()),
        ("acme", "jsk_short"),
    ] {
        let refused = give(tenant, key).await.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains("apiKeys.ci.key"), "{}", refused.text);
    }
    assert_eq!(tenant_of(&node, KEY).await.expect_ok(200).text_of("id"), acme);

    node.operator(Method::DELETE, "/admin/tenants/acme?purge=true", None).await.expect_ok(200);
    give("default", KEY).await.expect_error(400, "validation_error");
    tenant_of(&node, KEY).await.expect_error(401, "invalid_token");
    give("default", &format!("{KEY}-own")).await.expect_ok(200);
}

#[tokio::test]
async fn a_document_has_the_rules_of_the_endpoints() {
    let (node, _, document) = start().await;
    apply(&node, "", &document).await.expect_ok(200);
    for (section, key, field, value) in [
        ("permissions", "projects:read", "roles", json!(["king"])),
        ("webhooks", "crm", "events", json!(["nothing"])),
        ("webhooks", "crm", "url", json!("ftp://example.com")),
        ("hooks", "login", "timeoutMs", json!("long")),
        ("hooks", "login", "secret", json!("short")),
        ("apiKeys", "ci", "key", json!({ "env": "HOME" })),
        ("apiKeys", "ci", "scopes", json!(["nothing"])),
        ("texts", "de", "texts", json!({ "nothing": "Nichts" })),
    ] {
        let mut wrong = document.clone();
        wrong[section][key][field] = value;
        let refused = apply(&node, "", &wrong).await.expect_error(400, "validation_error");
        assert!(refused.text.contains(&format!("{section}.{key}.{field}")), "{}", refused.text);
    }
}

#[tokio::test]
async fn a_rotated_key_returns_under_no_other_name() {
    let (node, _, mut document) = start().await;
    apply(&node, "", &document).await.expect_ok(200);
    let key = format!("{}/rotate", managed_path(&node, "/api-keys", "apiKeys").await);
    // The second rotation ends the grace period.
    for _ in 0..2 {
        node.manage(Method::POST, &key, Value::Null).await.expect_ok(200);
    }
    assert_eq!(changes(apply(&node, "?force=true", &document).await), 1);
    document["apiKeys"] = json!({ "build": document["apiKeys"]["ci"] });
    apply(&node, "?allowDelete=true", &document).await.expect_error(400, "validation_error");
    tenant_of(&node, KEY).await.expect_error(401, "invalid_token");
}

#[tokio::test]
async fn an_adoption_that_adds_scopes_replaces_the_secret() {
    let node = Node::start().await;
    for (name, scope, is_kept) in [("same", "tenant:read", true), ("wider", "*", false)] {
        let body = json!({ "name": name, "type": "secret", "scopes": ["tenant:read"] });
        let old = node.manage(Method::POST, "/api-keys", body).await.expect_ok(201).text_of("key");
        let key = json!({ "type": "secret", "scopes": [scope] });
        let document = json!({ "source": name, "apiKeys": { name: key } });
        let applied = apply(&node, "", &document).await.expect_ok(200);
        let new = applied.data()["secrets"][format!("apiKeys.{name}")].as_str();
        assert_eq!(new.is_none(), is_kept);
        assert_eq!(tenant_of(&node, &old).await.status == 200, is_kept);
        assert_eq!(changes(apply(&node, "", &document).await), 0);
        tenant_of(&node, new.unwrap_or(old.as_str())).await.expect_ok(200);
    }
}
