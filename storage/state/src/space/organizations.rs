//! The storage quota of an organization. Its use is the size of its records with [`Bound::Quota`].

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Default of the tenant setting `organizations.storageQuota`, in bytes.
pub const DEFAULT_QUOTA: u64 = 32 << 20;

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

/// Use and quota of an organization, as they are stored.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct OrganizationStorage {
    used: u64,
    /// The quota that a server has set.
    quota: Option<u64>,
    /// True from the warning until the use falls below its threshold.
    has_warning: bool,
    /// The user who has created the organization; `None` for a server.
    creator: Option<UserId>,
}

impl Record for OrganizationStorage {
    const KIND: u16 = 47;
    const BOUND: Bound = Bound::Per("Organization");
    type Key<'a> = OrganizationId;
}

/// The tenant setting `organizations.storageQuota`, if the tenant has changed it.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct DefaultQuota(u64);

impl Record for DefaultQuota {
    const KIND: u16 = 48;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Use and quota of an organization, in bytes.
#[derive(Debug, Clone, Copy, Default)]
pub struct StorageLevel {
    pub used: u64,
    pub quota: u64,
    /// The creator, whose organizations divide one budget. A server ends this by setting a quota.
    pub(crate) creator: Option<UserId>,
}

impl View<'_> {
    /// Use and quota of an organization that exists.
    pub fn storage_of(&self, id: OrganizationId) -> Result<Option<StorageLevel>, StorageError> {
        let Some(stored) = self.get::<OrganizationStorage>(id)? else { return Ok(None) };
        let creator = stored.creator.filter(|_| stored.quota.is_none());
        Ok(Some(StorageLevel {
            used: stored.used,
            quota: self.quota_or_default(stored.quota)?,
            creator,
        }))
    }

    /// The quota that applies to an organization with this value of its own.
    pub(crate) fn quota_or_default(&self, own: Option<u64>) -> Result<u64, StorageError> {
        let of_tenant = self.get::<DefaultQuota>(())?.map(|DefaultQuota(bytes)| bytes);
        Ok(own.or(of_tenant).unwrap_or(DEFAULT_QUOTA))
    }
}

/// Applies the setting `organizations.storageQuota` of a tenant.
pub(crate) fn configure(
    context: &mut ApplyContext<'_, '_>,
    settings: &str,
) -> Result<(), StorageError> {
    let settings: serde_json::Value = serde_json::from_str(settings).unwrap_or_default();
    match settings["organizations"]["storageQuota"].as_u64() {
        Some(bytes) => context.put::<DefaultQuota>((), &DefaultQuota(bytes))?,
        None => context.delete::<DefaultQuota>(()),
    }
    Ok(())
}

/// Sets the own quota of an organization. For a new one, the count starts.
pub(crate) fn set_quota(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
    quota: Option<u64>,
) -> Result<(), StorageError> {
    let creator = context.user_session().ok().map(|(user, _)| user);
    let new = OrganizationStorage { creator, ..OrganizationStorage::default() };
    let before = context.get::<OrganizationStorage>(id)?.unwrap_or(new);
    context.put::<OrganizationStorage>(id, &OrganizationStorage { quota, ..before })
}

/// Ends the count of a deleted organization.
pub(crate) fn end(context: &mut ApplyContext<'_, '_>, id: OrganizationId) {
    context.delete::<OrganizationStorage>(id);
}

/// Replaces the use of an organization, unless it was deleted.
pub(super) fn set_used(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
    used: u64,
) -> Result<(), StorageError> {
    let Some(before) = context.get::<OrganizationStorage>(id)? else { return Ok(()) };
    context.put::<OrganizationStorage>(id, &OrganizationStorage { used, ..before })
}

/// Changes the use of an organization. Returns true if it exceeds the quota afterwards.
pub(super) fn add(
    context: &mut ApplyContext<'_, '_>,
    id: OrganizationId,
    bytes: i64,
) -> Result<bool, StorageError> {
    let Some(before) = context.get::<OrganizationStorage>(id)? else { return Ok(false) };
    let used = before.used.saturating_add_signed(bytes);
    let quota = context.view().quota_or_default(before.quota)?;
    let has_warning = used >= quota - quota / 5;
    if has_warning && !before.has_warning {
        let warning = PendingEvent::new(WARNING, None)
            .in_organization(id)
            .without_origin()
            .with("storageUsed", Detail::Number(used))
            .with("storageQuota", Detail::Number(quota));
        // The event names no actor, who may have acted outside the organization.
        context.events.push((context.tenant, warning));
    }
    if bytes != 0 || has_warning != before.has_warning {
        context
            .put::<OrganizationStorage>(id, &OrganizationStorage { used, has_warning, ..before })?;
    }
    Ok(used > quota)
}
