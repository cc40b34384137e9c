//! A large tenant moves to another shard under checks, refreshes, logins, logouts and a webhook. Its source and its
//! target each have another tenant, whose latency is compared with that before the move.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use futures::future::join_all;
use janua_tests::cluster::Cluster;
use janua_tests::node::answer;
use janua_tests::{Session, wait};
use reqwest::Method;
use serde_json::json;
use tokio::time::{MissedTickBehavior, interval, sleep};

use super::webhooks::{by_operator, read_events};
use super::{SHARDS, create_tenant, everywhere};
use crate::Effort;
use crate::load::{Client, Measured, Pace, Target, run_on};
use crate::receivers::{Behaviour, Receiver};
use crate::rows::clients::{ForTenants, Me, PASSWORD, Refresh, Register, While};
use crate::rows::population::shuffle;
use crate::rows::webhooks::with_local_webhooks;
use crate::rows::{CONNECTIONS, UNTIL_DONE, cheap_logins};
use crate::table::Table;

/// The shard of the default tenant, and its target.
const SOURCE: u64 = 1;
const TARGET: u64 = 2;

/// Intervals between the requests of each connection: 500 checks and 200 refreshes per second in the moving tenant.
const CHECK_INTERVAL: Duration = Duration::from_millis(128);
const REFRESH_INTERVAL: Duration = Duration::from_millis(320);

/// Number of connections for the checks of another tenant, and for its refreshes, and the interval of each.
const PROBES: usize = 6;
const PROBE_INTERVAL: Duration = Duration::from_millis(120);

/// Interval between two logins, and the number of later logins after which a session is logged out.
const LOGIN_INTERVAL: Duration = Duration::from_millis(50);
const OPEN_SESSIONS: usize = 40;

/// Interval between two checks of the move's progress.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The events that the webhook receives.
const EVENTS: [&str; 2] = ["auth.login", "auth.logout"];

/// The clients of one tenant.
struct Clients {
    checks: Vec<Me>,
    refreshes: Vec<ForTenants<Refresh>>,
    /// Intervals of the checks and of the refreshes.
    intervals: [Duration; 2],
}

/// A client that logs in and out, and checks each session at every node after both.
#[derive(Default)]
struct Visitor {
    emails: Vec<String>,
    open: VecDeque<Session>,
    ended: Vec<Session>,
    requests: u64,
    failed: u64,
    /// Number of checks that passed after the logout.
    stale: u64,
}

/// All clients.
struct Traffic {
    /// The moving tenant, and the other tenants of its source and of its target.
    tenants: [Clients; 3],
    visitor: Visitor,
}

/// Checks and refreshes of each tenant in one period.
type Period = Vec<[Measured; 2]>;

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let base = || {
        let setup = with_local_webhooks(cheap_logins()).with("tokens.access_ttl", "1d");
        setup.with("log.level", "warn,janua_actors::cluster::moves=info")
    };
    let cluster = Cluster::with_setup(3, SHARDS, Box::new(base)).await;
    let mut traffic = Traffic::prepare(&cluster, effort.users).await;
    let api = &cluster.node(1).api;
    let receiver = Receiver::start(Behaviour::Healthy).await;
    let webhook = json!({ "url": receiver.url, "events": EVENTS });
    answer(by_operator(api, Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    cluster.wait_until_balanced().await;

    eprintln!("  the load begins");
    let (usual, ()) = traffic.run(&cluster, sleep(effort.time * 5)).await;
    let (moving, duration) = traffic.run(&cluster, move_tenant(&cluster)).await;
    let (erasing, ()) = traffic.run(&cluster, wait_for_erasure(&cluster)).await;
    eprintln!("  the load has ended");

    let Traffic { tenants: [moved, ..], mut visitor } = traffic;
    let lost = moved.count_lost_sessions(&cluster).await;
    for session in visitor.ended.clone() {
        visitor.check(&cluster, &session, 401).await;
    }
    let periods = [usual, moving, erasing];
    let all = || periods.iter().flatten().flatten();
    let failed = visitor.failed + all().map(|measured| measured.bad).sum::<u64>();
    let requests = visitor.requests + all().map(|one| one.good + one.bad).sum::<u64>();
    if failed > 0 {
        report_failures(&cluster, &periods);
    }
    let stale = visitor.stale;
    let logouts = visitor.ended.len();
    let mut add = |work: &str, ours, target| table.add(work, ours, "–".into(), "–".into(), target);
    let work = format!("three nodes: a tenant with {} users and sessions moves", effort.users);
    add(&work, format!("{:.1} s", duration.as_secs_f64()), "–");
    add("failed requests", format!("{failed} of {requests}"), "0");
    add("checks that pass after a logout", format!("{stale} after {logouts} logouts"), "0");
    add("sessions whose last refresh token is rejected afterwards", lost.to_string(), "0");
    add("events of the webhook", compare_events(&cluster, &receiver).await, "0 lost; 0 misplaced");
    report_latencies(&periods, table);
}

/// Moves the default tenant. Returns the time until it serves in its target.
async fn move_tenant(cluster: &Cluster) -> Duration {
    let node = cluster.node(1);
    let begun = Instant::now();
    let body = json!({ "shard": TARGET });
    node.operator(Method::POST, "/admin/tenants/default/move", Some(body)).await.expect_ok(202);
    let mut polls = interval(POLL_INTERVAL);
    loop {
        polls.tick().await;
        let tenant = node.operator(Method::GET, "/admin/tenants/default", None).await;
        if tenant.expect_ok(200).data()["shard"] == TARGET {
            return begun.elapsed();
        }
    }
}

/// Waits until the source has erased its copy. For a large tenant, that exceeds the limit of `wait::until`.
async fn wait_for_erasure(cluster: &Cluster) {
    let logs = || cluster.nodes().iter().map(|node| node.log.text());
    let mut polls = interval(POLL_INTERVAL);
    while !logs().any(|log| log.contains("a former copy of a tenant is erased")) {
        polls.tick().await;
    }
}

/// Compares the deliveries with the tenant's events.
async fn compare_events(cluster: &Cluster, receiver: &Receiver) -> String {
    let expected = read_events(&cluster.node(1).api, &EVENTS.join(",")).await;
    wait::until("the last event has arrived", async || {
        receiver.read(|received| received.events.last() == expected.last()).then_some(())
    })
    .await;
    receiver.read(|received| {
        let lost = expected.iter().filter(|event| received.events.binary_search(event).is_err());
        let lost = lost.count();
        let count = expected.len();
        let misplaced = received.misplaced;
        let repeated = received.requests - misplaced - received.events.len() as u64;
        format!("{lost} of {count} lost; {misplaced} misplaced; {repeated} repeated")
    })
}

/// Prints where requests have failed, and the logs of the nodes.
fn report_failures(cluster: &Cluster, periods: &[Period; 3]) {
    for (name, period) in ["before the move", "in the move", "in the erasure"].iter().zip(periods) {
        let failed =
            Vec::from_iter(period.iter().map(|[checks, refreshes]| (checks.bad, refreshes.bad)));
        eprintln!("  failed checks and refreshes {name} (moving, source, target): {failed:?}");
    }
    cluster.nodes().iter().for_each(|node| eprintln!("{}", node.log.text()));
}

fn report_latencies([usual, moving, erasing]: &[Period; 3], table: &mut Table) {
    for (kind, (name, target)) in [("check", "–"), ("refresh", "below 1 s")].iter().enumerate() {
        let longest = |period: &Period| period[0][kind].quantile(1.0);
        table.add(
            &format!("slowest {name} of the moving tenant"),
            format!("{:.0} ms; {:.0} ms until the erasure", longest(moving), longest(erasing)),
            format!("before the move: {:.0} ms", longest(usual)),
            "–".into(),
            target,
        );
        for (tenant, shard) in [(1, "source"), (2, "target")] {
            let [usual, moving, erasing] =
                [usual, moving, erasing].map(|period| period[tenant][kind].quantile(0.99));
            table.add(
                &format!("{name} of another tenant in the {shard}"),
                format!("p99 {moving:.1} ms; {erasing:.1} ms until the erasure"),
                format!("before the move: p99 {usual:.1} ms"),
                format!("{:.2}", moving.max(erasing) / usual),
                "–",
            );
        }
    }
}

impl Traffic {
    async fn prepare(cluster: &Cluster, users: usize) -> Self {
        let target = everywhere(cluster);
        let neighbour = async |id, shard| {
            create_tenant(cluster, id, Some(shard)).await;
            Clients::register(&target, id, PROBES, PROBES, [PROBE_INTERVAL; 2]).await.0
        };
        let others = (neighbour("source", SOURCE).await, neighbour("target", TARGET).await);
        let intervals = [CHECK_INTERVAL, REFRESH_INTERVAL];
        let (moving, emails) =
            Clients::register(&target, "default", users, CONNECTIONS, intervals).await;
        let visitor = Visitor { emails, ..Visitor::default() };
        Self { tenants: [moving, others.0, others.1], visitor }
    }

    /// Runs all clients until some work has ended.
    async fn run<T>(&mut self, cluster: &Cluster, work: impl Future<Output = T>) -> (Period, T) {
        let target = everywhere(cluster);
        let is_running = Arc::new(AtomicBool::new(true));
        let tenants = self.tenants.iter_mut().map(|clients| clients.run(&target, &is_running));
        let work = async {
            let result = work.await;
            is_running.store(false, Ordering::Relaxed);
            result
        };
        let (period, (), result) =
            tokio::join!(join_all(tenants), self.visitor.run(cluster, &is_running), work);
        (period, result)
    }
}

impl Clients {
    /// Registers the users of a tenant. Returns their clients and their email addresses.
    async fn register(
        target: &Target,
        tenant: &str,
        users: usize,
        connections: usize,
        intervals: [Duration; 2],
    ) -> (Self, Vec<String>) {
        let register = |number| Register::new(number, (users + number) / connections);
        let clients = (0..connections).map(|at| ForTenants::new(register(at), vec![tenant.into()]));
        let (_, registered) = run_on(target, clients.collect(), UNTIL_DONE, Pace::Flat).await;
        let mut checks = Vec::new();
        let mut refreshes = Vec::new();
        let mut emails = Vec::new();
        for ForTenants { mut client, tenants, .. } in registered {
            shuffle(&mut client.tokens);
            let (refresh, access) = client.tokens.into_iter().unzip();
            checks.push(Me::with(access));
            refreshes.push(ForTenants::new(Refresh::with(refresh), tenants));
            emails.extend(client.emails);
        }
        shuffle(&mut emails);
        (Self { checks, refreshes, intervals }, emails)
    }

    async fn run(&mut self, target: &Target, is_running: &Arc<AtomicBool>) -> [Measured; 2] {
        let (checks, refreshes) = tokio::join!(
            run_while(target, &mut self.checks, self.intervals[0], is_running),
            run_while(target, &mut self.refreshes, self.intervals[1], is_running),
        );
        [checks, refreshes]
    }

    /// Refreshes every session. One that has lost a refresh rejects the token that the refresh returned.
    async fn count_lost_sessions(self, cluster: &Cluster) -> u64 {
        let once = self.refreshes.into_iter().map(|ForTenants { client, .. }| {
            let mut turns = 0..client.tokens.len();
            While(client, move || turns.next().is_some())
        });
        run_on(&everywhere(cluster), once.collect(), UNTIL_DONE, Pace::Flat).await.0.bad
    }
}

/// Runs clients while a flag is set, and keeps them for the next period.
async fn run_while<C: Client>(
    target: &Target,
    clients: &mut Vec<C>,
    interval: Duration,
    is_running: &Arc<AtomicBool>,
) -> Measured {
    let limited = clients.drain(..).map(|client| {
        let is_running = is_running.clone();
        While(client, move || is_running.load(Ordering::Relaxed))
    });
    let (measured, used) =
        run_on(target, limited.collect(), UNTIL_DONE, Pace::Every(interval)).await;
    clients.extend(used.into_iter().map(|limited| limited.0));
    measured
}

impl Visitor {
    async fn run(&mut self, cluster: &Cluster, is_running: &AtomicBool) {
        let mut logins = interval(LOGIN_INTERVAL);
        logins.set_missed_tick_behavior(MissedTickBehavior::Delay);
        while is_running.load(Ordering::Relaxed) {
            logins.tick().await;
            self.log_in(cluster).await;
            if self.open.len() > OPEN_SESSIONS {
                self.log_out(cluster).await;
            }
        }
    }

    async fn log_in(&mut self, cluster: &Cluster) {
        let turn = self.open.len() + self.ended.len();
        let api = &cluster.nodes()[turn % cluster.nodes().len()].api;
        let response = api.login(&self.emails[turn % self.emails.len()], PASSWORD).await;
        if self.count(response.status, 200) {
            let session = Session::of(api, response.data());
            self.check(cluster, &session, 200).await;
            self.open.push_back(session);
        }
    }

    /// Ends the oldest session. Every node has cached its check.
    async fn log_out(&mut self, cluster: &Cluster) {
        let Some(session) = self.open.pop_front() else { return };
        let body = json!({ "refreshToken": session.refresh_token });
        if self.count(session.post("/auth/logout", body).await.status, 200) {
            self.check(cluster, &session, 401).await;
            self.ended.push(session);
        }
    }

    /// Checks a session at every node.
    async fn check(&mut self, cluster: &Cluster, session: &Session, expected: u16) {
        let checks = cluster.nodes().iter().map(|node| node.api.me(&session.access_token));
        for response in join_all(checks).await {
            self.stale +=
                u64::from(!self.count(response.status, expected) && response.status == 200);
        }
    }

    /// Counts a request. Returns true if it has the expected status.
    fn count(&mut self, status: u16, expected: u16) -> bool {
        self.requests += 1;
        self.failed += u64::from(status != expected);
        status == expected
    }
}
