//! The time of the shards, compared with the clocks of the nodes, and set back by the operator.
//!
//! Decision: the clocks of all nodes are checked before any shard is set back. A node keeps using a wrong
//! time until it restarts, and its next proposal would move the shard into the future again.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::future::try_join_all;
use janua_base::ids::ShardId;
use janua_base::timestamp::Timestamp;
use janua_state::cluster::{SetTime, ShardTime};
use janua_state::frame::command::EncodedCommand;
use tokio::time::sleep;

use super::Inner;
use super::control::{ControlRequest, ControlResponse};
use crate::replication;

/// Maximum difference between the time of a shard and the clock of a node that is not reported.
const TOLERANCE: Duration = Duration::from_secs(10);
/// Interval at which the clocks are checked for the log.
const LOOK: Duration = Duration::from_secs(10);

/// Error: the time of some shards was not set.
#[derive(Debug, thiserror::Error)]
#[error("The time was not set: {0}")]
pub struct TimeNotSet(String);

/// Logs each new warning about the time.
pub async fn report(inner: Arc<Inner>) {
    let mut known = BTreeSet::new();
    loop {
        sleep(LOOK).await;
        let found = inner.warnings();
        for (subject, warning) in &found {
            if !known.contains(subject) {
                tracing::warn!("{warning}");
            }
        }
        known = found.into_iter().map(|(subject, _)| subject).collect();
    }
}

/// Subject of a warning.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Clock,
    Jump,
    Shard(ShardId),
}

impl Inner {
    /// Returns the clocks that the operator has to correct while the node continues to serve.
    pub(super) fn warnings(&self) -> Vec<(Subject, String)> {
        let clock = self.link.clock();
        let now = clock.now();
        let own = match clock.difference() {
            Some(_) => {
                let system = clock.system_time();
                Some(format!("the system clock shows {system}, but this node uses {now}"))
            }
            None if clock.is_confirmed() => None,
            None => Some(format!(
                "the clocks of a quorum have not reached {now}, the time of this node: it leads only \
                 shards whose other voters confirm it"
            )),
        };
        let ahead = |shard: ShardId, time: Timestamp| {
            let warning = format!(
                "the time of shard {shard} is {time}, and that of this node {now}: `janua cluster \
                 set-time --yes` sets it back"
            );
            (Subject::Shard(shard), warning)
        };
        let shards = self.shards.iter().filter_map(|shard| {
            let time = ShardTime::load(&shard.follow().ok()?).ok()?.now;
            (time > now.after(TOLERANCE)).then(|| ahead(shard.id(), time))
        });
        let jump = clock.jump().map(|jump| {
            let days = (jump.by.as_secs() + 12 * 3600) / (24 * 3600);
            let hours = jump.remaining.as_secs().div_ceil(3600);
            let warning = format!(
                "the date has jumped ahead by {days} days to {now}, so this node erases no events, tenants, keys or \
                 backups for {hours} h: if the date is wrong, correct the clock and restart the node; if it is right, \
                 `janua cluster set-time --yes` ends the wait"
            );
            (Subject::Jump, warning)
        });
        own.map(|warning| (Subject::Clock, warning)).into_iter().chain(jump).chain(shards).collect()
    }

    /// Sets the time of all shards back to that of their leaders. Every node then trusts its date.
    pub(super) async fn set_time(&self) -> Result<(), TimeNotSet> {
        let nodes = self.nodes().map_err(|error| TimeNotSet(error.to_string()))?;
        let mut missing: BTreeSet<ShardId> = self.shards.iter().map(|shard| shard.id()).collect();
        for message in [ControlRequest::CheckClock, ControlRequest::SetTime] {
            for node in &nodes {
                let response = if node.id == self.me() {
                    Some(self.answer_time(&message).await)
                } else {
                    self.call(node.id, &message).await
                };
                match response {
                    Some(ControlResponse::TimeSet(shards)) => {
                        missing.retain(|id| !shards.contains(id))
                    }
                    Some(ControlResponse::Done) => {}
                    Some(
                        ControlResponse::Rejected(problem) | ControlResponse::Unavailable(problem),
                    ) => {
                        return Err(TimeNotSet(format!("node {}: {problem}", node.name)));
                    }
                    _ => return Err(TimeNotSet(format!("node {} does not answer", node.name))),
                }
            }
        }
        if missing.is_empty() {
            Ok(())
        } else {
            Err(TimeNotSet(format!("no node has set the time of shards {missing:?}")))
        }
    }

    /// Performs this node's part of setting the time.
    pub(super) async fn answer_time(&self, message: &ControlRequest) -> ControlResponse {
        if let Some(ahead_ms) = self.link.clock().difference() {
            return ControlResponse::Rejected(format!(
                "its system clock is {ahead_ms} ms ahead of the time that it uses: correct the \
                 clock, and start the node again"
            ));
        }
        if !matches!(message, ControlRequest::SetTime) {
            return ControlResponse::Done;
        }
        let command = match EncodedCommand::new(&SetTime) {
            Ok(command) => command,
            Err(error) => return ControlResponse::Rejected(error.to_string()),
        };
        let led = self.shards.iter().filter(|shard| shard.is_leader());
        let set = led.map(|shard| {
            let mut proposal = self.proposal(command.clone());
            async move { replication::write(shard, &mut proposal).await.map(|_| shard.id()) }
        });
        match try_join_all(set).await {
            Ok(set) => {
                self.link.clock().accept_jump();
                tracing::warn!("the operator has set the time of {} shards", set.len());
                ControlResponse::TimeSet(set)
            }
            Err(unavailable) => ControlResponse::Unavailable(unavailable.to_string()),
        }
    }
}
