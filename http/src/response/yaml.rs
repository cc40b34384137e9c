//! YAML that has the same value under YAML 1.1 and 1.2.
//!
//! Decision: `yaml_serde` quotes only what YAML 1.2 requires. Python and Helm read YAML 1.1, where `off` is
//! a boolean and `1:30` a number.

use serde_json::{Number, Value};

/// Words that are no text in YAML 1.1.
const KEYWORDS: [&str; 9] = ["y", "n", "yes", "no", "on", "off", "true", "false", "null"];

/// Returns a value as a YAML document. In each object, the keys in `first` precede the others.
pub fn to_text(value: &Value, first: &[&str]) -> String {
    lines_of(value, first).join("\n") + "\n"
}

fn lines_of(value: &Value, first: &[&str]) -> Vec<String> {
    let mut lines = Vec::new();
    match value {
        Value::Object(fields) if is_block(value) => {
            let mut fields: Vec<_> = fields.iter().collect();
            let rank = |key: &str| first.iter().position(|first| *first == key);
            fields.sort_by_key(|(key, _)| rank(key).unwrap_or(first.len()));
            for (key, field) in fields {
                let key = text(key);
                let nested = lines_of(field, first);
                if is_block(field) {
                    lines.push(format!("{key}:"));
                    lines.extend(nested.iter().map(|line| format!("  {line}")));
                } else {
                    lines.push(format!("{key}: {}", nested.concat()));
                }
            }
        }
        Value::Array(items) if is_block(value) => {
            let items = items.iter().flat_map(|item| lines_of(item, first).into_iter().enumerate());
            for (index, line) in items {
                lines.push(format!("{} {line}", if index == 0 { '-' } else { ' ' }));
            }
        }
        Value::String(value) => lines.push(text(value)),
        Value::Number(value) => lines.push(number(value)),
        _ => lines.push(value.to_string()),
    }
    lines
}

fn is_block(value: &Value) -> bool {
    value.get(0).is_some() || value.as_object().is_some_and(|fields| !fields.is_empty())
}

fn text(value: &str) -> String {
    let is_plain = value.starts_with(char::is_alphabetic)
        && value.chars().all(|letter| letter.is_alphanumeric() || "_-./:@".contains(letter))
        && !value.ends_with(':')
        && !KEYWORDS.contains(&value.to_lowercase().as_str());
    if is_plain { value.into() } else { printable(&Value::from(value).to_string()) }
}

/// YAML 1.1 reads an exponent only with a sign, and after a decimal point.
fn number(value: &Number) -> String {
    let written = value.to_string();
    let Some((digits, exponent)) = written.split_once('e') else { return written };
    let point = if digits.contains('.') { "" } else { ".0" };
    let sign = if exponent.starts_with(['+', '-']) { "" } else { "+" };
    format!("{digits}{point}e{sign}{exponent}")
}

/// Replaces the characters that control a terminal, lines or the direction of text by escapes that JSON and YAML accept.
/// Users choose their names, and must not control the terminal of an operator.
pub fn printable(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        let is_layout = matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        if character.is_control() || is_layout || matches!(character, '\u{fffe}' | '\u{ffff}') {
            escaped += &format!("\\u{:04x}", u32::from(character));
        } else {
            escaped.push(character);
        }
    }
    escaped
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_yaml_reads_as_the_same_value() {
        let texts =
            ["off", "1", "", "a: b", "a:", "#", "two\nlines\u{202e}", "https://a.example", "nan"];
        let nested = json!([{ "a": [[1, null, 1e21, 1e-7]], "b": {} }, [], "\u{ffff}"]);
        let value = json!({ "no": texts, "7": nested, "tenant": "acme" });
        let text = to_text(&value, &["tenant"]);
        assert_eq!(yaml_serde::from_str::<Value>(&text).unwrap(), value);
        assert!(text.starts_with("tenant: acme\n") && text.contains("\"no\":\n  - \"off\""));
        assert!(text.contains("- 1.0e+21\n") && text.contains("- 1.0e-7\n"), "{text}");
    }
}
