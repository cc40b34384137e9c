//! The data version whose rules a shard applies. Each log entry carries the version on which the cluster had agreed.
//!
//! Invariant: a shard's version never decreases, even if a new leader has not seen the latest agreement and
//! proposes an older one. Otherwise old rules would run on records that the new rules have written.
//!
//! Decision: the version is stored as a record, and not only in the log entry. Dry runs and checks outside of
//! the log have no entry, and could otherwise use other rules than `apply`.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::transaction::Transaction;
use janua_base::version::OLDEST;
use serde::{Deserialize, Serialize};

use crate::frame::context::ApplyContext;
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;

/// The newest version of the applied entries. A shard of the oldest version has no record.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct ShardVersion(u16);

impl Record for ShardVersion {
    const KIND: u16 = 13;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Raises the version of a shard to that of its next entry.
pub fn raise(transaction: &mut Transaction<'_>, version: u16) -> Result<(), StorageError> {
    if is_below(transaction, version)? {
        transaction.put(key(), ShardVersion(version).encode()?);
        transaction.accept();
    }
    Ok(())
}

/// True if the version of a shard is lower than this one.
pub(crate) fn is_below(transaction: &Transaction<'_>, version: u16) -> Result<bool, StorageError> {
    Ok(version > OLDEST && version > load(transaction)?)
}

impl ApplyContext<'_, '_> {
    /// The data version of the entry. A rule that changes after a release keeps its behaviour for earlier versions.
    pub fn version(&self) -> Result<u16, StorageError> {
        load(self.transaction)
    }
}

impl View<'_> {
    /// The data version of the shard's newest entry. Within `apply`, it is that of the present entry.
    pub fn version(&self) -> Result<u16, StorageError> {
        load(self.records)
    }
}

/// Invariant: this read does not count toward the read limit of a command. An older program may not make it,
/// so two nodes could otherwise disagree on whether the command exceeds the limit.
fn load(records: &dyn Records) -> Result<u16, StorageError> {
    let Some(value) = records.get_uncounted(&key())? else { return Ok(OLDEST) };
    Ok(record::decode::<ShardVersion>(&value)?.0)
}

fn key() -> Vec<u8> {
    record::key::<ShardVersion>(TenantNumber::CLUSTER, ())
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn the_version_of_a_shard_never_decreases_and_costs_no_read_bytes() {
        let records = BTreeMap::<Vec<u8>, Vec<u8>>::new();
        let mut transaction = Transaction::new(&records);
        let [first, second, third] = [OLDEST, OLDEST + 1, OLDEST + 2];
        for (of_entry, applied) in [(first, first), (third, third), (second, third), (first, third)]
        {
            raise(&mut transaction, of_entry).expect("no fault");
            transaction.discard();
            assert_eq!(load(&transaction).expect("no fault"), applied);
        }
        assert_eq!(transaction.read_bytes(), 0);
    }
}
