//! The tenant registry, in shard 0. The creation and the deletion of a tenant change two
//! shards in steps that can be repeated. First, the name is reserved here. Then the tenant is
//! created or erased in its own shard. Finally, the tenant registry is updated. Unfinished operations are
//! recorded here, so that any node can complete them.

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::hosts::{ClaimHost, ReleaseHosts, TenantHost};
use super::recovery::PendingReindex;
use crate::cluster::backups::RECOVERY_KEY_SET;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::effect::Effect;
use crate::frame::event::PendingEvent;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::tenants::{CREATED, DELETED};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Reserve>(),
        CommandType::of::<AssignNumber>(),
        CommandType::of::<ClaimName>(),
        CommandType::of::<Publish>(),
        CommandType::of::<Rename>(),
        CommandType::of::<Locate>(),
        CommandType::of::<Unpublish>(),
        CommandType::of::<RemoveIncomplete>(),
        CommandType::of::<SetRecoveryKey>(),
        CommandType::of::<ClaimHost>(),
        CommandType::of::<ReleaseHosts>(),
    ],
    records: &[
        RecordType::of::<TenantRegistryEntry>(),
        RecordType::of::<SlugOwner>(),
        RecordType::of::<LastTenantNumber>(),
        RecordType::of::<IncompleteTenant>(),
        RecordType::of::<BackupRecipient>(),
        RecordType::of::<TenantCount>(),
        RecordType::of::<Location>(),
        RecordType::of::<TenantHost>(),
    ],
    ..Capability::EMPTY
};

/// A tenant, by its id. Slug and name are copies for the search.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantRegistryEntry {
    pub id: TenantId,
    pub number: TenantNumber,
    pub slug: String,
    pub name: String,
    /// The revision of the tenant from which the name was copied.
    pub revision: u64,
    /// Its shard, as of the end of its last move.
    pub shard: ShardId,
}

impl Record for TenantRegistryEntry {
    const KIND: u16 = 4;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

impl TenantRegistryEntry {
    /// Adds a tenant that the registry does not contain.
    pub(super) fn add(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>(self.id.as_str(), self)?;
        TenantCount::add(context, self.shard, 1)
    }

    /// Copies the name of a later entry.
    pub(super) fn rename(
        self,
        context: &mut ApplyContext<'_, '_>,
        later: &Self,
    ) -> Result<(), StorageError> {
        context.put::<Self>(self.id.as_str(), &Self { shard: self.shard, ..later.clone() })
    }
}

/// The number of entries of the tenant registry that name a shard.
#[derive(Debug, Serialize, Deserialize)]
pub struct TenantCount(u32);

impl Record for TenantCount {
    const KIND: u16 = 175;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = u32;
}

impl TenantCount {
    fn add(
        context: &mut ApplyContext<'_, '_>,
        shard: ShardId,
        change: i32,
    ) -> Result<(), StorageError> {
        let count = context.view().tenant_count_of(shard)?.saturating_add_signed(change);
        context.put::<Self>(shard.0.into(), &Self(count))
    }
}

/// The shard of a tenant that has moved. It is a hint for routing, and outlasts the tenant. The number of any other
/// tenant determines its shard.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Location {
    pub tenant: TenantNumber,
    pub generation: u32,
    pub shard: ShardId,
}

impl Record for Location {
    const KIND: u16 = 197;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}

impl Location {
    /// The effect that announces it.
    pub fn route(self) -> Effect {
        Effect::Route { tenant: self.tenant, generation: self.generation, shard: Some(self.shard) }
    }
}

/// Number of a tenant, by its slug.
#[derive(Debug, Serialize, Deserialize)]
pub struct SlugOwner(pub TenantNumber);

impl Record for SlugOwner {
    const KIND: u16 = 7;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = &'a str;
}

/// The last assigned tenant number.
#[derive(Debug, Serialize, Deserialize)]
pub struct LastTenantNumber(pub(super) TenantNumber);

impl LastTenantNumber {
    pub(super) fn load(context: &ApplyContext<'_, '_>) -> Result<TenantNumber, StorageError> {
        Ok(context.get::<Self>(())?.map_or(TenantNumber::DEFAULT, |Self(number)| number))
    }
}

impl Record for LastTenantNumber {
    const KIND: u16 = 8;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The holder of the recovery key, to whom backups are encrypted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupRecipient {
    /// The public half of the recovery key.
    pub public: [u8; 32],
    /// The key that authenticates backups, encrypted with the cluster key.
    pub authentication: Encrypted,
}

impl Record for BackupRecipient {
    const KIND: u16 = 10;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// A tenant that is not completely created or deleted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct IncompleteTenant {
    /// The public id.
    pub id: TenantId,
    pub number: TenantNumber,
    /// The name in URLs.
    pub slug: String,
    /// Start of the creation or deletion.
    pub since: Timestamp,
    /// True if the tenant is being deleted.
    pub leaving: bool,
    pub shard: ShardId,
}

/// Reserves the id and slug of a new tenant and assigns its number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reserve {
    /// The public id.
    pub id: TenantId,
    /// The name in URLs.
    pub slug: String,
    /// The shards that may receive it. It goes to the first one with the fewest tenants.
    pub candidates: Vec<ShardId>,
    /// The number of all shards.
    pub shards: u16,
}

/// Assigns the number of a tenant that is being restored, if its id and slug are free. It reserves neither, so a restore
/// that is given up blocks no other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssignNumber {
    pub name: Reserve,
    /// The number that the tenant had in this cluster. It keeps it, unless another tenant has it.
    pub former: Option<TenantNumber>,
}

/// Reserves the id and slug of a restored tenant, until it is published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimName {
    pub name: Reserve,
    pub number: TenantNumber,
    pub shard: ShardId,
}

/// Records the shard of a tenant that has moved, unless a later one is known.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Locate(pub Location);

/// Publishes a tenant that was created in its shard.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Publish {
    /// The public id.
    pub id: TenantId,
    pub number: TenantNumber,
    /// The display name.
    pub name: String,
}

/// Copies the name of a tenant into the tenant registry, unless that has a later one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rename(pub TenantRegistryEntry);

/// Removes a tenant from the tenant registry. The records in its shard are erased afterwards.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unpublish {
    /// The public id.
    pub id: TenantId,
    /// The name in URLs. It can be reused after the tenant was removed.
    pub slug: String,
}

/// Removes the entry of an unfinished creation or deletion. The tenant's shard contains nothing of
/// it. The number is never reused.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveIncomplete {
    pub number: TenantNumber,
    /// The erased generation. A restore records a later [`Location`], and keeps its entry.
    pub generation: u32,
}

/// Sets the recipient of backups.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRecoveryKey {
    /// The new recipient.
    pub recipient: BackupRecipient,
    /// Fingerprint of its key, for the audit log.
    pub fingerprint: String,
    /// True if it replaces another one.
    pub replace: bool,
}

impl Record for IncompleteTenant {
    const KIND: u16 = 9;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}

impl Command for Reserve {
    const NAME: &'static str = "tenants.reserve";
    /// A low disk accepts no new tenant, not even from the operator.
    const CLASS: Class = Class::Bulk;
    type Reply = TenantNumber;

    /// Invariant: id and slug are reserved before the tenant is created in its shard, and until it is
    /// removed. Otherwise two parallel requests could create tenants with the same slug in different shards.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantNumber, ApplyError> {
        self.require_free(context)?;
        let number = self.next_number(context)?;
        let shard = number.shard(self.shards);
        self.claim(context, number, shard).map(|()| number)
    }
}

impl Command for AssignNumber {
    const NAME: &'static str = "tenants.assign_number";
    const CLASS: Class = Class::Bulk;
    type Reply = TenantNumber;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantNumber, ApplyError> {
        self.name.require_free(context)?;
        let assigned = TenantNumber::DEFAULT..=LastTenantNumber::load(context)?;
        match self.former {
            Some(former) if assigned.contains(&former) && !is_in_use(context, former)? => {
                Ok(former)
            }
            _ => self.name.next_number(context),
        }
    }
}

impl Command for ClaimName {
    const NAME: &'static str = "tenants.claim_name";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { name, number, shard } = self;
        if context
            .get::<IncompleteTenant>(number)?
            .is_some_and(|one| one.id == name.id && !one.leaving)
        {
            return Ok(());
        }
        name.require_free(context)?;
        if is_in_use(context, number)? {
            return Err(Rejection::SlugTaken.into());
        }
        name.claim(context, number, shard)
    }
}

fn is_in_use(context: &ApplyContext<'_, '_>, number: TenantNumber) -> Result<bool, StorageError> {
    Ok(context.contains::<IncompleteTenant>(number)?
        || context.view().tenant_registry()?.iter().any(|(_, known)| *known == number))
}

impl Reserve {
    fn require_free(&self, context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_complete_registry(context)?;
        let is_taken = [self.id.as_str(), self.slug.as_str()]
            .contains(&TenantId::console().as_str())
            || context.contains::<SlugOwner>(&self.slug)?
            || context.contains::<TenantRegistryEntry>(&self.slug)?
            || context.contains::<TenantRegistryEntry>(self.id.as_str())?
            || context.contains::<SlugOwner>(self.id.as_str())?
            || self.is_incomplete(context)?;
        if is_taken { Err(Rejection::SlugTaken.into()) } else { Ok(()) }
    }

    /// Decision: a new tenant gets the next number that maps to the chosen shard. Nodes can then compute its
    /// shard from the number, and only a moved tenant needs a `Location` record.
    fn next_number(&self, context: &mut ApplyContext<'_, '_>) -> Result<TenantNumber, ApplyError> {
        let last = LastTenantNumber::load(context)?;
        let shard = self.choose_shard(context)?;
        let mut next =
            (1..=self.shards).filter_map(|step| last.0.checked_add(step.into())).map(TenantNumber);
        let number =
            next.find(|number| number.shard(self.shards) == shard).ok_or(Rejection::SlugTaken)?;
        context.put::<LastTenantNumber>((), &LastTenantNumber(number))?;
        Ok(number)
    }

    fn claim(
        self,
        context: &mut ApplyContext<'_, '_>,
        number: TenantNumber,
        shard: ShardId,
    ) -> Result<(), ApplyError> {
        context.put::<SlugOwner>(&self.slug, &SlugOwner(number))?;
        let Self { id, slug, .. } = self;
        let unsettled =
            IncompleteTenant { id, number, slug, since: context.now, leaving: false, shard };
        Ok(context.put::<IncompleteTenant>(number, &unsettled)?)
    }

    fn choose_shard(&self, context: &ApplyContext<'_, '_>) -> Result<ShardId, ApplyError> {
        let unsettled = context.list::<IncompleteTenant>(())?;
        let mut counts = Vec::new();
        for &shard in &self.candidates {
            let arriving =
                unsettled.iter().filter(|one| !one.leaving && one.shard == shard).count();
            counts.push((context.view().tenant_count_of(shard)? as usize + arriving, shard));
        }
        Ok(counts.into_iter().min().ok_or(Rejection::InvalidInput)?.1)
    }

    /// True if an unfinished tenant has the id, or has the slug for an id.
    fn is_incomplete(&self, context: &ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        let unsettled = context.list::<IncompleteTenant>(())?;
        Ok(unsettled.iter().any(|one| one.id == self.id || one.id.as_str() == self.slug))
    }
}

impl Command for Publish {
    const NAME: &'static str = "tenants.publish";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_tenant_registry(context)?;
        match context.get::<TenantRegistryEntry>(self.id.as_str())? {
            Some(known) if known.number == self.number => return Ok(()),
            Some(_) => return Err(Rejection::SlugTaken.into()),
            None => {}
        }
        let unsettled = context.get::<IncompleteTenant>(self.number)?.ok_or(Rejection::NotFound)?;
        if unsettled.id != self.id || unsettled.leaving {
            return Err(Rejection::NotFound.into());
        }
        let id = self.id.clone();
        let name = self.name;
        let slug = unsettled.slug;
        TenantRegistryEntry {
            id,
            number: self.number,
            slug,
            name,
            revision: 0,
            shard: unsettled.shard,
        }
        .add(context)?;
        context.delete::<IncompleteTenant>(self.number);
        context.record(PendingEvent::new(CREATED, None).with("tenantId", self.id.as_str()));
        context.tenant_changed();
        Ok(())
    }
}

impl Command for Rename {
    const NAME: &'static str = "tenants.rename";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_tenant_registry(context)?;
        let Self(entry) = self;
        let known = context.get::<TenantRegistryEntry>(entry.id.as_str())?;
        if let Some(known) =
            known.filter(|old| old.number == entry.number && old.revision < entry.revision)
        {
            known.rename(context, &entry)?;
        }
        Ok(())
    }
}

impl Command for Locate {
    const NAME: &'static str = "tenants.locate";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_tenant_registry(context)?;
        let Self(location) = self;
        if context
            .get::<Location>(location.tenant)?
            .is_some_and(|known| known.generation >= location.generation)
        {
            return Ok(());
        }
        context.put::<Location>(location.tenant, &location)?;
        context.transaction.effect(location.route());
        let mut entries = context.list::<TenantRegistryEntry>(())?.into_iter();
        if let Some(entry) = entries.find(|entry| entry.number == location.tenant) {
            TenantCount::add(context, entry.shard, -1)?;
            TenantRegistryEntry { shard: location.shard, ..entry }.add(context)?;
        }
        Ok(())
    }
}

impl Command for Unpublish {
    const NAME: &'static str = "tenants.unpublish";
    const CLASS: Class = Class::Removal;
    type Reply = TenantNumber;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantNumber, ApplyError> {
        require_tenant_registry(context)?;
        let entry =
            context.get::<TenantRegistryEntry>(self.id.as_str())?.ok_or(Rejection::NotFound)?;
        let number = entry.number;
        context.delete::<TenantRegistryEntry>(self.id.as_str());
        TenantCount::add(context, entry.shard, -1)?;
        context.record(PendingEvent::new(DELETED, None).with("tenantId", self.id.as_str()));
        let Self { id, slug } = self;
        let unsettled = IncompleteTenant {
            id,
            number,
            slug,
            since: context.now,
            leaving: true,
            shard: entry.shard,
        };
        context.put::<IncompleteTenant>(number, &unsettled)?;
        context.tenant_changed();
        Ok(number)
    }
}

impl Command for RemoveIncomplete {
    const NAME: &'static str = "tenants.remove_incomplete";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_complete_registry(context)?;
        if context
            .get::<Location>(self.number)?
            .is_some_and(|known| known.generation > self.generation)
        {
            return Ok(());
        }
        let Some(unsettled) = context.get::<IncompleteTenant>(self.number)? else { return Ok(()) };
        let owner = context.get::<SlugOwner>(&unsettled.slug)?;
        if owner.is_some_and(|SlugOwner(number)| number == self.number) {
            context.delete::<SlugOwner>(&unsettled.slug);
        }
        context.delete::<IncompleteTenant>(self.number);
        ReleaseHosts::all(self.number).apply(context)
    }
}

impl Command for SetRecoveryKey {
    const NAME: &'static str = "tenants.set_recovery_key";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_tenant_registry(context)?;
        match context.get::<BackupRecipient>(())? {
            Some(present) if !self.replace && present.public == self.recipient.public => {}
            Some(_) if !self.replace => return Err(Rejection::RecoveryKeyConflict.into()),
            _ => {
                context.put::<BackupRecipient>((), &self.recipient)?;
                let event = PendingEvent::new(RECOVERY_KEY_SET, None);
                context.record(event.with("keyFingerprint", self.fingerprint.as_str()));
            }
        }
        Ok(())
    }
}

fn require_tenant_registry(context: &ApplyContext<'_, '_>) -> Result<(), Rejection> {
    if context.tenant == TenantNumber::CLUSTER { Ok(()) } else { Err(Rejection::NotFound) }
}

/// Rejects a change while the registry is being reindexed. A name that it lacks may belong to a tenant.
fn require_complete_registry(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    require_tenant_registry(context)?;
    if context.contains::<PendingReindex>(())? { Err(Rejection::Recovering.into()) } else { Ok(()) }
}

/// Queries in the records of the cluster.
impl View<'_> {
    /// All tenants.
    pub fn tenant_registry(&self) -> Result<Vec<(TenantId, TenantNumber)>, StorageError> {
        let entries = self.list::<TenantRegistryEntry>(())?;
        Ok(entries.into_iter().map(|entry| (entry.id, entry.number)).collect())
    }

    /// The count of all tenants.
    pub fn tenant_count(&self) -> Result<u32, StorageError> {
        Ok(self.list(())?.iter().map(|TenantCount(count)| count).sum())
    }

    /// True if the cluster has never had a second tenant. A recovery makes it false, because it may have lost one.
    pub fn has_had_single_tenant(&self) -> Result<bool, StorageError> {
        let last = self.get::<LastTenantNumber>(())?;
        Ok(last.is_none_or(|LastTenantNumber(last)| last <= TenantNumber::DEFAULT))
    }

    /// The count of the tenants in a shard.
    pub fn tenant_count_of(&self, shard: ShardId) -> Result<u32, StorageError> {
        Ok(self.get::<TenantCount>(shard.0.into())?.map_or(0, |TenantCount(count)| count))
    }

    /// The number of the tenant with this id.
    pub fn tenant_number(&self, id: &TenantId) -> Result<Option<TenantNumber>, StorageError> {
        Ok(self.get::<TenantRegistryEntry>(id.as_str())?.map(|entry| entry.number))
    }

    /// The number of the tenant with this id or slug. [`Reserve`] ensures that no other tenant has either.
    pub fn tenant_number_by_name(
        &self,
        name: &TenantId,
    ) -> Result<Option<TenantNumber>, StorageError> {
        if let Some(number) = self.tenant_number(name)? {
            return Ok(Some(number));
        }
        let Some(SlugOwner(number)) = self.get(name.as_str())? else { return Ok(None) };
        // A slug is also reserved during the creation and the deletion of its tenant.
        Ok(self.get::<IncompleteTenant>(number)?.is_none().then_some(number))
    }

    /// The numbers of all tenants that may have messages in the shard. The console is one of them.
    pub fn senders_here(&self) -> Result<Vec<TenantNumber>, StorageError> {
        Ok([vec![TenantNumber::CLUSTER], self.tenants_here()?].concat())
    }
}
