//! Order of the resources in a list (RFC 7644 §3.4.2.3).

use janua_base::timestamp::Timestamp;
use scim_v2::filter::AttrPath;
use serde_json::Value;

use crate::path::{self, Attributes, Location};
use crate::schema::{DataType, ResourceType};

/// The value that determines the position of a resource.
#[derive(Debug, Clone, PartialEq, PartialOrd)]
pub enum SortKey {
    /// `false` comes first.
    Boolean(bool),
    /// An integer or a decimal.
    Number(f64),
    /// An attribute of the type `dateTime`.
    Time(Timestamp),
    /// Any other attribute.
    Text(String),
}

impl SortKey {
    /// For a list of values, the primary one counts, else the first.
    pub fn of(resource_type: ResourceType, resource: &Attributes, path: &AttrPath) -> Option<Self> {
        let location = Location::new(resource_type, resource, path);
        let items = path::items(location.value(resource));
        let value =
            items.iter().find(|item| super::normalize::is_primary(item)).or(items.first())?;
        let definition = location.target(resource_type);
        match path::part_of(value, location.sub_attribute.as_deref())? {
            Value::Bool(value) => Some(Self::Boolean(*value)),
            Value::Number(number) => number.as_f64().map(Self::Number),
            Value::String(text) => {
                let is_time = definition.is_some_and(|known| known.data_type == DataType::DateTime);
                let is_case_exact = definition.is_some_and(|known| known.is_case_exact);
                Some(match text.parse().ok().filter(|_| is_time) {
                    Some(time) => Self::Time(time),
                    None if is_case_exact => Self::Text(text.clone()),
                    None => Self::Text(text.to_lowercase()),
                })
            }
            _ => None,
        }
    }
}
