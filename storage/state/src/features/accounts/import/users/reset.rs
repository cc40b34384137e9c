//! The reset of an account whose credentials an import changes, and the report of what it has ended.
//!
//! Decision: the reset does not depend on earlier logins. An undo link removes the traces of a thief's login and keeps
//! his factor, and a reset link sets a password without any login.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::{ImportLoss, ImportedUser, id_of, load};
use crate::features::accounts::administration::reset_without_notice;
use crate::features::mfa::{self, Factors};
use crate::features::passkeys;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::identity::linked_accounts::{self, Identity};
use crate::identity::sessions::{self, EndReason};
use crate::identity::users::{self, Passkey, User};
use crate::identity::{passwords, proofs};

/// The generation of the last authenticator app that an import has given to a user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedApp(u32);

impl Record for ImportedApp {
    const KIND: u16 = 360;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

impl ImportedApp {
    /// Marks the present app of a user as imported.
    pub(super) fn record(
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), StorageError> {
        if context.version()? >= 4
            && let Some(Factors { totp: Some(app), .. }) = context.get::<Factors>(id_of(user))?
        {
            context.put::<Self>(id_of(user), &Self(app.generation))?;
        }
        Ok(())
    }

    /// Removes the record of an account that ends.
    pub fn erase(context: &mut ApplyContext<'_, '_>, user: &User) -> Result<(), StorageError> {
        if context.version()? >= 4 && context.contains::<Self>(id_of(user))? {
            context.delete::<Self>(id_of(user));
        }
        Ok(())
    }
}

/// The login methods of an account, for a comparison before and after its reset.
struct LoginMethods {
    has_password: bool,
    has_app: bool,
    has_imported_app: bool,
    passkeys: Vec<Passkey>,
    identities: Vec<Identity>,
}

impl LoginMethods {
    fn of(view: &View<'_>, user: &User) -> Result<Self, StorageError> {
        let id = id_of(user);
        let Factors { totp, backup_codes, .. } = view.get::<Factors>(id)?.unwrap_or_default();
        let imported = view.get::<ImportedApp>(id)?;
        // An import of data version 3 has left no record. Its app has no backup codes, unlike one from an enrollment.
        let has_imported_app = totp.as_ref().is_some_and(|app| {
            imported == Some(ImportedApp(app.generation)) || backup_codes.is_empty()
        });
        Ok(Self {
            has_password: user.password.is_some() || user.password_migration,
            has_app: totp.is_some(),
            has_imported_app,
            passkeys: view.list::<Passkey>(id)?,
            identities: view.list::<Identity>(id)?,
        })
    }

    /// Names the kinds of methods that have ended, by the types of their events.
    fn ended_before(&self, after: &Self) -> Vec<String> {
        // An app after the reset is that of the line, so it is not one that was added in Janua.
        let keeps_app = self.has_imported_app && after.has_app;
        let keeps_passkey =
            |old: &Passkey| after.passkeys.iter().any(|new| new.credential == old.credential);
        let keeps_identity = |old: &Identity| {
            after.identities.iter().any(|new| {
                new.account.provider == old.account.provider
                    && new.account.subject == old.account.subject
            })
        };
        let kinds = [
            (passwords::REMOVED.audit_name, self.has_password && !after.has_password),
            (mfa::DISABLED.audit_name, self.has_app && !keeps_app),
            (passkeys::REMOVED.audit_name, !self.passkeys.iter().all(keeps_passkey)),
            (linked_accounts::UNLINKED.audit_name, !self.identities.iter().all(keeps_identity)),
        ];
        kinds.into_iter().filter(|(_, has_ended)| *has_ended).map(|(name, _)| name.into()).collect()
    }
}

impl ImportedUser {
    /// Resets the account, gives it the credentials of the line, and saves it. `losses` receives what has ended.
    pub(super) fn reset(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        let former = LoginMethods::of(&context.view(), before)?;
        let savepoint = context.savepoint();
        let mut user = before.clone();
        end_access(context, &mut user)?;
        // The line may bring a login method back, so the events about the user do not show whether it has ended.
        let events = context.events_since(&savepoint).map(|event| event.event_type.audit_name);
        let mut ended =
            BTreeSet::from_iter(events.filter(|name| !name.starts_with("user.")).map(String::from));
        if user.profile.phone_number != before.profile.phone_number
            && self.profile.phone_number.is_none()
        {
            ended.insert(users::UPDATED.audit_name.into());
        }

        self.set_credentials_after_reset(context, user, losses)?;
        let user = load(context, id_of(before))?;
        ended.extend(former.ended_before(&LoginMethods::of(&context.view(), &user)?));
        losses.extend((!ended.is_empty()).then_some(ImportLoss::Reset(ended)));

        let loses_app = former.has_imported_app && self.totp_seed.is_none() && !self.has_no_app;
        // Only an imported passkey has a user handle.
        let loses_passkey = self.passkeys.is_none()
            && former.passkeys.iter().any(|passkey| passkey.user_handle.is_some());
        losses.extend((loses_app || loses_passkey).then_some(ImportLoss::ImportedFactor));
        Ok(())
    }
}

/// Ends everything that the credentials of an account have led to. The caller saves the user.
pub(super) fn end_access(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    if user.ldap.is_some() {
        // The directory verifies the password, so a reset cannot end it.
        sessions::end_all(context, user, None, EndReason::Revoked)?;
        proofs::revoke_tokens(context, user)?;
        mfa::remove_imported_app(context, user)?;
        passkeys::import(context, id_of(user), Vec::new())?;
    } else {
        reset_without_notice(context, user)?;
    }
    Ok(())
}
