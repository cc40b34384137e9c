//! SCIM 2.0: provisioning of users and groups by the directory of a customer. `janua_scim` has its syntax.

mod address;
mod bulk;
mod change;
pub mod error;
pub mod list;
mod members;
mod page_ids;
mod passwords;
pub mod resource;
#[cfg(test)]
mod tests;
mod tokens;
pub mod write;

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::payer::Payer;
use janua_base::records::Records;
use janua_scim::budget::Budget;
use janua_scim::projection::Projection;
use janua_state::frame::authorization::Authorization;
use janua_state::frame::command::Rejection;
use janua_state::frame::view::View;
use janua_state::identity::groups::Scope;
use serde_json::Value;

use self::resource::{Members, Reader, ResourceId};
pub use self::tokens::{GRACE, SERVICE_PATH, ScimCaller, ScimTokens};

/// Users and groups as resources, for one directory.
#[derive(Clone)]
pub struct ScimService {
    tenant: TenantRef,
    scope: Scope,
    base_url: String,
}

/// A resource for a response.
#[derive(Debug)]
pub struct ShownResource {
    /// The wanted attributes, as JSON.
    pub text: String,
    /// The version, which is also the `ETag`.
    pub version: String,
    /// URL of the resource.
    pub location: String,
}

impl ScimService {
    /// Creates the service for the organization of a caller or, without one, for all users of the tenant.
    pub fn new(tenant: &TenantRef, caller: &Authorization, base_url: String) -> Self {
        let scope = caller.organization.into();
        Self { tenant: tenant.clone(), scope, base_url }
    }

    /// The party whose share of the pools the directory uses.
    fn payer(&self) -> Payer {
        self.tenant.payer(self.scope.organization())
    }

    /// URL of a resource.
    pub fn location(&self, id: ResourceId) -> String {
        format!("{}{}/{id}", self.base_url, id.resource_type().endpoint())
    }

    /// Reads a resource with the attributes that a client wants.
    pub async fn show(
        &self,
        id: ResourceId,
        projection: Projection,
    ) -> Result<ShownResource, RequestError> {
        let members = if projection.has_members() { Members::All } else { Members::None };
        let service = self.clone();
        self.run(move |records, budget| {
            let resource = service.reader(records, budget).resource(id, &members, true)?;
            let resource = resource.ok_or(Rejection::NotFound)?;
            let version = resource::version_of(&resource).to_owned();
            let text = Value::Object(projection.apply(id.resource_type(), resource)).to_string();
            Ok(ShownResource { text, version, location: service.location(id) })
        })
        .await
    }

    /// Reads the versions of resources; `None` for one that does not exist.
    pub async fn versions(
        &self,
        ids: Vec<ResourceId>,
    ) -> Result<Vec<Option<String>>, RequestError> {
        let service = self.clone();
        self.run(move |records, budget| {
            let reader = service.reader(records, budget);
            let version = |id: &ResourceId| -> Result<_, RequestError> {
                let resource = reader.resource(*id, &Members::None, false)?;
                Ok(resource.map(|resource| resource::version_of(&resource).to_owned()))
            };
            ids.iter().map(version).collect()
        })
        .await
    }

    /// Runs work that reads the records of the shard: first inline, and again on a thread if it is too large.
    async fn run<T: Send + 'static>(
        &self,
        work: impl Fn(&dyn Records, &Budget) -> Result<T, RequestError> + Send + 'static,
    ) -> Result<T, RequestError> {
        let records = self.tenant.read().await?;
        {
            let budget = Budget::inline();
            let result = work(&records, &budget);
            if !budget.needs_thread() {
                return result;
            }
        }
        let budget = Budget::default();
        let _cancel = budget.cancel_on_drop();
        let read = move || work(&records, &budget);
        self.tenant.scan(self.payer(), read).await
    }

    fn reader<'a>(&'a self, records: &'a dyn Records, budget: &'a Budget) -> Reader<'a> {
        let view = View::new(records, self.tenant.number());
        Reader { view, scope: self.scope, base_url: &self.base_url, budget }
    }
}
