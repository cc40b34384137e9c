//! Phone numbers, and the codes that verify them.

use janua_base::ids::UserId;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::outbox::{OutgoingMessage, Urgency};
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index::{self, Subject};
use crate::identity::callbacks::Callbacks;
use crate::identity::users::{self, User};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<SendCode>(), CommandType::of::<Confirm>()],
    records: &[RecordType::of::<PhoneCode>(), RecordType::of::<SentCodes>()],
    callbacks: Callbacks {
        erase_user: Some(erase),
        reset_account: Some(|context, user, _| remove_number(context, user)),
        ..Callbacks::NONE
    },
    ..Capability::EMPTY
};

/// The number of wrong codes after which a new code is required.
const MAX_GUESSES: u32 = 5;

/// A user may cause this many times as many messages as one number may receive.
const NUMBERS_OF_USER: u32 = 2;

/// The code that was sent to the number of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhoneCode {
    pub number: String,
    /// HMAC of the code with the tenant's key. A plain digest of six digits could be reversed.
    pub code: [u8; 32],
    /// Use of the code so far.
    pub state: CodeState,
    pub expires: Timestamp,
}

/// Use of a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum CodeState {
    /// The code has not been entered yet.
    Pending {
        /// The number of wrong codes so far.
        guesses: u32,
    },
    /// The code has verified the number.
    Used,
}

impl Record for PhoneCode {
    const KIND: u16 = 44;
    const BOUND: Bound = Bound::Per("User");
    const SINGLE_USE: bool = true;
    type Key<'a> = UserId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// The times at which codes were sent to a number, or for a user.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SentCodes {
    /// Times in ascending order, up to the limit.
    pub at: Vec<Timestamp>,
    /// Time after which they no longer count.
    pub expires: Timestamp,
}

impl Record for SentCodes {
    const KIND: u16 = 45;
    const BOUND: Bound = Bound::Expiry(&["phone_verification"]);
    /// The number, or the id of the user.
    type Key<'a> = &'a str;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// Sends a code to the number of the current user. It replaces an earlier one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendCode {
    /// The number for which the message was written.
    pub number: String,
    /// HMAC of the code.
    pub code: [u8; 32],
    /// Limit of the codes for the number, in a sliding window.
    pub rate: Rate,
    /// The text message with the code, which expires with it.
    pub message: OutgoingMessage,
}

/// Verifies the number of the current user by the code that was sent to it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Confirm {
    /// HMAC of the code.
    pub code: [u8; 32],
}

/// Removes the records of a user whose account ends. The messages to the number remain counted: otherwise one
/// account after the other could have messages sent there.
fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    let id = user.profile.id;
    context.delete::<SentCodes>(&id.to_string());
    withdraw(context, id)
}

/// Removes a number that a stranger may have entered.
fn remove_number(context: &mut ApplyContext<'_, '_>, user: &mut User) -> Result<(), ApplyError> {
    let id = user.profile.id;
    withdraw(context, id)?;
    if user.profile.phone_number.take().is_some() {
        context.record(PendingEvent::new(users::UPDATED, id).with("fields", "phoneNumber"));
    }
    user.profile.phone_verified = false;
    Ok(())
}

/// Removes the code and the waiting messages of a number that the user has given up.
pub(crate) fn withdraw(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), ApplyError> {
    context.delete::<PhoneCode>(user);
    subject_index::withdraw_text_messages(context, user)
}

impl Command for SendCode {
    const NAME: &'static str = "phones.send_code";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let profile = context.user()?.profile;
        if profile.phone_number.as_deref() != Some(&*self.number) {
            return Err(Rejection::Stale.into());
        }
        count(context, &self.number, self.rate)?;
        count(context, &profile.id.to_string(), self.rate.times(NUMBERS_OF_USER))?;
        let expires = context.now.after_ms(self.message.ttl_ms);
        let state = CodeState::Pending { guesses: 0 };
        let code = PhoneCode { number: self.number, code: self.code, state, expires };
        context.put::<PhoneCode>(profile.id, &code)?;
        self.message.send_to(context, Subject::User(profile.id), Urgency::Ordinary)
    }
}

/// Counts a code that is sent to a number, or for a user.
fn count(context: &mut ApplyContext<'_, '_>, name: &str, rate: Rate) -> Result<(), ApplyError> {
    let max = rate.count() as usize;
    let window = rate.per();
    if max == 0 {
        return Ok(());
    }
    let mut sent = context.get::<SentCodes>(name)?.unwrap_or_default();
    sent.at.retain(|at| context.now.distance(*at) < window);
    if sent.at.len() >= max {
        let oldest = sent.at[sent.at.len() - max];
        let retry_after = oldest.after(window).since(context.now);
        return Err(Rejection::LimitReached { retry_after, level: None }.into());
    }
    sent.at.push(context.now);
    sent.expires = context.now.after(window);
    Ok(context.put::<SentCodes>(name, &sent)?)
}

impl Command for Confirm {
    const NAME: &'static str = "phones.confirm";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut user = context.user()?;
        let id = user.profile.id;
        let mut code = context.get::<PhoneCode>(id)?.ok_or(Rejection::InvalidToken)?;
        let is_of_number = user.profile.phone_number.as_deref() == Some(&*code.number);
        let guesses = match code.state {
            CodeState::Pending { guesses } => guesses,
            CodeState::Used if code.expires > context.now && code.code == self.code => {
                return Err(Rejection::TokenUsed.into());
            }
            CodeState::Used => return Err(Rejection::InvalidToken.into()),
        };
        if code.expires <= context.now || guesses >= MAX_GUESSES || !is_of_number {
            return Err(Rejection::InvalidToken.into());
        }
        if code.code != self.code {
            code.state = CodeState::Pending { guesses: guesses + 1 };
            context.put::<PhoneCode>(id, &code)?;
            return Err(ApplyError::FailedAttempt(Rejection::InvalidToken));
        }
        code.state = CodeState::Used;
        context.put::<PhoneCode>(id, &code)?;
        if !user.profile.phone_verified {
            user.profile.phone_verified = true;
            context.record(PendingEvent::new(users::UPDATED, id).with("fields", "phoneVerified"));
            user.save(context)?;
        }
        Ok(())
    }
}
