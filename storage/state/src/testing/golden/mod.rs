//! Format of everything that is stored, in `golden/v1.txt`: a line for each sample of each registered type. A line
//! remains after a release, because programs read what earlier ones have written.
//!
//! To add the lines of a new type, run the test: it prints them. `UPDATE_GOLDEN=1` makes the test write the whole
//! file again, which must change no line of a released type.

#[cfg(test)]
mod hostile;

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::golden::sampler;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::frame::capability::Capability;
use crate::frame::command::Command;
use crate::frame::record::{self, Record};

/// The golden file of the crate under test.
const FILE: &str = "golden/v1.txt";

fn read() -> String {
    std::fs::read_to_string(FILE).expect("a golden file")
}

/// The encoding of a type.
pub struct Format {
    samples: fn() -> Vec<Vec<u8>>,
    /// Decodes a value of any version and encodes it.
    recode: fn(&[u8]) -> Result<Vec<u8>, StorageError>,
}

impl Format {
    /// The encoding of a command, a reply, or another value without a version of its own.
    pub const fn of_value<T: Serialize + DeserializeOwned>() -> Self {
        Self {
            samples: || sampler::samples(|value: &T| codec::encode(value)),
            recode: |bytes| codec::encode(&codec::decode::<T>(bytes)?),
        }
    }

    /// The encoding of a record.
    pub const fn of_record<R: Record>() -> Self {
        Self {
            samples: || sampler::samples(R::encode),
            recode: |bytes| record::decode::<R>(bytes)?.encode(),
        }
    }
}

/// The formats of a command and its reply.
pub struct CommandFormat {
    command: Format,
    reply: Format,
}

impl CommandFormat {
    /// The formats of a command.
    pub const fn of<C: Command>() -> Self {
        Self { command: Format::of_value::<C>(), reply: Format::of_value::<C::Reply>() }
    }
}

/// The formats that capabilities have registered, by their names in a golden file.
pub fn formats(
    capabilities: impl IntoIterator<Item = &'static Capability>,
) -> Vec<(String, &'static Format)> {
    let mut all = Vec::new();
    for capability in capabilities {
        for command in capability.commands.iter().filter(|known| !known.name.starts_with("test.")) {
            all.push((format!("command:{}", command.name), &command.format.command));
            all.push((format!("reply:{}", command.name), &command.format.reply));
        }
        all.extend(
            capability
                .records
                .iter()
                .map(|known| (format!("record:{}", known.kind), &known.format)),
        );
        all.extend(
            capability.jobs.iter().map(|known| (format!("job:{}", known.kind), &known.format)),
        );
        all.extend(
            capability.tokens.iter().map(|known| (format!("token:{}", known.name), &known.format)),
        );
    }
    all
}

fn to_hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn from_hex(text: &str) -> Vec<u8> {
    let digits = |at| u8::from_str_radix(&text[at..at + 2], 16).expect("hexadecimal digits");
    (0..text.len()).step_by(2).map(digits).collect()
}

/// Replaces the golden file.
fn write(formats: &[(String, &Format)]) {
    let mut text = String::new();
    for (name, format) in formats {
        text.extend((format.samples)().iter().map(|sample| format!("{name} {}\n", to_hex(sample))));
    }
    std::fs::write(FILE, text).expect("a writable golden file");
}

/// Panics unless each line of the golden file is read and written alike, and each sample has a line.
pub fn check(formats: Vec<(String, &Format)>) {
    if std::env::var_os("UPDATE_GOLDEN").is_some() {
        write(&formats);
    }
    let golden = read();
    let mut missing = Vec::new();
    for (name, format) in formats {
        let known: Vec<_> = golden
            .lines()
            .filter_map(|line| line.strip_prefix(&name)?.strip_prefix(' '))
            .map(from_hex)
            .collect();
        for bytes in &known {
            let again = (format.recode)(bytes).expect("a value of an earlier program");
            assert_eq!(to_hex(&again), to_hex(bytes), "{name}: nodes of two versions differ");
        }
        let samples = (format.samples)();
        let new = samples.iter().filter(|sample| !known.contains(sample));
        missing.extend(new.map(|sample| format!("{name} {}", to_hex(sample))));
    }
    assert!(missing.is_empty(), "not in golden/v1.txt:\n{}", missing.join("\n"));
}

#[test]
fn everything_that_was_ever_written_is_read_and_written_alike() {
    use crate::frame::command::{Outcome, Proposal};

    const PROPOSAL: Format = Format::of_value::<Proposal>();
    const OUTCOME: Format = Format::of_value::<Outcome>();
    let mut all = vec![("proposal".into(), &PROPOSAL), ("outcome".into(), &OUTCOME)];
    all.extend(formats(crate::frame::capability::registry().capabilities()));
    check(all);
}
