//! Groups of an export. They become groups of the tenant, which their names identify in a later import.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use janua::document::PATH;
use janua_importers::export::is_valid_group_name;
use janua_state::identity::groups::ROLE_PREFIX;
use reqwest::Method;
use serde_json::{Value, json};

use super::upload::{Target, Upload};
use crate::commands::apply::group_names;
use crate::commands::group::Group;
use crate::failure::Failure;
use crate::output::print_error;
use crate::reply::Resource;

/// Finds or creates each group in the tenant, and sets its `memberOf`.
pub async fn import<'a>(
    groups: &'a BTreeMap<String, BTreeSet<String>>,
    upload: &Upload,
) -> Result<HashMap<&'a str, Target>, Failure> {
    let mut targets = HashMap::new();
    if groups.is_empty() {
        return Ok(targets);
    }
    let present = upload.node.list::<Group>("/groups", &[], None).await?.items.into_iter();
    let mut present: HashMap<_, _> =
        present.map(|group| (group.name.to_lowercase(), group)).collect();
    if present.values().any(|group| group.managed_by.is_some()) {
        add_renamed(&mut present, upload).await?;
    }
    for name in groups.keys().map(String::as_str) {
        let impossible = |reason| Target::Impossible(format!("The group {name} {reason}"));
        let target = match present.get(&name.to_lowercase()) {
            Some(group) if group.name != name => {
                impossible("differs from another group only in case")
            }
            Some(group) if group.source != "api" => impossible("is managed by a directory"),
            Some(group) => Target::Existing(group.id.clone()),
            None if !is_valid_group_name(name) => {
                impossible("has a name that Janua does not allow")
            }
            None if upload.is_dry_run => Target::Planned,
            None => {
                let body = json!({ "name": name });
                let Resource { id } =
                    upload.send(Method::POST, "/groups", |request| request.json(&body)).await?;
                Target::Existing(id)
            }
        };
        present
            .entry(name.to_lowercase())
            .or_insert_with(|| Group { name: name.into(), ..Group::default() });
        targets.insert(name, target);
    }
    if !upload.is_dry_run {
        nest(groups, &targets, &present, upload).await?;
    }
    Ok(targets)
}

/// Lets each group that a document has renamed stand for its key there, which is its name in the export.
async fn add_renamed(present: &mut HashMap<String, Group>, upload: &Upload) -> Result<(), Failure> {
    let document: Value = upload.node.call(Method::GET, PATH, None).await?;
    let by_key = Vec::from_iter(group_names(&document).into_iter().filter_map(|(key, name)| {
        let group = present.get(&name.to_lowercase()).filter(|it| it.managed_by.is_some())?;
        Some((key.to_lowercase(), Group { name: key, ..group.clone() }))
    }));
    // Another group may have taken the former name. It must not receive the members.
    present.extend(by_key);
    Ok(())
}

/// Replaces the entries of `memberOf` that name a role or a group of the export.
async fn nest(
    groups: &BTreeMap<String, BTreeSet<String>>,
    targets: &HashMap<&str, Target>,
    present: &HashMap<String, Group>,
    upload: &Upload,
) -> Result<(), Failure> {
    let id_of = |name: &str| match targets.get(name) {
        Some(Target::Existing(id)) => Some(id.clone()),
        _ => None,
    };
    let roles = present.iter().filter(|(name, _)| name.starts_with(ROLE_PREFIX));
    let mut replaced = BTreeSet::from_iter(roles.map(|(_, group)| group.id.clone()));
    replaced.extend(groups.keys().filter_map(|name| id_of(name)));
    let mut removals = Vec::new();
    let mut additions = Vec::new();
    for (name, given) in groups {
        let Some((id, group)) = id_of(name).zip(present.get(&name.to_lowercase())) else {
            continue;
        };
        let before = BTreeSet::from_iter(group.member_of.iter().cloned());
        let mut after = &before - &replaced;
        after.extend(given.iter().filter_map(|name| id_of(name)));
        if group.managed_by.is_none() {
            removals.extend((!before.is_subset(&after)).then(|| (id.clone(), &before & &after)));
            additions.extend((!after.is_subset(&before)).then_some((id, after)));
        } else if before != after {
            print_error(&format!(
                "The roles of {name} change only with `janua apply`, because a document manages it."
            ));
        }
    }
    // In this order, an entry that has changed its direction forms no cycle.
    for (id, member_of) in removals.into_iter().chain(additions) {
        let path = format!("/groups/{id}");
        let body = json!({ "memberOf": member_of });
        upload.send::<Value>(Method::PATCH, &path, |request| request.json(&body)).await?;
    }
    Ok(())
}
