//! Logins and deliveries of a tenant, while another tenant saturates hashing, scans, outgoing calls and webhooks.

use std::time::Duration;

use janua_tests::customers::Customer;
use janua_tests::dns_server::DnsServer;
use janua_tests::flood::{Flood, SilentServer};
use janua_tests::node::answer;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::json;

use super::clients::Requests;
use super::login::cores;
use super::webhooks::with_local_webhooks;
use super::{import, neighbours, run_at, shipped};
use crate::Effort;
use crate::load::{Pace, by_server, by_user, post, run};
use crate::receivers::{Behaviour, Receiver};
use crate::table::{Table, median};

/// Interval between the logins of the quiet tenant.
const APART: Duration = Duration::from_millis(100);

/// Number of users that a filter of the hostile tenant reads.
const SCANNED: usize = 2000;

const SILENT_ISSUERS: usize = 300;
const SILENT_WEBHOOKS: usize = 530;
const PASSWORD: &str = "SecurePassword123!";

/// Result of one round of the quiet tenant. Times are the p99 in milliseconds.
struct Round {
    login: f64,
    delivery: f64,
    failed: u64,
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    neighbours::measure(effort, table).await;
    pools(Effort { rounds: effort.rounds.min(3), ..effort }, table).await;
}

async fn pools(effort: Effort, table: &mut Table) {
    let dns = DnsServer::start().await;
    let setup = with_local_webhooks(shipped()).with("limits.scim", "4000000000/hour");
    let node = setup.with("dns.server", dns.address).with("log.level", "error").start().await;
    let key = quiet_tenant(&node).await;
    let hostile = Customer::create(&node, "hostile").await;
    hostile.publish_and_verify_domain(&dns).await;
    let describe = |number| json!({ "email": format!("user-{number}@example.com") }).to_string();
    import(&node.api, &node.keys().secret, 0..SCANNED, describe).await;
    let mut quiet = vec![];
    let mut beside = vec![];
    let mut costs = vec![];
    for _ in 0..effort.rounds {
        quiet.push(round(&node, &key, effort.time).await);
    }
    for _ in 0..effort.rounds {
        costs.push(write_cost(&node, effort).await);
    }
    let issuer = SilentServer::start().await;
    let endpoint = SilentServer::start().await;
    let owner = &hostile.owner.session;
    let organizations = owner.creates_webhooks(&endpoint.base, SILENT_WEBHOOKS).await;
    let mut cost_rounds = Vec::new();
    for without in costs {
        cost_rounds.push((write_cost(&node, effort).await, without));
    }
    let passwords = Flood::of_passwords(&hostile, 64 * cores()).await;
    let issuers = Flood::of_issuers(owner, &organizations, &issuer, SILENT_ISSUERS);
    let filters = filters(&node);
    for organization in &organizations {
        owner.renames(organization, "Renamed").await;
    }
    wait::until("the pools are saturated", async || {
        let is_served = passwords.served() > 0 && filters.served() > 0;
        (is_served && issuers.rejected() > 0 && endpoint.accepted() > 200).then_some(())
    })
    .await;
    for _ in 0..effort.rounds {
        beside.push(round(&node, &key, effort.time).await);
    }
    for (name, flood) in [("passwords", passwords), ("filters", filters), ("issuers", issuers)] {
        eprintln!("  hostile {name}: {} served, {} rejected", flood.served(), flood.rejected());
    }
    let failed: u64 = beside.iter().map(|round| round.failed).sum();
    let mut add = |work: &str, p99: fn(&Round) -> f64| {
        let [ours, alone] = [&beside, &quiet].map(|all| median(all.iter().map(p99).collect()));
        table.add(
            &format!("{work} beside a hostile tenant"),
            format!("p99 {ours:.1} ms, {failed} failed"),
            format!("quiet node: p99 {alone:.1} ms"),
            format!("{:.2}", ours / alone),
            &format!("none fails; 3 times plus 50 ms: {:.1} ms", 3.0 * alone + 50.0),
        );
    };
    add("`POST /auth/login`", |round| round.login);
    add("delivery to a webhook", |round| round.delivery);
    let work = format!("write beside {SILENT_WEBHOOKS} webhooks of other organizations");
    table.add_costs(&work, cost_rounds.into_iter(), "none", "at most 1.3");
}

/// Creates a tenant with one user. Returns its secret key.
async fn quiet_tenant(node: &Node) -> String {
    let request = node.api.request(Method::POST, "/admin/tenants");
    let request = request.bearer_auth(node.keys().operator);
    let created = answer(request.json(&json!({ "name": "Quiet", "slug": "quiet" }))).await;
    let key = created.expect_ok(201).text_of("secretKey");
    let user = json!({ "email": "alice@example.com", "password": PASSWORD });
    let register = node.api.request(Method::POST, "/auth/register").header("X-API-Key", &key);
    answer(register.json(&user)).await.expect_ok(201);
    key
}

/// Starts clients whose filters read all users of the hostile tenant.
fn filters(node: &Node) -> Flood {
    let api = node.api.clone();
    let key = node.keys().secret;
    let terms: Vec<_> = (0..20).map(|term| format!("userName%20co%20%22x{term}%22")).collect();
    let path = format!("/scim/v2/Users?filter={}", terms.join("%20or%20"));
    Flood::start(8, move |_| api.request(Method::GET, &path).bearer_auth(&key))
}

/// Logs in at a fixed rate. A new webhook receives each login.
async fn round(node: &Node, key: &str, time: Duration) -> Round {
    let server = |method, path: &str| node.api.request(method, path).header("X-API-Key", key);
    let receiver = Receiver::start(Behaviour::Healthy).await;
    let webhook = json!({ "url": receiver.url, "events": ["auth.login"] });
    let webhook = answer(server(Method::POST, "/webhooks").json(&webhook)).await.expect_ok(201);
    let login = json!({ "email": "alice@example.com", "password": PASSWORD }).to_string();
    let login = by_server(post("/auth/login", login), key);
    let clients = vec![Requests(std::iter::repeat(login))];
    let address = node.api.address();
    let process = node.process_id();
    let (logins, _) = run(&address, process, clients, time, Pace::Every(APART)).await;
    wait::until("every login is delivered", async || {
        receiver.read(|received| received.events.len() as u64 >= logins.good).then_some(())
    })
    .await;
    let path = format!("/webhooks/{}", webhook.text_of("id"));
    answer(server(Method::DELETE, &path)).await.expect_ok(200);
    let delivery = receiver.read(|received| received.delays.value_at_quantile(0.99));
    Round { login: logins.quantile(0.99), delivery: delivery as f64 / 1000.0, failed: logins.bad }
}

/// Returns the CPU time of a write of a user without an organization, in microseconds.
async fn write_cost(node: &Node, effort: Effort) -> f64 {
    let email = "writer@example.com";
    node.api.registration(email, PASSWORD).await;
    let token = node.api.login(email, PASSWORD).await.text_of("session.accessToken");
    let writes = (0_u64..).map(move |number| {
        let name = json!({ "firstName": format!("Name {number}") });
        let mut request = by_user(post("/users/me", name.to_string()), &token);
        *request.method_mut() = Method::PUT;
        request
    });
    run_at(node, vec![Requests(writes)], effort.time / 2).await.0.cpu_each()
}
