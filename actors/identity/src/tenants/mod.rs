//! Tenants: creation, deletion, lists, settings and signing keys.

mod configuration;
mod domains;
mod lifecycle;
mod list;
mod logos;
mod mail;
mod offline;
mod provider_secrets;
mod tenant_registry;
mod texts;

use janua_actors::error::RequestError;
use janua_actors::runtime::{LocalNode, Runtime};
use janua_actors::settings::Settings;
use janua_actors::tokens::custom_claims;
use janua_base::url_source::UrlSource;
use janua_state::identity::tenants::PublicAddress;
use serde_json::Value;

pub use self::configuration::{TenantChanges, TenantConfiguration, TenantInfo};
pub use self::list::{ListedTenant, LostTenantInfo, TenantFilter};
pub use self::logos::{image_media_type, parse_logo};
pub use self::offline::ForkReport;
pub use self::tenant_registry::{CreatedTenant, NewTenant};
pub use self::texts::LanguageTexts;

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
fn merge_settings(
    node: &LocalNode,
    address: &PublicAddress,
    changes: &Value,
) -> Result<Settings, RequestError> {
    let mut settings = node.settings_at(address, changes)?;
    // Stored settings are exempt: a copy has them without the address that they may need.
    let origins = settings.webauthn.parse_origins();
    origins.map_err(|rule| RequestError::field("settings.webauthn.origins", rule))?;
    custom_claims::validate_setting(&mut settings.tokens.claims)?;
    let url = &settings.sms.relay_url;
    if !url.is_empty() {
        let checked = node.outbound.check(url, UrlSource::Server);
        checked.map_err(|why| RequestError::field("settings.sms.webhookUrl", why))?;
    }
    Ok(settings)
}
