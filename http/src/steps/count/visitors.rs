//! The choice of the counter for a request. [`CountedFor`] describes the cases.

use std::net::IpAddr;

use http::header::CACHE_CONTROL;
use janua_base::refresh_token::RefreshToken;
use janua_base::secret::SecretHash;
use serde::Deserialize;

use crate::app::App;
use crate::caller::{self, Caller, Credential};
use crate::endpoint::single_sign_on::UncountedRequest;
use crate::limits::key::{Key, Network};
use crate::limits::visitors::CountedFor;
use crate::request::body::{RequestBody, Stream};
use crate::request::request_head::RequestHead;
use crate::steps::body::peek;
use crate::steps::identify::Identified;
use crate::steps::route::Route;
use crate::steps::{Incoming, Progress, access};

/// The counter of one request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Counter {
    Caller,
    /// The caller, in the bucket `sso`.
    SingleSignOn,
    Visitor(Key),
    Nobody,
    /// The count follows the handler.
    InResponse,
}

/// Selects the counter of a request.
pub(super) async fn counter<B: Stream>(
    identified: &Identified<'_>,
    body: &mut RequestBody<B>,
    progress: &Progress,
) -> Counter {
    match counter_of_visitor(identified, body, progress).await {
        Counter::Caller if is_single_sign_on(identified, body).await => Counter::SingleSignOn,
        counter => counter,
    }
}

/// True if a request belongs to a login through a connection. A failed lookup counts as another login.
async fn is_single_sign_on<B: Stream>(
    Identified { route, caller, .. }: &Identified<'_>,
    body: &mut RequestBody<B>,
) -> bool {
    let (Some(find), Ok(caller)) = (route.endpoint.find_selector, caller) else { return false };
    let Incoming { app, head, .. } = route.request;
    let body = peek(route.request, route.endpoint, body).await.unwrap_or_default();
    let selector = find(&UncountedRequest {
        app,
        tenant: caller.tenant().ok().map(|tenant| tenant.id()),
        provider: route.parameters.get("provider"),
        query: head.uri.query().unwrap_or_default(),
        headers: &head.headers,
        body: &body,
    });
    let Some(selector) = selector else { return false };
    // Boxed to keep the future of all other requests small.
    Box::pin(selector.leads_to_connection(app, caller)).await.unwrap_or(false)
}

/// Returns the counter of the visitor for whom a server sends the request, or else that of the caller.
async fn counter_of_visitor<B: Stream>(
    identified: &Identified<'_>,
    body: &mut RequestBody<B>,
    progress: &Progress,
) -> Counter {
    let Route { request, endpoint, .. } = identified.route;
    let Incoming { app, head, .. } = request;
    let caller = match identified.caller.as_deref() {
        Ok(caller @ Caller { credential: Credential::Session(session), .. })
            if endpoint.counted_for == CountedFor::OwnSession && !caller.is_server() =>
        {
            return Counter::Visitor(Key::Session(session.session()));
        }
        Ok(caller)
            if endpoint.counted_for == CountedFor::InResponse
                && access::check_level(endpoint, caller).is_ok() =>
        {
            return Counter::InResponse;
        }
        Ok(caller) if endpoint.counted_for != CountedFor::Server && caller.is_server() => caller,
        Err(error) if error.retry_reason().is_none() => {
            return of_rejected_token(app, head, progress)
                .map_or(Counter::Caller, Counter::Visitor);
        }
        _ => return Counter::Caller,
    };
    let body = peek(request, endpoint, body).await.unwrap_or_default();
    let is_reload = || head.headers.get(CACHE_CONTROL).is_some_and(|value| value == "no-cache");
    match (endpoint.counted_for, &caller.credential) {
        (CountedFor::Session, Credential::Session(_)) => Counter::Caller,
        (CountedFor::Session, _) if endpoint.is_token_check => Counter::Caller,
        (CountedFor::Session, _) => {
            let key = match of_refresh_token(&body) {
                // Boxed to keep the future small, because few requests have an access token in their body.
                None => Box::pin(of_access_token(app, caller, &body, identified.client)).await,
                key => key,
            };
            key.map_or(Counter::Caller, Counter::Visitor)
        }
        (CountedFor::Login, _) => of_code(&body).map_or(Counter::Caller, Counter::Visitor),
        (CountedFor::NobodyOnReload, _) if is_reload() => Counter::Nobody,
        _ => Counter::Caller,
    }
}

/// Returns the counter for an authentic access token that was rejected, such as that of a stale cookie. It differs from
/// the counter of the session, which an expired token must not exhaust.
fn of_rejected_token(app: &App, request: &RequestHead, progress: &Progress) -> Option<Key> {
    let cached = || app.runtime().ok()?.verified_earlier(caller::access_token(&request.headers)?);
    Some(Key::Token(*progress.credentials.token.or_else(cached)?.session.as_bytes()))
}

fn of_refresh_token(body: &[u8]) -> Option<Key> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Body<'a> {
        refresh_token: &'a str,
    }
    let Body { refresh_token } = serde_json::from_slice(body).ok()?;
    of_secret(RefreshToken::family_part(refresh_token)?)
}

/// Returns the counter of the token's session, or of the visitor's network for an invalid token. The claims of a forged
/// token select no counter, because anybody could then exhaust the limit of a session whose id they have seen.
async fn of_access_token(app: &App, caller: &Caller, body: &[u8], client: IpAddr) -> Option<Key> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Body {
        access_token: String,
    }
    let Body { access_token } = serde_json::from_slice(body).ok()?;
    let backend = caller.api_key.as_ref()?;
    let runtime = app.runtime().ok()?;
    Some(match runtime.verify_in(&backend.tenant, &access_token).await {
        Ok(verified) => Key::Session(verified.session),
        Err(_) => Key::ClientAt(*backend.key.id.as_bytes(), Network::of(client)),
    })
}

fn of_code(body: &[u8]) -> Option<Key> {
    #[derive(Deserialize)]
    struct Body {
        code: String,
    }
    let Body { code } = serde_json::from_slice(body).ok()?;
    of_secret(code.trim())
}

/// Only a holder of the secret reaches this counter, so the secret needs no verification.
fn of_secret(secret: &str) -> Option<Key> {
    SecretHash::of(secret).0.first_chunk().copied().map(Key::Token)
}
