//! A reload repeats nothing, and keeps input and new secrets.

use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::Value;

use super::{APP, Acme, KEYS, MEMBERS, SETTINGS, SETUP, SIGN_IN, Scene, sign_in_beside, values};

/// Asserts that a reload shows the same secrets, and that neither the address nor a cookie reveals them.
async fn expect_kept(tab: &mut Visitor, prefix: &str) -> Vec<String> {
    let secrets =
        |tab: &Visitor| Vec::from_iter(values(tab).into_iter().filter(|it| it.contains(prefix)));
    let shown = secrets(tab);
    assert!(!shown.is_empty(), "{}", tab.page.text);
    tab.reload().await;
    assert_eq!(secrets(tab), shown);
    let exposed = tab.cookie_header() + &tab.address;
    assert!(shown.iter().all(|secret| !exposed.contains(secret)), "{exposed}");
    shown
}

#[tokio::test]
async fn reloads_after_a_wrong_password_do_not_lock_the_account() {
    let scene = Scene::start().await;
    scene.user("ann@example.com").await;
    let mut ann = scene.open(SIGN_IN).await;
    ann.post_form(SIGN_IN, &[("email", "ann@example.com"), ("password", "not-her-password")]).await;
    assert_eq!(ann.page.status, 303);
    ann.follow().await;
    for _ in 0..10 {
        ann.reload().await;
        assert_eq!(ann.page.status, 401);
        ann.expect_text(r#"<bdi id="identity">ann@example.com</bdi>"#);
        assert!(!ann.page.text.contains("not-her-password") && !ann.address.contains("ann"));
    }
    ann.submit(SIGN_IN, &[("password", PASSWORD)]).await;
    ann.expect_heading("Your account");
}

#[tokio::test]
async fn a_refusal_belongs_to_one_tab_and_to_a_form_of_this_site() {
    let acme = Acme::start().await;
    let mut refused = acme.tab(MEMBERS).await;
    let mut other = refused.clone();
    let form = refused.forms().into_iter().find(|form| form.path() == MEMBERS).unwrap();
    refused
        .submit(MEMBERS, &[("action", "invite"), ("message", "Welcome aboard"), ("role", "member")])
        .await;
    refused.expect_text("Welcome aboard");
    other.share_cookies(&refused);
    other.reload().await;
    assert!(!other.page.text.contains("Welcome aboard") && other.page.status == 200);

    let foreign = other.request(Method::POST, &form.address).header("Sec-Fetch-Site", "cross-site");
    other
        .receive(
            foreign.header("Content-Type", "application/x-www-form-urlencoded").body("email=x"),
        )
        .await;
    assert_eq!((other.page.status, other.page.header("set-cookie")), (403, ""));
}

#[tokio::test]
async fn input_that_is_too_long_to_keep_is_reported_as_lost() {
    let acme = Acme::start().await;
    let mut staff = acme.scene.open(&acme.scene.setup_link(&acme.path).await).await;
    staff.submit(SETUP, &[("action", "choose-saml")]).await;
    staff
        .submit(SETUP, &[("action", "connect"), ("metadataXml", &"<no-metadata/>".repeat(3000))])
        .await;
    staff.expect_text("Your input was too long to keep");
    staff.expect_text(r#"id="metadataXml-fault""#);
    staff.expect_text(r#"data-go="provider" aria-current="step""#);
}

#[tokio::test]
async fn the_secret_of_an_app_and_its_backup_codes_survive_a_reload() {
    let acme = Acme::start().await;
    let mut tab = acme.tab(APP).await;
    tab.submit(APP, &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    let secret = expect_kept(&mut tab, "").await;
    let mut app = App::with_secret(&secret[0]);
    tab.submit(APP, &[("action", "enable"), ("code", &app.wrong_code())]).await;
    tab.expect_text("Invalid code.");
    assert_eq!(values(&tab), secret);
    tab.submit(APP, &[("action", "enable"), ("code", &app.code().await)]).await;
    assert_eq!(expect_kept(&mut tab, "-").await.len(), 10);

    acme.scene.user("bob@example.com").await;
    sign_in_beside(&mut tab, "bob@example.com").await;
    tab.reload().await;
    assert_eq!(values(&tab), [""; 0]);
}

#[tokio::test]
async fn a_reload_creates_no_second_key_link_or_token() {
    let acme = Acme::start().await;
    let mut first = acme.tab(KEYS).await;
    first.submit(KEYS, &[("action", "create"), ("name", "Deploy"), ("role", "viewer")]).await;
    let key = expect_kept(&mut first, "_").await;
    let mut second = first.clone();
    second.go_to(SETTINGS).await;
    second.submit(SETTINGS, &[("action", "connect")]).await;
    let link = expect_kept(&mut second, "token=").await.remove(0);
    second.go_to(&link[link.find("/ui/").unwrap()..]).await;
    second.submit(SETUP, &[("action", "issue-scim-token")]).await;
    expect_kept(&mut second, "scim_").await;

    first.share_cookies(&second);
    first.reload().await;
    assert_eq!(values(&first), key);
    let keys = acme.send(Method::GET, "/access-keys", Value::Null).await;
    assert_eq!(keys["accessKeys"].as_array().unwrap().len(), 1);
}

#[tokio::test]
async fn a_reload_of_the_results_sends_no_invitation_again() {
    let acme = Acme::start().await;
    let mut tab = acme.tab(MEMBERS).await;
    tab.submit(
        MEMBERS,
        &[("action", "invite"), ("email", "ann@example.com carol"), ("role", "member")],
    )
    .await;
    let mail = acme.scene.last_mail("ann@example.com").await.unwrap().token();
    tab.reload().await;
    tab.expect_text("Addresses invited: 1 of 2.");
    assert_eq!(acme.scene.last_mail("ann@example.com").await.unwrap().token(), mail);
}
