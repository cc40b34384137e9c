//! JSON text in records and events.
//!
//! Invariant: `apply` writes JSON only with [`to_text`]. `serde_json` keeps the order of insertion if any crate of a
//! program enables `preserve_order`, so an embedded node would otherwise store other bytes than its replicas.

use serde::Serialize;

/// Returns a value as JSON without white space, with the keys of all objects sorted.
pub fn to_text(value: impl Serialize) -> String {
    // Only a map whose keys are no texts lacks a JSON form, and no record has one.
    let mut value = serde_json::to_value(value).unwrap_or_default();
    value.sort_all_objects();
    value.to_string()
}

/// The rule that [`has_rounded_integer`] checks, for messages.
pub const INTEGER_RULE: &str = "must have no integer beyond 64 bits; send it as a string";

/// True if JSON text has an integer that fits neither `i64` nor `u64`. The parser would round it without an error.
pub fn has_rounded_integer(json: &[u8]) -> bool {
    let is_in_number = |byte: &&u8| b"0123456789+-.eE".contains(byte);
    let mut rest = json;
    while let Some(first) = rest.first() {
        let length = match first {
            b'"' => string_length(rest),
            b'-' | b'0'..=b'9' => rest.iter().take_while(is_in_number).count(),
            _ => 1,
        };
        let (token, after) = rest.split_at(length);
        let digits = token.strip_prefix(b"-").unwrap_or(token);
        if !digits.is_empty() && digits.iter().all(u8::is_ascii_digit) {
            let text = String::from_utf8_lossy(token);
            if text.parse::<i64>().is_err() && text.parse::<u64>().is_err() {
                return true;
            }
        }
        rest = after;
    }
    false
}

/// The length of the string at the start of JSON text, with its quotation marks.
fn string_length(json: &[u8]) -> usize {
    let mut index = 1;
    while let Some(byte) = json.get(index) {
        match byte {
            b'"' => return index + 1,
            b'\\' => index += 2,
            _ => index += 1,
        }
    }
    json.len()
}

#[cfg(test)]
mod tests {
    use janua_base::ids::UserId;
    use janua_base::timestamp::Timestamp;

    use super::*;

    #[test]
    fn ids_and_times_are_texts() {
        let pair = (UserId::new(0, 1), Timestamp::from_unix_ms(1000));
        assert_eq!(to_text(pair), format!(r#"["{}","1970-01-01T00:00:01Z"]"#, pair.0));
        assert_eq!(serde_json::from_str::<(UserId, Timestamp)>(&to_text(pair)).ok(), Some(pair));
    }

    #[test]
    fn only_an_integer_beyond_64_bits_is_rounded() {
        for (json, is_rounded) in [
            ("[18446744073709551615,-9223372036854775808,-0]", false),
            ("[0.18446744073709551617,1e30,18446744073709551617.5]", false),
            (r#"{"\"18446744073709551617":"18446744073709551617"}"#, false),
            (r#"{"\\":18446744073709551617}"#, true),
            ("-9223372036854775809", true),
        ] {
            assert_eq!(has_rounded_integer(json.as_bytes()), is_rounded, "{json}");
        }
    }

    #[test]
    fn keys_are_sorted_at_every_depth() {
        #[derive(Serialize)]
        struct Unsorted<T> {
            b: T,
            a: u8,
        }
        let value = Unsorted { b: [Unsorted { b: (), a: 1 }], a: 2 };
        assert_eq!(to_text(value), r#"{"a":2,"b":[{"a":1,"b":null}]}"#);
    }
}
