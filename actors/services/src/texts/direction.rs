//! The direction in which a language is written.

use super::Texts;

/// Languages whose usual script runs from right to left.
const RTL_LANGUAGES: &[&str] =
    &["ar", "ckb", "dv", "fa", "he", "ks", "nqo", "ps", "sd", "syr", "ug", "ur", "yi"];

/// Scripts that run from right to left (ISO 15924).
const RTL_SCRIPTS: &[&str] = &["Adlm", "Arab", "Aran", "Hebr", "Nkoo", "Rohg", "Syrc", "Thaa"];

/// Placeholders whose values run from left to right in every language.
const LTR_PLACEHOLDERS: [&str; 3] = ["{address}", "{email}", "{host}"];

impl Texts {
    /// Returns the value of the HTML attribute `dir`.
    pub fn direction(&self) -> &'static str {
        if self.is_right_to_left() { "rtl" } else { "ltr" }
    }

    /// True if the language runs from right to left. A script in the tag overrides the usual one.
    pub(super) fn is_right_to_left(&self) -> bool {
        let mut subtags = self.tag.split('-');
        let language = subtags.next().unwrap_or_default();
        match subtags.next() {
            Some(script) if script.len() == 4 => RTL_SCRIPTS.contains(&script),
            _ => RTL_LANGUAGES.contains(&language),
        }
    }

    /// Encloses placeholders in Unicode isolates. Without them, `123@example.com` appears as `example.com@123`.
    pub(super) fn isolate_placeholders(&mut self) {
        for text in self.fields_mut() {
            for placeholder in LTR_PLACEHOLDERS {
                *text = text.replace(placeholder, &format!("\u{2066}{placeholder}\u{2069}"));
            }
        }
    }
}
