//! References between the operations of a bulk request.

use std::borrow::Cow;
use std::collections::HashMap;

use janua_scim::schema::ResourceType;
use serde_json::Value;

use super::write::{Action, Operation};

/// The order in which operations run. It is that of the request, unless an operation refers to a later one. New users then
/// come first: only groups have members that must exist.
pub fn order(operations: &[Operation]) -> Vec<usize> {
    let mut order: Vec<_> = (0..operations.len()).collect();
    let named = operations.iter().enumerate();
    let positions: HashMap<_, _> =
        named.filter_map(|(position, one)| Some((one.bulk_id.as_deref()?, position))).collect();
    let refers_ahead = operations.iter().enumerate().any(|(position, operation)| {
        refers_to(operation, &|bulk_id| positions.get(bulk_id).is_some_and(|at| *at > position))
    });
    if refers_ahead {
        order.sort_by_key(|position| {
            let operation = &operations[*position];
            operation.resource_type != ResourceType::User || operation.id.is_some()
        });
    }
    order
}

/// True if an operation refers to a `bulkId` that `selects` accepts.
fn refers_to(operation: &Operation, selects: &dyn Fn(&str) -> bool) -> bool {
    let is_reference = |text: &str| text.strip_prefix("bulkId:").is_some_and(selects);
    let in_value = |value: &Value| contains(value, &is_reference);
    operation.id.as_deref().is_some_and(is_reference)
        || match &operation.action {
            Action::Put(attributes) => attributes.values().any(in_value),
            Action::Patch(operations) => {
                operations.iter().filter_map(|one| one.value.as_ref()).any(in_value)
            }
            Action::Delete => false,
        }
}

fn contains(value: &Value, selects: &dyn Fn(&str) -> bool) -> bool {
    match value {
        Value::String(text) => selects(text),
        Value::Array(items) => items.iter().any(|item| contains(item, selects)),
        Value::Object(members) => members.values().any(|item| contains(item, selects)),
        _ => false,
    }
}

/// Replaces references to operations of the same bulk request by ids (RFC 7644 §3.7.2).
pub fn resolve<'a>(
    operation: &'a Operation,
    references: &HashMap<String, String>,
) -> Cow<'a, Operation> {
    if references.is_empty() || !refers_to(operation, &|_| true) {
        return Cow::Borrowed(operation);
    }
    let mut operation = operation.clone();
    if let Some(id) = operation.id.as_deref().and_then(|id| references.get(id)) {
        operation.id = Some(id.clone());
    }
    match &mut operation.action {
        Action::Put(attributes) => {
            attributes.values_mut().for_each(|value| replace(value, references));
        }
        Action::Patch(operations) => {
            for value in operations.iter_mut().filter_map(|one| one.value.as_mut()) {
                replace(value, references);
            }
        }
        Action::Delete => {}
    }
    Cow::Owned(operation)
}

fn replace(value: &mut Value, references: &HashMap<String, String>) {
    match value {
        Value::String(text) => {
            if let Some(id) = references.get(text) {
                text.clone_from(id);
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| replace(item, references)),
        Value::Object(members) => members.values_mut().for_each(|item| replace(item, references)),
        _ => {}
    }
}
