//! The endpoints of automatic certificates. `tests/cluster/certificates.rs` has the tests with an authority.

use janua_tests::Node;
use janua_tests::command::{Backup, Janua};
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

#[tokio::test]
async fn a_certificate_of_a_restored_cluster_names_the_pause() {
    let node = Node::with("cluster.shards", 2).start().await;
    let backup = Backup::of(&node, node.directory()).await;
    let setup = Node::with("cluster.shards", 2)
        .with("http.public_url", "https://id.example.com")
        .with("acme.enabled", true)
        .with("acme.directory", "http://127.0.0.1:1/directory");
    backup.restore(&setup.data_dir()).run().await.expect_success();
    let restored = setup.start().await;
    let run = async |line: &str| {
        let command = Janua::command(line.split(' ')).and("--data-dir").and(restored.data_dir());
        command.run().await.expect_success().stdout
    };
    for line in ["certificate list", "certificate renew id.example.com"] {
        assert!(run(line).await.contains("janua cluster resume"), "{line}");
    }
    run("cluster resume").await;
    assert!(!run("certificate list").await.contains("resume"));
}
