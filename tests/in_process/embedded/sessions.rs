//! The session check without HTTP.

use janua::SessionError::Invalid;
use janua_tests::User;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::json;

use super::{Application, CLIENT, headers};

#[tokio::test]
async fn a_token_is_valid_until_its_session_ends() {
    let application = Application::with(|builder| builder.set("limits.api", "5/hour")).await;
    let sessions = application.sessions();
    let alice = User::register(application.api.clone(), "alice").await;
    let token = &alice.session.access_token;
    let session = sessions.check_token(token, CLIENT).await.unwrap();
    assert_eq!((&session.user.id, session.user.email.as_ref()), (&alice.id, Some(&alice.email)));
    assert_eq!((session.user.email_verified, &session.restricted_to), (false, &None));
    let bearer = headers(&[("authorization", &format!("Bearer {token}"))]);
    for _ in 0..10 {
        assert_eq!(
            sessions.check(&bearer, CLIENT).await.as_ref(),
            Ok(&session),
            "no rate limit applies"
        );
    }
    let keys = application.node.keys().unwrap();
    let others = [&alice.session.refresh_token, keys.secret_key(), keys.operator_token(), "", "\n"];
    for other in others {
        assert_eq!(sessions.check_token(other, CLIENT).await, Err(Invalid), "{other}");
    }
    assert_eq!(sessions.check(&headers(&[]), CLIENT).await, Err(Invalid));
    alice.session.log_out().await.expect_ok(200);
    assert_eq!(sessions.check_token(token, CLIENT).await, Err(Invalid));
}

#[tokio::test]
async fn a_hosted_login_returns_to_the_application_with_a_valid_cookie() {
    let application = Application::start().await;
    let sessions = application.sessions();
    let alice = User::register(application.api.clone(), "alice").await;
    let (page, _) = application.sign_in(&alice.email, "//evil.example/").await;
    assert_eq!(page.header("location"), "http://app.example/");
    let (page, browser) = application.sign_in(&alice.email, "/orders?page=2").await;
    assert_eq!(page.header("location"), "http://app.example/orders?page=2");
    let session = sessions.check(&browser, CLIENT).await.unwrap();
    assert_eq!(session.user.id, alice.id);

    for (site, mode, origin, is_accepted) in [
        ("same-origin", "cors", "http://app.example", true),
        ("same-origin", "navigate", "null", true),
        ("cross-site", "navigate", "", true),
        ("same-site", "navigate", "http://blog.app.example", false),
        ("same-site", "no-cors", "", false),
        ("", "", "null", false),
    ] {
        let mut lines =
            vec![("sec-fetch-site", site), ("sec-fetch-mode", mode), ("origin", origin)];
        lines.retain(|(_, value)| !value.is_empty());
        let mut request = headers(&lines);
        request.extend(browser.clone());
        assert_eq!(sessions.check(&request, CLIENT).await.is_ok(), is_accepted, "{lines:?}");
    }
    alice.session.delete(&format!("/sessions/{}", session.id)).await.expect_ok(200);
    assert_eq!(sessions.check(&browser, CLIENT).await, Err(Invalid));
}

#[tokio::test]
async fn a_cookie_of_a_neighbouring_host_neither_replaces_nor_hides_the_session() {
    let application = Application::start().await;
    let alice = User::register(application.api.clone(), "alice").await;
    let (_, browser) = application.sign_in(&alice.email, "/").await;
    let own = browser["cookie"].to_str().unwrap();
    let request = headers(&[("cookie", &format!("\u{2000}janua-session=planted; {own}"))]);
    assert_eq!(application.sessions().check(&request, CLIENT).await.unwrap().user.id, alice.id);
}

#[tokio::test]
async fn the_application_selects_the_tenant_and_the_request_does_not() {
    let application = Application::start().await;
    let post = |path| application.api.request(Method::POST, path);
    let create = post("/admin/tenants").bearer_auth(application.operator_token());
    let tenant = answer(create.json(&json!({ "name": "Other", "slug": "other" }))).await;
    let tenant = tenant.expect_ok(201).text_of("id");
    let register = post("/auth/register").header("X-Tenant-ID", &tenant);
    let account = json!({ "email": "a@example.com", "password": PASSWORD });
    let token = answer(register.json(&account)).await.text_of("session.accessToken");
    let request =
        headers(&[("authorization", &format!("Bearer {token}")), ("x-tenant-id", &tenant)]);
    let sessions = application.sessions();
    assert_eq!(sessions.check(&request, CLIENT).await, Err(Invalid));
    assert!(sessions.in_tenant(&tenant).unwrap().check(&request, CLIENT).await.is_ok());

    let by_slug = sessions.in_tenant("other").unwrap();
    let url = by_slug.sign_in_url("/");
    let page = url.strip_prefix("http://app.example").unwrap();
    let mut visitor = Visitor::of(&application.root, page).await;
    visitor
        .post_form("/auth/ui/sign-in", &[("email", "a@example.com"), ("password", PASSWORD)])
        .await;
    let name = format!("janua-session-{tenant}");
    let browser = headers(&[("cookie", &format!("{name}={}", visitor.cookie(&name).unwrap()))]);
    assert_eq!(by_slug.check(&browser, CLIENT).await.unwrap().user.email.unwrap(), "a@example.com");
    assert_eq!(sessions.check(&browser, CLIENT).await, Err(Invalid));
}
