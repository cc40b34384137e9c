//! The storage quota of an organization.
//!
//! Invariant: the use is the size of the organization's records with [`Bound::Quota`]. `apply` computes its change from the
//! writes of each command, so no command counts anything itself.

use std::collections::BTreeMap;

use janua_base::codec::SkippedText;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use serde::{Deserialize, Serialize};

use super::{CREATED, MEMBER_ADDED, Organization, event};
use crate::frame::command::{Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType};
use crate::frame::event_type::DetailType;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::frame::{capability, record};

/// Default of the tenant setting `organizations.storageQuota`, in bytes.
pub const DEFAULT_QUOTA: u64 = 32 << 20;

/// Maximum quota: the largest integer that every JSON parser reads exactly.
pub const MAX_QUOTA: u64 = (1 << 53) - 1;

/// The use of an organization has reached 80% of its quota.
pub const WARNING: EventType = EventType::new(
    "organization.storage_quota_warning",
    "Organization uses 80% of its storage quota",
)
.about("organizationId")
.with(&[
    DetailType::number("storageUsed", "Size of its records in bytes", 26_843_546),
    DetailType::number("storageQuota", "Its quota in bytes", 33_554_432),
]);

/// The size of an organization's records.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct StorageUse {
    bytes: u64,
    /// True from the warning until the use falls below its threshold.
    has_warning: bool,
    /// The user who has created the organization; `None` for a server.
    creator: Option<UserId>,
}

impl Record for StorageUse {
    const KIND: u16 = 47;
    const BOUND: Bound = Bound::Per("Organization");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = OrganizationId;
}

/// The tenant setting `organizations.storageQuota`, if the tenant has changed it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct TenantQuota(u64);

impl Record for TenantQuota {
    const KIND: u16 = 48;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Use and quota of an organization, in bytes.
#[derive(Debug, Clone, Copy, Default)]
pub struct StorageLevel {
    pub used: u64,
    pub quota: u64,
    /// The creator, whose organizations share one budget of changes. A server ends this by setting a quota.
    pub(crate) payer: Option<UserId>,
}

impl View<'_> {
    /// Use and quota of an organization that exists.
    pub fn storage_of(&self, id: OrganizationId) -> Result<Option<StorageLevel>, StorageError> {
        let Some(organization) = self.get::<Organization<SkippedText>>(id)? else {
            return Ok(None);
        };
        let StorageUse { bytes, creator, .. } = self.get::<StorageUse>(id)?.unwrap_or_default();
        let payer = creator.filter(|_| organization.storage_quota.is_none());
        Ok(Some(StorageLevel { used: bytes, quota: self.quota_of(&organization)?, payer }))
    }

    pub(super) fn quota_of<Text>(
        &self,
        organization: &Organization<Text>,
    ) -> Result<u64, StorageError> {
        let of_tenant = self.get::<TenantQuota>(())?.map(|TenantQuota(bytes)| bytes);
        Ok(organization.storage_quota.or(of_tenant).unwrap_or(DEFAULT_QUOTA))
    }
}

/// Applies the setting `organizations.storageQuota` of a tenant.
pub(crate) fn configure(
    context: &mut ApplyContext<'_, '_>,
    settings: &str,
) -> Result<(), StorageError> {
    let settings: serde_json::Value = serde_json::from_str(settings).unwrap_or_default();
    match settings["organizations"]["storageQuota"].as_u64() {
        Some(bytes) => context.put::<TenantQuota>((), &TenantQuota(bytes))?,
        None => context.delete::<TenantQuota>(()),
    }
    Ok(())
}

/// Starts the count of a new organization.
pub(super) fn start(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
) -> Result<(), StorageError> {
    let creator = context.user_session().ok().map(|(user, _)| user);
    context.put::<StorageUse>(id, &StorageUse { creator, ..StorageUse::default() })
}

/// Adds the writes of a completed command to the use of their organizations. Returns those that have grown beyond their quota.
pub(crate) fn count(
    context: &mut ApplyContext<'_, '_>,
) -> Result<Vec<OrganizationId>, StorageError> {
    let (own_tenant, mut exceeded) = (context.tenant, Vec::new());
    for ((tenant, id), growth) in growth(context)? {
        context.tenant = tenant;
        let Some(StorageLevel { quota, .. }) = context.view().storage_of(id)? else { continue };
        let before = context.get::<StorageUse>(id)?.unwrap_or_default();
        let bytes = before.bytes.saturating_add_signed(growth);
        let has_warning = bytes >= quota - quota / 5;
        if has_warning && !before.has_warning {
            let warning = event(WARNING, None, id)
                .without_origin()
                .with("storageUsed", Detail::Number(bytes))
                .with("storageQuota", Detail::Number(quota));
            // The event names no actor, who may have acted outside the organization.
            context.events.push((tenant, warning));
        }
        if growth != 0 || has_warning != before.has_warning {
            context.put::<StorageUse>(id, &StorageUse { bytes, has_warning, ..before })?;
        }
        if growth > 0 && bytes > quota {
            exceeded.push(id);
        }
    }
    context.tenant = own_tenant;
    Ok(exceeded)
}

/// The change of each organization's use. It also lists an organization whose quota may have changed.
fn growth(
    context: &ApplyContext<'_, '_>,
) -> Result<BTreeMap<(TenantNumber, OrganizationId), i64>, StorageError> {
    let mut growth = BTreeMap::new();
    for (key, value) in context.transaction.writes() {
        let Some((tenant, kind)) = record::type_of(key) else { continue };
        if kind == <Organization>::KIND
            && let Some(id) = context.organization_id()
        {
            growth.entry((tenant, id)).or_insert(0);
        }
        let Ok(record_type) = capability::registry().record(kind) else { continue };
        if !matches!(record_type.bound, Bound::Quota) {
            continue;
        }
        let previous = context.transaction.previous(key)?;
        for (value, sign) in [(previous.as_deref(), -1), (value, 1)] {
            if let Some(value) = value
                && let Some(share) = (record_type.quota_share)(key, value)?
            {
                *growth.entry((tenant, share.organization)).or_insert(0) +=
                    sign * share.bytes as i64;
            }
        }
    }
    Ok(growth)
}

/// Rejects a command that acts in one of these organizations, or joins it.
///
/// Invariant: a full organization blocks nothing that its members do with their own accounts, such as a login or a new name.
pub(crate) fn require(
    context: &ApplyContext<'_, '_>,
    exceeded: &[OrganizationId],
) -> Result<(), Rejection> {
    if context.principal.is_server() || context.charge == Charge::Exempt {
        return Ok(());
    }
    for id in exceeded.iter().copied().map(Some) {
        let has_event = |event_type| {
            context
                .events
                .iter()
                .any(|(_, one)| one.event_type == event_type && one.organization == id)
        };
        let acts_in_it = context.charge == Charge::Shared && context.organization_id() == id;
        if acts_in_it || (has_event(MEMBER_ADDED) && !has_event(CREATED)) {
            return Err(Rejection::QuotaExceeded);
        }
    }
    Ok(())
}
