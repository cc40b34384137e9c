//! Cookies of the hosted pages. Scripts cannot read them, and forms of other sites are sent without
//! them.
//!
//! Invariant: each cookie belongs to one tenant. Tenants can share a host, and a tenant's style sheet can read its pages.
//! A shared cookie would let that tenant learn, or replace, what binds a browser to a neighbour's accounts.

use http::HeaderMap;
use http::header::SET_COOKIE;
use janua_base::ids::TenantId;
use janua_http::app::App;
use janua_http::browser::cookies;
use janua_http::response::output::Response;

/// A cookie of the hosted pages, with its tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cookie<'a> {
    /// Secret of the browser. Its forms, redirect flows and mailed links have values that derive from it.
    Form(&'a TenantId),
    /// Secret of the browser's session.
    Session(&'a TenantId),
    /// Device token from the last login. It outlasts the session.
    Device(&'a TenantId),
    /// Temporary token of a login with open steps.
    SecondFactor(&'a TenantId),
    /// Challenge of the code that was mailed last.
    EmailCode(&'a TenantId),
    /// Token of an invitation, while the visitor signs in.
    Invitation(&'a TenantId),
    /// Token of a verification link, while the visitor signs in.
    Verification(&'a TenantId),
    /// Ticket that replaces "Continue as …" once.
    Arrival(&'a TenantId),
}

impl Cookie<'_> {
    /// Returns the name of the cookie, which has a prefix under HTTPS.
    pub fn name(self, is_https: bool) -> String {
        let (kind, tenant) = match self {
            Self::Form(tenant) => ("janua-form", tenant),
            Self::Session(tenant) => ("janua-session", tenant),
            Self::Device(tenant) => ("janua-device", tenant),
            Self::SecondFactor(tenant) => ("janua-second-factor", tenant),
            Self::EmailCode(tenant) => ("janua-email-code", tenant),
            Self::Invitation(tenant) => ("janua-invitation", tenant),
            Self::Verification(tenant) => ("janua-verification", tenant),
            Self::Arrival(tenant) => ("janua-arrival", tenant),
        };
        if *tenant == TenantId::default_tenant() {
            return cookies::name(kind, is_https);
        }
        cookies::name(&format!("{kind}-{tenant}"), is_https)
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
