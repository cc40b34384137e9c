//! CPU time and memory of the worst bodies within 1 MiB, for every endpoint with a body.

mod generic;
mod shapes;
mod special;

use std::time::Duration;

use janua_tests::Node;
use reqwest::RequestBuilder;

use super::shipped;
use crate::machine::{cpu_of, memory_of};
use crate::table::Table;

/// The number of endpoints in the table.
const LISTED: usize = 5;

/// Growth of the resident memory in MiB after which the node restarts. The allocator would reuse that memory, and hide
/// the needs of later requests.
const MAX_RETAINED: f64 = 15.0;

/// The cost of one request.
#[derive(Clone)]
struct Cost {
    endpoint: String,
    input: String,
    status: u16,
    cpu: Duration,
    /// Peak of the resident memory in MiB, beyond that of the node after its start.
    memory: f64,
}

impl Cost {
    /// The larger share of the two targets.
    fn share(&self) -> f64 {
        self.cpu.as_secs_f64().max(self.memory / 100.0)
    }
}

/// A node, and the costs of its requests.
struct Meter {
    node: Node,
    /// Resident memory after the start.
    idle: f64,
    costs: Vec<Cost>,
}

impl Meter {
    async fn start() -> Self {
        let setup = shipped().with("limits.scim", "0").with("limits.tenants_per_address", 0);
        let setup = setup.with("tenancy.organization_self_service", "sso,scim,webhooks");
        let node = setup.with("http.request_timeout", "10min").start().await;
        let mut meter = Self { node, idle: 0.0, costs: Vec::new() };
        meter.settle().await;
        meter
    }

    /// Fills the memory that any login needs, and measures the rest.
    async fn settle(&mut self) {
        let api = &self.node.api;
        let login = || api.login("nobody@example.com", "password");
        tokio::join!(login(), login());
        self.idle = memory_of(self.node.process_id()).0;
    }

    /// Measures a request. It is created after a restart of the node, which may change the port.
    async fn measure(
        &mut self,
        endpoint: &str,
        input: &str,
        request: impl FnOnce(&Node) -> RequestBuilder,
    ) {
        if memory_of(self.node.process_id()).0 > self.idle + MAX_RETAINED {
            self.node.restart().await;
            self.settle().await;
        }
        let (process, request) = (self.node.process_id(), request(&self.node));
        // Resets the peak of the resident memory (`proc_pid_clear_refs(5)`).
        std::fs::write(format!("/proc/{process}/clear_refs"), "5").expect("a process");
        let before = cpu_of(process);
        let response = request.timeout(Duration::from_secs(600)).send().await.expect("a response");
        let status = response.status().as_u16();
        response.bytes().await.expect("a body");
        let (cpu, memory) = (cpu_of(process) - before, memory_of(process).1 - self.idle);
        let cost = Cost { endpoint: endpoint.into(), input: input.into(), status, cpu, memory };
        if cost.share() > 0.3 || status >= 500 {
            eprintln!("  {endpoint}, {input}: {status}, {} ms, {memory:.0} MiB", cpu.as_millis());
        }
        self.costs.push(cost);
    }
}

/// Adds the most expensive request of each of the most expensive endpoints.
fn report(table: &mut Table, kind: &str, mut costs: Vec<Cost>, target: &str) {
    let count = costs.len();
    costs.sort_by(|one, other| other.share().total_cmp(&one.share()));
    let mut seen = std::collections::HashSet::new();
    costs.retain(|cost| seen.insert(cost.endpoint.clone()));
    eprintln!("  {count} {kind} requests to {} endpoints", costs.len());
    for Cost { endpoint, input, status, cpu, memory } in costs.into_iter().take(LISTED) {
        let work = format!("{kind}: `{endpoint}`, {input} ({status})");
        let ours = format!("{} ms CPU, {:.0} MiB", cpu.as_millis(), memory.max(0.0));
        table.add(&work, ours, "–".into(), "–".into(), target);
    }
}

/// Measures the rows.
pub async fn measure(table: &mut Table) {
    let mut meter = Meter::start().await;
    special::hostile(&mut meter).await;
    generic::measure(&mut meter).await;
    report(table, "hostile", std::mem::take(&mut meter.costs), "1000 ms, 100 MB");
    let mut meter = Meter::start().await;
    special::largest_valid(&mut meter).await;
    report(table, "largest valid", meter.costs, "linear");
}
