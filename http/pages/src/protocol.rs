//! The protocol of the hosted pages: credentials in cookies, and errors as HTML.

use std::sync::Arc;

use http::request::Parts;
use http::{HeaderMap, HeaderValue};
use janua_actors::settings::Settings;
use janua_base::ids::TenantId;
use janua_base::secret::Secret;
use janua_http::app::App;
use janua_http::caller;
use janua_http::endpoint::Endpoint;
use janua_http::endpoint::protocol::{Protocol, Rest, error_envelope};
use janua_http::error::{Code, Error};
use janua_http::request::client_address::ForwardedFor;
use janua_http::request::input::{Schemas, plain_text};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_identity::upstream::HOSTED_PAGE;
use utoipa::openapi::{ContentBuilder, ResponseBuilder};

use super::cookies::Cookie;
use super::error_page::{self, ErrorPage};
use super::form::address;
use super::{PREFIX, hosted_flow, saml, upstream};

/// The protocol of the hosted pages.
pub struct PageProtocol;

impl Protocol for PageProtocol {
    fn name(&self) -> &'static str {
        "pages"
    }

    fn prefix(&self) -> Option<&'static str> {
        Some(PREFIX)
    }

    fn allows_cross_origin(&self) -> bool {
        false
    }

    fn serves_pages(&self) -> bool {
        true
    }

    /// Converts the parameter `tenant` into a header, because a browser navigation cannot set headers.
    fn prepare(&self, endpoint: &Endpoint, head: &mut Parts, _: ForwardedFor) {
        let query = head.uri.query().unwrap_or_default();
        let tenant = hosted_flow::parameter(query, "tenant").or_else(|| {
            // A redirect from a provider has all parameters of the flow in `state`.
            let state =
                hosted_flow::parameter(query, "state").filter(|_| endpoint.path == HOSTED_PAGE)?;
            hosted_flow::parameter(upstream::split_state(&state).1, "tenant")
        });
        if let Some(Ok(tenant)) = tenant.map(|tenant| HeaderValue::from_str(&tenant))
            && !head.headers.contains_key("x-tenant-id")
        {
            head.headers.insert("x-tenant-id", tenant);
        }
    }

    /// Only pages accept the cookie, because their forms have CSRF protection (`form`).
    fn session_cookie(&self, app: &App, headers: &HeaderMap, tenant: &TenantId) -> Option<Secret> {
        Cookie::Session(tenant).of(app, headers).as_deref().map(Secret::given)
    }

    /// Browsers also open endpoints of the API: the targets of mailed links and of redirects.
    fn formats_errors_of(&self, endpoint: &Endpoint) -> bool {
        endpoint.consumes_token && endpoint.protocol.name() == Rest.name()
    }

    /// People mistype paths.
    fn formats_unknown_paths(&self) -> bool {
        true
    }

    /// Returns a form to its page. Otherwise it creates an HTML page for a person, and the JSON envelope for a program.
    fn error_response(
        &self,
        app: &App,
        endpoint: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        if let Some(page) = address::page_of_request(request)
            && let Ok(redirect) =
                error_page::refuse(app, endpoint, request, &error, &page, settings(app, request))
        {
            return redirect;
        }
        match ErrorPage::of(endpoint, request) {
            Some(page) => {
                let page = page.at_acs(app, request).after_form(app, request);
                page.error_response(error, settings(app, request).as_deref())
            }
            None => error.into_response(),
        }
    }

    fn replaced_host_page(&self, request: &RequestHead) -> Option<Response> {
        error_page::replaced_host(request).ok()
    }

    fn describe_errors(
        &self,
        endpoint: &Endpoint,
        codes: &[Code],
        schemas: &mut Schemas,
    ) -> ResponseBuilder {
        let page = ContentBuilder::new().schema(Some(plain_text(schemas))).build();
        error_envelope(endpoint, codes, schemas).content("text/html", page)
    }
}

/// Returns the settings for an error page. They come from the replica, because the leader may be the cause of the error.
fn settings(app: &App, request: &RequestHead) -> Option<Arc<Settings>> {
    if let Some((tenant, _)) = saml::addressed(request.uri.path()) {
        return app.runtime().ok()?.replica_settings(None, Some(&tenant));
    }
    // `prepare` has not run for an unknown path.
    match hosted_flow::parameter(request.uri.query().unwrap_or_default(), "tenant") {
        Some(tenant) if !caller::has_tenant_header(&request.headers) => {
            app.runtime().ok()?.replica_settings(None, Some(&tenant.parse::<TenantId>().ok()?))
        }
        _ => caller::replica_settings(app, &request.headers),
    }
}
