//! Claims about a user, read in every form that providers send.

use std::time::Duration;

use janua_base::timestamp::Timestamp;
use serde_json::{Map, Value};

/// Claims of an ID token, of a userinfo response or of a user API.
#[derive(Debug, Clone, Default)]
pub struct Claims {
    /// Name of the provider, for the log.
    provider: String,
    values: Map<String, Value>,
}

impl Claims {
    /// Wraps the claims of a provider.
    pub fn new(provider: &str, values: Map<String, Value>) -> Self {
        Self { provider: provider.into(), values }
    }

    /// Returns a text. A number is accepted, and the first element of a list.
    pub fn text(&self, name: &str) -> Option<String> {
        self.read(name, as_text)
    }

    /// Returns a text that may exist only for some languages (OpenID Connect Core §5.2).
    pub fn localized(&self, name: &str) -> Option<String> {
        let prefix = format!("{name}#");
        let other = || self.values.keys().find(|known| known.starts_with(&prefix));
        self.text(name).or_else(|| self.text(other()?))
    }

    /// Returns the elements of a list; a text counts as a list with one element.
    pub fn texts(&self, name: &str) -> Vec<String> {
        self.read(name, as_texts).unwrap_or_default()
    }

    /// Returns the groups in a claim, by its name or its dotted path; `None` if there is no such claim.
    pub fn groups(&self, path: &str) -> Option<Vec<String>> {
        find(&self.values, path).map(|value| as_texts(value).unwrap_or_default())
    }

    /// True if the provider refers to another source instead of sending a claim (OpenID Connect Core §5.6.2). Microsoft
    /// Entra ID does so, or sends `hasgroups`, for a user with too many groups.
    pub fn omits(&self, name: &str) -> bool {
        self.values.get("_claim_names").is_some_and(|names| names.get(name).is_some())
            || (name == "groups" && self.flag("hasgroups") == Some(true))
    }

    /// Returns a flag: `true`, `"true"`, `1` or `"1"`.
    pub fn flag(&self, name: &str) -> Option<bool> {
        self.read(name, |value| match value {
            Value::Bool(flag) => Some(*flag),
            value => match as_text(value)?.to_ascii_lowercase().as_str() {
                "true" | "1" => Some(true),
                "false" | "0" => Some(false),
                _ => None,
            },
        })
    }

    /// Returns a time: Unix seconds as a number or text, or an RFC 3339 time.
    pub fn time(&self, name: &str) -> Option<Timestamp> {
        self.read(name, |value| {
            let text = as_text(value)?;
            match text.parse::<f64>() {
                Ok(seconds) if (0.0..1e12).contains(&seconds) => {
                    Some(Timestamp::MIN.after(Duration::from_secs_f64(seconds)))
                }
                Ok(_) => None,
                Err(_) => text.parse().ok(),
            }
        })
    }

    /// Reads a claim. The log names a claim with an unexpected form, which counts as absent.
    fn read<T>(&self, name: &str, read: impl Fn(&Value) -> Option<T>) -> Option<T> {
        let is_empty = |value: &Value| value.is_null() || value.as_str().is_some_and(str::is_empty);
        let value = self.values.get(name).filter(|value| !is_empty(value))?;
        let found = read(value);
        if found.is_none() {
            let provider = &self.provider;
            tracing::warn!(provider, claim = name, "a claim of a provider cannot be read");
        }
        found
    }
}

/// Finds a value by its path. Names may contain dots: on each level, the longest name wins.
fn find<'a>(values: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    values.get(path).or_else(|| {
        let mut dots = path.rmatch_indices('.');
        dots.find_map(|(at, _)| find(values.get(&path[..at])?.as_object()?, &path[at + 1..]))
    })
}

fn as_texts(value: &Value) -> Option<Vec<String>> {
    match value {
        Value::Array(items) => Some(items.iter().filter_map(as_text).collect()),
        value => as_text(value).map(|text| vec![text]),
    }
}

fn as_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Array(items) => items.first().and_then(as_text),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn claims(values: Value) -> Claims {
        Claims::new("acme", values.as_object().expect("an object").clone())
    }

    #[test]
    fn flags_have_several_forms() {
        for (value, flag) in [
            (json!(true), Some(true)),
            (json!("True"), Some(true)),
            (json!(1), Some(true)),
            (json!("1"), Some(true)),
            (json!("false"), Some(false)),
            (json!(0), Some(false)),
            (json!(null), None),
            (json!("maybe"), None),
            (json!({}), None),
        ] {
            assert_eq!(claims(json!({ "email_verified": value })).flag("email_verified"), flag);
        }
    }

    #[test]
    fn times_have_several_forms() {
        let time =
            |value: Value| claims(json!({ "exp": value })).time("exp").map(|time| time.unix_ms());
        assert_eq!(time(json!(1_736_937_000)), Some(1_736_937_000_000));
        assert_eq!(time(json!(1_736_937_000.5)), Some(1_736_937_000_500));
        assert_eq!(time(json!("1736937000")), Some(1_736_937_000_000));
        assert_eq!(time(json!("2025-01-15T10:30:00Z")), Some(1_736_937_000_000));
        assert_eq!(time(json!(-1)), None);
        assert_eq!(time(json!(false)), None);
    }

    #[test]
    fn texts_have_several_forms() {
        let found = claims(json!({
            "sub": 4711,
            "emails": ["a@example.com", "b@example.com"],
            "given_name#ja": "太郎",
            "aud": "one",
            "family_name": "",
        }));
        assert_eq!(found.text("sub").as_deref(), Some("4711"));
        assert_eq!(found.text("emails").as_deref(), Some("a@example.com"));
        assert_eq!(found.localized("given_name").as_deref(), Some("太郎"));
        assert_eq!(found.texts("aud"), ["one"]);
        assert_eq!(found.text("family_name"), None);
    }
}
