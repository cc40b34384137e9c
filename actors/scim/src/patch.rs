//! PATCH operations (RFC 7644 §3.5.2), with the deviations of directories.
//!
//! - Operations have names in any case: `Replace` (Microsoft Entra ID).
//! - Without a path, the names in the value may be paths themselves: `name.givenName`.
//! - A filter in brackets that selects nothing creates the value that it describes: `emails[type eq "work"].value`.
//! - `replace` of a complex attribute keeps the parts that it does not name.

use janua_base::email::EmailAddress;
use scim_v2::filter::{PatchPath, PatchValuePath};
use serde_json::{Map, Value};

use crate::budget::{Budget, MAX_RESOURCE_BYTES, Size, too_large};
use crate::error::{INVALID_PATH, INVALID_SYNTAX, MUTABILITY, NO_TARGET, ScimError, TOO_MANY};
use crate::filter;
use crate::normalize::{self, invalid, is_primary};
use crate::path::{self, Attributes, Location};
use crate::schema::{self, Attribute, DataType, Mutability, ResourceType};
use crate::values::{
    change_item, change_part, cleared_parts, described, keep_one_primary, remove_values, set_value,
};

/// Maximum number of operations on one resource. Those that name members of a group do not count.
const MAX_OPERATIONS: usize = 1000;

/// The cost of parsing a path, in values.
const PATH_WEIGHT: usize = 100;

/// Kind of an operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Operator {
    /// Adds values.
    Add,
    /// Removes values.
    Remove,
    /// Replaces values.
    Replace,
}

/// One operation.
#[derive(Debug, Clone)]
pub struct PatchOperation {
    /// Kind of the operation.
    pub operator: Operator,
    /// The attribute that it changes; `None` for the whole resource.
    pub path: Option<String>,
    /// The new value.
    pub value: Option<Value>,
}

/// Reads the operations of a request. Each one may be malformed.
pub fn parse(mut body: Attributes) -> Result<Vec<Result<PatchOperation, ScimError>>, ScimError> {
    let invalid = |message: &str| ScimError::new(INVALID_SYNTAX, "Operations", message);
    let Some(Value::Array(operations)) = path::take(&mut body, "Operations") else {
        return Err(invalid("must be a list of operations"));
    };
    let parsed = operations.into_iter().map(|operation| {
        let Value::Object(mut operation) = operation else {
            return Err(invalid("must be objects"));
        };
        let operator = path::get(&operation, "op").and_then(Value::as_str).unwrap_or_default();
        let operator = match operator.to_ascii_lowercase().as_str() {
            "add" => Operator::Add,
            "remove" => Operator::Remove,
            "replace" => Operator::Replace,
            _ => return Err(invalid("op must be add, remove or replace")),
        };
        let path = match path::get(&operation, "path") {
            None | Some(Value::Null) => None,
            Some(Value::String(path)) => Some(path.trim().to_owned()),
            Some(_) => return Err(invalid("path must be a text")),
        };
        let value = path::take(&mut operation, "value");
        if operator == Operator::Add && value.is_none() {
            return Err(self::invalid("value", "is required"));
        }
        Ok(PatchOperation { operator, path: path.filter(|path| !path.is_empty()), value })
    });
    Ok(parsed.collect())
}

/// Parses the path of an operation.
pub fn parse_path(text: &str, budget: &Budget) -> Result<PatchPath, ScimError> {
    filter::require_length("path", text)?;
    budget.spend_on_operations(PATH_WEIGHT + text.len() / 4)?;
    text.parse::<PatchPath>()
        .map_err(|error| ScimError::new(INVALID_PATH, "path", error.to_string()))
}

/// Applies operations to a resource.
///
/// Invariant: the size limit is checked after each operation, and before an operation copies its value.
/// Otherwise a small request that writes one value into every item of a long list could exhaust the memory
/// before a final check.
pub fn apply(
    resource_type: ResourceType,
    mut resource: Attributes,
    operations: &[PatchOperation],
    budget: &Budget,
) -> Result<Attributes, ScimError> {
    require_count(operations.len())?;
    let members = resource.get("members").filter(|_| resource_type == ResourceType::Group);
    let mut patch = Patch {
        resource_type,
        operator: Operator::Add,
        budget,
        max_bytes: MAX_RESOURCE_BYTES + members.map_or(0, |members| Size::of(members).bytes),
        size: Size::of_attributes(&resource),
        count: 0,
        resource: &mut resource,
    };
    for PatchOperation { operator, path, value } in operations {
        patch.operator = *operator;
        match path {
            Some(path) => patch.apply_at(path, value.as_ref())?,
            None if *operator == Operator::Remove => {
                return Err(ScimError::new(NO_TARGET, "path", "remove needs a path"));
            }
            None => patch.apply_to_all(value.as_ref())?,
        }
    }
    Ok(resource)
}

fn require_count(operations: usize) -> Result<(), ScimError> {
    if operations > MAX_OPERATIONS {
        let message = format!("must be at most {MAX_OPERATIONS}; send several requests");
        return Err(ScimError::new(TOO_MANY, "Operations", message));
    }
    Ok(())
}

struct Patch<'a> {
    resource_type: ResourceType,
    resource: &'a mut Attributes,
    operator: Operator,
    budget: &'a Budget,
    max_bytes: usize,
    /// Size of the resource after the last operation.
    size: Size,
    /// The number of operations so far. One without a path counts for each of its attributes.
    count: usize,
}

impl Patch<'_> {
    /// Applies each member of an object at the path that is its name. Attributes that clients cannot change are skipped,
    /// because some clients send whole resources.
    fn apply_to_all(&mut self, value: Option<&Value>) -> Result<(), ScimError> {
        let Some(Value::Object(members)) = value else {
            return Err(invalid("value", "must be an object if there is no path"));
        };
        for (name, value) in members {
            let definition = self.resource_type.attribute(name);
            if definition.is_none_or(|known| known.mutability != Mutability::ReadOnly) {
                self.apply_at(name, Some(value))?;
            }
        }
        Ok(())
    }

    /// Applies one operation within the bounds.
    fn apply_at(&mut self, text: &str, value: Option<&Value>) -> Result<(), ScimError> {
        self.count += 1;
        require_count(self.count)?;
        let path = parse_path(text, self.budget)?;
        let passes = match &path {
            PatchPath::Value(selection) => 1 + filter::terms_in_brackets(&selection.filter),
            PatchPath::Attr(_) => 1,
        };
        let added = value.map(Size::of).unwrap_or_default();
        self.budget.spend_on_operations(passes * self.size.weight() + added.weight())?;
        require_space(added.bytes, self.max_bytes)?;
        self.change_at(text, path, value.cloned())?;
        self.size = Size::of_attributes(&*self.resource);
        require_space(self.size.bytes, self.max_bytes)
    }

    fn change_at(
        &mut self,
        text: &str,
        path: PatchPath,
        value: Option<Value>,
    ) -> Result<(), ScimError> {
        let attribute = match &path {
            PatchPath::Attr(path) => path,
            PatchPath::Value(selection) => &selection.attr,
        };
        let mut location = Location::new(self.resource_type, self.resource, attribute);
        if value.as_ref().is_some_and(Value::is_object) && self.is_new_extension(&location) {
            let extension = Some(text.to_owned());
            let attribute = None;
            location = Location { extension, attribute, sub_attribute: None };
        }
        let definition = location.definition(self.resource_type);
        if definition.is_some_and(|known| known.mutability == Mutability::ReadOnly) {
            return Err(ScimError::new(MUTABILITY, text, "cannot be changed"));
        }
        let names_part = matches!(path, PatchPath::Value(_)) || location.sub_attribute.is_some();
        if names_part && definition.is_some_and(|known| known.data_type != DataType::Complex) {
            return Err(ScimError::new(INVALID_PATH, text, "names a part of a simple attribute"));
        }
        match path {
            PatchPath::Value(selection) => self.change_selected(&location, &selection, value),
            PatchPath::Attr(_) => self.change(text, &location, definition, value),
        }
    }

    /// True if the path can only be the URN of an extension that the resource does not have yet.
    fn is_new_extension(&self, location: &Location) -> bool {
        let urn = location.extension.as_deref();
        urn.is_some_and(|urn| {
            location.sub_attribute.is_none()
                && self.resource_type.extension(urn).is_none()
                && path::key(self.resource, urn).is_none()
        })
    }

    fn change(
        &mut self,
        text: &str,
        location: &Location,
        definition: Option<&'static Attribute>,
        value: Option<Value>,
    ) -> Result<(), ScimError> {
        let Some(name) = &location.attribute else {
            return self.change_extension(location.extension.as_deref(), value);
        };
        let is_list = definition.is_some_and(|known| known.is_multi_valued);
        let adds_values =
            is_list && self.operator == Operator::Add && location.sub_attribute.is_none();
        let removes = self.operator == Operator::Remove
            || (!adds_values && value.as_ref().is_none_or(Value::is_null));
        let is_required = definition.is_some_and(|known| known.is_required);
        if removes && is_required && location.sub_attribute.is_none() && !self.is_optional(name) {
            return Err(ScimError::new(MUTABILITY, text, "is required"));
        }
        let operator = self.operator;
        let max_bytes = self.max_bytes;
        let container = self.container(location.extension.as_deref(), !removes);
        let Some(container) = container else { return Ok(()) };
        match &location.sub_attribute {
            Some(part) => {
                let value = value.filter(|_| !removes);
                let copies = container.get(name).and_then(Value::as_array).map_or(1, Vec::len);
                require_space(copies * copied_bytes(Some(part), value.as_ref()), max_bytes)?;
                change_part(container, name, definition, part, value)?;
            }
            None if removes => remove_values(container, name, value.as_ref()),
            None => {
                let value = value.unwrap_or_default();
                let cleared = cleared_parts(&value);
                let converted = normalize::value(definition, name, value)?;
                set_value(container, name, operator, converted, &cleared);
            }
        }
        self.drop_empty(location.extension.as_deref());
        Ok(())
    }

    /// A user without `emails` needs a `userName` that is an address.
    fn is_optional(&self, name: &str) -> bool {
        let user_name = self.resource.get("userName").and_then(Value::as_str).unwrap_or_default();
        name == "emails" && user_name.parse::<EmailAddress>().is_ok()
    }

    fn change_extension(
        &mut self,
        urn: Option<&str>,
        value: Option<Value>,
    ) -> Result<(), ScimError> {
        let Some(urn) = urn else { return self.apply_to_all(value.as_ref()) };
        if self.operator == Operator::Remove {
            self.resource.remove(urn);
            return Ok(());
        }
        let Some(Value::Object(members)) = value else {
            return Err(invalid(urn, "must be an object"));
        };
        let operator = self.operator;
        let schema = self.resource_type.extension(urn);
        let Some(container) = self.container(Some(urn), true) else { return Ok(()) };
        for (name, value) in members {
            let definition = schema.and_then(|schema| schema::find(schema.attributes, &name));
            let name = definition.map_or(name.as_str(), |known| known.name).to_owned();
            let cleared = cleared_parts(&value);
            let converted = normalize::value(definition, &name, value)?;
            set_value(container, &name, operator, converted, &cleared);
        }
        self.drop_empty(Some(urn));
        Ok(())
    }

    /// Changes the values of a list that a filter selects.
    fn change_selected(
        &mut self,
        location: &Location,
        selection: &PatchValuePath,
        value: Option<Value>,
    ) -> Result<(), ScimError> {
        let definition = location.definition(self.resource_type);
        let operator = self.operator;
        let part = selection.sub_attr.as_deref();
        let Some(name) = &location.attribute else {
            return Err(ScimError::new(NO_TARGET, "path", "selects no values"));
        };
        let removes = operator == Operator::Remove;
        let max_bytes = self.max_bytes;
        let value = value.filter(|_| !removes);
        let Some(container) = self.container(location.extension.as_deref(), !removes) else {
            return Ok(());
        };
        let mut items = match container.remove(name) {
            Some(Value::Array(items)) => items,
            Some(single) => vec![single],
            None => Vec::new(),
        };
        let is_list = definition.is_none_or(|known| known.is_multi_valued);
        let primary = items.iter().position(is_primary);
        let is_selected = |item: &Value| filter::selects(&selection.filter, item, definition);
        let result = match (operator, part) {
            (Operator::Remove, None) => {
                items.retain(|item| !is_selected(item));
                Ok(())
            }
            _ => {
                let copies = items.iter().filter(|item| is_selected(item)).count();
                require_space(copies * copied_bytes(part, value.as_ref()), max_bytes)?;
                let is_absent = copies == 0 && (is_list || items.is_empty());
                // A filter by the value itself selects an existing one, such as a member who may have left.
                let template = described(&selection.filter)
                    .filter(|new| part.is_some() && path::key(new, "value").is_none());
                if let Some(template) = template.filter(|_| is_absent && !removes) {
                    items.extend(normalize::item(definition, Value::Object(template))?);
                }
                let mut selected = items.iter_mut().filter(|item| is_selected(item)).peekable();
                if selected.peek().is_none() && !removes {
                    Err(ScimError::new(NO_TARGET, "path", "selects no values"))
                } else {
                    selected.try_for_each(|item| change_item(item, definition, part, &value))
                }
            }
        };
        keep_one_primary(&mut items, primary);
        if !items.is_empty() {
            let value = if is_list { Value::Array(items) } else { items.swap_remove(0) };
            container.insert(name.clone(), value);
        }
        self.drop_empty(location.extension.as_deref());
        result
    }

    /// The object with the attributes of an extension, or of the core schema.
    fn container(&mut self, urn: Option<&str>, creates: bool) -> Option<&mut Attributes> {
        let Some(urn) = urn else { return Some(self.resource) };
        if creates && !self.resource.contains_key(urn) {
            self.resource.insert(urn.to_owned(), Value::Object(Map::new()));
        }
        self.resource.get_mut(urn)?.as_object_mut()
    }

    fn drop_empty(&mut self, urn: Option<&str>) {
        if let Some(urn) = urn
            && self.resource.get(urn).and_then(Value::as_object).is_some_and(Map::is_empty)
        {
            self.resource.remove(urn);
        }
    }
}

/// The size of a value with the name of its part.
fn copied_bytes(part: Option<&str>, value: Option<&Value>) -> usize {
    value.map_or(0, |value| part.map_or(0, str::len) + Size::of(value).bytes)
}

fn require_space(bytes: usize, max_bytes: usize) -> Result<(), ScimError> {
    if bytes > max_bytes { Err(too_large()) } else { Ok(()) }
}
