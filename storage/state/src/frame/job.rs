//! Background jobs: work that does not fit into the log entry of its cause.
//!
//! A job is a cursor. Each step does as much as [`ApplyContext::has_room`] allows, and stores the cursor until the job is
//! done. The leader of the shard proposes the steps; a request may run those of its own job before it responds.
//!
//! Invariant: each stored job of a writable tenant has an entry in the queue of its shard, or no leader would
//! continue it. After a step it moves to the end of the queue, so that a job of several hours blocks no other
//! one.

use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::key_part::KeyPart;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, RecordType, registry};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::frame::record::{self, Bound, Record};
use crate::frame::view::View;

/// Registration of the queue.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<RunJobs>()],
    records: &[RecordType::of::<StoredJob>(), RecordType::of::<QueuedJob>()],
    ..Capability::EMPTY
};

/// The cost at which a command starts no further job. It leaves room for a step of the last one.
const MAX_COST: usize = 1000;

/// A type of background job. A value is the cursor of one job.
pub trait Job: Serialize + DeserializeOwned {
    /// Number of the type in keys. A released number is never reused.
    const KIND: u8;

    /// Identifies a job among those of its type and tenant. A new job replaces one with the same key.
    type Key: KeyPart;

    /// The key of this job.
    fn key(&self) -> Self::Key;

    /// The organization whose budget pays for the steps; `None` for the backend.
    fn payer(&self) -> Option<OrganizationId> {
        None
    }

    /// Does a part of the work, and moves the cursor. Returns true if the job is done.
    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError>;
}

/// Identifies a job within its tenant: its kind, and then its key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobId(Vec<u8>);

impl JobId {
    /// The id of the job with this key.
    pub fn of<J: Job>(key: J::Key) -> Self {
        let mut id = vec![J::KIND];
        key.append(&mut id);
        Self(id)
    }

    /// True if the job has this type.
    pub fn is<J: Job>(&self) -> bool {
        self.0.first() == Some(&J::KIND)
    }
}

/// A job that is not done.
#[derive(Debug, Serialize, Deserialize)]
pub struct StoredJob {
    kind: u8,
    cursor: Vec<u8>,
    /// Time of its entry in the queue.
    since: Timestamp,
}

impl Record for StoredJob {
    const KIND: u16 = 14;
    const BOUND: Bound = Bound::Index;
    type Key<'a> = &'a [u8];
}

/// An entry of the queue. It belongs to the shard's own records.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct QueuedJob {
    pub tenant: TenantNumber,
    pub id: JobId,
    /// See [`Job::payer`].
    pub payer: Option<OrganizationId>,
    /// Time of the start or of the last step.
    pub since: Timestamp,
}

impl Record for QueuedJob {
    const KIND: u16 = 35;
    const BOUND: Bound = Bound::Index;
    type Key<'a> = (Timestamp, (TenantNumber, &'a [u8]));
}

fn queue_key(since: Timestamp, tenant: TenantNumber, id: &JobId) -> Vec<u8> {
    record::key::<QueuedJob>(TenantNumber::CLUSTER, (since, (tenant, &id.0)))
}

/// The first jobs in the queue of a shard.
pub fn queued(records: &dyn Records, max: usize) -> Result<Vec<QueuedJob>, StorageError> {
    let first = View::new(records, TenantNumber::CLUSTER).first::<QueuedJob>((), max)?;
    Ok(first.into_iter().map(|(_, job)| job).collect())
}

impl ApplyContext<'_, '_> {
    /// Runs a step of a job, and leaves the rest to the background. The first step nearly always does all the work.
    pub fn run_job<J: Job>(&mut self, mut job: J) -> Result<(), ApplyError> {
        let is_done = job.step(self)?;
        Ok(self.save_job(&job, is_done)?)
    }

    /// Leaves a whole job to the background.
    pub fn queue_job<J: Job>(&mut self, job: &J) -> Result<(), StorageError> {
        self.save_job(job, false)
    }

    /// Adds the jobs of a tenant that lack an entry to the queue. The backend pays for their next step.
    pub(super) fn queue_jobs_again(&mut self, tenant: TenantNumber) -> Result<(), StorageError> {
        for (key, StoredJob { since, .. }) in
            View::new(self.records(), tenant).first((), usize::MAX)?
        {
            let id = JobId(record::rest_of(&key).to_vec());
            let key = queue_key(since, tenant, &id);
            if self.records().get(&key)?.is_none() {
                self.transaction.put(key, QueuedJob { tenant, id, payer: None, since }.encode()?);
            }
        }
        Ok(())
    }

    /// Stores a job after a step, or removes it if it is done.
    pub fn save_job<J: Job>(&mut self, job: &J, is_done: bool) -> Result<(), StorageError> {
        let tenant = self.tenant;
        let id = JobId::of::<J>(job.key());
        let since = self.now;
        if let Some(earlier) = self.get::<StoredJob>(&id.0)? {
            self.delete_key(queue_key(earlier.since, tenant, &id));
            self.delete::<StoredJob>(&id.0);
        }
        if !is_done {
            self.put(&*id.0, &StoredJob { kind: J::KIND, cursor: codec::encode(job)?, since })?;
            let key = queue_key(since, tenant, &id);
            self.transaction
                .put(key, QueuedJob { tenant, id, payer: job.payer(), since }.encode()?);
        }
        Ok(())
    }
}

impl View<'_> {
    /// Reads a job that is not done.
    pub fn job<J: Job>(&self, key: J::Key) -> Result<Option<J>, StorageError> {
        let stored = self.get::<StoredJob>(&JobId::of::<J>(key).0)?;
        stored.map(|stored| codec::decode(&stored.cursor)).transpose()
    }

    /// Reads all jobs of a type that are not done.
    pub fn jobs<J: Job>(&self) -> Result<Vec<J>, StorageError> {
        self.list::<StoredJob>(J::KIND)?
            .iter()
            .map(|stored| codec::decode(&stored.cursor))
            .collect()
    }

    /// The entry of a job in the queue, if it is not done.
    pub fn queued_job(&self, id: &JobId) -> Result<Option<QueuedJob>, StorageError> {
        let Some(stored) = self.get::<StoredJob>(&id.0)? else { return Ok(None) };
        let entry = self.records.get(&queue_key(stored.since, self.tenant, id))?;
        entry.map(|entry| record::decode(&entry)).transpose()
    }
}

/// Runs the next step of the first of these jobs that fit into an entry.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RunJobs(pub Vec<QueuedJob>);

impl Command for RunJobs {
    const NAME: &'static str = "jobs.run";
    const CLASS: Class = Class::Bulk;
    /// True for each job that this step has completed. The last jobs may be missing.
    type Reply = Vec<bool>;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Vec<bool>, ApplyError> {
        let mut completed = Vec::new();
        for QueuedJob { tenant, id, since, .. } in self.0 {
            if context.cost() >= MAX_COST || !context.has_room() {
                break;
            }
            context.tenant = tenant;
            let stored = context.get::<StoredJob>(&id.0)?;
            match stored {
                Some(stored) if context.is_tenant_writable(tenant)? => {
                    (registry().job(stored.kind)?.resume)(context, &stored.cursor)?;
                    completed.push(!context.contains::<StoredJob>(&id.0)?);
                }
                _ => {
                    context.delete_key(queue_key(since, tenant, &id));
                    completed.push(false);
                }
            }
        }
        Ok(completed)
    }
}
