//! The roles of a realm, as groups of the tenant: `role:realm:NAME` and `role:client:CLIENT:NAME`.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::successors;

pub use janua_state::identity::groups::GroupRole as Role;
use serde_json::{Value, json};

use super::realm::{BUILT_IN, is_role_group, is_true, texts};
use crate::user::elements;

pub type RoleSet = BTreeSet<Role>;

/// True if every realm has the role.
pub fn is_built_in(role: &Role) -> bool {
    let name = role.client.as_deref().unwrap_or(&role.name);
    BUILT_IN.contains(&name) || name.starts_with("default-roles-")
}

/// The role without which a user receives no offline token.
pub fn offline() -> Role {
    Role::new(None, "offline_access")
}

/// Reads the name of a role in an option. That of a client's role begins with the id of the client and a dot.
pub fn named(realm: &Value, name: &str) -> Role {
    let clients = elements(&realm["clients"]).iter().filter_map(|it| it["clientId"].as_str());
    let of_clients = clients
        .chain(["realm-management"])
        .filter_map(|id| Some(Role::new(Some(id), name.strip_prefix(id)?.strip_prefix('.')?)));
    of_clients.max().unwrap_or_else(|| Role::new(None, name))
}

/// True if some roles may leave no room for the other claims of a token.
pub fn may_exceed_token(roles: &RoleSet) -> bool {
    const MAX_BYTES: usize = 7680;
    let clients = BTreeSet::from_iter(roles.iter().filter_map(|role| role.client.as_ref()));
    let of_clients = clients.iter().map(|id| 2 * id.len() + r#""":{"roles":[]},"","#.len());
    roles.iter().map(|role| role.name.len() + r#""","#.len()).chain(of_clients).sum::<usize>()
        > MAX_BYTES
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
    /// Each group by its name in Janua, with its own roles.
    pub groups: BTreeMap<String, RoleSet>,
    /// The own name of each subgroup, by its name in Janua.
    pub subgroups: BTreeMap<String, String>,
    /// The names of the attributes of groups.
    pub group_attributes: BTreeSet<String>,
    /// The groups that a new user joins, with that of the default role.
    pub default_groups: Vec<String>,
    /// All roles that those give.
    pub defaults: RoleSet,
}

impl Hierarchy {
    /// Reads a realm. Keycloak adds the default role to one that was written by hand.
    pub fn of(realm: &Value) -> Self {
        let mut all = Self::default();
        all.add_groups(&realm["groups"], "");
        let of_clients = realm["roles"]["client"].as_object().into_iter().flatten();
        let lists = of_clients.map(|(client, list)| (Some(client.as_str()), list));
        for (client, list) in lists.chain([(None, &realm["roles"]["realm"])]) {
            elements(list).iter().for_each(|role| all.add_role(client, role));
        }
        let usual = format!("default-roles-{}", realm["realm"].as_str().unwrap_or_default());
        let name = realm["defaultRole"]["name"].as_str().map_or(usual.to_lowercase(), Into::into);
        let default = Role::new(None, &name);
        let composites = &realm["defaultRole"]["composites"];
        let contained = all.composites.entry(default.clone()).or_default();
        contained.extend(listed(&composites["realm"], &composites["client"]));
        contained.extend(listed(&realm["defaultRoles"], &Value::Null));
        for client in elements(&realm["clients"]) {
            contained.extend(
                texts(&client["defaultRoles"])
                    .map(|name| Role::new(client["clientId"].as_str(), name)),
            );
        }
        if !realm["roles"]["client"]["account"].is_array() {
            let account = json!({ "account": ["manage-account", "view-profile"] });
            contained.extend(listed(&json!(["offline_access", "uma_authorization"]), &account));
            let links = Role::new(Some("account"), "manage-account-links");
            all.composites.insert(Role::new(Some("account"), "manage-account"), [links].into());
        }
        let groups = Vec::from_iter(texts(&realm["defaultGroups"]).map(group_name));
        all.default_groups = groups
            .iter()
            .filter(|name| !is_role_group(name))
            .map(|&name| name.to_owned())
            .chain([default.group()])
            .collect();
        all.defaults = all.effective([default].into(), groups);
        all
    }

    fn add_role(&mut self, client: Option<&str>, role: &Value) {
        if let Some(name) = role["name"].as_str() {
            let contained = listed(&role["composites"]["realm"], &role["composites"]["client"]);
            self.composites.insert(Role::new(client, name), contained);
        }
    }

    fn add_groups(&mut self, groups: &Value, parent: &str) {
        for group in elements(groups) {
            let by_name = || Some(format!("{parent}/{}", group["name"].as_str()?));
            let Some(path) = group["path"].as_str().map(String::from).or_else(by_name) else {
                continue;
            };
            self.add_groups(&group["subGroups"], &path);
            self.groups.insert(group_name(&path).into(), assigned(group));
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

    fn parent<'a>(&self, name: &'a str) -> Option<&'a str> {
        name.strip_suffix(self.subgroups.get(name)?.as_str())?.strip_suffix('/')
    }

    /// The groups that a group gives directly: those of its roles, and its parent.
    pub fn given_by(&self, name: &str) -> Vec<String> {
        let roles =
            Role::of_group(name).map_or(self.groups.get(name), |it| self.composites.get(&it));
        let parent = self.parent(name);
        roles.into_iter().flatten().map(Role::group).chain(parent.map(String::from)).collect()
    }

    /// The roles that the realm defines.
    pub fn defined(&self) -> impl Iterator<Item = &Role> {
        self.composites.keys()
    }

    /// Adds the roles of some groups and their parents, and all that composite roles contain.
    pub fn effective<'a>(
        &self,
        own: RoleSet,
        groups: impl IntoIterator<Item = &'a str>,
    ) -> RoleSet {
        let groups =
            groups.into_iter().flat_map(|name| successors(Some(name), |&it| self.parent(it)));
        let of_groups = groups.filter_map(|name| self.groups.get(name)).flatten();
        let mut open = Vec::from_iter(of_groups.chain(&own));
        let mut all = RoleSet::new();
        while let Some(role) = open.pop() {
            if all.insert(role.clone()) {
                open.extend(self.composites.get(role).into_iter().flatten());
            }
        }
        all
    }

    /// The roles that the tokens of a client may have, without those that they contain; `None` for all.
    pub fn scope_of(&self, client: &Value, realm: &Value) -> Option<RoleSet> {
        let is_full = match &client["fullScopeAllowed"] {
            Value::Null => !is_true(&client["consentRequired"]),
            value => is_true(value),
        };
        let id = client["clientId"].as_str().filter(|_| !is_full)?;
        let mut roles = mapped(realm, "client", id);
        roles.extend(self.defined().filter(|role| role.client.as_deref() == Some(id)).cloned());
        Some(roles)
    }
}

/// Converts the path `/staff/support` to the name `staff/support`.
pub fn group_name(path: &str) -> &str {
    path.strip_prefix('/').unwrap_or(path)
}
