//! The layer of space: the quotas of tenants and organizations, and the commands that each state of space accepts.
//!
//! Invariant: `apply` computes the use of a quota from the records that each command writes. If commands
//! counted for themselves, one that forgot it would store data beyond the quota.

pub mod organizations;
mod usage;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::space::SpaceState;
use serde::{Deserialize, Serialize};

pub(crate) use self::usage::Usage;
pub use self::usage::recount;
use crate::frame::administrator::Role;
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, RecordType, registry};
use crate::frame::command::{Class, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::record::{self, Bound, Record};

/// Registration of the quotas.
pub const CAPABILITY: Capability = Capability {
    records: &[
        RecordType::of::<TenantStorage>(),
        RecordType::of::<organizations::OrganizationStorage>(),
        RecordType::of::<organizations::DefaultQuota>(),
    ],
    ..Capability::EMPTY
};

/// Maximum quota: the largest integer that every JSON parser reads exactly.
pub const MAX_QUOTA: u64 = (1 << 53) - 1;

/// Use and quota of a tenant, in bytes. The record exists from the creation of the tenant to its erasure.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantStorage {
    /// The size of its [lasting](Bound::is_lasting) records, which include its events.
    pub used: u64,
    pub quota: Option<u64>,
}

impl Record for TenantStorage {
    const KIND: u16 = 176;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl TenantStorage {
    /// The bytes that a record adds to the use.
    pub fn size_of(key: &[u8], value: &[u8]) -> u64 {
        let known = record::type_of(key).and_then(|(_, kind)| registry().record(kind).ok());
        let is_lasting = known.is_some_and(|known| known.bound.is_lasting());
        if is_lasting { (key.len() + value.len()) as u64 } else { 0 }
    }

    /// The state of the quota.
    pub fn state(self) -> SpaceState {
        match self.quota {
            Some(quota) if self.used > quota.saturating_mul(2) => SpaceState::Full,
            Some(quota) if self.used >= quota => SpaceState::Low,
            _ => SpaceState::Normal,
        }
    }
}

/// Sets the quota of the tenant.
pub(crate) fn set_quota(
    context: &mut ApplyContext<'_, '_>,
    quota: Option<u64>,
) -> Result<(), StorageError> {
    let before = context.get::<TenantStorage>(())?.unwrap_or_default();
    context.put::<TenantStorage>((), &TenantStorage { quota, ..before })
}

impl ApplyContext<'_, '_> {
    /// Reads the state of the tenant's quota, and sets that of the disk.
    pub fn measure_space(&mut self, disk: SpaceState) -> Result<(), StorageError> {
        (self.disk, self.quota) =
            (disk, self.get::<TenantStorage>(())?.unwrap_or_default().state());
        Ok(())
    }

    /// True if both the disk and the quota of the tenant are in the normal state.
    pub fn has_space(&self) -> bool {
        self.disk.max(self.quota) == SpaceState::Normal
    }

    /// Rejects work of a class if the disk or the quota of the tenant does not accept it.
    ///
    /// Invariant: a quota rejects no login and no removal. Otherwise a stranger could fill it to lock all
    /// users out, and nobody could delete anything to free space.
    pub fn require_space(&self, class: Class) -> Result<(), Rejection> {
        if !self.is_accepted(self.disk, class) {
            return Err(Rejection::InsufficientStorage);
        }
        if matches!(class, Class::Login | Class::Removal) || self.is_accepted(self.quota, class) {
            Ok(())
        } else {
            Err(Rejection::TenantQuotaExceeded)
        }
    }

    fn is_accepted(&self, state: SpaceState, class: Class) -> bool {
        match (state, class, self.principal) {
            (SpaceState::Normal, ..)
            | (SpaceState::Low, Class::Login | Class::Removal, _)
            | (_, Class::Logout, _) => true,
            (_, Class::Removal, backend) | (SpaceState::Low, Class::Change, backend)
                if backend.is_server() =>
            {
                true
            }
            // Background jobs complete the work of accepted commands. They record no activity in the last space.
            (_, _, Principal::System) => class != Class::Login,
            (_, _, Principal::Operator | Principal::Administrator { role: Role::Operator, .. }) => {
                class != Class::Bulk
            }
            // The users of the cluster itself are the administrators.
            (SpaceState::Full, _, Principal::Anonymous) => false,
            _ => self.tenant == TenantNumber::CLUSTER,
        }
    }
}
