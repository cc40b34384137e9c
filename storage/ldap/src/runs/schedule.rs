//! The times of a connection's runs.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::{LdapConnectionId, UserId};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Command};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{self, Bound, Record};
use janua_state::frame::view::View;
use janua_state::identity::users::User;
use serde::{Deserialize, Serialize};

use super::{Absence, Counts, Findings, FinishRun, Run, RunId, RunRef, RunResult, RunStatus};
use crate::reservation::GroupAlias;
use crate::{EntryAccount, LdapConnection, groups};

/// The number of runs that a connection keeps, besides the one of which its administrators were notified.
const KEPT_RUNS: usize = 50;

/// The number of records of one type that a step removes.
const STEP: usize = 500;

/// The state of a connection's runs. Its expiry starts the next run or, without the connection, is a step of the cleanup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Schedule {
    connection: LdapConnectionId,
    /// Number of the newest run.
    pub(super) newest: u64,
    is_running: bool,
    next: Option<Timestamp>,
    /// End of the last run, and of the last one that succeeded. Dry runs do not count.
    last: Option<Timestamp>,
    last_complete: Option<Timestamp>,
    /// End of the last run that has read the whole directory, also if it was held or had no space.
    last_read: Option<Timestamp>,
    /// Number of the first held run since one succeeded.
    pub(super) first_held: Option<u64>,
}

impl Record for Schedule {
    const KIND: u16 = 420;
    const BOUND: Bound = Bound::Per("LdapConnection");
    type Key<'a> = LdapConnectionId;

    fn expires(&self) -> Option<Timestamp> {
        self.next
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        if context.contains::<LdapConnection>(self.connection)? {
            self.start(context, false, None)?;
            return Ok(());
        }
        self.remove(context, key)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let id = self.connection;
        let tenant = context.tenant;
        let mut keys = context.first_keys(&record::range::<Run>(tenant, id), STEP)?;
        keys.extend(context.first_keys(&record::range::<Absence>(tenant, id), STEP)?);
        keys.extend(context.first_keys(&record::range::<GroupAlias>(tenant, id), STEP)?);
        let is_complete = keys.len() < STEP && groups::release(context, id)?;
        keys.into_iter().for_each(|key| context.delete_key(key));
        if is_complete {
            context.delete::<Self>(id);
            return Ok(());
        }
        Ok(Self { next: Some(context.now), ..self }.save(context)?)
    }
}

impl Schedule {
    /// Reads the schedule of a connection.
    pub fn of(view: &View<'_>, connection: LdapConnectionId) -> Result<Self, StorageError> {
        let new = Self {
            connection,
            newest: 0,
            is_running: false,
            next: None,
            last: None,
            last_complete: None,
            last_read: None,
            first_held: None,
        };
        Ok(view.get(connection)?.unwrap_or(new))
    }

    /// Number of the run in progress.
    pub fn running(&self) -> Option<u64> {
        self.is_running.then_some(self.newest)
    }

    /// Follows the creation, change or deletion of a connection. A run in progress starts again with the new settings.
    pub(crate) fn update(
        context: &mut ApplyContext<'_, '_>,
        id: LdapConnectionId,
    ) -> Result<(), ApplyError> {
        let schedule = Self::of(&context.view(), id)?;
        context.records_changed::<Self>(None);
        let Some(connection) = context.get::<LdapConnection>(id)? else {
            return schedule.remove(context, &[]);
        };
        match (schedule.running(), connection.settings.enabled) {
            (Some(_), true) => {}
            (Some(number), false) => {
                let run = RunRef { connection: id, revision: connection.revision, number };
                let error = Some("The connection was disabled".into());
                FinishRun { run, result: RunResult { error, ..RunResult::default() } }
                    .apply(context)?;
            }
            (None, true) if schedule.last.is_none() => drop(schedule.start(context, false, None)?),
            (None, _) => schedule.wait(context, &connection)?,
        }
        Ok(())
    }

    pub(super) fn start(
        self,
        context: &mut ApplyContext<'_, '_>,
        is_dry: bool,
        confirms: Option<u64>,
    ) -> Result<Run, StorageError> {
        let connection = self.connection;
        let number = self.newest + 1;
        let tenant = context.tenant;
        let run = Run {
            id: RunId::new(
                context.now.unix_ms(),
                u128::from_be_bytes(*connection.as_bytes()) ^ u128::from(number),
            ),
            connection,
            number,
            status: RunStatus::Running,
            is_dry,
            confirms,
            counts: Counts::default(),
            findings: Findings::default(),
            error: None,
            finished: None,
        };
        context.put::<Run>((connection, number), &run)?;
        let held = self.first_held.map(|held| record::key::<Run>(tenant, (connection, held)));
        let keys = context.first_keys(&record::range::<Run>(tenant, connection), STEP)?;
        for key in keys.into_iter().rev().skip(KEPT_RUNS).filter(|key| Some(key) != held.as_ref()) {
            context.delete_key(key);
        }
        Self { newest: number, is_running: true, next: None, ..self }.save(context)?;
        Ok(run)
    }

    pub(super) fn finish(
        mut self,
        context: &mut ApplyContext<'_, '_>,
        connection: &LdapConnection,
        run: &Run,
        is_read: bool,
    ) -> Result<(), StorageError> {
        if !run.is_dry {
            self.last = run.finished;
            if is_read {
                self.last_read = run.finished;
            }
            match run.status {
                RunStatus::Succeeded => {
                    (self.last_complete, self.first_held) = (run.finished, None)
                }
                RunStatus::Held => self.first_held = self.first_held.or(Some(run.number)),
                RunStatus::Running | RunStatus::Failed => {}
            }
        }
        self.wait(context, connection)
    }

    fn wait(
        self,
        context: &mut ApplyContext<'_, '_>,
        connection: &LdapConnection,
    ) -> Result<(), StorageError> {
        let interval = Duration::from_secs(connection.settings.sync_interval.into());
        let next = self.last.map_or(context.now, |last| last.after(interval));
        Self { is_running: false, next: connection.settings.enabled.then_some(next), ..self }
            .save(context)
    }

    fn save(self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.records_changed::<Self>(None);
        context.put::<Self>(self.connection, &self)
    }
}

/// The end of the last run of a connection that has succeeded.
pub fn last_complete(
    view: &View<'_>,
    connection: LdapConnectionId,
) -> Result<Option<Timestamp>, StorageError> {
    Ok(Schedule::of(view, connection)?.last_complete)
}

/// True if the last run has not confirmed an account, and no run or login has within `maxStaleness`.
///
/// Decision: an account is never stale while runs succeed. Otherwise a `syncInterval` above `maxStaleness`
/// would force users to sign in again between two runs.
pub(crate) fn is_stale(
    view: &View<'_>,
    id: LdapConnectionId,
    user: UserId,
    now: Timestamp,
) -> Result<bool, StorageError> {
    let Schedule { last, last_complete, last_read, .. } = Schedule::of(view, id)?;
    if last == last_complete {
        return Ok(false);
    }
    let is_listed = !view.first::<Absence>((id, user), 1)?.is_empty();
    let by_run = if is_listed { last_complete } else { last_read };
    if by_run == last {
        return Ok(false);
    }
    let Some(connection) = view.get::<LdapConnection>(id)? else { return Ok(false) };
    let Some(identity) = view.get::<User>(user)?.and_then(|user| user.ldap) else {
        return Ok(false);
    };
    let by_login = view.get::<EntryAccount>((id, &identity.entry))?.map(|link| link.confirmed);
    let confirmed = by_run.max(by_login).unwrap_or_default();
    Ok(confirmed.after(Duration::from_secs(connection.settings.max_staleness.into())) <= now)
}
