//! A tenant in responses.

use std::collections::BTreeMap;
use std::sync::Arc;

use janua_actors::cluster::load::Load;
use janua_actors::settings::Settings;
use janua_base::ids::TenantNumber;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_identity::tenants::{ListedTenant, LostTenantInfo, TenantInfo};
use janua_state::identity::tenants::host_of;
use serde::Serialize;
use utoipa::ToSchema;

use crate::tenant_settings;

/// A tenant with its settings.
#[derive(Default, Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct Tenant {
    /// Unique id of the tenant.
    #[schema(example = "ten_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Display name of the tenant.
    #[schema(example = "Acme")]
    name: String,
    /// Short name of the tenant, which requests can use in place of the id.
    #[schema(example = "acme")]
    slug: String,
    /// Origin of the tenant's own domain. Without one it is `null`, and at `/tenant` the URL of the cluster.
    #[schema(example = "https://login.acme.com")]
    pub(super) public_url: Option<String>,
    /// Hosts of earlier values of `publicUrl`, which only redirect. Absent if there are none.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false, example = json!(["id.acme.com"]))]
    former_hosts: Vec<String>,
    /// Path that replaces `/tenants/ID` in the OpenID issuer; `null` for none.
    #[schema(example = "/realms/acme")]
    issuer_path: Option<String>,
    #[schema(schema_with = tenant_settings::complete)]
    settings: Settings,
    /// Only the operator can use a `suspended` tenant. A recovery has found no data of a `lost` one.
    status: TenantStatus,
    /// True for a restored copy that calls no receiver or directory until it is resumed. Otherwise absent.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = true, nullable = false)]
    paused: Option<bool>,
    /// Time at which a deleted tenant is erased. Until then it can be reactivated.
    purge_at: Option<Timestamp>,
    /// Time at which the tenant was created; for a lost one, the time of the recovery.
    created_at: Timestamp,
    /// Number of its users.
    #[schema(example = 1250)]
    users: u32,
    /// Size of its records and events in bytes.
    #[schema(example = 5_242_880)]
    storage_used: u64,
    /// The `storageUsed` from which changes are rejected; `null` for none.
    #[schema(example = 1_073_741_824)]
    storage_quota: Option<u64>,
    /// State of the quota: `normal` below it, `low` up to twice its size, and `full` beyond that.
    #[schema(example = "normal")]
    storage_state: &'static str,
    /// The shard that contains its data.
    #[schema(example = 1)]
    shard: u16,
    /// The shard to which it is being moved.
    #[schema(example = 3)]
    moving_to: Option<u16>,
    /// Bytes that the move has copied so far. Only the response for a single tenant has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 2_097_152, nullable = false)]
    pub(super) moved_bytes: Option<u64>,
    /// Requests per second in the last minute, on all nodes. Absent in the response to an update, and at `/tenant`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 12.5, nullable = false)]
    requests_per_second: Option<f64>,
    /// Writes per second in the last minute. Present together with `requestsPerSecond`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(example = 0.8, nullable = false)]
    writes_per_second: Option<f64>,
    /// Version of name and settings, as in the header `ETag`. With it as `If-Match`, an update overwrites no other one.
    #[schema(example = "\"2.7\"")]
    pub(super) etag: String,
    /// The sources of the documents that manage settings.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[schema(example = json!({ "settings.login.mfa": "git" }))]
    managed_by: BTreeMap<String, String>,
}

/// Status of a tenant.
#[derive(Default, Serialize, ToSchema)]
#[serde(rename_all = "lowercase")]
pub enum TenantStatus {
    /// The tenant serves requests.
    #[default]
    Active,
    /// Its requests receive 403, except those of the operator.
    Suspended,
    /// Only its id, slug and name remain.
    Lost,
}

impl Tenant {
    pub(super) fn with_load(listed: ListedTenant, loads: &BTreeMap<TenantNumber, Load>) -> Self {
        let number = match &listed {
            ListedTenant::Active(info) => info.tenant.number,
            ListedTenant::Lost(lost) => lost.entry.number,
        };
        let (requests, writes) = loads.get(&number).copied().unwrap_or_default().rates();
        Self {
            requests_per_second: Some(requests),
            writes_per_second: Some(writes),
            ..listed.into()
        }
    }
}

impl From<ListedTenant> for Tenant {
    fn from(listed: ListedTenant) -> Self {
        let LostTenantInfo { entry, since, shard, settings } = match listed {
            ListedTenant::Active(info) => return (*info).into(),
            ListedTenant::Lost(lost) => lost,
        };
        Self {
            etag: format!("\"{}.lost\"", entry.number),
            id: entry.id.to_string(),
            name: entry.name,
            slug: entry.slug,
            settings: *settings,
            status: TenantStatus::Lost,
            created_at: since,
            storage_state: SpaceState::Normal.name(),
            shard: shard.0,
            ..Self::default()
        }
    }
}

impl From<TenantInfo> for Tenant {
    fn from(info: TenantInfo) -> Self {
        Self {
            etag: info.etag(),
            id: info.tenant.id.to_string(),
            name: info.tenant.name,
            slug: info.tenant.slug,
            public_url: info.address.url,
            former_hosts: info.held_urls.iter().map(|url| host_of(url).to_owned()).collect(),
            issuer_path: info.address.issuer_path,
            settings: Arc::unwrap_or_clone(info.settings),
            status: info.suspension.map_or(TenantStatus::Active, |_| TenantStatus::Suspended),
            paused: info.is_paused.then_some(true),
            purge_at: info.suspension.and_then(|suspension| suspension.purge_at),
            moving_to: info.moving_to.map(|shard| shard.0),
            moved_bytes: None,
            requests_per_second: None,
            writes_per_second: None,
            created_at: info.tenant.created,
            users: info.users,
            storage_used: info.storage.used,
            storage_quota: info.storage.quota,
            storage_state: info.storage.state().name(),
            shard: info.shard.0,
            managed_by: info.managed_by,
        }
    }
}
