//! Recognition of the requests that belong to a login through a connection. They count in the bucket `sso`.
//!
//! Invariant: no request in that bucket checks a password, or mails a link or a code. Its limit is large
//! enough for an office behind one IP address, and would otherwise give an attacker many more guesses and
//! mails.

use http::HeaderMap;
use janua_base::email::EmailAddress;
use janua_base::ids::{ConnectionId, TenantId};
use janua_base::secret::{Purpose, Secret};

use super::Endpoint;
use crate::app::App;
use crate::caller::Caller;
use crate::error::Error;

/// A request that is not counted or validated yet.
pub struct UncountedRequest<'a> {
    pub app: &'a App,
    pub tenant: Option<&'a TenantId>,
    /// The parameter `provider` of the path.
    pub provider: Option<&'a str>,
    pub query: &'a str,
    pub headers: &'a HeaderMap,
    pub body: &'a [u8],
}

/// The value by which the handler of a request selects its login.
pub enum LoginSelector {
    /// The name of a provider, or the id of a connection.
    Provider(String),
    /// The email address in a form. `is_chosen` is true if the visitor wants no other method than single sign-on.
    Email { email: EmailAddress, is_chosen: bool },
    /// The first step of the sign-in page, without a password. It only looks for a connection. In `auth`, each login
    /// would count twice.
    Discovery,
    /// A login code, or the token of an unfinished login.
    Token(Secret, Purpose),
}

/// A function that finds the selector in the requests of an endpoint.
pub type FindSelector = fn(&UncountedRequest<'_>) -> Option<LoginSelector>;

impl Endpoint {
    /// Counts a request in the bucket `sso` if its selector leads to a connection.
    pub fn serves_single_sign_on(mut self, find: FindSelector) -> Self {
        self.find_selector = Some(find);
        self
    }
}

impl LoginSelector {
    pub(crate) async fn leads_to_connection(
        self,
        app: &App,
        caller: &Caller,
    ) -> Result<bool, Error> {
        Ok(match self {
            Self::Provider(name) => name.parse::<ConnectionId>().is_ok(),
            Self::Email { email, is_chosen } => {
                let found = caller.tenant()?.discover(&email).await?;
                found.is_some_and(|found| found.applies(is_chosen))
            }
            Self::Discovery => true,
            Self::Token(token, purpose) => app.runtime()?.is_of_connection(&token, purpose)?,
        })
    }
}
