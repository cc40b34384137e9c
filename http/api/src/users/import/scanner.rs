//! The fields that identify the user of a line that is too long, or that no parser accepts.
//!
//! Invariant: no other value of the line hides them, wherever it stands. A user could otherwise evade a ban by a long
//! or malformed value in their own profile.

use super::fields::{Fields, IDS};

/// Maximum length of a field with its name. It suffices for an id of which every byte is escaped.
const MAX_FIELD_BYTES: usize = 2048;

/// The fields that show whether a line is that of a user.
const TYPE_FIELDS: [&str; 3] = ["type", "email", "username"];

/// Divides a JSON object into its fields without parsing their values. Its memory does not grow with the input.
#[derive(Default)]
pub struct Scanner {
    found: Fields,
    /// The text of the present field, cut after [`MAX_FIELD_BYTES`].
    field: Vec<u8>,
    depth: usize,
    is_in_text: bool,
    is_escaped: bool,
}

impl Scanner {
    /// Returns all fields of a failed line, or else those that identify it.
    pub fn fields_of(line: &[u8]) -> Fields {
        serde_json::from_slice(line).unwrap_or_else(|_| {
            let mut scanner = Self::default();
            scanner.read(line);
            scanner.finish()
        })
    }

    /// Reads the next part of the line.
    pub fn read(&mut self, bytes: &[u8]) {
        for &byte in bytes {
            if self.is_in_text {
                self.is_in_text = self.is_escaped || byte != b'"';
                self.is_escaped = !self.is_escaped && byte == b'\\';
                self.push(byte);
                continue;
            }
            match (byte, self.depth) {
                (b'{', 0) => self.depth = 1,
                (_, 0) => {}
                (b',' | b'}', 1) => {
                    self.end_field();
                    self.depth = usize::from(byte == b',');
                }
                (b' ' | b'\t', _) if self.field.last().is_some_and(u8::is_ascii_whitespace) => {}
                _ => {
                    match byte {
                        b'"' => self.is_in_text = true,
                        b'{' | b'[' => self.depth += 1,
                        b'}' | b']' if self.depth > 1 => self.depth -= 1,
                        _ => {}
                    }
                    self.push(byte);
                }
            }
        }
    }

    /// Returns the complete fields. The last one of a truncated line is missing, because the id `1` may have been `12`.
    pub fn finish(self) -> Fields {
        self.found
    }

    fn push(&mut self, byte: u8) {
        if self.field.len() <= MAX_FIELD_BYTES {
            self.field.push(byte);
        }
    }

    fn end_field(&mut self) {
        let field = std::mem::take(&mut self.field);
        if field.len() <= MAX_FIELD_BYTES {
            let object = [b"{".as_slice(), field.as_slice(), b"}".as_slice()].concat();
            let fields: Fields = serde_json::from_slice(&object).unwrap_or_default();
            let is_wanted = |name: &str| IDS.contains(&name) || TYPE_FIELDS.contains(&name);
            self.found.extend(fields.into_iter().filter(|(name, _)| is_wanted(name)));
        }
    }
}
