//! Withdrawal of the invitations and registered credentials of an author. After the reset of an account, it also
//! disables everything else that the author has set up, such as connections.
//!
//! The log entry of the cause does as much of this work as fits. A background job does the rest.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use serde::{Deserialize, Serialize};

use super::records::{AuthoredInvitation, RoleHolder};
use super::{Invitation, InvitationId, Member, Organization};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::job::Job;
use crate::frame::notice::{Item, Notice, NoticeKind};
use crate::frame::view::View;
use crate::identity::reset::{Claimant, ResetCause};
use crate::identity::roles::records::FormerPermissions;
use crate::identity::roles::{DeletedRole, RoleId};
use crate::identity::users::{Status, User};

/// The number of invitations that one step reads.
const READ_AT_ONCE: usize = 100;

/// The number of owners who receive a notice.
const MAX_NOTIFIED_OWNERS: usize = 20;

/// The things that a withdrawal ends. Each variant includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
enum Extent {
    /// The credentials for which the author lacks the permissions.
    Unauthorized,
    /// All credentials.
    Credentials,
    /// Also the things that the callback `disable_authored` disables.
    Everything,
}

/// An unfinished withdrawal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Withdrawal {
    organization: OrganizationId,
    /// The author; `None` for all authors.
    author: Option<UserId>,
    extent: Extent,
    /// The cause of a reset. Its connection or token continues.
    claimant: Option<Claimant>,
    /// The last invitation that was read.
    after: Option<(UserId, InvitationId)>,
}

impl Job for Withdrawal {
    const KIND: u8 = 10;
    type Key = (OrganizationId, [u8; 16]);

    fn key(&self) -> Self::Key {
        key(self.organization, self.author)
    }

    fn payer(&self) -> Option<OrganizationId> {
        Some(self.organization)
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        Ok(self.proceed(context, &mut Vec::new())?)
    }
}

/// Follows the change of a member. `after` is `None` if the membership has ended.
pub(super) fn after_member_change(
    context: &mut ApplyContext<'_, '_>,
    before: &Member,
    after: Option<&Member>,
) -> Result<(), StorageError> {
    let is_active = after.is_some_and(|member| !member.is_suspended);
    let extent = if is_active { Extent::Unauthorized } else { Extent::Credentials };
    start(context, before.organization, Some(before.user), extent)
}

/// Follows the change or the deletion of a custom role, which any member may have.
pub(crate) fn after_role_change(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<(), StorageError> {
    start(context, organization, None, Extent::Unauthorized)
}

/// A withdrawal in all organizations, after a change of system roles or tenant roles. Members lose the deleted ones.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct TenantWithdrawal {
    /// Key of the last organization that is done.
    after: Option<Vec<u8>>,
    /// The unfinished withdrawal in the next organization.
    current: Option<Withdrawal>,
}

impl TenantWithdrawal {
    /// Removes the former permissions of tenant roles, which no credential needs now. Returns true if none is left.
    fn finish(context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let former = context.view().first::<FormerPermissions>((), READ_AT_ONCE)?;
        let is_last_step = former.len() < READ_AT_ONCE;
        for (key, _) in former {
            context.delete_key(key);
        }
        Ok(is_last_step)
    }
}

impl Job for TenantWithdrawal {
    const KIND: u8 = 11;
    type Key = ();

    fn key(&self) {}

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        /// The reads and scans for an organization without credentials.
        const READS: usize = 8;

        while context.has_room() {
            let next = context.view().next::<Organization>((), self.after.as_deref(), 1)?.pop();
            let Some((key, organization)) = next else { return Self::finish(context) };
            for id in context.view().member_counts(organization.id)?.by_role.into_keys() {
                context.reads += 1;
                if context.view().is_deleted_tenant_role(id)? {
                    context.queue_job(&DeletedRole { organization: organization.id, id })?;
                }
            }
            let current = self.current.take().filter(|one| one.organization == organization.id);
            let mut withdrawal = current.unwrap_or(Withdrawal {
                organization: organization.id,
                author: None,
                extent: Extent::Unauthorized,
                claimant: None,
                after: None,
            });
            if !withdrawal.step(context)? {
                self.current = Some(withdrawal);
                break;
            }
            context.reads += READS;
            self.after = Some(key);
            // After this write, the bytes that were read also end the step.
            context.queue_job(self)?;
        }
        Ok(false)
    }
}

/// Follows the suspension of an account.
pub(crate) fn after_suspension(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), StorageError> {
    for organization in context.view().organization_ids(user)? {
        start(context, organization, Some(user), Extent::Credentials)?;
    }
    Ok(())
}

/// Ends everything that an account has issued or set up before its reset. A mail lists these things.
pub(super) fn after_reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    cause: ResetCause,
) -> Result<(), ApplyError> {
    let (extent, claimant) = match cause {
        ResetCause::FirstProof { claimant, .. } => (Extent::Everything, Some(claimant)),
        ResetCause::Undo | ResetCause::Backend => (Extent::Everything, None),
        // No stranger has set up the connections and webhooks, and other organizations depend on them.
        ResetCause::Deprovisioning => (Extent::Credentials, None),
    };
    let mut notice = Notice::new(NoticeKind::AttachmentsEnded, user);
    for (organization, member) in context.view().organizations_of(user.profile.id)? {
        // The only member inherits the connections of former members, who may be the same stranger.
        let has_others = context.view().member_counts(organization.id)?.total > 1;
        let author = has_others.then_some(member.user);
        let mut ended = Vec::new();
        let withdrawal =
            Withdrawal { organization: organization.id, author, extent, claimant, after: None };
        let is_finished = withdrawal.run(context, &mut ended)?;
        if let Some(notice) = &mut notice {
            notice.has_more |= !is_finished;
            notice.list(&organization, ended);
        }
    }
    notice.filter(|notice| !notice.is_empty()).map_or(Ok(()), |notice| Ok(notice.send(context)?))
}

/// Starts a withdrawal that no reset has caused.
fn start(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    author: Option<UserId>,
    extent: Extent,
) -> Result<(), StorageError> {
    let withdrawal = Withdrawal { organization, author, extent, claimant: None, after: None };
    withdrawal.run(context, &mut Vec::new()).map(drop)
}

/// No user has an id of zeros.
fn key(organization: OrganizationId, author: Option<UserId>) -> (OrganizationId, [u8; 16]) {
    (organization, author.map_or([0; 16], |author| *author.as_bytes()))
}

impl Withdrawal {
    /// True if all credentials of an author have ended, and some still exist.
    pub(super) fn is_pending_for(
        view: &View<'_>,
        organization: OrganizationId,
        author: UserId,
    ) -> Result<bool, StorageError> {
        for author in [Some(author), None] {
            let found = view.job::<Self>(key(organization, author))?;
            if found.is_some_and(|found| found.extent >= Extent::Credentials) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Takes the first step, together with an unfinished withdrawal for the same author. Returns true if it is finished.
    fn run(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        ended: &mut Vec<Item>,
    ) -> Result<bool, StorageError> {
        if let Some(unfinished) = context.view().job::<Self>(key(self.organization, self.author))?
            && unfinished.extent > self.extent
        {
            self.extent = unfinished.extent;
            // The author may have lost the role that a token needs.
            self.claimant = unfinished.claimant.filter(|it| matches!(it, Claimant::Connection(_)));
        }
        let is_done = self.proceed(context, ended)?;
        context.save_job(&self, is_done)?;
        Ok(is_done)
    }

    /// Takes one step. Returns true if the withdrawal is finished.
    fn proceed(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        ended: &mut Vec<Item>,
    ) -> Result<bool, StorageError> {
        // The removal of the organization ends everything.
        Ok(!context.contains::<Organization>(self.organization)?
            || (context.withdraw_credentials(self, ended)?
                && (self.extent < Extent::Everything || context.disable_authored(self, ended)?)
                && self.end_invitations(context, ended)?))
    }

    /// The organization in which the things of the author end.
    pub fn organization(&self) -> OrganizationId {
        self.organization
    }

    /// The author whose things end; `None` for all authors.
    pub fn author(&self) -> Option<UserId> {
        self.author
    }

    /// True for the connection or token that has caused the reset.
    pub fn spares(&self, claimant: Claimant) -> bool {
        self.claimant == Some(claimant)
    }

    /// True if a thing with this author ends. `None` is a server, whose things never end.
    pub fn concerns(&self, author: Option<UserId>) -> bool {
        author.is_some() && (self.author.is_none() || self.author == author)
    }

    /// True if a credential with this author ends. `is_backed` checks that the author could issue it again.
    pub fn ends(
        &self,
        author: Option<UserId>,
        is_backed: &dyn Fn() -> Result<bool, StorageError>,
    ) -> Result<bool, StorageError> {
        Ok(self.concerns(author) && (self.extent >= Extent::Credentials || !is_backed()?))
    }

    /// Mails a notice to the owners whom the withdrawal does not inform otherwise.
    pub fn notify(
        &self,
        context: &mut ApplyContext<'_, '_>,
        notice: (NoticeKind, &[Item]),
    ) -> Result<(), StorageError> {
        let Some(organization) = context.get::<Organization>(self.organization)? else {
            return Ok(());
        };
        // After a reset, its own mail informs the user. Without an author, the user is the only member.
        match (self.extent, self.author) {
            (Extent::Everything, None) => Ok(()),
            (Extent::Everything, informed) => {
                notify_owners(context, &organization, notice, informed)
            }
            _ => notify_owners(context, &organization, notice, None),
        }
    }

    fn end_invitations(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        ended: &mut Vec<Item>,
    ) -> Result<bool, StorageError> {
        let organization = self.organization;
        let author = self.author.as_ref().map_or(&[][..], |author| author.as_bytes());
        let after = self.after.map(|after| (organization, after));
        let entries: Vec<AuthoredInvitation> =
            context.view().list_after((organization, author), after, READ_AT_ONCE)?;
        let is_last_step = entries.len() < READ_AT_ONCE;
        for AuthoredInvitation(author, id) in entries {
            if let Some(invitation) = context.get::<Invitation>((organization, id))?
                && self.ends(invitation.invited_by, &|| context.view().is_backed(&invitation))?
            {
                if !context.has_room() {
                    return Ok(false);
                }
                invitation.withdraw(context)?;
                ended.push(Item::Invitation(invitation.email));
            }
            self.after = Some((author, id));
        }
        Ok(is_last_step)
    }
}

/// Mails a notice to the active owners.
pub fn notify_owners(
    context: &mut ApplyContext<'_, '_>,
    organization: &Organization,
    (kind, items): (NoticeKind, &[Item]),
    except: Option<UserId>,
) -> Result<(), StorageError> {
    let owners = (organization.id, RoleId::OWNER);
    for (_, RoleHolder(id)) in context.view().first::<RoleHolder>(owners, MAX_NOTIFIED_OWNERS)? {
        let member = context.get::<Member>((organization.id, id))?;
        let (Some(member), Some(owner)) = (member, context.get::<User>(id)?) else { continue };
        let is_active = !member.is_suspended && owner.status == Status::Active;
        if is_active
            && except != Some(id)
            && !context.view().is_hidden(&member)?
            && let Some(mut notice) = Notice::new(kind, &owner)
        {
            notice.list(organization, items.to_vec());
            notice.send(context)?;
        }
    }
    Ok(())
}

/// The event about a credential that has ended with the authority of its author.
pub fn event(event: PendingEvent, author: Option<UserId>) -> PendingEvent {
    match author {
        Some(author) => event.without_origin().with("authorId", author.to_string().as_str()),
        None => event,
    }
}
