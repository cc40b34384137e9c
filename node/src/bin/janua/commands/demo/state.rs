//! State of the demo, as the view and the JSON lines display it.

use std::collections::VecDeque;
use std::net::SocketAddr;

use serde::{Serialize, Serializer};

use super::statistics::Counts;

/// Number of seconds in the request history.
pub const HISTORY_SECONDS: usize = 120;

/// The complete state.
#[derive(Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct State {
    /// Current phase.
    pub phase: Phase,
    /// Seconds since the simulated users started.
    pub seconds: u64,
    /// The nodes, in the order of their names.
    pub nodes: Vec<NodeState>,
    /// Index of the node that leads each shard; `None` without a known leader. JSON contains the
    /// numbers of the nodes' names instead.
    #[serde(serialize_with = "numbers")]
    pub leaders: Vec<Option<usize>>,
    /// Requests that were answered in the last second.
    pub requests_per_second: u64,
    /// Requests per second of the previous seconds, oldest first.
    #[serde(skip)]
    pub history: VecDeque<u64>,
    /// Number of kills.
    pub kills: u64,
    /// Counters of the simulated users.
    #[serde(flatten)]
    pub counts: Counts,
    /// Index of the selected node.
    #[serde(skip)]
    pub selected: usize,
}

/// Phase of the demo.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Phase {
    /// The nodes form a cluster.
    #[default]
    Starting,
    /// The simulated users send requests.
    Working,
    /// All nodes run again, and the remaining writes are verified.
    Checking,
    /// The demo has ended.
    Ended,
}

/// State of one node.
#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct NodeState {
    /// The value of `node.name`.
    pub name: String,
    /// Address of the API.
    pub address: SocketAddr,
    pub condition: Condition,
}

/// Condition of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Condition {
    /// Running, but not ready.
    Unready,
    /// Ready.
    Serving,
    /// Suspended; the other nodes cannot distinguish it from a slow one.
    Stopped,
    /// Killed, or not started yet.
    Killed,
    /// Exited by itself, which is an error.
    Ended,
}

impl State {
    /// Updates the counters once per second.
    pub fn update_counts(&mut self, counts: Counts) {
        self.requests_per_second = counts.answered - self.counts.answered;
        self.counts = counts;
        self.history.push_back(self.requests_per_second);
        if self.history.len() > HISTORY_SECONDS {
            self.history.pop_front();
        }
    }

    /// Returns the shards that a node leads.
    pub fn leads(&self, node: usize) -> impl Iterator<Item = usize> {
        let led = self.leaders.iter().enumerate();
        led.filter(move |(_, leader)| **leader == Some(node)).map(|(shard, _)| shard)
    }

    /// Returns true if every node is ready.
    pub fn all_serve(&self) -> bool {
        self.nodes.iter().all(|node| node.condition == Condition::Serving)
    }

    /// Summarizes the demo on one line.
    pub fn summary(&self) -> String {
        let Counts { acknowledged, checked, lost, retried, failed, .. } = &self.counts;
        format!(
            "{acknowledged} writes acknowledged, {checked} checked at another node, {lost} lost; \
             requests retried {retried}, failed {failed}; nodes killed: {}",
            self.kills
        )
    }
}

fn numbers<S: Serializer>(places: &[Option<usize>], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(places.iter().map(|place| place.map(|place| place + 1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_request_rate_is_the_difference_of_the_counters() {
        let mut state = State::default();
        for answered in [5, 12] {
            state.update_counts(Counts { answered, ..Counts::default() });
        }
        assert_eq!((state.requests_per_second, state.history), (7, [5, 7].into()));
    }
}
