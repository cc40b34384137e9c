//! Arguments of the form `KEY=VALUE`, which change the fields of a resource.

use janua_state::frame::json::{INTEGER_RULE, has_rounded_integer};
use serde_json::{Value, json};

use crate::failure::Failure;

/// A new value for a field.
#[derive(Debug, Clone)]
pub struct Change {
    /// The path of the field, such as `settings.tokens.accessTtl`.
    pub key: String,
    pub value: Value,
}

impl Change {
    /// Parses an argument. The value is JSON, `@FILE`, or else text.
    ///
    /// Invariant: an empty value is an error. With an unset variable, `oauth.microsoft.issuer=$ISSUER` would otherwise
    /// admit every Microsoft account.
    pub fn parse(argument: &str) -> Result<Self, String> {
        let (key, text) = argument
            .split_once('=')
            .filter(|(key, _)| !key.split('.').any(str::is_empty))
            .ok_or("must be KEY=VALUE, such as name=Acme")?;
        let value = if let Some(file) = text.strip_prefix('@') {
            read_text(file)?.into()
        } else if text.trim().is_empty() {
            return Err("the value is empty; give one, or null for the default".into());
        } else if key == "name" || (key == "externalId" && text.parse::<f64>().is_ok()) {
            text.into()
        } else if serde_json::from_str::<Value>(text).is_ok()
            && has_rounded_integer(text.as_bytes())
        {
            return Err(format!("the value {INTEGER_RULE}"));
        } else if text.starts_with(['[', '{', '"']) {
            serde_json::from_str(text).map_err(|error| format!("the value is not JSON: {error}"))?
        } else {
            serde_json::from_str(text).unwrap_or_else(|_| text.into())
        };
        Ok(Self { key: key.into(), value })
    }

    /// True if this change sets the field of the other one, or an object that contains it.
    fn covers(&self, other: &Self) -> bool {
        let rest = other.key.strip_prefix(&self.key);
        rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
    }
}

/// Reads the value of `@FILE`.
fn read_text(file: &str) -> Result<String, String> {
    let content =
        std::fs::read_to_string(file).map_err(|error| format!("{file} cannot be read: {error}"))?;
    match content.trim_end() {
        "" => Err(format!("{file} is empty; write the value into it")),
        text => Ok(text.into()),
    }
}

/// Combines changes into a JSON merge patch (RFC 7396). None may overwrite another one.
pub fn merge_patch(changes: &[Change]) -> Result<Value, Failure> {
    let mut patch = json!({});
    for (index, change) in changes.iter().enumerate() {
        let overlaps = |earlier: &&Change| earlier.covers(change) || change.covers(earlier);
        if let Some(earlier) = changes[..index].iter().find(overlaps) {
            let message = format!("{} would overwrite {}: omit one", change.key, earlier.key);
            return Err(Failure::Usage(message));
        }
        *change.key.split('.').fold(&mut patch, |object, name| &mut object[name]) =
            change.value.clone();
    }
    Ok(patch)
}

/// Rejects a misspelled key, which the API would ignore. Spaces separate the known `keys`.
pub fn require_known(changes: &[Change], keys: &str) -> Result<(), Failure> {
    match changes.iter().find(|change| !keys.split(' ').any(|known| known == change.key)) {
        Some(Change { key, .. }) => {
            Err(Failure::Usage(format!("{key} cannot be set; the keys are: {keys}")))
        }
        None => Ok(()),
    }
}
