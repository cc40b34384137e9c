//! The residence of a tenant in a shard. A tenant that has never moved has no record, and is active.
//!
//! Invariant: at most one shard serves a tenant, and its copy has the highest generation. If two did, a
//! session that is revoked in one would stay valid in the other.

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::context::ApplyContext;
use crate::frame::effect::Effect;
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;

/// The state of a shard's copy of a tenant. It belongs to the shard's own records, and outlasts the copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Residence {
    pub tenant: TenantNumber,
    /// It rises with each attempt to move the tenant.
    pub generation: u32,
    pub state: ResidenceState,
    /// Time of the last change.
    pub since: Timestamp,
}

/// The steps of a move, as one shard records them. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum ResidenceState {
    Active,
    /// The tenant serves while it is copied. A frozen one accepts no write.
    Leaving {
        to: ShardId,
        is_frozen: bool,
    },
    /// The target has a complete copy after this number of steps. The records remain, in case it has lost that.
    HandedOver {
        to: ShardId,
        steps: u64,
    },
    /// The shard has received this number of steps of a copy.
    Incoming {
        steps: u64,
    },
    /// The remaining records are being erased.
    Gone,
    /// A complete copy that has served until this time. Only a released one may be overwritten.
    Former {
        until: Timestamp,
        is_released: bool,
    },
}

impl Record for Residence {
    const KIND: u16 = 196;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}

impl Residence {
    /// Reads the residence of a tenant from the records of a shard.
    pub fn load(records: &dyn Records, tenant: TenantNumber) -> Result<Self, StorageError> {
        let stored = match tenant {
            TenantNumber::CLUSTER => None,
            _ => View::new(records, TenantNumber::CLUSTER).get(tenant)?,
        };
        Ok(stored.unwrap_or(Self::initial(tenant)))
    }

    /// The residence of a tenant without a record.
    pub fn initial(tenant: TenantNumber) -> Self {
        Self { tenant, generation: 0, state: ResidenceState::Active, since: Timestamp::default() }
    }

    /// Reads the residences of all tenants that have moved to or from a shard.
    pub fn all(records: &dyn Records) -> Result<Vec<Self>, StorageError> {
        View::new(records, TenantNumber::CLUSTER).list(())
    }

    /// True if the shard answers for the tenant.
    pub fn serves(self) -> bool {
        matches!(self.state, ResidenceState::Active | ResidenceState::Leaving { .. })
    }

    /// The time of a former copy.
    pub fn served_until(self) -> Option<Timestamp> {
        match self.state {
            ResidenceState::HandedOver { .. } => Some(self.since),
            ResidenceState::Former { until, .. } => Some(until),
            _ => None,
        }
    }

    /// True for a former copy that a recovery or a backup may still need.
    pub fn is_held(self) -> bool {
        matches!(
            self.state,
            ResidenceState::HandedOver { .. } | ResidenceState::Former { is_released: false, .. }
        )
    }

    /// The order of complete copies. A former copy has the generation of its successor, and ranks below it.
    pub fn rank(self) -> (u32, bool) {
        (self.generation, self.served_until().is_none())
    }

    /// True if commands may change the tenant in this shard.
    pub fn is_writable(self) -> bool {
        matches!(
            self.state,
            ResidenceState::Active | ResidenceState::Leaving { is_frozen: false, .. }
        )
    }

    /// The target of a move that has not been handed over yet.
    pub fn moving_to(self) -> Option<ShardId> {
        match self.state {
            ResidenceState::Leaving { to, .. } => Some(to),
            _ => None,
        }
    }

    /// The effect that announces the tenant's shard, if this one knows it.
    pub fn route(self) -> Option<Effect> {
        let shard = match self.state {
            ResidenceState::Active | ResidenceState::Leaving { .. } => None,
            ResidenceState::HandedOver { to, .. } => Some(to),
            _ => return None,
        };
        Some(Effect::Route { tenant: self.tenant, generation: self.generation, shard })
    }
}

impl ApplyContext<'_, '_> {
    /// Reads the residence of a tenant in this shard.
    pub(crate) fn residence(&self, tenant: TenantNumber) -> Result<Residence, StorageError> {
        Residence::load(self.records(), tenant)
    }

    /// Stores a residence. A tenant that accepts writes again continues its jobs.
    pub(crate) fn set_residence(&mut self, residence: Residence) -> Result<(), StorageError> {
        let before = self.residence(residence.tenant)?;
        let key = record::key::<Residence>(TenantNumber::CLUSTER, residence.tenant);
        self.transaction.put(key, Residence { since: self.now, ..residence }.encode()?);
        if residence.is_writable() && !before.is_writable() {
            self.queue_jobs_again(residence.tenant)?;
        }
        if let Some(route) = residence.route().filter(|_| residence.serves() != before.serves()) {
            self.transaction.effect(route);
        }
        Ok(())
    }

    /// True if a command that works for several tenants may change this one.
    pub fn is_tenant_writable(&self, tenant: TenantNumber) -> Result<bool, StorageError> {
        Ok(!self.is_tenant_erased(tenant)? && self.residence(tenant)?.is_writable())
    }

    /// Reports the keys that the command has changed in tenants that are being copied. `own` is the residence of the
    /// command's tenant before the command.
    pub(crate) fn report_changed_keys(&mut self, own: Residence) -> Result<(), StorageError> {
        let mut changed = Vec::new();
        let mut last = own;
        for (key, _) in self.transaction.writes() {
            let Some((tenant, _)) = record::type_of(key) else { continue };
            if tenant != last.tenant {
                last = if tenant == own.tenant { own } else { self.residence(tenant)? };
            }
            changed.extend(last.moving_to().map(|_| Effect::Changed(tenant, key.to_vec())));
        }
        changed.into_iter().for_each(|effect| self.transaction.effect(effect));
        Ok(())
    }
}
