//! Hosted pages, for applications without login pages of their own. They use the same functions as
//! the public API and no others.
//!
//! Every page works with plain HTML forms; only passkeys need a script. A login ends in one of two
//! ways:
//!
//! - With `redirect_uri`, the browser returns to that page of the application. It brings a
//!   single-use code for `POST /auth/oauth/exchange`.
//! - Without it, the browser shows the account page. A cookie holds the access token. Scripts
//!   cannot read the cookie, and only the hosted pages accept it.
//!
//! Invariant: a `GET` of a page changes nothing and consumes no token. Tokens of mailed links are
//! in hidden fields of forms, and a `POST` consumes them. The page removes them from the address
//! bar when it has loaded.

mod account;
mod assets;
mod cookies;
mod error_page;
mod form;
mod form_errors;
mod frame;
mod hosted_flow;
mod invitation;
pub(crate) mod language;
mod magic_link;
mod mailed;
mod mfa;
mod notice;
mod organizations;
mod outcome;
mod page;
mod passkeys;
mod password;
mod password_reset;
mod provider;
mod setup;
mod sign_in;
mod sign_up;
mod texts;
mod theme;
mod verify;

use http::header::AUTHORIZATION;
use http::request::Parts;
use http::{HeaderValue, StatusCode};
use janua_actors::capability::upstream::HOSTED_PAGE;
use utoipa::openapi::ObjectBuilder;
use utoipa::openapi::schema::Type;

use error_page::ErrorPage;

use crate::api::scim;
use crate::app::{App, Listener};
use crate::endpoint::{Access, Endpoint};
use crate::error::Error;
use crate::input::plain_text;
use crate::openapi::Tag;
use crate::output::Response;
use crate::request_head::RequestHead;
use crate::schemas;

/// Path prefix of the hosted pages.
pub const PREFIX: &str = "/ui/";

/// OpenAPI tag of these endpoints.
pub(crate) const TAG: Tag =
    Tag { name: "pages", description: "Hosted pages", segments: &["", "ui"] };

/// Returns the endpoints of the pages, of their forms and of their static files.
pub fn endpoints() -> Vec<Endpoint> {
    let pages = [
        sign_in::endpoints(),
        sign_up::endpoints(),
        magic_link::endpoints(),
        password::endpoints(),
        password_reset::endpoints(),
        verify::endpoints(),
        mfa::endpoints(),
        passkeys::endpoints(),
        provider::endpoints(),
        setup::endpoints(),
        invitation::endpoints(),
        organizations::endpoints(),
        account::endpoints(),
        notice::endpoints(),
        assets::endpoints(),
    ];
    pages.into_iter().flatten().collect()
}

/// Marks an endpoint that returns a page.
fn page(mut endpoint: Endpoint) -> Endpoint {
    endpoint.query = || {
        let parameter = |description: &str| {
            ObjectBuilder::new().schema_type(Type::String).description(Some(description))
        };
        let tenant = parameter("Id of the tenant, if it is not the default one");
        let tenant = tenant.pattern(Some(schemas::TENANT_ID));
        let parameters = ObjectBuilder::new()
            .property("tenant", tenant)
            .property("redirect_uri", parameter("Page of the application that receives a code after the login: one of the tenant's redirectUrls"))
            .property("application", parameter("Application that the page links to: one of the tenant's redirectUrls"))
            .property("state", parameter("Opaque value that is returned to redirect_uri with the code"))
            .property("code_challenge", schemas::challenge())
            .property("code_challenge_method", schemas::challenge_method())
            .property("lang", parameter("`en` or `es`"));
        Some(parameters.build())
    };
    endpoint.sends(StatusCode::OK, "text/html", plain_text).answers(StatusCode::SEE_OTHER)
}

/// Converts query parameters and cookies of a page request into headers, because a browser
/// navigation cannot set headers. Cookies are accepted only for pages, whose forms have CSRF
/// protection (`form`).
pub fn apply_cookie_credentials(app: &App, listener: Listener, head: &mut Parts) {
    if !head.uri.path().starts_with(PREFIX) {
        return;
    }
    let Ok((endpoint, _)) = app.router(listener).find(&head.method, head.uri.path()) else {
        return;
    };
    let query = head.uri.query().unwrap_or_default();
    let tenant = hosted_flow::parameter(query, "tenant").or_else(|| {
        // A redirect from a provider has all parameters of the flow in `state`.
        let state =
            hosted_flow::parameter(query, "state").filter(|_| endpoint.path == HOSTED_PAGE)?;
        hosted_flow::parameter(provider::split_state(&state).1, "tenant")
    });
    if let Some(Ok(tenant)) = tenant.map(|tenant| HeaderValue::from_str(&tenant))
        && !head.headers.contains_key("x-tenant-id")
    {
        head.headers.insert("x-tenant-id", tenant);
    }
    if endpoint.access == Access::Session
        && !head.headers.contains_key(AUTHORIZATION)
        && let Some(token) = cookies::Cookie::Session.of(app, &head.headers)
        && let Ok(mut bearer) = HeaderValue::try_from(format!("Bearer {token}"))
    {
        bearer.set_sensitive(true);
        head.headers.insert(AUTHORIZATION, bearer);
    }
}

/// Creates the response for an error: an HTML page for a person, a message of SCIM, or the JSON envelope.
pub fn error_response(
    endpoint: Option<&Endpoint>,
    request: &RequestHead,
    error: Error,
) -> Response {
    match ErrorPage::of(endpoint, request) {
        Some(page) => page.error_response(error),
        None => scim::error::error_response(request.uri.path(), error),
    }
}
