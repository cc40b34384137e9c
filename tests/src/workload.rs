//! Users that send requests to a cluster with faults, and the recorded responses.
//!
//! Each user has a profile that is written and read. Each has a session that is used, refreshed and
//! later revoked, through random nodes. Requests continue during faults, and a late response counts
//! as lost.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reqwest::Method;
use serde_json::json;
use tokio::task::JoinSet;

use crate::history::Register;
use crate::node::{Api, send};
use crate::random::SeededRandom;
use crate::response::Response;
use crate::users::{PASSWORD, Session, User};
use crate::write_budget::WriteBudget;

/// Timeout of a request.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Value of a session's register after its revocation.
const REVOKED: u64 = 1;

/// A user with recorded operations.
#[derive(Clone)]
struct WorkloadUser {
    user: User,
    session: Session,
    session_id: String,
    /// An organization whose only member is the user.
    organization: String,
    profile: Register,
    validity: Register,
}

/// Running users, until they are stopped.
pub struct Workload {
    users: Vec<WorkloadUser>,
    tasks: JoinSet<TaskReport>,
    stop: Arc<AtomicBool>,
}

/// Results of one task besides the registers.
#[derive(Default)]
struct TaskReport {
    /// Addresses of acknowledged registrations; each is also the idempotency key.
    registered: Vec<String>,
    /// Violated guarantees.
    violations: Vec<String>,
}

/// Results of all tasks.
pub struct Outcome {
    users: Vec<WorkloadUser>,
    registered: Vec<String>,
    violations: Vec<String>,
}

impl Workload {
    /// Starts `count` users, whose random choices depend on the seed.
    pub async fn start(nodes: &[Api], seed: u64, count: usize) -> Self {
        Self::with_budget(nodes, seed, count, &WriteBudget::unlimited()).await
    }

    /// Like [`Self::start`], with a limit on the writes.
    pub async fn with_budget(nodes: &[Api], seed: u64, count: usize, budget: &WriteBudget) -> Self {
        let mut users = Vec::new();
        for number in 0..count {
            let user = User::register(nodes[0].clone(), &format!("w{seed}-{number}")).await;
            let session = user.log_in().await;
            let session_id = session.id().await;
            let profile = Register::default();
            let validity = Register::default();
            let organization = session.creates_organization(&format!("w{seed}-{number}")).await;
            users.push(WorkloadUser { user, session, session_id, organization, profile, validity });
        }
        let stop = Arc::new(AtomicBool::new(false));
        let mut tasks = JoinSet::new();
        for (number, user_state) in users.iter().enumerate() {
            for task in 0..4 {
                let random = SeededRandom::from_seed(seed ^ ((number as u64) << 32) ^ (task << 8));
                let worker = Worker {
                    user_state: user_state.clone(),
                    nodes: nodes.iter().map(Api::over_new_connections).collect(),
                    random,
                    budget: budget.clone(),
                    stop: stop.clone(),
                    report: TaskReport::default(),
                };
                match task {
                    0 => tasks.spawn(worker.refresh_tokens()),
                    1 => tasks.spawn(worker.register(format!("r{seed}-{number}"))),
                    _ => tasks.spawn(worker.read_and_write(task)),
                };
            }
        }
        Self { users, tasks, stop }
    }

    /// Revokes the sessions of some users. The first one remains, because replicas answer only for
    /// valid sessions.
    pub async fn revoke_some(&mut self, nodes: &[Api], random: &mut SeededRandom) {
        for user_state in self.users.iter().skip(1) {
            if random.below(2) == 0 {
                let node = nodes[random.below(nodes.len() as u64) as usize].over_new_connections();
                let user_state = user_state.clone();
                self.tasks.spawn(async move {
                    user_state.revoke(&node).await;
                    TaskReport::default()
                });
            }
        }
    }

    /// Waits until all tasks have finished their current request.
    pub async fn finish(self) -> Outcome {
        self.stop.store(true, Ordering::Relaxed);
        let reports = self.tasks.join_all().await;
        let mut registered = vec![];
        let mut violations = vec![];
        for report in reports {
            registered.extend(report.registered);
            violations.extend(report.violations);
        }
        Outcome { users: self.users, registered, violations }
    }
}

impl Outcome {
    /// Returns the number of responses.
    pub fn response_count(&self) -> usize {
        let answers = |user_state: &WorkloadUser| {
            user_state.profile.completed() + user_state.validity.completed()
        };
        self.registered.len() + self.users.iter().map(answers).sum::<usize>()
    }

    /// Returns the addresses of the acknowledged registrations.
    pub fn registered(&self) -> &[String] {
        &self.registered
    }

    /// Checks that the user of each acknowledged registration can log in.
    pub async fn verify_registrations(&self, nodes: &[Api]) {
        for (number, email) in self.registered.iter().enumerate() {
            let node = &nodes[number % nodes.len()];
            let login = node.login(email, PASSWORD).await;
            assert_eq!(login.status, 200, "{email} was registered and is lost: {}", login.text);
        }
    }

    /// Checks a recovered cluster against all responses.
    pub async fn verify(&self, nodes: &[Api]) {
        assert!(self.violations.is_empty(), "{:#?}", self.violations);
        self.verify_registrations(nodes).await;
        for user_state in &self.users {
            for node in nodes {
                user_state.read_profile(node).await;
            }
            for (what, register) in
                [("profile", &user_state.profile), ("session", &user_state.validity)]
            {
                assert!(
                    register.is_linearizable(),
                    "no truth explains the {what} of {}:\n{}",
                    user_state.user.email,
                    register.to_text()
                );
            }
        }
    }
}

impl WorkloadUser {
    fn request(&self, node: &Api, method: Method, path: &str) -> reqwest::RequestBuilder {
        node.request(method, path).bearer_auth(&self.session.access_token).timeout(TIMEOUT)
    }

    /// Reads the profile with the session.
    async fn read_profile(&self, node: &Api) {
        let value = self.profile.start_read();
        let valid = self.validity.start_read();
        let Ok(answer) = send(self.request(node, Method::GET, "/users/me")).await else { return };
        match answer.status {
            200 => {
                valid.complete_read(0);
                value.complete_read(number(answer.data()["firstName"].as_str()));
            }
            401 => valid.complete_read(REVOKED),
            _ => {}
        }
    }

    /// Lists the user's sessions. Unlike the profile, this response never comes from a cache.
    async fn read_sessions(&self, node: &Api) {
        let valid = self.validity.start_read();
        let Ok(answer) = send(self.request(node, Method::GET, "/sessions")).await else { return };
        match answer.status {
            200 => valid.complete_read(0),
            401 => valid.complete_read(REVOKED),
            _ => {}
        }
    }

    /// Reads the profile in the list of an organization's members, which no cache contains either.
    async fn read_members(&self, node: &Api) {
        let value = self.profile.start_read();
        let path = format!("/organizations/{}/members", self.organization);
        let Ok(answer) = send(self.request(node, Method::GET, &path)).await else { return };
        if answer.status == 200 {
            value.complete_read(number(answer.data()["members"][0]["firstName"].as_str()));
        }
    }

    /// Writes the profile with the session.
    async fn write_profile(&self, node: &Api, value: u64) {
        let written = self.profile.start_write(value);
        let valid = self.validity.start_read();
        let body = json!({ "firstName": format!("v{value}") });
        let request = self.request(node, Method::PUT, "/users/me").json(&body);
        let Ok(answer) = send(request).await else { return };
        match answer.status {
            200 => {
                valid.complete_read(0);
                written.complete_write();
            }
            401 => {
                valid.complete_read(REVOKED);
                written.is_rejected();
            }
            _ => {}
        }
    }

    /// Revokes the session from the other one.
    async fn revoke(&self, node: &Api) {
        let revoked = self.validity.start_write(REVOKED);
        let path = format!("/sessions/{}", self.session_id);
        let request = node.request(Method::DELETE, &path);
        let request = request.bearer_auth(&self.user.session.access_token).timeout(TIMEOUT);
        let Ok(answer) = send(request).await else { return };
        if answer.status == 200 {
            revoked.complete_write();
        }
    }
}

/// One task of a user.
struct Worker {
    user_state: WorkloadUser,
    nodes: Vec<Api>,
    random: SeededRandom,
    budget: WriteBudget,
    stop: Arc<AtomicBool>,
    report: TaskReport,
}

impl Worker {
    fn is_running(&self) -> bool {
        !self.stop.load(Ordering::Relaxed)
    }

    fn node(&mut self) -> Api {
        self.nodes[self.random.below(self.nodes.len() as u64) as usize].clone()
    }

    async fn pause(&mut self) {
        // A pause keeps the history short enough for the check.
        tokio::time::sleep(Duration::from_millis(20 + self.random.below(60))).await;
    }

    /// Waits until the budget allows a write; returns false once the workload is stopped.
    async fn wait_for_budget(&mut self) -> bool {
        while self.is_running() && !self.budget.try_spend() {
            self.pause().await;
        }
        self.is_running()
    }

    async fn read_and_write(mut self, task: u64) -> TaskReport {
        for turn in 1.. {
            if !self.is_running() {
                break;
            }
            let node = self.node();
            match self.random.below(3) {
                0 if self.budget.try_spend() => {
                    self.user_state.write_profile(&node, task * 1_000_000 + turn).await;
                    // A stale read is most likely right after a write.
                    let other = self.node();
                    if turn % 2 == 0 {
                        self.user_state.read_profile(&other).await;
                    } else {
                        self.user_state.read_members(&other).await;
                    }
                }
                1 => self.user_state.read_sessions(&node).await,
                _ => self.user_state.read_profile(&node).await,
            }
            self.pause().await;
        }
        self.report
    }

    /// Uses each refresh token twice at once, through two nodes: both must return the same
    /// successor.
    async fn refresh_tokens(mut self) -> TaskReport {
        let mut token = self.user_state.user.session.refresh_token.clone();
        while self.wait_for_budget().await {
            let one = self.node();
            let other = self.node();
            let started = std::time::Instant::now();
            let (one, other) = tokio::join!(refresh(&one, &token), refresh(&other, &token));
            let successors: Vec<_> = [&one, &other]
                .into_iter()
                .flatten()
                .filter(|answer| answer.status == 200)
                .map(|answer| answer.text_of("refreshToken"))
                .collect();
            if successors.windows(2).any(|pair| pair[0] != pair[1]) {
                // A request that was delayed beyond the grace period has replaced the other successor.
                if started.elapsed().as_secs() >= 10 {
                    break;
                }
                self.report
                    .violations
                    .push(format!("one refresh token had two successors: {token}"));
            }
            match successors.into_iter().next() {
                Some(successor) => token = successor,
                // A request may still be under way, and would replace the successor of a retry. So this
                // session is no longer refreshed.
                None => break,
            }
            self.pause().await;
        }
        self.report
    }

    /// Registers users, and repeats each request with the same idempotency key until it is
    /// answered.
    async fn register(mut self, name: String) -> TaskReport {
        for turn in 0.. {
            let email = format!("{name}-{turn}@example.com");
            while self.wait_for_budget().await {
                let node = self.node();
                let request = node.request(Method::POST, "/auth/register").timeout(TIMEOUT);
                let body = json!({ "email": email, "password": PASSWORD });
                let request = request.header("Idempotency-Key", &email).json(&body);
                match send(request).await {
                    Ok(answer) if answer.status == 201 => {
                        self.report.registered.push(email.clone());
                        break;
                    }
                    Err(_) => {}
                    Ok(answer) if [503, 429].contains(&answer.status) => {}
                    Ok(answer) => {
                        let violation = format!("registering {email} was answered {}", answer.text);
                        self.report.violations.push(violation);
                        break;
                    }
                }
                self.pause().await;
            }
            if !self.is_running() {
                break;
            }
            self.pause().await;
        }
        self.report
    }
}

async fn refresh(node: &Api, token: &str) -> Option<Response> {
    let request = node.request(Method::POST, "/auth/refresh").timeout(TIMEOUT);
    send(request.json(&json!({ "refreshToken": token }))).await.ok()
}

/// Returns the number in a name such as `v12`, or 0.
fn number(name: Option<&str>) -> u64 {
    name.and_then(|name| name.strip_prefix('v')?.parse().ok()).unwrap_or_default()
}
