//! Settings of the caller's tenant, and the operator's list of tenants.

use http::Request;
use serde_json::{Value, json};

use super::{Product, data, text};
use crate::support::TestResponse;

impl Product {
    async fn patch_if(&self, etag: &str, body: Value) -> TestResponse {
        let request = Request::patch("/tenant").header("x-api-key", &self.server.secret);
        self.server.send(request.header("if-match", etag), &body).await
    }

    async fn by_operator(&self, line: &str, body: Value) -> Value {
        data(self.send(&self.server.operator, line, body).await)
    }

    /// The changed paths of each `tenant.updated`, newest first.
    async fn changed_paths(&self) -> Vec<String> {
        let page = self.must("POST /audit/events", json!({ "eventType": "tenant.updated" })).await;
        page["events"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| text(&one["details"]["fields"]))
            .collect()
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_shows_defaults_and_sources_but_no_secret() {
    let product = Product::new().await;
    let before = product.get("/tenant").await;
    assert_eq!((&before["settings"], &before["overrides"]), (&before["defaults"], &json!([])));
    let callback = "http://localhost:3000/auth/oauth/google/callback";
    let mut google = json!({ "id": "google", "name": "Google", "enabled": false, "source": null, "callbackUrl": callback });
    assert_eq!((&before["providers"][0], &before["mailServer"]), (&google, &json!("none")));

    let provider = json!({ "enabled": true, "clientId": "id", "clientSecret": "top-secret" });
    let settings = json!({ "oauth": { "google": provider }, "tokens": { "accessTtl": 600 } });
    let after = product.must("PATCH /tenant", json!({ "settings": settings })).await;
    (google["enabled"], google["source"]) = (json!(true), json!("tenant"));
    assert_eq!((&after["providers"][0], &after["defaults"]), (&google, &before["defaults"]));
    assert!(after["settings"]["oauth"]["google"].get("clientSecret").is_none());
    assert!(!after.to_string().contains("top-secret"));
    assert_eq!(after["overrides"][1], "settings.oauth.google.clientSecret");
    assert_eq!(after["overrides"][3], "settings.tokens.accessTtl");

    let reset = json!({ "settings": { "oauth": null, "tokens": { "accessTtl": null } } });
    assert_eq!(product.must("PATCH /tenant", reset).await["overrides"], json!([]));
    let unknown = product.call("PATCH /tenant", json!({ "slug": "other" })).await;
    unknown.expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_update_records_its_changed_paths_and_overwrites_no_other() {
    let product = Product::new().await;
    let read = product.call("GET /tenant", Value::Null).await;
    let first = read.header("etag");
    assert_eq!(read.json()["data"]["etag"], first);
    let settings = json!({ "redirectUrls": ["https://app.example.com/"], "registration": "open" });
    let change = json!({ "name": "Acme", "settings": settings });
    let changed = product.patch_if(first, change.clone()).await;
    assert_eq!(changed.status, 200, "{changed:?}");
    product
        .patch_if(first, json!({ "name": "Lost" }))
        .await
        .expect_error(412, "precondition_failed");
    let repeated = product.patch_if(changed.header("etag"), change).await;
    assert_eq!((repeated.status, repeated.header("etag")), (200, changed.header("etag")));
    assert_eq!(product.changed_paths().await, ["name,settings.redirectUrls"]);

    let etag = changed.header("etag");
    let rename = |number| product.patch_if(etag, json!({ "name": format!("Acme {number}") }));
    let responses = futures::future::join_all((0..8).map(rename)).await;
    assert_eq!(responses.iter().filter(|response| response.status == 200).count(), 1);
    assert_eq!(responses.iter().filter(|response| response.status == 412).count(), 7);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rotation_publishes_the_new_signing_key() {
    let product = Product::new().await;
    let rotated = product.must("POST /tenant/signing-keys/rotate", json!({})).await;
    let keys = product.call("GET /.well-known/jwks.json", Value::Null).await.json();
    assert!(keys["keys"].as_array().unwrap().iter().any(|key| key["kid"] == rotated["kid"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_operator_finds_tenants_by_their_present_names() {
    let product = Product::new().await;
    for (slug, name) in [("north", "Wind Farms"), ("south", "Solar")] {
        let tenant = json!({ "id": format!("ten_{slug}"), "slug": slug, "name": name });
        product.by_operator("POST /admin/tenants", tenant).await;
    }
    product.must("PATCH /tenant", json!({ "name": "Windows" })).await;
    let find = async |search: &str| {
        let page =
            product.by_operator(&format!("GET /admin/tenants?search={search}"), Value::Null).await;
        let tenants = page["tenants"].as_array().unwrap();
        assert_eq!(page["totalCount"], tenants.len());
        tenants
            .iter()
            .map(|one| json!([one["slug"], one["users"], one["shard"]]))
            .collect::<Value>()
    };
    assert_eq!(find("WIND").await, json!([["default", 2, 0], ["north", 0, 0]]));
    assert_eq!(find("sou").await, json!([["south", 0, 0]]));
    product.by_operator("DELETE /admin/tenants/ten_north?purge=true", Value::Null).await;
    assert_eq!(find("").await, json!([["default", 2, 0], ["south", 0, 0]]));
}
