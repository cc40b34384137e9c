//! The configuration of a Keycloak realm: its translation, and the parts that an import leaves out.

use std::collections::{BTreeMap, BTreeSet};

use janua_state::identity::groups::ROLE_PREFIX;
use serde_json::{Map, Value, json};

use super::flows::Flow;
use super::nesting::Nesting;
use super::roles::{self, Hierarchy, Role, RoleSet};
use super::{Options, clients, ldap, saml, scopes, settings};
use crate::export::{Configuration, Notes, is_valid_group_name};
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
const FLOWS: List = ("authentication flows", "/authenticationFlows", "alias");
const OTHER_LISTS: [List; 2] = [
    ("identity providers", "/identityProviders", "alias"),
    ("client policies", "/clientPolicies/policies", "name"),
];

/// The settings of a realm: their description and their JSON pointer.
const SETTINGS: [(&str, &str); 3] = [
    ("password policy, except the length", "/passwordPolicy"),
    ("mail server", "/smtpServer/host"),
    ("login theme", "/loginTheme"),
];

/// The differences that the tokens of all clients have.
const TOKEN_NOTES: [&str; 3] = [
    "all tokens: jti, sid, acr and scope have other values; session_state and allowed-origins are missing; \
     without --issuer, iss changes, and azp and typ are missing; \
     Janua adds client_id, amr, auth_time, nickname and updated_at, and a first value of aud; \
     without an email address, there is no email_verified",
    "tokens of service accounts: sub is the client id; email_verified, clientHost and clientAddress are missing; \
     the roles of a service account are constants in roleClaims.serviceRoles, and follow no group",
    "built-in scopes: the claims of address, phone and the optional microprofile-jwt are not translated",
];

/// A realm, with the facts about its users that the translation needs.
#[derive(Default)]
pub struct Realm {
    pub options: Options,
    /// The fields of all files, without the users.
    pub fields: Value,
    pub users: UserFacts,
    pub hierarchy: Hierarchy,
    /// The roles that become groups: those that somebody has, and those that are not built in.
    pub roles: RoleSet,
    /// The names of the groups to create, also those of roles.
    pub groups: BTreeSet<String>,
    /// The names that no group can have: invalid ones, and those that differ from another only in case.
    pub invalid_groups: BTreeSet<String>,
    pub nesting: Nesting,
    /// True if the realm has a user federation. Its directory chooses the names of its groups.
    pub has_directory: bool,
    /// The groups that a directory supplies, each with the name of its provider if it keeps its roles.
    pub directory_groups: BTreeMap<String, Option<String>>,
    /// The attributes of users that a directory supplies, each with true for a list.
    pub ldap_attributes: BTreeMap<String, bool>,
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
    /// The ids of the user federations with a user who is disabled or needs a second factor; each with true if
    /// all those users have an `LDAP_ID`.
    pub protected_federations: BTreeMap<String, bool>,
    /// The names of all attributes.
    pub attributes: BTreeSet<String>,
    /// The users of service accounts, by their clients.
    pub services: BTreeMap<String, Value>,
    pub has_missing_email: bool,
    pub has_invalid_email: bool,
    /// True if a username is not valid in Janua, or has another spelling there.
    pub has_lost_username: bool,
}

impl Realm {
    /// Derives the roles and groups, after all files are read.
    pub fn resolve(&mut self, notes: &mut Notes) {
        let hierarchy = Hierarchy::of(&self.fields);
        let users = &self.users;
        let mut used = &users.roles | &hierarchy.defaults;
        used.extend(hierarchy.defined().filter(|role| !roles::is_built_in(role)).cloned());
        used.extend(Flow::of_login(&self.fields, &Value::Null).factor_roles);
        used.insert(roles::offline());
        self.roles = hierarchy.effective(used, hierarchy.groups.keys().map(String::as_str));
        let mut groups = BTreeSet::from_iter(self.roles.iter().map(Role::group));
        let providers = Vec::from_iter(entries(&self.fields, FEDERATIONS));
        self.ldap_attributes = providers.iter().flat_map(|(_, it)| ldap::attributes(it)).collect();
        self.has_directory = !providers.is_empty();
        for name in BTreeSet::from_iter(hierarchy.groups.keys().chain(&users.groups)) {
            // An export does not mark the copies of a directory's groups.
            let may_be_copy =
                users.groups_of_ldap_users.contains(name) || !users.groups.contains(name);
            let place = providers
                .iter()
                .find_map(|(key, it)| Some((*key, ldap::place_of_group(it, name)?)));
            match place.filter(|_| may_be_copy && !self.options.local_groups.contains(name)) {
                _ if is_role_group(name) => {
                    notes.decide(format!("groups: {name}: the name begins like that of a role"));
                }
                Some((provider, place)) => {
                    // The directory's group with the name of a subgroup may be another one.
                    let is_same = place == hierarchy.own_name(name) && !place.contains('/');
                    self.directory_groups.insert(name.clone(), is_same.then(|| provider.into()));
                }
                None => drop(groups.insert(name.clone())),
            }
        }
        let copies = self.directory_groups.keys().map(String::as_str);
        if let Some(note) = names("groups that are left to the directory", copies) {
            notes.decide(format!("{note}; if it lacks one, import again with --local-group NAME before you apply the file"));
        }
        let mut taken = BTreeSet::new();
        (self.groups, self.invalid_groups) = groups
            .into_iter()
            .partition(|name| is_valid_group_name(name) && taken.insert(name.to_lowercase()));
        self.hierarchy = hierarchy;
        self.nesting = Nesting::of(self, notes);
    }

    /// All roles of a user of the export.
    pub fn roles_of(&self, user: &Value) -> RoleSet {
        self.hierarchy.effective(roles::assigned(user), super::groups_of(user))
    }

    /// The groups that the import creates for some roles.
    pub fn groups_of(&self, roles: &RoleSet) -> Vec<String> {
        roles.iter().map(Role::group).filter(|name| self.groups.contains(name)).collect()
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
pub fn omissions(realm: &Value) -> impl Iterator<Item = String> {
    let lists = [CLIENTS, FEDERATIONS, FLOWS].into_iter().filter_map(|list| describe(realm, list));
    lists.chain(untranslated(realm))
}

/// Translates a realm, and describes each part that the result lacks.
pub fn translate(
    realm: &Realm,
    providers: &BTreeMap<String, String>,
    notes: &mut Notes,
) -> Configuration {
    let settings = settings::translate(realm, providers, notes);
    let ldap_connections = section(realm, FEDERATIONS, ldap::translate, notes);
    let clients = section(realm, CLIENTS, clients::translate, notes);
    let configuration = Configuration {
        source: "keycloak",
        settings,
        groups: groups(realm, &ldap_connections, notes),
        resource_servers: resource_servers(realm, &clients),
        clients,
        ldap_connections,
    };
    if realm.keeps_former_usernames() {
        notes.push("usernames with @ or an unusual spelling: tokens keep them, so a new user without a username has the user id as preferred_username".into());
    }
    if configuration.clients.values().any(|client| client["saml"].is_null()) {
        notes.extend(TOKEN_NOTES.map(String::from));
    }
    notes.extend(untranslated(&realm.fields));
    configuration
}

/// Lists the groups that the import creates, and those of a directory that give roles.
fn groups(
    realm: &Realm,
    connections: &Map<String, Value>,
    notes: &mut Notes,
) -> Map<String, Value> {
    let entry =
        |name: &str| realm.nesting.member_of.get(name).map(|given| json!({ "memberOf": given }));
    let mut groups = Map::from_iter(
        realm.groups.iter().map(|name| (name.clone(), entry(name).unwrap_or(json!({})))),
    );
    for name in &realm.invalid_groups {
        notes.decide(format!("groups: {name}: the name is invalid, or differs only in case"));
    }
    let mut taken = BTreeSet::from_iter(realm.groups.iter().map(|name| name.to_lowercase()));
    for (path, provider) in &realm.directory_groups {
        let name = realm.hierarchy.own_name(path);
        let roles = realm.hierarchy.effective(RoleSet::new(), [&**path]);
        let describe = |fate: &str| {
            names(&format!("groups: {path}: its roles {fate}"), roles.iter().map(|it| &*it.name))
        };
        if let Some(provider) = provider.as_ref().filter(|key| connections.contains_key(*key))
            && let Some(mut entry) = entry(path)
            && is_valid_group_name(name)
            && !is_role_group(name)
            && taken.insert(name.to_lowercase())
        {
            entry["ldapConnection"] = json!(provider);
            groups.insert(name.into(), entry);
            notes.extend(describe("go to the directory's group with this name"));
        } else {
            notes.decisions.extend(describe("are lost"));
        }
    }
    groups
}

/// Creates the resource server with the scopes of all clients, if one has any.
fn resource_servers(realm: &Realm, clients: &Map<String, Value>) -> Map<String, Value> {
    let resources = Vec::from_iter(clients.values().flat_map(|it| elements(&it["resources"])));
    let Some(first) = resources.first() else { return Map::new() };
    let names = BTreeSet::from_iter(resources.iter().flat_map(|it| texts(&it["scopes"])));
    let scopes =
        Vec::from_iter(names.into_iter().map(|name| match scopes::required_roles(realm, name) {
            Some(roles) => json!({ "name": name, "groups": realm.groups_of(&roles) }),
            None => json!({ "name": name }),
        }));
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
        let mut own = Notes::default();
        let key = if saml::is_saml(entry) { saml::client_id(name) } else { name.into() };
        match translate(entry, realm, &mut own) {
            Ok(_) if section.contains_key(&key) => own.decide("left out: the name is taken"),
            Ok(entry) => {
                section.insert(key, entry);
            }
            Err(reason) if is_true(&entry["bearerOnly"]) => own.push(format!("left out: {reason}")),
            Err(reason) => own.decide(format!("left out: {reason}")),
        }
        let place = |note: &String| format!("{description}: {name}: {note}");
        notes.decisions.extend(own.decisions.iter().map(place));
        notes.extend(own.differences.iter().map(place));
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

/// True if a switch has any other value than `true`, such as `"false"` or a placeholder.
pub fn is_off(value: &Value) -> bool {
    !value.is_null() && !is_true(value)
}
