//! The largest state of a user, of an owner with all features, of a directory and of an anonymous client.

use janua_tests::node::answer;
use janua_tests::oauth_client::path;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::Owner;

/// The number of requests after which a kind of record counts as full, if no limit has rejected one.
const MAX_REQUESTS: usize = 2000;

/// Returns a distinct text of this length.
pub fn text(number: usize, length: usize) -> String {
    format!("{number:x>length$}")
}

/// Returns the largest metadata of a user.
pub fn metadata(number: usize) -> Value {
    json!({ "number": number, "values": vec![json!({ "a": 0 }); 2040] })
}

/// Returns the largest rules of an organization that still admit its owner.
pub fn rules(number: usize) -> Value {
    let domain = |index| format!("{}.{1}.{1}.example", text(index, 63), text(number, 63));
    let domains: Value = (0..98).map(domain).chain(["example.com".into(), DOMAIN.into()]).collect();
    let ranges = (0..99).map(|index| format!("2001:db8:{index:x}::/48"));
    let ranges: Value = ranges.chain(["127.0.0.0/8".into()]).collect();
    json!({ "allowedDomains": domains, "allowedIpRanges": ranges, "sessionTimeout": 86_400 })
}

/// The verified domain of the owner's first organization.
pub const DOMAIN: &str = "customer.example";

/// Returns the largest metadata of a client that registers itself.
pub fn client(number: usize) -> Value {
    let uris: Value =
        (0..7).map(|index| format!("https://app.example/{}", text(index, 2000))).collect();
    json!({ "client_name": text(number, 100), "redirect_uris": uris, "token_endpoint_auth_method": "none" })
}

/// Repeats a request until a limit rejects it. Returns the ids of the created resources.
async fn fill(what: &str, request: impl AsyncFn(usize) -> Response) -> Vec<String> {
    let mut ids = Vec::new();
    let mut end = "no rejection".to_owned();
    while ids.len() < MAX_REQUESTS {
        let Response { status, body, text, .. } = request(ids.len()).await;
        if status >= 400 {
            assert!(!ids.is_empty(), "{what}: {text}");
            end = format!("{status} {}", body["error"]["code"].as_str().unwrap_or(&text));
            break;
        }
        ids.push(body.get("data").unwrap_or(&body)["id"].as_str().unwrap_or_default().to_owned());
    }
    eprintln!("  {} {what}, then {end}", ids.len());
    ids
}

/// Builds the state of all parties. The owner is a member of every organization and group.
pub async fn build(node: &Node, owner: &mut Owner) {
    node.configure(json!({ "openidProvider": { "dynamicRegistration": true } })).await;
    fill("clients", async |number| node.api.post(&path("register"), client(number)).await).await;
    fill_organizations(owner).await;
    fill_first_organization(node, owner).await;
    owner.user.session.put("/users/me", json!({ "metadata": metadata(0) })).await.expect_ok(200);
    let login = json!({ "email": owner.user.email, "password": owner.user.password });
    for number in 0..200 {
        let request = node.api.request(Method::POST, "/auth/login").json(&login);
        answer(request.header("User-Agent", text(number, 4000))).await.expect_ok(200);
    }
}

/// Creates all organizations, each with the largest rules and 200 groups.
async fn fill_organizations(owner: &Owner) {
    let session = &owner.user.session;
    let logo = format!("https://example.com/{}", text(0, 2000));
    let organization = |number| json!({ "name": format!("{number:x<100}"), "logo": logo });
    let created = fill("organizations", async |number| {
        session.post("/organizations", organization(number)).await
    })
    .await;
    let group = |number: usize| {
        let data =
            json!({ "displayName": text(number, 256), "members": [{ "value": owner.user.id }] });
        json!({ "method": "POST", "path": "/Groups", "bulkId": number.to_string(), "data": data })
    };
    for id in [&owner.ids["orgId"]].into_iter().chain(&created) {
        session.sets_rules(id, rules(0)).await.expect_ok(200);
        for numbers in [0..100, 100..200] {
            let bulk = json!({ "Operations": numbers.map(group).collect::<Value>() });
            let done = session.within(id, Method::POST, "/scim/v2/Bulk", Some(bulk)).await;
            assert_eq!(done.body["Operations"][99]["status"], "201", "{}", done.text);
        }
    }
}

/// Reaches each count of an organization, and then its quota.
async fn fill_first_organization(node: &Node, owner: &mut Owner) {
    let session = &owner.user.session;
    let id = owner.ids["orgId"].clone();
    node.verifies_domain(&id, DOMAIN).await;
    let create = async |path: &str, body: fn(usize) -> Value| {
        let filled = path.replace("{orgId}", &id);
        fill(path, async |number| {
            session.within(&id, Method::POST, &filled, Some(body(number))).await
        })
        .await
    };
    let roles = create("/roles", |number| {
        json!({ "name": text(number, 100), "description": text(number, 500), "permissions": ["users:*"] })
    })
    .await;
    for role in &roles[..20] {
        let body = json!({ "userId": owner.user.id });
        session
            .within(&id, Method::POST, &format!("/roles/{role}/members"), Some(body))
            .await
            .expect_ok(200);
    }
    create(
        "/organizations/{orgId}/domains",
        |number| json!({ "domain": format!("{}.example", text(number, 63)) }),
    )
    .await;
    create("/webhooks", |number| {
        json!({ "url": format!("https://hook.example/{}", text(number, 2000)), "events": ["group.deleted"] })
    })
    .await;
    let connections = create(
        "/organizations/{orgId}/connections",
        |_| json!({ "type": "saml", "enabled": false }),
    )
    .await;
    let invitations = create("/organizations/{orgId}/invites", |number| {
        json!({ "email": format!("{number}@example.com"), "role": "member", "message": text(number, 500) })
    })
    .await;
    create("/scim/v2/Users", |number| json!({ "userName": format!("small{number}@{DOMAIN}") }))
        .await;
    create("/scim/v2/Users", |number| {
        json!({ "userName": format!("large{number}@{DOMAIN}"), "x": vec![json!({ "a": 0 }); 7000] })
    })
    .await;
    owner.ids.extend([
        ("connectionId", connections[0].clone()),
        ("inviteId", invitations[0].clone()),
        ("domain", DOMAIN.into()),
    ]);
}
