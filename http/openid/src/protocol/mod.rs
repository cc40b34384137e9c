//! The protocol of the endpoints for OAuth clients: the tenant in the path, all origins, and the errors of RFC 6749.
//!
//! Decision: the rate limit uses the client that a request claims to be, and the handler authenticates it
//! only afterwards. Authentication may fetch keys and record a used assertion, which must not happen for a
//! request above the limit.

mod credentials;
mod errors;

use std::sync::Arc;
use std::time::Duration;

use futures::future::BoxFuture;
use http::header::{CACHE_CONTROL, PRAGMA};
use http::request::Parts;
use http::{HeaderName, HeaderValue, Method, StatusCode};
use janua_base::ids::{TenantId, TenantNumber};
use janua_http::app::App;
use janua_http::browser::same_origin::is_foreign_simple_request;
use janua_http::call::Call;
use janua_http::caller::{Caller, Client, ClientRequest};
use janua_http::checks::ForUser;
use janua_http::endpoint::protocol::Protocol;
use janua_http::endpoint::{Endpoint, Limit};
use janua_http::error::Error;
use janua_http::limits::key::{Key, Network};
use janua_http::limits::rate::Rate;
use janua_http::limits::visitors::CountedFor;
use janua_http::limits::{Bucket, RateLimitSubject};
use janua_http::request::client_address::ForwardedFor;
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::{self, Raw, Response};
use janua_openid_actors::{Provider, REALM_PATHS};
use janua_openid_state::ClientId;
use janua_state::frame::authorization::Principal;
use serde::Serialize;

pub(crate) use self::credentials::{
    authenticate, authorization, client_of_form, dpop_key, dpop_proof,
};
pub(crate) use self::errors::{NO_TOKEN, NOT_FOUND, oauth_error};

/// The rate limit of OAuth clients.
pub static BUCKET: Bucket =
    Bucket { name: "oauth", default_rate: Rate::new(6000, Duration::from_secs(60)) };

/// The limit of the endpoints for clients.
pub(crate) const LIMIT: Limit = Limit::Clients(&BUCKET);

/// The endpoints for clients below `<issuer>/oauth/`.
const CLIENT_ENDPOINTS: [&str; 11] = [
    "realm",
    "token",
    "userinfo",
    "introspect",
    "revoke",
    "par",
    "device_authorization",
    "register",
    "jwks",
    "account",
    "end_session",
];

/// The documents below `.well-known/`.
const DOCUMENTS: [&str; 3] = ["openid-configuration", "oauth-authorization-server", "webfinger"];

const TENANT_HEADER: HeaderName = HeaderName::from_static("x-tenant-id");

/// The protocol of the endpoints for OAuth clients.
pub struct OAuthProtocol;

impl Protocol for OAuthProtocol {
    fn name(&self) -> &'static str {
        "oauth"
    }

    fn contains_path(&self, path: &str) -> bool {
        let below_issuer = path.strip_prefix("/tenants/").and_then(|rest| rest.split_once('/'));
        let rest = below_issuer.map_or(path.trim_start_matches('/'), |(_, rest)| rest);
        let mut segments = rest.split('/');
        match (segments.next(), segments.next()) {
            (Some("oauth"), Some(name)) => {
                below_issuer.is_some() && CLIENT_ENDPOINTS.contains(&name)
            }
            (Some(".well-known"), Some(name)) => DOCUMENTS.contains(&name),
            _ => false,
        }
    }

    fn resolve_alias(&self, method: &Method, path: &str) -> Option<String> {
        let (name, _) = REALM_PATHS.into_iter().find(|(_, known)| *known == path)?;
        let may_be_of_client = name == "logout" && !matches!(*method, Method::GET | Method::HEAD);
        Some(format!("oauth/{}", if may_be_of_client { "end_session" } else { name }))
    }

    fn exposed_to_all_origins(&self) -> Option<&'static str> {
        Some("WWW-Authenticate, DPoP-Nonce, Retry-After, X-Request-ID")
    }

    /// Decision: these endpoints allow CORS requests with credentials. Some libraries, such as keycloak-js,
    /// always send them, and the browser would otherwise block the response. This is safe, because the
    /// endpoints ignore cookies.
    fn allows_credentials<'a>(
        &self,
        app: &'a App,
        path: &'a str,
        origin: &'a str,
    ) -> BoxFuture<'a, Result<bool, Error>> {
        Box::pin(async move {
            let parts = path.strip_prefix("/tenants/").and_then(|it| it.split_once("/oauth/"));
            let Some((id, "token" | "userinfo" | "revoke" | "account" | "end_session")) = parts
            else {
                return Ok(false);
            };
            let Ok(id) = id.parse() else { return Ok(false) };
            let Some(tenant) = app.runtime()?.tenant_by_id(&id).await? else { return Ok(false) };
            Ok(Provider::of(&tenant)?.has_redirect_origin(origin).await?)
        })
    }

    /// An `Idempotency-Key` is ignored: it would let a client use a code twice.
    fn prepare(&self, endpoint: &Endpoint, head: &mut Parts, _: ForwardedFor) {
        select_tenant(endpoint, head);
        head.headers.remove("idempotency-key");
    }

    fn has_credentials_in_body(&self) -> bool {
        true
    }

    fn authenticate<'a>(&self, request: ClientRequest<'a>) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(async move {
            let id =
                request.claims.tenant.as_ref().or(request.app.settings.default_tenant.as_ref());
            let tenant = request.app.runtime()?.tenant_by_id(id.ok_or(NOT_FOUND)?).await?;
            let tenant = tenant.ok_or(NOT_FOUND)?;
            let named =
                credentials::claimed_client(request.endpoint, request.headers, request.body);
            let client = match named {
                Some(id) => Provider::of(&tenant)?.client_with_own_limit(&id)?,
                None => None,
            };
            let claimed = ClaimedClient { tenant: tenant.number(), client };
            request.accept(tenant, Arc::new(claimed)).await
        })
    }

    fn error_response(
        &self,
        _: &App,
        endpoint: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        errors::response(endpoint, request, error)
    }
}

/// The sender of a request, before its authentication.
struct ClaimedClient {
    tenant: TenantNumber,
    /// `None` unless a server has created the client. A registration therefore brings no new allowance.
    client: Option<ClientId>,
}

impl Client for ClaimedClient {
    fn name(&self) -> String {
        "oauth".into()
    }

    fn rate_limit_key(&self, network: Network) -> Key {
        let of_tenant = u128::from(self.tenant.0).to_be_bytes();
        Key::ClientAt(self.client.map_or(of_tenant, |id| *id.as_bytes()), network)
    }

    fn principal(&self) -> Principal {
        Principal::Anonymous
    }
}

/// Lets the path alone select the tenant. A malformed id is replaced by one that no tenant has.
pub(crate) fn select_tenant(endpoint: &Endpoint, head: &mut Parts) {
    let mut segments = head.uri.path().split('/');
    let id = match endpoint.path.split('/').position(|segment| segment.starts_with('{')) {
        Some(_) if endpoint.path.contains("{*") => segments.next_back(),
        Some(index) => segments.nth(index),
        None => None,
    };
    let id = id.map(|id| {
        let id = HeaderValue::from_str(id).ok().filter(|_| id.parse::<TenantId>().is_ok());
        id.unwrap_or(HeaderValue::from_static("-"))
    });
    for name in ["x-api-key", "x-janua-application-key", "x-janua-visitor-address"] {
        head.headers.remove(name);
    }
    match id {
        Some(id) => head.headers.insert(TENANT_HEADER, id),
        None => head.headers.remove(TENANT_HEADER),
    };
}

/// Returns the provider of the request's tenant.
pub(crate) fn provider(call: &Call) -> Result<Provider, Error> {
    Ok(Provider::of(call.tenant()?)?)
}

/// Counts further work of a request in a limit of its sender.
pub(crate) fn count(call: &Call, limit: Limit) -> Result<(), Error> {
    let (status, counted) = call.app.limits.take(limit, &rate_limit_subject(call));
    counted.map_err(|error| error.counted(status))
}

fn rate_limit_subject(call: &Call) -> RateLimitSubject {
    let is_foreign = is_foreign_simple_request(&call.headers);
    let subject = call.caller.rate_limit_subject(CountedFor::Server, Network::of(call.client));
    RateLimitSubject { is_foreign, ..subject }
}

/// Creates a JSON response that no cache stores.
pub(crate) fn respond(status: StatusCode, body: &impl Serialize) -> Result<Raw, Error> {
    let mut response = output::json(body)?;
    *response.status_mut() = status;
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response.headers_mut().insert(PRAGMA, HeaderValue::from_static("no-cache"));
    Ok(Raw(response))
}

/// Creates the response with the claims about a token.
pub(crate) fn respond_with_claims(claims: &serde_json::Value) -> Result<ForUser<Raw>, Error> {
    Ok(ForUser(respond(StatusCode::OK, claims)?, claims["sub"].as_str().unwrap_or_default().into()))
}
