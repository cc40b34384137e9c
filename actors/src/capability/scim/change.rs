//! Computation of the change that one operation requests.

use janua_base::ids::UserId;
use janua_scim::budget::{self, MAX_RESOURCE_BYTES, Size};
use janua_scim::normalize;
use janua_scim::patch::{self, PatchOperation};
use janua_scim::path::Attributes;
use janua_scim::schema::{Mutability, ResourceType};
use janua_state::capability::scim::{Change, GroupId, ScimGroup, UserData};
use janua_state::capability::users::User;
use janua_state::command::Rejection;
use serde_json::json;

use super::members::{WantedMembers, is_members};
use super::resource::{self, Reader, ResourceId, user_attributes};
use super::write::{Action, Operation, is_same_version};
use crate::error::RequestError;

/// The number of passes over a stored resource that each change of it costs.
const PASSES: usize = 4;

/// The cost of a member in an operation that reads all members, in values.
const MEMBER_WEIGHT: usize = 10;

/// Computes the change of one operation.
pub fn compute(
    reader: Reader<'_>,
    operation: &Operation,
    new_id: ResourceId,
    password: Option<String>,
    may_register: bool,
) -> Result<Change, RequestError> {
    let id = match &operation.id {
        Some(id) => Some(ResourceId::parse(operation.resource_type, id)?),
        None => None,
    };
    match id.unwrap_or(new_id) {
        ResourceId::User(user) => change_user(reader, operation, user, password, may_register),
        ResourceId::Group(group) => change_group(reader, operation, group),
    }
}

fn change_user(
    reader: Reader<'_>,
    operation: &Operation,
    id: UserId,
    password: Option<String>,
    may_register: bool,
) -> Result<Change, RequestError> {
    let (present, stored) = match operation.id {
        Some(_) => {
            let user = reader.view.shown_scim_user(reader.scope, id)?.ok_or(Rejection::NotFound)?;
            let stored = user_attributes(&user)?;
            reader.budget.spend_on_operations(PASSES * budget::weight(&stored))?;
            require_version(operation, || resource::user_version(&stored))?;
            (Some(user), stored)
        }
        None => (None, Attributes::new()),
    };
    let expected = present.as_ref().map(|user| user.version()).unwrap_or_default();
    let attributes = match &operation.action {
        Action::Delete => return Ok(Change::DeleteUser { id, expected }),
        Action::Put(attributes) => {
            let is_active = present.as_ref().is_none_or(|user| user.is_active());
            let mut attributes = writable(ResourceType::User, attributes)?;
            attributes.entry("active").or_insert(is_active.into());
            attributes
        }
        Action::Patch(operations) => {
            patch::apply(ResourceType::User, stored, operations, reader.budget)?
        }
    };
    let address = if attributes.contains_key("emails") { "emails" } else { "userName" };
    let mut data = resource::user_data(attributes)?;
    let Some(present) = present else {
        return Ok(Change::CreateUser { id, data: UserData { password, ..data }, may_register });
    };
    if let Some(record) = &present.record {
        resource::keep_equal(&mut data.attributes, &record.attributes)?;
    }
    // Only the values of the request reach the account. The stored ones may come from a party with less authority.
    let is_active = data.is_active.filter(|_| operation.action.names("active"));
    let email = data.email.filter(|_| operation.action.names(address));
    if matches!(operation.action, Action::Patch(_)) && !operation.action.names("name") {
        let profile = reader.view.get::<User>(id)?.ok_or(Rejection::NotFound)?.profile;
        (data.first_name, data.last_name) = (profile.first_name, profile.last_name);
    }
    let data = UserData { password, is_active, email, ..data };
    Ok(Change::UpdateUser { id, expected, data })
}

fn change_group(
    reader: Reader<'_>,
    operation: &Operation,
    id: GroupId,
) -> Result<Change, RequestError> {
    let (present, stored) = match operation.id {
        Some(_) => {
            let group = reader.view.get::<ScimGroup>((reader.scope, id))?;
            let group = group.ok_or(Rejection::NotFound)?;
            let stored = resource::parse(&group.attributes)?;
            reader.budget.spend_on_operations(PASSES * budget::weight(&stored))?;
            require_version(operation, || resource::group_version(&group))?;
            (Some(group), stored)
        }
        None => (None, Attributes::new()),
    };
    let expected = present.as_ref().map(|group| group.version);
    let (attributes, wanted) = match &operation.action {
        Action::Delete => {
            return Ok(Change::DeleteGroup { id, expected: expected.unwrap_or_default() });
        }
        Action::Put(attributes) => (
            writable(ResourceType::Group, attributes)?,
            WantedMembers::of_resource(attributes, reader.budget)?,
        ),
        Action::Patch(operations) => patch_group(reader, id, stored, operations)?,
    };
    let mut data = resource::group_data(attributes)?;
    match &present {
        Some(group) => resource::keep_equal(&mut data.attributes, &group.attributes)?,
        None => reader.require_new_group(&data)?,
    }
    let (added, removed) = wanted.difference(reader, id)?;
    Ok(Change::SaveGroup { id, expected, data, added, removed })
}

/// Applies operations to a group. Returns its attributes without the members, and the members.
fn patch_group(
    reader: Reader<'_>,
    id: GroupId,
    mut stored: Attributes,
    operations: &[PatchOperation],
) -> Result<(Attributes, WantedMembers), RequestError> {
    let budget = reader.budget;
    if let Some((wanted, others)) = WantedMembers::split(operations, budget)? {
        return Ok((patch::apply(ResourceType::Group, stored, &others, budget)?, wanted));
    }
    let mut items = Vec::new();
    reader.visit_members(id, |member| {
        budget.spend_on_operations(
            MEMBER_WEIGHT + member.display.as_ref().map_or(0, String::len) / 16,
        )?;
        items.push(match member.display {
            Some(name) => json!({ "value": member.user.to_string(), "display": name }),
            None => json!({ "value": member.user.to_string() }),
        });
        Ok(())
    })?;
    stored.insert("members".into(), items.into());
    let mut attributes = patch::apply(ResourceType::Group, stored, operations, budget)?;
    let wanted = WantedMembers::of_resource(&attributes, budget)?;
    attributes.remove("members");
    Ok((attributes, wanted))
}

/// Converts the attributes that a resource stores. Their size is checked before they are copied.
fn writable(resource_type: ResourceType, sent: &Attributes) -> Result<Attributes, RequestError> {
    let stored = sent.iter().filter(|(name, _)| match resource_type.attribute(name) {
        Some(known) => known.mutability != Mutability::ReadOnly && !is_members(known.name),
        None => true,
    });
    let stored: Vec<_> = stored.collect();
    if Size::of_attributes(stored.iter().copied()).bytes > MAX_RESOURCE_BYTES {
        return Err(budget::too_large().into());
    }
    let copies = stored.into_iter().map(|(name, value)| (name.clone(), value.clone()));
    Ok(normalize::resource(resource_type, copies.collect())?)
}

/// Rejects a resource that has none of the versions that the client accepts.
fn require_version(
    operation: &Operation,
    version: impl FnOnce() -> String,
) -> Result<(), Rejection> {
    let Some(accepted) = &operation.versions else { return Ok(()) };
    let version = version();
    let is_accepted = accepted.iter().any(|one| one == "*" || is_same_version(one, &version));
    if is_accepted { Ok(()) } else { Err(Rejection::PreconditionFailed) }
}
