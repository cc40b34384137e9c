//! CPU time and memory of single requests.

use std::time::Duration;

use janua_tests::Node;
use janua_tests::node::Setup;
use reqwest::RequestBuilder;

use super::without_rate_limits;
use crate::machine::{cpu_of, memory_of};
use crate::table::Table;

/// The number of endpoints in the table.
const LISTED: usize = 5;

/// Growth of the resident memory in MiB after which the node restarts. The allocator would reuse that memory, and hide
/// the needs of later requests.
const MAX_RETAINED: f64 = 15.0;

/// The cost of one request.
#[derive(Clone)]
pub struct Cost {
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
pub struct Meter {
    pub node: Node,
    /// Resident memory after the start.
    idle: f64,
    pub costs: Vec<Cost>,
}

impl Meter {
    /// Starts a node without rate limits.
    pub async fn start(setup: Setup) -> Self {
        let setup = without_rate_limits(setup);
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
    pub async fn measure(
        &mut self,
        endpoint: &str,
        input: &str,
        request: impl FnOnce(&Node) -> RequestBuilder,
    ) {
        if memory_of(self.node.process_id()).0 > self.idle + MAX_RETAINED {
            self.node.restart().await;
            self.settle().await;
        }
        let process = self.node.process_id();
        let request = request(&self.node);
        // Resets the peak of the resident memory (`proc_pid_clear_refs(5)`).
        std::fs::write(format!("/proc/{process}/clear_refs"), "5").expect("a process");
        let before = cpu_of(process);
        let response = request.timeout(Duration::from_secs(600)).send().await.expect("a response");
        let status = response.status().as_u16();
        let media_type = response.headers().get("content-type");
        if !media_type.is_some_and(|name| name.as_bytes().starts_with(b"text/event-stream")) {
            response.bytes().await.expect("a body");
        }
        let cpu = cpu_of(process) - before;
        let memory = memory_of(process).1 - self.idle;
        let cost = Cost { endpoint: endpoint.into(), input: input.into(), status, cpu, memory };
        if cost.share() > 0.3 || status >= 500 {
            eprintln!("  {endpoint}, {input}: {status}, {} ms, {memory:.0} MiB", cpu.as_millis());
        }
        self.costs.push(cost);
    }
}

/// Adds the most expensive request of each of the most expensive endpoints.
pub fn report(table: &mut Table, kind: &str, mut costs: Vec<Cost>, target: &str) {
    let count = costs.len();
    let accepted = costs.iter().filter(|cost| cost.status < 400).count();
    costs.sort_by(|one, other| other.share().total_cmp(&one.share()));
    let mut seen = std::collections::HashSet::new();
    costs.retain(|cost| seen.insert(cost.endpoint.clone()));
    eprintln!("  {count} {kind} requests to {} endpoints, {accepted} accepted", costs.len());
    for Cost { endpoint, input, status, cpu, memory } in costs.into_iter().take(LISTED) {
        let work = format!("{kind}: `{endpoint}`, {input} ({status})");
        let ours = format!("{} ms CPU, {:.0} MiB", cpu.as_millis(), memory.max(0.0));
        table.add(&work, ours, "–".into(), "–".into(), target);
    }
}
