//! Isolation of tenants: no endpoint shows data to the keys and tokens of another tenant.

use janua_http::endpoint::{Access, Endpoint};
use janua_tests::endpoints;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Session, User};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

/// Two tenants on one node: the default tenant with Alice and an API key, and another one with
/// Mallory.
struct Two {
    node: Node,
    alice: User,
    alices_session: String,
    key: String,
    organization: String,
    other: Value,
    mallory: Session,
}

impl Two {
    async fn new() -> Self {
        let node = Node::start().await;
        let alice = node.register("alice").await;
        let sessions = alice.session.get("/sessions").await.expect_ok(200);
        let alices_session = sessions.data()["sessions"][0]["id"].as_str();
        let alices_session = alices_session.expect("a session").to_owned();
        let key = node.server(Method::POST, "/api-keys");
        let key = answer(key.json(&json!({ "name": "Web", "type": "publishable" }))).await;
        let made = node.api.request(Method::POST, "/admin/tenants");
        let made = made.bearer_auth(node.keys().operator).json(&json!({ "slug": "other" }));
        let other = answer(made).await.expect_ok(201).data().clone();
        let register = node.api.request(Method::POST, "/auth/register");
        let register =
            register.header("X-API-Key", other["publishableKey"].as_str().expect("a key"));
        let body = json!({ "email": "mallory@example.com", "password": PASSWORD });
        let registered = answer(register.json(&body)).await.expect_ok(201);
        let mallory = Session::of(&node.api, registered.data());
        let organization = alice.session.creates_organization("Acme").await;
        let key = key.text_of("id");
        Self { key, organization, node, alice, alices_session, other, mallory }
    }

    /// Credentials of the other tenant.
    fn other(&self, name: &str) -> &str {
        self.other[name].as_str().expect("a text")
    }

    /// Returns the endpoint's path with ids of the default tenant.
    fn path(&self, endpoint: &Endpoint) -> String {
        endpoint
            .path
            .replace("{userId}/preview", "{userId}/preview?change=delete")
            .replace("{userId}", &self.alice.id)
            .replace("{sessionId}", &self.alices_session)
            .replace("{keyId}", &self.key)
            .replace("{orgId}", &self.organization)
            .replace("{credentialId}", "cred_01jhmz5ajs9p9tbgc0n4d5x9xq")
    }

    fn request(&self, endpoint: &Endpoint) -> RequestBuilder {
        let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
        let request = self.node.api.request(method, &self.path(endpoint));
        let request = request.header("X-Organization-ID", &self.organization);
        if endpoint.takes_body { request.json(&json!({})) } else { request }
    }

    /// Returns true if a response contains data of the default tenant.
    fn reveals_data(&self, answer: &Response) -> bool {
        let alice = &self.alice;
        let own = [&self.alices_session, &self.key, &self.organization];
        let own = own.into_iter().chain([&alice.id, &alice.email]);
        own.into_iter().any(|text: &String| answer.text.contains(text.as_str()))
    }
}

/// Returns the endpoints for servers and users of a tenant, without pages.
fn endpoints() -> impl Iterator<Item = Endpoint> {
    let of_tenants = |endpoint: &Endpoint| {
        endpoint.access.has_tenant()
            && endpoint.access != Access::Public
            && !endpoints::is_page(endpoint)
    };
    endpoints::with_api_credentials().into_iter().filter(of_tenants)
}

#[tokio::test]
async fn another_tenants_credentials_reach_nothing() {
    let two = Two::new().await;
    let mut named = 0;
    let mut listed = 0;
    for endpoint in endpoints() {
        let request = two.request(&endpoint);
        let answer = answer(match endpoint.access {
            Access::Permission(_) | Access::Server => {
                request.header("X-API-Key", two.other("secretKey"))
            }
            _ => request.bearer_auth(&two.mallory.access_token),
        });
        let answer = answer.await;
        assert!(
            !two.reveals_data(&answer),
            "{} {}: {}",
            endpoint.method,
            endpoint.path,
            answer.text
        );
        let names_one = ["{userId}", "{sessionId}", "{keyId}", "{orgId}"];
        if names_one.iter().any(|name| endpoint.path.contains(name)) {
            let expected = if endpoint.takes_body { &[400, 404][..] } else { &[404] };
            assert!(expected.contains(&answer.status), "{}: {}", endpoint.path, answer.text);
            named += 1;
        } else if answer.status == 200 {
            listed += 1;
        }
    }
    assert!(named >= 12 && listed >= 6, "{named} by their ids, {listed} answered");
    two.alice.session.expect_active().await;
    let node = &two.node;
    answer(node.server(Method::GET, &format!("/users/{}", two.alice.id))).await.expect_ok(200);
    answer(node.server(Method::GET, &format!("/api-keys/{}", two.key))).await.expect_ok(200);
}

#[tokio::test]
async fn a_request_with_two_tenants_is_rejected() {
    let two = Two::new().await;
    for endpoint in endpoints() {
        let request = || two.request(&endpoint);
        let secret = &two.node.keys().secret;
        let token = &two.alice.session.access_token;
        let mixed = [
            request().bearer_auth(token).header("X-API-Key", two.other("secretKey")),
            request().bearer_auth(token).header("X-Tenant-ID", two.other("id")),
            request().header("X-API-Key", secret).header("X-Tenant-ID", two.other("id")),
            request().bearer_auth(&two.mallory.access_token).header("X-API-Key", secret),
        ];
        for request in mixed {
            answer(request).await.expect_error_of(&endpoint, 403, "tenant_mismatch");
        }
    }
}

#[tokio::test]
async fn a_token_is_unknown_at_another_tenant() {
    let two = Two::new().await;
    let refresh = json!({ "refreshToken": two.alice.session.refresh_token });
    for path in ["/auth/refresh", "/auth/logout"] {
        for (name, value) in
            [("X-API-Key", two.other("publishableKey")), ("X-Tenant-ID", two.other("id"))]
        {
            let request = two.node.api.request(Method::POST, path).header(name, value);
            answer(request.json(&refresh)).await.expect_error(401, "invalid_token");
        }
    }
    let login = two.node.api.request(Method::POST, "/auth/login");
    let login = login.header("X-API-Key", two.other("publishableKey"));
    let body = json!({ "email": two.alice.email, "password": two.alice.password });
    answer(login.json(&body)).await.expect_error(401, "invalid_credentials");
    two.alice.session.refresh_tokens().await.expect_active().await;
}
