//! Load of a hostile customer on the pools of a node. It goes to this machine only, and ends when it is dropped.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::time::Duration;

use futures::future::join_all;
use reqwest::{Method, RequestBuilder};
use serde_json::json;
use tokio::io::{copy, sink};
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::customers::Customer;
use crate::node::send;
use crate::response::Response;
use crate::users::Session;

/// Pause of a client after an error.
const PAUSE: Duration = Duration::from_millis(250);

/// Default of `webhooks.per_organization`.
pub const WEBHOOKS_PER_ORGANIZATION: usize = 20;

/// A server that accepts connections and never responds.
pub struct SilentServer {
    /// URL of the server.
    pub base: String,
    counts: Arc<Connections>,
    _serving: JoinSet<()>,
}

#[derive(Default)]
struct Connections {
    accepted: AtomicUsize,
    closed: AtomicUsize,
}

impl SilentServer {
    /// Starts the server on a free port.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let base = format!("http://{}", listener.local_addr().expect("its address"));
        let counts = Arc::<Connections>::default();
        let mut serving = JoinSet::new();
        let shared = counts.clone();
        serving.spawn(async move {
            let mut connections = JoinSet::new();
            while let Ok((mut stream, _)) = listener.accept().await {
                shared.accepted.fetch_add(1, Relaxed);
                let counts = shared.clone();
                connections.spawn(async move {
                    copy(&mut stream, &mut sink()).await.ok();
                    counts.closed.fetch_add(1, Relaxed);
                });
            }
        });
        Self { base, counts, _serving: serving }
    }

    /// Number of connections so far.
    pub fn accepted(&self) -> usize {
        self.counts.accepted.load(Relaxed)
    }

    /// Number of connections that their clients have closed.
    pub fn closed(&self) -> usize {
        self.counts.closed.load(Relaxed)
    }
}

/// Clients that repeat a request.
pub struct Flood {
    responses: Arc<Responses>,
    _clients: JoinSet<()>,
}

#[derive(Default)]
struct Responses {
    served: AtomicUsize,
    rejected: AtomicUsize,
}

impl Flood {
    /// Starts clients. `request` receives a number that no other request of the process has.
    pub fn start(
        count: usize,
        request: impl Fn(usize) -> RequestBuilder + Send + Sync + 'static,
    ) -> Self {
        static NUMBER: AtomicUsize = AtomicUsize::new(0);
        let request = Arc::new(request);
        let responses = Arc::<Responses>::default();
        let mut clients = JoinSet::new();
        for _ in 0..count {
            let request = request.clone();
            let responses = responses.clone();
            clients.spawn(async move {
                loop {
                    let response = send(request(NUMBER.fetch_add(1, Relaxed))).await;
                    let status = response.map_or(0, |response| response.status);
                    if (200..300).contains(&status) {
                        responses.served.fetch_add(1, Relaxed);
                    } else {
                        responses.rejected.fetch_add(usize::from(status == 503), Relaxed);
                        // Immediate retries would take the processor from the node under test.
                        tokio::time::sleep(PAUSE).await;
                    }
                }
            });
        }
        Self { responses, _clients: clients }
    }

    /// Creates users with passwords by SCIM. The domain of the customer must be verified.
    pub async fn of_passwords(customer: &Customer, count: usize) -> Self {
        let issued = customer.send(Method::POST, "/scim/token", json!({})).await;
        let token = issued.text_of("token");
        let api = customer.owner.api.clone();
        let domain = customer.domain.clone();
        Self::start(count, move |number| {
            let user = json!({
                "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
                "userName": format!("user-{number}@{domain}"),
                "password": "SecurePassword123!",
            });
            api.request(Method::POST, "/scim/v2/Users").bearer_auth(&token).json(&user)
        })
    }

    /// Creates connections in these organizations, each with another silent issuer.
    pub fn of_issuers(
        owner: &Session,
        organizations: &[String],
        silent: &SilentServer,
        count: usize,
    ) -> Self {
        let owner = owner.clone();
        let organizations = organizations.to_vec();
        let base = silent.base.clone();
        Self::start(count, move |number| {
            let organization = &organizations[number % organizations.len()];
            let path = format!("/organizations/{organization}/connections");
            let issuer = format!("{base}/{number}");
            let connection = json!({ "type": "oidc", "issuer": issuer, "clientId": "client" });
            owner.request(Method::POST, &path).json(&connection)
        })
    }

    /// Number of successful responses.
    pub fn served(&self) -> usize {
        self.responses.served.load(Relaxed)
    }

    /// Number of responses with status 503.
    pub fn rejected(&self) -> usize {
        self.responses.rejected.load(Relaxed)
    }
}

impl Session {
    /// Creates a webhook that receives the changes of an organization.
    pub async fn creates_webhook(&self, organization: &str, url: &str) -> Response {
        let webhook = json!({ "url": url, "events": ["organization.updated"] });
        self.within(organization, Method::POST, "/webhooks", Some(webhook)).await
    }

    /// Creates webhooks in as many new organizations as they need. Returns the organizations.
    pub async fn creates_webhooks(&self, url: &str, count: usize) -> Vec<String> {
        let mut organizations = Vec::new();
        for first in (0..count).step_by(WEBHOOKS_PER_ORGANIZATION) {
            let id = self.creates_organization(&format!("Hooks {first}")).await;
            let some = first..count.min(first + WEBHOOKS_PER_ORGANIZATION);
            for created in join_all(some.map(|_| self.creates_webhook(&id, url))).await {
                created.expect_ok(201);
            }
            organizations.push(id);
        }
        organizations
    }

    /// Renames an organization, which causes an event for its webhooks.
    pub async fn renames(&self, organization: &str, name: &str) {
        let path = format!("/organizations/{organization}");
        self.put(&path, json!({ "name": name })).await.expect_ok(200);
    }
}
