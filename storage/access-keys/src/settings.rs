//! The section `accessKeys` of a tenant's settings.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_state::frame::capability::SettingsSection;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::frame::feature_set::Features;
use janua_state::frame::view::View;
use janua_state::identity::tenants::Tenant;
use serde_json::{Value, json};

const YEAR: u64 = 365 * 24 * 3600;

pub(crate) const SECTION: SettingsSection = SettingsSection {
    name: KeySettings::NAME,
    defaults: || json!({ "enabled": false, "maxTtl": YEAR }),
    bounds: &[("maxTtl", 1, 100 * YEAR)],
};

/// Policy for access keys.
#[derive(Debug, Clone, Copy)]
pub struct KeySettings {
    pub is_enabled: bool,
    /// Maximum and default lifetime of a new key.
    pub max_ttl: Duration,
}

impl KeySettings {
    /// Name of the section.
    pub const NAME: &'static str = "accessKeys";

    /// Reads the section. Absent values have their defaults.
    pub fn of(section: Option<&Value>) -> Self {
        let section = section.unwrap_or(&Value::Null);
        let max_ttl = Duration::from_secs(section["maxTtl"].as_u64().unwrap_or(YEAR));
        Self { is_enabled: section["enabled"] == true, max_ttl }
    }

    /// Reads the stored settings.
    pub(crate) fn read(view: &View<'_>) -> Result<Self, StorageError> {
        let text = view.get::<Tenant>(())?.map(|tenant| tenant.settings).unwrap_or_default();
        let all: Value = serde_json::from_str(&text).unwrap_or_default();
        Ok(Self::of(all.get(Self::NAME)))
    }

    /// Reads the stored settings, and rejects a tenant that allows no keys.
    pub(crate) fn require_enabled(view: &View<'_>) -> Result<Self, ApplyError> {
        let settings = Self::read(view)?;
        if !settings.is_enabled {
            return Err(Rejection::FeatureNotEnabled(Features::default()).into());
        }
        Ok(settings)
    }
}
