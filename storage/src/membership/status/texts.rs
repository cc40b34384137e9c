//! The texts of the problems in the status of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::version::{NEWEST, RELEASED};
use janua_engine::Shards;
use janua_state::cluster::Node;

use super::{Problem, ProblemKind, Reports, ShardStatus, Status};
use crate::membership::Reachability;
use crate::membership::repair::name_of;

/// Advice for replicas that differ during an upgrade.
const MIXED_VERSIONS: &str =
    "; none is rebuilt while the nodes run different versions, so upgrade no further node";

/// Collects the problems of the nodes. A problem that all reporting nodes share appears once.
pub(super) fn of_nodes(
    nodes: &[Reachability],
    shards: &[ShardStatus],
    reports: &Reports,
) -> Vec<Problem> {
    let leaderless = list(shards, |shard| !shard.serves);
    let mut all =
        ProblemKind::Node.problems(leaderless.map(|list| format!("no leader serves {list}")));
    for Reachability { node, is_reachable, .. } in nodes {
        let name = &node.name;
        let of_node =
            |kind: ProblemKind, text: String| Problem { id: name.clone(), ..kind.problem(text) };
        if !is_reachable {
            all.push(of_node(ProblemKind::Node, format!("{name} is unreachable")));
        } else if !reports.contains_key(&node.id) {
            all.push(of_node(ProblemKind::Node, format!("{name} does not report its status")));
        }
        let Some(report) = reports.get(&node.id) else { continue };
        let behind = list(shards, |shard| report.stopped.is_none() && shard.is_behind(node.id));
        all.extend(
            behind.map(|list| of_node(ProblemKind::Node, format!("{name} is behind in {list}"))),
        );
        let named = |kind: ProblemKind, text: &String| of_node(kind, format!("{name}: {text}"));
        all.extend(report.stopped.iter().map(|reason| named(ProblemKind::Node, reason)));
        all.extend(report.disk_problem.iter().map(|text| named(ProblemKind::Disk, text)));
        all.extend(report.tenant_problems.iter().cloned());
        all.extend(report.faults.iter().map(|text| named(ProblemKind::Node, text)));
        for problem in &report.facts.problems {
            if !reports.values().all(|other| other.facts.problems.contains(problem)) {
                all.push(Problem { text: format!("{name}: {}", problem.text), ..problem.clone() });
            } else if !all.contains(problem) {
                all.push(problem.clone());
            }
        }
    }
    if has_mixed_versions(nodes) {
        all.push(ProblemKind::Cluster.problem("the nodes run different versions of the program"));
    }
    all.extend(ProblemKind::Cluster.problems(differing_settings(nodes, reports)));
    all
}

/// Describes the nodes that prevent the next data version. `target` is that of the answering node.
pub(super) fn awaited_nodes(nodes: &[Node], target: u16) -> Vec<String> {
    let version = awaited_version(nodes.iter().map(|node| node.version.data), target, NEWEST);
    let describe = |Node { name, .. }: &Node| {
        format!(
            "data version {version} waits for {name}: start it with the new program and no lower \
             cluster.max_data_version; if it is lost, run `janua cluster remove {name}`"
        )
    };
    nodes.iter().filter(|node| node.version.data < version).map(describe).collect()
}

/// Returns the version that all nodes should support. One beyond this program's `newest` counts as released.
fn awaited_version(supported: impl IntoIterator<Item = u16>, target: u16, newest: u16) -> u16 {
    supported.into_iter().filter(|version| *version > newest).fold(target.max(RELEASED), u16::max)
}

impl Status {
    /// Returns the advice for a cluster with an unreleased data version.
    pub fn version_advice(&self) -> Option<String> {
        (self.agreed > RELEASED).then(|| {
            format!(
                "data version {} is unreleased, so a later program may not open this data: for production, \
                 create the cluster with a release, or with cluster.max_data_version = {RELEASED}",
                self.agreed
            )
        })
    }
}

fn has_mixed_versions(nodes: &[Reachability]) -> bool {
    nodes.windows(2).any(|pair| pair[0].node.version.program != pair[1].node.version.program)
}

/// Describes the damage of this node that is not repaired yet.
pub(super) fn damage(shards: &Shards) -> Vec<String> {
    let replicas = shards.iter().filter_map(|shard| {
        Some(format!(
            "its replica of shard {} serves nothing, because {}: the leader sends it again; without a leader, start \
             the other nodes, restart this one, or run `janua cluster recover`",
            shard.id(),
            shard.quarantine_reason()?
        ))
    });
    let file = shards.damaged_log_file().map(|file| {
        format!(
            "the log file {} is damaged: snapshots replace it, if the disk has room for them",
            file.display()
        )
    });
    let failures = shards.iter().filter_map(|shard| shard.apply_failure()).map(|failure| {
        format!("{failure}: see \"A shard that stops or hangs\" in docs/operations/recovery.md")
    });
    replicas.chain(file).chain(failures).collect()
}

/// Describes the nodes that receive no further replicas.
pub(super) fn without_room(nodes: &[Node], ids: &BTreeSet<u64>) -> Vec<String> {
    let describe = |Node { name, .. }: &Node| {
        format!(
            "{name} has no room for further replicas: enlarge its disk, or run `janua cluster remove {name}`"
        )
    };
    nodes.iter().filter(|node| ids.contains(&node.id)).map(describe).collect()
}

/// Describes each setting of the cluster in which nodes differ, without its values.
fn differing_settings(nodes: &[Reachability], reports: &Reports) -> Vec<String> {
    let of_node = |node: u64| Some(&reports.get(&node)?.facts.cluster_settings);
    let all = nodes.iter().filter_map(|one| Some((one.node.name.as_str(), of_node(one.node.id)?)));
    // A node that is still starting reports none.
    let all: Vec<_> = all.filter(|(_, settings)| !settings.is_empty()).collect();
    let keys: BTreeSet<_> = all.iter().flat_map(|(_, settings)| settings.keys()).collect();
    let describe = |key: &String| {
        let mut by_value = BTreeMap::<_, Vec<_>>::new();
        for (name, settings) in &all {
            by_value.entry(settings.get(key)).or_default().push(*name);
        }
        let groups: BTreeSet<_> = by_value.values().map(|names| names.join(", ")).collect();
        (groups.len() > 1).then(|| {
            let groups = Vec::from_iter(groups).join(" and another on ");
            format!("{key} has one value on {groups}: give all nodes the same value, and restart the changed ones")
        })
    };
    keys.into_iter().filter_map(describe).collect()
}

/// Describes each pair of nodes whose replicas differ, and each loser that still has its replica.
pub(super) fn disputes(shards: &Shards, present: &[Reachability], nodes: &[Node]) -> Vec<String> {
    let versions = if has_mixed_versions(present) { MIXED_VERSIONS } else { "" };
    let mut all = Vec::new();
    for shard in shards.iter() {
        let id = shard.id();
        let findings = shard.findings();
        for (pair, _) in findings.differences() {
            let [one, other] = pair.map(|node| name_of(nodes, node));
            all.push(format!(
                "error: the replicas of {one} and {other} differ in shard {id}: snapshots, moves and removals of nodes \
                 wait while it is disputed; run `janua cluster repair {id}`{versions}"
            ));
        }
        for loser in present.iter().filter(|one| findings.losers().contains(&one.node.id)) {
            all.push(format!(
                "the replica of {} has lost a dispute in shard {id}, and will be rebuilt; if this lasts although all \
                 nodes run, run `janua cluster repair {id}`",
                loser.node.name
            ));
        }
    }
    all
}

/// Names the shards that meet a condition, if there are any.
fn list(shards: &[ShardStatus], holds: impl Fn(&ShardStatus) -> bool) -> Option<String> {
    let found = shards.iter().filter(|shard| holds(shard));
    let ids: Vec<_> = found.map(|shard| shard.id.to_string()).collect();
    let noun = if ids.len() == 1 { "shard" } else { "shards" };
    (!ids.is_empty()).then(|| format!("{noun} {}", ids.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unreleased_version_is_awaited_only_with_the_setting() {
        let next = RELEASED + 1;
        assert_eq!(awaited_version([RELEASED, next], RELEASED, next), RELEASED);
        assert_eq!(awaited_version([RELEASED, next], next, next), next);
    }
}
