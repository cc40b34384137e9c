//! The endpoints of automatic certificates. `tests/cluster/certificates.rs` has the tests with an authority.

use janua_tests::Node;
use reqwest::Method;
use serde_json::json;

#[tokio::test]
async fn without_acme_no_certificate_is_listed_or_renewed() {
    let node = Node::with("http.public_url", "https://id.example.com").start().await;
    let listed = node.operator(Method::GET, "/admin/certificates", None).await.expect_ok(200);
    assert_eq!(listed.data()["certificates"], json!([]));
    let path = "/admin/certificates/id.example.com/renew";
    node.operator(Method::POST, path, None).await.expect_error(404, "resource_not_found");
}
