//! Texts of hosted pages and mails, from the files in `texts`.
//!
//! Each key of `en.json` is a field of [`Texts`]: `sign_in` is `t.sign_in`, and `openid.allow` is `t.openid.allow`.
//! `t.tag` is the BCP 47 tag of the language. All texts are plain, and the templates escape them.

mod catalogue;
mod direction;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

pub use catalogue::{BUILT_IN, BuiltIn, Catalogue, Entries, language_tag};

macro_rules! section {
    ($name:ident { $($field:ident)* } $($section:ident: $type:ident,)*) => {
        /// Texts in one language, with placeholders such as `{brand}`.
        pub struct $name {
            $(pub $field: String,)*
            $(pub $section: $type,)*
        }

        impl $name {
            const EMPTY: Self = Self { $($field: String::new(),)* $($section: $type::EMPTY,)* };
        }
    };
}

macro_rules! keys {
    ($($key:literal => $($field:ident).+,)*) => {
        const KEYS: &[&str] = &[$($key),*];

        impl Texts {
            fn fields(&self) -> [&String; KEYS.len()] {
                [$(&self.$($field).+),*]
            }

            fn fields_mut(&mut self) -> [&mut String; KEYS.len()] {
                [$(&mut self.$($field).+),*]
            }
        }
    };
}

include!(concat!(env!("OUT_DIR"), "/texts.rs"));

/// The start of the key of a sentence for an event of the product, such as `audit.app.invoice.paid`.
const PRODUCT_SENTENCES: &str = "audit.app.";

/// A tenant's sentences for the events of its product, by their keys.
#[derive(PartialEq, Eq)]
pub struct ProductSentences(Entries);

impl ProductSentences {
    const EMPTY: Self = Self(Entries::new());

    /// Returns the sentence for the name of an event.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(&format!("audit.{name}")).map(String::as_str)
    }
}

impl Texts {
    /// Returns all keys with their texts.
    pub fn entries(&self) -> impl Iterator<Item = (&'static str, &str)> {
        KEYS.iter().copied().zip(self.fields().into_iter().map(String::as_str))
    }

    /// Returns the text of a key that is computed, such as that of an error code.
    pub fn get(&self, key: &str) -> Option<&str> {
        self.entries().find(|(known, _)| *known == key).map(|(_, text)| text)
    }

    fn overwrite(&mut self, entries: &Entries) {
        let sentences = entries.iter().filter(|(key, _)| key.starts_with(PRODUCT_SENTENCES));
        self.product_events.0.extend(sentences.map(|(key, text)| (key.clone(), text.clone())));
        for (key, field) in KEYS.iter().zip(self.fields_mut()) {
            if let Some(text) = entries.get(*key) {
                field.clone_from(text);
            }
        }
    }
}

/// Inserts a number into a text of the form `singular|plural`.
pub fn count(text: &str, number: usize) -> String {
    let (singular, plural) = text.split_once('|').unwrap_or((text, text));
    fill(if number == 1 { singular } else { plural }, "number", &number.to_string())
}

/// Replaces a placeholder in a text.
pub fn fill(text: &str, name: &str, value: &str) -> String {
    text.replace(&format!("{{{name}}}"), value)
}

/// Returns the names of the placeholders in a text.
pub fn placeholders(text: &str) -> BTreeSet<&str> {
    text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0)).collect()
}
