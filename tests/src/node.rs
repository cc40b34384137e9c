//! A node under test: the real program on free ports, in its own directory.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, RwLock};
use std::time::Duration;

use reqwest::Method;
use serde_json::{Value, json};
use tokio::sync::MutexGuard;

use crate::fault_injection::FaultInjection;
use crate::process::{Lines, Process};
use crate::response::Response;
use crate::setup::OPERATOR;
pub use crate::setup::Setup;
use crate::users::User;
use crate::wait;

/// Keys that a node prints when it founds a cluster.
#[derive(Debug, Clone, Default)]
pub struct Keys {
    /// `jpk_…`
    pub publishable: String,
    /// `jsk_…`
    pub secret: String,
    /// `jop_…`
    pub operator: String,
    /// `jrk_…`, if a start of this node has created it.
    pub recovery: Option<String>,
}

/// A running node. On drop, the process is killed and its directory removed.
pub struct Node {
    process: tokio::sync::Mutex<Process>,
    keys: Mutex<Keys>,
    setup: Setup,
    /// The node that `api` reaches instead, in the long run with lost responses.
    front: Option<Box<Self>>,
    /// The client for its API.
    pub api: Api,
    /// The log of all its runs.
    pub log: Lines,
}

impl Setup {
    /// Starts the node and waits until it is ready.
    pub async fn start(self) -> Node {
        let (setup, front) = self.split();
        let mut node = setup.start_unobserved();
        node.wait_until_ready().await;
        if let Some(front) = front {
            let front = front.start_with_log(node.log.clone());
            front.wait_until_ready().await;
            node.api = front.api.clone();
            node.front = Some(Box::new(front));
        }
        node
    }

    /// Starts the node, and does not wait.
    pub fn start_unobserved(self) -> Node {
        self.start_with_log(Lines::default())
    }

    fn start_with_log(mut self, log: Lines) -> Node {
        if self.needs_permission() {
            self = self.creates_cluster();
        }
        let process = self.run_with(&[], log.clone());
        let api = Api { base: Arc::default(), http: client(), tenant: None };
        Node { process: process.into(), keys: Mutex::default(), setup: self, front: None, api, log }
    }
}

impl Node {
    /// Starts a node with the default test settings.
    pub async fn start() -> Self {
        Self::prepare().start().await
    }

    /// Prepares a node with another value for `section.key`.
    pub fn with(key: &str, value: impl ToString) -> Setup {
        Self::prepare().with(key, value)
    }

    /// Prepares a node with the default test settings.
    pub fn prepare() -> Setup {
        Setup::default()
    }

    /// Starts a node with the default configuration.
    pub async fn as_shipped() -> Self {
        Self::prepare().as_shipped().start().await
    }

    /// Waits until the node has printed its address.
    pub async fn wait_until_listening(&self) {
        let mut process = self.process.lock().await;
        let listening = process.wait_for_event("listening").await;
        if let Some(founded) = process.output.event("founded") {
            *self.keys.lock().expect("no holder panics") = Keys {
                publishable: text(&founded["publishableKey"]),
                secret: text(&founded["secretKey"]),
                operator: text(&founded["operatorToken"]),
                recovery: None,
            };
        }
        if let Some(created) = process.output.event("recoveryKey") {
            self.keys.lock().expect("no holder panics").recovery =
                Some(text(&created["recoveryKey"]));
        }
        drop(process);
        if let Some(token) = self.setup.setting(OPERATOR) {
            self.keys.lock().expect("no holder panics").operator = token.into();
        }
        let base = format!("{}://{}", text(&listening["scheme"]), text(&listening["address"]));
        if self.front.is_none() {
            *self.api.base.write().expect("no holder panics") = base;
        }
    }

    /// Waits until the node accepts requests.
    pub async fn wait_until_ready(&self) {
        self.wait_until_listening().await;
        wait::until("the node is ready", async || {
            let ready = self.api.try_get("/health/ready").await.ok()?;
            (ready.status == 200).then_some(())
        })
        .await;
    }

    fn process(&self) -> MutexGuard<'_, Process> {
        self.process.try_lock().expect("a test starts or ends one node once")
    }

    /// Returns the process id.
    pub fn process_id(&self) -> u32 {
        self.process().id()
    }

    /// Returns the output of the current run.
    pub fn output(&self) -> Lines {
        self.process().output.clone()
    }

    /// Returns the keys of the new cluster.
    pub fn keys(&self) -> Keys {
        self.keys.lock().expect("no holder panics").clone()
    }

    /// Returns the data directory.
    pub fn data_dir(&self) -> PathBuf {
        self.setup.data_dir()
    }

    /// Returns a directory for the test, which is removed with the node.
    pub fn directory(&self) -> &Path {
        self.setup.directory.path()
    }

    /// Changes the cluster secrets of the running node, and waits until it has reloaded them.
    pub async fn reload_secrets(&self, secret: &str, previous: &str) {
        let reloads = || self.log.text().matches("cluster secrets reloaded").count();
        let before = reloads();
        self.setup.write_secrets(secret, previous);
        self.signal("HUP");
        wait::until("it has read the secrets", async || (reloads() > before).then_some(())).await;
    }

    /// Returns the fault injection of the node.
    pub fn faults(&self) -> &FaultInjection {
        self.setup.faults.as_ref().expect("it was prepared for that")
    }

    /// Kills it with signal 9.
    pub fn kill_9(&self) {
        self.process().kill_9();
    }

    /// Sends it a signal.
    pub fn signal(&self, name: &str) {
        self.process().signal(name);
    }

    /// Stops the node gracefully; returns its exit code.
    pub async fn stop(&self) -> Option<i32> {
        self.signal("TERM");
        self.wait_for_exit().await
    }

    /// Waits until the process exits; returns its exit code.
    pub async fn wait_for_exit(&self) -> Option<i32> {
        self.process.lock().await.wait_for_exit().await.code()
    }

    /// Restarts the node in the same directory.
    pub async fn restart(&self) {
        self.restart_with(&[]).await;
    }

    /// Returns the settings of the node, for another process with the same directory.
    pub fn setup(&self) -> &Setup {
        &self.setup
    }

    /// Restarts the node with more arguments, which override its settings.
    pub async fn restart_with(&self, arguments: &[&str]) {
        self.kill_9();
        *self.process() = self.setup.run_with(arguments, self.log.clone());
        self.wait_until_ready().await;
    }

    /// Restarts the node, and does not wait: it may need other nodes to become ready, or exit.
    pub fn restart_unobserved(&self) {
        self.kill_9();
        *self.process() = self.setup.run_with(&[], self.log.clone());
    }

    /// Creates a request with the tenant's secret key.
    pub fn server(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.api.request(method, path).header("X-API-Key", self.keys().secret)
    }

    /// Restarts the node without its data, as a replacement of itself. It joins through `member`.
    pub async fn restart_without_its_data(&self, member: &str) {
        self.kill_9();
        std::fs::remove_dir_all(self.data_dir()).expect("a data directory");
        self.restart_with(&["--set", &format!("cluster.join={member}"), "--replace"]).await;
    }

    /// Gives a tenant the host `acme.localhost`, and returns a client for it.
    pub async fn give_domain(&self, tenant: &str) -> Api {
        let url = self.api.base().replace("127.0.0.1", "acme.localhost");
        let path = format!("/admin/tenants/{tenant}");
        let body = json!({ "publicUrl": url });
        self.operator(Method::PATCH, &path, Some(body)).await.expect_ok(200);
        Api::new(&url)
    }

    /// Requests a change of the default tenant's settings.
    pub async fn try_configure(&self, settings: Value) -> Response {
        let request = self.api.request(Method::PATCH, "/admin/tenants/default");
        let request = request.bearer_auth(self.keys().operator);
        answer(request.json(&json!({ "settings": settings }))).await
    }

    /// Changes the default tenant's settings.
    pub async fn configure(&self, settings: Value) {
        self.try_configure(settings).await.expect_ok(200);
    }

    /// Returns the value of a series of `/metrics`, such as `janua_ready`.
    pub async fn metric(&self, series: &str) -> Option<f64> {
        let metrics = self.api.get("/metrics").await.text;
        metrics.lines().find_map(|line| line.strip_prefix(series)?.strip_prefix(' ')?.parse().ok())
    }

    /// Registers a user.
    pub async fn register(&self, name: &str) -> User {
        User::register(self.api.clone(), name).await
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.process.get_mut().kill_9();
        if std::thread::panicking() {
            eprintln!("--- the node's log ---\n{}\n---", self.log.text());
        }
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// Creates a client with its own connections.
///
/// It discards an idle connection before a node does (`http.idle_timeout`, 75 seconds). A test that waits for
/// a command does not notice a closed connection, and its next request on it would fail.
pub fn client() -> reqwest::Client {
    let client = reqwest::Client::builder()
        .pool_idle_timeout(Duration::from_secs(60))
        .no_proxy()
        .resolve("acme.localhost", ([127, 0, 0, 1], 0).into())
        .tls_danger_accept_invalid_certs(true)
        .redirect(reqwest::redirect::Policy::none())
        .timeout(Duration::from_secs(60))
        .build();
    client.expect("a client")
}

/// Client for the API of a node; it follows the node to another port after a restart.
#[derive(Clone)]
pub struct Api {
    base: Arc<RwLock<String>>,
    http: reqwest::Client,
    tenant: Option<String>,
}

impl Api {
    /// Creates a client for a base URL.
    pub fn new(base: &str) -> Self {
        Self { base: Arc::new(base.to_owned().into()), http: client(), tenant: None }
    }

    /// Returns scheme, host and port.
    pub fn base(&self) -> String {
        self.base.read().expect("no holder panics").clone()
    }

    /// Returns host and port.
    pub fn address(&self) -> String {
        self.base().split_once("://").expect("a URL").1.to_owned()
    }

    /// Returns a client of the same node with new connections.
    pub fn over_new_connections(&self) -> Self {
        Self { http: client(), ..self.clone() }
    }

    /// Returns a client whose requests name a tenant.
    pub fn for_tenant(&self, tenant: &str) -> Self {
        Self { tenant: Some(tenant.into()), ..self.clone() }
    }

    /// Returns a client for another listener without TLS.
    pub fn at(&self, address: &str) -> Self {
        Self { base: Arc::new(format!("http://{address}").into()), ..self.clone() }
    }

    /// Creates a request.
    pub fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        let request = self.http.request(method, format!("{}{path}", self.base()));
        self.tenant.iter().fold(request, |request, tenant| request.header("X-Tenant-ID", tenant))
    }

    /// Sends a `GET` request that must be answered.
    pub async fn get(&self, path: &str) -> Response {
        self.try_get(path).await.unwrap_or_else(|error| panic!("GET {path}: {error:?}"))
    }

    /// Sends a `GET` request that may fail.
    pub async fn try_get(&self, path: &str) -> reqwest::Result<Response> {
        send(self.request(Method::GET, path)).await
    }

    /// Sends a `POST` request with a JSON body that must be answered.
    pub async fn post(&self, path: &str, body: Value) -> Response {
        let answer = self.try_post(path, body).await;
        answer.unwrap_or_else(|error| panic!("POST {path}: {error:?}"))
    }

    /// Sends a `POST` request with a JSON body that may fail.
    pub async fn try_post(&self, path: &str, body: Value) -> reqwest::Result<Response> {
        send(self.request(Method::POST, path).json(&body)).await
    }

    /// Sends a registration.
    pub async fn registration(&self, email: &str, password: &str) -> Response {
        self.post("/auth/register", json!({ "email": email, "password": password })).await
    }

    /// Sends a login.
    pub async fn login(&self, email: &str, password: &str) -> Response {
        self.post("/auth/login", json!({ "email": email, "password": password })).await
    }

    /// Sends a refresh.
    pub async fn refresh(&self, token: &str) -> Response {
        self.post("/auth/refresh", json!({ "refreshToken": token })).await
    }

    /// Requests the profile of a token's owner.
    pub async fn me(&self, token: &str) -> Response {
        answer(self.request(Method::GET, "/users/me").bearer_auth(token)).await
    }
}

/// Sends a request and reloads the response.
pub async fn send(request: reqwest::RequestBuilder) -> reqwest::Result<Response> {
    Response::read(request.send().await?).await
}

/// Sends a request that must be answered, and reloads the response.
pub async fn answer(request: reqwest::RequestBuilder) -> Response {
    send(request).await.unwrap_or_else(|error| panic!("no answer: {error:?}"))
}
