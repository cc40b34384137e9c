//! The copy that a receiver builds from payloads alone, as `docs/behaviour/events.md` describes it.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;

use janua_tests::webhook_receiver::Received;
use serde_json::Value;

pub const USER: &[&str] = &[
    "email",
    "firstName",
    "lastName",
    "emailVerified",
    "metadata",
    "externalId",
    "status",
    "hasPassword",
];
pub const ORGANIZATION: &[&str] = &["name", "slug", "settings"];
pub const MEMBER: &[&str] = &["email", "firstName", "lastName", "role", "status"];
pub const ROLE: &[&str] = &["name", "description", "permissions"];

/// The resources of a tenant by their ids. The keys of members and roles begin with the organization.
#[derive(Default)]
pub struct Data {
    pub users: BTreeMap<String, Value>,
    pub organizations: BTreeMap<String, Value>,
    pub members: BTreeMap<(String, String), Value>,
    pub roles: BTreeMap<(String, String), Value>,
    /// The members whom their directory has suspended.
    pub suspended: BTreeSet<(String, String)>,
}

/// Returns some fields of a resource.
pub fn select(resource: &Value, names: &[&str]) -> Value {
    names.iter().map(|name| (*name, resource[name].clone())).collect()
}

impl Data {
    /// Applies the events that an endpoint has received, each once.
    pub fn copy(received: &[Received], path: &str) -> Self {
        let mut data = Self::default();
        let mut seen = BTreeSet::new();
        for call in received.iter().filter(|call| call.path == path) {
            if seen.insert(&call.headers["webhook-id"]) {
                data.apply(&call.body);
            }
        }
        data
    }

    fn apply(&mut self, event: &Value) {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let object = &event["data"]["object"];
        let id = text(&object["id"]);
        let key = (text(&event["organizationId"]), id.clone());
        match event["type"].as_str().expect("a type") {
            "user.deleted" => drop(self.users.remove(&id)),
            name if name.starts_with("user.") && object.get("status").is_some() => {
                for (key, member) in self.members.iter_mut().filter(|((_, user), _)| *user == id) {
                    for name in MEMBER.iter().filter(|name| **name != "role") {
                        member[name] = object[name].clone();
                    }
                    if self.suspended.contains(key) {
                        member["status"] = "suspended".into();
                    }
                }
                self.users.insert(id, select(object, USER));
            }
            "organization.created" | "organization.updated" => {
                self.organizations.insert(id, select(object, ORGANIZATION));
            }
            "organization.deleted" => {
                self.organizations.remove(&id);
                self.roles.retain(|(organization, _), _| *organization != id);
            }
            "organization.member_removed" => {
                self.members.remove(&key);
                self.suspended.remove(&key);
            }
            "organization.member_added" | "organization.role_changed" => {
                self.members.insert(key, select(object, MEMBER));
            }
            "organization.member_suspended" => {
                self.suspended.insert(key.clone());
                self.members.insert(key, select(object, MEMBER));
            }
            "organization.member_reactivated" => {
                self.suspended.remove(&key);
                self.members.insert(key, select(object, MEMBER));
            }
            "role.created" | "role.updated" => drop(self.roles.insert(key, select(object, ROLE))),
            "role.deleted" => drop(self.roles.remove(&key)),
            _ => {}
        }
    }

    /// Describes each resource that differs from that of the API.
    pub fn differences(&self, api: &Self) -> Vec<String> {
        let mut found = differences(&self.users, &api.users);
        found.extend(differences(&self.organizations, &api.organizations));
        found.extend(differences(&self.members, &api.members));
        found.extend(differences(&self.roles, &api.roles));
        found
    }
}

fn differences<K: Ord + Debug>(copy: &BTreeMap<K, Value>, api: &BTreeMap<K, Value>) -> Vec<String> {
    let keys: BTreeSet<_> = copy.keys().chain(api.keys()).collect();
    let different = keys.into_iter().filter(|key| copy.get(*key) != api.get(*key));
    different.map(|key| format!("{key:?}: {:?}, API {:?}", copy.get(key), api.get(key))).collect()
}
