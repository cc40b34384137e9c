//! The rules of data version 3. A failed line suspends the account only if its credentials, groups or `appMetadata`
//! differ. Changed credentials reset only an account with a known device, and the outcome does not name the losses.

use super::super::rejection_of;
use super::reset::end_access;
use super::{ImportLoss, ImportOptions, ImportedUser, id_of, memberships};
use crate::features::accounts::UpdateAccount;
use crate::frame::command::{ApplyError, Command};
use crate::frame::context::ApplyContext;
use crate::identity::proofs;
use crate::identity::users::User;

impl ImportedUser {
    /// Resets an account that has a known device, and gives it the credentials of the line.
    pub(super) fn reset_v3(
        &self,
        context: &mut ApplyContext<'_, '_>,
        mut user: User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        if user.devices.is_empty() {
            proofs::revoke_tokens(context, &user)?;
        } else {
            end_access(context, &mut user)?;
        }
        self.set_credentials_after_reset(context, user, losses)
    }

    /// Takes access away from an account whose line has failed.
    pub(super) fn restrict_v3(
        &self,
        context: &mut ApplyContext<'_, '_>,
        options: ImportOptions,
        user: &User,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        if let Some(list) = &self.memberships {
            memberships::set_existing(context, list, &user.profile, losses)?;
        }
        // The flag of another address says nothing about the present one, unless it shows a new proof.
        let email_verified = self.email_verified.filter(|is_verified| *is_verified);
        let mut line = Self { email: None, has_no_email: false, email_verified, ..self.clone() };
        let savepoint = context.savepoint();
        let rejection = rejection_of(line.try_access(context, user))?;
        if rejection.is_some() || context.has_changed_since(&savepoint)? {
            line.protections.is_blocked = true;
            losses.push(ImportLoss::Unapplied);
        }
        context.roll_back(savepoint);
        line.protect(context, options, id_of(user), losses).map(drop)
    }

    /// Applies the credentials, the groups and `appMetadata`. The caller only learns whether they differ.
    fn try_access(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: &User,
    ) -> Result<(), ApplyError> {
        let id = id_of(user);
        self.set_credentials(context, user, &mut Vec::new())?;
        if let Some(list) = &self.groups {
            memberships::set_groups(context, list, id, &mut Vec::new())?;
        }
        let update =
            UpdateAccount { app_metadata: self.app_metadata.clone(), ..UpdateAccount::of(id) };
        update.apply(context).map(drop)
    }
}
