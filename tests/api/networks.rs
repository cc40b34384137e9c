//! Networks of companies: receivers with private addresses, their own authentication, and a proxy.

use janua_tests::breach_service::{BREACHED, BreachService};
use janua_tests::browser::{location, parameter};
use janua_tests::forward_proxy::{ForwardProxy, PASSWORD};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::server::Server;
use janua_tests::tls_proxy::TlsProxy;
use janua_tests::{Browser, Node, Response, Setup, WebhookReceiver, directories};
use reqwest::Method;
use serde_json::{Value, json};

const SETTING: &str = "outbound.allowed_networks";
const TOKEN: &str = "token-of-the-receiver";
const PAGE: &str = "https://app.example.com/auth/callback";

fn with_loopback() -> Setup {
    Node::with(SETTING, "10.1.0.0/16,127.0.0.1/32")
}

async fn send(node: &Node, method: Method, path: &str, body: Value) -> Response {
    answer(node.server(method, path).json(&body)).await
}

async fn create(node: &Node, url: &str, headers: Value) -> Response {
    let body = json!({ "url": url, "events": ["user.created"], "headers": headers });
    send(node, Method::POST, "/webhooks", body).await
}

/// Creates a webhook, and returns the delivery of a test event.
async fn deliver(node: &Node, url: &str, headers: Value) -> Value {
    let id = create(node, url, headers).await.expect_ok(201).text_of("id");
    let tested = send(node, Method::POST, &format!("/webhooks/{id}/test"), json!({})).await;
    tested.expect_ok(200).data().clone()
}

async fn expect_rejection(node: &Node, url: &str) {
    let refused = create(node, url, json!({})).await.expect_error(400, "validation_error");
    assert_eq!(refused.fields_at_fault(), ["url"].into(), "{url}");
    assert!(refused.text.contains(SETTING), "{}", refused.text);
}

fn by_name(url: &str, name: &str) -> String {
    url.replace("127.0.0.1", name)
}

#[tokio::test]
async fn an_allowed_network_opens_its_receivers_and_no_others() {
    let receiver = WebhookReceiver::start().await;
    let node = with_loopback().start().await;
    for url in [receiver.url(), by_name(&receiver.url(), "localhost")] {
        assert_eq!(deliver(&node, &url, json!({})).await["status"], "delivered", "{url}");
    }
    for url in [
        "http://127.0.0.2/",
        "https://10.2.0.1/",
        "https://[::ffff:10.2.0.1]/",
        "http://169.254.169.254/",
        "http://1.1.1.1/",
        "http://hooks.invalid/",
    ] {
        expect_rejection(&node, url).await;
    }
    let id = create(&node, "https://10.1.2.3/", json!({})).await.expect_ok(201).text_of("id");
    let moved = json!({ "url": "http://127.0.0.2/" });
    let refused = send(&node, Method::PATCH, &format!("/webhooks/{id}"), moved).await;
    assert!(refused.expect_error(400, "validation_error").text.contains(SETTING));
    node.configure(json!({ "sms": { "webhookUrl": receiver.url() } })).await;
    let refused = node.try_configure(json!({ "sms": { "webhookUrl": "http://10.2.0.1/" } })).await;
    assert!(refused.expect_error(400, "validation_error").text.contains(SETTING));
}

#[tokio::test]
async fn no_webhook_of_a_member_reaches_an_allowed_network() {
    let receiver = WebhookReceiver::start().await;
    let node = with_loopback().start().await;
    let owner = node.register("alice").await.session;
    let acme = owner.creates_organization("Acme").await;
    let body = |url: &str| json!({ "url": url, "events": ["role.created"] });
    for url in [&*receiver.url(), "https://10.1.2.3/", "https://localhost/"] {
        owner.post("/webhooks", body(url)).await.expect_error(400, "validation_error");
    }
    let by_server = node.server(Method::POST, "/webhooks").header("X-Organization-ID", &acme);
    let id = answer(by_server.json(&body(&receiver.url()))).await.expect_ok(201).text_of("id");
    let path = format!("/webhooks/{id}");
    for changes in [body(&receiver.url_of("admin")), json!({ "headers": { "X-Role": "root" } })] {
        owner.put(&path, changes).await.expect_error(400, "validation_error");
    }
    owner.put(&path, body(&receiver.url())).await.expect_ok(200);
    let tested = owner.post(&format!("{path}/test"), json!({})).await.expect_ok(200);
    assert_eq!(tested.data()["status"], "delivered", "the URL is still that of the server");
}

#[tokio::test]
async fn only_connections_and_clients_of_servers_reach_an_allowed_network() {
    let receiver = WebhookReceiver::start().await;
    let issuer = Issuer::start().await;
    let node = with_loopback().start().await;
    node.configure(json!({
        "openidProvider": { "dynamicRegistration": true },
        "organizations": { "selfService": ["sso"] },
    }))
    .await;
    let owner = node.register_verified("alice").await.session;
    let path = format!("/organizations/{}/connections", owner.creates_organization("Acme").await);
    let oidc = json!({ "type": "oidc", "issuer": issuer.base(), "clientId": "acme" });
    send(&node, Method::POST, &path, oidc.clone()).await.expect_ok(201);
    for body in [oidc, json!({ "type": "saml", "metadataUrl": receiver.url() })] {
        let refused = owner.post(&path, body).await.expect_error(400, "validation_error");
        assert!(refused.text.contains(SETTING), "{}", refused.text);
    }
    let client =
        json!({ "name": "Wiki", "redirectUris": [PAGE], "backchannelLogoutUri": receiver.url() });
    send(&node, Method::POST, "/clients", client).await.expect_ok(201);
    for field in ["jwks_uri", "backchannel_logout_uri"] {
        let client = json!({ "redirect_uris": [PAGE], field: "https://10.1.2.3/" });
        let refused = node.api.post("/tenants/default/oauth/register", client).await;
        assert!(refused.status == 400 && refused.text.contains(SETTING), "{}", refused.text);
    }
}

#[tokio::test]
async fn headers_are_sent_and_their_values_appear_nowhere_else() {
    let receiver = WebhookReceiver::start().await;
    let node = with_loopback().with("log.level", "trace").start().await;
    let headers = json!({ "Authorization": format!("Bearer {TOKEN}"), "X-Team": "crm" });
    let created = create(&node, &receiver.url(), headers.clone()).await.expect_ok(201);
    assert_eq!(created.data()["headerNames"], json!(["Authorization", "X-Team"]));
    node.register("alice").await;
    let call = receiver.call(0).await;
    assert_eq!(call.headers["authorization"], format!("Bearer {TOKEN}"));
    assert_eq!(call.headers["x-team"], "crm");
    assert!(call.is_signed_with(&created.text_of("secret")));

    let path = format!("/webhooks/{}", created.text_of("id"));
    for (changes, expected) in [
        (json!({ "description": "CRM", "url": receiver.url() }), [true, true]),
        (json!({ "headers": { "x-team": "sales" } }), [false, true]),
        (json!({ "headers": null }), [false, false]),
        (json!({ "headers": headers, "url": receiver.url_of("new") }), [true, true]),
        (json!({ "url": receiver.url_of("of-a-colleague") }), [false, false]),
        (json!({ "headers": headers }), [true, true]),
    ] {
        send(&node, Method::PATCH, &path, changes.clone()).await.expect_ok(200);
        send(&node, Method::POST, &format!("{path}/test"), json!({})).await.expect_ok(200);
        let call = receiver.received().pop().unwrap();
        let sent = ["authorization", "x-team"].map(|name| call.headers.contains_key(name));
        assert_eq!(sent, expected, "{changes}");
    }

    let echo = Server::start(|_, request| (401, json!({ "invalid": request.authorization }))).await;
    let delivery = deliver(&node, &echo.base, headers).await;
    assert_eq!(delivery["response"]["status"], 401);
    let mut outputs = vec![created.text.clone(), delivery.to_string()];
    for path in ["/webhooks", &path, &format!("{path}/deliveries"), "/events"] {
        outputs.push(answer(node.server(Method::GET, path)).await.expect_ok(200).text.clone());
    }
    node.stop().await;
    outputs.push(node.log.text());
    assert!(!outputs.iter().any(|output| output.contains(TOKEN)));
    assert!(directories::contains(&node.data_dir(), &echo.base), "the search finds other values");
    assert!(!directories::contains(&node.data_dir(), TOKEN), "no file contains the value");
}

#[tokio::test]
async fn a_header_cannot_redirect_split_or_sign_a_delivery() {
    let node = with_loopback().start().await;
    let reserved = [
        "Host",
        "content-length",
        "Transfer-Encoding",
        "Transfer_Encoding",
        "Content-Type",
        "Proxy-Authorization",
        "X-Forwarded-For",
        "X-Janua-Signature",
        "Webhook-Id",
    ];
    let malformed = ["", "a b", "a:b", ":path", "a\r\nb"];
    let names = reserved.into_iter().chain(malformed).map(|name| json!({ name: TOKEN }));
    let many = (0..21).map(|number| (format!("x-{number}"), json!(TOKEN))).collect();
    for headers in names.chain([
        json!({ "a": format!("{TOKEN}\r\nHost: elsewhere") }),
        json!({ "a": format!("{TOKEN}\u{7f}") }),
        json!({ "a": TOKEN.repeat(400) }),
        json!({ "a": TOKEN, "A": TOKEN }),
        json!({ "a": [TOKEN] }),
        json!(TOKEN),
        Value::Object(many),
    ]) {
        let refused = create(&node, "http://10.1.2.3/", headers).await;
        let refused = refused.expect_error(400, "validation_error");
        assert!(
            refused.text.contains("headers") && !refused.text.contains(TOKEN),
            "{}",
            refused.text
        );
    }
}

#[tokio::test]
async fn the_proxy_carries_webhooks_and_opens_no_internal_address() {
    let receiver = WebhookReceiver::start().await;
    let proxy = ForwardProxy::start().await;
    let encrypted = TlsProxy::start(receiver.url_of("").trim_end_matches('/')).await;
    let setup = with_loopback().with("outbound.proxy", proxy.url()).with("log.level", "debug");
    let setup = setup.with_variable("SSL_CERT_FILE", encrypted.authority().to_str().unwrap());
    let node = setup.with_variable("NO_PROXY", "*").start().await;

    let named = by_name(&receiver.url(), "localhost");
    for url in [&*named, encrypted.base()] {
        let delivery = deliver(&node, url, json!({ "X-Api-Key": TOKEN })).await;
        assert_eq!(delivery["status"], "delivered", "{delivery}");
    }
    let tunnel = encrypted.base().replace("https://", "CONNECT ");
    // For plain text, the proxy receives the checked address instead of the name.
    assert_eq!(proxy.requests(), [format!("POST {}", receiver.url()), tunnel.clone()]);
    let calls = receiver.received();
    assert!(calls[0].headers["host"].starts_with("localhost:"));
    for call in &calls {
        assert_eq!(call.headers["x-api-key"], TOKEN);
        assert!(!call.headers.contains_key("proxy-authorization"));
    }

    // Only the proxy resolves this name, and to an internal server.
    let delivery = deliver(&node, &by_name(encrypted.base(), "rebound.invalid"), json!({})).await;
    assert_eq!(proxy.requests().pop(), Some(by_name(&tunnel, "rebound.invalid")));
    assert_eq!(
        delivery["error"],
        "no answer from rebound.invalid: no connection through the proxy"
    );
    for url in
        ["http://rebound.invalid/", "https://10.2.0.1/", "https://vault/", "https://db.local./"]
    {
        expect_rejection(&node, url).await;
    }
    assert_eq!((proxy.requests().len(), receiver.received().len()), (3, 2));
    assert!(![PASSWORD, "gate@keeper"].iter().any(|secret| node.log.text().contains(secret)));
}

#[tokio::test]
async fn only_the_exceptions_of_the_proxy_are_called_directly() {
    let receiver = WebhookReceiver::start().await;
    let proxy = ForwardProxy::start().await;
    let breaches = BreachService::start().await;
    let node = with_loopback()
        .with("outbound.proxy", proxy.url())
        .with("outbound.no_proxy", "localhost,10.2.0.0/16")
        .with("passwords.breach_url", by_name(&breaches.url(), "localhost"))
        .start()
        .await;
    node.configure(json!({ "passwords": { "breachCheck": true } })).await;
    assert!(node.api.registration("carol@example.com", BREACHED).await.status >= 400);
    for url in [by_name(&receiver.url(), "localhost"), receiver.url()] {
        assert_eq!(deliver(&node, &url, json!({})).await["status"], "delivered");
    }
    assert_eq!(proxy.requests(), [format!("POST {}", receiver.url())]);
    expect_rejection(&node, "https://10.2.0.1/").await;
}

#[tokio::test]
async fn the_proxy_carries_all_other_calls() {
    let issuer = Issuer::start().await;
    let proxy = ForwardProxy::start().await;
    let encrypted = TlsProxy::start(issuer.base()).await;
    let breaches = BreachService::start().await;
    issuer.set_public_base(encrypted.base());
    let setup =
        Issuer::known_at(encrypted.base(), "acme", Node::with("outbound.proxy", proxy.url()));
    let setup = setup.with("oauth.acme.ca_file", encrypted.authority().display());
    let node = setup.with("passwords.breach_url", breaches.url()).start().await;
    let sms = json!({ "webhookUrl": "https://localhost/sms", "secret": "whsec_of-the-relay" });
    node.configure(json!({ "redirectUrls": [PAGE], "sms": sms })).await;

    let path = format!("/auth/oauth/acme?redirect_uri={PAGE}");
    let authorization_url = location(&Browser::new(&node.api).visit(&path).await);
    let claims = json!({ "sub": "bob-1", "email": "bob@example.com", "email_verified": true });
    let back = issuer.approve_unchecked(&authorization_url, &claims);
    let body = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
    node.api.post("/auth/oauth/acme/callback", body).await.expect_ok(200);
    let requests = proxy.requests();
    let tunnel = encrypted.base().replace("https://", "CONNECT ");
    assert!(requests.len() >= 3, "discovery, keys and token: {requests:?}");
    assert!(requests.iter().all(|request| *request == tunnel), "{requests:?}");

    // The name of the receiver has a private address, so the proxy receives no request.
    let alice = node.register("alice").await;
    alice.session.put("/users/me", json!({ "phoneNumber": "+9876543210" })).await.expect_ok(200);
    alice.session.post("/users/me/verify-phone/send", json!({})).await.expect_ok(200);
    node.log.wait_for("localhost may not be called").await;
    assert_eq!(proxy.requests(), requests);

    node.configure(json!({ "passwords": { "breachCheck": true } })).await;
    assert!(node.api.registration("carol@example.com", BREACHED).await.status >= 400);
    assert!(proxy.requests().pop().unwrap().starts_with(&format!("GET {}", breaches.url())));
}
