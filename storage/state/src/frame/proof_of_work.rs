//! Proofs of work. The proposer verifies a solution, and the log entry of its action spends it.

use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, RecordType};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Registration of the records.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<SolvedChallenge>()], ..Capability::EMPTY };

/// A challenge whose solution was verified. As a record, it is spent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SolvedChallenge {
    pub digest: SecretHash,
    pub expires: Timestamp,
}

impl Record for SolvedChallenge {
    const KIND: u16 = 226;
    const BOUND: Bound = Bound::Expiry(&["authentication"]);
    type Key<'a> = SecretHash;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

impl SolvedChallenge {
    /// Rejects a challenge that is expired or spent.
    pub fn require_unspent(self, view: &View<'_>, now: Timestamp) -> Result<(), ApplyError> {
        if self.expires <= now || view.contains::<Self>(self.digest)? {
            return Err(Rejection::ChallengeRequired(None).into());
        }
        Ok(())
    }

    pub(crate) fn spend(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        self.require_unspent(&context.view(), context.now)?;
        Ok(context.put::<Self>(self.digest, &self)?)
    }
}
