//! The claim `groups`, and the size of tokens.

use janua_tests::User;
use janua_tests::node::answer;
use janua_tests::oauth_client::part;

use super::*;

async fn add_group(node: &Node, organization: &str, user: &User, name: &str) {
    let group = json!({
        "schemas": ["urn:ietf:params:scim:schemas:core:2.0:Group"],
        "displayName": name, "members": [{ "value": user.id }],
    });
    let request = node.server(Method::POST, "/scim/v2/Groups");
    let created = answer(request.header("X-Organization-ID", organization).json(&group)).await;
    assert_eq!(created.status, 201, "{}", created.text);
}

#[tokio::test]
async fn an_organization_chooses_no_name_with_foreign_authority() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let session = &alice.session;
    let acme = alice.session.creates_organization("Acme").await;
    let role = |name| json!({ "name": name, "permissions": ["content:read"] });
    session.post("/roles", role("Admin")).await.expect_error(409, "role_name_reserved");
    let created = session.post("/roles", role("x,consoleAdmin")).await.expect_ok(201);
    let path = format!("/roles/{}", created.text_of("id"));
    session.patch(&path, role(" owner ")).await.expect_error(409, "role_name_reserved");
    session.post(&format!("{path}/members"), json!({ "userId": alice.id })).await;
    for name in ["ADMIN", "a:b"] {
        add_group(&node, &acme, &alice, name).await;
    }
    let globex = session.creates_organization("Globex").await;
    add_group(&node, &globex, &alice, "elsewhere").await;

    let names = ["owner", "x%2CconsoleAdmin", "a%3Ab"];
    let mut prefixed = names.map(|name| format!("{acme}:{name}")).to_vec();
    prefixed.insert(1, format!("{globex}:owner"));
    let mut browser = node.signed_in(&alice).await;
    for (fields, expected) in
        [(json!({}), json!(prefixed)), (json!({ "organizationId": acme }), json!(names))]
    {
        let client = OAuthClient::create(&node, fields).await;
        let request = [("scope", "openid groups"), ("organization", &acme)];
        let tokens = answer(client.redemption(&client.code(&mut browser, &request).await)).await;
        assert_eq!(part(tokens.member("id_token"), 1)["groups"], expected);
        assert_eq!(client.userinfo(tokens.member("access_token")).await.body["groups"], expected);
    }
}

#[tokio::test]
async fn a_login_without_a_second_factor_never_shows_a_group_that_requires_one() {
    let node = Node::start().await;
    let create = async |name: &str| {
        node.manage(Method::POST, "/groups", json!({ "name": name })).await.text_of("id")
    };
    let staff = create("staff").await;
    let admins = create("admins").await;
    node.configure(json!({ "login": { "mfaGroupIds": [admins] } })).await;
    let client = OAuthClient::create(&node, json!({})).await;
    for (name, is_introspected) in [("alice", false), ("bob", true)] {
        let user = node.register_verified(name).await;
        let tokens = client.tokens(&mut node.signed_in(&user).await, "openid groups").await;
        let token = tokens.member("access_token");
        for (group, expected) in [(&staff, json!(["staff"])), (&admins, Value::Null)] {
            let membership = format!("/groups/{group}/members/{}", user.id);
            node.manage(Method::PUT, &membership, Value::Null).await;
            let response = if is_introspected {
                client.post("introspect", &[("token", token)]).await
            } else {
                client.userinfo(token).await
            };
            assert_eq!(response.body["groups"], expected, "{}", response.text);
        }
        assert!(!client.is_active(token).await);
    }
}

#[tokio::test]
async fn the_largest_token_is_accepted_and_userinfo_has_all_groups() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let acme = alice.session.creates_organization("Acme").await;
    for number in 0..210 {
        add_group(&node, &acme, &alice, &format!("{number:032}")).await;
    }
    let identifier = format!("{API}/{}", "a".repeat(2000));
    let names: Vec<_> = (0..40).map(|number| format!("{number:0128}")).collect();
    let scopes: Vec<_> = names.iter().map(|name| json!({ "name": name })).collect();
    let api = json!({ "name": "API", "identifier": identifier, "scopes": scopes });
    node.manage(Method::POST, "/resource-servers", api).await.expect_ok(201);
    let fields = json!({
        "resources": [{ "identifier": identifier, "scopes": names }],
        "grantTypes": ["authorization_code", "client_credentials"],
    });
    let client = OAuthClient::create(&node, fields).await;
    client.post("token", &[CLIENT_CREDENTIALS]).await.expect_oauth_error(400, "invalid_scope");

    let scope = format!("openid groups organization {}", names[..31].join(" "));
    let request = [("scope", &*scope), ("resource", &identifier)];
    let code = client.code(&mut node.signed_in(&alice).await, &request).await;
    let tokens = answer(client.redemption(&code)).await;
    let info = client.userinfo(tokens.member("access_token")).await.body;
    let all = info["groups"].as_array().unwrap();
    assert_eq!((all.len(), &info["groups_overage"]), (211, &Value::Null));
    for token in ["access_token", "id_token"].map(|name| tokens.member(name)) {
        let claims = part(token, 1);
        assert!(token.len() <= 12 * 1024 && claims["groups_overage"] == true);
        assert!((1000..=4096).contains(&claims["groups"].to_string().len()));
        assert!(all.starts_with(claims["groups"].as_array().unwrap()));
    }
}

#[tokio::test]
async fn a_token_and_its_introspection_read_the_ip_ranges_of_few_organizations() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let mut all = Vec::new();
    for number in 0..6 {
        let id = bob.session.creates_organization(&format!("Customer {number}")).await;
        node.adds_member(&id, &alice, "member").await;
        all.push(id);
    }
    let client = OAuthClient::create(&node, json!({})).await;
    let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid groups").await;
    let token = tokens.member("access_token");
    let listed = async || {
        let responses =
            [client.post("introspect", &[("token", token)]).await, client.userinfo(token).await];
        responses.map(|response| response.body["groups"].as_array().map_or(0, Vec::len))
    };
    assert_eq!(listed().await, [6, 6]);
    for id in &all[1..] {
        bob.session
            .sets_rules(id, json!({ "allowedIpRanges": ["127.0.0.0/8"] }))
            .await
            .expect_ok(200);
    }
    assert_eq!(listed().await, [4, 6]);
    bob.session.delete(&format!("/organizations/{}", all[0])).await.expect_ok(200);
    assert_eq!(listed().await, [3, 5]);
}
