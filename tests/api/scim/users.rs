//! The effect of a directory on accounts, sessions and roles.

use janua_tests::Node;
use janua_tests::users::PASSWORD;
use serde_json::{Value, json};

use super::{Acme, ScimClient, id_of, new_user};

fn set_active(value: bool) -> Value {
    json!([{ "op": "replace", "path": "active", "value": value }])
}

#[tokio::test]
async fn a_suspended_user_has_no_session_when_the_response_arrives() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let body = json!({ "password": PASSWORD });
    let created = acme.directory.post("/Users", merged(new_user("bob"), body)).await;
    let bob = format!("/Users/{}", created.expect_status(201).body["id"].as_str().unwrap());
    let login = async || node.api.login("bob@example.com", PASSWORD).await;
    let session = janua_tests::Session::of(&node.api, login().await.expect_ok(200).data());
    session.expect_active().await;
    let suspended = acme.directory.patch(&bob, set_active(false)).await.expect_status(200);
    assert_eq!(suspended.body["active"], false);
    session.expect_revoked().await;
    login().await.expect_error(403, "account_suspended");
    let active = acme.directory.patch(&bob, set_active(true)).await.expect_status(200);
    assert_eq!(active.body["active"], true);
    login().await.expect_ok(200);
    acme.directory.delete(&bob).await.expect_status(204);
    acme.directory.get(&bob).await.expect_scim_error(404, "");
    login().await.expect_error(401, "invalid_credentials");
}

#[tokio::test]
async fn a_guest_is_suspended_in_one_organization() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register("bob").await;
    bob.session.creates_organization("Bolt").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let path = format!("/Users/{}", bob.id);
    acme.directory.patch(&path, set_active(false)).await.expect_status(200);
    let path = format!("/organizations/{}/members", acme.id);
    let members = acme.owner.session.get(&path).await.expect_ok(200);
    let members = members.data()["members"].as_array().expect("members").clone();
    let statuses = members.iter().map(|member| (&member["email"], &member["status"]));
    let suspended: Vec<_> = statuses.filter(|(_, status)| *status == "suspended").collect();
    assert_eq!(suspended, [(&json!(bob.email), &json!("suspended"))]);
    let path = format!("/users/{}/permissions/check", bob.id);
    let body = json!({ "permissions": ["content:read"], "context": { "organizationId": acme.id } });
    let checked = acme.owner.session.post(&path, body).await.expect_ok(200);
    assert_eq!(checked.data()["results"][0]["reason"], "account_suspended");
    node.api.login(&bob.email, PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn nobody_gets_the_user_name_of_a_member_whom_no_directory_has_created() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let named =
        |name: &str, email: &str| json!({ "userName": name, "emails": [{ "value": email }] });
    let taken = named(&acme.owner.email, "other@example.com");
    acme.directory.post("/Users", taken).await.expect_scim_error(409, "uniqueness");
    let user = acme.directory.post("/Users", named("bob@example.com", "other@example.com")).await;
    let user = format!("/Users/{}", user.expect_status(201).body["id"].as_str().unwrap());
    let rename = json!([{ "op": "replace", "path": "userName", "value": acme.owner.email }]);
    acme.directory.patch(&user, rename).await.expect_scim_error(409, "uniqueness");
    // A member who joins later does not block the directory.
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    acme.directory.patch(&user, set_active(false)).await.expect_status(200);
}

#[tokio::test]
async fn a_group_gives_its_members_a_role_only_by_the_mapping() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let bob = acme.directory.create_user("bob").await;
    let role = async || {
        let path = format!("/organizations/{}/members", acme.id);
        let members = acme.owner.session.get(&path).await.expect_ok(200);
        let members = members.data()["members"].as_array().expect("members").clone();
        let bob = members.iter().find(|member| member.to_string().contains(id_of(&bob)));
        bob.expect("a member")["role"].as_str().expect("a role").to_owned()
    };
    assert_eq!(role().await, "member");
    let group = acme.directory.create_group("Admin", &[&bob]).await;
    assert_eq!(role().await, "member", "the name of a group gives no role");
    let path = format!("/organizations/{}/role-mapping", acme.id);
    acme.owner.session.put(&path, json!({ "groups": { "Admin": "admin" } })).await.expect_ok(200);
    assert_eq!(role().await, "admin");
    let shown = acme.directory.get(&bob).await.expect_status(200);
    assert_eq!(shown.body["groups"][0]["display"], "Admin");
    acme.directory.delete(&group).await.expect_status(204);
    assert_eq!(role().await, "member");
}

#[tokio::test]
async fn attributes_survive_unchanged() {
    let node = Node::start().await;
    let directory = ScimClient { api: node.api.clone(), token: node.keys().secret };
    let extension = "urn:example:params:scim:schemas:extension:custom:2.0:User";
    let further = json!({
        "nickName": "  Ünïcode \u{1F600} ",
        "x509Certificates": [{ "value": "MIIDQzCCAqygAwIBAgICEAAwDQYJKoZIhvcNAQEFBQAw" }],
        "addresses": [{ "type": "work", "streetAddress": "1 Way\nSecond line", "country": "NL" }],
        super::ENTERPRISE: { "employeeNumber": "0042", "manager": { "value": "usr_boss" } },
        extension: { "Nested": { "list": [1, 2.5, false, null, { "a.b": "c" }] }, "n": 0 },
    });
    let body = merged(new_user("ada"), further.clone());
    let created = directory.post("/Users", body).await.expect_status(201);
    let path = format!("/Users/{}", created.body["id"].as_str().unwrap());
    let operations = json!([{ "op": "replace", "path": "title", "value": "Countess" }]);
    directory.patch(&path, operations).await.expect_status(200);
    let shown = directory.get(&path).await.expect_status(200).body;
    for (name, value) in further.as_object().unwrap() {
        assert_eq!(shown[name], *value, "{name}");
    }
    let schemas = shown["schemas"].as_array().unwrap();
    assert!(schemas.contains(&json!(extension)) && schemas.contains(&json!(super::ENTERPRISE)));
}

fn merged(mut one: Value, other: Value) -> Value {
    let members = one.as_object_mut().expect("an object");
    members.extend(other.as_object().expect("an object").clone());
    one
}
