//! Many users and sessions: memory under random access, time of a restart, and cost of requests
//! compared with a thousand users.

use std::time::{Duration, Instant};

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::Node;
use janua_tests::users::PASSWORD;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{DecodingKey, Validation, decode, decode_header};
use serde_json::Value;

use super::clients::{Login, Me, Refresh, Register};
use super::memory::QUIET;
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, run_at};
use crate::Effort;
use crate::etcd::{Etcd, Putter};
use crate::load::{Answer, Client, Pace, run, run_on};
use crate::machine::memory_of;
use crate::table::{Table, median, spread};

/// Number of users for comparison.
const FEW: usize = 1000;

/// Number of users for which most targets are defined.
const MANY: usize = 100_000;

/// Duration of the writes before a process is killed.
const WRITES: Duration = Duration::from_secs(1);

/// Number of verifications whose average time is the reference.
const VERIFICATIONS: u32 = 5_000;

/// Number of clients that log in. Their passwords are hashed beside other work.
const LOGINS: usize = 8;

/// A node with users, and clients that use their accounts and sessions in random order.
struct Filled {
    node: Node,
    login: Vec<Login>,
    me: Vec<Me>,
    refresh: Vec<Refresh>,
    /// Access tokens of each connection, until their first use.
    unused: Vec<Vec<String>>,
}

impl Filled {
    /// Registers the users through the API. Hashing is cheap here, and access tokens are valid for
    /// the whole measurement.
    async fn with(users: usize) -> Self {
        let node = cheap_logins().with("tokens.access_ttl", "1d").start().await;
        let share = users.div_ceil(CONNECTIONS);
        let clients = (0..CONNECTIONS).map(|number| Register::new(number, share)).collect();
        let (filled, clients) =
            run(&node.api.address(), node.process_id(), clients, UNTIL_DONE, Pace::Flat).await;
        eprintln!(
            "  {} users registered at {:.0}/s, after {} rejected requests",
            filled.good,
            filled.rate(),
            filled.bad
        );
        let (mut accounts, mut unused, mut refreshes) = (Vec::new(), Vec::new(), Vec::new());
        for client in clients {
            accounts.extend(client.emails.into_iter().map(|email| (email, PASSWORD.to_owned())));
            let (mut refresh, mut access): (Vec<String>, Vec<String>) =
                client.tokens.into_iter().unzip();
            // Random orders: refresh tokens are random, and access tokens end with their signature.
            refresh.sort();
            access.sort_by(|one, next| one.bytes().rev().cmp(next.bytes().rev()));
            refreshes.push(Refresh::with(refresh));
            unused.push(access);
        }
        let accounts = accounts.chunks(accounts.len().div_ceil(LOGINS));
        let login = accounts.map(|accounts| Login::new(accounts.to_vec(), 0)).collect();
        Self { node, login, me: Vec::new(), refresh: refreshes, unused }
    }

    /// Uses every access token once, in rounds. Returns the CPU time of a use and of a verification in
    /// each round, in microseconds.
    async fn first_uses(&mut self, rounds: usize) -> Vec<(f64, f64)> {
        let (unused, mut costs) = (std::mem::take(&mut self.unused), Vec::new());
        for round in 0..rounds {
            let share = |tokens: &Vec<String>| {
                Me::once_with(tokens.iter().skip(round).step_by(rounds).cloned().collect())
            };
            let mut clients = unused.iter().map(share).collect();
            let first_use = cost(&self.node, &mut clients, UNTIL_DONE).await;
            costs.push((first_use, self.verification(&unused[0][0]).await));
        }
        self.me = unused.into_iter().map(Me::with).collect();
        costs
    }

    /// Refreshes sessions, and uses each new access token once. Returns the CPU time of a use and of a
    /// verification, in microseconds.
    async fn first_use_after_refresh(&mut self, time: Duration) -> (f64, f64) {
        self.refresh = self.refresh.drain(..).map(Refresh::collecting).collect();
        cost(&self.node, &mut self.refresh, time).await;
        let issued = self.refresh.iter_mut().filter_map(|client| client.collected.take());
        let issued: Vec<_> = issued.collect();
        let verification =
            self.verification(issued.iter().flatten().next().expect("a token")).await;
        let mut clients = issued.into_iter().map(Me::once_with).collect();
        (cost(&self.node, &mut clients, UNTIL_DONE).await, verification)
    }

    /// Returns the CPU time of `me`, of a refresh and of a login without its hash, in microseconds. Every access token
    /// was used before.
    async fn costs(&mut self, time: Duration) -> [f64; 3] {
        [
            cost(&self.node, &mut self.me, time).await,
            cost(&self.node, &mut self.refresh, time).await,
            cost(&self.node, &mut self.login, time).await,
        ]
    }

    /// Returns the time of one verification of an access token in this process, in microseconds.
    async fn verification(&self, token: &str) -> f64 {
        let published = self.node.api.get("/.well-known/jwks.json").await;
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
}

/// Runs clients, and keeps them for the next round. Returns the CPU time of each request in microseconds.
async fn cost<C: Client>(node: &Node, clients: &mut Vec<C>, time: Duration) -> f64 {
    let measured;
    (measured, *clients) = run_at(node, std::mem::take(clients), time).await;
    measured.cpu_each()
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
async fn restarts(many: &mut Filled, effort: Effort) -> (Vec<f64>, Vec<f64>) {
    let mut etcd = FilledEtcd::with(effort.users).await;
    let (mut ours, mut theirs) = (vec![], vec![]);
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

/// Measures the rows with 100,000 users, and then with all.
pub async fn measure(effort: Effort, table: &mut Table) {
    if effort.users > MANY {
        measure_size(Effort { users: MANY, ..effort }, table).await;
    }
    measure_size(effort, table).await;
}

async fn measure_size(effort: Effort, table: &mut Table) {
    let count = effort.users;
    let mut many = Filled::with(count).await;
    let (ours, theirs) = restarts(&mut many, effort).await;
    let ratios: Vec<f64> = ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs).collect();
    table.add(
        &format!("ready again after `kill -9` under writes, {count} users"),
        format!("{:.1} s", median(ours)),
        format!("etcd with as many keys: {:.1} s", median(theirs)),
        spread(&ratios),
        "at most 1.0",
    );
    let first_uses = many.first_uses(effort.rounds).await;
    add_first_uses(table, &format!("after a restart, {count} users"), first_uses);
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        // Logins and refreshes add records, so each round needs a new small node.
        let mut few = Filled::with(FEW).await;
        few.first_uses(1).await;
        rounds.push((many.costs(effort.time).await, few.costs(effort.time).await));
    }
    let works = [
        ("`GET /users/me` with a known token", 0, "at most 1.5; 2 at 1,000,000"),
        ("login less hashing", 2, "at most 1.15"),
        ("`POST /auth/refresh`", 1, "at most 1.15"),
    ];
    for (work, index, target) in works {
        let costs = rounds.iter().map(|(many, few)| (many[index], few[index]));
        table.add_costs(&format!("{work}, {count} users"), costs, FEW, target);
    }
    let mut first_uses = Vec::new();
    for _ in 0..effort.rounds {
        first_uses.push(many.first_use_after_refresh(effort.time).await);
    }
    add_first_uses(
        table,
        &format!("that the node has issued, without verification, {count} users"),
        first_uses,
    );
    tokio::time::sleep(QUIET).await;
    let (idle, peak) = memory_of(many.node.process_id());
    table.add(
        &format!("resident memory with {count} users and sessions, served at random"),
        format!("{peak:.0} MB at most, {idle:.0} MB afterwards"),
        "–".into(),
        "–".into(),
        "130 MB at 100,000; 500 MB at 1,000,000",
    );
}
