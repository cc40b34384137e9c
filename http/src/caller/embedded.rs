//! The application that embeds the node: a caller without a credential.
//!
//! Invariant: only [`Listener::Embedded`] creates this caller, and no socket leads to that listener. If a
//! header selected it, any visitor of the application could send that header and gain full access.
//!
//! Decision: its commands run with the operator's authority. A lower one would protect nothing, because the
//! application can open the data directory anyway. Like a backend, it cannot act in a suspended tenant.

use http::{HeaderMap, HeaderName};
use janua_actors::runtime::SessionCaller;
use janua_state::frame::authorization::Principal;

use super::{Caller, Claims, Credential, single};
use crate::app::{App, Listener};
use crate::endpoint::{Endpoint, Limit};
use crate::error::Error;
use crate::request::request_head::RequestHead;

/// Header with which the application acts as a user, whose session it has checked: `USER_ID SESSION_ID`.
pub const SESSION: HeaderName = HeaderName::from_static("x-janua-session");

/// Returns the operator, or the user of the named session.
pub(super) async fn authenticate(
    app: &App,
    endpoint: &Endpoint,
    headers: &HeaderMap,
) -> Result<Caller, Error> {
    let mut caller = Caller::without_credentials();
    if let Some(name) = Claims::read(headers)?.tenant.filter(|_| endpoint.access.has_tenant()) {
        let tenant = app.tenant(&name).await?;
        tenant.require_active().await?;
        (caller.tenant, caller.named_tenant) = (Some(tenant), true);
    }
    if !headers.contains_key(SESSION) {
        caller.credential = Credential::Operator;
    } else if let Some(tenant) = caller.tenant.clone() {
        let ids = single(headers, &SESSION)?.and_then(|ids| ids.split_once(' '));
        let ids = ids.and_then(|(user, session)| user.parse().ok().zip(session.parse().ok()));
        let (user, session) = ids.ok_or_else(Error::invalid_token)?;
        let active = tenant.check(user, session, endpoint.usage).await?;
        caller.credential =
            Credential::Session(SessionCaller { tenant, active, token_expires: None });
        caller.application = Some(Principal::Operator);
    }
    Ok(caller)
}

/// True for the application's own request to an endpoint with the limit `api`. A request for a user counts as usual.
pub(crate) fn is_exempt_from_limit(endpoint: &Endpoint, request: &RequestHead) -> bool {
    request.listener == Listener::Embedded
        && matches!(endpoint.limit, Limit::Api | Limit::Revocation)
        && !request.headers.contains_key(SESSION)
}
