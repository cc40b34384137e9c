//! Self-registered clients: dynamic registration and Client ID Metadata Documents.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use janua_tests::node::answer;
use janua_tests::server::Server;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Application, BACK, OAUTH, Tab};

async fn register(node: &Node, metadata: Value) -> Response {
    node.api.post(&format!("{OAUTH}/register"), metadata).await
}

async fn signed_in(node: &Node) -> Tab {
    Tab::signed_in(node, &node.register_verified("alice").await).await
}

#[tokio::test]
async fn a_client_registers_itself_and_is_marked_as_unverified() {
    let node = Node::start().await;
    let metadata = json!({
        "client_name": "Agent", "redirect_uris": [BACK], "grant_types": ["authorization_code", "refresh_token"],
        "logo_uri": "https://cdn.example/logo.png", "client_uri": "https://other.example", "scope": "admin",
        "application_type": "native", "firstParty": true, "tos_uri": "", "jwks_uri": null,
    });
    assert_eq!(register(&node, metadata.clone()).await.status, 404);
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let registered = register(&node, metadata).await;
    assert_eq!(registered.status, 201, "{}", registered.text);
    assert_eq!(registered.body["client_secret_expires_at"], 0);
    assert_eq!(registered.body["token_endpoint_auth_method"], "client_secret_basic");
    assert!(!registered.text.contains("null"), "{}", registered.text);
    let text = |name: &str| registered.body[name].as_str().expect("a text").to_owned();
    let agent =
        Application { api: node.api.clone(), id: text("client_id"), secret: text("client_secret") };

    let mut tab = signed_in(&node).await;
    tab.open(&agent.address(&[("code_challenge", ""), ("code_challenge_method", "")])).await;
    tab.leave("allow").await;
    tab.expect_error("invalid_request");
    for (api, is_open) in [("https://closed.example", false), ("https://mcp.example", true)] {
        let scopes = json!([{ "name": "tools", "description": "Use your tools" }]);
        let body = json!({ "name": "API", "identifier": api, "scopes": scopes, "allowsSelfRegistered": is_open });
        answer(node.server(Method::POST, "/resource-servers").json(&body)).await.expect_ok(201);
        tab.open(&agent.address(&[("resource", api), ("scope", "")])).await;
        if !is_open {
            tab.leave("allow").await;
            tab.expect_error("invalid_target");
        }
    }
    tab.0.expect_text("Unverified application.");
    assert!(!tab.page().text.contains("cdn.example"));
    tab.decide("allow").await;
    assert_eq!(agent.redeem(&tab).await.get("scope"), "tools");
}

#[tokio::test]
async fn a_self_registered_client_learns_no_membership_before_consent() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let mut tab = Tab::signed_in(&node, &alice).await;
    alice.session.creates_organization("Acme").await;
    node.register("bob").await.session.creates_organization("Globex").await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let id = register(&node, json!({ "redirect_uris": [BACK] })).await.member("client_id").into();
    let agent = Application { api: node.api.clone(), id, secret: String::new() };
    let mut ask = async |organization: &str, decision: &str| {
        tab.open(&agent.address(&[("organization", organization)])).await;
        tab.expect_consent();
        tab.decide(decision).await;
        tab.answer()
    };
    let of_member = ask("acme", "deny").await;
    for organization in ["globex", "unknown"] {
        assert_eq!(ask(organization, "deny").await, of_member);
        assert_eq!(ask(organization, "allow").await["error"], "access_denied");
    }
    assert!(ask("acme", "allow").await.contains_key("code"));
}

#[tokio::test]
async fn a_consent_ends_with_a_password_reset() {
    let node = Node::start().await;
    let agent = Application::register(&node).await;
    let alice = node.register_verified("alice").await;
    let consents = async |mut tab: Tab| {
        tab.open(&agent.address(&[])).await;
        tab.expect_consent();
        tab.decide("allow").await;
        tab.code();
    };
    consents(Tab::signed_in(&node, &alice).await).await;

    node.api.post("/auth/password/forgot", json!({ "email": alice.email })).await.expect_ok(200);
    let token = node.mail_to(&alice.email).await.token();
    let reset = json!({ "token": token, "newPassword": alice.password });
    node.api.post("/auth/password/reset", reset).await.expect_ok(200);
    consents(Tab::signed_in(&node, &alice).await).await;
}

#[tokio::test]
async fn invalid_metadata_is_rejected_with_the_member_to_correct() {
    let node = Node::start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    for (member, value, error) in [
        ("redirect_uris", json!([]), "invalid_redirect_uri"),
        ("redirect_uris", json!(["javascript:alert(1)"]), "invalid_redirect_uri"),
        ("redirect_uris", json!(["http://app.example/back"]), "invalid_redirect_uri"),
        ("redirect_uris", json!(BACK), "invalid_redirect_uri"),
        ("grant_types", json!(["client_credentials"]), "invalid_client_metadata"),
        ("response_types", json!(["token"]), "invalid_client_metadata"),
        ("token_endpoint_auth_method", json!("tls_client_auth"), "invalid_client_metadata"),
        ("jwks_uri", json!("https://10.0.0.1/keys"), "invalid_client_metadata"),
        ("id_token_signed_response_alg", json!("HS256"), "invalid_client_metadata"),
        ("client_name", json!("x".repeat(5000)), "invalid_client_metadata"),
    ] {
        let mut metadata = json!({ "redirect_uris": [BACK] });
        metadata[member] = value;
        let rejected = register(&node, metadata).await;
        assert_eq!(
            (rejected.status, &rejected.body["error"]),
            (400, &json!(error)),
            "{}",
            rejected.text
        );
        assert!(rejected.text.contains(member), "{}", rejected.text);
    }
    assert_eq!(register(&node, json!([])).await.body["error"], "invalid_client_metadata");
    let public =
        json!({ "redirect_uris": ["cursor://editor/cb"], "token_endpoint_auth_method": "none" });
    let public = register(&node, public).await;
    assert_eq!((public.status, public.body.get("client_secret")), (201, None));
}

/// Publishes a metadata document at each path. The path names its fault.
async fn documents(fetches: Arc<AtomicUsize>) -> Server {
    Server::start(move |base, request| {
        fetches.fetch_add(1, Ordering::Relaxed);
        let path = request.line.trim_start_matches("GET ");
        let grants = ["authorization_code", "urn:ietf:params:oauth:grant-type:jwt-bearer"];
        let mut document = json!({
            "client_id": format!("{base}{path}"), "client_name": "Agent", "redirect_uris": [BACK], "grant_types": grants,
        });
        match path {
            "/missing" => return (404, document),
            "/moved" => return (302, document),
            "/foreign" => document["client_id"] = json!(format!("{base}/client")),
            "/secret" => document["token_endpoint_auth_method"] = json!("client_secret_post"),
            "/large" => document["padding"] = json!("x".repeat(16 * 1024)),
            "/text" => document = json!("<html>"),
            _ => {}
        }
        (200, document)
    })
    .await
}

#[tokio::test]
async fn a_client_is_described_by_the_document_at_its_id() {
    let fetches = Arc::new(AtomicUsize::new(0));
    let server = documents(fetches.clone()).await;
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let at = |path: &str| Application {
        api: node.api.clone(),
        id: format!("{}{path}", server.base),
        secret: String::new(),
    };
    let agent = at("/client");
    let mut tab = signed_in(&node).await;
    tab.open(&agent.address(&[])).await;
    tab.expect_problem("invalid_client");
    node.configure(json!({ "openidProvider": { "clientMetadataDocuments": true } })).await;

    tab.open(&agent.address(&[("prompt", "none")])).await;
    tab.leave("deny").await;
    tab.open(&agent.address(&[])).await;
    for text in ["Authorize Agent", "Unverified application.", ">127.0.0.1<"] {
        tab.0.expect_text(text);
    }
    tab.decide("allow").await;
    assert_eq!(agent.redeem(&tab).await.claim("aud"), agent.id);
    agent.tokens(&mut tab, &[]).await;
    tab.open(&agent.address(&[("redirect_uri", "https://evil.example")])).await;
    tab.expect_problem("not registered");
    for path in ["", "/", "/x/../client", "/client#x"] {
        tab.open(&at(path).address(&[])).await;
        tab.expect_problem("invalid_client");
    }
    assert_eq!(fetches.swap(0, Ordering::Relaxed), 1);

    let faults = ["/missing", "/moved", "/foreign", "/secret", "/large", "/text"];
    for path in faults.iter().chain(&faults) {
        tab.open(&at(path).address(&[])).await;
        tab.expect_problem("The metadata document of the client is invalid.");
    }
    assert_eq!(fetches.load(Ordering::Relaxed), 2 * faults.len(), "a failure is not cached");
}

#[tokio::test]
async fn a_document_is_not_fetched_from_a_private_address() {
    let fetches = Arc::new(AtomicUsize::new(0));
    let server = documents(fetches.clone()).await;
    let node = Node::start().await;
    node.configure(json!({ "openidProvider": { "clientMetadataDocuments": true } })).await;
    let mut tab = Tab::new(&node).await;
    for base in [server.base.clone(), server.base.replace("http://127.0.0.1", "https://localhost")]
    {
        let agent = Application {
            api: node.api.clone(),
            id: format!("{base}/client"),
            secret: String::new(),
        };
        tab.open(&agent.address(&[])).await;
        tab.expect_problem("invalid_client");
    }
    assert_eq!(fetches.load(Ordering::Relaxed), 0);
}

#[tokio::test]
async fn a_self_registered_client_cannot_lead_to_this_server() {
    let node = Node::with("http.admin_url", "https://admin.example.com").start().await;
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    let own = "http://localhost:3000/ui/sign-in";
    for uri in [own, "http://127.0.0.1:3000/", "https://ADMIN.example.com:443/console/"] {
        let rejected = register(&node, json!({ "redirect_uris": [BACK, uri] })).await;
        assert_eq!(rejected.body["error"], "invalid_redirect_uri", "{uri}");
        let metadata = json!({ "redirect_uris": [BACK], "post_logout_redirect_uris": [uri] });
        assert_eq!(register(&node, metadata).await.body["error"], "invalid_client_metadata");
    }

    let other_port = "http://localhost:4711/ui/sign-in";
    let metadata =
        json!({ "redirect_uris": [other_port], "post_logout_redirect_uris": [other_port] });
    let registered = register(&node, metadata).await;
    let id = registered.body["client_id"].as_str().expect("an id").to_owned();
    let agent = Application { api: node.api.clone(), id, secret: String::new() };
    let mut tab = Tab::new(&node).await;
    tab.open(&agent.address(&[("redirect_uri", own), ("response_mode", "form_post")])).await;
    tab.expect_problem("not registered");
    for (uri, is_offered) in [(own, false), (other_port, true)] {
        let query = super::encode(&[("client_id", &agent.id), ("post_logout_redirect_uri", uri)]);
        tab.open(&format!("{OAUTH}/logout?{query}")).await;
        assert_eq!((tab.page().status, tab.has_form("/ui/leave")), (200, is_offered));
    }
}
