//! Cookie that binds a login with an upstream provider to the browser that started it.

use http::HeaderValue;
use janua_base::secret::Secret;

use crate::browser::cookies;
use crate::error::Error;
use crate::settings::Settings;

/// Creates the `Set-Cookie` header for a flow.
pub fn set(
    settings: &Settings,
    flow: &str,
    browser: &Secret,
    seconds: u64,
) -> Result<HeaderValue, Error> {
    let name = name(settings, flow);
    let https = settings.is_https();
    cookies::set(&name, browser.expose(), seconds, https)
        .ok_or_else(|| Error::internal("the cookie of a login is no valid header"))
}

/// Returns the cookie name of a flow. Each flow has its own cookie, so that two tabs do not
/// interfere.
pub fn name(settings: &Settings, flow: &str) -> String {
    cookies::name(&format!("janua_oauth_{flow}"), settings.is_https())
}
