//! The client scopes of a client. Those that Janua lacks become the scopes of one resource server.

use std::sync::LazyLock;

use janua_actors::custom_claims::is_name;
use janua_openid_state::scopes::{GROUPS, OPENID, ORGANIZATION, STANDARD};
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::Value;

use super::realm::{Notes, texts};
use super::roles;
use crate::user::elements;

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

/// The names of a client's scopes, each with true for a default one.
fn assigned<'a>(client: &'a Value, realm: &'a Value) -> Vec<(&'a str, bool)> {
    let own = [&client["defaultClientScopes"], &client["optionalClientScopes"]];
    let inherited = [&realm["defaultDefaultClientScopes"], &realm["defaultOptionalClientScopes"]];
    let has_own = own.iter().any(|list| list.is_array());
    let lists = if has_own { own } else { inherited };
    let [mut defaults, mut optional] = lists.map(|list| Vec::from_iter(texts(list)));
    if !has_own && !realm["clientScopes"].is_array() {
        defaults.extend(["profile", "email", "roles"]);
        optional.extend(["phone", "offline_access"]);
    }
    let defaults = defaults.into_iter().map(|name| (name, true));
    defaults.chain(optional.into_iter().map(|name| (name, false))).collect()
}

/// The standard scopes that a client must not receive. `claims` are its translated ones.
///
/// Invariant: any user can add a scope to a request. Janua's own claims `groups` and `roles` would then pass for the
/// realm's, so `organization` is always denied, and `groups` unless a mapper replaces its claim in every token.
pub fn denied(client: &Value, realm: &Value, claims: &Value) -> Vec<&'static str> {
    let assigned = assigned(client, realm);
    let replaces_groups = elements(claims).iter().any(|claim| {
        claim["name"] == GROUPS
            && elements(&claim["in"]).len() == ClaimTarget::all().len()
            && claim["scope"].as_str().is_none_or(|scope| scope == GROUPS)
    });
    let is_allowed = |scope: &str| match scope {
        OPENID => true,
        ORGANIZATION => false,
        GROUPS if !replaces_groups => false,
        _ => assigned.iter().any(|(name, _)| *name == scope),
    };
    STANDARD.into_iter().filter(|scope| !is_allowed(scope)).collect()
}

/// A client scope of one client.
pub struct ClientScope<'a> {
    pub name: &'a str,
    pub is_default: bool,
    definition: &'a Value,
}

impl<'a> ClientScope<'a> {
    /// Resolves the scopes of a client, the default ones first.
    pub fn of(client: &'a Value, realm: &'a Value, notes: &mut Notes) -> Vec<Self> {
        let own = &realm["clientScopes"];
        let definitions = if own.is_array() { own } else { &*DEFINITIONS };
        let mut all: Vec<Self> = Vec::new();
        for (name, is_default) in assigned(client, realm) {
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
