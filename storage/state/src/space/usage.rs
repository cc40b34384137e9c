//! Measurement of the bytes that a command adds to tenants and organizations.

use std::collections::BTreeMap;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber};

use super::TenantStorage;
use super::organizations::{self, OrganizationStorage};
use crate::frame::capability::registry;
use crate::frame::context::ApplyContext;
use crate::frame::event::Event;
use crate::frame::record::{self, Bound, Record};

/// The effect of a command on the quotas. A refresh changes no lasting record, and so needs no read.
#[derive(Default)]
pub(crate) struct Usage {
    /// The change of each tenant, which is not stored yet.
    tenants: BTreeMap<TenantNumber, i64>,
    /// The organizations that have grown beyond their quota.
    pub exceeded: Vec<OrganizationId>,
}

impl Usage {
    /// Measures the writes of a completed command, and adds them to the use of their organizations.
    pub fn count(context: &mut ApplyContext<'_, '_>) -> Result<Self, StorageError> {
        let mut usage = Self::default();
        let mut growth = BTreeMap::new();
        for (key, value) in context.transaction.writes() {
            let Some((tenant, kind)) = record::type_of(key) else { continue };
            // A new quota may cause the warning.
            if let (OrganizationStorage::KIND, Some(id)) =
                (kind, record::rest_of(key).first_chunk())
            {
                growth.entry((tenant, OrganizationId::from_bytes(*id))).or_insert(0);
            }
            let Some(known) = registry().record(kind).ok().filter(|known| known.bound.is_lasting())
            else {
                continue;
            };
            let previous = context.transaction.previous(key)?;
            for (value, sign) in [(previous.as_deref(), -1), (value, 1)] {
                let Some(value) = value else { continue };
                usage.add(tenant, sign * (key.len() + value.len()) as i64);
                if known.bound == Bound::Quota
                    && let Some(share) = (known.quota_share)(key, value)?
                {
                    *growth.entry((tenant, share.organization)).or_insert(0) +=
                        sign * share.bytes as i64;
                }
            }
        }
        let own_tenant = context.tenant;
        for ((tenant, id), bytes) in growth {
            context.tenant = tenant;
            if organizations::add(context, id, bytes)? && bytes > 0 {
                usage.exceeded.push(id);
            }
        }
        context.tenant = own_tenant;
        Ok(usage)
    }

    /// Adds the events that `append` writes, and stores the use of the tenants. The events are new, so their previous
    /// values need no read.
    pub fn save(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        append: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        if !context.events.is_empty() {
            self.add_events(context, -1);
            append(context)?;
            self.add_events(context, 1);
        }
        for (tenant, change) in self.tenants.into_iter().filter(|(_, change)| *change != 0) {
            context.tenant = tenant;
            if let Some(before) = context.get::<TenantStorage>(())? {
                let used = before.used.saturating_add_signed(change);
                context.put::<TenantStorage>((), &TenantStorage { used, ..before })?;
            }
        }
        Ok(())
    }

    fn add_events(&mut self, context: &ApplyContext<'_, '_>, sign: i64) {
        for (key, value) in context.transaction.writes() {
            if let (Some((tenant, Event::KIND)), Some(value)) = (record::type_of(key), value) {
                self.add(tenant, sign * (key.len() + value.len()) as i64);
            }
        }
    }

    fn add(&mut self, tenant: TenantNumber, bytes: i64) {
        *self.tenants.entry(tenant).or_insert(0) += bytes;
    }
}

/// Counts the use of the tenant and of its organizations from all its records. It reads the whole tenant, so no command
/// may call it.
pub fn recount(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let mut used = 0;
    let mut shares = BTreeMap::<OrganizationId, u64>::new();
    let mut count = |key: &[u8], value: &[u8]| -> Result<(), StorageError> {
        used += TenantStorage::size_of(key, value);
        let Some((_, kind)) = record::type_of(key) else { return Ok(()) };
        let known = registry().record(kind)?;
        if known.bound == Bound::Quota
            && let Some(share) = (known.quota_share)(key, value)?
        {
            *shares.entry(share.organization).or_default() += share.bytes as u64;
        }
        Ok(())
    };
    let mut counted = Ok(());
    context.records().scan(&record::all_of(context.tenant), None, &mut |key, value| {
        counted = count(key, value);
        if counted.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    })?;
    counted?;
    for (id, used) in shares {
        organizations::set_used(context, id, used)?;
    }
    let Some(before) = context.get::<TenantStorage>(())? else { return Ok(()) };
    context.put::<TenantStorage>((), &TenantStorage { used, ..before })
}
