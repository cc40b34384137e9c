//! The authorization matrix of endpoints that act in an organization, derived from their declarations.

use std::collections::{BTreeMap, BTreeSet};

use janua_http::endpoint::{Access, Endpoint};
use janua_state::frame::permission::Permission;
use janua_state::identity::roles::SystemRole;
use janua_tests::node::answer;
use janua_tests::{Node, Response, User, endpoints};
use reqwest::{Method, RequestBuilder};
use serde_json::json;

/// The endpoints that act in an organization, with the permission that they require.
fn endpoints() -> Vec<(Endpoint, &'static Permission)> {
    let endpoints = endpoints::all().into_iter();
    let found = endpoints.filter_map(|endpoint| match endpoint.access {
        Access::Organization(permission) | Access::TenantOrOrganization(permission) => {
            Some((endpoint, permission))
        }
        _ => None,
    });
    found.collect()
}

/// A request in an organization, about resources that do not exist.
fn request(node: &Node, endpoint: &Endpoint, organization: &str) -> RequestBuilder {
    let parts = endpoint.path.split('/').map(|part| match part {
        "{orgId}" => organization,
        part if part.starts_with('{') => "nobodys",
        part => part,
    });
    let path = parts.collect::<Vec<_>>().join("/");
    let method = Method::from_bytes(endpoint.method.as_str().as_bytes()).expect("a method");
    let request = node.api.request(method, &path).header("X-Organization-ID", organization);
    if endpoint.takes_body { request.json(&json!({})) } else { request }
}

async fn send(node: &Node, endpoint: &Endpoint, organization: &str, user: &User) -> Response {
    answer(request(node, endpoint, organization).bearer_auth(&user.session.access_token)).await
}

/// Asserts that the caller was allowed to act, whatever came of it.
#[track_caller]
fn expect_access(endpoint: &Endpoint, answer: &Response) {
    let is_refused =
        matches!(answer.status, 401 | 403) || answer.code() == "organization_not_found";
    assert!(!is_refused, "{} {}: {}", endpoint.method, endpoint.path, answer.text);
}

#[tokio::test]
async fn each_system_role_reaches_what_its_permissions_cover() {
    let node = Node::start().await;
    let founder = node.register("founder").await;
    let organization = founder.session.creates_organization("Acme").await;
    let mut members = Vec::new();
    for role in SystemRole::ALL {
        let user = node.register_verified(role.name()).await;
        node.adds_member(&organization, &user, role.name()).await;
        members.push((role, user));
    }
    let mut granted = BTreeSet::new();
    let mut refused = BTreeSet::new();
    for (endpoint, permission) in endpoints() {
        assert!(
            Permission::predefined().any(|known| known.as_str() == permission.as_str()),
            "{permission} is in no catalogue"
        );
        for (role, user) in &members {
            // Whoever changes single sign-on or the directory can sign in as every managed member.
            let needs_owner = ["settings:write", "scim:write"].contains(&permission.as_str());
            if *role == SystemRole::Admin && needs_owner {
                let answer = send(&node, &endpoint, &organization, user).await;
                assert!(matches!(answer.status, 400 | 403 | 404), "{}", answer.text);
            } else if role.includes(permission) {
                // The request may delete the organization.
                let organization = match permission.as_str() {
                    "organizations:delete" => &user.session.creates_organization("Other").await,
                    _ => &organization,
                };
                expect_access(&endpoint, &send(&node, &endpoint, organization, user).await);
                granted.insert(role);
            } else {
                let answer = send(&node, &endpoint, &organization, user).await;
                let answer = answer.expect_error(403, "insufficient_permissions");
                assert!(answer.text.contains(permission.as_str()), "it is named: {}", answer.text);
                refused.insert(role);
            }
        }
    }
    assert_eq!((granted.len(), refused.len()), (4, 3), "only an owner may do everything");
}

#[tokio::test]
async fn a_custom_role_without_exactly_the_needed_permission_is_refused() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let organization = alice.session.creates_organization("Acme").await;
    node.adds_member(&organization, &bob, "viewer").await;
    let mut roles = BTreeMap::new();
    for (endpoint, permission) in endpoints() {
        let permission = permission.as_str();
        if !roles.contains_key(permission) {
            let others: Vec<_> =
                Permission::predefined().filter(|known| known.as_str() != permission).collect();
            let body = json!({ "name": format!("All but {permission}"), "permissions": others });
            let role =
                alice.session.within(&organization, Method::POST, "/roles", Some(body)).await;
            roles.insert(permission, role.expect_ok(201).text_of("id"));
        }
        let path = format!("/organizations/{organization}/members/{}/role", bob.id);
        let assigned = alice.session.post(&path, json!({ "role": roles[permission] })).await;
        assigned.expect_ok(200);
        let refused = send(&node, &endpoint, &organization, &bob).await;
        refused.expect_error(403, "insufficient_permissions");
    }
    assert!(roles.len() >= 8, "{:?}", roles.keys());
}

#[tokio::test]
async fn strangers_learn_nothing_about_an_organization() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let mallory = node.register("mallory").await;
    let organization = alice.session.creates_organization("Acme").await;
    mallory.session.creates_organization("Other").await;
    let suspended = node.register("suspended").await;
    node.adds_member(&organization, &suspended, "owner").await;
    let path = format!("/users/{}/suspend", suspended.id);
    answer(node.server(Method::POST, &path)).await.expect_ok(200);
    let unknown = "org_01jhmz5ajs9p9tbgc0n4d5x9xq";
    for (endpoint, _) in endpoints() {
        for organization in [&organization, unknown, "nobodys"] {
            let answer = send(&node, &endpoint, organization, &mallory).await;
            answer.expect_error(404, "organization_not_found");
        }
        let anonymous = answer(request(&node, &endpoint, &organization)).await;
        anonymous.expect_error(401, "authentication_required");
        let publishable = request(&node, &endpoint, &organization);
        let publishable = publishable.header("X-API-Key", node.keys().publishable);
        answer(publishable).await.expect_error(401, "authentication_required");
        let ended = send(&node, &endpoint, &organization, &suspended).await;
        assert!(matches!(ended.status, 401 | 403), "{}", ended.text);
    }
}

#[tokio::test]
async fn a_server_acts_in_every_organization() {
    let node = Node::start().await;
    let create = async || {
        let request = node.server(Method::POST, "/organizations");
        answer(request.json(&json!({ "name": "Acme" }))).await.expect_ok(201).text_of("id")
    };
    for (endpoint, _) in endpoints() {
        let organization = create().await;
        let keys = node.keys();
        let by_key = request(&node, &endpoint, &organization).header("X-API-Key", &keys.secret);
        expect_access(&endpoint, &answer(by_key).await);
        let organization = create().await;
        let by_operator = request(&node, &endpoint, &organization).bearer_auth(&keys.operator);
        expect_access(&endpoint, &answer(by_operator).await);
        let unknown = request(&node, &endpoint, "org_01jhmz5ajs9p9tbgc0n4d5x9xq");
        let unknown = answer(unknown.header("X-API-Key", &keys.secret)).await;
        unknown.expect_error(404, "organization_not_found");
    }
}
