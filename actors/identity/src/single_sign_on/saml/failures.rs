//! The failures of a connection that no response to a flow stores.

use janua_actors::request::context::Context;
use janua_base::upstream_account::Account;
use janua_state::features::upstream::RecordFailure;
use janua_state::frame::command::Rejection;
use janua_state::identity::single_sign_on::Connection;
use janua_state::identity::single_sign_on::saml::Failure;

use super::Saml;
use crate::single_sign_on::Connections;

impl Saml<'_> {
    /// Stores `lastFailure`. This is best effort: the login fails with its own error in any case.
    pub(super) async fn record_failure(
        self,
        context: &Context,
        connection: &Connection,
        reason: &str,
        message: String,
    ) {
        let failure =
            Failure { reason: reason.into(), message, at: self.tenant.node().clock.now() };
        let record = RecordFailure { connection: connection.id, failure };
        if let Err(error) = self.tenant.propose(&context.for_step(), record).await {
            tracing::debug!(connection = %connection.id, %error, "a failed login was not recorded");
        }
    }

    /// Stores the rule about accounts that has rejected a valid assertion.
    ///
    /// Invariant: the message has only the domain of the email address, because it outlives the erasure of a user.
    pub(crate) async fn record_rejection(
        self,
        context: &Context,
        connection: &Connection,
        account: &Account,
        rejection: &Rejection,
    ) {
        let expected = match rejection {
            Rejection::AddressNotManaged => {
                let domains = Connections::of(self.tenant).verified_domains(connection).await;
                &format!(
                    "an email address in a verified domain [{}]",
                    domains.unwrap_or_default().join(", ")
                )
            }
            Rejection::EmailRequired => {
                "an attribute with the email address (see attributeMapping)"
            }
            Rejection::MembershipRequired => {
                "a member or an invited person, because jitProvisioning is off"
            }
            Rejection::AccountSuspended => "an account that is not suspended",
            Rejection::InsufficientPermissions => {
                "an existing account, because registration is closed"
            }
            Rejection::DeniedByHook(_) | Rejection::HookFailed => "a login that the hooks allow",
            other => &format!("a login that the rules allow ({other:?})"),
        };
        let received = match account.email.as_ref().and_then(|email| email.rsplit_once('@')) {
            Some((_, domain)) => &format!("a user at {domain}"),
            None => "a user without an email address",
        };
        let message = format!("Expected {expected}, received {received}");
        self.record_failure(context, connection, "account", message).await;
    }
}
