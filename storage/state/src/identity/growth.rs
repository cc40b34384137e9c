//! Growth of the data, which a full disk and the quota of a tenant reject.
//!
//! Invariant: one rule decides for all commands, from the records that they have written. A command grows the data if the
//! [lasting](Bound::is_lasting) records are larger afterwards. Its own events count for the use, but reject nothing.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::TenantNumber;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, RecordType};
use crate::frame::command::{ApplyError, Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::Event;
use crate::frame::record::{Bound, Record};
use crate::frame::size::Growth;
use crate::frame::{capability, record};
use crate::identity::{sessions, users};

/// Registration of the records.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<TenantStorage>()], ..Capability::EMPTY };

/// Endings of the names of events that take access away.
const REMOVALS: [&str; 5] = ["deleted", "disabled", "removed", "revoked", "suspended"];

/// The bytes that each such event allows, for example for the author of a suspension.
const REMOVAL_BYTES: u64 = 1024;

/// Use and quota of a tenant, in bytes. The record exists from the creation of the tenant to its erasure.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantStorage {
    /// The size of its lasting records, which include its events.
    pub used: u64,
    pub quota: Option<u64>,
}

impl Record for TenantStorage {
    const KIND: u16 = 176;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// Sets the quota of the tenant.
pub(crate) fn set_quota(
    context: &mut ApplyContext<'_, '_>,
    quota: Option<u64>,
) -> Result<(), StorageError> {
    let before = context.get::<TenantStorage>(())?.unwrap_or_default();
    context.put::<TenantStorage>((), &TenantStorage { quota, ..before })
}

/// The change in the size of each tenant's lasting records. A refresh changes none, and so needs no read.
#[derive(Default)]
pub(crate) struct SizeChanges(BTreeMap<TenantNumber, i64>);

impl SizeChanges {
    /// Measures the writes of a completed command.
    pub fn of(context: &ApplyContext<'_, '_>) -> Result<Self, StorageError> {
        let mut changes = Self::default();
        for (key, value) in context.transaction.writes() {
            if let Some((tenant, kind)) = record::type_of(key)
                && capability::registry().record(kind).is_ok_and(|known| known.bound.is_lasting())
            {
                let previous = context.transaction.previous(key)?;
                *changes.0.entry(tenant).or_insert(0) +=
                    size(key, value) - size(key, previous.as_deref());
            }
        }
        Ok(changes)
    }

    /// Adds the events that `append` writes. They are new, so their previous values need no read.
    pub fn add_events(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        append: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<(), StorageError>,
    ) -> Result<(), StorageError> {
        self.add_written_events(context, -1);
        append(context)?;
        self.add_written_events(context, 1);
        Ok(())
    }

    fn add_written_events(&mut self, context: &ApplyContext<'_, '_>, sign: i64) {
        for (key, value) in context.transaction.writes() {
            if let Some((tenant, Event::KIND)) = record::type_of(key) {
                *self.0.entry(tenant).or_insert(0) += sign * size(key, value);
            }
        }
    }

    /// Adds the changes to the use of their tenants.
    pub fn save(self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        let own_tenant = context.tenant;
        for (tenant, change) in self.0.into_iter().filter(|(_, change)| *change != 0) {
            context.tenant = tenant;
            if let Some(before) = context.get::<TenantStorage>(())? {
                let used = before.used.saturating_add_signed(change);
                context.put::<TenantStorage>((), &TenantStorage { used, ..before })?;
            }
        }
        context.tenant = own_tenant;
        Ok(())
    }

    /// Rejects a completed command of this size if it grows the data beyond a limit.
    pub fn require(
        &self,
        context: &ApplyContext<'_, '_>,
        command_bytes: usize,
    ) -> Result<(), ApplyError> {
        let measured =
            self.0.get(&context.tenant).map_or(0, |change| u64::try_from(*change).unwrap_or(0));
        let is_protected = context.charge != Charge::Shared;
        let bytes = match context.growth {
            Growth::Always => command_bytes as u64,
            Growth::Measured if measured > 0 && measured > allowance(context, is_protected) => {
                measured
            }
            Growth::Strict if measured > 0 => measured,
            Growth::Measured | Growth::Strict | Growth::Never => return Ok(()),
        };
        // Background jobs complete the work of accepted commands.
        let rejection =
            rejection(context, bytes)?.filter(|_| context.principal != Principal::System);
        rejection.map_or(Ok(()), |rejection| Err(rejection.into()))
    }
}

/// The bytes by which a command has enlarged all records, also the temporary ones.
pub(crate) fn added_bytes(context: &ApplyContext<'_, '_>) -> Result<u64, StorageError> {
    let mut change = 0;
    for (key, value) in context.transaction.writes() {
        change += size(key, value) - size(key, context.transaction.previous(key)?.as_deref());
    }
    Ok(u64::try_from(change).unwrap_or(0))
}

fn size(key: &[u8], value: Option<&[u8]>) -> i64 {
    value.map_or(0, |value| (key.len() + value.len()) as i64)
}

/// The bytes by which a command may grow the data beyond all limits.
///
/// Invariant: growth never stops the operation of the cluster, a login to an existing account, or the protection of one.
fn allowance(context: &ApplyContext<'_, '_>, is_protected: bool) -> u64 {
    let events = || context.events.iter().map(|(_, event)| event.event_type);
    if context.tenant == TenantNumber::CLUSTER {
        return u64::MAX;
    }
    if context.growth == Growth::Strict || events().any(|event| event == users::CREATED) {
        return 0;
    }
    let is_login = context.principal == Principal::Anonymous
        || events().any(|event| event == sessions::LOGGED_IN);
    if is_login || is_protected {
        return u64::MAX;
    }
    let removals = events().filter(|event| REMOVALS.iter().any(|end| event.name.ends_with(end)));
    removals.count() as u64 * REMOVAL_BYTES
}

/// True if a completed command is a login, or takes access away.
///
/// Invariant: a command with a separate budget can be repeated at will, so its events decide. The steps of a login have none.
pub(crate) fn is_essential(context: &ApplyContext<'_, '_>) -> bool {
    let is_login_step = context.charge == Charge::Separate && context.events.is_empty();
    context.growth == Growth::Never || allowance(context, is_login_step) > 0
}

/// The rejection of a growth by this number of bytes, if a limit forbids it.
pub fn rejection(
    context: &ApplyContext<'_, '_>,
    bytes: u64,
) -> Result<Option<Rejection>, StorageError> {
    if context.is_space_low {
        return Ok(Some(Rejection::InsufficientStorage));
    }
    let TenantStorage { used, quota } = context.get::<TenantStorage>(())?.unwrap_or_default();
    Ok(quota.is_some_and(|quota| used + bytes > quota).then_some(Rejection::TenantQuotaExceeded))
}
