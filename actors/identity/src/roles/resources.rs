//! Permissions of members for single resources.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::{GrantResource, ResourceGrant, RevokeResource};

/// The grants for single resources in a tenant's organizations.
#[derive(Clone, Copy)]
pub struct ResourceGrants<'a> {
    tenant: &'a TenantRef,
}

impl<'a> ResourceGrants<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the grants of a member.
    pub async fn list(
        self,
        organization: OrganizationId,
        user: UserId,
        request: PageRequest,
    ) -> Result<Page<ResourceGrant>, RequestError> {
        let (tenant, records) = (self.tenant.clone(), self.tenant.read().await?);
        self.tenant
            .scan(self.tenant.payer(Some(organization)), move || {
                let view = tenant.view(&records);
                let member =
                    view.get::<Member>((organization, user))?.ok_or(Rejection::NotFound)?;
                Ok(view.resource_grants(&member, &request)?)
            })
            .await
    }

    /// Replaces the permissions for a resource of a member of the request's organization.
    pub async fn grant(
        self,
        context: &Context,
        user: UserId,
        grant: ResourceGrant,
    ) -> Result<ResourceGrant, RequestError> {
        self.tenant.propose(context, GrantResource { user, grant }).await
    }

    /// Removes the permissions for a resource of a member of the request's organization.
    pub async fn revoke(
        self,
        context: &Context,
        user: UserId,
        resource: String,
    ) -> Result<(), RequestError> {
        self.tenant.propose(context, RevokeResource { user, resource }).await
    }
}
