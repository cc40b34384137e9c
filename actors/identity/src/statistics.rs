//! Statistics of a tenant.

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_state::identity::statistics::{DayCounts, Totals};

impl TenantRef {
    /// Returns the totals, and the counts of the last days up to today.
    pub async fn statistics(&self, days: u64) -> Result<(Totals, Vec<DayCounts>), RequestError> {
        let records = self.0.shard.read().await?;
        let view = self.0.view(&records);
        Ok((view.totals()?, view.last_days(self.0.node.clock.now(), days)?))
    }
}
