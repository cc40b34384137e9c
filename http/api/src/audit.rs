//! The audit log: queries, verification, proofs and exports.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures::stream;
use garde::Validate;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use janua_actors::tenant::TenantRef;
use janua_base::ids::{EventId, OrganizationId};
use janua_http::call::Call;
use janua_http::capability::Capability;
use janua_http::endpoint::{Access, Endpoint, Limit, get, post};
use janua_http::error::{Code, Error};
use janua_http::fields::{FieldValue, Time};
use janua_http::input::{Empty, OptionalJson, plain_text};
use janua_http::openapi::Tag;
use janua_http::output::{self, Data, Raw, Response};
use janua_http::pagination::{ListId, PageInfo};
use janua_http::query::Query;
use janua_http::stream::{Body, Broken};
use janua_http::validation;
use janua_identity::audit::Audit;
use janua_state::frame::event::Event;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::permission::Permission;
use janua_state::identity::audit::{self, EventFilter, SignedHead};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::events::{parse_types, type_names};
use super::tenants::key_set;

const PERMISSION: Permission = Permission::new("audit:read");
/// For the whole tenant, or for the selected organization.
const READ: Access = Access::TenantOrOrganization(&PERMISSION);
/// For the whole tenant: the chain contains the events of all organizations.
const READ_ALL: Access = Access::Permission(&PERMISSION);

const NDJSON: &str = "application/x-ndjson";

/// OpenAPI tag of these endpoints.
const TAG: Tag = Tag { name: "audit", description: "Audit log", segments: &["audit"] };

/// The endpoints for the audit log.
pub fn capability() -> Capability {
    Capability::new(endpoints()).with_tag(TAG)
}

fn endpoints() -> Vec<Endpoint> {
    vec![
        post("/audit/events", READ, Limit::Api, find)
            .describes("Find events in the audit log, newest first")
            .idempotent(),
        get("/audit/verify", READ_ALL, Limit::Api, verify)
            .describes("Verify the hash chain of the audit log"),
        get("/audit/head", READ, Limit::Api, head).describes("Get the signed end of the audit log"),
        get("/audit/export", READ_ALL, Limit::Api, export)
            .describes(
                "Export the audit log, one JSON object per line; `janua audit verify` verifies it",
            )
            .sends(StatusCode::OK, NDJSON, plain_text),
        get("/audit/proof", READ, Limit::Api, prove_event)
            .describes("Prove that an event is in the audit log (RFC 9162)")
            .errors(&[Code::ResourceNotFound]),
        get("/audit/consistency", READ, Limit::Api, prove_consistency)
            .describes("Prove that the audit log was only appended to (RFC 9162)"),
        get("/.well-known/audit-keys.json", Access::Public, Limit::Api, keys)
            .describes("Get the public key of the tenant's audit log (RFC 8037)")
            .sends(StatusCode::OK, "application/json", key_set),
    ]
}

async fn find(
    call: Call,
    OptionalJson(query): OptionalJson<AuditQuery>,
) -> Result<Data<AuditEvents>, Error> {
    find_in(&call, call.tenant()?, query).await.map(Data)
}

/// Finds events in the log of a tenant.
pub async fn find_in(
    call: &Call,
    tenant: &TenantRef,
    query: AuditQuery,
) -> Result<AuditEvents, Error> {
    let AuditQuery { start_date, end_date, event_type, user_id, actor, organization_id, .. } =
        &query;
    let conditions = (start_date, end_date, event_type, user_id, actor, organization_id);
    let list = ListId::new(call, "events", &conditions);
    let request = PageRequest {
        cursor: query.cursor.as_deref().map(|text| list.parse_cursor(text)).transpose()?,
        offset: query.offset.unwrap_or_default() as usize,
        limit: query.limit.unwrap_or(50) as usize,
    };
    let found = match query.filter(call.authorization.organization)? {
        Some(filter) => Audit::of(tenant).find_events(filter, request).await?,
        None => Page { items: Vec::new(), total: 0, next: None },
    };
    let reader = call.authorization.organization;
    let names = Audit::of(tenant).names_in(&found.items, reader).await?;
    let (events, page) = list.split(found);
    Ok(AuditEvents { events, names, page })
}

async fn verify(call: Call, _: Empty) -> Result<Data<AuditVerification>, Error> {
    let (verification, head) = Audit::of(call.tenant()?).verify().await?;
    Ok(Data(AuditVerification {
        valid: verification.first_invalid.is_none(),
        checked: verification.checked,
        first_invalid: verification.first_invalid,
        head: head.into(),
    }))
}

async fn head(call: Call, _: Empty) -> Result<Data<AuditHead>, Error> {
    Ok(Data(Audit::of(call.tenant()?).head().await?.into()))
}

async fn export(call: Call, _: Empty) -> Result<Raw, Error> {
    let export = Audit::of(call.tenant()?).export().await?;
    let chunks = stream::try_unfold(export, |mut export| async move {
        let chunk = export.next().await.map_err(|error| Broken::from(error.to_string()))?;
        Ok::<_, Broken>(chunk.map(|chunk| (Bytes::from(chunk), export)))
    });
    let mut response = Response::new(Body::stream(chunks));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static(NDJSON));
    Ok(Raw(response))
}

async fn prove_event(
    call: Call,
    Query(query): Query<ProofQuery>,
) -> Result<Data<EventProof>, Error> {
    let id: EventId = query.event.parse().map_err(|_| Error::not_found())?;
    let proof = Audit::of(call.tenant()?).prove_event(id).await?;
    if !proof.event.is_visible_to(call.authorization.organization) {
        return Err(Error::not_found());
    }
    Ok(Data(EventProof {
        event_id: id.to_string(),
        hash_chain: audit::hash_text(&proof.event.hash),
        leaf_index: proof.event.sequence - 1,
        tree_size: proof.proof.size,
        hashes: proof.proof.hashes.iter().map(text).collect(),
        head: proof.head.into(),
    }))
}

async fn prove_consistency(
    call: Call,
    Query(query): Query<ConsistencyQuery>,
) -> Result<Data<ConsistencyProof>, Error> {
    let (from_root, proof) =
        Audit::of(call.tenant()?).prove_consistency(query.from, query.to).await?;
    Ok(Data(ConsistencyProof {
        from: query.from,
        to: proof.size,
        from_root_hash: text(&from_root),
        to_root_hash: text(&proof.root),
        hashes: proof.hashes.iter().map(text).collect(),
    }))
}

async fn keys(call: Call, _: Empty) -> Result<Raw, Error> {
    let key = Audit::of(call.tenant()?).public_key().await?;
    let key = json!({ "kty": "OKP", "crv": "Ed25519", "alg": "EdDSA", "use": "sig", "kid": "audit", "x": key });
    output::json(&json!({ "keys": [key] })).map(Raw)
}

fn text(hash: &[u8; 32]) -> String {
    URL_SAFE_NO_PAD.encode(hash)
}

/// Conditions that events must meet, all together.
#[derive(Default, Deserialize, Validate, ToSchema)]
#[serde(rename_all = "camelCase", default)]
#[schema(examples(json!({ "eventType": "user.created", "startDate": "2025-01-01T00:00:00Z" })))]
pub struct AuditQuery {
    /// Earliest time, inclusive.
    #[garde(dive)]
    start_date: Option<Time>,
    /// Latest time, inclusive.
    #[garde(dive)]
    end_date: Option<Time>,
    /// Type of the events, by its name in the audit log or in webhooks. Several types are separated by commas.
    #[garde(skip)]
    #[schema(schema_with = type_names)]
    event_type: Option<String>,
    /// The user whom the events are about.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub user_id: Option<String>,
    /// The party that has caused the events, as `details.actor` names it.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "key_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    actor: Option<String>,
    /// The organization that the events belong to. The header `X-Organization-ID` restricts the query in the same way.
    #[garde(length(max = 100))]
    #[schema(max_length = 100, example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    #[garde(range(min = 1, max = 1000))]
    #[schema(minimum = 1, maximum = 1000, default = 50)]
    limit: Option<u32>,
    #[garde(skip)]
    #[schema(minimum = 0, maximum = 4294967295_u32, default = 0, format = Int64)]
    offset: Option<u32>,
    /// The `nextCursor` of the previous page. Unlike an offset, it repeats no event if others have arrived meanwhile.
    #[garde(length(max = 512))]
    #[schema(max_length = 512, pattern = "^[A-Za-z0-9_-]+$", example = "Zk3mP9aQEAGUZ8KqWU2TpZ")]
    cursor: Option<String>,
}

impl AuditQuery {
    /// Returns the conditions, within the selected organization. Returns `None` if no event can meet them.
    fn filter(self, selected: Option<OrganizationId>) -> Result<Option<EventFilter>, Error> {
        let types = parse_types("eventType", self.event_type.as_deref(), |one| one.audit_name)?;
        let user = self.user_id.map(|id| id.parse()).transpose();
        let organization = self.organization_id.map(|id| id.parse::<OrganizationId>()).transpose();
        // No user or organization has an invalid id.
        let (Ok(user), Ok(organization)) = (user, organization) else { return Ok(None) };
        if selected.is_some() && organization.is_some() && selected != organization {
            return Ok(None);
        }
        let organization = selected.or(organization);
        let (from, to) = (self.start_date.value()?, self.end_date.value()?);
        Ok(Some(EventFilter { user, actor: self.actor, types, organization, from, to }))
    }
}

/// A page of events.
#[derive(Serialize, ToSchema)]
pub struct AuditEvents {
    pub events: Vec<AuditEvent>,
    /// Present names of the users, actors and organizations of these events, by id. Deleted ones are absent.
    #[schema(example = json!({ "org_01jhmz5ajs9p9tbgc0n4d5x9xq": "Acme" }))]
    pub names: BTreeMap<String, String>,
    #[serde(flatten)]
    page: PageInfo,
}

/// An event in the audit log. Personal values of deleted users are null.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditEvent {
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    id: String,
    /// Sequence number in the tenant, without a gap.
    #[schema(example = 1042)]
    sequence: u64,
    #[schema(example = "user.created")]
    event_type: String,
    #[schema(example = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    pub user_id: Option<String>,
    #[schema(example = "org_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    organization_id: Option<String>,
    #[schema(example = "203.0.113.7")]
    ip_address: Option<String>,
    #[schema(example = "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0")]
    user_agent: Option<String>,
    #[schema(format = DateTime)]
    timestamp: String,
    #[schema(value_type = Object)]
    details: Value,
    /// Hash over this event and all events before it.
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash_chain: String,
    /// True if the hash is correct.
    verified: bool,
}

impl From<(Event, bool)> for AuditEvent {
    fn from((event, verified): (Event, bool)) -> Self {
        let mut json = audit::to_json(&event);
        let details = json["details"].take();
        let text = |name: &str| json[name].as_str().map(str::to_owned);
        Self {
            id: event.id.to_string(),
            sequence: event.sequence,
            event_type: event.name.clone(),
            user_id: text("userId"),
            organization_id: text("organizationId"),
            ip_address: text("ipAddress"),
            user_agent: text("userAgent"),
            timestamp: event.time.to_string(),
            details,
            hash_chain: audit::hash_text(&event.hash),
            verified,
        }
    }
}

/// Result of a verification.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditVerification {
    valid: bool,
    /// Number of events that were checked.
    #[schema(example = 1042)]
    checked: u64,
    /// Sequence number of the first event that does not match its hash.
    #[schema(example = 517)]
    first_invalid: Option<u64>,
    head: AuditHead,
}

/// The signed end of the audit log.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditHead {
    #[schema(example = "default")]
    tenant_id: String,
    /// Number of the epoch. A restored log continues in a new epoch.
    #[schema(example = 1)]
    epoch: u32,
    /// Sequence number of the last event; 0 if there is none.
    #[schema(example = 1042)]
    sequence: u64,
    /// Hash of the last event.
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash: String,
    /// Root of the Merkle tree over all events (RFC 9162), base64url.
    #[schema(example = "LCa0a2j_xo_5m0U8HTBBNBNCLXBkg7-g-YpeiGJm564")]
    root_hash: String,
    #[schema(format = DateTime)]
    time: String,
    /// Ed25519 signature of the canonical JSON (RFC 8785) of the other fields, base64url.
    #[schema(example = "hgyY0il_MGCjP0JzlnLWG1PPOt7-09PG…")]
    signature: String,
}

impl From<SignedHead> for AuditHead {
    fn from(head: SignedHead) -> Self {
        let SignedHead { tenant_id, epoch, sequence, hash, root_hash, time, signature } = head;
        Self { tenant_id, epoch, sequence, hash, root_hash, time, signature }
    }
}

/// The event of a proof.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct ProofQuery {
    /// Id of the event.
    #[garde(custom(validation::not_empty))]
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    event: String,
}

/// Two sizes of the audit log.
#[derive(Default, Deserialize, Validate, ToSchema)]
pub struct ConsistencyQuery {
    /// Sequence number of the earlier head.
    #[garde(skip)]
    #[schema(example = 1, minimum = 1)]
    from: u64,
    /// Sequence number of the later head; by default, the current one.
    #[garde(skip)]
    #[schema(example = 2, minimum = 1)]
    to: Option<u64>,
}

/// Proof that an event is in the audit log. The leaf is the event's chain hash.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct EventProof {
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    event_id: String,
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash_chain: String,
    #[schema(example = 516)]
    leaf_index: u64,
    #[schema(example = 1042)]
    tree_size: u64,
    /// The hashes on the way to the root, base64url.
    #[schema(example = json!(["n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"]))]
    hashes: Vec<String>,
    head: AuditHead,
}

/// Proof that a later audit log contains an earlier one.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConsistencyProof {
    #[schema(example = 1)]
    from: u64,
    #[schema(example = 2)]
    to: u64,
    #[schema(example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    from_root_hash: String,
    #[schema(example = "LCa0a2j_xo_5m0U8HTBBNBNCLXBkg7-g-YpeiGJm564")]
    to_root_hash: String,
    /// The hashes of the proof, base64url.
    #[schema(example = json!(["n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"]))]
    hashes: Vec<String>,
}
