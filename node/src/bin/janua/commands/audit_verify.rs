//! `janua audit verify`: checks that an export of the audit log is complete and unchanged.

use std::fs::File;
use std::io::{BufRead, BufReader, IsTerminal, Read, Write};
use std::path::PathBuf;
use std::time::{Duration, Instant};

use clap::{Args, Subcommand};
use janua_state::identity::audit::{ExportProblem, ExportVerifier, HeadLine};
use serde::Deserialize;
use serde_json::json;

use crate::failure::{Failure, failed};
use crate::output::print;

/// Interval between two reports of the progress.
const INTERVAL: Duration = Duration::from_millis(500);

/// Maximum length of a line, far above that of any event.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// `janua audit …`
#[derive(Debug, Subcommand)]
pub enum AuditCommand {
    /// Verify an export of the audit log (GET /audit/export) offline
    Verify(Verify),
}

/// `janua audit verify`
#[derive(Debug, Args)]
pub struct Verify {
    /// The export
    file: PathBuf,
    /// The keys that may have signed it: the content of /.well-known/audit-keys.json
    #[arg(long, value_name = "FILE")]
    keys: PathBuf,
    /// Print one JSON object instead of text
    #[arg(long)]
    json: bool,
}

/// The content of `/.well-known/audit-keys.json`.
#[derive(Deserialize)]
struct KeySet {
    #[serde(default)]
    keys: Vec<PublicKey>,
}

/// A JSON Web Key. A key of another type has no `x`.
#[derive(Deserialize)]
struct PublicKey {
    x: Option<String>,
}

/// `janua audit …`
pub fn run(command: &AuditCommand) -> Result<(), Failure> {
    let AuditCommand::Verify(command) = command;
    let mut verifier = ExportVerifier::trusting(command.trusted_keys()?);
    let file = command.file.display();
    let problem = command.first_problem(&mut verifier);
    let result = match problem.map_err(|error| failed(format!("{file} cannot be read: {error}")))? {
        Some(problem) => Err(problem),
        None => verifier.finish().cloned().map_err(|problem| problem.to_string()),
    };
    if command.json {
        let head = result.as_ref().ok();
        let problem = result.as_ref().err();
        let report = json!({
            "valid": problem.is_none(),
            "checked": verifier.checked(),
            "problem": problem,
            "head": head.map(|line| &line.head),
            "publicKey": head.map(|line| &line.public_key),
        });
        print(&format!("{report}\n"))?;
        return result.map(drop).map_err(|_| Failure::CheckReported);
    }
    let HeadLine { head, public_key } =
        result.map_err(|problem| failed(format!("{file}: {problem}")))?;
    print(&format!(
        "{file}: {} events are complete and unchanged\nlast event: {} of tenant {}, {}\nsigned at {} by the key {public_key}\n",
        verifier.checked(),
        head.sequence,
        head.tenant_id,
        head.hash,
        head.time,
    ))
}

impl Verify {
    /// Returns at least one key. Without any, a forger could sign an export with a key of his own.
    fn trusted_keys(&self) -> Result<Vec<String>, Failure> {
        let path = &self.keys;
        let unusable = |problem: &dyn std::fmt::Display| {
            failed(format!("{} cannot be used for --keys: {problem}", path.display()))
        };
        let text = std::fs::read_to_string(path).map_err(|error| unusable(&error))?;
        let set: KeySet = serde_json::from_str(&text).map_err(|error| unusable(&error))?;
        let keys: Vec<_> = set.keys.into_iter().filter_map(|key| key.x).collect();
        if keys.is_empty() { Err(unusable(&"not a key set")) } else { Ok(keys) }
    }

    /// Verifies all lines, and describes the first invalid one.
    fn first_problem(&self, verifier: &mut ExportVerifier) -> std::io::Result<Option<String>> {
        let mut file = BufReader::with_capacity(1 << 20, File::open(&self.file)?);
        let mut progress = Progress::new(file.get_ref().metadata()?.len());
        let mut line = Vec::new();
        let mut number = 1_u64;
        while (&mut file).take(MAX_LINE_BYTES).read_until(b'\n', &mut line)? > 0 {
            if let Err(problem) = take(verifier, &line) {
                return Ok(Some(format!("line {number}: {problem}")));
            }
            progress.advance(line.len() as u64);
            line.clear();
            number += 1;
        }
        Ok(None)
    }
}

/// Verifies a line with its end.
fn take(verifier: &mut ExportVerifier, line: &[u8]) -> Result<(), ExportProblem> {
    let malformed = |problem: &str| ExportProblem::Malformed(problem.into());
    let line =
        line.strip_suffix(b"\n").ok_or_else(|| malformed("the end of the line is missing"))?;
    verifier.take(std::str::from_utf8(line).map_err(|_| malformed("not UTF-8"))?)
}

/// Progress on standard error, if that is a terminal.
struct Progress {
    total: u64,
    read: u64,
    next: Option<Instant>,
}

impl Progress {
    fn new(total: u64) -> Self {
        let next = std::io::stderr().is_terminal().then(|| Instant::now() + INTERVAL);
        Self { total, read: 0, next }
    }

    fn advance(&mut self, length: u64) {
        self.read += length;
        if self.next.is_some_and(|next| Instant::now() >= next) {
            self.next = Some(Instant::now() + INTERVAL);
            // The verification does not depend on its display.
            write!(std::io::stderr(), "\r{} %", self.read * 100 / self.total.max(1)).ok();
        }
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        if self.next.is_some() {
            write!(std::io::stderr(), "\r     \r").ok();
        }
    }
}
