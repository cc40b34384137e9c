//! Groups of a tenant, by REST and by SCIM.

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::oauth_client::{OAuthClient, part};
use reqwest::Method;
use serde_json::{Value, json};

async fn read(node: &Node, path: &str) -> Value {
    node.manage(Method::GET, path, Value::Null).await.expect_ok(200).data().clone()
}

#[tokio::test]
async fn rest_and_scim_share_the_groups_and_their_rules() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let create = async |body| node.manage(Method::POST, "/groups", body).await;
    let provision = async |name: &str| {
        let body = json!({ "displayName": name, "members": [{ "value": alice.id }] });
        answer(node.server(Method::POST, "/scim/v2/Groups").json(&body)).await
    };
    let staff = create(json!({ "name": "Staff", "description": "All", "externalId": "7" })).await;
    let id = staff.expect_ok(201).text_of("id");
    create(json!({ "name": "STAFF" })).await.expect_error(409, "name_taken");
    for body in [json!({}), json!({ "name": " Org_1" }), json!({ "name": "A", "members": [] })] {
        create(body).await.expect_error(400, "validation_error");
    }
    provision("staff").await.expect_scim_error(409, "uniqueness");
    provision("org_1").await.expect_scim_error(400, "invalidValue");
    assert_eq!(provision("Sales").await.status, 201);
    let sales = read(&node, "/groups?search=ALE").await["groups"][0].take();
    assert_eq!((&sales["source"], &sales["memberCount"]), (&json!("scim"), &json!(1)));

    let path = format!("/groups/{id}");
    let scim = format!("/scim/v2/Groups/{id}");
    let replaced = json!({ "displayName": "Crew", "members": [{ "value": alice.id }] });
    assert_eq!(answer(node.server(Method::PUT, &scim).json(&replaced)).await.status, 200);
    let mut group = read(&node, &path).await;
    assert_eq!([&group["name"], &group["description"], &group["source"]], ["Crew", "All", "api"]);
    (group["description"], group["externalId"]) = (Value::Null, json!("8"));
    assert_eq!(*node.manage(Method::PATCH, &path, group.clone()).await.data(), group);
    assert_eq!(answer(node.server(Method::GET, &scim)).await.body["externalId"], "8");
    node.manage(Method::PATCH, &path, json!({ "name": "sales" }))
        .await
        .expect_error(409, "name_taken");

    let key = json!({ "name": "Groups", "type": "secret", "scopes": ["groups:read"] });
    let key = node.manage(Method::POST, "/api-keys", key).await.text_of("key");
    let members =
        node.api.request(Method::GET, &format!("{path}/members")).header("X-API-Key", key);
    let member = answer(members).await.data()["members"][0].clone();
    assert_eq!((&member["id"], &member["email"]), (&json!(alice.id), &json!(alice.email)));
    alice.session.creates_organization("Acme").await;
    alice.session.get("/groups").await.expect_error(403, "insufficient_permissions");

    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    assert_eq!(read(&node, &format!("/users/{}/groups", alice.id)).await["groups"], json!([sales]));
}

#[tokio::test]
async fn only_clients_of_the_tenant_receive_the_groups_of_a_verified_user() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    for name in ["admin", "a,b"] {
        let id = node.manage(Method::POST, "/groups", json!({ "name": name })).await.text_of("id");
        let path = format!("/groups/{id}/members/{}", alice.id);
        node.manage(Method::PUT, &path, Value::Null).await.expect_ok(200);
    }
    let claim = async |fields| {
        let client = OAuthClient::create(&node, fields).await;
        let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid groups").await;
        part(tokens.member("id_token"), 1)["groups"].take()
    };
    let own =
        async || alice.log_in().await.get("/users/me/groups").await.data()["totalCount"].clone();
    let owner = format!("{acme}:owner");
    assert_eq!((claim(json!({})).await, own().await), (json!([owner]), json!(0)));
    let verified = json!({ "emailVerified": true });
    node.manage(Method::PATCH, &format!("/users/{}", alice.id), verified).await.expect_ok(200);
    assert_eq!((claim(json!({})).await, own().await), (json!(["admin", "a%2Cb", owner]), json!(2)));
    assert_eq!(claim(json!({ "organizationId": acme })).await, json!(["owner"]));
}

#[tokio::test]
async fn only_the_proof_of_the_same_address_activates_the_values_of_a_directory() {
    let node = Node::start().await;
    let id = node.manage(Method::POST, "/groups", json!({ "name": "admin" })).await.text_of("id");
    let nothing = json!([null, []]);
    for (name, new_address, expected) in [
        ("alice", None, json!(["alice", ["admin"]])),
        ("bob", Some("eve@example.com"), nothing.clone()),
    ] {
        let user = node.register(name).await;
        let membership = format!("/groups/{id}/members/{}", user.id);
        node.manage(Method::PUT, &membership, Value::Null).await.expect_ok(200);
        let patch = json!({
            "schemas": ["urn:ietf:params:scim:api:messages:2.0:PatchOp"],
            "Operations": [{ "op": "replace", "path": "externalId", "value": name }],
        });
        let path = format!("/scim/v2/Users/{}", user.id);
        assert_eq!(answer(node.server(Method::PATCH, &path).json(&patch)).await.status, 200);
        let values = async || {
            let claim = json!({ "name": "values", "value": "[user.externalId, user.groups]" });
            let body = json!({ "userId": user.id, "claims": [claim] });
            let preview = node.manage(Method::POST, "/claims/preview", body).await;
            preview.data()["claims"]["values"].clone()
        };
        assert_eq!(values().await, nothing);
        if let Some(email) = new_address {
            let change = json!({ "email": email });
            user.session
                .put("/users/me", change.clone())
                .await
                .expect_error(409, "member_provisioned");
            let removal = json!({ "Operations": [{ "op": "remove", "path": "externalId" }] });
            assert_eq!(answer(node.server(Method::PATCH, &path).json(&removal)).await.status, 200);
            user.session.put("/users/me", change).await.expect_ok(200);
        }
        let token = node.mail_to(new_address.unwrap_or(user.email.as_str())).await.token();
        let proof = json!({ "token": token });
        user.session.post("/users/me/verify-email/confirm", proof).await.expect_ok(200);
        assert_eq!(values().await, expected);
    }
}
