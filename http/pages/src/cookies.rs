//! Cookies of the hosted pages. Scripts cannot read them, and forms of other sites are sent without
//! them.

use http::HeaderMap;
use http::header::SET_COOKIE;
use janua_http::app::App;
use janua_http::cookies;
use janua_http::output::Response;

/// A cookie of the hosted pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cookie {
    /// Binds a form to the browser that received it.
    Form,
    /// Access token of the session that the account page shows.
    Session,
    /// Pending second factor of a login: the temporary token and the accepted methods.
    SecondFactor,
    /// Token of a setup link, while its page redirects the browser.
    Setup,
    /// Token of an invitation, while the visitor signs in.
    Invitation,
    /// Token that confirms a new address, while the visitor signs in.
    NewAddress,
}

impl Cookie {
    const fn name(self) -> &'static str {
        match self {
            Self::Form => "janua-form",
            Self::Session => "janua-session",
            Self::SecondFactor => "janua-second-factor",
            Self::Setup => "janua-setup",
            Self::Invitation => "janua-invitation",
            Self::NewAddress => "janua-new-address",
        }
    }

    /// Returns the value of the cookie in a request.
    pub fn of(self, app: &App, headers: &HeaderMap) -> Option<String> {
        let value = cookies::get(headers, &cookies::name(self.name(), app.settings.is_https()));
        value.filter(|value| !value.is_empty()).map(str::to_owned)
    }

    /// Sets the cookie for the given number of seconds.
    pub fn set(self, app: &App, response: &mut Response, value: &str, seconds: u64) {
        let name = cookies::name(self.name(), app.settings.is_https());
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
