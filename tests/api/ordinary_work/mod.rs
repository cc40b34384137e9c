//! Stories of ordinary work: honest customers, with the requests that their directories document.
//!
//! Each story ends with what a user sees: whether she can sign in, and how many accounts exist.

mod companies;
mod directories;
mod domain_change;
mod employees;

use janua_tests::customers::Customer;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::{Node, Response, Session};
use reqwest::Method;
use serde_json::{Value, json};

use self::directories::{Entra, Okta};
use crate::scim::ScimClient;

async fn start_node() -> Node {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    node
}

/// Returns the addresses of all accounts in order, without those of the owners in `example.com`.
async fn accounts(node: &Node) -> Vec<String> {
    let listed = node.manage(Method::GET, "/users", Value::Null).await.expect_ok(200);
    let users = listed.data()["users"].as_array().expect("a list").iter();
    let emails = users.map(|user| user["email"].as_str().expect("an address").to_owned());
    let mut emails: Vec<_> = emails.filter(|email| !email.ends_with("@example.com")).collect();
    emails.sort();
    emails
}

/// A person, as the identity provider of a company stores them.
#[derive(Clone)]
struct Person {
    /// Permanent id: the subject of logins, and the `externalId` of the directory.
    id: String,
    first_name: String,
    last_name: String,
    email: String,
}

impl Person {
    fn new(first_name: &str, email: &str) -> Self {
        let id = format!("id-of-{first_name}");
        let last_name = "Example".into();
        Self { id, first_name: first_name.into(), last_name, email: email.into() }
    }

    /// Returns the same person with another address.
    fn at(&self, email: &str) -> Self {
        Self { email: email.into(), ..self.clone() }
    }
}

/// An organization with a verified domain, a connection and a SCIM token of its owner.
struct Company<'a> {
    node: &'a Node,
    customer: Customer,
    issuer: Issuer,
    connection: String,
    token: String,
}

impl<'a> Company<'a> {
    /// Creates the company `NAME` with the domain `NAME.example`.
    async fn create(node: &'a Node, name: &str) -> Self {
        let customer = Customer::create(node, name).await;
        let issuer = Issuer::start().await;
        node.verifies_domain(&customer.id, &customer.domain).await;
        let connection = customer.connect(&issuer, json!({})).await.text_of("id");
        let mut company = Self { node, customer, issuer, connection, token: String::new() };
        company.replace_token().await;
        company
    }

    /// Issues a token by the owner, and ends the previous one.
    async fn replace_token(&mut self) {
        let issued = self.customer.send(Method::POST, "/scim/token", json!({ "gracePeriod": 0 }));
        self.token = issued.await.expect_ok(201).text_of("token");
    }

    /// Returns the path of a resource of the organization.
    fn path(&self, resource: &str) -> String {
        format!("/organizations/{}/{resource}", self.customer.id)
    }

    fn directory(&self) -> ScimClient {
        ScimClient { api: self.node.api.clone(), token: self.token.clone() }
    }

    fn okta(&self) -> Okta {
        Okta(self.directory())
    }

    fn entra(&self) -> Entra {
        Entra(self.directory())
    }

    /// Sets the roles of groups, above the default role `viewer`.
    async fn map_roles(&self, groups: Value) {
        let mapping = json!({ "defaultRole": "viewer", "groups": groups });
        self.customer.send(Method::PUT, "/role-mapping", mapping).await.expect_ok(200);
    }

    async fn remove_domain(&self, domain: &str, is_forced: bool) -> Response {
        let path = format!("/domains/{domain}?force={is_forced}");
        self.customer.send(Method::DELETE, &path, Value::Null).await
    }

    /// Completes a login with the connection.
    async fn try_sign_in(&self, person: &Person) -> Response {
        let claims = json!({
            "sub": person.id, "email": person.email,
            "given_name": person.first_name, "family_name": person.last_name,
        });
        let (path, body) = self.issuer.callback(&self.node.api, &self.connection, &claims).await;
        self.node.api.post(&path, body).await
    }

    /// Signs in with the connection. Asserts that the person reaches the account `id`, and that it has their address.
    async fn sign_in(&self, person: &Person, id: &str) -> Session {
        let session =
            Session::of(&self.node.api, self.try_sign_in(person).await.expect_ok(200).data());
        let me = session.me().await.expect_ok(200);
        assert_eq!([me.text_of("id"), me.text_of("email")], [id, &person.email]);
        session
    }

    /// Returns the role that a user sees in the list of their organizations.
    async fn role_in(&self, session: &Session) -> Value {
        let listed = session.get("/organizations").await.expect_ok(200);
        let mut organizations = listed.data()["organizations"].as_array().expect("a list").iter();
        let own = organizations.find(|organization| organization["id"] == self.customer.id);
        own.map_or(Value::Null, |organization| organization["userRole"].clone())
    }
}
