//! Daily budgets of written bytes. Events outlive their records, so a quota does not limit repeated changes.
//!
//! A budget refuses changes when it is used up, and logins when it is used twice. It never refuses a logout or a removal.
//! The backend has budgets only while space is short: for changes that of a user, and in the state `full` for logins that of
//! a network. The events that an application records for a visitor count in a separate budget of that user.
//!
//! Decision: the counters are only in the memory of the leader, so counting writes nothing to the log. The
//! price is that a restart or a new leader refills the budgets.

use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::payer::{Party, Payer};
use janua_base::rate::{Counter, Rate};
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_services::clock::SharedClock;
use janua_services::counters::Counters;
use janua_state::features::audit::RecordEvents;
use janua_state::frame::administrator::Role;
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::{Class, Command, Rejection};
use janua_state::frame::level::{Bucket, Level};
use janua_state::frame::view::View;
use janua_state::space::TenantStorage;

use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

/// The size of one change in `limits.account_changes`, in KiB. Budgets count in KiB.
const CHANGE_KIB: u32 = 32;

/// The budget of all users with one parent, in budgets of one user.
const USERS_PER_PARENT: u32 = 10;

/// The budget of an anonymous network for each change in `limits.account_changes`, and its minimum, in KiB.
const NETWORK_KIB: u32 = 6;
const MIN_NETWORK_KIB: u32 = 512;

/// The minimum budget for the logins of a signed-in user, such as those to applications, in KiB. It has 1 KiB for each change
/// in `limits.account_changes`, because such a login stores an event as a change does.
const MIN_USER_LOGINS_KIB: u32 = 128;

/// The multiple of its quota that an organization may write in a day. The accounts and events of a full directory take
/// three times the size of its records.
const QUOTAS_PER_DAY: u64 = 4;

/// Rate of the warnings about the budgets of one tenant.
const WARNINGS: Rate = Rate::new(1, Duration::from_secs(600));

/// The key of a counter.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Key {
    tenant: TenantNumber,
    /// `None` for the counter of all parties with the parent.
    party: Option<Party>,
    parent: Option<Party>,
    purpose: Purpose,
}

/// The commands that count in a budget.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Purpose {
    /// All that have no separate budget.
    General,
    Logins,
    /// The events that an application records for a visitor.
    Events,
}

impl Key {
    /// The key that counts the warnings about a tenant.
    fn of_tenant(tenant: TenantNumber) -> Self {
        Self { tenant, party: None, parent: None, purpose: Purpose::General }
    }
}

/// The budgets of all payers of a node.
pub(crate) struct Budgets {
    /// The setting `limits.account_changes`.
    changes: Rate,
    clock: SharedClock,
    pub counters: Counters<Key>,
}

/// One budget.
#[derive(Clone, Copy)]
struct Budget {
    key: Key,
    /// Twice its size, and twice the time in which that returns.
    twice: Rate,
    /// True if a change costs whole changes, and not only its bytes.
    counts_changes: bool,
}

/// The budgets that pay for one command. Its size is known only after its `apply`, so it takes an estimate first.
pub(crate) struct Charge {
    all: Arc<Budgets>,
    budgets: Vec<Budget>,
    class: Class,
    estimate: usize,
}

impl Budgets {
    pub fn new(changes: Rate, clock: SharedClock) -> Arc<Self> {
        Arc::new(Self { changes, clock, counters: Counters::new("budgets") })
    }

    /// The budget of a user, and the one that the user shares with all others of the same parent.
    fn of_user(&self, Payer { tenant, party, parent, .. }: Payer, purpose: Purpose) -> Vec<Budget> {
        let kib = match purpose {
            Purpose::General | Purpose::Events => self.changes.times(CHANGE_KIB),
            Purpose::Logins => {
                Rate::new(self.changes.count().max(MIN_USER_LOGINS_KIB), self.changes.per())
            }
        };
        let restriction = parent.filter(|parent| matches!(parent, Party::Organization(_)));
        let own = Key { tenant, party: Some(party), parent: restriction, purpose };
        let shared = Key { tenant, party: None, parent, purpose };
        let of_parent = parent.map(|_| Budget::new(shared, kib.times(USERS_PER_PARENT), true));
        [Budget::new(own, kib, true)].into_iter().chain(of_parent).collect()
    }

    /// True if the payers of a tenant have budgets. The users of the cluster itself are the administrators.
    fn apply_to(&self, tenant: TenantNumber) -> bool {
        self.changes.count() > 0 && tenant != TenantNumber::CLUSTER
    }
}

impl Budget {
    fn new(key: Key, kib: Rate, counts_changes: bool) -> Self {
        Self { key, twice: Rate::new(kib.count().saturating_mul(2), kib.per() * 2), counts_changes }
    }

    /// Rejects a class of commands unless half a change is left for it.
    fn require(self, budgets: &Budgets, class: Class, now: Timestamp) -> Result<(), Rejection> {
        let counter = budgets.counters.get(&self.key);
        let size = self.twice.count() / 2;
        let kept = if class == Class::Login { 0 } else { size };
        counter.require(self.twice, now, kept + CHANGE_KIB / 2).map_err(|retry_after| {
            let bucket = match (self.key.party, self.key.parent) {
                (Some(Party::Organization(_)), _) | (None, Some(Party::User(_))) => Bucket::OrganizationChanges,
                (Some(Party::Network(_)), _) | (None, Some(Party::Network(_))) => Bucket::NetworkChanges,
                _ => Bucket::AccountChanges,
            };
            let warn = |counter: &mut Counter| counter.take(WARNINGS, now);
            if budgets.counters.update(Key::of_tenant(self.key.tenant), warn).is_ok() {
                tracing::warn!(tenant = %self.key.tenant, ?bucket, "a budget is used up; see limits.account_changes and the storageQuota of organizations");
            }
            let level = Level {
                bucket,
                limit: size / CHANGE_KIB,
                remaining: 0,
                full_at: counter.full_at(),
            };
            Rejection::LimitReached { retry_after, level: Some(level) }
        })
    }

    /// The cost of a command in KiB.
    fn cost(self, class: Class, bytes: usize, is_accepted: bool) -> i64 {
        let kib = u32::try_from(bytes.div_ceil(1024)).unwrap_or(u32::MAX / 2);
        let is_change = self.counts_changes && class == Class::Change && is_accepted;
        i64::from(if is_change { kib.max(1).next_multiple_of(CHANGE_KIB) } else { kib })
    }
}

impl LocalNode {
    /// The worse of the states of a tenant's disks and quota, by this node's replica.
    pub(crate) fn space_of(&self, tenant: TenantNumber) -> SpaceState {
        let shard = self.shards.of(tenant);
        let records = shard.follow().ok();
        let storage = records
            .and_then(|records| View::new(&records, tenant).get::<TenantStorage>(()).ok()?);
        storage.unwrap_or_default().state().max(shard.disk_state(self.clock.now()))
    }

    /// The budgets in which a payer's commands of a class count.
    fn budgets_of(&self, payer: Payer, class: Class) -> Vec<Budget> {
        let Payer { tenant, party, parent, .. } = payer;
        let changes = self.budgets.changes;
        if !self.budgets.apply_to(tenant) {
            return Vec::new();
        }
        let own = Key { party: Some(party), ..Key::of_tenant(tenant) };
        let shared = Key { parent, ..Key::of_tenant(tenant) };
        let of_user = changes.times(CHANGE_KIB);
        let of_network =
            Rate::new(changes.times(NETWORK_KIB).count().max(MIN_NETWORK_KIB), changes.per());
        match party {
            Party::Backend => match (class, self.space_of(tenant)) {
                (Class::Change, SpaceState::Low) => vec![Budget::new(own, of_user, true)],
                (Class::Login, SpaceState::Full) => {
                    vec![Budget::new(Key { purpose: Purpose::Logins, ..own }, of_network, false)]
                }
                _ => Vec::new(),
            },
            Party::Network(_) => {
                vec![Budget::new(Key { parent, ..own }, of_network, false)]
            }
            Party::User(_) if class == Class::Login => self.budgets.of_user(payer, Purpose::Logins),
            Party::User(_) => self.budgets.of_user(payer, Purpose::General),
            Party::Organization(id) => {
                let records = self.shards.of(tenant).follow().ok();
                let storage =
                    records.and_then(|records| View::new(&records, tenant).storage_of(id).ok()?);
                let kib = storage.unwrap_or_default().quota.saturating_mul(QUOTAS_PER_DAY) / 1024;
                let kib = u32::try_from(kib).unwrap_or(u32::MAX).max(of_user.count());
                let key = parent.map_or(own, |_| shared);
                vec![Budget::new(key, Rate::new(kib, Duration::from_secs(24 * 3600)), false)]
            }
        }
    }

    /// Prepares the charge for a command with this name.
    ///
    /// Invariant: a visitor pays for the events that an application records in their session, although the application
    /// sends them. Otherwise a `viewer` could fill the tenant's quota by repeating one request.
    ///
    /// Decision: each such request counts as a change, in a separate budget. A busy day in the application then does not
    /// keep the user from changing their password.
    pub(crate) fn charge_command(
        &self,
        name: &str,
        payer: Payer,
        principal: Principal,
        class: Class,
    ) -> Option<Charge> {
        if name != RecordEvents::NAME || !matches!(payer.party, Party::User(_)) {
            return self.charge(payer, principal, class);
        }
        self.budgets.apply_to(payer.tenant).then(|| Charge {
            all: self.budgets.clone(),
            budgets: self.budgets.of_user(payer, Purpose::Events),
            class: Class::Change,
            estimate: 0,
        })
    }

    /// Prepares the charge for a command of a payer. A server pays as the backend, also in an organization.
    pub(crate) fn charge(
        &self,
        payer: Payer,
        principal: Principal,
        class: Class,
    ) -> Option<Charge> {
        let budgets = match principal {
            Principal::System if payer.party != Party::Backend => self.budgets_of(payer, class),
            Principal::System
            | Principal::Operator
            | Principal::Administrator { role: Role::Operator, .. } => Vec::new(),
            server if server.is_server() => self.budgets_of(Payer::of_backend(payer.tenant), class),
            _ => self.budgets_of(payer, class),
        };
        (!budgets.is_empty()).then(|| Charge {
            all: self.budgets.clone(),
            budgets,
            class,
            estimate: 0,
        })
    }
}

impl Charge {
    /// Rejects the command if one of its budgets has no room for it. A logout or a removal counts as a change here.
    pub fn require_room(
        &self,
        node: &LocalNode,
        authorization: &Authorization,
    ) -> Result<(), Rejection> {
        let now = node.clock.now();
        self.budgets
            .iter()
            .try_for_each(|budget| budget.require(&node.budgets, self.class, now))?;
        // One change of a member can start a job with an event for each other member, which the organization pays for.
        if let (Principal::User { .. }, Some(id), Class::Change | Class::Bulk) =
            (authorization.principal, authorization.organization, self.class)
        {
            for budget in node.budgets_of(node.payer_of(self.budgets[0].key.tenant, id), self.class)
            {
                budget.require(&node.budgets, Class::Login, now)?;
            }
        }
        Ok(())
    }

    /// Takes the cost of an accepted command of this size, so that parallel commands do not exceed a budget.
    pub fn reserve(&mut self, bytes: usize) {
        self.estimate = bytes.max(1);
        self.add(|budget| budget.cost(self.class, self.estimate, true));
    }

    /// Replaces the estimate by the cost of the written bytes.
    pub fn settle(mut self, bytes: usize, is_accepted: bool) {
        self.replace_estimate(bytes, is_accepted);
    }

    fn replace_estimate(&mut self, bytes: usize, is_accepted: bool) {
        let estimate = std::mem::take(&mut self.estimate);
        self.add(|budget| {
            budget.cost(self.class, bytes, is_accepted)
                - budget.cost(self.class, estimate, estimate > 0)
        });
    }

    fn add(&self, cost: impl Fn(&Budget) -> i64) {
        let now = self.all.clock.now();
        for budget in &self.budgets {
            self.all
                .counters
                .update(budget.key, |counter| counter.add(budget.twice, now, cost(budget)));
        }
    }
}

/// A command that never reaches the log costs nothing.
impl Drop for Charge {
    fn drop(&mut self) {
        if self.estimate > 0 {
            self.replace_estimate(0, false);
        }
    }
}

impl TenantRef {
    /// Charges bytes that a background job stores for an organization. Returns false instead if its budget is used twice.
    pub fn take_budget(&self, organization: OrganizationId, bytes: usize) -> bool {
        let node = self.node();
        let system = Principal::System;
        let payer = node.payer_of(self.number(), organization);
        let Some(charge) = node.charge(payer, system, Class::Login) else { return true };
        charge.require_room(node, &system.into()).map(|()| charge.settle(bytes, true)).is_ok()
    }
}
