//! Scheduler of heartbeats and elections: one task for all shards of a node. It sends the
//! heartbeats of all leaders at the same time, so that they share packets. It starts elections when
//! a leader is lost. openraft's own ticks are off: they would wake every shard a hundred times a
//! second.
//!
//! Invariant: no election starts before the leader's lease has ended. Otherwise the old leader could answer
//! reads while a new one already accepts writes.
//!
//! After the lease, the first candidate in order starts an election at once if the leader's connection is
//! down. A leader that is connected may only be busy, so the candidates wait longer, for a random time. The
//! pauses between candidates grow with the round trip, so that the requests of one arrive before the next one
//! starts.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use janua_base::ids::ShardId;
use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver;
use openraft::metrics::RaftServerMetrics;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until, timeout};
use xxhash_rust::xxh3::xxh3_64;

use super::lease::MIN_PROMISE;
use super::link::Link;
use super::raft::{HEARTBEAT, IDLE_HEARTBEAT, Types};
use super::shard::{Running, Shard};
use super::votes::start_pre_vote;

/// Pause between the candidates after the loss of a leader whose connection is down.
const CANDIDATE_INTERVAL: Duration = Duration::from_millis(40);
/// Maximum random wait of a candidate, in addition, while the leader's connection is up.
const MAX_RANDOM_WAIT: Duration = Duration::from_millis(200);
/// Pause between the first pre-votes, which change no state: the lease of another node may end a
/// little later.
const PRE_VOTE_PAUSE: Duration = Duration::from_millis(30);
/// Duration after which an unfinished election is started again. Two candidates that have rejected
/// each other, or whose votes were lost, would otherwise wait for ever.
const ELECTION_TIMEOUT: Duration = Duration::from_secs(1);
/// Maximum time that one shard may delay the heartbeats of the others.
const SEND_TIMEOUT: Duration = Duration::from_millis(20);

/// Delay of a heartbeat that endangers the leases of this node.
const MAX_DELAY: Duration = Duration::from_millis(50);

/// Next action for a shard.
#[derive(Debug, PartialEq, Eq)]
enum NextAction {
    /// No action until something changes.
    None,
    /// Heartbeat, together with those of the other shards.
    Heartbeat,
    /// Election; without a pre-vote if there is no other voter.
    Elect { pre_vote: bool, candidate_in: Option<u64> },
    /// Check at this time.
    Wait(Instant),
}

/// State of a shard's elections.
struct Elections {
    /// Earliest time of the next election.
    until: Instant,
    /// Time from which another leader is possible, as of the last election, and the number of
    /// attempts since.
    trigger: (Duration, u32),
    /// Last term in which this node was a candidate, and the deadline of that election.
    candidacy: (u64, Instant),
}

impl Elections {
    /// Returns the pause after another pre-vote for the same loss of a leader.
    fn next_pause(&mut self, next_leader_from: Duration) -> Duration {
        let (trigger, tries) = self.trigger;
        let tries = if trigger == next_leader_from { tries + 1 } else { 0 };
        self.trigger = (next_leader_from, tries);
        (PRE_VOTE_PAUSE * 2_u32.pow(tries.min(8) / 2)).min(MAX_RANDOM_WAIT)
    }

    /// Checks whether the election in this term has taken too long.
    fn has_timed_out(&self, candidate_in: Option<u64>) -> bool {
        let (term, deadline) = self.candidacy;
        candidate_in == Some(term) && Instant::now() >= deadline
    }

    /// Records a new candidacy, and delays the next election until its votes can arrive.
    fn record_candidacy(&mut self, node: u64, shard: &Shard, candidate_in: Option<u64>) {
        let Some(term) = candidate_in.filter(|term| *term != self.candidacy.0) else { return };
        metrics::counter!("janua_raft_elections_total").increment(1);
        let wait = random(node, shard, shard.liveness.now());
        self.candidacy = (term, Instant::now() + ELECTION_TIMEOUT + shard.round_trip() + wait);
        self.until = Instant::now() + HEARTBEAT + wait;
    }
}

/// Scheduler of heartbeats and elections of a node's shards.
pub struct HeartbeatScheduler {
    node: u64,
    shards: Vec<Arc<Shard>>,
    link: Option<Arc<Link>>,
    /// Election state of each shard.
    elections: Vec<Elections>,
    next_heartbeat: Instant,
    next_idle_heartbeat: Instant,
}

impl HeartbeatScheduler {
    /// Creates a scheduler for these shards.
    pub fn new(node: u64, shards: Vec<Arc<Shard>>, link: Option<Arc<Link>>) -> Self {
        // Shards with a single voter were elected when they started.
        let until = Instant::now() + MIN_PROMISE;
        let elections = shards
            .iter()
            .map(|_| Elections { until, trigger: (Duration::ZERO, 0), candidacy: (0, until) })
            .collect();
        let now = Instant::now();
        Self { node, shards, link, elections, next_heartbeat: now, next_idle_heartbeat: now }
    }

    /// Runs until it is aborted; `changed` signals changes of shards or connections.
    pub async fn run(mut self, changed: Arc<Notify>) {
        loop {
            let wake = self.perform_due().await;
            let asleep = async {
                match wake {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                biased;
                () = asleep => {}
                () = changed.notified() => {}
            }
            let late = wake.map_or(Duration::ZERO, |at| at.elapsed());
            if late > MAX_DELAY {
                tracing::warn!(
                    late_ms = late.as_millis(),
                    "heartbeats are late: the machine is too busy"
                );
                metrics::counter!("janua_raft_late_beats_total").increment(1);
            }
        }
    }

    /// Performs all due actions, and returns the time of the next one.
    async fn perform_due(&mut self) -> Option<Instant> {
        let now = Instant::now();
        let heartbeat_due = now >= self.next_heartbeat;
        if heartbeat_due {
            self.next_heartbeat = now + HEARTBEAT;
        }
        let idle_heartbeat_due = heartbeat_due && now >= self.next_idle_heartbeat;
        if idle_heartbeat_due {
            self.next_idle_heartbeat = now + IDLE_HEARTBEAT;
        }
        let mut wake = None::<Instant>;
        let mut work = Vec::new();
        let mut again = |at: Instant| wake = Some(wake.map_or(at, |wake: Instant| wake.min(at)));
        for (shard, elections) in self.shards.iter().zip(&mut self.elections) {
            let Some(running) = shard.running() else { continue };
            let last_index = running.metrics.borrow_watched().last_log_index;
            shard.liveness.record_last_index(last_index.unwrap_or_default());
            match next_action(self.node, shard, &running, self.link.as_deref()) {
                NextAction::None => {}
                NextAction::Heartbeat => {
                    again(self.next_heartbeat);
                    if idle_heartbeat_due || heartbeat_due && !shard.liveness.is_idle() {
                        work.push(send(running, Command::Heartbeat));
                    }
                }
                NextAction::Elect { pre_vote, candidate_in } => {
                    elections.record_candidacy(self.node, shard, candidate_in);
                    if now >= elections.until {
                        let wait = if pre_vote {
                            elections.next_pause(shard.liveness.next_leader_from())
                                + shard.round_trip()
                        } else {
                            HEARTBEAT + random(self.node, shard, shard.liveness.now())
                        };
                        elections.until = now + wait;
                        let over_another = elections.has_timed_out(candidate_in);
                        work.push(send(running, Command::Elect { pre_vote, over_another }));
                    }
                    again(elections.until);
                }
                NextAction::Wait(at) => again(at),
            }
        }
        join_all(work).await;
        wake
    }
}

/// Command to the Raft instance of a shard.
enum Command {
    Heartbeat,
    Elect { pre_vote: bool, over_another: bool },
}

/// Sends a command to a Raft instance, with a time limit. A full queue means a busy leader, whose
/// other messages replace the heartbeat.
async fn send(running: Arc<Running>, command: Command) {
    let trigger = running.raft.trigger();
    let done = async {
        match command {
            Command::Heartbeat => trigger.heartbeat().await,
            Command::Elect { pre_vote: false, .. } => trigger.elect(false).await,
            Command::Elect { over_another, .. } => {
                start_pre_vote(&running.raft, over_another).await
            }
        }
    };
    // The metrics report an instance that has ended.
    drop(timeout(SEND_TIMEOUT, done).await);
}

fn next_action(node: u64, shard: &Shard, running: &Running, link: Option<&Link>) -> NextAction {
    if running.metrics.borrow_watched().running_state.is_err() {
        return NextAction::None;
    }
    // This channel also wakes the task; the other one may be slightly behind.
    let metrics = running.server_state.borrow_watched();
    if metrics.state == ServerState::Leader {
        let alone = metrics.membership_config.nodes().count() == 1;
        return if alone { NextAction::None } else { NextAction::Heartbeat };
    }
    let voters: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
    if !voters.contains(&node) {
        return NextAction::None;
    }
    if shard.core.log.lacks_earlier_entries() {
        return NextAction::Wait(Instant::now() + MIN_PROMISE);
    }
    if link.is_some_and(|link| link.clock().is_deviating()) {
        return NextAction::Wait(Instant::now() + MIN_PROMISE);
    }
    let candidate_in =
        (metrics.state == ServerState::Candidate).then_some(metrics.vote.leader_id.term);
    if voters.len() == 1 {
        return NextAction::Elect { pre_vote: false, candidate_in };
    }
    if link.is_some_and(|link| !link.may_lead(shard)) {
        return NextAction::Wait(Instant::now() + MIN_PROMISE);
    }
    let at = election_time(node, shard, &metrics, &voters, link);
    if Instant::now() < at {
        return NextAction::Wait(at);
    }
    NextAction::Elect { pre_vote: true, candidate_in }
}

/// Returns the time at which this node starts an election, unless a leader sends a message.
fn election_time(
    node: u64,
    shard: &Shard,
    metrics: &RaftServerMetrics<Types>,
    voters: &BTreeSet<u64>,
    link: Option<&Link>,
) -> Instant {
    let trigger = shard.liveness.next_leader_from();
    let earliest = shard.earliest_election();
    let election = shard.round_trip() * 2;
    let Some((link, leader)) = link.zip(metrics.current_leader) else {
        // The candidate for which this node has voted may be about to win, even a distant one.
        let distance = link.and_then(|link| link.round_trip(metrics.vote.leader_id.voted_for));
        let wait = election.max(distance.unwrap_or_default() * 2);
        return earliest + wait + random(node, shard, trigger);
    };
    if let Some(deadline) = shard.leader_deadline(link, leader) {
        return earliest.max(deadline) + random(node, shard, trigger);
    }
    let others = voters.iter().copied().filter(|other| *other != leader);
    let rank = candidate_rank(node, shard.id(), others, |other| link.is_up(other));
    earliest + (CANDIDATE_INTERVAL + election) * rank
}

/// Returns the number of candidates before this node. The order differs by shard, so the shards of
/// a lost node are distributed among all others.
fn candidate_rank(
    node: u64,
    shard: ShardId,
    voters: impl Iterator<Item = u64>,
    is_up: impl Fn(u64) -> bool,
) -> u32 {
    let order = |voter: u64| {
        (xxh3_64(&[voter.to_be_bytes(), u64::from(shard.0).to_be_bytes()].concat()), voter)
    };
    let before = voters.filter(|other| order(*other) < order(node) && is_up(*other));
    u32::try_from(before.count()).unwrap_or(u32::MAX)
}

/// Returns a pseudo-random duration that depends on the node, the shard and the trigger.
fn random(node: u64, shard: &Shard, trigger: Duration) -> Duration {
    let trigger = u64::try_from(trigger.as_millis()).unwrap_or(u64::MAX);
    let parts = [node, u64::from(shard.id().0), trigger].map(u64::to_be_bytes).concat();
    (MAX_RANDOM_WAIT + shard.round_trip() * 4).mul_f64((xxh3_64(&parts) % 1024) as f64 / 1024.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn elections() -> Elections {
        let now = Instant::now();
        Elections {
            until: now,
            trigger: (Duration::ZERO, 0),
            candidacy: (7, now + ELECTION_TIMEOUT),
        }
    }

    #[tokio::test(start_paused = true)]
    async fn an_election_that_nobody_wins_is_begun_again() {
        let elections = elections();
        assert!(!elections.has_timed_out(Some(7)));
        tokio::time::advance(ELECTION_TIMEOUT).await;
        assert!(elections.has_timed_out(Some(7)));
        assert!(!elections.has_timed_out(Some(8)), "another election has begun");
        assert!(!elections.has_timed_out(None));
    }

    #[tokio::test(start_paused = true)]
    async fn a_rejected_candidate_retries_with_increasing_delay() {
        let mut elections = elections();
        let next_leader_from = Duration::from_secs(1);
        let waits: Vec<_> = (0..10).map(|_| elections.next_pause(next_leader_from)).collect();
        assert_eq!(waits[..2], [PRE_VOTE_PAUSE, PRE_VOTE_PAUSE]);
        assert!(waits.is_sorted() && waits[9] == MAX_RANDOM_WAIT, "{waits:?}");
        assert_eq!(
            elections.next_pause(next_leader_from + PRE_VOTE_PAUSE),
            PRE_VOTE_PAUSE,
            "another leader has come and gone"
        );
    }
}
