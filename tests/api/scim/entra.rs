//! Requests as Microsoft Entra ID sends them, after its documentation.

use janua_tests::Node;
use reqwest::Method;
use serde_json::{Value, json};

use super::{ENTERPRISE, GROUP, ScimClient, USER, id_of};

/// A user with the attributes of the standard mapping.
fn employee(number: usize) -> Value {
    let email = format!("employee{number}@contoso.example");
    json!({
        "schemas": [USER, ENTERPRISE],
        "externalId": format!("0a21f0f2-8d2a-4f8e-bf98-7363c4aed{number:03}"),
        "userName": email,
        "active": true,
        "displayName": format!("Employee {number}"),
        "emails": [{ "primary": true, "type": "work", "value": email }],
        "meta": { "resourceType": "User" },
        "name": { "formatted": format!("Employee {number}"), "familyName": "Employee", "givenName": number.to_string() },
        "roles": [],
        ENTERPRISE: { "department": "Sales" },
    })
}

async fn members(directory: &ScimClient, group: &str) -> usize {
    let group = directory.get(group).await.expect_status(200).body;
    group["members"].as_array().map_or(0, Vec::len)
}

#[tokio::test]
async fn entra_provisions_users_and_groups() {
    let node = Node::start().await;
    let directory = ScimClient { api: node.api.clone(), token: node.keys().secret };
    // Test of the connection: a user who does not exist.
    let probe = r#"userName eq "22d24c36-1d4b-4b6a-9c2a-1f5a4c7b5c1e""#;
    assert_eq!(directory.find("/Users", probe).await, Vec::<String>::new());

    let mut users = Vec::new();
    for number in 0..50 {
        let user = employee(number);
        let filter = format!("userName eq {}", user["userName"]);
        assert_eq!(directory.find("/Users", &filter).await, Vec::<String>::new());
        let created = directory.post("/Users", user).await.expect_status(201);
        users.push(format!("/Users/{}", created.body["id"].as_str().unwrap()));
    }
    let mut groups = Vec::new();
    for number in 0..5 {
        let name = format!("Team {number}");
        let filter = format!("displayName eq \"{name}\"");
        assert_eq!(directory.find("/Groups", &filter).await, Vec::<String>::new());
        let body = json!({
            "schemas": [GROUP, "http://schemas.microsoft.com/2006/11/ResourceManagement/ADSCIM/2.0/Group"],
            "externalId": format!("8aa1a0c0-c4c3-4bc0-b4a5-2ef67690015{number}"),
            "displayName": name,
            "meta": { "resourceType": "Group" },
        });
        let created = directory.post("/Groups", body.clone()).await.expect_status(201);
        directory.post("/Groups", body).await.expect_scim_error(409, "uniqueness");
        groups.push(format!("/Groups/{}", created.body["id"].as_str().unwrap()));
    }
    for (number, user) in users.iter().enumerate() {
        let value = json!([{ "$ref": null, "value": id_of(user) }]);
        let add = json!([{ "op": "Add", "path": "members", "value": value }]);
        directory.patch(&groups[number % 5], add).await.expect_status(200);
    }
    assert_eq!(members(&directory, &groups[0]).await, 10);
    let shown = directory.get(&format!("{}?excludedAttributes=members", groups[0])).await;
    assert!(shown.expect_status(200).body.get("members").is_none());

    // Another name, and a manager.
    let rename = json!([
        { "op": "Replace", "path": "userName", "value": "renamed@contoso.example" },
        { "op": "Replace", "path": "emails[type eq \"work\"].value", "value": "renamed@contoso.example" },
        { "op": "Add", "path": "phoneNumbers[type eq \"mobile\"].value", "value": "+31612345678" },
        { "op": "Replace", "value": { "displayName": "Renamed", "name.familyName": "Renamed" } },
        { "op": "Add", "path": format!("{ENTERPRISE}:manager"), "value": id_of(&users[1]) },
    ]);
    let renamed = directory.patch(&users[0], rename).await.expect_status(200).body;
    assert_eq!(renamed["name"]["familyName"], "Renamed");
    assert_eq!(renamed["name"]["givenName"], "0");
    assert_eq!(renamed["phoneNumbers"][0]["type"], "mobile");
    assert_eq!(renamed[ENTERPRISE]["manager"]["value"], id_of(&users[1]));
    let filter = r#"userName eq "renamed@contoso.example""#;
    assert_eq!(directory.find("/Users", filter).await, ["renamed@contoso.example"]);

    let rename = json!([{ "op": "Replace", "path": "displayName", "value": "Team A" }]);
    let renamed = directory.patch(&groups[0], rename).await.expect_status(200).body;
    assert_eq!(renamed["displayName"], "Team A");
    assert_eq!(renamed["members"].as_array().map(Vec::len), Some(10));

    // Another group.
    let value = json!([{ "$ref": null, "value": id_of(&users[0]) }]);
    let remove = json!([{ "op": "Remove", "path": "members", "value": value }]);
    directory.patch(&groups[0], remove).await.expect_status(200);
    let add = json!([{ "op": "Add", "path": "members", "value": value }]);
    directory.patch(&groups[1], add).await.expect_status(200);
    assert_eq!(
        (members(&directory, &groups[0]).await, members(&directory, &groups[1]).await),
        (9, 11)
    );

    for (value, is_active) in [("False", false), ("True", true)] {
        let operation = json!([{ "op": "Replace", "path": "active", "value": value }]);
        let user = directory.patch(&users[0], operation).await.expect_status(200).body;
        assert_eq!(user["active"], is_active);
    }

    directory.delete(&users[0]).await.expect_status(204);
    directory.delete(&groups[0]).await.expect_status(204);
    directory.get(&users[0]).await.expect_scim_error(404, "");
    assert_eq!(members(&directory, &groups[1]).await, 10);
    let left = directory.send(Method::GET, "/Users?count=1", &Value::Null).await;
    assert_eq!(left.expect_status(200).body["totalResults"], 49);
}
