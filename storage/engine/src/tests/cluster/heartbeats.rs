//! Answers of an empty replica to heartbeats.

use std::pin::pin;

use openraft::BasicNode;
use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendError};

use super::*;
use crate::raft::network::{Network, PeerClient};

/// Sends a request that follows an entry which the replica lacks.
async fn reports_conflict(client: &mut PeerClient) -> bool {
    let request = AppendEntriesRequest::<Types> {
        vote: Vote::new_committed(1, 1),
        prev_log_id: Some(LogId::new(1.into(), 7)),
        entries: Vec::new(),
        leader_commit: None,
    };
    let answer = client.append_entries(request, RPCOption::new(WAIT_LIMIT)).await;
    matches!(answer, Ok(Err(AppendError::Conflict { .. })))
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_heartbeat_that_replication_has_overtaken_reports_no_conflict() {
    let first = linked(1, &[]).await;
    let _second = linked(2, &[&first]).await;
    let link = first.shards.link().expect("links").clone();
    assert!(link.peer(2).up_within(WAIT_LIMIT).await);
    let mut network = Network::new(shard(&first.shards).id(), Some(link));
    let mut replication = network.new_client(2, &BasicNode::default()).await;
    let mut heartbeats = network.new_heartbeat_client(2, &BasicNode::default()).await;
    loop {
        let mut late = pin!(reports_conflict(&mut heartbeats));
        if futures::poll!(late.as_mut()).is_pending() {
            assert!(reports_conflict(&mut replication).await);
            assert!(!late.await);
            break;
        }
    }
    // In an idle shard, only a heartbeat detects the empty replica.
    assert!(reports_conflict(&mut heartbeats).await);
}
