//! Browsers: callers with the cookie of a session.

use http::HeaderMap;

use super::{Caller, Credential};
use crate::app::App;
use crate::endpoint::Endpoint;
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
