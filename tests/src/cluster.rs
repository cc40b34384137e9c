//! Several nodes as one cluster: real processes on loopback with a shared secret.
//!
//! ```ignore
//! let cluster = Cluster::of(3).await;
//! let alice = cluster.node(1).register("alice").await;
//! let leader = cluster.leader_of_the_default_tenant().await;
//! cluster.node(leader).kill_9();
//! alice.session.at(cluster.other_than(leader)).expect_active().await;
//! ```

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};

use crate::command::Janua;
use crate::network::Network;
use crate::node::{Api, Node, Setup, send};
use crate::response::Response;
use crate::users::Session;
use crate::wait;

/// Secret of the clusters under test.
pub const SECRET: &str = "the-secret-of-a-cluster-under-test";
/// Operator token of the clusters under test.
pub const OPERATOR_TOKEN: &str = "jop_0123456789abcdef0123456789abcdef";
/// The shard of the default tenant, given the number of shards below.
const DEFAULT_TENANT_SHARD: u64 = 1;
const SHARDS: u64 = 4;

/// Function that creates the basic setup of a node.
type Base = Box<dyn Fn() -> Setup + Send + Sync>;

/// A running cluster. Its nodes have the numbers 1, 2, 3 … in the order of joining.
pub struct Cluster {
    nodes: Vec<Node>,
    addresses: Vec<String>,
    base: Base,
    shards: u64,
    network: Option<Network>,
    /// Number of addresses that were used for a limited time.
    unused: usize,
}

impl Cluster {
    /// Starts `count` nodes, and waits until replicas and leaders are balanced.
    pub async fn of(count: usize) -> Self {
        Self::with(count, &[]).await
    }

    /// Starts a cluster with other values for `section.key` on every node.
    pub async fn with(count: usize, settings: &[(&str, &str)]) -> Self {
        let settings = settings.iter().map(|(key, value)| ((*key).into(), (*value).into()));
        let settings: Vec<(String, String)> = settings.collect();
        let base = move || {
            let settings = settings.iter();
            settings.fold(Node::prepare(), |setup, (key, value)| setup.with(key, value))
        };
        Self::with_setup(count, SHARDS, Box::new(base)).await
    }

    /// Starts one node for each of these zones.
    pub async fn in_zones(zones: &'static [&'static str]) -> Self {
        let next = AtomicUsize::new(0);
        let base = move || Node::with("node.zone", zones[next.fetch_add(1, Ordering::Relaxed)]);
        Self::with_setup(zones.len(), SHARDS, Box::new(base)).await
    }

    /// Starts a cluster with this basic setup and number of shards.
    pub async fn with_setup(count: usize, shards: u64, base: Base) -> Self {
        Self::start(None, count, shards, base).await
    }

    /// Starts a cluster whose nodes have separate hosts, which can be disconnected. Its timeouts are
    /// short, because a disconnected node responds only after them.
    pub async fn on_network(network: Network, count: usize) -> Self {
        let base = || {
            let timeouts = [("http.request_timeout", "4s"), ("http.body_timeout", "3s")];
            timeouts.iter().fold(Node::prepare(), |setup, (key, value)| setup.with(key, value))
        };
        Self::start(Some(network), count, SHARDS, Box::new(base)).await
    }

    /// Starts a cluster with fault injection for disks and clocks. With a network, the nodes have
    /// separate hosts.
    pub async fn with_faults(network: Option<Network>, count: usize) -> Self {
        Self::start(network, count, SHARDS, Box::new(|| Node::prepare().with_fault_injection()))
            .await
    }

    /// Starts a cluster with this basic setup. With a network, the nodes have separate hosts.
    pub async fn start(network: Option<Network>, count: usize, shards: u64, base: Base) -> Self {
        let nodes = Vec::new();
        let addresses = Vec::new();
        let mut cluster = Self { nodes, addresses, base, shards, network, unused: 0 };
        for _ in 0..count {
            cluster.add_node().await;
        }
        cluster.wait_until_balanced().await;
        cluster
    }

    /// Adds a node. From the fourth on, the cluster has no read replicas, so that some nodes lack each shard.
    pub async fn add_node(&mut self) -> &Node {
        if self.nodes.len() == 3 {
            self.disable_automatic_read_replicas().await;
        }
        let node = self.next_node().start().await;
        self.nodes.push(node);
        self.nodes.last().expect("a node has just been started")
    }

    async fn disable_automatic_read_replicas(&self) {
        wait::until("the cluster has a number of read replicas", async || {
            for (number, _) in (1..).zip(&self.nodes) {
                let Some(status) = self.status_from(number).await else { continue };
                let is_set = status.0["readReplicas"] != "auto"
                    || self.change(number, json!({ "readReplicas": 0 })).await.status == 200;
                return is_set.then_some(());
            }
            None
        })
        .await;
    }

    /// Stops the last node, and removes its data.
    pub async fn stop_last_node(&mut self) {
        let node = self.nodes.pop().expect("a node");
        node.stop().await;
    }

    /// Returns the setup of the next node without starting it.
    pub fn next_node(&mut self) -> Setup {
        let number = self.nodes.len() + 1;
        let address = self.address_for(number);
        let setup = self.setup(number).with("cluster.listen", &address);
        self.addresses.push(address);
        if self.network.is_some() && number == 1 { setup.creates_cluster() } else { setup }
    }

    /// Returns a new address for the cluster port of a node.
    pub fn new_address(&mut self, number: usize) -> String {
        let address = self.address_for(number);
        self.unused += 1;
        address
    }

    fn address_for(&self, number: usize) -> String {
        match &self.network {
            // A replacement node has the same host as its predecessor.
            Some(network) => {
                format!("{}:{}", network.address(number), 7001 + self.addresses.len() + self.unused)
            }
            None => free_address(),
        }
    }

    /// Returns the addresses of the cluster ports, in the order of joining.
    pub fn addresses(&self) -> &[String] {
        &self.addresses
    }

    /// Returns the setup of the node with this number.
    fn setup(&self, number: usize) -> Setup {
        let setup = match &self.network {
            Some(network) => (self.base)()
                .in_namespace(network.namespace(number))
                .with("http.listen", format!("{}:0", network.address(number))),
            None => (self.base)(),
        };
        let setup = if setup.has_secrets() { setup } else { setup.with("cluster.secret", SECRET) };
        setup
            .with("node.name", format!("node-{number}"))
            .with("cluster.shards", self.shards)
            .with("cluster.join", self.addresses.join(","))
            .with("bootstrap.operator_token", OPERATOR_TOKEN)
    }

    /// Returns the number of shards.
    pub fn shards(&self) -> u64 {
        self.shards
    }

    /// Returns the network, if the nodes have separate hosts.
    pub fn network(&self) -> Option<&Network> {
        self.network.as_ref()
    }

    /// Adds a node that replaces another one, whose data is lost.
    pub async fn replace_node(&mut self, number: usize) -> &Node {
        let address = self.address_for(number);
        let members = self.addresses.iter().enumerate();
        let others = members.filter(|(at, _)| at + 1 != number).map(|(_, address)| address.clone());
        let join = others.collect::<Vec<_>>().join(",");
        let setup = self.setup(number).with("cluster.join", join).with("cluster.listen", &address);
        self.addresses.push(address);
        self.nodes.push(setup.with_flag("--replace").start().await);
        self.nodes.last().expect("a node has just been started")
    }

    /// Returns a node by its number.
    pub fn node(&self, number: usize) -> &Node {
        &self.nodes[number - 1]
    }

    /// Returns all nodes.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns a node with none of these numbers.
    pub fn other_than(&self, numbers: &[usize]) -> &Node {
        let number = (1..=self.nodes.len()).find(|number| !numbers.contains(number));
        self.node(number.expect("another node"))
    }

    /// Returns the cluster status from one node, if it responds.
    pub async fn status_from(&self, number: usize) -> Option<Status> {
        let api = &self.node(number).api;
        let request = api.request(Method::GET, "/admin/cluster").bearer_auth(OPERATOR_TOKEN);
        let answer = send(request.timeout(std::time::Duration::from_secs(5))).await.ok()?;
        (answer.status == 200).then(|| Status(answer.data().clone()))
    }

    /// Returns the cluster status from the first node that responds.
    pub async fn status(&self) -> Option<Status> {
        for number in 1..=self.nodes.len() {
            if let Some(status) = self.status_from(number).await {
                return Some(status);
            }
        }
        None
    }

    /// Waits until all nodes report the same voters for the default tenant's shard; returns them.
    pub async fn agreed_voters(&self) -> BTreeSet<u64> {
        wait::until("all agree on the voters", async || {
            let mut voters = BTreeSet::new();
            for number in 1..=self.nodes.len() {
                voters.insert(self.status_from(number).await?.voters_of(DEFAULT_TENANT_SHARD));
            }
            (voters.len() == 1).then(|| voters.pop_first()).flatten()
        })
        .await
    }

    /// Waits until replicas and leaders are balanced over the nodes. It ends their probations.
    pub async fn wait_until_balanced(&self) {
        wait::until("every node has its share", async || {
            let status = self.status().await?;
            let is_balanced = status.is_balanced();
            let is_on_probation = |node: &Value| node["probationEndsAt"].is_string();
            if !is_balanced && Status::list(&status.0["nodes"]).any(is_on_probation) {
                for Node { api, .. } in &self.nodes {
                    let request = api.request(Method::POST, "/admin/cluster/rebalance");
                    drop(send(request.bearer_auth(OPERATOR_TOKEN)).await);
                }
            }
            is_balanced.then_some(())
        })
        .await;
    }

    /// Waits until every replica has stored all entries. In a cluster that is only healthy, it may lag by seconds.
    pub async fn wait_until_replicated(&self) -> Status {
        self.status_when(1, "every replica has all entries", |status| {
            let shards = Status::list(&status.0["shards"]);
            let mut replicas = shards.flat_map(|shard| Status::list(&shard["replicas"]));
            status.is_healthy() && replicas.all(|replica| replica["lagEntries"] == 0)
        })
        .await
    }

    /// Returns the number of the node that leads the default tenant's shard.
    pub async fn leader_of_the_default_tenant(&self) -> usize {
        wait::until("the default tenant has a leader", async || {
            let status = self.status().await?;
            status.number_of(status.leader_of(DEFAULT_TENANT_SHARD)?)
        })
        .await
    }

    /// Returns the term of the default tenant's shard.
    pub async fn term_of_the_default_tenant(&self) -> u64 {
        wait::until("the default tenant has a leader", async || {
            // An isolated node knows no term.
            let statuses =
                join_all((1..=self.nodes.len()).map(|number| self.status_from(number))).await;
            statuses
                .iter()
                .filter_map(|status| status.as_ref()?.term_of(DEFAULT_TENANT_SHARD))
                .max()
        })
        .await
    }

    /// Requests another number of replicas per shard through a node.
    pub async fn set_replicas(&self, number: usize, replicas: u64) -> Response {
        self.change(number, json!({ "replicas": replicas })).await
    }

    /// Requests a change of the cluster's settings through a node.
    pub async fn change(&self, number: usize, settings: Value) -> Response {
        let request = self.node(number).api.request(Method::PATCH, "/admin/cluster");
        let request = request.bearer_auth(OPERATOR_TOKEN).json(&settings);
        send(request).await.expect("an answer")
    }

    /// Waits until the status at a node meets a condition.
    pub async fn status_when(
        &self,
        number: usize,
        what: &str,
        holds: impl Fn(&Status) -> bool,
    ) -> Status {
        wait::until(what, async || self.status_from(number).await.filter(&holds)).await
    }

    /// Moves the default tenant through a node, and waits for the end.
    pub async fn move_default_tenant(&self, number: usize, shard: u64) {
        let command = Janua::command(["tenant", "move", "default", "--shard", &shard.to_string()]);
        command.against(self.node(number)).run().await.expect_success();
    }

    /// Prepares `janua cluster recover` at a node. With lost nodes, it recovers; otherwise it only reports.
    pub fn recover(&self, number: usize, lost: &[usize]) -> Janua {
        let command = Janua::command(["cluster", "recover", "--data-dir"]);
        let command =
            command.and(self.node(number).data_dir()).with("JANUA_CLUSTER__SECRET", SECRET);
        if lost.is_empty() {
            return command;
        }
        let names: Vec<_> = lost.iter().map(|number| format!("node-{number}")).collect();
        command.and("--yes").and("--lost").and(names.join(","))
    }

    /// Prepares `janua cluster repair` at a node. With a node to keep, it repairs; otherwise it only reports.
    pub fn repair(&self, number: usize, shard: u64, keep: Option<usize>) -> Janua {
        let command = Janua::command(["cluster", "repair", &shard.to_string(), "--data-dir"]);
        let command =
            command.and(self.node(number).data_dir()).with("JANUA_CLUSTER__SECRET", SECRET);
        let Some(keep) = keep else { return command };
        command.and("--yes").and("--keep").and(format!("node-{keep}"))
    }

    /// Removes the node with the id `of` from the cluster.
    pub async fn remove_node(&self, number: usize, of: usize) {
        let api = &self.node(number).api;
        let request = api.request(Method::DELETE, &format!("/admin/cluster/nodes/{of}"));
        send(request.bearer_auth(OPERATOR_TOKEN)).await.expect("an answer").expect_ok(200);
    }
}

impl Session {
    /// Returns the same session for use at another node.
    pub fn at(&self, node: &Node) -> Self {
        Self { api: node.api.clone(), ..self.clone() }
    }

    /// Waits until the access token is accepted.
    pub async fn wait_until_accepted(&self) {
        wait::until("the session is served", async || {
            let request = self.request(Method::GET, "/users/me");
            (send(request).await.ok()?.status == 200).then_some(())
        })
        .await;
    }
}

/// Response of `GET /admin/cluster`.
#[derive(Debug)]
pub struct Status(pub Value);

impl Status {
    fn list(value: &Value) -> impl Iterator<Item = &Value> {
        value.as_array().into_iter().flatten()
    }

    /// Checks whether the cluster is healthy.
    pub fn is_healthy(&self) -> bool {
        self.0["health"] == "healthy"
    }

    /// Checks whether a warning contains a text.
    pub fn warns(&self, text: &str) -> bool {
        Self::list(&self.0["warnings"])
            .filter_map(Value::as_str)
            .any(|warning| warning.contains(text))
    }

    /// Returns the ids of the nodes in a state.
    pub fn nodes(&self, state: &str) -> BTreeSet<u64> {
        let nodes = Self::list(&self.0["nodes"]).filter(|node| node["state"] == state);
        nodes.filter_map(|node| node["id"].as_u64()).collect()
    }

    /// Returns the number of a node from its name. A node that has lost its disk returns with
    /// another id.
    fn number_of(&self, id: u64) -> Option<usize> {
        let node = Self::list(&self.0["nodes"]).find(|node| node["id"] == id)?;
        node["name"].as_str()?.strip_prefix("node-")?.parse().ok()
    }

    /// Returns the leader of a shard.
    pub fn leader_of(&self, shard: u64) -> Option<u64> {
        self.shard(shard)?["leader"].as_u64()
    }

    /// Returns the id of the present node with this number.
    pub fn id_of(&self, number: usize) -> Option<u64> {
        let name = format!("node-{number}");
        Self::list(&self.0["nodes"]).find(|node| node["name"] == name)?["id"].as_u64()
    }

    /// Returns the number of shards that a node leads.
    pub fn led_by(&self, number: usize) -> usize {
        let shards = Self::list(&self.0["shards"]).filter_map(|shard| shard["leader"].as_u64());
        shards.filter(|leader| self.number_of(*leader) == Some(number)).count()
    }

    fn shard(&self, id: u64) -> Option<&Value> {
        Self::list(&self.0["shards"]).find(|known| known["id"] == id)
    }

    /// Returns the term of a shard.
    pub fn term_of(&self, shard: u64) -> Option<u64> {
        self.shard(shard)?["term"].as_u64()
    }

    /// Returns the voters of a shard.
    pub fn voters_of(&self, shard: u64) -> BTreeSet<u64> {
        let replicas =
            self.shard(shard).into_iter().flat_map(|shard| Self::list(&shard["replicas"]));
        let voters = replicas.filter(|replica| replica["role"] != "learner");
        voters.filter_map(|replica| replica["node"].as_u64()).collect()
    }

    /// Returns true if replicas and leaders are balanced over the members.
    fn is_balanced(&self) -> bool {
        // The baseline of a benchmark may not report it. Its three nodes all vote and lead.
        let is_spread = || {
            let mut shards = 0..Self::list(&self.0["shards"]).count() as u64;
            shards.all(|shard| self.voters_of(shard).len() == 3)
                && (1..=3).all(|number| self.led_by(number) > 0)
        };
        self.0["balanced"].as_bool().unwrap_or_else(is_spread)
            && self.nodes("joining").is_empty()
            && self.nodes("draining").is_empty()
    }
}

/// Returns a free local address.
pub fn free_address() -> String {
    format!("127.0.0.1:{}", crate::ports::free_port())
}

/// Returns true if a node is ready.
pub async fn is_ready(api: &Api) -> bool {
    api.try_get("/health/ready").await.is_ok_and(|answer| answer.status == 200)
}
