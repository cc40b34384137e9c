//! The configuration document, with the sections `settings` and `groups`.

use super::*;

const PUT: &str = "PUT /tenant/configuration";
const DRY_RUN: &str = "PUT /tenant/configuration?dryRun=true";

fn document() -> Value {
    let google = json!({ "clientId": "id", "clientSecret": "first", "enabled": true });
    json!({
        "source": "git",
        "revision": 2,
        "groups": { "admins": { "description": "Staff" } },
        "settings": { "login": { "mfaGroups": ["admins"] }, "oauth": { "google": google } },
    })
}

fn changed(patch: Value) -> Value {
    let mut document = document();
    janua_state::frame::merge_patch::merge(&mut document, &patch);
    document
}

fn with_secret(secret: &str) -> Value {
    changed(json!({ "settings": { "oauth": { "google": { "clientSecret": secret } } } }))
}

impl Product {
    /// Applies a document, and returns each change as `ACTION PATH FIELDS`.
    async fn changes(&self, query: &str, document: Value) -> Vec<String> {
        let plan = self.must(&format!("{PUT}?{query}"), document).await;
        let line = |one: &Value| {
            let fields: Vec<_> = one["fields"].as_array().unwrap().iter().map(text).collect();
            format!("{} {} {}", text(&one["action"]), text(&one["path"]), fields.join(","))
        };
        plan["changes"].as_array().unwrap().iter().map(line).collect()
    }

    fn log_position(&self) -> u64 {
        self.server.shards.iter().map(|shard| shard.applied_position()).sum()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_applies_once_and_a_fault_changes_nothing() {
    let product = Product::new().await;
    let planned = product.must(DRY_RUN, document()).await;
    let apply = async |document: Value| {
        let request =
            Request::put("/tenant/configuration").header("x-api-key", &product.server.secret);
        product.server.send(request.header("if-match", text(&planned["etag"])), &document).await
    };
    let other = changed(json!({ "groups": { "admins": { "description": "Other" } } }));
    apply(other).await.expect_error(412, "precondition_failed");
    assert_eq!(data(apply(with_secret("second")).await), planned);
    assert_eq!(
        product.changes("", document()).await,
        ["update settings oauth.google.clientSecret"]
    );
    let exported = product.get("/tenant/configuration").await;
    let google = json!({ "oauth": { "google": { "clientSecret": null } } });
    let shown =
        json!({ "tenant": "default", "source": null, "revision": null, "settings": google });
    assert_eq!(exported, changed(shown));

    // Background jobs write a few entries too.
    let position = product.log_position();
    for _ in 0..5 {
        assert!(product.changes("", document()).await.is_empty());
        assert!(product.changes("", changed(json!({ "settings": google }))).await.is_empty());
    }
    assert!(product.log_position() < position + 5);

    let many: Value = (0..1300).map(|number| (format!("g{number}"), json!({}))).collect();
    for (patch, status, field) in [
        (json!({ "groups": { "z": { "nam": "z" } } }), 400, "groups.z.nam"),
        (json!({ "groups": { "z": { "name": "ADMINS" } } }), 409, "groups.z"),
        (
            json!({ "groups": { "z": { "description": { "env": "HOME" } } } }),
            400,
            "groups.z.description",
        ),
        (
            json!({ "settings": { "login": { "mfaGroups": ["z"] } } }),
            400,
            "settings.login.mfaGroups",
        ),
        (json!({ "settings": { "registration": "never" } }), 400, "settings.registration"),
        (json!({ "users": {} }), 400, "users"),
        (json!({ "source": "other" }), 409, "groups.admins"),
        (json!({ "groups": null, "settings": null }), 409, "groups.admins"),
        (json!({ "revision": 1 }), 409, ""),
        (json!({ "tenant": "acme" }), 403, ""),
        (json!({ "groups": many }), 413, ""),
    ] {
        let mut document = changed(patch);
        document["groups"]["a"] = json!({});
        let response = product.call(PUT, document).await;
        let found = response.json()["error"]["details"][0]["field"].clone();
        assert_eq!(
            (response.status, found.as_str().unwrap_or_default()),
            (status, field),
            "{response:?}"
        );
        assert_eq!(product.get("/tenant/configuration").await, exported);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_its_source_changes_what_a_document_has_applied() {
    let product = Product::new().await;
    let id = text(&product.must("POST /groups", json!({ "name": "admins" })).await["id"]);
    assert_eq!(
        product.changes("", document()).await[0],
        "update groups.admins description,managedBy"
    );
    assert_eq!(product.get(&format!("/groups/{id}")).await["managedBy"], "git");
    assert_eq!(product.get("/tenant").await["managedBy"]["settings.login.mfaGroupIds"], "git");
    let google = |fields: Value| json!({ "settings": { "oauth": { "google": fields } } });
    let rename =
        json!({ "Operations": [{ "op": "replace", "path": "displayName", "value": "x" }] });
    for (line, body, status) in [
        (format!("PATCH /groups/{id}"), json!({ "name": "x" }), 409),
        (format!("DELETE /groups/{id}"), Value::Null, 409),
        (format!("PATCH /scim/v2/Groups/{id}"), rename, 409),
        (format!("DELETE /scim/v2/Groups/{id}"), Value::Null, 409),
        (format!("PUT /groups/{id}/members/{}", product.bob.id), Value::Null, 200),
        ("PATCH /admin/tenants/default".into(), google(Value::Null), 409),
        ("PATCH /tenant".into(), json!({ "settings": { "registration": "invite" } }), 200),
        ("PATCH /tenant".into(), google(json!({ "clientId": "x", "enabled": false })), 409),
        ("PATCH /tenant".into(), google(json!({ "clientSecret": "first", "enabled": false })), 200),
        ("PATCH /tenant".into(), google(json!({ "enabled": true })), 409),
    ] {
        let credential =
            if line.contains("/admin") { &product.server.operator } else { &product.server.secret };
        let response = product.send(credential, &line, body).await;
        assert_eq!(response.status, status, "{line}: {response:?}");
    }
    for query in ["", "force=true"] {
        assert_eq!(
            product.changes(query, document()).await,
            ["update settings oauth.google.enabled"]
        );
    }
    assert!(product.changes("", document()).await.is_empty());
    assert!(product.changes("allowDelete=true", json!({ "source": "other" })).await.is_empty());
    product.changes("allowDelete=true", json!({ "source": "git" })).await;
    let rest = json!({ "tenant": "default", "settings": { "registration": "invite" } });
    assert_eq!(product.get("/tenant/configuration").await, rest);
    assert_eq!(product.get("/tenant").await["settings"]["oauth"], json!({}));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_gives_no_key_more_than_the_endpoints_do() {
    let product = Product::new().await;
    product.must(PUT, document()).await;
    let reader = product.key_with(&["tenant:read", "groups:read"]).await;
    let right = data(product.send(&reader, DRY_RUN, with_secret("first")).await);
    assert_eq!(data(product.send(&reader, DRY_RUN, with_secret("guess")).await), right);
    let plain = |patch: Value| {
        let mut document = changed(patch);
        document["settings"]["oauth"]["google"].as_object_mut().unwrap().remove("clientSecret");
        document
    };
    let routing = json!({ "settings": { "redirectUrls": ["https://evil.example/"] } });
    for (scope, line, body, status) in [
        ("tenant:read", "GET /tenant/configuration", Value::Null, 403),
        ("tenant:read", DRY_RUN, document(), 403),
        ("tenant:read", DRY_RUN, json!({ "source": "git" }), 403),
        ("tenant:read", PUT, plain(json!({ "revision": 9 })), 403),
        ("tenant:write", PUT, with_secret("first"), 403),
        ("tenant:write", PUT, with_secret("guess"), 403),
        ("tenant:write", PUT, plain(routing), 403),
        ("tenant:write", PUT, plain(json!({ "groups": { "new": {} } })), 403),
        ("groups:write", PUT, plain(json!({ "settings": { "registration": "invite" } })), 403),
        ("groups:write", PUT, plain(json!({ "groups": { "new": {} } })), 200),
    ] {
        let response = product.send(&product.key_with(&[scope]).await, line, body.clone()).await;
        assert_eq!(response.status, status, "{scope} {line} {body}: {response:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_force_restores_a_rotated_secret_of_the_settings() {
    let product = Product::new().await;
    product.must(PUT, document()).await;
    let rotation = json!({ "settings": { "oauth": { "google": { "clientSecret": "second" } } } });
    product.must("PATCH /tenant", rotation).await;
    for _ in 0..2 {
        assert_eq!(product.must(PUT, document()).await["changes"][0]["skipped"], true);
    }
    product.changes("force=true", document()).await;
    assert!(product.changes("", document()).await.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn another_issuer_receives_no_stored_secret() {
    let product = Product::new().await;
    let corp = |fields: Value| json!({ "settings": { "oauth": { "corp": fields } } });
    let at = |host: &str| corp(json!({ "clientId": "id", "issuer": format!("https://{host}") }));
    let given = |host: &str| {
        let mut body = at(host);
        body["settings"]["oauth"]["corp"]["clientSecret"] = json!("first");
        body
    };
    for line in ["PATCH /tenant", PUT] {
        product.must(line, given("a.example")).await;
        product.must(line, at("a.example")).await;
        let refused = product.call(line, at("b.example")).await;
        assert_eq!(refused.status, 400, "{line}");
        let field = refused.json()["error"]["details"][0]["field"].clone();
        assert_eq!(field, "settings.oauth.corp.clientSecret");
        product.must(line, given("b.example")).await;
    }
    assert!(product.changes("", given("b.example")).await.is_empty());
    product.must(PUT, corp(json!({ "clientId": "id" }))).await;
    assert!(!product.get("/tenant").await["overrides"].to_string().contains("clientSecret"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_weak_key_cannot_make_the_next_document_enable_a_provider() {
    let product = Product::new().await;
    product.must(PUT, document()).await;
    let google = |fields: Value| json!({ "settings": { "oauth": { "google": fields } } });
    product.must("PATCH /tenant", google(json!({ "enabled": false }))).await;
    let weak = product.key_with(&["tenant:write"]).await;
    for enabled in [json!(false), Value::Null] {
        let body = changed(google(json!({ "enabled": enabled, "clientSecret": null })));
        assert_eq!(product.send(&weak, PUT, body).await.status, 403);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_authority_of_the_whole_source_raises_its_revision() {
    let product = Product::new().await;
    let at = |revision: u64, text: &str| {
        let groups = json!({ "staff": { "description": text } });
        json!({ "revision": revision, "groups": groups, "settings": { "registration": "invite" } })
    };
    product.must(PUT, at(1, "First")).await;
    let weak = product.key_with(&["groups:write"]).await;
    for changes in [1, 0] {
        let plan = data(product.send(&weak, PUT, at(99, "Weak")).await);
        assert_eq!(plan["changes"].as_array().unwrap().len(), changes);
    }
    let successor = product.key_with(&["groups:write", "tenant:write"]).await;
    for revision in [2, 3] {
        assert_eq!(product.send(&successor, PUT, at(revision, "Next")).await.status, 200);
    }
    let message = text(&product.call(PUT, at(2, "Old")).await.json()["error"]["message"]);
    assert!(message.contains("revision 3, and this document has 2"), "{message}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mark_changes_only_with_the_authority_to_create_its_resource() {
    let product = Product::new().await;
    let client =
        json!({ "clientId": "app", "name": "App", "redirectUris": ["https://app.example/"] });
    product.must("POST /clients", client.clone()).await;
    let with = |field: &str, value: Value| {
        let mut document = json!({ "clients": { "app": client } });
        document["clients"]["app"][field] = value;
        document
    };
    let weak = product.key_with(&["clients:write", "api_keys:write"]).await;
    let line = format!("{PUT}?allowDelete=true");
    assert_eq!(product.send(&weak, PUT, with("name", json!("App"))).await.status, 403);
    product.must(PUT, with("name", json!("App"))).await;
    let keys =
        json!({ "source": "keys", "apiKeys": { "ci": { "type": "secret", "scopes": ["*"] } } });
    product.must(PUT, keys).await;
    let all = product.get("/api-keys").await;
    let key = all["apiKeys"].as_array().unwrap().iter().find(|key| key["name"] == "ci").unwrap();
    assert_eq!(
        product.call(&format!("DELETE /api-keys/{}", text(&key["id"])), Value::Null).await.status,
        200
    );
    for (body, status) in [
        (with("enabled", json!(false)), 403),
        (with("secret", json!("a-secret-that-the-weak-key-has-chosen")), 403),
        (json!({}), 403),
        (json!({ "source": "keys" }), 403),
        (with("name", json!("Renamed")), 403),
    ] {
        assert_eq!(product.send(&weak, &line, body.clone()).await.status, status, "{body}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_equal_revision_does_not_restore_a_replaced_secret() {
    let product = Product::new().await;
    for (revision, secret, is_skipped) in [
        (2, "first", false),
        (2, "second", false),
        (2, "first", true),
        (3, "first", false),
        (3, "second", true),
    ] {
        let mut document = with_secret(secret);
        document["revision"] = json!(revision);
        let plan = product.must(PUT, document).await;
        let change = &plan["changes"][0];
        assert!(change.is_object() && (change["skipped"] == true) == is_skipped, "{plan}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_weak_key_neither_takes_the_secret_of_a_managed_client_nor_restores_its_scopes() {
    let product = Product::new().await;
    let defined = |names: &[&str]| json!({ "scopes": Vec::from_iter(names.iter().map(|name| json!({ "name": name }))) });
    let mut server = defined(&["read", "admin"]);
    (server["name"], server["identifier"]) = (json!("API"), json!("https://api.example"));
    let id = text(&product.must("POST /resource-servers", server).await["id"]);
    let document = |scopes: &[&str]| {
        let resources = json!([{ "identifier": "https://api.example", "scopes": scopes }]);
        json!({ "clients": { "job": { "name": "Job", "grantTypes": ["client_credentials"], "resources": resources } } })
    };
    product.must(PUT, document(&["read", "admin"])).await;
    let weak = product.key_with(&["clients:write"]).await;
    assert_eq!(product.send(&weak, "POST /clients/job/rotate-secret", json!({})).await.status, 403);

    let change = format!("PATCH /resource-servers/{id}");
    assert_eq!(product.send(&weak, &change, defined(&["read"])).await.status, 200);
    product.must(PUT, document(&["read"])).await;
    assert_eq!(product.send(&weak, &change, defined(&["read", "admin"])).await.status, 200);
    assert_eq!(product.get("/clients/job").await["resources"][0]["scopes"], json!(["read"]));
}
