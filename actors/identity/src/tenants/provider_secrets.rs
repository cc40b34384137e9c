//! Rules for the client secret or private key of a provider in a settings patch.

use janua_actors::error::RequestError;
use janua_actors::settings::PROVIDER_SECRETS;
use janua_base::timestamp::Timestamp;
use janua_services::jwt::Jwt;
use janua_services::upstream::AppleKey;
use serde_json::Value;

/// Rejects an expired client secret and an invalid private key. Stored ones block no change.
pub(super) fn check_new(patch: &Value, now: Timestamp) -> Result<(), RequestError> {
    for (name, provider) in patch["oauth"].as_object().into_iter().flatten() {
        let path = |field: &str| format!("settings.oauth.{name}.{field}");
        let claims: Value = Jwt::new(text(&provider["clientSecret"])).claims().unwrap_or_default();
        if claims["exp"].as_u64().is_some_and(|expiry| expiry <= now.unix_seconds()) {
            return Err(RequestError::field(&path("clientSecret"), "is a JWT that has expired"));
        }
        let key = text(&provider["privateKey"]);
        if !key.is_empty() && !AppleKey::is_valid(key) {
            return Err(RequestError::field(&path("privateKey"), AppleKey::RULE));
        }
    }
    Ok(())
}

/// Rejects another issuer for a stored secret. A new secret of either kind removes it, and so does
/// the removal of the issuer.
///
/// Invariant: changing the issuer requires the secret again. Otherwise a caller who may edit the settings
/// could point the provider at their own server, and receive the stored secret there.
pub(super) fn confine_stored(
    before: &Value,
    patch: &Value,
    after: &mut Value,
) -> Result<(), RequestError> {
    let Some(Value::Object(providers)) = after.get_mut("oauth") else { return Ok(()) };
    for (name, provider) in providers {
        let given = &patch["oauth"][name];
        let is_stored = |field: &&str| given[*field].is_null() && provider[*field].is_string();
        let Some(stored) = PROVIDER_SECRETS.into_iter().find(is_stored) else { continue };
        let is_replaced = PROVIDER_SECRETS.iter().any(|field| !text(&given[*field]).is_empty());
        let issuer = text(&provider["issuer"]);
        if !is_replaced && issuer == text(&before["oauth"][name]["issuer"]) {
            continue;
        }
        if !is_replaced && !issuer.is_empty() {
            let field = format!("settings.oauth.{name}.{stored}");
            return Err(RequestError::conflict(&field, "is required with another issuer"));
        }
        if let Value::Object(fields) = provider {
            fields.remove(stored);
        }
    }
    Ok(())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
