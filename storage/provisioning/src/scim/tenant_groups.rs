//! The groups of the tenant: their rules, and the commands of the REST API. SCIM writes the same records.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::groups::{
    Counter, GROUP_UPDATED, Group, GroupId, GroupSource, Scope, event, set_member,
};
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use super::{GroupData, groups};

/// A group of the tenant with its size.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantGroup {
    pub group: Group,
    pub member_count: u32,
    /// The source of the document that manages it.
    pub managed_by: Option<String>,
}

impl ImpersonalReply for TenantGroup {}

impl TenantGroup {
    /// Reads the size and the source of a group.
    pub fn of(view: &View<'_>, mut group: Group) -> Result<Self, StorageError> {
        view.remove_unknown_groups(Some(&mut group.member_of))?;
        let managed_by = view.managed_by(Group::SECTION, &group.id.to_string())?;
        Ok(Self { member_count: Counter::MembersOf(group.id).read(view)?, managed_by, group })
    }
}

fn find(context: &ApplyContext<'_, '_>, id: GroupId) -> Result<Group, ApplyError> {
    Ok(context.get::<Group>((Scope::Tenant, id))?.ok_or(Rejection::NotFound)?)
}

/// Creates or changes a group.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveGroup {
    pub id: GroupId,
    /// The attributes from which `data` was computed; `None` for a new group. A version would change with each member.
    pub expected: Option<String>,
    pub data: GroupData,
    /// `None` keeps the description.
    pub description: Option<Option<String>>,
    /// `None` keeps the list. It is the only field that changes in an LDAP group.
    pub member_of: Option<Vec<GroupId>>,
}

impl Command for SaveGroup {
    const NAME: &'static str = "groups.save";
    type Reply = TenantGroup;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantGroup, ApplyError> {
        let Self { id, expected, data, description, mut member_of } = self;
        let before = expected.as_ref().map(|_| find(context, id)).transpose()?;
        if before.as_ref().map(|group| &group.attributes) != expected.as_ref() {
            return Err(Rejection::Stale.into());
        }
        let mut seen = BTreeSet::new();
        member_of.iter_mut().for_each(|ids| ids.retain(|id| seen.insert(*id)));
        let entries = before.as_ref().map_or(&[][..], |group| &group.member_of[..]);
        let member_of = member_of.filter(|ids| ids.as_slice() != entries);
        let present = before.as_ref().and_then(|group| group.description.clone());
        let description = description.unwrap_or_else(|| present.clone());
        let mut group = match before {
            Some(group) if group.source.is_managed() => {
                if data.name != group.name
                    || description != present
                    || data.indexed.group_external_id().is_some()
                {
                    return Err(Rejection::ManagedResource.into());
                }
                if member_of.is_some() {
                    context.record(event(Scope::Tenant, GROUP_UPDATED, id));
                }
                group
            }
            before => {
                let (version, source) = before.map(|group| (group.version, group.source)).unzip();
                let has_changes = description != present || member_of.is_some();
                groups::save(context, Scope::Tenant, id, version, data, has_changes)?;
                Group {
                    description,
                    source: source.unwrap_or(GroupSource::Api),
                    ..find(context, id)?
                }
            }
        };
        if let Some(ids) = member_of {
            group.set_member_of(context, ids)?;
        }
        context.put::<Group>((Scope::Tenant, id), &group)?;
        Ok(TenantGroup::of(&context.view(), group)?)
    }
}

/// Deletes a group. It counts for no member from now on, although their records may follow in steps.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteGroup {
    pub id: GroupId,
}

impl Command for DeleteGroup {
    const NAME: &'static str = "groups.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let version = find(context, self.id)?.version;
        groups::delete(context, Scope::Tenant, self.id, version)
    }
}

/// Adds a user to a group. A repetition changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddGroupMember {
    pub group: GroupId,
    pub user: UserId,
}

impl Command for AddGroupMember {
    const NAME: &'static str = "groups.add_member";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { group, user } = self;
        require_changeable(context, group, user)?;
        if !context.view().can_join_group(Scope::Tenant, group, user)? {
            return Err(Rejection::TooManyGroups.into());
        }
        Ok(set_member(context, group, user, true)?)
    }
}

/// Removes a user from a group. A repetition changes nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveGroupMember {
    pub group: GroupId,
    pub user: UserId,
}

impl Command for RemoveGroupMember {
    const NAME: &'static str = "groups.remove_member";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        require_changeable(context, self.group, self.user)?;
        Ok(set_member(context, self.group, self.user, false)?)
    }
}

fn require_changeable(
    context: &ApplyContext<'_, '_>,
    group: GroupId,
    user: UserId,
) -> Result<(), ApplyError> {
    find(context, group)?.require_unmanaged()?;
    context.get::<User>(user)?.ok_or(Rejection::NotFound)?;
    // A later step of an earlier request would undo the change.
    groups::require_complete(context, Scope::Tenant, group)
}
