//! Resources that callers with different authority write in turn.

use janua_tests::Node;
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Acme, ScimClient};

/// Issues a second token, which may set no password or address.
async fn weak_directory(node: &Node, acme: &Acme) -> ScimClient {
    let key = json!({ "name": "Weak", "type": "secret", "scopes": ["scim:read", "scim:write"] });
    let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
    let request = node.api.request(Method::POST, &format!("/organizations/{}/scim/token", acme.id));
    let token = answer(request.json(&json!({})).header("X-API-Key", key)).await.text_of("token");
    ScimClient { token, ..acme.directory.clone() }
}

#[tokio::test]
async fn an_address_that_a_weaker_token_has_stored_never_reaches_the_account() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let (weak, owner) = (weak_directory(&node, &acme).await, &acme.directory);
    let user = owner.create_user("bob").await;
    let (own, planted) = ("bob@example.com", "eve@example.com");
    let alias = json!([{ "op": "add", "path": "emails", "value": [{ "value": own }] }]);
    let removal = json!([{ "op": "remove", "path": format!(r#"emails[value eq "{own}"]"#) }]);
    let choice =
        json!([{ "op": "replace", "path": r#"emails[type eq "home"].primary"#, "value": true }]);
    let replace =
        |path: &str, value: Value| json!([{ "op": "replace", "path": path, "value": value }]);
    let others = [
        replace("name", json!({ "givenName": "Bob", "emails": planted })),
        replace("userName", planted.into()),
        replace(&format!(r#"emails[value eq "{planted}"].primary"#), false.into()),
    ];
    let requests = [&alias, &removal, &choice].into_iter().chain(&others).map(Some).chain([None]);
    for resource in [
        json!({ "userName": planted }),
        json!({ "userName": own, "emails": [{ "value": planted, "primary": true }] }),
        json!({ "userName": planted, "emails": [{ "value": own }] }),
        json!({ "userName": own, "emails": [{ "value": own }, { "value": planted, "type": "home" }] }),
    ] {
        for operations in requests.clone() {
            let mut resource = resource.clone();
            resource["active"] = false.into();
            weak.put(&user, resource).await.expect_status(200);
            if let Some(operations) = operations {
                let patched = owner.patch(&user, operations.clone()).await;
                assert!(matches!(patched.status, 200 | 400 | 403), "{}", patched.text);
            }
            owner.put(&user, owner.get(&user).await.body).await.expect_status(200);
            let account = node.manage(Method::GET, &user.to_lowercase(), Value::Null).await;
            assert_eq!(account.text_of("email"), own, "{operations:?}");
        }
    }
}

#[tokio::test]
async fn no_account_is_changed_through_an_identifier_that_a_weaker_token_has_chosen() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let (weak, owner) = (weak_directory(&node, &acme).await, &acme.directory);
    let other = "eve@example.com";
    let person = json!({ "userName": other, "emails": [{ "value": other }] });
    let created =
        weak.post("/Users", json!({ "userName": "bob@example.com", "externalId": "7" })).await;
    let user = format!("/Users/{}", created.expect_status(201).body["id"].as_str().expect("an id"));
    owner.put(&user, person.clone()).await.expect_scim_error(403, "");
    let (members, id) = (format!("/organizations/{}/members", acme.id), super::id_of(&user));
    node.manage(Method::DELETE, &format!("{members}/{id}"), Value::Null).await.expect_ok(200);
    node.manage(Method::POST, &members, json!({ "userId": id, "role": "member" }))
        .await
        .expect_ok(201);
    owner.put(&user, person.clone()).await.expect_scim_error(403, "");

    let enterprise = "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User";
    for (name, attribute, value) in [
        ("carol", "userName", json!(other)),
        ("dave", "emails", json!([{ "value": "dave@example.com" }, { "value": other }])),
        ("frank", enterprise, json!({ "employeeNumber": "7" })),
    ] {
        let user = owner.create_user(name).await;
        let honest = owner.get(&user).await.body;
        let mut planted = honest.clone();
        planted[attribute] = value;
        weak.put(&user, planted).await.expect_status(200);
        owner.put(&user, owner.get(&user).await.body).await.expect_status(200);
        weak.put(&user, honest).await.expect_status(200);
        owner.put(&user, person.clone()).await.expect_scim_error(403, "");
        let password =
            json!([{ "op": "add", "path": "password", "value": "tulip-Gravel-91-orbit" }]);
        owner.patch(&user, password).await.expect_scim_error(403, "");
    }

    let own = json!({ "userName": "grace@example.com" });
    let created = owner.post("/Users", own.clone()).await.expect_status(201);
    let (user, mut single) =
        (format!("/Users/{}", created.body["id"].as_str().expect("an id")), own);
    (single["emails"], single["active"]) = (json!([{ "value": other }]), false.into());
    weak.put(&user, single.clone()).await.expect_status(200);
    assert!(owner.find("/Users", &format!(r#"emails.value eq "{other}""#)).await.is_empty());
    let own = json!([{ "value": "grace@example.com", "type": "home", "primary": true }]);
    let merged = owner.patch(&user, json!([{ "op": "add", "path": "emails", "value": own }])).await;
    assert!(!merged.expect_status(200).text.contains(other));
    single["active"] = true.into();
    owner.put(&user, single).await.expect_status(200);
    let account = node.manage(Method::GET, &user.to_lowercase(), Value::Null).await;
    assert_eq!(account.text_of("email"), other);
}

#[tokio::test]
async fn a_directory_changes_its_former_guest_and_a_server_does_not_before() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register_verified("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let user = format!("/Users/{}", bob.id);
    acme.directory
        .put(&user, json!({ "userName": bob.email, "externalId": "7" }))
        .await
        .expect_status(200);
    let change = json!([{ "op": "replace", "path": "password", "value": "tulip-Gravel-91-orbit" }]);
    let (path, body) = (format!("/scim/v2{user}"), json!({ "Operations": change }));
    node.server_within(&acme.id, Method::PATCH, &path, body).await.expect_scim_error(403, "");
    node.verifies_domain(&acme.id, "example.com").await;
    acme.directory.patch(&user, change).await.expect_status(200);
    node.api.login(&bob.email, "tulip-Gravel-91-orbit").await.expect_ok(200);
}

#[tokio::test]
async fn an_address_that_a_weaker_token_has_given_a_guest_stays_without_effect() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register_verified("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let user = format!("/Users/{}", bob.id);
    let planted = json!({ "userName": bob.email, "emails": [{ "value": "eve@example.com" }] });
    weak_directory(&node, &acme).await.put(&user, planted.clone()).await.expect_status(200);
    node.verifies_domain(&acme.id, "example.com").await;
    acme.directory.put(&user, planted).await.expect_scim_error(403, "");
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
async fn a_server_applies_no_address_that_only_a_directory_has_stored() {
    let node = Node::start().await;
    let acme = Acme::new(&node, "alice").await;
    let user = acme.directory.create_user("bob").await;
    let home = json!([{ "value": "eve@evil.example", "type": "home" }]);
    let add = json!([{ "op": "add", "path": "emails", "value": home }]);
    acme.directory.patch(&user, add).await.expect_status(200);
    let choice =
        json!({ "op": "replace", "path": r#"emails[type eq "home"].primary"#, "value": true });
    let (path, choice) = (format!("/scim/v2{user}"), json!({ "Operations": [choice] }));
    node.server_within(&acme.id, Method::PATCH, &path, choice).await.expect_status(200);
    let account = node.manage(Method::GET, &user.to_lowercase(), Value::Null).await;
    assert_eq!(account.text_of("email"), "bob@example.com");
}

#[tokio::test]
async fn a_resource_of_the_largest_size_is_deactivated_with_the_address_that_it_shows() {
    let node = Node::start().await;
    let acme = Acme::without_domain(&node, "alice").await;
    let bob = node.register("bob").await;
    node.adds_member(&acme.id, &bob, "member").await;
    let (user, mut resource) =
        (format!("/Users/{}", bob.id), json!({ "userName": "a@b.co", "active": true }));
    resource["title"] = "x".repeat(65_520 - resource.to_string().len()).into();
    acme.directory.put(&user, resource).await.expect_status(200);
    let path = format!("/scim/v2{user}");
    let mut shown = node.server_within(&acme.id, Method::GET, &path, Value::Null).await.body;
    shown["active"] = false.into();
    let changed = node.server_within(&acme.id, Method::PUT, &path, shown).await.expect_status(200);
    assert_eq!(changed.body["active"], false);
}
