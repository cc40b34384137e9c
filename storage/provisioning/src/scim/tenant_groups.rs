//! The groups of the tenant: their rules, and the commands of the REST API. SCIM writes the same records.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::command::{ApplyError, Class, Command, Rejection, Reply};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::view::View;
use janua_state::identity::groups::{Counter, Group, GroupId, GroupSource, Scope, set_member};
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

impl Reply for TenantGroup {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl TenantGroup {
    /// Reads the size and the source of a group.
    pub fn of(view: &View<'_>, group: Group) -> Result<Self, StorageError> {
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
}

impl Command for SaveGroup {
    const NAME: &'static str = "groups.save";
    type Reply = TenantGroup;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<TenantGroup, ApplyError> {
        let Self { id, expected, data, description } = self;
        let (mut version, mut source, mut present) = (None, GroupSource::Api, None);
        if let Some(expected) = expected {
            let before = find(context, id)?;
            if before.attributes != expected {
                return Err(Rejection::Stale.into());
            }
            (version, source, present) = (Some(before.version), before.source, before.description);
        }
        let description = description.unwrap_or_else(|| present.clone());
        groups::save(context, Scope::Tenant, id, version, data, description != present)?;
        let group = Group { description, source, ..find(context, id)? };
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
