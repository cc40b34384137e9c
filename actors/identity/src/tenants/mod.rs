//! Tenants: creation, deletion, lists, settings and signing keys.

mod configuration;
mod lifecycle;
mod list;
mod logos;
mod mail;
mod offline;
mod tenant_registry;
mod texts;

use janua_actors::custom_claims;
use janua_actors::error::RequestError;
use janua_actors::runtime::{LocalNode, Runtime};
use janua_actors::settings::Settings;
use janua_base::url_source::UrlSource;
use serde_json::Value;

pub use self::configuration::{TenantChanges, TenantConfiguration, TenantInfo};
pub use self::list::{ListedTenant, LostTenantInfo, TenantFilter};
pub use self::logos::TenantLogos;
pub use self::offline::ForkReport;
pub use self::tenant_registry::{CreatedTenant, NewTenant};
pub use self::texts::{LanguageTexts, TenantTexts};

/// The tenants of a cluster.
#[derive(Clone, Copy)]
pub struct Tenants<'a> {
    runtime: &'a Runtime,
}

impl<'a> Tenants<'a> {
    /// Creates the handle.
    pub fn of(runtime: &'a Runtime) -> Self {
        Self { runtime }
    }
}

/// Merges a tenant's changes into the deployment's settings, and validates the result.
fn merge_settings(node: &LocalNode, changes: &Value) -> Result<Settings, RequestError> {
    let mut settings = node.defaults.merged(changes)?;
    custom_claims::validate_setting(&mut settings.tokens.claims)?;
    let url = &settings.sms.relay_url;
    if !url.is_empty() {
        let checked = node.outbound.check(url, UrlSource::Server);
        checked.map_err(|why| RequestError::field("settings.sms.webhookUrl", why))?;
    }
    Ok(settings)
}
