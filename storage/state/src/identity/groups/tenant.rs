//! Groups of the tenant, which grant access to its applications.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::upstream_account::Account;
use serde_json::Value;

use super::index::ids_with;
use super::{
    Counter, FormerGroups, GROUP_UPDATED, Group, GroupGraph, GroupId, GroupMember, HeldGroups,
    IndexedAttribute, MAX_GROUPS, Scope, TenantGroupIds, UserGroup, add_member, event,
    record_members, remove_member,
};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::tenants::Tenant;
use crate::identity::users::User;

/// The start of the names of groups that stand for roles. Claims trust it, so no LDAP group has it.
pub const ROLE_PREFIX: &str = "role:";

/// True if a name could pass for an organization's value in the claim `groups`.
pub fn is_reserved_name(name: &str) -> bool {
    name.trim_start().to_ascii_lowercase().starts_with(OrganizationId::PREFIX)
}

/// Checks a group that is saved, by any route, and counts a new one.
pub fn admit(
    context: &mut ApplyContext<'_, '_>,
    id: GroupId,
    name: &str,
    is_new: bool,
) -> Result<(), ApplyError> {
    if is_reserved_name(name) {
        return Err(Rejection::GroupNameReserved.into());
    }
    let view = context.view();
    let holders =
        ids_with(&view, Scope::Tenant, IndexedAttribute::GroupName, &name.to_lowercase())?;
    if holders.iter().any(|holder| holder != id.as_bytes()) {
        return Err(Rejection::NameTaken.into());
    }
    if is_new {
        if Counter::Groups.read(&view)? >= MAX_GROUPS {
            return Err(Rejection::TooManyGroups.into());
        }
        Counter::Groups.add(context, 1)?;
    }
    Ok(())
}

/// Adds a user to a group of the tenant, or removes one. A deleted group is ignored. The caller checks the limit.
pub fn set_member(
    context: &mut ApplyContext<'_, '_>,
    id: GroupId,
    user: UserId,
    is_member: bool,
) -> Result<(), StorageError> {
    let scope = Scope::Tenant;
    if context.contains::<UserGroup>((scope, (user, id)))? == is_member {
        return Ok(());
    }
    let Some(group) = context.get::<Group>((scope, id))? else { return Ok(()) };
    let group = Group { version: group.version + 1, modified: context.now, ..group };
    context.put::<Group>((scope, id), &group)?;
    let updated = event(scope, GROUP_UPDATED, id);
    // The origin of a login is personal data, and the event is about no user.
    context.record(if context.principal.is_server() { updated } else { updated.without_origin() });
    if is_member {
        add_member(context, scope, id, &GroupMember { user, display: None })?;
        record_members(context, scope, id, &[user], &[]);
    } else {
        remove_member(context, scope, id, user)?;
        record_members(context, scope, id, &[], &[user]);
    }
    Ok(())
}

/// Adds a new account to the groups in `defaultGroupIds`.
pub fn join_defaults(context: &mut ApplyContext<'_, '_>, user: UserId) -> Result<(), StorageError> {
    let groups = context.view().login_policy()?.default_groups();
    groups.into_iter().try_for_each(|id| set_member(context, id, user, true))
}

/// Sets a membership for a `groupMapping`, which leaves the groups of an LDAP directory alone.
fn set_mapped(
    context: &mut ApplyContext<'_, '_>,
    id: GroupId,
    user: UserId,
    is_member: bool,
) -> Result<(), StorageError> {
    let is_skipped = context.contains::<UserGroup>((Scope::Tenant, (user, id)))? == is_member
        || context
            .get::<Group>((Scope::Tenant, id))?
            .is_some_and(|group| group.source.is_managed());
    if is_skipped { Ok(()) } else { set_member(context, id, user, is_member) }
}

/// Applies the `groupMapping` of a tenant's provider to a login. Groups outside the mapping stay.
///
/// Invariant: a self-registered account with an unverified email address joins no group. The real owner of
/// that address can still take the account over, and would inherit the groups of another person.
///
/// Decision: a login without the groups claim leaves all mapped groups. Otherwise a user whose provider omits
/// the claim, for example because it is too large, would keep groups that they have lost there.
pub(crate) fn apply_mapping(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
    account: &Account,
    mapping: &[(String, GroupId)],
) -> Result<(), StorageError> {
    let mut claimed = BTreeMap::new();
    for (name, group) in mapping {
        *claimed.entry(*group).or_insert(false) |= account.groups.contains(name);
    }
    let (joined, left): (Vec<_>, Vec<_>) =
        claimed.into_iter().partition(|(_, is_claimed)| *is_claimed);
    let id = user.profile.id;
    for (group, _) in left {
        set_mapped(context, group, id, false)?;
    }
    for (group, _) in joined {
        if user.has_effective_groups() && context.view().can_join_group(Scope::Tenant, group, id)? {
            set_mapped(context, group, id, true)?;
        }
    }
    Ok(())
}

/// Removes a user from the groups in the `groupMapping` of an account that is unlinked.
///
/// Invariant: the groups leave with the link. Otherwise one account at a provider could be linked to several
/// users in turn, and give its groups to each of them.
pub(crate) fn leave_mapped(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
    account: &Account,
) -> Result<(), StorageError> {
    if account.connection().is_some() {
        return Ok(());
    }
    for (_, group) in context.view().group_mapping(&account.provider)? {
        set_mapped(context, group, user, false)?;
    }
    Ok(())
}

/// The entries of the `groupMapping` in a provider's settings.
fn mapped_by(provider: &Value) -> impl Iterator<Item = (String, GroupId)> {
    let entries = provider["groupMapping"].as_array().into_iter().flatten();
    entries.filter_map(|entry| {
        Some((entry["group"].as_str()?.to_owned(), entry["groupId"].as_str()?.parse().ok()?))
    })
}

impl User {
    /// True if the user's groups count. A stranger may have registered the address of the intended member.
    pub fn has_effective_groups(&self) -> bool {
        self.is_verified() || !self.is_self_registered
    }
}

impl View<'_> {
    /// The names of groups at a provider, each with a group of the tenant.
    pub(crate) fn group_mapping(
        &self,
        provider: &str,
    ) -> Result<Vec<(String, GroupId)>, StorageError> {
        let settings =
            self.get::<Tenant>(())?.map(|tenant| tenant.own_settings()).unwrap_or_default();
        Ok(mapped_by(&settings["oauth"][provider]).collect())
    }

    /// Finds the tenant's group with a name, ignoring case.
    pub fn group_named(&self, name: &str) -> Result<Option<GroupId>, StorageError> {
        let ids = ids_with(self, Scope::Tenant, IndexedAttribute::GroupName, &name.to_lowercase())?;
        Ok(ids.into_iter().next().map(GroupId::from_bytes))
    }

    /// The ids of a user's direct groups and of the inherited ones, even if they give no access yet.
    pub fn group_ids_of(&self, user: UserId) -> Result<[Vec<GroupId>; 2], StorageError> {
        let direct = TenantGroupIds::read(self, user)?;
        if direct.is_empty() || self.job::<FormerGroups>((Scope::Tenant, user))?.is_some() {
            return Ok(Default::default());
        }
        let graph = GroupGraph::read(self)?;
        let mut inherited = Vec::from_iter(graph.marked(&graph.mark_given(&direct)));
        inherited.retain(|id| direct.binary_search(id).is_err());
        Ok([direct, inherited])
    }

    /// The groups of the tenant that count for a user: the direct ones, then the inherited ones. They are read one at a time.
    pub fn each_group_of(
        &self,
        user: &User,
    ) -> Result<impl Iterator<Item = Result<Group, StorageError>>, StorageError> {
        let ids = if user.has_effective_groups() {
            self.group_ids_of(user.profile.id)?.concat()
        } else {
            Vec::new()
        };
        Ok(ids.into_iter().filter_map(move |id| self.get::<Group>((Scope::Tenant, id)).transpose()))
    }

    /// All groups of [`Self::each_group_of`].
    pub fn tenant_groups_of(&self, user: &User) -> Result<Vec<Group>, StorageError> {
        self.each_group_of(user)?.collect()
    }

    /// The direct groups of the tenant that count for a user, in the order of their creation.
    pub fn direct_groups_of(&self, user: &User) -> Result<Vec<Group>, StorageError> {
        if !user.has_effective_groups() {
            return Ok(Vec::new());
        }
        self.scim_groups_of(Scope::Tenant, user.profile.id)?.collect()
    }

    /// True if a user has or inherits one of these groups, even if it gives no access yet.
    pub fn is_in_group(&self, user: UserId, groups: &[GroupId]) -> Result<bool, StorageError> {
        Ok(!groups.is_empty() && HeldGroups::read(self, user)?.has_any(self, groups)?)
    }

    /// The groups in `login.mfaGroupIds`, and all that give one of them.
    pub fn groups_with_mfa(&self) -> Result<BTreeSet<GroupId>, StorageError> {
        let listed = self.login_policy()?.mfa_groups();
        Ok(if listed.is_empty() {
            BTreeSet::new()
        } else {
            GroupGraph::read(self)?.with_givers(&listed)
        })
    }

    /// The ids in `login.mfaGroupIds` whose groups are deleted.
    pub fn deleted_mfa_groups(&self) -> Result<BTreeSet<GroupId>, StorageError> {
        let mut deleted = BTreeSet::new();
        for id in self.login_policy()?.mfa_groups() {
            if !self.contains::<Group>((Scope::Tenant, id))? {
                deleted.insert(id);
            }
        }
        Ok(deleted)
    }

    /// The reason for which `memberOf` and `defaultGroupIds` cannot name a group.
    pub fn refusal_of_members(&self, id: GroupId) -> Result<Option<String>, StorageError> {
        Ok(match self.get::<Group>((Scope::Tenant, id))? {
            None => Some(format!("{id} is no group of the tenant")),
            Some(group) => group
                .source
                .is_managed()
                .then(|| format!("{id} receives its members only from LDAP")),
        })
    }

    /// Keeps each existing group of a list once. Returns true if one does not exist.
    pub fn remove_unknown_groups(
        &self,
        ids: Option<&mut Vec<GroupId>>,
    ) -> Result<bool, StorageError> {
        let Some(ids) = ids else { return Ok(false) };
        let mut seen = BTreeSet::new();
        for id in std::mem::take(ids) {
            if seen.insert(id) && self.contains::<Group>((Scope::Tenant, id))? {
                ids.push(id);
            }
        }
        Ok(ids.len() < seen.len())
    }
}
