//! Branding of pages and mails, and the state that the account page shows.

use janua_tests::Node;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use serde_json::json;

use crate::account::sign_in;
use crate::mail::link_to;
use crate::providers;

#[tokio::test]
async fn pages_and_mails_have_the_branding_and_providers_come_first() {
    let (node, _issuer) = providers::scene().await;
    let branding = json!({
        "logoUrl": "https://a.example/light.png",
        "darkLogoUrl": "https://b.example/dark.png",
        "faviconUrl": "https://c.example/icon.png",
        "termsUrl": "https://a.example/terms",
        "privacyUrl": "https://a.example/privacy",
        "primaryColor": "#ffcc00",
    });
    node.configure(json!({ "branding": branding })).await;
    for path in ["/ui/sign-in", "/ui/sign-up"] {
        let visitor = Visitor::open(&node, path).await;
        let at = |text: &str| visitor.page.text.find(text).unwrap_or_else(|| panic!("no {text}"));
        assert!(at("Continue with Acme") < at("name=\"email\""), "{path}");
        visitor.expect_text(
            r#"srcset="https://b.example/dark.png" media="(prefers-color-scheme:dark)""#,
        );
        visitor.expect_text(r#"rel="icon" href="https://c.example/icon.png""#);
        visitor.link("https://a.example/terms");
        visitor.link("https://a.example/privacy");
        let images = "img-src data: https://a.example https://b.example https://c.example;";
        assert!(visitor.page.header("content-security-policy").contains(images));
    }
    let alice = node.register("alice").await;
    let html = node.mail_to(&alice.email).await.html;
    for part in ["https://a.example/light.png", "background:#ffcc00;color:#000000"] {
        assert!(html.contains(part), "{part} is not in {html}");
    }
}

#[tokio::test]
async fn an_invitation_names_its_sender_and_leads_to_the_application() {
    let node = Node::start().await;
    node.configure(json!({ "applicationUrl": "https://app.example/home" })).await;
    let alice = node.register_verified("alice").await;
    let mallory = node.register("mallory").await;
    for (user, name, lead) in [
        (&mallory, "evil.example", "You have been invited"),
        (&alice, "Alice", "Alice Smith (alice@example.com) has invited you"),
    ] {
        let names = json!({ "firstName": name, "lastName": "Smith" });
        user.session.put("/users/me", names).await.expect_ok(200);
        let id = user.session.creates_organization("Acme").await;
        let body = json!({ "email": "bob@example.com", "role": "member" });
        user.session.post(&format!("/organizations/{id}/invites"), body).await.expect_ok(201);
        let mail = node.mail_to("bob@example.com").await;
        assert!(mail.text.contains(lead) && mail.html.contains(lead), "{}", mail.text);
    }
    let link = link_to(&node, "/ui/invitation", "bob@example.com").await;
    let mut visitor = Visitor::open(&node, &link).await;
    visitor.expect_text("Alice Smith (alice@example.com) invited you.");
    visitor.submit("/ui/invitation", &[("action", "register"), ("password", PASSWORD)]).await;
    assert!(visitor.redirect_target().starts_with("https://app.example/home?janua_organization="));
    visitor.go_to("/ui/account").await;
    visitor.expect_text(r#"href="https://app.example/home">Continue to app.example"#);
}

#[tokio::test]
async fn the_account_page_shows_picture_and_state() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mut visitor = sign_in(&node, &alice.email).await;
    visitor.expect_text("Unverified");
    assert_eq!(visitor.page.text.matches("Not set up").count(), 2);
    let image = "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptV";
    for (path, body, images) in [
        ("/users/me", json!({ "avatar": "https://a.example/me.png" }), "img-src data:;"),
        ("/users/me/avatar", json!({ "image": image }), "img-src data: 'self';"),
    ] {
        alice.session.put(path, body).await.expect_ok(200);
        alice.session.register_passkey().await;
        visitor.go_to("/ui/account").await;
        assert!(visitor.page.header("content-security-policy").contains(images), "{path}");
        assert!(!visitor.page.text.contains("a.example"));
    }
    visitor.expect_text("<img src=\"/tenants/default/pictures/pic_");
    visitor.expect_text("2 passkeys");
}
