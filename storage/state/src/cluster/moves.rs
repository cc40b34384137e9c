//! Moves of tenants between shards. The leader of the source proposes the steps to both shards.
//!
//! Invariant: the source stops serving before the target starts, or writes to the source would be lost. Each
//! attempt has a higher generation and numbers its steps, so a late command of a former leader changes
//! nothing.

use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_base::version;
use serde::{Deserialize, Serialize, Serializer};

use super::copies::TenantCopy;
use super::recovery::Vacate;
use crate::frame::capability::{Capability, CommandType, RecordType, registry};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType};
use crate::frame::event_type::DetailType;
use crate::frame::record;
use crate::frame::residence::{Residence, ResidenceState};
use crate::identity::tenants::{LostTenant, TENANT_ID, Tenant};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<StartMove>(),
        CommandType::of::<Advance>(),
        CommandType::of::<PrepareCopy>(),
        CommandType::of::<CopyRecords>(),
        CommandType::of::<Activate>(),
        CommandType::of::<EraseCopy>(),
    ],
    records: &[RecordType::of::<Residence>()],
    events: &[STARTED, CANCELLED, MOVED],
    ..Capability::EMPTY
};

/// Maximum number of records that one command erases.
pub(super) const ERASED_AT_ONCE: usize = 500;

const SHARD: &[DetailType] = &[TENANT_ID, DetailType::number("shard", "The target of the move", 3)];
const STARTED: EventType = EventType::new("tenant.move_started", "Move to another shard started")
    .about("tenantId")
    .with(SHARD);
const CANCELLED: EventType =
    EventType::new("tenant.move_cancelled", "Move to another shard cancelled")
        .about("tenantId")
        .with(SHARD);
const MOVED: EventType =
    EventType::new("tenant.moved", "Tenant moved to another shard").about("tenantId").with(SHARD);

/// Starts the move of the command's tenant. A move to its present shard cancels one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartMove {
    /// The present shard.
    pub from: ShardId,
    pub to: ShardId,
}

/// Replaces a residence, if it is still the one that the proposer has read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advance {
    pub from: Residence,
    pub generation: u32,
    pub state: ResidenceState,
}

/// Makes a shard the target of a copy, and erases a part of an earlier one. Repeated until it returns true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PrepareCopy {
    pub tenant: TenantNumber,
    pub generation: u32,
}

/// A step of a copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopyRecords {
    pub tenant: TenantNumber,
    pub generation: u32,
    /// 1, 2, 3 …
    pub step: u64,
    pub records: Vec<CopiedRecord>,
}

/// A record as a shard stores it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CopiedRecord {
    #[serde(with = "codec::bytes")]
    pub key: Vec<u8>,
    /// Empty if the record was deleted.
    #[serde(serialize_with = "serialize_value", deserialize_with = "codec::bytes::deserialize")]
    pub value: Vec<u8>,
}

/// Makes a copy require the data version of its records. The target's leader may receive an agreement late.
fn serialize_value<S: Serializer>(value: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    version::require(codec::newest_field(value).unwrap_or(version::OLDEST));
    codec::bytes::serialize(value, serializer)
}

/// Lets a complete copy serve. Returns false if the shard does not have it; it then never will.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Activate {
    pub tenant: TenantNumber,
    pub generation: u32,
    pub steps: u64,
    /// The shard itself, for the event.
    pub shard: ShardId,
}

/// Erases a part of a copy that is gone. Repeated until it returns true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EraseCopy {
    pub tenant: TenantNumber,
    pub generation: u32,
}

impl Command for StartMove {
    const NAME: &'static str = "moves.start";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let residence = context.residence(context.tenant)?;
        let (state, event, shard) = match (residence.moving_to(), self.to == self.from) {
            (None, true) => return Ok(()),
            (None, false) => {
                (ResidenceState::Leaving { to: self.to, is_frozen: false }, STARTED, self.to)
            }
            (Some(to), true) => (ResidenceState::Active, CANCELLED, to),
            (Some(_), false) => return Err(Rejection::MoveInProgress.into()),
        };
        context.set_residence(Residence { state, ..residence })?;
        record_event(context, event, shard)
    }
}

fn record_event(
    context: &mut ApplyContext<'_, '_>,
    event: EventType,
    shard: ShardId,
) -> Result<(), ApplyError> {
    let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
    context.record(tenant.event(event).with("shard", Detail::Number(shard.0.into())));
    Ok(())
}

impl Command for Advance {
    const NAME: &'static str = "moves.advance";
    /// Writes wait for it.
    const CLASS: Class = Class::Removal;
    /// The time of the change.
    type Reply = Timestamp;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Timestamp, ApplyError> {
        let Self { from, generation, state } = self;
        if context.residence(from.tenant)? != from {
            return Err(Rejection::Stale.into());
        }
        context.set_residence(Residence { generation, state, ..from })?;
        Ok(context.now)
    }
}

impl Command for PrepareCopy {
    const NAME: &'static str = "moves.prepare_copy";
    const CLASS: Class = Class::Bulk;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { tenant, generation } = self;
        let present = context.residence(tenant)?;
        let state = ResidenceState::Incoming { steps: 0 };
        let is_repeated = (present.generation, present.state) == (generation, state);
        if context.has_tenant(tenant)?
            || present.is_held()
            || present.generation >= generation && !is_repeated
        {
            return Err(Rejection::Stale.into());
        }
        context.set_residence(Residence { generation, state, ..present })?;
        erase_part(context, tenant)
    }
}

impl Command for CopyRecords {
    const NAME: &'static str = "moves.copy_records";
    const CLASS: Class = Class::Bulk;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let present = context.residence(self.tenant)?;
        match present.state {
            _ if present.generation != self.generation => return Err(Rejection::CopyEnded.into()),
            ResidenceState::Incoming { steps } if self.step <= steps => return Ok(()),
            ResidenceState::Incoming { steps } if self.step == steps + 1 => {}
            _ => return Err(Rejection::CopyEnded.into()),
        }
        if !context.has_space() {
            return Err(Rejection::InsufficientStorage.into());
        }
        for CopiedRecord { key, value } in self.records {
            let kind = record::type_of(&key).filter(|(tenant, _)| *tenant == self.tenant);
            let (_, kind) = kind.ok_or(Rejection::InvalidInput)?;
            if value.is_empty() {
                context.delete_key(key);
                continue;
            }
            if let Some(expires) = registry().record(kind)?.expires(&value)? {
                context.add_expiry(expires, &key)?;
            }
            context.transaction.put(key, value);
        }
        context.set_residence(Residence {
            state: ResidenceState::Incoming { steps: self.step },
            ..present
        })?;
        // The copy includes its use of storage, so no quota must count these writes.
        context.accept();
        Ok(())
    }
}

impl Activate {
    /// Returns the command that follows the handover of a source.
    pub fn after(source: Residence) -> Option<Self> {
        let ResidenceState::HandedOver { to, steps } = source.state else { return None };
        Some(Self { tenant: source.tenant, generation: source.generation, steps, shard: to })
    }

    /// True if the target has received all steps, and waits for this command.
    pub(super) fn completes(&self, target: Residence) -> bool {
        target.generation == self.generation
            && target.state == ResidenceState::Incoming { steps: self.steps }
    }
}

impl Command for Activate {
    const NAME: &'static str = "moves.activate";
    /// Requests wait for it.
    const CLASS: Class = Class::Removal;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let Self { tenant, generation, shard, .. } = self;
        let present = context.residence(tenant)?;
        if self.completes(present) {
            context.delete::<LostTenant>(tenant);
            context.set_residence(Residence { state: ResidenceState::Active, ..present })?;
            context.tenant = tenant;
            return record_event(context, MOVED, shard).map(|()| true);
        }
        // Only the copy that has served can have started a later attempt.
        if present.generation > generation || present.generation == generation && present.serves() {
            return Ok(true);
        }
        // A recovered target may be back at an earlier copy, which keeps its rank.
        if TenantCopy::load(context.records(), shard, tenant)?.rank().is_none() {
            context.set_residence(Residence {
                generation,
                state: ResidenceState::Gone,
                ..present
            })?;
        }
        Ok(false)
    }
}

impl Command for EraseCopy {
    const NAME: &'static str = "moves.erase_copy";
    const CLASS: Class = Class::Bulk;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let residence = context.residence(self.tenant)?;
        if (residence.generation, residence.state) != (self.generation, ResidenceState::Gone) {
            return Ok(true);
        }
        let is_empty = erase_part(context, self.tenant)?;
        // This shard answers for a lost or erased tenant.
        if is_empty
            && (context.contains::<LostTenant>(self.tenant)?
                || context.is_tenant_erased(self.tenant)?)
        {
            context.set_residence(Residence { state: ResidenceState::Active, ..residence })?;
        }
        Ok(is_empty)
    }
}

/// Erases the first records of a copy. Returns true if none remains.
fn erase_part(
    context: &mut ApplyContext<'_, '_>,
    tenant: TenantNumber,
) -> Result<bool, ApplyError> {
    let keys = context.first_keys(&record::all_of(tenant), ERASED_AT_ONCE)?;
    let is_empty = keys.len() < ERASED_AT_ONCE;
    keys.into_iter().for_each(|key| context.delete_key(key));
    // No quota must count these deletions.
    context.accept();
    Ok(is_empty)
}

/// Ends the unfinished copies of a shard that may lack its last changes, and retires those below these generations.
pub(super) fn settle_after_loss(
    context: &mut ApplyContext<'_, '_>,
    generations: &[(TenantNumber, u32)],
) -> Result<(), ApplyError> {
    for residence in Residence::all(context.records())? {
        let state = match residence.state {
            ResidenceState::Leaving { .. } => ResidenceState::Active,
            ResidenceState::Incoming { .. } => ResidenceState::Gone,
            _ => continue,
        };
        context.set_residence(Residence { state, ..residence })?;
    }
    for &(tenant, generation) in generations {
        let residence = context.residence(tenant)?;
        if residence.serves()
            && residence.generation < generation
            && !context.is_tenant_erased(tenant)?
        {
            Vacate { from: residence, is_lost: false }.apply(context)?;
        }
    }
    Ok(())
}
