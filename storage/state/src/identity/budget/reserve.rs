//! Shares of the reserve of a full disk. An ordinary budget is larger than the reserve, which all tenants need for logins.

use std::net::Ipv4Addr;
use std::time::Duration;

use janua_base::network::Network;
use janua_base::rate::Rate;

use super::{Budget, KEYS_WITHOUT_ROOM, Payer};
use crate::frame::command::{ApplyError, Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::identity::growth;

/// The temporary records that one client network may add.
const VISITOR_RECORDS: Rate = Rate::new(100, Duration::from_secs(600));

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

/// Counts a temporary record of an anonymous request while the disk is full, and rejects it beyond the share of its network.
pub fn take_visitor_share(context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    if !context.is_space_low {
        return Ok(());
    }
    let network = Network::of(context.address.unwrap_or(Ipv4Addr::UNSPECIFIED.into()));
    let share =
        Budget { payer: Payer::Network(network), purpose: "visitors", rate: VISITOR_RECORDS };
    if share.take(context, 1)? { Ok(()) } else { Err(Rejection::InsufficientStorage.into()) }
}
