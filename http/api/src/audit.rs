//! The audit log: queries, verification, proofs and exports.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use bytes::Bytes;
use futures::stream;
use garde::Validate;
use http::header::CONTENT_TYPE;
use http::{HeaderValue, StatusCode};
use janua_base::ids::EventId;
use janua_http::call::Call;
use janua_http::capability::{Capability, Tag};
use janua_http::endpoint::{Access, Limit, get, post};
use janua_http::error::Error;
use janua_http::request::input::{Empty, OptionalJson, plain_text};
use janua_http::request::query::Query;
use janua_http::request::validation;
use janua_http::response::body::{Body, Broken};
use janua_http::response::output;
use janua_http::response::output::{Data, Raw, Response};
use janua_http::types::event_query::{AuditEvents, AuditQuery};
use janua_identity::audit::Audit;
use janua_state::frame::pagination::Page;
use janua_state::frame::permission::Permission;
use janua_state::identity::audit;
use janua_state::identity::audit::SignedHead;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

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
    Capability::new(vec![
        post("/audit/events", READ, Limit::Api, find)
            .describes("Find events in the audit log, newest first")
            .reads(),
        get("/audit/verify", READ_ALL, Limit::Api, verify)
            .describes("Verify the hash chain of the audit log"),
        get("/audit/head", READ, Limit::Api, head).describes("Get the signed end of the audit log"),
        get("/audit/export", READ_ALL, Limit::Api, export)
            .describes(
                "Export the audit log, one JSON object per line; `janua audit verify` verifies it",
            )
            .sends(StatusCode::OK, NDJSON, plain_text),
        get("/audit/proof", READ, Limit::Api, prove_event)
            .describes("Prove that an event is in the audit log (RFC 9162)"),
        get("/audit/consistency", READ, Limit::Api, prove_consistency)
            .describes("Prove that the audit log was only appended to (RFC 9162)"),
        get("/.well-known/audit-keys.json", Access::Public, Limit::Api, keys)
            .describes("Get the public key of the tenant's audit log (RFC 8037)")
            .sends(StatusCode::OK, "application/json", key_set),
        crate::product_events::endpoint(),
    ])
    .with_tag(TAG)
}

async fn find(
    call: Call,
    OptionalJson(query): OptionalJson<AuditQuery>,
) -> Result<Data<AuditEvents>, Error> {
    let audit = Audit::of(call.tenant()?);
    let reader = call.authorization.organization;
    let (list, request) = query.page(&call)?;
    let found = match query.filter(reader)? {
        Some(filter) => audit.find_events(filter, request).await?,
        None => Page { items: Vec::new(), total: 0, next: None },
    };
    let names = audit.names_in(&found.items, reader).await?;
    let (events, page) = list.split(found);
    Ok(Data(AuditEvents { events, names, page }))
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

/// Result of a verification.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditVerification {
    /// True if every checked event matches its hash.
    valid: bool,
    /// Number of events that were checked.
    #[schema(example = 1042)]
    checked: u64,
    /// Sequence number of the first event that does not match its hash.
    #[schema(example = 517)]
    first_invalid: Option<u64>,
    /// Signed record of the last event in the audit log.
    head: AuditHead,
}

/// The signed end of the audit log.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct AuditHead {
    /// Id of the tenant that the audit log belongs to.
    #[schema(example = "default")]
    tenant_id: String,
    /// Number of the epoch. A restored log continues in a new epoch.
    #[schema(example = 1)]
    epoch: u64,
    /// Sequence number of the last event; 0 if there is none.
    #[schema(example = 1042)]
    sequence: u64,
    /// Hash of the last event.
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash: String,
    /// Root of the Merkle tree over all events (RFC 9162), base64url.
    #[schema(example = "LCa0a2j_xo_5m0U8HTBBNBNCLXBkg7-g-YpeiGJm564")]
    root_hash: String,
    /// Time at which the head was signed.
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
    /// Id of the event that the proof is about.
    #[schema(example = "evt_01jhmz5ajs9p9tbgc0n4d5x9xq")]
    event_id: String,
    /// Chain hash of the event. Its 32 bytes are the leaf of the Merkle tree.
    #[schema(example = "h1:n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    hash_chain: String,
    /// Position of the leaf, starting at 0: the event's sequence number minus 1.
    #[schema(example = 516)]
    leaf_index: u64,
    /// Number of leaves in the tree that the proof refers to.
    #[schema(example = 1042)]
    tree_size: u64,
    /// The hashes on the way to the root, base64url.
    #[schema(example = json!(["n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"]))]
    hashes: Vec<String>,
    /// Signed head with the root hash to which the proof leads.
    head: AuditHead,
}

/// Proof that a later audit log contains an earlier one.
#[derive(Serialize, ToSchema)]
#[serde(rename_all = "camelCase")]
pub struct ConsistencyProof {
    /// Sequence number of the last event in the earlier log.
    #[schema(example = 1)]
    from: u64,
    /// Sequence number of the last event in the later log.
    #[schema(example = 2)]
    to: u64,
    /// Root of the Merkle tree of the earlier log, base64url.
    #[schema(example = "n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg")]
    from_root_hash: String,
    /// Root of the Merkle tree of the later log, base64url.
    #[schema(example = "LCa0a2j_xo_5m0U8HTBBNBNCLXBkg7-g-YpeiGJm564")]
    to_root_hash: String,
    /// The hashes of the proof, base64url.
    #[schema(example = json!(["n4bQgYhMfWWaL-qgxVrQFaO_TxsrC4Is0V1sFbDwCgg"]))]
    hashes: Vec<String>,
}
