//! The organization of a request, and its rules.

use janua_tests::customers::{self, Customer};
use janua_tests::dns_server::DnsServer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

use super::{Application, PAGE, Tab, scene};

const SCOPE: (&str, &str) = ("scope", "openid organization");

#[tokio::test]
async fn the_request_the_client_or_the_user_selects_the_organization() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    assert!(notes.tokens(&mut tab, &[SCOPE]).await.claim("org").is_null());
    let acme = alice.session.creates_organization("Acme").await;
    assert_eq!(notes.tokens(&mut tab, &[SCOPE]).await.claim("org"), acme);
    let globex = alice.session.creates_organization("Globex").await;
    let foreign = node.register("bob").await.session.creates_organization("Initech").await;
    for named in [globex.as_str(), "globex"] {
        assert_eq!(
            notes.tokens(&mut tab, &[SCOPE, ("organization", named)]).await.claim("org"),
            globex
        );
    }
    for named in [foreign.as_str(), "initech", "unknown"] {
        tab.open(&notes.address(&[("organization", named)])).await;
        tab.expect_error("access_denied");
    }

    notes.tokens(&mut tab, &[]).await;
    tab.open(&notes.address(&[SCOPE, ("prompt", "none")])).await;
    tab.expect_error("interaction_required");
    tab.open(&notes.address(&[SCOPE])).await;
    tab.0.expect_text(&format!("name=\"organization\" value=\"{acme}\""));
    let mut forger = tab.clone();
    forger.submit(PAGE, &[("organization", &foreign)]).await;
    forger.expect_error("access_denied");
    tab.submit(PAGE, &[("organization", &globex)]).await;
    assert_eq!(notes.redeem(&tab).await.claim("org"), globex);

    let of_acme =
        Application::create(&node, json!({ "organizationId": acme, "firstParty": false })).await;
    tab.open(&of_acme.address(&[SCOPE])).await;
    tab.0.expect_text("Acme");
    tab.decide("allow").await;
    assert_eq!(of_acme.redeem(&tab).await.claim("org"), acme);
    tab.open(&of_acme.address(&[("organization", &globex)])).await;
    tab.expect_error("access_denied");
    tab.open(&Application::create(&node, json!({ "organizationId": foreign })).await.address(&[]))
        .await;
    tab.expect_error("access_denied");
}

#[tokio::test]
async fn the_rules_of_the_organization_apply_to_the_request() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let owner = node.register("owner").await;
    let rules = [
        ("Acme", json!({ "mfaRequired": true })),
        ("Globex", json!({ "allowedIpRanges": ["10.0.0.0/8"] })),
    ];
    for (name, settings) in rules {
        let organization = owner.session.creates_organization(name).await;
        node.adds_member(&organization, &alice, "member").await;
        let request = node.server(Method::PUT, &format!("/organizations/{organization}"));
        answer(request.json(&json!({ "settings": settings }))).await.expect_ok(200);
    }
    notes.tokens(&mut tab, &[]).await;
    tab.open(&notes.address(&[("organization", "globex")])).await;
    tab.expect_error("access_denied");

    tab.open(&notes.address(&[("organization", "acme")])).await;
    tab.0.expect_heading("Two-step verification required");
    assert!(tab.0.link("/ui/authenticator").contains("pending="));
    let mut app = alice.enrol_app().await;
    tab.follow_link(PAGE).await;
    tab.sign_in(&alice).await;
    tab.submit("/ui/mfa", &[("code", &app.code().await)]).await;
    notes.redeem(&tab).await;
}

#[tokio::test]
async fn single_sign_on_serves_managed_members_and_restricts_guests() {
    let dns = DnsServer::start().await;
    let node = customers::prepare(&dns).start().await;
    let acme = Customer::create(&node, "acme").await;
    let issuer = Issuer::start().await;
    acme.publish_and_verify_domain(&dns).await;
    let connection = acme.connect(&issuer, json!({})).await.text_of("id");
    acme.configure(json!({ "ssoRequired": true })).await;
    let notes = Application::create(&node, json!({})).await;
    let of_acme = Application::create(&node, json!({ "organizationId": acme.id })).await;
    let approve = async |tab: &mut Tab, subject: &str, email: &str| {
        let claims = json!({ "sub": subject, "email": email, "email_verified": true });
        tab.open(issuer.approve(&tab.destination().parse().expect("a URL"), &claims).as_str())
            .await;
    };

    let mut tab = Tab::new(&node).await;
    let email = format!("bob@{}", acme.domain);
    tab.open(&notes.address(&[SCOPE])).await;
    tab.submit("/ui/sign-in", &[("email", &email)]).await;
    approve(&mut tab, "bob", &email).await;
    assert_eq!(notes.redeem(&tab).await.claim("org"), acme.id);

    let guest = node.register("guest").await;
    node.adds_member(&acme.id, &guest, "member").await;
    let mut tab = Tab::signed_in(&node, &guest).await;
    assert!(notes.tokens(&mut tab, &[SCOPE]).await.claim("org").is_null());
    tab.open(&of_acme.address(&[])).await;
    tab.0.expect_heading("Single sign-on required");
    for action in ["/ui/link", "/ui/provider"] {
        tab.follow_link("/ui/identities").await;
        tab.0.expect_text(&connection);
        tab.submit(action, &[]).await;
        approve(&mut tab, "guest", &guest.email).await;
    }
    of_acme.redeem(&tab).await;
    tab.open(&notes.address(&[])).await;
    tab.expect_error("access_denied");
}

#[tokio::test]
async fn the_audit_log_of_an_organization_omits_the_server_that_redeems_a_code() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let acme = alice.session.creates_organization("Acme").await;
    let path = format!("/users/{}", alice.id);
    node.manage(Method::PATCH, &path, json!({ "emailVerified": true })).await.expect_ok(200);
    let domain = json!({ "domain": "example.com", "verified": true });
    node.manage(Method::POST, &format!("/organizations/{acme}/domains"), domain).await;
    notes.tokens(&mut tab, &[]).await;

    let listed = alice.session.within(&acme, Method::POST, "/audit/events", Some(json!({}))).await;
    let events = listed.data()["events"].as_array().unwrap();
    let event = events.iter().find(|event| event.to_string().contains(&notes.id));
    let event = event.unwrap_or_else(|| panic!("{}", listed.text));
    assert!(!event.to_string().contains("127.0.0.1"), "{event}");
}
