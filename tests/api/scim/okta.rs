//! Requests as Okta sends them, after its documentation.

use janua_tests::Node;
use serde_json::{Value, json};

use super::{GROUP, ScimClient, USER, id_of};

fn profile(number: usize, name: &str, is_active: bool) -> Value {
    let email = format!("{name}@okta.example");
    json!({
        "schemas": [USER],
        "userName": email,
        "name": { "givenName": "Test", "familyName": name },
        "emails": [{ "primary": true, "value": email, "type": "work" }],
        "displayName": format!("Test {name}"),
        "locale": "en-US",
        "externalId": format!("00ujl29u0le5T6Aj{number:04}"),
        "groups": [],
        "active": is_active,
    })
}

#[tokio::test]
async fn okta_provisions_users_and_groups() {
    let node = Node::start().await;
    let directory = ScimClient { api: node.api.clone(), token: node.keys().secret };
    let mut users = Vec::new();
    for number in 0..50 {
        let name = format!("user{number}");
        let filter = format!("userName eq \"{name}@okta.example\"");
        assert_eq!(directory.find("/Users", &filter).await, Vec::<String>::new());
        let created = directory.post("/Users", profile(number, &name, true)).await;
        users.push(format!("/Users/{}", created.expect_status(201).body["id"].as_str().unwrap()));
    }
    let mut groups = Vec::new();
    for (number, members) in users.chunks(10).enumerate() {
        let members = members.iter().map(|user| json!({ "value": id_of(user), "display": "user" }));
        let members = members.collect::<Value>();
        let name = format!("Group {number}");
        let body = json!({ "schemas": [GROUP], "displayName": name, "members": members });
        let created = directory.post("/Groups", body).await.expect_status(201);
        groups.push(format!("/Groups/{}", created.body["id"].as_str().unwrap()));
    }

    // An import reads all pages.
    let mut seen = 0;
    for start in [1, 101] {
        let page = directory.get(&format!("/Users?startIndex={start}&count=100")).await;
        let page = page.expect_status(200).body;
        assert_eq!(page["totalResults"], 50);
        seen += page["Resources"].as_array().map_or(0, Vec::len);
    }
    assert_eq!(seen, 50);

    // Each update reads the user, and sends the whole resource.
    for (name, is_active) in [("renamed", true), ("renamed", false), ("renamed", true)] {
        directory.get(&users[0]).await.expect_status(200);
        let mut body = profile(0, name, is_active);
        body["id"] = id_of(&users[0]).into();
        let user = directory.put(&users[0], body).await.expect_status(200).body;
        assert_eq!(user["userName"], "renamed@okta.example");
        assert_eq!(user["active"], is_active);
        assert_eq!(user["groups"][0]["display"], "Group 0");
    }

    // Some applications of Okta send only the status.
    for is_active in [false, true] {
        let operation = json!([{ "op": "replace", "value": { "active": is_active } }]);
        let user = directory.patch(&users[0], operation).await.expect_status(200).body;
        assert_eq!(user["active"], is_active);
    }

    // Another group.
    let remove =
        json!([{ "op": "remove", "path": format!("members[value eq \"{}\"]", id_of(&users[0])) }]);
    let left = directory.patch(&groups[0], remove).await.expect_status(200).body;
    assert_eq!(left["members"].as_array().map(Vec::len), Some(9));
    let value = json!([{ "value": id_of(&users[0]), "display": "renamed@okta.example" }]);
    let add = json!([{ "op": "add", "path": "members", "value": value }]);
    let joined = directory.patch(&groups[1], add).await.expect_status(200).body;
    assert_eq!(joined["members"].as_array().map(Vec::len), Some(11));
    let name =
        json!([{ "op": "replace", "value": { "id": id_of(&groups[1]), "displayName": "New" } }]);
    assert_eq!(
        directory.patch(&groups[1], name).await.expect_status(200).body["displayName"],
        "New"
    );

    // Okta can also send all members.
    let value = json!([{ "value": id_of(&users[2]), "display": "user2@okta.example" }]);
    let replace = json!([{ "op": "replace", "path": "members", "value": value }]);
    let replaced = directory.patch(&groups[2], replace).await.expect_status(200).body;
    assert_eq!(replaced["members"].as_array().map(Vec::len), Some(1));

    // Okta suspends users and never deletes them, but deletes groups.
    directory.delete(&groups[0]).await.expect_status(204);
    let user = directory.get(&users[1]).await.expect_status(200).body;
    assert_eq!(user["groups"], json!([]));
}
