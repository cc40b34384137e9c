//! Administration of accounts by other principals.

use std::collections::BTreeSet;

use janua_base::ids::{CredentialId, SessionId, UserId};
use serde::{Deserialize, Serialize};

use crate::features::password_reset::SendWelcome;
use crate::features::{email_codes, mfa, passkeys, phones, upstream};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::organizations::suspensions;
use crate::identity::pictures::{self, Avatar};
use crate::identity::reset::{self, ResetCause};
use crate::identity::sessions::EndReason;
use crate::identity::users::{
    AccountSource, Changes, ManagedUser, NewUser, RequiredAction, Status, SuspendedBy, UPDATED,
    User, reactivate, search, suspend,
};
use crate::identity::{
    device_tokens, email_verification, organizations, passwords, proofs, sessions, users,
};

/// Creates an account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    /// The account.
    pub user: NewUser,
    pub required_actions: BTreeSet<RequiredAction>,
    pub welcome: Option<SendWelcome>,
}

impl From<NewUser> for Create {
    fn from(user: NewUser) -> Self {
        Self { user, required_actions: BTreeSet::new(), welcome: None }
    }
}

/// Changes an account.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateAccount {
    pub user: UserId,
    /// Changes that users may make themselves.
    pub changes: Changes,
    /// Another normalized address; unverified unless `email_verified` is true. `Some(None)` removes it.
    pub email: Option<Option<String>>,
    /// Another normalized username; `Some(None)` clears it.
    pub username: Option<Option<String>>,
    /// True if the address is verified.
    pub email_verified: Option<bool>,
    /// True if the phone number is verified.
    pub phone_verified: Option<bool>,
    /// Id in another system; `Some(None)` clears it.
    pub external_id: Option<Option<String>>,
    /// A JSON object in text form, which replaces the old one.
    pub app_metadata: Option<String>,
    /// PHC string of another password. It ends all sessions.
    pub password: Option<String>,
    /// True if a former server verifies the first password.
    pub password_migration: Option<bool>,
    /// Actions that replace the present ones.
    pub required_actions: Option<BTreeSet<RequiredAction>>,
}

impl UpdateAccount {
    /// Creates an update that changes nothing.
    pub fn of(user: UserId) -> Self {
        Self {
            user,
            changes: Changes::default(),
            email: None,
            username: None,
            email_verified: None,
            phone_verified: None,
            external_id: None,
            app_metadata: None,
            password: None,
            password_migration: None,
            required_actions: None,
        }
    }
}

impl std::fmt::Debug for UpdateAccount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("UpdateAccount").field("user", &self.user).finish_non_exhaustive()
    }
}

/// Applies an action of an administrator to a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Manage {
    pub user: UserId,
    pub action: Action,
}

/// An action of an administrator that ends sessions or login methods. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Action {
    /// Ends all sessions and prevents logins.
    Suspend,
    /// Removes the app, all passkeys and the lock of codes, and ends all sessions.
    ResetMfa,
    /// Ends all login methods and factors, all sessions and grants, and the things that the account has issued.
    Reset,
}

/// Ends every session of a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndSessions {
    pub user: UserId,
}

/// Deletes an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete {
    pub user: UserId,
}

impl Command for Create {
    const NAME: &'static str = "users.create";
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let mut user = self.user.create(context, AccountSource::Server("administrator"))?;
        user.set_required_actions(self.required_actions)?;
        user.save(context)?;
        if let Some(welcome) = self.welcome {
            welcome.apply(context)?;
        }
        Ok(ManagedUser::new(&context.view(), user, context.now)?)
    }
}

impl Command for UpdateAccount {
    const NAME: &'static str = "users.update_account";
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        let before = user.profile.clone();
        let mut fields = self.changes.merge_into(&mut user.profile);
        if fields.contains(&"phoneNumber") {
            phones::withdraw(context, self.user)?;
        }
        if let Some(email) = self.email.filter(|email| *email != user.profile.email) {
            users::change_email(context, &mut user, email)?;
            email_verification::end_undo_links(context, self.user)?;
            fields.push("email");
        }
        if let Some(name) = self.username.filter(|name| *name != user.profile.username) {
            user.set_username(context, name)?;
            fields.push("username");
        }
        if user.profile.email.is_none()
            && (user.profile.username.is_none() || self.email_verified == Some(true))
        {
            return Err(Rejection::InvalidInput.into());
        }
        pictures::release::<Avatar>(
            context,
            before.avatar.as_deref(),
            user.profile.avatar.as_deref(),
        );
        search::update(context, &before, &user.profile)?;
        let email_verified = self.email_verified.filter(|_| user.profile.email.is_some());
        set("emailVerified", &mut user.profile.email_verified, email_verified, &mut fields);
        if user.profile.email_verified {
            user.verify_email();
        }
        let has_number = user.profile.phone_number.is_some();
        let phone_verified = self.phone_verified.map(|verified| verified && has_number);
        set("phoneVerified", &mut user.profile.phone_verified, phone_verified, &mut fields);
        if let Some(id) = self.external_id.filter(|id| *id != user.external_id) {
            user.set_external_id(context, id)?;
            fields.push("externalId");
        }
        if let Some(data) = self.app_metadata.filter(|data| *data != user.app_metadata) {
            user.app_metadata = data;
            fields.push("appMetadata");
        }
        if self.password_migration == Some(true) && !user.password_migration {
            user.require_local()?;
        }
        set(
            "passwordMigration",
            &mut user.password_migration,
            self.password_migration,
            &mut fields,
        );
        if let Some(actions) = self.required_actions.filter(|new| *new != user.required_actions) {
            user.set_required_actions(actions)?;
            fields.push("requiredActions");
        }
        if !fields.is_empty() {
            let updated = PendingEvent::new(UPDATED, self.user);
            context.record(updated.with("fields", fields.join(",").as_str()));
        }
        if let Some(phc) = self.password {
            user.set_password(phc, context.now)?;
            device_tokens::end_all(context, self.user);
            passwords::unlock(context, &user)?;
            context.record(PendingEvent::new(passwords::CHANGED, self.user));
            sessions::end_all(context, &mut user, None, EndReason::PasswordChanged)?;
            proofs::revoke_tokens(context, &user)?;
        }
        user.save(context)?;
        Ok(ManagedUser::new(&context.view(), user, context.now)?)
    }
}

fn set(name: &'static str, field: &mut bool, value: Option<bool>, changed: &mut Vec<&'static str>) {
    if let Some(value) = value.filter(|value| value != field) {
        *field = value;
        changed.push(name);
    }
}

impl Command for Manage {
    const NAME: &'static str = "users.manage";
    const CLASS: Class = Class::Removal;
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        match self.action {
            Action::Suspend => suspend(context, &mut user, SuspendedBy::Server)?,
            Action::ResetMfa => mfa::reset(context, &mut user)?,
            Action::Reset => reset_account(context, &mut user)?,
        }
        user.save(context)?;
        Ok(ManagedUser::new(&context.view(), user, context.now)?)
    }
}

/// Resets an account, and informs its user. The address and the memberships stay as they are.
fn reset_account(context: &mut ApplyContext<'_, '_>, user: &mut User) -> Result<(), ApplyError> {
    let is_reported = reset_without_notice(context, user)?;
    let notice = Notice::new(NoticeKind::AccountReset, user).filter(|_| is_reported);
    Ok(notice.map_or(Ok(()), |notice| notice.send(context))?)
}

/// Resets an account for the backend. Returns true if this has caused an event. The caller saves the user.
pub(super) fn reset_without_notice(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<bool, ApplyError> {
    // No budget limits a reset, so its repetition must not use up the last space.
    let is_reported = context.has_space()
        || user.sessions > 0
        || user.has_factor(&context.view())?
        || !user.login_methods(context)?.is_empty();
    if is_reported {
        context.record(PendingEvent::new(users::RESET, user.profile.id));
    }
    reset::reset(context, user, ResetCause::Backend)?;
    // The thief of the account may read a former address.
    email_verification::end_undo_links(context, user.profile.id)?;
    unlock(context, user)?;
    Ok(is_reported)
}

/// Approves an account, or ends its suspension. For an active one, it ends those of the memberships.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reactivate {
    pub user: UserId,
}

impl Command for Reactivate {
    const NAME: &'static str = "users.reactivate";
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        match user.status {
            Status::Pending => users::approve(context, &mut user)?,
            Status::Suspended => reactivate(context, &mut user, SuspendedBy::Server)?,
            Status::Active => suspensions::lift_all(context, self.user)?,
        }
        user.save(context)?;
        Ok(ManagedUser::new(&context.view(), user, context.now)?)
    }
}

/// Removes the failed attempts of a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unlock {
    pub user: UserId,
}

impl Command for Unlock {
    const NAME: &'static str = "users.unlock";
    type Reply = ManagedUser;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ManagedUser, ApplyError> {
        let user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        unlock(context, &user)?;
        Ok(ManagedUser::new(&context.view(), user, context.now)?)
    }
}

/// Removes wrong passwords and wrong codes.
fn unlock(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), ApplyError> {
    let id = user.profile.id;
    if passwords::unlock(context, user)?
        | mfa::unlock(context, id)?
        | user.profile.email().map_or(Ok(false), |email| email_codes::unlock(context, email))?
    {
        context.record(PendingEvent::new(UPDATED, id).with("fields", "lockedUntil"));
    }
    Ok(())
}

impl Command for EndSessions {
    const NAME: &'static str = "users.end_sessions";
    const CLASS: Class = Class::Removal;
    type Reply = u32;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<u32, ApplyError> {
        let mut user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        let ended = sessions::end_all(context, &mut user, None, EndReason::Revoked)?;
        device_tokens::require_second_factor(context, self.user)?;
        proofs::revoke_tokens(context, &user)?;
        user.save(context)?;
        Ok(ended)
    }
}

impl Command for Delete {
    const NAME: &'static str = "users.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        organizations::require_other_owners(context, self.user)?;
        users::delete(context, user)
    }
}

/// A login method or session of a user. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Credential {
    Passkey(CredentialId),
    /// The account at the provider with this name.
    Identity(String),
    Session(SessionId),
}

/// Removes a credential of another person, even the last login method.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveCredential {
    pub user: UserId,
    pub credential: Credential,
}

impl Command for RemoveCredential {
    const NAME: &'static str = "users.remove_credential";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let user = context.get::<User>(self.user)?.ok_or(Rejection::NotFound)?;
        match self.credential {
            Credential::Passkey(id) => passkeys::remove(context, &user, id).map(drop),
            Credential::Identity(provider) => upstream::unlink(context, &user, &provider),
            Credential::Session(id) => sessions::revoke(context, user, id),
        }
    }
}
