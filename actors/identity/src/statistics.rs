//! Statistics of a tenant.

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_state::identity::statistics::{DayCounts, Totals};

/// The statistics of a tenant.
#[derive(Clone, Copy)]
pub struct Statistics<'a> {
    tenant: &'a TenantRef,
}

impl<'a> Statistics<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Returns the totals, and the counts of the last days up to today.
    pub async fn read(self, days: u64) -> Result<(Totals, Vec<DayCounts>), RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        Ok((view.totals()?, view.last_days(self.tenant.node().clock.now(), days)?))
    }
}
