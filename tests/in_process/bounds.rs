//! Bounds of the work of one request. A request beyond a bound is rejected with its name; large usual requests work.

use std::time::Duration;

use http::{Method, Request};
use serde_json::{Value, json};

use crate::support::{TestResponse, send};
use crate::test_server::TestServer;

/// A server that provisions users with its secret key.
struct ScimClient {
    server: TestServer,
    organization: Option<String>,
}

impl ScimClient {
    async fn of_tenant() -> Self {
        let server =
            TestServer::with(|settings| settings.timeouts.request = Duration::from_secs(120));
        Self { server: server.await, organization: None }
    }

    async fn of_organization() -> Self {
        let Self { server, .. } = Self::of_tenant().await;
        let request = Request::post("/organizations").header("x-api-key", server.secret.as_str());
        let created = server.send(request, &json!({ "name": "Acme" })).await.json();
        Self { server, organization: Some(created["data"]["id"].as_str().unwrap().to_owned()) }
    }

    /// An organization in which the group `admin` gives the role of that name.
    async fn with_role_mapping() -> Self {
        let directory = Self::of_organization().await;
        let id = directory.organization.as_deref().unwrap();
        let mapping = json!({ "groups": { "admin": "admin" } });
        directory.must(Method::PUT, &format!("/organizations/{id}/role-mapping"), mapping).await;
        directory
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> TestResponse {
        let request = Request::builder().method(method).uri(path);
        let mut request = request.header("x-api-key", self.server.secret.as_str());
        if let Some(id) = &self.organization {
            request = request.header("x-organization-id", id.as_str());
        }
        self.server.send(request, &body).await
    }

    /// Sends a request that must succeed, and returns the body of the response.
    async fn must(&self, method: Method, path: &str, body: Value) -> Value {
        let answer = self.send(method, path, body).await;
        assert!(answer.status < 300, "{answer:?}");
        serde_json::from_slice(&answer.body).unwrap_or_default()
    }

    /// Creates a resource, and returns its path.
    async fn create(&self, endpoint: &str, body: Value) -> String {
        let path = format!("/scim/v2/{endpoint}");
        let created = self.must(Method::POST, &path, body).await;
        format!("{path}/{}", created["id"].as_str().unwrap())
    }

    async fn create_user(&self) -> String {
        self.create("Users", json!({ "userName": "ada@example.com" })).await
    }

    async fn patch(&self, path: &str, operations: impl Into<Value>) -> TestResponse {
        self.send(Method::PATCH, path, json!({ "Operations": operations.into() })).await
    }

    async fn bulk(&self, operations: impl Iterator<Item = Value>) -> TestResponse {
        let operations: Value = operations.collect();
        self.send(Method::POST, "/scim/v2/Bulk", json!({ "Operations": operations })).await
    }

    async fn search(&self, endpoint: &str, query: Value) -> TestResponse {
        self.send(Method::POST, &format!("/scim/v2/{endpoint}/.search"), query).await
    }

    /// Creates users by bulk requests, and returns them as members of a group.
    async fn create_members(&self, count: usize) -> Vec<Value> {
        let mut members = Vec::new();
        for first in (0..count).step_by(100) {
            let users = (first..count.min(first + 100)).map(|number| {
                post("/Users", number, json!({ "userName": format!("{number}@example.com") }))
            });
            for result in self.bulk(users).await.json()["Operations"].as_array().unwrap() {
                members.push(
                    json!({ "value": result["location"].as_str().unwrap().rsplit('/').next() }),
                );
            }
        }
        members
    }

    async fn count_admins(&self) -> Value {
        let roles = self.must(Method::GET, "/roles", json!({})).await;
        let mut roles = roles["data"]["roles"].as_array().unwrap().iter();
        roles.find(|role| role["id"] == "role_admin").unwrap()["memberCount"].clone()
    }
}

fn post(path: &str, number: usize, data: Value) -> Value {
    json!({ "method": "POST", "path": path, "bulkId": number.to_string(), "data": data })
}

fn operation(op: &str, path: &str, value: impl Into<Value>) -> Value {
    json!({ "op": op, "path": path, "value": value.into() })
}

#[track_caller]
fn expect_bound(answer: &TestResponse, status: u16, bound: &str) {
    let text = String::from_utf8_lossy(&answer.body[..answer.body.len().min(1000)]);
    assert!(answer.status == status && text.contains(bound), "{} {text}", answer.status);
}

fn count_members(group: &TestResponse) -> usize {
    assert!(group.status < 300, "{group:?}");
    group.json()["members"].as_array().map_or(0, Vec::len)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_patch_is_rejected_when_one_operation_makes_the_resource_too_large() {
    let directory = ScimClient::of_tenant().await;
    let user = directory.create_user().await;
    let many = operation("replace", "x", vec![json!({}); 3000]);
    let long = |length: usize| "y".repeat(length);
    for growth in [
        operation("replace", "x.y", long(100_000)),
        operation("replace", "x.y", long(1000)),
        operation("replace", &format!("x.{}", long(1000)), 1),
        operation("replace", "x[not (y pr)].y", long(1000)),
        operation("replace", "x[not (y pr)]", json!({ "y": long(1000) })),
        operation("add", "x", json!([long(60_000)])),
    ] {
        // The last operation would make the result small again.
        let operations = [many.clone(), growth, json!({ "op": "remove", "path": "x" })];
        expect_bound(&directory.patch(&user, operations).await, 400, "at most 65536 bytes");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_patch_with_too_many_operations_or_values_is_rejected() {
    let directory = ScimClient::of_tenant().await;
    let user = directory.create_user().await;
    let add = |number: usize| operation("add", "roles", json!([{ "value": number.to_string() }]));
    let answer = directory.patch(&user, (0..12_000).map(add).collect::<Value>()).await;
    expect_bound(&answer, 400, "must be at most 1000;");
    let names: serde_json::Map<_, _> =
        (0..2000).map(|number| (format!("a{number}"), Value::Null)).collect();
    let answer = directory.patch(&user, json!([{ "op": "replace", "value": names }])).await;
    expect_bound(&answer, 400, "must be at most 1000;");

    assert_eq!(directory.patch(&user, (0..200).map(add).collect::<Value>()).await.status, 200);
    let mut operations = vec![operation("replace", "title", "Countess"); 200];
    operations[0] = operation("replace", "x", vec![0; 20_000]);
    expect_bound(&directory.patch(&user, operations).await, 400, "operations times values");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_filter_is_rejected_if_terms_times_resources_exceed_the_bound() {
    let directory = ScimClient::of_tenant().await;
    directory.create_members(600).await;
    let filter = |terms: usize| json!({ "filter": vec!["title co \"x\""; terms].join(" or ") });
    expect_bound(&directory.search("Users", filter(1000)).await, 400, "terms times resources");
    assert_eq!(directory.search("Users", filter(10)).await.json()["totalResults"], 0);
    let names = json!({ "attributes": vec!["title"; 101] });
    expect_bound(&directory.search("Users", names).await, 400, "at most 100 names");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_large_resource_counts_as_several_for_a_filter() {
    let directory = ScimClient::of_tenant().await;
    directory.create("Users", json!({ "userName": "ada@example.com", "x": vec![0; 30_000] })).await;
    let filter = json!({ "filter": vec!["x eq 1"; 1000].join(" or ") });
    expect_bound(&directory.search("Users", filter).await, 400, "terms times resources");
}

#[tokio::test(flavor = "multi_thread")]
async fn as_many_new_users_as_max_operations_names_always_fit() {
    let directory = ScimClient::of_organization().await;
    let config = directory.must(Method::GET, "/scim/v2/ServiceProviderConfig", json!({})).await;
    let max = usize::try_from(config["bulk"]["maxOperations"].as_u64().unwrap()).unwrap();
    // A new member also ends an invitation.
    let invites = format!("/organizations/{}/invites", directory.organization.as_ref().unwrap());
    for number in 0..max {
        let invite = json!({ "email": format!("5-{number}-0@example.com") });
        directory.must(Method::POST, &invites, invite).await;
    }
    // Five addresses have the most entries in the index.
    for addresses in [5, 40] {
        let user = |number: usize| {
            let email =
                |other| json!({ "value": format!("{addresses}-{number}-{other}@example.com") });
            let data = json!({
                "userName": format!("{addresses}-{number}"),
                "externalId": format!("{addresses}-{number}"),
                "name": { "givenName": "Ada", "familyName": "Lovelace" },
                "emails": (0..addresses).map(email).collect::<Value>(),
                "active": false,
            });
            post("/Users", number, data)
        };
        expect_bound(&directory.bulk((0..=max).map(user)).await, 413, "maxOperations");
        let done = directory.bulk((0..max).map(user)).await.json();
        assert_eq!(done["Operations"][max - 1]["status"], "201", "{done}");
        let filter = format!("emails.value eq \"{addresses}-7-4@example.com\"");
        let found = directory.search("Users", json!({ "filter": filter })).await.json();
        assert_eq!(found["totalResults"], 1, "{found}");
    }
    assert_eq!(directory.must(Method::GET, &invites, Value::Null).await["data"]["totalCount"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bulk_request_that_does_not_fit_into_one_entry_is_rejected() {
    let directory = ScimClient::with_role_mapping().await;
    let members = directory.create_members(200).await;
    let group = |number| {
        post("/Groups", number, json!({ "displayName": format!("G{number}"), "members": members }))
    };
    expect_bound(&directory.bulk((0..20).map(group)).await, 413, "at most 5000 records and events");
    assert_eq!(directory.search("Groups", json!({})).await.json()["totalResults"], 0);

    let path =
        directory.create("Groups", json!({ "displayName": "All", "members": members })).await;
    let rename = |number: usize| {
        let name = if number.is_multiple_of(2) { "viewer" } else { "admin" };
        let data = json!({ "Operations": [operation("replace", "displayName", name)] });
        json!({ "method": "PATCH", "path": path.strip_prefix("/scim/v2"), "data": data })
    };
    expect_bound(&directory.bulk((0..1000).map(rename)).await, 413, "maxOperations");
    assert_eq!(
        directory.bulk((0..150).map(rename)).await.json()["Operations"][149]["status"],
        "200"
    );
    assert_eq!(directory.count_admins().await, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_that_needs_several_entries_is_complete_after_each_response() {
    let directory = ScimClient::with_role_mapping().await;
    let members = directory.create_members(1200).await;
    let group =
        directory.create("Groups", json!({ "displayName": "admin", "members": members })).await;
    assert_eq!(directory.count_admins().await, 1200);
    let filter = json!({ "filter": format!("members[value eq {}]", members[1199]["value"]) });
    assert_eq!(directory.search("Groups", filter).await.json()["totalResults"], 1);

    let renamed = directory.patch(&group, [operation("replace", "displayName", "All")]).await;
    assert_eq!((count_members(&renamed), directory.count_admins().await), (1200, json!(0)));
    let body = json!({ "displayName": "admin", "members": members[1100..] });
    let replaced = directory.send(Method::PUT, &group, body).await;
    assert_eq!((count_members(&replaced), directory.count_admins().await), (100, json!(100)));

    // Microsoft Entra ID sends one operation for each member.
    let add = members.iter().map(|member| operation("Add", "members", json!([member])));
    assert_eq!(count_members(&directory.patch(&group, add.collect::<Value>()).await), 1200);
    let remove = |member: &Value| json!({ "op": "remove", "path": format!("members[value eq {}]", member["value"]) });
    let removed =
        directory.patch(&group, members[..100].iter().map(remove).collect::<Value>()).await;
    assert_eq!((count_members(&removed), directory.count_admins().await), (1100, json!(1100)));
    directory.must(Method::DELETE, &group, json!({})).await;
    assert_eq!(directory.count_admins().await, 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_body_with_too_many_values_or_fields_is_rejected() {
    let server = TestServer::new().await;
    let body = json!({ "email": 1, "x": vec![json!({ "a": 0 }); 100_000] });
    expect_bound(&server.post("/auth/login", body).await, 413, "at most 80000 JSON values");
    let fields: Vec<_> = (0..1000).map(|number| format!("f{number}=")).collect();
    let request =
        Request::post("/ui/sign-in").header("content-type", "application/x-www-form-urlencoded");
    assert_eq!(send(&server.app, request, &fields.join("&")).await.status, 400);
}
