//! The pages of the account, without scripts except for passkeys.

use janua_tests::chromium::Browser;
use janua_tests::issuer::Issuer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{App, Node, WebhookReceiver};
use serde_json::{Value, json};

use crate::accessibility::has_no_barriers;
use crate::mail::link_to;
use crate::providers;

const NEW: &str = "Eight-loud-rivers-93!";
const ACCOUNT: &str = "/ui/account";
const PROFILE: &str = "/ui/profile";
const AUTHENTICATOR: &str = "/ui/authenticator";
const PASSKEYS: &str = "/ui/passkeys";
const IDENTITIES: &str = "/ui/identities";
const DATA: &str = "/ui/data";

/// Signs a user in on the login page.
pub async fn sign_in(node: &Node, email: &str) -> Visitor {
    let mut visitor = Visitor::open(node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", email), ("password", PASSWORD)]).await;
    visitor.expect_heading("Your account");
    visitor
}

/// Opens a page by its link on the account page.
async fn open(visitor: &mut Visitor, path: &str) {
    visitor.go_to(ACCOUNT).await;
    let address = visitor.link(path);
    visitor.go_to(&address).await;
}

/// Returns the texts of the `code` elements of the page.
fn codes(visitor: &Visitor) -> Vec<String> {
    let parts = visitor.page.text.split("<code>").skip(1);
    parts.filter_map(|part| part.split("</code>").next().map(str::to_owned)).collect()
}

#[tokio::test]
async fn a_user_changes_names_phone_number_and_address() {
    let receiver = WebhookReceiver::start().await;
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "sms": { "webhookUrl": receiver.url() } })).await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, PROFILE).await;
    let save = |number| {
        [("action", "save"), ("firstName", " Alice "), ("lastName", ""), ("phoneNumber", number)]
    };
    visitor.submit(PROFILE, &save("555 0123")).await;
    visitor.expect_text("Enter a number with its country code");
    visitor.expect_text("value=\" Alice \"");
    visitor.submit(PROFILE, &save("+1 415 555 0123,45")).await;
    visitor.expect_text("Enter a number with its country code");
    visitor.submit(PROFILE, &save("\u{202a}+1\u{a0}(415) 555\u{2011}0123\u{202c}")).await;
    visitor.expect_text("Profile updated.");
    let me = alice.session.me().await;
    assert_eq!(me.data()["firstName"], "Alice");
    assert_eq!(me.data()["lastName"], Value::Null);
    assert_eq!(me.data()["phoneNumber"], "+14155550123");
    let picture = "https://example.com/alice.jpg";
    alice.session.put("/users/me", json!({ "avatar": picture })).await.expect_ok(200);
    visitor.submit(PROFILE, &save("+14155550123")).await;
    visitor.expect_text("The current image is hosted on another site");
    visitor.submit(PROFILE, &[("action", "upload"), ("image", "PHN2Zz4=")]).await;
    visitor.expect_text("id=\"image-fault\">This file cannot be read as an image.");
    assert_eq!(alice.session.me().await.data()["avatar"], picture);

    visitor.submit(PROFILE, &[("action", "send-code")]).await;
    visitor.expect_text("We have sent a code to your phone.");
    let code = receiver.call(0).await.body["code"].as_str().expect("a code").to_owned();
    visitor.submit(PROFILE, &[("action", "verify-phone"), ("code", "0")]).await;
    visitor.expect_text("Invalid code. Enter a new one.");
    visitor.submit(PROFILE, &[("action", "verify-phone"), ("code", &code)]).await;
    visitor.expect_text("Phone number verified.");
    assert!(!visitor.page.text.contains("Confirm your phone number"));
    assert_eq!(alice.session.me().await.data()["phoneVerified"], true);

    visitor.expect_text("alice@example.com is not confirmed yet.");
    visitor.submit(PROFILE, &[("action", "verify-email")]).await;
    visitor.expect_text("Verification email sent to alice@example.com.");
    visitor.submit(PROFILE, &[("action", "change-email"), ("email", "new")]).await;
    visitor.expect_text("Enter an address such as");
    visitor.submit(PROFILE, &[("action", "change-email"), ("email", "new@example.com")]).await;
    visitor.expect_text("new@example.com is not confirmed yet.");
    visitor.go_to(&link_to(&node, "/ui/verify", "new@example.com").await).await;
    visitor.submit("/ui/verify", &[]).await;
    visitor.expect_heading("Your email address has been changed");
    let account = visitor.link(ACCOUNT);
    visitor.go_to(&account).await;
    visitor.expect_text("You are signed in as new@example.com.");
}

#[tokio::test]
async fn a_user_changes_the_password() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, "/ui/password").await;
    visitor.expect_heading("Change your password");
    for (current, new, text) in [
        ("", NEW, "Enter a password."),
        (NEW, NEW, "Incorrect password."),
        (PASSWORD, "password1", "This password is too easy to guess."),
    ] {
        visitor.submit("/ui/password", &[("currentPassword", current), ("password", new)]).await;
        visitor.expect_text(text);
        assert_eq!(alice.session.me().await.status, 200);
    }
    visitor.submit("/ui/password", &[("currentPassword", PASSWORD), ("password", NEW)]).await;
    visitor.expect_heading("Your account");
    visitor.expect_text("Password changed.");
    alice.session.expect_revoked().await;
    node.api.login(&alice.email, NEW).await.expect_ok(200);
}

#[tokio::test]
async fn the_page_of_linked_accounts_explains_that_there_is_no_provider() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.go_to(IDENTITIES).await;
    visitor.expect_text("There are no services to link.");
}

#[tokio::test]
async fn a_user_sets_up_and_removes_an_app() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, AUTHENTICATOR).await;
    let enroll = |password| [("action", "enroll"), ("currentPassword", password)];
    visitor.submit(AUTHENTICATOR, &enroll(NEW)).await;
    visitor.expect_text("Incorrect password.");
    visitor.submit(AUTHENTICATOR, &enroll(PASSWORD)).await;
    visitor.expect_text("src=\"data:image/svg+xml;base64,");
    let mut app = App::with_secret(&codes(&visitor)[0]);
    let wrong = app.wrong_code();
    visitor.submit(AUTHENTICATOR, &[("action", "enable"), ("code", &wrong)]).await;
    visitor.expect_text("Invalid code. Enter a new one.");
    visitor.expect_text("Scan the QR code");
    let code = app.code().await;
    visitor.submit(AUTHENTICATOR, &[("action", "enable"), ("code", &code)]).await;
    visitor.expect_heading("Save your backup codes");
    let file = visitor.page.text.split('"').find_map(|part| part.strip_prefix("data:text/plain,"));
    let is_shown = |code: &&str| visitor.page.text.contains(&format!("<code>{code}</code>"));
    assert_eq!(file.expect("a download").split("%0A").filter(is_shown).count(), 10);
    let first = codes(&visitor);
    assert_eq!(first.len(), 10);

    visitor.go_to(AUTHENTICATOR).await;
    visitor.expect_text("Backup codes left: 10.");
    let change = |action, code| [("action", action), ("currentPassword", PASSWORD), ("code", code)];
    visitor.submit(AUTHENTICATOR, &change("renew", "")).await;
    visitor.expect_text("Enter the code.");
    let guess = [("action", "renew"), ("currentPassword", NEW), ("code", first[0].as_str())];
    visitor.submit(AUTHENTICATOR, &guess).await;
    visitor.expect_text("Incorrect password.");
    visitor.expect_text("Backup codes left: 10.");
    visitor.submit(AUTHENTICATOR, &change("renew", &first[0])).await;
    visitor.expect_heading("Save your backup codes");
    let second = codes(&visitor);
    visitor.go_to(AUTHENTICATOR).await;
    visitor.submit(AUTHENTICATOR, &change("disable", &first[1])).await;
    visitor.expect_text("Invalid code. Enter a new one.");
    visitor.submit(AUTHENTICATOR, &change("disable", &second[0])).await;
    visitor.expect_text("Two-step verification is off.");
    visitor.expect_text("Set up an app");
    assert_eq!(alice.session.me().await.data()["mfaEnabled"], false);
}

#[tokio::test]
async fn a_user_renames_a_passkey() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let (_, passkey) = alice.session.register_passkey().await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, PASSKEYS).await;
    let passkey = passkey.as_str();
    visitor.submit(PASSKEYS, &[("action", "rename"), ("passkey", passkey), ("name", " ")]).await;
    visitor.expect_text("Enter a value.");
    let rename = [("action", "rename"), ("passkey", passkey), ("name", "My <phone>")];
    visitor.submit(PASSKEYS, &rename).await;
    visitor.expect_text("My &#60;phone&#62;");
}

#[tokio::test]
async fn a_user_links_and_unlinks_a_provider() {
    let (node, issuer) = providers::scene().await;
    let claims = json!({ "sub": "a-1", "email": "other@example.com", "email_verified": true });
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, IDENTITIES).await;
    links(&mut visitor, &issuer, &claims).await;
    visitor.expect_text("Account linked.");
    open(&mut visitor, IDENTITIES).await;
    visitor.expect_text("other@example.com");
    assert!(!visitor.page.text.contains("Link Acme"));
    visitor.submit(IDENTITIES, &[]).await;
    visitor.expect_text("Account unlinked.");
    visitor.expect_text("Link Acme");

    let mut bob = Visitor::open(&node, "/ui/sign-in").await;
    bob.submit("/ui/provider", &[]).await;
    let page = providers::wait_until_accepted(&mut bob, &issuer, &claims).await;
    bob.go_to(&page).await;
    open(&mut bob, IDENTITIES).await;
    bob.submit(IDENTITIES, &[]).await;
    bob.expect_text("This is your last way to sign in.");
}

/// Links the provider of the first form.
async fn links(visitor: &mut Visitor, issuer: &Issuer, claims: &Value) {
    visitor.submit("/ui/link", &[]).await;
    let page = providers::wait_until_accepted(visitor, issuer, claims).await;
    visitor.go_to(&page).await;
}

#[tokio::test]
async fn a_user_downloads_all_data_and_deletes_the_account() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    open(&mut visitor, DATA).await;
    let file = visitor.link("/ui/data/export");
    visitor.go_to(&file).await;
    assert_eq!(visitor.page.header("content-disposition"), "attachment; filename=\"account.json\"");
    let export: Value = serde_json::from_str(&visitor.page.text).expect("JSON");
    assert_eq!(
        (&export["user"]["email"], &export["eventsComplete"]),
        (&json!(alice.email), &json!(true))
    );

    visitor.go_to(DATA).await;
    visitor.submit(DATA, &[("currentPassword", PASSWORD)]).await;
    visitor.expect_text("Check the box to confirm.");
    visitor.submit(DATA, &[("currentPassword", NEW), ("confirmation", "DELETE")]).await;
    visitor.expect_text("Incorrect password.");
    visitor.submit(DATA, &[("currentPassword", PASSWORD), ("confirmation", "DELETE")]).await;
    visitor.expect_heading("Your account has been deleted");
    assert_eq!(visitor.cookie("janua-session"), None);
    alice.guess(PASSWORD).await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
#[ignore = "needs Chromium and Node.js"]
async fn the_account_pages_work_in_a_browser_and_have_no_accessibility_violations() {
    let (node, _issuer) = providers::scene().await;
    let browser = Browser::visiting(&node).await;
    let webauthn = json!({ "rpId": "localhost", "origins": [browser.origin()] });
    node.configure(json!({ "webauthn": webauthn })).await;
    let alice = node.register("alice").await;
    browser.open("/").await;
    browser.expect_heading("Sign in").await;
    browser.sign_in(&alice.email, PASSWORD).await;
    browser.expect_heading("Your account").await;
    browser.open("/ui").await;
    browser.expect_heading("Your account").await;
    let time = browser.run_script("return document.querySelector('time').textContent").await;
    assert!(!time.as_str().expect("a time").contains("UTC"), "{time} is not the local time");
    has_no_barriers(&browser, ACCOUNT).await;

    browser.press("Profile").await;
    browser.expect_heading("Profile").await;
    has_no_barriers(&browser, PROFILE).await;
    browser.press("Password").await;
    browser.fill("password", NEW).await;
    browser.press("Save the new password").await;
    browser.expect_text("Enter a password.").await;
    assert_eq!(browser.focus().await, "Current password");
    has_no_barriers(&browser, "/ui/password").await;

    browser.add_authenticator().await;
    browser.open(PASSKEYS).await;
    browser.press("Add a passkey").await;
    browser.expect_text("The passkey was added.").await;
    browser.run_script("document.querySelector('details').open = true").await;
    has_no_barriers(&browser, PASSKEYS).await;
    browser.confirm("Remove").await;
    browser.expect_text("You have no passkeys yet.").await;

    browser.open(AUTHENTICATOR).await;
    has_no_barriers(&browser, AUTHENTICATOR).await;
    browser.fill("currentPassword", PASSWORD).await;
    browser.press("Set up an app").await;
    browser.expect_text("Scan the QR code").await;
    let width = "return document.querySelector('img').naturalWidth";
    assert_ne!(browser.run_script(width).await, 0, "the policy blocks the picture");
    has_no_barriers(&browser, "the enrolment of an app").await;
    let secret = browser.run_script("return document.querySelector('code').textContent").await;
    let mut app = App::with_secret(secret.as_str().expect("a secret"));
    // The first code is that of the previous step, and can expire while a slow browser types it.
    app.code().await;
    browser.fill("code", &app.code().await).await;
    let double_click =
        "const button = document.querySelector('[value=enable]'); button.click(); button.click();";
    browser.run_script(double_click).await;
    browser.expect_heading("Save your backup codes").await;
    has_no_barriers(&browser, "backup codes").await;
    browser.open(AUTHENTICATOR).await;
    has_no_barriers(&browser, "an active app").await;

    for page in [IDENTITIES, DATA] {
        browser.open(page).await;
        has_no_barriers(&browser, page).await;
    }
    browser.fill("currentPassword", PASSWORD).await;
    browser.run_script("document.getElementById('confirmation').checked = true").await;
    browser.press("Delete your account").await;
    browser.expect_heading("Your account has been deleted").await;
    assert_eq!(browser.console_errors().await, Vec::<String>::new());
}
