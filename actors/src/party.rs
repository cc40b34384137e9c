//! Parties of organizations in the fair pools (`janua_services::fair`).

use janua_base::ids::{OrganizationId, TenantNumber};
use janua_services::fair::Party;
use janua_state::view::View;

use crate::runtime::LocalNode;
use crate::tenant::TenantRef;

impl LocalNode {
    /// The party of an organization or, without one, of the tenant itself.
    ///
    /// Decision: organizations with the same owner divide one share. Anybody can create a hundred organizations.
    /// The owner comes from this node's replica, because an outdated one only affects the order of jobs.
    pub fn party(&self, tenant: TenantNumber, organization: Option<OrganizationId>) -> Party {
        let Some(organization) = organization else { return Party::of_tenant(tenant) };
        let records = self.shards.of(tenant).follow().ok();
        let owner = records
            .and_then(|records| View::new(&records, tenant).first_owner(organization).ok()?);
        Party::of_organization(tenant, owner, organization)
    }
}

impl TenantRef {
    /// The party of an organization or, without one, of the tenant itself.
    pub fn party(&self, organization: Option<OrganizationId>) -> Party {
        self.0.node.party(self.number(), organization)
    }
}
