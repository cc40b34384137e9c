//! Role mappings of organizations: the default role, and the roles that groups give.

use janua_actors::error::RequestError;
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::OrganizationId;
use janua_state::identity::role_mapping::{Remapping, RoleMapping, SetRoleMapping};

/// The role mappings of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct RoleMappings<'a> {
    tenant: &'a TenantRef,
}

impl<'a> RoleMappings<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the mapping of an organization.
    pub async fn get(self, organization: OrganizationId) -> Result<RoleMapping, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).role_mapping(organization)?)
    }

    /// Changes the mapping of the organization of the request. Its members have their new roles when this returns.
    ///
    /// # Errors
    ///
    /// The caller is no owner, or lacks the feature. A role is unknown, is `owner`, or is below the default role. A name
    /// is empty or too long, or there are too many entries.
    pub async fn set(
        self,
        context: &Context,
        changes: SetRoleMapping,
    ) -> Result<RoleMapping, RequestError> {
        let mapping = self.tenant.propose(context, changes).await?;
        self.complete_remapping(context).await?;
        Ok(mapping)
    }

    /// Runs the steps that update the roles in the organization of the request. If the request ends early, a background
    /// job completes them.
    pub async fn complete_remapping(self, context: &Context) -> Result<(), RequestError> {
        self.tenant.complete_job::<Remapping>(context.organization()?).await
    }
}
