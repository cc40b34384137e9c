//! The audit log and event streams, with real actors and storage.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use http::{HeaderMap, HeaderValue, Request};
use http_body_util::BodyExt;
use janua_base::ids::{OrganizationId, TenantNumber};
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_http::app::Listener;
use janua_http::pipeline;
use janua_http::response::body::Body;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::{EncodedCommand, Proposal};
use janua_state::frame::decision::Decisions;
use janua_state::frame::event::Origin;
use janua_state::frame::outbox::Channel;
use janua_state::identity::organizations::{Create, Organization, Settings};
use janua_storage::replication;
use serde_json::{Value, json};

use crate::support::{TestResponse, complete, send};
use crate::test_server::{TestServer, bearing, token};

const ORGANIZATION: &str = "x-organization-id";

/// The fields of an event in the audit log: those of the API reference, and the sequence number.
const EVENT: [&str; 11] = [
    "id",
    "eventType",
    "userId",
    "organizationId",
    "ipAddress",
    "userAgent",
    "timestamp",
    "details",
    "hashChain",
    "verified",
    "sequence",
];

impl TestServer {
    /// Creates an organization with an owner. Returns its id.
    async fn organization(&self, number: u128, owner: &Value) -> String {
        let id = OrganizationId::new(1, number);
        let organization = Organization {
            id,
            name: "Acme".into(),
            slug: format!("acme-{number}"),
            domain: None,
            logo: None,
            plan: "free".into(),
            storage_quota: None,
            subscription_status: "active".into(),
            external_id: None,
            metadata: "{}".into(),
            features: Default::default(),
            max_members: None,
            settings: Settings::default(),
            created: Timestamp::MIN,
        };
        let owner = owner["user"]["id"].as_str().unwrap().parse().unwrap();
        let create = Create { organization, has_derived_slug: false, owner: Some(owner) };
        let mut proposal = Proposal {
            tenant: TenantNumber::DEFAULT,
            proposed: Timestamp::MIN,
            seed: [number as u8; 32],
            mail_channel: Channel::Mail,
            default_self_service: Default::default(),
            disk: SpaceState::Normal,
            proof_of_work: None,
            decisions: Decisions::default(),
            origin: Origin::default(),
            has_backend_address: false,
            authorization: Principal::System.into(),
            idempotency_keys: Vec::new(),
            attempt: None,
            secrets: None,
            command: EncodedCommand::new(&create).unwrap(),
        };
        let replication::Written { outcome: written, .. } =
            replication::write(self.shards.of(TenantNumber::DEFAULT), &mut proposal).await.unwrap();
        written.result.unwrap();
        id.to_string()
    }

    /// Sends a request with the secret key.
    async fn read(&self, path: &str) -> Value {
        let answer =
            send(&self.app, Request::get(path).header("x-api-key", &self.secret), "").await;
        assert_eq!(answer.status, 200, "{path}: {answer:?}");
        answer.json()["data"].clone()
    }

    async fn find(&self, filter: Value) -> Value {
        let request = Request::post("/audit/events").header("x-api-key", &self.secret);
        let answer = self.send(request, &filter).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.json()["data"].clone()
    }

    async fn find_as(&self, token: &str, organization: Option<&str>) -> TestResponse {
        let mut request = bearing(Request::post("/audit/events"), token);
        if let Some(id) = organization {
            request = request.header(ORGANIZATION, id);
        }
        self.send(request, &json!({ "limit": 1000 })).await
    }

    async fn open(&self, path: &str, headers: &[(&str, &str)]) -> Messages {
        let request = headers
            .iter()
            .fold(Request::get(path), |request, (name, value)| request.header(*name, *value));
        let peer = IpAddr::from([192, 0, 2, 1]);
        let response =
            pipeline::answer(&self.app, Listener::Public, peer, complete(request, "")).await;
        let (head, body) = response.into_parts();
        assert_eq!(head.status, 200);
        assert_eq!(head.headers["content-type"], "text/event-stream");
        let mut messages =
            Messages { headers: head.headers, body, text: String::new(), position: String::new() };
        let opening = messages.next().await.expect("an opening");
        let position =
            opening.strip_prefix("id: 1-").and_then(|rest| rest.strip_suffix("\nretry: 1000"));
        messages.position = position.expect("a position and a delay").to_owned();
        messages
    }
}

/// An open event stream.
struct Messages {
    headers: HeaderMap,
    body: Body,
    text: String,
    /// Position at which the stream began.
    position: String,
}

impl Messages {
    /// The next message, or `None` at the end.
    async fn next(&mut self) -> Option<String> {
        loop {
            if let Some((message, rest)) = self.text.split_once("\n\n") {
                let message = message.to_owned();
                let rest = rest.to_owned();
                self.text = rest;
                return Some(message);
            }
            let frame = tokio::time::timeout(Duration::from_secs(20), self.body.frame()).await;
            let chunk = frame.expect("a message").transpose().unwrap()?.into_data().unwrap();
            self.text += std::str::from_utf8(&chunk).unwrap();
        }
    }

    /// The id and the content of the next event.
    async fn event(&mut self) -> (u64, Value) {
        let message = self.next().await.expect("an event");
        let (id, data) = message.split_once('\n').expect("two lines");
        let id = id.strip_prefix("id: 1-").expect("an id").parse().unwrap();
        (id, serde_json::from_str(data.strip_prefix("data: ").expect("data")).unwrap())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn audit_filters_combine_and_accept_both_names_of_a_type() {
    let server = TestServer::new().await;
    let john = server.register("john@example.com").await;
    server.register("jane@example.com").await;
    for email in ["john@example.com", "john@example.com", "jane@example.com"] {
        server.log_in(email).await;
    }
    let user = &john["user"]["id"];
    for name in ["user.login", "auth.login"] {
        let filter = json!({ "eventType": name, "userId": user, "limit": 1, "offset": 0,
            "startDate": "2025-01-01T00:00:00Z", "endDate": "2099-01-01T00:00:00Z" });
        let found = server.find(filter).await;
        assert_eq!((&found["totalCount"], &found["hasMore"]), (&json!(2), &json!(true)), "{found}");
        let event = &found["events"][0];
        assert_eq!(event["details"], json!({ "method": "password", "success": true }));
        assert_eq!((&event["userId"], &event["eventType"]), (user, &json!("user.login")));
        assert_eq!((&event["ipAddress"], &event["verified"]), (&json!("192.0.2.1"), &json!(true)));
        let fields: Vec<_> = event.as_object().unwrap().keys().map(String::as_str).collect();
        assert_eq!(BTreeSet::from_iter(fields), BTreeSet::from(EVENT));
        assert!(event["hashChain"].as_str().unwrap().starts_with("h1:"));
    }
    for nothing in
        [json!({ "userId": "usr_1234567890" }), json!({ "endDate": "2025-01-15T23:59:59Z" })]
    {
        assert_eq!(server.find(nothing).await["totalCount"], 0);
    }
    let request = Request::post("/audit/events").header("x-api-key", &server.secret);
    server
        .send(request, &json!({ "eventType": "user.lgoin" }))
        .await
        .expect_error(400, "validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_sees_only_events_of_the_selected_organization() {
    let server = TestServer::new().await;
    let john = server.register("john@example.com").await;
    let jane = server.register("jane@example.com").await;
    let first = server.organization(1, &john).await;
    let second = server.organization(2, &jane).await;
    server.log_in("john@example.com").await;
    server.log_in("jane@example.com").await;
    let found = server.find_as(&token(&john), None).await;
    let found = found.json()["data"]["events"].clone();
    let organizations = values(&found, "organizationId");
    assert_eq!(organizations, BTreeSet::from([first.clone()]));
    let types = values(&found, "eventType");
    assert!(types.contains("organization.created"), "{types:?}");
    assert!(!types.contains("user.login"), "the owner is a guest: {types:?}");
    server.find_as(&token(&john), Some(&second)).await.expect_error(404, "organization_not_found");
    send(&server.app, bearing(Request::get("/audit/export"), &token(&john)), "")
        .await
        .expect_error(403, "insufficient_permissions");
    // A server may select an organization, in the header or in the query, or read the whole tenant.
    let request = Request::post("/audit/events")
        .header("x-api-key", &server.secret)
        .header(ORGANIZATION, &second);
    let of_second = server.send(request, &json!({})).await.json()["data"].clone();
    assert!(of_second["totalCount"].as_u64() < server.find(json!({})).await["totalCount"].as_u64());
    assert_eq!(server.find(json!({ "organizationId": second })).await, of_second);
    assert_eq!(server.find(json!({ "organizationId": "org_abc123" })).await["totalCount"], 0);
    let of_first = bearing(Request::post("/audit/events"), &token(&john));
    let foreign = server.send(of_first, &json!({ "organizationId": second })).await;
    assert_eq!(foreign.json()["data"]["totalCount"], 0, "{foreign:?}");
}

/// The values that a field has in some events.
fn values(events: &Value, name: &str) -> BTreeSet<String> {
    let events = events.as_array().unwrap().iter();
    events.map(|event| event[name].as_str().unwrap_or("null").to_owned()).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn events_are_listed_and_streamed_without_gap_or_repeat() {
    let server = TestServer::new().await;
    server.register("john@example.com").await;
    let listed = server.read("/events?limit=1000").await;
    let last = listed["next"].as_u64().unwrap();
    assert_eq!(listed["events"].as_array().unwrap().len() as u64, last);
    assert_eq!(
        server.read("/events?types=user.created").await["events"][0]["data"]["object"]["email"],
        "john@example.com"
    );

    let key = ("x-api-key", server.secret.as_str());
    let mut all = server.open("/events/stream?after=0", &[key]).await;
    assert!(!all.headers.contains_key("x-janua-event-stream"), "an internal header");
    for expected in listed["events"].as_array().unwrap() {
        let (id, event) = all.event().await;
        assert_eq!((id, &event), (expected["sequence"].as_u64().unwrap(), expected));
    }
    let mut logins = server.open("/events/stream?types=auth.login", &[key]).await;
    assert_eq!(logins.position, last.to_string(), "a client can resume before the first event");
    server.log_in("john@example.com").await;
    let (id, login) = logins.event().await;
    assert_eq!(login["type"], "auth.login");
    assert!(id > last);
    // The position in the header replaces that in the URL, which a browser keeps.
    let before = last.to_string();
    let mut resumed =
        server.open("/events/stream?after=0", &[key, ("last-event-id", &before)]).await;
    assert_eq!(resumed.event().await.0, last + 1);
    assert_eq!(all.event().await.0, last + 1);
    let fresh = server.open("/events/stream?after=0", &[key, ("last-event-id", "")]).await;
    assert_eq!(fresh.position, "0");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_position_behind_the_last_event_is_rejected() {
    let server = TestServer::new().await;
    let last = server.read("/events?limit=1000").await["next"].as_u64().unwrap();
    assert_eq!(server.read(&format!("/events?after={last}")).await["next"], last);
    for path in ["/events", "/events/stream"] {
        let path = format!("{path}?after={}", last + 1);
        let request = Request::get(path).header("x-api-key", &server.secret);
        send(&server.app, request, "").await.expect_error(400, "validation_error");
    }
    let request = Request::get("/events/stream").header("x-api-key", &server.secret);
    let refused = send(&server.app, request.header("last-event-id", last + 1), "").await;
    assert_eq!(refused.json()["error"]["details"][0]["field"], "Last-Event-ID");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_audit_log_contains_user_agents_in_utf_8() {
    let server = TestServer::new().await;
    server.register("john@example.com").await;
    let user_agent = HeaderValue::from_bytes("Gärtner/1.0".as_bytes()).unwrap();
    let request = Request::post("/auth/login").header("user-agent", user_agent);
    let login = json!({ "email": "john@example.com", "password": "Wrong-river-11!" });
    server.send(request, &login).await.expect_error(401, "invalid_credentials");
    let found = server.find(json!({ "eventType": "auth.login_failed" })).await;
    assert_eq!(found["events"][0]["userAgent"], "Gärtner/1.0");
}

#[tokio::test(flavor = "multi_thread")]
async fn pages_of_the_audit_log_repeat_no_event_while_others_arrive() {
    let server = TestServer::new().await;
    server.register("john@example.com").await;
    let all = server.find(json!({})).await;
    let mut found = Vec::new();
    let mut query = json!({ "limit": 2 });
    loop {
        let page = server.find(query.clone()).await;
        assert_eq!(page["totalCount"], all["totalCount"]);
        found.extend(page["events"].as_array().unwrap().clone());
        if page["hasMore"] == false {
            break;
        }
        query["cursor"] = page["nextCursor"].clone();
        server.log_in("john@example.com").await;
    }
    assert_eq!(json!(found), all["events"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_stream_ends_with_its_session() {
    let server = TestServer::new().await;
    let john = server.register("john@example.com").await;
    let domains = format!("/organizations/{}/domains", server.organization(1, &john).await);
    let verify = Request::post(domains).header("x-api-key", &server.secret);
    server.send(verify, &json!({ "domain": "example.com", "verified": true })).await;
    let authorization = format!("Bearer {}", token(&john));
    let mut stream = server.open("/events/stream", &[("authorization", &authorization)]).await;
    server.log_in("john@example.com").await;
    assert_eq!(stream.event().await.1["type"], "auth.login");
    assert_eq!(stream.event().await.1["type"], "session.created");
    let ended =
        send(&server.app, bearing(Request::delete("/sessions"), &server.second_token().await), "")
            .await;
    assert_eq!(ended.status, 200, "{ended:?}");
    while let Some(message) = stream.next().await {
        assert!(!message.contains("session.revoked"), "an event after the end: {message}");
    }
}

impl TestServer {
    async fn second_token(&self) -> String {
        token(&self.log_in("john@example.com").await)
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_stream_ends_with_the_signing_key_of_its_token() {
    let server = TestServer::new().await;
    let owner = server.register("owner@example.com").await;
    server.organization(1, &owner).await;
    let bearer = format!("Bearer {}", token(&owner));
    let mut stream = server.open("/events/stream", &[("authorization", &bearer)]).await;
    let revoke = Request::post("/admin/tenants/default/signing-keys/revoke");
    assert_eq!(server.send(bearing(revoke, &server.operator), &json!({})).await.status, 200);
    server.log_in("owner@example.com").await;
    assert_eq!(stream.next().await, None);
}
