//! Users in a directory, and the effect of its changes on their accounts.

use serde::{Deserialize, Serialize};

use super::authority::{controls, outranks, owns_domain};
use super::groups::{self, UserGroup};
use super::index::{self, IndexedValues};
use super::status::{reactivate, release, suspend};
use super::{ScimGroup, Scope};
use crate::capability::email_verification;
use crate::capability::organizations::{self, Member, Organization};
use crate::capability::roles::{RoleId, SystemRole};
use crate::capability::users::{
    Changes, Delete, EmailOwner, NewUser, Profile, Status, UPDATED, UpdateAccount, User,
};
use crate::command::{ApplyError, Command, Rejection};
use crate::error::StorageError;
use crate::ids::UserId;
use crate::record::Record;
use crate::state_machine::ApplyContext;
use crate::timestamp::Timestamp;
use crate::view::View;

/// The resource of a user, as the directory has sent it. Members whom no directory has changed have none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimUser {
    /// The user.
    pub user: UserId,
    /// The attributes, also those of unknown extensions: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// The number of changes.
    pub version: u32,
    /// True if the directory has created the account.
    pub has_created_account: bool,
    /// True if the directory has suspended the account.
    pub has_suspended_account: bool,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change.
    pub modified: Timestamp,
}

impl Record for ScimUser {
    const KIND: u8 = 100;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (Scope, UserId);
}

/// The new content of a user's resource.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserData {
    /// The attributes: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// Normalized primary address; `None` leaves that of the account.
    pub email: Option<String>,
    /// Given name.
    pub first_name: Option<String>,
    /// Family name.
    pub last_name: Option<String>,
    /// PHC string of a new password.
    pub password: Option<String>,
    /// False to suspend the user, true to end the suspension.
    pub is_active: Option<bool>,
}

impl std::fmt::Debug for UserData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("UserData").finish_non_exhaustive()
    }
}

/// A user as a directory sees them.
#[derive(Debug, Clone)]
pub struct DirectoryUser {
    /// The account.
    pub account: User,
    /// The membership, in the scope of an organization.
    pub member: Option<Member>,
    /// The resource, if the directory has sent one.
    pub record: Option<ScimUser>,
}

impl DirectoryUser {
    /// True if the user may act.
    pub fn is_active(&self) -> bool {
        let is_suspended = self.member.as_ref().is_some_and(|member| member.is_suspended);
        self.account.status == Status::Active && !is_suspended
    }

    /// The number of changes of the resource.
    pub fn version(&self) -> u32 {
        self.record.as_ref().map_or(0, |record| record.version)
    }
}

impl View<'_> {
    /// A user of a scope; `None` if there is no such user in it.
    pub fn scim_user(
        &self,
        scope: Scope,
        user: UserId,
    ) -> Result<Option<DirectoryUser>, StorageError> {
        let member = match scope {
            Scope::Organization(organization) => {
                let member = self.get::<Member>((organization, user))?;
                if member.is_none() {
                    return Ok(None);
                }
                member
            }
            Scope::Tenant => None,
        };
        let Some(account) = self.get::<User>(user)? else { return Ok(None) };
        let record = self.get::<ScimUser>((scope, user))?;
        Ok(Some(DirectoryUser { account, member, record }))
    }

    /// The groups of a user, in the order of their creation.
    pub fn scim_groups_of(
        &self,
        scope: Scope,
        user: UserId,
    ) -> Result<Vec<ScimGroup>, StorageError> {
        let ids = self.list::<UserGroup>((scope, user))?;
        let groups = ids.into_iter().map(|UserGroup(id)| self.get::<ScimGroup>((scope, id)));
        groups.filter_map(Result::transpose).collect()
    }
}

/// Creates a user: an account with a membership, or the membership of an existing account. Returns the user's id.
pub(super) fn create(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    new: UserId,
    data: UserData,
) -> Result<UserId, ApplyError> {
    index::require_unique_name(context, scope, None, &data.indexed)?;
    let email = data.email.clone().ok_or(Rejection::InvalidInput)?;
    let organization = match scope {
        Scope::Organization(_) => Some(context.organization()?),
        Scope::Tenant => None,
    };
    if let Some(organization) = &organization {
        organization.require_address(&email)?;
    }
    let is_verified = owns_domain(&context.view(), scope, &email)?;
    let existing = context.get::<EmailOwner>(&email)?;
    let profile = match existing {
        Some(EmailOwner(user)) => linked_account(context, scope, user, is_verified)?,
        None => {
            let user = NewUser {
                email_verified: is_verified,
                first_name: data.first_name.clone(),
                last_name: data.last_name.clone(),
                password: data.password.clone(),
                ..NewUser::with_email(new, email)
            };
            let user = user.create(context, "scim")?;
            user.save(context)?;
            user.profile
        }
    };
    if let Some(Organization { id, .. }) = organization {
        let role = RoleId::System(SystemRole::Member);
        Member::new(id, profile.id, role, context.now).add(context, &profile)?;
    }
    let mut record = ScimUser {
        user: profile.id,
        attributes: data.attributes,
        indexed: IndexedValues::default(),
        version: 1,
        has_created_account: existing.is_none(),
        has_suspended_account: false,
        created: context.now,
        modified: context.now,
    };
    record.save(context, scope, data.indexed)?;
    if data.is_active == Some(false) {
        suspend(context, scope, &mut record, true)?;
    }
    Ok(profile.id)
}

/// The existing account with the address of a new user. Only the owner of the domain may add it to an organization.
fn linked_account(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    is_verified: bool,
) -> Result<Profile, ApplyError> {
    let Scope::Organization(organization) = scope else {
        return Err(Rejection::EmailAlreadyExists.into());
    };
    if context.contains::<Member>((organization, user))? {
        return Err(Rejection::MemberAlreadyExists.into());
    }
    let account = context.get::<User>(user)?.filter(|_| is_verified);
    let mut account = account.ok_or(Rejection::EmailAlreadyExists)?;
    remove_stranger(context, &mut account)?;
    Ok(account.profile)
}

/// Removes the access of a person who has registered the address of a member and never proved it.
///
/// Invariant: no stranger becomes a member, or the proven owner of an address, through a directory.
fn remove_stranger(
    context: &mut ApplyContext<'_, '_>,
    account: &mut User,
) -> Result<(), ApplyError> {
    if !account.owner_proven {
        email_verification::remove_access(context, account)?;
        account.save(context)?;
    }
    Ok(())
}

/// Replaces the resource of a user that has the version `expected`.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
    mut data: UserData,
) -> Result<(), ApplyError> {
    let present = find(context, scope, user, expected)?;
    index::require_unique_name(context, scope, Some(user), &data.indexed)?;
    let has_authority = controls(context, scope, &present)?;
    let created = present.account.profile.created;
    let mut record = present.record.unwrap_or(ScimUser {
        user,
        attributes: String::new(),
        indexed: IndexedValues::default(),
        version: 0,
        has_created_account: false,
        has_suspended_account: false,
        created,
        modified: created,
    });
    let attributes = std::mem::take(&mut data.attributes);
    // Directories repeat requests. Without a change, the version stays (RFC 7644 §3.5.2.1).
    if record.attributes != attributes || data.password.is_some() || data.is_active.is_some() {
        record.version += 1;
        record.modified = context.now;
        record.attributes = attributes;
        record.save(context, scope, std::mem::take(&mut data.indexed))?;
        context.record(scope.event(UPDATED, Some(user)).with("fields", "scimAttributes"));
    }
    if has_authority {
        if outranks(context, present.member.as_ref())? {
            (data.email, data.password) = (None, None);
        }
        update_account(context, scope, &present.account, &mut data)?;
    }
    match data.is_active {
        Some(false) => suspend(context, scope, &mut record, has_authority),
        Some(true) => reactivate(context, scope, &mut record),
        None => Ok(()),
    }
}

fn find(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
) -> Result<DirectoryUser, ApplyError> {
    let present = context.view().scim_user(scope, user)?.ok_or(Rejection::NotFound)?;
    if present.version() == expected { Ok(present) } else { Err(Rejection::Stale.into()) }
}

/// Changes the account by the new content of the resource.
fn update_account(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    account: &User,
    data: &mut UserData,
) -> Result<(), ApplyError> {
    let profile = &account.profile;
    let email = data.email.take().filter(|email| *email != profile.email);
    if let (Some(email), Scope::Organization(_)) = (&email, scope) {
        context.organization()?.require_address(email)?;
    }
    let is_verified = match &email {
        Some(email) => owns_domain(&context.view(), scope, email)?,
        None => false,
    };
    let (first_name, last_name) = (data.first_name.take(), data.last_name.take());
    let has_other_name = first_name != profile.first_name || last_name != profile.last_name;
    if !has_other_name && email.is_none() && data.password.is_none() {
        return Ok(());
    }
    let user = profile.id;
    if is_verified && let Some(mut account) = context.get::<User>(user)? {
        remove_stranger(context, &mut account)?;
    }
    let update_account = UpdateAccount {
        user,
        changes: Changes {
            first_name: Some(first_name),
            last_name: Some(last_name),
            ..Changes::default()
        },
        email,
        email_verified: is_verified.then_some(true),
        phone_verified: None,
        password: data.password.take(),
    };
    update_account.apply(context).map(drop)
}

/// Deletes a user: ends the membership, and deletes an account that the directory controls and that belongs to no other
/// organization.
pub(super) fn delete(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
) -> Result<(), ApplyError> {
    let present = find(context, scope, user, expected)?;
    let Scope::Organization(organization) = scope else {
        return Delete { user }.apply(context);
    };
    let deletes_account =
        controls(context, scope, &present)? && context.view().organization_ids(user)?.len() <= 1;
    if let Some(mut record) = present.record.filter(|_| deletes_account) {
        record.has_suspended_account = false;
        context.put::<ScimUser>((scope, user), &record)?;
    }
    organizations::member(context, organization, user)?.end(context)?;
    if deletes_account { Delete { user }.apply(context) } else { Ok(()) }
}

/// Removes everything about a user from a directory: with the membership, or with the account.
pub(crate) fn remove_user(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
) -> Result<(), ApplyError> {
    for UserGroup(group) in context.list::<UserGroup>((scope, user))? {
        groups::remove_member(context, scope, group, user);
        groups::add_version(context, scope, group)?;
    }
    if let Some(mut record) = context.get::<ScimUser>((scope, user))? {
        index::replace(
            context,
            scope,
            *user.as_bytes(),
            &record.indexed,
            &IndexedValues::default(),
        )?;
        release(context, &mut record)?;
        context.delete::<ScimUser>((scope, user));
    }
    Ok(())
}

impl ScimUser {
    fn save(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        indexed: IndexedValues,
    ) -> Result<(), StorageError> {
        index::replace(context, scope, *self.user.as_bytes(), &self.indexed, &indexed)?;
        self.indexed = indexed;
        context.put::<Self>((scope, self.user), self)
    }
}
