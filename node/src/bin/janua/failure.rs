//! Errors that end the program, and their exit codes.

use std::fmt;
use std::process::ExitCode;

use janua::config::Problem;
use janua::document::Fault;
use serde_json::{Value, json};

use crate::output::{print, print_error, printable};

/// The reason for the failure of a command.
#[derive(Debug)]
pub enum Failure {
    /// Invalid configuration: exit code 2.
    Configuration(Vec<Problem>),
    /// Refused configuration document: exit code 1.
    Document(Vec<Fault>),
    /// Failed operation: exit code 1. One line for the operator.
    Operation(String),
    /// Data that Janua 0.3.0 must open first: exit code 1. `old_program` adds the commands for that.
    OlderData(String),
    /// Invalid command line: exit code 2. One line.
    Usage(String),
    /// Invalid configuration that is already reported: exit code 2.
    ConfigurationReported,
    /// Failed check that is already reported: exit code 1.
    CheckReported,
    /// A cluster that is not healthy, which is already reported: exit code 3.
    Unhealthy,
}

/// Creates the failure of an operation, with one line for the operator.
pub fn failed(problem: impl fmt::Display) -> Failure {
    Failure::Operation(problem.to_string())
}

impl From<janua::Error> for Failure {
    fn from(error: janua::Error) -> Self {
        match error {
            janua::Error::Configuration(problems) => Self::Configuration(problems),
            janua::Error::TooOld(line) => Self::Usage(line),
            janua::Error::OlderData(reason) => Self::OlderData(reason),
            error => failed(error),
        }
    }
}

impl Failure {
    /// Prints the failure to standard error, one line per problem, and returns the exit code. With
    /// `--json`, standard output also gets a JSON object, so that scripts never parse text.
    pub fn report(&self, as_json: bool) -> ExitCode {
        let (exit_code, code, lines, problems) = match self {
            Self::Configuration(all) => (2, "configuration", lines_of(all), json!(all)),
            Self::Document(all) => (1, "failed", lines_of(all), json!(all)),
            Self::Operation(line) | Self::OlderData(line) => {
                (1, "failed", vec![line.clone()], Value::Null)
            }
            Self::Usage(line) => (2, "usage", vec![line.clone()], Value::Null),
            Self::ConfigurationReported => return ExitCode::from(2),
            Self::CheckReported => return ExitCode::FAILURE,
            Self::Unhealthy => return ExitCode::from(3),
        };
        if as_json {
            let mut object = json!({ "error": { "code": code, "message": lines.join("; ") } });
            if !problems.is_null() {
                object["error"]["problems"] = problems;
            }
            // If standard output is closed, standard error still gets the lines below.
            drop(print(&format!("{object}\n")));
        }
        for line in lines {
            let line = if matches!(self, Self::Document(_)) { printable(&line) } else { line };
            print_error(&format!("janua: {line}"));
        }
        ExitCode::from(exit_code)
    }
}

fn lines_of(problems: &[impl ToString]) -> Vec<String> {
    problems.iter().map(ToString::to_string).collect()
}
