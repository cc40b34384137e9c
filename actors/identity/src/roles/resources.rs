//! Permissions of members for single resources.

use janua_actors::error::RequestError;
use janua_base::ids::{OrganizationId, UserId};
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::organizations::Member;
use janua_state::identity::roles::ResourceGrant;

use super::Roles;

impl Roles<'_> {
    /// Lists the grants of a member.
    pub async fn resource_grants(
        self,
        organization: OrganizationId,
        user: UserId,
        request: PageRequest,
    ) -> Result<Page<ResourceGrant>, RequestError> {
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        self.tenant
            .scan(self.tenant.payer(Some(organization)), move || {
                let view = tenant.view(&records);
                let member =
                    view.get::<Member>((organization, user))?.ok_or(Rejection::NotFound)?;
                Ok(view.resource_grants(&member, &request)?)
            })
            .await
    }
}
