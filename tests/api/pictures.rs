//! Uploaded pictures follow their tenant. `tests/in_process/pictures.rs` has the rules of the upload.

use janua_tests::Node;
use janua_tests::command::{Backup, Janua};
use janua_tests::node::answer;
use reqwest::{Method, Url};
use serde_json::json;

/// A PNG file of one pixel.
const IMAGE: &str =
    "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptVAAAACklEQVR4nGNgAAAAAgABSK+kcQAAAABJRU5ErkJggg==";

/// Loads the picture of a tenant's only user, and returns the path of its URL.
async fn load_avatar(node: &Node, tenant: &str) -> String {
    let request = node.api.for_tenant(tenant).request(Method::GET, "/users");
    let users = answer(request.bearer_auth(node.keys().operator)).await;
    let url = users.data()["users"][0]["avatar"].as_str().expect("an avatar");
    let url = Url::parse(url).expect("a URL");
    let image = node.api.request(Method::GET, url.path()).send().await.expect("a response");
    assert!(image.bytes().await.expect("a body").starts_with(b"\x89PNG"), "{url}");
    url.path().into()
}

#[tokio::test]
async fn a_picture_survives_a_restore_under_another_id_and_a_move() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.put("/users/me/avatar", json!({ "image": IMAGE })).await.expect_ok(200);
    let original = load_avatar(&node, "default").await;
    let backup = Backup::of(&node, node.directory()).await;
    alice.session.delete("/users/me/avatar").await.expect_ok(200);
    backup.restore_tenant(&node, "default").and("--as").and("copy").run().await.expect_success();
    let restored = load_avatar(&node, "copy").await;
    assert_ne!(restored, original);
    node.api.get(&original).await.expect_error(404, "resource_not_found");

    let tenant = Janua::command(["tenant", "get", "copy", "--json"]).against(&node).run().await;
    let shard = if tenant.expect_success().json()["shard"] == 1 { "2" } else { "1" };
    let moving = Janua::command(["tenant", "move", "copy", "--shard", shard]).against(&node);
    moving.run().await.expect_success();
    assert_eq!(load_avatar(&node, "copy").await, restored);
}
