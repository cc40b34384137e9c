//! Invitation, change and removal of administrators.

use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::administrator::AdministratorId;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::outbox::OutgoingMessage;
use janua_state::identity::organizations::InvitationLimits;
use janua_state::identity::users;
use janua_state::identity::users::{AccountSource, Changes, NewUser, User};
use serde::{Deserialize, Serialize};

use super::{
    Account, Administrator, CREATED, DELETED, LINK_CREATED, Manager, NewLink, RequestedGrant,
    RoleLoss, UPDATED,
};

/// Creates an administrator and mails a link. An address that has an account only receives the grants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Invite {
    pub id: AdministratorId,
    /// Normalized address.
    pub email: String,
    pub name: String,
    pub grants: Vec<RequestedGrant>,
    pub link: NewLink,
    /// The mail with the link.
    pub mail: OutgoingMessage,
    /// Limits of the mails of one inviter. Operators are exempt.
    pub limit: InvitationLimits,
}

/// Reply to an invitation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitedAccount {
    pub account: Account,
    /// Expiry of the link, if there is one and the principal may receive it.
    pub link_expires: Option<Timestamp>,
}

impl Reply for InvitedAccount {
    fn user(&self) -> Option<UserId> {
        self.account.user()
    }
}

/// Replaces the link of an open invitation, and mails the new one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResendInvitation {
    pub id: AdministratorId,
    pub link: NewLink,
    /// The mail with the link.
    pub mail: OutgoingMessage,
    /// Limits of the mails of one inviter. Operators are exempt.
    pub limit: InvitationLimits,
}

/// Changes an administrator. `None` leaves a value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub id: AdministratorId,
    pub name: Option<String>,
    /// Replaces the grants that the principal manages. If an `admin` removes the last one, the account ends.
    pub grants: Option<Vec<RequestedGrant>>,
}

/// Removes the grants that the principal manages, and the account if no other remains.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    pub id: AdministratorId,
}

impl Command for Invite {
    const NAME: &'static str = "administrators.invite";
    type Reply = InvitedAccount;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<InvitedAccount, ApplyError> {
        let view = context.view();
        let manager = Manager::of(&view, context.principal)?;
        if let Some(user) = view.user_by_email(&self.email)? {
            let before =
                Administrator::read(&view, user.profile.id.into())?.ok_or(Rejection::NotFound)?;
            let mut after = before.clone();
            manager.grant(&view, &mut after, self.grants)?;
            after.replace(context, &before)?;
            let account = manager.account(&context.view(), after.id)?;
            return Ok(InvitedAccount { account, link_expires: None });
        }
        let mut administrator = Administrator::new(self.id);
        manager.grant(&view, &mut administrator, self.grants)?;
        administrator.record_author(context.principal, &[]);
        count_mail(context, &manager, &self.limit, &self.email)?;
        administrator.create(context, &self.email, self.name)?.save(context)?;
        let expires = self.link.issue(context, &manager, &mut administrator)?;
        self.mail.send(context, &self.email)?;
        let account = manager.account(&context.view(), self.id)?;
        Ok(InvitedAccount { account, link_expires: manager.is_operator().then_some(expires) })
    }
}

impl Command for ResendInvitation {
    const NAME: &'static str = "administrators.resend_invitation";
    const SINCE: u16 = 4;
    type Reply = InvitedAccount;

    /// Invariant: the sender manages every grant, and becomes its author. Otherwise a new link could revive the grants of
    /// an inviter who has lost the authority for them.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<InvitedAccount, ApplyError> {
        let manager = Manager::of(&context.view(), context.principal)?;
        let mut administrator = manager.find(&context.view(), self.id)?;
        if administrator.is_active {
            return Err(Rejection::InvitationAccepted.into());
        }
        if !administrator.grants.iter().all(|grant| manager.manages(grant)) {
            return Err(Rejection::InsufficientPermissions.into());
        }
        let account = manager.account(&context.view(), self.id)?;
        count_mail(context, &manager, &self.limit, &account.email)?;
        administrator.authors.clear();
        administrator.record_author(context.principal, &[]);
        context.record(administrator.event(LINK_CREATED));
        let expires = self.link.issue(context, &manager, &mut administrator)?;
        self.mail.send(context, &account.email)?;
        Ok(InvitedAccount { account, link_expires: manager.is_operator().then_some(expires) })
    }
}

/// Counts an invitation in the limits of its sender.
fn count_mail(
    context: &mut ApplyContext<'_, '_>,
    manager: &Manager,
    limit: &InvitationLimits,
    email: &str,
) -> Result<(), ApplyError> {
    if let Manager::OfTenants(inviter) = manager {
        limit.total.take(context, &inviter.id.to_string())?;
        limit.per_recipient.take(context, &format!("{} {email}", inviter.id))?;
    }
    Ok(())
}

impl Command for Update {
    const NAME: &'static str = "administrators.update";
    type Reply = Account;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Account, ApplyError> {
        let manager = Manager::of(&context.view(), context.principal)?;
        let before = manager.find(&context.view(), self.id)?;
        let mut user = before.user(context)?;
        if let Some(name) = self.name.filter(|name| user.profile.first_name.as_ref() != Some(name))
        {
            if !before.grants.iter().all(|grant| manager.manages(grant)) {
                return Err(Rejection::InsufficientPermissions.into());
            }
            rename(context, &mut user, name)?;
            user.save(context)?;
            context.record(before.event_with_grants(UPDATED).with("fields", "name"));
        }
        if let Some(grants) = self.grants {
            let mut after = before.without_grants_of(&manager);
            manager.grant(&context.view(), &mut after, grants)?;
            if after.grants.is_empty() && !manager.is_operator() {
                let account = manager.account(&context.view(), self.id)?;
                after.delete(context, &before)?;
                return Ok(Account { grants: Vec::new(), ..account });
            }
            after.replace(context, &before)?;
        }
        manager.account(&context.view(), self.id)
    }
}

impl Command for Remove {
    const NAME: &'static str = "administrators.remove";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let manager = Manager::of(&context.view(), context.principal)?;
        let before = manager.find(&context.view(), self.id)?;
        let mut after = before.without_grants_of(&manager);
        if after.grants.is_empty() {
            after.delete(context, &before)
        } else {
            after.replace(context, &before)
        }
    }
}

impl Administrator {
    pub(super) fn new(id: AdministratorId) -> Self {
        Self { id, grants: Vec::new(), is_active: false, link: None, authors: Vec::new() }
    }

    /// Creates the user of a new administrator. The caller saves both.
    pub(super) fn create(
        &self,
        context: &mut ApplyContext<'_, '_>,
        email: &str,
        name: String,
    ) -> Result<User, ApplyError> {
        context.record(self.event_with_grants(CREATED).with_personal("email", email));
        let new = NewUser::with_email(self.id.user(), email.into());
        NewUser { profile: Changes::of_names(Some(name), None), email_verified: true, ..new }
            .create(context, AccountSource::Server("console"))
    }

    pub(super) fn user(&self, context: &ApplyContext<'_, '_>) -> Result<User, ApplyError> {
        Ok(context.get::<User>(self.id.user())?.ok_or(Rejection::NotFound)?)
    }

    fn without_grants_of(&self, manager: &Manager) -> Self {
        let mut rest = self.clone();
        rest.grants.retain(|grant| !manager.manages(grant));
        rest
    }

    /// Deletes an account that has no grants.
    fn delete(&self, context: &mut ApplyContext<'_, '_>, before: &Self) -> Result<(), ApplyError> {
        self.update_operators(context)?;
        context.delete::<Administrator>(self.id);
        context.record(self.event(DELETED));
        RoleLoss::start(context, before, self)?;
        let user = self.user(context)?;
        users::delete(context, user)
    }

    /// Saves changed grants.
    fn replace(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        before: &Self,
    ) -> Result<(), ApplyError> {
        if self.grants != before.grants {
            self.record_author(context.principal, &before.grants);
            self.save(context)?;
            context.record(self.event_with_grants(UPDATED).with("fields", "grants"));
            RoleLoss::start(context, before, self)?;
        }
        Ok(())
    }
}

/// Sets the name of an administrator. The caller saves the user.
pub(super) fn rename(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    name: String,
) -> Result<(), ApplyError> {
    let before = user.profile.clone();
    user.profile.first_name = Some(name);
    Ok(users::search::update(context, &before, &user.profile)?)
}
