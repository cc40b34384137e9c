//! Languages of texts for visitors, and the choice of a visitor's language.

use http::HeaderMap;
use http::header::ACCEPT_LANGUAGE;

/// A language in which pages and the errors of forms are available.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Language {
    English,
    Spanish,
}

impl Language {
    /// All languages.
    pub const ALL: [Self; 2] = [Self::English, Self::Spanish];

    /// Returns the BCP 47 tag.
    pub const fn tag(self) -> &'static str {
        match self {
            Self::English => "en",
            Self::Spanish => "es",
        }
    }

    /// Returns the name of the language in the language itself.
    pub const fn name(self) -> &'static str {
        match self {
            Self::English => "English",
            Self::Spanish => "Español",
        }
    }

    /// Returns the language of a tag, regardless of its region.
    pub fn of_tag(tag: &str) -> Option<Self> {
        let primary = tag.split(['-', '_']).next().unwrap_or_default();
        Self::ALL.into_iter().find(|language| primary.eq_ignore_ascii_case(language.tag()))
    }

    /// Selects the language of a visitor. The order is the visitor's choice, the browser's
    /// preference, the tenant's default, English.
    pub fn of(chosen: Option<Self>, headers: &HeaderMap, locale: &str) -> Self {
        let requested = || Self::from_headers(headers);
        chosen.or_else(requested).or_else(|| Self::of_tag(locale)).unwrap_or(Self::English)
    }

    /// Returns the supported language that the browser prefers (RFC 9110 §12.5.4).
    fn from_headers(headers: &HeaderMap) -> Option<Self> {
        let lines = headers.get_all(ACCEPT_LANGUAGE).iter().filter_map(|line| line.to_str().ok());
        let mut best = None;
        for range in lines.flat_map(|line| line.split(',')) {
            let mut parts = range.split(';').map(str::trim);
            let Some(language) = parts.next().and_then(Self::of_tag) else { continue };
            let weight = parts.find_map(|part| part.strip_prefix("q=")?.parse::<f32>().ok());
            let weight = weight.unwrap_or(1.0);
            if weight > best.map_or(0.0, |(_, best)| best) {
                best = Some((language, weight));
            }
        }
        best.map(|(language, _)| language)
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    fn headers_with(text: &'static str) -> HeaderMap {
        HeaderMap::from_iter([(ACCEPT_LANGUAGE, HeaderValue::from_static(text))])
    }

    #[test]
    fn the_language_is_chosen_by_visitor_then_browser_then_tenant() {
        let of = |chosen, requested, locale| Language::of(chosen, &headers_with(requested), locale);
        assert_eq!(of(Some(Language::English), "es", "es"), Language::English);
        assert_eq!(of(None, "es-MX,es;q=0.9,en;q=0.8", "en"), Language::Spanish);
        assert_eq!(of(None, "de, en;q=0.3, es;q=0.7", "en"), Language::Spanish);
        assert_eq!(of(None, "de, es;q=0", "es-AR"), Language::Spanish);
        assert_eq!(of(None, "de", ""), Language::English);
    }
}
