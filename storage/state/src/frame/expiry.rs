//! Index of the records that expire, ordered by time; one per shard. Records that do not expire cost nothing.
//!
//! Invariant: an expiring record has an entry at or before its expiry, or it would be removed late or never.
//! An extended record keeps its early entry, which is replaced when it is due. Extending a session thus costs
//! no write to the index.
//!
//! Decision: a removal in many steps, such as that of old events, takes turns with the other due entries.
//! Either can take hours, and would otherwise block the other for that long.

use std::ops::ControlFlow;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::{capability, record};

/// Registration of the index.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<RemoveExpired>()],
    records: &[RecordType::of::<Entry>()],
    ..Capability::EMPTY
};

/// The cost at which a command removes no further record. It leaves room for a step of the last one.
const MAX_COST: usize = 1000;

/// The number of other due entries between two steps of an unfinished removal.
const TURN: usize = 50;

/// Delay of an entry whose tenant accepts no write, because it moves.
const DURING_MOVE: Duration = Duration::from_secs(5);

/// An entry of the index. Its key contains the time and the complete key of the record.
#[derive(Debug, Serialize, Deserialize)]
pub struct Entry;

impl Record for Entry {
    const KIND: u16 = 2;
    const BOUND: Bound = Bound::Index;
    type Key<'a> = (Timestamp, &'a [u8]);
}

/// Removes expired records, and runs due timers. The time of the shard decides which these are.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveExpired {
    /// Entries of the index: time, and key of the record.
    pub entries: Vec<(Timestamp, Vec<u8>)>,
}

/// Adds a record to the index, unless it has an entry that is early enough.
pub(crate) fn add_to_index<R: Record>(
    transaction: &mut Transaction<'_>,
    key: &[u8],
    record: &R,
) -> Result<(), StorageError> {
    let Some(expires) = record.expires() else { return Ok(()) };
    let previous = transaction.get(key)?.map(|value| record::decode::<R>(&value));
    let indexed = previous.transpose()?.and_then(|previous| previous.expires());
    match indexed {
        Some(indexed) if indexed <= expires => Ok(()),
        _ => add_entry(transaction, expires, key),
    }
}

/// Adds an entry.
pub(crate) fn add_entry(
    transaction: &mut Transaction<'_>,
    at: Timestamp,
    key: &[u8],
) -> Result<(), StorageError> {
    transaction.put(entry_key(at, key), Entry.encode()?);
    Ok(())
}

fn entry_key(at: Timestamp, key: &[u8]) -> Vec<u8> {
    record::key::<Entry>(TenantNumber::CLUSTER, (at, key))
}

/// The time of the first entry, if there is one.
pub fn earliest(records: &dyn Records) -> Result<Option<Timestamp>, StorageError> {
    let first = due_entries(records, Timestamp::MAX, 1, |_, _| false)?;
    Ok(first.first().map(|(at, _)| *at))
}

/// The first entries that are due, without those that `is_kept` selects by their kind and time.
pub fn due_entries(
    records: &dyn Records,
    now: Timestamp,
    max: usize,
    is_kept: impl Fn(u16, Timestamp) -> bool,
) -> Result<Vec<(Timestamp, Vec<u8>)>, StorageError> {
    due_after(records, None, now, max, is_kept)
}

fn due_after(
    records: &dyn Records,
    after: Option<&[u8]>,
    now: Timestamp,
    max: usize,
    is_kept: impl Fn(u16, Timestamp) -> bool,
) -> Result<Vec<(Timestamp, Vec<u8>)>, StorageError> {
    let mut due = Vec::new();
    let index = record::range::<Entry>(TenantNumber::CLUSTER, ());
    records.scan(&index, after, &mut |entry, _| {
        let Some((time, key)) = entry[index.len()..].split_first_chunk() else {
            return ControlFlow::Continue(());
        };
        let at = Timestamp::from_unix_ms(u64::from_be_bytes(*time));
        if at > now || due.len() >= max {
            return ControlFlow::Break(());
        }
        if !record::type_of(key).is_some_and(|(_, kind)| is_kept(kind, at)) {
            due.push((at, key.to_vec()));
        }
        ControlFlow::Continue(())
    })?;
    Ok(due)
}

impl Command for RemoveExpired {
    const NAME: &'static str = "expiry.remove_expired";
    const CLASS: Class = Class::Bulk;
    /// True for each record that was removed. The last entries may be missing.
    type Reply = Vec<bool>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Vec<bool>, ApplyError> {
        let mut removed = Vec::with_capacity(self.entries.len());
        for (at, key) in self.entries {
            if context.cost() >= MAX_COST || !context.has_room() {
                break;
            }
            removed.push(expire(context, at, &key)?);
        }
        Ok(removed)
    }
}

/// Calls [`Record::on_expiry`] for the record of an entry, if it has expired. Returns true if that has removed it.
fn expire(
    context: &mut ApplyContext<'_, '_>,
    at: Timestamp,
    key: &[u8],
) -> Result<bool, ApplyError> {
    let mut is_removed = false;
    if let Some((tenant, kind)) = record::type_of(key)
        // A restore keeps the mark of an erasure until its copy is complete.
        && (!context.is_tenant_erased(tenant)? || !context.residence(tenant)?.is_writable())
        && let Some(value) = context.records().get(key)?
    {
        let record_type = capability::registry().record(kind)?;
        match record_type.expires(&value)? {
            Some(_) if !context.residence(tenant)?.is_writable() => {
                context.add_expiry(context.now.max(at).after(DURING_MOVE), key)?;
            }
            Some(expires) if expires > context.now && expires == at => return Ok(false),
            Some(expires) if expires > context.now => context.add_expiry(expires, key)?,
            Some(_) => {
                context.tenant = tenant;
                record_type.on_expiry(context, key, &value)?;
                // A timer may remain. A record with many dependent records is removed in several steps.
                if context.records().get(key)?.is_some() {
                    let next = next_turn(context, &entry_key(at, key), kind)?;
                    context.delete_key(entry_key(at, key));
                    context.add_expiry(next, key)?;
                    return Ok(false);
                }
                is_removed = true;
            }
            None => {}
        }
    }
    context.delete_key(entry_key(at, key));
    Ok(is_removed)
}

/// Returns the time for the next step of an unfinished removal. Entries of its own kind do not count: many of them would
/// only take turns with each other.
fn next_turn(
    context: &ApplyContext<'_, '_>,
    entry: &[u8],
    kind: u16,
) -> Result<Timestamp, StorageError> {
    let mut due = due_after(context.records(), Some(entry), context.now, 2 * TURN, |_, _| false)?;
    due.retain(|(_, key)| record::type_of(key).is_some_and(|(_, other)| other != kind));
    let behind = due.get(TURN - 1).map(|(at, _)| at.after(Duration::from_millis(1)));
    Ok(behind.unwrap_or(context.now).min(context.now))
}

/// Mark of a tenant whose erasure has started. It belongs to the shard's own records.
///
/// Decision: the mark remains after the erasure. Otherwise a command that arrives late would write new
/// records for the deleted tenant.
///
/// Invariant: only `Erase` changes such a tenant. Any other rule could take the missing records for damage, and stop
/// the shard.
#[derive(Debug, Serialize, Deserialize)]
pub struct PartialErasure(pub TenantNumber);

impl Record for PartialErasure {
    const KIND: u16 = 188;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}

impl ApplyContext<'_, '_> {
    /// True from the first step of a tenant's erasure, and also after the last one.
    pub fn is_tenant_erased(&self, tenant: TenantNumber) -> Result<bool, StorageError> {
        let key = record::key::<PartialErasure>(TenantNumber::CLUSTER, tenant);
        Ok(self.records().get(&key)?.is_some())
    }
}
