//! Shares of the reserve of a full disk. An ordinary budget is larger than the reserve, which all tenants need for logins.

use janua_base::ids::UserId;

use super::{Budget, KEYS_WITHOUT_ROOM, Payer};
use crate::frame::command::{ApplyError, Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::growth;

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
