//! Restart of a node with many users and sessions, compared with etcd, and the first use of their tokens.

use std::time::{Duration, Instant};

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::Node;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{DecodingKey, Validation, decode, decode_header};
use serde_json::Value;

use super::clients::{Me, Refresh};
use super::population::{Population, cost, shuffle};
use super::{CONNECTIONS, UNTIL_DONE};
use crate::Effort;
use crate::etcd::{Etcd, Putter};
use crate::load::{Answer, Client, Pace, run_on};
use crate::table::{Table, median, spread};

/// Duration of the writes before a process is killed.
const WRITES: Duration = Duration::from_secs(1);

/// Number of verifications whose average time is the reference.
const VERIFICATIONS: u32 = 5_000;

/// Uses each access token of each connection once. Returns the CPU time of a use and of a verification, in microseconds.
async fn first_use(node: &Node, tokens: Vec<Vec<String>>) -> (f64, f64) {
    let verification = verification(node, tokens.iter().flatten().next().expect("a token")).await;
    let mut clients = tokens.into_iter().map(Me::once_with).collect();
    (cost(node, &mut clients, UNTIL_DONE).await, verification)
}

/// Refreshes sessions, and returns the new access tokens of each connection.
async fn refreshed_tokens(many: &mut Population, time: Duration) -> Vec<Vec<String>> {
    many.refresh = many.refresh.drain(..).map(Refresh::collecting).collect();
    cost(&many.node, &mut many.refresh, time).await;
    many.refresh.iter_mut().filter_map(|client| client.collected.take()).collect()
}

/// Returns the time of one verification of an access token in this process, in microseconds.
async fn verification(node: &Node, token: &str) -> f64 {
    let published = node.api.get("/.well-known/jwks.json").await;
    let keys: JwkSet = serde_json::from_value(published.body).expect("published keys");
    let header = decode_header(token).expect("a token");
    let key = keys.find(header.kid.as_deref().expect("a key id")).expect("a published key");
    let key = DecodingKey::from_jwk(key).expect("a usable key");
    let mut validation = Validation::new(header.alg);
    validation.validate_aud = false;
    let begun = Instant::now();
    for _ in 0..VERIFICATIONS {
        decode::<Value>(token, &key, &validation).expect("a valid token");
    }
    begun.elapsed().as_secs_f64() * 1e6 / f64::from(VERIFICATIONS)
}

/// An etcd client that puts a limited number of values.
struct Limited(Putter, usize);

impl Client for Limited {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        self.1 = self.1.checked_sub(1)?;
        self.0.next()
    }

    fn answered(&mut self, answer: Answer) -> bool {
        self.0.answered(answer)
    }
}

/// An etcd with many keys.
struct FilledEtcd {
    etcd: Etcd,
    clients: Vec<Limited>,
}

impl FilledEtcd {
    async fn with(keys: usize) -> Option<Self> {
        let etcd = Etcd::of(1).await?;
        let share = keys.div_ceil(CONNECTIONS);
        let clients = etcd.clients(CONNECTIONS).into_iter().map(|putter| Limited(putter, share));
        let mut filled = Self { clients: clients.collect(), etcd };
        filled.write(UNTIL_DONE).await;
        filled.clients.iter_mut().for_each(|client| client.1 = usize::MAX);
        Some(filled)
    }

    async fn write(&mut self, time: Duration) {
        let clients = std::mem::take(&mut self.clients);
        (_, self.clients) = run_on(&self.etcd.target(), clients, time, Pace::Flat).await;
    }
}

/// Kills and restarts the node and an etcd with as many keys in turn, each immediately after writes. Returns the
/// seconds until they are ready again.
async fn restarts(many: &mut Population, effort: Effort) -> (Vec<f64>, Vec<f64>) {
    let mut etcd = FilledEtcd::with(effort.users).await;
    let mut ours = vec![];
    let mut theirs = vec![];
    for _ in 0..effort.rounds {
        cost(&many.node, &mut many.refresh, WRITES).await;
        let begun = Instant::now();
        many.node.restart().await;
        ours.push(begun.elapsed().as_secs_f64());
        let Some(etcd) = &mut etcd else { continue };
        etcd.write(WRITES).await;
        let begun = Instant::now();
        etcd.etcd.kill_9(0);
        etcd.etcd.restart(0).await;
        theirs.push(begun.elapsed().as_secs_f64());
    }
    (ours, theirs)
}

/// Adds a row from the CPU times of a first use and of a verification in each round.
fn add_first_uses(table: &mut Table, work: &str, rounds: Vec<(f64, f64)>) {
    let excess: Vec<_> = rounds.iter().map(|(first, verification)| first - verification).collect();
    let (first, verification) = rounds.into_iter().unzip();
    table.add(
        &format!("`GET /users/me`, first use of a token {work}"),
        format!("{:.0} µs CPU each", median(first)),
        format!("verification of the signature: {:.0} µs", median(verification)),
        format!("{} µs more", spread(&excess)),
        "at most 20 µs more",
    );
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let count = effort.users;
    let mut many = Population::start().await;
    let mut unused = many.register(count).await;
    unused.iter_mut().for_each(|tokens| shuffle(tokens));
    let (ours, theirs) = restarts(&mut many, effort).await;
    let ratios: Vec<f64> = ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs).collect();
    table.add(
        &format!("ready again after `kill -9` under writes, {count} users"),
        format!("{:.1} s", median(ours)),
        format!("etcd with as many keys: {:.1} s", median(theirs)),
        spread(&ratios),
        "at most 0.5",
    );
    let mut rounds = Vec::new();
    for left in (1..=effort.rounds).rev() {
        let share = |tokens: &mut Vec<String>| tokens.split_off(tokens.len() - tokens.len() / left);
        rounds.push(first_use(&many.node, unused.iter_mut().map(share).collect()).await);
    }
    add_first_uses(table, &format!("after a restart, {count} users"), rounds);
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        let tokens = refreshed_tokens(&mut many, effort.time).await;
        rounds.push(first_use(&many.node, tokens).await);
    }
    let work = format!("that the node has issued, without verification, {count} users");
    add_first_uses(table, &work, rounds);
}
