//! The forward authentication of a client.

use std::collections::BTreeMap;

use janua_http::request::json;
use janua_openid_state::{ClientSettings, ForwardAuth};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::client_types::set;

/// An application behind a reverse proxy. In a change, absent fields stay.
#[derive(Default, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct ClientForwardAuth {
    /// `https`, or `http` on loopback, without a path.
    #[schema(max_length = 255, example = "https://wiki.example.com")]
    origin: Option<String>,
    /// Further identity headers, each with its expression.
    #[serde(deserialize_with = "json::clearable")]
    #[schema(example = json!({ "X-Role": "'admins' in user.groups ? 'admin' : 'user'" }))]
    headers: Option<BTreeMap<String, String>>,
    /// True if scripts may send a personal access key as bearer token; false by default.
    access_keys: Option<bool>,
}

impl ClientForwardAuth {
    /// Applies the sent fields. Such a client is first-party.
    pub fn apply(&self, client: &mut ClientSettings) {
        let ForwardAuth { origin, headers, access_keys } =
            client.forward_auth.get_or_insert_default();
        set(origin, &self.origin);
        set(headers, &self.headers);
        set(access_keys, &self.access_keys);
        client.is_first_party = true;
    }
}
