//! Change of a user's address. The reader of the new address confirms it in the session that has asked for it, or
//! with the password. The reader of a verified old one can undo it.

use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::Requester;
use super::{VERIFIED, Verification};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::limits::ActionLimit;
use crate::frame::one_time_token::TokenPayload;
use crate::frame::outbox::{OutgoingMessage, TokenMail, Urgency};
use crate::frame::subject_index::Subject;
use crate::frame::{outbox, subject_index};
use crate::identity::groups::{GroupSource, Scope};
use crate::identity::organizations::{Member, search};
use crate::identity::reset::{self, ResetCause};
use crate::identity::users::{AccountField, EmailOwner, PendingEmail, Profile, User};
use crate::identity::{decisions, organizations, users};

/// Payload of the token that restores an earlier address of a user.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EarlierEmail {
    pub user: UserId,
    /// The normalized address, to which the token was sent.
    pub email: String,
}

impl TokenPayload for EarlierEmail {
    const NAME: &'static str = "email_verification.earlier_email";

    fn subject(&self) -> Option<Subject<'_>> {
        Some(Subject::User(self.user))
    }
}

/// Requests another address for the current user. The reply does not depend on whether the address
/// has an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestChange {
    /// Normalized new address.
    pub email: String,
    /// Asks the reader of the new address to confirm it.
    pub mail: TokenMail,
    /// Notifies the owner of an existing account with this address.
    pub notice: OutgoingMessage,
    /// Limit of these mails for one address.
    pub limit: ActionLimit,
}

impl Command for RequestChange {
    const NAME: &'static str = "email_verification.request_change";
    type Reply = Profile;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Profile, ApplyError> {
        let mut user = context.user()?;
        if user.profile.has_email(&self.email) {
            return Ok(user.profile);
        }
        context.view().login_policy()?.account.require_editable(AccountField::Email)?;
        context.view().require_no_directory(&user)?;
        require_no_waiting_directory(context, &user)?;
        require_not_locked_out(context, &user)?;
        context.view().require_domain_of(&self.email)?;
        context.require_recent_factor()?;
        self.limit.take(context, &self.email)?;
        decisions::admit_address(context, &user, &self.email)?;
        outbox::require_space(context)?;
        let expires = context.now.after_ms(self.mail.mail.ttl_ms);
        if context.contains::<EmailOwner>(&self.email)? {
            self.notice.send(context, &self.email)?;
        } else {
            let (id, session) = context.user_session()?;
            let email = self.email.clone();
            let requester = Requester::Session(session);
            let payload = Verification { user: id, email, requester };
            self.mail.send(context, &self.email, &payload)?;
        }
        user.profile.pending_email = Some(PendingEmail { address: self.email, expires });
        let updated = PendingEvent::new(users::UPDATED, user.profile.id);
        context.record(updated.with("fields", "pendingEmail"));
        user.save(context)?;
        Ok(user.profile)
    }
}

/// Replaces the address of a user by the one that its reader has confirmed. `undo` is sent to the old
/// address only if that is verified: a mistyped one belongs to a stranger. The caller saves the user.
pub(super) fn complete(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    email: String,
    undo: Option<TokenMail>,
) -> Result<(), ApplyError> {
    context.view().login_policy()?.account.require_editable(AccountField::Email)?;
    context.view().require_domain_of(&email)?;
    require_not_locked_out(context, user)?;
    let id = user.profile.id;
    let old = user.profile.email.clone().filter(|_| user.profile.email_verified);
    replace(context, user, email)?;
    let Some(old) = old else { return Ok(()) };
    let undo = undo.ok_or(Rejection::Stale)?;
    let payload = EarlierEmail { user: id, email: old };
    // Under the old address, the mail would end with any account that registers it.
    undo.send_to(context, Subject::UserChallenge(id), &payload, Urgency::Urgent)
}

/// Rejects a user whose address needs the single sign-on of an organization to which they do not belong.
///
/// Invariant: a removed employee cannot move her account to a private address, where her old password and refresh tokens
/// would work again. Only an undo link is exempt, because a thief may have moved the account into his own domain.
fn require_not_locked_out(context: &ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    match context.view().organization_requiring_sso(user.profile.email())? {
        Some(organization)
            if !context.contains::<Member>((organization.id, user.profile.id))? =>
        {
            Err(Rejection::SsoRequired.into())
        }
        _ => Ok(()),
    }
}

/// Rejects an unverified account that the tenant's directory has matched by its address. The directory keeps the id of
/// the account, and would give it the groups of that address again.
pub(crate) fn require_no_waiting_directory(
    context: &ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    if user.has_effective_groups() {
        return Ok(());
    }
    let mut is_matched = matches!(user.directory_id, Some((Scope::Tenant, _)));
    let view = context.view();
    let defaults = view.login_policy()?.default_groups();
    for group in view.scim_groups_of(Scope::Tenant, user.profile.id)? {
        let group = group?;
        is_matched |= group.source == GroupSource::Scim && !defaults.contains(&group.id);
    }
    if is_matched { Err(Rejection::ProvisionedMember.into()) } else { Ok(()) }
}

/// Ends the links that undo changes of a user's address. A server or a directory has decided about it since.
pub(crate) fn end_undo_links(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), ApplyError> {
    subject_index::remove_tokens(context, Subject::User(user), |_, token| {
        Ok(token.is::<EarlierEmail>() && token.used.is_none())
    })
}

/// Restores an earlier address, because its reader did not request the change. The caller saves the
/// user.
///
/// Invariant: the account is reset, because a thief may have changed the address. If another account has
/// taken the old address since, it is deleted, or the thief could block the undo by registering it. An
/// account that has ever verified an address is never deleted: the link fails instead.
pub(super) fn undo(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    EarlierEmail { email, .. }: EarlierEmail,
) -> Result<(), ApplyError> {
    if let Some(EmailOwner(other)) = context.get::<EmailOwner>(&email)?
        && other != user.profile.id
        && let Some(other) = context.get::<User>(other)?
    {
        if !other.may_belong_to_stranger() || context.view().directory_of(&other.profile)?.is_some()
        {
            return Err(Rejection::InvalidToken.into());
        }
        users::delete(context, other)?;
    }
    // First, so that the organizations of a stranger do not learn the address.
    organizations::mark_earlier_memberships(context, user.profile.id, Some(&email))?;
    if !user.profile.has_email(&email) {
        replace(context, user, email)?;
    }
    super::verify(context, user);
    reset::reset(context, user, ResetCause::Undo)
}

fn replace(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    email: String,
) -> Result<(), ApplyError> {
    context.view().require_no_directory(user)?;
    let before = user.profile.clone();
    users::change_email(context, user, Some(email.clone()))?;
    user.verify_email();
    search::update(context, &before, &user.profile)?;
    let id = user.profile.id;
    context.record(PendingEvent::new(users::UPDATED, id).with("fields", "email"));
    context.record(PendingEvent::new(VERIFIED, id).with_personal("email", &email));
    Ok(())
}
