//! The settings for the placement of shards, as the operator sends them.

use std::collections::BTreeSet;

use garde::Validate;
use janua_http::request::json;
use janua_state::cluster::{REPLICAS, ReadReplicas, SetPlacement};
use serde::Deserialize;
use serde_json::Value;
use utoipa::ToSchema;
use utoipa::openapi::schema::{Object, ObjectBuilder, OneOfBuilder, Schema, SchemaType, Type};

/// The value of `readReplicas` for a learner on every node.
const ALL: &str = "all";

/// The value of `readReplicas` that gives only a large tenant such learners.
const AUTO: &str = "auto";

/// Changes to the cluster. A field that is absent keeps its value.
#[derive(Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct ChangeClusterRequest {
    #[garde(inner(custom(check_replicas)))]
    #[schema(schema_with = replicas_schema)]
    replicas: Option<u8>,
    /// Zones whose nodes lead the shards, in no particular order; empty for all zones. A zone that
    /// you add must already have a node.
    #[garde(skip)]
    #[schema(example = json!([]))]
    leader_zones: Option<Vec<String>>,
    #[garde(inner(custom(check_read_replicas)))]
    #[schema(schema_with = read_replicas_schema)]
    read_replicas: Option<Value>,
    /// Seconds after which other nodes receive the replicas of an unreachable node; `null` for never.
    #[serde(default, deserialize_with = "json::nullable")]
    #[garde(inner(inner(range(min = 1))))]
    #[schema(example = 600, value_type = Option<u32>, minimum = 1, maximum = 4294967295_u32)]
    repair_after: Option<Option<u32>>,
}

impl From<ChangeClusterRequest> for SetPlacement {
    fn from(request: ChangeClusterRequest) -> Self {
        let ChangeClusterRequest { replicas, mut leader_zones, read_replicas, repair_after } =
            request;
        if let Some(zones) = &mut leader_zones {
            let mut seen = BTreeSet::new();
            zones.retain(|zone| seen.insert(zone.clone()));
        }
        let read_replicas = read_replicas.as_ref().and_then(parse_read_replicas);
        Self { replicas, leader_zones, read_replicas, repair_after, is_initial: false }
    }
}

fn check_replicas(wanted: &u8, _: &()) -> garde::Result {
    if REPLICAS.contains(wanted) { Ok(()) } else { Err(garde::Error::new("must be 1, 3 or 5")) }
}

fn check_read_replicas(wanted: &Value, _: &()) -> garde::Result {
    let invalid =
        || garde::Error::new("must be a whole number from 0 to 65535, \"all\" or \"auto\"");
    parse_read_replicas(wanted).map(drop).ok_or_else(invalid)
}

fn parse_read_replicas(value: &Value) -> Option<ReadReplicas> {
    if value == ALL {
        return Some(ReadReplicas::All);
    }
    if value == AUTO {
        return Some(ReadReplicas::Auto);
    }
    // JSON does not distinguish 2 from 2.0.
    value.as_f64()?.to_string().parse().ok().map(ReadReplicas::Count)
}

pub fn read_replicas_json(read_replicas: ReadReplicas) -> Value {
    match read_replicas {
        ReadReplicas::Count(count) => count.into(),
        ReadReplicas::All => ALL.into(),
        ReadReplicas::Auto => AUTO.into(),
    }
}

fn replicas_schema() -> Object {
    ObjectBuilder::new()
        .schema_type(SchemaType::from_iter([Type::Integer, Type::Null]))
        .enum_values(Some(REPLICAS))
        .description(Some("Target number of replicas for each shard"))
        .examples([3])
        .build()
}

pub fn read_replicas_schema() -> Schema {
    let count =
        ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(0)).maximum(Some(u16::MAX));
    let all = ObjectBuilder::new().schema_type(Type::String).enum_values(Some([ALL, AUTO]));
    let either = OneOfBuilder::new().item(count.examples([0])).item(all).examples([0]);
    let description = "Further replicas of each shard, which answer reads and do not vote. With `auto`, the default, a tenant \
        with more than half of all users has one on each node with room.";
    Schema::OneOf(either.description(Some(description)).build())
}
