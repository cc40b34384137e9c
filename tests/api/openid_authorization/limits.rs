//! Bounds of parameters, and the payers of requests.

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use super::{Application, OAUTH, Tab, logout, scene};

#[tokio::test]
async fn every_parameter_is_bounded_and_no_page_repeats_a_long_one() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    let long = "x".repeat(100_000);
    for (endpoint, name) in [
        ("device_authorization", "scope"),
        ("token", "code_verifier"),
        ("par", "acr_values"),
        ("introspect", "token"),
    ] {
        let rejected = notes.post(endpoint, &[(name, &long)]).await;
        let rejected = rejected.expect_oauth_error(400, "invalid_request");
        assert!(rejected.text.contains(&format!("{name} must have at most")), "{}", rejected.text);
    }
    for name in ["client_id", "redirect_uri"] {
        let form = notes.query(&[(name, &long)]);
        tab.post_from_elsewhere(&node, &format!("{OAUTH}/authorize"), form).await;
        tab.expect_problem("must have at most");
        assert!(tab.page().text.len() < 5000);
    }
    tab.open(&format!("{OAUTH}/device?user_code={long:.10000}")).await;
    assert!(tab.page().text.len() < 5000);
}

#[tokio::test]
async fn images_count_in_no_limit_and_a_session_counts_in_its_own() {
    let node = Node::with("limits.api", "8/hour").start().await;
    let notes = Application::create(&node, json!({})).await;
    let mut tab = Tab::signed_in(&node, &node.register("alice").await).await;
    let pages = [notes.address(&[]), logout::address(&[]), "/ui/account".into()];
    for url in pages.iter().cycle().take(9) {
        for destination in ["image", "script", "empty"] {
            let request = tab.0.request(Method::GET, url).header("Sec-Fetch-Dest", destination);
            assert_eq!(answer(request.header("Sec-Fetch-Site", "cross-site")).await.status, 400);
        }
    }
    let anonymous = |url: &str, destination| {
        answer(node.api.request(Method::GET, url).header("Sec-Fetch-Dest", destination))
    };
    assert_eq!(anonymous(&format!("{OAUTH}/jwks"), "image").await.status, 400);
    assert_eq!(anonymous(&pages[0], "iframe").await.status, 303);
    while anonymous(&pages[0], "document").await.status != 429 {}
    notes.tokens(&mut tab, &[]).await;
}

#[tokio::test]
async fn a_thief_prevents_neither_a_revocation_nor_a_logout() {
    let node = Node::with("limits.api", "8/hour").with("limits.oauth", "4/hour").start().await;
    let notes = Application::create(&node, json!({ "authMethod": "none" })).await;
    let mut tab = Tab::signed_in(&node, &node.register("alice").await).await;
    let first = notes.tokens(&mut tab, &[]).await;
    let second = notes.tokens(&mut tab, &[]).await;
    while notes.is_active(&first).await {}
    for token in [first.get("refresh_token"), second.get("access_token")] {
        for status in [200, 429] {
            assert_eq!(notes.post("revoke", &[("token", token)]).await.status, status);
        }
    }
    for url in [notes.address(&[]), logout::address(&[])].iter().cycle().take(20) {
        tab.open(url).await;
    }
    let saml = answer(tab.0.request(Method::GET, "/tenants/default/saml")).await;
    assert!(saml.header("location").contains("/ui/account"), "{}", saml.text);
    tab.submit("/ui/logout", &[("decision", "allow")]).await;
    assert_eq!((tab.page().status, tab.0.cookie("janua-session")), (200, None));
}

#[tokio::test]
async fn a_registration_brings_no_allowance_and_a_large_push_costs_more() {
    let node = Node::with("limits.oauth", "4/hour").start().await;
    for (bytes, status) in [(2048, 201), (1, 201), (1, 429)] {
        let agent = Application::register(&node).await;
        let request =
            agent.request("par", &agent.query(&[("state", &"s".repeat(bytes)), ("nonce", "")]));
        assert_eq!(answer(request).await.status, status);
    }
    let notes = Application::create(&node, json!({})).await;
    assert_eq!(answer(notes.request("par", &notes.query(&[]))).await.status, 201);
}

#[tokio::test]
async fn silent_documents_use_only_the_share_of_their_sender() {
    let setup = Node::with("outbound.allow_private_addresses", true);
    let node = setup.with("http.trusted_proxies", "127.0.0.0/8").start().await;
    node.configure(json!({ "openidProvider": { "clientMetadataDocuments": true } })).await;
    let ask = |server: &TcpListener, number: usize, sender: &str| {
        let host = server.local_addr().unwrap();
        let url = format!("{OAUTH}/authorize?client_id=http://{host}/{number}");
        node.api.request(Method::GET, &url).header("X-Forwarded-For", sender).send()
    };
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut flood: JoinSet<_> = (0..600).map(|number| ask(&silent, number, "192.0.2.1")).collect();
    assert_eq!(flood.join_next().await.unwrap().unwrap().unwrap().status(), 503);
    let other = TcpListener::bind("127.0.0.1:0").await.unwrap();
    tokio::select! {
        accepted = other.accept() => assert!(accepted.is_ok()),
        response = ask(&other, 0, "192.0.2.2") => panic!("no fetch: {response:?}"),
    }
}

#[tokio::test]
async fn an_exhausted_budget_is_no_denial_by_the_user() {
    let node = Node::with("limits.account_changes", "1/day").start().await;
    let notes = Application::create(&node, json!({})).await;
    let tab = Tab::signed_in(&node, &node.register("alice").await).await;
    let mut status = 303;
    for _ in 0..1000 {
        status = answer(tab.0.request(Method::GET, &notes.address(&[]))).await.status;
        if status != 303 {
            break;
        }
    }
    assert_eq!(status, 429);
}
