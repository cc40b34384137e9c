//! The role mapping of an organization. `in_process/doors/group_roles.rs` tests its effect on members.

use janua_tests::Node;
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn a_change_replaces_the_fields_that_it_has_and_a_refused_one_changes_nothing() {
    let node = Node::start().await;
    let acme = node.register("alice").await.session.creates_organization("Acme").await;
    let path = format!("/organizations/{acme}/role-mapping");
    let stored = async || node.manage(Method::GET, &path, Value::Null).await.data().clone();
    assert_eq!(stored().await, json!({ "defaultRole": "member", "groups": {} }));

    for change in [json!({ "defaultRole": "viewer" }), json!({ "groups": { "IT": "admin" } })] {
        node.manage(Method::PUT, &path, change).await.expect_ok(200);
    }
    for refused in [json!({ "defaultRole": "owner" }), json!({ "groups": { "IT": "boss" } })] {
        node.manage(Method::PUT, &path, refused).await.expect_error(400, "validation_error");
    }
    assert_eq!(stored().await, json!({ "defaultRole": "viewer", "groups": { "IT": "admin" } }));
}
