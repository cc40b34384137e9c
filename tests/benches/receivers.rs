//! Receivers of webhooks. Each has an address of its own, and records the order and the delay of the events.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use hdrhistogram::Histogram;
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::TokioIo;
use janua_base::ids::EventId;
use time::OffsetDateTime;
use tokio::net::TcpListener;
use tokio::task::JoinSet;

use crate::load::histogram;

/// Behaviour of a receiver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Behaviour {
    /// It accepts every event at once.
    Healthy,
    /// It accepts every event after this time.
    Slow(Duration),
    /// It returns an error.
    Failing,
    /// It never responds.
    Silent,
}

/// Events that a receiver has accepted.
pub struct Received {
    /// Number of requests.
    pub requests: u64,
    /// Sequence numbers of the events with their ids, in the order of their first arrival.
    pub events: Vec<(u64, EventId)>,
    /// Number of requests that were neither the next event nor a repetition of an earlier one.
    pub misplaced: u64,
    /// Time from the creation of each event to its first arrival, in microseconds.
    pub delays: Histogram<u64>,
}

/// A running receiver; ended when dropped.
pub struct Receiver {
    pub url: String,
    received: Arc<Mutex<Received>>,
    _serving: JoinSet<()>,
}

impl Receiver {
    /// Starts a receiver on a free port.
    pub async fn start(behaviour: Behaviour) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let url = format!("http://{}/", listener.local_addr().expect("its address"));
        let nothing =
            Received { requests: 0, events: Vec::new(), misplaced: 0, delays: histogram() };
        let received = Arc::new(Mutex::new(nothing));
        let mut serving = JoinSet::new();
        serving.spawn(serve(listener, behaviour, received.clone()));
        Self { url, received, _serving: serving }
    }

    /// Reads the received events.
    pub fn read<T>(&self, read: impl FnOnce(&Received) -> T) -> T {
        read(&self.received.lock().expect("no holder panics"))
    }
}

async fn serve(listener: TcpListener, behaviour: Behaviour, received: Arc<Mutex<Received>>) {
    let mut connections = JoinSet::new();
    loop {
        let Ok((stream, _)) = listener.accept().await else { continue };
        stream.set_nodelay(true).expect("a socket option");
        let received = received.clone();
        connections.spawn(async move {
            let service = service_fn(|request| respond(request, behaviour, &received));
            // The sender may break off at any time.
            http1::Builder::new().serve_connection(TokioIo::new(stream), service).await.ok();
        });
        while connections.try_join_next().is_some() {}
    }
}

async fn respond(
    request: Request<Incoming>,
    behaviour: Behaviour,
    received: &Mutex<Received>,
) -> Result<Response<Full<Bytes>>, hyper::Error> {
    let id = request.headers().get("webhook-id").and_then(|id| id.to_str().ok()?.parse().ok());
    let body = request.into_body().collect().await?.to_bytes();
    let mut response = Response::new(Full::default());
    match behaviour {
        Behaviour::Healthy => {}
        Behaviour::Slow(time) => tokio::time::sleep(time).await,
        Behaviour::Failing => *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR,
        Behaviour::Silent => std::future::pending().await,
    }
    if behaviour != Behaviour::Failing {
        let event = id.zip(sequence(&body)).expect("an event with an id and a sequence number");
        received.lock().expect("no holder panics").add(event);
    }
    Ok(response)
}

/// Finds the sequence number, which is a field of the event itself.
fn sequence(body: &[u8]) -> Option<u64> {
    let text = std::str::from_utf8(body).ok()?;
    let (_, rest) = text.rsplit_once("\"sequence\":")?;
    rest[..rest.find([',', '}'])?].parse().ok()
}

impl Received {
    fn add(&mut self, (id, sequence): (EventId, u64)) {
        self.requests += 1;
        match self.events.binary_search_by_key(&sequence, |(known, _)| *known) {
            Ok(known) if self.events[known].1 == id => {}
            Err(end) if end == self.events.len() => {
                let now = OffsetDateTime::now_utc().unix_timestamp_nanos() / 1000;
                let delay = now - i128::from(id.time().unix_ms()) * 1000;
                self.delays.saturating_record(delay.max(0) as u64);
                self.events.push((sequence, id));
            }
            _ => self.misplaced += 1,
        }
    }
}
