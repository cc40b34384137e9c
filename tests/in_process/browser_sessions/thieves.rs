//! Thieves of cookies and tokens, and strangers who guess passwords.

use janua_tests::visitor::FORM_TOKEN;
use std::time::Duration;

use janua_tests::wait;

use super::*;

async fn log_in(server: &TestServer, password: &str, device_token: &Value) -> TestResponse {
    let body = json!({ "email": ALICE, "password": password, "deviceToken": device_token });
    server.post("/auth/login", body).await
}

async fn with_key(server: &TestServer, request: Builder, body: &str) -> TestResponse {
    send(&server.app, request.header("x-api-key", &server.secret), body).await
}

async fn limited_server() -> TestServer {
    TestServer::with(|settings| settings.rates.api = "3/h".parse().unwrap()).await
}

#[tokio::test]
async fn a_stranger_who_locks_an_account_does_not_lock_out_its_devices() {
    let server = server(&Machine::default()).await;
    let login = server.log_in(ALICE).await;
    let (mut browser, application, _) = with_two_applications(&server).await;
    assert!(application.get("deviceToken").is_none());
    browser.post("/ui/account", "action=sign-out").await;
    for _ in 0..5 {
        assert_eq!(log_in(&server, "wrong", &json!("forged")).await.status, 401);
    }
    assert_eq!(log_in(&server, PASSWORD, &login["deviceToken"]).await.status, 200);
    assert_eq!(browser.sign_in(ALICE).await.status, 200);
    assert_eq!(Browser::new(&server).sign_in(ALICE).await.status, 423);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_password_counts_although_its_client_disconnects() {
    let server = TestServer::new().await;
    let hash = "$2b$10$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";
    let import = Request::post("/users/import").header("content-type", "application/x-ndjson");
    with_key(&server, import, &json!({ "email": ALICE, "passwordHash": hash }).to_string()).await;
    wait::until("the account is locked", async || {
        // The client leaves before the hash is complete. Only a lock has a quicker response.
        let guess = log_in(&server, "wrong", &Value::Null);
        let response = tokio::time::timeout(Duration::from_millis(20), guess).await.ok()?;
        (response.status == 423).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_copied_cookie_ends_with_the_other_sessions() {
    let server = server(&Machine::default()).await;
    let change = format!("currentPassword={PASSWORD}&password=Eight-loud-rivers-93!");
    for (path, fields) in [("/ui/account", "action=end-others"), ("/ui/password", &change)] {
        let (mut browser, ..) = with_two_applications(&server).await;
        let mut copy = browser.clone();
        assert_eq!(browser.post(path, fields).await.status, 303);
        assert_eq!(copy.status("/ui/account").await, 401, "{path}");
        assert!(browser.text("/ui/account").await.contains("end-others"), "{path}");
    }
}

#[tokio::test]
async fn an_access_token_ends_the_cookie_and_receives_none() {
    let server = server(&Machine::default()).await;
    let (mut browser, first, _) = with_two_applications(&server).await;
    let form = bearing(Request::post("/ui/account"), &token(&first));
    let form = form.header("content-type", "application/x-www-form-urlencoded");
    let response = Browser::new(&server)
        .send(form, &format!("formToken={FORM_TOKEN}&action=end-others"))
        .await;
    assert_eq!((response.status, response.header("set-cookie")), (303, ""));
    assert_eq!((me(&server, &first).await, browser.status("/ui/account").await), (200, 401));
}

#[tokio::test]
async fn a_copied_cookie_cannot_use_up_the_logout() {
    for action in ["sign-out", "end-others"] {
        let server = limited_server().await;
        server.register(ALICE).await;
        let mut browser = Browser::new(&server);
        browser.post("/ui/sign-in", &format!("email={ALICE}&password={PASSWORD}")).await;
        let mut copy = browser.clone();
        for status in [200, 200, 200, 429] {
            assert_eq!(copy.status("/ui/account").await, status);
        }
        assert_eq!(copy.post("/ui/account", "action=accept").await.status, 429);
        assert!(browser.text("/ui/account").await.contains(&format!("value=\"{action}\"")));
        assert_eq!(browser.post("/ui/account", &format!("action={action}")).await.status, 303);
        assert_eq!(copy.status("/ui/account").await, 401);
    }
}

#[tokio::test]
async fn the_rate_limit_rejects_only_revocations_that_fail() {
    let server = limited_server().await;
    let login = server.register(ALICE).await;
    let other = server.log_in(ALICE).await;
    let delete = |path: &str| send(&server.app, bearing(Request::delete(path), &token(&login)), "");
    let path = format!("/sessions/{}", claims(&other)["sid"].as_str().unwrap());
    while me(&server, &login).await == 200 {}
    assert_eq!((delete(&path).await.status, delete(&path).await.status), (200, 429));
    server.log_in(ALICE).await;
    for count in [1, 0] {
        assert_eq!(delete("/sessions").await.json()["data"]["revokedCount"], count);
    }
    for status in [401, 401, 401, 429] {
        assert_eq!(server.post("/auth/logout", refresh_token(&other)).await.status, status);
    }
    assert_eq!(server.post("/auth/logout", refresh_token(&login)).await.status, 200);
}

#[tokio::test]
async fn a_switch_of_the_organization_does_not_renew_an_access_token() {
    let machine = Machine::default();
    let server = server(&machine).await;
    let stolen = token(&server.log_in(ALICE).await);
    let create = bearing(Request::post("/organizations"), &stolen);
    let created = server.send(create, &json!({ "name": "Acme" })).await.json();
    let path = format!("/organizations/{}/switch", created["data"]["id"].as_str().unwrap());
    machine.pass(50 * 60_000);
    let switched = server.send(bearing(Request::post(path), &stolen), &json!({})).await.json();
    let next = switched["data"]["accessToken"].as_str().unwrap();
    assert_eq!(server.get("/users/me", next).await.status, 200);
    machine.pass(11 * 60_000);
    assert_eq!(server.get("/users/me", next).await.status, 401);
}
