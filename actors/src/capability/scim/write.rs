//! Changes of resources. One request is one command, also a bulk request.
//!
//! The new content is computed where the records are read, and proposed with the versions of the resources. If another
//! request has changed one of them in the meantime, the content is computed again.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use janua_storage::capability::scim::{
    Change, GroupId, GroupMember, Rehearsal, ResourceIds, ScimGroup, UserData, Write,
};
use janua_storage::command::Rejection;
use janua_storage::ids::UserId;
use serde_json::{Value, json};

use super::patch::{self, PatchOperation};
use super::path::{self, Attributes};
use super::resource::{self, Reader, ResourceId, user_attributes, version_of};
use super::schema::ResourceType;
use super::{ScimService, bulk, members, normalize, passwords};
use crate::context::Context;
use crate::error::RequestError;
use crate::proposal::PreparedCommand;
use crate::settings::Registration;
use crate::tenant::LimitKey;

/// The number of attempts, if other requests change the same resources.
const MOST_ATTEMPTS: usize = 8;

/// A change that a client requests.
#[derive(Debug, Clone)]
pub struct Operation {
    /// Type of the resource.
    pub resource_type: ResourceType,
    /// Id of the resource; `None` for a new one.
    pub id: Option<String>,
    /// The versions that the client accepts (`If-Match`); `None` for any.
    pub versions: Option<Vec<String>>,
    /// Name of the operation in references of a bulk request.
    pub bulk_id: Option<String>,
    /// The change itself.
    pub action: Action,
}

/// The new content of a resource.
#[derive(Debug, Clone)]
pub enum Action {
    /// Creates or replaces the resource.
    Put(Attributes),
    /// Changes some attributes.
    Patch(Vec<PatchOperation>),
    /// Deletes the resource.
    Delete,
}

impl Action {
    /// True if the request has a value for an attribute, or for a part of it.
    fn names(&self, attribute: &str) -> bool {
        let is_named = |path: &String| {
            let before_filter = path.split('[').next().unwrap_or_default();
            path::parse(before_filter).name.eq_ignore_ascii_case(attribute)
        };
        let names_in = |attributes: &Attributes| {
            let core = path::get(attributes, ResourceType::User.schema().id);
            let core = core.and_then(Value::as_object).into_iter().flat_map(Attributes::keys);
            attributes.keys().chain(core).any(is_named)
        };
        match self {
            Self::Put(attributes) => names_in(attributes),
            Self::Patch(operations) => operations.iter().any(|one| {
                one.path.as_ref().is_some_and(is_named)
                    || one.value.as_ref().and_then(Value::as_object).is_some_and(names_in)
            }),
            Self::Delete => false,
        }
    }
}

/// Result of several operations. Either all of them are stored, or none.
#[derive(Debug)]
pub enum BulkOutcome {
    /// The ids of the resources, in the order of the operations.
    Stored(Vec<ResourceId>),
    /// The first operation that failed.
    Failed {
        /// Position of the operation.
        index: usize,
        /// The reason.
        error: RequestError,
    },
}

impl ScimService {
    /// Makes one change, and returns the id of the resource.
    pub async fn write(
        &self,
        context: &Context,
        operation: Operation,
    ) -> Result<ResourceId, RequestError> {
        match self.write_all(context, vec![operation]).await? {
            BulkOutcome::Stored(ids) => ids.first().copied().ok_or(Rejection::NotFound.into()),
            BulkOutcome::Failed { error, .. } => Err(error),
        }
    }

    /// Makes several changes, or none of them.
    pub async fn write_all(
        &self,
        context: &Context,
        mut operations: Vec<Operation>,
    ) -> Result<BulkOutcome, RequestError> {
        let order = bulk::order(&operations);
        operations = order.iter().map(|position| operations[*position].clone()).collect();
        let types: Vec<_> = operations.iter().map(|operation| operation.resource_type).collect();
        let mut hashes = Vec::with_capacity(operations.len());
        for (index, operation) in operations.iter_mut().enumerate() {
            match passwords::hash(self, operation).await {
                Ok(hash) => hashes.push(hash),
                Err(error @ RequestError::Rejected(..)) => {
                    return Ok(BulkOutcome::Failed { index: order[index], error });
                }
                Err(error) => return Err(error),
            }
        }
        for _ in 0..MOST_ATTEMPTS {
            let mut failed = None;
            let written = self.tenant.propose_with(context, async {
                // Changes of one resource run one after the other, so that they seldom have to be repeated.
                let permit = match &*operations {
                    [Operation { id: Some(id), .. }] => {
                        Some(self.tenant.enter(LimitKey::Resource(id.clone()), 1).await?)
                    }
                    _ => None,
                };
                let changes = self.changes(context, &operations, &hashes, &mut failed).await?;
                Ok(PreparedCommand::new(&Write { changes })?.with_permit(permit))
            });
            match (written.await, failed) {
                (Ok(accepted), _) => {
                    let ResourceIds(ids) = accepted.reply;
                    let ids = ids.into_iter().zip(&types);
                    let ids =
                        ids.map(|(id, resource_type)| ResourceId::from_bytes(*resource_type, id));
                    let mut ids: Vec<_> = order.iter().zip(ids).collect();
                    ids.sort();
                    return Ok(BulkOutcome::Stored(ids.into_iter().map(|(_, id)| id).collect()));
                }
                (Err(RequestError::Rejected(Rejection::Stale, _)), _) => {}
                (Err(error @ RequestError::Rejected(..)), Some(index)) => {
                    return Ok(BulkOutcome::Failed { index: order[index], error });
                }
                (Err(error), _) => return Err(error),
            }
        }
        Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) })
    }

    /// Computes the changes of all operations. `failed` is set to the position of one that is rejected.
    async fn changes(
        &self,
        context: &Context,
        operations: &[Operation],
        hashes: &[Option<String>],
        failed: &mut Option<usize>,
    ) -> Result<Vec<Change>, RequestError> {
        let node = &self.tenant.0.node;
        let new_ids: Vec<_> = operations.iter().map(|_| node.clock.id_bits()).collect();
        let new_ids = new_ids.into_iter().zip(operations).map(|((ms, random), operation)| {
            match operation.resource_type {
                ResourceType::User => ResourceId::User(UserId::new(ms, random)),
                ResourceType::Group => ResourceId::Group(GroupId::new(ms, random)),
            }
        });
        let new_ids: Vec<_> = new_ids.collect();
        let may_register = self.tenant.settings().await?.registration != Registration::Closed;
        let records = self.tenant.0.shard.read().await?;
        let authorization = context.authorization.clone();
        let (tenant, now) = (self.tenant.number(), node.clock.now());
        let mut rehearsal = Rehearsal::new(&records, tenant, now, authorization);
        let mut references: HashMap<String, String> = HashMap::new();
        for (operation, id) in operations.iter().zip(&new_ids) {
            if let (Some(bulk_id), None) = (&operation.bulk_id, &operation.id) {
                references.insert(format!("bulkId:{bulk_id}"), id.to_string());
            }
        }
        let mut changes = Vec::with_capacity(operations.len());
        for (index, operation) in operations.iter().enumerate() {
            *failed = Some(index);
            let operation = &bulk::resolve(operation, &references);
            let reader = Reader {
                view: rehearsal.view(),
                scope: rehearsal.scope(),
                base_url: &self.base_url,
            };
            let change =
                change(reader, operation, new_ids[index], hashes[index].clone(), may_register)?;
            let id = rehearsal.apply(change.clone())?;
            if let (Some(bulk_id), None) = (&operation.bulk_id, &operation.id) {
                // A new user may be an existing account.
                let id = ResourceId::from_bytes(operation.resource_type, id);
                references.insert(format!("bulkId:{bulk_id}"), id.to_string());
            }
            changes.push(change);
        }
        *failed = None;
        Ok(changes)
    }
}

/// Computes the change of one operation.
fn change(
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
    let present = match operation.id {
        Some(_) => {
            let user = reader.view.scim_user(reader.scope, id)?.ok_or(Rejection::NotFound)?;
            require_version(operation, &reader.user(&user)?)?;
            Some(user)
        }
        None => None,
    };
    let expected = present.as_ref().map(|user| user.version()).unwrap_or_default();
    let mut attributes = match &operation.action {
        Action::Delete => return Ok(Change::DeleteUser { id, expected }),
        Action::Put(attributes) => {
            let is_active = present.as_ref().is_none_or(|user| user.is_active());
            let mut attributes = normalize::resource(ResourceType::User, attributes.clone())?;
            attributes.entry("active").or_insert(is_active.into());
            attributes
        }
        Action::Patch(_) => match &present {
            Some(user) => user_attributes(user)?,
            None => return Err(Rejection::NotFound.into()),
        },
    };
    apply_operations(operation, &mut attributes)?;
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
    let data = UserData { password, is_active, email, ..data };
    Ok(Change::UpdateUser { id, expected, data })
}

fn change_group(
    reader: Reader<'_>,
    operation: &Operation,
    id: GroupId,
) -> Result<Change, RequestError> {
    let present = match operation.id {
        Some(_) => {
            let group = reader.view.get::<ScimGroup>((reader.scope, id))?;
            let group = group.ok_or(Rejection::NotFound)?;
            require_version(operation, &reader.group(&group, false)?)?;
            Some(group)
        }
        None => None,
    };
    if let (Action::Patch(operations), Some(group)) = (&operation.action, &present)
        && let Some(named) = members::named(operations)
    {
        return members::change(reader, group, named);
    }
    let expected = present.as_ref().map(|group| group.version);
    let members = match &present {
        Some(_) => reader.view.list::<GroupMember>((reader.scope, id))?,
        None => Vec::new(),
    };
    let mut attributes = match &operation.action {
        Action::Delete => {
            return Ok(Change::DeleteGroup { id, expected: expected.unwrap_or_default() });
        }
        Action::Put(attributes) => normalize::resource(ResourceType::Group, attributes.clone())?,
        Action::Patch(_) => match &present {
            Some(group) => {
                let mut attributes = resource::parse(&group.attributes)?;
                let items = members.iter().map(|member| match &member.display {
                    Some(name) => json!({ "value": member.user.to_string(), "display": name }),
                    None => json!({ "value": member.user.to_string() }),
                });
                attributes.insert("members".into(), items.collect());
                attributes
            }
            None => return Err(Rejection::NotFound.into()),
        },
    };
    apply_operations(operation, &mut attributes)?;
    let wanted = resource::take_members(&mut attributes);
    let wanted_ids: BTreeSet<_> = wanted.iter().map(|member| member.user).collect();
    let before: HashMap<_, _> = members.iter().map(|member| (member.user, member)).collect();
    let removed = before.keys().filter(|user| !wanted_ids.contains(user)).copied();
    let mut removed: Vec<_> = removed.collect();
    removed.sort();
    let is_new = |member: &GroupMember| before.get(&member.user) != Some(&member);
    let added = wanted.into_iter().filter(is_new).collect();
    let mut data = resource::group_data(attributes)?;
    match &present {
        Some(group) => resource::keep_equal(&mut data.attributes, &group.attributes)?,
        None => reader.require_new_group(&data)?,
    }
    Ok(Change::SaveGroup { id, expected, data, added, removed })
}

fn apply_operations(
    operation: &Operation,
    attributes: &mut Attributes,
) -> Result<(), RequestError> {
    let Action::Patch(operations) = &operation.action else { return Ok(()) };
    for one in operations {
        patch::apply(operation.resource_type, attributes, one)?;
    }
    Ok(())
}

/// Rejects a resource that has none of the versions that the client accepts.
fn require_version(operation: &Operation, resource: &Attributes) -> Result<(), Rejection> {
    let version = version_of(resource);
    let is_accepted = operation.versions.as_ref().is_none_or(|versions| {
        versions.iter().any(|accepted| accepted == "*" || is_same_version(accepted, version))
    });
    if is_accepted { Ok(()) } else { Err(Rejection::PreconditionFailed) }
}

/// Compares entity tags. All are weak, and some clients send them without the mark.
pub fn is_same_version(one: &str, other: &str) -> bool {
    let opaque = |tag: &'_ str| tag.trim_start_matches("W/").trim_matches('"').to_owned();
    opaque(one) == opaque(other)
}
