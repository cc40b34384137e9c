//! The commands by which Janua 0.3.0 prepares data for its migration: the log of a killed node, or a backup of a cluster.

use std::path::Path;

use janua::config::Config;
use serde_json::Value;

use crate::failure::Failure;
use crate::output::shell_word;

/// The program after [`BUILD`]. It also opens the data of 0.2.0.
pub const OLD_PROGRAM: &str = "~/janua-0.3.0/target/release/janua";

const BUILD: &str = "Build that program in a checkout of Janua, unless you still have it:\n\n  \
    git worktree add ~/janua-0.3.0 ca2326e04\n  \
    cargo build --locked --release --manifest-path ~/janua-0.3.0/Cargo.toml\n";

/// Adds steps and a last sentence to a failure that needs the old program. Any other failure stays as it is.
pub fn explain(failure: Failure, steps: &[(&str, Vec<String>)], end: &str) -> Failure {
    let Failure::OlderData(reason) = failure else { return failure };
    let mut text = format!("{reason}\n\n{BUILD}");
    for (purpose, commands) in steps {
        text += &format!("\n{purpose}\n\n  {}\n", commands.join("\n  "));
    }
    if text.contains("=SECRET") {
        text += "\nPut your own values in place of SECRET.";
    }
    Failure::Operation(format!("{text}\n{end}"))
}

/// Returns the present command line for the old program. It omits the value of a secret setting.
pub fn same_command(config: &Config) -> String {
    let settings = serde_json::to_value(config).unwrap_or_default();
    let word = |argument: std::ffi::OsString| {
        let text = argument.to_string_lossy();
        let (flag, setting) =
            text.strip_prefix("--set=").map_or(("", &*text), |rest| ("--set=", rest));
        match setting.split_once('=') {
            Some((key, _)) if is_secret(&settings, key.trim()) => format!("{flag}{key}=SECRET"),
            _ => shell_word(Path::new(&argument)),
        }
    };
    let words = Vec::from_iter(std::env::args_os().skip(1).map(word));
    format!("{OLD_PROGRAM} {}", words.join(" "))
}

fn is_secret(settings: &Value, key: &str) -> bool {
    key.split('.')
        .try_fold(settings, |section, part| section.get(part))
        .is_some_and(|value| value == "(secret)")
}
