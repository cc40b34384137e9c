//! Revocation of the invitations, links and tokens that an administrator has issued, when they lose the role.
//!
//! Decision: the loss of a role is pushed to the tenants. Roles are in shard 0, so a tenant's shard cannot
//! check the author's role when somebody uses an invitation. The entry that removes a role writes a
//! [`RoleLoss`]. Its request then proposes [`EndAuthorship`] to the shards, and a background job repeats
//! that.

use janua_base::ids::TenantNumber;
use janua_base::timestamp::Timestamp;
use janua_state::frame::administrator::{AdministratorId, Role};
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use janua_state::identity::authorship::{Authorship, RemainingAccess};
use serde::{Deserialize, Serialize};

use super::Administrator;

/// The number of entries that one command reads.
const READ_AT_ONCE: usize = 200;

/// A change of an administrator's roles that the tenants may not have followed yet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RoleLoss {
    pub before: Administrator,
    after: Administrator,
    /// Sequence of the event of the change.
    pub sequence: u64,
    /// Name of the principal that has made the change.
    pub actor: Option<String>,
    pub since: Timestamp,
}

impl Record for RoleLoss {
    const KIND: u16 = 163;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = (AdministratorId, u64);
}

impl RoleLoss {
    /// Writes the record if a grant has ended. The caller has recorded the event of the change.
    pub(super) fn start(
        context: &mut ApplyContext<'_, '_>,
        before: &Administrator,
        after: &Administrator,
    ) -> Result<(), ApplyError> {
        if before.is_active && before.grants.iter().any(|grant| !after.grants.contains(grant)) {
            let sequence = context.last_sequence()?;
            let actor = context.principal.name();
            let before = before.clone();
            let after = after.clone();
            let since = context.now;
            context.put::<Self>(
                (before.id, sequence),
                &Self { before, after, sequence, actor, since },
            )?;
        }
        Ok(())
    }

    /// True if the administrator has lost a role in a tenant, and can issue nothing there.
    pub fn concerns(&self, tenant: TenantNumber) -> bool {
        self.after.roles().in_tenant(tenant)
            < self.before.roles().in_tenant(tenant).min(Some(Role::Admin))
    }
}

/// Removes a [`RoleLoss`] that all tenants have followed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompleteRoleLoss {
    pub administrator: AdministratorId,
    pub sequence: u64,
}

impl Command for CompleteRoleLoss {
    const NAME: &'static str = "administrators.complete_role_loss";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.delete::<RoleLoss>((self.administrator, self.sequence));
        Ok(())
    }
}

/// Ends the things that an administrator has issued in tenants of one shard. Each command is one step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndAuthorship {
    pub administrator: AdministratorId,
    /// The tenants; the step starts with the last one. If the role has returned, things after the given time stay.
    pub tenants: Vec<(TenantNumber, Option<Timestamp>)>,
    /// The key of the last entry that was read in that tenant.
    pub after: Option<Vec<u8>>,
}

/// Reply to a step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorshipStep {
    pub remaining: Vec<RemainingAccess>,
    /// The next step. It has no tenants if the work is finished.
    pub next: EndAuthorship,
}

impl ImpersonalReply for AuthorshipStep {}

impl Command for EndAuthorship {
    const NAME: &'static str = "administrators.end_authorship";
    const CLASS: Class = Class::Removal;
    type Reply = AuthorshipStep;

    fn apply(mut self, context: &mut ApplyContext<'_, '_>) -> Result<AuthorshipStep, ApplyError> {
        let mut remaining = Vec::new();
        for _ in 0..READ_AT_ONCE {
            let Some(&(tenant, until)) = self.tenants.last().filter(|_| context.has_room()) else {
                break;
            };
            context.tenant = tenant;
            let after = self.after.take();
            let mut next =
                context.view().next::<Authorship>(self.administrator, after.as_deref(), 1)?;
            // The background job repeats the work for a tenant that moves.
            if !context.is_tenant_writable(tenant)? {
                next.clear();
            }
            let Some((key, entry)) = next.pop() else {
                self.tenants.pop();
                continue;
            };
            self.after = Some(key);
            if until.is_none_or(|until| entry.created <= until) {
                remaining.extend(entry.end(context)?);
            }
        }
        Ok(AuthorshipStep { remaining, next: self })
    }
}
