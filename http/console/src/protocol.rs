//! The protocol of the console's pages: errors as HTML.

use askama::Template;
use http::StatusCode;
use http::header::RETRY_AFTER;
use janua_http::app::App;
use janua_http::endpoint::protocol::Protocol;
use janua_http::endpoint::{Access, CONSOLE_PREFIX, Endpoint};
use janua_http::error::{Code, Error};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_pages::error_page::ErrorPage;
use janua_pages::form::address::page_of_request;
use janua_pages::form::refusal::Refusal;
use janua_pages::form_errors::{self, FormErrors, minutes};
use janua_pages::page::{html, see_other};
use janua_pages::texts::fill;

use crate::page::Page;

/// The protocol of the console's pages.
pub struct ConsoleProtocol;

impl Protocol for ConsoleProtocol {
    fn name(&self) -> &'static str {
        "console"
    }

    fn prefix(&self) -> Option<&'static str> {
        Some(CONSOLE_PREFIX)
    }

    fn serves_pages(&self) -> bool {
        true
    }

    fn allows_cross_origin(&self) -> bool {
        false
    }

    /// Returns a form to its page. Otherwise it creates an HTML page for a person, and the JSON envelope for a program.
    fn error_response(
        &self,
        app: &App,
        endpoint: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        if endpoint.is_some()
            && let Some(page) = page_of_request(request)
            && let Ok(redirect) = refuse(app, request, &error, &page)
        {
            return redirect;
        }
        // A listener without the console does not serve the files of its pages either.
        if endpoint.is_none() || ErrorPage::of(endpoint, request).is_none() {
            return error.into_response();
        }
        error_page(endpoint, request, &error).unwrap_or_else(|_| error.into_response())
    }
}

/// Redirects from a form to its page, which shows the error.
fn refuse(
    app: &App,
    request: &RequestHead,
    error: &Error,
    address: &str,
) -> Result<Response, Error> {
    let frame = Page::new(request.uri.query().unwrap_or_default(), &request.headers).frame;
    let t = &frame.t;
    let errors = match error.code() {
        // The texts of the hosted pages suggest a password reset, which administrators do not have.
        Code::AccountLocked => {
            FormErrors::general(fill(&t.console.locked, "number", &minutes(error)))
        }
        Code::EmailAlreadyExists => FormErrors::field(t, "email", &t.console.email_taken),
        _ => FormErrors::explain(error, &frame),
    };
    let form = request.form.get().map_or(&[][..], |body| body);
    Refusal::of_error(error, errors).with_form(request.uri.path(), form).redirect(
        app,
        &request.headers,
        address,
    )
}

#[derive(Template)]
#[template(path = "console/problem.html")]
struct Problem<'a> {
    page: &'a Page,
    title: &'a str,
    text: &'a str,
}

fn error_page(
    endpoint: Option<&Endpoint>,
    request: &RequestHead,
    error: &Error,
) -> Result<Response, Error> {
    let mut page = Page::new(request.uri.query().unwrap_or_default(), &request.headers);
    let depth = request.uri.path().matches('/').count();
    page.root.push_str(&"../".repeat(depth.saturating_sub(2)));
    let code = error.code();
    let t = &page.frame.t;
    if code == Code::ReauthenticationRequired {
        return see_other(&page.to_reauthentication());
    }
    let needs_session = endpoint.is_some_and(|endpoint| endpoint.access == Access::Administrator);
    if needs_session && code.status() == StatusCode::UNAUTHORIZED {
        return see_other(&page.to("sign-in"));
    }
    let general = form_errors::text(error, &page.frame);
    let (title, text) = match code {
        Code::InvalidToken | Code::TokenUsed => (
            page.frame.t.console.link_ended_title.as_str(),
            page.frame.t.console.link_ended.as_str(),
        ),
        Code::ResourceNotFound => (t.problem_title.as_str(), t.not_found.as_str()),
        _ if error.is_outcome_unknown() => (t.problem_title.as_str(), t.outcome_unknown.as_str()),
        Code::ServiceUnavailable => (t.problem_title.as_str(), t.unavailable.as_str()),
        Code::InternalError => (t.problem_title.as_str(), t.broken.as_str()),
        Code::InsufficientPermissions => (t.problem_title.as_str(), t.stale_form.as_str()),
        _ => (t.problem_title.as_str(), general.as_deref().unwrap_or(&t.bad_request)),
    };
    let problem = Problem { page: &page, title, text };
    let mut response = html(code.status(), &page.frame, &problem)?;
    if let Some(wait) = error.retry_after() {
        response.headers_mut().insert(RETRY_AFTER, wait.as_secs().max(1).into());
    }
    Ok(response)
}
