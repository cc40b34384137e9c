//! Paths of attributes in resources, and the values at a path.

use scim_v2::filter::AttrPath;
use serde_json::{Map, Value};

use crate::schema::{self, Attribute, ResourceType};

/// Start of the URNs of the core schemas.
const CORE_SCHEMAS: &str = "urn:ietf:params:scim:schemas:core:";

/// A JSON object with the attributes of a resource.
pub type Attributes = Map<String, Value>;

/// Position of an attribute in a resource.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// URN of the extension that contains the attribute.
    pub extension: Option<String>,
    /// Name of the attribute; `None` for a whole extension.
    pub attribute: Option<String>,
    /// Name of the attribute within a complex one.
    pub sub_attribute: Option<String>,
}

/// Parses the path of an attribute in `attributes`, `excludedAttributes` and `sortBy`.
pub fn parse(text: &str) -> AttrPath {
    let text = text.trim();
    let (uri, rest) = match text.rsplit_once(':') {
        Some((uri, rest)) => (Some(uri.to_owned()), rest),
        None => (None, text),
    };
    let (name, sub_attr) = match rest.split_once('.') {
        Some((name, sub)) => (name, Some(sub.to_owned())),
        None => (rest, None),
    };
    AttrPath { uri, name: name.to_owned(), sub_attr }
}

/// True for the name of an attribute (RFC 7643 §2.1), and for the URN of an extension.
///
/// Invariant: a resource stores only such names. A key such as `name.givenName` would be read as a path when
/// a client sends the resource back. It could then overwrite another attribute, or make a deactivation fail.
pub fn is_name(text: &str) -> bool {
    let is_urn = text.contains(':');
    let is_allowed = |one: u8| {
        let is_of_urn = is_urn && one.is_ascii_graphic() && !matches!(one, b'[' | b']');
        one.is_ascii_alphanumeric() || matches!(one, b'-' | b'_' | b'$') || is_of_urn
    };
    text.bytes().all(is_allowed) && !text.to_ascii_lowercase().contains(CORE_SCHEMAS)
}

/// True if a path leads to an attribute of the core schema of users, or to a part of it.
pub fn is_user_attribute(text: &str, name: &str) -> bool {
    let path = parse(text.split('[').next().unwrap_or_default());
    path.name.eq_ignore_ascii_case(name)
        && path.uri.is_none_or(|uri| uri.eq_ignore_ascii_case(ResourceType::User.schema().id))
}

/// The key of an object that equals a name, ignoring case.
pub fn key<'a>(object: &'a Attributes, name: &str) -> Option<&'a str> {
    if let Some((key, _)) = object.get_key_value(name) {
        return Some(key);
    }
    object.keys().find(|key| key.eq_ignore_ascii_case(name)).map(String::as_str)
}

/// Reads a member of an object, ignoring the case of its name.
pub fn get<'a>(object: &'a Attributes, name: &str) -> Option<&'a Value> {
    object.get(key(object, name)?)
}

/// Removes a member from an object, ignoring the case of its name.
pub fn take(object: &mut Attributes, name: &str) -> Option<Value> {
    let key = key(object, name)?.to_owned();
    object.remove(&key)
}

impl Location {
    /// Finds the position that a path denotes. Known names get their usual spelling, others that of the resource.
    pub fn new(resource_type: ResourceType, resource: &Attributes, path: &AttrPath) -> Self {
        let sub = path.sub_attr.clone();
        let core = resource_type.schema().id;
        let Some(uri) = path.uri.as_deref().filter(|uri| !uri.eq_ignore_ascii_case(core)) else {
            let definition = resource_type.attribute(&path.name);
            let attribute = Some(spelled(definition, Some(resource), &path.name));
            let sub_attribute = sub.map(|sub| spelled_sub(definition, sub));
            return Self { extension: None, attribute, sub_attribute };
        };
        // The URN of a whole extension ends like an attribute.
        let whole = format!("{uri}:{}", path.name);
        if sub.is_none() {
            if whole.eq_ignore_ascii_case(core) {
                return Self { extension: None, attribute: None, sub_attribute: None };
            }
            let known = resource_type.extension(&whole).map(|schema| schema.id);
            if let Some(extension) = known.or_else(|| key(resource, &whole)) {
                let extension = Some(extension.to_owned());
                return Self { extension, attribute: None, sub_attribute: None };
            }
        }
        let schema = resource_type.extension(uri);
        let extension = schema.map(|schema| schema.id).or_else(|| key(resource, uri));
        let extension = extension.unwrap_or(uri).to_owned();
        let content = resource.get(&extension).and_then(Value::as_object);
        let definition = schema.and_then(|schema| schema::find(schema.attributes, &path.name));
        let attribute = spelled(definition, content, &path.name);
        let sub_attribute = sub.map(|sub| spelled_sub(definition, sub));
        Self { extension: Some(extension), attribute: Some(attribute), sub_attribute }
    }

    /// The definition of the attribute, without regard to the part within it.
    pub fn definition(&self, resource_type: ResourceType) -> Option<&'static Attribute> {
        let name = self.attribute.as_deref()?;
        match &self.extension {
            Some(urn) => schema::find(resource_type.extension(urn)?.attributes, name),
            None => resource_type.attribute(name),
        }
    }

    /// The definition of the part that the whole path denotes.
    pub fn target(&self, resource_type: ResourceType) -> Option<&'static Attribute> {
        let definition = self.definition(resource_type)?;
        match &self.sub_attribute {
            Some(name) => schema::find(definition.attributes, name),
            None => Some(definition),
        }
    }

    /// The object that contains the attribute.
    pub fn container<'a>(&self, resource: &'a Attributes) -> Option<&'a Attributes> {
        match &self.extension {
            Some(urn) => resource.get(urn)?.as_object(),
            None => Some(resource),
        }
    }

    /// The value of the attribute, without regard to the part within it.
    pub fn value<'a>(&self, resource: &'a Attributes) -> Option<&'a Value> {
        self.container(resource)?.get(self.attribute.as_deref()?)
    }

    /// The single values that the path denotes. Those of a complex attribute are its parts named `value`.
    pub fn values<'a>(&self, resource: &'a Attributes) -> Vec<&'a Value> {
        let part = self.sub_attribute.as_deref();
        items(self.value(resource)).iter().filter_map(|item| part_of(item, part)).collect()
    }
}

/// The values of an attribute that has a list, a single value or none.
pub fn items(value: Option<&Value>) -> &[Value] {
    match value {
        Some(Value::Array(all)) => all,
        Some(single) => std::slice::from_ref(single),
        None => &[],
    }
}

/// A part of a complex value, by default the one named `value`. A simple value has only that part.
pub fn part_of<'a>(item: &'a Value, name: Option<&str>) -> Option<&'a Value> {
    let found = match (item, name) {
        (Value::Object(object), Some(name)) => get(object, name),
        (Value::Object(object), None) => Some(get(object, "value").unwrap_or(item)),
        (simple, None) => Some(simple),
        (simple, Some(name)) => name.eq_ignore_ascii_case("value").then_some(simple),
    };
    found.filter(|value| !value.is_null())
}

fn spelled(
    definition: Option<&'static Attribute>,
    container: Option<&Attributes>,
    name: &str,
) -> String {
    let known = definition.map(|definition| definition.name);
    known.or_else(|| key(container?, name)).unwrap_or(name).to_owned()
}

fn spelled_sub(definition: Option<&'static Attribute>, name: String) -> String {
    let known = definition.and_then(|definition| schema::find(definition.attributes, &name));
    known.map_or(name, |known| known.name.to_owned())
}
