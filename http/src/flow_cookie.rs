//! Cookie that binds a login with an upstream provider to the browser that started it.

use http::HeaderValue;
use janua_identity::upstream::{FLOW_SECONDS, StartedFlow};

use crate::call::Call;
use crate::cookies;
use crate::error::Error;

/// Creates the `Set-Cookie` header for a flow.
pub fn set(call: &Call, started: &StartedFlow) -> Result<HeaderValue, Error> {
    let name = name(call, &started.flow);
    let https = call.app.settings.is_https();
    cookies::set(&name, started.browser.expose(), FLOW_SECONDS, https).ok_or_else(Error::internal)
}

/// Returns the cookie name of a flow. Each flow has its own cookie, so that two tabs do not
/// interfere.
pub fn name(call: &Call, flow: &str) -> String {
    cookies::name(&format!("janua_oauth_{flow}"), call.app.settings.is_https())
}
