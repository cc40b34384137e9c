//! The shares of tenants in the last space of a disk.
//!
//! Invariant: a tenant uses at most as much as it leaves, so it cannot prevent the revocations of another one.

use std::collections::BTreeMap;

use janua_base::ids::TenantNumber;

use super::{CRITICAL_BYTES, FINAL_BYTES};

/// The bytes that each tenant has proposed at this node, since the level has become critical.
#[derive(Default)]
pub(super) struct LastSpace(BTreeMap<TenantNumber, u64>);

impl LastSpace {
    /// Counts an entry. Returns false instead if it exceeds the share of its tenant.
    pub fn take(&mut self, tenant: TenantNumber, bytes: u64, free: u64) -> bool {
        // The disk may be that of another voter, whose free bytes are unknown.
        let unused = CRITICAL_BYTES.saturating_sub(self.0.values().sum());
        let left = unused.min(free).saturating_sub(FINAL_BYTES + bytes);
        let used = self.0.entry(tenant).or_default();
        let has_room = *used + bytes <= left;
        if has_room {
            *used += bytes;
        }
        has_room
    }
}
