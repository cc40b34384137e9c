//! Previews: a change runs on a draft of the records, and its events show what would end with it.
//!
//! Decision: a confirmation has no copy of the rules. A copy would miss the next thing that ends with a member or a role.

use std::collections::VecDeque;
use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::feature_set::Features;
use crate::frame::job::{QueuedJob, RunJobs};
use crate::frame::record::{self, Record};
use crate::frame::view::View;
use crate::identity::organizations::{self, Invitation, Member, Organization, Removal};
use crate::identity::role_mapping::{self, RoleRules};
use crate::identity::roles::RoleId;
use crate::identity::users::{Erasure, Profile};

/// Maximum number of steps of background jobs that a preview runs.
const MAX_STEPS: usize = 10;

/// Maximum length of each list of members.
const MAX_MEMBERS: usize = 50;

/// The things that would end with a change, apart from its own object.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Consequences {
    /// Names of the organizations that would be deleted.
    pub organizations: Vec<String>,
    /// Names of the access keys that would be revoked.
    pub access_keys: Vec<String>,
    /// Number of SCIM tokens that would be revoked.
    pub scim_tokens: u32,
    /// Number of setup links that would be revoked.
    pub setup_links: u32,
    /// Email addresses of the invitations that would be revoked.
    pub invitations: Vec<String>,
    /// The members whose roles would change at once.
    pub role_changes: Vec<RoleChange>,
    /// The members who would lose rights at their next single sign-on, unless their groups give these rights.
    pub at_next_login: Vec<Profile>,
    /// True if the change affects more than these lists show.
    pub has_more: bool,
}

/// The roles of a member before and after a change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleChange {
    /// The account, as the organization may see it.
    pub profile: Profile,
    /// Each role with its display name, the main one first.
    pub before: Vec<(RoleId, String)>,
    pub after: Vec<(RoleId, String)>,
    /// True if the member loses a permission, or the role `owner`.
    pub loses_rights: bool,
}

/// The request for which a change is previewed.
#[derive(Debug, Clone)]
pub struct Preview {
    pub authorization: Authorization,
    pub now: Timestamp,
    /// IP address of the client.
    pub address: Option<IpAddr>,
    /// See [`Proposal`](crate::frame::command::Proposal).
    pub default_self_service: Features,
}

impl Preview {
    /// Runs a change and its background jobs on a draft. Returns the rejection of a change that would fail.
    pub fn run(
        &self,
        view: &View<'_>,
        change: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<(), ApplyError>,
    ) -> Result<Consequences, ApplyError> {
        let mut draft = Transaction::new(view.records);
        let mut events = Vec::new();
        let mut jobs = VecDeque::new();

        let mut context = ApplyContext::new(&mut draft, view.tenant, self.now, &self.authorization);
        context.address = self.address;
        context.default_self_service = self.default_self_service;
        self.authorization.verify(&context)?;
        change(&mut context)?;
        finish_entry(&mut context, &mut events, &mut jobs)?;

        let system = Authorization::from(Principal::System);
        for _ in 0..MAX_STEPS {
            let Some(job) = jobs.pop_front() else { break };
            let mut context = ApplyContext::new(&mut draft, view.tenant, self.now, &system);
            RunJobs(vec![job]).apply(&mut context)?;
            finish_entry(&mut context, &mut events, &mut jobs)?;
        }

        let after = View::new(&draft, view.tenant);
        let mut found = Consequences { has_more: !jobs.is_empty(), ..Consequences::default() };
        for event in &events {
            found.add(view, &after, event)?;
        }
        let remapped = events.iter().find(|event| event.event_type == role_mapping::CHANGED);
        if let Some(organization) = remapped.and_then(|event| event.organization) {
            found.add_members_at_risk(&after, organization)?;
        }
        Ok(found)
    }
}

/// Accepts the changes of one entry into the draft, and collects its events and the jobs that it has left.
fn finish_entry(
    context: &mut ApplyContext<'_, '_>,
    events: &mut Vec<PendingEvent>,
    jobs: &mut VecDeque<QueuedJob>,
) -> Result<(), StorageError> {
    context.update_users()?;
    events.extend(context.take_events().into_iter().map(|(_, event)| event));
    for (key, value) in context.transaction.writes() {
        if let Some(value) = value
            && record::type_of(key).is_some_and(|(_, kind)| kind == QueuedJob::KIND)
        {
            let job: QueuedJob = record::decode(value)?;
            // These two take long, and only remove the records of what has already ended.
            if !job.id.is::<Erasure>() && !job.id.is::<Removal>() {
                jobs.push_back(job);
            }
        }
    }
    context.accept();
    context.transaction.reset_read_bytes();
    Ok(())
}

impl Consequences {
    /// Adds the thing that an event reports as ended or changed, if there is one.
    fn add(
        &mut self,
        before: &View<'_>,
        after: &View<'_>,
        event: &PendingEvent,
    ) -> Result<(), StorageError> {
        before.describe_end(event, self)?;
        let Some(organization) = event.organization else { return Ok(()) };
        if event.event_type == organizations::DELETED {
            let deleted = before.get::<Organization>(organization)?;
            self.organizations.extend(deleted.map(|deleted| deleted.name));
        } else if event.event_type == organizations::INVITE_REVOKED
            && let Some(id) = event.text("inviteId").and_then(|id| id.parse().ok())
        {
            let revoked = before.get::<Invitation>((organization, id))?;
            self.invitations.extend(revoked.map(|revoked| revoked.email));
        } else if event.event_type == organizations::ROLE_CHANGED
            && let Some(user) = event.user
            && self.role_changes.iter().all(|known| known.profile.id != user)
        {
            if self.role_changes.len() == MAX_MEMBERS {
                self.has_more = true;
            } else {
                self.role_changes.extend(RoleChange::of(before, after, organization, user)?);
            }
        }
        Ok(())
    }

    fn add_members_at_risk(
        &mut self,
        after: &View<'_>,
        organization: OrganizationId,
    ) -> Result<(), StorageError> {
        let rules = RoleRules::of(after, organization)?;
        if rules.has_entries() {
            let at_risk = rules.members_at_risk(after, MAX_MEMBERS)?;
            for member in &at_risk.members {
                self.at_next_login.extend(after.account_of(member)?.map(|user| user.profile));
            }
            self.has_more |= at_risk.has_more;
        }
        Ok(())
    }
}

impl RoleChange {
    fn of(
        before: &View<'_>,
        after: &View<'_>,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<Option<Self>, StorageError> {
        let key = (organization, user);
        let Some((old, new)) = before.get::<Member>(key)?.zip(after.get::<Member>(key)?) else {
            return Ok(None);
        };
        let Some(account) = before.account_of(&old)? else { return Ok(None) };
        let held = before.grants(&old)?.expand(&before.known_permissions()?);
        let kept = after.grants(&new)?;
        Ok(Some(Self {
            profile: account.profile,
            before: named_roles(before, &old)?,
            after: named_roles(after, &new)?,
            loses_rights: (old.is_owner() && !new.is_owner())
                || held.iter().any(|permission| !kept.include(permission)),
        }))
    }
}

fn named_roles(view: &View<'_>, member: &Member) -> Result<Vec<(RoleId, String)>, StorageError> {
    let mut named = Vec::new();
    for role in member.roles() {
        named.extend(view.role_name(member.organization, role)?.map(|name| (role, name)));
    }
    Ok(named)
}
