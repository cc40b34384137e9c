//! Lists, versions and bulk requests.

use janua_tests::node::answer;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{GROUP, PATCH, ScimClient, id_of, new_user, query};

async fn directory(node: &Node) -> ScimClient {
    ScimClient { api: node.api.clone(), token: node.keys().secret }
}

async fn list(directory: &ScimClient, parameters: &[(&str, &str)]) -> Value {
    directory.get(&format!("/Users?{}", query(parameters))).await.expect_status(200).body
}

fn names(page: &Value) -> Vec<&str> {
    let resources = page["Resources"].as_array().expect("a list");
    resources.iter().map(|user| user["userName"].as_str().unwrap_or_default()).collect()
}

#[tokio::test]
async fn lists_are_filtered_sorted_and_paged() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    for name in ["cy", "ada", "bo", "dee"] {
        directory.create_user(name).await;
    }
    let page = list(&directory, &[("startIndex", "2"), ("count", "2")]).await;
    assert_eq!(names(&page), ["ada@example.com", "bo@example.com"]);
    assert_eq!([&page["totalResults"], &page["startIndex"], &page["itemsPerPage"]], [4, 2, 2]);
    let sorted = [("sortBy", "userName"), ("sortOrder", "descending"), ("count", "2")];
    assert_eq!(names(&list(&directory, &sorted).await), ["dee@example.com", "cy@example.com"]);
    assert_eq!(names(&list(&directory, &[("count", "0")]).await), Vec::<&str>::new());
    assert_eq!(list(&directory, &[("startIndex", "-5")]).await["startIndex"], 1);
    // Some directories send a slash after the name of the list.
    assert_eq!(directory.get("/Users/?count=1").await.expect_status(200).body["itemsPerPage"], 1);
    for (filter, expected) in [
        (r#"userName eq "ADA@example.com""#, vec!["ada@example.com"]),
        (r#"externalId eq "external-bo""#, vec!["bo@example.com"]),
        (r#"externalId eq "EXTERNAL-bo""#, vec![]),
        (r#"emails.value eq "cy@example.com""#, vec!["cy@example.com"]),
        (r#"emails[type eq "work" and value eq "cy@example.com"]"#, vec!["cy@example.com"]),
        (r#"emails[type eq "work"].value eq "cy@example.com""#, vec!["cy@example.com"]),
        (r#"userName eq "ada@example.com" and active eq false"#, vec![]),
        (
            r#"name.givenName sw "d" or userName co "bo@""#,
            vec!["bo@example.com", "dee@example.com"],
        ),
        (
            r#"not (userName sw "a") and meta.resourceType eq "User" and name.givenName lt "c""#,
            vec!["bo@example.com"],
        ),
    ] {
        assert_eq!(directory.find("/Users", filter).await, expected, "{filter}");
    }
    let search =
        json!({ "filter": "displayName pr or userName sw \"ada\"", "attributes": ["userName"] });
    for path in ["/.search", "/Users/.search"] {
        let found = directory.post(path, search.clone()).await.expect_status(200).body;
        let resource = &found["Resources"][0];
        assert_eq!(resource["userName"], "ada@example.com");
        assert!(resource.get("emails").is_none() && resource["id"].is_string(), "{resource}");
    }
}

#[tokio::test]
async fn a_changed_resource_has_another_version() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    let path = directory.create_user("ada").await;
    let first = directory.get(&path).await.expect_status(200);
    let version = first.header("etag").to_owned();
    assert_eq!(first.body["meta"]["version"], version.as_str());
    let known = directory.request(Method::GET, &path).header("If-None-Match", &version);
    assert_eq!(answer(known).await.status, 304);
    let operations = json!([{ "op": "add", "path": "title", "value": "Countess" }]);
    let second = directory.patch(&path, operations).await.expect_status(200);
    assert_ne!(second.header("etag"), version);
    let conditional = async |method: Method, version: &str| {
        let request = directory.request(method, &path).header("If-Match", version);
        answer(request.body(new_user("ada").to_string())).await
    };
    conditional(Method::PUT, &version).await.expect_scim_error(412, "");
    conditional(Method::DELETE, &version).await.expect_scim_error(412, "");
    let third = conditional(Method::PUT, second.header("etag")).await.expect_status(200);
    assert!(third.body.get("title").is_none());
    conditional(Method::DELETE, third.header("etag")).await.expect_status(204);
}

#[tokio::test]
async fn parallel_changes_lose_no_update() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    let path = directory.create_user("ada").await;
    let changes = janua_tests::concurrently(24, |number| {
        let directory = directory.clone();
        let path = path.clone();
        async move {
            let phone = json!([{ "value": number.to_string(), "type": "other" }]);
            let operation = json!({ "op": "add", "path": "phoneNumbers", "value": phone });
            if number % 3 == 0 {
                directory.patch(&path, json!([operation])).await.expect_status(200);
                return;
            }
            // A client that reads first and repeats its change if another one was faster.
            loop {
                let read = directory.get(&path).await.expect_status(200);
                let mut user = read.body.clone();
                let mut phones = user["phoneNumbers"].as_array().cloned().unwrap_or_default();
                phones.push(phone[0].clone());
                let replace = json!({ "op": "replace", "path": "phoneNumbers", "value": phones });
                user["phoneNumbers"] = phones.into();
                let (method, body) = match number % 3 {
                    1 => (Method::PUT, user),
                    _ => (Method::PATCH, json!({ "schemas": [PATCH], "Operations": [replace] })),
                };
                let request = directory.request(method, &path);
                let request = request.header("If-Match", read.header("etag"));
                match answer(request.body(body.to_string())).await.status {
                    200 => return,
                    412 => {}
                    status => panic!("{status}"),
                }
            }
        }
    });
    changes.await;
    let user = directory.get(&path).await.expect_status(200).body;
    assert_eq!(user["phoneNumbers"].as_array().map(Vec::len), Some(24), "{user}");
}

async fn bulk(directory: &ScimClient, operations: Value) -> Response {
    let schema = "urn:ietf:params:scim:api:messages:2.0:BulkRequest";
    directory.post("/Bulk", json!({ "schemas": [schema], "Operations": operations })).await
}

fn statuses(response: &Response) -> Vec<&str> {
    let operations = response.body["Operations"].as_array().expect("a list");
    operations.iter().map(|one| one["status"].as_str().unwrap_or_default()).collect()
}

#[tokio::test]
async fn a_bulk_request_changes_everything_or_nothing() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    let group = json!({ "displayName": "All", "members": [{ "value": "bulkId:a" }, { "value": "bulkId:b" }] });
    let operations = json!([
        { "method": "POST", "path": "/Users", "bulkId": "a", "data": new_user("ada") },
        { "method": "POST", "path": "/Groups", "bulkId": "g", "data": group },
        { "method": "POST", "path": "/Users", "bulkId": "b", "data": new_user("bo") },
        { "method": "PATCH", "path": "/Users/bulkId:a", "data": { "Operations": [
            { "op": "add", "path": "title", "value": "Countess" },
        ]}},
    ]);
    let done = bulk(&directory, operations).await.expect_status(200);
    assert_eq!(statuses(&done), ["201", "201", "201", "200"], "{}", done.text);
    let location = |index: usize| done.body["Operations"][index]["location"].as_str().unwrap();
    let group = directory.get(&format!("/Groups/{}", id_of(location(1)))).await.expect_status(200);
    assert_eq!(group.body["members"].as_array().map(Vec::len), Some(2), "{}", group.text);
    let ada = format!("/Users/{}", id_of(location(0)));
    assert_eq!(directory.get(&ada).await.body["title"], "Countess");
    let removed =
        json!([{ "method": "delete", "path": format!("/Groups/{}", id_of(location(1))) }]);
    let removed = bulk(&directory, removed).await.expect_status(200);
    assert_eq!(statuses(&removed), ["204"], "{}", removed.text);
    assert_eq!(removed.body["Operations"][0]["location"], location(1));
    let operations = json!([
        { "method": "POST", "path": "/Users", "bulkId": "c", "data": new_user("cy") },
        { "method": "DELETE", "path": ada },
        { "method": "POST", "path": "/Users", "bulkId": "d", "data": new_user("bo") },
    ]);
    let failed = bulk(&directory, operations).await.expect_status(200);
    assert_eq!(statuses(&failed), ["424", "424", "409"], "{}", failed.text);
    assert_eq!(failed.body["Operations"][2]["response"]["scimType"], "uniqueness");
    directory.get(&ada).await.expect_status(200);
    assert_eq!(
        directory.find("/Users", r#"userName eq "cy@example.com""#).await,
        Vec::<String>::new()
    );
}

#[tokio::test]
async fn a_repeated_change_leaves_the_version() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    let user = directory.create_user("ada").await;
    let group = directory.create_group("All", &[&user]).await;
    let title = json!([{ "op": "replace", "path": "title", "value": "Countess" }]);
    let member = json!([{ "op": "add", "path": "members", "value": [{ "value": id_of(&user) }] }]);
    for (path, operations) in [(&user, title), (&group, member)] {
        let first = directory.patch(path, operations.clone()).await.expect_status(200);
        let again = directory.patch(path, operations).await.expect_status(200);
        assert_eq!(first.body["meta"], again.body["meta"]);
        assert_eq!(first.header("etag"), again.header("etag"));
    }
}

#[tokio::test]
async fn a_change_of_a_large_group_may_omit_its_members() {
    let node = Node::start().await;
    let directory = directory(&node).await;
    let mut members = Vec::new();
    for part in 0..7 {
        let users = (0..143 + usize::from(part == 0)).map(|number| {
            let data = new_user(&format!("user{part}x{number}"));
            json!({ "method": "POST", "path": "/Users", "bulkId": number.to_string(), "data": data })
        });
        let done = bulk(&directory, users.collect()).await.expect_status(200);
        let users = done.body["Operations"].as_array().expect("a list");
        let ids = users.iter().map(|one| id_of(one["location"].as_str().unwrap()).to_owned());
        members.extend(ids.map(|id| json!({ "value": id })));
    }
    let last = members.pop().expect("a member");
    let body = json!({ "schemas": [GROUP], "displayName": "All", "members": members });
    let created = directory.post("/Groups", body).await.expect_status(201);
    let path = format!("/Groups/{}", created.body["id"].as_str().unwrap());
    let add = json!([{ "op": "add", "path": "members", "value": [last] }]);
    let added = directory.patch(&format!("{path}?excludedAttributes=members"), add).await;
    let added = added.expect_status(200);
    assert_eq!((&added.body["displayName"], added.body.get("members")), (&json!("All"), None));
    let filter = format!("members[value eq {}]", members[0]["value"]);
    let remove = json!([{ "op": "remove", "path": filter }]);
    assert_ne!(added.header("etag"), created.header("etag"));
    let removed = directory.patch(&path, remove).await;
    let left = removed.expect_status(200).body["members"].as_array().map(Vec::len);
    assert_eq!(left, Some(1001));
}
