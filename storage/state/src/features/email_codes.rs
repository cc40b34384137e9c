//! Login by a mailed code. The right code redeems a [magic link](super::magic_links), so either uses up the other.
//!
//! Invariant: an email address without an account gets challenges and counts of wrong codes too. Otherwise
//! the responses would tell an attacker which addresses have an account.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::features::magic_links;
use crate::features::upstream::FlowOutcome;
use crate::frame::capability::{Capability, CommandType, RecordType, TokenType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index::Subject;
use crate::identity::email_verification::MailRequested;
use crate::identity::login_policy::LoginMethod;
use crate::identity::sessions::{Method, wrong_proof};
use crate::identity::users::EmailOwner;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<Send>(), CommandType::of::<Verify>()],
    records: &[RecordType::of::<WrongEmailCodes>()],
    tokens: &[TokenType::of::<EmailChallenge>()],
    ..Capability::EMPTY
};

/// Maximum number of guesses for one challenge.
const MAX_GUESSES: u8 = 5;

/// Maximum number of wrong codes for one address within a `DAY`.
const MAX_WRONG_CODES: usize = 20;
const DAY: Duration = Duration::from_secs(86_400);

/// Payload of a challenge.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EmailChallenge {
    /// Normalized address.
    pub email: String,
    /// The token that the right code redeems.
    pub link: SecretHash,
    code: SecretHash,
    guesses: u8,
}

impl TokenPayload for EmailChallenge {
    const NAME: &'static str = "email_codes.challenge";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::Address(&self.email))
    }
}

/// Times of the wrong codes for an address, under its digest. The newest is last.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct WrongEmailCodes(Vec<Timestamp>);

impl Record for WrongEmailCodes {
    const KIND: u16 = 227;
    const BOUND: Bound = Bound::Expiry(&["authentication"]);
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        self.0.last().map(|newest| newest.after(DAY))
    }
}

/// Requests a mail with a code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Send {
    pub challenge: SecretHash,
    /// HMAC of challenge and code.
    pub code: SecretHash,
    pub link: magic_links::Send,
}

/// Logs in by a code, or counts a wrong one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Verify {
    pub challenge: SecretHash,
    /// HMAC of challenge and code.
    pub code: SecretHash,
    pub link: magic_links::Redeem,
}

impl Command for Send {
    const NAME: &'static str = "email_codes.send";
    const CLASS: Class = Class::Login;
    type Reply = MailRequested;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<MailRequested, ApplyError> {
        context.view().require_method(LoginMethod::EmailCode)?;
        let Self { challenge, code, link } = self;
        let payload =
            EmailChallenge { email: link.email.clone(), link: link.mail.token, code, guesses: 0 };
        OneTimeToken::issue(context, challenge, &payload, link.mail.mail.ttl_ms)?;
        link.send(context, Method::EmailCode)
    }
}

impl Command for Verify {
    const NAME: &'static str = "email_codes.verify";
    const CLASS: Class = Class::Login;
    type Reply = FlowOutcome;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        context.attempt_login(Method::EmailCode, None);
        context.view().require_method(LoginMethod::EmailCode)?;
        self.verify(context).map_err(|error| match error {
            ApplyError::Rejected(Rejection::InvalidToken | Rejection::TokenUsed) => {
                Rejection::InvalidCode.into()
            }
            other => other,
        })
    }
}

impl Verify {
    fn verify(self, context: &mut ApplyContext<'_, '_>) -> Result<FlowOutcome, ApplyError> {
        let (mut token, mut challenge) =
            OneTimeToken::find::<EmailChallenge>(context, self.challenge)?;
        let user = context.get::<EmailOwner>(&challenge.email)?.map(|owner| owner.0);
        context.attempt_login(Method::EmailCode, user);
        let address = SecretHash::of(&challenge.email);
        let mut wrong = context.get::<WrongEmailCodes>(address)?.unwrap_or_default();
        wrong.0.retain(|at| context.now.distance(*at) < DAY);
        if challenge.guesses >= MAX_GUESSES || wrong.0.len() >= MAX_WRONG_CODES {
            return Err(Rejection::InvalidCode.into());
        }
        if (self.code, self.link.token) == (challenge.code, challenge.link) {
            token.consume(context, self.challenge)?;
            return self.link.redeem(context, Method::EmailCode);
        }
        challenge.guesses += 1;
        token.set_payload(&challenge)?;
        context.put::<OneTimeToken>(self.challenge, &token)?;
        wrong.0.push(context.now);
        context.put::<WrongEmailCodes>(address, &wrong)?;
        context.record(
            wrong_proof(user, Method::EmailCode.name(), "invalid_code")
                .with_personal("email", &challenge.email),
        );
        Err(ApplyError::FailedAttempt(Rejection::InvalidCode))
    }
}

/// Removes the wrong codes of an address. Returns true if there were any.
pub(crate) fn unlock(
    context: &mut ApplyContext<'_, '_>,
    email: &str,
) -> Result<bool, StorageError> {
    let had_any = context.contains::<WrongEmailCodes>(SecretHash::of(email))?;
    context.delete::<WrongEmailCodes>(SecretHash::of(email));
    Ok(had_any)
}
