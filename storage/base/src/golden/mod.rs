//! Golden files: a line for each encoded sample of a type. A line remains after a release, because
//! programs read what earlier ones have written.
//!
//! To add the lines of a new type, run its test: it prints them. `UPDATE_GOLDEN=1` makes the test
//! write the unreleased lines again. It never changes a released line.

pub mod sampler;

use std::fs;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::codec;
use crate::error::StorageError;

/// The line before the unreleased lines. The next version of the program treats them as released.
const UNRELEASED: &str = concat!("#added-in-", env!("CARGO_PKG_VERSION"), "\n");

/// Decodes a value of any version and encodes it.
type Recode = fn(&[u8]) -> Result<Vec<u8>, StorageError>;

/// The encoding of a type.
#[derive(Clone, Copy)]
pub struct Format {
    pub samples: fn() -> Vec<Vec<u8>>,
    /// Without this function, each line of the golden file must remain a sample.
    pub recode: Option<Recode>,
}

impl Format {
    /// The encoding of a command, a message, or another value without a version of its own.
    pub const fn of_value<T: Serialize + DeserializeOwned>() -> Self {
        Self {
            samples: || sampler::samples(|value: &T| codec::encode(value)),
            recode: Some(|bytes| codec::encode(&codec::decode::<T>(bytes)?)),
        }
    }

    /// An encoding that does not use serde, with samples that its test provides.
    pub const fn of_samples(samples: fn() -> Vec<Vec<u8>>) -> Self {
        Self { samples, recode: None }
    }
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Decodes the sample of a line.
pub fn from_hex(text: &str) -> Vec<u8> {
    let digits = |at| u8::from_str_radix(&text[at..at + 2], 16).expect("hexadecimal digits");
    (0..text.len()).step_by(2).map(digits).collect()
}

/// Returns a golden file with new unreleased lines. Panics if a released format has changed.
fn update(golden: &str, formats: &[(&str, Format)]) -> String {
    let released = golden.split_once(UNRELEASED).map_or(golden, |(released, _)| released);
    let added = missing_lines(released, formats);
    if added.is_empty() { released.to_owned() } else { format!("{released}{UNRELEASED}{added}") }
}

/// Panics unless each line of a golden file is read and written alike, and each sample has a line.
/// The path is relative to the crate under test.
pub fn check(path: &str, formats: &[(&str, Format)]) {
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        let text = update(&fs::read_to_string(path).unwrap_or_default(), formats);
        fs::create_dir_all("golden").expect("a directory for golden files");
        fs::write(path, text).expect("a writable golden file");
    }
    let golden = fs::read_to_string(path).expect("a golden file; UPDATE_GOLDEN=1 creates it");
    let missing = missing_lines(&golden, formats);
    assert!(missing.is_empty(), "not in {path}:\n{missing}");
}

/// Returns the lines of the samples that a file lacks. Panics unless its lines are read and written alike.
fn missing_lines(golden: &str, formats: &[(&str, Format)]) -> String {
    let mut missing = String::new();
    for &(name, format) in formats {
        let known: Vec<_> = golden
            .lines()
            .filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '))
            .map(from_hex)
            .collect();
        let samples = (format.samples)();
        for bytes in &known {
            if let Some(recode) = format.recode {
                let again = recode(bytes).expect("a value of an earlier program");
                assert_eq!(to_hex(&again), to_hex(bytes), "{name}: nodes of two versions differ");
            } else {
                assert!(samples.contains(bytes), "{name}: no longer written as {}", to_hex(bytes));
            }
        }
        let new = samples.iter().filter(|sample| !known.contains(sample));
        missing.extend(new.map(|sample| format!("{name} {}\n", to_hex(sample))));
    }
    missing
}

#[cfg(test)]
mod tests {
    use super::*;

    const FORMATS: &[(&str, Format)] = &[("frame", Format::of_samples(|| vec![vec![1], vec![2]]))];

    #[test]
    fn an_update_replaces_only_unreleased_lines() {
        let released = "removed 07\n#added-after-0.1.0\nframe 01\n";
        let expected = format!("{released}{UNRELEASED}frame 02\n");
        assert_eq!(update(released, FORMATS), expected);
        assert_eq!(update(&format!("{released}{UNRELEASED}frame 03\n"), FORMATS), expected);
    }

    #[test]
    #[should_panic(expected = "no longer written as 03")]
    fn an_update_refuses_to_change_a_released_line() {
        update("frame 03\n", FORMATS);
    }
}
