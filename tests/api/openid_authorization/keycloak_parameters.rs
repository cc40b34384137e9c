//! The parameters that applications for Keycloak send: `kc_action`, `kc_idp_hint` and `referrer_uri`.

use janua_tests::issuer::Issuer;

use super::*;

#[tokio::test]
async fn an_action_opens_its_page_and_the_response_says_what_has_happened() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let status =
        |tab: &Tab| (!tab.code().is_empty()).then(|| tab.answer()["kc_action_status"].clone());
    for (action, page) in [
        ("UPDATE_PASSWORD", "/ui/password"),
        ("CONFIGURE_TOTP", "/ui/authenticator"),
        ("webauthn-register-passwordless", "/ui/passkeys"),
        ("UPDATE_PROFILE", "/ui/profile"),
        ("delete_account", "/ui/data"),
    ] {
        tab.open(&notes.address(&[("kc_action", action)])).await;
        assert!(tab.has_form(page), "{action}: {}", tab.page().text);
        tab.follow_link(PAGE).await;
        assert_eq!(status(&tab).unwrap(), "cancelled", "{action}");
    }

    tab.open(&notes.address(&[("kc_action", "UPDATE_PASSWORD")])).await;
    let fields = [("currentPassword", PASSWORD), ("password", "Another-quiet-lantern-71")];
    tab.submit("/ui/password", &fields).await;
    assert_eq!(status(&tab).unwrap(), "success");
    assert_eq!(tab.answer()["kc_action"], "UPDATE_PASSWORD");
    notes.redeem(&tab).await;

    for fields in [
        [("kc_action", "TERMS"), ("prompt", "")],
        [("kc_action", "CONFIGURE_TOTP"), ("prompt", "none")],
    ] {
        tab.open(&notes.address(&fields)).await;
        assert_eq!(status(&tab).unwrap(), "error");
    }
    let agent = Application::register(&node).await;
    let path = format!("/users/{}", alice.id);
    node.manage(Method::PATCH, &path, json!({ "emailVerified": true })).await.expect_ok(200);
    tab.open(&agent.address(&[("kc_action", "delete_account")])).await;
    tab.expect_consent();
}

#[tokio::test]
async fn a_hint_leads_to_its_provider_and_an_unknown_one_to_the_sign_in_page() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("acme", Node::prepare()).start().await;
    let notes = Application::create(&node, json!({})).await;
    let mut tab = Tab::new(&node).await;
    tab.open(&notes.address(&[("kc_idp_hint", "other")])).await;
    tab.expect_form("/ui/sign-in");

    tab.open(&notes.address(&[("kc_idp_hint", "acme")])).await;
    let claims = json!({ "sub": "alice-1", "email": "alice@example.com", "email_verified": true });
    let back = issuer.approve(&tab.destination().parse().expect("a URL"), &claims);
    tab.open(back.as_str()).await;
    assert_eq!(notes.redeem(&tab).await.claim("amr"), json!(["fed"]));
}

#[tokio::test]
async fn the_account_page_leads_back_only_to_a_url_of_the_client() {
    const HOME: &str = "https://app.example/home";
    let (node, notes, alice, mut tab) = scene(json!({ "homeUrl": HOME })).await;
    let account = |client: &Application, uri: &str| {
        format!("{OAUTH}/account?{}", encode(&[("referrer", &client.id), ("referrer_uri", uri)]))
    };
    for (uri, target) in [(&*format!("{BACK}#/orders"), BACK), ("https://evil.example/", HOME)] {
        tab.open(&account(&notes, uri)).await;
        tab.0.expect_text("Back to app");
        tab.follow_link("/ui/leave").await;
        assert_eq!(tab.destination(), target);
    }
    let mut visitor = Tab::new(&node).await;
    visitor.open(&account(&notes, BACK)).await;
    visitor.sign_in(&alice).await;
    visitor.follow_link("/ui/leave").await;
    assert_eq!(visitor.destination(), BACK);
    tab.open(&account(&Application::register(&node).await, BACK)).await;
    assert!(!tab.page().text.contains("Back to app"));
}
