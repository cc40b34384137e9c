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
use janua_engine::View;
use janua_state::frame::command::{Outcome, Proposal, Rejection};
use janua_state::frame::record::{self, Record};
use serde::{Deserialize, Serialize};
use tokio::time::{Instant, sleep, timeout_at};

use super::CallError;
use super::frame::Kind;
use crate::admission::Ticket;
use crate::error::RequestError;
use crate::routing::Leader;
use crate::runtime::LocalNode;
use crate::shard::{ShardHandle, answers_for};

/// Timeout for a leader's reply. Requests have their own deadlines, which may end the search
/// earlier.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(15);

/// Delay between attempts.
pub(crate) const PAUSE: Duration = Duration::from_millis(10);

/// A proposal for the leader of a shard.
type WriteRequest = (ShardId, Proposal, Ticket);

#[derive(Serialize, Deserialize)]
enum WriteReply {
    Done(Outcome),
    NotLeader,
    OutcomeUnknown(String),
}

/// The shard and the key of a record.
type ReadRequest = (ShardId, Vec<u8>);

#[derive(Serialize, Deserialize)]
enum ReadReply {
    Value(Option<Vec<u8>>),
    NotLeader,
    /// Another shard has the tenant, or will have it.
    Moving,
}

impl LocalNode {
    /// Repeats work in the shard of a tenant while it fails because the tenant moves.
    async fn follow_move<'a, T, F: Future<Output = Result<T, RequestError>>>(
        &'a self,
        tenant: TenantNumber,
        work: impl Fn(&'a ShardHandle) -> F,
    ) -> Result<T, RequestError> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            match work(self.shards.of(tenant)).await {
                Err(RequestError::Rejected(Rejection::TenantMoving, _))
                    if Instant::now() < deadline => {}
                result => return result,
            }
            sleep(PAUSE).await;
        }
    }

    /// Reads a record of a tenant from the leader of its shard, on any node.
    pub async fn get_anywhere<R: Record>(
        &self,
        tenant: TenantNumber,
        key: R::Key<'_>,
    ) -> Result<Option<R>, RequestError> {
        let key = record::key::<R>(tenant, key);
        let found = self.follow_move(tenant, |shard| self.read_at_leader(shard, &key)).await?;
        Ok(found.map(|value| record::decode(&value)).transpose()?)
    }

    /// Reads one of a shard's own records from its leader.
    pub async fn get_in_shard<R: Record>(
        &self,
        shard: &ShardHandle,
        key: R::Key<'_>,
    ) -> Result<Option<R>, RequestError> {
        let key = record::key::<R>(TenantNumber::CLUSTER, key);
        let found = self.read_at_leader(shard, &key).await?;
        Ok(found.map(|value| record::decode(&value)).transpose()?)
    }

    async fn read_at_leader(
        &self,
        shard: &ShardHandle,
        key: &[u8],
    ) -> Result<Option<Vec<u8>>, RequestError> {
        let result = |reply| match reply {
            ReadReply::Value(value) => Ok(value),
            ReadReply::NotLeader => Err(shard.not_leader()),
            ReadReply::Moving => Err(Rejection::TenantMoving.into()),
        };
        let here = || async { result(read_key(&shard.read().await?, key)?) };
        let question = codec::encode(&(shard.id(), key.to_vec()))?;
        let there = |reply: Bytes| result(codec::decode(&reply)?);
        self.query_leader(shard, (Kind::Read, question), here, there).await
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
                if shard.leadership().borrow().stopped {
                    return Err(RequestError::unavailable("the shard has stopped"));
                }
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

    pub(crate) async fn call_peer(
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

    /// Sends a proposal to another node, once.
    pub(crate) async fn write_remotely(
        &self,
        peer: u64,
        shard: &ShardHandle,
        proposal: &Proposal,
        ticket: Ticket,
        deadline: Instant,
    ) -> Result<Outcome, RequestError> {
        // The peer would report an unknown outcome, which is retried until the deadline.
        let versions = self.shards.shards().data_versions();
        versions.check_version(proposal.command.since).map_err(RequestError::TooNew)?;
        let question = codec::encode(&(shard.id(), proposal, ticket))?;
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

fn read_key(records: &View, key: &[u8]) -> Result<ReadReply, RequestError> {
    let tenant = record::type_of(key).map_or(TenantNumber::CLUSTER, |(tenant, _)| tenant);
    match answers_for(records, tenant) {
        Ok(true) => Ok(ReadReply::Value(records.get(key)?)),
        Ok(false) => Ok(ReadReply::Moving),
        Err(RequestError::TenantLost) => Ok(ReadReply::Value(None)),
        Err(error) => Err(error),
    }
}

fn busy() -> RequestError {
    RequestError::Overloaded { retry_after: Duration::from_secs(1) }
}

/// Proposes a command for another node.
pub(super) async fn write(node: &Arc<LocalNode>, question: &[u8]) -> Option<Vec<u8>> {
    let (shard, proposal, ticket): WriteRequest = codec::decode(question).ok()?;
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
    let (shard, key): ReadRequest = codec::decode(question).ok()?;
    let found = match node.shards.get(shard)?.read().await {
        Ok(records) => read_key(&records, &key).ok()?,
        Err(_) => ReadReply::NotLeader,
    };
    codec::encode(&found).ok()
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("write", Format::of_value::<WriteRequest>()),
            ("write_reply", Format::of_value::<WriteReply>()),
            ("read", Format::of_value::<ReadRequest>()),
            ("read_reply", Format::of_value::<ReadReply>()),
        ];
        golden::check("golden/remote.txt", &formats);
    }
}
