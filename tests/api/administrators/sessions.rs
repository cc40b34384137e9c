//! Logins and sessions of administrators, and the cookie as a credential.

use janua_tests::administrators::{COOKIE_NAME, app_on, cookie_of, path_of};
use janua_tests::wait;

use super::*;

#[tokio::test]
async fn the_api_accepts_the_cookie_only_from_the_console() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "operator").await;
    for path in ["/admin/me", "/admin/tenants", "/users"] {
        let request = node.api.request(Method::GET, path);
        let request = request.header("Cookie", format!("{COOKIE_NAME}={}", ada.cookie));
        answer(request).await.expect_error(401, "authentication_required");
        let with = |name, value| answer(ada.request(Method::GET, path).header(name, value));
        with("Sec-Fetch-Site", "same-origin").await.expect_ok(200);
        for (name, value) in [
            ("Sec-Fetch-Site", "same-site"),
            ("Sec-Fetch-Site", "cross-site"),
            ("Origin", "http://localhost:8080"),
        ] {
            with(name, value).await.expect_error(403, "insufficient_permissions");
        }
    }
    assert_eq!(node.api.me(&ada.cookie).await.status, 401, "the cookie is no token");
    let by_token = node.operator(Method::GET, "/admin/me", None).await;
    by_token.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn an_administrator_lists_and_ends_the_own_sessions() {
    let node = Node::start().await;
    let other = Administrator::with_role(&node, "operator").await;
    let mut ada = Administrator::with_role(&node, "viewer").await;
    let first = ada.cookie.clone();
    ada.sign_in().await;
    let listed = ada.get("/admin/me/sessions").await.expect_ok(200);
    let [older, _] = column(&listed, "sessions", "id")[..] else { panic!("{}", listed.text) };
    let path = format!("/admin/me/sessions/{older}");
    other.delete(&path).await.expect_error(404, "resource_not_found");
    ada.delete(&path).await.expect_ok(200);

    let ended = ada.delete("/admin/me/session").await.expect_ok(200);
    assert!(ended.header("set-cookie").contains("Max-Age=0"), "{:?}", ended.headers);
    assert_eq!(ada.me().await.status, 401);
    ada.cookie = first;
    assert_eq!(ada.me().await.status, 401);
}

#[tokio::test]
async fn requests_keep_a_session_alive_but_polling_does_not() {
    let node = Node::with("console.idle_timeout", "3s").start().await;
    let working = Administrator::with_role(&node, "viewer").await;
    let watching = Administrator::with_role(&node, "viewer").await;
    wait::until("the idle session has ended", async || {
        working.get("/users").await.expect_ok(200);
        let poll = watching.request(Method::GET, "/users").header("X-Janua-Poll", "1");
        (answer(poll).await.status == 401).then_some(())
    })
    .await;
    working.me().await.expect_ok(200);
    assert_eq!(watching.me().await.status, 401);
}

#[tokio::test]
async fn an_active_session_ends_with_its_lifetime() {
    let node = Node::with("console.session_ttl", "2s").start().await;
    let ada = Administrator::with_role(&node, "viewer").await;
    wait::until("it has ended", async || (ada.me().await.status == 401).then_some(())).await;
}

#[tokio::test]
async fn wrong_passwords_lock_the_account() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "viewer").await;
    let mut visitor = Visitor::open(&node, "/console/sign-in").await;
    for password in ["wrong"; 10].into_iter().chain([PASSWORD]) {
        let fields = [("email", ada.email.as_str()), ("password", password)];
        visitor.submit("/console/sign-in", &fields).await;
        assert!(visitor.page.status >= 400, "{}", visitor.page.text);
    }
}

#[tokio::test]
async fn a_form_of_another_browser_is_rejected() {
    let node = Node::start().await;
    let ada = Administrator::with_role(&node, "viewer").await;
    let mut visitor = Visitor::open(&node, "/console/sign-in").await;
    visitor.forget();
    let fields = [("email", ada.email.as_str()), ("password", PASSWORD)];
    visitor.submit("/console/sign-in", &fields).await;
    assert_eq!(visitor.page.status, 403, "{}", visitor.page.text);
}

#[tokio::test]
async fn with_an_admin_listener_console_and_cookie_work_only_there() {
    let setup = Node::with("http.admin_listen", "127.0.0.1:0");
    let node = setup.with("http.admin_url", "http://admin.example.com").start().await;
    let listening = node.output().event("listening").expect("an event");
    let inner = node.api.at(listening["adminAddress"].as_str().expect("an address"));
    let link = printed_link(&node).expect("a link");
    assert!(link.starts_with("http://admin.example.com/console/"), "{link}");
    let mut ada = Administrator::redeem(&inner, &link, "ada@example.com").await;
    ada.get("/users").await.expect_ok(200);
    inner.get("/console/").await.expect_http(200);

    ada.switch_to(&node.api);
    ada.get("/users").await.expect_error(401, "invalid_token");
    for path in ["/admin/me", "/console/", "/console/sign-in"] {
        ada.get(path).await.expect_http(404);
    }
}

#[tokio::test]
async fn a_stranger_cannot_lock_an_administrator_out_of_the_browser_of_the_setup() {
    let node = Node::start().await;
    let email = "ada@example.com";
    let body = json!({ "email": email, "grants": [{ "role": "operator" }] });
    let invited = node.operator(Method::POST, ADMINISTRATORS, Some(body)).await.expect_ok(201);
    let mut owner = Visitor::open(&node, path_of(&invited.text_of("link.url"))).await;
    let fields = [("name", "Ada"), ("email", email), ("password", PASSWORD)];
    owner.submit("/console/setup", &fields).await;
    let mut app = app_on(&owner);
    owner.submit("/console/setup-code", &[("code", &app.code().await)]).await;
    let mut stranger = Visitor::open(&node, "/console/sign-in").await;
    for _ in 0..6 {
        stranger.submit("/console/sign-in", &[("email", email), ("password", "wrong")]).await;
    }
    assert_eq!(stranger.page.status, 423);
    let former = cookie_of(&owner);
    owner.go_to("/console/sign-in").await;
    owner.submit("/console/sign-in", &fields[1..]).await;
    owner.submit("/console/sign-in-code", &[("code", &app.code().await)]).await;
    assert_ne!(cookie_of(&owner), former);
}
