//! The replies of the API that an import reads.

use janua_importers::user::{Code, Problem};
use serde::Deserialize;

use super::summary::Outcome;
use crate::commands::tenant::Provider;

/// The tenant that receives the users.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct CurrentTenant {
    pub id: String,
    pub slug: String,
    pub public_url: Option<String>,
    pub settings: Settings,
    pub providers: Vec<Provider>,
}

impl CurrentTenant {
    /// True if a provider is enabled, by the tenant or for all tenants.
    pub fn has_provider(&self, name: &str) -> bool {
        self.providers.iter().any(|provider| provider.id == name && provider.enabled)
    }
}

/// The settings of a tenant that affect an import.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Settings {
    pub usernames: Usernames,
    pub require_verified_email: bool,
}

/// The section `usernames` of the settings.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Usernames {
    pub email_optional: bool,
}

/// The SAML certificates of a tenant.
#[derive(Deserialize)]
pub struct SamlCertificates {
    pub certificates: Vec<SamlCertificate>,
}

/// A SAML certificate of a tenant.
#[derive(Deserialize)]
pub struct SamlCertificate {
    pub certificate: String,
    pub active: bool,
}

/// The reply to a batch of lines.
#[derive(Deserialize)]
pub struct BatchResult {
    #[serde(default)]
    pub results: Vec<LineResult>,
}

/// The result for one line of a batch.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct LineResult {
    pub line: u64,
    pub id: Option<String>,
    pub result: Outcome,
    pub suspended: Option<bool>,
    pub mfa_enabled: Option<bool>,
    pub signed_in: Option<bool>,
    pub errors: Vec<LineError>,
}

/// The reason for the failure of a line, or for the loss of one of its values.
#[derive(Deserialize)]
pub struct LineError {
    pub code: String,
    pub message: String,
}

impl LineResult {
    /// The errors as problems of a summary.
    pub fn problems(&self) -> impl Iterator<Item = Problem> {
        self.errors
            .iter()
            .map(|error| Problem::new(error.problem_code(self.result), &error.message))
    }
}

impl LineError {
    /// The code that a summary has for this error of a line with this outcome.
    pub fn problem_code(&self, outcome: Outcome) -> Code {
        let code =
            serde_json::from_value(self.code.as_str().into()).unwrap_or(Code::ValidationError);
        if outcome == Outcome::Failed || code.is_loss() { code } else { Code::FieldLost }
    }
}

/// A user whom an earlier import has created.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct ImportedUser {
    pub former_id: String,
    pub email: Option<String>,
    pub username: Option<String>,
    pub organizations: Vec<UserOrganization>,
}

/// An organization of such a user.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct UserOrganization {
    pub former_id: Option<String>,
}
