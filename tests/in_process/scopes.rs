//! The single scope of each endpoint, and the event of each one that writes. `scopes.txt` has a request for every
//! endpoint that a secret key can call, and these tests send them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;
use std::sync::{Arc, Mutex};

use http::Request;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::transaction::Transaction;
use janua_engine::{Logic, Payload};
use janua_http::app::Listener;
use janua_http::endpoint::Endpoint;
use janua_http::pipeline;
use janua_http::response::body::Body;
use janua_state::composition::state_machine;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Proposal;
use janua_state::frame::permission::Permission;
use regex::Regex;
use serde_json::json;

use crate::support::{TestResponse, complete};
use crate::test_server::TestServer;

/// The endpoints that need a scope for writing and record no event, each with the reason.
const WITHOUT_EVENT: [(&str, &str); 10] = [
    ("POST /tenant/previews", "a preview changes nothing"),
    ("POST /hooks/x/test", "a test changes nothing"),
    ("POST /ldap-connections/x/test", "a test changes nothing"),
    ("POST /tenant/mail/test", "a test changes nothing"),
    ("POST /webhooks/x/test", "a test changes nothing"),
    ("POST /ldap-connections/x/sync", "each change that the run makes has its own event"),
    ("POST /webhooks/x/replay", "it only sends recorded events again"),
    ("POST /webhooks/x/deliveries/x/redeliver", "it only sends a recorded event again"),
    ("POST /organizations/x/domains/x/verify", "it has an event, but a row cannot set up DNS"),
    ("POST /users/x/unlock", "it has an event, but a row cannot lock an account"),
];

/// The state machine, with the names of the commands that it has accepted from secret keys.
#[derive(Clone, Default)]
struct Recorder(Arc<Mutex<BTreeSet<String>>>);

impl Logic for Recorder {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        entry: &Payload,
    ) -> Result<Vec<u8>, StorageError> {
        let proposal: Proposal = codec::decode(&entry.content)?;
        let name = proposal.command.name.clone();
        let principal = proposal.authorization.principal;
        janua_state::frame::version::raise(transaction, entry.data_version)?;
        let outcome = state_machine::apply(transaction, proposal)?;
        if outcome.result.is_ok() && matches!(principal, Principal::ApiKey { .. }) {
            self.0.lock().unwrap().insert(name);
        }
        codec::encode(&outcome)
    }
}

struct Scene {
    server: TestServer,
    recorder: Recorder,
    /// The secret keys by their scopes.
    keys: BTreeMap<Vec<Permission>, String>,
    placeholder: Regex,
    /// The requests that create the values of placeholders.
    recipes: BTreeMap<String, String>,
    /// The values that no request has changed yet.
    values: BTreeMap<String, String>,
    count: u32,
}

/// Returns the lines of the table that have a separator, each in two parts.
fn lines_with(separator: &str) -> Vec<(String, String)> {
    let table = std::fs::read_to_string("in_process/scopes.txt").unwrap();
    let lines = table.lines().filter(|line| !line.starts_with('#'));
    let pairs = lines.filter_map(|line| line.split_once(separator));
    pairs.map(|(left, right)| (left.into(), right.into())).collect()
}

/// Returns the scopes that a key may hold, without those that are selected.
fn scopes_without(is_omitted: impl Fn(&Permission) -> bool) -> Vec<Permission> {
    Permission::scopes().filter(|scope| !is_omitted(scope)).collect()
}

impl Scene {
    async fn new() -> Self {
        let recorder = Recorder::default();
        let server = TestServer::with_logic(recorder.clone(), |settings| {
            settings.rates.authentication = "0".parse().unwrap();
            settings.rates.api = "0".parse().unwrap();
        });
        Self {
            server: server.await,
            recorder,
            keys: BTreeMap::new(),
            placeholder: Regex::new(r"\{(\w+)\}").unwrap(),
            recipes: lines_with(" := ").into_iter().collect(),
            values: BTreeMap::new(),
            count: 0,
        }
    }

    /// Sends `METHOD PATH[@ORGANIZATION] [BODY]`.
    async fn send(&self, key: &str, line: &str) -> TestResponse {
        let (method, rest) = line.split_once(' ').unwrap();
        let (target, body) = rest.split_once(' ').unwrap_or((rest, "{}"));
        let mut request = Request::builder().method(method).header("x-api-key", key);
        request = match target.split_once('@') {
            Some((path, id)) => request.uri(path).header("x-organization-id", id),
            None => request.uri(target),
        };
        let media =
            if target.ends_with("/import") { "application/x-ndjson" } else { "application/json" };
        let request = complete(request.header("content-type", media), body);
        let app = &self.server.app;
        let peer = Ipv4Addr::LOCALHOST.into();
        let mut response = pipeline::answer(app, Listener::Public, peer, request).await;
        // A stream of events has no end.
        if target == "/events/stream" {
            *response.body_mut() = Body::stream(futures::stream::empty());
        }
        TestResponse::of(response).await
    }

    /// Sends a request with a key that has exactly these scopes.
    async fn send_with(&mut self, scopes: Vec<Permission>, line: &str) -> TestResponse {
        if !self.keys.contains_key(&scopes) {
            let body = json!({ "name": "K", "type": "secret", "scopes": scopes });
            let created = self.send(&self.server.secret, &format!("POST /api-keys {body}")).await;
            self.keys
                .insert(scopes.clone(), created.json()["data"]["key"].as_str().unwrap().into());
        }
        self.send(&self.keys[&scopes], line).await
    }

    /// Replaces the placeholders of a request, and creates their resources.
    async fn fill(&mut self, line: &str) -> String {
        let mut line = line.to_owned();
        while let Some(name) = self.placeholder.captures(&line).map(|found| found[1].to_owned()) {
            if !self.values.contains_key(&name) {
                let value = Box::pin(self.create(&name)).await;
                self.values.insert(name.clone(), value);
            }
            line = line.replace(&format!("{{{name}}}"), &self.values[&name]);
        }
        line
    }

    async fn create(&mut self, name: &str) -> String {
        self.count += 1;
        let Some(recipe) = self.recipes.get(name).cloned() else { return self.count.to_string() };
        let (request, value) = recipe.split_once(" -> ").unwrap_or((&recipe, ""));
        let request = self.fill(request).await;
        let response = self.send(&self.server.secret, &request).await;
        assert!(response.status < 300, "{request}: {response:?}");
        let json = response.json();
        let data = json.get("data").unwrap_or(&json);
        let found = match value {
            "" => data.get("id").or(data.get("inviteId")),
            pointer if pointer.starts_with('/') => data.pointer(pointer),
            text => return self.fill(text).await,
        };
        found.unwrap().as_str().unwrap().into()
    }

    /// Sends the request of a row. Returns whether it has recorded an event; `None` if it has failed.
    async fn records_event(&mut self, line: &str) -> Option<bool> {
        let line = self.fill(line).await;
        self.values.clear();
        let before = self.last_sequence().await;
        let response = self.send(&self.server.secret, &line).await;
        let after = self.last_sequence().await;
        (response.status < 300).then_some(after > before)
    }

    /// Returns the sequence number of the tenant's last event.
    async fn last_sequence(&self) -> u64 {
        let head = self.send(&self.server.secret, "GET /audit/head").await;
        head.json()["data"]["sequence"].as_u64().unwrap()
    }

    /// Sends the request of a row with each key that must be refused, and then with the key that must succeed.
    async fn check(&mut self, line: &str, expected: &str) -> Result<(), String> {
        let (scope, rest) = expected.split_once(' ').unwrap_or((expected, ""));
        let scope: Permission = scope.parse().unwrap();
        let mut refused = vec![scopes_without(|other| other.covers(&scope))];
        let mut needed = vec![scope];
        match rest.strip_prefix("+ ") {
            Some("privileged") => {
                refused.push(scopes_without(Permission::is_privileged));
                needed.push(Permission::new("access_keys:write"));
            }
            Some(more) => {
                let more: Permission = more.parse().unwrap();
                refused.push(scopes_without(|other| other.covers(&more)));
                needed.push(more);
            }
            None => {}
        }
        let line = self.fill(line).await;
        if !line.starts_with("GET ") {
            self.values.clear();
        }
        for scopes in refused {
            let response = self.send_with(scopes, &line).await;
            if response.status != 403 {
                return Err(format!("other scopes receive {response:?}"));
            }
        }
        let response = self.send_with(needed, &line).await;
        // An import and a bulk request report their refusals in the body.
        let body = String::from_utf8_lossy(&response.body);
        let is_complete = !body.contains(r#""imported":0"#) && !body.contains(r#""status":"40"#);
        let is_expected = match rest.parse::<u16>() {
            Ok(status) => response.status == status,
            Err(_) => response.status < 300 && is_complete,
        };
        if is_expected { Ok(()) } else { Err(format!("it receives {} {body}", response.status)) }
    }
}

/// Returns the index of the endpoint that a request reaches. A fixed segment precedes a parameter.
fn endpoint_of(endpoints: &[Endpoint], line: &str) -> usize {
    let words: Vec<_> = line.split([' ', '@', '?']).collect();
    let is_match = |endpoint: &Endpoint| {
        let declared = endpoint.path.split('/');
        let given = words[1].split('/');
        endpoint.method == words[0]
            && declared.clone().count() == given.clone().count()
            && declared.zip(given).all(|(one, other)| one == other || one.starts_with('{'))
    };
    let found = endpoints.iter().enumerate().filter(|(_, endpoint)| is_match(endpoint));
    found.min_by_key(|(_, endpoint)| endpoint.path.matches('{').count()).expect(line).0
}

#[tokio::test(flavor = "multi_thread")]
async fn the_scope_of_a_row_is_enough_and_no_other_scope_replaces_it() {
    let mut scene = Scene::new().await;
    let mut faults = String::new();
    for (line, expected) in lines_with(" => ") {
        if let Err(fault) = scene.check(&line, &expected).await {
            faults += &format!("{line} => {expected}\n    {fault}\n");
        }
    }
    assert!(faults.is_empty(), "{faults}");
}

#[tokio::test(flavor = "multi_thread")]
async fn every_endpoint_of_secret_keys_has_a_row() {
    let scene = Scene::new().await;
    let endpoints = janua_tests::endpoints::all();
    let rows = lines_with(" => ");
    let listed: BTreeSet<_> = rows.iter().map(|(line, _)| endpoint_of(&endpoints, line)).collect();
    let mut missing = Vec::new();
    for (_, endpoint) in endpoints.iter().enumerate().filter(|(index, _)| !listed.contains(index)) {
        let line = format!("{} {}", endpoint.method, endpoint.path);
        // A public endpoint must propose nothing with the authority of a key.
        if endpoint.changes() {
            scene.send(&scene.server.secret, &scene.placeholder.replace_all(&line, "x")).await;
        }
        let commands = std::mem::take(&mut *scene.recorder.0.lock().unwrap());
        if endpoint.access.allows_servers() || !commands.is_empty() {
            missing.push(line);
        }
    }
    assert!(missing.is_empty(), "add rows to scopes.txt for {missing:#?}");
}

/// The tests of the state machine check the same for each command, and thereby for the endpoints of users and pages.
#[tokio::test(flavor = "multi_thread")]
async fn every_endpoint_that_writes_records_an_event() {
    let mut scene = Scene::new().await;
    let endpoints = janua_tests::endpoints::all();
    let exceptions = WITHOUT_EVENT.map(|(line, _)| endpoint_of(&endpoints, line));
    let mut has_event = BTreeMap::new();
    for (line, expected) in lines_with(" => ") {
        let index = endpoint_of(&endpoints, &line);
        let only_reads = expected.split(' ').next().unwrap().ends_with(":read");
        if only_reads || !endpoints[index].changes() || exceptions.contains(&index) {
            continue;
        }
        if let Some(has_recorded) = scene.records_event(&line).await {
            *has_event.entry(index).or_insert(false) |= has_recorded;
        }
    }
    assert!(has_event.len() > 90, "only {} endpoints were checked", has_event.len());
    let silent = has_event.into_iter().filter(|(_, has_event)| !has_event);
    let silent = silent.map(|(index, _)| &endpoints[index]);
    let silent: Vec<_> = silent.map(|one| format!("{} {}", one.method, one.path)).collect();
    assert!(silent.is_empty(), "these endpoints record no event: {silent:#?}");
}
