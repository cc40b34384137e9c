//! Groups of an export. They become groups of the tenant, which their names identify in a later import.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use janua::document::PATH;
use janua_importers::export::is_valid_group_name;
use janua_importers::user::{Code, Problem};
use janua_state::identity::groups::ROLE_PREFIX;
use reqwest::Method;
use serde_json::{Value, json};

use super::summary::Summary;
use super::upload::{Target, Upload};
use crate::commands::apply::group_names;
use crate::commands::group::Group;
use crate::failure::Failure;
use crate::output::print_error;
use crate::reply::Resource;

/// Finds or creates each group in the tenant. Only `--overwrite` changes the `memberOf` of one that exists.
pub async fn import<'a>(
    groups: &'a BTreeMap<String, BTreeSet<String>>,
    upload: &Upload,
    summary: &mut Summary,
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
    let existing = HashSet::<_>::from_iter(present.keys().cloned());
    for (name, given) in roles_first(groups) {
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
                let member_of = Vec::from_iter(given.iter().filter_map(|it| id_of(&targets, it)));
                let body = json!({ "name": name, "memberOf": member_of });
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
    present.retain(|name, _| existing.contains(name));
    nest(groups, &targets, &present, upload, summary).await?;
    Ok(targets)
}

/// Orders the groups so that each follows those in its `memberOf`.
///
/// A group is then complete when it is created, so an interrupted import leaves none that would need `--overwrite`.
fn roles_first(groups: &BTreeMap<String, BTreeSet<String>>) -> Vec<(&str, &BTreeSet<String>)> {
    let mut waiting =
        BTreeMap::from_iter(groups.iter().map(|(name, given)| (name.as_str(), given)));
    let mut ordered = Vec::new();
    loop {
        let is_ready =
            |given: &BTreeSet<String>| given.iter().all(|it| !waiting.contains_key(it.as_str()));
        let (ready, rest): (BTreeMap<_, _>, _) =
            waiting.clone().into_iter().partition(|(_, given)| is_ready(given));
        if ready.is_empty() {
            ordered.extend(rest);
            return ordered;
        }
        ordered.extend(ready);
        waiting = rest;
    }
}

fn id_of(targets: &HashMap<&str, Target>, name: &str) -> Option<String> {
    match targets.get(name) {
        Some(Target::Existing(id)) => Some(id.clone()),
        _ => None,
    }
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
    summary: &mut Summary,
) -> Result<(), Failure> {
    let id_of = |name: &str| id_of(targets, name);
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
        let gains_planned =
            given.iter().any(|it| matches!(targets.get(it.as_str()), Some(Target::Planned)));
        if before == after && !gains_planned {
            continue;
        }
        if group.managed_by.is_some() {
            print_error(&format!(
                "The roles of {name} change only with `janua apply`, because a document manages it."
            ));
        } else if !upload.overwrites {
            let message = "The group has other roles in Janua, and only --overwrite changes them";
            summary.add_problems(name, None, vec![Problem::new(Code::Differs, message)]);
        } else if !upload.is_dry_run {
            removals.extend((!before.is_subset(&after)).then(|| (id.clone(), &before & &after)));
            additions.extend((!after.is_subset(&before)).then_some((id, after)));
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
