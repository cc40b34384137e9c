//! Passwords in requests of directories. They are hashed before the change is computed, and never stored in a resource.

use janua_actors::error::RequestError;
use janua_identity::passwords::{Passwords, Rules};
use janua_provisioning_state::scim::ScimAccount;
use janua_scim::path::{self, Attributes};
use janua_scim::schema::ResourceType;
use janua_services::hashing::Plaintext;
use janua_state::frame::command::Rejection;
use serde_json::Value;

use super::ScimService;
use super::write::{Action, Operation};

/// Takes the password out of an operation, and returns its hash: the stored one, if the user has this password already.
///
/// Decision: a password that the policy rejects is dropped, and the request continues. Okta sends a
/// placeholder password with each new user, so an error could prevent it from creating users.
pub async fn hash(
    service: &ScimService,
    operation: &mut Operation,
) -> Result<Option<String>, RequestError> {
    let Some(password) = take(operation) else { return Ok(None) };
    let tenant = &service.tenant;
    let payer = service.payer().in_background();
    let (email, names, stored) = match &operation.id {
        Some(id) => {
            let user = id.parse().map_err(|_| Rejection::NotFound)?;
            // The rules for passwords must not reveal anything that the organization cannot read.
            let records = tenant.read().await?;
            let view = tenant.view(&records);
            let account =
                ScimAccount::shown(&view, service.scope, user)?.ok_or(Rejection::NotFound)?.account;
            if let Some(organization) = service.scope.organization()
                && !view.manages_user(organization, user)?
            {
                return Ok(None);
            }
            let profile = account.profile;
            (
                profile.login_name().to_owned(),
                [profile.first_name, profile.last_name],
                account.password,
            )
        }
        None => {
            let (email, names) = owner(operation);
            (email, names, None)
        }
    };
    let rules = Rules::of(&tenant.settings().await?.passwords, &email, names.each_ref());
    let Some(password) = Plaintext::new(&password) else { return Ok(None) };
    // Invariant: the password is hashed even if it equals the stored one. Otherwise a faster response would
    // tell the directory that it has guessed the user's current password.
    let hash = match Passwords::of(tenant).hash_new(payer, password.clone(), rules).await {
        Err(RequestError::Rejected(..)) => return Ok(None),
        hash => hash?,
    };
    let Some(stored) = stored else { return Ok(Some(hash)) };
    let check = tenant.node().verify_password(payer, password, Some(stored.clone())).await?;
    Ok(Some(if check.matches { stored.phc } else { hash }))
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
                (Some(path), value) if path::is_user_attribute(path, "password") => {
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

fn take_from(attributes: &mut Attributes) -> Option<String> {
    path::take(attributes, "password").and_then(text)
}

fn text(value: Value) -> Option<String> {
    match value {
        Value::String(text) if !text.is_empty() => Some(text),
        _ => None,
    }
}
