//! Connections, domains and setup links.

use janua_tests::customers::Customer;
use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::response::has_exactly;
use reqwest::Method;
use serde_json::{Value, json};

use super::{id, scene};

#[tokio::test]
async fn a_connection_is_created_changed_and_deleted_without_showing_its_secret() {
    let (node, _dns) = scene().await;
    let acme = Customer::create(&node, "acme").await;
    let issuer = Issuer::start().await;
    let created = acme.connect(&issuer, json!({})).await;
    let connection = created.data().clone();
    assert!(!created.text.contains(SECRET), "{}", created.text);
    let callback = format!("http://localhost:3000/auth/oauth/{}/callback", id(&connection));
    for (name, value) in [
        ("type", json!("oidc")),
        ("issuer", json!(issuer.base())),
        ("clientId", json!(CLIENT)),
        ("trustedAudiences", json!([])),
        ("groupsClaim", Value::Null),
        ("jitProvisioning", json!(true)),
        ("enabled", json!(true)),
        ("redirectUri", json!(callback)),
    ] {
        assert_eq!(connection[name], value, "{name}");
    }
    let path = format!("/connections/{}", id(&connection));
    let off = json!({ "enabled": false, "clientSecret": null });
    let changed = acme.send(Method::PATCH, &path, off).await.expect_ok(200);
    assert_eq!(
        (&changed.data()["enabled"], &changed.data()["clientId"]),
        (&json!(false), &json!(CLIENT))
    );
    let listed = acme.send(Method::GET, "/connections", Value::Null).await.expect_ok(200);
    assert_eq!(
        *listed.data(),
        json!({
            "connections": [changed.data()], "totalCount": 1, "hasMore": false,
        })
    );
    acme.send(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    let gone = acme.send(Method::GET, &path, Value::Null).await;
    gone.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn an_error_explains_that_the_maximum_number_is_reached() {
    let (node, _dns) = scene().await;
    let acme = Customer::create(&node, "acme").await;
    let draft = json!({ "type": "oidc", "enabled": false });
    for _ in 0..10 {
        acme.send(Method::POST, "/connections", draft.clone()).await.expect_ok(201);
    }
    let rejected = acme.send(Method::POST, "/connections", draft).await;
    let rejected = rejected.expect_error(400, "validation_error");
    assert!(rejected.text.contains("remove another one first"), "{}", rejected.text);
}

#[tokio::test]
async fn an_unusable_connection_is_rejected_with_the_field() {
    let (node, _dns) = scene().await;
    let acme = Customer::create(&node, "acme").await;
    for (body, field) in [
        (json!({ "type": "oidc" }), "issuer"),
        (json!({ "issuer": "http://127.0.0.1:1", "clientId": "x" }), "issuer"),
        (json!({ "issuer": "login.example", "clientId": "x" }), "issuer"),
        (json!({ "enabled": false, "groupsClaim": "a".repeat(257) }), "groupsClaim"),
        (json!({ "enabled": false, "defaultRole": "viewer" }), "defaultRole"),
        (json!({ "enabled": false, "roleMapping": { "a": "admin" } }), "roleMapping"),
        (json!({ "type": "ldap" }), "type"),
    ] {
        let rejected = acme.send(Method::POST, "/connections", body).await;
        let rejected = rejected.expect_error(400, "validation_error");
        assert!(rejected.fields_at_fault().contains(field), "{field}: {}", rejected.text);
    }
}

#[tokio::test]
async fn a_txt_record_verifies_a_domain_for_one_organization() {
    let (node, dns) = scene().await;
    let acme = Customer::create(&node, "acme").await;
    let added = acme.add_domain().await;
    has_exactly(added.data(), &["domain", "txtName", "txtValue", "verified", "autoJoin"]);
    assert_eq!(added.text_of("txtName"), "_janua-challenge.acme.example");
    acme.verify_domain().await.expect_error(422, "domain_not_verified");
    dns.publish(&added.text_of("txtName"), "janua-domain-verification=another");
    acme.verify_domain().await.expect_error(422, "domain_not_verified");
    dns.publish(&added.text_of("txtName"), &added.text_of("txtValue"));
    let verified = acme.verify_domain().await.expect_ok(200);
    assert_eq!(verified.data()["verified"], true);

    let rival = Customer { domain: acme.domain.clone(), ..Customer::create(&node, "rival").await };
    let added = rival.add_domain().await;
    dns.publish(&added.text_of("txtName"), &added.text_of("txtValue"));
    rival.verify_domain().await.expect_error(409, "domain_taken");
    let path = format!("/domains/{}", acme.domain);
    acme.send(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    rival.verify_domain().await.expect_ok(200);
}

#[tokio::test]
async fn a_setup_link_is_mailed_and_revoked() {
    let (node, _dns) = scene().await;
    let acme = Customer::create(&node, "acme").await;
    let body = json!({ "email": "it@acme.example" });
    let created = acme.send(Method::POST, "/setup-links", body).await.expect_ok(201);
    has_exactly(created.data(), &["url", "expiresAt"]);
    let mail = node.mail_to("it@acme.example").await;
    assert_eq!(mail.link, created.text_of("url"));
    let path = mail.link.strip_prefix("http://localhost:3000").expect("a page of this node");
    let page = node.api.get(path).await;
    assert!(page.text.contains("Set up single sign-on"), "{}", page.text);
    acme.send(Method::DELETE, "/setup-links", Value::Null).await.expect_ok(200);
    let page = node.api.get(path).await;
    assert!(page.text.contains("This setup link is no longer valid"), "{}", page.text);
}
