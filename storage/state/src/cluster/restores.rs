//! Restore of one tenant into a running cluster. It is a [move](super::moves) whose source is a file: the records arrive
//! in the same numbered steps, and the copy serves only when it is complete.
//!
//! Decision: the values in a file are not validated, because the operator trusts its signer. A signed file
//! with inconsistent records can therefore stop the shard (see the threat model).

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantId, TenantNumber};
use janua_base::records::Records;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use super::moves::{CopiedRecord, ERASED_AT_ONCE};
use crate::frame::capability::{Capability, CommandType, RecordType, registry};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::expiry::PartialErasure;
use crate::frame::record::{self, Bound, Record, Restoration};
use crate::frame::residence::{Residence, ResidenceState};
use crate::frame::view::View;
use crate::identity::api_keys::{ApiKey, CurrentSecret, Usage};
use crate::identity::callbacks::application_rules;
use crate::identity::sessions::{self, EndReason};
use crate::identity::tenants::{
    AuditKeyChange, Cause, InheritedEvents, LostTenant, Pause, SigningKey, Suspension, Tenant,
};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<BeginRestore>(),
        CommandType::of::<ClearCopy>(),
        CommandType::of::<EndAccess>(),
        CommandType::of::<FinishRestore>(),
        CommandType::of::<HandOver>(),
    ],
    records: &[RecordType::of::<Original>()],
    ..Capability::EMPTY
};

/// The steps of a copy after [`BeginRestore`], and after [`ClearCopy`]. A move therefore never takes it for its own.
const BEGUN: u64 = 1;
pub const CLEARED: u64 = 2;

/// Maximum number of sessions or credentials that one command ends.
pub(super) const ENDED_AT_ONCE: usize = 250;

/// The tenant from whose backup this one was copied. Its other backups may replace the copy.
#[derive(Debug, Serialize, Deserialize)]
pub struct Original(pub TenantId);

impl Record for Original {
    const KIND: u16 = 198;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The tenant that a restore finds in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Present {
    /// There is none. The registry receives the name at the end.
    Absent,
    /// The tenant is registered, but has no records.
    Lost,
    /// The tenant is in the only shard for tenants. It is lost until the copy is complete.
    InTarget,
    /// The tenant serves in this shard until the handover.
    Elsewhere(ShardId),
}

impl Present {
    /// True if the restore keeps the tenant's present API keys and status.
    pub fn has_records(self) -> bool {
        matches!(self, Self::InTarget | Self::Elsewhere(_))
    }
}

/// The copy of a tenant that a restore writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoredCopy {
    pub tenant: TenantNumber,
    pub generation: u32,
    pub present: Present,
}

/// Makes a shard the target of a restore, unless it has seen this generation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeginRestore(pub RestoredCopy);

/// Erases a part of the tenant's earlier records in the target. Repeated until it returns true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClearCopy(pub RestoredCopy);

/// Ends some sessions of a complete copy. Repeated until it returns true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndAccess {
    pub copy: RestoredCopy,
    /// True if the [credentials](Restoration::Credential) end too.
    pub ends_credentials: bool,
    /// True if the copy drops its [queues](Restoration::Queue), and sends no earlier event.
    pub drops_queues: bool,
}

/// The last step of a copy. It then serves, unless it waits for a [`HandOver`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishRestore {
    pub copy: RestoredCopy,
    pub step: u64,
    pub signing_key: SigningKey,
    /// New API keys, for a tenant whose own ones have ended.
    pub api_keys: Vec<ApiKey>,
    pub is_paused: bool,
    pub audit_keys: Option<AuditKeyChange>,
}

/// Ends the service of a replaced tenant. The move's remaining steps activate the copy, and erase these records.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandOver {
    pub copy: RestoredCopy,
    pub to: ShardId,
    pub steps: u64,
    /// The [`digest`] of the kept records that the copy has received.
    pub kept: [u8; 32],
}

/// Decodes a record of a file, which may be of a newer version, and returns its treatment.
pub fn check_record(key: &[u8], value: &[u8]) -> Result<Restoration, StorageError> {
    let invalid = || StorageError::Damaged("an invalid key".into());
    let (_, kind) = record::type_of(key).ok_or_else(invalid)?;
    let known = registry().record(kind)?;
    known.expires(value).map(|_| known.restoration)
}

/// The treatment of the type with this key.
pub fn restoration(key: &[u8]) -> Restoration {
    let known = record::type_of(key).and_then(|(_, kind)| registry().record(kind).ok());
    known.map_or(Restoration::Restored, |known| known.restoration)
}

/// The name of the credential in a record, if it ends with the tenant's number.
pub fn credential_name(key: &[u8]) -> Option<&'static str> {
    match (record::type_of(key)?, restoration(key)) {
        ((_, CurrentSecret::KIND), _) => Some("apiKeys"),
        (_, Restoration::Credential(name)) => Some(name),
        _ => None,
    }
}

/// Reads the records that a replaced tenant keeps. Those outside the [`digest`] come last, so that they move no other
/// record to another step.
pub fn kept_records(
    records: &dyn Records,
    tenant: TenantNumber,
) -> Result<Vec<CopiedRecord>, StorageError> {
    let mut kept = Vec::new();
    let ranges = registry().records().map(|known| record::kind_range(tenant, known.kind));
    for range in ranges.filter(|range| restoration(range).is_kept()) {
        records.scan(&range, None, &mut |key, value| {
            kept.push(CopiedRecord { key: key.to_vec(), value: value.to_vec() });
            ControlFlow::Continue(())
        })?;
    }
    kept.sort_by_key(|one| is_usage(&one.key));
    Ok(kept)
}

fn is_usage(key: &[u8]) -> bool {
    record::type_of(key).is_some_and(|(_, kind)| kind == Usage::KIND)
}

/// Hashes kept records. It omits the last use of keys, which changes all the time.
pub fn digest(kept: &[CopiedRecord]) -> [u8; 32] {
    let mut digest = Sha256::new();
    for CopiedRecord { key, value } in kept {
        if !is_usage(key) {
            digest.update(Sha256::digest(key));
            digest.update(Sha256::digest(value));
        }
    }
    digest.finalize().into()
}

impl RestoredCopy {
    /// The number of steps that the copy has received. Fails if it was given up or replaced.
    fn steps(self, context: &ApplyContext<'_, '_>) -> Result<u64, ApplyError> {
        match context.residence(self.tenant)? {
            Residence { generation, state: ResidenceState::Incoming { steps }, .. }
                if generation == self.generation =>
            {
                Ok(steps)
            }
            _ => Err(Rejection::CopyEnded.into()),
        }
    }

    fn set_state(
        self,
        context: &mut ApplyContext<'_, '_>,
        state: ResidenceState,
    ) -> Result<(), StorageError> {
        let Self { tenant, generation, .. } = self;
        context.set_residence(Residence { tenant, generation, state, since: context.now })
    }
}

impl Command for BeginRestore {
    const NAME: &'static str = "restores.begin";
    const CLASS: Class = Class::Bulk;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self(copy @ RestoredCopy { tenant, generation, present }) = self;
        if !context.has_space() {
            return Err(Rejection::InsufficientStorage.into());
        }
        let is_here = context.has_tenant(tenant)?;
        let residence = context.residence(tenant)?;
        if residence.generation >= generation
            || residence.is_held()
            || is_here != (present == Present::InTarget)
        {
            return Err(Rejection::Stale.into());
        }
        // These marks describe the tenant if the restore is given up.
        match present {
            Present::Absent => context.put(tenant, &PartialErasure(tenant))?,
            Present::InTarget => {
                context.put(tenant, &LostTenant { number: tenant, since: context.now })?;
            }
            Present::Lost | Present::Elsewhere(_) => {}
        }
        Ok(copy.set_state(context, ResidenceState::Incoming { steps: BEGUN })?)
    }
}

impl Command for ClearCopy {
    const NAME: &'static str = "restores.clear_copy";
    const CLASS: Class = Class::Bulk;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self(copy) = self;
        if copy.steps(context)? >= CLEARED {
            return Ok(true);
        }
        let mut keys = Vec::new();
        context.records().scan(&record::all_of(copy.tenant), None, &mut |key, _| {
            if copy.present != Present::InTarget || !restoration(key).is_kept() {
                keys.push(key.to_vec());
            }
            if keys.len() < ERASED_AT_ONCE {
                ControlFlow::Continue(())
            } else {
                ControlFlow::Break(())
            }
        })?;
        let is_empty = keys.len() < ERASED_AT_ONCE;
        keys.into_iter().for_each(|key| context.delete_key(key));
        let steps = if is_empty { CLEARED } else { BEGUN };
        copy.set_state(context, ResidenceState::Incoming { steps })?;
        // No quota must count these deletions.
        context.accept();
        Ok(is_empty)
    }
}

impl Command for EndAccess {
    const NAME: &'static str = "restores.end_access";
    const CLASS: Class = Class::Bulk;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        // The target gives up a copy without recent steps.
        let steps = self.copy.steps(context)?;
        self.copy.set_state(context, ResidenceState::Incoming { steps })?;
        context.tenant = self.copy.tenant;
        if sessions::end_some(context, ENDED_AT_ONCE, EndReason::Restored)? > 0 {
            return Ok(false);
        }
        let ends = |known: &&RecordType| match known.restoration {
            Restoration::Credential(_) => self.ends_credentials,
            Restoration::Queue => self.drops_queues,
            _ => false,
        };
        for known in registry().records().filter(ends) {
            let range = record::kind_range(context.tenant, known.kind);
            let keys = context.first_keys(&range, ENDED_AT_ONCE)?;
            if keys.is_empty() {
                continue;
            }
            for key in keys {
                if let Some(value) = context.records().get(&key)? {
                    known.remove(context, &key, &value)?;
                    context.delete_key(key);
                }
            }
            return Ok(false);
        }
        if self.drops_queues {
            let inherited = InheritedEvents(context.last_sequence()?);
            context.put((), &inherited)?;
        }
        Ok(true)
    }
}

impl Command for FinishRestore {
    const NAME: &'static str = "restores.finish";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let copy = self.copy;
        let tenant = self.copy.tenant;
        let residence = context.residence(tenant)?;
        let finished = match copy.present {
            Present::Elsewhere(_) => ResidenceState::Incoming { steps: self.step },
            _ => ResidenceState::Active,
        };
        if (residence.generation, residence.state) == (copy.generation, finished) {
            return Ok(());
        }
        if copy.steps(context)? + 1 != self.step {
            return Err(Rejection::CopyEnded.into());
        }
        context.delete::<PartialErasure>(tenant);
        context.delete::<LostTenant>(tenant);
        context.tenant = tenant;
        Tenant::announce_epoch(
            context,
            &self.signing_key,
            Cause::Restored,
            self.audit_keys.as_ref(),
        )?;
        self.api_keys.iter().try_for_each(|key| key.create(context))?;
        if let Some(rules) = application_rules() {
            rules.adopt_keys(context)?;
        }
        if context.contains::<Suspension>(())? {
            context.put((), &Suspension::default())?;
        }
        if self.is_paused {
            context.put((), &Pause)?;
        }
        Ok(copy.set_state(context, finished)?)
    }
}

impl Command for HandOver {
    const NAME: &'static str = "restores.hand_over";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    /// Invariant: the handover fails if another move or restore has started since, whose result it would
    /// replace. This restore has raised the tenant's generation to one below that of its copy, and any later
    /// one raises it again.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { copy, to, steps, kept } = self;
        let tenant = copy.tenant;
        let handed_over = ResidenceState::HandedOver { to, steps };
        let residence @ Residence { generation, state, .. } = context.residence(tenant)?;
        if generation == copy.generation && !residence.serves() {
            return Ok(());
        }
        let suspension = View::new(context.records(), tenant).get::<Suspension>(())?;
        if (generation + 1, state) != (copy.generation, ResidenceState::Active)
            || !context.has_tenant(tenant)?
            || suspension.is_some_and(Suspension::is_purging)
            || digest(&kept_records(context.records(), tenant)?) != kept
        {
            return Err(Rejection::CopyEnded.into());
        }
        Ok(copy.set_state(context, handed_over)?)
    }
}
