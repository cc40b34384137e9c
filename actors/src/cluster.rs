//! Changes of the cluster by an operator. Each is proposed with its principal, for the audit log.

use janua_state::identity::cluster::{Drain, Maintenance, RecordMaintenance, SetPlacement};

use crate::context::Context;
use crate::error::RequestError;
use crate::runtime::Runtime;

impl Runtime {
    /// Starts to move all replicas away from a node, which is then removed.
    pub async fn drain_node(&self, context: &Context, node: u64) -> Result<(), RequestError> {
        self.cluster(context, &Drain { node }).await
    }

    /// Changes the settings for the placement of shards.
    pub async fn set_placement(
        &self,
        context: &Context,
        change: &SetPlacement,
    ) -> Result<(), RequestError> {
        self.cluster(context, change).await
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
