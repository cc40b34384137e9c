//! Proofs of an address, and resets of an account.

mod backend_reset;
mod directories;
mod factors;
mod imports;
mod proofs;

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Authenticator, Node, Response, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

const PAGE: &str = "https://app.example.com/auth/callback";

/// The password that a reset link sets.
const NEW_PASSWORD: &str = "A-second-river-41!";

/// A way to sign in with only the mailbox.
#[derive(Debug, Clone, Copy, PartialEq)]
enum Mailed {
    MagicLink,
    EmailCode,
    ResetLink,
}

impl Mailed {
    const ALL: [Self; 3] = [Self::MagicLink, Self::EmailCode, Self::ResetLink];

    /// Returns a name for the user of this way in one case of a test.
    fn name(self, case: &str) -> String {
        format!("{case}-{self:?}").to_lowercase()
    }

    /// Requests the mail and uses it, perhaps with an access token. Returns the response to the login.
    async fn log_in(self, node: &Node, email: &str, session: Option<&Session>) -> Response {
        let (path, body) = match self {
            Self::MagicLink => ("/auth/magic-link/verify", node.magic_link(email).await),
            Self::EmailCode => ("/auth/email-code/verify", node.email_code(email).await),
            Self::ResetLink => {
                let forgotten = json!({ "email": email });
                node.api.post("/auth/password/forgot", forgotten).await.expect_ok(200);
                let token = node.mail_to(email).await.token();
                ("/auth/password/reset", json!({ "token": token, "newPassword": NEW_PASSWORD }))
            }
        };
        let request = match session {
            Some(session) => session.request(Method::POST, path),
            None => node.api.request(Method::POST, path),
        };
        let used = answer(request.json(&body)).await.expect_ok(200);
        if self == Self::ResetLink {
            return node.api.login(email, NEW_PASSWORD).await.expect_ok(200);
        }
        used
    }
}

/// Returns a user as the backend sees them.
async fn account(node: &Node, id: &str) -> Value {
    node.manage(Method::GET, &format!("/users/{id}"), Value::Null)
        .await
        .expect_ok(200)
        .data()
        .clone()
}

/// Sends a login with only a passkey.
async fn log_in_with_passkey(node: &Node, passkey: &mut Authenticator) -> Response {
    let signed = passkey.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await
}

/// Removes the factors that a login waits for; returns the session.
async fn disown(node: &Node, login: &Response) -> Session {
    let body = json!({ "tempToken": login.text_of("tempToken") });
    let entered = node.api.post("/auth/login/mfa/disown", body).await.expect_ok(200);
    Session::of(&node.api, entered.data())
}

/// Changes the address in the session of the registration; returns the body that undoes the change.
async fn change_address(node: &Node, user: &User, email: &str) -> Value {
    user.session.put("/users/me", json!({ "email": email })).await.expect_ok(200);
    let body = json!({ "token": node.mail_to(email).await.token() });
    user.session.post("/auth/verify-email", body).await.expect_ok(200);
    json!({ "token": node.mail_to(&user.email).await.token() })
}

/// Requests a magic link for an address; returns its token.
async fn link_to(node: &Node, email: &str) -> String {
    node.api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
    node.mail_to(email).await.token()
}

async fn post_form(node: &Node, body: Value) -> Response {
    node.api.post("/auth/magic-link/verify", body).await
}

#[tokio::test]
async fn a_stranger_s_passkey_does_not_outlive_the_reset_of_an_owner_who_had_opened_the_link() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    let (mut before, _) = mallory.session.register_passkey().await;
    // The owner follows the link in the mail, without having registered.
    let body = json!({ "token": node.mail_to(&mallory.email).await.token() });
    node.api.post("/auth/verify-email", body).await.expect_error(401, "authentication_required");
    let (mut after, _) = mallory.session.register_passkey().await;
    let forgotten = json!({ "email": mallory.email });
    node.api.post("/auth/password/forgot", forgotten).await.expect_ok(200);
    let token = node.mail_to(&mallory.email).await.token();
    let password = "A-second-river-41!";
    let body = json!({ "token": token, "newPassword": password });
    node.api.post("/auth/password/reset", body).await.expect_ok(200);
    let notice = node.mail_to(&mallory.email).await;
    assert_eq!(notice.subject, "Choose a new password for Janua");

    let entered = node.api.login(&mallory.email, password).await.expect_ok(200);
    let session = disown(&node, &entered).await;
    let owner = User { session, password: password.into(), ..mallory };
    let mut app = owner.enrol_app().await;
    for passkey in [&mut before, &mut after] {
        log_in_with_passkey(&node, passkey).await.expect_error(401, "invalid_credentials");
    }
    owner.log_in_with(&mut app).await.expect_active().await;
}

#[tokio::test]
async fn the_registrant_of_a_foreign_address_loses_access_to_its_owner() {
    let node = Node::start().await;
    let mallory = node.register("alice").await;
    let token = link_to(&node, &mallory.email).await;
    let answer = post_form(&node, json!({ "token": token })).await.expect_ok(200);
    Session::of(&node.api, answer.data()).expect_active().await;
    mallory.session.expect_revoked().await;
    mallory.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn a_user_whose_password_is_removed_is_notified_and_sets_a_new_one() {
    let node = Node::start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    for by_code in [false, true] {
        let mut alice = node.register(&format!("alice-{by_code}")).await;
        let token = link_to(&node, &alice.email).await;
        let entered = if by_code {
            let led = post_form(&node, json!({ "token": token, "redirectUri": PAGE })).await;
            let address = led.expect_ok(200).text_of("redirectTo");
            let (_, code) = address.split_once("?code=").expect("a code");
            node.api.post("/auth/oauth/exchange", json!({ "code": code })).await.expect_ok(200)
        } else {
            post_form(&node, json!({ "token": token })).await.expect_ok(200)
        };
        assert_eq!(entered.data()["passwordRemoved"], true, "{}", entered.text);
        let notice = node.mail_to(&alice.email).await;
        assert_eq!(notice.subject, "Choose a new password for Janua");
        assert!(notice.link.contains("/ui/forgot?tenant="), "{}", notice.link);
        alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");

        let session = Session::of(&node.api, entered.data());
        assert_eq!(session.me().await.data()["hasPassword"], false);
        alice.password = "A-second-river-41!".into();
        let body = json!({ "newPassword": alice.password });
        session.post("/users/me/change-password", body).await.expect_ok(200);
        assert_eq!(session.me().await.data()["hasPassword"], true);
        alice.log_in().await;
        let again = post_form(&node, json!({ "token": link_to(&node, &alice.email).await }))
            .await
            .expect_ok(200);
        has_exactly(again.data(), &["user", "session", "deviceToken"]);
        alice.log_in().await;
    }
}
