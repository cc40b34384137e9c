//! Access tokens at the guards of an application that embeds a node.

use axum::Router;
use axum::routing::get;
use janua::api::{Method, json};
use janua::{Guard, Session, SessionError, TestUser};
use janua_tests::Response;
use janua_tests::visitor::form_token;

use super::CLIENT;
use super::product::{FORM, JSON, Product, outcome, send, text};

const INVALID: &str = "invalid_token";

/// Registers an application with an SDK, and signs a user in to it. Returns its client ID and the access token.
async fn enter_application(product: &Product, user: &TestUser, name: &str) -> (String, String) {
    let origin = format!("https://{name}.example");
    let client = json!({ "name": name, "sdk": { "origin": origin } });
    let client = product.call(Method::POST, "/clients", client).await;
    let cookie = product.cookie("default", &user.email, &user.password).await;
    let cookies = format!("{cookie}; janua-form=f");
    let path = format!("/id/ui/continue?redirect_uri={origin}/auth/callback");
    let page = product
        .post(&path, &[FORM, ("cookie", &cookies)], &format!("formToken={}", form_token(&cookies)))
        .await;
    let code = json!({ "code": page.header("refresh").split_once("code=").unwrap().1 });
    let login = product.post("/id/auth/oauth/exchange", &[JSON], &code.to_string()).await;
    (text(&client["id"]), login.text_of("session.accessToken"))
}

/// Returns the token of a login through the API, which has no `client_id`.
async fn log_in(product: &Product, user: &TestUser) -> String {
    let login = json!({ "email": user.email, "password": user.password });
    product.post("/id/auth/login", &[JSON], &login.to_string()).await.text_of("session.accessToken")
}

/// Sends a token to a route behind guards, the outermost of which comes last.
async fn present(token: &str, guards: &[&Guard]) -> Response {
    let route = Router::new().route("/", get(async |_: Session| "admitted"));
    let app = guards.iter().fold(route, |app, guard| app.layer(Guard::clone(guard)));
    send(&app, Method::GET, "/", &[("authorization", &format!("Bearer {token}"))]).await
}

#[tokio::test]
async fn a_token_passes_only_with_the_option_for_its_application() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let (mobile, of_mobile) = enter_application(&product, &ada, "mobile").await;
    let (_, of_forum) = enter_application(&product, &ada, "forum").await;
    let without_client = log_in(&product, &ada).await;
    let closed = product.janua.require_login();
    let for_mobile = closed.clone().accept_clients([mobile]);
    let for_logins = closed.clone().allow_tokens_without_client();
    for (token, guard, expected) in [
        (&of_mobile, &for_mobile, "admitted"),
        (&of_mobile, &closed, INVALID),
        (&of_mobile, &for_logins, INVALID),
        (&of_forum, &for_mobile, INVALID),
        (&without_client, &for_logins, "admitted"),
        (&without_client, &closed, INVALID),
        (&without_client, &for_mobile, INVALID),
    ] {
        assert_eq!(outcome(&present(token, &[guard]).await), expected);
    }
    assert!(present(&of_forum, &[&for_mobile]).await.text.contains("accept_clients"));
    assert!(
        present(&without_client, &[&closed]).await.text.contains("allow_tokens_without_client")
    );
    let sessions = product.janua.sessions();
    assert_eq!(sessions.check_token(&of_forum, CLIENT).await, Err(SessionError::OtherClient));
    assert_eq!(sessions.check_token(&without_client, CLIENT).await, Err(SessionError::NoClient));

    // Each of several guards applies its own options.
    let open = product.janua.allow_anonymous();
    assert_eq!(outcome(&present(&of_mobile, &[&closed, &for_mobile]).await), INVALID);
    assert_eq!(outcome(&present(&of_mobile, &[&for_mobile, &closed]).await), INVALID);
    assert_eq!(outcome(&present(&of_mobile, &[&for_mobile, &open]).await), "admitted");
}

#[tokio::test]
async fn no_token_of_the_openid_provider_passes() {
    const BACK: &str = "https://notes.example/back";
    let product = Product::start().await;
    let ada = product.user("ada").await;
    // With this type, the header of the access token is that of a session's token.
    let client = json!({ "name": "Notes", "redirectUris": [BACK], "firstParty": true, "accessTokenType": "JWT" });
    let client = product.call(Method::POST, "/clients", client).await;
    let id = text(&client["id"]);
    let cookie = product.cookie("default", &ada.email, &ada.password).await;
    let request = format!("client_id={id}&response_type=code&redirect_uri={BACK}&scope=openid");
    let path = format!("/id/tenants/default/oauth/authorize?{request}");
    let page = product.send(Method::GET, &path, &[("cookie", &cookie)]).await;
    let (_, code) = page.header("location").split_once('?').unwrap();
    let secret = text(&client["secret"]);
    let grant = format!(
        "client_id={id}&client_secret={secret}&grant_type=authorization_code&redirect_uri={BACK}&{code}"
    );
    let tokens = product.post("/id/tenants/default/oauth/token", &[FORM], &grant).await.body;
    let guard = product.janua.require_login().accept_clients([id]).allow_tokens_without_client();
    for kind in ["access_token", "id_token"] {
        assert_eq!(outcome(&present(&text(&tokens[kind]), &[&guard]).await), INVALID, "{kind}");
    }
    assert_eq!(outcome(&present(&log_in(&product, &ada).await, &[&guard]).await), "admitted");
}

#[tokio::test]
async fn a_token_acts_in_the_organization_that_it_names_until_the_removal() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let acme = product.organization("Acme", &ada, "admin").await;
    let ada = product.user("ada").await;
    let rival = product.organization("Rival", &ada, "admin").await;
    ada.client().organizations().switch(&rival).await.unwrap();
    assert_eq!(outcome(&product.get(&ada, "/statement").await), "Acme");
    product.backend.members(&acme).remove(&ada.id).await.unwrap();
    let refused = product.get(&ada, "/statement").await.expect_http(403);
    assert_eq!(refused.header("www-authenticate"), r#"Bearer error="insufficient_scope""#);
}

#[tokio::test]
async fn an_invalid_token_neither_falls_back_to_the_cookie_nor_leads_to_the_login() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let cookie = product.cookie("default", &ada.email, &ada.password).await;
    let open = async |authorization: &str| {
        let headers =
            [("cookie", &*cookie), ("authorization", authorization), ("accept", "text/html")];
        product.send(Method::GET, "/profile", &headers).await
    };
    for line in
        ["Bearer wrong", "bearer wrong", "Bearer ", "Bearer", "Bearer\twrong", "Bearer jak_1"]
    {
        let refused = open(line).await.expect_http(401);
        assert_eq!(refused.header("www-authenticate"), r#"Bearer error="invalid_token""#, "{line}");
    }
    assert_eq!(outcome(&open("Basic YTpi").await), "none");
    let anonymous = product.send(Method::GET, "/profile", &[]).await.expect_http(401);
    assert_eq!(anonymous.header("www-authenticate"), "Bearer");
}

#[tokio::test]
async fn no_shared_cache_stores_the_response_to_a_token() {
    let product = Product::start().await;
    let ada = product.user("ada").await;
    let response = product.get(&ada, "/open").await.expect_http(200);
    assert_eq!(response.header("cache-control"), "private, no-store");
    assert!(!response.headers.contains_key("cdn-cache-control"));
}
