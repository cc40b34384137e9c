//! Computation of the change that one operation requests.

use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_provisioning_state::scim::{Change, ScimAccount, UserData};
use janua_scim::budget::{self, MAX_RESOURCE_BYTES, Size};
use janua_scim::normalize;
use janua_scim::patch::{self, PatchOperation};
use janua_scim::path::Attributes;
use janua_scim::schema::{Mutability, ResourceType};
use janua_services::entity_tag::is_same_version;
use janua_state::frame::command::Rejection;
use janua_state::identity::groups::{Group, GroupId};
use janua_state::identity::users::Changes;
use serde_json::json;

use super::address;
use super::error::{is_bound, request_error};
use super::members::{WantedMembers, is_members};
use super::resource::{self, Reader, ResourceId, user_attributes};
use super::write::{Action, Operation};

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
    let action = &operation.action;
    if operation.id.is_none() {
        let attributes = new_attributes(reader, action, Attributes::new(), true)?;
        let email = address::of(&attributes)?;
        let data = resource::user_data(attributes)?;
        let data = UserData { email: Some(email), password, ..data };
        return Ok(Change::CreateUser { id, data, may_register });
    }
    let present = ScimAccount::shown(&reader.view, reader.scope, id)?.ok_or(Rejection::NotFound)?;
    let stored = user_attributes(&present)?;
    reader.budget.spend_on_operations(PASSES * budget::weight(&stored)).map_err(request_error)?;
    require_version(operation, || resource::user_version(&stored))?;
    let expected = present.version();
    if matches!(action, Action::Delete) {
        return Ok(Change::DeleteUser { id, expected });
    }
    let data = match update_user(reader, action, &present, stored) {
        // Invariant: a deactivation applies even if other values of the request are invalid. Otherwise a
        // malformed attribute would let an employee who has left keep their access.
        Err(error @ RequestError::Rejected(..)) if action.deactivates() && !is_bound(&error) => {
            // The stored text has a permitted size, which the present status could exceed.
            let stored = present.record.as_ref().map(|record| resource::parse(&record.attributes));
            let data = resource::user_data(stored.unwrap_or_else(|| user_attributes(&present))?)?;
            UserData { is_active: Some(false), profile: Changes::default(), ..data }
        }
        data => UserData { password, ..data? },
    };
    Ok(Change::UpdateUser { id, expected, data })
}

fn new_attributes(
    reader: Reader<'_>,
    action: &Action,
    stored: Attributes,
    is_active: bool,
) -> Result<Attributes, RequestError> {
    match action {
        Action::Put(attributes) => {
            let mut attributes = writable(ResourceType::User, attributes)?;
            attributes.entry("active").or_insert(is_active.into());
            Ok(attributes)
        }
        Action::Patch(operations) => {
            patch::apply(ResourceType::User, stored, operations, reader.budget)
                .map_err(request_error)
        }
        Action::Delete => Ok(stored),
    }
}

/// Computes the new resource of a user. Only the values of the request reach the account.
fn update_user(
    reader: Reader<'_>,
    action: &Action,
    present: &ScimAccount,
    stored: Attributes,
) -> Result<UserData, RequestError> {
    let attributes = new_attributes(reader, action, stored, present.is_active())?;
    let (source, text) = address::source(&attributes);
    let is_inactive = attributes.get("active").is_some_and(|active| *active == false);
    let is_deleted = address::without_deletion_prefix(text).is_some_and(|rest| {
        is_inactive || rest.eq_ignore_ascii_case(present.account.profile.login_name())
    });
    let names_address = action.names(source) || action.names("emails");
    let email = match address::of(&attributes) {
        _ if is_deleted || !names_address => None,
        Err(_) if action.deactivates() => None,
        // An account without an address shows its username.
        Err(_) if text == present.account.profile.login_name() => None,
        address => Some(address?),
    };
    let mut data = resource::user_data(attributes)?;
    if let Some(record) = &present.record {
        resource::keep_equal(&mut data.attributes, &record.attributes)?;
    }
    if matches!(action, Action::Patch(_)) && !action.names("name") {
        (data.profile.first_name, data.profile.last_name) = (None, None);
    }
    let is_active = data.is_active.filter(|_| action.names("active"));
    Ok(UserData { is_active, email, ..data })
}

fn change_group(
    reader: Reader<'_>,
    operation: &Operation,
    id: GroupId,
) -> Result<Change, RequestError> {
    let (present, stored) = match operation.id {
        Some(_) => {
            let group = reader.view.get::<Group>((reader.scope, id))?;
            let group = group.ok_or(Rejection::NotFound)?;
            let stored = resource::parse(&group.attributes)?;
            let cost = PASSES * budget::weight(&stored);
            reader.budget.spend_on_operations(cost).map_err(request_error)?;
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
        let attributes = patch::apply(ResourceType::Group, stored, &others, budget);
        return Ok((attributes.map_err(request_error)?, wanted));
    }
    let mut items = Vec::new();
    reader.visit_members(id, |member| {
        let cost = MEMBER_WEIGHT + member.display.as_ref().map_or(0, String::len) / 16;
        budget.spend_on_operations(cost).map_err(request_error)?;
        items.push(match member.display {
            Some(name) => json!({ "value": member.user.to_string(), "display": name }),
            None => json!({ "value": member.user.to_string() }),
        });
        Ok(())
    })?;
    stored.insert("members".into(), items.into());
    let mut attributes =
        patch::apply(ResourceType::Group, stored, operations, budget).map_err(request_error)?;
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
        return Err(request_error(budget::too_large()));
    }
    let copies = stored.into_iter().map(|(name, value)| (name.clone(), value.clone()));
    normalize::resource(resource_type, copies.collect()).map_err(request_error)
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
