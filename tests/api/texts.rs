//! A tenant's own texts and brand, the language of users, and notices.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

const PASSWORD: &str = "plum-Tractor-91-lagoon";

#[tokio::test]
async fn a_tenant_overrides_texts_and_adds_a_language() {
    let node = Node::start().await;
    let put = async |language: &str, texts: Value| {
        let request = node.server(Method::PUT, &format!("/tenant/texts/{language}"));
        answer(request.json(&json!({ "texts": texts }))).await
    };
    for (language, texts) in [
        ("en", json!({ "unknown": "Text" })),
        ("en", json!({ "console.or": "Text" })),
        ("en", json!({ "sign_in_lead": "{password}" })),
        ("en", json!({ "sign_in": " " })),
        ("english", json!({})),
    ] {
        put(language, texts).await.expect_error(400, "validation_error");
    }
    let dutch = json!({ "mail": { "locale": "nl", "brand": "Acme" } });
    node.try_configure(dutch.clone()).await.expect_error(400, "validation_error");
    let texts = json!({
        "sign_in_lead": "<b>naar {brand}", "not_found": "Niet gevonden", "error.invalid_credentials": "Onjuist",
        "mail.verification.subject": "Welkom\r\nbij {brand}",
    });
    let saved = put("NL", texts.clone()).await.expect_ok(200);
    assert!(saved.data()["texts"] == texts && saved.data()["defaults"]["sign_in"] == "Sign in");
    node.configure(dutch).await;

    let mut visitor = Visitor::speaking("nl-BE", &node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", "a@example.com"), ("password", PASSWORD)]).await;
    for text in ["<html lang=\"nl\"", "&#60;b&#62;naar Acme", "Onjuist", "Sign in"] {
        visitor.expect_text(text);
    }
    visitor.go_to("/ui/missing").await;
    visitor.expect_text("Niet gevonden");
    assert!(visitor.page.text.contains("Acme") && !visitor.page.text.contains("Janua"));
    let alice = node.register("alice").await;
    assert_eq!(node.mail_to(&alice.email).await.subject, "Welkom  bij Acme");
    let options = alice.session.post("/auth/passkeys/register/begin", json!({})).await;
    assert!(options.expect_ok(200).text.contains(r#""name":"Acme""#));

    answer(node.server(Method::DELETE, "/tenant/texts/nl")).await.expect_ok(200);
    visitor.go_to("/ui/sign-in").await;
    visitor.expect_text("to continue to Acme");
    assert!(node.api.get("/ui/assets/google.svg").await.text.starts_with("<svg xmlns"));
}

#[tokio::test]
async fn an_uploaded_logo_appears_on_the_pages_and_in_no_event() {
    let node = Node::start().await;
    let upload = async |scheme: &str, file: &[u8]| {
        let request = node.server(Method::PUT, &format!("/tenant/logos/{scheme}"));
        answer(request.json(&json!({ "image": STANDARD.encode(file) }))).await
    };
    let mut webp = b"RIFF\xf8\xff\x01\0WEBPVP8L\xec\xff\x01\0".to_vec();
    webp.resize(128 * 1024 + 1, b'x');
    for file in [&webp[..], b"<svg xmlns='http://www.w3.org/2000/svg'/>", b""] {
        upload("light", file).await.expect_error(400, "validation_error");
    }
    webp.pop();
    upload("blue", &webp).await.expect_error(404, "resource_not_found");
    let uploaded = upload("light", &webp).await.expect_ok(200);
    let url = uploaded.data()["url"].as_str().unwrap();
    node.configure(json!({ "branding": { "logoUrl": url } })).await;
    assert!(node.api.get("/ui/sign-in").await.text.contains(&format!("<img src=\"{url}\"")));

    let path = &url[url.find("/tenants/").unwrap()..];
    let request = node.api.request(Method::GET, path).header("Sec-Fetch-Dest", "image");
    let served = request.send().await.unwrap();
    assert_eq!(served.headers()["content-type"], "image/webp");
    assert_eq!(served.bytes().await.unwrap(), webp);
    let events =
        answer(node.server(Method::POST, "/audit/events").json(&json!({}))).await.expect_ok(200);
    assert!(events.text.contains("logos.light") && events.text.len() < 20_000);
    answer(node.server(Method::DELETE, "/tenant/logos/light")).await.expect_ok(200);
    assert_eq!(node.api.get(path).await.status, 404);
}

#[tokio::test]
async fn the_saved_mail_server_is_shown_without_its_password() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    for (url, shown) in [
        ("smtp://ada:secret@localhost:2525?tls=required", "smtp://ada@localhost:2525?tls=required"),
        ("smtp://TOK-EN:TOK%2DEN@localhost", "smtp://localhost"),
        ("smtps://secret:secret@localhost/secret?password=secret", "smtps://localhost"),
    ] {
        node.configure(json!({ "mail": { "smtpUrl": url } })).await;
        let tenant = answer(node.server(Method::GET, "/tenant")).await.expect_ok(200);
        assert_eq!(tenant.data()["smtpServer"], shown);
    }
}

#[tokio::test]
async fn mails_and_notices_have_the_language_of_their_user() {
    let node = Node::start().await;
    for (email, locale, accepted, subject) in [
        ("a@example.com", Some("es-MX"), "en", "Verifica"),
        ("b@example.com", None, "nl, es-AR;q=0.8, en;q=0.5", "Verifica"),
        ("c@example.com", Some("en"), "es", "Verify"),
        ("d@example.com", None, "*", "Verify"),
    ] {
        let request = node.api.request(Method::POST, "/auth/register");
        let body = json!({ "email": email, "password": PASSWORD, "locale": locale });
        answer(request.header("accept-language", accepted).json(&body)).await.expect_ok(201);
        assert!(node.mail_to(email).await.subject.starts_with(subject), "{email}");
    }
    let alice = node.register("alice").await;
    alice.session.put("/users/me", json!({ "locale": "es_mx" })).await.expect_ok(200);
    assert_eq!(alice.session.me().await.data()["locale"], "es-MX");
    alice.enrol_app().await;
    let notice = node.mails_to(&alice.email).await.remove(0);
    assert!(notice.text.starts_with("Hola:") && notice.text.contains("/ui/account"));
}
