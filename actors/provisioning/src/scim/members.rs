//! Changes of the members of a group. They are computed apart from the other attributes. Most requests name the members that
//! they add and remove. All others are then not read, so that the cost does not depend on the size of the group.

use std::collections::BTreeMap;

use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_scim::budget::Budget;
use janua_scim::normalize;
use janua_scim::patch::{self, Operator, PatchOperation};
use janua_scim::path::{self, Attributes};
use janua_scim::schema::ResourceType;
use janua_state::identity::groups::{GroupId, GroupMember};
use scim_v2::filter::{AttrExp, CompValue, CompareOp, PatchPath, ValFilter};
use serde_json::Value;

use super::error::{request_error, scim_error};
use super::resource::Reader;

/// The cost of a member that a request names, in values.
const MEMBER_WEIGHT: usize = 20;

/// The members that a request wants.
#[derive(Debug, Default)]
pub struct WantedMembers {
    /// True if the members that the request does not name leave the group.
    pub is_complete: bool,
    /// Members that the request names: with their data if it adds them, without if it removes them.
    pub named: BTreeMap<UserId, Option<GroupMember>>,
}

/// True for the name of the attribute `members`.
pub fn is_members(name: &str) -> bool {
    name.eq_ignore_ascii_case("members")
}

/// True if an item of `members` names a group (RFC 7643 §4.2).
fn is_group(member: &Value) -> bool {
    member["type"].as_str().is_some_and(|kind| kind.eq_ignore_ascii_case("Group"))
        || member["value"].as_str().is_some_and(|id| id.parse::<GroupId>().is_ok())
}

/// True if an operation at this path may change members.
fn may_change_members(path: &str) -> bool {
    path.to_ascii_lowercase().contains("members")
        || path.eq_ignore_ascii_case(ResourceType::Group.schema().id)
}

impl WantedMembers {
    /// The members of a whole resource.
    pub fn of_resource(resource: &Attributes, budget: &Budget) -> Result<Self, RequestError> {
        let mut wanted = Self { is_complete: true, ..Self::default() };
        for (_, value) in resource.iter().filter(|(name, _)| is_members(name)) {
            wanted.apply(Operator::Add, Some(value), budget)?;
        }
        Ok(wanted)
    }

    /// Separates the changes of members from the other operations. `None` if an operation has to read all members.
    pub fn split(
        operations: &[PatchOperation],
        budget: &Budget,
    ) -> Result<Option<(Self, Vec<PatchOperation>)>, RequestError> {
        let mut wanted = Self::default();
        let mut others = Vec::new();
        for operation in operations {
            let operator = operation.operator;
            match (operation.path.as_deref(), &operation.value) {
                (Some(path), value) if is_members(path) => {
                    wanted.apply(operator, value.as_ref(), budget)?;
                }
                (Some(path), _) if may_change_members(path) => {
                    let ids = selected_ids(path, budget)?;
                    let Some(ids) = ids.filter(|_| operator == Operator::Remove) else {
                        return Ok(None);
                    };
                    wanted.named.extend(ids.into_iter().map(|user| (user, None)));
                }
                (None, Some(Value::Object(attributes))) if operator != Operator::Remove => {
                    let mut rest = Attributes::new();
                    for (name, value) in attributes {
                        if is_members(name) {
                            wanted.apply(operator, Some(value), budget)?;
                        } else if may_change_members(name) {
                            return Ok(None);
                        } else {
                            rest.insert(name.clone(), value.clone());
                        }
                    }
                    if !rest.is_empty() {
                        others.push(PatchOperation {
                            operator,
                            path: None,
                            value: Some(rest.into()),
                        });
                    }
                }
                _ => others.push(operation.clone()),
            }
        }
        Ok(Some((wanted, others)))
    }

    /// Applies an operation at the path `members`. It rejects a group, and ignores other members that are no users.
    fn apply(
        &mut self,
        operator: Operator,
        value: Option<&Value>,
        budget: &Budget,
    ) -> Result<(), RequestError> {
        let value = value.filter(|value| !value.is_null());
        if operator == Operator::Replace || (operator == Operator::Remove && value.is_none()) {
            *self = Self { is_complete: true, ..Self::default() };
        }
        let definition = ResourceType::Group.attribute("members");
        for item in path::items(value) {
            budget.count(MEMBER_WEIGHT).map_err(request_error)?;
            let item = normalize::item(definition, item.clone())
                .map_err(request_error)?
                .unwrap_or_default();
            if operator != Operator::Remove && is_group(&item) {
                let rule = "must be users; to nest groups of the tenant, set their memberOf";
                return Err(scim_error("invalidValue", "members", rule));
            }
            if let Some(user) = item["value"].as_str().and_then(|id| id.parse().ok()) {
                let member =
                    GroupMember { user, display: item["display"].as_str().map(str::to_owned) };
                self.named.insert(user, (operator != Operator::Remove).then_some(member));
            }
        }
        Ok(())
    }

    /// Compares them with the present members. Returns those who are added, and those who are removed.
    pub fn difference(
        mut self,
        reader: Reader<'_>,
        group: GroupId,
    ) -> Result<(Vec<GroupMember>, Vec<UserId>), RequestError> {
        let mut added = Vec::new();
        let mut removed = Vec::new();
        if self.is_complete {
            reader.visit_members(group, |present| {
                match self.named.remove(&present.user).flatten() {
                    Some(wanted) if wanted == present => {}
                    Some(wanted) => added.push(wanted),
                    None => removed.push(present.user),
                }
                Ok(())
            })?;
            added.extend(self.named.into_values().flatten());
            return Ok((added, removed));
        }
        for (user, wanted) in self.named {
            reader.budget.count(MEMBER_WEIGHT).map_err(request_error)?;
            match (wanted, reader.view.get::<GroupMember>((reader.scope, (group, user)))?) {
                (Some(wanted), None) => added.push(wanted),
                (Some(wanted), Some(present)) => {
                    if wanted.display.is_some() && wanted != present {
                        added.push(wanted);
                    }
                }
                (None, Some(_)) => removed.push(user),
                (None, None) => {}
            }
        }
        Ok((added, removed))
    }
}

/// The users in a path such as `members[value eq "…"]`. `None` for a path that selects members in another way.
fn selected_ids(path: &str, budget: &Budget) -> Result<Option<Vec<UserId>>, RequestError> {
    // Directories send thousands of these paths in one request, and the parser costs much more.
    let plain = path.strip_prefix("members[value eq \"").and_then(|rest| rest.strip_suffix("\"]"));
    if let Some(id) = plain.filter(|id| !id.contains(['"', '\\'])) {
        return Ok(Some(id.parse().into_iter().collect()));
    }
    let PatchPath::Value(selection) = patch::parse_path(path, budget).map_err(request_error)?
    else {
        return Ok(None);
    };
    let is_whole = selection.attr.uri.is_none()
        && is_members(&selection.attr.name)
        && selection.sub_attr.is_none();
    let mut ids = Vec::new();
    Ok((is_whole && collect_ids(&selection.filter, &mut ids)).then_some(ids))
}

/// Collects the users that a filter in brackets names. Returns false if it may select others.
pub fn collect_ids(filter: &ValFilter, ids: &mut Vec<UserId>) -> bool {
    match filter {
        ValFilter::Attr(AttrExp::Comparison(part, CompareOp::Eq, CompValue::Str(id)))
            if part.name.eq_ignore_ascii_case("value") =>
        {
            ids.extend(id.parse::<UserId>());
            true
        }
        ValFilter::Or(any) => any.iter().all(|one| collect_ids(one, ids)),
        _ => false,
    }
}
