//! The import of data version 1.
//!
//! Invariant: it changes an account only while the account is as an import has left it. After the first login or any
//! other change, it can only suspend the account.

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;

use super::{
    Holders, ImportOutcome, ImportResult, ImportedUser, id_of, memberships, record_update,
};
use crate::features::mfa::Factors;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::groups::{TenantGroupIds, set_member};
use crate::identity::linked_accounts::Identity;
use crate::identity::users::{
    Passkey, Profile, RequiredAction, Status, SuspendedBy, User, reactivate, suspend,
};

/// Applies a line to an existing account.
pub fn update(
    context: &mut ApplyContext<'_, '_>,
    line: ImportedUser,
    mut user: User,
    holders: &Holders,
) -> Result<ImportOutcome, ApplyError> {
    let id = id_of(&user);
    if !is_unchanged(&context.view(), &user)? {
        let mut outcome = ImportOutcome::new(ImportResult::Unchanged, Some(id));
        outcome.has_lost_totp = line.totp_seed.is_some() && !user.profile.mfa_enabled;
        outcome.has_lost_passkey = !holders.has_all_passkeys(id);
        outcome.lost_groups = memberships::differing_groups(&context.view(), &user, &line)?;
        if line.is_banned() && !user.suspended_by.contains(&SuspendedBy::Server) {
            suspend(context, &mut user, SuspendedBy::Server)?;
            // The suspension may restore the imported values, but the account has changed since.
            user.import_digest = user.import_digest.map(|_| unmatched_digest());
            user.save(context)?;
            outcome.result = ImportResult::Updated;
        }
        return Ok(outcome);
    }
    if let Some(taken) = holders.conflict(Some(id)) {
        return Ok(taken);
    }
    if memberships::lists_all_groups(&line) {
        let groups = TenantGroupIds::read(&context.view(), id)?;
        for group in groups.into_iter().filter(|group| !line.groups.contains(group)) {
            set_member(context, group, id, false)?;
        }
    }
    let user = line.update_account(context, &user)?;
    let is_of_earlier_attempt = id.random() == line.id.random();
    let outcome = complete(context, line, user, ImportResult::Updated)?;
    let result = if is_of_earlier_attempt { ImportResult::Created } else { outcome.result };
    Ok(ImportOutcome { result, ..outcome })
}

/// Imports the values beside the profile, and saves the user.
pub fn complete(
    context: &mut ApplyContext<'_, '_>,
    line: ImportedUser,
    mut user: User,
    result: ImportResult,
) -> Result<ImportOutcome, ApplyError> {
    let id = id_of(&user);
    let mut outcome = ImportOutcome::new(result, Some(id));
    let mut fields = line.add_login_methods(context, &mut user, &mut outcome)?;
    if let Some(mut actions) = line.required_actions {
        // Like the password itself, its action does not apply to an account of a directory.
        actions.retain(|action| user.ldap.is_none() || *action != RequiredAction::SetPassword);
        let before = user.required_actions.clone();
        user.set_required_actions(actions)?;
        fields.extend((user.required_actions != before).then_some("requiredActions"));
    }
    record_update(context, id, result, fields);
    user.save(context)?;
    memberships::add(context, &user.profile, line.organizations, line.groups, &mut outcome)?;
    match (line.suspended, user.status) {
        (Some(true), Status::Active | Status::Pending) => {
            suspend(context, &mut user, SuspendedBy::Server)?
        }
        (Some(false), Status::Suspended) => reactivate(context, &mut user, SuspendedBy::Server)?,
        _ => {}
    }
    let digest = Some(digest(&context.view(), &user)?);
    if std::mem::replace(&mut user.import_digest, digest) == digest {
        outcome.result = ImportResult::Unchanged;
    }
    user.save(context)?;
    Ok(outcome)
}

/// True if the account is as an import has left it.
pub fn is_unchanged(view: &View<'_>, user: &User) -> Result<bool, StorageError> {
    Ok(user.import_digest == Some(digest(view, user)?))
}

/// A digest that marks an account as imported, and matches none.
pub fn unmatched_digest() -> SecretHash {
    SecretHash::of("")
}

/// Digest of all values that an import, a login or a change of the account writes.
fn digest(view: &View<'_>, user: &User) -> Result<SecretHash, StorageError> {
    let id = &user.profile.id;
    let profile = Profile {
        pending_email: None,
        mfa_enabled: false,
        last_active: Timestamp::default(),
        ..user.profile.clone()
    };
    let identities = view.list::<Identity>(*id)?;
    let login_methods = (
        user.password.as_ref().map(|password| &password.phc),
        view.get::<Factors>(*id)?.and_then(|factors| factors.totp).map(|app| app.generation),
        identities.iter().map(|identity| identity.account.digest()).collect::<Vec<_>>(),
        view.list::<Passkey>(*id)?,
    );
    let memberships = (view.organization_ids(*id)?, TenantGroupIds::read(view, *id)?);
    let usage = (user.devices.is_empty(), &user.suspended_by, &user.required_actions, memberships);
    Ok(SecretHash::of_bytes(&codec::encode(&(profile, &user.app_metadata, login_methods, usage))?))
}
