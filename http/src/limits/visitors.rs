//! Rate limits of the requests that an application sends for its visitors.
//!
//! Invariant: a visitor exhausts neither the limit of the application's secret key, nor that of its IP address.

use std::net::IpAddr;

use http::header::CACHE_CONTROL;
use janua_base::refresh_token::RefreshToken;
use janua_base::secret::SecretHash;
use serde::Deserialize;

use super::RateLimitSubject;
use super::key::{Key, Network};
use crate::app::App;
use crate::caller::{self, Caller, Credential};
use crate::endpoint::Endpoint;
use crate::error::Error;
use crate::pipeline::{RequestContext, access};
use crate::request::body::{RequestBody, Stream};
use crate::request::input::Schemas;
use crate::request::request_head::RequestHead;
use crate::response::output::{Output, Response};

/// The party for which an endpoint counts a request. Except for `OwnSession`, it applies to those with a secret key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CountedFor {
    /// The secret key; in the bucket `auth`, the IP address of its client.
    Server,
    /// The session of the access token, or of `refreshToken` or `accessToken` in the body.
    Session,
    /// Only the session, and not also its user. A thief with another session must not block the endpoint.
    OwnSession,
    /// The login whose `code` is in the body. The handler must reject an unknown code without a write.
    Login,
    /// Nobody, if the request reloads a cached document (`Cache-Control: no-cache`). Forged tokens cause such requests.
    NobodyOnReload,
    /// The party that the handler returns in [`Paid`], because only its result identifies the party. The handler runs
    /// before the count, so it only reads a few records. Its errors count for nobody.
    InResponse,
}

/// A response, with the party for which its request counts.
pub struct Paid<O>(pub O, pub RateLimitSubject);

impl<O: Output> Output for Paid<O> {
    fn respond(self) -> Result<Response, Error> {
        let mut response = self.0.respond()?;
        response.extensions_mut().insert(self.1);
        Ok(response)
    }

    fn describe(schemas: &mut Schemas) -> (http::StatusCode, utoipa::openapi::Response) {
        O::describe(schemas)
    }
}

/// Counts a request for the party of its response, unless it was counted before.
pub(crate) fn count_response(
    app: &App,
    context: &mut RequestContext<'_>,
    response: Response,
) -> Result<Response, Error> {
    if let (None, Some(endpoint)) = (context.counted, context.endpoint)
        && let Some(subject) = &context.subject
    {
        let (status, taken) = app.limits.take(endpoint.limit, subject);
        context.counted = Some(status);
        taken?;
    }
    Ok(response)
}

/// The counter of one request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Counter {
    Caller,
    /// The caller, in the bucket `sso`.
    SingleSignOn,
    Visitor(Key),
    Nobody,
    /// The count follows the handler.
    InResponse,
}

impl Endpoint {
    /// Declares the party for which the requests count.
    pub fn counted_for(mut self, counted_for: CountedFor) -> Self {
        self.counted_for = counted_for;
        self
    }
}

/// Selects the counter of a request. `client` is the IP address of the visitor, if a server has stated it.
pub(crate) async fn counter<B: Stream>(
    app: &App,
    endpoint: &Endpoint,
    request: &RequestHead,
    client: IpAddr,
    body: &mut RequestBody<B>,
    resolved: &Result<Caller, Error>,
    context: &RequestContext<'_>,
) -> Counter {
    let caller = match resolved {
        Ok(caller @ Caller { credential: Credential::Session(session), .. })
            if endpoint.counted_for == CountedFor::OwnSession && !caller.is_server() =>
        {
            return Counter::Visitor(Key::Session(session.session()));
        }
        Ok(caller)
            if endpoint.counted_for == CountedFor::InResponse
                && access::check(endpoint, caller).is_ok() =>
        {
            return Counter::InResponse;
        }
        Ok(caller) if endpoint.counted_for != CountedFor::Server && caller.is_server() => caller,
        Err(error) if error.retry_reason().is_none() => {
            return of_rejected_token(app, request, context)
                .map_or(Counter::Caller, Counter::Visitor);
        }
        _ => return Counter::Caller,
    };
    let body =
        body.read_for(Some(endpoint), &request.headers, &app.settings).await.unwrap_or_default();
    let is_reload = || request.headers.get(CACHE_CONTROL).is_some_and(|value| value == "no-cache");
    match (endpoint.counted_for, &caller.credential) {
        (CountedFor::Session, Credential::Session(_)) => Counter::Caller,
        (CountedFor::Session, _) if endpoint.is_token_check => Counter::Caller,
        (CountedFor::Session, _) => {
            let key = match of_refresh_token(&body) {
                // Boxed to keep the future small, because few requests have an access token in their body.
                None => Box::pin(of_access_token(app, caller, &body, client)).await,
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
fn of_rejected_token(
    app: &App,
    request: &RequestHead,
    context: &RequestContext<'_>,
) -> Option<Key> {
    let cached = || app.runtime().ok()?.verified_earlier(caller::access_token(&request.headers)?);
    Some(Key::Token(*context.credentials.token.or_else(cached)?.session.as_bytes()))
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
