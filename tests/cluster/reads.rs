//! Every request that changes nothing runs on the node that has received it.

use std::collections::BTreeSet;

use janua_http::endpoint::{Access, Endpoint};
use janua_tests::cluster::{Cluster, Status};
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::oauth_client::{ClientKey, OAuthClient};
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, User, endpoints, wait};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use crate::replica_reads::from_replica;

const READS: &str = "janua_replica_reads_total";

/// The reads that need the leader's memory.
const AT_LEADER: [&str; 7] = [
    "/audit/verify",
    "/clients/{clientId}",
    "/tenant/configuration",
    "/tenant/failures",
    "/webhooks",
    "/webhooks/{webhookId}",
    "/webhooks/{webhookId}/deliveries",
];

/// A tenant with one object of the most common kinds.
struct Tenant<'a> {
    first: &'a Node,
    alice: User,
    /// The values of the parameters in paths.
    ids: Vec<(&'static str, String)>,
}

impl<'a> Tenant<'a> {
    async fn fill(first: &'a Node) -> Self {
        let alice = first.register_verified("alice").await;
        let create = async |path, body| first.manage(Method::POST, path, body).await.expect_ok(201);
        let webhook = json!({ "url": "https://hooks.example/in", "events": ["group.deleted"] });
        let key = json!({ "name": "Web", "type": "publishable" });
        let ids = vec![
            ("{tenantId}", "default".into()),
            ("{userId}", alice.id.clone()),
            ("{orgId}", alice.session.creates_organization("Acme").await),
            ("{groupId}", create("/groups", json!({ "name": "staff" })).await.text_of("id")),
            ("{keyId}", create("/api-keys", key).await.text_of("id")),
            ("{webhookId}", create("/webhooks", webhook).await.text_of("id")),
            ("{clientId}", OAuthClient::create(first, json!({})).await.id),
        ];
        Self { first, alice, ids }
    }

    fn request(&self, node: &Node, endpoint: &Endpoint) -> RequestBuilder {
        let fill = |path: String, (name, id): &(&str, String)| path.replace(name, id);
        let path = self.ids.iter().fold(endpoint.path.to_owned(), fill);
        let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
        let request = node.api.request(method, &path);
        let request = match endpoint.access {
            Access::Session => request.bearer_auth(&self.alice.session.access_token),
            _ if endpoints::is_oauth(endpoint) => request,
            _ => request.header("X-API-Key", self.first.keys().secret),
        };
        let body = match endpoint.path {
            "/sessions/check" => json!({ "accessToken": self.alice.session.access_token }),
            "/auth/sso/discover" => json!({ "email": self.alice.email }),
            path if path.ends_with("/permissions/check") => {
                json!({ "permissions": ["members:read"] })
            }
            path if path.ends_with("/.search") => {
                json!({ "schemas": ["urn:ietf:params:scim:api:messages:2.0:SearchRequest"] })
            }
            _ => json!({}),
        };
        if endpoint.takes_body { request.json(&body) } else { request }
    }
}

/// Returns the status and the body, without what differs between two requests at any node.
fn comparable(response: &Response) -> (u16, Value) {
    fn without_variable_fields(value: &mut Value) {
        match value {
            Value::Object(object) => {
                let changes = [
                    "requestId",
                    "timestamp",
                    "lastUsedAt",
                    "lastActiveAt",
                    "exportedAt",
                    "accessToken",
                ];
                object.retain(|name, _| !changes.contains(&name.as_str()));
                // A head of the audit log is signed with the second of each request.
                if object.contains_key("rootHash") {
                    object.retain(|name, _| name != "time" && name != "signature");
                }
                object.values_mut().for_each(without_variable_fields);
            }
            Value::Array(items) => items.iter_mut().for_each(without_variable_fields),
            _ => {}
        }
    }
    let mut body = response.body.clone();
    without_variable_fields(&mut body);
    (response.status, body)
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn each_read_at_a_replica_equals_that_at_the_leader_directly_after_a_write() {
    let cluster = Cluster::of(3).await;
    let number = cluster.leader_of_the_default_tenant().await;
    let (leader, follower) = (cluster.node(number), cluster.other_than(&[number]));
    let tenant = Tenant::fill(cluster.node(1)).await;
    let is_read = |endpoint: &Endpoint| {
        endpoint.reads_at_replica().is_some()
            && !endpoints::is_page(endpoint)
            && !endpoint.path.ends_with("/stream")
            && (endpoint.access.has_tenant() || endpoint.path.contains("{tenantId}"))
    };
    let (mut at_leader, mut at_replica, mut writes) = (BTreeSet::new(), 0, 0);
    for endpoint in endpoints::all().iter().filter(|endpoint| is_read(endpoint)) {
        // A replica that lags for a moment forwards a request, and the first use of a key writes.
        for attempts_left in (0..10).rev() {
            let before = follower.metric(READS).await;
            writes += 1;
            let name = json!({ "firstName": format!("Alice {writes}") });
            tenant.alice.session.at(leader).put("/users/me", name).await.expect_ok(200);
            let own = answer(tenant.request(follower, endpoint)).await;
            let original = answer(tenant.request(leader, endpoint)).await;
            assert_eq!(comparable(&own), comparable(&original), "{}", endpoint.path);
            if follower.metric(READS).await > before {
                at_replica += 1;
                break;
            } else if own.status >= 400 {
                break;
            } else if attempts_left == 0 {
                at_leader.insert(endpoint.path);
            }
        }
    }
    assert_eq!(at_leader, BTreeSet::from(AT_LEADER));
    assert!(at_replica >= 60, "{at_replica}");

    let sign_in = async || Visitor::open(follower, "/ui/sign-in").await.page;
    from_replica(follower, sign_in).await.expect_http(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replica_keeps_the_party_of_a_check_and_loses_no_write_on_the_side() {
    let cluster = Cluster::with(3, &[("limits.api", "500/day")]).await;
    let first = cluster.node(1);
    let follower = cluster.other_than(&[cluster.leader_of_the_default_tenant().await]);
    let (alice, bob) = (first.register_verified("alice").await, first.register("bob").await);
    let remaining = async |node: &Node, user: &User| {
        let request = node.api.request(Method::POST, "/sessions/check");
        let body = json!({ "refreshToken": user.session.refresh_token });
        let checked = answer(request.header("X-API-Key", first.keys().secret).json(&body)).await;
        checked.expect_ok(200).header("x-ratelimit-remaining").parse::<u32>().expect("a number")
    };
    let mut expected = remaining(first, &alice).await;
    for node in cluster.nodes().iter().cycle().take(12) {
        expected -= 1;
        assert_eq!(remaining(node, &alice).await, expected);
    }
    assert!(follower.metric(READS).await > Some(0.0));
    assert_eq!(remaining(follower, &bob).await, 499);

    let scim = format!("/organizations/{}/scim", alice.session.creates_organization("Acme").await);
    let token = first.manage(Method::POST, &format!("{scim}/token"), json!({})).await;
    let list =
        || follower.api.request(Method::GET, "/scim/v2/Users").bearer_auth(token.text_of("token"));
    answer(list()).await.expect_status(200);
    let state = first.manage(Method::GET, &scim, Value::Null).await.expect_ok(200);
    assert!(state.data()["lastRequestAt"].is_string(), "{}", state.text);
    from_replica(follower, async || answer(list()).await).await.expect_status(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn replicas_issue_client_tokens_but_accept_an_assertion_or_a_proof_once() {
    let cluster = Cluster::of(3).await;
    let first = cluster.node(1);
    let leader = cluster.leader_of_the_default_tenant().await;
    let [one, other] = [leader % 3 + 1, (leader + 1) % 3 + 1].map(|number| cluster.node(number));
    let api = json!({ "name": "API", "identifier": "urn:api" });
    first.manage(Method::POST, "/resource-servers", api).await.expect_ok(201);
    let mut fields =
        json!({ "grantTypes": ["client_credentials"], "resources": [{ "identifier": "urn:api" }] });
    let client = OAuthClient::create(first, fields.clone()).await;
    let request = |node| client.at(node).request("token", &[("grant_type", "client_credentials")]);
    let issued = from_replica(one, async || answer(request(one)).await).await;
    assert!(client.at(other).is_active(issued.member("access_token")).await);

    let key = ClientKey::generate("a");
    let proof = key.proof("POST", "token", &json!({}));
    answer(request(one).header("DPoP", &proof)).await.expect_http(200);
    answer(request(other).header("DPoP", &proof))
        .await
        .expect_oauth_error(400, "invalid_dpop_proof");

    fields["authMethod"] = "private_key_jwt".into();
    fields["jwks"] = json!({ "keys": [key.jwk] });
    let service = OAuthClient::create(first, fields).await;
    let assertion = key.assertion(&service, &json!({}));
    answer(service.at(one).with_assertion(&assertion)).await.expect_http(200);
    let again = answer(service.at(other).with_assertion(&assertion)).await;
    assert_eq!(again.body["error"], "invalid_client");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_new_node_answers_reads_of_the_largest_tenant_without_a_setting() {
    let mut cluster = Cluster::of(3).await;
    let alice = cluster.node(1).register("alice").await;
    let fourth = cluster.next_node().start().await;
    let replicas = |status: &Status| status.0["shards"][1]["replicas"].as_array().map(Vec::len);
    let status =
        cluster.status_when(1, "each node has a replica", |it| replicas(it) == Some(4)).await;
    assert_eq!(status.0["readReplicas"], "auto");
    let status =
        cluster.status_when(1, "the cluster is balanced", |it| it.0["balanced"] == true).await;
    assert_eq!(status.0["shards"][2]["replicas"].as_array().map(Vec::len), Some(3));

    let nodes = Vec::from_iter(cluster.nodes().iter().chain([&fourth]));
    wait::until("each node has its share of the requests", async || {
        for node in &nodes {
            alice.session.at(node).get("/sessions").await.expect_ok(200);
        }
        let status = cluster.status().await?;
        let mut shares =
            status.0["nodes"].as_array()?.iter().map(|node| node["requestShare"].as_f64());
        shares.all(|share| share > Some(0.2)).then_some(())
    })
    .await;
    let printed = Janua::command(["cluster", "status"]).against(cluster.node(1)).run().await.stdout;
    assert!(printed.contains("requests") && printed.matches('%').count() >= 4, "{printed}");

    cluster.change(1, json!({ "readReplicas": 0 })).await.expect_ok(200);
    cluster.status_when(1, "the setting wins", |status| replicas(status) == Some(3)).await;
}
