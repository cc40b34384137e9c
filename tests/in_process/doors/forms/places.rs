//! The visitor stays on her page, in her organization and with her pending action.

use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

use super::{APP, Acme, DATA, KEYS, MEMBERS, OWNER, PENDING, SIGN_IN, german, values};

/// Makes the owner of Acme the owner of a second company, and returns its id.
async fn add_company(acme: &Acme) -> String {
    let owner = acme.send(Method::GET, "/members?search=owner@example", Value::Null).await;
    let new = json!({ "name": "Globex", "ownerId": owner["members"][0]["id"] });
    acme.scene.manage(Method::POST, "/organizations", new).await.text_of("id")
}

#[tokio::test]
async fn a_link_to_a_page_ends_there_after_any_login() {
    let acme = Acme::start().await;
    let page = format!("{KEYS}?organization={}", add_company(&acme).await);

    let mut visitor = acme.scene.open(&page).await;
    assert!(!visitor.page.text.contains("sign in again"));
    visitor.submit(SIGN_IN, &[("email", OWNER), ("password", PASSWORD)]).await;
    assert_eq!(visitor.address, page);

    let mut visitor = acme.scene.open(&page).await;
    visitor.submit(SIGN_IN, &[("email", OWNER)]).await;
    visitor.submit("/ui/magic-link/send", &[]).await;
    visitor.go_to(acme.scene.last_mail(OWNER).await.unwrap().page()).await;
    visitor.submit("/ui/magic-link", &[]).await;
    assert_eq!(visitor.address, page);

    let mut visitor = acme.scene.open(&page).await;
    visitor.submit("/ui/provider", &[]).await;
    acme.scene.return_from_issuer(&mut visitor, "new@example.com").await;
    assert_eq!(visitor.address, page);
}

#[tokio::test]
async fn a_form_waits_with_its_input_while_an_ended_session_signs_in_again() {
    let acme = Acme::start().await;
    let globex = add_company(&acme).await;
    let mut tab = acme.tab(&format!("{KEYS}?organization={globex}")).await;
    acme.tab("/ui/account").await.submit("/ui/account", &[("action", "sign-out")]).await;

    tab.submit(KEYS, &[("action", "create"), ("name", "Deploy"), ("role", "admin")]).await;
    tab.submit(SIGN_IN, &[("email", OWNER), ("password", "a-typing-mistake")]).await;
    tab.submit(SIGN_IN, &[("password", PASSWORD)]).await;
    tab.expect_heading("Globex");
    for text in [PENDING, r#"value="Deploy""#, r#"value="admin" selected"#] {
        tab.expect_text(text);
    }
}

#[tokio::test]
async fn a_deletion_waits_for_a_step_up() {
    let acme = Acme::start().await;
    let mut other = acme.scene.open(SIGN_IN).await;
    other.submit(SIGN_IN, &[("email", OWNER), ("password", PASSWORD)]).await;
    let session = acme.scene.api.login(OWNER, PASSWORD).await;
    let session = janua_tests::Session::of(&acme.scene.api, session.data());
    let (mut passkey, _) = session.register_passkey().await;

    other.go_to(DATA).await;
    let deletion = [("currentPassword", PASSWORD), ("confirmation", "DELETE")];
    other.submit(DATA, &deletion).await;
    let begin = other.request(Method::POST, "/ui/step-up/passkey");
    let begin = begin.header("content-type", "application/x-www-form-urlencoded");
    let options =
        janua_tests::node::answer(begin.body(format!("formToken={}", other.form_token()))).await;
    other.submit("/ui/step-up", &[("credential", &passkey.sign(options.data()).to_string())]).await;
    other.expect_text(PENDING);
    other.expect_text(r#"value="DELETE" required checked"#);
    other.submit(DATA, &deletion).await;
    assert!(other.address.starts_with("/ui/done/deleted"), "{}", other.page.text);
}

#[tokio::test]
async fn another_language_keeps_the_organization_the_search_and_a_new_secret() {
    let acme = Acme::start().await;
    let globex = add_company(&acme).await;
    let mut tab = acme.tab(&format!("{MEMBERS}?organization={globex}&search=own")).await;
    tab.go_to(&german(&tab.page.text)).await;
    tab.expect_heading("Globex");
    tab.expect_text(r#"value="own""#);
    tab.expect_text("Mitglieder");

    let mut tab = acme.tab(APP).await;
    tab.submit(APP, &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    let mut app = App::with_secret(&values(&tab)[0]);
    tab.submit(APP, &[("action", "enable"), ("code", &app.code().await)]).await;
    let codes = values(&tab);
    tab.go_to(&german(&tab.page.text)).await;
    assert_eq!((values(&tab), tab.page.header("content-language")), (codes, "de"));
}

#[tokio::test]
async fn an_error_follows_a_change_of_the_language() {
    let acme = Acme::start().await;
    let mut visitor = acme.scene.open(SIGN_IN).await;
    visitor.submit(SIGN_IN, &[("email", OWNER), ("password", "a-typing-mistake")]).await;
    visitor.go_to(&german(&visitor.page.text)).await;
    visitor.expect_text(r#"role="alert""#);
    assert!(!visitor.page.text.contains("Invalid email"), "{}", visitor.page.text);
}
