//! Tests of the files of texts, and of the choice of a language.

use super::*;

fn entries(language: &BuiltIn) -> Entries {
    serde_json::from_str(language.json).expect(language.tag)
}

#[test]
fn every_file_of_texts_is_sorted_and_has_one_text_on_each_line() {
    for language in BUILT_IN {
        let keys = language.json.lines().filter_map(|line| line.split('"').nth(1));
        for (key, expected) in keys.zip(entries(language).keys()) {
            assert_eq!(key, expected, "{}", language.tag);
        }
    }
}

#[test]
fn every_language_has_the_same_keys_and_placeholders() {
    let english = entries(&BUILT_IN[0]);
    for language in BUILT_IN {
        let tag = language.tag;
        let texts = entries(language);
        let missing: Vec<_> = english.keys().filter(|key| !texts.contains_key(*key)).collect();
        assert!(missing.is_empty(), "{tag} lacks {missing:?}");
        for (key, text) in &texts {
            let original = english.get(key).expect(key);
            assert!(!text.is_empty(), "{tag}: {key}");
            assert_eq!(placeholders(text), placeholders(original), "{tag}: {key}");
            assert!(tag == "en" || !key.starts_with("error.") || text != original, "{tag}: {key}");
        }
    }
}

#[test]
fn a_tag_selects_its_language() {
    for (tag, language) in
        [("es", "es"), ("es-MX", "es"), ("ES_ar", "es"), ("en-GB", "en"), ("est", "en"), ("", "en")]
    {
        assert_eq!(Catalogue::default().select([tag]).tag, language, "{tag}");
    }
}

#[test]
fn a_missing_text_comes_from_the_shorter_tag_and_then_from_english() {
    let own = r#"{"en": {"back": "Return"}, "es-MX": {"or": "u"}, "nl": {"or": "of"}}"#;
    let catalogue = Catalogue::new(&serde_json::from_str(own).expect("JSON"));
    let [mexican, spanish, dutch] = ["es-mx", "es", "nl-BE"].map(|tag| catalogue.select([tag]));
    assert_eq!([&mexican.or, &mexican.cancel, &spanish.or], ["u", "Cancelar", "o"]);
    assert_eq!([&dutch.back, &dutch.cancel, &dutch.language_name], ["Return", "Cancel", "nl"]);
}
