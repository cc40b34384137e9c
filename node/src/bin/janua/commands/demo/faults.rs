//! Scheduled faults: each node in turn is killed, and restarted halfway to the next kill.

use std::time::{Duration, Instant};

/// A fault and the index of its node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// Kill the node.
    Kill(usize),
    /// Restart the node.
    Restart(usize),
}

/// Schedule of the faults.
#[derive(Debug)]
pub struct FaultSchedule {
    half: Duration,
    at: Instant,
    next: usize,
}

impl FaultSchedule {
    /// Creates a schedule with one kill per interval.
    pub fn new(every: Duration, now: Instant) -> Self {
        Self { half: every / 2, at: now + every / 2, next: 0 }
    }

    /// Returns the fault that is due. `down` is a node without a process, and `all_serve` is true
    /// if every node is ready. At most one node is down, so the others keep a quorum.
    pub fn due(
        &mut self,
        now: Instant,
        nodes: usize,
        down: Option<usize>,
        all_serve: bool,
    ) -> Option<Fault> {
        if now < self.at {
            return None;
        }
        self.at = now + self.half;
        match down {
            Some(node) => Some(Fault::Restart(node)),
            None if all_serve => {
                let node = self.next % nodes;
                self.next = node + 1;
                Some(Fault::Kill(node))
            }
            None => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_node_is_killed_and_restarted_before_the_next() {
        let start = Instant::now();
        let at = |seconds: u64| start + Duration::from_secs(seconds);
        let mut faults = FaultSchedule::new(Duration::from_secs(2), start);
        assert_eq!(faults.due(start, 3, None, true), None);
        assert_eq!(faults.due(at(1), 3, None, true), Some(Fault::Kill(0)));
        assert_eq!(faults.due(at(1), 3, Some(0), false), None);
        assert_eq!(faults.due(at(2), 3, Some(0), false), Some(Fault::Restart(0)));
        assert_eq!(faults.due(at(3), 3, None, false), None, "it is not back yet");
        let kills = (4..7).map(|second| faults.due(at(second), 3, None, true));
        let kills: Vec<_> = kills.flatten().collect();
        assert_eq!(kills, [Fault::Kill(1), Fault::Kill(2), Fault::Kill(0)]);
    }
}
