//! The verdict of `janua cluster status`, as text.

use janua_base::timestamp::Timestamp;

use super::status::{Node, Status, View};

const RECOVERY: &str = "Start the unreachable nodes again; the cluster then recovers by itself.\n\
    If they are lost for good, run `janua cluster recover` on a remaining node, with its configuration.\n\
    It reports what would be lost. See \"Recovery from a lost quorum\" in docs/operations/recovery.md.\n";

const RECOVERY_WITH_ALL_NODES: &str = "Follow the warnings above, if there are any. If removed nodes held these \
    shards, run `janua cluster recover`.\n\
    It reports what would be lost. See \"Recovery from a lost quorum\" in docs/operations/recovery.md.\n";

/// Describes a response of `GET /admin/cluster` in one line, followed by its warnings and advice.
pub fn verdict(status: &Status, now: Timestamp) -> String {
    let lost = status.nodes.iter().filter(|node| !node.reachable);
    let mut parts: Vec<_> = lost.map(|node| absence(&node.name, node.last_seen_at, now)).collect();
    let tolerated = status.tolerated_failures;
    parts.push(format!("tolerates {tolerated} failure{}", if tolerated == 1 { "" } else { "s" }));
    if status.nodes.iter().any(|node| node.zone.is_some()) {
        let zones = status.tolerated_zone_failures;
        parts.push(format!("tolerates {zones} zone failure{}", if zones == 1 { "" } else { "s" }));
    }
    let mut text = format!("{}: {}\n", status.health, parts.join("; "));
    text.push_str(&describe_warnings(&status.warnings));
    text.extend(status.nodes.iter().filter_map(|node| next_step(node, status.repair_after)));
    text.extend(status.advice.iter().map(|advice| format!("advice: {advice}\n")));
    text
}

fn describe_warnings(warnings: &[String]) -> String {
    let mut text = String::new();
    for warning in warnings.iter().filter(|warning| !warning.ends_with(" is unreachable")) {
        let label = if warning.starts_with("error: ") { "" } else { "warning: " };
        text.push_str(&format!("{label}{warning}\n"));
    }
    text
}

fn next_step(node: &Node, repair_after: Option<u32>) -> Option<String> {
    let name = &node.name;
    if node.state == "draining" {
        return Some(format!(
            "{name} leaves once its replicas have moved. `janua cluster remove {name} --cancel` keeps it.\n"
        ));
    }
    let repair = repair_after
        .map(|seconds| format!(" After {seconds} s, spare nodes receive its replicas."));
    let repair = repair.unwrap_or_default();
    (!node.reachable).then(|| {
        format!(
            "Start {name} again, or run `janua cluster remove {name}` if it is lost for good.{repair}\n\
             A new node with the same node.name takes its place with `janua serve --replace`.\n"
        )
    })
}

/// Describes a response of `GET /health/cluster` in which a shard has no quorum.
pub fn lost_quorum(view: &View, warnings: &[String], now: Timestamp) -> String {
    let shards: Vec<_> = view.shards_without_quorum.iter().map(u16::to_string).collect();
    let own = view.nodes.iter().find(|node| node.id == view.node);
    let own = own.map_or("the contacted node", |node| &node.name);
    let lost = view.nodes.iter().filter(|node| !node.reachable);
    let lost: Vec<_> = lost.map(|node| absence(&node.name, node.last_seen_at, now)).collect();
    let (cause, remedy) = match lost.as_slice() {
        [] => ("all nodes answer".to_owned(), RECOVERY_WITH_ALL_NODES),
        lost => (lost.join("; "), RECOVERY),
    };
    format!(
        "unavailable: quorum lost; {cause}\nShards without a quorum, as seen from {own}: {}\n{}\n{remedy}",
        shards.join(" "),
        describe_warnings(warnings)
    )
}

fn absence(name: &str, last_seen: Option<Timestamp>, now: Timestamp) -> String {
    match last_seen {
        Some(seen) => format!("{name} unreachable for {} s", now.since(seen).as_secs()),
        None => format!("{name} unreachable"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_verdict_names_unreachable_nodes() {
        let last_seen_at = Some(Timestamp::from_unix_ms(10_000));
        let status = Status {
            health: "degraded".into(),
            warnings: vec!["node-3 is unreachable".into(), "a problem".into()],
            nodes: vec![
                Node { name: "node-1".into(), reachable: true, ..Node::default() },
                Node { name: "node-3".into(), last_seen_at, ..Node::default() },
            ],
            ..Status::default()
        };
        let expected = "degraded: node-3 unreachable for 70 s; tolerates 0 failures\nwarning: a problem\n\
            Start node-3 again, or run `janua cluster remove node-3` if it is lost for good.\n\
            A new node with the same node.name takes its place with `janua serve --replace`.\n";
        assert_eq!(verdict(&status, Timestamp::from_unix_ms(80_000)), expected);
    }

    #[test]
    fn a_lost_quorum_without_an_unreachable_node_gives_no_advice_to_start_one() {
        let view = View { node: 1, nodes: Vec::new(), shards_without_quorum: vec![2] };
        let text = lost_quorum(&view, &[], Timestamp::from_unix_ms(0));
        assert!(text.starts_with("unavailable: quorum lost; all nodes answer\n"), "{text}");
        assert!(text.contains("janua cluster recover") && !text.contains("Start"), "{text}");
    }
}
