//! The client scopes of a client. Those that Janua lacks become the scopes of one resource server.

use std::sync::LazyLock;

use janua_actors::custom_claims::is_name;
use janua_openid_state::scopes::STANDARD;
use serde_json::Value;

use super::realm::{Notes, texts};
use super::roles;
use crate::import::user::elements;

/// The client scopes with mappers that Keycloak gives a realm that defines none.
static DEFINITIONS: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_str(include_str!("built_in_scopes.json")).unwrap_or_default()
});

/// The client scopes that every realm has, besides the standard ones.
const BUILT_IN: [&str; 7] =
    ["acr", "address", "basic", "microprofile-jwt", "roles", "service_account", "web-origins"];

/// The client scopes whose claims have no translation. One note covers them for all clients.
const WITHOUT_CLAIMS: [&str; 7] =
    ["acr", "address", "basic", "organization", "phone", "service_account", "web-origins"];

/// A client scope of one client.
pub struct ClientScope<'a> {
    pub name: &'a str,
    pub is_default: bool,
    definition: &'a Value,
}

impl<'a> ClientScope<'a> {
    /// Resolves the scopes of a client, the default ones first.
    pub fn of(client: &'a Value, realm: &'a Value, notes: &mut Notes) -> Vec<Self> {
        let has_definitions = realm["clientScopes"].is_array();
        let definitions = if has_definitions { &realm["clientScopes"] } else { &*DEFINITIONS };
        let own = [&client["defaultClientScopes"], &client["optionalClientScopes"]];
        let inherited =
            [&realm["defaultDefaultClientScopes"], &realm["defaultOptionalClientScopes"]];
        let lists = if own.iter().any(|list| list.is_array()) { own } else { inherited };
        let [mut defaults, optional] = lists.map(|list| Vec::from_iter(texts(list)));
        if !has_definitions && !own.iter().any(|list| list.is_array()) {
            defaults.extend(["profile", "email", "roles"]);
        }
        let defaults = defaults.into_iter().map(|name| (name, true));
        let mut all: Vec<Self> = Vec::new();
        for (name, is_default) in defaults.chain(optional.into_iter().map(|name| (name, false))) {
            let is_ignored = WITHOUT_CLAIMS.contains(&name)
                || (!is_default && BUILT_IN.contains(&name))
                || all.iter().any(|other| other.name == name);
            let found = elements(definitions).iter().find(|scope| scope["name"] == name);
            let Some(definition) = found.filter(|_| !is_ignored) else { continue };
            if name != "offline_access" && !roles::mapped(realm, "clientScope", name).is_empty() {
                notes.push(format!("client scope {name}, with its claims: it depends on roles"));
            } else if !is_name(name) {
                notes.push(format!("client scope {name}, with its claims: the name is invalid"));
            } else {
                all.push(Self { name, is_default, definition });
            }
        }
        all
    }

    /// The protocol mappers of the scope.
    pub fn mappers(&self) -> &'a [Value] {
        elements(&self.definition["protocolMappers"])
    }

    /// True if the scope exists in Janua. A default one that tokens do not name only adds claims.
    pub fn is_granted(&self) -> bool {
        !self.is_default || self.definition["attributes"]["include.in.token.scope"] != "false"
    }

    /// True if it exists as a scope of the resource server.
    pub fn is_of_resource(&self) -> bool {
        self.is_granted() && !STANDARD.contains(&self.name)
    }
}
