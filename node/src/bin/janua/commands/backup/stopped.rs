//! `janua backup --data-dir`: the backup of a stopped node, from its files.
//!
//! Decision: unlike other commands, this one does not switch from root to the owner of the data directory. It
//! writes nothing there, and that user may lack the permission to write the backup file.

use std::path::Path;

use janua::serve::wiring;
use janua_actors::cluster::backup::decrypt_recipient;
use janua_base::backup_stamp::BackupStamp;
use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_engine::backup::recovery_key::{Recipient, RecoveryKey};
use janua_engine::backup::signer::Signer;
use janua_engine::backup::{Archive, BackupOptions, Part};
use janua_engine::recovery::RecoveryTarget;
use janua_engine::stopped_node::{StoppedNode, StoppedReplica};
use janua_engine::{OpenError, Options, shards_of};
use janua_services::clock::{Clock, SystemClock};
use janua_state::cluster::backups::BackupHistory;
use janua_state::cluster::tenant_registry::{BackupRecipient, TenantRegistryEntry};
use janua_state::cluster::{Cluster, agreed};
use janua_state::frame::view::View;
use janua_storage::cluster_key;
use janua_storage::replication::StateMachine;
use serde_json::{Value, json};

use super::{Backup, Chunks, ONE_BACKUP, PendingBackup, given_or_new_key, require_same_key, save};
use crate::commands::restore::tenant::{remove_on_interruption, temporary};
use crate::failure::{Failure, failed};
use crate::offline::{damage_as_json, damage_as_text};

/// The records of shard 0 that a backup needs.
struct ClusterRecords {
    id: [u8; 16],
    data_version: u16,
    recipient: Option<BackupRecipient>,
    highest_backup: BackupStamp,
    tenants: Vec<TenantRegistryEntry>,
}

impl ClusterRecords {
    /// Replays shard 0 in the empty directory `scratch`.
    fn of(node: &StoppedNode, scratch: &Path) -> Result<Self, Failure> {
        let missing = || {
            failed(
                "this node has no sound data of shard 0, which lists the tenants: use another node",
            )
        };
        let first = node.replicas.first().and_then(Option::as_ref).ok_or_else(missing)?;
        let target = RecoveryTarget::begin(&Options::new(scratch), StateMachine).map_err(failed)?;
        Self::read(first, &target).map_err(failed)?.ok_or_else(missing)
    }

    fn read(first: &StoppedReplica, target: &RecoveryTarget) -> Result<Option<Self>, StorageError> {
        let records = first.recover(target)?.records();
        let view = View::new(&records, TenantNumber::CLUSTER);
        let Some(cluster) = view.get::<Cluster>(())? else { return Ok(None) };
        Ok(Some(Self {
            id: cluster.id,
            data_version: agreed(&records)?,
            recipient: view.get::<BackupRecipient>(())?,
            highest_backup: view.get::<BackupHistory>(())?.unwrap_or_default().highest,
            tenants: view.list::<TenantRegistryEntry>(())?,
        }))
    }

    fn recipient(
        &self,
        command: &Backup,
        given: Option<RecoveryKey>,
        cluster_key: &Key,
    ) -> Result<Recipient, Failure> {
        let Some(stored) = self.recipient.as_ref().filter(|_| !command.new_recovery_key) else {
            return given_or_new_key(command, given, ONE_BACKUP);
        };
        let recipient = decrypt_recipient(cluster_key, stored).map_err(failed)?;
        require_same_key(recipient.public, given.as_ref())?;
        Ok(recipient)
    }
}

/// Writes the backup, and returns the report as JSON and as text.
pub(super) async fn run(
    command: &Backup,
    file: &Path,
    given: Option<RecoveryKey>,
) -> Result<(Value, String), Failure> {
    if command.tenant.is_some() {
        let problem = "--tenant needs a running node; `janua tenant restore` also reads a backup of all tenants";
        return Err(Failure::Usage(problem.into()));
    }
    let (config, _) = command.remote.location.find()?;
    let directory = &config.node.data_dir;
    let wrapping = wiring::wrapping_keys(&config)?;
    let scratch = tempfile::tempdir().map_err(temporary)?;
    remove_on_interruption(scratch.path().into())?;
    let options =
        Options { shards: shards_of(directory).map_err(failed)?, ..Options::new(directory) };
    let node = StoppedNode::open(&options, &StateMachine, &scratch.path().join("copy"));
    let node = node.map_err(|error| match error {
        OpenError::DataDirectory { path, problem } if path.starts_with(scratch.path()) => {
            temporary(problem)
        }
        error => failed(error),
    })?;
    let key = cluster_key::open(directory, &wrapping).map_err(failed)?;
    let cluster = ClusterRecords::of(&node, &scratch.path().join("first"))?;
    let request = async { begin(&node, &cluster, &key, cluster.recipient(command, given, &key)?) };
    let (mut object, text) = save(command, file, request).await?;
    let losses = report_losses(&node, &cluster, &mut object);
    Ok((object, text + &losses))
}

/// Starts to write the archive. Its time is that of the last entry, because it has no later write of the cluster.
fn begin(
    node: &StoppedNode,
    cluster: &ClusterRecords,
    key: &Key,
    to: Recipient,
) -> Result<PendingBackup<'static>, Failure> {
    let shards = || node.replicas.iter().flatten().map(|replica| &replica.summary);
    let disputed = shards().filter(|one| !one.findings.sides().is_empty());
    let disputed: Vec<_> = disputed.map(|one| one.shard.0).collect();
    let clock: &dyn Clock = &SystemClock::default();
    let options = BackupOptions {
        cluster: cluster.id,
        key: key.clone(),
        data_version: cluster.data_version.into(),
        program: env!("CARGO_PKG_VERSION").into(),
        stamp: cluster.highest_backup.next(shards().map(|one| one.time).max().unwrap_or_default()),
        disputed: disputed.iter().copied().map(ShardId).collect(),
        to,
        random: clock.random(),
    };
    let parts = (0..).zip(&node.replicas).map(|(shard, replica)| match replica {
        Some(replica) => Part::Stopped(Box::new(replica.clone())),
        None => Part::Missing(ShardId(shard)),
    });
    let to = options.to.public;
    let signer = Signer::of(key).map_err(failed)?.fingerprint();
    let archive = Archive::from_parts(parts.collect(), options).map_err(failed)?;
    Ok(PendingBackup { chunks: Chunks::Local(archive), to, signer, disputed })
}

/// Adds the damaged and the missing shards to the report, and returns them as text.
fn report_losses(node: &StoppedNode, cluster: &ClusterRecords, report: &mut Value) -> String {
    let present: Vec<_> = node.replicas.iter().flatten().map(|one| one.summary.clone()).collect();
    let mut text = damage_as_text(&present);
    let mut missing = Vec::new();
    let mut lost = Vec::new();
    for (shard, _) in (0_u16..).zip(&node.replicas).filter(|(_, replica)| replica.is_none()) {
        let tenants = cluster.tenants.iter().filter(|tenant| tenant.shard.0 == shard);
        let slugs: Vec<_> = tenants.map(|tenant| tenant.slug.as_str()).collect();
        let named = if slugs.is_empty() { "none".to_owned() } else { slugs.join(", ") };
        text += &format!("Warning: shard {shard} is missing on this node. Lost tenants: {named}\n");
        missing.push(shard);
        lost.extend(slugs);
    }
    report["damaged"] = damage_as_json(&present);
    report["missingShards"] = json!(missing);
    report["lost"] = json!(lost);
    text
}
