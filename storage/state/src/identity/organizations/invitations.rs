//! Invitations to organizations. A mailed token proves that its reader owns the address.
//!
//! Invariant: one log entry uses up the invitation and creates the account, the membership and the session.
//! Otherwise a crash in between could leave the invitee with a used link and no membership.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use serde::{Deserialize, Serialize};

use super::access::{self, Authentication};
use super::records::AuthoredInvitation;
use super::{
    INVITE_ACCEPTED, INVITE_CREATED, INVITE_RESENT, INVITE_REVOKED, Invitation, InvitationId,
    InvitationLimits, Invitee, LoginGroups, Member, MemberCounts, Organization, authors,
    credential_withdrawal, event, find, invitees, seats,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::outbox::{TokenMail, Urgency};
use crate::frame::subject_index::{self, Subject};
use crate::identity::authorship::Ending;
use crate::identity::login_policy::LoginMethod;
use crate::identity::sessions::{self, Login, LoginKind, LoginOutcome, Method, NewSession};
use crate::identity::users::{AccountSource, EmailOwner, NewUser, Profile, Status};
use crate::identity::{email_verification, roles};

/// Maximum number of invitations of an organization that wait for an answer.
const MAX_WAITING: u32 = 10_000;

/// Payload of a mailed invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitationToken {
    pub organization: OrganizationId,
    pub invitation: InvitationId,
    /// The normalized address to which it was sent.
    pub email: String,
    /// That of the invitation. A login may still have open steps when the invitation ends.
    pub redirect_url: Option<String>,
}

impl TokenPayload for InvitationToken {
    const NAME: &'static str = "organizations.invitation";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::Invitee(&self.email))
    }
}

/// Invites an address to the organization of the request. It replaces an earlier invitation, and inherits nothing from it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invite {
    /// The invitation. Its times and the hash of its token follow from the mail.
    pub invitation: Invitation,
    /// The mail with the token.
    pub mail: TokenMail,
    /// Limits of these mails.
    pub limit: InvitationLimits,
}

/// Sends an invitation again, with another token and a new expiry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendInvitation {
    pub id: InvitationId,
    /// The mail with the token.
    pub mail: TokenMail,
    /// Limits of these mails.
    pub limit: InvitationLimits,
}

/// Revokes an invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RevokeInvitation {
    pub id: InvitationId,
}

/// Accepts an invitation as the current user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptInvitation {
    /// Hash of the mailed token.
    pub token: SecretHash,
}

/// Accepts an invitation as a new user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RegisterByInvitation {
    /// Hash of the mailed token.
    pub token: SecretHash,
    /// The account, with the invited address.
    pub user: NewUser,
    /// First session of the user.
    pub session: NewSession,
}

/// Reply to an accepted invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcceptedInvitation {
    pub organization: Organization,
    /// The new member.
    pub member: Member,
    /// The account.
    pub profile: Profile,
    pub status: Status,
    /// The session of a new account.
    pub session: Option<LoginOutcome>,
}

impl Reply for AcceptedInvitation {
    fn user(&self) -> Option<UserId> {
        Some(self.profile.id)
    }
}

impl Invitation {
    /// Sends the mail and writes the invitation.
    fn send(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        mail: TokenMail,
        limit: InvitationLimits,
    ) -> Result<(), ApplyError> {
        limit.take(context, self.organization, &self.email)?;
        let payload = InvitationToken {
            organization: self.organization,
            invitation: self.id,
            email: self.email.clone(),
            redirect_url: self.redirect_url.clone(),
        };
        self.token = mail.token;
        self.mail = Some(mail.mail.id);
        self.delivery_error = None;
        self.expires = context.now.after_ms(mail.mail.ttl_ms);
        let key = (self.organization, self.id);
        let subject = Subject::Invitee(&self.email);
        mail.send_to(context, subject, &payload, Urgency::Ordinary)?;
        subject_index::add::<Self>(context, subject, key, self.expires)?;
        Ok(context.put::<Self>(key, self)?)
    }

    /// Removes the invitation, which is accepted or revoked. The used token remains until its expiry.
    pub(super) fn end(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.delete::<Self>((self.organization, self.id));
        context.delete::<Invitee>(invitees::key(&self.email, self.organization));
        if let Some(author) = self.invited_by {
            context.delete::<AuthoredInvitation>((self.organization, (author, self.id)));
        }
        count(context, self.organization, -1).map(drop)
    }

    /// Removes the invitation with its token.
    pub(super) fn revoke(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.delete::<OneTimeToken>(self.token);
        context.record(self.event(INVITE_REVOKED, None));
        self.end(context)
    }

    /// Revokes the invitation, because its author has lost the authority for it.
    pub(crate) fn withdraw(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.delete::<OneTimeToken>(self.token);
        let revoked = self.event(INVITE_REVOKED, None);
        context.record(credential_withdrawal::event(revoked, self.invited_by));
        self.end(context)
    }

    /// Accepts the invitation at a login with a connection, which has reported these groups.
    pub(crate) fn accept_at_login(
        &self,
        context: &mut ApplyContext<'_, '_>,
        profile: &Profile,
        groups: LoginGroups,
    ) -> Result<(), ApplyError> {
        let (_, organization) = redeem(context, self.token)?;
        self.accept(context, &organization, profile, Some(groups)).map(drop)
    }

    /// Adds the user as a member, with the role of the invitation unless groups decide.
    fn accept(
        &self,
        context: &mut ApplyContext<'_, '_>,
        organization: &Organization,
        profile: &Profile,
        login_groups: Option<LoginGroups>,
    ) -> Result<Member, ApplyError> {
        organization.require_address(profile.email())?;
        // The role may have been deleted after the invitation.
        let role = context.view().role_or_viewer(self.organization, self.role)?;
        let mut member = Member::new(self.organization, profile.id, role, context.now);
        member.permissions = self.permissions.clone();
        member.login_groups = login_groups;
        self.end(context)?;
        member.add(context, profile)?;
        context.record(self.event(INVITE_ACCEPTED, profile.id));
        Ok(member)
    }

    fn event(&self, event_type: EventType, user: impl Into<Option<UserId>>) -> PendingEvent {
        event(event_type, user, self.organization)
            .with("inviteId", self.id.to_string().as_str())
            .with_personal("email", &self.email)
    }
}

/// Counts an invitation that was added or has ended. Returns the new number.
fn count(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    change: i32,
) -> Result<u32, StorageError> {
    let mut counts = context.get::<MemberCounts>(organization)?.unwrap_or_default();
    counts.invitations = counts.invitations.saturating_add_signed(change);
    context.put::<MemberCounts>(organization, &counts)?;
    Ok(counts.invitations)
}

fn waiting(context: &ApplyContext<'_, '_>, id: InvitationId) -> Result<Invitation, ApplyError> {
    let organization = context.organization()?.id;
    Ok(context.view().invitation(organization, id)?.ok_or(Rejection::NotFound)?)
}

impl Command for Invite {
    const NAME: &'static str = "organizations.invite";
    type Reply = Invitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Invitation, ApplyError> {
        let Self { mut invitation, mail, limit } = self;
        let organization = context.organization()?;
        organization.require_address(Some(&invitation.email))?;
        invitation.role = roles::require_role(context, organization.id, invitation.role)?;
        roles::require_known(context, &mut invitation.permissions)?;
        roles::require_grantable(
            context,
            organization.id,
            [invitation.role],
            &invitation.permissions,
        )?;
        if let Some(EmailOwner(user)) = context.get(&*invitation.email)?
            && let Some(member) = context.get::<Member>((organization.id, user))?
            // The organization does not learn the new address of a hidden member.
            && let Some(account) = context.view().account_of(&member)?
            && account.profile.has_email(&invitation.email)
        {
            return Err(Rejection::MemberAlreadyExists.into());
        }
        seats::require_free(context, organization.id)?;
        invitees::revoke(context, &invitation.email, organization.id)?;
        let entry = Invitee(organization.id, invitation.id);
        context.put::<Invitee>(invitees::key(&invitation.email, organization.id), &entry)?;
        if count(context, organization.id, 1)? > MAX_WAITING {
            return Err(Rejection::TooMany.into());
        }
        invitation.organization = organization.id;
        invitation.created = context.now;
        invitation.invited_by = authors::current(context)?;
        if let Some(author) = invitation.invited_by {
            let entry = AuthoredInvitation(author, invitation.id);
            context
                .put::<AuthoredInvitation>((organization.id, (author, invitation.id)), &entry)?;
        }
        context
            .record_author::<Invitation>((organization.id, invitation.id), Ending::Invitation)?;
        invitation.send(context, mail, limit)?;
        context.record(invitation.event(INVITE_CREATED, None));
        Ok(invitation)
    }
}

impl Command for ResendInvitation {
    const NAME: &'static str = "organizations.resend_invitation";
    type Reply = Invitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Invitation, ApplyError> {
        let mut invitation = waiting(context, self.id)?;
        let Invitation { organization, role, .. } = invitation;
        roles::require_grantable(context, organization, [role], &invitation.permissions)?;
        context.delete::<OneTimeToken>(invitation.token);
        invitation.send(context, self.mail, self.limit)?;
        context.record(invitation.event(INVITE_RESENT, None));
        Ok(context.view().shown_invitation(invitation)?.ok_or(Rejection::NotFound)?)
    }
}

impl Command for RevokeInvitation {
    const NAME: &'static str = "organizations.revoke_invitation";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        Ok(waiting(context, self.id)?.revoke(context)?)
    }
}

/// Uses up the token of an invitation that can be accepted.
fn redeem(
    context: &mut ApplyContext<'_, '_>,
    hash: SecretHash,
) -> Result<(Invitation, Organization), ApplyError> {
    let (token, payload) = OneTimeToken::find::<InvitationToken>(context, hash)?;
    let invitation = context.view().invitation(payload.organization, payload.invitation)?;
    let invitation = invitation.ok_or(Rejection::InvalidToken)?;
    let organization = find(context, payload.organization)?;
    token.consume(context, hash)?;
    Ok((invitation, organization))
}

impl Command for AcceptInvitation {
    const NAME: &'static str = "organizations.accept_invitation";
    type Reply = AcceptedInvitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AcceptedInvitation, ApplyError> {
        let mut user = context.user()?;
        let session = context.session()?;
        let (invitation, organization) = redeem(context, self.token)?;
        if !user.profile.has_email(&invitation.email) {
            return Err(Rejection::InvitedAddressDiffers.into());
        }
        // The person uses the account and reads the mail of its address.
        email_verification::verify(context, &mut user);
        user.save(context)?;
        let member = invitation.accept(context, &organization, &user.profile, None)?;
        // A session that could not refresh joins no organization. This comes last, because an owner may use a passkey.
        access::accept_login(&context.view(), Authentication::from(&session), context.now)?;
        let profile = user.profile;
        let status = user.status;
        Ok(AcceptedInvitation { organization, member, profile, status, session: None })
    }
}

impl Command for RegisterByInvitation {
    const NAME: &'static str = "organizations.register_by_invitation";
    type Reply = AcceptedInvitation;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<AcceptedInvitation, ApplyError> {
        let (invitation, organization) = redeem(context, self.token)?;
        if self.user.email.as_ref() != Some(&invitation.email) {
            return Err(Rejection::InvitedAddressDiffers.into());
        }
        if self.user.password.is_some() {
            context.view().require_method(LoginMethod::Password)?;
        }
        let new = NewUser { email_verified: true, ..self.user };
        let mut user = new.create(context, AccountSource::Invitation(invitation.invited_by))?;
        let status = user.status;
        let member = invitation.accept(context, &organization, &user.profile, None)?;
        let method = if user.password.is_some() { Method::Password } else { Method::MagicLink };
        let login =
            Login { kind: LoginKind::Invitation, ..Login::new(&user, method, &self.session) };
        let start = || sessions::start(context, &mut user, login, self.session);
        let session = (status == Status::Active).then(start).transpose()?;
        user.save(context)?;
        let profile = user.profile;
        Ok(AcceptedInvitation { organization, member, profile, status, session })
    }
}
