//! The form in which a search compares texts.

use unicode_normalization::UnicodeNormalization;

/// Converts a text to lower case, and removes the accents of Latin, Greek and Cyrillic letters.
pub fn searchable(text: &str) -> String {
    if text.is_ascii() {
        return text.to_ascii_lowercase();
    }
    let letters = text.chars().flat_map(char::to_lowercase).nfd();
    let mut plain = String::with_capacity(text.len());
    for letter in letters.filter(|one| !('\u{300}'..='\u{36f}').contains(one)).nfc() {
        // Unicode has no decomposition for these letters.
        match letter {
            'ß' => plain.push_str("ss"),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'ø' => plain.push('o'),
            'ł' => plain.push('l'),
            'đ' => plain.push('d'),
            'ı' => plain.push('i'),
            'ς' => plain.push('σ'),
            other => plain.push(other),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_search_ignores_case_and_accents() {
        for (text, plain) in [
            ("José NÚÑEZ", "jose nunez"),
            ("Jo\u{308}rg Weiß", "jorg weiss"),
            ("Łukasz Søren İpek", "lukasz soren ipek"),
            ("ごとう 김", "ごとう 김"),
        ] {
            assert_eq!(searchable(text), plain);
        }
    }
}
