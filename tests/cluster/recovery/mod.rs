//! Recovery from the loss of nodes, and repair of bad copies.

mod bad_copies;
mod disputes;
mod former_copies;
mod pairs;
mod placement;
mod quorum;
mod stopped_shard;

use janua_tests::cluster::{Cluster, OPERATOR_TOKEN};
use janua_tests::node::{answer, send};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::json;

/// A tenant with one user.
struct Tenant {
    id: String,
    shard: u64,
    access_token: String,
}

impl Tenant {
    /// Creates a tenant in each shard but the first, which has none.
    async fn in_each_shard(cluster: &Cluster) -> Vec<Self> {
        let mut all = Vec::new();
        for number in 1..cluster.shards() {
            all.push(Self::create(cluster.node(1), &format!("tenant-{number}"), number).await);
        }
        all
    }

    async fn create(node: &Node, id: &str, shard: u64) -> Self {
        let created = node
            .operator(
                Method::POST,
                "/admin/tenants",
                Some(json!({ "id": id, "slug": id, "shard": shard })),
            )
            .await;
        created.expect_ok(201);
        let tenant = Self { id: id.into(), shard, access_token: String::new() };
        let registered = tenant.post(node, "/auth/register", "alice").await.expect_ok(201);
        Self { access_token: registered.text_of("session.accessToken"), ..tenant }
    }

    /// Sends the address and the password of a user.
    async fn post(&self, node: &Node, path: &str, name: &str) -> Response {
        let body = json!({ "email": format!("{name}@example.com"), "password": PASSWORD });
        answer(node.api.request(Method::POST, path).header("X-Tenant-ID", &self.id).json(&body))
            .await
    }

    async fn log_in(&self, node: &Node) -> Response {
        self.post(node, "/auth/login", "alice").await
    }

    /// Uses the session of the registration.
    async fn me(&self, node: &Node) -> Response {
        answer(node.api.request(Method::GET, "/users/me").bearer_auth(&self.access_token)).await
    }
}

/// Returns the ids of the tenants with a status, if the node lists them.
async fn listed(node: &Node, status: &str) -> Option<Vec<String>> {
    let list = send(node.api.request(Method::GET, "/admin/tenants").bearer_auth(OPERATOR_TOKEN))
        .await
        .ok()?;
    let tenants =
        list.data()["tenants"].as_array()?.iter().filter(|tenant| tenant["status"] == status);
    tenants.map(|tenant| tenant["id"].as_str().map(str::to_owned)).collect()
}
