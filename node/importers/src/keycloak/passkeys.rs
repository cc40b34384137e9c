//! Credentials of the type `webauthn-passwordless`.

use std::collections::HashSet;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_http::types::fields::{Binary, FieldValue, Name};
use janua_identity::passkeys::ForeignPasskey;
use janua_state::identity::users::MAX_PASSKEYS;
use serde_json::{Value, json};

use crate::user::{ExportedUser, embedded_json, text};

/// Adds a passkey, or records its loss. `known` has the credential ids of the earlier ones.
pub fn add(user: &mut ExportedUser, credential: &Value, known: &mut HashSet<Vec<u8>>) {
    let Some(passkeys) = &mut user.line.passkeys else {
        return user.lose_factor("Passkeys move only with --issuer");
    };
    match convert(credential, &user.line.external_id, known) {
        Some(passkey) if passkeys.len() < MAX_PASSKEYS => passkeys.push(passkey),
        _ => user.lose_factor("A passkey has an unsupported key, occurs twice, or is one too many"),
    }
}

/// Keycloak gives authenticators the text of the user's id as the user handle.
fn convert(credential: &Value, user_id: &str, known: &mut HashSet<Vec<u8>>) -> Option<Value> {
    let data = embedded_json(&credential["credentialData"]);
    let id = data["credentialId"].as_str()?;
    let key = data["credentialPublicKey"].as_str()?;
    let decode = |text: &str| Binary::new(text).checked("credentialData").ok();
    let passkey = ForeignPasskey::new(decode(id)?, &decode(key)?, user_id.into())?;
    known.insert(passkey.credential).then_some(json!({
        "credentialId": id,
        "publicKey": key,
        "userHandle": URL_SAFE_NO_PAD.encode(user_id),
        "counter": u32::try_from(data["counter"].as_u64().unwrap_or(0)).ok()?,
        "name": text(&credential["userLabel"]).and_then(|label| Name::new(label).checked("userLabel").ok()),
    }))
}
