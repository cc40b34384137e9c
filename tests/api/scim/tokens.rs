//! Tokens of organizations, and the users that a client can access.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Acme, ScimClient, new_user, query};

#[tokio::test]
async fn a_token_is_valid_until_it_is_replaced_or_revoked() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let path = format!("/organizations/{}/scim/token", acme.id);
    let next = acme.owner.session.post(&path, json!({})).await.expect_ok(201);
    has_exactly(next.data(), &["token", "baseUrl", "createdAt", "previousExpiresAt"]);
    assert!(next.text_of("token").starts_with("scim_1_"));
    let next = ScimClient { token: next.text_of("token"), ..acme.directory.clone() };
    for directory in [&acme.directory, &next] {
        directory.get("/Users").await.expect_status(200);
    }
    let last = acme.owner.session.post(&path, json!({ "gracePeriod": 0 })).await.expect_ok(201);
    assert!(last.data()["previousExpiresAt"].is_null());
    let last = ScimClient { token: last.text_of("token"), ..acme.directory.clone() };
    for directory in [&acme.directory, &next] {
        directory.get("/Users").await.expect_scim_error(401, "");
    }
    last.get("/Users").await.expect_status(200);
    acme.owner.session.delete(&path).await.expect_ok(200);
    last.get("/Users").await.expect_scim_error(401, "");
    acme.owner.session.delete(&path).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_token_is_invalid_as_soon_as_its_organization_is_deleted() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    acme.directory.get("/Users").await.expect_status(200);
    acme.owner.session.delete(&format!("/organizations/{}", acme.id)).await.expect_ok(200);
    acme.directory.get("/Users").await.expect_scim_error(401, "");
}

#[tokio::test]
async fn a_directory_has_its_own_rate_limit() {
    let node = Node::with("limits.scim", "2/hour").start().await;
    let acme = Acme::new(&node, "alice").await;
    for left in ["1", "0"] {
        let listed = acme.directory.get("/Users").await.expect_status(200);
        assert_eq!(listed.header("x-ratelimit-bucket"), "scim");
        assert_eq!(listed.header("x-ratelimit-remaining"), left);
    }
    let rejected = acme.directory.get("/Users").await.expect_scim_error(429, "");
    assert!(rejected.header("retry-after").parse::<u32>().expect("seconds") > 0);
    let other = Acme::without_domain(&node, "bob").await;
    other.directory.get("/Users").await.expect_status(200);
}

#[tokio::test]
async fn a_directory_sees_only_the_members_of_its_organization() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let other = Acme::without_domain(&node, "bob").await;
    let carol = acme.directory.create_user("carol").await;
    let group = acme.directory.create_group("Developers", &[&carol]).await;
    for path in [&carol, &group, &format!("/Users/{}", acme.owner.id)] {
        acme.directory.get(path).await.expect_status(200);
        other.directory.get(path).await.expect_scim_error(404, "");
        other.directory.delete(path).await.expect_scim_error(404, "");
    }
    let weak = json!([{ "op": "replace", "path": "password", "value": "password" }]);
    other.directory.patch(&carol, weak).await.expect_scim_error(404, "");
    assert_eq!(other.directory.find("/Users", "userName pr").await, ["bob@example.com"]);
    let taken = other.directory.post("/Users", new_user("carol")).await;
    taken.expect_scim_error(400, "invalidValue");
}

#[tokio::test]
async fn a_secret_key_provisions_all_users_of_the_tenant() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let body = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
        "userName": "john.doe@acme.com",
        "name": { "givenName": "John", "familyName": "Doe" },
        "emails": [{ "value": "john.doe@acme.com", "type": "work", "primary": true }],
        "active": true,
        "groups": [{ "value": "grp_developers", "display": "Developers" }],
    });
    let created = answer(node.server(Method::POST, "/scim/v2/Users").json(&body)).await;
    let created = created.expect_status(201);
    let fields = ["schemas", "id", "userName", "name", "emails", "active", "groups", "meta"];
    has_exactly(&created.body, &fields);
    assert_eq!(created.body["groups"], json!([]));
    let meta = ["resourceType", "created", "lastModified", "location", "version"];
    has_exactly(&created.body["meta"], &meta);
    assert_eq!(created.header("location"), created.body["meta"]["location"]);
    let by_bearer = ScimClient { api: node.api.clone(), token: node.keys().secret };
    let all = by_bearer.find("/Users", "userName pr").await;
    assert_eq!(all, ["alice@example.com", "john.doe@acme.com"]);
    let operations = json!([{ "op": "replace", "path": "active", "value": false }]);
    let changed = by_bearer.patch(&format!("/Users/{}", alice.id), operations).await;
    assert_eq!(changed.expect_status(200).body["active"], false);
    alice.session.expect_revoked().await;
    let key = json!({ "name": "reader", "type": "secret", "scopes": ["scim:read"] });
    let reader = answer(node.server(Method::POST, "/api-keys").json(&key)).await.text_of("key");
    let reader = ScimClient { api: node.api.clone(), token: reader };
    reader.get("/Users").await.expect_status(200);
    reader.post("/Users", new_user("eve")).await.expect_scim_error(403, "");
}

#[tokio::test]
async fn errors_have_the_form_of_scim() {
    let node = Node::start().await;
    let directory = ScimClient { api: node.api.clone(), token: node.keys().secret };
    answer(node.api.request(Method::GET, "/scim/v2/Users")).await.expect_scim_error(401, "");
    let forged = format!("scim_1_{}", "A".repeat(43));
    let forged = ScimClient { token: forged, ..directory.clone() };
    forged.get("/Users").await.expect_scim_error(401, "");
    directory.get("/Unknown").await.expect_scim_error(404, "");
    directory.get("/Users/nobody").await.expect_scim_error(404, "");
    directory.delete("/Users/").await.expect_scim_error(405, "");
    directory.delete("/Schemas").await.expect_scim_error(405, "");
    let request = directory.request(Method::POST, "/Users").body("{\"schemas\": [");
    answer(request).await.expect_scim_error(400, "invalidSyntax");
    directory.post("/Users", json!({})).await.expect_scim_error(400, "invalidValue");
    let count = directory.get("/Users?count=x").await.expect_scim_error(400, "invalidValue");
    assert_eq!(count.body["detail"], "count: expected a whole number");
    let path = format!("/Users?{}", query(&[("filter", "userName xx 1")]));
    directory.get(&path).await.expect_scim_error(400, "invalidFilter");
    let nameless = json!({ "userName": "ada" });
    directory.post("/Users", nameless).await.expect_scim_error(400, "invalidValue");
    let user = directory.create_user("ada").await;
    let path = json!([{ "op": "replace", "path": "emails[", "value": 1 }]);
    directory.patch(&user, path).await.expect_scim_error(400, "invalidPath");
    let missing = json!([{ "op": "replace", "path": "emails[type eq \"x\"]", "value": {} }]);
    directory.patch(&user, missing).await.expect_scim_error(400, "noTarget");
    let id = json!([{ "op": "replace", "path": "id", "value": "x" }]);
    directory.patch(&user, id).await.expect_scim_error(400, "mutability");
    let same = directory.post("/Users", new_user("ada")).await;
    same.expect_scim_error(409, "uniqueness");
}

#[tokio::test]
async fn the_service_describes_itself_without_a_credential() {
    let node = Node::start().await;
    let get = async |path: &str| {
        let request = node.api.request(Method::GET, &format!("/scim/v2{path}"));
        answer(request).await.expect_status(200).body
    };
    let features = get("/ServiceProviderConfig").await;
    for feature in ["patch", "bulk", "filter", "changePassword", "sort", "etag"] {
        assert_eq!(features[feature]["supported"], true, "{feature}");
    }
    let names = |list: &Value| {
        let list = list["Resources"].as_array().expect("a list").clone();
        list.iter().map(|one| one["name"].as_str().unwrap().to_owned()).collect::<Vec<_>>()
    };
    assert_eq!(names(&get("/ResourceTypes").await), ["User", "Group"]);
    let schemas = get("/Schemas").await;
    assert_eq!(names(&schemas), ["User", "Group", "EnterpriseUser"]);
    // Some clients reject a schema with an attribute that has no description.
    for schema in schemas["Resources"].as_array().expect("a list") {
        for attribute in schema["attributes"].as_array().expect("a list") {
            let parts = attribute["subAttributes"].as_array().into_iter().flatten();
            for one in parts.chain([attribute]) {
                assert!(one["description"].is_string(), "{one}");
            }
        }
    }
}

#[tokio::test]
async fn an_organization_shows_the_state_of_its_directory() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let path = format!("/organizations/{}/scim", acme.id);
    let state = async || {
        let read = acme.owner.session.get(&path).await.expect_ok(200);
        assert!(read.text_of("url").ends_with("/scim/v2"));
        let data = read.data();
        let [token, request] = ["tokenIssuedAt", "lastRequestAt"].map(|at| data[at].is_string());
        json!([token, request, data["users"], data["groups"]])
    };
    assert_eq!(state().await, json!([true, false, 0, 0]));
    let directory = &acme.directory;
    let bob = directory.create_user("bob").await;
    let carol = directory.create_user("carol").await;
    let group = directory.create_group("Sales", &[&bob]).await;
    let deactivate = json!([{ "op": "replace", "path": "active", "value": false }]);
    directory.patch(&bob, deactivate).await.expect_status(200);
    assert_eq!(state().await, json!([true, true, 2, 1]));
    for resource in [carol, group] {
        directory.delete(&resource).await.expect_status(204);
    }
    acme.owner.session.delete(&format!("{path}/token")).await.expect_ok(200);
    assert_eq!(state().await, json!([false, true, 1, 0]));
}
