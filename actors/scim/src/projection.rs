//! Selection of the attributes in a response: `attributes` and `excludedAttributes` (RFC 7644 §3.9).

use std::collections::HashSet;

use serde_json::{Map, Value};

use crate::path::{self, Attributes, Location};
use crate::schema::ResourceType;

/// The attributes that each response contains.
const ALWAYS_RETURNED: [&str; 2] = ["schemas", "id"];

/// The attributes that a response contains.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Projection {
    /// The attributes that the client wants; all if there are none.
    pub attributes: Vec<String>,
    /// The attributes that the client does not want.
    pub excluded: Vec<String>,
}

impl Projection {
    /// True if the response contains the members of groups. Large groups are then expensive.
    pub fn has_members(&self) -> bool {
        let names_members = |text: &String| path::parse(text).name.eq_ignore_ascii_case("members");
        if self.attributes.is_empty() {
            let is_whole = |text: &&String| path::parse(text).sub_attr.is_none();
            !self.excluded.iter().filter(is_whole).any(names_members)
        } else {
            self.attributes.iter().any(|text| {
                names_members(text) || path::parse(text).name.eq_ignore_ascii_case("group")
            })
        }
    }

    /// Selects the attributes of a resource.
    pub fn apply(&self, resource_type: ResourceType, resource: Attributes) -> Attributes {
        let locate = |text: &String| Location::new(resource_type, &resource, &path::parse(text));
        if !self.attributes.is_empty() {
            let mut selected = Attributes::new();
            for name in ALWAYS_RETURNED {
                if let Some(value) = resource.get(name) {
                    selected.insert(name.to_owned(), value.clone());
                }
            }
            let mut included = Vec::new();
            for location in self.attributes.iter().map(locate) {
                if !included.contains(&location) {
                    include(&mut selected, &resource, &location);
                    included.push(location);
                }
            }
            remove_absent_schemas(resource_type, &mut selected);
            return selected;
        }
        let excluded: Vec<_> = self.excluded.iter().map(locate).collect();
        let mut selected = resource;
        for location in excluded {
            exclude(&mut selected, &location);
        }
        remove_absent_schemas(resource_type, &mut selected);
        selected
    }
}

/// Removes the URNs of extensions that the response does not contain (RFC 7643 §3).
fn remove_absent_schemas(resource_type: ResourceType, resource: &mut Attributes) {
    let present: HashSet<_> = resource.keys().filter(|name| name.contains(':')).cloned().collect();
    if let Some(Value::Array(schemas)) = resource.get_mut("schemas") {
        schemas.retain(|urn| {
            urn == resource_type.schema().id
                || urn.as_str().is_some_and(|urn| present.contains(urn))
        });
    }
}

fn include(selected: &mut Attributes, resource: &Attributes, location: &Location) {
    let Some(name) = &location.attribute else {
        let source = location.container(resource).cloned().unwrap_or_default();
        match &location.extension {
            Some(urn) if !source.is_empty() => {
                selected.insert(urn.clone(), Value::Object(source));
            }
            Some(_) => {}
            None => selected.extend(source.into_iter().filter(|(name, _)| !name.contains(':'))),
        }
        return;
    };
    let Some(value) = location.value(resource) else { return };
    let value = match &location.sub_attribute {
        Some(part) => match part_of(value, part) {
            Some(value) => value,
            None => return,
        },
        None => value.clone(),
    };
    let target = match &location.extension {
        Some(urn) => {
            let extension = selected.entry(urn.clone()).or_insert(Value::Object(Map::new()));
            extension.as_object_mut()
        }
        None => Some(selected),
    };
    let Some(target) = target else { return };
    match target.get_mut(name) {
        Some(present) => combine(present, value),
        None => {
            target.insert(name.clone(), value);
        }
    }
}

/// One part of a complex value, or of each value of a list.
fn part_of(value: &Value, part: &str) -> Option<Value> {
    match value {
        Value::Array(items) => {
            let parts = items.iter().map(|item| part_of(item, part).unwrap_or(Map::new().into()));
            Some(Value::Array(parts.collect()))
        }
        Value::Object(members) => {
            let name = path::key(members, part)?;
            Some(Value::Object(Map::from_iter([(name.to_owned(), members[name].clone())])))
        }
        _ => None,
    }
}

/// Adds further parts of the same value.
fn combine(present: &mut Value, more: Value) {
    match (present, more) {
        (Value::Object(present), Value::Object(more)) => present.extend(more),
        (Value::Array(present), Value::Array(more)) => {
            present.iter_mut().zip(more).for_each(|(present, more)| combine(present, more));
        }
        _ => {}
    }
}

fn exclude(resource: &mut Attributes, location: &Location) {
    let Some(name) = &location.attribute else {
        if let Some(urn) = &location.extension {
            resource.remove(urn);
        }
        return;
    };
    let is_core = location.extension.is_none();
    if is_core && ALWAYS_RETURNED.contains(&name.as_str()) {
        return;
    }
    let container = match &location.extension {
        Some(urn) => resource.get_mut(urn).and_then(Value::as_object_mut),
        None => Some(resource),
    };
    let Some(container) = container else { return };
    let Some(part) = &location.sub_attribute else {
        container.remove(name);
        return;
    };
    let items = match container.get_mut(name) {
        Some(Value::Array(items)) => items.as_mut_slice(),
        Some(single) => std::slice::from_mut(single),
        None => &mut [],
    };
    for item in items.iter_mut().filter_map(Value::as_object_mut) {
        item.remove(part);
    }
}
