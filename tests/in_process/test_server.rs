//! Test setup with the HTTP layer, real actors and storage.

use janua_tests::visitor::FORM_TOKEN;
use std::sync::Arc;

use http::Request;
use http::request::Builder;
use janua_actors::cluster::bootstrap::Bootstrap;
use janua_actors::runtime::{Options, Runtime};
use janua_base::encryption::Key;
use janua_base::version::NEWEST;
use janua_engine::{Components, Logic, Shards};
use janua_http::app::App;
use janua_http::capability::Capability;
use janua_http::settings::Settings;
use janua_services::clock::{SharedClock, SystemClock};
use janua_services::hashing::Cost;
use janua_state::frame::feature_set::Feature;
use janua_storage::replication::StateMachine;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::{TestResponse, send, services};

/// A password that every policy accepts.
pub const PASSWORD: &str = "SecurePassword123!";

/// A node with the HTTP layer, real actors and storage.
pub struct TestServer {
    /// State of the HTTP layer.
    pub app: Arc<App>,
    /// The records, for state that no endpoint can create.
    pub shards: Arc<Shards>,
    /// Publishable API key, `jpk_…`
    pub publishable: String,
    /// Secret API key, `jsk_…`
    pub secret: String,
    /// Operator token, `jop_…`
    pub operator: String,
    _data: TempDir,
}

impl TestServer {
    pub async fn new() -> Self {
        Self::with(|_| {}).await
    }

    pub async fn with(change: impl FnOnce(&mut Settings)) -> Self {
        Self::dated_by(SystemClock::default(), change).await
    }

    /// Creates a node with the given clock.
    pub async fn dated_by(clock: SystemClock, change: impl FnOnce(&mut Settings)) -> Self {
        Self::start(clock, change, janua::endpoints(), StateMachine).await
    }

    /// Creates a node that also serves the endpoints of an extension.
    pub async fn with_extension(extension: Capability) -> Self {
        let mut capabilities = janua::endpoints();
        capabilities.push(extension);
        Self::start(SystemClock::default(), |_| {}, capabilities, StateMachine).await
    }

    /// Creates a node that applies its log entries with this logic.
    pub async fn with_logic(logic: impl Logic, change: impl FnOnce(&mut Settings)) -> Self {
        Self::start(SystemClock::default(), change, janua::endpoints(), logic).await
    }

    async fn start(
        clock: SystemClock,
        change: impl FnOnce(&mut Settings),
        capabilities: Vec<Capability>,
        logic: impl Logic,
    ) -> Self {
        let data = tempfile::tempdir().unwrap();
        let options = janua_engine::Options::new(data.path());
        let storage = janua_engine::Options { shards: 1, agreed: NEWEST, ..options };
        janua::register_extensions();
        let shards = Arc::new(Shards::open(storage, Components::new(logic)).await.unwrap());
        let clock: SharedClock = Arc::new(clock);
        let cost = Cost { memory_kib: 64, iterations: 1, parallelism: 1 };
        let mut options =
            Options { cost, extensions: janua::actors(Default::default()), ..Options::default() };
        options.defaults.organizations.self_service = Feature::ALL.into();
        let key = Key::new([9; 32]);
        let runtime = Runtime::start(shards.clone(), key, clock.clone(), options).await.unwrap();
        let founding = runtime.create_cluster(Bootstrap::default()).await.unwrap().unwrap();
        let mut settings = Settings::default();
        settings.rates.authentication = "1000/min".parse().unwrap();
        change(&mut settings);
        let services = janua_http::app::Services { clock, ..services() };
        let app = App::new(settings, services, capabilities).unwrap();
        janua_http::server::open(&app, runtime);
        Self {
            app,
            shards,
            publishable: founding.publishable_key.expose().into(),
            secret: founding.secret_key.expose().into(),
            operator: founding.operator_token.expose().into(),
            _data: data,
        }
    }

    pub async fn post(&self, path: &str, body: Value) -> TestResponse {
        self.send(Request::post(path), &body).await
    }

    pub async fn send(&self, request: Builder, body: &Value) -> TestResponse {
        let request = request.header("content-type", "application/json");
        send(&self.app, request, &body.to_string()).await
    }

    pub async fn register(&self, email: &str) -> Value {
        let body = json!({ "email": email, "password": PASSWORD, "firstName": "John" });
        let answer = self.post("/auth/register", body).await;
        assert_eq!(answer.status, 201, "{answer:?}");
        answer.json()["data"].clone()
    }

    pub async fn log_in(&self, email: &str) -> Value {
        let answer = self.post("/auth/login", json!({ "email": email, "password": PASSWORD }));
        let answer = answer.await;
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.json()["data"].clone()
    }

    /// Signs in on the hosted page. Returns the `Cookie` header of the browser.
    pub async fn sign_in(&self, email: &str) -> String {
        let request = Request::post("/ui/sign-in").header("cookie", "janua-form=f");
        let request = request.header("content-type", "application/x-www-form-urlencoded");
        let fields = format!("formToken={FORM_TOKEN}&email={email}&password={PASSWORD}");
        let answer = send(&self.app, request, &fields).await;
        format!("{}; janua-form=f", answer.header("set-cookie").split(';').next().unwrap())
    }

    pub async fn get(&self, path: &str, token: &str) -> TestResponse {
        send(&self.app, bearing(Request::get(path), token), "").await
    }
}

/// Adds a bearer token to a request.
pub fn bearing(request: Builder, token: &str) -> Builder {
    request.header("authorization", format!("Bearer {token}"))
}

/// Returns the access token in the data of a login.
pub fn token(data: &Value) -> String {
    data["session"]["accessToken"].as_str().unwrap().to_owned()
}
