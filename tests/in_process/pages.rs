//! Hosted pages, as requests of a browser.

use http::Request;
use http::request::Builder;
use janua_tests::visitor::form_token;
use serde_json::json;

use crate::support::{TestResponse, send};
use crate::test_server::{PASSWORD, TestServer, bearing, token};

/// Submits a form, with the token for the cookies of the request.
async fn submit(server: &TestServer, request: Builder, fields: &str) -> TestResponse {
    let cookies = request.headers_ref().unwrap().get("cookie");
    let token = form_token(cookies.map_or("", |cookies| cookies.to_str().unwrap()));
    let request = request.header("content-type", "application/x-www-form-urlencoded");
    send(&server.app, request, &format!("formToken={token}&{fields}")).await
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_work_below_a_path() {
    let server = TestServer::with(|settings| {
        settings.public_url = "https://example.com/idp".into();
    })
    .await;
    for path in ["/ui/sign-in", "/idp/ui/sign-in"] {
        let page = send(&server.app, Request::get(path), "").await;
        let html = String::from_utf8_lossy(&page.body).into_owned();
        assert_eq!(page.status, 200, "{path}");
        assert!(html.contains("action=\"/idp/ui/sign-in?"), "{html}");
        assert!(!html.contains("=\"/ui/"), "{html}");
        let style = html.split('"').find(|text| text.ends_with(".css")).unwrap();
        assert_eq!(send(&server.app, Request::get(style), "").await.status, 200, "{style}");
    }
    let request = Request::get("/idp/ui/account").header("accept", "text/html");
    let answer = send(&server.app, request, "").await;
    assert_eq!((answer.status, answer.header("location")), (303, "/idp/ui/sign-in"));
    for path in ["/", "/ui", "/ui/", "/idp", "/idp/", "/idp/ui", "/idp/ui/"] {
        let answer = send(&server.app, Request::get(format!("{path}?lang=es")), "").await;
        assert_eq!(answer.header("location"), "/idp/ui/account?lang=es", "{path}");
    }
    let body = json!({ "email": "a@example.com", "password": PASSWORD });
    assert_eq!(server.post("/idp/auth/register", body).await.status, 201);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_of_another_tenant_redirects_to_the_login_page() {
    let server = TestServer::new().await;
    server.register("a@example.com").await;
    let cookie = server.sign_in("a@example.com").await;
    let create = bearing(Request::post("/admin/tenants"), &server.operator);
    let created = server.send(create, &json!({ "name": "Other", "slug": "other" })).await.json();
    let tenant = created["data"]["id"].as_str().unwrap();
    let request = Request::get(format!("/ui/account?tenant={tenant}"));
    let request = request.header("accept", "text/html").header("cookie", cookie);
    let answer = send(&server.app, request, "").await;
    assert_eq!(answer.status, 303, "{answer:?}");
    assert_eq!(answer.header("location"), format!("/ui/sign-in?tenant={tenant}"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_form_that_is_sent_twice_ends_a_session_without_an_error() {
    let server = TestServer::new().await;
    let other = token(&server.register("a@example.com").await);
    let cookies = server.sign_in("a@example.com").await;
    let listed = server.get("/sessions", &other).await.json();
    let sessions = listed["data"]["sessions"].as_array().unwrap();
    let session = sessions.iter().find(|session| session["isCurrent"] == true).unwrap();
    let form = format!("action=end&session={}", session["id"].as_str().unwrap());
    for _ in 0..2 {
        let request = Request::post("/ui/account");
        let answer = submit(&server, request.header("cookie", &cookies), &form).await;
        assert_eq!(answer.header("location"), "/ui/account?done=ended", "{answer:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_login_for_a_native_application_names_it() {
    let server = TestServer::new().await;
    server.register("a@example.com").await;
    let url = "com.example.app:/cb";
    let configure = bearing(Request::patch("/admin/tenants/default"), &server.operator);
    let settings = json!({ "settings": { "redirectUrls": [url] } });
    assert_eq!(server.send(configure, &settings).await.status, 200);
    let request = Request::post(format!("/ui/sign-in?redirect_uri={url}"));
    let fields = format!("email=a@example.com&password={PASSWORD}");
    let page = submit(&server, request.header("cookie", "janua-form=f"), &fields).await;
    assert!(page.header("refresh").starts_with("0;url=com.example.app:/cb?code="), "{page:?}");
    assert!(String::from_utf8_lossy(&page.body).contains("Taking you back to com.example.app."));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_form_of_a_provider_leads_only_to_its_callback() {
    let server = TestServer::new().await;
    let post = async |provider: &str| {
        let request = Request::post(format!("/auth/oauth/{provider}/callback"));
        submit(&server, request, "state=s&code=c").await
    };
    let answer = post("acme").await;
    assert_eq!(answer.header("location"), "/auth/oauth/acme/callback?state=s&code=c");
    for provider in ["a%0Ab", "..%2F..%2Fui%2Faccount%3F"] {
        assert_eq!(post(provider).await.status, 404, "{provider}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_visitor_who_may_change_a_member_sees_the_page_of_the_member() {
    let server = TestServer::new().await;
    let alice = server.register("alice@example.com").await;
    let bob = server.register("bob@example.com").await;
    let create = bearing(Request::post("/organizations"), &token(&alice));
    let created = server.send(create, &json!({ "name": "Acme" })).await.json();
    let acme = created["data"]["id"].as_str().unwrap();
    let add = Request::post(format!("/organizations/{acme}/members"));
    let member = json!({ "userId": bob["user"]["id"], "role": "viewer" });
    let added = server.send(add.header("x-api-key", &server.secret), &member).await;
    assert_eq!(added.status, 201, "{added:?}");
    let user = alice["user"]["id"].as_str().unwrap();
    let fields = format!("organization={acme}&user={user}&action=save&role=viewer");
    let request = Request::post("/ui/organization/member");
    let cookies = server.sign_in("bob@example.com").await;
    let answer = submit(&server, request.header("cookie", &cookies), &fields).await;
    assert_eq!(answer.status, 403, "{answer:?}");
    let page = Request::get(format!("/ui/organization/member?organization={acme}&user={user}"));
    let answer = send(&server.app, page.header("cookie", cookies), "").await;
    let members = format!("/ui/organization/members?organization={acme}");
    assert_eq!(answer.header("location"), members, "{answer:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_view_of_the_login_page_uses_no_login_attempt() {
    let server =
        TestServer::with(|settings| settings.rates.authentication = "2/hour".parse().unwrap())
            .await;
    server.register("a@example.com").await;
    let post = |path: &str| Request::post(path).header("cookie", "janua-form=f");
    for _ in 0..10 {
        let page = send(&server.app, Request::get("/ui/sign-in"), "").await;
        let html = String::from_utf8_lossy(&page.body).into_owned();
        let (_, rest) = html.split_once("data-begin=\"").unwrap();
        let begun = submit(&server, post(rest.split('"').next().unwrap()), "").await;
        assert_eq!((begun.status, begun.header("x-ratelimit-bucket")), (200, "api"), "{begun:?}");
    }
    let fields = format!("email=a@example.com&password={PASSWORD}");
    assert_eq!(submit(&server, post("/ui/sign-in"), &fields).await.status, 303);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_link_cannot_forge_the_name_of_the_application() {
    let server = TestServer::new().await;
    for (target, is_named) in
        [("/ui/authorize", true), ("/ui/account", false), ("/ui/authorize%3Fpending=x%23", false)]
    {
        let path = format!("/ui/sign-in?return_to={target}&pending=bank.example.x");
        let page = send(&server.app, Request::get(path), "").await;
        let text = String::from_utf8_lossy(&page.body);
        assert_eq!(text.contains("to continue to bank.example"), is_named, "{target}");
    }
}

#[tokio::test]
async fn an_unknown_path_shows_a_browser_a_page() {
    let server = TestServer::new().await;
    let page = send(&server.app, Request::get("/sing-in").header("accept", "text/html"), "").await;
    assert_eq!((page.status, page.header("content-type")), (404, "text/html; charset=utf-8"));
    let program = Request::get("/sing-in").header("accept", "*/*");
    send(&server.app, program, "").await.expect_error(404, "resource_not_found");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_has_the_direction_of_its_language() {
    let server = TestServer::new().await;
    server.register("123@example.com").await;
    let cookie = server.sign_in("123@example.com").await;
    for (tag, direction) in
        [("ar", "rtl"), ("he-IL", "rtl"), ("az-Arab", "rtl"), ("ar-Latn", "ltr"), ("en", "ltr")]
    {
        let request = Request::put(format!("/tenant/texts/{tag}"));
        let request = request.header("x-api-key", &server.secret);
        let saved = server.send(request, &json!({ "texts": { "language_name": tag } })).await;
        assert_eq!(saved.status, 200, "{saved:?}");
        let request = Request::get(format!("/ui/account?lang={tag}")).header("cookie", &cookie);
        let page = send(&server.app, request, "").await;
        let html = String::from_utf8_lossy(&page.body);
        assert!(html.contains(&format!(r#"<html lang="{tag}" dir="{direction}""#)), "{html}");
        assert_eq!(html.contains("\u{2066}123@example.com\u{2069}"), direction == "rtl", "{html}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_layout_of_the_pages_names_no_physical_side() {
    let server = TestServer::new().await;
    let page = send(&server.app, Request::get("/ui/sign-in"), "").await;
    let html = String::from_utf8_lossy(&page.body);
    let path = html.split('"').find(|text| text.ends_with(".css")).unwrap();
    let style = send(&server.app, Request::get(path), "").await;
    let style = String::from_utf8_lossy(&style.body);
    assert!(style.contains("direction: ltr") && style.contains("unicode-bidi: plaintext"));
    for physical in ["left:", "right:", ": left;", ": right;"] {
        assert!(!style.contains(physical), "{physical}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_redirect_keeps_a_query_that_is_not_encoded() {
    let answer = send(&TestServer::new().await.app, Request::get("/ui?name=é"), "").await;
    assert_eq!(answer.status, 302, "{answer:?}");
}
