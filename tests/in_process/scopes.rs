//! Tries every writing endpoint with a key of each single scope, and compares the commands with `scopes.txt`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use http::Request;
use janua_base::codec;
use janua_base::error::StorageError;
use janua_base::transaction::Transaction;
use janua_engine::{Logic, Payload};
use janua_state::composition::state_machine;
use janua_state::frame::authorization::Principal;
use janua_state::frame::command::Proposal;
use janua_state::frame::permission::Permission;
use regex::Regex;

use crate::support::{TestResponse, send};
use crate::test_server::TestServer;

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
        let (name, principal) = (proposal.command.name.clone(), proposal.authorization.principal);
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
    /// The secret key of each scope.
    keys: BTreeMap<String, String>,
    placeholder: Regex,
    /// The requests that create the values of placeholders.
    recipes: BTreeMap<String, String>,
    /// The values that exist for the current request.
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

impl Scene {
    async fn new() -> Self {
        let recorder = Recorder::default();
        let server = TestServer::with_logic(recorder.clone(), |settings| {
            settings.rates.authentication = "0".parse().unwrap();
            settings.rates.api = "0".parse().unwrap();
        });
        let mut scene = Self {
            server: server.await,
            recorder,
            keys: BTreeMap::new(),
            placeholder: Regex::new(r"\{(\w+)\}").unwrap(),
            recipes: lines_with(" := ").into_iter().collect(),
            values: BTreeMap::new(),
            count: 0,
        };
        for scope in Permission::scopes() {
            let line =
                format!(r#"POST /api-keys {{"name":"K","type":"secret","scopes":["{scope}"]}}"#);
            let created = scene.send(&scene.server.secret, &line).await.json();
            scene.keys.insert(scope.to_string(), created["data"]["key"].as_str().unwrap().into());
        }
        scene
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
            if target == "/users/import" { "application/x-ndjson" } else { "application/json" };
        send(&self.server.app, request.header("content-type", media), body).await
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
        let id = data["id"].as_str().or(data["inviteId"].as_str());
        if value.is_empty() { id.unwrap().into() } else { self.fill(value).await }
    }

    /// Returns the accepted commands of a request, or else its status. `None` if the key is refused.
    async fn attempt(&mut self, key: &str, line: &str) -> Option<String> {
        let line = self.fill(line).await;
        self.recorder.0.lock().unwrap().clear();
        let status = self.send(key, &line).await.status;
        let commands = Vec::from_iter(self.recorder.0.lock().unwrap().clone());
        if commands.is_empty() {
            return (status != 403).then(|| status.to_string());
        }
        self.values.clear();
        Some(commands.join(" "))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_single_scope_reaches_only_the_commands_of_the_reviewed_table() {
    let mut scene = Scene::new().await;
    let mut differences = String::new();
    for (line, expected) in lines_with(" => ") {
        let mut reached = Vec::new();
        for (scope, key) in scene.keys.clone() {
            reached
                .extend(scene.attempt(&key, &line).await.map(|result| format!("{scope} {result}")));
        }
        if reached.is_empty() {
            let result = scene.attempt(&scene.server.secret.clone(), &line).await;
            reached.extend(result.map(|result| format!("* {result}")));
        }
        if reached.join(", ") != expected {
            differences += &format!("{line} => {}\n", reached.join(", "));
        }
    }
    assert!(differences.is_empty(), "review these rows:\n{differences}");
}

#[tokio::test(flavor = "multi_thread")]
async fn no_key_reaches_a_command_by_an_endpoint_outside_the_table() {
    let scene = Scene::new().await;
    let route = |line: &str| {
        let line = scene.placeholder.replace_all(line, "x");
        line.split([' ', '@', '?']).take(2).collect::<Vec<_>>().join(" ")
    };
    let reviewed: BTreeSet<_> = lines_with(" => ").iter().map(|(line, _)| route(line)).collect();
    scene.recorder.0.lock().unwrap().clear();
    for endpoint in janua_tests::endpoints::all() {
        let line = route(&format!("{} {}", endpoint.method, endpoint.path));
        if endpoint.changes() && !reviewed.contains(&line) {
            assert!(!endpoint.access.allows_servers(), "{line} needs a row");
            for key in scene.keys.values() {
                scene.send(key, &line).await;
            }
            assert!(scene.recorder.0.lock().unwrap().is_empty(), "{line} needs a row");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_with_scim_write_lifts_only_its_own_suspension() {
    let mut scene = Scene::new().await;
    let user = scene.fill("{user}").await;
    let set_active = async |key: &str, is_active: bool| {
        let operation = format!(r#"{{"op":"replace","path":"active","value":{is_active}}}"#);
        let line = format!(r#"PATCH /scim/v2/Users/{user} {{"Operations":[{operation}]}}"#);
        scene.send(key, &line).await.status
    };
    let (weak, strong) = (&scene.keys["scim:write"], &scene.server.secret);
    for (authors, status) in
        [(vec![weak], 200), (vec![weak, strong], 403), (vec![strong, weak], 403)]
    {
        for author in authors {
            assert_eq!(set_active(author, false).await, 200);
        }
        assert_eq!(set_active(weak, true).await, status);
        assert_eq!(set_active(strong, true).await, 200);
    }
}
