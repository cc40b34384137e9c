//! The share of one client network in the reserve of a full disk.
//!
//! Invariant: it counts each byte that a stranger's command adds, also events and temporary records. No command opts in.
//!
//! Decision: a used-up share rejects a command whatever it writes. The response would otherwise reveal its effect.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::network::Network;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;

use super::{Budget, CHANGE_BYTES, DAY, Debt, KEYS_WITHOUT_ROOM, MAX_DEBT, Payer};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Charge, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::size::Growth;
use crate::frame::view::View;
use crate::identity::growth::{self, TenantStorage};

/// Ratio of a tenant's stored bytes to the daily share. The reserve and the logins at one address both grow with them.
const SHARES_PER_TENANT: u64 = 64;

/// Ratio of an account's budget to the share, so that `limits.account_changes` raises both.
const SHARES_PER_ACCOUNT: u32 = 32;

/// The share of an account after that of its IP address is used up: a few changes a day.
const OWN_SHARE: Rate = Rate::new(8, DAY);

const PURPOSE: &str = "sender";

impl View<'_> {
    /// The first payer with a remaining share of the reserve. This matters only while the disk is full.
    ///
    /// Invariant: a neighbour at the same IP address cannot prevent the change of a password or a role.
    pub fn payer_with_share(
        &self,
        client: IpAddr,
        principal: Principal,
        now: Timestamp,
    ) -> Result<Option<Payer>, StorageError> {
        let own = match principal {
            Principal::User { user, session } => Some(Payer::of_session(self, user, session)?),
            _ => None,
        };
        for payer in [Payer::Sender(Network::of(client))].into_iter().chain(own) {
            let debt = self.get::<Debt>((payer, PURPOSE))?;
            let days = debt.map_or(0, |debt| debt.remaining(now) / DAY.as_micros() as u64);
            if !(1..=MAX_DEBT).contains(&days) {
                return Ok(Some(payer));
            }
        }
        Ok(None)
    }
}

/// The IP address that pays for a command, if any does.
fn payer(context: &ApplyContext<'_, '_>) -> Option<IpAddr> {
    let is_stranger = !context.principal.is_server() && context.principal != Principal::System;
    let pays = context.is_space_low && context.account_changes.count() > 0 && is_stranger;
    context.paying_address.filter(|_| pays)
}

pub(super) fn is_used_up(context: &ApplyContext<'_, '_>) -> Result<bool, StorageError> {
    let Some(client) = payer(context) else { return Ok(false) };
    Ok(context.view().payer_with_share(client, context.principal, context.now)?.is_none())
}

/// Rejects a completed command beyond the share, unless it is a removal or a refresh.
pub(super) fn require(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    if context.charge != Charge::Exempt && context.growth != Growth::Never && is_used_up(context)? {
        return Err(Rejection::InsufficientStorage.into());
    }
    Ok(())
}

/// Charges the bytes that a command or a failed attempt has added, and those of the outcome that is kept for its client.
pub(crate) fn charge(
    context: &mut ApplyContext<'_, '_>,
    outcome_bytes: usize,
) -> Result<(), StorageError> {
    let Some(client) = payer(context) else { return Ok(()) };
    let bytes = growth::added_bytes(context)? + outcome_bytes as u64;
    if bytes == 0 {
        return Ok(());
    }
    let (payer, rate) =
        match context.view().payer_with_share(client, context.principal, context.now)? {
            Some(Payer::Sender(_)) | None => {
                (Payer::Sender(Network::of(client)), Rate::new(share_size(context)?, DAY))
            }
            Some(own) => (own, OWN_SHARE),
        };
    Budget { payer, purpose: PURPOSE, rate }.charge(context, bytes)
}

/// The size of a share, in changes.
pub(super) fn share_size(context: &ApplyContext<'_, '_>) -> Result<u32, StorageError> {
    let stored = context.get::<TenantStorage>(())?.unwrap_or_default().used;
    let count = u32::try_from(stored / SHARES_PER_TENANT / CHANGE_BYTES).unwrap_or(u32::MAX);
    let min = (context.account_changes.count() / SHARES_PER_ACCOUNT).max(KEYS_WITHOUT_ROOM.count());
    Ok(count.max(min))
}
