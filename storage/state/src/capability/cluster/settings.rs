//! Settings of the whole cluster: the data version that its nodes have agreed on, and the number of replicas.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::version::OLDEST;
use serde::{Deserialize, Serialize};

use super::events::{REPLICAS_CHANGED, event};
use super::{NodeState, nodes};
use crate::command::{ApplyError, Command, Rejection};
use crate::record::{Bound, Record};
use crate::state_machine::ApplyContext;
use crate::view::View;

/// Permitted numbers of replicas of a shard.
pub const REPLICAS: [u8; 3] = [1, 3, 5];

/// The nodes agree on a version of commands and records.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgreeOnVersion {
    /// The version that every node supports.
    pub version: u16,
}

/// The configured number of replicas of each shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetReplicas {
    /// One of [`REPLICAS`].
    pub replicas: u8,
    /// True if the value replaces an earlier one. If false, it is only accepted as the first one.
    pub overwrites: bool,
}

/// The data version that the cluster has agreed on.
#[derive(Debug, Serialize, Deserialize)]
pub struct AgreedVersion(u16);

impl Record for AgreedVersion {
    const KIND: u8 = 11;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The number of replicas of each shard.
#[derive(Debug, Serialize, Deserialize)]
pub struct ReplicaCount(u8);

impl Record for ReplicaCount {
    const KIND: u8 = 12;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The data version that the cluster has agreed on.
pub fn agreed(records: &dyn Records) -> Result<u16, StorageError> {
    let agreed: Option<AgreedVersion> = View::new(records, TenantNumber::CLUSTER).get(())?;
    Ok(agreed.map_or(OLDEST, |AgreedVersion(version)| version))
}

/// The number of replicas of each shard, if it is recorded.
pub fn replicas(records: &dyn Records) -> Result<Option<u8>, StorageError> {
    let count: Option<ReplicaCount> = View::new(records, TenantNumber::CLUSTER).get(())?;
    Ok(count.map(|ReplicaCount(count)| count))
}

impl Command for AgreeOnVersion {
    const NAME: &'static str = "cluster.agree";
    type Reply = ();

    /// Invariant: no node is older than the agreed version. Nodes that join or announce themselves later are
    /// checked against the record as well.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let nodes = nodes(context.records())?;
        let mut present = nodes.iter().filter(|node| node.state != NodeState::Removed);
        if nodes.is_empty() || present.any(|node| node.version.data < self.version) {
            return Err(Rejection::Stale.into());
        }
        if self.version > agreed(context.records())? {
            context.put::<AgreedVersion>((), &AgreedVersion(self.version))?;
            context.tenant_changed();
        }
        Ok(())
    }
}

impl Command for SetReplicas {
    const NAME: &'static str = "cluster.replicate";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if !REPLICAS.contains(&self.replicas) {
            return Err(Rejection::Stale.into());
        }
        let known = replicas(context.records())?;
        if known != Some(self.replicas) && (self.overwrites || known.is_none()) {
            context.put::<ReplicaCount>((), &ReplicaCount(self.replicas))?;
            context.tenant_changed();
            if self.overwrites {
                let changed = event(context, REPLICAS_CHANGED)?;
                context.record(changed.with("replicas", u32::from(self.replicas)));
            }
        }
        Ok(())
    }
}
