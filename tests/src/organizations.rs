//! Organizations of users, and requests in them.

use reqwest::Method;
use serde_json::{Value, json};

use crate::node::{Node, answer};
use crate::response::Response;
use crate::users::{Session, User};

impl Session {
    /// Creates an organization and returns its id.
    pub async fn creates_organization(&self, name: &str) -> String {
        let created = self.post("/organizations", json!({ "name": name })).await;
        created.expect_ok(201).text_of("id")
    }

    /// `PATCH` of a JSON body.
    pub async fn patch(&self, path: &str, body: Value) -> Response {
        answer(self.request(Method::PATCH, path).json(&body)).await
    }

    /// Changes the settings of an organization.
    pub async fn sets_rules(&self, organization: &str, settings: Value) -> Response {
        self.put(&format!("/organizations/{organization}"), json!({ "settings": settings })).await
    }

    /// Sends a request that names its organization in a header.
    pub async fn within(
        &self,
        organization: &str,
        method: Method,
        path: &str,
        body: Option<Value>,
    ) -> Response {
        let request = self.request(method, path).header("X-Organization-ID", organization);
        answer(match body {
            Some(body) => request.json(&body),
            None => request,
        })
        .await
    }
}

impl Node {
    /// Adds a user to an organization by the secret key.
    pub async fn adds_member(&self, organization: &str, user: &User, role: &str) {
        let request = self.server(Method::POST, &format!("/organizations/{organization}/members"));
        let body = json!({ "userId": user.id, "role": role });
        answer(request.json(&body)).await.expect_ok(201);
    }

    /// Verifies a domain of an organization by the secret key.
    pub async fn verifies_domain(&self, organization: &str, domain: &str) {
        let request = self.server(Method::POST, &format!("/organizations/{organization}/domains"));
        answer(request.json(&json!({ "domain": domain, "verified": true }))).await.expect_ok(201);
    }

    /// Sends a request with the secret key that names its organization in a header.
    pub async fn server_within(
        &self,
        organization: &str,
        method: Method,
        path: &str,
        body: Value,
    ) -> Response {
        let request = self.server(method, path).header("X-Organization-ID", organization);
        answer(if body.is_null() { request } else { request.json(&body) }).await
    }

    /// Invites an address and returns the mailed token.
    pub async fn invites(&self, organization: &str, email: &str, role: &str) -> String {
        let request = self.server(Method::POST, &format!("/organizations/{organization}/invites"));
        let body = json!({ "email": email, "role": role });
        answer(request.json(&body)).await.expect_ok(201);
        self.mail_to(email).await.token()
    }
}
