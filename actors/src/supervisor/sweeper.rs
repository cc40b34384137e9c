//! Removes expired records, and runs the steps of background jobs. The index of each shard lists them in the order of their expiry.
//! Records that do not expire cost nothing. `apply` decides if a record has expired.
//! The expiry of a timer also starts the job of its extension.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::FutureExt;
use futures::future::try_join_all;
use janua_base::node_clock::MAX_STEP;
use janua_base::task;
use janua_base::timestamp::Timestamp;
use janua_state::cluster::ShardTime;
use janua_state::frame::attempt::LatestAttempt;
use janua_state::frame::expiry::RemoveExpired;
use janua_state::frame::idempotency::RecordedOutcome;
use janua_state::frame::record::Record;
use janua_state::frame::residence::Residence;
use janua_state::frame::{capability, expiry, job, record};
use janua_state::identity::tenants::Suspension;

use crate::error::RequestError;
use crate::gateway::remote;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;
use crate::tenant::erasure;

/// The number of records that one command removes.
const AT_ONCE: usize = 100;

/// Maximum duration of a round for one shard that has more expired records.
const TURN: Duration = Duration::from_millis(200);

/// Maximum difference between two measurements of the same time that does not count as a jump of
/// the clock.
const DRIFT: Duration = Duration::from_secs(1);

/// Maximum time for which a request may be retried.
const RETRIES: Duration = Duration::from_secs(60);

pub(super) struct Sweeper {
    node: Arc<LocalNode>,
    jumps: ClockJumpDetector,
    /// The kinds of records with [`Record::LASTING`].
    lasting_kinds: Vec<u16>,
    /// One for each shard.
    next_expiries: Vec<NextExpiry>,
}

impl Sweeper {
    pub fn new(node: Arc<LocalNode>) -> Self {
        let jumps = ClockJumpDetector::new(node.clock.now());
        let next_expiries = node.shards.iter().map(|_| NextExpiry::default()).collect();
        let lasting = capability::registry().records().filter(|record| record.is_lasting);
        let lasting_kinds = lasting.map(|record| record.kind).collect();
        Self { node, jumps, lasting_kinds, next_expiries }
    }

    /// Removes expired records from the shards that this node leads.
    pub async fn sweep(&mut self) {
        let now = self.node.clock.now();
        let settled = self.jumps.update(now, Instant::now());
        for (index, shard) in self.node.shards.iter().enumerate() {
            // The sweep reports a shard that cannot be read.
            if !shard.is_leader() || self.next_expiries[index].is_due(shard, now) == Ok(false) {
                continue;
            }
            if let Err(error) = self.sweep_shard(shard, settled).await {
                tracing::debug!(shard = %shard.id(), %error, "expired records remain");
            }
        }
    }

    async fn sweep_shard(
        &self,
        shard: &ShardHandle,
        settled: Timestamp,
    ) -> Result<(), RequestError> {
        // Invariant: a claim remains while an earlier attempt of its request may send a command. `apply` lets it expire
        // after a minute, because it reads no setting.
        let claim_extension = (self.node.request_timeout + remote::TIMEOUT).saturating_sub(RETRIES);
        let begun = Instant::now();
        while begun.elapsed() < TURN {
            // A linearizable read would keep the shard from becoming idle.
            let records = shard.follow()?;
            let now = self.node.clock.now();
            // An operator may have restored an old backup for exactly these events and tenants. A shard that is
            // ahead applies the command at its own time, also after the clock was corrected.
            let keeps_lasting = self.node.is_passive()
                || self.node.clock.has_jumped()
                || ShardTime::load(&records)?.now > now.after(MAX_STEP);
            let is_kept = |kind: u16, at: Timestamp| {
                (kind == RecordedOutcome::KIND && at > settled)
                    || (kind == LatestAttempt::KIND && at.after(claim_extension) > settled)
                    || (keeps_lasting && self.lasting_kinds.contains(&kind))
            };
            let entries = expiry::due_entries(&records, now, AT_ONCE, is_kept)?;
            let mut queued = job::queued(&records, AT_ONCE)?;
            if entries.is_empty() && queued.is_empty() {
                break;
            }
            queued.sort_by_key(|job| (job.tenant, job.payer));
            let payers = queued
                .chunk_by(|one, other| (one.tenant, one.payer) == (other.tenant, other.payer));
            try_join_all(payers.map(|jobs| self.node.run_jobs(shard, jobs))).await?;
            if entries.is_empty() {
                continue;
            }
            let mut jobs = Vec::new();
            for (index, (_, key)) in entries.iter().enumerate() {
                let Some((tenant, kind)) = record::type_of(key) else { continue };
                if !Residence::load(&records, tenant)?.is_writable() {
                    continue;
                }
                if kind == Suspension::KIND {
                    jobs.push((index, erasure::purge(self.node.clone(), tenant).boxed()));
                }
                for extension in self.node.extensions() {
                    let job = extension.timer_job(&self.node, &records, key, now)?;
                    jobs.extend(job.map(|job| (index, job)));
                }
            }
            let remove = RemoveExpired { entries };
            let removed = self.node.propose_as_leader(shard, &remove).await?;
            // The command may end early. The remaining timers stay due.
            for (_, job) in jobs.into_iter().filter(|(index, _)| *index < removed.len()) {
                task::named("timer job").spawn(job).detach();
            }
        }
        Ok(())
    }
}

/// Earliest expiry in a shard; a job is due at once. It is read again only after a change, so an idle shard costs no read.
#[derive(Default)]
struct NextExpiry {
    /// Position of the shard's log before the read.
    next_index: u64,
    at: Option<Timestamp>,
}

impl NextExpiry {
    fn is_due(&mut self, shard: &ShardHandle, now: Timestamp) -> Result<bool, RequestError> {
        let records = shard.follow()?;
        let next_index = records.next_index();
        if next_index != self.next_index {
            let has_job = !job::queued(&records, 1)?.is_empty();
            let at = if has_job { Some(Timestamp::MIN) } else { expiry::earliest(&records)? };
            *self = Self { next_index, at };
        }
        Ok(self.at.is_some_and(|at| at <= now))
    }
}

/// Detects jumps of the clock.
///
/// Invariant: after a jump, idempotency records remain for as long as earlier requests may be retried. A jump
/// forward can make all of them appear expired, and a retry would then run its command a second time.
struct ClockJumpDetector {
    /// The last reading of the clock, and its monotonic time.
    read: (Timestamp, Instant),
    /// Each recent jump: the reading before it, and the monotonic time after it.
    jumps: VecDeque<(Timestamp, Instant)>,
}

impl ClockJumpDetector {
    /// The start of a node counts as a jump: the clock may have changed before it.
    fn new(now: Timestamp) -> Self {
        let start = Instant::now();
        Self { read: (now, start), jumps: [(Timestamp::default(), start)].into() }
    }

    /// Updates the reading. Returns the time that the clock has reached without recent jumps.
    fn update(&mut self, now: Timestamp, instant: Instant) -> Timestamp {
        let (time, at) = std::mem::replace(&mut self.read, (now, instant));
        if now.since(time).abs_diff(instant - at) > DRIFT {
            self.jumps.push_back((time, instant));
        }
        self.jumps.retain(|(_, jumped)| instant - *jumped < RETRIES);
        self.jumps.iter().map(|(before, _)| *before).fold(now, Timestamp::min)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use janua_base::ids::TenantNumber;
    use janua_base::node_clock::NodeClock;
    use janua_services::clock::SystemClock;
    use janua_state::frame::attempt::{Attempt, ClaimRequest};
    use janua_state::frame::command::Rejection;

    use super::*;
    use crate::cluster::bootstrap::Bootstrap;
    use crate::fixture::start_runtime_with;
    use crate::runtime::Options;

    #[tokio::test]
    async fn a_claim_refuses_an_earlier_attempt_until_the_request_timeout_has_passed() {
        static MINUTES: AtomicU64 = AtomicU64::new(0);
        let uptime = || Duration::from_mins(MINUTES.load(Ordering::Relaxed));
        let time = move || Timestamp::from_unix_ms(1_736_937_000_000).after(uptime());
        let clock = SystemClock::new(NodeClock::with_uptime(Arc::new(time), Arc::new(uptime)));
        let options = Options { request_timeout: Duration::from_mins(10), ..Options::default() };
        let directory = tempfile::tempdir().expect("a directory");
        let runtime = start_runtime_with(directory.path(), clock, options).await;
        runtime.create_cluster(Bootstrap::default()).await.expect("a cluster");
        let node = runtime.node();
        let claim_at = async |minute, number| {
            MINUTES.store(minute, Ordering::Relaxed);
            let shard = node.shards.of(TenantNumber::DEFAULT);
            let sweeper = Sweeper::new(node.clone());
            sweeper.sweep_shard(shard, node.clock.now()).await.expect("a sweep");
            let claim = ClaimRequest(Attempt { request: [7; 32], number });
            node.propose_as_leader(TenantNumber::DEFAULT, &claim).await
        };
        assert_eq!(claim_at(0, 1).await, Ok(false));
        assert_eq!(claim_at(10, 0).await, Err(Rejection::RequestRestarted.into()));
        assert_eq!(claim_at(11, 0).await, Ok(false), "the claim is removed");
    }

    #[test]
    fn a_clock_jump_counts_only_after_all_retries() {
        let start = Timestamp::from_unix_ms(1_736_937_000_000);
        let mut jumps = ClockJumpDetector::new(start);
        let begun = Instant::now();
        let step = RETRIES / 2;
        let time = |steps: u32| start.after(step * steps);
        assert_eq!(jumps.update(time(1), begun + step), Timestamp::default());
        assert_eq!(jumps.update(time(2), begun + step * 2), time(2));
        assert_eq!(jumps.update(time(100), begun + step * 3), time(2));
        assert_eq!(jumps.update(time(200), begun + step * 4), time(2));
        assert_eq!(jumps.update(time(300), begun + step * 5), time(100));
    }
}
