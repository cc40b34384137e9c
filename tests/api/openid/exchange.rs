//! Token exchange.

use janua_tests::node::answer;
use janua_tests::oauth_client::{ACCESS_TOKEN_TYPE, ClientKey, EXCHANGE_GRANT, part};
use janua_tests::visitor::Visitor;

use super::*;

const MCP: &str = "https://mcp.example";

fn rights() -> Value {
    let rules =
        [MCP, API].map(|from| json!({ "from": from, "to": API, "scopes": ["read", "write"] }));
    json!({ "grantTypes": [EXCHANGE_GRANT], "exchanges": rules, "enabled": true, "access": null, "organizationId": null })
}

/// An application with tokens for `MCP`, and a client that exchanges them.
struct Scene {
    node: Node,
    app: OAuthClient,
    agent: OAuthClient,
    browser: Visitor,
    organization: String,
}

impl Scene {
    async fn start() -> Self {
        let node = Node::start().await;
        create_api(&node).await;
        let server = json!({ "name": "MCP", "identifier": MCP, "accessTtl": 200 });
        node.manage(Method::POST, "/resource-servers", server).await.expect_ok(201);
        let grants = ["authorization_code", "refresh_token", "client_credentials"];
        let app = json!({ "grantTypes": grants, "resources": [{ "identifier": MCP }], "introspects": [API] });
        let app = OAuthClient::create(&node, app).await;
        let agent = OAuthClient::create(&node, rights()).await;
        let alice = node.register("alice").await;
        let organization = alice.session.creates_organization("Acme").await;
        Self { browser: node.signed_in(&alice).await, node, app, agent, organization }
    }

    async fn redemption(&mut self) -> reqwest::RequestBuilder {
        let request = [("resource", MCP), ("scope", "openid organization")];
        self.app.redemption(&self.app.code(&mut self.browser, &request).await)
    }

    async fn subject(&mut self) -> String {
        answer(self.redemption().await).await.member("access_token").into()
    }
}

async fn exchanged(client: &OAuthClient, subject: &str) -> String {
    client.exchange(subject, API).await.member("access_token").into()
}

#[tokio::test]
async fn an_exchanged_token_keeps_its_user_and_names_each_acting_client() {
    let mut scene = Scene::start().await;
    let subject = scene.subject().await;
    let Scene { app, agent, organization, .. } = &scene;
    let mut token = subject.clone();
    let mut act = Value::Null;
    for _ in 0..4 {
        let response = agent.exchange(&token, API).await;
        assert_eq!(response.member("issued_token_type"), ACCESS_TOKEN_TYPE);
        assert!(response.body.get("refresh_token").is_none());
        token = response.member("access_token").into();
        act = match act {
            Value::Null => json!({ "sub": agent.id }),
            earlier => json!({ "sub": agent.id, "act": earlier }),
        };
        assert_eq!(agent.post("revoke", &[("token", &token)]).await.status, 200);
        let parent = part(&subject, 1);
        for claims in [part(&token, 1), app.post("introspect", &[("token", &token)]).await.body] {
            let names = ["sub", "exp", "org", "act", "client_id", "aud", "scope"];
            let expected = json!([
                parent["sub"],
                parent["exp"],
                organization,
                act,
                agent.id,
                API,
                "read write"
            ]);
            assert_eq!(json!(names.map(|name| &claims[name])), expected);
        }
    }
    agent.exchange(&token, API).await.expect_oauth_error(400, "invalid_request");
    agent.userinfo(&token).await.expect_oauth_error(403, "insufficient_scope");
    app.post("revoke", &[("token", &subject)]).await;
    assert!(!app.is_active(&token).await);
    agent.exchange(&subject, API).await.expect_oauth_error(400, "invalid_request");
}

#[tokio::test]
async fn an_exchanged_token_loses_its_organization_with_the_scope_of_its_subject() {
    let mut scene = Scene::start().await;
    let subject = scene.subject().await;
    let Scene { node, app, agent, .. } = &scene;
    let earlier = exchanged(agent, &subject).await;
    let denial = json!({ "deniedScopes": ["organization"] });
    node.manage(Method::PATCH, &format!("/clients/{}", app.id), denial).await.expect_ok(200);
    let described = app.post("introspect", &[("token", &earlier)]).await.body;
    for claims in [described, part(&exchanged(agent, &subject).await, 1)] {
        assert!(claims["sub"].is_string() && claims["org"].is_null(), "{claims}");
    }
}

#[tokio::test]
async fn an_exchange_leaves_a_log_line_without_its_tokens() {
    let mut scene = Scene::start().await;
    let subject = scene.subject().await;
    let Scene { node, agent, .. } = &scene;
    let token = exchanged(agent, &subject).await;
    let claims = part(&subject, 1);
    let user = claims["sub"].as_str().expect("a user");
    node.log.wait_for(&format!("client={} user={user} from={MCP:?} to={API:?}", agent.id)).await;
    let log = node.log.text();
    assert!(!log.contains(&subject) && !log.contains(&token), "{log}");
}

#[tokio::test]
async fn the_exchange_of_an_impersonated_login_needs_a_client_that_accepts_it() {
    let mut scene = Scene::start().await;
    let accept = async |node: &Node, client: &OAuthClient| {
        let change = json!({ "access": { "impersonation": true } });
        node.manage(Method::PATCH, &format!("/clients/{}", client.id), change).await.expect_ok(200);
    };
    let link = scene.node.impersonation_link(&scene.node.register("bob").await).await;
    scene.browser = scene.node.impersonate(&link).await.0;
    accept(&scene.node, &scene.app).await;
    let subject = scene.subject().await;
    let Scene { node, agent, .. } = &scene;
    agent.exchange(&subject, API).await.expect_oauth_error(400, "invalid_request");
    accept(node, agent).await;
    let token = exchanged(agent, &subject).await;
    let described = agent.post("introspect", &[("token", &token)]).await.body;
    assert_eq!(described["act"], json!({ "sub": agent.id, "act": part(&subject, 1)["act"] }));
    node.configure(json!({ "impersonation": { "enabled": false } })).await;
    assert!(!agent.is_active(&token).await);
}

#[tokio::test]
async fn an_exchange_needs_a_rule_and_the_bearer_token_of_a_user() {
    let mut scene = Scene::start().await;
    let proof = ClientKey::generate("a").proof("POST", "token", &json!({}));
    let bound = answer(scene.redemption().await.header("DPoP", proof)).await;
    let other = scene.app.tokens(&mut scene.browser, "openid").await;
    let of_client = scene.app.post("token", &[CLIENT_CREDENTIALS]).await;
    let subject = scene.subject().await;
    for (name, value, result) in [
        ("scope", "openid read", "read"),
        ("scope", "openid", "invalid_scope"),
        ("resource", MCP, "invalid_target"),
        ("resource", "", "invalid_target"),
        ("subject_token_type", "urn:ietf:params:oauth:token-type:jwt", "read write"),
        ("subject_token", "", "invalid_request"),
        ("subject_token", &subject[..subject.len() - 4], "invalid_request"),
        ("subject_token", bound.member("access_token"), "invalid_request"),
        ("subject_token", of_client.member("access_token"), "invalid_request"),
        ("subject_token", other.member("access_token"), "invalid_request"),
        ("subject_token", other.member("id_token"), "invalid_request"),
        ("subject_token", other.member("refresh_token"), "invalid_request"),
        ("subject_token_type", "", "invalid_request"),
        ("requested_token_type", "urn:other", "invalid_request"),
        ("actor_token", subject.as_str(), "invalid_request"),
    ] {
        let mut form = OAuthClient::exchange_form(&subject, API);
        form.retain(|field| field.0 != name);
        form.push((name, value));
        let body = scene.agent.post("token", &form).await.body;
        assert_eq!(body.get("error").unwrap_or(&body["scope"]), result, "{name}={value}");
    }
    scene.app.exchange(&subject, API).await.expect_oauth_error(400, "unauthorized_client");
    let mut one_rule = rights();
    one_rule["exchanges"] = json!([{ "from": MCP, "to": API, "scopes": ["read"] }]);
    let exchanged = OAuthClient::create(&scene.node, one_rule).await.exchange(&subject, "").await;
    assert_eq!(part(exchanged.member("access_token"), 1)["aud"], API);
    let path = format!("/clients/{}", scene.agent.id);
    for change in [
        json!({ "authMethod": "none" }),
        json!({ "exchanges": [{ "from": "urn:unknown", "to": API }] }),
        json!({ "exchanges": [{ "from": MCP, "to": API, "scopes": ["openid"] }] }),
        json!({ "exchanges": [{ "from": MCP, "to": API, "scope": ["read"] }] }),
    ] {
        assert_eq!(scene.node.manage(Method::PATCH, &path, change).await.status, 400);
    }
}

#[tokio::test]
async fn a_chain_of_exchanges_ends_for_good_with_a_right_of_any_acting_client() {
    let mut scene = Scene::start().await;
    let subject = scene.subject().await;
    let Scene { node, app, agent, organization, .. } = &scene;
    let foreign = node.register("bob").await.session.creates_organization("Other").await;
    let mut fields = rights();
    fields["organizationId"] = json!(organization);
    let second = OAuthClient::create(node, fields).await;
    let path = format!("/clients/{}", agent.id);
    for loss in [
        json!({ "enabled": false }),
        json!({ "exchanges": [] }),
        json!({ "grantTypes": ["client_credentials"] }),
        json!({ "access": { "allow": {} } }),
        json!({ "access": { "mfa": "required" } }),
        json!({ "organizationId": foreign }),
    ] {
        let token = exchanged(&second, &exchanged(agent, &subject).await).await;
        assert!(app.is_active(&token).await);
        for (change, is_allowed) in [(loss.clone(), false), (rights(), true)] {
            node.manage(Method::PATCH, &path, change).await.expect_ok(200);
            assert!(!app.is_active(&token).await, "{loss}");
            assert_eq!(agent.exchange(&subject, API).await.status == 200, is_allowed, "{loss}");
        }
    }
}

#[tokio::test]
async fn a_client_that_requires_a_verified_address_exchanges_no_token_of_another_user() {
    let mut scene = Scene::start().await;
    let unverified = scene.subject().await;
    scene.browser = scene.node.signed_in(&scene.node.register_verified("bob").await).await;
    let verified = scene.subject().await;
    let Scene { node, agent, .. } = &scene;
    let earlier = exchanged(agent, &unverified).await;
    assert!(agent.is_active(&earlier).await);
    let change = json!({ "requireVerifiedEmail": true });
    node.manage(Method::PATCH, &format!("/clients/{}", agent.id), change).await.expect_ok(200);
    agent.exchange(&unverified, API).await.expect_oauth_error(400, "invalid_request");
    assert!(!agent.is_active(&earlier).await);
    assert!(agent.is_active(&exchanged(agent, &verified).await).await);
}

#[tokio::test]
async fn an_exchanged_token_ends_when_its_parent_loses_its_last_scope() {
    let mut scene = Scene::start().await;
    let subject = scene.subject().await;
    let Scene { node, app, agent, .. } = &scene;
    let mut form = OAuthClient::exchange_form(&subject, API);
    form.push(("scope", "read"));
    let child = exchanged(agent, agent.post("token", &form).await.member("access_token")).await;
    let mut narrowed = rights();
    narrowed["exchanges"][0]["scopes"] = json!(["write"]);
    node.manage(Method::PATCH, &format!("/clients/{}", agent.id), narrowed).await.expect_ok(200);
    assert!(!app.is_active(&child).await);
}
