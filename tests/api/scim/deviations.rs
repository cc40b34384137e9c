//! Requests of real directories that must not fail, or change more than they mean.

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Acme, ENTERPRISE, id_of};

/// The digits that Microsoft Entra ID puts in front of the name of a deleted user.
const DELETED: &str = "0a21f0f28d2a4f8ebf987363c4aed001";

fn replace(path: &str, value: impl Into<Value>) -> Value {
    json!({ "op": "Replace", "path": path, "value": value.into() })
}

async fn create(acme: &Acme, user: Value) -> String {
    let created = acme.directory.post("/Users", user).await.expect_status(201);
    format!("/Users/{}", created.body["id"].as_str().expect("an id"))
}

/// The address and the status of an account.
async fn account(node: &Node, path: &str) -> [String; 2] {
    let user = answer(node.server(Method::GET, &format!("/users/{}", id_of(path)))).await;
    let user = user.expect_ok(200);
    ["email", "status"].map(|name| user.text_of(name))
}

#[tokio::test]
async fn a_soft_deletion_deactivates_and_leaves_the_address() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let directory = &acme.directory;
    for email in ["bob@example.com".to_owned(), format!("{}@example.com", "x".repeat(50))] {
        let user = create(&acme, json!({ "userName": email })).await;
        let name = format!("{DELETED}{email}");
        let rename = replace("userName", &*name);
        let off = replace("active", "False");
        let deleted = directory.patch(&user, json!([rename, off])).await.expect_status(200);
        assert_eq!(deleted.body["userName"], name);
        assert_eq!(account(&node, &user).await, [&email, "suspended"]);
        let restore = json!([replace("userName", &*email), replace("active", "True")]);
        directory.patch(&user, restore).await.expect_status(200);
        // The same in two requests, and with the digits in `emails`.
        directory.patch(&user, json!([rename])).await.expect_status(200);
        assert_eq!(account(&node, &user).await, [&email, "active"]);
        let whole = json!({ "userName": name, "emails": [{ "value": name }], "active": false });
        directory.put(&user, whole).await.expect_status(200);
        directory.patch(&user, json!([replace("title", "Former")])).await.expect_status(200);
        assert_eq!(account(&node, &user).await, [&email, "suspended"]);
    }
}

#[tokio::test]
async fn a_deactivation_applies_beside_invalid_values() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let directory = &acme.directory;
    let user = acme.directory.create_user("bob").await;
    for invalid in [
        replace("title.x", "y"),
        replace("name", 1),
        replace("id", "other"),
        json!({ "op": "move", "path": "title" }),
        json!({ "op": "add", "path": "title" }),
        json!("no operation"),
        replace("nickName", "x".repeat(70_000)),
        json!({ "op": "remove", "path": "userName" }),
        replace("emails[type eq \"work\"].value", "no address"),
    ] {
        directory.patch(&user, json!([replace("active", true)])).await.expect_status(200);
        directory.patch(&user, json!([invalid])).await.expect_status(400);
        let off = json!({ "op": "replace", "value": { "active": false } });
        let shown = directory.patch(&user, json!([off, invalid])).await.expect_status(200).body;
        assert!(shown["active"] == false && shown["name"]["givenName"] == "bob", "{shown}");
        assert_eq!(account(&node, &user).await, ["bob@example.com", "suspended"]);
    }
    let user = directory.create_user("carol").await;
    directory.put(&user, json!({ "active": "False" })).await.expect_status(200);
    assert_eq!(account(&node, &user).await, ["carol@example.com", "suspended"]);
}

#[tokio::test]
async fn a_rejected_password_is_dropped_and_a_repeated_one_ends_no_session() {
    let node = Node::start().await;
    node.configure(json!({ "passwords": { "minLength": 12 } })).await;
    let acme = Acme::new(&node, "alice").await;
    let email = "bob@example.com";
    let placeholder = "1mz050nq";
    let bob = |password: &str| json!({ "userName": email, "title": password.len(), "password": password });
    let user = create(&acme, bob(placeholder)).await;
    node.api.login(email, placeholder).await.expect_error(401, "invalid_credentials");
    acme.directory.put(&user, bob(PASSWORD)).await.expect_status(200);
    let session =
        Session::of(&node.api, node.api.login(email, PASSWORD).await.expect_ok(200).data());
    for password in [PASSWORD, placeholder] {
        let changed = acme.directory.put(&user, bob(password)).await.expect_status(200);
        assert_eq!(changed.body["title"], password.len().to_string());
        session.expect_active().await;
    }
    acme.directory.put(&user, bob("Another-river-77!")).await.expect_status(200);
    session.expect_revoked().await;
}

#[tokio::test]
async fn a_member_who_joined_earlier_is_adopted_once() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "admin").await;
    let named = |name: &str| json!({ "userName": name, "emails": [{ "value": bob.email }] });
    assert_eq!(id_of(&create(&acme, named("b1234")).await), bob.id);
    assert_eq!(acme.directory.find("/Users", r#"userName eq "b1234""#).await, ["b1234"]);
    bob.session.expect_active().await;
    for name in ["b1234", "other"] {
        acme.directory.post("/Users", named(name)).await.expect_scim_error(409, "uniqueness");
    }
}

#[tokio::test]
async fn paths_ignore_case_and_attributes_keep_their_types() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let directory = &acme.directory;
    let user = acme.directory.create_user("bob").await;
    let lower = user.to_lowercase();
    for path in
        ["/users", "/users/", &lower, "/GROUPS", "/serviceproviderconfig", "/resourcetypes/User"]
    {
        directory.get(path).await.expect_status(200);
    }
    let operation = json!({ "method": "POST", "path": "/groups", "bulkId": "g", "data": { "displayName": "G" } });
    let done = directory.post("/bulk", json!({ "Operations": [operation] })).await;
    assert_eq!(done.expect_status(200).body["Operations"][0]["status"], "201");

    let department = format!("{ENTERPRISE}:department.x");
    for path in ["title.x", "active.x", "nickName[type eq \"a\"].value", &department] {
        let rejected = directory.patch(&user, json!([replace(path, "y")])).await;
        rejected.expect_scim_error(400, "invalidPath");
    }
    let selected = replace("name[givenName eq \"bob\"].familyName", "Builder");
    let changed = directory.patch(&user, json!([selected])).await.expect_status(200);
    assert_eq!(changed.body["name"]["familyName"], "Builder");
}

#[tokio::test]
async fn a_resource_stores_no_name_that_is_a_path_to_another_attribute() {
    const CORE: &str = "urn:ietf:params:scim:schemas:core:2.0:User";
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let user = acme.directory.create_user("bob").await;
    let mut resource = json!({ "userName": "bob@example.com", "urn:acme:1.0:User": { "a": "b" } });
    let names = ["emails.value", "emails ", r#"emails[type eq "work"].value"#, CORE];
    let names = names.map(String::from).into_iter().chain([CORE.to_uppercase() + ":active"]);
    names.for_each(|name| resource[name] = "planted".into());
    let stored = acme.directory.put(&user, resource).await.expect_status(200);
    assert!(!stored.text.contains("planted"), "{}", stored.text);
    assert_eq!(stored.body["urn:acme:1.0:User"]["a"], "b");
    let password = "tulip-Gravel-91-orbit";
    let other = json!([{ "op": "add", "path": "urn:acme:1.0:User:password", "value": password }]);
    acme.directory.patch(&user, other).await.expect_status(200);
    node.api.login("bob@example.com", password).await.expect_http(401);
}

#[tokio::test]
async fn a_group_is_refused_as_a_member() {
    let node = Node::start().await;
    let directory = &Acme::new(&node, "alice").await.directory;
    let inner =
        directory.post("/Groups", json!({ "displayName": "Inner" })).await.expect_status(201);
    let path = format!("/Groups/{}", inner.body["id"].as_str().unwrap());
    for member in [json!({ "value": inner.body["id"] }), json!({ "value": "7", "type": "group" })] {
        let outer = json!({ "displayName": "Outer", "members": [member] });
        directory.post("/Groups", outer).await.expect_status(400);
        for (operator, status) in [("add", 400), ("remove", 200)] {
            let operations = json!([{ "op": operator, "path": "members", "value": [member] }]);
            directory.patch(&path, operations).await.expect_status(status);
        }
    }
}
