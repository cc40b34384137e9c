//! A user meets the conditions of an application with an SDK, and then receives its code.

use janua_tests::browser::parameter;
use janua_tests::second_factors::App;

use super::*;

const START: &str = "/ui/sign-in?redirect_uri=https://shop.example.com/auth/callback&state=s";

/// Creates the application "Shop" with further fields.
pub(super) async fn create_shop(node: &Node, mut fields: Value) {
    fields["name"] = "Shop".into();
    fields["clientId"] = "shop".into();
    fields["sdk"] = json!({ "origin": "https://shop.example.com" });
    node.manage(Method::POST, "/clients", fields).await.expect_ok(201);
}

impl Tab {
    /// Continues to "Shop" with the session of the browser.
    pub(super) async fn open_shop(&mut self) {
        self.open(START).await;
        self.submit("/ui/continue", &[]).await;
    }

    /// Exchanges the code with which the browser leaves for "Shop".
    pub(super) async fn enter_shop(&self, node: &Node) {
        let url = self.0.redirect_target().parse().expect("a URL");
        assert_eq!(parameter(&url, "state"), "s");
        let code = json!({ "code": parameter(&url, "code") });
        node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
    }
}

#[tokio::test]
async fn the_page_sends_a_verification_mail_whose_link_leads_to_the_application() {
    let node = Node::start().await;
    create_shop(&node, json!({ "requireVerifiedEmail": true })).await;
    let fields = [("email", "bob@example.com"), ("password", PASSWORD)];
    let user = json!({ "email": fields[0].1, "password": PASSWORD, "emailVerified": false });
    node.manage(Method::POST, "/users", user).await.expect_ok(201);
    let mut tab = Tab::new(&node).await;
    tab.open(START).await;
    tab.submit("/ui/sign-in", &fields).await;
    tab.0.expect_text("Shop needs a verified email address");
    tab.follow_link("/ui/continue").await;
    assert_eq!(node.mails_to("bob@example.com").await.len(), 1);
    tab.submit("/ui/continue", &[("action", "verify")]).await;
    assert_eq!(node.mails_to("bob@example.com").await.len(), 2);
    tab.open(&node.mail_to("bob@example.com").await.link).await;
    tab.submit("/ui/verify", &[]).await;
    tab.follow_link("/ui/continue").await;
    tab.submit("/ui/continue", &[]).await;
    tab.enter_shop(&node).await;
}

#[tokio::test]
async fn a_user_adds_the_second_factor_that_the_application_requires() {
    let node = Node::start().await;
    create_shop(&node, json!({ "access": { "mfa": "required" } })).await;
    let mut tab = Tab::signed_in(&node, &node.register_verified("alice").await).await;
    tab.open_shop().await;
    tab.0.expect_text("Shop requires an authenticator app or a passkey");
    tab.follow_link("/ui/authenticator").await;
    tab.submit("/ui/authenticator", &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    let secret = tab.page().text.split("<code>").nth(1).and_then(|rest| rest.split('<').next());
    let code = App::with_secret(secret.expect("a secret")).code().await;
    tab.submit("/ui/authenticator", &[("action", "enable"), ("code", &code)]).await;
    tab.follow_link("/ui/continue").await;
    tab.submit("/ui/continue", &[]).await;
    tab.enter_shop(&node).await;
}
