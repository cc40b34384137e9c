//! Reads from and writes to shards that other nodes lead. Operations that span two shards need
//! them, such as creating or deleting a tenant.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_base::records::Records;
use janua_state::frame::command::{Outcome, Proposal};
use janua_state::frame::record::{self, Record};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout_at};

use super::CallError;
use super::frame::Kind;
use crate::error::RequestError;
use crate::routing::Leader;
use crate::runtime::LocalNode;
use crate::shard::ShardHandle;

/// Timeout for a leader's reply. Requests have their own deadlines, which may end the search
/// earlier.
const TIMEOUT: Duration = Duration::from_secs(15);

/// Delay between attempts.
const PAUSE: Duration = Duration::from_millis(10);

#[derive(Serialize, Deserialize)]
enum WriteReply {
    Done(Outcome),
    NotLeader,
    OutcomeUnknown(String),
}

#[derive(Serialize, Deserialize)]
enum ReadReply {
    Value(Option<Vec<u8>>),
    NotLeader,
}

impl LocalNode {
    /// Proposes a command to its tenant's shard, on any node, and returns the outcome. If the
    /// outcome is unknown, the command is proposed again; it must therefore be idempotent.
    ///
    /// Such calls are rare. The future is boxed, which keeps the futures of all other writes small.
    pub fn write_anywhere(
        self: &Arc<Self>,
        proposal: Proposal,
    ) -> BoxFuture<'_, Result<Outcome, RequestError>> {
        Box::pin(self.write_until_known(proposal))
    }

    async fn write_until_known(
        self: &Arc<Self>,
        proposal: Proposal,
    ) -> Result<Outcome, RequestError> {
        let shard = self.shards.of(proposal.tenant);
        let deadline = Instant::now() + TIMEOUT;
        let mut contacted = BTreeSet::new();
        loop {
            let written = match self.find_leader_before(deadline, shard, &mut contacted).await? {
                Leader::Local => self.write(shard, proposal.clone(), self.ticket(&proposal)).await,
                Leader::Remote { node, .. } => {
                    self.write_remotely(node, shard, &proposal, deadline).await
                }
            };
            match written {
                Err(RequestError::NotLeader(_) | RequestError::OutcomeUnknown { .. }) => {
                    sleep(PAUSE).await
                }
                written => return written,
            }
        }
    }

    /// Reads a record of a tenant from the leader of its shard, on any node.
    pub async fn get_anywhere<R: Record>(
        self: &Arc<Self>,
        tenant: TenantNumber,
        key: R::Key<'_>,
    ) -> Result<Option<R>, RequestError> {
        self.get_in_shard(self.shards.of(tenant), tenant, key).await
    }

    /// Reads a record from the leader of this shard. Each shard has records of [`TenantNumber::CLUSTER`].
    pub async fn get_in_shard<R: Record>(
        &self,
        shard: &ShardHandle,
        tenant: TenantNumber,
        key: R::Key<'_>,
    ) -> Result<Option<R>, RequestError> {
        let key = record::key::<R>(tenant, key);
        let here = || async { Ok(shard.read().await?.get(&key)?) };
        let question = codec::encode(&(shard.id(), &key))?;
        let there = |found: Bytes| match codec::decode(&found)? {
            ReadReply::Value(value) => Ok(value),
            ReadReply::NotLeader => Err(shard.not_leader()),
        };
        let found = self.query_leader(shard, (Kind::Read, question), here, there).await?;
        Ok(found.map(|value| record::decode(&value)).transpose()?)
    }

    /// Sends a read-only request to the leader of a shard. If another node leads it, `there`
    /// decodes the reply.
    pub(crate) async fn query_leader<T, F: Future<Output = Result<T, RequestError>>>(
        &self,
        shard: &ShardHandle,
        (kind, question): (Kind, Vec<u8>),
        here: impl Fn() -> F,
        there: impl Fn(Bytes) -> Result<T, RequestError>,
    ) -> Result<T, RequestError> {
        let deadline = Instant::now() + TIMEOUT;
        let mut contacted = BTreeSet::new();
        loop {
            let answer = match self.find_leader_before(deadline, shard, &mut contacted).await? {
                Leader::Local => here().await,
                Leader::Remote { node, .. } => {
                    match self.call_peer(node, kind, question.clone(), deadline).await {
                        Ok(answer) => there(answer),
                        Err(CallError::Busy) => Err(busy()),
                        Err(CallError::Unreachable | CallError::Unknown) => Err(shard.not_leader()),
                    }
                }
            };
            match answer {
                Err(RequestError::NotLeader(_)) => sleep(PAUSE).await,
                answer => return answer,
            }
        }
    }

    pub(crate) fn find_leader_before<'a>(
        &'a self,
        deadline: Instant,
        shard: &'a ShardHandle,
        contacted: &'a mut BTreeSet<u64>,
    ) -> BoxFuture<'a, Result<Leader, RequestError>> {
        Box::pin(async move {
            // A node without peers reads from its own shard, which returns the exact error.
            if self.gateway.get().is_none() {
                return Ok(Leader::Local);
            }
            let leader = timeout_at(deadline, self.find_leader(shard.id(), contacted, None)).await;
            let leader =
                leader.map_err(|_| RequestError::unavailable("the shard has no leader"))?;
            if let Ok(Leader::Remote { node: peer, .. }) = leader
                && !contacted.insert(peer)
            {
                // This peer was contacted before: start another round.
                *contacted = BTreeSet::from([peer]);
            }
            leader
        })
    }

    async fn call_peer(
        &self,
        peer: u64,
        kind: Kind,
        question: Vec<u8>,
        deadline: Instant,
    ) -> Result<Bytes, CallError> {
        let gateway = self.gateway.get().ok_or(CallError::Unreachable)?;
        let within = deadline.saturating_duration_since(Instant::now());
        let answer = gateway.call(peer, kind, question.into(), Bytes::new(), within).await;
        answer.map(|answer| answer.bytes)
    }

    async fn write_remotely(
        &self,
        peer: u64,
        shard: &ShardHandle,
        proposal: &Proposal,
        deadline: Instant,
    ) -> Result<Outcome, RequestError> {
        let question = codec::encode(&(shard.id(), proposal, self.ticket(proposal)))?;
        match self.call_peer(peer, Kind::Write, question, deadline).await {
            Ok(written) => match codec::decode(&written)? {
                WriteReply::Done(outcome) => Ok(outcome),
                WriteReply::NotLeader => Err(shard.not_leader()),
                WriteReply::OutcomeUnknown(reason) => Err(shard.outcome_unknown(reason)),
            },
            Err(CallError::Unreachable) => Err(shard.not_leader()),
            Err(CallError::Busy) => Err(busy()),
            Err(CallError::Unknown) => Err(shard.outcome_unknown(CallError::Unknown.to_string())),
        }
    }
}

fn busy() -> RequestError {
    RequestError::Overloaded { retry_after: Duration::from_secs(1) }
}

/// Proposes a command for another node.
pub(super) async fn write(node: &Arc<LocalNode>, question: &[u8]) -> Option<Vec<u8>> {
    let (shard, proposal, ticket) = codec::decode(question).ok()?;
    let written = match node.write(node.shards.get(shard)?, proposal, ticket).await {
        Ok(outcome) => WriteReply::Done(outcome),
        Err(RequestError::Rejected(rejection, _)) => WriteReply::Done(Outcome::new(Err(rejection))),
        Err(RequestError::NotLeader(_)) => WriteReply::NotLeader,
        Err(error) => WriteReply::OutcomeUnknown(error.to_string()),
    };
    codec::encode(&written).ok()
}

/// Reads a record for another node.
pub(super) async fn read(node: &Arc<LocalNode>, question: &[u8]) -> Option<Vec<u8>> {
    let (shard, key): (ShardId, Vec<u8>) = codec::decode(question).ok()?;
    let found = match node.shards.get(shard)?.read().await {
        Ok(records) => ReadReply::Value(records.get(&key).ok()?),
        Err(_) => ReadReply::NotLeader,
    };
    codec::encode(&found).ok()
}
