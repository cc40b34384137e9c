//! The configuration document at a running node. `tests/in_process` has the rules of plans and sections.

use futures::future::join_all;
use janua_tests::Node;
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn parallel_documents_create_a_resource_once_and_it_keeps_its_key() {
    const PATH: &str = "/tenant/configuration";
    let node = Node::start().await;
    let key = json!({ "name": "ci", "type": "secret", "scopes": ["users:read"] });
    let apply = |_| node.manage(Method::PUT, PATH, json!({ "apiKeys": { "ci": key } }));
    let plans = join_all((0..8).map(apply)).await.into_iter().map(|plan| plan.expect_ok(200));
    assert_eq!(plans.filter(|plan| plan.data()["secrets"]["apiKeys.ci"].is_string()).count(), 1);

    node.manage(Method::POST, "/api-keys", key.clone()).await.expect_ok(201);
    let exported = node.manage(Method::GET, PATH, Value::Null).await.data().clone();
    let plan = node.manage(Method::PUT, PATH, exported).await.expect_ok(200);
    let adoption = json!({ "action": "update", "path": "apiKeys.ci-2", "fields": ["managedBy"] });
    assert_eq!(plan.data()["changes"], json!([adoption]));
}
