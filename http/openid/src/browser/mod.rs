//! The endpoints and pages for browsers: authorization, device codes, SAML, logout, and the user's applications.
//!
//! A request arrives below the issuer. If it needs a page, it continues at a hosted page, as the pending request of a
//! hosted flow.

mod applications;
mod authorize;
mod departure;
mod device;
mod interaction;
pub(crate) mod logout;
mod outcome;
pub(crate) mod referrer;
mod saml;
mod views;

use http::request::Parts;
use http::{HeaderMap, Method};
use janua_base::ids::TenantId;
use janua_base::secret::Secret;
use janua_http::app::App;
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::Endpoint;
use janua_http::endpoint::protocol::Protocol;
use janua_http::error::Error;
use janua_http::request::client_address::ForwardedFor;
use janua_http::request::input::{FORM, Input, RawRequest};
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_pages::PageProtocol;
use janua_pages::hosted_flow::{HostedFlow, parameter};
use janua_pages::page::Page;
use serde::Deserialize;
use utoipa::ToSchema;

use crate::protocol;

/// Returns the endpoints for browsers. The API documents omit them.
pub(crate) fn capability() -> Capability {
    let of_issuer =
        [authorize::endpoints(), device::endpoints(), logout::endpoints(), saml::endpoints()];
    let of_issuer = of_issuer.into_iter().flatten().map(|one| one.with_protocol(&IssuerPages));
    let hosted = [
        interaction::endpoints(),
        departure::endpoints(),
        logout::pages(),
        outcome::endpoints(),
        applications::endpoints(),
    ];
    let hosted = hosted.into_iter().flatten().map(|page| page.with_protocol(&PageProtocol));
    let capability = Capability::new(of_issuer.chain(hosted).collect());
    capability.with_account_page(applications::NAVIGATION).undocumented()
}

/// The protocol of the pages below an issuer. Only the path selects their tenant.
pub struct IssuerPages;

impl Protocol for IssuerPages {
    fn name(&self) -> &'static str {
        "openid-pages"
    }

    fn contains_path(&self, path: &str) -> bool {
        let below_issuer = path.strip_prefix("/tenants/").and_then(|rest| rest.split_once('/'));
        matches!(
            below_issuer,
            Some((_, "oauth/authorize" | "oauth/device" | "oauth/logout" | "oauth/registrations"))
        ) || below_issuer.is_some_and(|(_, rest)| rest.split('/').next() == Some("saml"))
    }

    fn resolve_alias(&self, _: &Method, path: &str) -> Option<String> {
        match path {
            "protocol/saml" => Some("saml".into()),
            "protocol/saml/descriptor" => Some("saml/metadata".into()),
            _ => path.strip_prefix("protocol/saml/clients/").map(|it| format!("saml/clients/{it}")),
        }
    }

    fn allows_cross_origin(&self) -> bool {
        false
    }

    fn serves_pages(&self) -> bool {
        true
    }

    fn serves_scripts(&self) -> bool {
        false
    }

    fn session_cookie(&self, app: &App, headers: &HeaderMap, tenant: &TenantId) -> Option<Secret> {
        PageProtocol.session_cookie(app, headers, tenant)
    }

    fn prepare(&self, endpoint: &Endpoint, head: &mut Parts, _: ForwardedFor) {
        protocol::select_tenant(endpoint, head);
    }

    fn error_response(
        &self,
        app: &App,
        endpoint: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        PageProtocol.error_response(app, endpoint, request, error)
    }
}

/// Fields of a form that answers a question.
#[derive(Default, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
struct DecisionForm {
    form_token: String,
    /// Answer: `allow` or `deny`.
    decision: String,
}

/// The body of a form from another site. The handler parses it like a query.
pub(crate) struct FormText(pub String);

impl Input for FormText {
    const TAKES_BODY: bool = true;
    const MEDIA_TYPES: &'static [&'static str] = &[FORM];

    fn decode(_: &RawRequest<'_>, body: &[u8]) -> Result<Self, Error> {
        Ok(Self(String::from_utf8_lossy(body).into_owned()))
    }
}

/// Creates the first page of a request from its parameters. Only those for the language and the address apply to it.
pub(crate) async fn first_page(call: &Call, parameters: &str) -> Result<Page, Error> {
    let tags = parameter(parameters, "ui_locales").or_else(|| parameter(parameters, "lang"));
    let flow = HostedFlow {
        language: tags,
        login_hint: parameter(parameters, "login_hint"),
        ..HostedFlow::default()
    };
    Page::of_flow(call, &flow.query()).await
}
