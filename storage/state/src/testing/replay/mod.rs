//! Recorded logs, in `golden/vN.log.gz`: proposals of a crate's tests, each with the digest of its reply and its changes.
//! A rule that changes without a new data version changes a digest.
//!
//! `RECORD_LOG=1` makes the test record the log of the newest version again, unless that version is released.

pub(super) mod recording;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use flate2::read::GzDecoder;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::transaction::Transaction;
use janua_base::version::{NEWEST, OLDEST, RELEASED};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use crate::cluster::ShardTime;
use crate::composition::state_machine;
use crate::frame::command::{Outcome, Proposal};
use crate::frame::{record, version};

/// The result of a command that no rule has rejected.
const ACCEPTED: &str = "accepted";
/// The result of a rejected command whose changes remain.
const FAILED_ATTEMPT: &str = "a failed attempt";

type State = BTreeMap<Vec<u8>, Vec<u8>>;
type Writes = BTreeMap<Vec<u8>, Option<Vec<u8>>>;

/// The state machine of one program.
type Rules = fn(&mut Transaction<'_>, Proposal) -> Result<Outcome, StorageError>;

/// The entries of one test, which start without records.
#[derive(Serialize, Deserialize)]
struct Scenario {
    name: String,
    entries: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    /// True if the test starts again without records.
    is_restart: bool,
    /// Records that the test has written without a command, before this entry.
    setup: Writes,
    proposal: Proposal,
    /// [`ACCEPTED`], [`FAILED_ATTEMPT`], or the name of the rejection.
    result: String,
    digest: [u8; 8],
}

/// Panics unless the logs of the crate under test replay to their digests. An extension registers itself first.
pub fn check() {
    let directory = Path::new(".");
    if std::env::var_os(recording::REQUEST).is_some() {
        recording::record(&unreleased_file(directory, NEWEST));
    }
    // An extension has no logs of the versions before its first release.
    let earlier = (OLDEST..NEWEST).filter(|version| file(directory, *version).exists());
    for version in earlier.chain([NEWEST]) {
        if let Err(difference) = replay(&read(directory, version), version, state_machine::apply) {
            panic!(
                "a rule of version {version} has changed: {difference}\n\
                 Add a version, or record an unreleased one with RECORD_LOG=1: see docs/internals/versions.md"
            );
        }
    }
}

/// The names of the commands that take effect in the newest log of the crate in this directory.
pub fn effective_commands(directory: &Path) -> BTreeSet<String> {
    let entries = read(directory, NEWEST).into_iter().flat_map(|scenario| scenario.entries);
    entries.filter(Entry::takes_effect).map(|entry| entry.proposal.command.name).collect()
}

fn file(directory: &Path, version: u16) -> PathBuf {
    directory.join(format!("golden/v{version}.log.gz"))
}

/// Returns the path of a log that may be recorded again. Panics if its version is released.
fn unreleased_file(directory: &Path, version: u16) -> PathBuf {
    assert!(
        version > RELEASED,
        "data version {version} is released, so its log never changes: raise NEWEST first"
    );
    file(directory, version)
}

fn read(directory: &Path, version: u16) -> Vec<Scenario> {
    let file = File::open(file(directory, version)).expect("a log; RECORD_LOG=1 records it");
    let mut bytes = Vec::new();
    GzDecoder::new(file).read_to_end(&mut bytes).expect("a compressed log");
    codec::decode(&bytes).expect("proposals of the recorded format; see docs/internals/versions.md")
}

/// Applies a log with entries of this version. The error describes the first entry that differs.
fn replay(log: &[Scenario], version: u16, rules: Rules) -> Result<(), String> {
    for Scenario { name, entries } in log {
        let mut state = State::new();
        for (index, entry) in entries.iter().enumerate() {
            let found = match entry.apply(&mut state, version, rules) {
                Ok((_, digest)) if digest == entry.digest => continue,
                Ok((result, _)) if result == entry.result => {
                    "other records or another reply".into()
                }
                Ok((result, _)) => result,
                Err(error) => error.to_string(),
            };
            let command = &entry.proposal.command.name;
            let recorded = &entry.result;
            return Err(format!(
                "entry {index} ({command}) of {name}: was {recorded}, now {found}"
            ));
        }
    }
    Ok(())
}

impl Entry {
    fn takes_effect(&self) -> bool {
        self.result == ACCEPTED || self.result == FAILED_ATTEMPT
    }

    /// Applies the entry, and returns its result and its digest.
    fn apply(
        &self,
        state: &mut State,
        data_version: u16,
        rules: Rules,
    ) -> Result<(String, [u8; 8]), StorageError> {
        if self.is_restart {
            state.clear();
        }
        write(state, self.setup.clone());
        let mut transaction = Transaction::new(&*state);
        version::raise(&mut transaction, data_version)?;
        let outcome = rules(&mut transaction, self.proposal.clone())?;
        let mut writes = transaction.finish().writes;
        writes.retain(|key, value| state.get(key) != value.as_ref());
        let digest = digest(&codec::encode(&outcome)?, &writes);
        let tenant = record::all_of(self.proposal.tenant);
        let has_changes =
            writes.keys().any(|key| key.starts_with(&tenant) && *key != ShardTime::key());
        write(state, writes);
        let result = match outcome.result {
            Ok(_) => ACCEPTED.into(),
            Err(_) if has_changes && self.proposal.idempotency_keys.is_empty() => {
                FAILED_ATTEMPT.into()
            }
            Err(rejection) => {
                format!("{rejection:?}").chars().take_while(char::is_ascii_alphanumeric).collect()
            }
        };
        Ok((result, digest))
    }
}

fn digest(outcome: &[u8], writes: &Writes) -> [u8; 8] {
    let mut hash = Sha256::new();
    let changes = writes.iter().flat_map(|(key, value)| [Some(key.as_slice()), value.as_deref()]);
    for part in changes.chain([Some(outcome)]) {
        hash.update(part.map_or(u64::MAX, |bytes| bytes.len() as u64).to_be_bytes());
        hash.update(part.unwrap_or_default());
    }
    let hash: [u8; 32] = hash.finalize().into();
    std::array::from_fn(|index| hash[index])
}

/// Stores new values, and removes the keys without one.
pub(super) fn write(state: &mut State, writes: Writes) {
    for (key, value) in writes {
        match value {
            Some(value) => state.insert(key, value),
            None => state.remove(&key),
        };
    }
}
