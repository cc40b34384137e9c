//! The client scopes of a client. Those that Janua lacks become the scopes of one resource server.

use std::sync::LazyLock;

use janua_actors::tokens::custom_claims::is_name;
use janua_openid_state::scopes::{GROUPS, OFFLINE_ACCESS, OPENID, ORGANIZATION, STANDARD};
use janua_state::identity::tenants::claims::ClaimTarget;
use serde_json::Value;

use super::realm::{Realm, is_true, texts};
use super::roles::{self, RoleSet};
use super::saml::is_saml;
use crate::export::Notes;
use crate::user::elements;

/// The client scopes with mappers that Keycloak gives a realm that defines none.
static DEFINITIONS: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_str(include_str!("built_in_scopes.json")).unwrap_or_default()
});

/// The client scopes whose claims have no translation. One note covers them for all clients.
const WITHOUT_CLAIMS: [&str; 5] = ["acr", "address", "basic", "phone", "web-origins"];

/// The claims of Janua's scope `organization` that the owner of any organization controls.
pub const ORGANIZATION_CLAIMS: [&str; 2] = ["roles", "permissions"];

/// The names of a client's scopes, each with true for a default one.
fn assigned<'a>(client: &'a Value, realm: &'a Value) -> Vec<(&'a str, bool)> {
    let own = [&client["defaultClientScopes"], &client["optionalClientScopes"]];
    let inherited = [&realm["defaultDefaultClientScopes"], &realm["defaultOptionalClientScopes"]];
    let has_own = own.iter().any(|list| list.is_array());
    let lists = if has_own { own } else { inherited };
    let [mut defaults, mut optional] = lists.map(|list| Vec::from_iter(texts(list)));
    if !has_own && !realm["clientScopes"].is_array() {
        defaults.extend(["profile", "email", "roles", "role_list"]);
        optional.extend(["phone", OFFLINE_ACCESS, ORGANIZATION]);
    }
    let defaults = defaults.into_iter().map(|name| (name, true));
    defaults.chain(optional.into_iter().map(|name| (name, false))).collect()
}

/// The roles of which a user needs one to receive a scope; `None` if everybody receives it.
pub fn required_roles(realm: &Realm, scope: &str) -> Option<RoleSet> {
    let mapped = roles::mapped(&realm.fields, "clientScope", scope);
    (!mapped.is_empty()).then(|| realm.hierarchy.effective(mapped, []))
}

/// True for a standard scope that the realm limits to roles, which Janua cannot.
fn has_lost_limit(realm: &Realm, scope: &str) -> bool {
    scope != OFFLINE_ACCESS && STANDARD.contains(&scope) && required_roles(realm, scope).is_some()
}

/// The standard scopes that a client must not receive. `claims` are its translated ones.
///
/// Invariant: the scopes of Janua's own `groups`, `roles` and `permissions` claims are denied, unless the
/// client replaces those claims in every token. Otherwise a user could add such a scope to a request, and the
/// application would mistake Janua's values for those of the realm.
pub fn denied(client: &Value, realm: &Realm, claims: &Value) -> Vec<&'static str> {
    let assigned = assigned(client, &realm.fields);
    let replaces = |name: &str, scope: &str| {
        elements(claims).iter().any(|claim| {
            claim["name"] == name
                && elements(&claim["in"]).len() == ClaimTarget::all().len()
                && claim["scope"].as_str().is_none_or(|own| own == scope)
        })
    };
    let is_allowed = |scope: &str| match scope {
        OPENID => true,
        ORGANIZATION if !ORGANIZATION_CLAIMS.iter().all(|name| replaces(name, scope)) => false,
        GROUPS if !replaces(GROUPS, scope) => false,
        _ => assigned.iter().any(|(name, _)| *name == scope) && !has_lost_limit(realm, scope),
    };
    STANDARD.into_iter().filter(|scope| !is_allowed(scope)).collect()
}

/// A client scope of one client.
pub struct ClientScope<'a> {
    pub name: &'a str,
    pub is_default: bool,
    /// See [`required_roles`].
    pub roles: Option<RoleSet>,
    definition: &'a Value,
}

impl<'a> ClientScope<'a> {
    /// Resolves the scopes of a client, the default ones first.
    pub fn of(client: &'a Value, realm: &'a Realm, notes: &mut Notes) -> Vec<Self> {
        let own = &realm.fields["clientScopes"];
        let definitions = if own.is_array() { own } else { &*DEFINITIONS };
        let mut all: Vec<Self> = Vec::new();
        for (name, is_default) in assigned(client, &realm.fields) {
            let is_ignored = WITHOUT_CLAIMS.contains(&name)
                || (!is_default && name == "microprofile-jwt")
                || (name == ORGANIZATION && !is_true(&realm.fields["organizationsEnabled"]))
                || all.iter().any(|other| other.name == name);
            let found = elements(definitions).iter().find(|scope| scope["name"] == name);
            let found = found.filter(|scope| !is_ignored && is_saml(scope) == is_saml(client));
            let Some(definition) = found else { continue };
            if has_lost_limit(realm, name) {
                notes.decide(format!("client scope {name}, with its claims: it depends on roles"));
            } else if !is_name(name) && !is_saml(client) {
                notes.push(format!("client scope {name}, with its claims: the name is invalid"));
            } else {
                all.push(Self { name, is_default, roles: required_roles(realm, name), definition });
            }
        }
        all
    }

    /// The protocol mappers of the scope.
    pub fn mappers(&self) -> &'a [Value] {
        elements(&self.definition["protocolMappers"])
    }

    /// The name of the scope, if some tokens lack it.
    pub fn condition(&self) -> Option<&'a str> {
        (!self.is_default || self.roles.is_some()).then_some(self.name)
    }

    /// True if the scope exists in Janua. A default one that tokens do not name only adds claims.
    pub fn is_granted(&self) -> bool {
        self.condition().is_some()
            || self.definition["attributes"]["include.in.token.scope"] != "false"
    }

    /// True if it exists as a scope of the resource server.
    pub fn is_of_resource(&self) -> bool {
        self.is_granted() && !STANDARD.contains(&self.name)
    }
}
