//! The stored resources in the form of the document: with keys in the place of ids.

use std::collections::{BTreeMap, BTreeSet};

use janua_http::configuration::{Outline, Plan, Reference, Resource, SectionType};
use janua_http::error::{Code, Detail, Error, Problem};
use janua_state::identity::configuration::Mark;
use janua_state::identity::groups::{Group, GroupId, Scope};
use serde_json::{Map, Value};

use super::schema;

/// The resources of one section.
pub(super) struct Inventory {
    pub section: SectionType,
    /// The schema of a resource.
    pub schema: Value,
    /// The resources by their keys, with the fields of the document.
    pub resources: BTreeMap<String, Resource>,
    /// The marks by the same keys. A revoked resource may have only its mark.
    pub marks: BTreeMap<String, Mark>,
}

impl Inventory {
    /// Reads all sections.
    pub async fn read_all(plan: &Plan<'_>) -> Result<(Vec<Self>, Keys), Error> {
        let mut all = Vec::new();
        let mut keys = Keys::default();
        // A document can refer to the group of a directory without describing it.
        let groups = plan.view().list::<Group>(Scope::Tenant)?;
        for group in &groups {
            keys.insert(Group::SECTION, &group.name, &group.id.to_string());
        }
        for section in &plan.app.sections {
            tokio::task::yield_now().await;
            let inventory = Self::read(plan, *section)?;
            for (key, resource) in &inventory.resources {
                keys.insert(section.outline.name, key, &resource.definition.id);
            }
            all.push(inventory);
        }
        // Invariant: if another group has the name of a directory's group as its key, the name resolves to
        // neither, unless this document defines that key. Otherwise a second document could redirect a
        // reference, such as `mfaGroups: [staff]`, to a group of its own.
        for group in groups.into_iter().filter(|group| group.require_unmanaged().is_err()) {
            keys.directory_groups.insert(group.id.to_string(), group.name.clone());
            let id = group.id.to_string();
            let name = (Group::SECTION, group.name);
            if keys.ids.get(&name) != Some(&id) {
                keys.ids.remove(&name);
            }
        }
        for Self { section, schema, resources, .. } in &mut all {
            for (key, resource) in resources {
                keys.show(&section.outline, schema, key, &mut resource.fields);
            }
        }
        Ok((all, keys))
    }

    /// A managed resource keeps its key. Among the others, the oldest has the plain name.
    fn read(plan: &Plan<'_>, section: SectionType) -> Result<Self, Error> {
        let marks = plan.view().marks(section.outline.name)?;
        let mut taken: BTreeSet<_> = marks.values().map(|mark| mark.key.clone()).collect();
        let mut resources = BTreeMap::new();
        let mut repeated = Vec::new();
        for resource in (section.list)(plan)? {
            if let Some(mark) = marks.get(&resource.definition.id) {
                resources.insert(mark.key.clone(), resource);
            } else if resource.is_implicit {
                continue;
            } else if taken.insert(resource.key.clone()) {
                resources.insert(resource.key.clone(), resource);
            } else {
                repeated.push(resource);
            }
        }
        let mut numbers = BTreeMap::new();
        for resource in repeated {
            let number = numbers.entry(resource.key.clone()).or_insert(2_u32);
            while !taken.insert(format!("{}-{number}", resource.key)) {
                *number += 1;
            }
            resources.insert(format!("{}-{number}", resource.key), resource);
        }
        let marks = marks.into_values().map(|mark| (mark.key.clone(), mark)).collect();
        Ok(Self { schema: schema::of_resource(&section), section, resources, marks })
    }
}

/// The keys and ids of all resources, each with its section.
#[derive(Default)]
pub(super) struct Keys {
    ids: BTreeMap<(&'static str, String), String>,
    keys: BTreeMap<(&'static str, String), String>,
    /// The names of the groups of directories, by their ids.
    directory_groups: BTreeMap<String, String>,
}

impl Keys {
    /// Adds a resource, or replaces its key.
    pub fn insert(&mut self, section: &'static str, key: &str, id: &str) {
        self.ids.insert((section, key.into()), id.into());
        self.keys.insert((section, id.into()), key.into());
    }

    /// Marks a group as that of a directory.
    pub fn insert_directory_group(&mut self, name: &str, id: &str) {
        self.directory_groups.insert(id.into(), name.into());
    }

    /// Returns the names of groups to which fields of the document refer, and that do not exist.
    pub fn unknown_groups(&self, outline: &Outline, given: &Value) -> BTreeSet<String> {
        let keys = referred_keys(outline, Group::SECTION, given).into_iter();
        keys.filter(|(reference, key)| self.id_of(reference, key).is_none())
            .map(|it| it.1)
            .collect()
    }

    /// Removes a resource, so that nothing can refer to it. The group of a directory remains under its name.
    pub fn remove(&mut self, section: &'static str, key: &str, id: &str) {
        self.keys.remove(&(section, id.to_owned()));
        self.ids.remove(&(section, key.to_owned()));
        if let Some(name) = self.directory_groups.get(id) {
            self.ids.entry((section, name.clone())).or_insert(id.into());
            self.keys.insert((section, id.into()), name.clone());
        }
    }

    /// Converts fields of the API into those of the document. References to deleted resources are dropped.
    pub fn show(&self, outline: &Outline, schema: &Value, key: &str, fields: &mut Value) {
        remove_nulls(fields);
        for reference in outline.references {
            let key_of =
                |id: &Value| self.keys.get(&(reference.section, id.as_str()?.to_owned())).cloned();
            visit(fields, reference.path, "", &mut |object, name, _| {
                let shown: Option<Value> = match object.remove(name) {
                    None => return true,
                    // Sorted, because the order of ids differs between tenants.
                    Some(Value::Array(ids)) => Some(
                        ids.iter()
                            .filter_map(key_of)
                            .collect::<BTreeSet<_>>()
                            .into_iter()
                            .collect(),
                    ),
                    Some(id) => key_of(&id).map(Value::from),
                };
                object.extend(shown.map(|shown| (reference.name.to_owned(), shown)));
                object.contains_key(reference.name)
            });
        }
        remove_secrets(outline, fields);
        schema::remove_unknown(fields, schema);
        if let Value::Object(fields) = fields {
            fields.retain(|name, value| {
                outline.key_field != Some(name.as_str()) || value.as_str() != Some(key)
            });
        }
    }

    /// Converts fields of the document into those of the API.
    pub fn resolve(&self, outline: &Outline, given: &Value) -> Result<Value, Error> {
        let mut fields = if given.is_null() { Value::Object(Map::new()) } else { given.clone() };
        let mut unknown = None;
        for reference in outline.references {
            visit(&mut fields, reference.path, "", &mut |object, name, at| {
                let Some(mut value) = object.remove(reference.name) else { return true };
                let is_list = value.is_array();
                let keys = match &mut value {
                    Value::Array(keys) => keys.as_mut_slice(),
                    key => std::slice::from_mut(key),
                };
                // The order of an export, so that applying one changes nothing.
                keys.sort_by(|one, other| one.as_str().cmp(&other.as_str()));
                for key in keys {
                    let Value::String(key) = key else { continue };
                    if let Some(id) = self.id_of(reference, key) {
                        *key = id;
                    } else if !is_list
                        && reference.path.ends_with(reference.name)
                        && key.parse::<GroupId>().is_ok()
                    {
                        // The group is gone, so its entry is dropped.
                        return false;
                    } else if unknown.is_none() {
                        let rule = format!("\"{key}\" is not among the {}", reference.section);
                        let detail = Detail::new(format!("{at}{}", reference.name), rule);
                        unknown = Some(detail.of_kind(Problem::Conflict));
                    }
                }
                object.insert(name.into(), value);
                true
            });
        }
        unknown.map_or(Ok(fields), |detail| Err(Error::invalid(vec![detail])))
    }

    /// Returns the groups of directories among resolved fields, for their mark.
    ///
    /// Invariant: a name must still refer to the group that it referred to at the last apply, which `former`
    /// records. A directory can rename a group and give its name to another, whose members would then gain
    /// the access that the document grants.
    pub fn directory_groups(
        &self,
        fields: &Value,
        former: Option<&Mark>,
    ) -> Result<BTreeMap<String, String>, Error> {
        let ids = texts_in(fields);
        for (name, id) in former.iter().flat_map(|mark| &mark.directory_groups) {
            let present = self.ids.get(&(Group::SECTION, name.clone()));
            if present.is_some_and(|present| present != id && ids.contains(present.as_str())) {
                let message = format!(
                    "The name \"{name}\" now belongs to another group. Use the new name of the earlier group, or apply with force"
                );
                let detail = Detail::new("body", message.clone()).of_kind(Problem::Conflict);
                return Err(Error::new(Code::ValidationError, message).with_details(vec![detail]));
            }
        }
        let named = |id: &str| Some((self.directory_groups.get(id)?.clone(), id.to_owned()));
        Ok(ids.into_iter().filter_map(named).collect())
    }

    /// A field that has kept its name of the API also accepts an id.
    fn id_of(&self, reference: &Reference, key: &str) -> Option<String> {
        let as_id = reference.path.ends_with(reference.name).then(|| key.to_owned());
        let id = self.ids.get(&(reference.section, key.to_owned())).cloned().or(as_id)?;
        self.keys.contains_key(&(reference.section, id.clone())).then_some(id)
    }
}

/// Returns the keys of a section to which fields of the document refer.
pub(super) fn referred_keys(
    outline: &Outline,
    section: &str,
    given: &Value,
) -> Vec<(Reference, String)> {
    let mut fields = given.clone();
    let mut found = Vec::new();
    for reference in outline.references.iter().filter(|one| one.section == section) {
        visit(&mut fields, reference.path, "", &mut |object, _, _| {
            let keys = object.get(reference.name).map(texts_in).unwrap_or_default();
            found.extend(keys.into_iter().map(|key| (*reference, key.to_owned())));
            true
        });
    }
    found
}

fn remove_secrets(outline: &Outline, fields: &mut Value) {
    for path in outline.secrets {
        visit(fields, path, "", &mut |object, name, _| {
            object.remove(name);
            true
        });
    }
}

fn texts_in(value: &Value) -> BTreeSet<&str> {
    match value {
        Value::Object(fields) => fields.values().flat_map(texts_in).collect(),
        Value::Array(items) => items.iter().flat_map(texts_in).collect(),
        other => other.as_str().into_iter().collect(),
    }
}

fn remove_nulls(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            // In the access rule of a client, `null` is a value: every user.
            fields.retain(|name, field| !field.is_null() || name == "allow");
            for (name, field) in fields {
                // Among the claims that a workload must have, `null` is a value.
                if !(name == "claims" && field.is_object()) {
                    remove_nulls(field);
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        _ => {}
    }
}

/// Receives an object, the name of a field, and the object's path with a final dot. False removes the object from its list.
type Visitor<'a> = dyn FnMut(&mut Map<String, Value>, &str, &str) -> bool + 'a;

/// Visits each object that can have the field at a path.
fn visit(value: &mut Value, path: &str, at: &str, visitor: &mut Visitor<'_>) -> bool {
    match (value, path.split_once('.')) {
        (Value::Array(items), _) => {
            let mut index = 0_usize;
            items.retain_mut(|item| {
                let at = format!("{}[{index}].", at.trim_end_matches('.'));
                index += 1;
                visit(item, path, &at, visitor)
            });
        }
        (Value::Object(fields), None) => return visitor(fields, path, at),
        (Value::Object(fields), Some((first, rest))) => {
            for (name, field) in fields {
                if first == "*" || first == name.as_str() {
                    visit(field, rest, &format!("{at}{name:.128}."), visitor);
                }
            }
        }
        _ => {}
    }
    true
}
