//! Events as JSON: for the audit log, and for webhooks and event streams.

use serde_json::{Map, Value, json};

use crate::frame::event::{Detail, Event, Personal};
use crate::frame::event_type::{EventType, is_product_name};
use crate::identity::pictures::PictureId;

/// Version of the payload of webhooks and event streams.
pub const API_VERSION: &str = "2025-01-15";

/// The event as `/audit/events` returns it, without `hashChain` and `verified`.
pub fn to_json(event: &Event) -> Value {
    json!({
        "id": event.id.to_string(),
        "sequence": event.sequence,
        "eventType": event.name,
        "userId": event.user.map(|user| user.to_string()),
        "organizationId": event.organization.map(|organization| organization.to_string()),
        "ipAddress": event.ip_address.as_ref().map(personal),
        "userAgent": event.user_agent.as_ref().map(personal),
        "timestamp": event.time.to_string(),
        "details": details(event),
    })
}

/// The event as webhooks and event streams deliver it. The URLs of uploaded pictures begin with `tenant_url`.
pub fn to_payload(event: &Event, tenant_url: &str) -> Value {
    let event_type = EventType::by_name(&event.name);
    let mut object = details(event);
    let user = event.user.map(|user| Value::String(user.to_string()));
    let organization = event.organization.map(|id| Value::String(id.to_string()));
    let id = match event_type.map_or("userId", |one| one.object) {
        "userId" if is_product_name(&event.name) => {
            object.insert("userId".into(), user.clone().unwrap_or_default());
            user
        }
        "userId" => user,
        name => {
            object.extend(user.map(|user| ("userId".into(), user)));
            if name == "organizationId" { organization.clone() } else { object.remove(name) }
        }
    };
    for (name, json) in event.snapshot.iter().flat_map(|snapshot| &snapshot.fields) {
        // A detail comes first, unless it was erased. The snapshot also has the later changes of the same command.
        let value = object.entry(name.as_str()).or_insert(Value::Null);
        if value.is_null() {
            *value = serde_json::from_str(json).unwrap_or_default();
        }
    }
    for name in ["avatar", "logo"] {
        if let Some(Value::String(field)) = object.get_mut(name)
            && PictureId::of_field(field).is_some()
        {
            field.insert_str(0, tenant_url);
        }
    }
    object.insert("id".into(), id.unwrap_or_default());
    json!({
        "id": event.id.to_string(),
        "type": event_type.map_or(event.name.as_str(), |one| one.name),
        "data": { "object": object },
        "organizationId": organization,
        "timestamp": event.time.to_string(),
        "apiVersion": API_VERSION,
        "sequence": event.sequence,
        "epoch": event.epoch,
    })
}

/// A personal value, or null after its erasure.
fn personal(value: &Personal) -> Value {
    match value {
        Personal::Kept(text) => Value::String(text.clone()),
        Personal::Erased(_) => Value::Null,
    }
}

fn details(event: &Event) -> Map<String, Value> {
    let value = |detail: &Detail| match detail {
        Detail::Text(text) => Value::String(text.clone()),
        Detail::Number(number) => json!(number),
        Detail::Flag(flag) => Value::Bool(*flag),
        Detail::Personal(value) => personal(value),
        Detail::List(ids) => json!(ids),
        Detail::Json(json) => serde_json::from_str(json).unwrap_or_default(),
    };
    event.details.iter().map(|(name, detail)| (name.clone(), value(detail))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identity::{organizations, sessions, users};

    #[test]
    fn a_payload_names_its_object() {
        let created = to_payload(&users::CREATED.example(), "");
        assert_eq!(created["type"], "user.created");
        assert_eq!(created["data"]["object"]["email"], "user@example.com");
        let id = created["data"]["object"]["id"].as_str().expect("an id");
        assert!(id.starts_with("usr_"), "{id}");
        let login = to_payload(&sessions::LOGGED_IN.example(), "");
        assert_eq!(login["type"], "auth.login");
        let deleted = to_payload(&organizations::DELETED.example(), "");
        assert_eq!(deleted["data"]["object"]["id"], deleted["organizationId"]);
        let ended = to_payload(&sessions::REVOKED.example(), "");
        let id = ended["data"]["object"]["id"].as_str().expect("an id");
        assert!(id.starts_with("sess_"), "{id}");
    }
}
