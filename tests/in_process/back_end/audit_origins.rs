//! The IP addresses and user agents that an organization reads in its audit log.

use http::request::Builder;
use janua_tests::visitor::form_token;

use super::*;
use crate::support::send;
use crate::test_server::PASSWORD;

/// The address from which all requests of these tests arrive.
const PEER: &str = "192.0.2.1";
const VISITOR: &str = "203.0.113.7";
const AGENT: &str = "billing-service/1.0";

impl Product {
    /// Returns the IP address and the user agent in the newest event of a type, as the holder of a credential reads them.
    async fn origin(&self, credential: &str, event_type: &str) -> Value {
        let filter = json!({ "eventType": event_type, "limit": 1 });
        let found = data(self.send(credential, "POST /audit/events", filter).await);
        let event = &found["events"][0];
        assert_eq!(event["verified"], true, "{found}");
        json!([event["ipAddress"], event["userAgent"]])
    }

    async fn rename(&self, request: Builder, name: &str) {
        let request = request.method("PATCH").uri(format!("/organizations/{}", self.acme));
        data(self.server.send(request, &json!({ "name": name })).await);
    }
}

fn with_header(name: &str, value: &str) -> Builder {
    Request::builder().header("user-agent", AGENT).header(name, value)
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_tenant_reads_the_origin_of_its_backend() {
    let product = Product::new().await;
    let key = &product.server.secret;
    product.rename(with_header("x-api-key", key), "Acme Inc.").await;
    let of_owner = product.origin(&product.alice.token, "organization.updated").await;
    assert_eq!(of_owner, json!([null, null]));
    assert_eq!(product.origin(key, "organization.updated").await, json!([PEER, AGENT]));

    let cookie = product.server.sign_in("alice@example.com").await;
    let page = Request::get(format!("/ui/organization/audit?organization={}", product.acme));
    let export = Request::post("/ui/organization/audit")
        .header("content-type", "application/x-www-form-urlencoded");
    let fields = format!("formToken={}&organization={}", form_token(&cookie), product.acme);
    for (request, fields) in [(page, ""), (export, fields.as_str())] {
        let response = send(&product.server.app, request.header("cookie", &cookie), fields).await;
        let shown = String::from_utf8_lossy(&response.body);
        assert!(shown.contains("Janua (system)"), "{shown}");
        assert!(!shown.contains(PEER) && !shown.contains(AGENT), "{shown}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_request_that_the_backend_sends_for_a_user_shows_only_the_address_of_the_user() {
    let product = Product::new().await;
    let key = &product.server.secret;
    let owner = &product.alice.token;
    let relayed = || bearing(with_header("x-janua-application-key", key), owner);
    product.rename(relayed(), "Without an address").await;
    assert_eq!(product.origin(owner, "organization.updated").await, json!([null, null]));
    product.rename(relayed().header("x-janua-visitor-address", VISITOR), "With an address").await;
    assert_eq!(product.origin(owner, "organization.updated").await, json!([VISITOR, AGENT]));

    product.must("POST ~/domains", json!({ "domain": "example.com", "verified": true })).await;
    let login = json!({ "email": "bob@example.com", "password": PASSWORD });
    let log_in = || with_header("x-api-key", key).method("POST").uri("/auth/login");
    data(product.server.send(log_in(), &login).await);
    assert_eq!(product.origin(owner, "user.login").await, json!([null, null]));
    data(product.server.send(log_in().header("x-janua-visitor-address", VISITOR), &login).await);
    assert_eq!(product.origin(owner, "user.login").await, json!([VISITOR, AGENT]));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_organization_reads_the_origin_of_its_own_members() {
    let product = Product::new().await;
    let owner = &product.alice.token;
    let request = with_header("x-api-key", &product.server.publishable);
    product.rename(bearing(request, owner), "Acme Inc.").await;
    assert_eq!(product.origin(owner, "organization.updated").await, json!([PEER, AGENT]));
}
