//! SCIM 2.0: provisioning of users and groups by the directory of a customer.

mod bulk;
pub mod error;
pub mod filter;
pub mod list;
mod members;
mod normalize;
mod passwords;
pub mod patch;
pub mod path;
pub mod projection;
pub mod resource;
pub mod schema;
#[cfg(test)]
mod tests;
mod tokens;
mod values;
pub mod write;

use janua_storage::capability::organizations::OrganizationId;
use janua_storage::capability::scim::Scope;
use janua_storage::command::Rejection;

use self::path::Attributes;
use self::resource::{Reader, ResourceId};
pub use self::tokens::{GRACE, ScimCaller};
use crate::error::RequestError;
use crate::fair::Party;
use crate::tenant::TenantRef;

/// Users and groups as resources, for one directory.
pub struct ScimService {
    tenant: TenantRef,
    scope: Scope,
    base_url: String,
}

impl TenantRef {
    /// Returns the service for an organization or, without one, for all users of the tenant.
    pub fn scim(&self, organization: Option<OrganizationId>, base_url: String) -> ScimService {
        ScimService { tenant: self.clone(), scope: organization.into(), base_url }
    }
}

impl ScimService {
    /// The party whose share of the pools the directory uses.
    fn party(&self) -> Party {
        self.tenant.party(match self.scope {
            Scope::Tenant => None,
            Scope::Organization(id) => Some(id),
        })
    }

    /// URL of a resource.
    pub fn location(&self, id: ResourceId) -> String {
        format!("{}{}/{id}", self.base_url, id.resource_type().endpoint())
    }

    /// Reads a resource. Members of groups are read if they are wanted.
    pub async fn get(
        &self,
        id: ResourceId,
        with_members: bool,
    ) -> Result<Attributes, RequestError> {
        let is_long = with_members && self.has_many_members(id).await?;
        let (tenant, scope, base_url) = (self.tenant.0.clone(), self.scope, self.base_url.clone());
        let records = tenant.shard.read().await?;
        let read = move || {
            let reader = Reader { view: tenant.view(&records), scope, base_url: &base_url };
            reader.resource(id, with_members)?.ok_or_else(|| Rejection::NotFound.into())
        };
        if is_long { self.tenant.scan(self.party(), read).await } else { read() }
    }

    /// True for a group that is expensive to read.
    async fn has_many_members(&self, id: ResourceId) -> Result<bool, RequestError> {
        let ResourceId::Group(group) = id else { return Ok(false) };
        let records = self.tenant.0.shard.read().await?;
        let view = self.tenant.0.view(&records);
        Reader { view, scope: self.scope, base_url: &self.base_url }.has_many_members(group)
    }
}
