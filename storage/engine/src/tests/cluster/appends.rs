//! Answers of an empty replica to append requests.

use std::pin::pin;

use openraft::network::{RPCOption, RaftNetworkFactory, RaftNetworkV2};
use openraft::raft::{AppendEntriesRequest, AppendError};
use openraft::{BasicNode, EntryPayload};

use super::*;
use crate::raft::Entry;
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

#[tokio::test]
async fn a_burst_of_append_requests_reaches_raft_in_its_order() {
    let first = linked(1, &[]).await;
    let _second = linked(2, &[&first]).await;
    let peer = first.shards.link().expect("links").peer(2);
    assert!(peer.up_within(WAIT_LIMIT).await);
    let log_id = |index| LogId::new(1.into(), index);
    let send = |index: u64| {
        let request = AppendEntriesRequest::<Types> {
            vote: Vote::new_committed(1, 1),
            prev_log_id: index.checked_sub(1).map(log_id),
            entries: vec![Entry { log_id: log_id(index), payload: EntryPayload::Blank }],
            leader_commit: None,
        };
        let request = Request::Append { request, promise_ms: 200 };
        peer.send(Lane::Entries, shard(&first.shards).id(), request).expect("a queued request")
    };
    let answers = futures::future::join_all((0..1_000).map(send)).await;
    let rejected =
        answers.iter().position(|answer| !matches!(answer, Ok(Ok(Response::Append(Ok(_))))));
    assert_eq!(rejected, None);
}
