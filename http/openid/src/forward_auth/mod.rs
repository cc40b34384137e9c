//! Forward authentication: the endpoints that a reverse proxy calls for each request to an application.
//!
//! Invariant: only [`accept`] returns a 2xx status. A proxy lets the request through after any 2xx, so even a
//! page such as "You are signed out" with status 200 would admit the visitor.

mod problem;
mod protocol;

use http::header::{LOCATION, SET_COOKIE};
use http::{HeaderValue, StatusCode};
use janua_actors::session::MAX_COOKIE_LIFETIME;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, get};
use janua_http::error::{Detail, Error};
use janua_http::request::input::Empty;
use janua_http::response::output::{Raw, Response};
use janua_openid_actors::{IdentityHeaders, LoginState, VisitorCheck};
use janua_openid_state::ForwardAuth;
use janua_pages::hosted_flow::parameter;

use self::problem::{DENIED, INVALID_KEY, INVALID_LOGIN, NO_LOGIN, too_large};
pub use self::protocol::ForwardAuthProtocol;
use self::protocol::{ProxyCaller, SiteCookie, access_key, is_at, is_navigation, original_uri};
use crate::protocol::LIMIT;

/// Lifetime of the binding cookie, in seconds. A login may wait for a mail.
const BINDING_TTL: u64 = 24 * 3600;

pub(crate) fn endpoints() -> Vec<Endpoint> {
    let both = [
        get("/tenants/{tenantId}/forward-auth/{clientId}", Access::Client, LIMIT, check),
        get("/tenants/{tenantId}/forward-auth/{clientId}/nginx", Access::Client, LIMIT, for_nginx),
    ];
    both.map(|one| one.with_protocol(&ForwardAuthProtocol).token_check()).into()
}

/// nginx turns a redirect into 500. Its configuration redirects after a 401 with `Location`.
async fn for_nginx(call: Call, input: Empty) -> Result<Raw, Error> {
    let Raw(mut response) = check(call, input).await?;
    if response.status().is_redirection() {
        *response.status_mut() = StatusCode::UNAUTHORIZED;
    }
    Ok(Raw(response))
}

async fn check(call: Call, _: Empty) -> Result<Raw, Error> {
    let caller @ ProxyCaller { site, family, is_logout } = ProxyCaller::of(&call)?;
    let headers = &*call.headers;
    let no_cookie = || SiteCookie::Family.set(site, "", 0);
    // Invariant: the logout runs before any check of the rate limit. Otherwise a thief with a copy of the
    // cookie could use up the limit, and keep the user from signing out.
    if *is_logout {
        let url = Box::pin(site.log_out(&call.context(), family.as_ref())).await?;
        return redirect(url, no_cookie());
    }
    // The check comes next: it removes an ended cookie, which then no longer counts in its user's rate limit.
    let address = headers.contains_key("x-forwarded-for").then_some(call.client);
    let key = access_key(site, headers);
    let checked = match (key, family) {
        (Some(key), _) => Box::pin(site.check_key(key, address)).await?,
        (None, Some(family)) => site.check(family, address).await?,
        (None, None) => VisitorCheck::Ended,
    };
    // Decision: a request that already has an identity header is rejected. Some proxies, such as Caddy 2.10
    // to 2.11.1, keep the visitor's value if ours is empty, so the application would trust a forged header.
    if let Some(name) = headers.keys().find(|name| site.is_identity_header(name)) {
        return Err(Error::invalid(vec![Detail::new(
            name.as_str(),
            "imitates an identity header",
        )]));
    }
    if !site.client.settings.is_enabled {
        return Err(DENIED.into());
    }
    if is_at(headers, ForwardAuth::CALLBACK) {
        return Box::pin(finish_login(&call, caller)).await;
    }
    match checked {
        VisitorCheck::Accepted(identity) => accept(identity),
        VisitorCheck::TooLarge(header) => Err(too_large(&header)),
        VisitorCheck::Denied if key.is_some() => Err(DENIED.into()),
        VisitorCheck::Ended if key.is_some() => Err(INVALID_KEY.into()),
        // Without its cookie, the browser next reaches the hosted page that offers another account.
        VisitorCheck::Denied => {
            Ok(with_cookie(problem::response(&call.app, headers, DENIED.into()), no_cookie()))
        }
        VisitorCheck::Ended if is_navigation(headers) => {
            let known = SiteCookie::Binding.get(site, headers);
            let (url, binding) = site.start_login(original_uri(headers), known);
            redirect(url, SiteCookie::Binding.set(site, binding.expose(), BINDING_TTL))
        }
        VisitorCheck::Ended => Err(NO_LOGIN.into()),
    }
}

fn accept(identity: IdentityHeaders) -> Result<Raw, Error> {
    /// Room for the headers that the pipeline adds.
    const COMMON_HEADERS: usize = 14;

    let mut response = Response::default();
    response.headers_mut().reserve(identity.len() + COMMON_HEADERS);
    for (name, value) in identity {
        let value = HeaderValue::try_from(value)
            .map_err(|_| Error::internal("the value of an identity header is invalid"))?;
        response.headers_mut().insert(name, value);
    }
    Ok(Raw(response))
}

/// Decision: an invalid code returns the browser to its page, which starts a new login. This happens when two
/// tabs open at once, and one overwrites the other's binding cookie. A missing cookie is an error instead,
/// because a browser that blocks cookies would loop forever.
async fn finish_login(call: &Call, ProxyCaller { site, .. }: &ProxyCaller) -> Result<Raw, Error> {
    let uri = String::from_utf8_lossy(original_uri(&call.headers));
    let (_, query) = uri.split_once('?').unwrap_or_default();
    if parameter(query, "error").is_some() {
        return Err(DENIED.into());
    }
    let state = parameter(query, "state").and_then(|text| LoginState::parse(&text));
    let (state, code) = state.zip(parameter(query, "code")).ok_or(INVALID_LOGIN)?;
    let binding = SiteCookie::Binding.get(site, &call.headers).ok_or(INVALID_LOGIN)?;
    let cookie = site.finish_login(&call.context(), &state, &code, binding).await?;
    // No check can renew the cookie, so it outlives the session.
    let seconds = MAX_COOKIE_LIFETIME.as_secs();
    let cookie = cookie.and_then(|value| SiteCookie::Family.set(site, value.expose(), seconds));
    redirect(format!("{}{}", site.settings.origin, state.page), cookie)
}

fn redirect(url: String, cookie: Option<HeaderValue>) -> Result<Raw, Error> {
    let mut response = Response::default();
    *response.status_mut() = StatusCode::FOUND;
    let location = HeaderValue::try_from(url.into_bytes())
        .map_err(|_| Error::internal("the target of a redirect is no valid header"))?;
    response.headers_mut().insert(LOCATION, location);
    Ok(with_cookie(response, cookie))
}

fn with_cookie(mut response: Response, cookie: Option<HeaderValue>) -> Raw {
    response.headers_mut().extend(cookie.map(|value| (SET_COOKIE, value)));
    Raw(response)
}
