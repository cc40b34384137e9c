//! Two tenants under the load of the chaos test, each with a webhook.

use std::collections::BTreeSet;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::command::Janua;
use janua_tests::node::{Api, answer};
use janua_tests::restored_tenant::expect_valid_audit_log;
use janua_tests::workload::Workload;
use janua_tests::write_budget::WriteBudget;
use janua_tests::{Node, SeededRandom, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::json;

use super::nodes::SHARDS;

pub struct Tenants {
    tenants: [Tenant; 2],
    responses: usize,
    moves: usize,
}

struct Tenant {
    slug: &'static str,
    receiver: WebhookReceiver,
    load: Option<Workload>,
    /// Addresses of the acknowledged registrations.
    registered: BTreeSet<String>,
}

impl Tenants {
    pub async fn create(node: &Node) -> Self {
        node.create_tenant("second").await;
        let tenants = [Tenant::of(node, "default").await, Tenant::of(node, "second").await];
        Self { tenants, responses: 0, moves: 0 }
    }

    pub async fn start_load(
        &mut self,
        cluster: &Cluster,
        budget: &WriteBudget,
        random: &mut SeededRandom,
    ) {
        for tenant in &mut self.tenants {
            let seed = random.below(1 << 30);
            tenant.load = Some(Workload::with_budget(&tenant.apis(cluster), seed, 2, budget).await);
        }
    }

    pub async fn revoke_sessions(&mut self, cluster: &Cluster, random: &mut SeededRandom) {
        for tenant in &mut self.tenants {
            let apis = tenant.apis(cluster);
            tenant.load.as_mut().expect("a load").revoke_some(&apis, random).await;
        }
    }

    /// Ends the load, and checks that its history is linearizable.
    pub async fn verify_load(&mut self, cluster: &Cluster) {
        let verifications = self.tenants.iter_mut().map(async |tenant| {
            let outcome = tenant.load.take().expect("a load").finish().await;
            outcome.verify(&tenant.apis(cluster)).await;
            tenant.registered.extend(outcome.registered().iter().cloned());
            outcome.response_count()
        });
        self.responses += futures::future::join_all(verifications).await.iter().sum::<usize>();
    }

    /// Moves a tenant to the next shard. The tenants take turns.
    pub async fn move_next(&mut self, node: &Node) {
        let slug = self.tenants[self.moves % 2].slug;
        let tenant = node.operator(Method::GET, &format!("/admin/tenants/{slug}"), None).await;
        let shard = tenant.data()["shard"].as_u64().expect("a shard") % (SHARDS - 1) + 1;
        let command = Janua::command(["tenant", "move", slug, "--shard", &shard.to_string()]);
        command.against(node).run().await.expect_success();
        self.moves += 1;
    }

    /// Checks webhooks and audit logs; returns a summary.
    pub async fn verify(&self, cluster: &Cluster) -> String {
        let Self { responses, moves, .. } = self;
        let mut events = 0;
        for tenant in &self.tenants {
            events += wait::until("every event has arrived", async || tenant.delivered()).await;
            expect_valid_audit_log(cluster.node(1), tenant.slug).await;
        }
        format!("{responses} answers, linearizable; {events} webhooks in order; {moves} moves")
    }
}

impl Tenant {
    async fn of(node: &Node, slug: &'static str) -> Self {
        let receiver = WebhookReceiver::start().await;
        let request = node.api.for_tenant(slug).request(Method::POST, "/webhooks");
        let body = json!({ "url": receiver.url(), "events": ["user.created"] });
        answer(request.bearer_auth(OPERATOR_TOKEN).json(&body)).await.expect_ok(201);
        Self { slug, receiver, load: None, registered: BTreeSet::new() }
    }

    fn apis(&self, cluster: &Cluster) -> Vec<Api> {
        cluster.nodes().iter().map(|node| node.api.for_tenant(self.slug)).collect()
    }

    /// Checks the order of first deliveries. Returns their number once every registration has one.
    fn delivered(&self) -> Option<usize> {
        let mut sequences = BTreeSet::new();
        let mut missing = self.registered.clone();
        for call in self.receiver.received() {
            let sequence = call.body["sequence"].as_u64().expect("a sequence");
            if sequences.insert(sequence) {
                assert_eq!(sequences.last(), Some(&sequence), "an event has arrived late");
                missing.remove(call.body["data"]["object"]["email"].as_str().expect("an address"));
            }
        }
        missing.is_empty().then_some(sequences.len())
    }
}
