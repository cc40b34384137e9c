//! Every way of joining an organization stops at its maximum number of members.

use janua_tests::browser::{location, parameter};
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Browser, Node};
use reqwest::Method;
use serde_json::{Value, json};

use crate::account::sign_in;
use crate::providers::wait_until_accepted;

const CODE: &str = "member_limit_reached";
const BACK: &str = "https://app.example.com/auth/callback";

fn expect_full(visitor: &Visitor) {
    visitor.expect_text("The organization has reached its member limit.");
    assert_eq!(visitor.page.status, 409);
}

#[tokio::test]
async fn nobody_joins_a_full_organization() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    let acme = Customer::create(&node, "acme").await;
    let bob = node.register("bob").await;
    node.verifies_domain(&acme.id, &acme.domain).await;
    let issuer = Issuer::start().await;
    let connection = acme.connect(&issuer, json!({})).await.text_of("id");
    let path = format!("/organizations/{}", acme.id);
    let limit = async |max: Value| {
        let request = node.server(Method::PUT, &path).json(&json!({ "maxMembers": max }));
        answer(request).await.expect_ok(200);
    };
    let of_bob = node.invites(&acme.id, &bob.email, "member").await;
    let of_carol = node.invites(&acme.id, "carol@example.com", "member").await;
    limit(json!(1)).await;

    let add = node.server(Method::POST, &format!("{path}/members"));
    answer(add.json(&json!({ "userId": bob.id }))).await.expect_error(409, CODE);

    let accept = "/organizations/invites/accept";
    bob.session.post(accept, json!({ "token": of_bob })).await.expect_error(409, CODE);
    let register = json!({ "token": of_carol, "password": PASSWORD });
    node.api.post(accept, register.clone()).await.expect_error(409, CODE);
    let mut visitor = Visitor::open(&node, &format!("/ui/invitation?token={of_carol}")).await;
    visitor.submit("/ui/invitation", &[("action", "register"), ("password", PASSWORD)]).await;
    expect_full(&visitor);
    let mut visitor = sign_in(&node, &bob.email).await;
    visitor.go_to(&format!("/ui/invitation?token={of_bob}")).await;
    visitor.submit("/ui/invitation", &[("action", "accept")]).await;
    expect_full(&visitor);

    let resource = json!({ "userName": "dave@acme.example" });
    let provisioned = node.server_within(&acme.id, Method::POST, "/scim/v2/Users", resource).await;
    assert!(provisioned.expect_scim_error(409, "").text.contains(CODE));

    let mut browser = Browser::new(&node.api);
    let start = browser.visit(&format!("/auth/sso/{connection}?redirect_uri={BACK}")).await;
    let back = issuer.approve(&location(&start), &acme.employee("erin"));
    assert_eq!(parameter(&location(&browser.asks(back.as_str()).await), "error"), CODE);
    let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", "erin@acme.example"), ("action", "sso")]).await;
    let page = wait_until_accepted(&mut visitor, &issuer, &acme.employee("erin")).await;
    visitor.go_to(&page).await;
    expect_full(&visitor);

    let users = answer(node.server(Method::GET, "/users")).await;
    assert_eq!(users.data()["totalCount"], 2, "a rejection creates no account");
    limit(json!(2)).await;
    bob.session.post(accept, json!({ "token": of_bob })).await.expect_ok(200);
    node.api.post(accept, register.clone()).await.expect_error(409, CODE);
    limit(Value::Null).await;
    node.api.post(accept, register).await.expect_ok(200);
}
