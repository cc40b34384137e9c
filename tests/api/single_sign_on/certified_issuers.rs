//! Two organizations of one tenant with certified OpenID providers.

use janua_tests::customers::Customer;
use janua_tests::issuer::{CLIENT, SECRET};
use janua_tests::oidc_provider::OidcProvider;
use janua_tests::{Browser, Session};
use reqwest::{Method, Url};
use serde_json::json;

use super::{PAGE, id, parameter, scene};

#[tokio::test]
#[ignore = "needs Node.js"]
async fn two_organizations_of_a_tenant_use_different_issuers() {
    let (node, dns) = scene().await;
    let mut issuers = Vec::new();
    for name in ["acme", "bank"] {
        let customer = Customer::create(&node, name).await;
        customer.publish_and_verify_domain(&dns).await;
        // The provider needs the callback URL first.
        let draft = json!({ "type": "oidc", "enabled": false });
        let draft = customer.send(Method::POST, "/connections", draft).await.expect_ok(201);
        let person = json!({
            "sub": "alice", "email": format!("alice@{name}.example"), "email_verified": true,
            "given_name": "Alice", "groups": ["staff"],
        });
        let provider = OidcProvider::start(&[&draft.text_of("redirectUri")], &person);
        let path = format!("/connections/{}", id(draft.data()));
        let body = json!({
            "issuer": provider.issuer, "clientId": CLIENT, "clientSecret": SECRET,
            "enabled": true,
        });
        customer.send(Method::PATCH, &path, body).await.expect_ok(200);
        let mapping = json!({ "groups": { "staff": "admin" } });
        customer.send(Method::PUT, "/role-mapping", mapping).await.expect_ok(200);

        let mut browser = Browser::new(&node.api);
        let start =
            format!("{}/auth/sso/{}?redirect_uri={PAGE}", node.api.base(), id(draft.data()));
        let page: Url = browser.follow(&start, PAGE).await;
        let code = json!({ "code": parameter(&page, "code") });
        let entered = node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
        assert_eq!(entered.data()["isNewUser"], true, "{page}");
        let session = Session::of(&node.api, entered.data());
        assert_eq!(session.me().await.text_of("email"), format!("alice@{name}.example"));
        let listed = session.get("/organizations").await.expect_ok(200);
        let organizations = listed.data()["organizations"].as_array().expect("a list");
        assert_eq!(organizations.len(), 1, "{}", listed.text);
        assert_eq!(organizations[0]["id"], customer.id.as_str());
        assert_eq!(organizations[0]["userRole"], "admin");
        issuers.push(provider);
    }
    assert_ne!(issuers[0].issuer, issuers[1].issuer);
}
