//! The operator's control of a tenant: suspension, sign-out, deletion and moves.

use garde::Validate;
use janua_base::ids::ShardId;
use janua_http::call::Call;
use janua_http::endpoint::{Access, Endpoint, Limit, delete, post};
use janua_http::error::{Code, Error};
use janua_http::request::input::{Json, OptionalJson};
use janua_http::request::query::Query;
use janua_http::response::output::{Data, Done, Started};
use janua_identity::tenants::{TenantConfiguration, Tenants};
use janua_state::identity::tenants::{Reactivate, Resume, Suspend};
use serde::Deserialize;
use utoipa::ToSchema;

use super::{Tenant, addressed, described, lost};

pub(super) fn endpoints() -> Vec<Endpoint> {
    vec![
        delete("/admin/tenants/{tenantId}", Access::Operator, Limit::Api, remove)
            .describes("Delete a tenant; it is suspended, and erased after a waiting time"),
        post("/admin/tenants/{tenantId}/suspend", Access::Operator, Limit::Api, suspend)
            .describes("Suspend a tenant; it rejects requests and sends nothing"),
        post("/admin/tenants/{tenantId}/reactivate", Access::Operator, Limit::Api, reactivate)
            .describes("End the suspension of a tenant, and cancel its deletion"),
        post("/admin/tenants/{tenantId}/resume", Access::Operator, Limit::Api, resume).describes(
            "Resume the webhooks, hooks, mail and directories of a restored copy of a tenant",
        ),
        post("/admin/tenants/{tenantId}/sign-out", Access::Operator, Limit::Api, sign_out)
            .describes("End all sessions, OAuth tokens, single-use tokens and signing keys"),
        post("/admin/tenants/{tenantId}/move", Access::Operator, Limit::Api, start_move)
            .describes("Move a tenant to another shard while it serves")
            .errors(&[Code::MoveInProgress, Code::ShardDisputed]),
    ]
}

async fn remove(call: Call, Query(query): Query<DeletionQuery>) -> Result<Done, Error> {
    let tenants = Tenants::of(call.app.runtime()?);
    let context = call.context();
    if let Some(lost) = lost(&call).await? {
        tenants.delete_lost(&context, lost).await?;
    } else if query.purge {
        tenants.purge(&context, &addressed(&call).await?).await?;
    } else {
        tenants.delete(&context, &addressed(&call).await?).await?;
    }
    Ok(Done("Tenant deleted successfully"))
}

async fn suspend(call: Call, _: OptionalJson<TenantStatusRequest>) -> Result<Data<Tenant>, Error> {
    let tenant = addressed(&call).await?;
    tenant.propose(&call.context(), Suspend { purge_after: None }).await?;
    described(&tenant).await.map(Data)
}

async fn reactivate(
    call: Call,
    _: OptionalJson<TenantStatusRequest>,
) -> Result<Data<Tenant>, Error> {
    let tenant = addressed(&call).await?;
    tenant.propose(&call.context(), Reactivate).await?;
    described(&tenant).await.map(Data)
}

async fn resume(call: Call, _: OptionalJson<TenantStatusRequest>) -> Result<Data<Tenant>, Error> {
    let tenant = addressed(&call).await?;
    tenant.propose(&call.context(), Resume).await?;
    described(&tenant).await.map(Data)
}

async fn sign_out(call: Call, _: OptionalJson<TenantStatusRequest>) -> Result<Data<Tenant>, Error> {
    let tenant = addressed(&call).await?;
    TenantConfiguration::of(&tenant).sign_out(&call.context()).await?;
    described(&tenant).await.map(Data)
}

async fn start_move(
    call: Call,
    Json(body): Json<MoveTenantRequest>,
) -> Result<Started<Tenant>, Error> {
    let tenant = addressed(&call).await?;
    let from = tenant.shard().id();
    let to = ShardId(body.shard);
    if from != to && tenant.node().shards.disputed().iter().any(|id| [from, to].contains(id)) {
        return Err(Code::ShardDisputed.into());
    }
    Tenants::of(call.app.runtime()?).start_move(&call.context(), &tenant, to).await?;
    described(&tenant).await.map(Started)
}

/// Options of the deletion of a tenant.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DeletionQuery {
    /// Erases the tenant at once, instead of after `tenancy.keep_deleted`.
    #[garde(skip)]
    purge: bool,
}

/// Request to suspend, reactivate, resume or sign out a tenant. It has no fields.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({})))]
pub struct TenantStatusRequest {}

/// Request to move a tenant.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({ "shard": 1 })))]
pub struct MoveTenantRequest {
    /// The target. The tenant's present shard cancels a move.
    #[garde(skip)]
    #[schema(example = 1, maximum = 65535)]
    shard: u16,
}
