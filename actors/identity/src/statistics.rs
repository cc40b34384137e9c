//! Statistics of a tenant.

use janua_actors::error::RequestError;
use janua_actors::tenant::TenantRef;
use janua_state::identity::api_keys::{ApiKey, Usage};
use janua_state::identity::callbacks::application_rules;
use janua_state::identity::statistics::{DAY_MS, DayCounts, Totals};

/// Number of days with sample figures on a development server.
const SAMPLE_DAYS: u64 = 30;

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

    /// True if the tenant has a client, or a used API key. Its initial keys do not count, because setup scripts use them.
    pub async fn has_application(self) -> Result<bool, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        if application_rules().map_or(Ok(false), |rules| rules.has_clients(&view))? {
            return Ok(true);
        }
        for key in view.list::<ApiKey>(())?.iter().filter(|key| key.is_configurable) {
            if view.get::<Usage>(key.id)?.is_some_and(|usage| usage.last_used.is_some()) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Fills the days before the tenant's creation with the sample figures of a development server.
    ///
    /// Decision: the sample figures are added on each read and never stored. Stored ones would have no
    /// events, so the counters would no longer match the audit log.
    pub async fn add_sample_figures(self, days: &mut [DayCounts]) -> Result<(), RequestError> {
        let created = self.tenant.record().await?.created.unix_ms() / DAY_MS;
        for day in days {
            let age = created.saturating_sub(day.start.unix_ms() / DAY_MS);
            if (1..=SAMPLE_DAYS).contains(&age) {
                let noise = age * age * age % 11;
                day.sign_ups = 1 + noise / 5;
                day.logins = 2 + (SAMPLE_DAYS - age) / 2 + noise;
                day.failed_logins = noise % 4;
            }
        }
        Ok(())
    }
}
