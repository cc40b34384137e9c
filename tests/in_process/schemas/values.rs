//! Generated values: unusual forms that the server accepts, and random changes of them.

use janua_tests::random::SeededRandom;
use serde_json::{Value, json};

/// Texts that are valid for some field, beside those of the examples.
const UNUSUAL: &[&str] = &[
    "",
    "acme.de",
    "my-company.com",
    "1und1.DE",
    "bücher.example ",
    "例え。テスト",
    "xn--bcher-kva.example",
    "2001:DB8::/32",
    "::ffff:192.0.2.1",
    "10.0.0.1",
    "192.168.1.7/24",
    " Jürgen+tag@Müller.example\n",
    "\u{202a}o'neil@example.co.uk\u{202c}",
    "+4915112345678",
    "+80012345678",
    "HTTPS://user@[::1]:44300/a,b;c?d=e#f",
    "https://cdn.example.com/@alice/(1).png",
    "role_admin",
    "role_01jhmz5ajs9p9tbgc0n4d5x9xq",
    "usr_01jhmz5ajs9p9tbgc0n4d5x9xq",
    "*",
    "users:*",
    "time_sheets:sign-off",
    "user.*",
    " user.created , auth.login",
    " +10 / min ",
    "0",
    "2040-01-15t10:30:00.123456+05:30",
    "-_8",
    "+/8=",
    "AA=",
    "3m-company",
    "José 李 😀",
    "DELETE",
];

/// Characters that parsers treat specially.
const SPECIAL: &str = " \t\n\u{85}\u{a0}\u{ad}\u{200b}\u{301}.\u{3002}-_+=/:@*,%#09afzAFZüßİ李😀";

/// Lengths around the limits of the fields.
const LENGTHS: [usize; 8] = [63, 64, 100, 101, 255, 1024, 2048, 4096];

/// Returns the unusual texts, long texts, and `count` changes of each of the `originals`.
pub fn texts<'a>(originals: impl IntoIterator<Item = &'a str>, count: usize) -> Vec<String> {
    let mut random = SeededRandom::from_seed(28);
    let mut texts: Vec<String> = UNUSUAL.iter().map(|text| (*text).to_owned()).collect();
    texts.extend(LENGTHS.iter().flat_map(|length| ["a".repeat(*length), "ü".repeat(*length)]));
    for original in originals {
        texts.push(format!("{}{original}", " ".repeat(300)));
        texts.extend((0..count).map(|_| change(original, &mut random)));
    }
    texts
}

/// Returns values of every JSON type, with changes of all unusual texts.
pub fn all() -> Vec<Value> {
    let texts = texts(UNUSUAL.iter().copied(), 150);
    let values = texts.into_iter().flat_map(|text| [json!([text]), json!(text)]);
    values.chain(others()).collect()
}

/// Returns values that are no texts.
pub fn others() -> [Value; 8] {
    [
        Value::Null,
        json!(true),
        json!(-1),
        json!(0),
        json!(3600),
        json!(u32::MAX),
        json!([]),
        json!({}),
    ]
}

/// Inserts, replaces, removes or capitalizes up to three characters.
fn change(text: &str, random: &mut SeededRandom) -> String {
    let special: Vec<char> = SPECIAL.chars().collect();
    let mut characters: Vec<char> = text.chars().collect();
    let mut below = |limit: usize| random.below(limit as u64) as usize;
    for _ in 0..=below(3) {
        let at = below(characters.len() + 1);
        let new = special[below(special.len())];
        match (below(4), characters.get_mut(at)) {
            (0, Some(old)) => *old = new,
            (1, Some(old)) => old.make_ascii_uppercase(),
            (2, Some(_)) => drop(characters.drain(at..=at)),
            _ => characters.insert(at, new),
        }
    }
    characters.into_iter().collect()
}
