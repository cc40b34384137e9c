//! Benchmarks. Each result is a ratio to a reference, which the same generator measures on the same
//! machine in the same run. A slow result is printed, and never an error.

mod bare_hyper;
mod etcd;
mod keycloak;
mod load;
mod machine;
mod receivers;
mod rows;
mod table;

use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{Parser, ValueEnum};
use janua_tests::program;

use crate::table::Table;

/// Measure Janua against references in the same run.
#[derive(Debug, Parser)]
#[command(name = "bench", max_term_width = 100)]
struct Cli {
    /// The rows to measure; all of them when none is named
    rows: Vec<Row>,
    /// Rounds of each measurement, reference and Janua in turn; the median counts
    #[arg(long, default_value_t = 5)]
    rounds: usize,
    /// Seconds of each round
    #[arg(long, default_value_t = 5)]
    seconds: u64,
    /// Seconds of load on Keycloak before the rounds of each request
    #[arg(long, default_value_t = 240)]
    warm_up: u64,
    /// Users, sessions and events of the rows that need many
    #[arg(long, default_value_t = 1_000_000)]
    users: usize,
    /// Megabytes of events at the largest node of `history`
    #[arg(long, default_value_t = 2048)]
    event_megabytes: u32,
    /// Bytes of metadata in each of these events, at most 16,000
    #[arg(long, default_value_t = 4000)]
    metadata_bytes: usize,
    /// The build of janua to measure [default: the one beside this program]
    #[arg(long, value_name = "PROGRAM", value_parser = absolute_path)]
    program: Option<PathBuf>,
    /// Another build of janua. Each row is measured with it first, then with this one
    #[arg(long, value_name = "PROGRAM", value_parser = absolute_path)]
    baseline: Option<PathBuf>,
    /// Serve this text over bare hyper, as the reference of `me` does in a process of its own
    #[arg(long, hide = true)]
    serve_bare: Option<String>,
    /// A header of these responses, as name:value
    #[arg(long, hide = true)]
    bare_header: Vec<String>,
}

/// Rows of the table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Row {
    /// Checks, refreshes and logins of many users during a compaction, against few users and --baseline
    Day,
    /// The same requests with 100,000 users, against Keycloak with PostgreSQL
    DayKeycloak,
    /// The same requests with 1,000 users and the default hash, and checks of new tokens, against Keycloak
    DayDefaultHash,
    /// Logins, against bare Argon2id verifications
    Login,
    /// Logins at three times the capacity
    Overload,
    /// Refreshes, logins and deliveries, while other tenants saturate the log or every pool
    Isolation,
    /// Refreshes at three nodes beside SCIM bulk requests of 20 tenants, against an idle node
    Bulk,
    /// Rewrites of the database when each of 50,000 users is active once
    Rewrites,
    /// GET /users/me, against a bare hyper server answering the same JSON
    Me,
    /// POST /auth/refresh, against puts into a single etcd
    Refresh,
    /// CPU time of session check, refresh and login, against --baseline in short turns
    Regression,
    /// Introspection and userinfo, against oidc-provider; new tokens, against bare signatures
    Openid,
    /// Token checks, new tokens, logins, memory and start, against Keycloak with PostgreSQL
    Keycloak,
    /// Instructions of a session check and a refresh, counted by callgrind
    Instructions,
    /// Instructions of each kind of token check
    Checks,
    /// Rules and lists with inherited groups, and the removal of one
    Groups,
    /// Checks of forward authentication, against GET /users/me and oauth2-proxy
    ForwardAuth,
    /// CPU time of token requests with ten custom claims, and without.
    Claims,
    /// CPU time of the verification of an access key, and of a session check.
    AccessKeys,
    /// Start on an empty directory until ready
    Start,
    /// Resident memory when idle
    Memory,
    /// Memory and cost with many users and sessions stored
    Many,
    /// Restart with many users, against etcd, and the first use of tokens
    Restart,
    /// Peak memory of the offline commands with 20,000 and 100,000 imported users, against the node
    Restore,
    /// Requests, restarts, compaction, backup, retention and a new node with many events, against fewer
    History,
    /// Disk, backup, start and cache for each user with 90 days of weekly logins
    Footprint,
    /// The import of users with their organizations and memberships, against the users alone
    MovingIn,
    /// Search for an address and permission check for a resource, with many entries
    Lookups,
    /// Time of pages, searches and counts with many users, against 1,000
    Lists,
    /// Requests of the console's pages with many users and tenants, against few
    Console,
    /// Permission checks, pages and searches in an organization with many members
    Members,
    /// Verification of an exported audit log, against sha256sum
    Audit,
    /// Query of a long audit log by user
    AuditQuery,
    /// CPU time of the product's events in batches, against a refresh; refreshes beside a flood of them
    ProductEvents,
    /// Deliveries to webhooks, against the same HTTP client alone
    Webhooks,
    /// Resident memory with many events that wait for a dead webhook
    WebhookQueue,
    /// Resident memory with many open event streams
    Streams,
    /// First synchronization by SCIM, and lookups of users
    Scim,
    /// CPU time and memory of the worst body for each endpoint
    WorstInput,
    /// CPU time and memory of each endpoint in the largest state, and the bytes that each party can store
    WorstState,
    /// CPU of an idle node with many tenants, against one tenant
    Tenants,
    /// POST /auth/refresh at three nodes, against an etcd of three
    ClusterRefresh,
    /// GET /users/me at a node that does not lead the tenant, against the leader
    ClusterMe,
    /// Delay until a watcher at another node receives the end of its session
    ClusterWatchers,
    /// Logins at three nodes, against bare Argon2id verifications
    ClusterLogin,
    /// GET /users/me while another tenant's snapshot is sent and installed
    ClusterSnapshot,
    /// CPU and memory of three idle nodes, against an idle etcd of three
    ClusterIdle,
    /// Time without acknowledged writes after a leader is killed, compared with three etcd members
    FailOver,
    /// Deliveries to 100 webhooks, some of them faulty, while leaders are killed
    ClusterWebhooks,
    /// Capacity of 3 and 6 nodes for one tenant, against one node
    Capacity,
    /// Capacity of 6 and 9 nodes for checks and refreshes of 48 tenants, against 3 nodes
    ScaleOut,
    /// Failures, pauses and the latency of other tenants, while a large tenant moves to another shard
    Move,
}

/// Scope of a measurement.
#[derive(Debug, Clone, Copy)]
pub struct Effort {
    /// Number of rounds.
    pub rounds: usize,
    /// Duration of a round.
    pub time: Duration,
    /// Duration of the load on Keycloak before the rounds of each request.
    pub warm_up: Duration,
    /// Number of users in the rows with many users.
    pub users: usize,
    /// Size of all events at the largest node of the row `history`.
    pub event_megabytes: u32,
    /// Size of the metadata in each of these events.
    pub metadata_bytes: usize,
}

/// The allocator of Janua, so that the reference `bare_hyper` has the same one.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() {
    let cli = Cli::parse();
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build();
    let runtime = runtime.expect("threads");
    if let Some(text) = cli.serve_bare {
        return runtime.block_on(bare_hyper::serve(text, &cli.bare_header));
    }
    let [time, warm_up] = [cli.seconds, cli.warm_up].map(Duration::from_secs);
    let effort = Effort {
        rounds: cli.rounds.max(1),
        time,
        warm_up,
        users: cli.users,
        event_megabytes: cli.event_megabytes,
        metadata_bytes: cli.metadata_bytes,
    };
    let rows = if cli.rows.is_empty() { Row::value_variants().to_vec() } else { cli.rows };
    machine::print();
    let mut table = Table::default();
    let baseline = cli.baseline.map(|path| &*Box::leak(path.into_boxed_path()));
    if let Some(path) = cli.program {
        program::select(path);
    }
    for row in rows {
        let value = row.to_possible_value().expect("every row has a name");
        let name = value.get_name();
        let old = baseline.filter(|_| ![Row::Regression, Row::Day].contains(&row));
        let old = old.map(|path| (format!("{name} (baseline)"), Some(path)));
        for (name, path) in old.into_iter().chain([(name.to_owned(), None)]) {
            eprintln!("measuring {name}");
            program::substitute(path);
            table.begin(&name);
            // An interrupted row is dropped, which also ends its frozen servers.
            let is_interrupted = runtime.block_on(async {
                tokio::select! {
                    () = Box::pin(measure(row, effort, baseline, &mut table)) => false,
                    _ = tokio::signal::ctrl_c() => true,
                }
            });
            if is_interrupted {
                return table.print();
            }
        }
    }
    table.print();
}

/// Parses the path of a program. Each node runs in its own directory, where a relative path would find nothing.
fn absolute_path(path: &str) -> std::io::Result<PathBuf> {
    Path::new(path).canonicalize()
}

async fn measure(row: Row, effort: Effort, baseline: Option<&'static Path>, table: &mut Table) {
    match row {
        Row::Day => rows::day::measure(effort, baseline, table).await,
        Row::DayKeycloak => rows::day::against_keycloak::measure(effort, table).await,
        Row::DayDefaultHash => rows::day::against_keycloak::default_hash(effort, table).await,
        Row::Login => rows::login::measure(effort, table).await,
        Row::Overload => rows::overload::measure(effort, table).await,
        Row::Isolation => rows::isolation::measure(effort, table).await,
        Row::Bulk => rows::neighbours::measure_wait(effort, table).await,
        Row::Rewrites => rows::rewrites::measure(table).await,
        Row::Me => rows::me::measure(effort, table).await,
        Row::Refresh => rows::refresh::measure(effort, table).await,
        Row::Regression => rows::regression::measure(effort, baseline, table).await,
        Row::AccessKeys => rows::access_keys::measure(effort, table).await,
        Row::Claims => rows::claims::measure(effort, table).await,
        Row::Openid => rows::openid::measure(effort, table).await,
        Row::Keycloak => rows::against_keycloak::measure(effort, table).await,
        Row::Groups => rows::groups::measure(table).await,
        Row::Instructions => rows::instructions::measure(table).await,
        Row::Checks => rows::instructions::measure_checks(table).await,
        Row::ForwardAuth => rows::forward_auth::measure(effort, table).await,
        Row::Start => rows::start::measure(effort, table).await,
        Row::Memory => rows::memory::measure(effort, table).await,
        Row::Many => rows::many::measure(effort, table).await,
        Row::Restart => rows::restart::measure(effort, table).await,
        Row::Restore => rows::restore::measure(table).await,
        Row::History => rows::history::measure(effort, table).await,
        Row::MovingIn => rows::moving_in::measure(effort, table).await,
        Row::Footprint => rows::footprint::measure(effort, table).await,
        Row::Console => rows::console::measure(effort, table).await,
        Row::Lookups => rows::lookups::measure(effort, table).await,
        Row::Lists => rows::lists::measure(effort, table).await,
        Row::Members => rows::members::measure(effort, table).await,
        Row::Audit => rows::audit::measure(effort, table).await,
        Row::AuditQuery => rows::audit_query::measure(effort, table).await,
        Row::ProductEvents => rows::product_events::measure(effort, table).await,
        Row::Webhooks => rows::webhooks::measure(effort, table).await,
        Row::WebhookQueue => rows::webhook_queue::measure(effort, table).await,
        Row::Streams => rows::streams::measure(effort, table).await,
        Row::Scim => rows::scim::measure(effort, table).await,
        Row::WorstInput => rows::worst_input::measure(table).await,
        Row::WorstState => rows::worst_state::measure(effort, table).await,
        Row::Tenants => rows::tenants::measure(effort, table).await,
        Row::ClusterRefresh => rows::cluster::rates::refresh(effort, table).await,
        Row::ClusterMe => rows::cluster::rates::me(effort, table).await,
        Row::ClusterWatchers => rows::cluster::watchers::measure(effort, table).await,
        Row::ClusterLogin => rows::cluster::rates::login(effort, table).await,
        Row::ClusterSnapshot => rows::cluster::snapshot::measure(effort, table).await,
        Row::ClusterIdle => rows::cluster::idle::measure(effort, table).await,
        Row::FailOver => rows::cluster::failover::measure(effort, table).await,
        Row::ClusterWebhooks => rows::cluster::webhooks::measure(effort, table).await,
        Row::Capacity => rows::cluster::capacity::measure(effort, table).await,
        Row::ScaleOut => rows::cluster::scale_out::measure(effort, table).await,
        Row::Move => rows::cluster::moves::measure(effort, table).await,
    }
}
