//! Statistics of a tenant.

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn the_statistics_count_sign_ups_logins_and_failures() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    alice.log_in().await.creates_organization("Acme").await;
    for _ in 0..3 {
        bob.guess("wrong-password").await.expect_error(401, "invalid_credentials");
    }
    answer(node.server(Method::DELETE, &format!("/users/{}", bob.id))).await.expect_ok(200);
    let get = async |path: &str| answer(node.server(Method::GET, path)).await;

    let read = get("/tenant/stats?days=90").await.expect_ok(200);
    let stats = read.data();
    assert_eq!((&stats["users"], &stats["organizations"]), (&json!(1), &json!(1)));
    let days = stats["days"].as_array().expect("a list");
    let sum = |name: &str| days.iter().filter_map(|day| day[name].as_u64()).sum::<u64>();
    assert_eq!((days.len(), sum("signUps"), sum("logins"), sum("failedLogins")), (90, 2, 1, 3));
    // The test may have started before midnight.
    let created = get("/tenant").await.text_of("createdAt");
    assert!(days[88..].iter().any(|day| day["date"] == created[..10]), "{created} {stats}");
    for days in [0, 91] {
        get(&format!("/tenant/stats?days={days}")).await.expect_error(400, "validation_error");
    }
}
