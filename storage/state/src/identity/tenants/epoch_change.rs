//! Epoch change of the tenants of a restored or recovered shard, and the erasure of a tenant.
//!
//! Invariant: such a shard serves no request until each tenant has a new epoch, which ends all sessions,
//! single-use tokens and signing keys. The shard may lack its last changes, so a session that was revoked
//! after the backup would otherwise work again.

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use janua_base::records::Records;
use serde::{Deserialize, Serialize};

use super::{Cause, Create, LostTenant, PendingEpochChange, SigningKey, TENANT_ID, Tenant};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType};
use crate::frame::event_type::DetailType;
use crate::frame::expiry::PartialErasure;
use crate::frame::record;
use crate::frame::record::Record;
use crate::frame::residence::{Residence, ResidenceState};
use crate::frame::view::View;
use crate::identity::audit::Epoch;
use crate::identity::sessions::{self, EndReason};

/// A tenant was restored from an earlier state.
pub const RESTORED: EventType =
    EventType::new("tenant.restored", "Tenant restored from an earlier state")
        .about("tenantId")
        .with(&[
            TENANT_ID,
            DetailType::text("cause", "The reason: `restored` or `recovered`", "restored"),
            DetailType::number("epoch", "Number of the new epoch of the audit log", 2),
            DetailType::text(
                "previousAuditKey",
                "Former public key of audit heads, if it has changed",
                "11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo",
            ),
            DetailType::text(
                "auditKey",
                "New public key of audit heads, if it has changed",
                "PUAXw-hDiVqStwqnTRt-vJyYLM8uxJaMwM1V8Sr0Zgw",
            ),
        ]);

/// The public keys of the audit heads of a tenant that has received a new key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuditKeyChange {
    pub previous: String,
    pub next: String,
}

/// A step of the epoch change of a tenant. It ends sessions and single-use tokens.
///
/// The last step finds none. It replaces the signing keys, and starts a new epoch of the audit chain, because the old
/// one may have continued on another node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChangeEpoch {
    /// The new signing key.
    pub key: SigningKey,
    /// Maximum number of records that one command ends.
    pub max: u32,
}

/// Erases some records of a tenant. Repeated until there are none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erase {
    /// Maximum number of records that one command erases.
    pub max: u32,
    /// The generation of the tenant. A later one may be restored, and is not erased.
    pub generation: u32,
}

impl PendingEpochChange {
    /// The unfinished epoch change of a shard, if it has one.
    pub fn load(records: &dyn Records) -> Result<Option<Self>, StorageError> {
        View::new(records, TenantNumber::CLUSTER).get(())
    }

    /// Continues the epoch change with the first tenant from this number on, or ends it.
    pub(crate) fn continue_at(
        context: &mut ApplyContext<'_, '_>,
        mut next: Option<TenantNumber>,
        cause: Cause,
    ) -> Result<(), StorageError> {
        let key = record::key::<Self>(TenantNumber::CLUSTER, ());
        while let Some(tenant) = next {
            if context.has_tenant(tenant)? {
                context.transaction.put(key, Self { tenant, cause }.encode()?);
                return Ok(());
            }
            next = context.view().tenant_after(tenant)?;
        }
        context.delete_key(key);
        Ok(())
    }
}

impl Command for ChangeEpoch {
    const NAME: &'static str = "tenants.change_epoch";
    const CLASS: Class = Class::Removal;
    /// The number of ended records; 0 for the last step.
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let pending = PendingEpochChange::load(context.records())?;
        let pending = pending.filter(|pending| pending.tenant == context.tenant);
        let cause = pending.ok_or(Rejection::Stale)?.cause;
        let ended = sessions::end_some(context, self.max.max(1) as usize, EndReason::Restored)?;
        if ended > 0 {
            return Ok(ended);
        }
        let epoch = context.view().audit_epoch()?.next(context.now);
        context.put::<Epoch>((), &epoch)?;
        Tenant::announce_epoch(context, &self.key, cause, None)?;
        let next = context.view().tenant_after(context.tenant)?;
        PendingEpochChange::continue_at(context, next, cause)?;
        Ok(0)
    }
}

impl Tenant {
    /// Replaces the signing keys, and announces the present epoch of the audit log.
    pub(crate) fn announce_epoch(
        context: &mut ApplyContext<'_, '_>,
        key: &SigningKey,
        cause: Cause,
        audit_keys: Option<&AuditKeyChange>,
    ) -> Result<(), ApplyError> {
        let tenant = Self::replace_keys(context, key)?;
        let number = Detail::Number(context.view().audit_epoch()?.number);
        let mut event = tenant.event(RESTORED).with("cause", cause.as_str()).with("epoch", number);
        if let Some(AuditKeyChange { previous, next }) = audit_keys {
            event =
                event.with("previousAuditKey", previous.as_str()).with("auditKey", next.as_str());
        }
        context.record(event);
        Ok(())
    }
}

impl ApplyContext<'_, '_> {
    /// True if the shard serves the tenant, and its erasure has not started.
    pub(crate) fn has_tenant(&self, tenant: TenantNumber) -> Result<bool, StorageError> {
        let exists = View::new(self.records(), tenant).contains::<Tenant>(())?;
        Ok(exists && !self.is_tenant_erased(tenant)? && self.residence(tenant)?.serves())
    }

    /// Returns false if the erasure of the tenant forbids a command. `Create` removes the mark of a complete erasure,
    /// because a restored registry can assign that number again.
    pub(crate) fn admit_command(&mut self, name: &str) -> Result<bool, StorageError> {
        let tenant = self.tenant;
        if !self.is_tenant_erased(tenant)? || name == Erase::NAME {
            return Ok(true);
        }
        let is_new =
            name == Create::NAME && self.first_keys(&record::all_of(tenant), 1)?.is_empty();
        if is_new {
            self.delete_key(record::key::<PartialErasure>(TenantNumber::CLUSTER, tenant));
        }
        Ok(is_new)
    }
}

impl Command for Erase {
    const NAME: &'static str = "tenants.erase";
    const CLASS: Class = Class::Bulk;
    type Reply = u32;

    /// Records are erased in the order of their kinds. The tenant's own record, its signing keys, API keys
    /// and sessions have low numbers, so they go before its users and events.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        if context.tenant == TenantNumber::CLUSTER {
            return Err(Rejection::NotFound.into());
        }
        let residence = context.residence(context.tenant)?;
        if residence.generation > self.generation {
            return Err(Rejection::Stale.into());
        }
        if residence.moving_to().is_some() {
            context.set_residence(Residence { state: ResidenceState::Active, ..residence })?;
        }
        let keys = context.first_keys(&record::all_of(context.tenant), self.max as usize)?;
        let erased = keys.len() as u32;
        for key in keys {
            context.delete_key(key);
        }
        let tenant = std::mem::replace(&mut context.tenant, TenantNumber::CLUSTER);
        context.put::<PartialErasure>(tenant, &PartialErasure(tenant))?;
        context.delete::<LostTenant>(tenant);
        context.tenant = tenant;
        context.tenant_changed();
        Ok(erased)
    }
}
