//! The steps of organizations before an application with an SDK, and forms that would lock out their author.

use janua_tests::User;
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::second_factors::App;
use janua_tests::second_factors::in_persian_digits;
use janua_tests::visitor::Visitor;

use super::*;

const BACK: &str = "https://app.example/back";
const CONTINUE: &str = "/ui/continue";
const SETTINGS: &str = "/ui/organization/settings";

async fn sign_in(node: &Node, user: &User, organization: &str) -> Visitor {
    let page = format!("/ui/sign-in?redirect_uri={BACK}&organization={organization}");
    let mut visitor = Visitor::open(node, &page).await;
    visitor.submit("/ui/sign-in", &[("email", &user.email), ("password", &user.password)]).await;
    visitor
}

/// Returns the claim `org` of the application, after a refresh.
async fn received(node: &Node, visitor: &Visitor) -> Value {
    let code = visitor.redirect_target().replace(&format!("{BACK}?code="), "");
    let login = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await.expect_ok(200);
    claims(&Session::of(&node.api, login.data()).refresh_tokens().await.access_token)["org"].take()
}

#[tokio::test]
async fn an_application_receives_the_login_after_the_steps_of_the_organization() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [BACK] })).await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    for (named, expected) in [("", json!(acme)), ("none", Value::Null)] {
        assert_eq!(received(&node, &sign_in(&node, &alice, named).await).await, expected);
    }
    let globex = alice.session.creates_organization("Globex").await;
    for named in ["globex", &globex] {
        assert_eq!(received(&node, &sign_in(&node, &alice, named).await).await, json!(globex));
    }
    alice.session.sets_rules(&globex, json!({ "ssoRequired": true })).await.expect_ok(200);
    let foreign = Customer::create(&node, "foreign").await;
    for (named, heading) in [
        ("globex", "Single sign-on required"),
        ("unknown", "No access to this organization"),
        (&foreign.id, "No access to this organization"),
    ] {
        let mut visitor = sign_in(&node, &alice, named).await;
        visitor.expect_heading(heading);
        visitor.submit(CONTINUE, &[("organization", "none")]).await;
        assert_eq!(received(&node, &visitor).await, Value::Null);
    }

    alice.session.sets_rules(&acme, json!({ "mfaRequired": true })).await.expect_ok(200);
    let mut visitor = sign_in(&node, &alice, "").await;
    let mut earlier = sign_in(&node, &alice, "acme").await;
    visitor.expect_heading("Choose an organization");
    visitor.submit(CONTINUE, &[("organization", &acme)]).await;
    visitor.submit(CONTINUE, &[]).await;
    visitor.expect_heading("Two-step verification required");
    visitor.go_to(&visitor.link("/ui/authenticator")).await;
    visitor
        .submit("/ui/authenticator", &[("action", "enroll"), ("currentPassword", &alice.password)])
        .await;
    let secret =
        visitor.page.text.split("<code").nth(1).and_then(|rest| rest.split(['>', '<']).nth(1));
    let mut app = App::with_secret(&secret.expect("a secret").replace(' ', ""));
    visitor.submit("/ui/authenticator", &[("action", "enable"), ("code", &app.code().await)]).await;
    visitor.go_to(&visitor.link(CONTINUE)).await;
    assert_eq!(visitor.page.header("refresh"), "", "a link alone yields no code");
    visitor.submit(CONTINUE, &[]).await;
    assert_eq!(received(&node, &visitor).await, json!(acme));

    earlier.submit(CONTINUE, &[]).await;
    earlier.submit("/ui/sign-in", &[("email", &alice.email), ("password", &alice.password)]).await;
    earlier.submit("/ui/mfa", &[("code", &in_persian_digits(&app.code().await))]).await;
    assert_eq!(received(&node, &earlier).await, json!(acme));
}

#[tokio::test]
async fn a_hosted_form_refuses_a_rule_that_would_lock_out_its_author() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let acme = Customer::create(&node, "acme").await;
    let mut visitor = node.signed_in(&acme.owner).await;
    visitor.go_to(SETTINGS).await;
    let mut save = async |rule: (&str, &str), status: u16, text: &str| {
        visitor.submit(SETTINGS, &[("name", "Acme"), rule]).await;
        visitor.expect_text(text);
        assert_eq!(visitor.page.status, status);
    };
    save(("mfaRequired", "1"), 400, "Set up an authenticator app or a passkey first").await;
    save(("allowedIpRanges", "10.0.0.0/8"), 400, "Add your own IP address first: 127.").await;
    save(("ssoRequired", "1"), 400, "Set up single sign-on and sign in with it").await;
    let issuer = Issuer::start().await;
    acme.connect(&issuer, json!({})).await;
    save(("ssoRequired", "1"), 400, "First sign in with single sign-on").await;
    save(("allowedIpRanges", "127.0.0.0/8"), 200, "127.0.0.0/8").await;

    acme.configure(json!({ "ssoRequired": true })).await;
    visitor.go_to(&format!("{SETTINGS}?organization={}&done=saved", acme.id)).await;
    visitor.expect_heading("Single sign-on required");
    visitor.go_to(&visitor.link("/ui/identities")).await;
    assert!(!visitor.page.text.contains("Account unlinked"));
}
