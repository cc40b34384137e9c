//! Result of an import: counters, problems, and the file of `--report`.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

use janua_importers::export::Notes;
use janua_importers::lines::{LineType, Resource};
use janua_importers::user::{Code, ExportedUser, Problem};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::failure::{Failure, failed};
use crate::output::{print, print_error};

/// Maximum length of each text of a problem, in characters.
const MAX_TEXT_LENGTH: usize = 500;

const RELEASE_ADVICE: &str = "
Users arrive suspended if the source has disabled them, or if they lose a protection such as their second factor.
With --overwrite, a line that fails suspends its account too.
After your last import, confirm the person's identity, and release the account with `janua users reactivate USER`.
Every login method then works, also for a user who had only single sign-on.
";

const OVERWRITE_ADVICE: &str = "
Some lines differ from what Janua has, and were not applied.
Before the switch, repeat the command with --overwrite. The source then wins, and changes made in Janua are lost.
After the switch, this result is normal: the import has only added what was missing.
";

const RESET_ADVICE: &str = "
Some of the accounts that --overwrite changes have signed in to Janua. If their email address or credentials change,
they lose their sessions, and the passwords and factors that were set up in Janua. `account_reset` names each loss.
";

/// Result for one line.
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
    #[serde(flatten)]
    lines: Counters,
    /// The same counters for each type, if any line is no user.
    #[serde(skip_serializing_if = "has_only_users")]
    types: BTreeMap<LineType, Counters>,
    passwords: usize,
    second_factors: usize,
    identities: usize,
    pub suspended: usize,
    /// Number of lines that only `--overwrite` would apply.
    #[serde(skip_serializing_if = "is_zero")]
    differs: usize,
    /// Number of accounts that have signed in, and that the import changes, or would change with `--overwrite`.
    #[serde(skip_serializing_if = "is_zero")]
    pub signed_in: usize,
    /// True if other lines count only when they fail. The summary of a realm can then be compared with its users.
    #[serde(skip)]
    pub counts_only_users: bool,
    problems: Vec<LineProblem>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    not_imported: Vec<String>,
    /// Number of its first entries that need a decision.
    #[serde(skip)]
    decisions: usize,
    #[serde(skip)]
    report: Option<Report>,
}

/// The file of `--report`. It keeps the report of an earlier import until the first line of this one.
struct Report {
    file: BufWriter<File>,
    has_earlier_content: bool,
}

impl Report {
    fn open(path: &Path) -> io::Result<Self> {
        let file = File::options().write(true).create(true).truncate(false).open(path)?;
        Ok(Self { has_earlier_content: file.metadata()?.is_file(), file: BufWriter::new(file) })
    }

    fn writer(&mut self) -> io::Result<&mut impl Write> {
        if std::mem::take(&mut self.has_earlier_content) {
            self.file.get_ref().set_len(0)?;
        }
        Ok(&mut self.file)
    }
}

#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
struct LineProblem {
    /// Absent for a user.
    #[serde(skip_serializing_if = "Option::is_none")]
    r#type: Option<LineType>,
    external_id: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    organization: Option<String>,
    email: Option<String>,
    code: Code,
    message: String,
}

impl LineProblem {
    fn new(id: &str, Problem { code, message }: Problem) -> Self {
        // A list of permissions must be complete, and has only plain characters.
        let message = if code == Code::RightsGained { message } else { printable(&message) };
        Self {
            r#type: None,
            external_id: printable(id),
            organization: None,
            email: None,
            code,
            message,
        }
    }
}

/// Numbers of lines by their result.
#[derive(Default, Serialize)]
struct Counters {
    total: usize,
    created: usize,
    updated: usize,
    unchanged: usize,
    skipped: usize,
    failed: usize,
}

impl Counters {
    const NAMES: [&str; 6] = ["total", "created", "updated", "unchanged", "skipped", "failed"];

    fn values(&self) -> [usize; 6] {
        [self.total, self.created, self.updated, self.unchanged, self.skipped, self.failed]
    }

    fn add(&mut self, outcome: Outcome) {
        self.total += 1;
        *match outcome {
            Outcome::Created => &mut self.created,
            Outcome::Updated => &mut self.updated,
            Outcome::Unchanged => &mut self.unchanged,
            Outcome::Skipped => &mut self.skipped,
            Outcome::Failed => &mut self.failed,
        } += 1;
    }
}

fn is_zero(count: &usize) -> bool {
    *count == 0
}

fn has_only_users(types: &BTreeMap<LineType, Counters>) -> bool {
    types.keys().all(|line_type| *line_type == LineType::User)
}

/// The name that a variant has in JSON.
fn name_of(variant: &impl Serialize) -> String {
    json!(variant).as_str().unwrap_or_default().into()
}

impl Summary {
    /// Creates an empty result, and the file of the report.
    pub fn new(dry_run: bool, report: Option<&Path>) -> Result<Self, Failure> {
        let create = |path: &Path| {
            let unusable =
                |error| Failure::Usage(format!("{} cannot be written: {error}", path.display()));
            Report::open(path).map_err(unusable)
        };
        Ok(Self { dry_run, report: report.map(create).transpose()?, ..Self::default() })
    }

    /// Adds a user. One who was not imported has only the problem that decided it.
    pub fn add_user(
        &mut self,
        user: ExportedUser,
        id: Option<String>,
        outcome: Outcome,
    ) -> Result<(), Failure> {
        let ExportedUser { line, mut problems, .. } = user;
        problems.sort_by_key(|problem| problem.code);
        let is_skipped = problems.first().is_some_and(|problem| problem.code.skips());
        let outcome = if is_skipped { Outcome::Skipped } else { outcome };
        if matches!(outcome, Outcome::Skipped | Outcome::Failed) {
            problems.truncate(1);
        } else {
            self.passwords += usize::from(line.password_hash.is_some());
            self.second_factors += usize::from(line.totp_secret.is_some());
            self.identities += line.identities.iter().flatten().count();
        }
        self.add_problems(&line.external_id, line.email.as_deref(), problems);
        self.count(
            LineType::User,
            outcome,
            &json!({ "externalId": line.external_id, "id": id, "result": outcome }),
        )
    }

    /// Adds the line of a permission, organization or role.
    pub fn add_resource(
        &mut self,
        resource: Resource,
        id: Option<String>,
        outcome: Outcome,
    ) -> Result<(), Failure> {
        let line_type = resource.line_type;
        let entry = json!({
            "type": line_type,
            "externalId": resource.id,
            "organization": resource.organization,
            "id": id,
            "result": outcome,
        });
        self.add_remarks(resource);
        if self.counts_only_users && outcome != Outcome::Failed {
            return Ok(());
        }
        self.count(line_type, outcome, &entry)
    }

    fn count(
        &mut self,
        line_type: LineType,
        outcome: Outcome,
        entry: &Value,
    ) -> Result<(), Failure> {
        self.lines.add(outcome);
        self.types.entry(line_type).or_default().add(outcome);
        self.report
            .as_mut()
            .map_or(Ok(()), |report| writeln!(report.writer()?, "{entry}"))
            .map_err(report_failure)
    }

    /// Adds the problems of a user, and counts no line.
    pub fn add_problems(&mut self, id: &str, email: Option<&str>, problems: Vec<Problem>) {
        for problem in problems {
            self.problems
                .push(LineProblem { email: email.map(printable), ..LineProblem::new(id, problem) });
        }
    }

    /// Does the same for a permission, organization or role.
    pub fn add_remarks(&mut self, Resource { line_type, id, organization, problems }: Resource) {
        for problem in problems {
            let organization = organization.as_deref().map(printable);
            self.problems.push(LineProblem {
                r#type: Some(line_type),
                organization,
                ..LineProblem::new(&id, problem)
            });
        }
    }

    /// Adds the parts of the export that are not imported.
    pub fn add_omissions(&mut self, notes: &Notes) {
        self.decisions = notes.decisions.len();
        self.not_imported =
            notes.decisions.iter().chain(&notes.differences).map(|note| printable(note)).collect();
    }

    /// Completes the report and prints the result. It is a failure if a line has failed or differs.
    pub fn print(mut self, as_json: bool) -> Result<(), Failure> {
        self.differs = self.problems.iter().filter(|problem| problem.code == Code::Differs).count();
        self.report
            .as_mut()
            .map_or(Ok(()), |report| report.writer()?.flush())
            .map_err(report_failure)?;
        print(&if as_json {
            serde_json::to_string(&self).map_err(failed)? + "\n"
        } else {
            self.text()
        })?;
        if as_json && self.differs > 0 {
            print_error(OVERWRITE_ADVICE.trim());
        }
        if self.lines.failed + self.differs == 0 { Ok(()) } else { Err(Failure::CheckReported) }
    }

    /// The counters of all lines, and a further column for each type.
    fn table(&self) -> String {
        let types = Vec::from_iter(self.types.iter().filter(|_| !has_only_users(&self.types)));
        let mut text = String::new();
        if !types.is_empty() {
            let titles = types.iter().map(|(line_type, _)| format!("{:>14}s", name_of(line_type)));
            text += &format!("{:>26}{}\n", "all", String::from_iter(titles));
        }
        for (row, (name, count)) in Counters::NAMES.into_iter().zip(self.lines.values()).enumerate()
        {
            let cells = types.iter().map(|(_, counters)| format!("{:>15}", counters.values()[row]));
            text += &format!("  {name:<15}{count:>9}{}\n", String::from_iter(cells));
        }
        text
    }

    fn text(&self) -> String {
        let mut text = String::new();
        let (decisions, differences) = self.not_imported.split_at(self.decisions);
        if !decisions.is_empty() {
            text += &format!("Needs your decision:\n  {}\n\n", decisions.join("\n  "));
        }
        for LineProblem { r#type, external_id, organization, email, code, message } in
            &self.problems
        {
            let subject = match (r#type, organization) {
                (Some(_), Some(organization)) => format!("role in {organization}"),
                (Some(line_type), None) => name_of(line_type),
                (None, _) => email.as_deref().unwrap_or("no address").into(),
            };
            text += &format!("{}: {external_id} ({subject}): {message}\n", name_of(code));
        }
        let counters = [
            ("passwords", self.passwords),
            ("second factors", self.second_factors),
            ("identities", self.identities),
            ("suspended", self.suspended),
        ];
        text += if self.dry_run {
            "\nDry run; nothing was written.\n"
        } else if self.lines.failed + self.differs > 0 {
            "\nImport finished, but some lines were not applied.\n"
        } else {
            "\nImport complete.\n"
        };
        text += &self.table();
        text.extend(counters.map(|(name, count)| format!("  {name:<15}{count:>9}\n")));
        for (name, count) in [("differs", self.differs), ("have signed in", self.signed_in)] {
            text.extend((count > 0).then(|| format!("  {name:<15}{count:>9}\n")));
        }
        for (count, advice) in [
            (self.suspended, RELEASE_ADVICE),
            (self.differs, OVERWRITE_ADVICE),
            (self.signed_in, RESET_ADVICE),
        ] {
            text.extend((count > 0).then_some(advice));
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

fn report_failure(error: io::Error) -> Failure {
    failed(format!("the report cannot be written: {error}"))
}
