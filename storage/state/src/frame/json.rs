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
    use super::*;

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
