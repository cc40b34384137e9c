//! Browsers: callers with the cookie of a session.

use http::HeaderMap;
use janua_actors::error::RequestError;
use janua_actors::session::Usage;

use super::{Caller, Credential};
use crate::app::App;
use crate::endpoint::{Endpoint, Limit};
use crate::error::Error;

/// Authenticates an anonymous caller by the cookie for its tenant, if the protocol of the endpoint accepts one.
pub(super) async fn authenticate(
    app: &App,
    endpoint: &Endpoint,
    headers: &HeaderMap,
    caller: Caller,
) -> Result<Caller, Error> {
    let tenant = caller.tenant.as_ref().map(|tenant| tenant.id());
    let tenant = tenant.or(app.settings.default_tenant.as_ref());
    let Some(cookie) = tenant.and_then(|id| endpoint.protocol.session_cookie(app, headers, id))
    else {
        return Ok(caller);
    };
    // Boxed to keep the future small, because most requests have no cookie.
    let session = Box::pin(caller.tenant()?.authenticate_browser(&cookie, endpoint.usage)).await?;
    Ok(Caller { credential: Credential::Session(session), named_tenant: true, ..caller })
}

/// Adds the session of a valid cookie to the caller of a public page, so that the request counts for that session.
pub(super) async fn recognize(
    app: &App,
    endpoint: &Endpoint,
    headers: &HeaderMap,
    mut caller: Caller,
) -> Result<Caller, Error> {
    if !matches!(endpoint.limit, Limit::Free | Limit::Authentication | Limit::SingleSignOn)
        && let Some(tenant) = &caller.tenant
        && let Some(cookie) = endpoint.protocol.session_cookie(app, headers, tenant.id())
    {
        match Box::pin(tenant.authenticate_browser(&cookie, Usage::Passive)).await {
            Ok(session) => caller.credential = Credential::Session(session),
            Err(RequestError::Rejected(..)) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(caller)
}
