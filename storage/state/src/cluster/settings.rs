//! The data version that the nodes of the cluster have agreed on.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use janua_base::version::OLDEST;
use serde::{Deserialize, Serialize};

use super::{NodeState, nodes};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// The nodes agree on a version of commands and records.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgreeOnVersion {
    /// The version that every node supports.
    pub version: u16,
}

/// The data version that the cluster has agreed on.
#[derive(Debug, Serialize, Deserialize)]
pub struct AgreedVersion(u16);

impl Record for AgreedVersion {
    const KIND: u16 = 11;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The data version that the cluster has agreed on.
pub fn agreed(records: &dyn Records) -> Result<u16, StorageError> {
    let agreed: Option<AgreedVersion> = View::new(records, TenantNumber::CLUSTER).get(())?;
    Ok(agreed.map_or(OLDEST, |AgreedVersion(version)| version))
}

impl Command for AgreeOnVersion {
    const NAME: &'static str = "cluster.agree";
    type Reply = ();

    /// Invariant: the agreed version is never newer than that of any node, which could not read the entries
    /// otherwise. Nodes that join or announce themselves later are checked against the record as well.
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
