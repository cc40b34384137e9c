//! Recognition of the requests that belong to a login through a connection. They count in the bucket `sso`.
//!
//! Invariant: no request in that bucket checks a password, or mails a link or a code.

use http::HeaderMap;
use janua_base::email::EmailAddress;
use janua_base::ids::ConnectionId;
use janua_base::secret::{Purpose, Secret};

use crate::app::App;
use crate::caller::Caller;
use crate::endpoint::Endpoint;
use crate::endpoint::router::Parameters;
use crate::error::Error;
use crate::request::body::{RequestBody, Stream};
use crate::request::request_head::RequestHead;

/// A request that is not counted or validated yet.
pub struct UncountedRequest<'a> {
    pub app: &'a App,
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
    async fn leads_to_connection(self, app: &App, caller: &Caller) -> Result<bool, Error> {
        Ok(match self {
            Self::Provider(name) => name.parse::<ConnectionId>().is_ok(),
            Self::Email { email, is_chosen } => {
                let found = caller.tenant()?.discover(&email).await?;
                found.is_some_and(|found| found.applies(is_chosen))
            }
            Self::Token(token, purpose) => app.runtime()?.is_of_connection(&token, purpose)?,
        })
    }
}

/// True if a request belongs to a login through a connection. A failed lookup counts as another login.
pub(crate) async fn is_single_sign_on<B: Stream>(
    app: &App,
    endpoint: &Endpoint,
    parameters: &Parameters,
    request: &RequestHead,
    body: &mut RequestBody<B>,
    resolved: &Result<Caller, Error>,
) -> bool {
    let (Some(find), Ok(caller)) = (endpoint.find_selector, resolved) else { return false };
    let body =
        body.read_for(Some(endpoint), &request.headers, &app.settings).await.unwrap_or_default();
    let selector = find(&UncountedRequest {
        app,
        provider: parameters.get("provider"),
        query: request.uri.query().unwrap_or_default(),
        headers: &request.headers,
        body: &body,
    });
    let Some(selector) = selector else { return false };
    // Boxed to keep the future of all other requests small.
    Box::pin(selector.leads_to_connection(app, caller)).await.unwrap_or(false)
}
