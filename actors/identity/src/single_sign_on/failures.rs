//! The failures of a connection that no command of its login stores.
//!
//! Invariant: a request records at most one failure, which replaces the previous one and writes no event.
//! Anybody can send a callback that fails, and could otherwise fill the disk and the audit log that way.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_base::ids::ConnectionId;
use janua_services::upstream::{Provider, UpstreamError};
use janua_state::features::upstream::RecordFailure;
use janua_state::frame::command::Rejection;
use janua_state::identity::failures::Dependency;
use janua_state::identity::single_sign_on::Failure;

use super::Connections;

/// Maximum length of the cause of a failed call to a provider, in characters.
const MAX_CAUSE_LENGTH: usize = 300;

/// Maximum length of the `error` of a callback, in characters.
const MAX_ERROR_LENGTH: usize = 40;

impl Connections<'_> {
    /// Converts the result of a call to a provider. If that is a connection, an error becomes its last failure.
    pub(crate) async fn record_result<T>(
        self,
        context: &Context,
        provider: &Provider,
        result: Result<T, UpstreamError>,
    ) -> Result<T, RequestError> {
        let (error, is_fault) = match result {
            Ok(value) => return Ok(value),
            Err(UpstreamError::Fault(error)) => (*error, true),
            Err(error) => (error, false),
        };
        Box::pin(self.record_error(context, provider, &error, is_fault)).await;
        match error {
            // Only the person who tests a connection receives the reason.
            UpstreamError::LoginRejected(_) if !provider.is_test() => {
                Err(Rejection::InvalidCredentials.into())
            }
            error => Err(error.into()),
        }
    }

    async fn record_error(
        self,
        context: &Context,
        provider: &Provider,
        error: &UpstreamError,
        is_fault: bool,
    ) {
        if provider.organization().is_none()
            && (is_fault
                || matches!(error, UpstreamError::Unavailable(_) | UpstreamError::RateLimited(_)))
        {
            let cause = error.to_string();
            self.tenant.report_result(Dependency::Provider, &provider.name, Some(&cause)).await;
        }
        let Some(connection) = connection_of(provider) else { return };
        let (reason, cause, is_fault) = match error {
            UpstreamError::LoginRejected(Some(cause)) => ("token", cause, is_fault),
            UpstreamError::RateLimited(cause) => ("provider", cause, false),
            // A stranger's code can cause a server error too, so a second request decides.
            UpstreamError::Unavailable(cause) => {
                let payer = self.tenant.payer(provider.organization());
                let upstream = &self.tenant.node().upstream;
                ("provider", cause, is_fault || upstream.is_down(payer, provider).await)
            }
            _ => return,
        };
        let cause = cause.replace(&format!("provider {connection}"), "provider");
        let letters = cause.chars().filter(|letter| !letter.is_control());
        let failure = self.failure(reason, letters.take(MAX_CAUSE_LENGTH).collect());
        self.store(context, RecordFailure { connection, failure, is_fault }).await;
    }

    /// Stores the `error` of a callback. Anybody can send one, so only its first word remains.
    pub(crate) async fn record_denial(self, context: &Context, provider: &Provider, error: &str) {
        let Some(connection) = connection_of(provider) else { return };
        let word = error.chars().take_while(|one| one.is_ascii_alphanumeric() || *one == '_');
        let word: String = word.take(MAX_ERROR_LENGTH).collect();
        let message = format!("the provider returned the error \"{word}\"");
        self.record_failure(context, connection, "status", message).await;
    }

    /// Stores that the `iss` of a callback is wrong or missing, and returns the error of that request.
    pub(crate) async fn reject_issuer(
        self,
        context: &Context,
        provider: &Provider,
    ) -> RequestError {
        if let Some(connection) = connection_of(provider) {
            let message = "the parameter iss of the callback is missing, or names another issuer";
            self.record_failure(context, connection, "issuer", message.into()).await;
        }
        Rejection::InvalidToken.into()
    }

    /// Stores a failure that a stranger may have caused.
    pub(super) async fn record_failure(
        self,
        context: &Context,
        connection: ConnectionId,
        reason: &str,
        message: String,
    ) {
        let failure = self.failure(reason, message);
        self.store(context, RecordFailure { connection, failure, is_fault: false }).await;
    }

    fn failure(self, reason: &str, message: String) -> Failure {
        Failure { reason: reason.into(), message, at: self.tenant.node().clock.now() }
    }

    /// Proposes a failure. This is best effort: the login fails with its own error in any case.
    async fn store(self, context: &Context, record: RecordFailure) {
        let connection = record.connection;
        if let Err(error) = self.tenant.propose(&context.for_step(), record).await {
            tracing::debug!(%connection, %error, "a failed login was not recorded");
        }
    }
}

/// The connection that an OpenID provider stands for; `None` for a provider of the tenant.
fn connection_of(provider: &Provider) -> Option<ConnectionId> {
    provider.name.parse().ok()
}
