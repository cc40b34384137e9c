//! The configuration document, with the sections `settings` and `groups`.

use super::*;

pub(super) const PUT: &str = "PUT /tenant/configuration";
pub(super) const DRY_RUN: &str = "PUT /tenant/configuration?dryRun=true";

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
        (json!({ "revision": null }), 409, ""),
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
    product.changes("allowDelete=true", json!({ "source": "git", "revision": 2 })).await;
    let rest = json!({ "tenant": "default", "settings": { "registration": "invite" } });
    assert_eq!(product.get("/tenant/configuration").await, rest);
    assert_eq!(product.get("/tenant").await["settings"]["oauth"], json!({}));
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
async fn a_higher_revision_is_stored_also_without_changes() {
    let product = Product::new().await;
    product.must(PUT, document()).await;
    assert!(product.changes("", changed(json!({ "revision": 3 }))).await.is_empty());
    let message = text(&product.call(PUT, document()).await.json()["error"]["message"]);
    assert!(message.contains("revision 3, and this document has 2"), "{message}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_secret_of_another_server_may_return() {
    let product = Product::new().await;
    for secret in ["first", "second", "first"] {
        let plan = product.must(PUT, with_secret(secret)).await;
        let change = &plan["changes"][0];
        assert!(change.is_object() && change["skipped"] != true, "{plan}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scope_that_a_document_has_dropped_does_not_return_with_its_definition() {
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
    let change = format!("PATCH /resource-servers/{id}");
    product.must(&change, defined(&["read"])).await;
    product.must(PUT, document(&["read"])).await;
    product.must(&change, defined(&["read", "admin"])).await;
    assert_eq!(product.get("/clients/job").await["resources"][0]["scopes"], json!(["read"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_unmanaged_document_copies_and_releases() {
    let product = Product::new().await;
    let copy = json!({
        "groups": { "staff": {} },
        "settings": { "oauth": { "github": { "clientId": "id", "enabled": true } } },
    });
    let copied = product.must(&format!("{PUT}?unmanaged=true"), copy.clone()).await;
    assert!(text(&copied["warnings"][0]).starts_with("settings.oauth.github: "), "{copied}");
    assert!(product.changes("unmanaged=true", copy).await.is_empty());
    let own = json!({ "settings": { "oauth": { "github": { "clientId": "other" } } } });
    product.must("PATCH /tenant", own).await;

    product.must(PUT, document()).await;
    let released = product.changes("unmanaged=true", json!({ "source": "git" })).await;
    assert_eq!(released[0], "update groups.admins managedBy");
    let owners = product.column("/groups", "groups", "managedBy").await;
    assert_eq!(owners, json!([null, null]));
    assert_eq!(product.get("/tenant").await["settings"]["oauth"]["google"]["clientId"], "id");
    let own = json!({ "settings": { "oauth": { "google": { "clientId": "other" } } } });
    product.must("PATCH /tenant", own).await;
}
