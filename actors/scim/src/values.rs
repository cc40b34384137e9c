//! Changes of single values by PATCH operations.

use std::collections::{HashMap, HashSet};

use scim_v2::filter::{AttrExp, CompValue, CompareOp, ValFilter};
use serde_json::{Map, Value};

use crate::error::{INVALID_PATH, ScimError};
use crate::normalize::{self, is_primary};
use crate::patch::Operator;
use crate::path::{self, Attributes};
use crate::schema::{self, Attribute};

/// The parts of a complex value that the request clears with `null`.
pub fn cleared_parts(value: &Value) -> HashSet<String> {
    let members = value.as_object().into_iter().flatten();
    members.filter(|(_, value)| value.is_null()).map(|(name, _)| name.clone()).collect()
}

/// Adds or replaces the value of an attribute. Without a value, the attribute or its cleared parts are removed. Adding no
/// value to a list leaves the list.
pub fn set_value(
    container: &mut Attributes,
    name: &str,
    operator: Operator,
    value: Option<Value>,
    cleared: &HashSet<String>,
) {
    let Some(value) = value else {
        if cleared.is_empty() {
            let is_list = container.get(name).is_some_and(Value::is_array);
            if operator != Operator::Add || !is_list {
                container.remove(name);
            }
        } else if let Some(Value::Object(present)) = container.get_mut(name) {
            present.retain(|part, _| !cleared.contains(part));
        }
        return;
    };
    match (container.get_mut(name), value) {
        (Some(Value::Array(present)), Value::Array(new)) if operator == Operator::Add => {
            let primary = present.iter().position(is_primary);
            let mut positions = Positions::of(present);
            for item in new {
                if let Some(position) = positions.find(&item) {
                    merge(&mut present[position], item);
                } else {
                    positions.add(&item, present.len());
                    present.push(item);
                }
            }
            keep_one_primary(present, primary);
        }
        (Some(present @ Value::Object(_)), value @ Value::Object(_)) => {
            merge(present, value);
            if let Value::Object(present) = present {
                present.retain(|part, _| !cleared.contains(part));
            }
        }
        (_, value) => {
            container.insert(name.to_owned(), value);
        }
    }
}

/// Removes an attribute. With a value, some directories name the values of a list that they remove.
pub fn remove_values(container: &mut Attributes, name: &str, removed: Option<&Value>) {
    let removed = match removed {
        Some(Value::Array(items)) if items.is_empty() => return,
        Some(Value::Array(items)) => items.as_slice(),
        Some(single @ Value::Object(_)) => std::slice::from_ref(single),
        _ => &[],
    };
    match container.get_mut(name) {
        Some(Value::Array(items)) if !removed.is_empty() => {
            let removed = Positions::of(removed);
            items.retain(|item| removed.find(item).is_none());
            if items.is_empty() {
                container.remove(name);
            }
        }
        _ => {
            container.remove(name);
        }
    }
}

/// Sets or removes a part of a complex attribute: in each value, if it has several.
pub fn change_part(
    container: &mut Attributes,
    name: &str,
    definition: Option<&'static Attribute>,
    part: &str,
    value: Option<Value>,
) -> Result<(), ScimError> {
    if !container.contains_key(name) && value.is_some() {
        let empty = Value::Object(Map::new());
        let is_list = definition.is_some_and(|known| known.is_multi_valued);
        let empty = if is_list { Value::Array(vec![empty]) } else { empty };
        container.insert(name.to_owned(), empty);
    }
    match container.get_mut(name) {
        Some(Value::Array(items)) => {
            items.iter_mut().try_for_each(|item| change_item(item, definition, Some(part), &value))
        }
        Some(item) => {
            change_item(item, definition, Some(part), &value)?;
            if item.as_object().is_some_and(Map::is_empty) {
                container.remove(name);
            }
            Ok(())
        }
        None => Ok(()),
    }
}

/// Changes a part of one value or, without a part, merges another value into it.
pub fn change_item(
    item: &mut Value,
    definition: Option<&'static Attribute>,
    part: Option<&str>,
    value: &Option<Value>,
) -> Result<(), ScimError> {
    let value = value.clone().unwrap_or_default();
    let Some(part) = part else {
        if let Some(value) = normalize::item(definition, value)? {
            merge(item, value);
        }
        return Ok(());
    };
    let known = definition.and_then(|definition| schema::find(definition.attributes, part));
    let part = known.map_or(part, |known| known.name);
    let Value::Object(members) = item else {
        return Err(ScimError::new(INVALID_PATH, "path", format!("{part} is no part of a text")));
    };
    match normalize::value(known, part, value)? {
        Some(value) => members.insert(part.to_owned(), value),
        None => members.remove(part),
    };
    Ok(())
}

/// The value that a filter describes: `type eq "work"` describes `{"type": "work"}`.
pub fn described(filter: &ValFilter) -> Option<Attributes> {
    match filter {
        ValFilter::Attr(AttrExp::Comparison(path, CompareOp::Eq, value)) => {
            let value = match value {
                CompValue::Str(text) => Value::String(text.clone()),
                CompValue::True => Value::Bool(true),
                CompValue::False => Value::Bool(false),
                CompValue::Number(number) => Value::Number(number.clone()),
                CompValue::Null => return None,
            };
            Some(Map::from_iter([(path.name.clone(), value)]))
        }
        ValFilter::And(all) => {
            let parts = all.iter().map(described).collect::<Option<Vec<_>>>()?;
            Some(parts.into_iter().flatten().collect())
        }
        _ => None,
    }
}

fn merge(present: &mut Value, new: Value) {
    match (present, new) {
        (Value::Object(present), Value::Object(new)) => present.extend(new),
        (present, new) => *present = new,
    }
}

/// Positions of the values of a list by their identity, so that lists with many values cost little.
///
/// Two values are the same if they have the same `value`, and not two types.
#[derive(Default)]
struct Positions {
    typed: HashMap<(Value, Option<Value>), usize>,
    any: HashMap<Value, usize>,
}

impl Positions {
    fn of(items: &[Value]) -> Self {
        let mut positions = Self::default();
        items.iter().enumerate().for_each(|(position, item)| positions.add(item, position));
        positions
    }

    fn add(&mut self, item: &Value, position: usize) {
        let (value, value_type) = identity(item);
        self.any.entry(value.clone()).or_insert(position);
        self.typed.entry((value, value_type)).or_insert(position);
    }

    /// The position of the same value.
    fn find(&self, item: &Value) -> Option<usize> {
        let (value, value_type) = identity(item);
        if value_type.is_none() {
            return self.any.get(&value).copied();
        }
        let typed = self.typed.get(&(value.clone(), value_type));
        typed.or_else(|| self.typed.get(&(value, None))).copied()
    }
}

/// `value` and `type` of an item. One without `value` is only the same as an equal one.
fn identity(item: &Value) -> (Value, Option<Value>) {
    match path::part_of(item, Some("value")) {
        Some(value) => (value.clone(), path::part_of(item, Some("type")).cloned()),
        None => (item.clone(), None),
    }
}

/// A new primary value replaces the one before it.
pub fn keep_one_primary(items: &mut [Value], before: Option<usize>) {
    let has_several = items.iter().filter(|item| is_primary(item)).count() > 1;
    if has_several
        && let Some(item) = before.and_then(|before| items.get_mut(before))
        && let Some(members) = item.as_object_mut()
    {
        members.insert("primary".into(), Value::Bool(false));
    }
}
