//! Cluster management for the operator: nodes, shards, leaders and replicas.

mod monitoring;
mod placement;
mod repair;
mod status;

use std::fmt::Display;
use std::time::Duration;

use garde::Validate;
use janua_actors::cluster::backup::ClusterBackups;
use janua_base::ids::TenantNumber;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, delete, get, patch, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, Json};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done};
use janua_state::cluster::{
    CancelDrain, Drain, Maintenance, RecordMaintenance, ResumeDeliveries, SetPlacement,
};
use janua_storage::membership::status::Status;
use serde::Deserialize;
use utoipa::ToSchema;

use self::placement::ChangeClusterRequest;
use self::status::Cluster;
use crate::backups::signer;

/// `Retry-After` if the cluster has no leader that can decide.
const ONE_SECOND: Duration = Duration::from_secs(1);
/// `Retry-After` for a change that needs the operator's work on a node first.
const ONE_MINUTE: Duration = Duration::from_secs(60);

/// OpenAPI tag of all endpoints for operators.
const TAG: Tag =
    Tag { name: "admin", description: "For operators of the cluster", segments: &["admin"] };

/// The endpoints for the cluster.
pub fn capability() -> Capability {
    Capability::new(vec![
        get("/admin/cluster", Access::Operator, Limit::Api, show)
            .describes("Get the health of the cluster, its nodes, and the replicas of each shard"),
        get("/admin/cluster/metrics", Access::Operator, Limit::Api, monitoring::load)
            .describes("Get the requests and latencies of each node in the last hour"),
        get("/health/cluster", Access::Service, Limit::Free, monitoring::local_view)
            .describes("The nodes that this node reaches, and the shards without a quorum"),
        patch("/admin/cluster", Access::Operator, Limit::Api, change).describes(
            "Set replicas, leader zones, read replicas or the time before a repair; shards move in the background",
        ),
        delete("/admin/cluster/nodes/{id}", Access::Operator, Limit::Api, remove)
            .describes("Move all replicas away from a node and remove it from the cluster"),
        delete("/admin/cluster/nodes/{id}/removal", Access::Operator, Limit::Api, cancel_removal)
            .describes("Cancel the removal of a node; it receives replicas again"),
        post("/admin/cluster/rebalance", Access::Operator, Limit::Api, rebalance)
            .describes("Move the leadership of all shards to their preferred nodes now"),
        post("/admin/cluster/repair", Access::Operator, Limit::Api, repair::step)
            .describes("Compare the replicas of a disputed shard, or keep one of them"),
        post("/admin/cluster/time", Access::Operator, Limit::Api, set_time)
            .describes("Set the time of all shards; going back over an hour signs all users out"),
        post("/admin/cluster/resume", Access::Operator, Limit::Api, resume)
            .describes("Resume deliveries, backups and erasures after a restore"),
    ])
    .with_tag(TAG)
    .with_path_example("id", 3)
}

async fn show(call: Call, _: Empty) -> Result<Data<Cluster>, Error> {
    let status = call.app.status().await?;
    describe(&call, &status).await
}

async fn describe(call: &Call, status: &Status) -> Result<Data<Cluster>, Error> {
    let runtime = call.app.runtime()?;
    let advice = advice(call, status.nodes.len()).await;
    let mut cluster = Cluster::of(status, signer(call)?, runtime.deliveries_paused_since(), advice);
    cluster.backup_lag_seconds = ClusterBackups::of(runtime.node()).lag().map(|lag| lag.as_secs());
    Ok(Data(cluster))
}

async fn advice(call: &Call, nodes: usize) -> Vec<String> {
    let of_member = call.app.settings.member_advice.clone().filter(|_| nodes > 1);
    let of_url = call.app.url_advice().await;
    let of_settings = call.app.settings.advice.iter().cloned();
    of_settings.chain(of_url).chain(of_member).collect()
}

async fn change(
    call: Call,
    Json(body): Json<ChangeClusterRequest>,
) -> Result<Data<Cluster>, Error> {
    let change = SetPlacement::from(body);
    call.app.runtime()?.node().propose_to(TenantNumber::CLUSTER, &call.context(), &change).await?;
    let mut status = call.app.status().await?;
    // While the leader changes, this node's replica may not have the change yet.
    status.placement = change.merge(status.placement);
    describe(&call, &status).await
}

/// Options of the removal of a node.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default)]
pub struct RemovalQuery {
    /// Removes a working node although fewer than two working copies of the data remain.
    #[garde(skip)]
    force: bool,
}

async fn remove(call: Call, Query(query): Query<RemovalQuery>) -> Result<Done, Error> {
    let mut drain = Drain { node: call.parameter("id")?, working: Vec::new() };
    if !query.force {
        drain.working = call.app.membership()?.status().await.map_err(unavailable)?.working;
    }
    call.app.runtime()?.node().propose_to(TenantNumber::CLUSTER, &call.context(), &drain).await?;
    Ok(Done("The node is being drained"))
}

async fn cancel_removal(call: Call, _: Empty) -> Result<Done, Error> {
    let cancel = CancelDrain { node: call.parameter("id")? };
    call.app.runtime()?.node().propose_to(TenantNumber::CLUSTER, &call.context(), &cancel).await?;
    Ok(Done("The node stays in the cluster"))
}

async fn rebalance(call: Call, _: Empty) -> Result<Done, Error> {
    let record = RecordMaintenance(Maintenance::Rebalance);
    call.app.runtime()?.node().propose_to(TenantNumber::CLUSTER, &call.context(), &record).await?;
    call.app.membership()?.rebalance().await.map_err(unavailable)?;
    Ok(Done("The leadership of each shard moves to its preferred node"))
}

async fn set_time(call: Call, _: Empty) -> Result<Done, Error> {
    let set = call.app.membership()?.set_time().await;
    set.map_err(|problem| Error::unavailable(problem.to_string(), ONE_MINUTE))?;
    call.app
        .runtime()?
        .node()
        .propose_to(
            TenantNumber::CLUSTER,
            &call.context(),
            &RecordMaintenance(Maintenance::SetTime),
        )
        .await?;
    Ok(Done("The time of all shards has been set"))
}

async fn resume(call: Call, _: Empty) -> Result<Done, Error> {
    call.app
        .runtime()?
        .node()
        .propose_to(TenantNumber::CLUSTER, &call.context(), &ResumeDeliveries)
        .await?;
    Ok(Done("Backups, webhooks, mail and other deliveries have resumed"))
}

/// Error for cluster records that are unavailable or have no leader to write them.
fn unavailable(why: impl Display) -> Error {
    tracing::warn!(%why, "the cluster has no leader");
    Error::unavailable("The cluster has no leader now; try again shortly", ONE_SECOND)
}
