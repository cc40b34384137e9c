//! Effect of a directory on the accounts of managed members.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::features::accounts::UpdateAccount;
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::notice::{Notice, NoticeKind};
use janua_state::identity::groups::{IndexedAttribute, Scope, join_defaults};
use janua_state::identity::reset::{self, Claimant};
use janua_state::identity::users::{
    self, AccountSource, NewUser, Profile, Status, SuspendedBy, User,
};

use super::UserData;

/// Maximum size of a directory's id that an account keeps, in bytes.
const MAX_DIRECTORY_ID: usize = 255;

/// True if the directory changes the account with this address, and can prove the address.
pub(super) fn reaches(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    email: Option<&str>,
) -> Result<bool, StorageError> {
    scope.organization().map_or(Ok(true), |id| context.view().manages(id, email))
}

/// True if the directory may delete an account or change its address. An organization would otherwise evade a suspension
/// by the backend: it could create another account with the address.
pub(super) fn may_release_address(scope: Scope, account: &User) -> bool {
    let is_of_organization =
        |author: &SuspendedBy| matches!(author, SuspendedBy::Directory(Scope::Organization(_)));
    scope == Scope::Tenant || account.suspended_by.iter().all(is_of_organization)
}

/// Rejects an address that the organization of a directory does not accept. Only a secret key adds one outside the
/// verified domains.
pub(super) fn require_address(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    email: &str,
    allows_guest: bool,
) -> Result<(), ApplyError> {
    if !allows_guest && !reaches(context, scope, Some(email))? {
        return Err(Rejection::UnverifiedDomain.into());
    }
    if scope != Scope::Tenant {
        context.organization()?.require_address(Some(email))?;
    }
    Ok(())
}

/// Creates the account of a new user.
pub(super) fn create(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    id: UserId,
    email: &str,
    data: &UserData,
) -> Result<Profile, ApplyError> {
    let user = NewUser {
        email_verified: reaches(context, scope, Some(email))?,
        profile: data.profile.clone(),
        password: data.password.clone(),
        ..NewUser::with_email(id, email.into())
    };
    let user = user.create(context, AccountSource::Server("scim"))?;
    if scope == Scope::Tenant {
        join_defaults(context, id)?;
    }
    user.save(context)?;
    Ok(user.profile)
}

/// Resets an unverified account that the directory reaches, as the first login by its mailbox would.
///
/// Invariant: the reset comes before the directory adopts the account. A stranger may have registered the
/// employee's email address, and would otherwise become a verified member who still knows the password.
pub(super) fn claim(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    account: &mut User,
) -> Result<(), ApplyError> {
    if !account.is_verified() && reaches(context, scope, account.profile.email())? {
        let is_in_use = account.password.is_some() || account.is_self_registered;
        reset::claim(context, account, Claimant::Directory(context.principal))?;
        account.save(context)?;
        if is_in_use && let Some(notice) = Notice::new(NoticeKind::AccountReset, account) {
            notice.send(context)?;
        }
    }
    Ok(())
}

/// Gives an existing account the values of a new resource. `joins` is true if it is no member yet.
///
/// Decision: the password of the request is set only if the adoption resets the account. Okta sends a random
/// one with each new user, even if it synchronizes no passwords. That would replace the password of an
/// existing user.
pub(super) fn adopt(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    mut account: User,
    data: &UserData,
    joins: bool,
) -> Result<Profile, ApplyError> {
    let is_claimed = joins && !account.is_verified();
    if is_claimed {
        claim(context, scope, &mut account)?;
    }
    let profile = account.profile.clone();
    let data = UserData {
        profile: data.profile.clone().without_removals(),
        password: data.password.clone().filter(|_| is_claimed),
        ..data.clone()
    };
    update(context, scope, account, &data)?;
    Ok(context.get::<User>(profile.id)?.map_or(profile, |account| account.profile))
}

/// Changes name, address and password of an account. Returns true if the password is new.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    mut account: User,
    data: &UserData,
) -> Result<bool, ApplyError> {
    let mut email = data.email.clone().filter(|email| !account.profile.has_email(email));
    if let Some(new) = &email
        && data.drops(free_new_address(context, scope, &account, new))?
    {
        email = None;
    }
    let mut password = data.password.clone();
    if password.is_some() && data.drops(account.require_local().map_err(Into::into))? {
        password = None;
    }
    password.take_if(|phc| account.password.as_ref().is_some_and(|present| present.phc == *phc));
    if email.is_some() || password.is_some() {
        claim(context, scope, &mut account)?;
    }
    let profile = &account.profile;
    if !data.profile.alters(profile) && email.is_none() && password.is_none() {
        return Ok(false);
    }
    let has_password = password.is_some();
    let update_account = UpdateAccount {
        user: profile.id,
        changes: data.profile.clone(),
        email_verified: email.is_some().then_some(true),
        email: email.map(Some),
        username: None,
        phone_verified: None,
        external_id: None,
        app_metadata: None,
        password,
        password_migration: None,
        required_actions: None,
    };
    update_account.apply(context)?;
    Ok(has_password)
}

/// Keeps the `externalId` of a directory in an account that it reaches. Returns true if that is a change.
///
/// The directory of the tenant comes before that of an organization.
pub(super) fn keep_directory_id(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    data: &UserData,
) -> Result<bool, ApplyError> {
    let Some(mut account) = context.get::<User>(user)? else { return Ok(false) };
    let id = data.indexed.first(IndexedAttribute::UserExternalId);
    let id = id.filter(|id| id.len() <= MAX_DIRECTORY_ID).map(|id| (scope, id.to_owned()));
    let has_priority = match &account.directory_id {
        Some((other, _)) if *other != scope => id.is_some() && *other != Scope::Tenant,
        _ => true,
    };
    let is_change = has_priority && id != account.directory_id;
    if is_change {
        account.set_directory_id(context, id)?;
        account.save(context)?;
    }
    Ok(is_change)
}

/// Rejects an address that the account cannot receive. An unclaimed account with that address is deleted, because a
/// stranger could otherwise block the change.
fn free_new_address(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    account: &User,
    email: &str,
) -> Result<(), ApplyError> {
    require_address(context, scope, email, false)?;
    // The address would be verified, and the user of an LDAP entry cannot be removed from the account.
    if !account.is_verified() {
        account.require_local()?;
    }
    if !may_release_address(scope, account) {
        return Err(Rejection::AccountSuspended.into());
    }
    let Some(holder) = context.view().user_by_email(email)? else { return Ok(()) };
    let is_member = !context.view().organizations_of(holder.profile.id)?.is_empty();
    if !holder.may_belong_to_stranger() || holder.status == Status::Suspended || is_member {
        return Err(Rejection::EmailAlreadyExists.into());
    }
    users::delete(context, holder)
}
