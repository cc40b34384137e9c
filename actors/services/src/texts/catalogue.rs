//! The languages of a tenant: the built-in ones, with the tenant's own texts above them.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};
use std::{fmt, iter};

use super::Texts;

/// Maximum length of a language tag (RFC 5646 §4.4.1).
const MAX_TAG_BYTES: usize = 35;

/// Texts by their keys.
pub type Entries = BTreeMap<String, String>;

/// A language that is part of the program.
pub struct BuiltIn {
    /// BCP 47 tag.
    pub tag: &'static str,
    /// False if the texts are marked as not reviewed by a native speaker.
    pub is_reviewed: bool,
    pub(super) json: &'static str,
}

/// The built-in languages. English is the first.
pub const BUILT_IN: &[BuiltIn] = &[
    BuiltIn { tag: "en", is_reviewed: true, json: include_str!("../../texts/en.json") },
    BuiltIn { tag: "es", is_reviewed: true, json: include_str!("../../texts/es.json") },
    BuiltIn { tag: "de", is_reviewed: false, json: include_str!("../../texts/de.json") },
    BuiltIn { tag: "fr", is_reviewed: false, json: include_str!("../../texts/fr.json") },
    BuiltIn { tag: "pt", is_reviewed: false, json: include_str!("../../texts/pt.json") },
    BuiltIn { tag: "ja", is_reviewed: false, json: include_str!("../../texts/ja.json") },
];

static FILES: LazyLock<BTreeMap<&str, Entries>> = LazyLock::new(|| {
    let parse = |json: &str| serde_json::from_str(json).expect("a test parses each file");
    BUILT_IN.iter().map(|language| (language.tag, parse(language.json))).collect()
});

static DEFAULT: LazyLock<Catalogue> = LazyLock::new(|| {
    Catalogue(BUILT_IN.iter().map(|language| compose(language.tag, &BTreeMap::new())).collect())
});

/// The texts of a tenant in all its languages. The default has the built-in ones.
#[derive(Clone)]
pub struct Catalogue(Arc<[Arc<Texts>]>);

impl Catalogue {
    /// Creates the catalogue of a tenant from its own texts, by language tag.
    pub fn new(own: &BTreeMap<String, Entries>) -> Self {
        let built_in = DEFAULT.0.iter().map(|texts| {
            if own.contains_key(&texts.tag) { compose(&texts.tag, own) } else { texts.clone() }
        });
        let added = own.keys().filter(|tag| !FILES.contains_key(tag.as_str()));
        Self(built_in.chain(added.map(|tag| compose(tag, own))).collect())
    }

    /// Returns a catalogue whose only language is a draft with these texts, for a preview.
    pub fn with_draft(&self, tag: &str, entries: &Entries) -> Self {
        let saved = self.select([tag]);
        let mut draft = Texts::EMPTY;
        draft.tag = tag.into();
        draft.overwrite(&saved.entries().map(|(key, text)| (key.into(), text.into())).collect());
        draft.overwrite(entries);
        Self(Arc::from([Arc::new(draft)]))
    }

    /// Returns the texts of each language.
    pub fn languages(&self) -> &[Arc<Texts>] {
        &self.0
    }

    /// Returns the language that is closest to a tag: `es-MX`, else `es` (RFC 4647 §3.4).
    pub fn find(&self, tag: &str) -> Option<&Arc<Texts>> {
        let tag = language_tag(tag)?;
        prefixes(&tag).find_map(|prefix| self.0.iter().find(|texts| texts.tag == prefix))
    }

    /// Returns the first available language of a list, else English.
    pub fn select<'a>(&self, tags: impl IntoIterator<Item = &'a str>) -> Arc<Texts> {
        tags.into_iter().find_map(|tag| self.find(tag)).unwrap_or(&self.0[0]).clone()
    }
}

impl Default for Catalogue {
    fn default() -> Self {
        DEFAULT.clone()
    }
}

impl fmt::Debug for Catalogue {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_list().entries(self.0.iter().map(|texts| &texts.tag)).finish()
    }
}

impl PartialEq for Catalogue {
    fn eq(&self, other: &Self) -> bool {
        let mut pairs = self.0.iter().zip(other.0.iter());
        self.0.len() == other.0.len()
            && pairs.all(|(one, other)| {
                one.tag == other.tag
                    && one.fields() == other.fields()
                    && one.product_events == other.product_events
            })
    }
}

impl Eq for Catalogue {}

/// Builds a language in layers: English, then `pt`, then `pt-BR`. In each, the tenant's text wins.
fn compose(tag: &str, own: &BTreeMap<String, Entries>) -> Arc<Texts> {
    let mut texts = Texts::EMPTY;
    texts.tag = tag.into();
    let layers: Vec<_> = prefixes(tag).chain(["en"]).collect();
    for layer in layers.into_iter().rev() {
        // No language inherits the name of another one.
        texts.language_name = tag.into();
        for entries in [FILES.get(layer), own.get(layer)].into_iter().flatten() {
            texts.overwrite(entries);
        }
    }
    if texts.is_right_to_left() {
        texts.isolate_placeholders();
    }
    Arc::new(texts)
}

/// Returns a tag and its shorter forms.
fn prefixes(tag: &str) -> impl Iterator<Item = &str> {
    iter::successors(Some(tag), |&tag| Some(tag.rsplit_once('-')?.0))
}

/// Returns a BCP 47 tag in its usual spelling, such as `pt-BR`; `None` if the text is no tag.
pub fn language_tag(text: &str) -> Option<String> {
    if text.len() > MAX_TAG_BYTES {
        return None;
    }
    let parts = text.split(['-', '_']).enumerate().map(|(position, part)| {
        let is_word = part.bytes().all(|byte| byte.is_ascii_alphabetic());
        match (position, part.len()) {
            (0, 2..=3) if is_word => Some(part.to_lowercase()),
            (1.., 2) if is_word => Some(part.to_uppercase()),
            (1.., 4) if is_word => {
                Some(part[..1].to_uppercase() + part[1..].to_lowercase().as_str())
            }
            (1.., 1..=8) if part.bytes().all(|byte| byte.is_ascii_alphanumeric()) => {
                Some(part.to_lowercase())
            }
            _ => None,
        }
    });
    Some(parts.collect::<Option<Vec<_>>>()?.join("-"))
}
