//! Challenges of authenticators, and the signatures that answer them.

use janua_base::encryption::Encrypted;
use janua_base::ids::{CredentialId, SessionId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::subject_index::Subject;
use crate::identity::sessions::wrong_proof;
use crate::identity::users::{Passkey, Status, User};

/// Lifetime of a challenge, in milliseconds.
pub const CHALLENGE_TTL_MS: u64 = 5 * 60 * 1000;

/// The payload of a challenge that an authenticator has to sign.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ceremony {
    pub purpose: CeremonyPurpose,
    /// State of the verifier, encrypted with the tenant's key.
    pub state: Encrypted,
}

/// The purpose of a challenge. It serves no other. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum CeremonyPurpose {
    /// Registration of a passkey.
    Register {
        /// User of the ceremony.
        user: UserId,
        /// The session that registers it.
        session: SessionId,
    },
    /// A login, or a step-up. A signature that starts a session may as well confirm one.
    LogIn(AllowedUser),
    /// The second factor of the login with this temporary token.
    SecondFactor(SecretHash),
    /// Registration of a passkey by the holder of this temporary token, or setup link of an administrator.
    SetUp(SecretHash),
}

/// The users who may answer a challenge. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AllowedUser {
    /// Every user with a passkey.
    Any,
    User(UserId),
    /// No user. The address has no passkey, and the response must not reveal it.
    None,
}

impl TokenPayload for Ceremony {
    const NAME: &'static str = "passkeys.ceremony";

    fn subject(&self) -> Option<Subject<'_>> {
        match self.purpose {
            CeremonyPurpose::Register { user, .. } => Some(Subject::User(user)),
            CeremonyPurpose::LogIn(AllowedUser::User(user)) => Some(Subject::UserChallenge(user)),
            // The temporary token or the link has a subject, and the challenge is useless without it.
            CeremonyPurpose::SecondFactor(_)
            | CeremonyPurpose::SetUp(_)
            | CeremonyPurpose::LogIn(AllowedUser::Any | AllowedUser::None) => None,
        }
    }
}

/// The signature of an authenticator, after a node has verified it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Assertion {
    pub challenge: SecretHash,
    /// The user of the passkey.
    pub user: UserId,
    /// The passkey.
    pub id: CredentialId,
    /// Signature counter of the passkey.
    pub counter: u32,
    /// True if the passkey was copied to other devices of its user.
    pub backed_up: bool,
    /// The new state of the verifier, as JSON.
    pub verifier: String,
}

impl Assertion {
    /// The purpose of the challenge.
    pub(crate) fn purpose(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<CeremonyPurpose, ApplyError> {
        let (_, ceremony) = OneTimeToken::find::<Ceremony>(context, self.challenge)?;
        Ok(ceremony.purpose)
    }

    /// Uses the challenge up and records the use of the passkey. Returns true if the signature is
    /// valid.
    ///
    /// Invariant: the signature counter is compared here, in `apply`, and only increases (WebAuthn §6.1.1).
    /// Otherwise two parallel logins could both pass with the same value, and a cloned authenticator would go
    /// unnoticed.
    pub(crate) fn accept(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let (challenge, _) = OneTimeToken::find::<Ceremony>(context, self.challenge)?;
        let passkey = context.get::<Passkey>((self.user, self.id))?;
        let mut passkey = passkey.ok_or(Rejection::InvalidCredentials)?;
        let user = context.get::<User>(self.user)?.ok_or(Rejection::InvalidCredentials)?;
        if user.status == Status::Suspended {
            return Err(Rejection::AccountSuspended.into());
        }
        challenge.consume(context, self.challenge)?;
        if (self.counter > 0 || passkey.counter > 0) && self.counter <= passkey.counter {
            record_failure(context, self.user.into(), POSSIBLE_CLONE);
            return Ok(false);
        }
        passkey.counter = self.counter;
        passkey.backed_up = self.backed_up;
        passkey.verifier = self.verifier;
        passkey.last_used = Some(context.now);
        passkey.needs_first_factor = false;
        passkey.save(context)?;
        Ok(true)
    }
}

/// The reason for which a signature with an old counter is rejected: two devices may have the key.
pub const POSSIBLE_CLONE: &str = "possible_clone";

/// Records an invalid signature in the audit log.
pub(super) fn record_failure(
    context: &mut ApplyContext<'_, '_>,
    user: Option<UserId>,
    reason: &str,
) {
    context.record(wrong_proof(user, "passkey", reason));
}
