//! Random configuration documents from `template.yaml`, which describes its own syntax.

use std::collections::BTreeMap;
use std::fs;

use janua_tests::program::workspace;
use janua_tests::random::SeededRandom;
use serde_json::{Map, Value, json};

pub fn template() -> String {
    fs::read_to_string(workspace().join("tests/in_process/round_trips/template.yaml")).unwrap()
}

/// Returns the document of a seed. Each seed has its own secrets, because an ended one cannot return.
pub fn document(seed: u64) -> Value {
    let mut random = SeededRandom::from_seed(seed);
    let density = 3 + random.below(8);
    let template: Value =
        yaml_serde::from_str(&template().replace("S3CRET%", &format!("S3CRET{seed:05}"))).unwrap();
    Generator { random, density, labels: BTreeMap::new() }.expand(&template)
}

struct Generator {
    random: SeededRandom,
    /// Probability of an optional field, in tenths.
    density: u64,
    /// Presence of the fields with each label.
    labels: BTreeMap<String, bool>,
}

impl Generator {
    fn expand(&mut self, template: &Value) -> Value {
        if let Some(choices) = template["oneOf"].as_array() {
            let index = usize::try_from(self.random.below(choices.len() as u64)).unwrap();
            return self.expand(&choices[index]);
        }
        if let (Some(min), Some(max)) = (template["min"].as_u64(), template["max"].as_u64()) {
            return json!(min + self.random.below(max - min + 1));
        }
        match template {
            Value::String(text) if text == "BOOLEAN" => json!(self.random.below(2) == 0),
            Value::String(text) => json!(text.replace('%', &self.random.below(3).to_string())),
            Value::Array(items) => items.iter().map(|item| self.expand(item)).collect(),
            Value::Object(fields) => {
                let mut chosen = Map::new();
                for (key, value) in fields {
                    let (name, label) = key.split_once('~').unzip();
                    if label.is_none_or(|label| self.is_present(label)) {
                        chosen.insert(name.unwrap_or(key.as_str()).to_owned(), self.expand(value));
                    }
                }
                Value::Object(chosen)
            }
            other => other.clone(),
        }
    }

    fn is_present(&mut self, label: &str) -> bool {
        let is_present = self.random.below(10) < self.density;
        if label.is_empty() {
            return is_present;
        }
        *self.labels.entry(label.to_owned()).or_insert(is_present)
    }
}
