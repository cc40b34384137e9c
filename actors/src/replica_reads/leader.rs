//! The leader's part of reads at replicas: one lease check for a whole batch, and one rate-limit
//! count for each of its requests. The leader reads no record for them.

use std::collections::BTreeSet;

use janua_base::codec;
use janua_base::ids::{ApiKeyId, ShardId, TenantNumber};
use janua_base::timestamp::Timestamp;
use janua_state::identity::users::Activity;
use serde::{Deserialize, Serialize};

use crate::runtime::Runtime;

/// Message of a replica. The shard and the replica's visible position precede it.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Request {
    /// One item for each request: its encoded count, or `None` if it was counted before.
    pub counts: Vec<Option<Vec<u8>>>,
    /// The tenants of these requests. The leader renews the signing keys only of tenants that are in use.
    pub tenants: BTreeSet<TenantNumber>,
    /// Activity of sessions that the replica has accepted.
    pub activity: Vec<(TenantNumber, Activity)>,
    /// Last uses of API keys.
    pub key_uses: Vec<(TenantNumber, Vec<(ApiKeyId, Timestamp)>)>,
}

impl Request {
    pub fn is_empty(&self) -> bool {
        self.counts.is_empty() && self.activity.is_empty() && self.key_uses.is_empty()
    }
}

/// A request, after its shard and the position that is visible at the replica.
type ShardRequest = (ShardId, u64, Request);

/// Reply of the leader.
#[derive(Serialize, Deserialize)]
pub(super) struct Reply {
    /// The commit position.
    pub position: u64,
    /// The leader's time, after all requests of the message have arrived.
    pub time: Timestamp,
    /// The encoded verdict of each count.
    pub verdicts: Vec<Option<Vec<u8>>>,
}

impl Runtime {
    /// Answers the message of a replica. `judge` passes a count to the rate limits and returns their
    /// verdict.
    ///
    /// Invariant: the rate limits are charged only after the read index has succeeded. After a failure the
    /// replica forwards its requests, which would otherwise count twice.
    pub async fn answer_read_index(
        &self,
        message: &[u8],
        judge: impl Fn(&[u8]) -> Option<Vec<u8>>,
    ) -> Option<Vec<u8>> {
        let (shard, visible, request): ShardRequest = codec::decode(message).ok()?;
        let node = self.node();
        for number in request.tenants {
            drop(self.tenant(number).await);
        }
        for (number, activity) in request.activity {
            if let Ok(Some(tenant)) = self.tenant(number).await {
                tenant.record_activity(activity);
            }
        }
        let position = node.shards.get(shard)?.read_index(visible).await.ok()?;
        for (tenant, uses) in request.key_uses {
            uses.into_iter().for_each(|(key, at)| node.key_uses.note(tenant, key, at));
        }
        let verdicts = request.counts.iter().map(|count| judge(count.as_deref()?)).collect();
        codec::encode(&Reply { position, time: node.clock.now(), verdicts }).ok()
    }
}

#[cfg(test)]
mod tests {
    use janua_base::golden::{self, Format};

    use super::*;

    #[test]
    fn messages_are_read_and_written_alike() {
        let formats = [
            ("request", Format::of_value::<ShardRequest>()),
            ("reply", Format::of_value::<Reply>()),
        ];
        golden::check("golden/replica_reads.txt", &formats);
    }
}
