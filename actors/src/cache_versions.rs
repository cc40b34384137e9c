//! Versions of cached tenants. A request compares the version to detect that the cached settings and
//! keys are outdated. The shard increments the version of a tenant after it has written a batch. No
//! caller receives the reply before that.
//!
//! Invariant: a version is read before the records whose version it marks. A request that starts
//! after a change was acknowledged therefore never sees the earlier state. Several tenants may share
//! a version, which is selected by number. This causes an unnecessary read, never a wrong result.

use std::sync::atomic::{AtomicU64, Ordering};

use janua_base::ids::TenantNumber;
use janua_state::frame::effect::Effect;

const SLOTS: usize = 1 << 14;

/// The versions of a node.
pub(crate) struct CacheVersions(Box<[AtomicU64]>);

impl CacheVersions {
    pub fn new() -> Self {
        Self((0..SLOTS).map(|_| AtomicU64::new(1)).collect())
    }

    /// The current version of a tenant's settings and keys.
    pub fn tenant(&self, tenant: TenantNumber) -> u64 {
        self.slot(tenant).load(Ordering::Acquire)
    }

    /// Invalidates the caches of all tenants that a batch has changed.
    pub fn invalidate(&self, effects: &[Effect]) {
        for effect in effects {
            match *effect {
                Effect::Tenant(tenant) => bump(self.slot(tenant)),
                Effect::Message(_)
                | Effect::Events(..)
                | Effect::Login { .. }
                | Effect::Records { .. }
                | Effect::SessionEnded(_) => {}
                Effect::Everything => self.0.iter().for_each(bump),
            }
        }
    }

    fn slot(&self, tenant: TenantNumber) -> &AtomicU64 {
        &self.0[tenant.0 as usize % SLOTS]
    }
}

fn bump(slot: &AtomicU64) {
    slot.fetch_add(1, Ordering::AcqRel);
}
