//! Settings of a tenant as an OpenID provider.

use serde::{Deserialize, Serialize};

/// Policy for OAuth clients.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct OpenidProvider {
    /// True if clients may register themselves (RFC 7591).
    pub dynamic_registration: bool,
    /// True if the URL of a metadata document is accepted as a `client_id`.
    pub client_metadata_documents: bool,
    /// Lifetime of an offline session from its last refresh, in seconds.
    pub offline_ttl: u64,
}

impl Default for OpenidProvider {
    fn default() -> Self {
        let offline_ttl = 30 * 24 * 3600;
        Self { dynamic_registration: false, client_metadata_documents: false, offline_ttl }
    }
}
