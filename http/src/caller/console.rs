//! Administrators: callers with the cookie of the console.
//!
//! Invariant: no other origin can use the cookie, or a page that an administrator visits could act with their
//! role (CSRF). The cookie is `SameSite=Strict`, the request must pass the same-origin check, and the API
//! needs a header that no form can send. Pages below `/console/` have a token in their forms instead.

use http::{HeaderMap, HeaderName, HeaderValue};
use janua_actors::request::administrators::AdministratorCaller;
use janua_actors::session::Usage;
use janua_base::secret::Secret;

use super::{Caller, Claims, Credential, CredentialSource, claims};
use crate::app::App;
use crate::browser::cookies;
use crate::browser::same_origin::is_same_origin;
use crate::endpoint::Endpoint;
use crate::error::{Code, Error};

/// Header that makes the API accept the cookie.
pub(crate) const CONSOLE: HeaderName = HeaderName::from_static("x-janua-console");

/// Header of a request that is no activity of the session.
const POLL: HeaderName = HeaderName::from_static("x-janua-poll");

/// A cookie of the console.
#[derive(Debug, Clone, Copy)]
pub enum ConsoleCookie {
    /// Secret of the session.
    Session,
    /// Device token from the last login. It outlasts the session.
    Device,
    /// Binds a form to the browser that received it.
    Form,
}

impl ConsoleCookie {
    /// Name of the session's cookie without TLS.
    pub const SESSION_NAME: &str = "janua-console";

    fn name(self, app: &App) -> String {
        let name = match self {
            Self::Session => Self::SESSION_NAME,
            Self::Device => "janua-console-device",
            Self::Form => "janua-console-form",
        };
        cookies::name(name, app.settings.is_console_https())
    }

    /// Returns the value of the cookie in a request.
    pub fn of(self, app: &App, headers: &HeaderMap) -> Option<Secret> {
        cookies::get(headers, &self.name(app)).filter(|value| !value.is_empty()).map(Secret::given)
    }

    /// Creates the `Set-Cookie` header for the given number of seconds; `0` removes the cookie.
    pub fn set(self, app: &App, value: &str, seconds: u64) -> Option<HeaderValue> {
        let name = self.name(app);
        let https = app.settings.is_console_https();
        let mut line = match self {
            Self::Session | Self::Device => cookies::set_strict(&name, value, seconds, https),
            Self::Form => cookies::set(&name, value, seconds, https),
        }?;
        line.set_sensitive(true);
        Some(line)
    }
}

/// Returns the cookie if it is the credential of a request. A token or a key takes precedence.
pub(super) fn presented(app: &App, endpoint: &Endpoint, headers: &HeaderMap) -> Option<Secret> {
    let applies = endpoint.access.allows_administrators()
        && (is_set(headers, &CONSOLE) || endpoint.is_of_console())
        && claims::has_no_credentials(headers);
    applies.then(|| ConsoleCookie::Session.of(app, headers)).flatten()
}

/// Authenticates an administrator. A tenant in which they have no role does not exist.
pub(super) async fn authenticate(
    app: &App,
    endpoint: &Endpoint,
    claimed: CredentialSource<'_>,
    cookie: &Secret,
) -> Result<Caller, Error> {
    if !app.allows_operator_tokens(claimed.listener) {
        return Err(Error::invalid_token());
    }
    if !is_same_origin(claimed.headers) {
        let message = "Only pages of the console's own origin may use its cookie";
        return Err(Error::new(Code::InsufficientPermissions, message));
    }
    let usage = if is_set(claimed.headers, &POLL) { Usage::Passive } else { endpoint.usage };
    let node = app.runtime()?.node();
    let found = node.administrators()?.authenticate(node, cookie, usage).await;
    let administrator = found.map_err(|error| match Error::from(error) {
        ended if ended.code().status() == http::StatusCode::UNAUTHORIZED => {
            ended.with_message("The session of the console has ended; sign in again")
        }
        error => error,
    })?;
    let mut caller = Caller::without_credentials();
    if endpoint.is_tenant_scoped() {
        select_tenant(app, &Claims::read(claimed.headers)?, &administrator, &mut caller).await?;
    }
    Ok(Caller { credential: Credential::Administrator(Box::new(administrator)), ..caller })
}

async fn select_tenant(
    app: &App,
    claims: &Claims<'_>,
    administrator: &AdministratorCaller,
    caller: &mut Caller,
) -> Result<(), Error> {
    caller.named_tenant = claims.tenant.is_some();
    // An unknown tenant has the same error as one without a role.
    let hide = |error: Error| {
        if error.code() == Code::ResourceNotFound { Error::not_found() } else { error }
    };
    caller.tenant = super::tenant(app, claims, None).await.map_err(hide)?;
    administrator.roles().in_tenant(caller.tenant()?.number()).ok_or_else(Error::not_found)?;
    Ok(())
}

fn is_set(headers: &HeaderMap, name: &HeaderName) -> bool {
    headers.get(name).is_some_and(|value| value == "1")
}
