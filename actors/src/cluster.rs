//! Changes of the cluster by an operator. Each is proposed with its principal, for the audit log.

use janua_state::capability::cluster::{Drain, Maintenance, RecordMaintenance, SetReplicas};

use crate::context::Context;
use crate::error::RequestError;
use crate::runtime::Runtime;

impl Runtime {
    /// Starts to move all replicas away from a node, which is then removed.
    pub async fn drain_node(&self, context: &Context, node: u64) -> Result<(), RequestError> {
        self.cluster(context, &Drain { node }).await
    }

    /// Sets the number of replicas of each shard.
    pub async fn set_replicas(&self, context: &Context, replicas: u8) -> Result<(), RequestError> {
        self.cluster(context, &SetReplicas { replicas, overwrites: true }).await
    }

    /// Writes the event of an action that changes no record.
    pub async fn record_maintenance(
        &self,
        context: &Context,
        action: Maintenance,
    ) -> Result<(), RequestError> {
        self.cluster(context, &RecordMaintenance(action)).await
    }
}
