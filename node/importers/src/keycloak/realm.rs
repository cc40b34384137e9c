//! The configuration of a Keycloak realm: its translation, and the parts that an import leaves out.

use std::collections::{BTreeMap, BTreeSet};

use janua_state::identity::groups::ROLE_PREFIX;
use serde_json::{Map, Value, json};

use super::roles::{Hierarchy, Role, RoleSet};
use super::{clients, ldap, settings};
use crate::export::{Configuration, is_valid_group_name};
use crate::user::{elements, flag, text};

/// The clients and roles that every realm has.
pub const BUILT_IN: [&str; 8] = [
    "account",
    "account-console",
    "admin-cli",
    "broker",
    "realm-management",
    "security-admin-console",
    "offline_access",
    "uma_authorization",
];

/// A list of a realm: its description, its JSON pointer, and the field that names an entry.
type List = (&'static str, &'static str, &'static str);

const CLIENTS: List = ("clients", "/clients", "clientId");
const FEDERATIONS: List =
    ("user federations", "/components/org.keycloak.storage.UserStorageProvider", "name");
const OTHER_LISTS: [List; 3] = [
    ("identity providers", "/identityProviders", "alias"),
    ("client policies", "/clientPolicies/policies", "name"),
    ("authentication flows", "/authenticationFlows", "alias"),
];

/// The settings of a realm: their description and their JSON pointer.
const SETTINGS: [(&str, &str); 3] = [
    ("password policy, except the length", "/passwordPolicy"),
    ("mail server", "/smtpServer/host"),
    ("login theme", "/loginTheme"),
];

/// Descriptions of the parts of a realm or a resource that are not imported.
pub type Notes = Vec<String>;

/// The differences that the tokens of all clients have.
const TOKEN_NOTES: [&str; 3] = [
    "all tokens: iss, jti, sid, acr and scope have other values; azp, typ, session_state and allowed-origins are \
     missing; Janua adds client_id, amr, auth_time, nickname and updated_at, and a first value of aud; \
     without an email address, there is no email_verified",
    "tokens of service accounts: sub is the client id; email_verified, clientHost and clientAddress are missing",
    "built-in scopes: the claims of address, phone, organization and the optional microprofile-jwt are not \
     translated",
];

/// A realm, with the facts about its users that the translation needs.
#[derive(Default)]
pub struct Realm {
    /// The fields of all files, without the users.
    pub fields: Value,
    pub users: UserFacts,
    pub hierarchy: Hierarchy,
    /// The roles that become groups: those that somebody has, and those that are not built in.
    pub roles: RoleSet,
    /// The names of the groups to create, also those of roles.
    pub groups: BTreeSet<String>,
    /// True if the realm has a user federation. Its directory chooses the names of its groups.
    pub has_directory: bool,
    /// The groups that a directory supplies, each with its roles.
    pub directory_groups: BTreeMap<String, RoleSet>,
    /// The attributes of users that a directory supplies, each with true for a list.
    pub ldap_attributes: BTreeMap<String, bool>,
    /// Descriptions of the groups that are left out.
    pub lost_groups: Notes,
}

/// The summary of the users of a realm.
#[derive(Default)]
pub struct UserFacts {
    /// True if a file has the list `users`.
    pub has_records: bool,
    /// The roles and groups that somebody has directly.
    pub roles: RoleSet,
    pub groups: BTreeSet<String>,
    pub groups_of_ldap_users: BTreeSet<String>,
    /// The names of all attributes.
    pub attributes: BTreeSet<String>,
    /// The users of service accounts, by their clients.
    pub services: BTreeMap<String, Value>,
    pub has_missing_email: bool,
    pub has_invalid_email: bool,
    /// True if a username is not valid in Janua.
    pub has_lost_username: bool,
}

impl Realm {
    /// Derives the roles and groups, after all files are read.
    pub fn resolve(&mut self) {
        let (hierarchy, users) = (Hierarchy::of(&self.fields), &self.users);
        self.roles =
            hierarchy.effective(users.roles.clone(), users.groups.iter().map(String::as_str));
        self.roles.extend(hierarchy.defaults.iter().filter(|_| users.has_records).cloned());
        self.roles.extend(hierarchy.defined().filter(|role| !role.is_built_in()).cloned());
        self.groups = self.roles.iter().map(Role::group).collect();
        let providers = Vec::from_iter(entries(&self.fields, FEDERATIONS).map(|(_, entry)| entry));
        self.ldap_attributes = providers.iter().flat_map(|it| ldap::attributes(it)).collect();
        self.has_directory = !providers.is_empty();
        for name in BTreeSet::from_iter(hierarchy.groups.keys().chain(&users.groups)) {
            // An export does not mark the copies of a directory's groups.
            let may_be_copy =
                users.groups_of_ldap_users.contains(name) || !users.groups.contains(name);
            let place = providers.iter().find_map(|provider| ldap::place_of_group(provider, name));
            match place.filter(|_| may_be_copy) {
                _ if is_role_group(name) => {
                    self.lost_groups
                        .push(format!("groups: {name}: the name begins like that of a role"));
                }
                Some(place) => {
                    let mut roles = hierarchy.effective(RoleSet::new(), [&**name]);
                    // The directory's group with the name of a subgroup may be another one.
                    let is_same = place == hierarchy.own_name(name) && !place.contains('/');
                    let fate = if is_same {
                        "go to the directory's group with this name"
                    } else {
                        "are lost"
                    };
                    let description = format!("groups: {name}: its roles {fate}");
                    self.lost_groups
                        .extend(names(&description, roles.iter().map(|role| &*role.name)));
                    roles.retain(|_| is_same);
                    self.directory_groups.insert(name.clone(), roles);
                }
                None => drop(self.groups.insert(name.clone())),
            }
        }
        let copies = self.directory_groups.keys().map(String::as_str);
        self.lost_groups.extend(names("groups that are left to the directory", copies));
        self.hierarchy = hierarchy;
    }

    /// The names in Janua of the directory's groups that have a role.
    pub fn directory_groups_with(&self, role: &Role) -> impl Iterator<Item = &str> {
        let paths = self.directory_groups.iter().filter(move |(_, roles)| roles.contains(role));
        // A local group with the name would take its place.
        paths.map(|(path, _)| self.hierarchy.own_name(path)).filter(|it| !self.groups.contains(*it))
    }

    /// The user of a client's service account. Keycloak creates a missing one with the default roles.
    pub fn service_account(&self, client_id: &str) -> Value {
        self.users.services.get(client_id).cloned().unwrap_or_else(|| {
            let mut user =
                json!({ "username": format!("service-account-{client_id}").to_lowercase() });
            for role in self.hierarchy.defaults.iter().filter(|_| self.users.has_records) {
                let list = match &role.client {
                    Some(client) => &mut user["clientRoles"][client],
                    None => &mut user["realmRoles"],
                };
                *list = elements(list).iter().cloned().chain([json!(role.name)]).collect();
            }
            user
        })
    }

    /// True if tokens need the imported usernames. With "Email as username", a username follows the address anyway.
    pub fn keeps_former_usernames(&self) -> bool {
        self.users.has_lost_username && !is_true(&self.fields["registrationEmailAsUsername"])
    }

    /// True for the name of an attribute that no user has.
    pub fn is_unused_attribute(&self, name: &str) -> bool {
        !matches!(name, "" | "id" | "username" | "email" | "firstName" | "lastName")
            && !self.users.attributes.contains(name)
            && !self.ldap_attributes.contains_key(name)
            && !self.hierarchy.group_attributes.contains(name)
    }

    /// True if the entries of a provider have ids by which Janua can find them.
    pub fn can_link_entries(&self, provider_id: &str) -> bool {
        let mut providers = entries(&self.fields, FEDERATIONS);
        providers.all(|(_, entry)| entry["id"] != provider_id || ldap::has_permanent_ids(entry))
    }
}

/// True if the name of a group could pass for that of a role.
pub fn is_role_group(name: &str) -> bool {
    name.to_lowercase().starts_with(ROLE_PREFIX)
}

/// The translation of an entry of a realm.
type Translate = fn(&Value, &Realm, &mut Notes) -> Result<Value, &'static str>;

/// Describes each part of a realm that an import without `--configuration` leaves out.
pub fn omissions(realm: &Value) -> Notes {
    let lists = [CLIENTS, FEDERATIONS].into_iter().filter_map(|list| describe(realm, list));
    lists.chain(untranslated(realm)).collect()
}

/// Translates a realm, and describes each part that the result lacks.
pub fn translate(realm: &Realm, notes: &mut Notes) -> Configuration {
    let clients = section(realm, CLIENTS, clients::translate, notes);
    let mut configuration = Configuration {
        source: "keycloak",
        settings: settings::translate(realm, notes),
        groups: Map::new(),
        resource_servers: resource_servers(&clients),
        clients,
        ldap_connections: section(realm, FEDERATIONS, ldap::translate, notes),
    };
    let mut taken = BTreeSet::new();
    for name in &realm.groups {
        if is_valid_group_name(name) && taken.insert(name.to_lowercase()) {
            configuration.groups.insert(name.clone(), json!({}));
        } else {
            notes.push(format!("groups: {name}: the name is invalid, or differs only in case"));
        }
    }
    if realm.keeps_former_usernames() {
        notes.push("usernames with @: tokens keep them, so a new user without a username has the user id as preferred_username".into());
    }
    if !configuration.clients.is_empty() {
        notes.extend(TOKEN_NOTES.map(String::from));
    }
    notes.extend(names("default groups of new users", texts(&realm.fields["defaultGroups"])));
    notes.extend(untranslated(&realm.fields));
    configuration
}

/// Creates the resource server with the scopes of all clients, if one has any.
fn resource_servers(clients: &Map<String, Value>) -> Map<String, Value> {
    let resources = Vec::from_iter(clients.values().flat_map(|it| elements(&it["resources"])));
    let Some(first) = resources.first() else { return Map::new() };
    let names = BTreeSet::from_iter(resources.iter().flat_map(|it| texts(&it["scopes"])));
    let scopes = Vec::from_iter(names.into_iter().map(|name| json!({ "name": name })));
    let server =
        json!({ "name": "Keycloak scopes", "identifier": first["identifier"], "scopes": scopes });
    Map::from_iter([("keycloak".into(), server)])
}

fn section(
    realm: &Realm,
    list: List,
    translate: Translate,
    notes: &mut Notes,
) -> Map<String, Value> {
    let (description, ..) = list;
    let mut section = Map::new();
    for (name, entry) in entries(&realm.fields, list) {
        let mut own = Notes::new();
        match translate(entry, realm, &mut own) {
            Ok(_) if section.contains_key(name) => own = vec!["left out: the name is taken".into()],
            Ok(entry) => {
                section.insert(name.to_owned(), entry);
            }
            Err(reason) => own.push(format!("left out: {reason}")),
        }
        notes.extend(own.iter().map(|note| format!("{description}: {name}: {note}")));
    }
    section
}

fn untranslated(realm: &Value) -> impl Iterator<Item = String> {
    let settings = SETTINGS.into_iter().filter_map(|(description, pointer)| {
        text(realm.pointer(pointer)?).map(|_| description.to_owned())
    });
    OTHER_LISTS.into_iter().filter_map(|list| describe(realm, list)).chain(settings)
}

/// Returns the entries of a list that are not built in, with their names.
fn entries(realm: &Value, (_, pointer, field): List) -> impl Iterator<Item = (&str, &Value)> {
    let all = realm.pointer(pointer).into_iter().flat_map(elements);
    all.filter(|entry| entry["builtIn"] != true)
        .filter_map(move |entry| Some((entry[field].as_str()?, entry)))
        .filter(|(name, _)| !BUILT_IN.contains(name) && !name.starts_with("default-roles-"))
}

fn describe(realm: &Value, list: List) -> Option<String> {
    let (description, ..) = list;
    names(description, entries(realm, list).map(|(name, _)| name))
}

/// Returns a note with some names, unless there are none.
pub fn names<'a>(description: &str, names: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let names = Vec::from_iter(names);
    (!names.is_empty()).then(|| format!("{description}: {}", names.join(", ")))
}

/// Returns the texts in a list.
pub fn texts(list: &Value) -> impl Iterator<Item = &str> {
    elements(list).iter().filter_map(Value::as_str)
}

/// True for `true`, also as text.
pub fn is_true(value: &Value) -> bool {
    flag(value) == true
}
