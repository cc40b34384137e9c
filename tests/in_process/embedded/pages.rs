//! The steps between a guard and its page, and the routes of the elements.

use janua::api::{Method, NewInvitation, OrganizationChanges, json};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;

use super::product::{ORIGIN, Product, submit};

const CONTINUE: &str = "/id/ui/continue";

async fn post(browser: &mut Visitor, path: &str) {
    browser
        .receive(browser.request(Method::POST, path).header("sec-fetch-site", "same-origin"))
        .await;
}

#[tokio::test]
async fn a_new_user_creates_a_first_organization_and_returns_to_the_page() {
    let product = Product::start().await;
    let mut browser = product.browser("/auth/login?page=sign-up&returnTo=/projects?tab=2").await;
    submit(&mut browser, "/id/ui/sign-up", &[("email", "ada@example.com"), ("password", PASSWORD)])
        .await;
    browser.expect_heading("Create your organization");
    let page = submit(&mut browser, CONTINUE, &[("action", "create"), ("name", "Acme")]).await;
    assert_eq!((&*page, &*browser.page.text), ("/projects?tab=2", "Acme"));
}

#[tokio::test]
async fn a_user_chooses_among_several_organizations_and_again_after_a_removal() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    let rival = product.organization("Rival", &ada, "member").await;
    let mut browser = product.signed_in(&ada, "/projects").await;
    submit(&mut browser, CONTINUE, &[("organization", &acme)]).await;
    assert_eq!(browser.page.text, "Acme");

    product.backend.members(&acme).remove(&ada.id).await.unwrap();
    assert!(browser.browse(ORIGIN, "/projects").await.starts_with(CONTINUE));
    for foreign in [&*acme, "none"] {
        let mut tab = browser.clone();
        submit(&mut tab, CONTINUE, &[("organization", foreign)]).await;
        assert_eq!(tab.page.status, 403, "{foreign}");
        assert!(tab.link(CONTINUE).contains("prompt=select_organization"));
    }
    submit(&mut browser, CONTINUE, &[("organization", &rival)]).await;
    assert_eq!(browser.page.text, "Rival");
}

#[tokio::test]
async fn a_link_selects_no_organization_without_a_click() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    product.organization("Acme", &ada, "member").await;
    let mut browser = product.signed_in(&ada, "/projects").await;
    product.organization("Rival", &ada, "member").await;
    browser.browse(ORIGIN, "/auth/login?organization=rival&returnTo=/projects").await;
    browser.expect_text("Rival");
    browser.browse(ORIGIN, "/auth/login?page=continue&organization=rival&returnTo=/projects").await;
    browser.expect_text("Rival");
    let mut tab = browser.clone();
    tab.browse(ORIGIN, "/projects").await;
    assert_eq!(tab.page.text, "Acme");
    submit(&mut browser, CONTINUE, &[("action", "continue")]).await;
    assert_eq!(browser.page.text, "Rival");
}

#[tokio::test]
async fn an_unmet_rule_leads_to_its_step() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "member").await;
    let changes = OrganizationChanges::default().mfa_required(true);
    product.backend.organizations().update(&acme, changes).await.unwrap();
    let browser = product.signed_in(&ada, "/projects").await;
    let link = browser.link("/id/ui/authenticator");
    assert!(link.contains(&acme) && link.contains("return_to="), "{link}");
}

#[tokio::test]
async fn an_invitation_ends_in_the_application_and_in_its_organization() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let bob = product.user("bob").await;
    let acme = product.organization("Acme", &ada, "owner").await;
    product.organization("Rival", &bob, "member").await;
    let mut browser = product.signed_in(&bob, "/projects").await;
    ada.client().invitations(&acme).create(NewInvitation::to(&bob.email)).await.unwrap();
    let mail = product.janua.wait_for_mail(&bob.email, "Acme").await.unwrap();
    browser.browse(ORIGIN, mail.links[0].strip_prefix(ORIGIN).unwrap()).await;
    let page = submit(&mut browser, "/id/ui/invitation", &[("action", "accept")]).await;
    assert_eq!((&*page, &*browser.page.text), ("/", "Acme"));
}

#[tokio::test]
async fn the_routes_of_the_elements_show_switch_and_end_the_session() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "viewer").await;
    let mut browser = product.signed_in(&ada, "/profile").await;
    let rival = product.organization("Rival", &ada, "member").await;
    browser.browse(ORIGIN, "/auth/session").await;
    let view = browser.page.body.clone();
    assert_eq!(view["organization"], json!({ "id": acme, "name": "Acme", "slug": "acme" }));
    assert_eq!((&view["user"]["email"], &view["invitationCount"]), (&json!(ada.email), &json!(0)));
    assert_eq!(view["organizations"].as_array().unwrap().len(), 2);
    let account = view["accountUrl"].as_str().unwrap().strip_prefix(ORIGIN).unwrap();
    browser.browse(ORIGIN, &format!("{account}&application_path=/projects")).await;
    assert_eq!(browser.link(&format!("{ORIGIN}/projects")), format!("{ORIGIN}/projects"));

    let foreign = product.organization("Foreign", &product.user("eve").await, "owner").await;
    post(&mut browser, &format!("/auth/switch?organizationId={foreign}")).await;
    assert_eq!(browser.page.status, 404);
    post(&mut browser, &format!("/auth/switch?organizationId={rival}&returnTo=/projects")).await;
    browser.follow_within(ORIGIN).await;
    assert_eq!(browser.page.text, "Rival");

    let mut thief = browser.clone();
    post(&mut browser, "/auth/logout?returnTo=//evil.example").await;
    assert_eq!(browser.page.header("location"), format!("{ORIGIN}/"));
    assert_eq!(browser.cookie("janua-session"), None);
    thief.browse(ORIGIN, "/auth/session").await;
    assert_eq!(thief.page.body, json!({ "user": null }));
    browser.browse(ORIGIN, "/auth/elements.js").await;
    browser.expect_text("janua-user-button");
}

#[tokio::test]
async fn a_view_of_the_elements_counts_once_and_keeps_its_organization_at_the_limit() {
    let product = Product::with(|builder| builder.set("limits.api", "5/hour")).await;
    let ada = product.user("ada").await;
    product.organization("Acme", &ada, "member").await;
    let cookie = product.cookie("default", &ada.email, &ada.password).await;
    let view =
        async || product.send(Method::GET, "/auth/session", &[("cookie", &cookie)]).await.body;
    for _ in 0..5 {
        assert_eq!(view().await["organizations"][0]["name"], "Acme");
    }
    let limited = view().await;
    assert!(limited["organizations"].is_null(), "{limited}");
    assert_eq!(limited["organization"]["name"], "Acme");
}

#[tokio::test]
async fn without_a_prefix_the_api_keeps_its_login_and_logout() {
    let product = Product::with(|builder| builder.public_url(ORIGIN)).await;
    let ada = product.user("ada").await;
    let mut browser = product.browser("/profile").await;
    submit(&mut browser, "/ui/sign-in", &[("email", &ada.email), ("password", &ada.password)])
        .await;
    assert_eq!(browser.page.text, "none");
    let login = json!({ "email": ada.email, "password": ada.password });
    let mut client = browser.clone();
    client.receive(client.request(Method::POST, "/auth/login").json(&login)).await;
    let logout = json!({ "refreshToken": client.page.text_of("session.refreshToken") });
    client.receive(client.request(Method::POST, "/auth/logout").json(&logout)).await;
    assert_eq!((client.page.status, &client.page.body["success"]), (200, &json!(true)));
    browser.receive(browser.request(Method::POST, "/auth/logout").json(&json!({}))).await;
    assert_eq!((browser.page.status, browser.cookie("janua-session")), (303, None));
}

#[tokio::test]
async fn the_hosted_sign_out_ends_a_session_that_a_rule_rejects() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let mut browser = product.signed_in(&ada, "/id/ui/account").await;
    let mut thief = browser.clone();
    product.configure(json!({ "login": { "mfa": "required" } })).await;
    let between = |start: &str| {
        let (_, rest) = browser.page.text.split_once(start).unwrap();
        rest.split_once('"').unwrap().0.to_owned()
    };
    let action = between(r#"value="sign-out" formaction=""#);
    let token = between(r#"name="formToken" value=""#);
    let form = browser.request(Method::POST, &action).body(format!("formToken={token}"));
    browser.receive(form.header("content-type", "application/x-www-form-urlencoded")).await;
    product.configure(json!({ "login": { "mfa": "optional" } })).await;
    thief.browse(ORIGIN, "/").await;
    assert_eq!((&*thief.page.text, browser.cookie("janua-session")), ("anonymous", None));
}
