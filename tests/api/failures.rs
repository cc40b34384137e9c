//! The list of failing external systems. `tests/browser/failures.rs` has the table of all kinds.

use janua_tests::node::answer;
use janua_tests::ports::free_port;
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn a_directory_fails_from_the_end_of_its_token_until_it_uses_the_new_one() {
    let node = Node::start().await;
    let acme = node.manage(Method::POST, "/organizations", json!({ "name": "Acme" })).await;
    let path = format!("/organizations/{}/scim/token", acme.text_of("id"));
    let issue = async || node.manage(Method::POST, &path, json!({ "gracePeriod": 0 })).await;
    let read = async |token: String| {
        let request = node.api.request(Method::GET, "/scim/v2/Users").bearer_auth(token);
        answer(request).await.expect_http(200);
    };
    let failures = async || {
        node.manage(Method::GET, "/tenant/failures", Value::Null).await.data()["failures"].clone()
    };
    read(issue().await.text_of("token")).await;
    assert_eq!(failures().await, json!([]));

    let token = issue().await.text_of("token");
    wait::until("it fails", async || failures().await.to_string().find("Enter a new SCIM token"))
        .await;
    read(token).await;
    wait::until("the failure ends", async || (failures().await == json!([])).then_some(())).await;
}

#[tokio::test]
async fn a_public_url_that_the_node_cannot_reach_causes_advice_and_no_warning() {
    let url = format!("https://localhost:{}", free_port());
    let node = Node::with("http.public_url", url).start().await;
    let status = node.operator(Method::GET, "/admin/cluster", None).await.expect_ok(200);
    assert_eq!(status.data()["warnings"], json!([]));
    assert!(status.data()["advice"].to_string().contains("cannot test http.public_url"));
}

#[tokio::test]
async fn a_public_url_of_another_web_server_causes_a_warning() {
    let server = WebhookReceiver::start().await;
    let node = Node::with("http.public_url", server.url()).start().await;
    let status = node.operator(Method::GET, "/admin/cluster", None).await.expect_ok(200);
    assert!(status.data()["warnings"].to_string().contains("not Janua"), "{}", status.text);
}
