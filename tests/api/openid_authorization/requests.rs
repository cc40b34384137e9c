//! Parameters of an authorization request, and the forms of its response.

use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

use super::{Application, BACK, ISSUER, OAUTH, Tab, scene};

#[tokio::test]
async fn a_request_without_a_trusted_redirect_uri_shows_an_error_page() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    for wrong in
        ["https://evil.example/back", "https://app.example/back/", "https://app.example/back?a=1"]
    {
        tab.open(&notes.address(&[("redirect_uri", wrong)])).await;
        for text in [wrong, "Notes", &notes.id] {
            tab.expect_problem(text);
        }
    }
    tab.open(&notes.address(&[("redirect_uri", "")])).await;
    tab.expect_problem("Send redirect_uri");
    tab.open(&format!("{}&redirect_uri={BACK}", notes.address(&[]))).await;
    tab.expect_problem("Send redirect_uri");
    tab.open(&notes.address(&[("client_id", "")])).await;
    tab.expect_problem("Send client_id");
    tab.open(&notes.address(&[("client_id", "<script>"), ("ui_locales", "es")])).await;
    tab.expect_problem("Esta solicitud no es válida");
    assert!(!tab.page().text.contains("<script>"));

    let disable = node.server(Method::PATCH, &format!("/clients/{}", notes.id));
    answer(disable.json(&json!({ "enabled": false }))).await.expect_ok(200);
    tab.open(&notes.address(&[])).await;
    tab.expect_problem("invalid_client");
    tab.open(&notes.address(&[]).replace("/default/", "/ten_unknown/")).await;
    assert_eq!(tab.page().status, 404);
}

#[tokio::test]
async fn every_other_error_returns_to_the_client() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    let long = "x".repeat(2049);
    for (name, value, error) in [
        ("response_type", "", "invalid_request"),
        ("response_type", "token", "unsupported_response_type"),
        ("response_type", "code id_token", "unsupported_response_type"),
        ("response_mode", "web_message", "invalid_request"),
        ("nonce", &long[..513], "invalid_request"),
        ("code_challenge_method", "plain", "invalid_request"),
        ("code_challenge_method", "", "invalid_request"),
        ("code_challenge", "short", "invalid_request"),
        ("scope", "unknown", "invalid_scope"),
        ("resource", "https://api.example", "invalid_target"),
        ("prompt", "none login", "invalid_request"),
        ("prompt", "always", "invalid_request"),
        ("max_age", "-1", "invalid_request"),
        ("id_token_hint", "a.b.c", "invalid_request"),
        ("request", "a.b.c", "request_not_supported"),
        ("request_uri", "https://app.example/request", "request_uri_not_supported"),
    ] {
        tab.open(&notes.address(&[(name, value)])).await;
        tab.expect_error(error);
    }
    for repeated in ["scope=email", "unknown=1&unknown=2", "%22%C3%A9=1&%22%C3%A9=1"] {
        tab.open(&format!("{}&{repeated}", notes.address(&[]))).await;
        tab.expect_error("invalid_request");
    }
    tab.open(&notes.address(&[("state", &long)])).await;
    assert_eq!(tab.answer()["error"], "invalid_request");
    assert_eq!(tab.answer().get("state"), None);

    let without_pkce = [("code_challenge", ""), ("code_challenge_method", "")];
    tab.open(&notes.address(&without_pkce)).await;
    tab.code();
    for (settings, error) in [
        (json!({ "requirePkce": true }), "invalid_request"),
        (json!({ "authMethod": "none" }), "invalid_request"),
        (json!({ "grantTypes": ["client_credentials"] }), "unauthorized_client"),
    ] {
        tab.open(&Application::create(&node, settings).await.address(&without_pkce)).await;
        tab.expect_error(error);
    }
}

#[tokio::test]
async fn a_request_that_needs_no_page_is_answered_with_one_redirect() {
    let (_node, notes, alice, mut tab) = scene(json!({})).await;
    let ignored = "&display=popup&claims=%7B%7D&unknown=1&unknown=&client_id=&redirect_uri=&max_age=&lang=es&tenant=other";
    let address =
        notes.address(&[("scope", "email  unknown openid email"), ("nonce", "n")]) + ignored;
    let request = tab.0.request(Method::GET, &address);
    tab.0.receive(request).await;
    assert_eq!(tab.page().status, 303);
    assert_eq!(tab.answer().into_keys().collect::<Vec<_>>(), ["code", "iss", "state"]);
    let tokens = notes.redeem(&tab).await;
    assert_eq!((tokens.claim("nonce"), tokens.claim("email")), (json!("n"), json!(alice.email)));
    assert_eq!(tokens.get("scope").split(' ').count(), 2);
}

#[tokio::test]
async fn the_longest_state_returns_unchanged_to_every_kind_of_redirect_uri() {
    let registered = [
        "cursor://editor/cb",
        "app.immich:///oauth-callback",
        "http://127.0.0.1/cb",
        "https://app.example/?a=%20b",
    ];
    let (node, notes, alice, _) = scene(json!({ "redirectUris": registered })).await;
    let state = "é &=+%\"<".repeat(227) + "12345";
    let nonce = "n".repeat(512);
    assert_eq!(state.len(), 2048);
    for uri in registered.map(|uri| uri.replace("127.0.0.1", "127.0.0.1:4711")) {
        let mut tab = Tab::new(&node).await;
        tab.open(&notes.address(&[("redirect_uri", &uri), ("state", &state), ("nonce", &nonce)]))
            .await;
        tab.sign_in(&alice).await;
        assert_eq!(tab.page().status, 200, "a form is never followed by a redirect");
        assert!(tab.destination().starts_with(&uri), "{}", tab.destination());
        assert_eq!(tab.answer()["state"], state);
        tab.code();
    }
}

#[tokio::test]
async fn form_post_carries_codes_and_errors() {
    let (_node, notes, _, mut tab) = scene(json!({})).await;
    for (scope, field) in
        [("openid", "name=\"code\""), ("unknown", "name=\"error\" value=\"invalid_scope\"")]
    {
        tab.open(&notes.address(&[
            ("response_mode", "form_post"),
            ("state", "s"),
            ("scope", scope),
        ]))
        .await;
        tab.expect_form(BACK);
        for text in [field, "name=\"state\" value=\"s\"", ISSUER, "data-submit", "<button>"] {
            tab.0.expect_text(text);
        }
        assert!(!tab.page().header("content-security-policy").contains("form-action"));
    }
}

#[tokio::test]
async fn a_form_of_another_site_finds_the_session() {
    let (node, notes, _, mut tab) = scene(json!({})).await;
    let path = format!("{OAUTH}/authorize");
    tab.post_from_elsewhere(&node, &path, notes.query(&[("prompt", "none")])).await;
    assert_eq!(tab.page().status, 303);
    notes.redeem(&tab).await;
    tab.post_from_elsewhere(&node, &path, notes.query(&[("redirect_uri", "https://evil.example")]))
        .await;
    tab.expect_problem("https://evil.example");

    let mut stranger = Tab::new(&node).await;
    stranger.post_from_elsewhere(&node, &path, notes.query(&[("prompt", "none")])).await;
    stranger.expect_error("login_required");
    stranger.post_from_elsewhere(&node, &path, notes.query(&[("prompt", "create")])).await;
    stranger.expect_form("/ui/sign-up");
}

#[tokio::test]
async fn a_pending_request_is_valid_only_unchanged_and_in_its_tenant() {
    let (node, notes, alice, _) = scene(json!({})).await;
    let other =
        node.operator(Method::POST, "/admin/tenants", Some(json!({ "slug": "other" }))).await;
    let mut tab = Tab::new(&node).await;
    tab.open(&notes.address(&[])).await;
    let pending = tab.0.link("/ui/sign-up").replace("/ui/sign-up", super::PAGE);
    let mut second = tab.clone();
    for wrong in [
        pending.replace("pending=", "pending=A"),
        format!("{pending}&tenant={}", other.text_of("id")),
    ] {
        second.open(&wrong).await;
        second.expect_problem("This request has expired");
    }
    let change = node.server(Method::PATCH, &format!("/clients/{}", notes.id));
    answer(change.json(&json!({ "redirectUris": ["https://new.example/"] }))).await.expect_ok(200);
    tab.sign_in(&alice).await;
    tab.expect_problem("no longer registered");
}

#[tokio::test]
async fn a_request_object_selects_only_the_delivery_of_its_rejection() {
    let (_node, notes, _, mut tab) = scene(json!({})).await;
    // {"response_mode":"form_post","redirect_uri":"https://evil.example"}
    let object = "eyJhbGciOiJub25lIn0.eyJyZXNwb25zZV9tb2RlIjoiZm9ybV9wb3N0IiwicmVkaXJlY3RfdXJpIjoiaHR0cHM6Ly9ldmlsLmV4YW1wbGUifQ.";
    tab.open(&notes.address(&[("request", object)])).await;
    tab.0.expect_text("name=\"error\" value=\"request_not_supported\"");
    assert!(tab.has_form(BACK));
}
