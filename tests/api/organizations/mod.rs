//! Organizations: creation, lists, changes, deletion, members, and the claims of access tokens.

mod features;
mod hosted_steps;
mod invitation_limits;
mod invitations;
mod parallel;
mod rules;

use std::collections::BTreeSet;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::{Value, json};

/// Returns the claims of a session's access token.
fn claims(token: &str) -> Value {
    let payload = token.split('.').nth(1).expect("three parts");
    let claims = BASE64_URL_SAFE_NO_PAD.decode(payload).expect("base64url");
    serde_json::from_slice(&claims).expect("JSON")
}

fn names(list: &Value) -> Vec<&str> {
    list.as_array().expect("a list").iter().filter_map(|one| one["name"].as_str()).collect()
}

#[tokio::test]
async fn a_user_owns_the_organization_that_they_create() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let body = json!({
        "name": "My Organization", "slug": "my-org", "domain": "MyOrg.com", "plan": "enterprise",
        "settings": { "allowedDomains": ["example.com"], "ssoRequired": false },
    });
    let created = alice.session.post("/organizations", body).await.expect_ok(201);
    let of_servers = ["externalId", "metadata", "features", "maxMembers", "seatsUsed"];
    let of_reference = ["id", "name", "slug", "domain", "userRole", "createdAt"];
    has_exactly(created.data(), &[&of_reference[..], &of_servers].concat());
    assert_eq!(
        (&created.data()["userRole"], &created.data()["domain"]),
        (&json!("owner"), &json!("myorg.com"))
    );
    let path = format!("/organizations/{}", created.text_of("id"));
    let shown = alice.session.get(&path).await.expect_ok(200);
    let settings = json!({
        "allowedDomains": ["example.com"], "ssoRequired": false, "mfaRequired": false,
        "sessionTimeout": null, "allowedIpRanges": [],
    });
    assert_eq!(shown.data()["settings"], settings);
    for (field, value) in [
        ("plan", json!("free")),
        ("subscriptionStatus", json!("active")),
        ("memberCount", json!(1)),
    ] {
        assert_eq!(shown.data()[field], value, "{field}");
    }
    let list = alice.session.get("/organizations").await.expect_ok(200);
    has_exactly(list.data(), &["organizations", "totalCount", "hasMore"]);
    let first = &list.data()["organizations"][0];
    assert_eq!((&first["userRole"], &first["memberCount"]), (&json!("owner"), &json!(1)));
    let permissions = first["userPermissions"].as_array().expect("a list");
    assert!(permissions.contains(&json!("organizations:delete")), "{permissions:?}");
    let same = json!({ "name": "Other", "slug": "my-org" });
    alice.session.post("/organizations", same).await.expect_error(409, "slug_taken");
    for slug in ["cafe-nunez", "cafe-nunez-"] {
        let derived = alice.session.post("/organizations", json!({ "name": "Café Núñez" })).await;
        assert!(derived.expect_ok(201).text_of("slug").starts_with(slug));
    }
}

#[tokio::test]
async fn malformed_values_are_rejected_with_their_fields() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    for (field, value) in [
        ("name", json!("")),
        ("slug", json!("Not a slug")),
        ("domain", json!("example")),
        ("logo", json!("javascript:alert(1)")),
        ("settings.allowedDomains", json!(["example.com", "@"])),
        ("settings.sessionTimeout", json!(0)),
        ("settings.allowedIpRanges", json!(["10.0.0.0/40"])),
    ] {
        let body = match field.split_once('.') {
            Some((outer, inner)) => json!({ outer: { inner: value } }),
            None => json!({ field: value }),
        };
        let refused = alice.session.put(&path, body.clone()).await;
        let refused = refused.expect_error(400, "validation_error");
        assert_eq!(refused.fields_at_fault(), [field].into(), "{}", refused.text);
        let refused = alice.session.post("/organizations", body).await;
        let refused = refused.expect_error(400, "validation_error");
        assert!(refused.fields_at_fault().contains(field), "{}", refused.text);
    }
}

#[tokio::test]
async fn an_update_merges_its_settings() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}");
    let first = json!({
        "name": "Acme Corporation", "logo": "https://example.com/new-logo.jpg",
        "settings": { "sessionTimeout": 14400, "allowedDomains": ["example.com"] },
    });
    alice.session.put(&path, first).await.expect_ok(200);
    let second = json!({ "plan": "enterprise", "settings": { "sessionTimeout": null } });
    let changed = alice.session.patch(&path, second.clone()).await.expect_ok(200);
    let shown = alice.session.get(&path).await.expect_ok(200);
    assert_eq!(changed.data(), shown.data());
    assert_eq!(shown.data()["name"], "Acme Corporation");
    assert_eq!(shown.data()["settings"]["allowedDomains"], json!(["example.com"]));
    assert_eq!(shown.data()["settings"]["sessionTimeout"], Value::Null);
    assert_eq!(shown.data()["plan"], "free", "a user cannot change the plan");
    let by_server = answer(node.server(Method::PATCH, &path).json(&second)).await.expect_ok(200);
    assert_eq!(by_server.data()["plan"], "enterprise");
}

#[tokio::test]
async fn lists_are_filtered_and_paged() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    for name in ["Acme", "Beta", "Gamma"] {
        alice.session.creates_organization(name).await;
    }
    let delta = bob.session.creates_organization("Delta").await;
    node.adds_member(&delta, &alice, "viewer").await;
    let page = async |session: &Session, query: &str| {
        session.get(&format!("/organizations?{query}")).await.expect_ok(200)
    };
    let first = page(&alice.session, "limit=3").await;
    assert_eq!((&first.data()["totalCount"], &first.data()["hasMore"]), (&json!(4), &json!(true)));
    let cursor = first.text_of("nextCursor");
    let second = page(&alice.session, &format!("limit=3&cursor={cursor}")).await;
    let lists = [&first, &second].map(|page| names(&page.data()["organizations"]));
    let found: BTreeSet<_> = lists.concat().into_iter().collect();
    assert_eq!(found, ["Acme", "Beta", "Delta", "Gamma"].into(), "each is on one page");
    assert!(second.data().get("nextCursor").is_none(), "{}", second.text);
    for (query, found) in [
        ("role=viewer", vec!["Delta"]),
        ("search=ga", vec!["Gamma"]),
        ("search=GAMMA&offset=1", vec![]),
        ("role=owner&search=d", vec![]),
    ] {
        let found_names = page(&alice.session, query).await;
        assert_eq!(names(&found_names.data()["organizations"]), found, "{query}");
    }
    for query in ["cursor=a", "role=root", "limit=0", "limit=101"] {
        let refused = alice.session.get(&format!("/organizations?{query}")).await;
        refused.expect_error(400, "validation_error");
    }
    let all = answer(node.server(Method::GET, "/organizations?search=DEL")).await.expect_ok(200);
    assert_eq!(names(&all.data()["organizations"]), ["Delta"]);
    assert_eq!(all.data()["organizations"][0]["userRole"], Value::Null);
}

#[tokio::test]
async fn members_are_searched_changed_and_removed() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let bob = node.register("bob").await;
    let carol = node.register("carol").await;
    node.adds_member(&organization, &bob, "admin").await;
    node.adds_member(&organization, &carol, "member").await;
    carol.session.put("/users/me", json!({ "firstName": "Ana", "lastName": "López" })).await;
    let path = format!("/organizations/{organization}/members");
    for (query, found) in [
        ("", vec![&alice, &bob, &carol]),
        ("?role=admin", vec![&bob]),
        ("?search=l%C3%B3p", vec![&carol]),
        ("?search=ANA%20L", vec![&carol]),
        ("?search=bob@", vec![&bob]),
        ("?role=admin&search=carol", vec![]),
        ("?limit=1&offset=1", vec![&bob]),
    ] {
        let list = alice.session.get(&format!("{path}{query}")).await.expect_ok(200);
        let ids: Vec<_> = list.data()["members"]
            .as_array()
            .expect("a list")
            .iter()
            .map(|one| one["id"].clone())
            .collect();
        let expected: Vec<_> = found.iter().map(|user| json!(user.id)).collect();
        assert_eq!(ids, expected, "{query}");
    }
    let role = format!("{path}/{}/role", carol.id);
    let body = json!({ "role": "viewer", "permissions": ["billing:read"] });
    let changed = bob.session.post(&role, body).await.expect_ok(200);
    assert_eq!(changed.data()["role"], "viewer");
    let permissions = changed.data()["permissions"].as_array().expect("a list");
    assert!(
        permissions.contains(&json!("billing:read"))
            && !permissions.contains(&json!("content:write"))
    );
    let own = format!("{path}/{}", bob.id);
    bob.session
        .delete(&format!("{path}/{}", alice.id))
        .await
        .expect_error(403, "insufficient_permissions");
    let removed = alice.session.delete(&own).await.expect_ok(200);
    assert_eq!(removed.body, json!({ "success": true, "message": "Member removed successfully" }));
    bob.session.get(&path).await.expect_error(404, "organization_not_found");
    let add = json!({ "userId": bob.id });
    alice.session.post(&path, add).await.expect_error(403, "insufficient_permissions");
}

#[tokio::test]
async fn an_organization_keeps_an_owner() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let organization = alice.session.creates_organization("Acme").await;
    node.adds_member(&organization, &bob, "member").await;
    let path = format!("/organizations/{organization}");
    let post = async |session: &Session, action: &str, body: Value| {
        session.post(&format!("{path}/{action}"), body).await
    };
    post(&alice.session, "leave", json!({})).await.expect_error(409, "last_owner");
    let demotion = format!("members/{}/role", alice.id);
    post(&alice.session, &demotion, json!({ "role": "admin" }))
        .await
        .expect_error(409, "last_owner");
    let deletion = json!({ "password": alice.password, "confirmation": "DELETE" });
    alice.session.delete_with("/users/me", deletion.clone()).await.expect_error(409, "last_owner");
    let transfer = json!({ "userId": bob.id });
    post(&bob.session, "transfer", transfer.clone())
        .await
        .expect_error(403, "insufficient_permissions");
    let suspended = node.register("carol").await;
    node.adds_member(&organization, &suspended, "member").await;
    let suspend = node.server(Method::POST, &format!("/users/{}/suspend", suspended.id));
    answer(suspend.json(&json!({}))).await.expect_ok(200);
    let body = json!({ "userId": suspended.id });
    post(&alice.session, "transfer", body).await.expect_error(403, "account_suspended");
    post(&alice.session, "transfer", transfer).await.expect_ok(200);
    post(&alice.session, "leave", json!({})).await.expect_ok(200);
    alice.session.delete_with("/users/me", deletion).await.expect_ok(200);
    bob.session.delete(&path).await.expect_ok(200);
    bob.session.get(&path).await.expect_error(404, "organization_not_found");
    bob.session.expect_active().await;
}

#[tokio::test]
async fn access_tokens_describe_the_selected_organization() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    assert_eq!(claims(&alice.session.access_token).get("org"), None);
    let acme = alice.session.creates_organization("Acme").await;
    let session = alice.session.refresh_tokens().await;
    let token = claims(&session.access_token);
    assert_eq!((&token["org"], &token["roles"]), (&json!(acme), &json!(["owner"])));
    assert!(token["permissions"].as_array().expect("a list").contains(&json!("users:read")));
    let beta = session.creates_organization("Beta").await;
    let session = session.refresh_tokens().await;
    assert_eq!(claims(&session.access_token).get("org"), None, "two, and none is selected");
    session.get("/roles").await.expect_error(400, "validation_error");
    let switch = format!("/organizations/{beta}/switch");
    let switched = session.post(&switch, json!({})).await.expect_ok(200);
    has_exactly(switched.data(), &["accessToken", "expiresAt"]);
    assert_eq!(claims(&switched.text_of("accessToken"))["org"], json!(beta));
    session.get("/roles").await.expect_ok(200);
    let session = session.refresh_tokens().await;
    assert_eq!(claims(&session.access_token)["org"], json!(beta), "the session keeps it");
    let other = alice.log_in().await;
    assert_eq!(claims(&other.access_token).get("org"), None, "it belongs to one session");
    let bob = node.register("bob").await;
    bob.session.post(&switch, json!({})).await.expect_error(404, "organization_not_found");
}
