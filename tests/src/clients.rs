//! Clients that send requests while a cluster changes. A rejected request counts as failed. Only a
//! request whose connection was cut is repeated, once and at another node. Behind a load balancer no
//! request is repeated.

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tokio::task::JoinSet;

use crate::cluster::is_ready;
use crate::node::{Api, Node, send};
use crate::random::SeededRandom;
use crate::response::Response;
use crate::users::{Session, User};
use crate::write_budget::WriteBudget;

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Interval between the requests of one client.
const INTERVAL: Duration = Duration::from_millis(10);
/// Interval between two health checks of a load balancer.
const HEALTH_CHECK: Duration = Duration::from_millis(100);

/// A group of running clients.
pub struct Clients {
    shared: Arc<SharedState>,
    tasks: JoinSet<()>,
}

/// State that all clients share.
#[derive(Default)]
struct SharedState {
    nodes: Mutex<Vec<Api>>,
    is_balanced: AtomicBool,
    is_stopped: AtomicBool,
    answers: AtomicUsize,
    failures: Mutex<Vec<String>>,
}

impl SharedState {
    fn add_node(&self, node: &Node) {
        self.nodes.lock().expect("no holder panics").push(node.api.over_new_connections());
    }

    /// Returns the nodes that receive requests, once there are any.
    async fn nodes(&self) -> Vec<Api> {
        loop {
            let nodes = self.nodes.lock().expect("no holder panics").clone();
            if !nodes.is_empty() {
                return nodes;
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Adds and removes a node by its readiness.
    async fn check_health(self: Arc<Self>, node: Api) {
        while !self.is_stopped.load(Ordering::Relaxed) {
            let is_ready = is_ready(&node).await;
            {
                let mut nodes = self.nodes.lock().expect("no holder panics");
                let is_known = nodes.iter().any(|known| known.base() == node.base());
                if !is_ready {
                    nodes.retain(|known| known.base() != node.base());
                } else if !is_known {
                    nodes.push(node.clone());
                }
            }
            tokio::time::sleep(HEALTH_CHECK).await;
        }
    }
}

impl Clients {
    /// Starts `count` clients for these nodes.
    pub async fn of(nodes: &[Node], count: u64) -> Self {
        Self::with_budget(nodes, count, &WriteBudget::unlimited()).await
    }

    /// Like [`Self::of`], with a limit on the writes and logins.
    pub async fn with_budget(nodes: &[Node], count: u64, budget: &WriteBudget) -> Self {
        let shared = Arc::new(SharedState::default());
        nodes.iter().for_each(|node| shared.add_node(node));
        let mut tasks = JoinSet::new();
        for number in 0..count {
            let user = nodes[0].register(&format!("client-{number}")).await;
            let shared = shared.clone();
            let random = SeededRandom::from_seed(number);
            tasks.spawn(Client { shared, user, random }.run_client(budget.clone()));
        }
        Self { shared, tasks }
    }

    /// Starts `count` clients of a load balancer, which sends requests only to nodes that are ready.
    pub async fn behind_load_balancer(nodes: &[Node], count: u64) -> Self {
        let mut clients = Self::of(nodes, count).await;
        clients.shared.is_balanced.store(true, Ordering::Relaxed);
        for node in nodes {
            let shared = clients.shared.clone();
            clients.tasks.spawn(shared.check_health(node.api.over_new_connections()));
        }
        clients
    }

    /// Adds a node that has joined.
    pub fn add(&self, node: &Node) {
        self.shared.add_node(node);
    }

    /// Removes a node that will leave.
    pub fn remove(&self, node: &Node) {
        let mut nodes = self.shared.nodes.lock().expect("no holder panics");
        nodes.retain(|known| known.base() != node.api.base());
    }

    /// Stops the clients, and fails the test if any request has failed.
    pub async fn finish(self) {
        self.shared.is_stopped.store(true, Ordering::Relaxed);
        self.tasks.join_all().await;
        let failures = self.shared.failures.lock().expect("no holder panics").clone();
        let answers = self.shared.answers.load(Ordering::Relaxed);
        assert!(failures.is_empty(), "{} of {answers} failed: {failures:#?}", failures.len());
        assert!(answers > 20, "only {answers} answers");
    }
}

struct Client {
    shared: Arc<SharedState>,
    user: User,
    random: SeededRandom,
}

impl Client {
    async fn run_client(mut self, budget: WriteBudget) {
        while !self.shared.is_stopped.load(Ordering::Relaxed) {
            let Session { access_token, .. } = self.user.session.clone();
            let email = self.user.email.clone();
            let password = self.user.password.clone();
            let number = self.random.below(1_000_000);
            match self.random.below(3) {
                0 if budget.try_spend() => {
                    let body = json!({ "firstName": format!("v{number}") });
                    let write = |api: &Api| {
                        let request = api.request(Method::PUT, "/users/me");
                        request.bearer_auth(&access_token).json(&body)
                    };
                    self.asks("write", write).await;
                }
                1 if budget.try_spend() => {
                    let body = json!({ "email": email, "password": password });
                    let log_in = |api: &Api| api.request(Method::POST, "/auth/login").json(&body);
                    // The limit of 200 sessions would end the oldest one, so the client uses the
                    // newest.
                    if let Some(answer) = self.asks("log in", log_in).await {
                        self.user.session = Session::of(&self.user.api, answer.data());
                    }
                }
                _ => {
                    let read = |api: &Api| {
                        api.request(Method::GET, "/users/me").bearer_auth(&access_token)
                    };
                    self.asks("read", read).await;
                }
            }
            tokio::time::sleep(INTERVAL).await;
        }
    }

    /// Sends a request, and repeats it at another node if its connection was cut.
    async fn asks(
        &mut self,
        what: &str,
        request: impl Fn(&Api) -> RequestBuilder,
    ) -> Option<Response> {
        let mut nodes = self.shared.nodes().await;
        let attempts = if self.shared.is_balanced.load(Ordering::Relaxed) { 1 } else { 2 };
        let mut errors = Vec::new();
        for _ in 0..nodes.len().min(attempts) {
            let node = nodes.swap_remove(self.random.below(nodes.len() as u64) as usize);
            match send(request(&node).timeout(TIMEOUT)).await {
                Ok(answer) if answer.status == 200 => {
                    self.shared.answers.fetch_add(1, Ordering::Relaxed);
                    return Some(answer);
                }
                Ok(answer) => {
                    errors.push(format!("{}: {}", answer.status, answer.text));
                    break;
                }
                Err(error) => errors.push(format!("{error:?}")),
            }
        }
        let failure = format!("{what}: {}", errors.join(" / "));
        self.shared.failures.lock().expect("no holder panics").push(failure);
        None
    }
}
