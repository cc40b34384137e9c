//! Test of the Unicode tables from which `apply` computes index keys: email addresses, usernames,
//! group names and search terms. The compiler and two libraries supply these tables.

use unicode_normalization::UnicodeNormalization;
use xxhash_rust::xxh3::xxh3_64;

#[test]
fn the_unicode_tables_of_index_keys_are_unchanged() {
    // The first two planes contain every script that has case or accents.
    let characters: Vec<_> = ('\0'..='\u{1ffff}').collect();
    let text = String::from_iter(&characters);
    let blanks = characters.iter().filter(|one| one.is_whitespace() || one.is_control());
    // The conversion replaces each character that a domain may not contain.
    let domains =
        characters.chunks(32).map(|one| idna::domain_to_unicode(&String::from_iter(one)).0);
    let results = [
        ("the compiler (lower case)", text.to_lowercase(), 0x5491_95e3_536d_845b),
        ("the compiler (white space and controls)", blanks.collect(), 0xf762_377f_fe55_a7e1),
        ("unicode-normalization (NFD)", text.nfd().collect(), 0x137d_2403_6f92_5ca7),
        ("unicode-normalization (NFKC)", text.nfkc().collect(), 0xc3b8_38b8_ec65_aaa0),
        ("idna and its icu crates", domains.collect(), 0x8f41_c7ac_3878_f2a9),
    ];
    let mut changed = Vec::new();
    for (source, result, expected) in results {
        let digest = xxh3_64(result.as_bytes());
        if digest != expected {
            changed.push(format!("{source}: {digest:#018x}"));
        }
    }
    assert!(
        changed.is_empty(),
        "These Unicode tables have changed: {changed:#?}\nNodes of two builds would write different \
         index keys. Use the previous compiler or library, or follow \"Unicode tables\" in \
         docs/internals/versions.md."
    );
}
