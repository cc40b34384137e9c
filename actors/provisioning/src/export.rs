//! The data that directories have sent about a user.

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{OrganizationId, UserId};
use janua_provisioning_state::scim::ScimUser;
use janua_state::identity::groups::Scope;

/// Lists the resources of a user, each with its organization. That of the tenant's own directory has none.
pub async fn resources_of(
    tenant: &TenantRef,
    user: UserId,
) -> Result<Vec<(Option<OrganizationId>, ScimUser)>, RequestError> {
    let records = tenant.read().await?;
    let view = tenant.view(&records);
    let mut found = Vec::new();
    for organization in view.organization_ids(user)?.into_iter().map(Some).chain([None]) {
        let scope = organization.map_or(Scope::Tenant, Scope::Organization);
        found.extend(view.get::<ScimUser>((scope, user))?.map(|resource| (organization, resource)));
    }
    Ok(found)
}
