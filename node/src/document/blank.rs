//! The search for blank values in YAML, such as `registration:` with nothing after it.
//!
//! The parser reads a blank as `null`. Only a second pass, which reads each `null` as text, tells the two apart.

use std::fmt;

use serde::Deserialize;
use serde::de::{DeserializeSeed, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use yaml_serde::Mapping;

/// The keys and indexes that lead to a value.
type Steps = Vec<String>;

/// Returns the places of all blank values.
pub(super) fn find(text: &str) -> Result<Vec<Steps>, yaml_serde::Error> {
    let parsed: yaml_serde::Value = yaml_serde::from_str(text)?;
    Search(&parsed).deserialize(yaml_serde::Deserializer::from_str(text))
}

/// Visitor that reads the text of a parsed value again.
struct Search<'a>(&'a yaml_serde::Value);

impl<'de> DeserializeSeed<'de> for Search<'_> {
    type Value = Vec<Steps>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Vec<Steps>, D::Error> {
        match self.0 {
            yaml_serde::Value::Null => {
                let is_blank = String::deserialize(deserializer)?.is_empty();
                Ok(if is_blank { vec![Steps::new()] } else { Vec::new() })
            }
            yaml_serde::Value::Mapping(_) | yaml_serde::Value::Sequence(_) => {
                deserializer.deserialize_any(self)
            }
            _ => IgnoredAny::deserialize(deserializer).map(|_| Vec::new()),
        }
    }
}

impl<'de> Visitor<'de> for Search<'_> {
    type Value = Vec<Steps>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a mapping or a list")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Vec<Steps>, A::Error> {
        let mut found = Vec::new();
        // A parsed mapping has the order of the text.
        for value in self.0.as_mapping().into_iter().flat_map(Mapping::values) {
            let Some(key) = map.next_key::<String>()? else { break };
            for mut steps in map.next_value_seed(Search(value))? {
                // The fields below a merge key belong to this mapping.
                if key != "<<" {
                    steps.insert(0, key.clone());
                }
                found.push(steps);
            }
        }
        Ok(found)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<Steps>, A::Error> {
        let mut found = Vec::new();
        for (index, item) in self.0.as_sequence().into_iter().flatten().enumerate() {
            for mut steps in items.next_element_seed(Search(item))?.unwrap_or_default() {
                steps.insert(0, index.to_string());
                found.push(steps);
            }
        }
        Ok(found)
    }
}
