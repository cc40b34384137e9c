//! Attempts of a request. If the node that runs a request dies, another node starts a second attempt. That attempt first
//! claims the request in each tenant that it uses, and learns whether an earlier one has written there.
//!
//! Invariant: after a claim, no command that names an earlier attempt is accepted. A node that only seemed dead could otherwise
//! write after the second attempt has found nothing, and the request would take effect twice.

use janua_base::error::StorageError;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::idempotency::{RecordedOutcome, Retention};
use crate::frame::record::{Bound, Record, Restoration};

/// Registration of the command and the record.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<ClaimRequest>()],
    records: &[RecordType::of::<LatestAttempt>()],
    ..Capability::EMPTY
};

/// Identifies one attempt of a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attempt {
    /// The key of the request's operation id, under which its outcome is recorded.
    pub request: [u8; 32],
    /// 0 for the first attempt.
    pub number: u8,
}

/// The latest attempt of a request that has written or claimed it. Most requests have no such record, because their
/// [`RecordedOutcome`] already shows that they have written.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatestAttempt {
    number: u8,
    /// True if this attempt or an earlier one has changed records.
    has_written: bool,
    expires: Timestamp,
}

impl Record for LatestAttempt {
    const KIND: u16 = 504;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    const RESTORATION: Restoration = Restoration::Omitted;
    type Key<'a> = [u8; 32];

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

impl Attempt {
    /// True if a later attempt has claimed the request.
    pub(crate) fn is_superseded(
        self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<bool, StorageError> {
        let latest = context.get::<LatestAttempt>(self.request)?;
        Ok(latest.is_some_and(|latest| latest.number > self.number))
    }

    /// Records that a command of the attempt has changed records.
    pub(crate) fn record_write(
        self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        if self.has_written(context)? { Ok(()) } else { self.store(context, true) }
    }

    fn has_written(self, context: &ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        Ok(context.contains::<RecordedOutcome>(self.request)?
            || context.get::<LatestAttempt>(self.request)?.is_some_and(|it| it.has_written))
    }

    fn store(
        self,
        context: &mut ApplyContext<'_, '_>,
        has_written: bool,
    ) -> Result<(), StorageError> {
        let expires = context.now.after(Retention::Node.duration());
        let latest = LatestAttempt { number: self.number, has_written, expires };
        context.put::<LatestAttempt>(self.request, &latest)
    }
}

/// Ends the earlier attempts of a request in a tenant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimRequest(pub Attempt);

impl Command for ClaimRequest {
    const NAME: &'static str = "attempts.claim_request";
    /// True if an earlier attempt has written in the tenant.
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self(attempt) = self;
        if context.view().tenant()?.is_none() {
            return Err(Rejection::NotFound.into());
        }
        if attempt.is_superseded(context)? {
            return Err(Rejection::RequestRestarted.into());
        }
        let has_written = attempt.has_written(context)?;
        attempt.store(context, has_written)?;
        Ok(has_written)
    }
}
