//! A page claims only what has happened, and a refusal has its true reason.

use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;
use tokio::net::{TcpListener, UdpSocket};

use super::super::SIGN_UP;
use super::{APP, Acme, PROFILE, ROLES, SETUP, SIGN_IN, Scene, values};

#[tokio::test]
async fn a_rate_limit_names_its_wait_on_the_page_of_the_form() {
    let scene = Scene::with(&[("limits.authentication", "1/hour")]).await;
    let mut visitor = scene.open(SIGN_IN).await;
    for _ in 0..2 {
        visitor
            .submit(SIGN_IN, &[("email", "ann@example.com"), ("password", "wrong-password")])
            .await;
    }
    assert_eq!(visitor.page.status, 429);
    visitor.expect_text("Try again in 60 min.");
    visitor.expect_text(r#"<bdi id="identity">ann@example.com</bdi>"#);
}

#[tokio::test]
async fn the_last_factor_stays_because_of_the_rule_for_second_factors() {
    let acme = Acme::start().await;
    let mut tab = acme.tab(APP).await;
    tab.submit(APP, &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    let mut app = App::with_secret(&values(&tab)[0]);
    tab.submit(APP, &[("action", "enable"), ("code", &app.code().await)]).await;
    let code = values(&tab).remove(0);
    acme.scene.configure(json!({ "login": { "mfa": "required" } })).await;
    tab.go_to(APP).await;
    tab.submit(APP, &[("action", "disable"), ("currentPassword", PASSWORD), ("code", &code)]).await;
    tab.expect_text("Your account requires two-step verification.");
}

#[tokio::test]
async fn a_used_link_offers_no_button() {
    let scene = Scene::start().await;
    let mut ann = scene.open(SIGN_UP).await;
    ann.submit(SIGN_UP, &[("email", "ann@example.com"), ("password", PASSWORD)]).await;
    let verification = scene.last_mail("ann@example.com").await.unwrap();
    scene
        .api
        .post("/auth/magic-link/send", json!({ "email": "ann@example.com" }))
        .await
        .expect_ok(200);
    let login = scene.last_mail("ann@example.com").await.unwrap();
    for link in [verification.page(), login.page()] {
        ann.go_to(link).await;
        ann.submit(link.split('?').next().unwrap(), &[]).await;
        ann.go_to(link).await;
        ann.expect_text("This link has already been used.");
        assert!(!ann.page.text.contains("<button"), "{}", ann.page.text);
    }
}

#[tokio::test]
async fn a_new_user_learns_of_the_mail_and_then_of_the_company() {
    let acme = Acme::start().await;
    acme.send(Method::PATCH, "/domains/acme.example", json!({ "autoJoin": true })).await;
    let mut ann = acme.scene.open(SIGN_UP).await;
    ann.submit(SIGN_UP, &[("email", "ann@acme.example"), ("password", PASSWORD)]).await;
    ann.expect_text("ann@acme.example is not confirmed yet. Open the link that we sent to it.");
    ann.go_to(acme.scene.last_mail("ann@acme.example").await.unwrap().page()).await;
    ann.submit("/ui/verify", &[]).await;
    ann.go_to("/ui/account").await;
    ann.expect_text("Join acme");
    ann.submit("/ui/organizations", &[("action", "join")]).await;
    ann.expect_text("You have joined the organization.");
}

#[tokio::test]
async fn a_mail_that_has_not_left_is_not_reported_as_sent() {
    let server = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("smtp://{}", server.local_addr().unwrap());
    tokio::spawn(async move { while server.accept().await.is_ok() {} });
    let scene = Scene::with(&[("mail.smtp_url", &url), ("mail.from", "id@example.com")]).await;
    let mut ann = scene.open(SIGN_UP).await;
    ann.submit(SIGN_UP, &[("email", "ann@example.com"), ("password", PASSWORD)]).await;
    ann.go_to(PROFILE).await;
    ann.submit(PROFILE, &[("action", "verify-email")]).await;
    ann.expect_text("The email to ann@example.com is still waiting to be sent.");
    assert!(!ann.page.text.contains("email sent") && !ann.page.text.contains("that we sent"));
}

#[tokio::test]
async fn a_failing_name_server_is_named() {
    let server = UdpSocket::bind("127.0.0.1:0").await.unwrap();
    let address = server.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        let mut query = [0; 512];
        while let Ok((length, client)) = server.recv_from(&mut query).await {
            // The same message as a response, with the code SERVFAIL.
            query[2..4].copy_from_slice(&[0x81, 0x82]);
            server.send_to(&query[..length], client).await.unwrap();
        }
    });
    let acme = Acme::of(Scene::with(&[("dns.server", &address)]).await).await;
    let mut staff = acme.scene.open(&acme.scene.setup_link(&acme.path).await).await;
    staff.submit(SETUP, &[("action", "add-domain"), ("domain", "acme.test")]).await;
    staff.submit(SETUP, &[("action", "verify-domain"), ("domain", "acme.test")]).await;
    staff.expect_text("name server may be failing");
}

#[tokio::test]
async fn a_second_role_with_a_name_is_refused_at_its_field() {
    let acme = Acme::start().await;
    let mut tab = acme.tab(ROLES).await;
    for _ in 0..2 {
        tab.submit(ROLES, &[("action", "save"), ("name", "Sales")]).await;
    }
    tab.expect_text(r#"id="name-fault">Another role has this name."#);
}
