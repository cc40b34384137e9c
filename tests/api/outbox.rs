//! Mails: stored for the operator without a mail server, and sent with one.

use janua_tests::mails::token_in;
use janua_tests::node::answer;
use janua_tests::response::{has_exactly, unix_seconds};
use janua_tests::smtp::{self, MailServer};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn without_a_mail_server_the_operator_reads_what_would_be_sent() {
    let node = Node::start().await;
    for name in ["alice", "bob", "carol"] {
        node.register(name).await;
    }
    let list = async |query: &str| {
        let path = format!("/admin/outbox{query}");
        node.operator(Method::GET, &path, None).await.expect_ok(200)
    };
    let answer = list("").await;
    has_exactly(answer.data(), &["mails", "totalCount", "hasMore"]);
    assert_eq!(
        (&answer.data()["totalCount"], &answer.data()["hasMore"]),
        (&json!(3), &json!(false))
    );
    let mail = &answer.data()["mails"][0];
    let fields = ["id", "tenantId", "to", "subject", "text", "html", "links", "createdAt"];
    has_exactly(mail, &fields);
    assert_eq!(mail["to"], "carol@example.com", "the newest comes first");
    assert_eq!(mail["tenantId"], "default");
    assert!(mail["id"].as_str().expect("an id").starts_with("msg_"));
    assert!(unix_seconds(&mail["createdAt"]) > 1_700_000_000);
    let page = list("?limit=1&offset=1&tenantId=default").await;
    assert_eq!(page.data()["mails"][0]["to"], "bob@example.com");
    assert_eq!(page.data()["hasMore"], true);
    for wrong in ["?limit=0", "?limit=101", "?limit=x", "?offset=-1"] {
        let refused = node.operator(Method::GET, &format!("/admin/outbox{wrong}"), None).await;
        refused.expect_error(400, "validation_error");
    }
    let foreign = node.operator(Method::GET, "/admin/outbox?tenantId=ten_other", None).await;
    foreign.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_development_log_names_recipient_subject_and_link() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mail = node.mail_to(&alice.email).await;
    wait::until("the log names the mail", async || {
        let log = node.log.text();
        let line = log.lines().find(|line| line.contains(&alice.email))?.to_owned();
        assert!(line.contains(&mail.subject) && line.contains(&mail.link), "{line}");
        Some(())
    })
    .await;
}

#[tokio::test]
async fn a_log_of_a_public_address_names_no_link() {
    let node = Node::with("http.public_url", "https://id.example.com").start().await;
    let alice = node.register("alice").await;
    let mail = node.mail_to(&alice.email).await;
    assert!(mail.link.starts_with("https://id.example.com/ui/verify?token=evt_"), "{}", mail.link);
    node.log.wait_for(&mail.subject).await;
    assert!(!node.log.text().contains(&mail.token()), "a secret is on the log");
    assert!(node.log.text().contains("mail delivery is off"), "start-up warns about it");
}

#[tokio::test]
#[ignore = "needs pip"]
async fn a_public_node_offers_mail_only_while_it_can_deliver_it() {
    let server = MailServer::start(&smtp::Setup::default()).await;
    let node = Node::with("http.public_url", "https://id.example.com")
        .with("outbound.allow_private_addresses", true)
        .start()
        .await;
    node.configure(json!({ "login": { "methods": ["password", "magicLink", "emailCode"] } })).await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    let invites = format!("/organizations/{acme}/invites");
    let invitation = json!({ "email": "bob@example.com", "role": "member" });
    let invited = node.manage(Method::POST, &invites, invitation).await.text_of("inviteId");
    let requests = async || {
        let mut answers = Vec::new();
        for path in ["password/forgot", "magic-link/send", "email-code/send", "verify-email/send"] {
            answers.push(
                node.api.post(&format!("/auth/{path}"), json!({ "email": alice.email })).await,
            );
        }
        answers.push(alice.session.post("/users/me/verify-email/send", json!({})).await);
        answers.push(alice.session.put("/users/me", json!({ "email": "new@example.com" })).await);
        let user = format!("/users/{}", alice.id);
        answers.push(node.manage(Method::POST, &format!("{user}/welcome"), json!({})).await);
        let kind = json!({ "kind": "password_reset" });
        answers.push(node.manage(Method::POST, &format!("{user}/mails"), kind).await);
        answers.push(
            node.manage(Method::POST, &format!("{invites}/{invited}/resend"), json!({})).await,
        );
        answers
    };
    let offers = async || {
        let mut visitor = Visitor::open(&node, "/ui/sign-in").await;
        visitor.submit("/ui/sign-in", &[("email", &alice.email)]).await;
        let mut pages = visitor.page.text.clone();
        visitor.submit("/ui/sign-in", &[("email", &alice.email), ("password", PASSWORD)]).await;
        visitor.go_to("/ui/profile").await;
        visitor.expect_text(&alice.email);
        pages += &visitor.page.text;
        ["/ui/forgot", "/ui/magic-link", "verify-email", "change-email", "we sent"]
            .map(|offer| pages.contains(offer))
    };

    for answer in requests().await {
        answer.expect_error(409, "mail_not_configured");
    }
    assert_eq!(offers().await, [false; 5]);
    let notice = Visitor::open(&node, "/ui/done/check-mail").await;
    notice.expect_text("cannot send emails");

    node.configure(json!({ "mail": { "smtpUrl": server.url("") } })).await;
    assert_eq!(offers().await, [true; 5]);
    for answer in requests().await {
        assert_ne!(answer.code(), "mail_not_configured");
    }
    server.mail_to(&alice.email).await;
}

#[tokio::test]
async fn a_registration_promises_no_link_that_nothing_delivers() {
    let node = Node::with("http.public_url", "https://id.example.com").start().await;
    node.configure(json!({ "requireVerifiedEmail": true })).await;
    let new = json!({ "email": "alice@example.com", "password": PASSWORD });
    let answer = node.api.post("/auth/register", new).await.expect_ok(201);
    assert!(answer.text.contains("ask an administrator to verify"), "{}", answer.text);
}

#[tokio::test]
async fn links_come_from_the_configuration_whatever_a_request_calls_the_server() {
    let node = Node::with("mail.link_base_url", "https://login.example.com/x").start().await;
    let alice = node.register("alice").await;
    for path in ["/auth/password/forgot", "/auth/magic-link/send"] {
        let request = node.api.request(Method::POST, path).json(&json!({ "email": alice.email }));
        let request = request
            .header("Host", "evil.example")
            .header("X-Forwarded-Host", "evil.example")
            .header("X-Forwarded-Proto", "http")
            .header("X-Original-Host", "evil.example")
            .header("Forwarded", "host=evil.example;proto=http")
            .header("Origin", "https://evil.example");
        answer(request).await.expect_ok(200);
        let mail = node.mail_to(&alice.email).await;
        assert!(mail.link.starts_with("https://login.example.com/x/ui/"), "{}", mail.link);
        assert!(!format!("{mail:?}").contains("evil"), "{mail:?}");
    }
}

#[tokio::test]
async fn a_mail_has_the_name_and_language_of_its_tenant() {
    let node = Node::start().await;
    let brand = "Ñandú <Labs> & Co";
    node.configure(json!({ "mail": { "locale": "es-MX", "brand": brand } })).await;
    node.api.registration("alice@example.com", PASSWORD).await.expect_ok(201);
    let mail = node.mail_to("alice@example.com").await;
    assert_eq!(mail.subject, format!("Verifica tu correo electrónico para {brand}"));
    assert!(mail.text.starts_with("Hola:\n\nSe ha creado una cuenta"), "{}", mail.text);
    assert!(mail.html.contains("<html lang=\"es\">"), "{}", mail.html);
    assert!(mail.html.contains("Ñandú &#60;Labs&#62; &#38; Co"), "{}", mail.html);
    for wrong in [
        json!({ "from": "nobody" }),
        json!({ "from": "A <a@example.com>\r\nBcc: b@example.com" }),
        json!({ "brand": "A\r\nBcc: b@example.com" }),
        json!({ "locale": "<es>" }),
    ] {
        let body = Some(json!({ "settings": { "mail": wrong } }));
        let refused = node.operator(Method::PATCH, "/admin/tenants/default", body).await;
        refused.expect_error(400, "validation_error");
    }
}

#[tokio::test]
async fn a_name_can_neither_add_a_header_nor_markup_nor_a_link() {
    let node = Node::start().await;
    let register = async |number: usize, name: &str| {
        let email = format!("user-{number}@example.com");
        let body = json!({ "email": email, "password": PASSWORD, "firstName": name });
        (node.api.post("/auth/register", body).await, email)
    };
    for (number, name) in ["A\r\nBcc: b@example.com", "A\nB", "A\u{85}B"].into_iter().enumerate() {
        register(number, name).await.0.expect_error(400, "validation_error");
    }
    let names =
        ["<script>alert(1)</script>", "<a href=x>", "Win at evil.example", "http://evil.example"];
    for (number, name) in names.into_iter().enumerate() {
        let (answer, email) = register(10 + number, name).await;
        answer.expect_ok(201);
        let mail = node.mail_to(&email).await;
        for part in [&mail.subject, &mail.text, &mail.html] {
            assert!(!part.contains(name) && !part.contains("evil"), "{name}: {part}");
        }
    }
    let (answer, email) = register(20, "Zoë O'Neill").await;
    answer.expect_ok(201);
    let mail = node.mail_to(&email).await;
    assert!(mail.text.starts_with("Hello Zoë O'Neill,"), "{}", mail.text);
    assert!(mail.html.contains("Zoë O&#39;Neill"), "{}", mail.html);
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_mail_server_gets_each_mail_once_and_no_operator_reads_it() {
    let server = MailServer::start(&smtp::Setup::default()).await;
    let node = Node::with("mail.smtp_url", server.url("")).start().await;
    node.configure(json!({ "mail": { "from": "Acme <no-reply@acme.example>" } })).await;
    let body = json!({ "email": "alice@example.com", "password": PASSWORD, "firstName": "Zoë" });
    node.api.post("/auth/register", body).await.expect_ok(201);
    let mail = server.mail_to("alice@example.com").await;
    assert_eq!(mail.from, "no-reply@acme.example");
    assert_eq!(mail.header("From"), "Acme <no-reply@acme.example>");
    assert_eq!(mail.header("To"), "alice@example.com");
    assert_eq!(mail.header("Subject"), "Verify your email address for Janua");
    assert_eq!(mail.header("Auto-Submitted"), "auto-generated");
    assert!(mail.header("Message-ID").ends_with("@acme.example>"), "{mail:?}");
    assert!(mail.text.starts_with("Hello Zoë,"), "{}", mail.text);
    assert!(mail.html.contains("<html lang=\"en\">"), "{}", mail.html);
    let link = mail.text.lines().find(|line| line.starts_with("http")).expect("a link");
    let body = json!({ "token": token_in(link), "password": PASSWORD });
    node.api.post("/auth/verify-email", body).await.expect_ok(200);
    assert!(node.mails().await.is_empty(), "sent mails are not stored");
    assert!(!node.log.text().contains(&token_in(link)), "a secret is on the log");
    node.restart().await;
    node.register("bob").await;
    server.mail_to("bob@example.com").await;
    assert_eq!(server.mails().len(), 2, "a restart sends nothing twice");
}

#[tokio::test]
#[ignore = "needs Python"]
async fn mail_is_sent_over_tls_with_authentication() {
    let setup = smtp::Setup { login: Some(("janua", "p@ss:word")), ..smtp::Setup::with_tls() };
    let server = MailServer::start(&setup).await;
    let authority = server.certificate().display().to_string();
    let node = Node::with("mail.smtp_url", server.url("janua:p%40ss%3Aword@"))
        .with("mail.smtp_ca", authority)
        .start()
        .await;
    node.register("alice").await;
    let mail = server.mail_to("alice@example.com").await;
    assert!(mail.over_tls && mail.login == "janua", "{mail:?}");
    assert!(!node.log.text().contains("p@ss") && !node.log.text().contains("p%40ss"));
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_password_is_not_shown_to_a_server_without_tls_or_with_a_foreign_certificate() {
    let plain = MailServer::start(&smtp::Setup::default()).await;
    let foreign = MailServer::start(&smtp::Setup::with_tls()).await;
    for server in [plain, foreign] {
        let node = Node::with("mail.smtp_url", server.url("janua:password@")).start().await;
        node.register("alice").await;
        node.log.wait_for("tried again").await;
        assert!(server.mails().is_empty());
        assert!(!node.log.text().contains("password@"), "{}", node.log.text());
    }
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_mail_to_a_deleted_user_is_not_sent() {
    let port = janua_tests::ports::free_port();
    let node = Node::with("mail.smtp_url", format!("smtp://127.0.0.1:{port}")).start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    for email in [&alice.email, &bob.email] {
        let body = json!({ "email": email });
        node.api.post("/auth/password/forgot", body.clone()).await.expect_ok(200);
        node.api.post("/auth/magic-link/send", body).await.expect_ok(200);
    }
    let carol = node.register("carol").await;
    node.log.wait_for("tried again").await;
    let delete = json!({ "password": alice.password, "confirmation": "DELETE" });
    alice.session.delete_with("/users/me", delete).await.expect_ok(200);
    let path = format!("/users/{}", bob.id);
    answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    let setup = smtp::Setup { port, ..smtp::Setup::default() };
    let server = MailServer::start(&setup).await;
    // Later mails have arrived, and the maximum delay of an earlier one has passed.
    server.mail_to(&carol.email).await;
    node.register("dave").await;
    server.mail_to("dave@example.com").await;
    let last = node.register("alice").await;
    let address = "alice@example.com";
    server.mail_to(address).await;
    let mails = server.mails();
    let to =
        |address: &str| mails.iter().filter(|mail| mail.to.iter().any(|to| to == address)).count();
    assert_eq!((to(&last.email), to(&bob.email)), (1, 0), "{mails:?}");
}

#[tokio::test]
async fn stored_mails_of_a_deleted_user_are_deleted() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    node.api.post("/auth/password/forgot", json!({ "email": alice.email })).await.expect_ok(200);
    assert_eq!(node.mails_to(&alice.email).await.len(), 2);
    let delete = json!({ "password": alice.password, "confirmation": "DELETE" });
    alice.session.delete_with("/users/me", delete).await.expect_ok(200);
    assert_eq!(node.mails_to(&alice.email).await.len(), 0);
    assert_eq!(node.mails_to(&bob.email).await.len(), 1);
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_mail_is_retried_after_a_kill_and_blocks_no_request() {
    let port = janua_tests::ports::free_port();
    let node = Node::with("mail.smtp_url", format!("smtp://127.0.0.1:{port}")).start().await;
    node.register("alice").await;
    node.log.wait_for("tried again").await;
    node.kill_9();
    node.restart().await;
    let setup = smtp::Setup { port, refusals: 1, ..smtp::Setup::default() };
    let server = MailServer::start(&setup).await;
    server.mail_to("alice@example.com").await;
    let ids = server.message_ids();
    assert_eq!(ids.len(), 2, "one attempt was refused for the moment");
    assert_eq!(ids[0], ids[1], "each attempt has the same Message-ID");
}

#[tokio::test]
#[ignore = "needs Python"]
async fn a_mail_survives_a_server_that_rejects_its_sender() {
    let refusal = "550 5.7.1 Relaying denied";
    let setup = smtp::Setup { refusals: 2, refusal, ..smtp::Setup::default() };
    let server = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", server.url(""))
        .with("http.public_url", "https://id.example.com/auth")
        .with("http.public_metrics", true)
        .start()
        .await;
    node.register("alice").await;
    wait::until("readiness reports the mail server", async || {
        let ready = node.api.get("/health/ready").await;
        assert_eq!(ready.status, 200, "the node continues to serve");
        ready.text.contains("mail server").then_some(())
    })
    .await;
    assert!(node.api.get("/metrics").await.text.contains("janua_mail_failing 1"));
    let mail = server.mail_to("alice@example.com").await;
    assert_eq!(
        (mail.client.as_str(), mail.from.as_str()),
        ("id.example.com", "no-reply@id.example.com")
    );
    wait::until("the warning ends", async || {
        let ready = node.api.get("/health/ready").await;
        (!ready.text.contains("mail server")).then_some(())
    })
    .await;
}

#[tokio::test]
#[ignore = "needs Python"]
async fn the_failure_of_one_recipient_is_no_outage_of_the_mail_server() {
    let refusal = "450 4.2.0 Recipient address rejected: Greylisted";
    let setup = smtp::Setup { refusals: 1, refusal, ..smtp::Setup::default() };
    let server = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", server.url("")).start().await;
    let state = async || {
        node.operator(Method::GET, "/admin/mail", None).await.expect_ok(200).data().clone()
    };
    let test = Some(json!({ "to": "operator@example.com" }));
    let deferred = node.operator(Method::POST, "/admin/mail/test", test).await.expect_ok(200);
    assert!(deferred.text_of("reply").contains("Greylisted"), "{}", deferred.text);
    assert_eq!(state().await["failingSince"], Value::Null);

    // The server lacks SMTPUTF8.
    node.register("é").await;
    node.log.wait_for("rejected permanently").await;
    wait::until("the queue is empty", async || (state().await["waiting"] == 0).then_some(())).await;
    assert_eq!(state().await["failingSince"], Value::Null);
}
