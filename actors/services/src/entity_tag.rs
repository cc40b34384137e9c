//! Entity tags (RFC 9110 §8.8.3).

/// Compares entity tags. All are weak, and some clients send them without the mark.
pub fn is_same_version(one: &str, other: &str) -> bool {
    let opaque = |tag: &'_ str| tag.trim_start_matches("W/").trim_matches('"').to_owned();
    opaque(one) == opaque(other)
}
