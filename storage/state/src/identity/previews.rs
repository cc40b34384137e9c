//! The result of a preview: the things that would end with a change, as its events report them.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;

use crate::frame::event::PendingEvent;
use crate::frame::view::View;
use crate::identity::organizations::{self, Invitation, Member, Organization};
use crate::identity::role_mapping::{self, RoleRules};
use crate::identity::roles::RoleId;
use crate::identity::users::{Profile, User};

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
    /// True if the pending change of an account's email address would end. A change in an organization never reports it.
    pub ends_email_change: bool,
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

impl Consequences {
    /// Compares the records before and after a change, for the things that its events name.
    pub(crate) fn of(
        before: &View<'_>,
        after: &View<'_>,
        events: &[PendingEvent],
    ) -> Result<Self, StorageError> {
        let mut found = Self::default();
        for event in events {
            found.add(before, after, event)?;
        }
        let remapped = events.iter().find(|event| event.event_type == role_mapping::CHANGED);
        if let Some(organization) = remapped.and_then(|event| event.organization) {
            found.add_members_at_risk(after, organization)?;
        }
        Ok(found)
    }

    /// Notes the end of a user's pending change of the email address.
    pub(crate) fn add_email_change(
        &mut self,
        before: &View<'_>,
        after: &View<'_>,
        user: UserId,
        now: Timestamp,
    ) -> Result<(), StorageError> {
        if let Some((old, new)) = before.get::<User>(user)?.zip(after.get::<User>(user)?) {
            let was_pending = old.profile.pending_email.is_some_and(|one| one.expires > now);
            self.ends_email_change |= was_pending && new.profile.pending_email.is_none();
        }
        Ok(())
    }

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
