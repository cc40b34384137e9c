//! The backup of one tenant, for a recipient of its own.

use janua_base::ids::TenantNumber;
use janua_engine::backup::Archive;
use janua_engine::backup::archive::RangeHead;
use janua_engine::backup::recovery_key::Recipient;
use janua_state::cluster::restores::restoration;
use janua_state::cluster::{Cluster, agreed};
use janua_state::frame::command::Rejection;
use janua_state::frame::expiry::PartialErasure;
use janua_state::frame::record::{self, Restoration};
use janua_state::frame::view::View;
use janua_state::identity::tenants::RecordBackup;

use super::{ClusterBackups, log_if_unrecorded};
use crate::error::RequestError;
use crate::request::context::Context;
use crate::shard::answers_for;
use crate::tenant::TenantRef;

impl TenantRef {
    /// Records a backup in the tenant's audit log, and starts to write its present records.
    ///
    /// Decision: the archive omits the records that a restore would discard anyway, such as signing keys and
    /// queued mails with single-use links. Otherwise anyone who can decrypt the file could forge tokens, or
    /// use those links.
    pub async fn back_up(
        &self,
        context: &Context,
        to: &Recipient,
    ) -> Result<Archive, RequestError> {
        let node = self.node();
        let number = self.number();
        let (cluster, data_version) = ClusterBackups::of(node).cluster_and_version().await?;
        let key = *self.cached().await?.key.expose();
        let recorded =
            self.propose(context, RecordBackup { fingerprint: to.public.fingerprint() }).await;
        log_if_unrecorded(recorded, context, &format!("a backup of tenant {}", self.id()))?;
        let records = self.read().await?;
        let walk = records.walk(record::all_of(number));
        // An erasure before the start of the walk would leave a part of the records.
        let is_erased =
            View::new(&records, TenantNumber::CLUSTER).contains::<PartialErasure>(number)?;
        if is_erased || !answers_for(&records, number)? {
            return Err(Rejection::TenantMoving.into());
        }
        let disputed = self.shard().is_disputed().then(|| self.shard().id());
        let head = RangeHead { cluster, data_version, key, begun: node.clock.now(), disputed };
        let is_included = |key: &[u8]| restoration(key) != Restoration::Omitted;
        let signer = ClusterBackups::of(node).signer()?;
        Ok(Archive::of_range(head, walk, is_included, to, signer, &node.clock.random())?)
    }
}

impl ClusterBackups<'_> {
    /// The id of the cluster, and the version of records that it has agreed on.
    pub(crate) async fn cluster_and_version(self) -> Result<([u8; 16], u32), RequestError> {
        let cluster = self.node.get_anywhere::<Cluster>(TenantNumber::CLUSTER, ()).await?;
        let cluster =
            cluster.ok_or_else(|| RequestError::unavailable("there is no cluster yet"))?;
        Ok((cluster.id, agreed(&self.node.shards.of(TenantNumber::CLUSTER).follow()?)?.into()))
    }
}
