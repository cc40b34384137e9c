//! Single sign-on of organizations.

mod administration;
mod certified_issuers;
mod directories;
mod earlier_access;
mod failures;
mod former_managers;
mod guests;
mod logins;

use janua_tests::browser::{location, parameter};
use janua_tests::customers::{self, Customer};
use janua_tests::dns_server::DnsServer;
use janua_tests::issuer::Issuer;
use janua_tests::{Browser, Node, Response};
use reqwest::Url;
use serde_json::{Value, json};

/// Redirect URI of the tenant's application.
const PAGE: &str = "https://app.example.com/auth/callback";

async fn scene() -> (Node, DnsServer) {
    let dns = DnsServer::start().await;
    let node = customers::prepare(&dns).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    (node, dns)
}

/// Creates an organization with a verified domain and a connection; returns it with its issuer and the connection.
async fn connected(node: &Node, dns: &DnsServer, name: &str) -> (Customer, Issuer, Value) {
    let customer = Customer::create(node, name).await;
    customer.publish_and_verify_domain(dns).await;
    let issuer = Issuer::start().await;
    let connection = customer.connect(&issuer, json!({})).await.data().clone();
    (customer, issuer, connection)
}

fn id(connection: &Value) -> &str {
    connection["id"].as_str().expect("an id")
}

/// Starts a login; returns the redirect to the identity provider.
async fn start_login(node: &Node, connection: &Value) -> (Browser, Url) {
    let mut browser = Browser::new(&node.api);
    let path = format!("/auth/sso/{}?redirect_uri={PAGE}&state=s", id(connection));
    let authorization_url = location(&browser.visit(&path).await);
    (browser, authorization_url)
}

/// Signs in with these claims; returns the response to the exchange of the code, or the page with the error.
async fn sign_in(
    node: &Node,
    issuer: &Issuer,
    connection: &Value,
    claims: &Value,
) -> Result<Response, String> {
    let (mut browser, authorization_url) = start_login(node, connection).await;
    let back = issuer.approve(&authorization_url, claims);
    let page = location(&browser.asks(back.as_str()).await);
    assert!(page.as_str().starts_with(PAGE), "{page}");
    let error = parameter(&page, "error");
    if !error.is_empty() {
        return Err(error);
    }
    let body = json!({ "code": parameter(&page, "code") });
    Ok(node.api.post("/auth/oauth/exchange", body).await)
}
