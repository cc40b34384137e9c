//! The comparison and the repair of a disputed shard.

use garde::Validate;
use janua_base::ids::ShardId;
use janua_http::call::Call;
use janua_http::error::{Detail, Error};
use janua_http::request::input::Json;
use janua_http::response::output::Data;
use janua_storage::membership::recovery::RecoveryError;
use janua_storage::membership::repair::{Difference, Dispute, RepairStep};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::ONE_SECOND;

/// Request for the differences in a shard, or for the next step of its repair.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct RepairShardRequest {
    /// Number of the shard.
    #[garde(skip)]
    #[schema(example = 1)]
    shard: u16,
    /// Name or number of the node whose replica replaces the others. Repeat the request until `sides` is empty.
    /// Without it, the request only compares records.
    #[garde(length(max = 255))]
    #[schema(max_length = 255, example = "node-1")]
    keep: Option<String>,
    /// `nextCursor` of the previous comparison.
    #[garde(skip)]
    #[schema(example = "00000001")]
    cursor: Option<String>,
}

/// State of a dispute before the step.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ShardDispute {
    /// Nodes that differ, or that have yet to delete a losing replica. Empty without a dispute.
    #[schema(example = json!(["node-1", "node-3"]))]
    sides: Vec<String>,
    /// The sides that run and are up to date. A comparison needs two.
    #[schema(example = json!(["node-1", "node-3"]))]
    compared: Vec<String>,
    /// Records that differ in this part of the shard.
    differences: Vec<DifferingRecords>,
    /// Cursor of the next part; `null` after the last one.
    #[schema(example = "00000001")]
    next_cursor: Option<String>,
}

/// Records of one tenant and kind that differ.
#[derive(Serialize, ToSchema)]
pub struct DifferingRecords {
    /// Slug of the tenant.
    #[schema(example = "acme")]
    tenant: String,
    /// Name of the record type.
    #[schema(example = "User")]
    kind: String,
    /// Number of records.
    #[schema(example = 1)]
    records: u64,
}

pub async fn step(
    call: Call,
    Json(body): Json<RepairShardRequest>,
) -> Result<Data<ShardDispute>, Error> {
    let step = RepairStep { shard: ShardId(body.shard), keep: body.keep, cursor: body.cursor };
    let Dispute { sides, compared, differences, next_cursor } =
        match call.app.membership()?.repair(step).await {
            Ok(dispute) => dispute,
            Err(RecoveryError::Rejected(problem)) => {
                return Err(Error::invalid(vec![Detail::new(
                    "shard",
                    format!("cannot be repaired: {problem}"),
                )]));
            }
            Err(error) => return Err(Error::unavailable(error.to_string(), ONE_SECOND)),
        };
    let differences = differences
        .into_iter()
        .map(|Difference { tenant, kind, records }| DifferingRecords { tenant, kind, records })
        .collect();
    Ok(Data(ShardDispute { sides, compared, differences, next_cursor }))
}
