//! The protocol of reverse proxies. They pass the headers of a visitor on, so only the path selects tenant and client.

use std::any::Any;
use std::sync::Arc;

use futures::future::BoxFuture;
use http::header::{ACCEPT, AUTHORIZATION, ORIGIN, STRICT_TRANSPORT_SECURITY};
use http::request::Parts;
use http::{HeaderMap, HeaderName, HeaderValue, Method};
use janua_base::secret::SecretHash;
use janua_http::app::App;
use janua_http::browser::cookies;
use janua_http::call::Call;
use janua_http::caller::{Caller, Client, ClientRequest, Credential};
use janua_http::endpoint::Endpoint;
use janua_http::endpoint::protocol::Protocol;
use janua_http::error::Error;
use janua_http::limits::key::{Key, Network};
use janua_http::request::client_address::ForwardedFor;
use janua_http::request::request_head::RequestHead;
use janua_http::response::output::Response;
use janua_openid_actors::{Provider, ProxiedSite};
use janua_openid_state::{Family, ForwardAuth};
use janua_state::frame::authorization::Principal;
use janua_state::identity::sessions;

use super::problem::{self, NO_CLIENT};
use crate::protocol::{authorization, select_tenant};

/// The `client_id` of the path, for the authentication.
const CLIENT: HeaderName = HeaderName::from_static("x-janua-client");
/// The access key of `Authorization`. The pipeline would act on that header.
const ACCESS_KEY: HeaderName = HeaderName::from_static("x-janua-access-key");
const ORIGINAL_METHOD: HeaderName = HeaderName::from_static("x-forwarded-method");
const ORIGINAL_URI: HeaderName = HeaderName::from_static("x-forwarded-uri");

/// Headers that are meant for the application, and on which the pipeline would act.
static IGNORED: [HeaderName; 4] = [
    AUTHORIZATION,
    ORIGIN,
    HeaderName::from_static("sec-fetch-dest"),
    HeaderName::from_static("idempotency-key"),
];

/// The protocol of forward authentication.
pub struct ForwardAuthProtocol;

impl Protocol for ForwardAuthProtocol {
    fn name(&self) -> &'static str {
        "forward-auth"
    }

    /// A proxy passes the method of its visitor on. The usual success of `OPTIONS` would admit that visitor.
    fn takes_every_method(&self) -> bool {
        true
    }

    fn allows_cached_response(&self, headers: &HeaderMap) -> bool {
        !is_at(headers, ForwardAuth::LOGOUT)
            && !is_at(headers, ForwardAuth::CALLBACK)
            && !headers.contains_key(ACCESS_KEY)
    }

    fn prepare(&self, endpoint: &Endpoint, head: &mut Parts, forwarded_for: ForwardedFor) {
        select_tenant(endpoint, head);
        // The handler takes the presence of this header as the sign of a trusted proxy.
        if forwarded_for == ForwardedFor::Untrusted {
            head.headers.remove("x-forwarded-for");
        }
        let bearer = authorization(&head.headers, "Bearer").filter(|it| it.starts_with("jak_"));
        match bearer.and_then(|key| HeaderValue::from_str(key).ok()) {
            Some(key) => head.headers.insert(ACCESS_KEY, key),
            None => head.headers.remove(ACCESS_KEY),
        };
        for name in &IGNORED {
            head.headers.remove(name);
        }
        let text = |text: &str| HeaderValue::from_str(text).unwrap_or(HeaderValue::from_static(""));
        head.headers.insert(CLIENT, text(head.uri.path().split('/').nth(4).unwrap_or_default()));
        if head.method != Method::GET {
            head.headers.insert(ORIGINAL_METHOD, text(head.method.as_str()));
        }
        if head.method != Method::HEAD {
            head.method = Method::GET;
        }
    }

    /// The proxy passes the response to the visitor of another site. The header would force HTTPS on that site.
    fn finish(&self, headers: &mut HeaderMap) {
        headers.remove(STRICT_TRANSPORT_SECURITY);
    }

    fn authenticate<'a>(&self, request: ClientRequest<'a>) -> BoxFuture<'a, Result<Caller, Error>> {
        Box::pin(async move {
            let id = request.claims.tenant.as_ref().ok_or(NO_CLIENT)?;
            let tenant = request.app.runtime()?.tenant_by_id(id).await?.ok_or(NO_CLIENT)?;
            let client_id = request.headers.get(CLIENT).and_then(|id| id.to_str().ok());
            let site = ProxiedSite::find(Provider::of(&tenant)?, client_id.unwrap_or_default());
            let site = site.await?.ok_or(NO_CLIENT)?;
            let family = match SiteCookie::Family.get(&site, request.headers) {
                Some(cookie) => site.family_of(cookie).await?,
                None => None,
            };
            let is_logout = is_at(request.headers, ForwardAuth::LOGOUT);
            request.accept(tenant, Arc::new(ProxyCaller { site, family, is_logout })).await
        })
    }

    fn error_response(
        &self,
        app: &App,
        _: Option<&Endpoint>,
        request: &RequestHead,
        error: Error,
    ) -> Response {
        problem::response(app, &request.headers, error)
    }
}

/// The visitor of an application.
pub(super) struct ProxyCaller {
    pub site: ProxiedSite,
    /// The family that has issued the visitor's cookie. It may have ended.
    pub family: Option<Family>,
    pub is_logout: bool,
}

impl ProxyCaller {
    pub fn of(call: &Call) -> Result<&Self, Error> {
        let Credential::Client(client) = &call.caller.credential else {
            return Err(Error::internal("the credential of a proxy is no client"));
        };
        (&**client as &dyn Any)
            .downcast_ref()
            .ok_or_else(|| Error::internal("the client of a proxy has another type"))
    }
}

impl Client for ProxyCaller {
    fn name(&self) -> String {
        "forward-auth".into()
    }

    /// A user has one limit in each application. An impersonation, and the only logout of a family, have their own.
    fn rate_limit_key(&self, network: Network) -> Key {
        let client = *self.site.client.id.as_bytes();
        match &self.family {
            Some(family) if self.is_logout => Key::Client(*family.id.as_bytes()),
            Some(Family { authorization: login, is_refused: false, .. }) => {
                let is_impersonated = login.methods.contains(&sessions::Method::Impersonation);
                let payer =
                    if is_impersonated { login.browser.as_bytes() } else { login.user.as_bytes() };
                Key::Client(std::array::from_fn(|index| client[index] ^ payer[index]))
            }
            // Visitors must not use up the limit of the client's own server.
            _ => Key::ClientAt(client.map(|byte| !byte), network),
        }
    }

    fn principal(&self) -> Principal {
        Principal::Anonymous
    }
}

/// A cookie on the host of an application. Its name contains the client, because all ports of a host share cookies.
#[derive(Clone, Copy)]
pub(super) enum SiteCookie {
    /// The token of the family.
    Family,
    /// The secret that binds logins to the browser.
    Binding,
}

fn is_https(site: &ProxiedSite) -> bool {
    site.settings.origin.starts_with("https:")
}

impl SiteCookie {
    fn name(self, site: &ProxiedSite) -> String {
        let prefix = match self {
            Self::Family => "janua-app",
            Self::Binding => "janua-login",
        };
        cookies::name(&format!("{prefix}-{}", site.client.id), is_https(site))
    }

    pub fn get<'a>(self, site: &ProxiedSite, headers: &'a HeaderMap) -> Option<&'a str> {
        cookies::get(headers, &self.name(site))
    }

    pub fn set(self, site: &ProxiedSite, value: &str, seconds: u64) -> Option<HeaderValue> {
        cookies::set(&self.name(site), value, seconds, is_https(site))
    }
}

/// The hash of the visitor's access key, if the application accepts one.
pub(super) fn access_key(site: &ProxiedSite, headers: &HeaderMap) -> Option<SecretHash> {
    let key = headers.get(ACCESS_KEY).filter(|_| site.settings.access_keys)?;
    Some(SecretHash::of_bytes(key.as_bytes()))
}

/// Path and query of the visitor's request.
pub(super) fn original_uri(headers: &HeaderMap) -> &[u8] {
    headers.get(ORIGINAL_URI).map(HeaderValue::as_bytes).unwrap_or_default()
}

/// True if the visitor has requested exactly this path.
pub(super) fn is_at(headers: &HeaderMap, path: &str) -> bool {
    matches!(original_uri(headers).strip_prefix(path.as_bytes()), Some([] | [b'?', ..]))
}

pub(super) fn accepts_html(headers: &HeaderMap) -> bool {
    let mut lines = headers.get_all(ACCEPT).iter();
    lines.any(|line| line.to_str().is_ok_and(|line| line.contains("text/html")))
}

/// True if the visitor's browser opens a page, and would follow a redirect without losing a form.
pub(super) fn is_navigation(headers: &HeaderMap) -> bool {
    let is_page = match headers.get("sec-fetch-mode").map(HeaderValue::as_bytes) {
        Some(b"navigate") => true,
        // A service worker repeats a navigation in this mode.
        Some(b"same-origin") | None => accepts_html(headers),
        Some(_) => false,
    };
    is_page && headers.get(ORIGINAL_METHOD).is_none_or(|method| method == "GET")
}
