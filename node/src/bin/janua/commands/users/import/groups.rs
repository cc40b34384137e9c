//! Groups of an export. They become groups of the tenant, which their names identify in a later import.

use std::collections::{BTreeSet, HashMap};

use janua_importers::export::is_valid_group_name;
use janua_importers::user::text;
use reqwest::Method;
use serde_json::json;

use super::upload::{Target, Upload};
use crate::failure::Failure;

/// Finds or creates each group in the tenant.
pub async fn import<'a>(
    names: BTreeSet<&'a str>,
    upload: &Upload,
) -> Result<HashMap<&'a str, Target>, Failure> {
    let mut targets = HashMap::new();
    if names.is_empty() {
        return Ok(targets);
    }
    let present = upload.node.list("/groups", &[], None).await?.items.into_iter();
    let mut present: HashMap<_, _> =
        present.filter_map(|group| Some((group["name"].as_str()?.to_lowercase(), group))).collect();
    for name in names {
        let impossible = |reason| Target::Impossible(format!("The group {name} {reason}"));
        let body = json!({ "name": name });
        let target = match present.get(&name.to_lowercase()) {
            Some(group) if group["name"] != name => {
                impossible("differs from another group only in case")
            }
            Some(group) if group["source"] != "api" => impossible("is managed by a directory"),
            Some(group) => Target::Existing(text(&group["id"]).unwrap_or_default()),
            None if !is_valid_group_name(name) => {
                impossible("has a name that Janua does not allow")
            }
            None if upload.is_dry_run => Target::Planned,
            None => {
                let group =
                    upload.send(Method::POST, "/groups", |request| request.json(&body)).await?;
                Target::Existing(text(&group["id"]).unwrap_or_default())
            }
        };
        present.entry(name.to_lowercase()).or_insert(body);
        targets.insert(name, target);
    }
    Ok(targets)
}
