//! Field types of webhooks.

use std::collections::BTreeMap;
use std::fmt;

use janua_http::types::event_query::PRODUCT_NAME;
use janua_http::types::fields::{Field, Rule, Violation, not_empty, string, string_or_integer};
use janua_state::frame::event_type::EventType;
use janua_webhooks_actors::{CustomHeaders, MAX_HEADERS};
use serde::Deserializer;
use serde::de::Visitor;
use utoipa::openapi::schema::{AnyOfBuilder, Type};
use utoipa::openapi::{ArrayBuilder, ObjectBuilder, RefOr, Schema};

const MAX_URL_LENGTH: usize = 2048;
const MAX_EVENT_NAMES: usize = 100;

/// URL of an endpoint. The actors check its scheme and its address.
pub type WebhookUrl = Field<WebhookUrlRule>;

/// Rule of [`WebhookUrl`].
pub struct WebhookUrlRule;

impl Rule for WebhookUrlRule {
    type Sent = String;
    type Value = String;

    fn parse(text: &String) -> Result<String, Violation> {
        not_empty(text)?;
        if text.len() > MAX_URL_LENGTH {
            return Err(Violation::new("must have at most 2048 characters"));
        }
        Ok(text.clone())
    }

    fn schema() -> impl Into<Schema> {
        string("https://api.example.com/webhooks/janua")
            .min_length(Some(1))
            .max_length(Some(MAX_URL_LENGTH))
    }
}

/// Names of events, and wildcards over them. The actors reject unknown ones.
pub type EventNames = Field<EventNamesRule>;

/// Rule of [`EventNames`].
pub struct EventNamesRule;

impl Rule for EventNamesRule {
    type Sent = Vec<String>;
    type Value = Vec<String>;

    fn parse(names: &Vec<String>) -> Result<Vec<String>, Violation> {
        match names.len() {
            0 => Err(Violation::missing()),
            1..=MAX_EVENT_NAMES => Ok(names.clone()),
            _ => Err(Violation::new("must have at most 100 names")),
        }
    }

    fn schema() -> impl Into<Schema> {
        let names: Vec<_> = EventType::of_tenants().map(|known| known.name.to_owned()).collect();
        let resources =
            names.iter().flat_map(|name| name.match_indices('.').map(|(dot, _)| &name[..dot]));
        let mut wildcards: Vec<_> = resources.map(|resource| format!("{resource}.*")).collect();
        wildcards.sort_unstable();
        wildcards.dedup();
        let all = ["*".to_owned()].into_iter().chain(wildcards).chain(names);
        let of_product = format!(r"^(app\.\*|{PRODUCT_NAME}(\.\*)?)$");
        let name = AnyOfBuilder::new()
            .item(ObjectBuilder::new().schema_type(Type::String).enum_values(Some(all)))
            .item(string("app.*").pattern(Some(of_product)));
        ArrayBuilder::new()
            .items(RefOr::T(Schema::AnyOf(name.build())))
            .min_items(Some(1))
            .max_items(Some(MAX_EVENT_NAMES))
            .examples([["user.created", "user.deleted"]])
    }
}

/// Further headers of deliveries, by name.
pub type Headers = Field<HeadersRule>;

/// Rule of [`Headers`].
pub struct HeadersRule;

impl Rule for HeadersRule {
    type Sent = BTreeMap<String, String>;
    type Value = CustomHeaders;

    fn parse(headers: &Self::Sent) -> Result<CustomHeaders, Violation> {
        CustomHeaders::parse(headers).map_err(Violation::new)
    }

    fn schema() -> impl Into<Schema> {
        ObjectBuilder::new()
            .additional_properties(Some(string("Bearer 6b1f0c2e").pattern(Some("^[ -~]*$"))))
            .max_properties(Some(MAX_HEADERS))
            .examples([serde_json::json!({ "Authorization": "Bearer 6b1f0c2e" })])
    }
}

/// Returns the schema of the header `X-Janua-Timestamp` in a body.
pub(super) fn timestamp_header() -> Schema {
    let text = string("1736937000").min_length(Some(1));
    string_or_integer(text.description(Some("The header `X-Janua-Timestamp`.")))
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
