//! Access control of every declared endpoint.

use std::collections::BTreeMap;

use janua_http::endpoint::{Access, Endpoint};
use janua_state::frame::permission::Permission;
use janua_tests::administrators::Administrator;
use janua_tests::node::answer;
use janua_tests::{Node, Response, endpoints};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

/// Returns a path with ids that do not exist.
fn somewhere(endpoint: &Endpoint) -> String {
    let parts =
        endpoint.path.split('/').map(|part| if part.starts_with('{') { "nobodys" } else { part });
    parts.collect::<Vec<_>>().join("/")
}

fn request(node: &Node, endpoint: &Endpoint) -> RequestBuilder {
    let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
    let request = node.api.request(method, &somewhere(endpoint));
    if endpoint.takes_body { request.json(&json!({})) } else { request }
}

async fn call(node: &Node, endpoint: &Endpoint, token: Option<&str>) -> Response {
    let request = request(node, endpoint);
    answer(if let Some(token) = token { request.bearer_auth(token) } else { request }).await
}

async fn call_with_key(node: &Node, endpoint: &Endpoint, key: &str) -> Response {
    answer(request(node, endpoint).header("X-API-Key", key)).await
}

#[tokio::test]
async fn every_protected_endpoint_requires_credentials() {
    let node = Node::start().await;
    for endpoint in endpoints::with_api_credentials() {
        let answer = call(&node, &endpoint, None).await;
        match endpoint.access {
            Access::Session
            | Access::Operator
            | Access::OperatorOr(_)
            | Access::Administrator
            | Access::Permission(_)
            | Access::Server
            | Access::SessionOr(_)
            | Access::Organization(_)
            | Access::TenantOrOrganization(_) => {
                answer.expect_error(401, "authentication_required");
                // The response does not reveal existing tenants either.
                for tenant in ["ten_other", "No Id!"] {
                    let named = request(&node, &endpoint).header("X-Tenant-ID", tenant);
                    janua_tests::node::answer(named)
                        .await
                        .expect_error(401, "authentication_required");
                }
            }
            // The error has the format of the protocol.
            Access::Client | Access::ClientOr(_) => {
                assert_eq!(answer.status, 401, "{}", endpoint.path)
            }
            Access::Public | Access::Service => {
                assert_ne!(answer.code(), "authentication_required", "{}", endpoint.path);
            }
        }
    }
}

#[tokio::test]
async fn unknown_credentials_are_rejected() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let made_up = [
        "nonsense",
        "jop_1_AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA",
        &alice.session.refresh_token,
    ];
    for endpoint in endpoints::with_api_credentials() {
        if !matches!(endpoint.access, Access::Public | Access::Service) {
            for token in made_up {
                let answer = call(&node, &endpoint, Some(token)).await;
                let denied = answer.status == 401 || answer.status == 403;
                assert!(denied, "{} {}: {}", endpoint.method, endpoint.path, answer.text);
            }
        }
    }
    alice.session.expect_active().await;
}

/// The parties of the authorization matrix. `members.rs` adds those with a role in an organization.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Party {
    PublishableKey,
    SecretKey,
    User,
    SuspendedUser,
    Operator,
}

const PARTIES: [Party; 5] =
    [Party::PublishableKey, Party::SecretKey, Party::User, Party::SuspendedUser, Party::Operator];

/// The parties that have access. A new kind of access must be added here.
fn admitted(access: Access) -> &'static [Party] {
    match access {
        Access::Public | Access::Service => &PARTIES,
        Access::Client | Access::Administrator => &[],
        Access::Session => &[Party::User],
        Access::Operator | Access::OperatorOr(_) => &[Party::Operator],
        Access::Permission(_) | Access::Server => &[Party::SecretKey, Party::Operator],
        Access::SessionOr(_)
        | Access::Organization(_)
        | Access::TenantOrOrganization(_)
        | Access::ClientOr(_) => &[Party::User, Party::SecretKey, Party::Operator],
    }
}

#[tokio::test]
async fn each_party_reaches_exactly_what_the_declarations_say() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    // Without a webhook, nobody may send text messages.
    let sms = json!({ "webhookUrl": "http://127.0.0.1:9/sms", "secret": "whsec_text-messages" });
    node.configure(json!({ "sms": sms })).await;
    let keys = node.keys();
    let suspended = node.register("suspended").await;
    let path = format!("/users/{}/suspend", suspended.id);
    answer(node.server(Method::POST, &path)).await.expect_ok(200);
    for (number, endpoint) in endpoints::with_api_credentials().into_iter().enumerate() {
        let access = endpoint.access;
        for party in PARTIES {
            let is_admitted = admitted(access).contains(&party);
            // The operator could stop the cluster, and organizations have a matrix of their own.
            let is_elsewhere = access.is_of_cluster()
                || access.selects_organization() && party == Party::User
                || matches!(access, Access::Public | Access::Service);
            if is_admitted && is_elsewhere {
                continue;
            }
            let answer = match party {
                Party::PublishableKey => call_with_key(&node, &endpoint, &keys.publishable).await,
                Party::SecretKey => call_with_key(&node, &endpoint, &keys.secret).await,
                Party::User => {
                    // The request may end the session.
                    let user = node.register(&format!("user-{number}")).await;
                    call(&node, &endpoint, Some(&user.session.access_token)).await
                }
                Party::SuspendedUser => {
                    call(&node, &endpoint, Some(&suspended.session.access_token)).await
                }
                Party::Operator => call(&node, &endpoint, Some(&keys.operator)).await,
            };
            let is_refused = matches!(answer.status, 401 | 403);
            let method = &endpoint.method;
            let path = &endpoint.path;
            assert_ne!(is_refused, is_admitted, "{party:?} {method} {path}: {}", answer.text);
        }
    }
}

/// The roles of administrators, from the lowest to the highest.
const ROLES: [&str; 4] = ["viewer", "support", "admin", "operator"];

/// True if an administrator with this role in the tenant has access.
fn admits(access: Access, role: &str) -> bool {
    let rank = |name: &str| ROLES.iter().position(|known| *known == name);
    let lowest = match (access, access.tenant_permission().map(Permission::as_str)) {
        (Access::Administrator, _) => "viewer",
        (Access::Server, _) => "admin",
        (Access::Operator, _) => "operator",
        (Access::OperatorOr(lowest), _) => lowest.name(),
        (_, Some("provider_tokens:read")) => "admin",
        (_, Some(permission)) if permission.ends_with(":read") => "viewer",
        (_, Some("users:support")) => "support",
        (_, Some(_)) => "admin",
        (_, None) => return false,
    };
    rank(role) >= rank(lowest)
}

/// Calls every protected endpoint with every role.
async fn check_roles(node: &Node, has_recent_login: bool) {
    let sms = json!({ "webhookUrl": "http://127.0.0.1:9/sms", "secret": "whsec_text-messages" });
    node.configure(json!({ "sms": sms })).await;
    let mut all = endpoints::with_api_credentials();
    all.retain(|endpoint| !matches!(endpoint.access, Access::Public | Access::Service));
    all.sort_by_key(|endpoint| endpoint.path == "/admin/me/session");
    for role in ROLES {
        let administrator = Administrator::with_role(node, role).await;
        for endpoint in &all {
            let is_admitted = admits(endpoint.access, role);
            // An operator could stop the cluster. Without a recent login, the request ends after the check of the role.
            let is_risky = endpoint.access == Access::Operator && endpoint.needs_recent_login;
            if is_admitted && is_risky && has_recent_login {
                continue;
            }
            let answer = answer(administrator.authorize(request(node, endpoint))).await;
            let case = format!("{role} {} {}: {}", endpoint.method, endpoint.path, answer.text);
            if !is_admitted && endpoint.path.starts_with("/admin/tenants/") {
                assert_eq!(answer.status, 404, "the path names another tenant: {case}");
                continue;
            }
            // Every role may send a dry run, so the handler checks the role after the age of the login.
            let has_role = is_admitted || endpoint.access == Access::Server;
            let is_stale = has_role && endpoint.needs_recent_login && !has_recent_login;
            let asks_for_login = answer.code() == "reauthentication_required"
                || endpoints::is_scim(endpoint)
                    && answer.text.contains("login to the console is too old");
            assert_eq!(asks_for_login, is_stale, "{case}");
            assert_eq!(matches!(answer.status, 401 | 403), !is_admitted || is_stale, "{case}");
        }
    }
}

#[tokio::test]
async fn each_role_of_administrators_reaches_exactly_what_the_declarations_say() {
    check_roles(&Node::with("outbound.allow_private_addresses", true).start().await, true).await;
}

#[tokio::test]
async fn an_administrator_without_a_recent_login_makes_no_change() {
    let setup = Node::with("outbound.allow_private_addresses", true).with("console.fresh", "1ms");
    check_roles(&setup.start().await, false).await;
    for endpoint in endpoints::all().into_iter().filter(|one| one.access.allows_administrators()) {
        let deletes = endpoint.method.as_str() == "DELETE" && endpoint.path != "/admin/me/session";
        assert!(!deletes || endpoint.needs_recent_login, "{}", endpoint.path);
    }
}

#[tokio::test]
async fn an_administrator_reaches_no_endpoint_of_another_tenant() {
    let node = Node::start().await;
    let grants = json!([{ "role": "admin", "tenantId": node.create_tenant("acme").await }]);
    let administrator = Administrator::create(&node, grants).await;
    for endpoint in endpoints::all().into_iter().filter(Endpoint::is_tenant_scoped) {
        let request = administrator.authorize(request(&node, &endpoint));
        let answer = answer(request.header("X-Tenant-ID", "default")).await;
        assert_eq!(answer.status, 404, "{} {}: {}", endpoint.method, endpoint.path, answer.text);
    }
}

#[tokio::test]
async fn a_key_without_the_required_scope_is_rejected() {
    let node = Node::start().await;
    let mut keys = BTreeMap::new();
    for endpoint in endpoints::with_api_credentials() {
        let Some(permission) = endpoint.access.tenant_permission() else { continue };
        assert!(
            Permission::scopes().any(|known| known == *permission),
            "{permission} is in no catalogue"
        );
        if !keys.contains_key(permission) {
            let scopes: Vec<_> =
                Permission::scopes().filter(|known| !known.covers(permission)).collect();
            let body = json!({ "name": "Other", "type": "secret", "scopes": scopes });
            let made = answer(node.server(Method::POST, "/api-keys").json(&body)).await;
            keys.insert(permission, made.expect_ok(201).text_of("key"));
        }
        let refused = call_with_key(&node, &endpoint, &keys[permission]).await;
        refused.expect_error_of(&endpoint, 403, "insufficient_permissions");
    }
    assert!(keys.len() >= 5, "{:?}", keys.keys());
}

#[tokio::test]
async fn a_foreign_resource_does_not_exist() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    for endpoint in endpoints::with_api_credentials() {
        if endpoint.access == Access::Session && endpoint.path.contains('{') {
            let answer = call(&node, &endpoint, Some(&alice.session.access_token)).await;
            let is_in_organization = endpoint.path.contains("{orgId}");
            let code =
                if is_in_organization { "organization_not_found" } else { "resource_not_found" };
            answer.expect_error(404, code);
        }
    }
}
