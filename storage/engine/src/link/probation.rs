//! Probation of a node after a loss: the time before leadership returns to it. It doubles with each
//! loss. Nodes report running probations to each other, so every leader applies the same one, also
//! after its own restart.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::time::Instant;

use super::Link;

/// Probation after the first loss.
const FIRST: Duration = Duration::from_secs(10);
/// Maximum number of times that it doubles.
const MAX_DOUBLINGS: u32 = 6;
/// Time after the end of a probation after which the next loss is the first one again.
const FORGOTTEN: Duration = Duration::from_secs(600);

/// Running probation, as sent to other nodes.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ReportedProbation {
    node: u64,
    losses: u32,
    remaining: Duration,
}

/// Losses and probations of all nodes, including this one.
#[derive(Default)]
pub(super) struct Probations {
    /// Number of losses of each node, and the end of its last probation.
    known: BTreeMap<u64, (u32, Instant)>,
    /// Start of the connection to each connected node.
    connected: BTreeMap<u64, Instant>,
    /// End of the connection to each absent node, and its number of losses before.
    absent: BTreeMap<u64, (Instant, u32)>,
}

fn duration(losses: u32) -> Duration {
    FIRST * (1 << losses.saturating_sub(1).min(MAX_DOUBLINGS))
}

impl Probations {
    pub fn record_absence(&mut self, node: u64) {
        if self.connected.remove(&node).is_some() {
            self.absent.insert(node, (Instant::now(), self.losses(node)));
        }
    }

    /// Starts the probation of a node that was absent from a cluster of `nodes`.
    ///
    /// Decision: the loss counts only if this node has stayed connected to a majority. A flapping node
    /// would otherwise blame all others.
    pub fn record_return(&mut self, node: u64, nodes: usize) {
        if let Some((lost, before)) = self.absent.remove(&node) {
            let stayed = 1 + self.connected.values().filter(|since| **since <= lost).count();
            let losses = before.saturating_add(u32::from(2 * stayed > nodes));
            self.start(node, losses.max(self.losses(node)));
        }
        self.connected.insert(node, Instant::now());
    }

    pub fn report(&self) -> Vec<ReportedProbation> {
        let running = self.known.iter().filter_map(|(&node, &(losses, _))| {
            Some(ReportedProbation { node, losses, remaining: self.remaining(node)? })
        });
        running.collect()
    }

    /// Adopts the probations for losses that this node has not counted.
    pub fn adopt(&mut self, reported: &[ReportedProbation]) {
        for &ReportedProbation { node, losses, remaining } in reported {
            if losses > self.losses(node) {
                self.known.insert(node, (losses, Instant::now() + remaining.min(duration(losses))));
            }
        }
    }

    fn start(&mut self, node: u64, losses: u32) {
        self.known.insert(node, (losses, Instant::now() + duration(losses)));
    }

    fn losses(&self, node: u64) -> u32 {
        let recent = self.known.get(&node).filter(|(_, end)| end.elapsed() < FORGOTTEN);
        recent.map_or(0, |(losses, _)| *losses)
    }

    fn remaining(&self, node: u64) -> Option<Duration> {
        let (_, end) = self.known.get(&node)?;
        Some(end.saturating_duration_since(Instant::now())).filter(|time| !time.is_zero())
    }
}

impl Link {
    /// Returns the time before leadership returns to a node, if it is on probation.
    pub fn probation(&self, node: u64) -> Option<Duration> {
        self.conditions.lock().probations.remaining(node)
    }

    /// Records that this node has failed as a leader, perhaps without losing a connection. All its
    /// shards report the same failure, so it does not count during a probation.
    pub fn record_own_loss(&self) {
        let probations = &mut self.conditions.lock().probations;
        if probations.remaining(self.node).is_none() {
            probations.start(self.node, probations.losses(self.node).saturating_add(1));
        }
    }

    /// Ends all probations. The losses remain, so that no report starts one again.
    pub fn end_probations(&self) {
        for (_, end) in self.conditions.lock().probations.known.values_mut() {
            *end = Instant::now().min(*end);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    fn connected_to(nodes: [u64; 2]) -> Probations {
        let mut probations = Probations::default();
        nodes.into_iter().for_each(|node| probations.record_return(node, 3));
        probations
    }

    async fn lose(probations: &mut Probations, nodes: &[u64]) {
        nodes.iter().for_each(|node| probations.record_absence(*node));
        advance(FIRST * 3).await;
        nodes.iter().for_each(|node| probations.record_return(*node, 3));
    }

    #[tokio::test(start_paused = true)]
    async fn the_probation_doubles_with_each_loss_until_the_node_is_stable() {
        let mut first = connected_to([2, 3]);
        assert_eq!(first.remaining(3), None);
        for seconds in [10, 20, 40, 80, 160, 320, 640, 640] {
            lose(&mut first, &[3]).await;
            assert_eq!(first.remaining(3), Some(Duration::from_secs(seconds)));
        }
        advance(duration(8) + FORGOTTEN).await;
        lose(&mut first, &[3]).await;
        assert_eq!(first.remaining(3), Some(FIRST));
    }

    #[tokio::test(start_paused = true)]
    async fn a_restarted_node_adopts_the_losses_and_counts_each_once() {
        let mut first = connected_to([2, 3]);
        lose(&mut first, &[3]).await;
        let mut second = connected_to([1, 3]);
        second.adopt(&first.report());
        assert_eq!(second.remaining(3), Some(FIRST));
        second.record_absence(3);
        lose(&mut first, &[3]).await;
        second.adopt(&first.report());
        second.record_return(3, 3);
        assert_eq!(second.remaining(3), Some(FIRST * 2));
    }

    #[tokio::test(start_paused = true)]
    async fn an_isolated_node_does_not_blame_the_others() {
        let mut first = connected_to([2, 3]);
        let mut third = connected_to([1, 2]);
        lose(&mut third, &[1, 2]).await;
        first.adopt(&third.report());
        assert_eq!((first.remaining(1), first.remaining(2)), (None, None));
    }
}
