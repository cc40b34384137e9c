//! The way back to an application: after an invitation, from the account pages, and after a confirmed address.

use super::*;
use crate::clock::Machine;

const BOB: &str = "bob@example.com";

/// Creates an organization of Alice, and returns its id.
async fn found(server: &TestServer, name: &str) -> String {
    let request = bearing(Request::post("/organizations"), &token(&server.log_in(ALICE).await));
    text(&data(&server.send(request, &json!({ "name": name })).await)["id"])
}

async fn invite(server: &TestServer, id: &str, email: &str, url: Option<&str>) -> TestResponse {
    let body = json!({ "email": email, "redirectUrl": url });
    attempt(server, &format!("POST /organizations/{id}/invites"), body).await
}

/// Registers by the newest invitation of an address, and returns the browser with its target.
async fn join<'a>(server: &'a TestServer, email: &str) -> (Browser<'a>, String) {
    let mut browser = Browser::new(server);
    let (_, token) = server.mail_to(email).await;
    let fields = format!("action=register&token={token}&password={PASSWORD}");
    let page = browser.post("/ui/invitation", &fields).await;
    (browser, target(&page).into())
}

fn target(page: &TestResponse) -> &str {
    page.header("refresh").strip_prefix("0;url=").unwrap_or(page.header("location"))
}

/// Starts a login for an organization, and returns the last page.
async fn start_login(browser: &mut Browser<'_>, callback: &str, id: &str) -> TestResponse {
    let path = format!("/ui/sign-in?redirect_uri={callback}&organization={id}");
    let page = browser.send(Request::get(path), "").await;
    follow(browser, page).await
}

async fn needs_click(browser: &mut Browser<'_>, callback: &str, id: &str) -> bool {
    html(&start_login(browser, callback, id).await).contains("Continue as")
}

async fn expect_arrival(shop: &Shop<'_>, browser: &mut Browser<'_>, id: &str) {
    let code = code_of(&start_login(browser, CALLBACK, id).await);
    assert_eq!(claims(&data(&shop.exchange(&code).await))["org"], id);
}

#[tokio::test]
async fn accepting_replaces_one_click_for_its_browser_origin_and_organization() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let acme = found(&server, "Acme").await;
    let bank = found(&server, "Bank").await;
    data(&invite(&server, &bank, BOB, None).await);
    let (mut browser, _) = join(&server, BOB).await;
    let url = format!("{ORIGIN}/p?a=%20&janua%5Forganization={bank}#top");
    let id = text(&data(&invite(&server, &acme, BOB, Some(&url)).await)["inviteId"]);
    let resend = format!("POST /organizations/{acme}/invites/{id}/resend");
    assert_eq!(manage(&server, &resend, Value::Null).await["redirectUrl"], url);
    let (_, token) = server.mail_to(BOB).await;
    let page = browser.post("/ui/invitation", &format!("action=accept&token={token}")).await;
    assert_eq!(target(&page), format!("{ORIGIN}/p?a=%20&janua_organization={acme}#top"));

    assert!(needs_click(&mut browser, LISTED, &acme).await);
    assert!(needs_click(&mut browser, CALLBACK, &bank).await);
    let mut other = signed_in(&server, BOB).await;
    other.cookies.insert("janua-arrival".into(), browser.cookies["janua-arrival"].clone());
    assert!(needs_click(&mut other, CALLBACK, &acme).await);
    let mut copy = browser.clone();
    expect_arrival(&shop, &mut browser, &acme).await;
    assert!(needs_click(&mut copy, CALLBACK, &acme).await);
    assert!(
        browser.text(&format!("/ui/invitation?token={token}")).await.contains("is no longer valid")
    );
    assert!(needs_click(&mut browser, CALLBACK, &acme).await);
}

#[tokio::test]
async fn an_arrival_lasts_a_minute_and_passes_no_rule() {
    let machine = Machine::default();
    let server = machine.server().await;
    create_user(&server, ALICE).await;
    let shop = Shop::create(&server, json!({ "access": { "allow": {} } })).await;
    let acme = found(&server, "Acme").await;
    data(&invite(&server, &acme, BOB, None).await);
    let (mut browser, _) = join(&server, BOB).await;
    expect_denial(
        &start_login(&mut browser.clone(), CALLBACK, &acme).await,
        "does not have access to Shop",
    );
    shop.change(json!({ "access": { "allow": null, "mfa": "required" } })).await;
    let step = start_login(&mut browser.clone(), CALLBACK, &acme).await;
    assert!(html(&step).contains("/ui/authenticator"), "{step:?}");
    machine.pass(60_000);
    assert!(needs_click(&mut browser, CALLBACK, &acme).await);
}

#[tokio::test]
async fn an_invitation_leads_only_to_an_enabled_application() {
    let (server, _) = start().await;
    Shop::create(&server, json!({})).await;
    let acme = found(&server, "Acme").await;
    let home = "https://wiki.example/start";
    let long = format!("{ORIGIN}/{}", "a".repeat(1000));
    for url in [
        "",
        "/p",
        LISTED,
        home,
        long.as_str(),
        "http://shop.example.com",
        "blob:https://shop.example.com/a",
        "https://shop.example.com.evil.example",
        "https://shop.example.com\\@evil.example",
        "https://evil.example@shop.example.com",
    ] {
        expect_invalid(&invite(&server, &acme, BOB, Some(url)).await, "redirectUrl");
    }
    let wiki = json!({ "name": "Wiki", "redirectUris": [home], "homeUrl": home });
    let wiki = text(&manage(&server, "POST /clients", wiki).await["id"]);
    let emails = ["a@example.com", "b@example.com", "c@example.com", "d@example.com"];
    for email in emails {
        data(&invite(&server, &acme, email, Some(home)).await);
    }
    assert!(join(&server, emails[0]).await.1.starts_with(home));
    manage(&server, &format!("PATCH /clients/{wiki}"), json!({ "enabled": false })).await;
    assert!(join(&server, emails[1]).await.1.starts_with(ORIGIN));
    Shop::create(&server, json!({ "sdk": { "origin": "https://blog.example" } })).await;
    assert_eq!(join(&server, emails[2]).await.1, "/ui/account?done=joined");
    configure(&server, json!({ "applicationUrl": LISTED })).await;
    assert!(join(&server, emails[3]).await.1.starts_with(LISTED));
}

#[tokio::test]
async fn an_invitation_leads_to_the_application_of_its_author_by_default() {
    let (server, _) = start().await;
    let home = format!("{ORIGIN}/start");
    let shop = Shop::create(&server, json!({ "homeUrl": home })).await;
    configure(&server, json!({ "applicationUrl": LISTED })).await;
    let acme = found(&server, "Acme").await;
    let mut browser = signed_in(&server, ALICE).await;
    let request = Request::post(format!("/organizations/{acme}/invites"));
    let request = bearing(request, &token(&shop.open(&mut browser).await));
    let sent = server.send(request, &json!({ "email": "carol@example.com" })).await;
    assert_eq!(data(&sent)["redirectUrl"], home);
    let fields = format!("action=invite&organization={acme}&email={BOB}&role=member");
    browser.post(&format!("/ui/organization/members?application={CALLBACK}"), &fields).await;
    assert!(join(&server, BOB).await.1.starts_with(&home));
}

#[tokio::test]
async fn the_link_back_stays_at_the_origin_of_the_application() {
    let (server, _) = start().await;
    Shop::create(&server, json!({})).await;
    let mut browser = signed_in(&server, ALICE).await;
    for (path, expected) in [
        ("/p%3Fa=1", "/p?a=1"),
        ("/p%3Fjanua_organization=x", "/p"),
        ("//evil.example", "/"),
        ("/.//evil.example", "/"),
        ("/%5Cevil.example", "/"),
        ("/%09/evil.example", "/"),
        ("@evil.example", "/"),
        ("https://evil.example", "/"),
    ] {
        let page = browser.text(&format!("/ui/profile?application_path={path}")).await;
        assert!(page.contains(&format!(r#"href="{ORIGIN}{expected}""#)), "{path}");
    }
}

#[tokio::test]
async fn the_button_back_arrives_only_in_the_organization_that_this_browser_has_chosen() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let acme = found(&server, "Acme").await;
    create_user(&server, BOB).await;
    let invitation = text(&data(&invite(&server, &acme, BOB, None).await)["inviteId"]);
    let mut browser = signed_in(&server, BOB).await;
    let mut other = signed_in(&server, BOB).await;
    other.cookies.insert("janua-form".into(), "g".into());
    for (page, action) in
        [("account", "accept"), ("organizations", "create"), ("organizations", "switch")]
    {
        let path = format!("/ui/{page}?application={CALLBACK}&application_path=/p");
        let fields =
            format!("action={action}&organization={acme}&invitation={invitation}&name=Bank");
        let next = target(&browser.post(&path, &fields).await).to_owned();
        assert!(browser.text(&next).await.contains("/ui/arrive"));
        assert!(needs_click(&mut browser, CALLBACK, &acme).await);
        let button = format!("/ui/arrive?{}", next.split_once('?').unwrap().1);
        assert_eq!(target(&other.post(&button, "").await), format!("{ORIGIN}/p"));
        let left = browser.post(&button, "").await;
        let id = target(&left).strip_prefix(&format!("{ORIGIN}/p?janua_organization=")).unwrap();
        assert_eq!(id == acme, action != "create");
        expect_arrival(&shop, &mut browser, id).await;
    }
}

#[tokio::test]
async fn a_confirmed_address_leads_a_signed_in_user_to_the_application() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let path = format!("/ui/done/verified?redirect_uri={CALLBACK}");
    assert!(Browser::new(&server).text(&path).await.contains(">Sign in<"));
    let mut browser = signed_in(&server, ALICE).await;
    assert!(browser.text(&path).await.contains(r#"href="/ui/continue?"#));
    shop.open(&mut browser).await;
    for path in [path.as_str(), "/ui/done/verified"] {
        assert!(browser.text(path).await.contains(&format!(r#""{ORIGIN}/">Continue to Shop"#)));
    }
    assert!(browser.text("/ui/done/reset").await.contains(">Sign in<"));
}

#[tokio::test]
async fn the_subject_names_an_organization_unless_the_mail_omits_it() {
    let (server, _) = start().await;
    let texts = json!({ "texts": { "mail.invitation.subject": "Join {organization}" } });
    manage(&server, "PUT /tenant/texts/en", texts).await;
    for (name, subject) in [("Acme", "Join Acme"), ("evil.example/pay", "Join an organization")] {
        data(&invite(&server, &found(&server, name).await, BOB, None).await);
        assert!(server.mail_to(BOB).await.0.starts_with(subject), "{name}");
    }
}
