//! Groups whose name is a path, such as `staff/support`. The name does not follow a rename of `staff`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use super::difference::Plan;

#[derive(Deserialize)]
struct Groups {
    groups: BTreeMap<String, Option<Group>>,
}

#[derive(Deserialize)]
struct Group {
    name: Option<String>,
}

/// The names of a document's groups, by their keys.
pub fn group_names(document: &Value) -> BTreeMap<String, String> {
    let groups = Groups::deserialize(document).into_iter().flat_map(|it| it.groups);
    groups.map(|(key, group)| (key.clone(), group.and_then(|it| it.name).unwrap_or(key))).collect()
}

/// Names each group that keeps the former name of a renamed or deleted group in its path.
pub fn outdated(plan: &Plan, before: &Value, document: &Value) -> Vec<String> {
    let before = group_names(before);
    let mut given = group_names(document);
    let mut after = before.clone();
    for change in plan.changes.iter().filter(|change| !change.skipped) {
        let Some(key) = change.path.strip_prefix("groups.") else { continue };
        after.remove(key);
        after.extend(given.remove_entry(key));
    }

    let mut warnings = Vec::new();
    let renamed = before.iter().filter(|(key, former)| after.get(*key) != Some(former));
    for (key, former) in renamed.filter(|(_, former)| after.values().all(|name| name != *former)) {
        for name in after.values() {
            if let Some(rest) = name.strip_prefix(former).filter(|it| it.starts_with('/')) {
                let remedy = after.get(key).map(|new| format!("; rename it to {new}{rest}"));
                let remedy = remedy.unwrap_or_default();
                warnings.push(format!("The group {name} keeps the former path {former}{remedy}"));
            }
        }
    }
    warnings
}
