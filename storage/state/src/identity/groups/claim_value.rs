//! Names of groups and roles in claims.

/// Maximum length of a name before its encoding, in bytes.
const MAX_NAME_BYTES: usize = 256;

/// The characters at which applications split or unquote values.
const SEPARATORS: &str = ",;|%\"\\";

/// True if claims and expressions can have this name.
pub fn is_in_claims(name: &str) -> bool {
    (1..=MAX_NAME_BYTES).contains(&name.len())
}

/// Encodes a name. Returns `None` for a name that is left out.
pub fn claim_value(name: &str) -> Option<String> {
    claim_value_with(name, |_| false)
}

/// Encodes a name as [`claim_value`] does, with further separators.
pub fn claim_value_with(name: &str, is_separator: fn(char) -> bool) -> Option<String> {
    if !is_in_claims(name) {
        return None;
    }
    let mut encoded = String::with_capacity(name.len());
    for character in name.chars() {
        if character.is_control() || SEPARATORS.contains(character) || is_separator(character) {
            for byte in character.encode_utf8(&mut [0; 4]).bytes() {
                encoded.push_str(&format!("%{byte:02X}"));
            }
        } else {
            encoded.push(character);
        }
    }
    Some(encoded)
}
