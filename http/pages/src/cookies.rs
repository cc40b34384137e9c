//! Cookies of the hosted pages. Scripts cannot read them, and forms of other sites are sent without
//! them.

use http::HeaderMap;
use http::header::SET_COOKIE;
use janua_base::ids::TenantId;
use janua_http::app::App;
use janua_http::browser::cookies;
use janua_http::response::output::Response;

/// A cookie of the hosted pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cookie<'a> {
    /// Binds a form to the browser that received it.
    Form,
    /// Secret of the browser's session in a tenant.
    Session(&'a TenantId),
    /// Device token from the last login in a tenant. It outlasts the session.
    Device(&'a TenantId),
    /// Temporary token of a login with open steps.
    SecondFactor,
    /// Challenge of the code that was mailed last.
    EmailCode,
    /// Token of a setup link, while its page redirects the browser.
    Setup,
    /// Token of an invitation, while the visitor signs in.
    Invitation,
    /// Token of a verification link, while the visitor signs in.
    Verification,
    /// Ticket that replaces "Continue as …" once.
    Arrival,
}

impl Cookie<'_> {
    /// Returns the name of the cookie, which has a prefix under HTTPS.
    pub fn name(self, is_https: bool) -> String {
        let name = match self {
            Self::Form => "janua-form",
            Self::Session(tenant) if *tenant == TenantId::default_tenant() => "janua-session",
            Self::Session(tenant) => &format!("janua-session-{tenant}"),
            Self::Device(tenant) if *tenant == TenantId::default_tenant() => "janua-device",
            Self::Device(tenant) => &format!("janua-device-{tenant}"),
            Self::SecondFactor => "janua-second-factor",
            Self::EmailCode => "janua-email-code",
            Self::Setup => "janua-setup",
            Self::Invitation => "janua-invitation",
            Self::Verification => "janua-verification",
            Self::Arrival => "janua-arrival",
        };
        cookies::name(name, is_https)
    }

    /// Returns the value of the cookie in a request.
    pub fn of(self, app: &App, headers: &HeaderMap) -> Option<String> {
        let value = cookies::get(headers, &self.name(app.settings.is_https()));
        value.filter(|value| !value.is_empty()).map(str::to_owned)
    }

    /// Sets the cookie for the given number of seconds.
    pub fn set(self, app: &App, response: &mut Response, value: &str, seconds: u64) {
        let name = self.name(app.settings.is_https());
        if let Some(mut line) = cookies::set(&name, value, seconds, app.settings.is_https()) {
            line.set_sensitive(true);
            response.headers_mut().append(SET_COOKIE, line);
        }
    }

    /// Removes the cookie.
    pub fn clear(self, app: &App, response: &mut Response) {
        self.set(app, response, "", 0);
    }
}
