//! Rules and schemas of the fields of webhooks.

use std::fmt;

use janua_http::validation;
use janua_storage::event_type::EventType;
use serde::Deserializer;
use serde::de::Visitor;
use utoipa::openapi::schema::{SchemaType, Type};
use utoipa::openapi::{Array, ArrayBuilder, ObjectBuilder};

/// Maximum length of a URL.
const LONGEST_URL: usize = 2048;

/// The schema of a list of names of events, including wildcards.
pub(super) fn event_names() -> Array {
    let names: Vec<_> = EventType::all().map(|known| known.name.to_owned()).collect();
    let resources = names.iter().filter_map(|name| name.split_once('.'));
    let mut wildcards: Vec<_> = resources.map(|(resource, _)| format!("{resource}.*")).collect();
    wildcards.sort_unstable();
    wildcards.dedup();
    let all = ["*".to_owned()].into_iter().chain(wildcards).chain(names);
    let name = ObjectBuilder::new().schema_type(Type::String).enum_values(Some(all));
    ArrayBuilder::new().items(name).min_items(Some(1)).max_items(Some(100)).build()
}

/// The schema of a nullable list of names of events.
pub(super) fn event_names_or_null() -> Array {
    let kind: SchemaType = [Type::Array, Type::Null].into_iter().collect();
    ArrayBuilder::from(event_names()).schema_type(kind).build()
}

/// Validates the length of a URL. The actors check the address.
pub(super) fn url_text(text: &str, _: &()) -> garde::Result {
    validation::not_empty(text, &())?;
    if text.len() <= LONGEST_URL {
        Ok(())
    } else {
        Err(garde::Error::new("must have at most 2048 characters"))
    }
}

/// Validates the length of a list of names of events.
pub(super) fn event_list(names: &[String], _: &()) -> garde::Result {
    match names.len() {
        0 => Err(garde::Error::new(janua_actors::error::REQUIRED)),
        1..=100 => Ok(()),
        _ => Err(garde::Error::new("must have at most 100 names")),
    }
}

/// Validates a secret that a client has chosen.
pub(super) fn secret_text(text: &str, _: &()) -> garde::Result {
    if (8..=256).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_graphic()) {
        Ok(())
    } else {
        Err(garde::Error::new("must have 8 to 256 printable characters without spaces"))
    }
}

/// Reads the value of a header, which a client may send as a number.
pub(super) fn text_or_number<'de, D: Deserializer<'de>>(json: D) -> Result<String, D::Error> {
    struct TextOrNumber;

    impl Visitor<'_> for TextOrNumber {
        type Value = String;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a string")
        }

        fn visit_str<E>(self, text: &str) -> Result<String, E> {
            Ok(text.into())
        }

        fn visit_u64<E>(self, number: u64) -> Result<String, E> {
            Ok(number.to_string())
        }
    }

    json.deserialize_any(TextOrNumber)
}
