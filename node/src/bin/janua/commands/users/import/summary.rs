//! Result of an import: counters, problems, and the file of `--report`.

use std::fs::File;
use std::io::{BufWriter, Write};
use std::path::Path;

use janua_importers::export::Notes;
use janua_importers::user::{Code, ExportedUser, Problem};
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::failure::{Failure, failed};
use crate::output::print;

/// Maximum length of each text of a problem, in characters.
const MAX_TEXT_LENGTH: usize = 500;

const RELEASE_ADVICE: &str = "
Users arrive suspended if the source has disabled them, or if they lose a protection such as their second factor.
Confirm the person's identity, then release the account with `janua users reactivate USER`.
";

/// Result for one user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Outcome {
    Created,
    Updated,
    Unchanged,
    Skipped,
    Failed,
}

/// The result so far.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Summary {
    dry_run: bool,
    total: usize,
    created: usize,
    updated: usize,
    unchanged: usize,
    skipped: usize,
    failed: usize,
    passwords: usize,
    second_factors: usize,
    identities: usize,
    suspended: usize,
    problems: Vec<UserProblem>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_imported: Vec<String>,
    /// Number of its first entries that need a decision.
    #[serde(skip)]
    decisions: usize,
    #[serde(skip)]
    report: Option<BufWriter<File>>,
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct UserProblem {
    external_id: String,
    email: Option<String>,
    code: Code,
    message: String,
}

impl Summary {
    /// Creates an empty result, and the file of the report.
    pub fn new(dry_run: bool, report: Option<&Path>) -> Result<Self, Failure> {
        let create = |path: &Path| {
            let unusable =
                |error| Failure::Usage(format!("{} cannot be written: {error}", path.display()));
            File::create(path).map(BufWriter::new).map_err(unusable)
        };
        Ok(Self { dry_run, report: report.map(create).transpose()?, ..Self::default() })
    }

    /// Adds a user. One who was not imported has only the problem that decided it.
    pub fn add(
        &mut self,
        user: ExportedUser,
        id: Option<String>,
        outcome: Outcome,
    ) -> Result<(), Failure> {
        let ExportedUser { line, mut problems, .. } = user;
        problems.sort_by_key(|problem| problem.code);
        let is_skipped = problems.first().is_some_and(|problem| problem.code.skips());
        let outcome = if is_skipped { Outcome::Skipped } else { outcome };
        self.total += 1;
        *match outcome {
            Outcome::Created => &mut self.created,
            Outcome::Updated => &mut self.updated,
            Outcome::Unchanged => &mut self.unchanged,
            Outcome::Skipped => &mut self.skipped,
            Outcome::Failed => &mut self.failed,
        } += 1;
        if matches!(outcome, Outcome::Skipped | Outcome::Failed) {
            problems.truncate(1);
        } else {
            self.passwords += usize::from(line.password_hash.is_some());
            self.second_factors += usize::from(line.totp_secret.is_some());
            self.identities += line.identities.len();
            self.suspended += usize::from(line.suspended == true);
        }
        for Problem { code, message } in problems {
            let (external_id, email) =
                (printable(&line.external_id), line.email.as_deref().map(printable));
            let message = printable(&message);
            self.problems.push(UserProblem { external_id, email, code, message });
        }
        let Some(report) = &mut self.report else { return Ok(()) };
        let entry = json!({ "externalId": line.external_id, "id": id, "result": outcome });
        writeln!(report, "{entry}").map_err(report_failure)
    }

    /// Adds the parts of the export that are not imported.
    pub fn add_omissions(&mut self, notes: &Notes) {
        self.decisions = notes.decisions.len();
        self.not_imported =
            notes.decisions.iter().chain(&notes.differences).map(|note| printable(note)).collect();
    }

    /// Completes the report and prints the result. It is a failure if a user has failed.
    pub fn print(mut self, as_json: bool) -> Result<(), Failure> {
        self.report.as_mut().map_or(Ok(()), Write::flush).map_err(report_failure)?;
        print(&if as_json {
            serde_json::to_string(&self).map_err(failed)? + "\n"
        } else {
            self.text()
        })?;
        if self.failed == 0 { Ok(()) } else { Err(Failure::CheckReported) }
    }

    fn text(&self) -> String {
        let mut text = String::new();
        let (decisions, differences) = self.not_imported.split_at(self.decisions);
        if !decisions.is_empty() {
            text += &format!("Needs your decision:\n  {}\n\n", decisions.join("\n  "));
        }
        for UserProblem { external_id, email, code, message } in &self.problems {
            let (code, email) = (json!(code), email.as_deref().unwrap_or("no address"));
            let code = code.as_str().unwrap_or_default();
            text += &format!("{code}: {external_id} ({email}): {message}\n");
        }
        let counters = [
            ("total", self.total),
            ("created", self.created),
            ("updated", self.updated),
            ("unchanged", self.unchanged),
            ("skipped", self.skipped),
            ("failed", self.failed),
            ("passwords", self.passwords),
            ("second factors", self.second_factors),
            ("identities", self.identities),
            ("suspended", self.suspended),
        ];
        text +=
            if self.dry_run { "\nDry run; nothing was written.\n" } else { "\nImport complete.\n" };
        text.extend(counters.map(|(name, count)| format!("  {name:<15}{count:>9}\n")));
        if self.suspended > 0 {
            text += RELEASE_ADVICE;
        }
        if !differences.is_empty() {
            text += &format!("\nNot imported:\n  {}\n", differences.join("\n  "));
        }
        text
    }
}

/// Returns the start of a user's text, without characters that control a terminal or the direction of writing.
fn printable(text: &str) -> String {
    let is_control = |letter: char| {
        letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    text.chars()
        .take(MAX_TEXT_LENGTH)
        .map(|letter| if is_control(letter) { ' ' } else { letter })
        .collect()
}

fn report_failure(error: std::io::Error) -> Failure {
    failed(format!("the report cannot be written: {error}"))
}
