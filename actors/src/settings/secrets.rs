//! Secrets in the settings. They are stored encrypted.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_base::codec;
use janua_base::encryption::Key;
use janua_base::secret::Secret;
use janua_services::clock::Clock;
use serde_json::Value;

use crate::error::RequestError;
use crate::proposal::text;
use crate::tenant::CachedTenant;

/// Context under which secrets in the settings are encrypted.
const SETTING: &[u8] = b"setting";

/// The secrets of a provider, which has at most one of them.
pub const PROVIDER_SECRETS: [&str; 2] = ["clientSecret", "privateKey"];

/// Decrypts a secret in the settings.
pub fn decrypt_setting(cached: &CachedTenant, encrypted: &str) -> Result<Secret, RequestError> {
    decrypt(&cached.key, encrypted)
}

/// Decrypts all secrets in the settings of a tenant.
pub fn decrypt_settings(key: &Key, mut settings: Value) -> Result<Value, RequestError> {
    replace_secrets(&mut settings, |secret| Ok(decrypt(key, secret)?.expose().into()))?;
    Ok(settings)
}

fn decrypt(key: &Key, encrypted: &str) -> Result<Secret, RequestError> {
    let damaged = |_| RequestError::unavailable("a secret in the settings is damaged");
    let bytes = URL_SAFE_NO_PAD.decode(encrypted).map_err(damaged)?;
    text(key.decrypt(SETTING, &codec::decode(&bytes)?)?)
}

/// Encrypts the secrets in a settings patch with the tenant's key.
pub fn encrypt_settings(
    key: &Key,
    clock: &dyn Clock,
    patch: &Value,
) -> Result<Value, RequestError> {
    let mut patch = patch.clone();
    replace_secrets(&mut patch, |secret| {
        let encrypted = key.encrypt(clock.random(), SETTING, secret.as_bytes())?;
        Ok(URL_SAFE_NO_PAD.encode(codec::encode(&encrypted)?))
    })?;
    Ok(patch)
}

/// Replaces the secrets in a patch by the result of `replace`.
pub(super) fn replace_secrets(
    patch: &mut Value,
    replace: impl Fn(&str) -> Result<String, RequestError>,
) -> Result<(), RequestError> {
    if let Some(Value::Object(providers)) = patch.get_mut("oauth") {
        let fields = providers.values_mut().filter_map(Value::as_object_mut).flatten();
        for (_, secret) in fields.filter(|(name, _)| PROVIDER_SECRETS.contains(&name.as_str())) {
            replace_or_clear(secret, &replace)?;
        }
    }
    for path in ["/mail/smtpUrl", "/mail/secret", "/sms/secret"] {
        if let Some(secret) = patch.pointer_mut(path) {
            replace_or_clear(secret, &replace)?;
        }
    }
    Ok(())
}

/// Replaces one secret. An empty text removes it.
fn replace_or_clear(
    secret: &mut Value,
    replace: &impl Fn(&str) -> Result<String, RequestError>,
) -> Result<(), RequestError> {
    if let Value::String(text) = secret {
        *secret = if text.is_empty() { Value::Null } else { replace(text)?.into() };
    }
    Ok(())
}
