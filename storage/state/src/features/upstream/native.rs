//! Login with the ID token that a mobile app has received from a dialog of its operating system.
//!
//! Invariant: the nonce is used up in the same log entry as the login. If that happened later, a copied ID
//! token could start a second session. If it happened earlier, the app could not retry after a failed hook.

use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{CompleteProviderLogin, FlowOutcome};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;

/// Lifetime of a nonce, in milliseconds.
const NONCE_TTL_MS: u64 = 10 * 60 * 1000;

/// Payload of the nonce of one native login.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct NativeNonce {
    /// The provider whose ID token must contain the nonce.
    pub provider: String,
}

impl TokenPayload for NativeNonce {
    const NAME: &'static str = "oauth.native_nonce";

    fn subject(&self) -> Option<Subject<'_>> {
        None
    }
}

/// Issues a nonce. The reply is its expiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IssueNonce {
    pub nonce: SecretHash,
    pub provider: String,
}

impl Command for IssueNonce {
    const NAME: &'static str = "oauth.issue_nonce";
    const CLASS: Class = Class::Login;
    type Reply = Timestamp;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Timestamp, ApplyError> {
        context.view().require_provider(&self.provider)?;
        let payload = NativeNonce { provider: self.provider };
        OneTimeToken::issue(context, self.nonce, &payload, NONCE_TTL_MS)
    }
}

/// Logs in with the account of a verified ID token, and uses its nonce up.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogInNatively {
    pub nonce: SecretHash,
    pub login: CompleteProviderLogin,
}

impl Command for LogInNatively {
    const NAME: &'static str = "oauth.log_in_natively";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        match OneTimeToken::find::<NativeNonce>(context, self.nonce) {
            Ok((token, nonce)) if nonce.provider == self.login.account.provider => {
                token.consume(context, self.nonce)?;
            }
            Ok(_) | Err(ApplyError::Rejected(_)) => {
                return Err(Rejection::InvalidCredentials.into());
            }
            Err(error) => return Err(error),
        }
        self.login.apply(context)
    }
}
