//! The roles of a realm, as groups of the tenant: `role:realm:NAME` and `role:client:CLIENT:NAME`.
//!
//! Janua has no hierarchy of groups. A user therefore joins the group of every role that Keycloak would put into a token.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::realm::{BUILT_IN, is_true, texts};
use crate::user::elements;

/// The start of the groups of client roles.
pub const CLIENT_PREFIX: &str = "role:client:";

/// A role of the realm, or of a client.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Role {
    pub client: Option<String>,
    pub name: String,
}

pub type RoleSet = BTreeSet<Role>;

/// The start of the groups for the roles of a client, or of the realm.
pub fn prefix(client: Option<&str>) -> String {
    let escape = |id: &str| id.replace('%', "%25").replace(':', "%3A");
    client.map_or("role:realm:".into(), |id| format!("{CLIENT_PREFIX}{}:", escape(id)))
}

impl Role {
    fn new(client: Option<&str>, name: &str) -> Self {
        Self { client: client.map(String::from), name: name.into() }
    }

    /// The name of its group.
    pub fn group(&self) -> String {
        prefix(self.client.as_deref()) + self.name.as_str()
    }

    /// True if every realm has the role.
    pub fn is_built_in(&self) -> bool {
        let name = self.client.as_deref().unwrap_or(&self.name);
        BUILT_IN.contains(&name) || name.starts_with("default-roles-")
    }
}

/// Reads a list of realm roles, and the lists of client roles in an object.
fn listed(of_realm: &Value, of_clients: &Value) -> RoleSet {
    let mut roles: RoleSet = texts(of_realm).map(|name| Role::new(None, name)).collect();
    for (client, names) in of_clients.as_object().into_iter().flatten() {
        roles.extend(texts(names).map(|name| Role::new(Some(client), name)));
    }
    roles
}

/// The roles that a user or a group has directly.
pub fn assigned(holder: &Value) -> RoleSet {
    listed(&holder["realmRoles"], &holder["clientRoles"])
}

/// The roles in the scope mappings of a `client` or a `clientScope`.
pub fn mapped(realm: &Value, kind: &str, name: &str) -> RoleSet {
    let of_clients = realm["clientScopeMappings"].as_object().into_iter().flatten();
    let lists = of_clients.map(|(client, list)| (Some(client.as_str()), list));
    let mut roles = RoleSet::new();
    for (client, list) in lists.chain([(None, &realm["scopeMappings"])]) {
        for mapping in elements(list).iter().filter(|mapping| mapping[kind] == name) {
            roles.extend(texts(&mapping["roles"]).map(|name| Role::new(client, name)));
        }
    }
    roles
}

/// The roles and groups of a realm.
#[derive(Default)]
pub struct Hierarchy {
    /// Each defined role, with the roles that it contains.
    composites: BTreeMap<Role, RoleSet>,
    /// Each group by its name in Janua, with its own roles and those of its parents.
    pub groups: BTreeMap<String, RoleSet>,
    /// The own name of each subgroup, by its name in Janua.
    pub subgroups: BTreeMap<String, String>,
    /// The names of the attributes of groups.
    pub group_attributes: BTreeSet<String>,
    /// The roles that a new user receives.
    pub defaults: RoleSet,
}

impl Hierarchy {
    /// Reads a realm. Keycloak adds the default role to one that was written by hand.
    pub fn of(realm: &Value) -> Self {
        let mut all = Self::default();
        all.add_groups(&realm["groups"], "", &RoleSet::new());
        let of_clients = realm["roles"]["client"].as_object().into_iter().flatten();
        let lists = of_clients.map(|(client, list)| (Some(client.as_str()), list));
        for (client, list) in lists.chain([(None, &realm["roles"]["realm"])]) {
            elements(list).iter().for_each(|role| all.add_role(client, role));
        }
        let usual = format!("default-roles-{}", realm["realm"].as_str().unwrap_or_default());
        let name = realm["defaultRole"]["name"].as_str().map_or(usual.to_lowercase(), Into::into);
        let (default, composites) = (Role::new(None, &name), &realm["defaultRole"]["composites"]);
        let contained = all.composites.entry(default.clone()).or_default();
        contained.extend(listed(&composites["realm"], &composites["client"]));
        contained.extend(listed(&realm["defaultRoles"], &Value::Null));
        if !realm["roles"]["client"]["account"].is_array() {
            let account = json!({ "account": ["manage-account", "view-profile"] });
            contained.extend(listed(&json!(["offline_access", "uma_authorization"]), &account));
            let links = Role::new(Some("account"), "manage-account-links");
            all.composites.insert(Role::new(Some("account"), "manage-account"), [links].into());
        }
        let groups = texts(&realm["defaultGroups"]).map(group_name);
        all.defaults = all.effective([default].into(), groups);
        all
    }

    fn add_role(&mut self, client: Option<&str>, role: &Value) {
        if let Some(name) = role["name"].as_str() {
            let contained = listed(&role["composites"]["realm"], &role["composites"]["client"]);
            self.composites.insert(Role::new(client, name), contained);
        }
    }

    fn add_groups(&mut self, groups: &Value, parent: &str, inherited: &RoleSet) {
        for group in elements(groups) {
            let by_name = || Some(format!("{parent}/{}", group["name"].as_str()?));
            let Some(path) = group["path"].as_str().map(String::from).or_else(by_name) else {
                continue;
            };
            let roles = inherited | &assigned(group);
            self.add_groups(&group["subGroups"], &path, &roles);
            self.groups.insert(group_name(&path).into(), roles);
            if let Some(own) =
                path.strip_prefix(&format!("{parent}/")).filter(|_| !parent.is_empty())
            {
                self.subgroups.insert(group_name(&path).into(), own.into());
            }
            let attributes = group["attributes"].as_object().into_iter().flatten();
            self.group_attributes.extend(attributes.map(|(name, _)| name.clone()));
        }
    }

    /// The name of a group without its parents.
    pub fn own_name<'a>(&'a self, name: &'a str) -> &'a str {
        self.subgroups.get(name).map_or(name, String::as_str)
    }

    /// The roles that the realm defines.
    pub fn defined(&self) -> impl Iterator<Item = &Role> {
        self.composites.keys()
    }

    /// Adds the roles of some groups, and all that composite roles contain.
    pub fn effective<'a>(
        &self,
        own: RoleSet,
        groups: impl IntoIterator<Item = &'a str>,
    ) -> RoleSet {
        let of_groups = groups.into_iter().filter_map(|name| self.groups.get(name)).flatten();
        let (mut open, mut all) = (Vec::from_iter(of_groups.chain(&own)), RoleSet::new());
        while let Some(role) = open.pop() {
            if all.insert(role.clone()) {
                open.extend(self.composites.get(role).into_iter().flatten());
            }
        }
        all
    }

    /// The roles that the tokens of a client may have; `None` for all.
    pub fn scope_of(&self, client: &Value, realm: &Value) -> Option<RoleSet> {
        let is_full = match &client["fullScopeAllowed"] {
            Value::Null => !is_true(&client["consentRequired"]),
            value => is_true(value),
        };
        let id = client["clientId"].as_str().filter(|_| !is_full)?;
        let mut roles = mapped(realm, "client", id);
        roles.extend(self.defined().filter(|role| role.client.as_deref() == Some(id)).cloned());
        Some(self.effective(roles, []))
    }
}

/// Converts the path `/staff/support` to the name `staff/support`.
pub fn group_name(path: &str) -> &str {
    path.strip_prefix('/').unwrap_or(path)
}
