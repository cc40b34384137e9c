//! The load generator. Each client has its own keep-alive connection and one request in flight.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use hdrhistogram::Histogram;
use http_body_util::{BodyExt, Full};
use hyper::client::conn::http1::{self, SendRequest};
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST, HeaderMap, HeaderName, HeaderValue};
use hyper::{Method, Request, StatusCode};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use crate::machine::cpu_of;

/// A response.
pub struct Answer {
    /// Status of the response.
    pub status: StatusCode,
    /// Headers of the response.
    pub headers: HeaderMap,
    /// Body of the response.
    pub body: Bytes,
}

/// A client, which creates requests and evaluates responses.
pub trait Client: Send + 'static {
    /// Returns the next request; `None` ends the client.
    fn next(&mut self) -> Option<Request<Full<Bytes>>>;

    /// Evaluates a response; returns true if it is successful.
    fn answered(&mut self, answer: Answer) -> bool;
}

/// Result of a measurement.
pub struct Measured {
    /// Number of successful responses.
    pub good: u64,
    /// Number of other responses.
    pub bad: u64,
    /// Duration of the measurement.
    pub elapsed: Duration,
    /// Latencies of successful responses in microseconds, up to the end of the response.
    pub latency: Histogram<u64>,
    /// Latencies of other responses.
    pub bad_latency: Histogram<u64>,
    /// CPU time of each process of the target.
    pub cpu: Vec<Duration>,
}

impl Measured {
    /// Returns the successful responses per second.
    pub fn rate(&self) -> f64 {
        self.good as f64 / self.elapsed.as_secs_f64()
    }

    /// Returns the CPU time of all processes per response in microseconds.
    pub fn cpu_each(&self) -> f64 {
        (0..self.cpu.len()).map(|index| self.cpu_each_of(index)).sum()
    }

    /// Returns the CPU time of one process per response in microseconds.
    pub fn cpu_each_of(&self, index: usize) -> f64 {
        self.cpu[index].as_secs_f64() * 1e6 / (self.good + self.bad).max(1) as f64
    }

    /// Returns a quantile of the latencies of successful responses in milliseconds.
    pub fn quantile(&self, quantile: f64) -> f64 {
        self.latency.value_at_quantile(quantile) as f64 / 1000.0
    }

    /// Formats the result for the table. The shares of several processes follow their sum, the largest first.
    pub fn summary(&self) -> String {
        let mut shares: Vec<_> = (0..self.cpu.len()).map(|index| self.cpu_each_of(index)).collect();
        shares.sort_by(|one, next| next.total_cmp(one));
        let shares: Vec<_> = shares.iter().map(|share| format!("{share:.1}")).collect();
        let shares =
            if shares.len() > 1 { format!(" ({})", shares.join(" + ")) } else { String::new() };
        format!(
            "{:.0}/s, {:.0} µs CPU each{shares}, p50 {:.2} ms, p99 {:.2} ms",
            self.rate(),
            self.cpu_each(),
            self.quantile(0.5),
            self.quantile(0.99)
        )
    }
}

/// Counters of one client.
struct Counts {
    good: u64,
    bad: u64,
    latency: Histogram<u64>,
    bad_latency: Histogram<u64>,
}

impl Counts {
    fn new() -> Self {
        Self { good: 0, bad: 0, latency: histogram(), bad_latency: histogram() }
    }

    fn record(&mut self, good: bool, took: Duration) {
        let micros = took.as_micros() as u64;
        let (count, histogram) = if good {
            (&mut self.good, &mut self.latency)
        } else {
            (&mut self.bad, &mut self.bad_latency)
        };
        *count += 1;
        histogram.saturating_record(micros);
    }
}

/// Creates a histogram of times up to two minutes, in microseconds.
pub fn histogram() -> Histogram<u64> {
    Histogram::new_with_bounds(1, 120_000_000, 3).expect("the bounds are in order")
}

/// Timing of requests.
#[derive(Debug, Clone, Copy)]
pub enum Pace {
    /// Immediately after the previous response.
    Flat,
    /// At fixed intervals, independent of response times.
    Every(Duration),
}

/// The servers under load.
pub struct Target {
    /// Addresses, which clients use in turn.
    pub addresses: Vec<String>,
    /// Process ids of the servers, for their CPU time.
    pub processes: Vec<u32>,
}

impl Target {
    fn cpu(&self) -> Vec<Duration> {
        self.processes.iter().map(|process| cpu_of(*process)).collect()
    }
}

/// Runs clients against a server until the time is over or they have no more requests. Returns the
/// clients for the next round.
pub async fn run<C: Client>(
    address: &str,
    process: u32,
    clients: Vec<C>,
    time: Duration,
    pace: Pace,
) -> (Measured, Vec<C>) {
    let target = Target { addresses: vec![address.into()], processes: vec![process] };
    run_on(&target, clients, time, pace).await
}

/// Runs clients against several servers.
pub async fn run_on<C: Client>(
    target: &Target,
    clients: Vec<C>,
    time: Duration,
    pace: Pace,
) -> (Measured, Vec<C>) {
    let mut connected = Vec::new();
    for (client, address) in clients.into_iter().zip(target.addresses.iter().cycle()) {
        connected.push((connect(address).await, client));
    }
    let before = target.cpu();
    let begun = Instant::now();
    let mut tasks = JoinSet::new();
    let count = connected.len() as u32;
    for (number, (connection, client)) in connected.into_iter().enumerate() {
        let offset = match pace {
            Pace::Flat => Duration::ZERO,
            Pace::Every(apart) => apart * number as u32 / count,
        };
        tasks.spawn(drive(connection, client, begun, time, pace, offset));
    }
    let results = tasks.join_all().await;
    let mut measured = Measured {
        good: 0,
        bad: 0,
        elapsed: begun.elapsed(),
        latency: histogram(),
        bad_latency: histogram(),
        cpu: target
            .cpu()
            .iter()
            .zip(before)
            .map(|(after, before)| after.saturating_sub(before))
            .collect(),
    };
    let mut clients = Vec::new();
    for (counts, client) in results {
        measured.good += counts.good;
        measured.bad += counts.bad;
        measured.latency += counts.latency;
        measured.bad_latency += counts.bad_latency;
        clients.push(client);
    }
    (measured, clients)
}

async fn drive<C: Client>(
    mut connection: SendRequest<Full<Bytes>>,
    mut client: C,
    begun: Instant,
    time: Duration,
    pace: Pace,
    offset: Duration,
) -> (Counts, C) {
    let mut counts = Counts::new();
    let mut due = begun + offset;
    while begun.elapsed() < time {
        if let Pace::Every(apart) = pace {
            tokio::time::sleep_until(due.into()).await;
            due += apart;
        }
        let Some(request) = client.next() else { break };
        let sent = Instant::now();
        let answer = send(&mut connection, request).await;
        counts.record(client.answered(answer), sent.elapsed());
    }
    (counts, client)
}

async fn connect(address: &str) -> SendRequest<Full<Bytes>> {
    let stream = TcpStream::connect(address).await.expect("the server accepts");
    stream.set_nodelay(true).expect("a socket option");
    let (sender, connection) = http1::handshake(TokioIo::new(stream)).await.expect("a handshake");
    // Ends with its sender.
    tokio::runtime::Handle::current().spawn(connection);
    sender
}

async fn send(connection: &mut SendRequest<Full<Bytes>>, request: Request<Full<Bytes>>) -> Answer {
    connection.ready().await.expect("the connection is kept alive");
    let response = connection.send_request(request).await.expect("an answer");
    let (parts, body) = response.into_parts();
    let body = body.collect().await.expect("a whole answer").to_bytes();
    Answer { status: parts.status, headers: parts.headers, body }
}

/// Creates a `POST` request with a JSON body.
pub fn post(path: &str, body: String) -> Request<Full<Bytes>> {
    let request = Request::builder().method(Method::POST).uri(path);
    let request = request.header(HOST, "localhost").header(CONTENT_TYPE, "application/json");
    request.body(Full::from(body)).expect("a request")
}

/// Creates a `GET` request with a bearer token.
pub fn get(path: &str, token: &str) -> Request<Full<Bytes>> {
    let request = Request::builder().method(Method::GET).uri(path).header(HOST, "localhost");
    by_user(request.body(Full::default()).expect("a request"), token)
}

/// Adds a bearer token to a request.
pub fn by_user(request: Request<Full<Bytes>>, token: &str) -> Request<Full<Bytes>> {
    with_header(request, AUTHORIZATION, &format!("Bearer {token}"))
}

/// Adds the tenant's secret key to a request.
pub fn by_server(request: Request<Full<Bytes>>, key: &str) -> Request<Full<Bytes>> {
    with_header(request, HeaderName::from_static("x-api-key"), key)
}

/// Adds the id of a tenant to a request.
pub fn for_tenant(request: Request<Full<Bytes>>, tenant: &str) -> Request<Full<Bytes>> {
    with_header(request, HeaderName::from_static("x-tenant-id"), tenant)
}

/// Adds an `Idempotency-Key` that no other request has.
pub fn with_new_key(request: Request<Full<Bytes>>) -> Request<Full<Bytes>> {
    static KEYS: AtomicU64 = AtomicU64::new(0);
    let key = format!("{:032x}", KEYS.fetch_add(1, Ordering::Relaxed));
    with_header(request, HeaderName::from_static("idempotency-key"), &key)
}

fn with_header(
    mut request: Request<Full<Bytes>>,
    name: HeaderName,
    value: &str,
) -> Request<Full<Bytes>> {
    request.headers_mut().insert(name, HeaderValue::from_str(value).expect("a header"));
    request
}
