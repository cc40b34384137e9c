//! The operator's repair of a disputed shard, and the comparison of its records. Any node coordinates them.
//!
//! Decision: the client repeats its request until no step is left. Besides the API, it can use the cluster port: the
//! check of an operator token needs shard 0, which may be the one that waits for the repair.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use futures::future::{join_all, try_join_all};
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_base::task;
use janua_engine::{Unavailable, record_hash};
use janua_state::cluster::Node;
use janua_state::frame::{capability, record};
use serde::{Deserialize, Serialize};

use super::control::{ControlRequest, ControlResponse};
use super::node_identity::hex;
use super::recovery::{RecoveryError, unavailable};
use super::{Inner, Membership};

/// Size at which a response with hashes ends.
const PAGE_BYTES: usize = 256 * 1024;

/// Request for the differences in a shard, or for the next step of its repair.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct RepairStep {
    /// The disputed shard.
    pub shard: ShardId,
    /// Name or number of the node whose replica wins; `None` only compares records.
    pub keep: Option<String>,
    /// [`Dispute::next_cursor`] of the previous comparison.
    pub cursor: Option<String>,
}

/// State of a dispute before a step.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Dispute {
    /// Names of the nodes that differ, or that run and have yet to delete their replicas. Empty without a dispute.
    pub sides: Vec<String>,
    /// Names of the sides whose records can be compared.
    pub compared: Vec<String>,
    /// Records that differ in the compared range of keys.
    pub differences: Vec<Difference>,
    /// Last key of that range in hexadecimal, if others follow.
    pub next_cursor: Option<String>,
}

/// Records of one tenant and kind that differ.
#[derive(Debug, Serialize, Deserialize)]
pub struct Difference {
    /// Slug of the tenant.
    pub tenant: String,
    /// Name of the record type.
    pub kind: String,
    /// Number of records.
    pub records: u64,
}

/// Hashes of one replica's records in a range of keys.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Hashes {
    records: BTreeMap<Vec<u8>, u64>,
    /// Last key of the range, if others follow.
    end: Option<Vec<u8>>,
    /// Position of the replica after the scan.
    position: u64,
}

/// Returns the name of a node, which may be a removed one.
pub(super) fn name_of(nodes: &[Node], id: u64) -> String {
    let node = nodes.iter().find(|node| node.id == id);
    node.map_or_else(|| format!("node {id}"), |node| node.name.clone())
}

fn parse_cursor(text: &str) -> Option<Vec<u8>> {
    (0..text.len())
        .step_by(2)
        .map(|at| u8::from_str_radix(text.get(at..at + 2)?, 16).ok())
        .collect()
}

impl Membership {
    /// Compares the sides of a dispute, or performs a step of its repair.
    ///
    /// # Errors
    /// `Rejected` for an unknown shard, node or cursor; `Interrupted` if a needed node does not run.
    pub async fn repair(&self, step: RepairStep) -> Result<Dispute, RecoveryError> {
        self.inner.repair(step).await
    }
}

impl Inner {
    pub(super) async fn repair(&self, step: RepairStep) -> Result<Dispute, RecoveryError> {
        let RepairStep { shard: id, keep, cursor } = step;
        let Ok(shard) = self.shard(id) else {
            return Err(RecoveryError::Rejected(format!("the cluster has no shard {id}")));
        };
        let nodes = self.known.borrow().clone().unwrap_or_default();
        let findings = shard.findings();
        let mut sides = findings.sides();
        sides.extend(findings.losers().into_iter().filter(|node| self.link.is_up(*node)));
        let name = |node: u64| name_of(&nodes, node);
        let mut dispute = Dispute {
            sides: sides.into_iter().map(name).collect(),
            compared: self.comparable_sides(id).into_iter().map(name).collect(),
            ..Dispute::default()
        };
        let Some(keep) = keep.filter(|_| !dispute.sides.is_empty()) else {
            if dispute.compared.len() > 1 {
                let after = parse_cursor(&cursor.unwrap_or_default())
                    .ok_or_else(|| RecoveryError::Rejected("the cursor is not valid".into()))?;
                (dispute.differences, dispute.next_cursor) =
                    self.compare_records(id, &after).await?;
            }
            return Ok(dispute);
        };
        // The last node with a name is the present one.
        let found = nodes.iter().rfind(|node| node.name == keep);
        let Some(node) = found.or_else(|| nodes.iter().find(|node| node.id.to_string() == keep))
        else {
            return Err(RecoveryError::Rejected(format!("the cluster has no node {keep}")));
        };
        self.keep_replica(id, node.id, &nodes).await?;
        Ok(dispute)
    }

    /// Sends the step to all nodes, because a leader that has committed nothing is not announced.
    async fn keep_replica(
        &self,
        shard: ShardId,
        node: u64,
        nodes: &[Node],
    ) -> Result<(), Unavailable> {
        let calls: Vec<_> = nodes
            .iter()
            .filter(|other| self.link.is_up(other.id))
            .map(|other| self.ask(other.id, ControlRequest::KeepReplica { shard, node }))
            .collect();
        let mut problem = Unavailable::new(
            "a majority of the shard's voters must run: start them, or run `janua cluster recover`",
        );
        for response in join_all(calls).await {
            match response {
                Ok(ControlResponse::Elected(true)) => return Ok(()),
                Ok(_) => {}
                Err(error) => problem = error,
            }
        }
        Err(problem)
    }

    fn comparable_sides(&self, id: ShardId) -> Vec<u64> {
        let Ok(shard) = self.shard(id) else { return Vec::new() };
        shard
            .findings()
            .sides()
            .into_iter()
            .filter(|node| self.link.has_caught_up(*node, shard))
            .collect()
    }

    /// Counts the records that differ in the next range of keys, and returns the cursor behind it.
    ///
    /// Decision: each replica is read twice, the second time at the latest position, and a record counts only
    /// if it has changed on none. Running replicas are at different positions, so a recent write would
    /// otherwise look like a difference.
    async fn compare_records(
        &self,
        shard: ShardId,
        after: &[u8],
    ) -> Result<(Vec<Difference>, Option<String>), Unavailable> {
        let sides = self.comparable_sides(shard);
        if sides.len() < 2 {
            return Err(Unavailable::new("a side of the dispute is unreachable or behind"));
        }
        let first = self.hashes_of(&sides, shard, after, 0).await?;
        let position = first.iter().map(|side| side.position).max().unwrap_or_default();
        let second = self.hashes_of(&sides, shard, after, position).await?;
        let end = first.iter().chain(&second).filter_map(|side| side.end.clone()).min();
        let keys: BTreeSet<&Vec<u8>> = first.iter().flat_map(|side| side.records.keys()).collect();
        let mut counts = BTreeMap::<_, u64>::new();
        for key in keys.into_iter().filter(|key| end.as_ref().is_none_or(|end| *key <= end)) {
            let of = |sides: &[Hashes]| {
                Vec::from_iter(sides.iter().map(|side| side.records.get(key).copied()))
            };
            let hashes = of(&first);
            if hashes.iter().any(|hash| *hash != hashes[0]) && hashes == of(&second) {
                *counts
                    .entry(record::type_of(key).unwrap_or((TenantNumber::CLUSTER, u16::MAX)))
                    .or_default() += 1;
            }
        }
        let tenants = self.registered_tenants().unwrap_or_default();
        let mut named = Vec::new();
        for ((number, kind), count) in counts {
            let tenant = match tenants.iter().find(|tenant| tenant.number == number) {
                Some(tenant) => tenant.slug.clone(),
                None if number == TenantNumber::CLUSTER => "(cluster)".into(),
                None => format!("(number {})", number.0),
            };
            let known = capability::registry().records().find(|known| known.kind == kind);
            let kind =
                known.and_then(|known| (known.name)().rsplit("::").next()).unwrap_or("(unknown)");
            named.push(Difference { tenant, kind: kind.into(), records: count });
        }
        Ok((named, end.as_deref().map(hex)))
    }

    async fn hashes_of(
        &self,
        nodes: &[u64],
        shard: ShardId,
        after: &[u8],
        position: u64,
    ) -> Result<Vec<Hashes>, Unavailable> {
        let request = || ControlRequest::HashRecords { shard, after: after.to_vec(), position };
        let calls: Vec<_> = nodes.iter().map(|node| self.ask(*node, request())).collect();
        let responses = try_join_all(calls).await?;
        let hashes = responses.into_iter().map(|response| match response {
            ControlResponse::Hashes(hashes) => Ok(hashes),
            _ => Err(Unavailable::new("unexpected type of response")),
        });
        hashes.collect()
    }

    pub(super) async fn hash_records(
        &self,
        shard: ShardId,
        after: Vec<u8>,
        position: u64,
    ) -> Result<Hashes, Unavailable> {
        let records = self.shard(shard)?.read_at(position).await?;
        let scan = move || {
            let mut page = Hashes::default();
            let mut bytes = 0;
            // The key of each record is greater than one zero byte.
            let after = after.max(vec![0]);
            let scanned = records.scan(&[], Some(after.as_slice()), &mut |key, value| {
                page.records.insert(key.to_vec(), record_hash(key, value) as u64);
                bytes += key.len() + size_of::<u64>();
                if bytes < PAGE_BYTES {
                    return ControlFlow::Continue(());
                }
                page.end = Some(key.to_vec());
                ControlFlow::Break(())
            });
            scanned.map(|()| Hashes { position: records.next_index(), ..page })
        };
        task::named("replica comparison")
            .spawn_blocking(scan)
            .await
            .map_err(unavailable)?
            .map_err(unavailable)
    }
}
