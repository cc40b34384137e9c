//! The requests of Okta and Microsoft Entra ID, after their documentation. Users and groups are named by their ids.

use janua_tests::Response;
use serde_json::{Value, json};

use super::Person;
use crate::scim::{ENTERPRISE, GROUP, ScimClient, USER, query};

/// Returns the id of the user with the address of a person as `userName`.
async fn look_up(client: &ScimClient, person: &Person, paging: &str) -> Option<String> {
    let filter = query(&[("filter", &format!(r#"userName eq "{}""#, person.email))]);
    let found = client.get(&format!("/Users?{filter}{paging}")).await.expect_status(200);
    found.body["Resources"][0]["id"].as_str().map(str::to_owned)
}

fn created_id(response: Response) -> String {
    response.expect_status(201).member("id").to_owned()
}

/// The SCIM client of Okta. It never deletes a user.
pub struct Okta(pub ScimClient);

impl Okta {
    /// Assigns the application to a person: creates the user, or activates and updates the one with that name.
    pub async fn assign(&self, person: &Person) -> String {
        let Some(id) = look_up(&self.0, person, "&startIndex=1&count=100").await else {
            return created_id(self.create(person).await);
        };
        self.patch(&id, json!({ "active": true })).await;
        self.update(&id, person).await.expect_status(200);
        id
    }

    /// Sends a new user. The password is a placeholder.
    pub async fn create(&self, person: &Person) -> Response {
        let user = json!({
            "schemas": [USER],
            "userName": person.email,
            "name": { "givenName": person.first_name, "familyName": person.last_name },
            "emails": [{ "primary": true, "value": person.email, "type": "work" }],
            "displayName": format!("{} {}", person.first_name, person.last_name),
            "locale": "en-US",
            "externalId": person.id,
            "groups": [],
            "password": "7kq204xw",
            "active": true,
        });
        self.0.post("/Users", user).await
    }

    /// Reads the user, and sends everything back with the new profile: also `id`, `meta` and `groups`.
    pub async fn update(&self, id: &str, person: &Person) -> Response {
        let path = format!("/Users/{id}");
        let mut user = self.0.get(&path).await.expect_status(200).body;
        user["userName"] = json!(person.email);
        user["name"] = json!({ "givenName": person.first_name, "familyName": person.last_name });
        user["emails"] = json!([{ "primary": true, "value": person.email, "type": "work" }]);
        self.0.put(&path, user).await
    }

    /// Changes the status or the password, by an operation without a path.
    pub async fn patch(&self, id: &str, value: Value) {
        let operations = json!([{ "op": "replace", "value": value }]);
        self.0.patch(&format!("/Users/{id}"), operations).await.expect_status(200);
    }

    /// Creates a group, and then adds a member.
    pub async fn push_group(&self, name: &str, member: &str) -> String {
        let group = json!({ "schemas": [GROUP], "displayName": name, "members": [] });
        let id = created_id(self.0.post("/Groups", group).await);
        // Okta repeats the name with each change of the members.
        self.rename_group(&id, name).await;
        let value = json!([{ "value": member, "display": "member" }]);
        let operations = json!([{ "op": "add", "path": "members", "value": value }]);
        self.0.patch(&format!("/Groups/{id}"), operations).await.expect_status(200);
        id
    }

    pub async fn rename_group(&self, id: &str, name: &str) {
        let operations = json!([{ "op": "replace", "value": { "id": id, "displayName": name } }]);
        self.0.patch(&format!("/Groups/{id}"), operations).await.expect_status(200);
    }

    pub async fn remove_member(&self, group: &str, member: &str) {
        let operations =
            json!([{ "op": "remove", "path": format!(r#"members[value eq "{member}"]"#) }]);
        self.0.patch(&format!("/Groups/{group}"), operations).await.expect_status(200);
    }
}

/// The SCIM client of Microsoft Entra ID.
pub struct Entra(pub ScimClient);

impl Entra {
    /// Assigns the application to a person: creates the user, or adds its own attributes to the one with that name.
    pub async fn assign(&self, person: &Person) -> String {
        let Some(id) = look_up(&self.0, person, "").await else {
            return created_id(self.create(person).await);
        };
        let department = format!("{ENTERPRISE}:department");
        self.patch(&id, "Add", &[("externalId", &person.id), (&department, "Sales")]).await;
        id
    }

    /// Sends a new user.
    pub async fn create(&self, person: &Person) -> Response {
        let first = &person.first_name;
        let last = &person.last_name;
        let user = json!({
            "schemas": [USER, ENTERPRISE],
            "externalId": person.id,
            "userName": person.email,
            "active": true,
            "emails": [{ "primary": true, "type": "work", "value": person.email }],
            "meta": { "resourceType": "User" },
            "name": { "formatted": format!("{first} {last}"), "familyName": last, "givenName": first },
            "roles": [],
            ENTERPRISE: { "department": "Sales", "employeeNumber": "0042" },
        });
        self.0.post("/Users", user).await
    }

    /// Sends one operation for each attribute. Each value is a text, also a boolean.
    pub async fn patch(&self, id: &str, op: &str, values: &[(&str, &str)]) -> Value {
        let operations =
            values.iter().map(|(path, value)| json!({ "op": op, "path": path, "value": value }));
        self.0.patch(&format!("/Users/{id}"), operations.collect()).await.expect_status(200).body
    }

    pub async fn rename(&self, id: &str, person: &Person) {
        let values = [
            ("userName", person.email.as_str()),
            (r#"emails[type eq "work"].value"#, &person.email),
            ("name.familyName", &person.last_name),
        ];
        self.patch(id, "Replace", &values).await;
    }

    pub async fn disable(&self, id: &str) {
        self.patch(id, "Replace", &[("active", "False")]).await;
    }

    /// Moves a person to the recycle bin, which puts the object id in front of their name.
    pub async fn delete_softly(&self, id: &str, person: &Person) {
        let name = format!("0a21f0f28d2a4f8ebf987363c4aed4ef{}", person.email);
        self.patch(id, "Replace", &[("userName", &name), ("active", "False")]).await;
    }

    pub async fn restore(&self, id: &str, person: &Person) {
        self.patch(id, "Replace", &[("userName", &person.email), ("active", "True")]).await;
    }

    /// Deletes a person permanently.
    pub async fn delete(&self, id: &str) {
        self.0.delete(&format!("/Users/{id}")).await.expect_status(204);
    }

    pub async fn create_group(&self, name: &str, object_id: &str) -> String {
        let group = json!({
            "schemas": [GROUP, "http://schemas.microsoft.com/2006/11/ResourceManagement/ADSCIM/2.0/Group"],
            "externalId": object_id,
            "displayName": name,
            "meta": { "resourceType": "Group" },
        });
        created_id(self.0.post("/Groups", group).await)
    }

    pub async fn rename_group(&self, id: &str, name: &str) {
        let operations = json!([{ "op": "Replace", "path": "displayName", "value": name }]);
        self.0.patch(&format!("/Groups/{id}"), operations).await.expect_status(200);
    }

    /// Sends `Add` or `Remove` for a member of a group.
    pub async fn change_members(&self, group: &str, op: &str, member: &str) {
        let value = json!([{ "$ref": null, "value": member }]);
        let operations = json!([{ "op": op, "path": "members", "value": value }]);
        self.0.patch(&format!("/Groups/{group}"), operations).await.expect_status(200);
    }
}
