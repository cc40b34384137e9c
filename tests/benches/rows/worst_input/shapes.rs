//! Hostile values that fill a body.

use serde_json::{Map, Value, json};

/// Size of a value in bytes. The rest of 1 MiB remains for the other fields.
pub const SIZE: usize = 1_040_000;

/// A number of values that a body may still have.
pub const VALUES: usize = 79_000;

/// A hostile value with its description.
pub type Shape = (&'static str, Value);

/// An object with many members.
pub fn object(count: usize, value: &Value) -> Value {
    (0..count).map(|number| (format!("k{number:x}"), value.clone())).collect::<Map<_, _>>().into()
}

/// A list of deeply nested objects, which need the most memory for their text.
pub fn nested(values: usize) -> Value {
    let one = (1..50).fold(json!({}), |inner, _| json!({ "": inner }));
    vec![one; values / 50].into()
}

/// Texts for parsers of addresses, URLs and lists. `size` is their length in the body.
pub fn texts(size: usize) -> Vec<Shape> {
    let letters = (0x4e00..0x9fff).cycle().filter_map(char::from_u32);
    let domain: String = letters.take(size / 3).collect();
    let list: String = (0..size / 10).map(|number| format!("p{number:x}:a ")).collect();
    vec![
        ("a long domain", format!("https://a@{domain}.com").into()),
        ("combining marks", format!("a{}@b.de", "\u{301}\u{316}".repeat(size / 4)).into()),
        ("a list in a text", list.into()),
        ("base64", "gYGB".repeat(size / 4).into()),
    ]
}

/// Lists with many entries.
pub fn lists() -> Vec<Shape> {
    vec![
        ("many texts", (0..VALUES).map(|number| format!("p{number:x}:a")).collect()),
        (
            "long texts",
            (0..100).map(|number| format!("p{number}{}:a", "a".repeat(10_000))).collect(),
        ),
    ]
}

/// Objects with many values.
pub fn objects() -> Vec<Shape> {
    vec![
        ("many keys", object(VALUES, &json!({}))),
        ("nested objects", json!({ "x": nested(VALUES) })),
    ]
}
