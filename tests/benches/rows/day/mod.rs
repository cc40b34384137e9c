//! A busy day of one tenant with many users, against the same requests with few users.
//!
//! A day is a fixed number of requests and one compaction, which includes a snapshot. It starts with empty caches.
//!
//! Decision: the nodes take short turns, and are frozen between them. The speed of a machine changes too quickly for one
//! run after the other.

pub mod against_keycloak;
mod mix;

use std::path::Path;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use argon2::password_hash::PasswordHasher;
use argon2::{Algorithm, Argon2, Params, Version};
use hdrhistogram::Histogram;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, program};
use serde_json::json;

use self::mix::{Crowd, Product};
use super::clients::While;
use super::compaction::{has_compacted, start_with_compaction, wait_for_compaction};
use super::{CHEAP_HASH, CONNECTIONS, UNTIL_DONE, import, run_at, with_hash};
use crate::load::{Pace, histogram, run};
use crate::machine::{cpu_of, memory_of, output_of};
use crate::table::Table;
use crate::{Effort, keycloak};

/// Number of users for comparison.
const FEW: usize = 1000;

/// Maximum number of active users.
const ACTIVE: usize = 100_000;

/// Number of connections with the default hash. With many more, logins would wait too long, and receive 503.
const HASHING_CONNECTIONS: usize = 8;

/// Number of requests in one turn, and number of turns for each second of the rounds.
const TURN: usize = 50_000;
const TURNS_PER_SECOND: u64 = 4;

/// A node and its active users.
struct Tenant {
    node: Node,
    crowd: Arc<Crowd>,
}

impl Tenant {
    /// Imports users, and logs the active ones in. These are spread evenly over all users.
    async fn prepare(users: usize, argon2: keycloak::Argon2) -> Self {
        let node = start_node(argon2).await;
        let email = |number: usize| format!("user-{number}@example.com");
        let hash = hash_password(argon2);
        let begun = Instant::now();
        let describe = |number| {
            let user = json!({
                "email": email(number), "emailVerified": true, "passwordHash": hash,
                "firstName": "John", "lastName": "Doe",
            });
            user.to_string()
        };
        import(&node.api, &node.keys().secret, 0..users, describe).await;
        eprintln!("  {users} users imported in {} s", begun.elapsed().as_secs());
        let active = (0..users).step_by(users.div_ceil(ACTIVE)).map(email).collect();
        let crowd = Crowd::new(Product::Janua, active);
        let connections = if argon2 == CHEAP_HASH { CONNECTIONS } else { HASHING_CONNECTIONS };
        let (logins, _) = run_at(&node, crowd.first_logins(connections), UNTIL_DONE).await;
        eprintln!("  {} users logged in: {}", logins.good, logins.summary());
        Self { node, crowd }
    }

    /// Copies the data of a stopped node to another stopped node.
    async fn copy(&self) -> Self {
        let node = start_node(CHEAP_HASH).await;
        node.stop().await;
        std::fs::remove_dir_all(node.data_dir()).expect("a data directory");
        output_of(Command::new("cp").arg("-a").arg(self.node.data_dir()).arg(node.data_dir()));
        Self { node, crowd: self.crowd.copy() }
    }
}

/// Starts a node. Tokens stay valid for the whole measurement, also at a copy with another port.
async fn start_node(argon2: keycloak::Argon2) -> Node {
    let setup = with_hash(argon2).with("tokens.access_ttl", "1d");
    setup.with("http.public_url", "http://localhost").start().await
}

fn hash_password(cost: keycloak::Argon2) -> String {
    let params = Params::new(cost.memory_kib, cost.iterations, 1, None);
    let params = params.expect("valid parameters");
    let argon2 = Argon2::new(Algorithm::Argon2id, Version::V0x13, params);
    let hash = argon2.hash_password_with_salt(PASSWORD.as_bytes(), b"0123456789abcdef");
    hash.expect("a hash").to_string()
}

/// The day of one node, which is frozen between the calls.
struct Day {
    tenant: Tenant,
    /// Latencies of the successful requests, in microseconds.
    latency: Histogram<u64>,
    failures: u64,
    /// Time under load.
    elapsed: Duration,
    /// Number of turns after which the compaction had not ended.
    compacting_turns: u64,
}

impl Day {
    /// Starts the stopped node of a tenant.
    async fn begin(tenant: Tenant) -> Self {
        start_with_compaction(&tenant.node).await;
        tenant.node.signal("STOP");
        let (failures, elapsed, compacting_turns) = Default::default();
        Self { tenant, latency: histogram(), failures, elapsed, compacting_turns }
    }

    async fn take_turn(&mut self) {
        let Tenant { node, crowd } = &self.tenant;
        let clients = crowd.mix(CONNECTIONS).into_iter().map(|client| {
            let mut requests = 0..TURN / CONNECTIONS;
            While(client, move || requests.next().is_some())
        });
        node.signal("CONT");
        // This request also waits for the overdue timers of the node.
        self.compacting_turns += u64::from(!has_compacted(node).await);
        let address = node.api.address();
        let process = node.process_id();
        let (measured, _) = run(&address, process, clients.collect(), UNTIL_DONE, Pace::Flat).await;
        node.signal("STOP");
        self.latency += measured.latency;
        self.failures += measured.bad;
        self.elapsed += measured.elapsed;
    }

    /// Lets the compaction end. Returns the CPU time of a request in microseconds, and a summary.
    async fn end(self) -> (f64, String) {
        let node = &self.tenant.node;
        let requests = self.latency.len() as f64;
        let (resident, _) = memory_of(node.process_id());
        let under_load = cpu_of(node.process_id());
        node.signal("CONT");
        wait_for_compaction(node).await;
        let cpu = cpu_of(node.process_id());
        eprintln!(
            "  the compaction ran in {} turns, and took {} s of CPU time after the last one",
            self.compacting_turns,
            cpu.saturating_sub(under_load).as_secs()
        );
        let cost = cpu.as_secs_f64() * 1e6 / requests;
        let [p50, p99, p999] =
            [0.5, 0.99, 0.999].map(|share| self.latency.value_at_quantile(share) as f64 / 1000.0);
        let summary = format!(
            "{:.0}/s, {cost:.0} µs CPU each, p50 {p50:.1} ms, p99 {p99:.1} ms, p99.9 {p999:.1} ms, \
             {resident:.0} MB, {:.0} MB at most, {} failed",
            requests / self.elapsed.as_secs_f64(),
            memory_of(node.process_id()).1,
            self.failures,
        );
        (cost, summary)
    }
}

/// Measures the row. A baseline creates the data, and has a day with a copy of it.
pub async fn measure(effort: Effort, baseline: Option<&'static Path>, table: &mut Table) {
    let few = Tenant::prepare(FEW, CHEAP_HASH).await;
    few.node.stop().await;
    let mut others = vec![(format!("{FEW} users"), Day::begin(few).await)];
    program::substitute(baseline);
    let many = Tenant::prepare(effort.users, CHEAP_HASH).await;
    many.node.stop().await;
    if baseline.is_some() {
        others.push(("baseline".into(), Day::begin(many.copy().await).await));
    }
    program::substitute(None);
    let mut day = Day::begin(many).await;
    let turns = effort.rounds as u64 * effort.time.as_secs() * TURNS_PER_SECOND;
    for turn in 1..=turns {
        day.take_turn().await;
        for (_, other) in &mut others {
            other.take_turn().await;
        }
        eprintln!("  turn {turn} of {turns}");
    }
    let work = format!("a day of {} requests, {} users", turns * TURN as u64, effort.users);
    let (cost, summary) = day.end().await;
    for (name, other) in others {
        let (other_cost, other_summary) = other.end().await;
        let ratio = format!("CPU {:.2}", cost / other_cost);
        table.add(&work, summary.clone(), format!("{name}: {other_summary}"), ratio, "–");
    }
}
