//! Text that people type, in any script: letters, digits and names.

use icu_properties::props::{DefaultIgnorableCodePoint, GeneralCategory, JoiningType};
use icu_properties::{CodePointMapData, CodePointSetData};
use unicode_normalization::UnicodeNormalization;
use unicode_normalization::char::{canonical_combining_class, is_combining_mark};

const NON_JOINER: char = '\u{200c}';
const JOINER: char = '\u{200d}';

/// Canonical combining class of the marks that remove the vowel of a consonant.
const VIRAMA: u8 = 9;

/// Words that follow a comma in a name that begins with its given name, as in "Martin King, Jr.".
const NAME_SUFFIXES: [&str; 9] = ["jr", "sr", "ii", "iii", "iv", "phd", "md", "mba", "esq"];

/// True if a text has only letters, and the characters that `is_other` accepts.
///
/// A combining mark counts as a letter if it follows one, as in `प्रिया`. So does a joiner where the spelling needs it.
/// Elsewhere a joiner is invisible, and would let two texts look alike.
pub fn has_only_letters_or(text: &str, is_other: impl Fn(char) -> bool) -> bool {
    let mut previous_letter = None;
    text.char_indices().all(|(at, character)| {
        let is_letter = match character {
            NON_JOINER | JOINER => {
                let next = text[at..].chars().nth(1);
                previous_letter.is_some_and(|previous| is_visible_joiner(previous, character, next))
            }
            _ if CodePointSetData::new::<DefaultIgnorableCodePoint>().contains(character) => false,
            _ if is_combining_mark(character) => previous_letter.is_some(),
            _ => character.is_alphabetic(),
        };
        previous_letter = is_letter.then_some(character);
        is_letter || is_other(character)
    })
}

/// True after a virama, as in Sinhala, and between two letters that would connect, as in Persian (RFC 5892 §A.1, §A.2).
fn is_visible_joiner(previous: char, joiner: char, next: Option<char>) -> bool {
    let joining = |letter| CodePointMapData::<JoiningType>::new().get(letter);
    let connects = matches!(joining(previous), JoiningType::DualJoining | JoiningType::LeftJoining)
        && matches!(next.map(joining), Some(JoiningType::DualJoining | JoiningType::RightJoining));
    canonical_combining_class(previous) == VIRAMA || (joiner == NON_JOINER && connects)
}

/// Converts a decimal digit of any script to ASCII. Returns `None` for every other character.
pub fn ascii_digit(character: char) -> Option<char> {
    let categories = CodePointMapData::<GeneralCategory>::new();
    let is_digit = |one: &char| categories.get(*one) == GeneralCategory::DecimalNumber;
    // Unicode keeps the digits of a script in one run from 0 to 9. Some runs are adjacent.
    let position = ('\0'..=character).rev().take_while(is_digit).count().checked_sub(1)?;
    char::from_digit((position % 10) as u32, 10)
}

/// Returns the letters and digits of a typed code, with its digits in ASCII.
///
/// Keyboards type Persian or full-width digits, and replace hyphens by dashes. Copied text can have invisible marks.
pub fn code_characters(typed: &str) -> impl Iterator<Item = char> {
    let characters = typed.nfkc().filter(|character| character.is_alphanumeric());
    characters.map(|character| ascii_digit(character).unwrap_or(character))
}

/// Splits a full name into the given name and the family name. Directories often write "Lovelace, Ada".
pub fn split_name(full: &str) -> (&str, Option<&str>) {
    let full = full.trim_matches(|one: char| one == ',' || one.is_whitespace());
    let is_suffix = |text: &str| {
        let word = text.split(',').next().unwrap_or_default().trim();
        NAME_SUFFIXES.contains(&word.replace('.', "").to_lowercase().as_str())
    };
    match (full.split_once(','), full.split_once(' ')) {
        (Some((family, given)), _) if !is_suffix(given) => (given.trim(), Some(family.trim())),
        (_, Some((given, family))) => (given.trim_end_matches(','), Some(family.trim())),
        _ => (full, None),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_and_joiners_are_letters_only_where_a_script_needs_them() {
        let is_word = |text| has_only_letters_or(text, |_| false);
        for word in ["प्रिया", "தமிழ்", "น้ำ", "علی\u{200c}رضا", "ශ්\u{200d}රී", "Ọ\u{300}ṣun"]
        {
            assert!(is_word(word), "{word:?}");
        }
        for text in [
            "a\u{200d}b",
            "राम\u{200d}",
            "علی\u{200c}",
            "ნი\u{200d}ნო",
            "ع\u{200c}\u{200c}ل",
            "\u{301}a",
            "a\u{fe0f}",
            "a\u{34f}",
            "a\u{3164}",
            "a€",
        ] {
            assert!(!is_word(text), "{text:?}");
        }
    }

    #[test]
    fn a_code_may_have_the_digits_of_any_script() {
        for typed in
            ["۰۱۲۷۸۹", "٠١٢ ٧٨٩", "०१२–७८९", "๐๑๒๗๘๙", "０１２７８９", "\u{200f}012789", "𝟘𝟙𝟚𝟟𝟠𝟡"]
        {
            assert_eq!(String::from_iter(code_characters(typed)), "012789", "{typed}");
        }
        assert_eq!(['𝟡', 'a', '½', '七'].map(ascii_digit), [Some('9'), None, None, None]);
    }

    #[test]
    fn a_name_may_begin_with_the_family_name() {
        for (full, given, family) in [
            ("Ada Lovelace", "Ada", Some("Lovelace")),
            ("Lovelace, Ada", "Ada", Some("Lovelace")),
            ("van der Berg,Anna Maria", "Anna Maria", Some("van der Berg")),
            ("Martin King, Jr.", "Martin", Some("King, Jr.")),
            (" Ada, ", "Ada", None),
        ] {
            assert_eq!(split_name(full), (given, family));
        }
    }
}
