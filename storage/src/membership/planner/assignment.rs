//! Assignment of one role, such as that of a voter, to nodes for all shards.
//!
//! Each shard first selects its best nodes alone. Then roles move from busy nodes to others, along
//! the cheapest chains of moves. This is the method of successive shortest paths for a minimum-cost
//! flow (Ahuja, Magnanti and Orlin 1993, §9.7).

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use janua_state::cluster::Topology;

/// The nodes that one shard needs for a role.
pub struct Demand {
    /// Number of nodes, if there are as many candidates.
    pub count: usize,
    pub candidates: BTreeSet<u64>,
    /// Nodes that can take the role at no cost.
    pub preferred: BTreeSet<u64>,
    /// Nodes that have another role in the shard. They count for the spread and for the load.
    pub fixed: BTreeSet<u64>,
}

/// A move of the role in one shard to another node.
#[derive(Clone, Copy)]
struct Move {
    shard: usize,
    from: u64,
    to: u64,
}

/// Moves that each start where the one before ends. Only the loads of the two ends change.
struct Chain {
    /// Change in the number of roles on nodes that are not preferred.
    cost: i32,
    moves: Vec<Move>,
}

struct Assignment<'a> {
    topology: &'a Topology,
    demands: Vec<Demand>,
    /// Selected and fixed nodes of each shard.
    groups: Vec<BTreeSet<u64>>,
    /// Number of groups that contain each node.
    loads: BTreeMap<u64, usize>,
}

/// Returns the selected nodes for each demand.
pub fn assign(topology: &Topology, demands: Vec<Demand>) -> Vec<BTreeSet<u64>> {
    let loads = topology.members.keys().map(|node| (*node, 0)).collect();
    let groups = vec![BTreeSet::new(); demands.len()];
    let mut assignment = Assignment { topology, demands, groups, loads };
    for shard in 0..assignment.demands.len() {
        for node in assignment.select(&assignment.demands[shard]) {
            assignment.add(shard, node);
        }
    }
    while let Some(chain) = assignment.best_chain() {
        for Move { shard, from, to } in chain.moves {
            assignment.remove(shard, from);
            assignment.add(shard, to);
        }
    }
    let groups = assignment.groups.iter().zip(&assignment.demands);
    groups.map(|(group, demand)| group - &demand.fixed).collect()
}

impl Assignment<'_> {
    fn add(&mut self, shard: usize, node: u64) {
        self.groups[shard].insert(node);
        self.loads.entry(node).and_modify(|load| *load += 1);
    }

    fn remove(&mut self, shard: usize, node: u64) {
        self.groups[shard].remove(&node);
        self.loads.entry(node).and_modify(|load| *load -= 1);
    }

    /// Rates a node as an addition to a group; less is better. It counts first that the group still lacks
    /// a leader zone, and then the nodes of the same zone.
    fn penalty(&self, group: &BTreeSet<u64>, node: u64) -> (bool, usize) {
        let zone = self.topology.members.get(&node);
        (
            !group.iter().chain([&node]).any(|id| self.topology.is_in_leader_zone(*id)),
            group.iter().filter(|id| self.topology.members.get(id) == zone).count(),
        )
    }

    /// Returns a group with the best spread and the most preferred nodes.
    fn select(&self, demand: &Demand) -> BTreeSet<u64> {
        let mut group = demand.fixed.clone();
        for _ in 0..demand.count.min(demand.candidates.len()) {
            let best = demand.candidates.difference(&group).copied().min_by_key(|node| {
                (self.penalty(&group, *node), !demand.preferred.contains(node), self.loads[node])
            });
            group.extend(best);
        }
        group
    }

    /// Returns a chain that improves the balance, or that keeps it at a lower cost.
    fn best_chain(&self) -> Option<Chain> {
        let gap = |(from, to): &(u64, u64)| self.loads[from].saturating_sub(self.loads[to]);
        let chains = self.cheapest_chains().into_iter();
        let useful =
            chains.filter(|(ends, chain)| gap(ends) > 1 || gap(ends) == 1 && chain.cost < 0);
        useful.min_by_key(|(ends, chain)| (Reverse(gap(ends)), chain.cost)).map(|(_, chain)| chain)
    }

    /// Returns the cheapest chain between each pair of nodes (Floyd-Warshall).
    ///
    /// Invariant: of chains with equal costs, the shortest is kept. Each move is checked alone against the
    /// spread over zones, so a longer chain with several moves in one shard could put two of its replicas
    /// into one zone.
    fn cheapest_chains(&self) -> BTreeMap<(u64, u64), Chain> {
        let mut chains = self.cheapest_moves();
        let nodes = || self.loads.keys().copied();
        for via in nodes() {
            for (from, to) in nodes().flat_map(|from| nodes().map(move |to| (from, to))) {
                let Some(first) = chains.get(&(from, via)) else { continue };
                let Some(second) = chains.get(&(via, to)) else { continue };
                let cost = first.cost + second.cost;
                let length = first.moves.len() + second.moves.len();
                let is_worse = |known: &Chain| (known.cost, known.moves.len()) > (cost, length);
                if from != to && chains.get(&(from, to)).is_none_or(is_worse) {
                    let moves = [first.moves.as_slice(), &second.moves].concat();
                    chains.insert((from, to), Chain { cost, moves });
                }
            }
        }
        chains
    }

    /// Returns the cheapest single move between each pair of nodes that keeps the spread. Shard 0 moves
    /// last, because the whole cluster depends on it.
    fn cheapest_moves(&self) -> BTreeMap<(u64, u64), Chain> {
        let mut chains = BTreeMap::<_, Chain>::new();
        for (shard, (group, demand)) in self.groups.iter().zip(&self.demands).enumerate().rev() {
            let cost_of = |node| i32::from(!demand.preferred.contains(&node));
            for &from in group.difference(&demand.fixed) {
                let others = group - &BTreeSet::from([from]);
                let penalty = self.penalty(&others, from);
                for &to in demand.candidates.difference(group) {
                    let cost = cost_of(to) - cost_of(from);
                    if chains.get(&(from, to)).is_none_or(|known| cost < known.cost)
                        && self.penalty(&others, to) <= penalty
                    {
                        chains.insert(
                            (from, to),
                            Chain { cost, moves: vec![Move { shard, from, to }] },
                        );
                    }
                }
            }
        }
        chains
    }
}
