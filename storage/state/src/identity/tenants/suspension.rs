//! Suspension of a tenant, its deletion after a waiting time, and the pause of a restored copy.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Pause, Suspension, TENANT_ID, Tenant};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::effect::Effect;
use crate::frame::event::EventType;
use crate::frame::event_type::DetailType;

pub(super) const SUSPENDED: EventType =
    EventType::new("tenant.suspended", "Tenant suspended").about("tenantId").with(&[
        TENANT_ID,
        DetailType::text(
            "purgeAt",
            "Time of the erasure, if it was deleted",
            "2025-01-22T10:30:00Z",
        ),
    ]);

pub(super) const REACTIVATED: EventType =
    EventType::new("tenant.reactivated", "Tenant reactivated").about("tenantId").with(&[TENANT_ID]);

pub(super) const RESUMED: EventType =
    EventType::new("tenant.resumed", "Outgoing calls of a restored copy resumed")
        .about("tenantId")
        .with(&[TENANT_ID]);

/// Ends the pause of a restored copy.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resume;

/// Suspends a tenant. An earlier time of the erasure remains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suspend {
    /// Time until the erasure, for a deletion.
    pub purge_after: Option<Duration>,
}

/// Ends the suspension of a tenant, and cancels its deletion.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reactivate;

impl Command for Suspend {
    const NAME: &'static str = "tenants.suspend";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        let purge_at = self.purge_after.map(|time| context.now.after(time));
        if context
            .get::<Suspension>(())?
            .is_some_and(|known| known.purge_at.is_some() || purge_at.is_none())
        {
            return Ok(());
        }
        context.put((), &Suspension { purge_at, purge_again: None })?;
        let event = tenant.event(SUSPENDED);
        context.record(match purge_at {
            Some(time) => event.with("purgeAt", time.to_string().as_str()),
            None => event,
        });
        context.transaction.effect(Effect::Suspension(tenant.number));
        Ok(())
    }
}

impl Command for Reactivate {
    const NAME: &'static str = "tenants.reactivate";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        let Some(suspension) = context.get::<Suspension>(())? else { return Ok(()) };
        if suspension.is_purging() {
            return Err(Rejection::NotFound.into());
        }
        context.delete::<Suspension>(());
        context.record(tenant.event(REACTIVATED));
        context.transaction.effect(Effect::Suspension(tenant.number));
        Ok(())
    }
}

impl Command for Resume {
    const NAME: &'static str = "tenants.resume";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let tenant = context.get::<Tenant>(())?.ok_or(Rejection::NotFound)?;
        if context.contains::<Pause>(())? {
            context.delete::<Pause>(());
            context.record(tenant.event(RESUMED));
            context.transaction.effect(Effect::Suspension(tenant.number));
        }
        Ok(())
    }
}
