//! A tenant's own texts and brand, the language of users, and notices.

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
