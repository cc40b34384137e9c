//! The field `sdk` of a client.

use janua_openid_state::{ClientSettings, Sdk};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_types::set;

/// Fields that a configuration document can set if the client has `sdk`. All other fields keep their defaults.
pub(super) const FIELDS: [&str; 9] = [
    "clientId",
    "name",
    "sdk",
    "logoUrl",
    "homeUrl",
    "access",
    "claims",
    "requireVerifiedEmail",
    "enabled",
];

/// An application that uses an SDK of Janua. In a change, absent fields stay.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClientSdk {
    /// Origin of the application: `https`, or `http` on loopback, without a path. CORS allows it.
    #[schema(max_length = 255, example = "https://shop.example.com")]
    origin: Option<String>,
    /// Path at which the application receives its login codes; `/auth/callback` by default.
    #[schema(max_length = 255, pattern = r"^(/[\w.~-]+)+$", example = "/auth/callback")]
    callback_path: Option<String>,
}

impl ClientSdk {
    /// Applies the fields of the request. Removes a `homeUrl` that equals the old origin, so that it defaults to the new origin.
    pub fn apply(&self, client: &mut ClientSettings) {
        let Sdk { origin, callback_path } = client.sdk.get_or_insert_default();
        client.home_url.take_if(|url| url == origin);
        set(origin, &self.origin);
        set(callback_path, &self.callback_path);
    }
}
