//! Values of the sections that extensions add to the settings of a tenant.

use std::collections::BTreeMap;

use janua_state::frame::capability::{SettingsSection, registry};
use serde::{Serialize, Serializer};
use serde_json::Value;

use crate::error::Detail;

/// The registered sections by name. An absent one has its default values.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Sections(BTreeMap<&'static str, Value>);

impl Sections {
    /// The values of a section; `None` if all are its defaults.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.0.get(name)
    }

    /// Reads the sections from complete settings.
    pub(super) fn parse(all: &Value) -> Result<Self, Detail> {
        let mut changed = BTreeMap::new();
        for &SettingsSection { name, defaults, .. } in registry().settings_sections() {
            let defaults = defaults();
            if all[name] != defaults {
                check_type(name, &defaults, &all[name])?;
                changed.insert(name, all[name].clone());
            }
        }
        Ok(Self(changed))
    }
}

impl Serialize for Sections {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_map(registry().settings_sections().map(|section| {
            (section.name, self.get(section.name).cloned().unwrap_or_else(section.defaults))
        }))
    }
}

/// Rejects a value whose type differs from that of its default.
fn check_type(at: &str, default: &Value, value: &Value) -> Result<(), Detail> {
    let message = match (default, value) {
        (Value::Object(known), Value::Object(given)) => {
            let unknown = given.keys().filter(|name| !known.contains_key(*name));
            for name in known.keys().chain(unknown) {
                check_type(&format!("{at}.{name}"), &default[name], &value[name])?;
            }
            return Ok(());
        }
        (Value::Bool(_), Value::Bool(_)) | (Value::String(_), Value::String(_)) => return Ok(()),
        (Value::Number(_), _) if value.is_u64() => return Ok(()),
        (Value::Object(_), _) => "expected an object",
        (Value::Bool(_), _) => "expected true or false",
        (Value::Number(_), _) => "expected a whole number",
        (Value::String(_), _) => "expected a string",
        _ => "is not known",
    };
    Err(Detail::new(at, message))
}
