//! The start of a restore: the choice of number, shard and generation.

use std::sync::Arc;
use std::time::Duration;

use janua_base::encryption::Key;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::version::{OLDER_DATA_HELP, OLDEST};
use janua_state::cluster::moves::Advance;
use janua_state::cluster::restores::{BeginRestore, Original, Present, RestoredCopy};
use janua_state::cluster::tenant_registry::{
    AssignNumber, Location, Reserve, SlugOwner, TenantRegistryEntry,
};
use janua_state::frame::command::Rejection;
use janua_state::frame::record::{self, Record};
use janua_state::frame::residence::ResidenceState;
use janua_state::frame::view::View;
use janua_state::identity::audit::{AuditKey, Epoch};
use janua_state::identity::tenants::{AuditKeyChange, LostTenant, Tenant};
use janua_state::space::TenantStorage;
use serde::{Deserialize, Serialize};

use super::Restore;
use crate::cluster::backup::ClusterBackups;
use crate::cluster::moves::residence;
use crate::cluster::recovery::Recovery;
use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Number of searches for a shard without a held copy, and the pause after each. A release normally takes less.
const SEARCHES: usize = 15;
const PAUSE: Duration = Duration::from_millis(200);

/// The tenant of a backup, and the names that it receives.
pub struct RestoreRequest {
    /// The tenant's record in the backup.
    pub source: Tenant,
    /// The tenant's own key.
    pub key: Key,
    /// The former public key of audit heads, if `key` is new.
    pub previous_audit_key: Option<String>,
    /// Id of the cluster that wrote the backup, and the version of its records.
    pub cluster: [u8; 16],
    pub data_version: u32,
    /// The id or slug that the operator has given. Only this name selects a present tenant, never one from the backup.
    pub target: TenantId,
    pub id: TenantId,
    pub slug: String,
    pub name: String,
    /// True if it may replace the target, whose names it then keeps.
    pub replace: bool,
}

/// The decisions of a restore, and its progress.
#[derive(Serialize, Deserialize)]
pub(super) struct Plan {
    /// The record of the restored tenant.
    pub tenant: Tenant,
    pub copy: RestoredCopy,
    pub shard: ShardId,
    /// The tenant of the backup, if this one has another id.
    pub original: Option<Original>,
    /// The steps that the copy has received; 0 until it is cleared.
    pub steps: u64,
    /// The digest of the records that the tenant keeps; `None` until the sessions of the copy have ended.
    pub kept: Option<[u8; 32]>,
    /// An epoch of the audit log behind those of the backup and of the replaced tenant.
    pub epoch: Epoch,
    /// The size of the records so far, and the quota.
    pub storage: TenantStorage,
    /// True if the quota of the backup applies instead.
    pub takes_quota: bool,
    /// True if the tenant has another id, or is in another cluster.
    pub is_copy: bool,
    pub audit_keys: Option<AuditKeyChange>,
    /// True if the credentials of the backup stay valid.
    pub keeps_credentials: bool,
    /// Random bytes of a new publishable key and a new secret key.
    pub new_keys: [[u8; 32]; 2],
}

impl Plan {
    /// Takes a record that the restore writes itself into account. Returns false for any other record.
    pub fn absorb(&mut self, key: &[u8], value: &[u8]) -> Result<bool, StorageError> {
        match record::type_of(key).map(|(_, kind)| kind) {
            Some(TenantStorage::KIND) if self.takes_quota => {
                self.storage.quota = record::decode::<TenantStorage>(value)?.quota;
            }
            Some(Epoch::KIND) => {
                let next = record::decode::<Epoch>(value)?.number.saturating_add(1);
                self.epoch.number = self.epoch.number.max(next);
            }
            Some(Original::KIND) if self.original.is_some() => {}
            Some(Tenant::KIND | TenantStorage::KIND) => {}
            _ => return Ok(false),
        }
        Ok(true)
    }
}

impl Restore {
    /// Starts a restore. No client notices it, unless it replaces a tenant in the only shard for tenants.
    ///
    /// # Errors
    ///
    /// `SlugTaken` if the tenant exists and must not be replaced, and `MoveInProgress` if it moves. The field
    /// `target` is invalid if it names neither the tenant of the backup nor a copy of it.
    pub async fn begin(
        node: &Arc<LocalNode>,
        context: &Context,
        request: RestoreRequest,
    ) -> Result<Self, RequestError> {
        let RestoreRequest { source, key, id, slug, name, replace, .. } = request;
        let (cluster, data_version) = ClusterBackups::of(node).cluster_and_version().await?;
        if request.data_version < u32::from(OLDEST) {
            let problem = format!("is that of Janua 0.3.0 or earlier; {OLDER_DATA_HELP}");
            return Err(RequestError::field("dataVersion", problem));
        }
        if request.data_version > data_version {
            let problem = "is newer than this cluster; upgrade all nodes first, and set \
                           cluster.max_data_version if that version is unreleased";
            return Err(RequestError::field("dataVersion", problem));
        }
        if node.defaults.with(&source.settings).is_err() {
            return Err(RequestError::field("record", "has settings that this cluster rejects"));
        }
        // The recovery may still find a copy of a tenant that appears lost.
        if Recovery::of(node).is_running().await? {
            return Err(RequestError::Recovering(ShardId(0)));
        }
        let registered = find(node, &request.target).await?;
        let (id, slug) =
            registered.as_ref().map_or((id, slug), |entry| (entry.id.clone(), entry.slug.clone()));
        let next = AuditKey::derive(&key)?.public_key();
        let audit_keys =
            request.previous_audit_key.map(|previous| AuditKeyChange { previous, next });
        if id != source.id && audit_keys.is_none() {
            return Err(RequestError::field("key", "must be new for a copy under another id"));
        }
        let is_copy = request.cluster != cluster || id != source.id;
        let number = match &registered {
            Some(entry) => entry.number,
            None => {
                let name = reservation(node, &id, &slug);
                let former = (!is_copy).then_some(source.number);
                let assign = AssignNumber { name, former };
                node.propose_to(TenantNumber::CLUSTER, &context.for_step(), &assign).await?
            }
        };
        let home = home_shard(node, number).await?;
        let replaced = match registered {
            Some(_) => Replaced::read(node, number, home).await?,
            None => None,
        };
        let original = (id != source.id).then(|| Original(source.id.clone()));
        let copied_from = replaced.as_ref().and_then(|replaced| replaced.original.as_ref());
        if registered.is_some() && id != source.id && copied_from != Some(&source.id) {
            return Err(RequestError::field(
                "target",
                "is neither the tenant of the backup nor a copy of it",
            ));
        }
        let present = match (&registered, &replaced) {
            (None, _) => Present::Absent,
            (Some(_), None) => Present::Lost,
            (Some(_), Some(_)) if !replace => return Err(Rejection::SlugTaken.into()),
            (Some(_), Some(_)) if node.shards.for_tenants().count() == 1 => Present::InTarget,
            (Some(_), Some(_)) => Present::Elsewhere(home),
        };
        if present.has_records() {
            require_undisputed(node, home)?;
        }
        let (copy, shard) = begin_copy(node, number, home, present).await?;
        let former = replaced.as_ref().map(|replaced| &replaced.tenant);
        // Caches find keys by their numbers. The time exceeds those of an erased tenant too.
        let seconds = u32::try_from(node.clock.now().unix_seconds()).unwrap_or_default();
        let revision =
            former.map(|former| former.revision).or(registered.map(|entry| entry.revision));
        let tenant = Tenant {
            // The restored tokens of providers refer to the revisions of the backup.
            revision: revision.map_or(0, |revision| revision + 1).max(source.revision),
            signing_key: former.map_or(seconds, |former| former.signing_key.max(seconds)),
            key: node.encrypt_tenant_key(&key)?,
            id,
            number,
            slug,
            name,
            ..source
        };
        let epoch = replaced.as_ref().map(|replaced| replaced.epoch.clone()).unwrap_or_default();
        let quota = replaced.as_ref().map_or(node.default_storage_quota, |replaced| replaced.quota);
        let plan = Plan {
            tenant,
            copy,
            shard,
            original,
            steps: 0,
            kept: None,
            epoch: epoch.next(node.clock.now()),
            storage: TenantStorage { used: 0, quota },
            takes_quota: !is_copy && replaced.is_none(),
            is_copy,
            audit_keys,
            keeps_credentials: !is_copy && number == source.number,
            new_keys: [node.clock.random(), node.clock.random()],
        };
        Ok(Self { node: node.clone(), plan })
    }
}

/// The values of a present tenant that its replacement continues.
struct Replaced {
    tenant: Tenant,
    original: Option<TenantId>,
    epoch: Epoch,
    quota: Option<u64>,
}

impl Replaced {
    /// Returns `None` for a lost tenant.
    async fn read(
        node: &LocalNode,
        number: TenantNumber,
        home: ShardId,
    ) -> Result<Option<Self>, RequestError> {
        let shard = node.shards.get(home).ok_or(Rejection::NotFound)?;
        if node.get_in_shard::<LostTenant>(shard, number).await?.is_some() {
            return Ok(None);
        }
        let tenant = node.get_anywhere(number, ()).await?.ok_or(Rejection::SlugTaken)?;
        let epoch = node.get_anywhere::<Epoch>(number, ()).await?.unwrap_or_default();
        let storage = node.get_anywhere::<TenantStorage>(number, ()).await?.unwrap_or_default();
        let original = node.get_anywhere::<Original>(number, ()).await?.map(|Original(id)| id);
        Ok(Some(Self { tenant, original, epoch, quota: storage.quota }))
    }
}

/// Finds the tenant with this id, or else with this slug.
async fn find(
    node: &LocalNode,
    name: &TenantId,
) -> Result<Option<TenantRegistryEntry>, RequestError> {
    if let Some(entry) = node.get_anywhere(TenantNumber::CLUSTER, name.as_str()).await? {
        return Ok(Some(entry));
    }
    let owner = node.get_anywhere::<SlugOwner>(TenantNumber::CLUSTER, name.as_str()).await?;
    let Some(SlugOwner(number)) = owner else { return Ok(None) };
    let records = node.shards.of(TenantNumber::CLUSTER).read().await?;
    let entries = View::new(&records, TenantNumber::CLUSTER).list::<TenantRegistryEntry>(())?;
    Ok(entries.into_iter().find(|entry| entry.number == number))
}

pub(super) fn reservation(node: &LocalNode, id: &TenantId, slug: &str) -> Reserve {
    let candidates = node.shards.for_tenants().collect();
    let shards = node.shards.iter().len() as u16;
    Reserve { id: id.clone(), slug: slug.into(), candidates, shards }
}

/// The shard to which the requests for a number go.
async fn home_shard(node: &LocalNode, number: TenantNumber) -> Result<ShardId, RequestError> {
    let location = node.get_anywhere::<Location>(TenantNumber::CLUSTER, number).await?;
    Ok(location.map_or(number.shard(node.shards.iter().len() as u16), |location| location.shard))
}

/// Refuses to replace a tenant whose replicas differ. Its saved file and its kept keys may be those of the wrong side.
pub(super) fn require_undisputed(node: &LocalNode, shard: ShardId) -> Result<(), RequestError> {
    if node.shards.disputed().contains(&shard) {
        let problem = format!("needs equal replicas: run `janua cluster repair {shard}` first");
        return Err(RequestError::field("replace", problem));
    }
    Ok(())
}

/// Opens the copy in its shard. Only a tenant that serves meanwhile changes its shard, so that no other route changes.
async fn begin_copy(
    node: &LocalNode,
    tenant: TenantNumber,
    home: ShardId,
    present: Present,
) -> Result<(RestoredCopy, ShardId), RequestError> {
    let shard = if matches!(present, Present::Elsewhere(_)) {
        emptiest_shard(node, tenant, home).await?
    } else {
        home
    };
    let mut generation = residence(node, shard, tenant).await?.generation + 1;
    if shard != home {
        let from = residence(node, home, tenant).await?;
        if from.state != ResidenceState::Active {
            return Err(Rejection::MoveInProgress.into());
        }
        // An earlier restore can then no longer hand the tenant over.
        let advance =
            Advance { from, generation: generation.max(from.generation + 1), state: from.state };
        node.propose_to(home, &Context::system(), &advance).await?;
        generation = advance.generation + 1;
    }
    let copy = RestoredCopy { tenant, generation, present };
    node.propose_to(shard, &Context::system(), &BeginRestore(copy)).await?;
    Ok((copy, shard))
}

/// The shard with the fewest tenants, other than `home` and those that hold a former copy of the tenant.
async fn emptiest_shard(
    node: &LocalNode,
    tenant: TenantNumber,
    home: ShardId,
) -> Result<ShardId, RequestError> {
    let records = node.shards.of(TenantNumber::CLUSTER).follow()?;
    let mut counts = Vec::new();
    for shard in node.shards.for_tenants().filter(|shard| *shard != home) {
        counts.push((View::new(&records, TenantNumber::CLUSTER).tenant_count_of(shard)?, shard));
    }
    counts.sort_unstable();
    for _ in 0..SEARCHES {
        for &(_, shard) in &counts {
            if !residence(node, shard, tenant).await?.is_held() {
                return Ok(shard);
            }
        }
        tokio::time::sleep(PAUSE).await;
    }
    let problem = "needs a shard without a former copy of the tenant: follow the warning of `janua cluster status`";
    Err(RequestError::field("replace", problem))
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn the_plan_is_read_and_written_alike() {
        let formats = [("plan", Format::of_value::<Plan>())];
        golden::check("golden/restore.txt", &formats);
    }
}
