//! Runs, which synchronize the accounts and groups of a connection with its directory.
//!
//! Decision: a run stores no cursor. It compares a complete scan with the records, so a new leader continues
//! it by scanning again. The totals survive that, because `apply` counts each change in the log entry that
//! makes it.

mod change;
mod plan;
mod schedule;

pub use change::{Absence, ApplyChanges, Change};
use janua_base::ids::LdapConnectionId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::event::{Detail, PendingEvent};
use janua_state::frame::event_type::{DetailType, EventType};
use janua_state::frame::outbox::OutgoingMessage;
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::view::View;
pub use plan::{Plan, Scan, ScannedUser};
pub(crate) use schedule::is_stale;
pub use schedule::{Schedule, last_complete};
use serde::{Deserialize, Serialize};

use crate::{CONNECTION_ID, EntryProblem, LdapConnection};

/// Maximum number of problems that a run lists.
const MAX_PROBLEMS: usize = 100;

const RUN_ID: DetailType =
    DetailType::text("runId", "Id of the run", "run_01jhmvcca0000000000000000r");
const USERS: DetailType =
    DetailType::number("missingUsers", "Active accounts without an entry", 120);
const MEMBERSHIPS: DetailType =
    DetailType::number("missingMemberships", "Memberships that the directory no longer has", 0);
const ERROR: DetailType =
    DetailType::text("error", "Reason of the failure", "The connection was disabled");

/// A run has failed.
pub const FAILED: EventType = EventType::new("ldap.run_failed", "LDAP synchronization failed")
    .about(CONNECTION_ID.name)
    .with(&[CONNECTION_ID, RUN_ID, ERROR]);
/// A run was held.
pub const HELD: EventType =
    EventType::new("ldap.run_held", "LDAP synchronization held, because too much is missing")
        .about(CONNECTION_ID.name)
        .with(&[CONNECTION_ID, RUN_ID, USERS, MEMBERSHIPS]);
/// A server has confirmed a held run.
pub const CONFIRMED: EventType =
    EventType::new("ldap.run_confirmed", "Held LDAP synchronization confirmed")
        .about(CONNECTION_ID.name)
        .with(HELD.details);

janua_base::declare_ids! {
    /// A run of an LDAP connection.
    RunId = "run_";
}

janua_base::named_enum! {
    /// Status of a run.
    RunStatus {
        Running = "running",
        Succeeded = "succeeded",
        Failed = "failed",
        /// Too much is missing. The run has listed these absences, and applied everything else.
        Held = "held",
    }
}

/// The numbers of users whom a run has changed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    pub created: u32,
    pub updated: u32,
    pub suspended: u32,
}

/// The findings of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Findings {
    /// The number of active accounts without an entry.
    pub missing_users: u32,
    /// The number of memberships that the other active accounts have lost in the directory.
    pub missing_memberships: u32,
    /// The first problems, each with the DN of its entry.
    pub problems: Vec<(String, EntryProblem)>,
    pub problem_count: u32,
}

impl Findings {
    /// Adds a problem.
    pub fn report(&mut self, dn: &str, problem: EntryProblem) {
        self.problem_count += 1;
        if self.problems.len() < MAX_PROBLEMS {
            self.problems.push((dn.into(), problem));
        }
    }
}

/// A run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Run {
    pub id: RunId,
    pub connection: LdapConnectionId,
    /// Position among the runs of the connection, from 1.
    pub number: u64,
    pub status: RunStatus,
    pub is_dry: bool,
    /// Number of the held run that this one confirms.
    pub confirms: Option<u64>,
    pub counts: Counts,
    pub findings: Findings,
    /// The reason of a failure.
    pub error: Option<String>,
    pub finished: Option<Timestamp>,
}

impl Record for Run {
    const KIND: u16 = 421;
    const BOUND: Bound = Bound::Per("LdapConnection");
    type Key<'a> = (LdapConnectionId, u64);
}

impl ImpersonalReply for Run {}

impl Run {
    fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, None)
            .with(CONNECTION_ID.name, self.connection.to_string().as_str())
            .with(RUN_ID.name, self.id.to_string().as_str())
            .with(USERS.name, Detail::Number(self.findings.missing_users.into()))
            .with(MEMBERSHIPS.name, Detail::Number(self.findings.missing_memberships.into()))
    }
}

/// A run in progress, with the revision of the settings that it uses.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct RunRef {
    pub connection: LdapConnectionId,
    pub revision: u64,
    pub number: u64,
}

impl RunRef {
    /// Reads connection and run. A changed connection or an ended run is [`Rejection::LdapRunEnded`].
    pub fn read(self, view: &View<'_>) -> Result<(LdapConnection, Run), ApplyError> {
        let connection = view
            .get::<LdapConnection>(self.connection)?
            .filter(|one| one.revision == self.revision);
        let run = view
            .get::<Run>((self.connection, self.number))?
            .filter(|run| run.status == RunStatus::Running);
        Ok(connection.zip(run).ok_or(Rejection::LdapRunEnded)?)
    }
}

/// Starts a run before its time. A disabled connection permits only dry runs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartRun {
    pub connection: LdapConnectionId,
    pub is_dry: bool,
    /// A held run whose absences count.
    pub confirm: Option<RunId>,
}

impl Command for StartRun {
    const NAME: &'static str = "ldap.start_run";
    const CLASS: Class = Class::Removal;
    type Reply = Run;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Run, ApplyError> {
        let connection = LdapConnection::find(&context.view(), self.connection)?;
        if !connection.settings.enabled && !self.is_dry {
            return Err(Rejection::LdapConnectionDisabled.into());
        }
        let schedule = Schedule::of(&context.view(), connection.id)?;
        if schedule.running().is_some() {
            return Err(Rejection::RunInProgress.into());
        }
        let mut confirms = None;
        let mut is_removal = false;
        if let Some(id) = self.confirm {
            let is_confirmed =
                |run: &Run| run.id == id && run.status == RunStatus::Held && !run.is_dry;
            let held = context
                .list::<Run>(connection.id)?
                .into_iter()
                .find(is_confirmed)
                .ok_or(Rejection::LdapRunNotHeld)?;
            confirms = Some(held.number);
            is_removal = !self.is_dry && held.number == schedule.newest && held.confirms.is_none();
            if !self.is_dry {
                context.record(held.event(CONFIRMED));
            }
        }
        // Only the first confirmation of held suspensions cannot be repeated at will.
        if !is_removal {
            context.require_space(Class::Change)?;
        }
        Ok(schedule.start(context, self.is_dry, confirms)?)
    }
}

/// The end of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunResult {
    pub is_held: bool,
    /// The numbers of a dry run.
    pub expected: Counts,
    pub findings: Findings,
    pub error: Option<String>,
    /// The mails about a held run, each with its recipient.
    pub mails: Vec<(String, OutgoingMessage)>,
}

/// Ends a run, and schedules the next one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishRun {
    pub run: RunRef,
    pub result: RunResult,
}

impl Command for FinishRun {
    const NAME: &'static str = "ldap.finish_run";
    type Reply = Run;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Run, ApplyError> {
        let RunResult { is_held, expected, findings, error, mails } = self.result;
        let (connection, run) = self.run.read(&context.view())?;
        let is_read = error.is_none();
        let error = error.or(run.error);
        let status = match error {
            // An unreadable group must not prevent the confirmation.
            _ if is_held => RunStatus::Held,
            Some(_) => RunStatus::Failed,
            None => RunStatus::Succeeded,
        };
        let counts = if run.is_dry { expected } else { run.counts };
        let run = Run { status, counts, findings, error, finished: Some(context.now), ..run };
        context.put::<Run>((run.connection, run.number), &run)?;
        let schedule = Schedule::of(&context.view(), run.connection)?;
        if let Some(error) = run.error.as_deref().filter(|_| !run.is_dry) {
            context.record(
                PendingEvent::new(FAILED, None)
                    .with(CONNECTION_ID.name, run.connection.to_string().as_str())
                    .with(RUN_ID.name, run.id.to_string().as_str())
                    .with(ERROR.name, error),
            );
        }
        if status == RunStatus::Held && !run.is_dry {
            context.record(run.event(HELD));
            // Only the first of a series of held runs sends mail. A full outbox does not keep the run open.
            for (to, mail) in mails.into_iter().filter(|_| schedule.first_held.is_none()) {
                if let Err(ApplyError::Storage(error)) = mail.send(context, &to) {
                    return Err(error.into());
                }
            }
        }
        schedule.finish(context, &connection, &run, is_read)?;
        Ok(run)
    }
}
