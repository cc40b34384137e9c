//! Responses at the assertion consumer service (SAML Profiles §4.1.4).
//!
//! Invariant: an assertion's `ID` is marked as used in the same log entry that accepts the response.
//! Otherwise a stolen response that is posted to two nodes at once could be accepted twice.

use janua_base::ids::ConnectionId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::upstream_account::Account;
use serde::{Deserialize, Serialize};

use crate::features::upstream::{CompleteProviderLogin, Flow, FlowOutcome};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index::{self, Subject};
use crate::identity::single_sign_on::saml::{Failure, ReceivedAttributes};
use crate::identity::single_sign_on::{Connection, Protocol};

/// An assertion that was accepted. The record remains until the assertion expires.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UsedAssertion {
    expires: Timestamp,
}

impl Record for UsedAssertion {
    const KIND: u16 = 152;
    const BOUND: Bound = Bound::Expiry(&["api"]);
    /// The connection, and the hash of the `ID`.
    type Key<'a> = (ConnectionId, SecretHash);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// The identity of a valid assertion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssertionId {
    /// `ID`
    pub id: String,
    /// The time from which validation rejects the assertion.
    pub expires: Timestamp,
}

/// The content of a valid response.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct VerifiedLogin {
    pub assertion: AssertionId,
    pub account: Account,
    pub attributes: ReceivedAttributes,
}

/// The response to a flow, until the browser presents the flow's cookie.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReceivedResponse {
    /// Hash of the secret that only the sender of the response has received.
    pub code: SecretHash,
    pub login: Result<VerifiedLogin, Failure>,
}

/// Stores the first response to a flow, valid or not. It changes no account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptResponse {
    pub connection: ConnectionId,
    /// Hash of the `RelayState`.
    pub state: SecretHash,
    pub response: ReceivedResponse,
}

/// Logs in with a response that belongs to no flow (IdP-initiated login).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogInUnsolicited {
    pub assertion: AssertionId,
    pub login: CompleteProviderLogin,
}

impl Flow {
    /// True if the flow belongs to this connection and its present issuer, and has no response yet.
    pub fn awaits_response(&self, connection: &Connection) -> bool {
        self.response.is_none()
            && self.provider == connection.id.to_string()
            && self.issuer == connection.issuer()
    }
}

impl AssertionId {
    /// Marks the assertion as used. Returns the failure if it cannot be used.
    fn spend(
        &self,
        context: &mut ApplyContext<'_, '_>,
        connection: ConnectionId,
    ) -> Result<Option<Failure>, ApplyError> {
        let Self { id, expires } = self;
        let at = context.now;
        let key = (connection, SecretHash::of(id));
        // The record of an expired assertion may be removed already.
        let (reason, message) = if *expires <= at {
            ("time", format!("Expected a time before {expires}, but it is {at}"))
        } else if context.contains::<UsedAssertion>(key)? {
            ("replay", format!("Expected an unused assertion ID, received {id}"))
        } else {
            context.put::<UsedAssertion>(key, &UsedAssertion { expires: *expires })?;
            return Ok(None);
        };
        Ok(Some(Failure { reason: reason.into(), message, at }))
    }
}

impl Command for AcceptResponse {
    const NAME: &'static str = "single_sign_on.accept_response";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let Self { connection, state, mut response } = self;
        let mut connection =
            context.view().connection(connection)?.ok_or(Rejection::InvalidToken)?;
        let (mut token, mut flow) = OneTimeToken::find::<Flow>(context, state)?;
        if !flow.awaits_response(&connection) {
            return Err(Rejection::InvalidToken.into());
        }
        if let Ok(login) = &response.login
            && let Some(failure) = login.assertion.spend(context, connection.id)?
        {
            response.login = Err(failure);
        }
        match (&response.login, &mut connection.protocol) {
            (_, Protocol::Oidc(_)) => return Err(Rejection::InvalidToken.into()),
            (Ok(login), _) => {
                if let Some(email) = &login.account.email {
                    let subject = Subject::Address(email);
                    subject_index::add::<OneTimeToken>(context, subject, state, token.expires)?;
                }
            }
            (Err(failure), Protocol::Saml(saml)) => {
                saml.last_failure = Some(failure.clone());
                connection.put(context)?;
            }
        }
        flow.response = Some(response);
        token.set_payload(&flow)?;
        context.put::<OneTimeToken>(state, &token)?;
        Ok(FlowOutcome::CodeIssued)
    }
}

impl Command for LogInUnsolicited {
    const NAME: &'static str = "single_sign_on.log_in_unsolicited";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let account = &self.login.account;
        let id = account.connection().ok_or(Rejection::InvalidToken)?;
        let is_allowed = context.view().connection(id)?.is_some_and(|connection| {
            connection.unsolicited_page().is_some() && connection.issuer() == account.issuer
        });
        if !is_allowed || self.assertion.spend(context, id)?.is_some() {
            return Err(Rejection::InvalidToken.into());
        }
        self.login.apply(context)
    }
}

impl Connection {
    /// The page that receives IdP-initiated logins, if the connection accepts them now.
    pub fn unsolicited_page(&self) -> Option<&str> {
        self.saml().filter(|_| self.is_enabled)?.idp_initiated_page.as_deref()
    }
}
