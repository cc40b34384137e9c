//! The storage quota of a tenant.

use janua_tests::Node;
use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn only_the_operator_sets_the_quota_which_stops_only_growth() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let janua = async |line: &str| {
        Janua::command(line.split(' '))
            .and("--json")
            .against(&node)
            .run()
            .await
            .expect_success()
            .json()
    };
    let tenant = janua("tenant get default").await;
    assert!(
        tenant["storageQuota"].is_null() && tenant["storageUsed"].as_u64() > Some(0),
        "{tenant}"
    );
    assert_eq!(janua("tenant set default storageQuota=1").await["storageQuota"], 1);
    janua("tenant create acme --storage-quota 2").await;
    assert_eq!(janua("tenant list --search acme").await["tenants"][0]["storageQuota"], 2);

    let own = node.server(Method::PATCH, "/tenant").json(&json!({ "storageQuota": null }));
    answer(own).await.expect_error(403, "insufficient_permissions");
    node.configure(json!({ "auditRetentionDays": 30 })).await;
    node.api.registration("bob@example.com", PASSWORD).await.expect_error(409, "quota_exceeded");
    let create = node.server(Method::POST, "/users").json(&json!({ "email": "bob@example.com" }));
    answer(create).await.expect_error(409, "quota_exceeded");
    // Changes of equal size write events, so they have a budget.
    let path = format!("/users/{}", alice.id);
    let change = |number: u32| {
        let body = json!({ "metadata": { "a": number.to_string().repeat(5000) } });
        answer(node.server(Method::PATCH, &path).json(&body))
    };
    janua("tenant set default storageQuota=null").await;
    change(100).await.expect_ok(200);
    janua("tenant set default storageQuota=1").await;
    change(101).await.expect_ok(200);
    for number in 102..200 {
        change(number).await;
    }
    change(200).await.expect_error(409, "quota_exceeded");

    alice.log_in().await.refresh_tokens().await.log_out().await.expect_ok(200);
    answer(node.server(Method::POST, &format!("/users/{}/suspend", alice.id))).await.expect_ok(200);
    answer(node.server(Method::DELETE, &format!("/users/{}", alice.id))).await.expect_ok(200);

    janua("tenant set default storageQuota=null").await;
    node.register("bob").await;
}
