//! Permissions of members for single resources.

use janua_actors::context::Context;
use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::{GrantResource, ResourceGrant, RevokeResource};

impl TenantRef {
    /// Lists the grants of a member.
    pub async fn resource_grants(
        &self,
        organization: OrganizationId,
        user: UserId,
        request: PageRequest,
    ) -> Result<Page<ResourceGrant>, RequestError> {
        let (tenant, records) = (self.0.clone(), self.0.shard.read().await?);
        self.scan(self.party(Some(organization)), move || {
            let view = tenant.view(&records);
            let member = view.get::<Member>((organization, user))?.ok_or(Rejection::NotFound)?;
            Ok(view.resource_grants(&member, &request)?)
        })
        .await
    }

    /// Replaces the permissions for a resource of a member of the request's organization.
    pub async fn grant_resource(
        &self,
        context: &Context,
        user: UserId,
        grant: ResourceGrant,
    ) -> Result<ResourceGrant, RequestError> {
        self.propose(context, GrantResource { user, grant }).await
    }

    /// Removes the permissions for a resource of a member of the request's organization.
    pub async fn revoke_resource(
        &self,
        context: &Context,
        user: UserId,
        resource: String,
    ) -> Result<(), RequestError> {
        self.propose(context, RevokeResource { user, resource }).await
    }
}
