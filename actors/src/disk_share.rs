//! The share of a tenant in a disk that is not full yet.
//!
//! Invariant: a tenant without a quota stops growing once it is larger than the free space above the reserve. Its
//! visitors can then fill the disk for no other tenant.
//!
//! Decision: the only tenant of a cluster may use the whole disk, and a quota replaces the share.

use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Weak};

use janua_base::error::StorageError;
use janua_base::ids::{ShardId, TenantNumber};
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

    /// True if the rules of a full disk apply to a tenant of this shard.
    pub fn is_used_up(
        &self,
        shard: ShardId,
        tenant: TenantNumber,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        let Some(shards) = self.shards.upgrade() else { return Ok(false) };
        let follow = |shard| shards.shard(shard).follow().ok();
        let (Some(free), Some(records)) = (shards.space().headroom(), follow(shard)) else {
            return Ok(false);
        };
        let TenantStorage { used, quota } =
            View::new(&records, tenant).get(())?.unwrap_or_default();
        if used <= free || quota.is_some() || tenant == TenantNumber::CLUSTER {
            return Ok(false);
        }
        let Some(registry) = follow(ShardId(0)) else { return Ok(false) };
        if View::new(&registry, TenantNumber::CLUSTER).tenant_count()? < 2 {
            return Ok(false);
        }
        if self.warned_ms.load(Ordering::Relaxed).abs_diff(now.0) > WARNING_INTERVAL_MS {
            self.warned_ms.store(now.0, Ordering::Relaxed);
            tracing::warn!(
                used,
                free,
                "a tenant has used its share of the disk, and cannot grow (insufficient_storage); \
                 find it with janua tenant list, and add disk space or set its storageQuota"
            );
        }
        Ok(true)
    }
}
