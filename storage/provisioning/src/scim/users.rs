//! Users in a directory, and the effect of its changes on their accounts.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::features::accounts::{Delete, EndSessions};
use janua_state::frame::command::{ApplyError, Command, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::feature_set::Feature;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::groups::{IndexedValues, Scope, index};
use janua_state::identity::organizations::Member;
use janua_state::identity::reset;
use janua_state::identity::role_mapping::RoleRules;
use janua_state::identity::sessions::EndReason;
use janua_state::identity::users::{Changes, Status, UPDATED, User, lists};
use serde::{Deserialize, Serialize};

use super::status::set_active;
use super::{DirectoryState, accounts, user_names};

/// The resource of a user, as the directory has sent it. Members whom no directory has changed have none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScimUser {
    pub user: UserId,
    /// The attributes, also those of unknown extensions: a JSON object in text form.
    pub attributes: String,
    /// The values by which the directory searches.
    pub indexed: IndexedValues,
    /// The number of changes.
    pub version: u32,
    /// Time of creation.
    pub created: Timestamp,
    /// Time of the last change.
    pub modified: Timestamp,
}

impl Record for ScimUser {
    const KIND: u16 = 100;
    const BOUND: Bound = Bound::Quota;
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
    /// The attributes that the account receives.
    pub profile: Changes,
    /// PHC string of the password. It is the stored one if the directory repeats the present password.
    pub password: Option<String>,
    /// False to suspend the user, true to end the suspension; `None` if the request has no such value.
    pub is_active: Option<bool>,
}

impl std::fmt::Debug for UserData {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("UserData").finish_non_exhaustive()
    }
}

/// A user as a directory sees them.
#[derive(Debug, Clone)]
pub struct ScimAccount {
    pub account: User,
    /// The membership, in the scope of an organization.
    pub member: Option<Member>,
    /// The resource, if the directory has sent one.
    pub record: Option<ScimUser>,
}

impl ScimAccount {
    /// A user of a scope; `None` if there is no such user in it.
    fn read(
        view: &View<'_>,
        scope: Scope,
        user: UserId,
    ) -> Result<Option<ScimAccount>, StorageError> {
        let member = match scope {
            Scope::Organization(organization) => {
                let member = view.get::<Member>((organization, user))?;
                if member.is_none() {
                    return Ok(None);
                }
                member
            }
            Scope::Tenant => None,
        };
        let Some(account) = view.get::<User>(user)? else { return Ok(None) };
        let record = view.get::<ScimUser>((scope, user))?;
        Ok(Some(ScimAccount { account, member, record }))
    }

    /// A user of a scope, with the account as the organization may see it.
    pub fn shown(
        view: &View<'_>,
        scope: Scope,
        user: UserId,
    ) -> Result<Option<ScimAccount>, StorageError> {
        let Some(user) = ScimAccount::read(view, scope, user)? else { return Ok(None) };
        match &user.member {
            Some(member) if view.is_hidden(member)? => {
                Ok(view.account_of(member)?.map(|account| ScimAccount { account, ..user }))
            }
            _ => Ok(Some(user)),
        }
    }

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

/// Creates a user: an account with a membership, the membership of an existing account, or the first resource of a
/// member. Returns the user's id.
pub(super) fn create(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    new: UserId,
    data: UserData,
    may_register: bool,
) -> Result<UserId, ApplyError> {
    let email = data.email.as_deref().ok_or(Rejection::InvalidInput)?;
    // First, so that the response is the same for known and unknown addresses.
    accounts::require_address(context, scope, email, context.principal.is_server())?;
    // A member without a resource has her address as her name, and keeps it.
    let adopted =
        if context.version()? < 4 { None } else { context.view().user_by_email(email)? };
    let adopted = adopted.map(|account| account.profile.id);
    user_names::require_unique_name(context, scope, adopted, &data.indexed)?;
    let account = context.view().user_by_email(email)?;
    let member = match scope.organization().zip(account.as_ref()) {
        Some((organization, account)) => {
            context.get::<Member>((organization, account.profile.id))?
        }
        None => None,
    };
    let joins = account.is_some() && member.is_none();
    let changes_account = account.is_none() || accounts::reaches(context, scope, Some(email))?;
    let profile = match account {
        Some(_) if scope == Scope::Tenant => return Err(Rejection::EmailAlreadyExists.into()),
        Some(account) if changes_account => accounts::adopt(context, scope, account, &data, joins)?,
        Some(account) => account.profile,
        None if may_register || context.principal.is_server() => {
            accounts::create(context, scope, new, email, &data)?
        }
        None => return Err(Rejection::RegistrationClosed.into()),
    };
    if member.is_some() {
        if context.contains::<ScimUser>((scope, profile.id))? {
            return Err(Rejection::MemberAlreadyExists.into());
        }
        context.record(scope.event(UPDATED, Some(profile.id)).with("fields", "scimAttributes"));
    } else if let Scope::Organization(organization) = scope {
        let role = context.view().role_mapping(organization)?.default_role;
        let mut member = Member::new(organization, profile.id, role, context.now);
        if data.is_active == Some(false) {
            member.add_inactive(context, &profile)?;
        } else {
            member.add(context, &profile)?;
        }
    }
    if changes_account && accounts::keep_directory_id(context, scope, profile.id, &data)? && joins {
        context.record(scope.event(UPDATED, Some(profile.id)).with("fields", "scimAttributes"));
    }
    let mut record = ScimUser::new(profile.id, context.now);
    (record.attributes, record.version) = (data.attributes, 1);
    record.save(context, scope, data.indexed)?;
    set_active(context, scope, profile.id, data.is_active != Some(false))?;
    Ok(profile.id)
}

/// Replaces the resource of a user that has the version `expected`.
///
/// Invariant: a permitted deactivation succeeds even if other values of its request are rejected; those are
/// dropped. Otherwise a duplicate email address in the same request would leave a dismissed employee active.
pub(super) fn update(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
    mut data: UserData,
) -> Result<(), ApplyError> {
    let ScimAccount { account, record, .. } = find(context, scope, user, expected)?;
    if data.drops(context.require_feature(Feature::Scim))? {
        return set_active(context, scope, user, false).map(drop);
    }
    let mut record = record.unwrap_or_else(|| ScimUser::new(user, account.profile.created));
    let is_managed = accounts::reaches(context, scope, account.profile.email())?;
    // First, because a new address may delete the account that has the new name.
    let mut is_change = is_managed && accounts::update(context, scope, account, &data)?;
    let is_unique = user_names::require_unique_name(context, scope, Some(user), &data.indexed);
    if data.drops(is_unique)? && record.version > 0 {
        (data.attributes, data.indexed) = (record.attributes.clone(), record.indexed.clone());
    }
    is_change |= record.attributes != data.attributes;
    is_change |= is_managed && accounts::keep_directory_id(context, scope, user, &data)?;
    if let Some(is_active) = data.is_active {
        is_change |= set_active(context, scope, user, is_active)?;
    }
    // Directories repeat requests. Without a change, the version stays (RFC 7644 §3.5.2.1).
    if is_change {
        record.version += 1;
        record.modified = context.now;
        record.attributes = data.attributes;
        record.save(context, scope, data.indexed)?;
        context.record(scope.event(UPDATED, Some(user)).with("fields", "scimAttributes"));
    }
    Ok(())
}

impl UserData {
    /// True if the value that has failed this check is dropped, because the request is a deactivation. Any other
    /// request is rejected.
    pub(super) fn drops(&self, check: Result<(), ApplyError>) -> Result<bool, ApplyError> {
        match check {
            Err(ApplyError::Rejected(_)) if self.is_active == Some(false) => Ok(true),
            checked => checked.map(|()| false),
        }
    }
}

fn find(
    context: &ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
) -> Result<ScimAccount, ApplyError> {
    let present = ScimAccount::read(&context.view(), scope, user)?.ok_or(Rejection::NotFound)?;
    if present.version() == expected { Ok(present) } else { Err(Rejection::Stale.into()) }
}

/// Deletes a user. The membership ends. A managed account is deleted, or reset if it must remain.
pub(super) fn delete(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
    expected: u32,
) -> Result<(), ApplyError> {
    let ScimAccount { account, member, .. } = find(context, scope, user, expected)?;
    let is_managed = accounts::reaches(context, scope, account.profile.email())?;
    let is_elsewhere = member.is_some() && context.view().organizations_of(user)?.len() > 1;
    // The next login of an LDAP entry would create another account, without its second factors.
    let is_deletable = account.ldap.is_none() || scope == Scope::Tenant;
    let deletes_account = is_managed
        && is_deletable
        && !is_elsewhere
        && accounts::may_release_address(scope, &account);
    if let Some(member) = member {
        if member.is_owner() {
            return Err(Rejection::OwnerNotDeletable.into());
        }
        member.end(context)?;
    }
    if deletes_account {
        Delete { user }.apply(context)?;
    } else if is_managed && account.ldap.is_none() {
        reset::deprovision(context, user)?;
    } else if is_managed {
        EndSessions { user }.apply(context)?;
        // The password of an LDAP entry cannot be reset. Personal keys end as after a deactivation.
        context.end_all_sessions(user, EndReason::Suspended)?;
    }
    Ok(())
}

/// Removes the resource of a user from a directory: with the membership, or with the account.
pub(super) fn remove_user(
    context: &mut ApplyContext<'_, '_>,
    scope: Scope,
    user: UserId,
) -> Result<(), ApplyError> {
    if let Some(record) = context.get::<ScimUser>((scope, user))? {
        index::replace(
            context,
            scope,
            *user.as_bytes(),
            &record.indexed,
            &IndexedValues::default(),
        )?;
        context.delete::<ScimUser>((scope, user));
        lists::remove_modified(context, scope, user, record.modified);
        DirectoryState::change(context, scope, |state| {
            state.users = state.users.saturating_sub(1)
        })?;
    }
    Ok(())
}

impl ScimUser {
    /// Creates a resource without attributes.
    fn new(user: UserId, created: Timestamp) -> Self {
        let (attributes, indexed) = Default::default();
        Self { user, attributes, indexed, version: 0, created, modified: created }
    }

    fn save(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        scope: Scope,
        indexed: IndexedValues,
    ) -> Result<(), StorageError> {
        index::replace(context, scope, *self.user.as_bytes(), &self.indexed, &indexed)?;
        self.indexed = indexed;
        let before = context.get::<Self>((scope, self.user))?;
        if let Some(before) = &before {
            lists::remove_modified(context, scope, self.user, before.modified);
        }
        lists::add_modified(context, scope, self.user, self.modified)?;
        context.put::<Self>((scope, self.user), self)?;
        if before.is_none()
            && let Scope::Organization(organization) = scope
        {
            DirectoryState::change(context, scope, |state| state.users += 1)?;
            RoleRules::of(&context.view(), organization)?.apply(context, self.user)?;
        }
        Ok(())
    }
}
