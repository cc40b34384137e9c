//! The share of a tenant in a disk that is not full yet.
//!
//! Invariant: a tenant without a quota stops growing when it has used half of the space above the reserve in a day.
//! The other tenants keep the other half.
//!
//! Decision: the only tenant of a cluster may use the whole disk, and a quota replaces the share.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_engine::Shards;
use janua_state::frame::view::View;
use janua_state::identity::growth::TenantStorage;

/// Minimum time between two warnings, in milliseconds.
const WARNING_INTERVAL_MS: u64 = 60_000;

/// The shares in this node's disk.
pub(crate) struct DiskShares {
    shards: Weak<Shards>,
    /// Time of the last warning.
    warned_ms: AtomicU64,
}

impl DiskShares {
    pub fn new(shards: &Arc<Shards>) -> Arc<Self> {
        Arc::new(Self { shards: Arc::downgrade(shards), warned_ms: AtomicU64::new(0) })
    }

    /// True if the rules of a full disk apply to a tenant that has used its share.
    pub fn limits(&self, tenant: TenantNumber, now: Timestamp) -> Result<bool, StorageError> {
        let Some(shards) = self.shards.upgrade() else { return Ok(false) };
        let Ok(records) = shards.of(tenant).follow() else { return Ok(false) };
        let TenantStorage { quota, .. } = View::new(&records, tenant).get(())?.unwrap_or_default();
        if quota.is_some() || tenant == TenantNumber::CLUSTER {
            return Ok(false);
        }
        let Ok(registry) = shards.of(TenantNumber::CLUSTER).follow() else { return Ok(false) };
        if View::new(&registry, TenantNumber::CLUSTER).tenant_count()? < 2 {
            return Ok(false);
        }
        if self.warned_ms.load(Ordering::Relaxed).abs_diff(now.unix_ms()) > WARNING_INTERVAL_MS {
            self.warned_ms.store(now.unix_ms(), Ordering::Relaxed);
            tracing::warn!(
                %tenant,
                "a tenant has used its share of the disk, and cannot grow (insufficient_storage); \
                 add disk space or set its storageQuota"
            );
        }
        Ok(true)
    }
}
