//! Transfer of lines in batches, and their results.

use std::collections::{HashMap, HashSet};
use std::io::{IsTerminal, Write};

use janua_importers::lines::{ExportedLine, Subject};
use janua_importers::user::{Code, ExportedUser, ImportLine};
use janua_services::clock::{Clock, SystemClock};
use reqwest::{Method, RequestBuilder};

use super::renames::Renames;
use super::replies::{BatchResult, LineError, LineResult};
use super::summary::{Outcome, Summary};
use super::upload::{Upload, explain};
use crate::failure::{Failure, failed};

pub const USER_IMPORT: &str = "/users/import";
pub const TENANT_IMPORT: &str = "/tenant/import";

/// Limits of one request. A user counts once for each membership.
const BATCH_LINES: usize = 2000;
const BATCH_BYTES: usize = 4 * 1024 * 1024;

/// Maximum number of users that are sorted together. It limits the memory of the command.
const WINDOW_USERS: usize = 100_000;

/// The lines on their way to a node.
pub struct Batches<'a> {
    upload: &'a Upload,
    path: &'static str,
    pub summary: &'a mut Summary,
    /// Number of lines that the progress expects.
    total: u64,
    done: u64,
    renames: Renames,
    window: Window,
    batch: Batch,
    /// The earlier lines of a dry run that others can name, by their organization. The node has not stored them, so each
    /// batch repeats those that it needs.
    definitions: HashMap<Option<String>, Vec<Vec<u8>>>,
}

/// Consecutive users that can be sent in any order.
///
/// Decision: they are sent by organization. A node stores the members of an organization together, so it then rewrites
/// far fewer blocks than for users in the order of their registration.
#[derive(Default)]
struct Window {
    lines: Vec<ExportedLine>,
    /// Ids, addresses and usernames. Two lines that share one keep their order.
    names: HashSet<String>,
}

fn names_of(user: &ExportedUser) -> Vec<String> {
    let ImportLine { external_id, email, username, .. } = &user.line;
    let names = [Some(external_id), email.as_ref(), username.as_ref()].into_iter().flatten();
    names.filter(|name| !name.is_empty()).map(|name| name.to_lowercase()).collect()
}

#[derive(Default)]
struct Batch {
    body: Vec<u8>,
    /// The subject of each line, or `None` for a repeated one.
    subjects: Vec<Option<Subject>>,
    weight: usize,
    repeated: HashSet<Option<String>>,
}

impl Batch {
    /// A line for each subject, even an empty one, keeps the line numbers equal to the positions.
    fn push(&mut self, content: &[u8], subject: Option<Subject>, weight: usize) {
        self.body.extend_from_slice(content);
        self.body.push(b'\n');
        self.subjects.push(subject);
        self.weight += weight;
    }
}

impl<'a> Batches<'a> {
    pub fn new(
        upload: &'a Upload,
        path: &'static str,
        total: u64,
        renames: Renames,
        summary: &'a mut Summary,
    ) -> Self {
        Self {
            upload,
            path,
            summary,
            total,
            done: 0,
            renames,
            window: Window::default(),
            batch: Batch::default(),
            definitions: HashMap::new(),
        }
    }

    /// Adds a line. It may wait for [`Self::flush`].
    pub async fn push(&mut self, line: ExportedLine) -> Result<(), Failure> {
        let Some(line) = self.renames.hold(line) else { return Ok(()) };
        let names = match &line.subject {
            // A report about users alone keeps the order of its files.
            Subject::User(user)
                if self.path == TENANT_IMPORT && !self.summary.counts_only_users =>
            {
                names_of(user)
            }
            _ => {
                self.close_window().await?;
                return self.add_to_batch(line).await;
            }
        };
        let is_repeated = names.iter().any(|name| self.window.names.contains(name));
        if is_repeated || self.window.lines.len() >= WINDOW_USERS {
            self.close_window().await?;
        }
        self.window.names.extend(names);
        self.window.lines.push(line);
        Ok(())
    }

    /// Sends all waiting lines, and adds their results to the summary.
    pub async fn flush(&mut self) -> Result<(), Failure> {
        self.close_window().await?;
        // A dry run sees a free name only in the request that has freed it.
        self.send_batch().await?;
        for line in self.renames.take() {
            self.add_to_batch(line).await?;
        }
        self.send_batch().await
    }

    async fn close_window(&mut self) -> Result<(), Failure> {
        let mut lines = std::mem::take(&mut self.window).lines;
        lines.sort_by(|one, other| one.organizations.first().cmp(&other.organizations.first()));
        for line in lines {
            self.add_to_batch(line).await?;
        }
        Ok(())
    }

    /// Adds a line to the batch, and sends a full one.
    async fn add_to_batch(
        &mut self,
        ExportedLine { subject, organizations, content }: ExportedLine,
    ) -> Result<(), Failure> {
        if self.upload.is_dry_run {
            for scope in [None].into_iter().chain(organizations.iter().cloned().map(Some)) {
                let earlier =
                    self.definitions.get(&scope).filter(|_| !self.batch.repeated.contains(&scope));
                earlier.into_iter().flatten().for_each(|line| self.batch.push(line, None, 1));
                self.batch.repeated.insert(scope);
            }
            if let Subject::Resource(_) = subject {
                self.definitions
                    .entry(organizations.first().cloned())
                    .or_default()
                    .push(content.clone());
            }
        }
        self.batch.push(&content, Some(subject), organizations.len().max(1));
        self.done += 1;
        if self.batch.weight >= BATCH_LINES || self.batch.body.len() >= BATCH_BYTES {
            self.send_batch().await?;
        }
        Ok(())
    }

    async fn send_batch(&mut self) -> Result<(), Failure> {
        let Batch { body, subjects, .. } = std::mem::take(&mut self.batch);
        if subjects.is_empty() {
            return Ok(());
        }
        let mut results = send(self.upload, self.path, body).await?.into_iter().peekable();
        for (line, subject) in (1_u64..).zip(subjects) {
            let result = results.next_if(|result| result.line == line);
            let result = result.ok_or_else(|| {
                failed("the node returned no result for a line; it may be an older version")
            });
            match subject {
                Some(Subject::User(mut user)) if user.is_rejected() => {
                    if result?.suspended == Some(true) {
                        self.summary.suspended += 1;
                        for problem in user.problems.iter_mut().filter(|it| !it.code.is_loss()) {
                            problem.message += "; the account from an earlier import is suspended";
                        }
                    }
                    self.summary.add_user(*user, None, Outcome::Failed)?
                }
                Some(Subject::User(user)) => self.add_user(*user, result?)?,
                Some(Subject::Resource(mut resource)) => {
                    let result = result?;
                    resource.problems.extend(result.problems());
                    self.summary.add_resource(resource, result.id, result.result)?;
                }
                None => {}
            }
        }
        self.show_progress();
        Ok(())
    }

    fn add_user(&mut self, mut user: ExportedUser, result: LineResult) -> Result<(), Failure> {
        let outcome = result.result;
        if result.mfa_enabled == Some(true) && user.has_lost_all_factors() {
            user.problems.retain(|problem| problem.code != Code::SecondFactorLost);
        }
        for error in &result.errors {
            add_error(&mut user, outcome, error);
        }
        let differs = user.problems.iter().any(|problem| problem.code == Code::Differs);
        if result.signed_in == Some(true) && (differs || outcome == Outcome::Updated) {
            self.summary.signed_in += 1;
        }
        self.summary.suspended += usize::from(result.suspended == Some(true));
        self.summary.add_user(user, result.id, outcome)
    }

    /// Writes the progress to standard error. A terminal shows it on one line.
    fn show_progress(&self) {
        let mut stderr = std::io::stderr();
        let done = self.done;
        let total = self.total.max(self.done);
        let unit = if self.path == USER_IMPORT { "users" } else { "lines" };
        let end = if stderr.is_terminal() && done < total { '\r' } else { '\n' };
        drop(write!(stderr, "{done} of {total} {unit} ({}%){end}", done * 100 / total));
    }
}

/// Sends lines to an endpoint, and returns their results.
async fn send(upload: &Upload, path: &str, body: Vec<u8>) -> Result<Vec<LineResult>, Failure> {
    let mut path = format!("{path}?report=true&dryRun={}", upload.is_dry_run);
    if upload.overwrites {
        path += "&overwrite=true";
    }
    if upload.allows_lost_factors {
        path += "&allowLostFactors=true";
    }
    // With a key, a repeated request has the results of the first one.
    let clock: &dyn Clock = &SystemClock::default();
    let key = u128::from_be_bytes(clock.random()).to_string();
    let with_body = |request: RequestBuilder| {
        let request = request.header("Idempotency-Key", &key);
        request.header("Content-Type", "application/x-ndjson").body(body.clone())
    };
    let response = upload.send::<BatchResult>(Method::POST, &path, with_body).await;
    Ok(response
        .map_err(|failure| explain(failure, "Repeat the command to complete the import"))?
        .results)
}

/// Adds an error of the node, and removes the value that it has left out.
fn add_error(user: &mut ExportedUser, outcome: Outcome, error: &LineError) {
    let message = error.message.trim();
    let code = if error.code == "resource_not_found" {
        Code::Deleted
    } else if outcome == Outcome::Failed {
        error.problem_code(outcome)
    } else if message.starts_with("passwordHash") {
        user.line.password_hash = None;
        Code::PasswordLost
    } else if message.starts_with("totpSecret") {
        user.line.totp_secret = None;
        Code::SecondFactorLost
    } else if message.starts_with("identities") {
        // Each error is about one identity, and the summary needs only their number.
        drop(user.line.identities.as_mut().and_then(Vec::pop));
        Code::IdentityLost
    } else {
        error.problem_code(outcome)
    };
    user.add_problem(code, message);
}
