//! The connection of an organization gives no access to the account of a guest.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_http::endpoint::Access;
use janua_tests::endpoints;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::{Node, Response, Session};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{PAGE, connected, id, parameter, scene, sign_in};

/// The endpoints outside an organization that a restricted session may call.
const PERMITTED: [&str; 10] = [
    "GET /users/me",
    "GET /sessions/current",
    "GET /permissions",
    "POST /users/{userId}/permissions/check",
    "POST /users/{userId}/permissions/list",
    "POST /organizations/{orgId}/leave",
    "POST /organizations/{orgId}/switch",
    "POST /ui/account",
    "GET /ui/continue",
    "POST /ui/continue",
];

async fn start_link(session: &Session, connection: &Value) -> Response {
    let path = format!("/auth/oauth/{}/link", id(connection));
    session.post(&path, json!({ "redirect_uri": PAGE })).await
}

pub async fn link(session: &Session, issuer: &Issuer, connection: &Value, claims: &Value) {
    let started = start_link(session, connection).await.expect_ok(200);
    let url: Url = started.text_of("authorizationUrl").parse().expect("a URL");
    let back = issuer.approve(&url, claims);
    let body = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
    session.post(&format!("/auth/oauth/{}/callback", id(connection)), body).await.expect_ok(200);
}

fn claims_of(session: &Session) -> Value {
    let payload = session.access_token.split('.').nth(1).expect("a payload");
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).expect("base64url")).expect("JSON")
}

/// Sends an empty request to every endpoint for sessions, and returns those that do not answer 403.
async fn reachable(node: &Node, session: &Session, organization: &str) -> Vec<String> {
    let mut found = Vec::new();
    for endpoint in endpoints::all() {
        if !endpoint.access.allows_sessions() || endpoint.path.starts_with("/ui/organization/") {
            continue;
        }
        let name = format!("{} {}", endpoint.method, endpoint.path);
        if matches!(endpoint.access, Access::Session | Access::SessionOr(_))
            && PERMITTED.contains(&name.as_str())
        {
            continue;
        }
        let path = endpoint.path.replace("{orgId}", organization).replace(['{', '}'], "");
        let request =
            node.api.request(endpoint.method.clone(), &path).bearer_auth(&session.access_token);
        let response = answer(request.header("X-Organization-ID", organization)).await;
        if response.status != 403 {
            found.push(format!("{name}: {}", response.status));
        }
    }
    found
}

#[tokio::test]
async fn the_provider_of_one_organization_does_not_act_for_a_guest_elsewhere() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let guest = node.register("guest").await;
    let own = guest.session.creates_organization("Own").await;
    start_link(&guest.session, &connection).await.expect_error(403, "insufficient_permissions");
    node.adds_member(&acme.id, &guest, "member").await;
    acme.configure(json!({ "ssoRequired": true })).await;
    let path = format!("/organizations/{}", acme.id);
    let claims = json!({ "sub": "guest" });
    guest.log_in().await.get(&path).await.expect_error(403, "sso_required");
    link(&guest.session, &issuer, &connection, &claims).await;

    let entered = sign_in(&node, &issuer, &connection, &claims).await.expect("a code");
    let session = Session::of(&node.api, entered.expect_ok(200).data()).refresh_tokens().await;
    assert_eq!(session.me().await.expect_ok(200).text_of("id"), guest.id);
    assert_eq!(claims_of(&session)["restricted"], true);
    let own_claims = claims_of(&guest.log_in().await);
    assert_eq!(own_claims.get("restricted"), None);
    assert_eq!(own_claims["aud"], "http://localhost:3000");
    assert_eq!(claims_of(&session)["aud"], "urn:janua:restricted:http://localhost:3000");
    session.get(&path).await.expect_ok(200);
    session.get("/roles").await.expect_ok(200);
    assert_eq!(reachable(&node, &session, &own).await, Vec::<String>::new());
    let check = format!("/users/{}/permissions/check", guest.id);
    for (method, path, body) in [
        (Method::POST, format!("/organizations/{own}/switch"), None),
        (Method::POST, format!("/organizations/{own}/leave"), None),
        (Method::GET, "/permissions".into(), None),
        (Method::GET, format!("/ui/organization/members?organization={own}"), None),
        (Method::POST, check, Some(json!({ "permissions": ["content:read"] }))),
    ] {
        assert_eq!(session.within(&own, method, &path, body).await.status, 403, "{path}");
    }
    session.log_out().await.expect_ok(200);
}

#[tokio::test]
async fn an_administrator_connects_no_provider() {
    let (node, dns) = scene().await;
    let (acme, _issuer, connection) = connected(&node, &dns, "acme").await;
    let admin = node.register("admin").await;
    node.adds_member(&acme.id, &admin, "admin").await;
    let path = format!("/organizations/{}/connections", acme.id);
    let silent = json!({ "issuer": "http://127.0.0.1:1", "clientId": "x" });
    let created = admin.session.post(&path, silent.clone()).await;
    created.expect_error(403, "insufficient_permissions");
    let changed = admin.session.patch(&format!("{path}/{}", id(&connection)), silent).await;
    changed.expect_error(403, "insufficient_permissions");
    admin.session.get(&path).await.expect_ok(200);
    let domain = json!({ "domain": "bank.example", "verified": true });
    acme.send(Method::POST, "/domains", domain).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn a_restricted_session_has_no_group_and_sees_no_other_organization() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let guest = node.register("guest").await;
    let claims = json!({ "sub": "guest" });
    let call = async |method: Method, path: &str, body: Value| {
        let response = answer(node.server(method, path).json(&body)).await;
        assert!(response.status < 300, "{}", response.text);
        response.data().clone()
    };
    call(Method::PATCH, &format!("/users/{}", guest.id), json!({ "emailVerified": true })).await;
    node.adds_member(&acme.id, &guest, "member").await;
    link(&guest.session, &issuer, &connection, &claims).await;
    let staff = call(Method::POST, "/groups", json!({ "name": "staff" })).await;
    call(Method::PUT, &format!("/groups/{}/members/{}", id(&staff), guest.id), json!({})).await;
    call(Method::POST, "/organizations", json!({ "name": "Private", "ownerId": guest.id })).await;
    let entered = sign_in(&node, &issuer, &connection, &claims).await.expect("a code");
    let restricted = Session::of(&node.api, entered.expect_ok(200).data());

    for (session, groups, organizations) in
        [(&guest.session, json!(["staff"]), 2), (&restricted, json!([]), 1)]
    {
        let body = json!({
            "accessToken": session.access_token,
            "allowTokensWithoutClient": true,
            "groups": ["staff"],
            "overview": true,
        });
        let checked = call(Method::POST, "/sessions/check", body).await;
        assert_eq!(checked["groups"], groups);
        assert_eq!(checked["overview"]["organizations"].as_array().unwrap().len(), organizations);
    }
}

#[tokio::test]
async fn an_embedded_node_accepts_a_restricted_session_only_on_request() {
    let (node, dns) = scene().await;
    let (acme, issuer, connection) = connected(&node, &dns, "acme").await;
    let guest = node.register("guest").await;
    let claims = json!({ "sub": "guest" });
    node.adds_member(&acme.id, &guest, "member").await;
    link(&guest.session, &issuer, &connection, &claims).await;
    let entered = sign_in(&node, &issuer, &connection, &claims).await.expect("a code");
    let token = Session::of(&node.api, entered.expect_ok(200).data()).access_token;
    node.stop().await;

    let builder = janua::Node::builder().set("node.data_dir", node.data_dir().display());
    let builder = builder.set("cluster.shards", node.setup().setting("cluster.shards").unwrap());
    let embedded = builder.set("cluster.listen", "127.0.0.1:0").start().await.expect("a node");
    let sessions = embedded.sessions().allow_tokens_without_client();
    let client = [127, 0, 0, 1].into();
    assert_eq!(sessions.check_token(&token, client).await, Err(janua::SessionError::Restricted));
    let session = sessions.allow_restricted().check_token(&token, client).await.expect("a session");
    assert_eq!(session.organization.as_ref().map(|own| &own.id), Some(&acme.id));
    assert_eq!(session.restricted_to.as_ref(), Some(&acme.id));
    let tenant = embedded.tenant("default");
    let sessions = embedded.sessions().allow_tokens_without_client().allow_restricted();
    let changes = janua::api::OrganizationChanges::default().allowed_ip_ranges(&["127.0.0.0/8"]);
    tenant.organizations().update(&acme.id, changes).await.expect("a change");
    assert!(sessions.check_token(&token, client).await.is_ok());
    assert!(sessions.check_token(&token, [203, 0, 113, 7].into()).await.is_err());
    tenant.members(&acme.id).remove(&guest.id).await.expect("a removal");
    assert!(sessions.check_token(&token, client).await.is_err());
    embedded.shutdown().await.expect("a clean stop");
}
