//! Errors of forward authentication. The proxy shows them on the host of the application, which has no file of Janua.

use askama::Template;
use http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE, WWW_AUTHENTICATE};
use http::{HeaderMap, HeaderValue, StatusCode};
use janua_http::app::App;
use janua_http::browser::language;
use janua_http::caller;
use janua_http::error::{Code, Error, row};
use janua_http::response::output::Response;
use janua_openid_state::ForwardAuth;
use janua_pages::frame::Frame;
use janua_pages::texts::Catalogue;

use super::protocol::{accepts_html, is_at};

pub(super) const NO_CLIENT: Code = Code::Extension(&row(
    StatusCode::NOT_FOUND,
    "resource_not_found",
    "No client with forwardAuth has this URL; check the configuration of the proxy",
));

pub(super) const NO_LOGIN: Code = Code::Extension(&row(
    StatusCode::UNAUTHORIZED,
    "authentication_required",
    "Open the application in a browser, and sign in",
));

pub(super) const INVALID_KEY: Code = Code::Extension(&row(
    StatusCode::UNAUTHORIZED,
    "invalid_token",
    "The access key is invalid, has expired, or is not a personal one",
));

pub(super) const DENIED: Code = Code::Extension(&row(
    StatusCode::FORBIDDEN,
    "access_denied",
    "This login has no access to the application",
));

/// The status is one that nginx passes on.
pub(super) const INVALID_LOGIN: Code = Code::Extension(&row(
    StatusCode::FORBIDDEN,
    "invalid_request",
    "This browser has not started the login; allow cookies, and open the application again",
));

/// Creates the error for an identity header that does not fit. Its status is one that nginx passes on.
pub(super) fn too_large(header: &str) -> Error {
    const CODE: Code = Code::Extension(&row(StatusCode::FORBIDDEN, "identity_too_large", ""));

    let remedy =
        "An administrator can shorten it with an expression, or decline it with deniedScopes";
    Error::new(CODE, format!("The header {header} is too large for this application. {remedy}"))
}

#[derive(Template)]
#[template(path = "proxy_problem.html")]
struct Problem<'a> {
    page: &'a Frame,
    title: &'a str,
    lead: Option<&'a str>,
    /// A URL relative to the visitor's.
    next: &'a str,
}

/// Creates a page for a person, and the JSON envelope for a program.
pub(super) fn response(app: &App, headers: &HeaderMap, error: Error) -> Response {
    let page = if accepts_html(headers) { page(app, headers, &error) } else { None };
    let mut response = error.into_response();
    response.headers_mut().remove(WWW_AUTHENTICATE);
    let Some(page) = page else { return response };
    for (name, value) in [
        (CONTENT_TYPE, "text/html; charset=utf-8"),
        (CONTENT_SECURITY_POLICY, "default-src 'none'; style-src 'unsafe-inline'"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response.map(|_| page.into())
}

fn page(app: &App, headers: &HeaderMap, error: &Error) -> Option<String> {
    let languages = language::accepted(headers).into_iter();
    let frame = match caller::replica_settings(app, headers).as_deref() {
        Some(settings) => {
            let languages = languages.chain([settings.mail.locale.as_str()]);
            Frame::of(settings, settings.texts.select(languages))
        }
        None => Frame::plain(Catalogue::default().select(languages)),
    };
    let t = &frame.t;
    let message = error.in_one_line();
    let (title, lead) = match error.code() {
        DENIED => (&t.openid.denied_title, None),
        NO_LOGIN => (&t.signed_out_title, None),
        INVALID_LOGIN => (&t.openid.expired_title, None),
        Code::ServiceUnavailable => (&t.problem_title, Some(t.unavailable.as_str())),
        _ => (&t.problem_title, Some(message.as_str())),
    };
    let next = if is_at(headers, ForwardAuth::CALLBACK) { ".." } else { "" };
    Problem { page: &frame, title, lead, next }.render().ok()
}
