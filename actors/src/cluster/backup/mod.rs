//! Backups: the recovery key that encrypts them, and the archive of the cluster.

mod continuous;
mod full_disk;
mod increment;
mod inspection;
mod rollback;
mod running;
mod schedule;
mod tenant;
mod upload;
mod warnings;

use std::sync::Arc;

pub(crate) use continuous::run_continuous_backup;
pub use full_disk::log_if_unrecorded;
use janua_base::backup_stamp::BackupStamp;
use janua_base::encryption::Key;
use janua_base::ids::{ShardId, TenantNumber};
use janua_engine::backup::recovery_key::{Recipient, RecoveryPublicKey};
use janua_engine::backup::signer::Signer;
use janua_engine::backup::{Archive, BackupOptions};
use janua_state::cluster::backups::{BackupHistory, Scheduled, StartBackup};
use janua_state::cluster::tenant_registry::{BackupRecipient, SetRecoveryKey};
use janua_state::cluster::{Cluster, agreed};
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
pub(crate) use running::ActiveBackups;
pub use running::RunningBackup;
pub use schedule::Schedule;
pub(crate) use schedule::run_background_jobs;
use zeroize::Zeroizing;

use crate::error::RequestError;
use crate::gateway::backup::part_of;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Context under which the authentication key of backups is encrypted.
const AUTHENTICATION: &[u8] = b"backup authentication key";

/// The backups of the whole cluster.
#[derive(Clone, Copy)]
pub struct ClusterBackups<'a> {
    node: &'a Arc<LocalNode>,
}

impl<'a> ClusterBackups<'a> {
    /// Returns the handle for a node.
    pub fn of(node: &'a Arc<LocalNode>) -> Self {
        Self { node }
    }

    /// The key that signs the backups of the cluster and of its tenants.
    pub fn signer(self) -> Result<Signer, RequestError> {
        Ok(Signer::of(&self.node.cluster_key)?)
    }

    /// The public key to which backups are encrypted, if one is set.
    pub async fn recovery_key(self) -> Result<Option<RecoveryPublicKey>, RequestError> {
        let records = self.node.shards.of(TenantNumber::CLUSTER).read().await?;
        let recipient = View::new(&records, TenantNumber::CLUSTER).get::<BackupRecipient>(())?;
        Ok(recipient.map(|recipient| RecoveryPublicKey(recipient.public)))
    }

    /// True if this node has a schedule, and the cluster has no recovery key. Only a key that this node's replica lacks
    /// needs a quorum.
    pub async fn needs_recovery_key(self) -> Result<bool, RequestError> {
        let is_scheduled = self.schedule().is_some_and(|schedule| schedule.interval.is_some());
        if !is_scheduled || self.records().is_some_and(|records| records.key_fingerprint.is_some())
        {
            return Ok(false);
        }
        Ok(self.node.get_anywhere::<BackupRecipient>(TenantNumber::CLUSTER, ()).await?.is_none())
    }

    /// Encrypts backups to this recipient from now on. Another recipient is replaced only if
    /// `replace` is set.
    pub async fn set_recovery_key(
        self,
        context: &Context,
        recipient: &Recipient,
        replace: bool,
    ) -> Result<(), RequestError> {
        let node = self.node;
        let key = recipient.authentication.expose();
        let authentication = node.cluster_key.encrypt(node.clock.random(), AUTHENTICATION, key)?;
        let fingerprint = recipient.public.fingerprint();
        let recipient = BackupRecipient { public: recipient.public.0, authentication };
        let set = SetRecoveryKey { recipient, fingerprint, replace };
        node.propose_to(TenantNumber::CLUSTER, &context.for_step(), &set).await
    }

    /// Starts a backup for a download.
    pub async fn start_download(self, context: &Context) -> Result<RunningBackup, RequestError> {
        let to = self.recipient().await?;
        self.start_for(context, to, self.next_stamp().await?, None).await
    }

    /// Starts a download under a recovery key that the cluster does not store.
    pub async fn start_download_for(
        self,
        context: &Context,
        to: Recipient,
    ) -> Result<RunningBackup, RequestError> {
        self.start_for(context, to, self.next_stamp().await?, None).await
    }

    /// Returns the stamp of a download that begins now.
    async fn next_stamp(self) -> Result<BackupStamp, RequestError> {
        Ok(self.history().await?.highest.next(self.node.clock.now()))
    }

    /// The last backups.
    pub async fn history(self) -> Result<BackupHistory, RequestError> {
        let history = self.node.get_anywhere::<BackupHistory>(TenantNumber::CLUSTER, ()).await?;
        Ok(history.unwrap_or_default())
    }

    /// The schedule of this node, if it has a store.
    pub fn schedule(self) -> Option<&'a Schedule> {
        self.node.backup_schedule.as_ref()
    }

    /// Returns the recovery key of the cluster.
    async fn recipient(self) -> Result<Recipient, RequestError> {
        let recipient =
            self.node.get_anywhere::<BackupRecipient>(TenantNumber::CLUSTER, ()).await?;
        let recipient = recipient.ok_or(Rejection::RecoveryKeyConflict)?;
        decrypt_recipient(&self.node.cluster_key, &recipient)
    }

    /// Records the start of a backup of every write that was acknowledged before, and starts it.
    async fn start_for(
        self,
        context: &Context,
        to: Recipient,
        stamp: BackupStamp,
        scheduled: Option<Scheduled>,
    ) -> Result<RunningBackup, RequestError> {
        let disputed = self.node.shards.disputed();
        let key = to.public;
        let mut active = self.register();
        let node = self.node.shards.shards().node_id();
        let start = StartBackup {
            id: active.id,
            node,
            key_fingerprint: key.fingerprint(),
            stamp,
            scheduled,
        };
        // A repeated request takes another backup, which needs its own record.
        let step = context.for_step();
        let recorded = self.node.propose_to(TenantNumber::CLUSTER, &step, &start).await;
        if start.scheduled.is_some() {
            // Only the history makes a file of the store due, and later deletes it.
            recorded?;
        } else if !log_if_unrecorded(recorded, context, "a backup of the cluster")? {
            active.locations = Some(self.locations().await?);
        }
        match self.archive(to, stamp, disputed).await {
            Ok(archive) => Ok(RunningBackup::new(active, archive, key)),
            Err(error) => {
                active.fail(reason(&error)).await;
                Err(error)
            }
        }
    }

    /// Starts to write the archive.
    ///
    /// Decision: the node that receives the request takes the backup, from its own replicas, even
    /// of shards that other nodes lead. It fetches a shard from another node only if it has no
    /// replica of it.
    ///
    /// Decision: the first shard, which has the directory of tenants, is read first. Every tenant
    /// in that directory is then present in its own shard. A tenant that is created meanwhile may
    /// be in its shard alone; a restore removes it.
    async fn archive(
        self,
        to: Recipient,
        stamp: BackupStamp,
        disputed: Vec<ShardId>,
    ) -> Result<Archive, RequestError> {
        let mut parts = Vec::new();
        for shard in self.node.shards.iter() {
            parts.push(part_of(self.node, shard).await?);
        }
        let records = self.node.shards.of(TenantNumber::CLUSTER).follow()?;
        let view = View::new(&records, TenantNumber::CLUSTER);
        let cluster = view.get::<Cluster>(())?;
        let cluster =
            cluster.ok_or_else(|| RequestError::unavailable("there is no cluster yet"))?;
        let order = BackupOptions {
            cluster: cluster.id,
            key: self.node.cluster_key.clone(),
            data_version: agreed(&records)?.into(),
            program: env!("CARGO_PKG_VERSION").into(),
            stamp,
            disputed,
            to,
            random: self.node.clock.random(),
        };
        Ok(Archive::from_parts(parts, order)?)
    }
}

/// Decrypts the stored keys with which a cluster writes its backups.
pub fn decrypt_recipient(
    cluster_key: &Key,
    recipient: &BackupRecipient,
) -> Result<Recipient, RequestError> {
    let key = Zeroizing::new(cluster_key.decrypt(AUTHENTICATION, &recipient.authentication)?);
    let wrong = |_| RequestError::unavailable("an authentication key of the wrong length");
    let authentication = key.as_slice().try_into().map(Key::new).map_err(wrong)?;
    Ok(Recipient { public: RecoveryPublicKey(recipient.public), authentication })
}

/// Returns the reason of an error, for the operator.
fn reason(error: &RequestError) -> String {
    match error {
        RequestError::Unavailable { reason } | RequestError::OutcomeUnknown { reason, .. } => {
            reason.clone()
        }
        error => error.to_string(),
    }
}
