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
