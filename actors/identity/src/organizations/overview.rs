//! The data of the organization switcher, in one read.

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_actors::session::Overview;
use janua_state::frame::pagination::PageRequest;

use super::Organizations;

impl Organizations<'_> {
    /// Returns the caller's organizations, and the ways to a further one.
    ///
    /// Invariant: a restricted session sees only its own organization. The owner of that organization can open such a
    /// session, and must not learn where else the guest is a member or invited.
    pub async fn overview(self, caller: &SessionCaller) -> Result<Overview, RequestError> {
        let allows_creation = self.allows_creation(caller).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let memberships = view.organizations_of(caller.user())?;
        let mut organizations = Vec::from_iter(memberships.into_iter().map(|(own, _)| own));
        if let Some(only) = caller.active.restriction {
            organizations.retain(|organization| organization.id == only);
            return Ok(Overview {
                organizations,
                invitation_count: 0,
                can_create_organization: false,
            });
        }
        let first = PageRequest { limit: 1, ..PageRequest::default() };
        let now = self.tenant.node().clock.now();
        let invitation_count = view.invitations_for(&caller.active.user, &first, now)?.total;
        Ok(Overview { organizations, invitation_count, can_create_organization: allows_creation })
    }
}
