//! The section `mail` of the settings, and the name of the product.

use serde::{Deserialize, Serialize};

use super::Settings;

/// Appearance and delivery of mails.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields, default)]
pub struct Mail {
    /// Sender address.
    pub from: String,
    /// Default language, as a BCP 47 tag.
    pub locale: String,
    /// Name of the product.
    pub brand: String,
    /// URL of the tenant's own mail server, encrypted. It is never returned.
    #[serde(skip_serializing)]
    pub smtp_url: Option<String>,
    /// URL that is called for each mail, in place of a mail server.
    #[serde(rename = "webhookUrl")]
    pub relay_url: String,
    /// Key that signs the calls, encrypted. It is never returned.
    #[serde(skip_serializing)]
    pub secret: Option<String>,
}

impl Mail {
    /// True if the tenant does not use the mail server of the cluster.
    pub fn has_own_delivery(&self) -> bool {
        self.smtp_url.is_some() || !self.relay_url.is_empty()
    }
}

impl Settings {
    /// Returns the name of the product.
    pub fn brand(&self) -> &str {
        let names = [&self.mail.brand, &self.webauthn.rp_name];
        names.into_iter().find(|name| !name.is_empty()).map_or("Janua", String::as_str)
    }
}
