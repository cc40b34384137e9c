//! The keys that the settings of a tenant have gained after the oldest supported data version.
//!
//! Invariant: such a key can be stored only after the cluster has agreed on its data version, as for a tagged
//! field. An older node rejects unknown keys, so it could not read the tenant's settings during an upgrade.

use std::cell::LazyCell;

use janua_base::version::{self, OLDEST};
use serde::Serializer;
use serde_json::Value;

/// Each key with its data version, such as `("oauth.*.prompt", 4)`. A `*` stands for any name or list item.
pub const ADDED_SETTINGS: &[(&str, u16)] = &[];

/// Serializes the JSON text of settings, and reports the data version that they need.
pub(crate) fn serialize<S: Serializer>(settings: &str, serializer: S) -> Result<S::Ok, S::Error> {
    version::require(required_version(settings, ADDED_SETTINGS));
    serializer.serialize_str(settings)
}

fn required_version(settings: &str, added: &[(&str, u16)]) -> u16 {
    let settings = LazyCell::new(|| serde_json::from_str(settings).unwrap_or_default());
    let used = added.iter().filter(|(path, _)| contains(&settings, path));
    used.map(|(_, since)| *since).max().unwrap_or(OLDEST)
}

fn contains(value: &Value, path: &str) -> bool {
    match (path.split_once('.'), value) {
        (None, _) => value.get(path).is_some(),
        (Some(("*", rest)), Value::Array(items)) => items.iter().any(|item| contains(item, rest)),
        (Some(("*", rest)), Value::Object(items)) => {
            items.values().any(|item| contains(item, rest))
        }
        (Some((name, rest)), _) => contains(&value[name], rest),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_need_the_version_of_their_newest_key() {
        let added = [
            ("motto", OLDEST + 1),
            ("oauth.*.prompt", OLDEST + 2),
            ("tokens.claims.*.note", OLDEST + 3),
        ];
        for (settings, version) in [
            (r#"{"oauth":{"motto":{"enabled":true}},"tokens":{"claims":[]}}"#, OLDEST),
            (r#"{"motto":""}"#, OLDEST + 1),
            (r#"{"motto":"","oauth":{"a":{},"b":{"prompt":"login"}}}"#, OLDEST + 2),
            (r#"{"tokens":{"claims":[{},{"note":null}]}}"#, OLDEST + 3),
        ] {
            assert_eq!(required_version(settings, &added), version, "{settings}");
        }
    }
}
