//! The HTTP client of the simulated users. It sends requests to the ready nodes in turn, as a load
//! balancer would, at a limited rate. A request without a response is retried at the other nodes.

use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{MutexGuard, PoisonError};
use std::time::Duration;

use reqwest::{Method, RequestBuilder, StatusCode};
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::{Interval, MissedTickBehavior, interval};

use super::statistics::Counts;
use crate::failure::{Failure, failed};
use crate::reply::Envelope;

/// Timeout of a request; leader elections take less time.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Credentials of a request.
#[derive(Debug, Clone, Copy)]
pub enum Credential<'a> {
    /// `X-API-Key`.
    Key(&'a str),
    /// `Authorization: Bearer`.
    Bearer(&'a str),
}

/// A request.
#[derive(Debug)]
pub struct Request<'a> {
    /// HTTP method; a POST gets an `Idempotency-Key`.
    pub method: Method,
    /// Path with a leading slash.
    pub path: &'a str,
    pub credential: Credential<'a>,
    /// JSON body; null for none.
    pub body: Value,
}

/// Result of a request.
#[derive(Debug)]
pub enum Outcome {
    /// Success, with `data` of the response.
    Success(Value),
    /// Rejection, with status and error code.
    Rejection(StatusCode, String),
    /// No response, or a temporary error: the outcome is unknown.
    Unknown,
}

/// Address and readiness of one node.
struct Target {
    base: String,
    ready: AtomicBool,
}

/// The client that all simulated users share.
pub struct Client {
    http: reqwest::Client,
    targets: Vec<Target>,
    turn: AtomicUsize,
    keys: AtomicU64,
    limiter: Mutex<Interval>,
    /// Request and write counters.
    counts: std::sync::Mutex<Counts>,
}

impl Client {
    /// Creates a client for these base URLs, with at most `rate` requests per second.
    pub fn new(bases: impl Iterator<Item = String>, rate: u32) -> Result<Self, Failure> {
        let http = reqwest::Client::builder()
            .no_proxy()
            .timeout(REQUEST_TIMEOUT)
            .redirect(reqwest::redirect::Policy::none())
            .build();
        let mut limiter = interval(Duration::from_secs(1) / rate);
        limiter.set_missed_tick_behavior(MissedTickBehavior::Delay);
        Ok(Self {
            http: http.map_err(failed)?,
            targets: bases.map(|base| Target { base, ready: AtomicBool::new(false) }).collect(),
            turn: AtomicUsize::new(0),
            keys: AtomicU64::new(0),
            limiter: Mutex::new(limiter),
            counts: Default::default(),
        })
    }

    /// Locks the counters.
    pub fn counts(&self) -> MutexGuard<'_, Counts> {
        self.counts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the number of nodes.
    pub fn nodes(&self) -> usize {
        self.targets.len()
    }

    /// Records the readiness of a node.
    pub fn mark(&self, node: usize, ready: bool) {
        self.targets[node].ready.store(ready, Ordering::Relaxed);
    }

    /// Returns true if the last readiness check succeeded.
    pub fn is_ready(&self, node: usize) -> bool {
        self.targets[node].ready.load(Ordering::Relaxed)
    }

    /// Creates a request to one node, outside of rate limit and counters.
    pub fn request(&self, node: usize, method: Method, path: &str) -> RequestBuilder {
        self.http.request(method, format!("{}{path}", self.targets[node].base))
    }

    /// Sends a request to a node other than `excluded`. Without a response, it is retried at each
    /// further node with the same `Idempotency-Key`. Returns the last node that was tried.
    pub async fn send(&self, request: &Request<'_>, excluded: Option<usize>) -> (usize, Outcome) {
        let key = format!("demo-{}", self.keys.fetch_add(1, Ordering::Relaxed));
        let mut last = (0, Outcome::Unknown);
        for (attempt, node) in self.candidates(excluded).into_iter().enumerate() {
            if attempt == 1 {
                self.counts().retried += 1;
            }
            last = (node, self.send_to(node, request, &key).await);
            if !matches!(last.1, Outcome::Unknown) {
                break;
            }
        }
        match last.1 {
            Outcome::Unknown => self.counts().failed += 1,
            _ => self.counts().answered += 1,
        }
        last
    }

    /// Returns the nodes other than `excluded` in turn, the ready ones first.
    fn candidates(&self, excluded: Option<usize>) -> Vec<usize> {
        let turn = self.turn.fetch_add(1, Ordering::Relaxed);
        let count = self.targets.len();
        let nodes = (0..count).map(|step| turn.wrapping_add(step) % count);
        let (ready, unready): (Vec<_>, Vec<_>) =
            nodes.filter(|node| Some(*node) != excluded).partition(|node| self.is_ready(*node));
        [ready, unready].concat()
    }

    async fn send_to(&self, node: usize, request: &Request<'_>, key: &str) -> Outcome {
        self.limiter.lock().await.tick().await;
        let mut builder = self.request(node, request.method.clone(), request.path);
        builder = match request.credential {
            Credential::Key(key) => builder.header("X-API-Key", key),
            Credential::Bearer(token) => builder.bearer_auth(token),
        };
        if request.method == Method::POST {
            builder = builder.header("Idempotency-Key", key);
        }
        if !request.body.is_null() {
            builder = builder.json(&request.body);
        }
        outcome(builder).await.unwrap_or(Outcome::Unknown)
    }
}

async fn outcome(request: RequestBuilder) -> reqwest::Result<Outcome> {
    let response = request.send().await?;
    let status = response.status();
    if status.is_server_error() || status == StatusCode::TOO_MANY_REQUESTS {
        return Ok(Outcome::Unknown);
    }
    let body: Envelope = response.json().await?;
    if status.is_success() {
        return Ok(Outcome::Success(body.data.unwrap_or_default()));
    }
    let code = body.code().unwrap_or_default().to_owned();
    Ok(Outcome::Rejection(status, code))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn requests_go_to_the_ready_nodes_in_turn() {
        let bases = ["a", "b", "c"].map(str::to_owned).into_iter();
        let client = Client::new(bases, 1000).unwrap();
        for node in [0, 2] {
            client.mark(node, true);
        }
        let turns: Vec<_> = (0..3).map(|_| client.candidates(None)).collect();
        assert_eq!(turns, [[0, 2, 1], [2, 0, 1], [2, 0, 1]]);
        assert!((0..3).all(|_| client.candidates(Some(0)) == [2, 1]));
    }
}
