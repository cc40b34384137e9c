//! Delay from the response to a logout at the leader until the session's watcher at another node receives
//! `session.ended`, compared with a refresh in the same cluster.

use std::time::Instant;

use bytes::Bytes;
use futures::future::join_all;
use http_body_util::Full;
use hyper::Request;
use janua_tests::Node;
use janua_tests::cluster::Cluster;
use serde_json::json;
use tokio::net::TcpStream;
use tokio::task::JoinSet;

use super::super::clients::{Refresh, Register};
use super::super::streams::{open, read_until};
use super::super::{CONNECTIONS, UNTIL_DONE, cheap_logins, run_at};
use super::SHARDS;
use crate::Effort;
use crate::load::{Answer, Client, Pace, by_user, histogram, post, run};
use crate::table::{Table, median, spread};

const PATH: &str = "/sessions/current/stream";

/// Number of watchers that stay open. Each has its own session, so `sessions.streams` limits none.
const WATCHERS: usize = 10_000;

/// Ratio of these watchers to the further ones, whose sessions end in a round.
const ENDED_RATIO: usize = 10;

/// Refresh and access token.
type Tokens = (String, String);

/// A client that ends its sessions, and records the time of each response.
struct LogOut {
    sessions: Vec<Tokens>,
    answered: Vec<Instant>,
}

impl Client for LogOut {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let (refresh, access) = self.sessions.get(self.answered.len())?;
        Some(by_user(post("/auth/logout", json!({ "refreshToken": refresh }).to_string()), access))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        self.answered.push(Instant::now());
        answer.status == 200
    }
}

/// Registers at least `count` users. Returns the sessions of each connection.
async fn register(node: &Node, round: usize, count: usize) -> Vec<Vec<Tokens>> {
    let share = count.div_ceil(CONNECTIONS);
    let clients = (0..CONNECTIONS).map(|number| Register::new(round * CONNECTIONS + number, share));
    let address = node.api.address();
    let process = node.process_id();
    let (_, clients) = run(&address, process, clients.collect(), UNTIL_DONE, Pace::Flat).await;
    clients.into_iter().map(|client| client.tokens).collect()
}

/// Opens a stream for each session, in their order.
async fn watch(node: &Node, sessions: &[Vec<Tokens>]) -> Vec<TcpStream> {
    let address = node.api.address();
    let of_connection = async |sessions: &Vec<Tokens>| {
        let mut streams = Vec::new();
        for (_, token) in sessions {
            let mut stream = open(&address, PATH, &format!("Authorization: Bearer {token}")).await;
            let head = read_until(&mut stream, "\r\n\r\n").await;
            assert!(head.starts_with("HTTP/1.1 200"), "{head}");
            streams.push(stream);
        }
        streams
    };
    join_all(sessions.iter().map(of_connection)).await.into_iter().flatten().collect()
}

/// Ends sessions at one node. Returns the p99 of the delays of their watchers at another one, in milliseconds.
/// An event that arrives before the response has no delay.
async fn end(leader: &Node, other: &Node, sessions: Vec<Vec<Tokens>>) -> f64 {
    let mut watchers = JoinSet::new();
    for (number, mut stream) in watch(other, &sessions).await.into_iter().enumerate() {
        watchers.spawn(async move {
            read_until(&mut stream, "event: session.ended").await;
            (number, Instant::now())
        });
    }
    let clients = sessions.into_iter().map(|sessions| LogOut { sessions, answered: Vec::new() });
    let (_, clients) = run_at(leader, clients.collect(), UNTIL_DONE).await;
    let answered: Vec<_> = clients.into_iter().flat_map(|client| client.answered).collect();
    let mut delays = histogram();
    for (number, received) in watchers.join_all().await {
        let delay = received.saturating_duration_since(answered[number]);
        delays.saturating_record(delay.as_micros() as u64);
    }
    delays.value_at_quantile(0.99) as f64 / 1000.0
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let count = effort.users.min(WATCHERS);
    let work = format!(
        "three nodes: from a logout until its watcher at another node knows, {count} watchers"
    );
    let setup = || cheap_logins().with("http.max_connections", 100_000);
    let cluster = Cluster::with_setup(3, SHARDS, Box::new(setup)).await;
    let number = cluster.leader_of_the_default_tenant().await;
    let leader = cluster.node(number);
    let other = cluster.other_than(&[number]);
    if leader.api.get("/openapi.json").await.body["paths"][PATH].is_null() {
        return table.add_absent(&work);
    }
    let sessions = register(leader, 0, count).await;
    let _open = watch(other, &sessions).await;
    let mut refresh: Vec<_> =
        sessions.iter().map(|sessions| Refresh::with(vec![sessions[0].0.clone()])).collect();
    let mut ours = vec![];
    let mut theirs = vec![];
    for round in 1..=effort.rounds {
        let reference;
        (reference, refresh) = run_at(leader, refresh, effort.time).await;
        theirs.push(reference.quantile(0.99));
        let ended = register(leader, round, count.div_ceil(ENDED_RATIO)).await;
        ours.push(end(leader, other, ended).await);
    }
    let ratios: Vec<f64> = ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs).collect();
    table.add(
        &work,
        format!("p99 {:.2} ms", median(ours)),
        format!("refresh, 64 connections: p99 {:.2} ms", median(theirs)),
        spread(&ratios),
        "at most 5",
    );
}
