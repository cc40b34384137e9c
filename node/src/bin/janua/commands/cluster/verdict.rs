//! The verdict of `janua cluster status`, as text.

use janua_base::timestamp::Timestamp;
use serde_json::Value;

const RECOVERY: &str = "Start the unreachable nodes again; the cluster then recovers by itself.\n\
    If they are lost for good, run `janua cluster recover` on a remaining node, with its configuration.\n\
    It reports what would be lost. See \"Recovery from a lost quorum\" in docs/operations/recovery.md.\n";

/// Describes a response of `GET /admin/cluster` in one line, followed by its warnings and advice.
pub fn verdict(status: &Value, now: Timestamp) -> String {
    let health = status["health"].as_str().unwrap_or("unknown");
    let tolerated = status["toleratedFailures"].as_u64().unwrap_or_default();
    let mut parts = unreachable(status, now);
    parts.push(format!("tolerates {tolerated} failure{}", if tolerated == 1 { "" } else { "s" }));
    if list(&status["nodes"]).iter().any(|node| node["zone"].is_string()) {
        let zones = &status["toleratedZoneFailures"];
        parts.push(format!("tolerates {zones} zone failure{}", if zones == 1 { "" } else { "s" }));
    }
    let mut text = format!("{health}: {}\n", parts.join("; "));
    text.push_str(&warnings(status));
    text.extend(
        list(&status["nodes"]).iter().filter_map(|node| next_step(node, &status["repairAfter"])),
    );
    let advice = list(&status["advice"]).iter().filter_map(Value::as_str);
    text.extend(advice.map(|advice| format!("advice: {advice}\n")));
    text
}

fn warnings(status: &Value) -> String {
    let mut text = String::new();
    let warnings = list(&status["warnings"]).iter().filter_map(Value::as_str);
    for warning in warnings.filter(|warning| !warning.ends_with(" is unreachable")) {
        let label = if warning.starts_with("error: ") { "" } else { "warning: " };
        text.push_str(&format!("{label}{warning}\n"));
    }
    text
}

fn next_step(node: &Value, repair_after: &Value) -> Option<String> {
    let name = node["name"].as_str()?;
    if node["state"] == "draining" {
        return Some(format!(
            "{name} leaves once its replicas have moved. `janua cluster remove {name} --cancel` keeps it.\n"
        ));
    }
    let repair = repair_after
        .as_u64()
        .map(|seconds| format!(" After {seconds} s, spare nodes receive its replicas."));
    let repair = repair.unwrap_or_default();
    (node["reachable"] == false)
        .then(|| format!("Start {name} again, or run `janua cluster remove {name}` if it is lost for good.{repair}\n"))
}

/// Describes a response of `GET /health/cluster`, if a shard has no quorum.
pub fn lost_quorum(view: &Value, now: Timestamp) -> Option<String> {
    let shards: Vec<_> = list(&view["shardsWithoutQuorum"]).iter().map(Value::to_string).collect();
    if shards.is_empty() {
        return None;
    }
    let own = list(&view["nodes"]).iter().find(|node| node["id"] == view["node"]);
    let own = own.and_then(|node| node["name"].as_str()).unwrap_or("the contacted node");
    Some(format!(
        "unavailable: quorum lost; {}\nShards without a quorum, as seen from {own}: {}\n{}\n{RECOVERY}",
        unreachable(view, now).join("; "),
        shards.join(" "),
        warnings(view)
    ))
}

fn unreachable(status: &Value, now: Timestamp) -> Vec<String> {
    let describe = |node: &Value| {
        let name = node["name"].as_str().unwrap_or_default();
        match node["lastSeenAt"].as_str().and_then(|time| time.parse().ok()) {
            Some(seen) => format!("{name} unreachable for {} s", now.since(seen).as_secs()),
            None => format!("{name} unreachable"),
        }
    };
    list(&status["nodes"]).iter().filter(|node| node["reachable"] == false).map(describe).collect()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_verdict_names_unreachable_nodes() {
        let status = json!({
            "health": "degraded", "toleratedFailures": 0, "warnings": ["node-3 is unreachable", "a problem"],
            "nodes": [{ "name": "node-1", "reachable": true },
                { "name": "node-3", "reachable": false, "lastSeenAt": "1970-01-01T00:00:10Z" }],
        });
        let expected = "degraded: node-3 unreachable for 70 s; tolerates 0 failures\nwarning: a problem\n\
            Start node-3 again, or run `janua cluster remove node-3` if it is lost for good.\n";
        assert_eq!(verdict(&status, Timestamp::from_unix_ms(80_000)), expected);
    }
}
