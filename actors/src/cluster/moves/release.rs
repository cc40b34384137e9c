//! The end of a handover, the evidence that releases a former copy, and the warnings while it is missing.

use std::collections::BTreeSet;
use std::time::Duration;

use bytes::Bytes;
use futures::future::join_all;
use janua_base::codec;
use janua_base::ids::{ShardId, TenantNumber};
use janua_state::cluster::Node;
use janua_state::cluster::copies::{Evidence, TenantCopy, Wait};
use janua_state::cluster::moves::Activate;
use janua_state::cluster::tenant_registry::{Locate, Location};
use janua_state::frame::residence::{Residence, ResidenceState};
use janua_state::frame::view::View;
use tokio::time::Instant;

use super::Task;
use crate::cluster::backup::ClusterBackups;
use crate::cluster::recovery::Recovery;
use crate::error::RequestError;
use crate::gateway::Kind;
use crate::request::context::Context;
use crate::runtime::LocalNode;

/// Time limit for the answer of a voter.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The copy in a node's replica, and the voters of the shard if the node leads it.
pub(crate) type CopyReport = Option<(TenantCopy, Option<BTreeSet<u64>>)>;

impl Task {
    /// Activates the copy in the target and records its location. If the target has given up the copy, the source
    /// serves again.
    pub(super) async fn complete_handover(&self, residence: Residence) -> Result<(), Wait> {
        let Some(activate) = Activate::after(residence) else { return Ok(()) };
        let Activate { tenant, generation, shard, .. } = activate;
        let first = self.node.shards.of(TenantNumber::CLUSTER);
        let registry = first.follow().map_err(waits_for(first.id()))?;
        let known = View::new(&registry, TenantNumber::CLUSTER).get::<Location>(tenant);
        if matches!(known, Ok(Some(known)) if known.generation >= generation) {
            return Ok(());
        }
        let is_active = self.node.propose_to(shard, &Context::system(), &activate).await;
        let location = if is_active.map_err(waits_for(shard))? {
            tracing::info!(%tenant, %shard, "a tenant serves in its new shard");
            Location { tenant, generation, shard }
        } else if Recovery::of(&self.node).is_running().await.map_err(waits_for(first.id()))? {
            // The target may have served before its loss, so the sessions of this copy have to end.
            return Err(Wait::Recovery);
        } else {
            tracing::warn!(%tenant, %shard, "the target has lost the copy of a tenant, which stays in its shard");
            let generation = generation + 1;
            let shard = self.shard.id();
            self.advance(residence, generation, ResidenceState::Active)
                .await
                .map_err(waits_for(shard))?;
            Location { tenant, generation, shard }
        };
        self.node
            .propose_to(first.id(), &Context::system(), &Locate(location))
            .await
            .map_err(waits_for(first.id()))
    }

    /// Reads the copies in the tenant's present shard, and then the running backups.
    pub(super) async fn collect_evidence(&self) -> Result<Evidence, Wait> {
        let node = &self.node;
        let shard = self.node.shards.of(self.tenant);
        let question =
            codec::encode(&(shard.id(), self.tenant)).map_err(|_| Wait::Shard(shard.id()))?;
        let of_leader = |report: CopyReport| match report {
            Some((copy, Some(voters))) => Ok((copy, voters)),
            _ => Err(shard.not_leader()),
        };
        let here = || async {
            shard.read().await?;
            of_leader(report_copy(node, &question).await)
        };
        let there = |reply: Bytes| of_leader(codec::decode(&reply)?);
        let answer = node.query_leader(shard, (Kind::Copy, question.clone()), here, there).await;
        let (present, voters) = answer.map_err(waits_for(shard.id()))?;
        let calls: Vec<_> = voters.iter().map(|voter| self.copy_at(*voter, &question)).collect();
        let copies = join_all(calls).await;
        let history = ClusterBackups::of(node).history().await.map_err(waits_for(ShardId(0)))?;
        let is_recovering = Recovery::of(node).is_running().await.map_err(waits_for(ShardId(0)))?;
        let voters = voters.into_iter().zip(copies).collect();
        Ok(Evidence { present, voters, backups: history.running(), is_recovering })
    }

    async fn copy_at(&self, voter: u64, question: &[u8]) -> Option<TenantCopy> {
        let report: CopyReport = if voter == self.node.shards.shards().node_id() {
            report_copy(&self.node, question).await
        } else {
            let deadline = Instant::now() + self.node.extend_limit(TIMEOUT);
            let reply = self.node.call_peer(voter, Kind::Copy, question.to_vec(), deadline).await;
            codec::decode(&reply.ok()?).ok()?
        };
        report.map(|(copy, _)| copy)
    }

    /// Returns the wait for a dispute in this shard or the other one. A move must neither spread a bad copy, nor
    /// erase the last good one.
    pub(super) fn dispute(&self, other: ShardId) -> Option<Wait> {
        let mut disputed = self.node.shards.disputed().into_iter();
        disputed.find(|id| [self.shard.id(), other].contains(id)).map(Wait::Dispute)
    }

    /// Describes the cause of a wait, and its remedy.
    pub(super) fn describe(&self, residence: Residence, wait: &Wait) -> Option<String> {
        let shard = self.shard.id();
        let slug = View::new(&self.shard.follow().ok()?, self.tenant).tenant().ok()??.slug;
        let registry = self.node.shards.of(TenantNumber::CLUSTER).follow().ok()?;
        let name = |id: &u64| {
            let node = View::new(&registry, TenantNumber::CLUSTER).get::<Node>(*id).ok().flatten();
            node.map_or_else(|| id.to_string(), |node| node.name)
        };
        let cause = match wait {
            Wait::Voters(present, nodes) => format!(
                "until {} has the tenant in shard {present}: start that node, or run `janua cluster remove {}`",
                Vec::from_iter(nodes.iter().map(name)).join(" and "),
                name(nodes.first()?)
            ),
            Wait::Backup(id) => format!(
                "for the end of backup {id:016x}: let it finish, or stop its reader; it fails after five minutes without progress"
            ),
            Wait::Recovery => {
                "for the end of a recovery: repeat `janua cluster recover` if it was interrupted"
                    .into()
            }
            Wait::Shard(other) => {
                format!("for shard {other}: start its nodes, or run `janua cluster recover`")
            }
            Wait::Dispute(other) => format!(
                "for the end of the dispute in shard {other}: run `janua cluster repair {other}`"
            ),
            Wait::Target(to) => format!(
                "for the former copy in shard {to}: follow the warning about that copy, or cancel the move with \
                 `janua tenant move {slug} --shard {shard}`"
            ),
        };
        Some(if residence.serves() {
            format!("the move of tenant {slug} waits {cause}")
        } else {
            format!(
                "the erasure of the former copy of tenant {slug} in shard {shard} waits {cause}"
            )
        })
    }
}

/// Converts the failure of a request to a shard.
pub(super) fn waits_for(shard: ShardId) -> impl Fn(RequestError) -> Wait {
    move |error| {
        tracing::debug!(%shard, %error, "a move waits for a shard");
        Wait::Shard(shard)
    }
}

/// Reads the copy of a tenant that this node's replica has applied.
pub(crate) async fn report_copy(node: &LocalNode, question: &[u8]) -> CopyReport {
    let (id, tenant): (ShardId, TenantNumber) = codec::decode(question).ok()?;
    let shard = node.shards.get(id)?;
    let leads = shard.is_leader() && shard.read().await.is_ok();
    let members = node.shards.shards().shard(id).members().filter(|_| leads);
    let copy = TenantCopy::load(&shard.follow().ok()?, id, tenant).ok()?;
    Some((copy, members.map(|members| &members.voters | &members.established_voters)))
}
