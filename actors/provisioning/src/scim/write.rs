//! Changes of resources. One request is one command, also a bulk request.
//!
//! The new content is computed where the records are read, and proposed with the versions of the resources. If another
//! request has changed one of them in the meantime, the content is computed again.
//!
//! The members of a group may follow in steps. The request runs them before it responds. If it ends early, a background job
//! completes them.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_actors::settings::Registration;
use janua_actors::tenant::LimitKey;
use janua_base::ids::UserId;
use janua_base::records::Records;
use janua_identity::organizations::Organizations;
use janua_provisioning_state::scim::{Change, DryRun, Remove, ResourceIds, Write};
use janua_scim::budget::{self, Budget, Size};
use janua_scim::normalize;
use janua_scim::patch::{self, Operator, PatchOperation};
use janua_scim::path::{self, Attributes};
use janua_scim::schema::ResourceType;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::Feature;
use janua_state::identity::groups::GroupId;
use serde_json::Value;

use super::error::{is_bound, request_error};
use super::resource::{Reader, ResourceId};
use super::{ScimService, bulk, change, passwords};

/// The cost of the dry run of one operation, in values.
const DRY_RUN_WEIGHT: usize = 500;

/// The number of attempts, if other requests change the same resources.
const MAX_ATTEMPTS: usize = 8;

/// A change that a client requests.
#[derive(Debug, Clone)]
pub struct Operation {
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
    /// Reads a PATCH request. Beside a malformed operation, only the deactivation of a user applies.
    pub fn patch(resource_type: ResourceType, body: Attributes) -> Result<Self, RequestError> {
        let mut operations = Vec::new();
        let mut malformed = None;
        for operation in patch::parse(body).map_err(request_error)? {
            match operation {
                Ok(operation) => operations.push(operation),
                Err(error) => malformed = malformed.or(Some(error)),
            }
        }
        let action = Self::Patch(operations);
        match malformed {
            None => Ok(action),
            Some(_) if resource_type == ResourceType::User && action.deactivates() => {
                let path = Some("active".into());
                let value = Some(false.into());
                Ok(Self::Patch(vec![PatchOperation { operator: Operator::Replace, path, value }]))
            }
            Some(error) => Err(request_error(error)),
        }
    }

    /// True if the request has a value for an attribute, or for a part of it.
    pub(super) fn names(&self, attribute: &str) -> bool {
        let core = ResourceType::User.schema().id;
        let is_named = |path: &String| path::is_user_attribute(path, attribute);
        let names_in = |attributes: &Attributes| {
            let nested = path::get(attributes, core).and_then(Value::as_object);
            attributes.keys().chain(nested.into_iter().flat_map(Attributes::keys)).any(is_named)
        };
        match self {
            Self::Put(attributes) => names_in(attributes),
            Self::Patch(operations) => operations.iter().any(|one| match &one.path {
                Some(path) if !path.eq_ignore_ascii_case(core) => is_named(path),
                _ => one.value.as_ref().and_then(Value::as_object).is_some_and(names_in),
            }),
            Self::Delete => false,
        }
    }

    /// True if the last value of `active` in the request is false.
    pub(super) fn deactivates(&self) -> bool {
        let core = ResourceType::User.schema().id;
        let is_status = |path: &str| {
            path.to_lowercase().trim_end().ends_with("active")
                && path::is_user_attribute(path, "active")
        };
        let value_in = |attributes: &Attributes| {
            let nested = path::get(attributes, core).and_then(Value::as_object);
            let mut all = attributes.iter().chain(nested.into_iter().flatten());
            all.find(|(name, _)| is_status(name)).map(|(_, value)| value.clone())
        };
        let last = match self {
            Self::Put(attributes) => value_in(attributes),
            Self::Patch(operations) => operations.iter().rev().find_map(|one| {
                let value = one.value.as_ref().filter(|_| one.operator != Operator::Remove)?;
                match &one.path {
                    Some(path) if !path.eq_ignore_ascii_case(core) => {
                        is_status(path).then(|| value.clone())
                    }
                    _ => value_in(value.as_object()?),
                }
            }),
            Self::Delete => None,
        };
        let definition = ResourceType::User.attribute("active");
        last.is_some_and(|value| {
            normalize::value(definition, "active", value) == Ok(Some(false.into()))
        })
    }

    /// The cost of one pass over the content, in values.
    fn weight(&self) -> usize {
        match self {
            Self::Put(attributes) => budget::weight(attributes),
            Self::Patch(operations) => {
                let values = operations.iter().filter_map(|one| one.value.as_ref());
                operations.len() + values.map(|value| Size::of(value).weight()).sum::<usize>()
            }
            Self::Delete => 0,
        }
    }
}

/// The operations of a request, in the order in which they run.
struct Batch {
    operations: Vec<Operation>,
    /// Hash of the new password of each operation.
    hashes: Vec<Option<String>>,
    authorization: Authorization,
    /// True if the tenant accepts new accounts.
    may_register: bool,
}

/// Result of the dry run of a batch.
enum Computed {
    Changes(Vec<Change>),
    Failed { index: usize, error: RequestError },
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

/// Reduces the update of one group to its leavers, who must not keep the group for a lack of space. Returns true if it had
/// new members. The directory then receives the refusal, and sends these again.
fn omit_new_members(changes: &mut [Change]) -> bool {
    match changes {
        [Change::SaveGroup { added, removed, .. }] if !removed.is_empty() => {
            !std::mem::take(added).is_empty()
        }
        _ => false,
    }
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
        operations: Vec<Operation>,
    ) -> Result<BulkOutcome, RequestError> {
        self.tenant.check_authority(context, |context| context.require_owner()).await?;
        let ends_access = |one: &Operation| {
            matches!(one.action, Action::Delete) || (one.id.is_some() && one.action.deactivates())
        };
        let mut is_removal = matches!(&*operations, [one] if ends_access(one));
        if !operations.iter().all(ends_access) {
            Organizations::of(&self.tenant).features(context).await?.require(Feature::Scim)?;
        }
        let order = bulk::order(&operations);
        let mut unordered: Vec<_> = operations.into_iter().map(Some).collect();
        let mut operations: Vec<_> =
            order.iter().filter_map(|position| unordered[*position].take()).collect();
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
        let may_register = self.tenant.settings().await?.registration != Registration::Closed;
        let authorization = context.authorization.clone();
        let batch = Arc::new(Batch { operations, hashes, authorization, may_register });
        let mut refusal: Option<Rejection> = None;
        for _ in 0..MAX_ATTEMPTS {
            let mut failed = None;
            let mut omits_members = false;
            let written = self.tenant.propose_with(context, async {
                // Changes of one resource run one after the other, so that they seldom have to be repeated.
                let permit = match &*batch.operations {
                    [Operation { id: Some(id), .. }] => {
                        Some(self.tenant.enter(LimitKey::Resource(id.clone()), 1).await?)
                    }
                    _ => None,
                };
                let service = self.clone();
                let batch = batch.clone();
                match self
                    .run(move |records, budget| service.compute(records, budget, &batch))
                    .await?
                {
                    Computed::Changes(mut changes) => {
                        omits_members = refusal.is_some() && omit_new_members(&mut changes);
                        let prepared = if is_removal {
                            PreparedCommand::new(&Remove { changes })
                        } else {
                            PreparedCommand::new(&Write { changes })
                        };
                        Ok(prepared?.with_permit(permit))
                    }
                    Computed::Failed { index, error } => {
                        failed = Some(index);
                        Err(error)
                    }
                }
            });
            match (written.await, failed) {
                (Ok(accepted), _) => {
                    let ResourceIds(ids) = accepted.reply;
                    let ids = ids.into_iter().zip(&types);
                    let ids =
                        ids.map(|(id, resource_type)| ResourceId::from_bytes(*resource_type, id));
                    let mut ids: Vec<_> = order.iter().zip(ids).collect();
                    ids.sort();
                    let ids: Vec<_> = ids.into_iter().map(|(_, id)| id).collect();
                    self.complete_groups(&ids).await?;
                    return match refusal.filter(|_| omits_members) {
                        Some(refusal) => Err(refusal.into()),
                        None => Ok(BulkOutcome::Stored(ids)),
                    };
                }
                (Err(RequestError::Rejected(Rejection::WidensAccess, _)), _) => {
                    match refusal.take() {
                        Some(refusal) => return Err(refusal.into()),
                        None => is_removal = false,
                    }
                }
                (Err(RequestError::Rejected(rejection, _)), None)
                    if rejection.is_lack_of_space() && !is_removal =>
                {
                    (refusal, is_removal) = (Some(rejection), true);
                }
                (Err(RequestError::Rejected(Rejection::Stale, _)), _) => {
                    let named = batch.operations.iter().filter_map(|operation| {
                        ResourceId::parse(operation.resource_type, operation.id.as_ref()?).ok()
                    });
                    let named: Vec<_> = named.collect();
                    self.complete_groups(&named).await?;
                }
                (Err(error @ RequestError::Rejected(..)), Some(index)) if !is_bound(&error) => {
                    return Ok(BulkOutcome::Failed { index: order[index], error });
                }
                (Err(error), _) => return Err(error),
            }
        }
        Err(RequestError::Overloaded { retry_after: Duration::from_secs(1) })
    }

    /// Runs the remaining steps of the groups among these resources.
    async fn complete_groups(&self, ids: &[ResourceId]) -> Result<(), RequestError> {
        for id in ids {
            if let ResourceId::Group(id) = *id {
                crate::groups::complete(&self.tenant, self.scope, id).await?;
            }
        }
        Ok(())
    }

    /// Computes the changes of all operations.
    fn compute(
        &self,
        records: &dyn Records,
        budget: &Budget,
        batch: &Batch,
    ) -> Result<Computed, RequestError> {
        let Batch { operations, hashes, authorization, may_register } = batch;
        let cost = operations.iter().map(|one| DRY_RUN_WEIGHT + one.action.weight()).sum();
        budget.count(cost).map_err(request_error)?;
        let clock = &self.tenant.node().clock;
        let new_ids = operations.iter().map(|operation| match operation.resource_type {
            ResourceType::User => ResourceId::User(clock.new_id(UserId::new)),
            ResourceType::Group => ResourceId::Group(clock.new_id(GroupId::new)),
        });
        let new_ids: Vec<_> = new_ids.collect();
        let tenant = self.tenant.number();
        let now = clock.now();
        let features = self.tenant.node().default_self_service();
        let mut dry_run =
            DryRun::new(records, tenant, now, authorization.clone(), features, operations.len());
        let mut references: HashMap<String, String> = HashMap::new();
        for (operation, id) in operations.iter().zip(&new_ids) {
            if let (Some(bulk_id), None) = (&operation.bulk_id, &operation.id) {
                references.insert(format!("bulkId:{bulk_id}"), id.to_string());
            }
        }
        let mut changes = Vec::with_capacity(operations.len());
        for (index, operation) in operations.iter().enumerate() {
            let operation = bulk::resolve(operation, &references);
            let reader = Reader { view: dry_run.view(), ..self.reader(records, budget) };
            let new_id = new_ids[index];
            let password = hashes[index].clone();
            let change = change::compute(reader, &operation, new_id, password, *may_register);
            let applied = change.and_then(|change| Ok((dry_run.apply(change.clone())?, change)));
            let (id, change) = match applied {
                Ok(applied) => applied,
                Err(error) => return Ok(Computed::Failed { index, error }),
            };
            if let (Some(bulk_id), None) = (&operation.bulk_id, &operation.id) {
                // A new user may be an existing account.
                let id = ResourceId::from_bytes(operation.resource_type, id);
                references.insert(format!("bulkId:{bulk_id}"), id.to_string());
            }
            changes.push(change);
        }
        Ok(Computed::Changes(changes))
    }
}
