//! The further endpoints that the applications of a Keycloak realm use.

use http::header::{ACCEPT, AUTHORIZATION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, X_FRAME_OPTIONS};
use http::{HeaderValue, StatusCode};
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::Empty;
use janua_http::response::output::{Raw, Response};
use serde_json::{Map, Value};

use crate::browser::{FormText, logout, referrer};
use crate::parameters::Parameters;
use crate::protocol::{BUCKET, LIMIT, oauth_error, provider, respond};
use crate::{token, userinfo};

pub(crate) const ACCOUNT: &str = "/tenants/{tenantId}/oauth/account";

/// The fields of a profile, each with its claim.
const PROFILE: [(&str, &str); 6] = [
    ("id", "sub"),
    ("username", "preferred_username"),
    ("email", "email"),
    ("emailVerified", "email_verified"),
    ("firstName", "given_name"),
    ("lastName", "family_name"),
];

/// The page that tells keycloak-js to use no frames, and its policy with the hash of the script.
const COOKIE_CHECK: &str =
    r#"<!doctype html><script>parent.postMessage("unsupported", "*")</script>"#;
const COOKIE_CHECK_POLICY: &str =
    "default-src 'none'; script-src 'sha256-9uq5gEUx6cvgmp5oFz+IUNz9V55G2Xfqbak9Emn6VbQ='";

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let revocation = Limit::ClientRevocation(&BUCKET);
    vec![
        get("/tenants/{tenantId}/oauth/realm", Access::Client, LIMIT, realm),
        get(ACCOUNT, Access::Client, LIMIT, account),
        post("/tenants/{tenantId}/oauth/end_session", Access::Client, revocation, end_session)
            .with_impersonation(true),
        get("/tenants/{tenantId}/oauth/cookie_check", Access::Client, LIMIT, cookie_check),
    ]
}

async fn realm(call: Call, _: Empty) -> Result<Raw, Error> {
    let document = provider(&call)?.realm_document().await?;
    respond(StatusCode::OK, &document.ok_or_else(Error::not_found)?)
}

async fn account(call: Call, _: Empty) -> Result<Raw, Error> {
    let accepts_json =
        call.headers.get(ACCEPT).is_some_and(|it| it.as_bytes().starts_with(b"application/json"));
    if !accepts_json && !call.headers.contains_key(AUTHORIZATION) {
        return referrer::open_account(&call).await;
    }
    let claims = userinfo::claims_by_header(&call, "account").await?;
    let fields = PROFILE
        .iter()
        .filter_map(|(field, claim)| Some(((*field).to_owned(), claims.get(claim)?.clone())));
    respond(StatusCode::OK, &fields.collect::<Map<String, Value>>())
}

async fn end_session(call: Call, FormText(text): FormText) -> Result<Raw, Error> {
    if !url::form_urlencoded::parse(text.as_bytes()).any(|(name, _)| name == "refresh_token") {
        return logout::start(&call, &text, true).await;
    }
    let provider = provider(&call)?;
    let form = Parameters::parse(text.as_bytes()).map_err(oauth_error)?;
    let token = form.required("refresh_token").map_err(oauth_error)?;
    let client = token::authenticate_revocation(&call, &form, Some(token), "logout").await?;
    provider
        .log_out_by_token(&token::context_of(&call, &client), &client, token)
        .await
        .map_err(oauth_error)?;
    let mut response = Response::default();
    *response.status_mut() = StatusCode::NO_CONTENT;
    Ok(Raw(response))
}

/// Invariant: the page is the same for every visitor. Any site may frame it, and could otherwise learn
/// something about the visitor's session.
async fn cookie_check(_: Call, _: Empty) -> Result<Raw, Error> {
    let mut response = Response::new(String::from(COOKIE_CHECK).into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/html; charset=utf-8"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(COOKIE_CHECK_POLICY));
    headers.insert(X_FRAME_OPTIONS, HeaderValue::from_static(""));
    Ok(Raw(response))
}
