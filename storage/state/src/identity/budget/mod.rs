//! Budgets of changes. Events outlive their records, so a quota of records does not limit repeated changes.
//!
//! Invariant: each command of a user, a directory or a setup link has a payer. `apply` checks and charges its budget; a
//! command only declares its [`Charge`]. Anonymous requests count for their IP address, before they reach the log.
//!
//! Decision: the cost is known only after the events are written. A command therefore needs room for one change, and may
//! leave a debt.

mod payer;
mod reserve;
pub(crate) mod sender;

use std::collections::BTreeMap;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::network::Network;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::payer::Payer;
pub use self::reserve::{take_client_record, take_renewal};
use crate::frame::administrator::Role;
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, RecordType};
use crate::frame::command::{ApplyError, Charge, EncodedCommand, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::level::{Bucket, Level};
use crate::frame::permission::Permission;
use crate::frame::record::{Bound, Record};
use crate::identity::growth;
use crate::identity::organizations::Member;

/// Registration of the records.
pub const CAPABILITY: Capability =
    Capability { records: &[RecordType::of::<Debt>()], ..Capability::EMPTY };

/// The written bytes that count as one change.
const CHANGE_BYTES: u64 = 32 << 10;

/// The multiple of its quota that an organization may write in a day. The accounts and events of a full directory take
/// three times the size of its records.
const QUOTAS_PER_DAY: u64 = 4;

/// The budget of a client network, in budgets of accounts.
const ACCOUNTS_PER_NETWORK: u32 = 10;

/// The changes of an account that do not count for its network, so that a neighbour cannot block ordinary use.
const ORDINARY_CHANGES: u32 = 30;

/// The size for which an event of a background step counts, with its indexes.
const EVENT_BYTES: u64 = 2048;

/// Maximum debt, in whole budgets. A larger one dates from before a change of the clock or the setting.
const MAX_DEBT: u64 = 8;

const DAY: Duration = Duration::from_secs(24 * 3600);

/// The budget of a tenant's keys while its data must not grow: 2 MiB a day. Changes of equal size still write events.
const KEYS_WITHOUT_ROOM: Rate = Rate::new(64, DAY);

/// Purposes of budgets. A separate budget has the name of its command.
const SHARED: &str = "";
const OUTCOMES: &str = "outcomes";
const REPORTS: &str = "reports";

/// The used part of a budget.
#[derive(Debug, Serialize, Deserialize)]
pub struct Debt {
    /// Time at which the whole budget is available again, in Unix microseconds.
    ends: u64,
}

impl Debt {
    /// Time until the end, in microseconds.
    fn remaining(&self, now: Timestamp) -> u64 {
        self.ends.saturating_sub(now.unix_ms().saturating_mul(1000))
    }
}

impl Record for Debt {
    const KIND: u16 = 46;
    const BOUND: Bound = Bound::Expiry(&["account_changes"]);
    /// The payer and the purpose.
    type Key<'a> = (Payer, &'a str);

    /// The record remains for another minute, so that a series of changes needs one removal.
    fn expires(&self) -> Option<Timestamp> {
        Some(Timestamp::from_unix_ms(self.ends / 1000).after(Duration::from_secs(60)))
    }
}

/// A number of changes that a payer may make at once, and that returns evenly.
struct Budget<'p> {
    payer: Payer,
    purpose: &'p str,
    rate: Rate,
}

impl<'p> Budget<'p> {
    /// The budget of the principal. The users of the cluster itself are administrators, and have none.
    fn of_principal(
        context: &ApplyContext<'_, '_>,
        purpose: &'p str,
    ) -> Result<Option<Self>, StorageError> {
        let server = match context.principal {
            Principal::ApiKey { .. } => {
                let has_all_scopes =
                    context.principal.permissions(context)?.covers(&Permission::ALL);
                Some(Payer::Keys { has_all_scopes })
            }
            Principal::Administrator { role, .. } if role != Role::Operator => {
                (context.tenant != TenantNumber::CLUSTER).then_some(Payer::Administrators)
            }
            _ => None,
        };
        if let Some(payer) = server {
            let budget = Self { payer, purpose, rate: KEYS_WITHOUT_ROOM };
            return Ok(growth::rejection(context, 0)?.map(|_| budget));
        }
        let rate = context.account_changes;
        if rate.count() == 0 || context.tenant == TenantNumber::CLUSTER {
            return Ok(None);
        }
        match (context.principal, context.organization_id()) {
            (Principal::User { user, session }, _) => {
                let payer = Payer::of_session(&context.view(), user, session)?;
                Ok(Some(Self { payer, purpose, rate }))
            }
            (Principal::Credential { .. }, Some(id)) => Self::of_organization(context, id, purpose),
            _ => Ok(None),
        }
    }

    /// The budget of an organization. It has at least the size of an account's.
    fn of_organization(
        context: &ApplyContext<'_, '_>,
        id: OrganizationId,
        purpose: &'p str,
    ) -> Result<Option<Self>, StorageError> {
        let min = context.account_changes.count();
        if min == 0 {
            return Ok(None);
        }
        let Some(storage) = context.view().storage_of(id)? else { return Ok(None) };
        let count = storage.quota.saturating_mul(QUOTAS_PER_DAY) / CHANGE_BYTES;
        let rate = Rate::new(u32::try_from(count).unwrap_or(u32::MAX).max(min), DAY);
        let payer = match storage.payer {
            Some(creator) => shared_payer(context, id, creator)?,
            None => Payer::Organization(id),
        };
        Ok(Some(Self { payer, purpose, rate }))
    }

    /// The second budget in which an account pays: that for ordinary use, and then that of the client's network.
    fn second(&self, context: &ApplyContext<'_, '_>) -> Result<Option<Self>, StorageError> {
        let (Payer::Account(user, restriction), Some(address)) = (self.payer, context.address)
        else {
            return Ok(None);
        };
        let rate = Rate::new(ORDINARY_CHANGES, self.rate.per());
        let ordinary = Self { payer: Payer::OrdinaryUse(user, restriction), rate, ..*self };
        if ordinary.rejection(context, 1)?.is_none() {
            return Ok(Some(ordinary));
        }
        let rate = self.rate.times(ACCOUNTS_PER_NETWORK);
        Ok(Some(Self { payer: Payer::Network(Network::of(address)), rate, ..*self }))
    }

    fn key(&self) -> <Debt as Record>::Key<'p> {
        (self.payer, self.purpose)
    }

    /// Time in which the whole budget returns, in microseconds.
    fn window(&self) -> u64 {
        self.rate.per().min(DAY).as_micros() as u64
    }

    /// Time in which the budget for these bytes returns, in microseconds. An account pays for whole changes.
    fn cost(&self, bytes: u64) -> u64 {
        let is_account = self.payer.bucket() == Bucket::AccountChanges;
        let bytes = if is_account { bytes.max(1).next_multiple_of(CHANGE_BYTES) } else { bytes };
        (self.window() / u64::from(self.rate.count())).saturating_mul(bytes) / CHANGE_BYTES
    }

    /// Time until the whole budget is available, in microseconds.
    fn debt(&self, context: &ApplyContext<'_, '_>) -> Result<u64, StorageError> {
        let debt = context.get::<Debt>(self.key())?.map_or(0, |debt| debt.remaining(context.now));
        Ok(if debt > MAX_DEBT * self.window() { 0 } else { debt })
    }

    /// The rejection of another change, if the debt would exceed this number of whole budgets.
    fn rejection(
        &self,
        context: &ApplyContext<'_, '_>,
        budgets: u64,
    ) -> Result<Option<Rejection>, StorageError> {
        let debt = self.debt(context)?;
        let excess = (debt + self.cost(CHANGE_BYTES)).saturating_sub(budgets * self.window());
        if excess == 0 {
            return self
                .second(context)?
                .map_or(Ok(None), |second| second.rejection(context, budgets));
        }
        let full_at = context.now.after(Duration::from_micros(debt));
        let level =
            Level { bucket: self.payer.bucket(), limit: self.rate.count(), remaining: 0, full_at };
        let retry_after = Duration::from_micros(excess);
        Ok(Some(Rejection::LimitReached { retry_after, level: Some(level) }))
    }

    fn charge(&self, context: &mut ApplyContext<'_, '_>, bytes: u64) -> Result<(), StorageError> {
        if let Some(second) = self.second(context)? {
            second.charge(context, bytes)?;
        }
        let debt = (self.debt(context)? + self.cost(bytes)).min(MAX_DEBT * self.window());
        let ends = context.now.unix_ms().saturating_mul(1000).saturating_add(debt);
        context.put::<Debt>(self.key(), &Debt { ends })
    }

    /// Charges the budget. Returns false instead if it is used up.
    fn take(&self, context: &mut ApplyContext<'_, '_>, bytes: u64) -> Result<bool, StorageError> {
        let has_room = self.rejection(context, 1)?.is_none();
        if has_room {
            self.charge(context, bytes)?;
        }
        Ok(has_room)
    }
}

/// The payer of an organization that a user has created: the creator while an owner, and then the first owner.
///
/// Invariant: a former owner uses up nothing of the organization.
fn shared_payer(
    context: &ApplyContext<'_, '_>,
    id: OrganizationId,
    creator: UserId,
) -> Result<Payer, StorageError> {
    if context.get::<Member>((id, creator))?.is_some_and(|member| member.is_owner()) {
        return Ok(Payer::Creator(creator));
    }
    let owner = context.view().first_owner(id)?.unwrap_or(creator);
    Ok(Payer::Successor(owner))
}

/// Rejects a command whose budget is used up.
pub(crate) fn require(
    context: &mut ApplyContext<'_, '_>,
    command: &EncodedCommand,
) -> Result<(), ApplyError> {
    sender::require(context)?;
    reserve::take_large_removal(context, command.content.len())?;
    let purpose = match context.charge {
        Charge::Shared => SHARED,
        Charge::Separate => &command.name,
        Charge::Exempt => return Ok(()),
    };
    let Some(budget) = Budget::of_principal(context, purpose)? else { return Ok(()) };
    let rejection = budget.rejection(context, 1)?;
    if let Payer::Keys { .. } | Payer::Administrators = budget.payer {
        let is_rejected = rejection.is_some() && !growth::is_essential(context);
        let limit = growth::rejection(context, 0)?.filter(|_| is_rejected);
        return limit.map_or(Ok(()), |rejection| Err(rejection.into()));
    }
    if let Some(rejection) = rejection {
        return Err(rejection.into());
    }
    reserve::require(context, &budget)?;
    // One change of a member can start steps with an event for every other member. The second budget is a reserve,
    // so that a busy directory does not stop the members.
    if let Some(id) = context.organization_id().filter(|_| purpose == SHARED)
        && let Some(budget) = Budget::of_organization(context, id, SHARED)?
        && let Some(rejection) = budget.rejection(context, 2)?
    {
        return Err(rejection.into());
    }
    Ok(())
}

/// True if the common budget of an organization has room for a change.
pub fn has_room(context: &ApplyContext<'_, '_>, id: OrganizationId) -> Result<bool, StorageError> {
    let Some(budget) = Budget::of_organization(context, id, SHARED)? else { return Ok(true) };
    Ok(budget.rejection(context, 1)?.is_none())
}

/// Charges everything that an accepted command has written: records, events, indexes and its outcome. A larger command
/// pays for its log entry instead.
pub(crate) fn charge(
    context: &mut ApplyContext<'_, '_>,
    command: &EncodedCommand,
) -> Result<(), StorageError> {
    let budget = match (context.charge, context.organization_id()) {
        (Charge::Shared, _) => Budget::of_principal(context, SHARED)?,
        (Charge::Separate, _) => Budget::of_principal(context, &command.name)?,
        (Charge::Exempt, Some(id)) if !context.principal.is_server() => {
            Budget::of_organization(context, id, SHARED)?
        }
        (Charge::Exempt, _) => None,
    };
    let Some(budget) = budget else { return Ok(()) };
    let sizes =
        context.transaction.writes().filter_map(|(key, value)| Some(key.len() + value?.len()));
    let bytes: usize = sizes.sum();
    let bytes = bytes.max(command.content.len()) as u64;
    if let Some(share) = reserve::share(context, &budget) {
        share.charge(context, bytes)?;
    }
    budget.charge(context, bytes)
}

/// Charges the events of a background step to their organizations.
pub(crate) fn charge_steps(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    if context.principal != Principal::System {
        return Ok(());
    }
    let mut sizes = BTreeMap::new();
    for (tenant, event) in &context.events {
        if let Some(id) = event.organization {
            *sizes.entry((*tenant, id)).or_insert(0) += EVENT_BYTES;
        }
    }
    for ((tenant, id), bytes) in sizes {
        context.tenant = tenant;
        if let Some(budget) = Budget::of_organization(context, id, SHARED)? {
            budget.charge(context, bytes)?;
        }
    }
    Ok(())
}

/// Charges the recorded outcome of a request that has changed nothing. Returns false if it must not be recorded.
pub(crate) fn take_outcome(
    context: &mut ApplyContext<'_, '_>,
    reply_bytes: usize,
) -> Result<bool, StorageError> {
    if sender::is_used_up(context)? {
        return Ok(false);
    }
    let bytes = CHANGE_BYTES.max(reply_bytes as u64);
    Budget::of_principal(context, OUTCOMES)?.map_or(Ok(true), |budget| budget.take(context, bytes))
}

/// Charges the reports that a background job adds for an organization, such as results of deliveries. They may have the
/// size of its quota in a day. Returns false beyond that; the job must then stop.
pub fn take_reports(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    bytes: usize,
) -> Result<bool, StorageError> {
    let budget = Budget::of_organization(context, organization, REPORTS)?;
    budget.map_or(Ok(true), |budget| budget.take(context, bytes as u64 * QUOTAS_PER_DAY))
}
