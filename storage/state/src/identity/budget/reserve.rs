//! Shares of the reserve of a full disk. An ordinary budget is larger than the reserve, which all tenants need for logins.

use std::time::Duration;

use janua_base::ids::UserId;
use janua_base::rate::Rate;

use super::{Budget, KEYS_WITHOUT_ROOM, Payer, sender};
use crate::frame::command::{ApplyError, Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::size::Growth;
use crate::identity::growth;

/// The size up to which a removal needs no budget.
const SMALL_REMOVAL_BYTES: usize = 4096;

/// The size of a client's temporary record without its content, in the log and the indexes.
const CLIENT_RECORD_BYTES: u64 = 256;

/// The further budget of an account or an organization, while the disk is full.
pub(super) fn share(
    context: &ApplyContext<'_, '_>,
    budget: &Budget<'_>,
) -> Option<Budget<'static>> {
    let applies =
        context.is_space_low && context.charge == Charge::Shared && !context.principal.is_server();
    applies.then_some(Budget { payer: budget.payer, purpose: "reserve", rate: KEYS_WITHOUT_ROOM })
}

/// Rejects a completed command beyond the share of its payer, unless it is a login or takes access away.
pub(super) fn require(
    context: &ApplyContext<'_, '_>,
    budget: &Budget<'_>,
) -> Result<(), ApplyError> {
    if let Some(share) = share(context, budget)
        && share.rejection(context, 1)?.is_some()
        && !growth::is_essential(context)
    {
        return Err(Rejection::InsufficientStorage.into());
    }
    Ok(())
}

/// Counts a renewal of a user's tokens while the disk is full. Each adds a log entry, and a purge may have no room.
///
/// Decision: no IP address pays for it, because one server refreshes for all users of its application.
pub fn take_renewal(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), ApplyError> {
    let rate = context.account_changes;
    let share = Budget { payer: Payer::OrdinaryUse(user, None), purpose: "renewals", rate };
    if context.is_space_low && rate.count() > 0 && !share.take(context, 1)? {
        return Err(Rejection::InsufficientStorage.into());
    }
    Ok(())
}

/// Counts a large removal while the disk is full. Its values fill the log, also if they are not stored.
pub(super) fn take_large_removal(
    context: &mut ApplyContext<'_, '_>,
    bytes: usize,
) -> Result<(), ApplyError> {
    let is_removal = context.charge == Charge::Exempt || context.growth == Growth::Never;
    if context.is_space_low
        && is_removal
        && bytes > SMALL_REMOVAL_BYTES
        && let Some(budget) = Budget::of_principal(context, "large removals")?
        && !(Budget { rate: KEYS_WITHOUT_ROOM, ..budget }).take(context, bytes as u64)?
    {
        return Err(Rejection::InsufficientStorage.into());
    }
    Ok(())
}

/// Counts a client's temporary record while the disk is full. The share returns within the lifetime of such a record.
///
/// Decision: the IP address of a trusted client pays nothing. One visitor could otherwise stop all its logins for a day.
pub fn take_client_record(
    context: &mut ApplyContext<'_, '_>,
    is_trusted: bool,
    purpose: &str,
    bytes: usize,
) -> Result<(), ApplyError> {
    if is_trusted {
        context.paying_address = None;
    }
    if !context.is_space_low || context.account_changes.count() == 0 {
        return Ok(());
    }
    // Anybody can name the other clients, so they have more than one IP address can use.
    let halves = if is_trusted { 1 } else { 3 };
    let rate = Rate::new(
        (sender::share_size(context)? / 2).saturating_mul(halves),
        Duration::from_secs(3600),
    );
    let share = Budget { payer: Payer::Clients { are_trusted: is_trusted }, purpose, rate };
    let has_room = share.take(context, CLIENT_RECORD_BYTES + bytes as u64)?;
    if has_room { Ok(()) } else { Err(Rejection::InsufficientStorage.into()) }
}
