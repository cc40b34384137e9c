//! The devices on which a user has logged in.

use janua_tests::{Node, Session};
use serde_json::json;

#[tokio::test]
async fn a_device_is_listed_once_and_only_its_user_removes_it() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let list = async |session: &Session| {
        let listed = session.get("/users/me/devices").await.expect_ok(200);
        listed.data()["devices"].as_array().expect("a list").clone()
    };
    let token = node.api.login(&alice.email, &alice.password).await.text_of("deviceToken");
    let known = list(&alice.session).await.len();
    let login = json!({ "email": alice.email, "password": alice.password, "deviceToken": token });
    let session = Session::of(&node.api, node.api.post("/auth/login", login).await.data());
    let devices = list(&session).await;
    assert_eq!(devices.len(), known);

    let current = devices.iter().find(|device| device["isCurrent"] == true).expect("this device");
    let path = format!("/users/me/devices/{}", current["id"].as_str().expect("an id"));
    bob.session.delete(&path).await.expect_error(404, "resource_not_found");
    session.delete(&path).await.expect_ok(200);
    assert_eq!(list(&session).await.len(), known - 1);
}
