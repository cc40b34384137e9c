//! Mail by a tenant's own server or webhook, and the login to the cluster's server with XOAUTH2.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::smtp::{self, MailServer};
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};
use tokio::io::AsyncWriteExt;

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

async fn test_mail(node: &Node) -> Value {
    let request = node.server(Method::POST, "/tenant/mail/test");
    answer(request.json(&json!({ "to": "test@example.com" }))).await.expect_ok(200).data().clone()
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn a_mail_webhook_is_signed_and_retried() {
    let receiver = WebhookReceiver::start().await;
    let node = Node::with("outbound.allowed_networks", "127.0.0.1/32").start().await;
    let url = receiver.url();
    for mail in [
        json!({ "webhookUrl": url }),
        json!({ "webhookUrl": url, "secret": SECRET, "smtpUrl": "smtp://127.0.0.1" }),
        json!({ "webhookUrl": "https://10.0.0.1/", "secret": SECRET }),
        json!({ "smtpUrl": "smtps://10.0.0.1" }),
        json!({ "smtpUrl": "smtps://0xa.1" }),
        json!({ "smtpUrl": "smtp://1.1.1.1?tls=none" }),
        json!({ "smtpUrl": "https://1.1.1.1" }),
    ] {
        node.try_configure(json!({ "mail": mail })).await.expect_error(400, "validation_error");
    }
    node.configure(json!({ "mail": { "webhookUrl": url, "secret": SECRET } })).await;
    receiver.will_answer(&[500]);
    let alice = node.register("alice").await;
    receiver.call(1).await;
    let calls = receiver.received();
    let mail = &calls[1].body;
    assert!(calls[1].is_valid_by_standard(SECRET) && calls[0].body == *mail);
    has_exactly(mail, &["id", "type", "to", "locale", "subject", "text", "html", "variables"]);
    assert_eq!([&mail["type"], &mail["to"], &mail["locale"]], ["verification", &alice.email, "en"]);
    assert!(mail["text"].as_str().unwrap().contains(mail["variables"]["link"].as_str().unwrap()));
    assert_eq!(test_mail(&node).await["delivered"], true);
    assert!(node.mails().await.is_empty());
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn the_mail_server_of_a_tenant_replaces_that_of_the_cluster() {
    let shared = MailServer::start(&smtp::Setup::default()).await;
    let setup = smtp::Setup { login: Some(("acme", "hush@1")), ..smtp::Setup::with_tls() };
    let own = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", shared.url(""))
        .with("mail.smtp_ca", own.certificate().display())
        .with("outbound.allowed_networks", "127.0.0.1/32");
    let node = node.start().await;
    let set = async |mail: Value| {
        let body = json!({ "settings": { "mail": mail } });
        answer(node.server(Method::PATCH, "/tenant").json(&body)).await
    };
    assert_eq!(test_mail(&node).await["delivered"], false);
    // A password needs TLS, which this server lacks.
    set(json!({ "smtpUrl": shared.url("acme:hush@") })).await.expect_ok(200);
    assert_eq!(test_mail(&node).await["delivered"], false);

    let url = own.url("acme:hush%401@");
    let saved = set(json!({ "smtpUrl": url, "from": "hi@acme.example", "brand": "Acme" })).await;
    assert!(!saved.expect_ok(200).text.contains("hush"));
    let mail = own.mail_to(&node.register("alice").await.email).await;
    assert!(mail.over_tls && mail.login == "acme" && shared.mails().is_empty());
    assert_eq!(mail.header("From"), "Acme <hi@acme.example>");

    set(json!({ "smtpUrl": null })).await.expect_error(403, "insufficient_permissions");
    set(json!({ "smtpUrl": "", "from": null })).await.expect_ok(200);
    let mail = shared.mail_to(&node.register("bob").await.email).await;
    assert_eq!(mail.header("From"), "Acme <no-reply@localhost>");
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn an_endless_reply_of_a_mail_server_ends_the_connection() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("smtp://{}", listener.local_addr().unwrap());
    let mut tasks = tokio::task::JoinSet::new();
    tasks.spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(&vec![b'2'; 1 << 20]).await
    });
    let node = Node::with("outbound.allowed_networks", "127.0.0.1/32").start().await;
    node.configure(json!({ "mail": { "smtpUrl": url } })).await;
    let result = test_mail(&node).await.to_string();
    assert!(result.contains("the replies are too long"), "{result}");
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn xoauth2_reuses_its_token_and_replaces_a_rejected_one() {
    let requests = Arc::new(AtomicUsize::new(0));
    let counted = requests.clone();
    let issue = move |form: String| async move {
        assert_eq!(
            form,
            "grant_type=client_credentials&client_id=app&client_secret=a%26b&scope=smtp"
        );
        let token = format!("token{}", counted.fetch_add(1, Ordering::SeqCst));
        json!({ "access_token": token, "expires_in": 3599 }).to_string()
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let token_url = format!("http://{}/token", listener.local_addr().unwrap());
    let router = axum::Router::new().route("/token", axum::routing::post(issue));
    let mut tasks = tokio::task::JoinSet::new();
    tasks.spawn(async move { axum::serve(listener, router).await });

    let setup =
        smtp::Setup { login: Some(("hi@acme.example", "token1")), ..smtp::Setup::with_tls() };
    let server = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", server.url(""))
        .with("mail.smtp_ca", server.certificate().display())
        .with("mail.oauth.token_url", token_url)
        .with("mail.oauth.client_id", "app")
        .with("mail.oauth.client_secret", "a&b")
        .with("mail.oauth.scope", "smtp")
        .with("mail.oauth.username", "hi@acme.example");
    let node = node.start().await;
    for name in ["alice", "bob"] {
        let mail = server.mail_to(&node.register(name).await.email).await;
        assert!(mail.over_tls && mail.login == "XOAUTH2 hi@acme.example");
    }
    assert_eq!(requests.load(Ordering::SeqCst), 2);
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn a_mail_is_sent_once_despite_unusual_replies() {
    let acceptance = format!("250 {}", "a".repeat(1096));
    let long_reply = smtp::Setup { acceptance, ..smtp::Setup::default() };
    let empty_keyword = smtp::Setup { ehlo_line: Some("250- "), ..smtp::Setup::default() };
    for setup in [long_reply, empty_keyword] {
        let server = MailServer::start(&setup).await;
        let node = Node::with("mail.smtp_url", server.url("")).start().await;
        server.mail_to(&node.register("alice").await.email).await;
        let sent = r#"janua_messages_total{channel="mail",outcome="sent"} 1"#;
        wait::until("the mail counts as sent", async || {
            node.api.get("/metrics").await.text.contains(sent).then_some(())
        })
        .await;
        assert_eq!(server.message_ids().len(), 1);
    }
}
