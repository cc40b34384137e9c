//! Format of everything that is stored, in `golden/formats.txt`: a line for each sample of each registered type.

#[cfg(test)]
mod hostile;

use janua_base::golden::{self, Format, sampler};

use crate::frame::capability::Capability;
use crate::frame::command::Command;
use crate::frame::record::{self, Record};

/// The golden file of the crate under test.
const FILE: &str = "golden/formats.txt";

/// The encoding of a record.
pub const fn record_format<R: Record>() -> Format {
    Format {
        samples: || sampler::samples(R::encode),
        recode: Some(|bytes| record::decode::<R>(bytes)?.encode()),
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

/// Checks registered formats against the golden file of the crate under test.
pub fn check(formats: Vec<(String, &Format)>) {
    let formats: Vec<_> = formats.iter().map(|(name, format)| (name.as_str(), **format)).collect();
    golden::check(FILE, &formats);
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
