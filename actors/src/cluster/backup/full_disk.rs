//! Backups and exports on a disk that has no room for their record. The node's log has a line instead.

use janua_base::ids::TenantNumber;
use janua_engine::backup::Part;
use janua_state::cluster::tenant_registry::Location;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;

use super::ClusterBackups;
use crate::error::RequestError;
use crate::gateway::backup::part_of;
use crate::request::context::Context;

/// Logs an operation whose record a full disk has rejected, so that it can continue. Returns true if it is recorded.
pub fn log_if_unrecorded(
    recorded: Result<(), RequestError>,
    context: &Context,
    operation: &str,
) -> Result<bool, RequestError> {
    if !matches!(recorded, Err(RequestError::Rejected(Rejection::InsufficientStorage, _))) {
        return recorded.map(|()| true);
    }
    let actor = context.authorization.principal.name().unwrap_or_default();
    let ip = context.ip.map(|ip| ip.to_string()).unwrap_or_default();
    tracing::warn!(%actor, %ip, "the disk is full, so no event records {operation}");
    Ok(false)
}

impl ClusterBackups<'_> {
    /// The present shards of all tenants that have moved.
    ///
    /// Invariant: the source shard erases a moved tenant only after shard 0 has its new location. A backup
    /// that is not recorded cannot delay that erasure, and could miss the tenant in both shards. It is
    /// therefore valid only if the locations at its start and at its end are equal.
    pub(super) async fn locations(self) -> Result<Vec<Location>, RequestError> {
        let first = self.node.shards.of(TenantNumber::CLUSTER);
        // A local part has every acknowledged write.
        if !matches!(part_of(self.node, first).await?, Part::Local(_)) {
            return Err(RequestError::unavailable("this node lags in shard 0"));
        }
        Ok(View::new(&first.follow()?, TenantNumber::CLUSTER).list(())?)
    }
}
