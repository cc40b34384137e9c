//! Organizations with their own identity providers, as customers of a tenant.

use reqwest::Method;
use serde_json::{Value, json};

use crate::dns_server::DnsServer;
use crate::issuer::{CLIENT, Issuer, SECRET};
use crate::node::{Node, Setup, answer};
use crate::response::Response;
use crate::saml;
use crate::users::User;

/// An organization with its owner, whose email address is verified.
pub struct Customer {
    /// Id, `org_…`.
    pub id: String,
    pub domain: String,
    pub owner: User,
}

/// Prepares a node that calls identity providers and the name server of the test.
pub fn prepare(dns: &DnsServer) -> Setup {
    Node::with("dns.server", dns.address).with("outbound.allow_private_addresses", true)
}

impl Customer {
    /// Creates the organization `NAME` with the domain `NAME.example`, which is not verified yet.
    pub async fn create(node: &Node, name: &str) -> Self {
        let owner = node.register(&format!("owner-of-{name}")).await;
        node.set_verified(&owner, true).await;
        let created = owner.session.post("/organizations", json!({ "name": name })).await;
        let id = created.expect_ok(201).text_of("id");
        Self { id, domain: format!("{name}.example"), owner }
    }

    /// Sends a request of the owner to `/organizations/ID/PATH`.
    pub async fn send(&self, method: Method, path: &str, body: Value) -> Response {
        let path = format!("/organizations/{}{path}", self.id);
        let request = self.owner.session.request(method, &path);
        answer(if body.is_null() { request } else { request.json(&body) }).await
    }

    /// Adds the domain; returns the record that verifies it.
    pub async fn add_domain(&self) -> Response {
        let body = json!({ "domain": self.domain });
        self.send(Method::POST, "/domains", body).await.expect_ok(201)
    }

    /// Requests the verification of the domain.
    pub async fn verify_domain(&self) -> Response {
        let path = format!("/domains/{}/verify", self.domain);
        self.send(Method::POST, &path, Value::Null).await
    }

    /// Verifies the domain.
    pub async fn publish_and_verify_domain(&self, dns: &DnsServer) {
        let added = self.add_domain().await;
        dns.publish(&added.text_of("txtName"), &added.text_of("txtValue"));
        self.verify_domain().await.expect_ok(200);
    }

    /// Creates a connection to an issuer.
    pub async fn connect(&self, issuer: &Issuer, more: Value) -> Response {
        let mut body = json!({
            "type": "oidc", "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": SECRET,
        });
        for (name, value) in more.as_object().into_iter().flatten() {
            body[name] = value.clone();
        }
        self.send(Method::POST, "/connections", body).await.expect_ok(201)
    }

    /// Creates a SAML connection.
    pub async fn connect_saml(&self, mut fields: Value) -> saml::Connection {
        fields["type"] = "saml".into();
        let created = self.send(Method::POST, "/connections", fields).await.expect_ok(201);
        saml::Connection(created.data().clone())
    }

    /// Changes the settings of the organization.
    pub async fn configure(&self, settings: Value) {
        self.send(Method::PUT, "", json!({ "settings": settings })).await.expect_ok(200);
    }

    /// Claims of an employee at the identity provider.
    pub fn employee(&self, name: &str) -> Value {
        json!({ "sub": format!("{name}-1"), "email": format!("{name}@{}", self.domain) })
    }
}
