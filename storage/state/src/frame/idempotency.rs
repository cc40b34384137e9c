//! Outcomes of requests that may be repeated. The outcome is written in the entry of the command. A
//! repeated request therefore changes nothing, even after a failure.
//!
//! Invariant: a recorded outcome counts until it is removed, even after its expiry. Otherwise a jump of the
//! clock between two attempts would make the command run twice.
//!
//! Invariant: the deletion of an account also erases the recorded outcomes with its data. A stored reply can
//! contain the profile, which a repeated request would otherwise still return.

use std::time::Duration;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, EncodedReply, RecordType};
use crate::frame::command::{ApplyError, Outcome, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{self, Bound, Record, Restoration};
use crate::frame::view::View;

/// Registration of the records.
pub const CAPABILITY: Capability = Capability {
    records: &[RecordType::of::<RecordedOutcome>(), RecordType::of::<OutcomeOfUser>()],
    ..Capability::EMPTY
};

/// The number of outcomes that one command erases, so that others do not wait long.
const ERASED_AT_ONCE: usize = 100;

/// The party that may repeat a request, and therefore the time for which its outcome is recorded.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Retention {
    /// The client, with its `Idempotency-Key`. After a failed attempt, the next request is a new attempt.
    Client,
    /// The node that received the request, while its client waits. It repeats one attempt.
    Node,
}

impl Retention {
    pub(crate) const fn duration(self) -> Duration {
        match self {
            Self::Client => Duration::from_secs(24 * 3600),
            Self::Node => Duration::from_secs(60),
        }
    }
}

/// Identifies a request that may be repeated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IdempotencyKey {
    /// Digest of caller, route and key, or the id of an operation.
    pub digest: [u8; 32],
    /// HMAC of the request with the tenant's key. Equal requests have equal ones.
    pub request: [u8; 32],
    /// The party that may repeat the request.
    pub retention: Retention,
}

/// The outcome of a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedOutcome {
    request: [u8; 32],
    outcome: Outcome,
    /// The user whose data the outcome contains.
    user: Option<UserId>,
    expires: Timestamp,
}

impl Record for RecordedOutcome {
    const KIND: u16 = 64;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = [u8; 32];

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        if let (Some(user), Some(digest)) = (self.user, record::rest_of(key).first_chunk()) {
            context.delete::<OutcomeOfUser>((user, *digest));
        }
        context.delete_key(key.to_vec());
        Ok(())
    }
}

/// Index of the outcomes that contain data of a user.
#[derive(Debug, Serialize, Deserialize)]
pub struct OutcomeOfUser;

impl Record for OutcomeOfUser {
    const KIND: u16 = 65;
    const BOUND: Bound = Bound::Per("RecordedOutcome");
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = (UserId, [u8; 32]);
}

/// The result of a command, before it is recorded.
pub(crate) enum CommandResult {
    /// The command was accepted.
    Reply(EncodedReply),
    /// The command was rejected and has changed nothing.
    Rejected(Rejection),
    /// The command was rejected and has recorded a failed attempt.
    FailedAttempt(Rejection),
}

impl CommandResult {
    /// True if a repeated request receives this answer again.
    fn is_repeated(&self, retention: Retention) -> bool {
        match self {
            Self::Reply(_) => true,
            Self::Rejected(rejection) => rejection.is_kept(),
            Self::FailedAttempt(_) => retention == Retention::Node,
        }
    }

    pub(crate) fn into_result(self) -> Result<Vec<u8>, Rejection> {
        match self {
            Self::Reply(reply) => Ok(reply.content),
            Self::Rejected(rejection) | Self::FailedAttempt(rejection) => Err(rejection),
        }
    }
}

/// The recorded outcome of a request, if it was answered before.
pub fn find(
    view: &View<'_>,
    idempotency_keys: &[IdempotencyKey],
) -> Result<Option<Outcome>, StorageError> {
    for idempotency_key in idempotency_keys {
        if let Some(record) = view.get::<RecordedOutcome>(idempotency_key.digest)? {
            let is_same = record.request == idempotency_key.request;
            let other = || Outcome::new(Err(Rejection::IdempotencyConflict));
            return Ok(Some(if is_same { record.outcome } else { other() }));
        }
    }
    Ok(None)
}

/// Records the outcome of a request with the first idempotency key that keeps it.
pub(crate) fn record(
    context: &mut ApplyContext<'_, '_>,
    idempotency_keys: &[IdempotencyKey],
    secrets: Option<Encrypted>,
    answer: &CommandResult,
) -> Result<(), StorageError> {
    let mut idempotency_keys = idempotency_keys.iter();
    let Some(idempotency_key) =
        idempotency_keys.find(|idempotency_key| answer.is_repeated(idempotency_key.retention))
    else {
        return Ok(());
    };
    let (outcome, user) = match answer {
        CommandResult::Reply(reply) => {
            (Outcome { result: Ok(reply.content.clone()), secrets }, reply.user)
        }
        CommandResult::Rejected(rejection) | CommandResult::FailedAttempt(rejection) => {
            (Outcome::new(Err(rejection.clone())), None)
        }
    };
    // Requests that only nodes retry expire before an erasure could end.
    let user = user.filter(|_| idempotency_key.retention == Retention::Client);
    if let Some(user) = user {
        context.put::<OutcomeOfUser>((user, idempotency_key.digest), &OutcomeOfUser)?;
    }
    let expires = context.now.after(idempotency_key.retention.duration());
    let record = RecordedOutcome { request: idempotency_key.request, outcome, user, expires };
    context.put::<RecordedOutcome>(idempotency_key.digest, &record)
}

/// Erases outcomes that contain data of a user, up to a limit per call. Returns true if there may
/// be more. A client that repeats such a request receives `NotFound`, and the request changes
/// nothing.
pub(crate) fn erase(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<bool, StorageError> {
    let prefix = record::range::<OutcomeOfUser>(context.tenant, user);
    let keys = context.first_keys(&prefix, ERASED_AT_ONCE)?;
    for digest in keys.iter().filter_map(|key| key[prefix.len()..].first_chunk::<32>()) {
        if let Some(record) = context.get::<RecordedOutcome>(*digest)? {
            let outcome = Outcome::new(Err(Rejection::NotFound));
            let record = RecordedOutcome { outcome, user: None, ..record };
            context.put::<RecordedOutcome>(*digest, &record)?;
        }
        context.delete::<OutcomeOfUser>((user, *digest));
    }
    Ok(keys.len() == ERASED_AT_ONCE)
}
