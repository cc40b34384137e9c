//! Passwords in requests of directories. They are hashed before the change is computed, and never stored in a resource.

use janua_scim::path::{self, Attributes};
use janua_scim::schema::ResourceType;
use janua_services::hashing::Plaintext;
use janua_state::command::Rejection;
use serde_json::Value;

use super::ScimService;
use super::write::{Action, Operation};
use crate::capability::passwords::Rules;
use crate::error::RequestError;

/// Takes the new password out of an operation, and hashes it.
pub async fn hash(
    service: &ScimService,
    operation: &mut Operation,
) -> Result<Option<String>, RequestError> {
    let Some(password) = take(operation) else { return Ok(None) };
    let tenant = &service.tenant;
    let (email, names) = match &operation.id {
        Some(id) => {
            let user = id.parse().map_err(|_| Rejection::NotFound)?;
            // The rules for passwords must not reveal anything that the organization cannot read.
            let records = tenant.0.shard.read().await?;
            let shown = tenant.0.view(&records).shown_scim_user(service.scope, user)?;
            let profile = shown.ok_or(Rejection::NotFound)?.account.profile;
            (profile.email, [profile.first_name, profile.last_name])
        }
        None => owner(operation),
    };
    let policy = &tenant.settings().await?.passwords;
    let rules = Rules::of(policy, &email, names.each_ref());
    tenant
        .hash_new_password(service.party().in_background(), Plaintext::new(&password), rules)
        .await
        .map(Some)
}

/// Address and names in a new resource.
fn owner(operation: &Operation) -> (String, [Option<String>; 2]) {
    let Action::Put(attributes) = &operation.action else { return Default::default() };
    let text = |value: &Value| value.as_str().map(str::to_owned);
    let email = attributes.get("emails").and_then(|emails| text(&emails[0]["value"]));
    let email = email.or_else(|| attributes.get("userName").and_then(text)).unwrap_or_default();
    let name = |part: &str| attributes.get("name").and_then(|name| text(&name[part]));
    (email, [name("givenName"), name("familyName")])
}

fn take(operation: &mut Operation) -> Option<String> {
    if operation.resource_type != ResourceType::User {
        return None;
    }
    match &mut operation.action {
        Action::Put(attributes) => take_from(attributes),
        Action::Patch(operations) => {
            let mut password = None;
            operations.retain_mut(|one| match (&one.path, &mut one.value) {
                (Some(path), value) if is_password(path) => {
                    password = value.take().and_then(text).or(password.take());
                    false
                }
                (None, Some(Value::Object(members))) => {
                    password = take_from(members).or(password.take());
                    true
                }
                _ => true,
            });
            password
        }
        Action::Delete => None,
    }
}

fn is_password(path: &str) -> bool {
    path::parse(path).name.eq_ignore_ascii_case("password")
}

fn take_from(attributes: &mut Attributes) -> Option<String> {
    path::take(attributes, "password").and_then(text)
}

fn text(value: Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text),
        _ => None,
    }
}
