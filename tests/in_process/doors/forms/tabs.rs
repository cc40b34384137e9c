//! A second tab changes the user, the link or the values behind a form.

use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

use super::{
    APP, Acme, DATA, MEMBER, OTHER_USER, OUT_OF_DATE, PROFILE, ROLES, SETTINGS, SETUP, SIGN_IN,
    Scene, sign_in_beside, values,
};

const BOB: &str = "bob@example.com";

#[tokio::test]
async fn a_form_of_one_user_changes_and_shows_nothing_for_the_next() {
    let acme = Acme::start().await;
    let bob = format!("/users/{}", acme.scene.user(BOB).await);
    let mut deletion = acme.tab(DATA).await;
    let mut profile = acme.tab(PROFILE).await;
    sign_in_beside(&mut deletion, BOB).await;
    profile.share_cookies(&deletion);

    deletion.submit(DATA, &[("currentPassword", PASSWORD), ("confirmation", "DELETE")]).await;
    deletion.expect_text(OTHER_USER);
    assert!(!deletion.page.text.contains(" checked"));
    profile.submit(PROFILE, &[("action", "save"), ("firstName", "Olivia")]).await;
    profile.expect_text(OTHER_USER);
    assert!(!profile.page.text.contains("Olivia"));
    assert!(acme.scene.manage(Method::GET, &bob, Value::Null).await.data()["firstName"].is_null());

    profile.submit(PROFILE, &[("action", "save"), ("firstName", "Bob")]).await;
    assert_eq!(acme.scene.manage(Method::GET, &bob, Value::Null).await.text_of("firstName"), "Bob");
}

#[tokio::test]
async fn the_step_of_one_login_does_not_act_for_another() {
    let scene = Scene::start().await;
    scene.configure(json!({ "login": { "mfa": "required" } })).await;
    scene.user("ann@example.com").await;
    scene.user(BOB).await;
    let mut ann = scene.open(SIGN_IN).await;
    let mut bob = ann.clone();
    ann.submit(SIGN_IN, &[("email", "ann@example.com"), ("password", PASSWORD)]).await;
    bob.submit(SIGN_IN, &[("email", BOB), ("password", PASSWORD)]).await;
    ann.share_cookies(&bob);
    ann.submit("/ui/mfa/enroll", &[("action", "enroll")]).await;
    ann.expect_text(OTHER_USER);
    assert!(!ann.page.text.contains("otpauth:"));
}

#[tokio::test]
async fn the_setup_links_of_two_companies_work_side_by_side() {
    let acme = Acme::start().await;
    let globex = acme.scene.organization("globex", false).await;
    acme.scene.manage(Method::PATCH, &globex, json!({ "features": ["sso", "scim"] })).await;
    let mut first = acme.scene.open(&acme.scene.setup_link(&acme.path).await).await;
    let mut second = first.clone();
    second.go_to(&acme.scene.setup_link(&globex).await).await;
    first.share_cookies(&second);

    let live = first.page.text.split("data-live=\"").nth(1).unwrap().split('"').next().unwrap();
    let mut script = first.clone();
    script.go_to(live).await;
    first.submit(SETUP, &[("action", "add-domain"), ("domain", "acme.test")]).await;
    second.share_cookies(&first);
    second.go_to(&second.link(SETUP)).await;
    for (tab, own, other) in
        [(&script, "acme", "globex"), (&first, "acme", "globex"), (&second, "globex", "acme")]
    {
        tab.expect_text(&format!("{own}.example"));
        assert!(
            !tab.page.text.contains(other) && !tab.address.contains("token"),
            "{}",
            tab.address
        );
    }
}

#[tokio::test]
async fn an_old_page_undoes_no_change_of_a_colleague() {
    let acme = Acme::start().await;
    let bob = acme.scene.user(BOB).await;
    acme.send(Method::POST, "/members", json!({ "userId": bob, "role": "admin" })).await;
    let role = json!({ "name": "Sales", "permissions": ["members:read", "invites:read"] });
    let role = acme.save_role(Method::POST, "/roles", role).await;
    let mut settings = acme.tab(SETTINGS).await;
    let mut roles = acme.tab(&format!("{ROLES}?role={role}")).await;
    let mut member = acme.tab(&format!("{MEMBER}?user={bob}")).await;

    acme.send(Method::PATCH, "", json!({ "settings": { "allowedDomains": ["example.com"] } }))
        .await;
    acme.save_role(
        Method::PATCH,
        &format!("/roles/{role}"),
        json!({ "permissions": ["members:read"] }),
    )
    .await;
    acme.send(Method::POST, &format!("/members/{bob}/role"), json!({ "role": "viewer" })).await;

    settings.submit(SETTINGS, &[("action", "save"), ("name", "Acme Inc")]).await;
    let permissions = ("permissions", "members:read invites:read");
    roles.submit(ROLES, &[("action", "save"), ("name", "Sellers"), permissions]).await;
    member.submit(MEMBER, &[("action", "save"), ("role", "admin")]).await;
    for (tab, present) in [
        (&settings, r#"value="example.com""#),
        (&roles, r#"value="invites:read">"#),
        (&member, r#"value="viewer" selected"#),
    ] {
        tab.expect_text(OUT_OF_DATE);
        tab.expect_text(present);
    }
    member.submit(MEMBER, &[("action", "save"), ("role", "admin")]).await;
    member.expect_text("Role and permissions of bob@example.com updated.");
}

#[tokio::test]
async fn a_row_that_has_gone_leads_to_the_list() {
    let acme = Acme::start().await;
    let bob = acme.scene.user(BOB).await;
    acme.send(Method::POST, "/members", json!({ "userId": bob })).await;
    let page = format!("{MEMBER}?user={bob}");
    let mut form = acme.tab(&page).await;
    acme.send(Method::DELETE, &format!("/members/{bob}"), Value::Null).await;
    form.submit(MEMBER, &[("action", "save"), ("role", "admin")]).await;
    for tab in [form, acme.tab(&page).await] {
        tab.expect_heading("acme");
        tab.expect_text("This no longer exists");
    }
}

#[tokio::test]
async fn the_code_for_a_replaced_secret_is_not_called_wrong() {
    let acme = Acme::start().await;
    let [mut first, mut second] = [acme.tab(APP).await, acme.tab(APP).await];
    for tab in [&mut first, &mut second] {
        tab.submit(APP, &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    }
    first.share_cookies(&second);
    let code = App::with_secret(&values(&first)[0]).code().await;
    first.submit(APP, &[("action", "enable"), ("code", &code)]).await;
    first.expect_text(OUT_OF_DATE);
    assert_eq!(values(&first), values(&second));
}
