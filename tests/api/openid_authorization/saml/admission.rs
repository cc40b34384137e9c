//! The steps and denials before an assertion.

use janua_tests::oauth_client::now;
use janua_tests::wait;

use super::*;

#[tokio::test]
async fn a_visitor_who_is_not_admitted_receives_nothing_signed() {
    let mut wiki = Wiki::start(json!({})).await;
    let mut bob = Tab::new(&wiki.node).await;
    bob.request_login(PASSIVE).await;
    bob.expect_refusal("NoPassive");
    bob.request_login("").await;
    bob.sign_in(&wiki.node.register("bob").await).await;
    bob.0.expect_heading("Verify your email");
    bob.submit(PAGE, &[("action", "cancel")]).await;
    bob.expect_refusal("RequestDenied");

    wiki.change(json!({ "access": { "allow": {} } })).await;
    wiki.tab.request_login(PASSIVE).await;
    wiki.tab.expect_refusal("NoPassive");
    assert_eq!(wiki.count_events("client.access_denied").await, 1);
    wiki.tab.request_login("").await;
    wiki.tab.decide("allow").await;
    wiki.tab.0.expect_text("does not have access to Wiki");
    wiki.tab.decide("deny").await;
    wiki.tab.expect_refusal("RequestDenied");
    assert_eq!(wiki.count_events("client.authorized").await, 0);

    wiki.change(json!({ "access": { "allow": { "userIds": [wiki.alice.id] } } })).await;
    wiki.log_in().await;
    assert_eq!(wiki.count_events("client.authorized").await, 1);
}

#[tokio::test]
async fn a_pending_login_ends_with_its_acs_url_or_its_application() {
    let mut wiki = Wiki::start(json!({})).await;
    for (change, cause) in [
        (json!({ "saml": { "acsUrls": [BACK] } }), "return URL is no longer registered"),
        (json!({ "enabled": false }), "disabled"),
    ] {
        let mut tab = Tab::new(&wiki.node).await;
        tab.request_login("").await;
        wiki.change(change).await;
        tab.sign_in(&wiki.alice).await;
        tab.expect_problem(cause);
        tab.expect_problem("Return URL");
    }
    for url in [wiki.url("startUrl"), format!("{SAML}?{}", query(&login(""), ""))] {
        wiki.tab.open(&url).await;
        wiki.tab.expect_problem("disabled");
    }
}

#[tokio::test]
async fn force_authn_needs_a_new_login() {
    let mut wiki = Wiki::start(json!({})).await;
    let before = wiki.log_in().await;
    let second = now();
    wait::until("the next second", async || (now() > second).then_some(())).await;
    wiki.tab.request_login(&format!("{PASSIVE} ForceAuthn=\"1\"")).await;
    wiki.tab.expect_refusal("NoPassive");
    wiki.tab.request_login(r#" ForceAuthn="true""#).await;
    wiki.tab.sign_in(&wiki.alice).await;
    assert!(attribute(&wiki.tab.assertion(), "AuthnInstant") > attribute(&before, "AuthnInstant"));
}

#[tokio::test]
async fn a_login_receives_the_first_requested_class_that_it_meets() {
    const MFA: &str = "https://refeds.org/profile/mfa";
    const MICROSOFT: &str = "http://schemas.microsoft.com/claims/multipleauthn";
    const PLAIN: &str = "urn:oasis:names:tc:SAML:2.0:ac:classes:Password";
    const USUAL: &str = "urn:oasis:names:tc:SAML:2.0:ac:classes:PasswordProtectedTransport";
    async fn class_for(tab: &mut Tab, classes: &[&str]) -> String {
        tab.send_saml(&requesting(classes)).await;
        texts(&tab.assertion(), "saml:AuthnContextClassRef").concat()
    }
    let mut wiki = Wiki::start(json!({})).await;
    let mut single = Tab::signed_in(&wiki.node, &wiki.alice).await;
    assert_eq!(class_for(&mut single, &[MFA, "urn:other"]).await, USUAL);
    assert_eq!(class_for(&mut single, &[MICROSOFT, PLAIN, USUAL]).await, PLAIN);
    wiki.change(json!({ "saml": { "mfaContext": "urn:own" } })).await;
    assert_eq!(class_for(&mut single, &[]).await, USUAL);
    single.send_saml(&requesting(&["urn:own"])).await;
    assert!(!single.has_form(ACS));

    wiki.tab.send_saml(&requesting(&[MICROSOFT, MFA])).await;
    wiki.tab.add_app().await;
    assert_eq!(texts(&wiki.tab.assertion(), "saml:AuthnContextClassRef"), [MICROSOFT]);
    assert_eq!(class_for(&mut wiki.tab, &["urn:other", MFA, USUAL]).await, MFA);
    assert_eq!(class_for(&mut wiki.tab, &[USUAL, MFA]).await, USUAL);
    assert_eq!(class_for(&mut wiki.tab, &[]).await, "urn:own");
    wiki.change(json!({ "saml": { "mfaContext": null } })).await;
    assert_eq!(class_for(&mut wiki.tab, &[]).await, USUAL);

    wiki.change(json!({ "access": { "impersonation": true } })).await;
    let link = wiki.node.impersonation_link(&wiki.alice).await;
    let mut support = Tab(wiki.node.impersonate(&link).await.0);
    assert_eq!(class_for(&mut support, &[MFA]).await, USUAL);
}

#[tokio::test]
async fn the_application_of_an_organization_admits_only_its_members() {
    let roles = json!([{ "name": "roles", "value": "member.roles" }]);
    let mut wiki = Wiki::start(json!({ "attributes": roles })).await;
    let other = wiki.node.register("bob").await.session.creates_organization("other").await;
    wiki.change(json!({ "organizationId": other })).await;
    wiki.tab.request_login("").await;
    wiki.tab.expect_refusal("RequestDenied");
    let own = wiki.alice.session.creates_organization("acme").await;
    wiki.change(json!({ "organizationId": own })).await;
    assert_eq!(texts(&wiki.log_in().await, "saml:AttributeValue"), ["owner"]);
}
