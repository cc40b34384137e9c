//! Retention of events. The oldest events of a tenant are removed after a number of days. A checkpoint remains, from
//! which the shortened chain still verifies.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::tree::BLOCK;
use super::{index, tree};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::Event;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Default of the setting `auditRetentionDays`.
pub const DEFAULT_RETENTION_DAYS: u32 = 90;

const HOUR: Duration = Duration::from_secs(3600);
const DAY: Duration = Duration::from_secs(24 * 3600);

/// The number of events that one command removes, so that others do not wait long.
const REMOVED_AT_ONCE: usize = 100;

/// Number of removed list entries that ends a step. They share few records, so the number of changes does not limit them.
const MAX_LIST_ENTRIES: usize = 2000;

/// The end of the removed part of a chain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Checkpoint {
    /// Sequence of the last removed event; 0 if none was removed.
    pub sequence: u64,
    /// Hash of that event.
    pub hash: [u8; 32],
    /// Hashes of the removed events behind the last complete block of the tree.
    block: Vec<[u8; 32]>,
}

impl Record for Checkpoint {
    const KIND: u16 = 86;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl Checkpoint {
    fn advance(&mut self, event: &Event) {
        (self.sequence, self.hash) = (event.sequence, event.hash);
        self.block.push(event.hash);
        if self.sequence.is_multiple_of(BLOCK) {
            self.block.clear();
        }
    }

    /// Hash of a removed event, if it is still necessary for the tree or for the next event.
    fn hash_of(&self, sequence: u64) -> Option<[u8; 32]> {
        if sequence == self.sequence {
            return Some(self.hash);
        }
        let after = self.sequence - self.block.len() as u64;
        let index = sequence.checked_sub(after + 1)?;
        self.block.get(index as usize).copied()
    }
}

/// The retention of a tenant's events. It expires when the next events do, and then removes them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Retention {
    days: u32,
    next: Timestamp,
}

impl Record for Retention {
    const KIND: u16 = 87;
    const LASTING: bool = true;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();

    fn expires(&self) -> Option<Timestamp> {
        Some(self.next)
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let mut checkpoint = context.view().audit_checkpoint()?;
        let mut list_entries = 0;
        for _ in 0..REMOVED_AT_ONCE {
            let Some(event) = context.get::<Event>(checkpoint.sequence + 1)? else { break };
            if self.end_of(&event) > context.now {
                break;
            }
            index::remove(context, &event)?;
            context.delete::<Event>(event.sequence);
            tree::remove_nodes(context, event.sequence);
            checkpoint.advance(&event);
            // An event has an index entry for each organization that may read it.
            list_entries += index::criteria(&event).count();
            if list_entries >= MAX_LIST_ENTRIES || !context.has_room() {
                break;
            }
        }
        context.put::<Checkpoint>((), &checkpoint)?;
        Ok(Self::schedule(context, self.days)?)
    }
}

impl Retention {
    /// Stores the time of the next removal.
    fn schedule(context: &mut ApplyContext<'_, '_>, days: u32) -> Result<(), StorageError> {
        let oldest = context.get::<Event>(context.view().audit_checkpoint()?.sequence + 1)?;
        let end = oldest.map_or(context.now, |event| event.time).after(DAY * days);
        // Events that end within an hour are removed together.
        let next = if end <= context.now { context.now } else { end.max(context.now.after(HOUR)) };
        context.put::<Self>((), &Self { days, next })
    }

    fn end_of(&self, event: &Event) -> Timestamp {
        event.time.after(DAY * self.days)
    }
}

/// Applies the setting `auditRetentionDays` of a tenant. With 0, events remain for ever.
///
/// Decision: the audit log of the console keeps its events for ever. It has neither this setting nor an
/// export, so nobody could save them before their removal.
pub(crate) fn configure(
    context: &mut ApplyContext<'_, '_>,
    settings: &str,
) -> Result<(), StorageError> {
    #[derive(Default, Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Setting {
        audit_retention_days: Option<u32>,
    }
    let setting: Setting = serde_json::from_str(settings).unwrap_or_default();
    let current = context.get::<Retention>(())?;
    let default = if context.tenant == TenantNumber::CLUSTER { 0 } else { DEFAULT_RETENTION_DAYS };
    match setting.audit_retention_days.unwrap_or(default) {
        0 if current.is_some() => context.delete::<Retention>(()),
        0 => {}
        days if current.is_some_and(|current| current.days == days) => {}
        days => Retention::schedule(context, days)?,
    }
    Ok(())
}

impl View<'_> {
    /// The end of the removed part of the audit chain.
    pub fn audit_checkpoint(&self) -> Result<Checkpoint, StorageError> {
        Ok(self.get::<Checkpoint>(())?.unwrap_or_default())
    }

    /// Hash of an event in the chain. Hashes of removed events are kept only as far as they are necessary.
    pub(crate) fn chain_hash_of(&self, sequence: u64) -> Result<Option<[u8; 32]>, StorageError> {
        if sequence == 0 {
            return Ok(Some([0; 32]));
        }
        match self.get::<Event>(sequence)? {
            Some(event) => Ok(Some(event.hash)),
            None => Ok(self.audit_checkpoint()?.hash_of(sequence)),
        }
    }
}
