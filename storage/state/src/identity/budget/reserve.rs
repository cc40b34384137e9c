//! Shares of the reserve of a full disk. An ordinary budget is larger than the reserve, which all tenants need for logins.

use super::{Budget, KEYS_WITHOUT_ROOM};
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
