//! Composite roles, roles of groups and subgroups, as `memberOf`.

use std::collections::{BTreeMap, BTreeSet};

use super::realm::{Realm, names};
use super::roles::{Role, RoleSet};
use crate::export::Notes;

/// The limits of `memberOf` in a tenant: its entries, and the groups that they name.
const MAX_ENTRIES: usize = 10_000;
const MAX_NAMED_GROUPS: usize = 2000;

/// The entries of `memberOf`, by the names of groups.
#[derive(Default)]
pub struct Nesting {
    pub member_of: BTreeMap<String, BTreeSet<String>>,
    /// The roles in cycles, each with the first role of its cycle, which stands for all of them.
    heads: BTreeMap<String, String>,
}

impl Nesting {
    /// Derives the entries of all groups of a realm, also of those of a directory.
    pub fn of(realm: &Realm, notes: &mut Notes) -> Self {
        let mut nesting = Self::default();
        for cycle in cycles(realm) {
            let Some(head) = cycle.first().cloned() else { continue };
            let description = format!(
                "roles: composite roles form a cycle; their holders join {head}, which alone gives all"
            );
            notes.decisions.extend(names(&description, cycle.iter().map(String::as_str)));
            nesting.heads.extend(cycle.into_iter().map(|name| (name, head.clone())));
        }
        let mut entries = 0;
        let mut named = BTreeSet::new();
        for name in realm.groups.iter().chain(realm.directory_groups.keys()) {
            let mut given = nesting.targets(realm, realm.hierarchy.given_by(name));
            given.extend(nesting.heads.keys().filter(|it| nesting.head(it) == name).cloned());
            given.remove(nesting.head(name));
            if entries + given.len() > MAX_ENTRIES
                || named.len() + given.difference(&named).count() > MAX_NAMED_GROUPS
            {
                notes.decide(format!("groups: {name}: gives no roles, because the realm exceeds the limits of memberOf"));
            } else if !given.is_empty() {
                entries += given.len();
                named.extend(given.iter().cloned());
                nesting.member_of.insert(name.clone(), given);
            }
        }
        nesting
    }

    /// The group that stands for a role in a cycle. Any other name stays.
    pub fn head<'a>(&'a self, name: &'a str) -> &'a str {
        self.heads.get(name).map_or(name, String::as_str)
    }

    /// The groups that an entry names for some others. One that the import does not create is replaced by all that it gives.
    pub fn targets(&self, realm: &Realm, mut open: Vec<String>) -> BTreeSet<String> {
        let mut targets = BTreeSet::new();
        let mut replaced = BTreeSet::new();
        while let Some(name) = open.pop() {
            if realm.groups.contains(&name) {
                targets.insert(self.head(&name).to_owned());
            } else if replaced.insert(name.clone()) {
                open.extend(realm.hierarchy.given_by(&name));
            }
        }
        targets
    }
}

/// The groups of the roles that contain each other.
fn cycles(realm: &Realm) -> Vec<BTreeSet<String>> {
    // Exactly the roles of one cycle have the same effect.
    let mut by_effect = BTreeMap::<RoleSet, BTreeSet<String>>::new();
    for role in realm.groups.iter().filter_map(|name| Role::of_group(name)) {
        let name = role.group();
        by_effect.entry(realm.hierarchy.effective([role].into(), [])).or_default().insert(name);
    }
    by_effect.into_values().filter(|cycle| cycle.len() > 1).collect()
}
