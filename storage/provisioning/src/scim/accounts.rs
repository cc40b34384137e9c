//! Effect of a directory on the accounts of managed members.

use janua_base::ids::UserId;
use janua_state::features::accounts::UpdateAccount;
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::identity::email_verification;
use janua_state::identity::groups::{IndexedAttribute, Scope};
use janua_state::identity::impact::Impact;
use janua_state::identity::organizations::domain_access::{Addition, DomainAccess};
use janua_state::identity::users::{AccountSource, Changes, EmailOwner, NewUser, Profile, User};

use super::{UserData, authority};

/// Maximum size of a directory's id that an account keeps, in bytes.
const MAX_DIRECTORY_ID: usize = 255;

/// Rejects an address that the directory may not give to an account.
pub(super) fn require_address(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    email: &str,
) -> Result<(), ApplyError> {
    if !authority::reaches_account(context, scope, Some(email))? {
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
    // Okta sends a password with each new user.
    let password = if authority::has_lost_key(context)? { None } else { data.password.clone() };
    if password.is_some() {
        context.require(Impact::SetCredentials)?;
    }
    let user = NewUser {
        email_verified: authority::owns_domain(context, scope, Some(email))?,
        first_name: data.first_name.clone(),
        last_name: data.last_name.clone(),
        password,
        ..NewUser::with_email(id, email.into())
    };
    let mut user = user.create(context, AccountSource::Server("scim"))?;
    // The first login of the person then removes a password that somebody below an owner has chosen.
    user.owner_verified &= user.password.is_none() || authority::acts_as_owner(context, scope)?;
    user.save(context)?;
    if user.password.is_some() {
        DomainAccess::record(context, id, Addition::LoginMethod)?;
    }
    Ok(user.profile)
}

/// Prepares an existing account for its membership. Its name and its password stay.
pub(super) fn adopt(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    mut account: User,
) -> Result<Profile, ApplyError> {
    if scope == Scope::Tenant {
        return Err(Rejection::EmailAlreadyExists.into());
    }
    let may_be_stranger = account.is_self_registered || account.has_unproven_name;
    if may_be_stranger || authority::owns_domain(context, scope, account.profile.email())? {
        remove_stranger(context, &mut account)?;
    }
    Ok(account.profile)
}

/// Removes the access of a person who has registered the address of a member and never verified it.
///
/// Invariant: no stranger becomes a member, or the verified owner of an address, through a
/// directory.
pub(super) fn remove_stranger(
    context: &mut ApplyContext<'_, '_>,
    account: &mut User,
) -> Result<(), ApplyError> {
    if !account.owner_verified {
        email_verification::remove_access(context, account)?;
        account.save(context)?;
    }
    Ok(())
}

/// Changes name, address and password of an account. Returns true if the password is new.
///
/// Invariant: only an owner changes address or password. Either one gives access to the account, and to its other
/// organizations.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    account: &User,
    data: &UserData,
) -> Result<bool, ApplyError> {
    let profile = &account.profile;
    let (mut email, mut password) = (None, None);
    if authority::acts_as_owner(context, scope)? {
        email = data.email.clone().filter(|email| !profile.has_email(email));
        password.clone_from(&data.password);
    }
    if (email.is_some() || password.is_some())
        && data.drops(authority::require_credentials_scope(context))?
    {
        (email, password) = (None, None);
    }
    if password.is_some() && data.drops(account.require_local().map_err(Into::into))? {
        password = None;
    }
    if let Some(new) = &email
        && data.drops(require_new_address(context, scope, account, new))?
    {
        email = None;
    }
    // After the check of the scope, whose result must not reveal the present password.
    password.take_if(|phc| account.password.as_ref().is_some_and(|present| present.phc == *phc));
    let has_other_name =
        data.first_name != profile.first_name || data.last_name != profile.last_name;
    if !has_other_name && email.is_none() && password.is_none() {
        return Ok(false);
    }
    let is_verified = match &email {
        Some(email) => authority::owns_domain(context, scope, Some(email))?,
        None => false,
    };
    if is_verified && let Some(mut account) = context.get::<User>(profile.id)? {
        remove_stranger(context, &mut account)?;
    }
    let has_password = password.is_some();
    let update_account = UpdateAccount {
        user: profile.id,
        changes: Changes {
            first_name: Some(data.first_name.clone()),
            last_name: Some(data.last_name.clone()),
            ..Changes::default()
        },
        email: email.map(Some),
        username: None,
        email_verified: is_verified.then_some(true),
        phone_verified: None,
        external_id: None,
        app_metadata: None,
        password,
        password_migration: None,
    };
    update_account.apply(context)?;
    Ok(has_password)
}

/// Keeps the `externalId` of a directory in an account that it reaches. Returns true if that is a change.
///
/// The directory of the tenant comes first, then the one with the verified domain, then the earliest one.
pub(super) fn keep_directory_id(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    data: &UserData,
) -> Result<bool, ApplyError> {
    let Some(mut account) = context.get::<User>(user)? else { return Ok(false) };
    let id = data.indexed.first(IndexedAttribute::UserExternalId);
    let id = id.filter(|id| id.len() <= MAX_DIRECTORY_ID).map(|id| (scope, id.to_owned()));
    let has_priority = match account
        .directory_id
        .as_ref()
        .map(|(owner, _)| *owner)
        .filter(|owner| *owner != scope)
    {
        None => true,
        Some(Scope::Tenant) => false,
        Some(_) => {
            id.is_some()
                && (scope == Scope::Tenant
                    || authority::owns_domain(context, scope, account.profile.email())?)
        }
    };
    let is_change = has_priority && id != account.directory_id;
    if is_change {
        context.require(Impact::DelegateAuthority)?;
        account.set_directory_id(context, id)?;
        account.save(context)?;
    }
    Ok(is_change)
}

fn require_new_address(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    account: &User,
    email: &str,
) -> Result<(), ApplyError> {
    require_address(context, scope, email)?;
    DomainAccess::require_movable(context, &account.profile, email)?;
    // The address would be verified, and the user of an LDAP entry cannot be removed from the account.
    if !account.owner_verified && authority::owns_domain(context, scope, Some(email))? {
        account.require_local()?;
    }
    if !authority::may_release_address(context, account) {
        return Err(Rejection::AccountSuspended.into());
    }
    if context.contains::<EmailOwner>(email)? {
        return Err(Rejection::EmailAlreadyExists.into());
    }
    Ok(())
}
