//! Connection of the state machine to the engine. The engine replicates bytes: this module encodes
//! proposals, and decodes outcomes and effects.

use std::sync::Arc;
use std::time::Duration;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_engine::{
    Change, Classify, Logic, Payload, ReadRecord, RecordClass, Shard, Timeline, Unavailable,
};
use janua_state::cluster::recovery::SkippedNodes;
use janua_state::cluster::{self, Node, ShardMap, ShardTime};
use janua_state::composition::state_machine;
use janua_state::frame::command::{Outcome, Proposal, Rejection};
use janua_state::frame::effect::Effect;
use janua_state::frame::event::Event;
use janua_state::frame::record::Record;
use janua_state::frame::{expiry, job, record, version};
use janua_state::identity::audit;

/// The state machine, as the logic of the engine.
pub struct StateMachine;

impl Logic for StateMachine {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        version::raise(transaction, entry.data_version)?;
        codec::encode(&state_machine::apply(transaction, codec::decode(&entry.content)?)?)
    }

    fn classifier(&self) -> Classify {
        |key| match record::type_of(key) {
            Some((_, Event::KIND)) => RecordClass::Event,
            Some((_, kind)) if audit::INDEX_KINDS.contains(&kind) => RecordClass::EventIndex,
            _ => RecordClass::Current,
        }
    }

    fn timeline(&self, read: ReadRecord<'_>) -> Result<Box<dyn Timeline>, StorageError> {
        let time = read(&ShardTime::key())?.map(|bytes| record::decode(&bytes)).transpose()?;
        Ok(Box::new(ShardTimeline(time.unwrap_or_default())))
    }

    fn next_expiry(&self, records: &dyn Records) -> Result<Option<Timestamp>, StorageError> {
        let expiry = expiry::earliest(records)?;
        let job = job::queued(records, 1)?.pop();
        Ok(expiry.into_iter().chain(job.map(|job| job.since)).min())
    }

    fn node_keys(&self, records: &dyn Records) -> Result<Vec<Vec<u8>>, StorageError> {
        let key = |node: &Node| record::key::<Node>(TenantNumber::CLUSTER, node.id);
        let has_map = !cluster::shard_map(records)?.shards.is_empty();
        let map = has_map.then(|| record::key::<ShardMap>(TenantNumber::CLUSTER, ()));
        let skipped = record::key::<SkippedNodes>(TenantNumber::CLUSTER, ());
        let skipped = records.get(&skipped)?.map(|_| skipped);
        Ok(cluster::nodes(records)?.iter().map(key).chain(map).chain(skipped).collect())
    }
}

struct ShardTimeline(ShardTime);

impl Timeline for ShardTimeline {
    fn now(&self) -> Timestamp {
        self.0.now
    }

    fn advance(&mut self, payload: &Payload) -> Result<(), StorageError> {
        self.0 = self.0.after(&codec::decode(&payload.content)?);
        Ok(())
    }
}

/// A proposal that was applied, or refused without a log entry.
pub struct Written {
    pub outcome: Outcome,
    /// Time of its `apply`.
    pub apply_time: Duration,
    /// Size of its log entry or of the records that it has written, whichever is larger.
    pub bytes: usize,
}

/// Proposes a command with the present state of the disks, and with the guarantees of `Shard::write`.
///
/// Invariant: the commands of tenants reach this function only through the admission queues of their actors.
/// A direct call would bypass budgets and priorities, so one tenant's bulk writes could delay the logins of
/// all others.
pub async fn write(shard: &Shard, proposal: &mut Proposal) -> Result<Written, Unavailable> {
    proposal.disk = shard.disk_state(proposal.proposed);
    if proposal.disk == SpaceState::Full && !shard.has_log_space() {
        let outcome = Outcome::new(Err(Rejection::InsufficientStorage));
        return Ok(Written { outcome, apply_time: Duration::ZERO, bytes: 0 });
    }
    let payload = encode(proposal)?;
    let entry_bytes = payload.content.len();
    let applied = shard.write(payload).await?;
    let bytes = entry_bytes.max(applied.written_bytes);
    Ok(Written { outcome: decode(&applied.reply)?, apply_time: applied.apply_time, bytes })
}

pub(crate) fn encode(proposal: &Proposal) -> Result<Payload, Unavailable> {
    let content = codec::encode(proposal).map_err(unavailable)?.into();
    Ok(Payload { proposed: proposal.proposed, data_version: proposal.command.since, content })
}

fn decode(reply: &[u8]) -> Result<Outcome, Unavailable> {
    codec::decode(reply).map_err(unavailable)
}

fn unavailable(error: StorageError) -> Unavailable {
    Unavailable::new(error.to_string())
}

/// Registers an observer of a shard's effects, with the guarantees of `Shard::observe`.
pub fn observe(shard: &Shard, observer: impl Fn(&[Effect]) + Send + Sync + 'static) {
    shard.observe(Arc::new(move |change| match change {
        Change::Applied(effects) => {
            let effects = effects.iter().filter_map(|effect| effect.downcast_ref::<Effect>());
            observer(&effects.cloned().collect::<Vec<_>>());
        }
        Change::Replaced => observer(&[Effect::Everything]),
    }));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn events_and_their_indexes_have_their_own_classes() {
        let class = |kind| StateMachine.classifier()(&record::kind_range(TenantNumber(7), kind));
        assert_eq!(class(Event::KIND), RecordClass::Event);
        assert_eq!(audit::INDEX_KINDS.map(class), [RecordClass::EventIndex; 3]);
        assert_eq!(class(audit::Head::KIND), RecordClass::Current);
    }
}
