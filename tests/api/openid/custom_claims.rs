//! Custom claims of clients, resource servers and session tokens.

use janua_tests::node::answer;
use janua_tests::oauth_client::part;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;

use super::*;

fn claim(name: &str, value: &str) -> Value {
    json!({ "name": name, "value": value })
}

/// The values of some claims. An absent one is `"-"`.
fn pick(claims: &Value, names: &str) -> Value {
    names.split(' ').map(|name| claims.get(name).cloned().unwrap_or(json!("-"))).collect()
}

#[tokio::test]
async fn every_route_rejects_an_invalid_claim() {
    let node = Node::start().await;
    let client = format!("/clients/{}", OAuthClient::create(&node, json!({})).await.id);
    let api = format!("/resource-servers/{}", create_api(&node).await);
    let user = node.register("alice").await.id;
    for claims in [
        json!([claim("sub", "1")]),
        json!([claim("a", "1"), claim("a", "2")]),
        json!([claim("a", "user.metadata.a")]),
        json!([claim("a", &format!("user.groups{}", ".map(x, x + x)".repeat(9)))]),
        json!([{ "name": "a", "value": "1", "in": [] }]),
        json!([{ "name": "a", "value": "1", "scopes": "profile" }]),
        (0..31).map(|number| claim(&format!("c{number}"), "1")).collect(),
    ] {
        let new = json!({ "name": "A", "identifier": "https://a.example", "claims": claims });
        for (method, path, body) in [
            (Method::POST, "/clients", json!({ "name": "A", "grantTypes": [], "claims": claims })),
            (Method::POST, "/resource-servers", new),
            (Method::PATCH, &client, json!({ "claims": claims })),
            (Method::PATCH, &api, json!({ "claims": claims })),
            (Method::PATCH, "/tenant", json!({ "settings": { "tokens": { "claims": claims } } })),
            (Method::POST, "/claims/preview", json!({ "userId": user, "claims": claims })),
        ] {
            let rejected = node.manage(method, path, body).await;
            let field = rejected.body["error"]["details"][0]["field"].to_string();
            assert!(rejected.status == 400 && field.contains("claims"), "{}", rejected.text);
        }
    }
}

#[tokio::test]
async fn a_claim_follows_its_targets_its_scope_and_the_organization() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let body = json!({ "name": "Acme", "slug": "acme" });
    let acme = node.manage(Method::POST, "/organizations", body).await.text_of("id");
    let members = format!("/organizations/{acme}/members");
    node.manage(Method::POST, &members, json!({ "userId": alice.id })).await.expect_ok(201);
    let api = format!("/resource-servers/{}", create_api(&node).await);
    let of_api = json!([{ "name": "by", "value": "'api'", "in": ["accessToken"] }]);
    node.manage(Method::PATCH, &api, json!({ "claims": of_api })).await.expect_ok(200);
    let fields = json!({
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials"],
        "resources": [{ "identifier": API, "scopes": ["read"] }], "clientId": "wiki",
        "claims": [
            claim("by", "client.id"),
            claim("team", "organization == null ? null : organization.slug + ':' + member.roles[0]"),
            claim("groups", "user.appMetadata.missing"),
            { "name": "preferred_username", "value": "session.amr[0]", "in": ["idToken"], "scope": "profile" },
        ],
    });
    let client = OAuthClient::create(&node, fields).await;
    let mut browser = node.signed_in(&alice).await;
    let names = "by team groups preferred_username";
    let tokens = client.tokens(&mut browser, "openid profile groups organization read").await;
    let own = client.post("token", &[CLIENT_CREDENTIALS]).await;
    let access = tokens.member("access_token");
    let own = own.member("access_token");
    let plain = client.tokens(&mut browser, "openid").await;
    let body = json!({ "userId": alice.id, "clientId": "wiki", "organizationId": acme });
    let preview = node.manage(Method::POST, "/claims/preview", body).await.expect_ok(200);
    let team = "acme:member";
    for (claims, expected) in [
        (part(access, 1), ["api", team, "-", "-"]),
        (part(tokens.member("id_token"), 1), ["wiki", team, "-", "pwd"]),
        (client.userinfo(access).await.body, ["wiki", team, "-", &alice.email]),
        (
            client.post("introspect", &[("token", access)]).await.body,
            ["api", team, "-", &alice.email],
        ),
        (part(plain.member("id_token"), 1), ["wiki", "-", "-", "-"]),
        (part(own, 1), ["api", "-", "-", "-"]),
        (client.post("introspect", &[("token", own)]).await.body, ["api", "-", "-", "-"]),
        (preview.data()["claims"].clone(), ["wiki", team, "-", "pwd"]),
    ] {
        assert_eq!(pick(&claims, names), json!(expected), "{claims}");
    }
    let message = "No such key: missing";
    assert_eq!(preview.data()["errors"], json!([{ "name": "groups", "message": message }]));
    let shown = node.manage(Method::GET, "/clients/wiki", Value::Null).await.data().clone();
    assert_eq!(shown["claims"][2]["lastFailure"]["message"], message);
    assert_eq!(*node.manage(Method::PATCH, "/clients/wiki", shown.clone()).await.data(), shown);

    let change = json!({ "claims": [claim("by", "scopes")] });
    node.manage(Method::PATCH, "/clients/wiki", change).await.expect_ok(200);
    let refreshed = client.refresh(plain.member("refresh_token")).await;
    assert_eq!(part(refreshed.member("access_token"), 1)["by"], json!(["openid"]));
}

#[tokio::test]
async fn user_input_displaces_no_claim_and_an_organization_receives_no_groups() {
    let node = Node::start().await;
    let create = async |path: &str, body| {
        node.manage(Method::POST, path, body).await.expect_ok(201).text_of("id")
    };
    let login = json!({ "email": "ada@example.com", "password": PASSWORD });
    let mut user = login.clone();
    user["metadata"] = json!({ "bio": "x".repeat(4080) });
    let user = create("/users", user).await;
    let group = create("/groups", json!({ "name": "a,b" })).await;
    node.manage(Method::PUT, &format!("/groups/{group}/members/{user}"), json!({})).await;
    let claims = json!([
        { "name": "bio", "value": "user.metadata.bio", "userInput": true },
        claim("groups", "user.groups"),
        claim("sees", "['metadata' in user, client]"),
    ]);
    node.configure(json!({ "tokens": { "claims": claims } })).await;
    let login = node.api.post("/auth/login", login).await.expect_ok(200);
    let token = login.data()["session"]["accessToken"].as_str().expect("a token");
    assert_eq!(pick(&part(token, 1), "bio groups sees"), json!(["-", ["a,b"], [false, null]]));
    assert_eq!(part(token, 1)["claims_overage"], true);
    answer(node.api.request(Method::GET, "/users/me").bearer_auth(token)).await.expect_ok(200);
    let tenant = node.manage(Method::GET, "/tenant", Value::Null).await;
    let shown = &tenant.data()["settings"]["tokens"]["claims"];
    assert_eq!(shown[0]["lastFailure"]["message"], "The result is too large");
    let same = json!({ "settings": { "tokens": { "claims": shown } } });
    assert_eq!(
        node.manage(Method::PATCH, "/tenant", same).await.header("etag"),
        tenant.header("etag")
    );

    let acme = create("/organizations", json!({ "name": "Acme" })).await;
    let members = format!("/organizations/{acme}/members");
    node.manage(Method::POST, &members, json!({ "userId": user })).await.expect_ok(201);
    let fields = json!({ "organizationId": acme, "claims": [claim("groups", "user.groups")] });
    let client = OAuthClient::create(&node, fields).await;
    let mut browser = Visitor::open(&node, "/ui/sign-in").await;
    browser.post_form("/ui/sign-in", &[("email", "ada@example.com"), ("password", PASSWORD)]).await;
    let tokens = client.tokens(&mut browser, "openid").await;
    assert_eq!(part(tokens.member("id_token"), 1)["groups"], json!([]));
}

#[tokio::test]
async fn a_claim_that_does_not_fit_refuses_the_tokens_of_the_provider() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let claims = json!([claim("bans", "user.appMetadata.bans")]);
    let client = OAuthClient::create(&node, json!({ "claims": claims })).await;
    let mut browser = node.signed_in(&alice).await;
    let ban = async |count: usize| {
        let fields = json!({ "appMetadata": { "bans": vec!["a".repeat(100); count] } });
        node.manage(Method::PATCH, &format!("/users/{}", alice.id), fields).await.expect_ok(200);
    };
    ban(30).await;
    let tokens = client.tokens(&mut browser, "openid").await;
    let access = tokens.member("access_token");
    assert_eq!(part(access, 1)["bans"].as_array().map(Vec::len), Some(30));

    ban(50).await;
    let code = client.code(&mut browser, &[("scope", "openid")]).await;
    for refused in [
        answer(client.redemption(&code)).await,
        client.userinfo(access).await,
        client.post("introspect", &[("token", access)]).await,
    ] {
        assert!(refused.text.contains("bans: is too large"), "{}", refused.text);
        refused.expect_oauth_error(400, "invalid_request");
    }
}
