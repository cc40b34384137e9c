//! Logins with the identity provider of an organization.

use janua_tests::customers::Customer;
use janua_tests::issuer::{Issuer, Signature};
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Browser, Session};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PAGE, connected, id, location, parameter, scene, sign_in, start_login};

#[tokio::test]
async fn an_address_leads_to_the_provider_of_its_organization() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let discover = async |email: &str| {
        let found = node.api.post("/auth/sso/discover", json!({ "email": email })).await;
        found.expect_ok(200).data().clone()
    };
    assert_eq!(discover("alice@other.example").await, json!({ "required": false }));
    let url = format!("http://localhost:3000/auth/sso/{}", id(&connection));
    let expected = json!({ "required": false, "connectionId": id(&connection), "url": url });
    assert_eq!(discover("alice@acme.example").await, expected);
    acme.configure(json!({ "ssoRequired": true })).await;
    assert_eq!(discover("Nobody@ACME.example").await["required"], true);
    let mut browser = Browser::new(&node.api);
    let to = location(&browser.asks(&format!("{url}?redirect_uri={PAGE}&login_hint=a")).await);
    assert!(to.as_str().starts_with(issuer.base()), "{to}");
    assert_eq!(parameter(&to, "login_hint"), "a");
}

#[tokio::test]
async fn a_domain_may_have_letters_beyond_ascii() {
    let (node, dns) = scene().await;
    let name = "b\u{fc}cher.example";
    let ascii = "xn--bcher-kva.example";
    let acme = Customer { domain: name.into(), ..Customer::create(&node, "acme").await };
    let added = acme.add_domain().await;
    assert_eq!(added.text_of("txtName"), format!("_janua-challenge.{ascii}"));
    acme.publish_and_verify_domain(&dns).await;
    acme.configure(json!({ "allowedDomains": [ascii] })).await;
    let issuer = Issuer::start().await;
    let connection = acme.connect(&issuer, json!({})).await.data().clone();
    for domain in [name, ascii] {
        let email = format!("alice@{domain}");
        let found = node.api.post("/auth/sso/discover", json!({ "email": email })).await;
        assert_eq!(found.expect_ok(200).text_of("connectionId"), id(&connection));
        let claims = json!({ "sub": "alice-1", "email": email });
        let entered = sign_in(&node, &issuer, &connection, &claims).await.expect("a code");
        entered.expect_ok(200);
    }
}

#[tokio::test]
async fn the_first_login_makes_a_member_and_later_ones_update_the_role() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let mapping = json!({ "defaultRole": "viewer", "groups": { "admins": "admin" } });
    acme.send(Method::PUT, "/role-mapping", mapping).await.expect_ok(200);
    let mut claims = acme.employee("alice");
    for (groups, role) in
        [(json!([]), "viewer"), (json!(["x", "admins"]), "admin"), (json!("x"), "viewer")]
    {
        claims["groups"] = groups;
        let entered = sign_in(&node, &issuer, &connection, &claims).await.expect("a code");
        let session = Session::of(&node.api, entered.expect_ok(200).data());
        let listed = session.get("/organizations").await.expect_ok(200);
        let organization = &listed.data()["organizations"][0];
        assert_eq!(
            (&organization["id"], &organization["userRole"]),
            (&json!(acme.id), &json!(role))
        );
        assert_eq!(session.me().await.data()["emailVerified"], true);
    }
}

#[tokio::test]
async fn a_provider_signs_in_nobody_of_another_domain() {
    let (node, dns) = scene().await;
    let (_acme, issuer, connection) = connected(&node, &dns, "acme").await;
    for claims in [
        json!({ "sub": "b", "email": "bob@bank.example", "email_verified": true }),
        json!({ "sub": "b", "email": "bob@acme.example", "email_verified": false }),
    ] {
        let error = sign_in(&node, &issuer, &connection, &claims).await.expect_err("an error");
        assert_eq!(error, "email_domain_not_allowed");
    }
}

#[tokio::test]
async fn the_token_of_one_issuer_is_rejected_by_the_connection_of_another() {
    let (node, dns) = scene().await;
    let (acme, acmes, connection) = connected(&node, &dns, "acme").await;
    let (_bank, banks, other) = connected(&node, &dns, "bank").await;
    // A code of one provider, sent to the callback of the other connection.
    let (_, to_acme) = start_login(&node, &connection).await;
    let (_, to_bank) = start_login(&node, &other).await;
    let back = acmes.approve(&to_acme, &acme.employee("alice"));
    let foreign = banks.approve(&to_bank, &acme.employee("alice"));
    let mixed = json!({
        "code": parameter(&foreign, "code"), "state": parameter(&back, "state"), "iss": banks.base(),
    });
    let callback = |connection: &Value| format!("/auth/oauth/{}/callback", id(connection));
    let rejected = node.api.post(&callback(&connection), mixed).await;
    rejected.expect_error(401, "invalid_token");
    let own_state = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
    let rejected = node.api.post(&callback(&other), own_state).await;
    rejected.expect_error(401, "invalid_token");
    // A token that names the other issuer.
    let base = banks.base().to_owned();
    acmes.sign(Signature::Own, move |claims| claims["iss"] = base.clone().into());
    let claims = acme.employee("alice");
    let error = sign_in(&node, &acmes, &connection, &claims).await.expect_err("an error");
    assert_eq!(error, "invalid_credentials");
}

#[tokio::test]
async fn members_of_an_organization_that_requires_it_sign_in_in_no_other_way() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let member = node.register("member").await;
    let body = json!({ "userId": member.id });
    let path = format!("/organizations/{}/members", acme.id);
    answer(node.server(Method::POST, &path).json(&body)).await.expect_ok(201);
    node.verifies_domain(&acme.id, "example.com").await;
    acme.configure(json!({ "ssoRequired": true })).await;
    member.guess(PASSWORD).await.expect_error(403, "sso_required");
    let entered = sign_in(&node, &issuer, &connection, &acme.employee("alice")).await;
    let session = Session::of(&node.api, entered.expect("a code").expect_ok(200).data());
    session.get(&format!("/organizations/{}", acme.id)).await.expect_ok(200);
    session.refresh_tokens().await.expect_active().await;
}

#[tokio::test]
async fn a_trusted_audience_is_accepted_beside_the_client() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    issuer.sign(Signature::Own, |claims| claims["aud"] = json!(["janua", "https://api.acme"]));
    let claims = acme.employee("alice");
    let error = sign_in(&node, &issuer, &connection, &claims).await.expect_err("an error");
    assert_eq!(error, "invalid_credentials");
    let path = format!("/connections/{}", id(&connection));
    let body = json!({ "trustedAudiences": ["https://api.acme"] });
    acme.send(Method::PATCH, &path, body).await.expect_ok(200);
    sign_in(&node, &issuer, &connection, &claims).await.expect("a code").expect_ok(200);
}
