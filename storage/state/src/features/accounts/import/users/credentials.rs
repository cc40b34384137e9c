//! The email address and the login methods of an imported account.

use janua_base::upstream_account::Account;

use super::{ImportLoss, ImportedApp, ImportedUser, change, id_of, load, record_update};
use crate::features::accounts::UpdateAccount;
use crate::features::{mfa, passkeys};
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::identity::linked_accounts::Identity;
use crate::identity::users::User;

impl ImportedUser {
    /// Gives an existing account the email address and the login methods of the line, and saves it.
    ///
    /// Invariant: before these change, everything ends that the former ones have led to. The thief of a password that
    /// its owner has replaced at the source would otherwise keep his session, and the factor that he has added.
    pub(super) fn replace_credentials(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        let savepoint = context.savepoint();
        let mut unchanged = Vec::new();
        self.set_credentials(context, before, &mut unchanged)?;
        if !context.has_changed_since(&savepoint)? {
            losses.append(&mut unchanged);
            return Ok(());
        }
        context.roll_back(savepoint);
        if context.version()? < 4 {
            return self.reset_v3(context, before.clone(), losses);
        }
        self.reset(context, before, losses)
    }

    /// Saves an account that was reset, and gives it the credentials of the line.
    pub(super) fn set_credentials_after_reset(
        &self,
        context: &mut ApplyContext<'_, '_>,
        mut user: User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        // The next login must not report the loss of a password that the line brings back.
        user.password_removed &= self.password.is_none() && self.password_migration != Some(true);
        user.save(context)?;
        self.set_credentials(context, &user, losses)
    }

    pub(super) fn set_credentials(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        let id = id_of(before);
        let is_local = before.ldap.is_none();
        let present = before.password.as_ref().map(|password| &password.phc);
        let loses_password = present.is_some() && is_local && self.ends_password(before);
        let email = change(&self.email, self.has_no_email);
        let has_email = email.as_ref().unwrap_or(&before.profile.email).is_some();
        // An account cannot give up its address before it has a username.
        let needs_username = !has_email && before.profile.username.is_none();
        let update = UpdateAccount {
            email,
            username: needs_username.then(|| self.username.clone()),
            email_verified: self.email_verified.filter(|_| has_email),
            password: self.password.clone().filter(|hash| is_local && Some(hash) != present),
            password_migration: self.password_migration.filter(|_| {
                is_local && self.password.is_none() && (present.is_none() || loses_password)
            }),
            ..UpdateAccount::of(id)
        };
        update.apply(context)?;
        let mut user = load(context, id)?;
        let mut fields = self.set_login_methods(context, &mut user, losses)?;
        if loses_password {
            user.password = None;
            fields.push("passwordHash");
        }
        record_update(context, id, &fields);
        Ok(user.save(context)?)
    }

    /// True if the line has no hash, and shows that the account's password is not that of the source.
    fn ends_password(&self, user: &User) -> bool {
        // Whoever has proven the address at the source may have replaced the password of a stranger.
        let is_newly_verified = self.email_verified == Some(true) && !user.profile.email_verified;
        // A login has stored a password that the source may no longer accept.
        let is_copy = self.password_migration == Some(true) && !user.devices.is_empty();
        self.password.is_none()
            && (is_copy || self.has_password.is_some_and(|has| !has || is_newly_verified))
    }

    /// Applies the app, the passkeys and the identities. Returns the changed fields. The caller saves the user.
    pub(super) fn set_login_methods(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &mut User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<Vec<&'static str>, ApplyError> {
        let has_other_app = match self.totp_seed.clone() {
            Some(seed) => mfa::import_app(context, user, seed)?,
            None => {
                self.has_no_app
                    && user.profile.mfa_enabled
                    && mfa::remove_imported_app(context, user)?
            }
        };
        if has_other_app {
            ImportedApp::record(context, user)?;
        }
        let mut fields = Vec::from_iter(has_other_app.then_some("totpSecret"));
        if let Some(list) = self.passkeys.clone() {
            fields.extend(passkeys::import(context, id_of(user), list)?.then_some("passkeys"));
        }
        if let Some(list) = &self.identities {
            fields.extend(set_identities(context, user, list, losses)?.then_some("identities"));
        }
        Ok(fields)
    }
}

/// Links these accounts at providers, and unlinks all others. Returns true if this is a change.
///
/// Links to connections stay, because no source can list them.
fn set_identities(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    list: &[Account],
    losses: &mut Vec<ImportLoss>,
) -> Result<bool, ApplyError> {
    let mut has_changed = false;
    for identity in context.list::<Identity>(id_of(user))? {
        let Account { provider, subject, .. } = &identity.account;
        let is_listed = list.iter().any(|it| it.provider == *provider && it.subject == *subject);
        if !is_listed && identity.account.connection().is_none() {
            identity.unlink(context);
            has_changed = true;
        }
    }
    for account in list {
        match Identity::import(context, id_of(user), account.clone()) {
            Ok(is_new) => has_changed |= is_new,
            Err(ApplyError::Rejected(_)) => {
                losses.push(ImportLoss::Identity(account.provider.clone()));
            }
            Err(error) => return Err(error),
        }
    }
    Ok(has_changed)
}
