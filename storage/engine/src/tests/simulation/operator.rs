//! Operator of the simulated cluster: creates it, changes its members, transfers leadership, and
//! deletes removed and bad replicas.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use tokio::sync::{Notify, mpsc};
use tokio::time::sleep;

use super::clients::run_on;
use super::machine::{COPY, RunningNode, RunningNodes};
use crate::{Members, Shard, Unavailable};

/// Polling interval.
const GLANCE: Duration = Duration::from_millis(50);
/// Number of polls within which a new replica has to catch up.
const GLANCES: u32 = 100;
/// Number of entries that it may still miss then.
const CLOSE: u64 = 20;

/// Order to the operator.
#[derive(Debug, Clone)]
pub enum Order {
    /// Makes these nodes the only members.
    Vote(BTreeSet<u64>),
    /// Transfers leadership to this node.
    Lead(u64),
    /// Reports that all earlier orders are done.
    Report(Arc<Notify>),
}

/// Executes orders, as far as possible.
pub async fn carry_out(running_nodes: RunningNodes, mut orders: mpsc::UnboundedReceiver<Order>) {
    while let Some(order) = orders.recv().await {
        match order {
            Order::Vote(voters) => drop(vote(&running_nodes, &voters).await),
            Order::Report(done) => done.notify_one(),
            Order::Lead(node) => {
                if let Some(leader) = leader(&running_nodes) {
                    run_on(leader, |shard| async move { shard.transfer_leadership(node).await })
                        .await;
                }
            }
        }
    }
}

/// Deletes replicas without a leader, if the leader of the group confirms their removal.
pub async fn delete_removed_replicas(running_nodes: RunningNodes) {
    loop {
        sleep(GLANCE * 10).await;
        let ids: Vec<u64> = running_nodes.lock().keys().copied().collect();
        for id in ids {
            // A node that is held for long could not end.
            let node = running_nodes.lock().get(&id).cloned();
            let Some(node) = node.filter(RunningNode::is_orphaned) else { continue };
            let others = running_nodes.clone();
            let confirmed = async move {
                let Some(leader) = leader(&others) else { return false };
                let id = id % COPY;
                let said = run_on(leader, |shard| async move { shard.has_removed(id).await }).await;
                matches!(said, Some(Ok(true)))
            };
            // The replica's runtime waits for the answer of the leader.
            run_on(node, |shard| async move { shard.remove_replica(confirmed.boxed()).await })
                .await;
        }
    }
}

/// Lets witnesses decide, stops the losers, and deletes bad replicas if their leader allows it.
pub async fn rebuild_bad_replicas(running_nodes: RunningNodes) {
    loop {
        sleep(GLANCE * 10).await;
        let ids: Vec<u64> = running_nodes.lock().keys().copied().collect();
        for id in ids {
            let Some(node) = running_nodes.lock().get(&id).cloned() else { continue };
            if node.shard().is_disputed() {
                let link = node.shards.link().expect("links").clone();
                let judge = |shard: Arc<Shard>| async move {
                    shard.decide_by_witnesses();
                    if shard.is_replaceable_loser(&link) {
                        shard.quarantine("it has lost a dispute".into());
                    }
                };
                drop(node.handle.spawn(judge(node.shard().clone())));
            }
            if node.shard().quarantine_reason().is_none() {
                continue;
            }
            let others = running_nodes.clone();
            let log = node.shard().core.log.clone();
            let allowed = async move {
                let term = log.voted_term();
                let Some(leader) = leader(&others) else { return false };
                let said =
                    run_on(leader, |shard| async move { shard.allow_rebuild(id, term).await })
                        .await;
                matches!(said, Some(Ok(())))
            };
            run_on(node, |shard| async move { shard.remove_replica(allowed.boxed()).await }).await;
        }
    }
}

/// Decides a dispute for the replica of a node.
pub async fn repair(running_nodes: RunningNodes, keep: u64) {
    let is_disputed = || running_nodes.lock().values().any(|node| node.shard().is_disputed());
    while is_disputed() {
        let elected = running_nodes
            .lock()
            .values()
            .filter(|node| node.shard().elected_term().is_some())
            .max_by_key(|node| node.shard().elected_term())
            .cloned();
        if let Some(node) = elected {
            run_on(node, |shard| async move { shard.keep_replica(keep).await }).await;
        }
        sleep(GLANCE * 10).await;
    }
}

fn leader(running_nodes: &RunningNodes) -> Option<RunningNode> {
    let nodes = running_nodes.lock();
    let leads = |node: &&RunningNode| node.shard().is_leader();
    let term = |node: &&RunningNode| node.shard().leadership().borrow().term;
    nodes.values().filter(leads).max_by_key(term).cloned()
}

/// Returns the leader and the members that it reports.
fn members(running_nodes: &RunningNodes) -> Option<(RunningNode, Members)> {
    let leader = leader(running_nodes)?;
    let members = leader.shard().members()?;
    Some((leader, members))
}

/// Makes these nodes the only members, and retries until it succeeds.
pub async fn settle(running_nodes: &RunningNodes, voters: &BTreeSet<u64>) {
    loop {
        let is_settled = |members: &Members| {
            members.voters == *voters && members.learners.is_empty() && members.changing.is_none()
        };
        let members = members(running_nodes).map(|(_, members)| members);
        match members {
            Some(members) if is_settled(&members) => return,
            Some(_) => drop(vote(running_nodes, voters).await),
            None => {}
        }
        sleep(GLANCE).await;
    }
}

/// Makes these nodes the only members; returns `None` if a step fails.
async fn vote(running_nodes: &RunningNodes, voters: &BTreeSet<u64>) -> Option<()> {
    let (leader, now) = members(running_nodes)?;
    let itself = leader.shards.node_id();
    if let Some(heir) = now.voters.first().filter(|_| !now.voters.contains(&itself)).copied() {
        // A leader cannot remove itself.
        run_on(leader, |shard| async move { shard.transfer_leadership(heir).await }).await;
        return None;
    }
    drop(leader);
    let known: BTreeSet<u64> = now.voters.union(&now.learners).copied().collect();
    for node in voters.difference(&known).copied() {
        change(running_nodes, move |shard| async move { shard.add_learner(node).await }).await?;
    }
    for _ in 0..GLANCES {
        let (_, now) = members(running_nodes)?;
        if voters.iter().all(|node| now.lag(*node) <= CLOSE) {
            break;
        }
        sleep(GLANCE).await;
    }
    let wanted = voters.clone();
    change(running_nodes, move |shard| async move { shard.set_voters(wanted).await }).await?;
    let (_, now) = members(running_nodes)?;
    let gone: BTreeSet<u64> = now.learners.difference(voters).copied().collect();
    if !gone.is_empty() {
        change(running_nodes, move |shard| async move { shard.remove_learners(gone).await })
            .await?;
    }
    Some(())
}

async fn change<F>(running_nodes: &RunningNodes, work: impl FnOnce(Arc<Shard>) -> F) -> Option<()>
where
    F: Future<Output = Result<(), Unavailable>> + Send + 'static,
{
    run_on(leader(running_nodes)?, work).await?.ok()
}
