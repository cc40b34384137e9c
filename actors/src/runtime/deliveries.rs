//! The pause of deliveries: of the cluster after a restore, of a restored copy, and of a suspended tenant.
//!
//! Invariant: every sender that acts for a tenant (mail, text messages, extensions) checks the pause before
//! each request. Otherwise a cluster that was restored for a drill would send signed webhooks to the
//! production receivers. Paused work waits, and no attempt is counted.

use std::time::Duration;

use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_state::cluster::{Cluster, DeliveryPause};
use janua_state::frame::view::View;
use janua_state::identity::tenants::{Pause, Suspension};

use crate::error::RequestError;
use crate::runtime::{LocalNode, Runtime};

/// Interval at which a waiting sender checks the pause.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// Warning during the pause.
const PAUSED: &str = "this restored cluster makes no backups, and webhooks, mail and other deliveries are paused: \
    run `janua cluster resume` if this cluster replaces the original one";

impl LocalNode {
    /// True from a restore until `janua cluster resume`, and while this node's replica cannot rule that out.
    /// A passive cluster sends nothing, changes nothing in the backup store, and erases nothing lasting.
    pub fn is_passive(&self) -> bool {
        self.may_deliver() != Ok(true)
    }

    /// True while this node must send nothing for a tenant. This includes a node whose replica cannot rule out a pause.
    pub fn are_deliveries_paused(&self, tenant: TenantNumber) -> bool {
        self.is_passive() || self.is_tenant_paused(tenant) != Ok(false)
    }

    fn is_tenant_paused(&self, tenant: TenantNumber) -> Result<bool, RequestError> {
        let records = self.shards.follow(tenant)?;
        let view = View::new(&records, tenant);
        Ok(view.contains::<Suspension>(())? || view.contains::<Pause>(())?)
    }

    /// Returns once this node may send for a tenant.
    pub async fn wait_until_deliveries_resume(&self, tenant: TenantNumber) {
        while self.are_deliveries_paused(tenant) {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }

    /// True if this node's replica shows that the cluster is not paused.
    ///
    /// Invariant: a restore starts the pause before it replaces the id of the cluster, so a replica with the
    /// current id has the pause. Without the comparison of the ids, a replica that is still catching up would
    /// find no pause yet, and send.
    pub(crate) fn may_deliver(&self) -> Result<bool, RequestError> {
        let records = self.shards.of(TenantNumber::CLUSTER).follow()?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let present = self.shards.shards().link().and_then(|link| link.cluster());
        let is_current =
            present.is_none() || view.get::<Cluster>(())?.map(|cluster| cluster.id) == present;
        Ok(is_current && view.get::<DeliveryPause>(())?.is_none())
    }
}

impl Runtime {
    /// Start of the pause, according to this node's replica.
    pub fn deliveries_paused_since(&self) -> Option<Timestamp> {
        let records = self.node().shards.of(TenantNumber::CLUSTER).follow().ok()?;
        let pause = View::new(&records, TenantNumber::CLUSTER).get::<DeliveryPause>(()).ok()??;
        Some(pause.since)
    }

    /// Returns the warning during the pause.
    pub fn pause_warning(&self) -> Option<&'static str> {
        self.deliveries_paused_since().map(|_| PAUSED)
    }
}
