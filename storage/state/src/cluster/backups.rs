//! The history of backups, in the records of the cluster.
//!
//! Invariant: a scheduled backup starts only through `StartBackup`, which rejects it unless it is due.
//! Otherwise the old and the new leader could both write the same backup during a failover.

use std::collections::BTreeMap;
use std::time::Duration;

use janua_base::backup_stamp::BackupStamp;
use janua_base::error::StorageError;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::backup_chain::{BackupChain, RecordBackupChain};
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{ACTOR, Detail, EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::outbox::OutgoingMessage;
use crate::frame::record::{Bound, Record};

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<StartBackup>(),
        CommandType::of::<FinishBackup>(),
        CommandType::of::<SendBackupWarning>(),
        CommandType::of::<RecordBackupChain>(),
    ],
    records: &[
        RecordType::of::<BackupHistory>(),
        RecordType::of::<BackupWarningTimes>(),
        RecordType::of::<BackupChain>(),
    ],
    events: &[STARTED, COMPLETED, FAILED, RECOVERY_KEY_SET],
    ..Capability::EMPTY
};

/// Number of backups in the history.
const MAX_BACKUPS: usize = 50;

/// Number of scheduled backups whose stamps are stored: twice the maximum of `backup.keep`.
const MAX_SCHEDULED: usize = 20_000;

/// Maximum delay before a failed scheduled backup is repeated.
const RETRY_DELAY: Duration = Duration::from_secs(60);

/// Minimum time between two warnings to one operator.
pub const WARNING_INTERVAL: Duration = Duration::from_secs(24 * 3600);

/// Actor of scheduled backups.
const SCHEDULE: &str = "schedule";

const BACKUP_ID: DetailType = DetailType::text("backupId", "Id of the backup", "9f86d081884c7d65");

const STARTED: EventType =
    EventType::new("backup.started", "Backup started").about("backupId").with(&[BACKUP_ID]);
const COMPLETED: EventType =
    EventType::new("backup.completed", "Backup completed").about("backupId").with(&[
        BACKUP_ID,
        DetailType::number("bytes", "Size of the backup", 48_213),
        DetailType::text("sha256", "Checksum of the backup", "9f86d081884c7d659a2feaa0c55ad015…"),
    ]);
const FAILED: EventType = EventType::new("backup.failed", "Backup failed")
    .about("backupId")
    .with(&[BACKUP_ID, DetailType::text("error", "Reason", "the backup was interrupted")]);
pub(crate) const RECOVERY_KEY_SET: EventType =
    EventType::new("backup.recovery_key_set", "Recovery key of backups set")
        .about("keyFingerprint")
        .with(&[DetailType::text("keyFingerprint", "Fingerprint of the key", "300c9c9603b92a4b")]);

/// The last backups.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupHistory {
    /// The backups, newest first.
    pub backups: Vec<Backup>,
    /// Start of the last complete backup, which failed ones may have displaced from the list.
    pub last_complete: Option<Timestamp>,
    /// The stamps in the names of scheduled backups, newest first. A file with another name is not from this cluster.
    pub scheduled: Vec<BackupStamp>,
    /// The highest stamp of all backups, also of downloads and of failed ones.
    pub highest: BackupStamp,
}

impl Record for BackupHistory {
    const KIND: u16 = 180;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// One backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// Random id.
    pub id: u64,
    /// The node that writes the backup.
    pub node: u64,
    /// Name of the principal.
    pub actor: String,
    /// Fingerprint of the recovery key.
    pub key_fingerprint: String,
    /// File or object of a scheduled backup; `None` for a download.
    pub location: Option<String>,
    pub started: Timestamp,
    /// Time and result of the end; `None` while the backup runs.
    pub end: Option<(Timestamp, BackupResult)>,
}

/// Result of a backup. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum BackupResult {
    Complete {
        bytes: u64,
        sha256: String,
    },
    /// The backup has failed for this reason.
    Failed(String),
}

/// Records the start of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartBackup {
    pub id: u64,
    pub node: u64,
    pub key_fingerprint: String,
    pub stamp: BackupStamp,
    /// `None` for a download.
    pub scheduled: Option<Scheduled>,
}

/// Parameters of a scheduled backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scheduled {
    /// Time between the starts of two backups, in milliseconds; 0 for a backup that is due at once.
    pub interval_ms: u64,
    /// File or object of this backup.
    pub location: String,
}

/// Records the end of a backup.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishBackup {
    pub id: u64,
    pub result: BackupResult,
}

impl Backup {
    /// The id as text.
    pub fn public_id(&self) -> String {
        format!("{:016x}", self.id)
    }

    /// True if the backup has ended without a usable file.
    pub fn has_failed(&self) -> bool {
        matches!(self.end, Some((_, BackupResult::Failed(_))))
    }

    fn event(&self, event_type: EventType) -> PendingEvent {
        PendingEvent::new(event_type, None).with("backupId", self.public_id().as_str())
    }
}

impl BackupHistory {
    /// The ids of the backups without a result.
    pub fn running(&self) -> Vec<u64> {
        self.backups.iter().filter(|backup| backup.end.is_none()).map(|backup| backup.id).collect()
    }

    /// Time until the next scheduled backup is due; `None` while one runs.
    pub fn due_in(&self, interval: Duration, now: Timestamp) -> Option<Duration> {
        let last = self.backups.iter().find(|backup| backup.location.is_some());
        let Some(last) = last else { return Some(Duration::ZERO) };
        let due = match last.end.as_ref()? {
            // The operator has set the time back.
            _ if last.started > now.after(RETRY_DELAY) => now,
            (_, BackupResult::Complete { .. }) => last.started.after(interval),
            (ended, BackupResult::Failed(_)) => ended.after(interval.min(RETRY_DELAY)),
        };
        Some(due.since(now))
    }
}

/// Removes the running backups of the cluster from which this one was restored. Their result is unknown.
pub(crate) fn forget_running(context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
    let Some(mut history) = context.get::<BackupHistory>(())? else { return Ok(()) };
    history.backups.retain(|backup| backup.end.is_some());
    context.put::<BackupHistory>((), &history)
}

impl Command for StartBackup {
    const NAME: &'static str = "backups.start";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let Self { id, node, key_fingerprint, stamp, scheduled } = self;
        let mut history = context.get::<BackupHistory>(())?.unwrap_or_default();
        if history.backups.iter().any(|backup| backup.id == id) {
            return Ok(());
        }
        if let Some(Scheduled { interval_ms, .. }) = scheduled {
            let due_in = history.due_in(Duration::from_millis(interval_ms), context.now);
            if !due_in.ok_or(Rejection::RunInProgress)?.is_zero() {
                return Err(Rejection::Stale.into());
            }
            history.scheduled.insert(0, stamp);
            history.scheduled.truncate(MAX_SCHEDULED);
        }
        history.highest = history.highest.max(stamp);
        let backup = Backup {
            id,
            node,
            actor: context.principal.name().unwrap_or_else(|| SCHEDULE.into()),
            key_fingerprint,
            location: scheduled.map(|scheduled| scheduled.location),
            started: context.now,
            end: None,
        };
        context.record(backup.event(STARTED));
        history.backups.insert(0, backup);
        if history.backups.len() > MAX_BACKUPS {
            // A running backup fails if it leaves the history.
            let ended = history.backups.iter().rposition(|backup| backup.end.is_some());
            history.backups.remove(ended.unwrap_or(MAX_BACKUPS));
        }
        Ok(context.put::<BackupHistory>((), &history)?)
    }
}

impl Command for FinishBackup {
    const NAME: &'static str = "backups.finish";
    type Reply = ();

    /// A success replaces a failure, because the leader fails the backups of a node that it cannot reach.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut history = context.get::<BackupHistory>(())?.unwrap_or_default();
        let found = history.backups.iter_mut().find(|backup| backup.id == self.id);
        let Some(backup) = found else { return Ok(()) };
        let mut event = match &self.result {
            BackupResult::Complete { bytes, sha256 }
                if backup.end.is_none() || backup.has_failed() =>
            {
                history.last_complete = Some(backup.started);
                let event = backup.event(COMPLETED);
                event.with("bytes", Detail::Number(*bytes)).with("sha256", sha256.as_str())
            }
            BackupResult::Failed(error) if backup.end.is_none() => {
                backup.event(FAILED).with("error", error.as_str())
            }
            _ => return Ok(()),
        };
        if backup.location.is_none() {
            event = event.with(ACTOR, backup.actor.as_str());
        }
        backup.end = Some((context.now, self.result));
        context.record(event);
        Ok(context.put::<BackupHistory>((), &history)?)
    }
}

/// Times of the last mails about failing backups, by the digest of the recipient's email address.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupWarningTimes(BTreeMap<SecretHash, Timestamp>);

impl Record for BackupWarningTimes {
    const KIND: u16 = 325;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl BackupWarningTimes {
    /// True if an email address has received no warning within a day.
    pub fn is_due(&self, to: &str, now: Timestamp) -> bool {
        self.0.get(&SecretHash::of(to)).is_none_or(|sent| sent.distance(now) >= WARNING_INTERVAL)
    }
}

/// Sends an operator the mail about failing backups, if it is due.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SendBackupWarning {
    /// Normalized email address of the operator.
    pub to: String,
    pub mail: OutgoingMessage,
}

impl Command for SendBackupWarning {
    const NAME: &'static str = "backups.send_warning";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut times = context.get::<BackupWarningTimes>(())?.unwrap_or_default();
        if !times.is_due(&self.to, context.now) {
            return Err(Rejection::Stale.into());
        }
        self.mail.send(context, &self.to)?;
        times.0.retain(|_, sent| sent.distance(context.now) < WARNING_INTERVAL);
        times.0.insert(SecretHash::of(&self.to), context.now);
        Ok(context.put::<BackupWarningTimes>((), &times)?)
    }
}
