//! Tests that responses do not reveal which tenants exist and which addresses have accounts.

use http::Request;
use http::request::Builder;
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing};

const ACME: &str = "https://acme.example";

async fn configure(server: &TestServer, tenant: &str, settings: Value) {
    let request = bearing(Request::patch(format!("/admin/tenants/{tenant}")), &server.operator);
    let answer = server.send(request, &json!({ "settings": settings })).await;
    assert_eq!(answer.status, 200, "{answer:?}");
}

/// Creates a second tenant with its own branding and one user. Returns the tenant number as secrets
/// contain it.
async fn create_acme(server: &TestServer) -> String {
    let request = bearing(Request::post("/admin/tenants"), &server.operator);
    let created = server.send(request, &json!({ "id": "acme", "slug": "acme" })).await;
    assert_eq!(created.status, 201, "{created:?}");
    let settings = json!({ "mail": { "brand": "Acme" }, "allowedOrigins": [ACME] });
    configure(server, "acme", settings).await;
    let request = Request::post("/auth/register").header("x-tenant-id", "acme");
    let body = json!({ "email": "user@example.com", "password": PASSWORD });
    let registered = server.send(request, &body).await.json();
    let token = registered["data"]["session"]["refreshToken"].as_str().unwrap().to_owned();
    token.split('_').nth(1).unwrap().to_owned()
}

/// Returns every request that names its tenant only by a secret, with an invalid secret of this
/// tenant.
fn invented(number: &str) -> Vec<(Builder, Value)> {
    let secret = |prefix: &str| format!("{prefix}_{number}_{}", "x".repeat(43));
    let post = |path: &str, body: Value| (Request::post(path), body);
    let get = |address: String| {
        let request = Request::get(address).header("cookie", "janua-form=a-browser");
        (request.header("accept", "text/html"), Value::Null)
    };
    let link = secret("ml");
    let state = secret("state");
    let code = secret("code");
    let elsewhere = "https://elsewhere.example";
    vec![
        post("/auth/refresh", json!({ "refreshToken": secret("rt") })),
        post("/auth/logout", json!({ "refreshToken": secret("rt") })),
        post("/auth/oauth/exchange", json!({ "code": code })),
        post("/auth/oauth/unknown/callback", json!({ "code": "code", "state": state })),
        post("/auth/password/reset", json!({ "token": secret("rst"), "newPassword": "short" })),
        post("/auth/verify-email", json!({ "token": secret("evt") })),
        post("/auth/login/mfa/disown", json!({ "tempToken": secret("tmp") })),
        post("/auth/magic-link/verify", json!({ "token": link, "redirectUri": elsewhere })),
        post("/auth/passkeys/authenticate/begin", json!({ "tempToken": secret("tmp") })),
        post(
            "/auth/login/mfa",
            json!({ "tempToken": secret("tmp"), "method": "totp", "code": "123456" }),
        ),
        get(format!("/auth/magic-link/verify?token={link}&redirect_uri={elsewhere}")),
        get(format!("/auth/oauth/unknown/callback?state={state}&code=code")),
        get(format!("/ui/reset?token={}", secret("rst"))),
        get(format!("/ui/verify?token={}", secret("evt"))),
        get(format!("/ui/magic-link?token={link}")),
    ]
}

/// Returns a response without the parts that differ between requests.
fn observable(answer: &TestResponse, number: &str) -> (u16, String, Vec<(String, String)>) {
    let changing = ["x-request-id", "x-ratelimit-remaining", "x-ratelimit-reset"];
    let headers = answer.headers.iter().filter(|(name, _)| !changing.contains(&name.as_str()));
    let headers = headers.map(|(name, value)| (name.to_string(), format!("{value:?}")));
    let body = String::from_utf8_lossy(&answer.body).replace(&format!("_{number}_"), "_");
    (answer.status, body, headers.collect())
}

async fn asks_with_invented_secrets(server: &TestServer) {
    let number = create_acme(server).await;
    for ((known, body), (unknown, other)) in invented(&number).into_iter().zip(invented("zz")) {
        let path = known.uri_ref().unwrap().to_string();
        let known = server.send(known.header("origin", ACME), &body).await;
        let unknown = server.send(unknown.header("origin", ACME), &other).await;
        assert_eq!(observable(&known, &number), observable(&unknown, "zz"), "{path}");
        assert!(!String::from_utf8_lossy(&known.body).contains("Acme"), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invented_secret_does_not_reveal_if_its_tenant_exists() {
    asks_with_invented_secrets(&TestServer::new().await).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invented_secret_reveals_no_tenant_without_a_default_tenant() {
    asks_with_invented_secrets(&TestServer::with(|settings| settings.default_tenant = None).await)
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invented_api_key_does_not_select_the_cors_rules_of_a_tenant() {
    let server = TestServer::with(|settings| settings.default_tenant = None).await;
    let key = format!("jpk_{}_{}", create_acme(&server).await, "x".repeat(43));
    let request = Request::get("/auth/oauth/providers").header("x-api-key", key);
    let refused = send(&server.app, request.header("origin", ACME), "").await;
    refused.expect_error(401, "invalid_token");
    assert_eq!(refused.header("access-control-allow-origin"), "");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_mailed_link_opens_the_page_of_its_tenant() {
    let server = TestServer::new().await;
    create_acme(&server).await;
    let request = Request::post("/auth/password/forgot").header("x-tenant-id", "acme");
    assert_eq!(server.send(request, &json!({ "email": "user@example.com" })).await.status, 200);
    let mails = server.get("/admin/outbox?tenantId=acme", &server.operator).await.json();
    let link = mails["data"]["mails"][0]["links"][0].as_str().unwrap().to_owned();
    let (_, path) = link.split_once("/ui/").unwrap();
    let (token, _) = path.split_once('&').unwrap();
    let broken = path.replace("rst_", "rst_1_");
    // The token alone identifies the tenant. So does the tenant's name if the token is unknown.
    for path in [path, token, &broken] {
        let page = send(&server.app, Request::get(format!("/ui/{path}")), "").await;
        assert!(String::from_utf8_lossy(&page.body).contains("Acme"), "{path}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_hidden_registration_does_not_reveal_an_existing_account() {
    let server = TestServer::new().await;
    server.register("known@example.com").await;
    configure(&server, "default", json!({ "hideExistingAccounts": true })).await;
    let chosen = "Nine-purple-clouds-47!";
    let mut observed = Vec::new();
    for email in ["known@example.com", "other@example.com"] {
        let body = json!({ "email": email, "password": chosen });
        let registered = server.post("/auth/register", body.clone()).await;
        assert_eq!(registered.status, 201, "{registered:?}");
        let message = registered.json()["message"].clone();
        assert!(message.is_string(), "it says how to go on");
        // Six logins: five wrong passwords lock the account.
        let mut answers = vec![message];
        for _ in 0..6 {
            let answer = server.post("/auth/login", body.clone()).await;
            answers.push(json!([answer.status, answer.json()["error"]["code"]]));
        }
        observed.push(answers);
    }
    assert_eq!(observed[0], observed[1]);
    assert_eq!(observed[0][1], json!([401, "invalid_credentials"]));
    assert_eq!(observed[0][6], json!([423, "account_locked"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_mail_of_a_hidden_registration_allows_a_login() {
    let server = TestServer::new().await;
    configure(&server, "default", json!({ "hideExistingAccounts": true })).await;
    let body = json!({ "email": "user@example.com", "password": PASSWORD });
    assert_eq!(server.post("/auth/register", body.clone()).await.status, 201);
    server.post("/auth/login", body.clone()).await.expect_error(401, "invalid_credentials");
    let forgot = json!({ "email": "user@example.com" });
    assert_eq!(server.post("/auth/password/forgot", forgot).await.status, 200);
    let mails = server.get("/admin/outbox", &server.operator).await.json();
    let link = mails["data"]["mails"][0]["links"][0].as_str().unwrap().to_owned();
    let token = link.split(['=', '&']).nth(1).unwrap();
    let reset = json!({ "token": token, "newPassword": PASSWORD });
    assert_eq!(server.post("/auth/password/reset", reset).await.status, 200);
    server.log_in("user@example.com").await;
}
