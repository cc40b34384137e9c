//! Roles, permissions and permission checks.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::{Node, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

/// An organization of Alice with a member.
struct Team {
    node: Node,
    alice: User,
    bob: User,
    organization: String,
}

impl Team {
    async fn new(role: &str) -> Self {
        let node = Node::start().await;
        let alice = node.register("alice").await;
        let bob = node.register("bob").await;
        let organization = alice.session.creates_organization("Acme").await;
        node.adds_member(&organization, &bob, role).await;
        Self { node, alice, bob, organization }
    }

    async fn creates_role(&self, permissions: Value) -> String {
        let body = json!({ "name": "Custom", "permissions": permissions });
        self.alice.session.post("/roles", body).await.expect_ok(201).text_of("id")
    }

    /// Checks permissions of a user and returns the results.
    async fn checks(&self, session: &Session, user: &User, permissions: Value) -> Vec<Value> {
        let path = format!("/users/{}/permissions/check", user.id);
        let checked = session.post(&path, json!({ "permissions": permissions })).await;
        checked.expect_ok(200).data()["results"].as_array().expect("a list").clone()
    }
}

#[tokio::test]
async fn system_roles_come_first_and_cannot_be_changed() {
    let team = Team::new("admin").await;
    let custom = team.creates_role(json!(["content:read", "content:write"])).await;
    let list = team.alice.session.get("/roles").await.expect_ok(200);
    let roles = list.data()["roles"].as_array().expect("a list");
    let ids: Vec<_> = roles.iter().filter_map(|role| role["id"].as_str()).collect();
    assert_eq!(ids, ["role_owner", "role_admin", "role_member", "role_viewer", &custom]);
    for role in roles {
        has_exactly(role, &["id", "name", "description", "permissions", "isSystem", "memberCount"]);
    }
    let counts: Vec<_> = roles.iter().filter_map(|role| role["memberCount"].as_u64()).collect();
    assert_eq!(counts, [1, 1, 0, 0, 0]);
    let admin = team.alice.session.get("/roles/role_admin").await.expect_ok(200);
    assert_eq!(admin.data(), &roles[1]);
    assert!(!admin.text.contains("organizations:delete"), "{}", admin.text);
    let session = &team.alice.session;
    session
        .patch("/roles/role_admin", json!({ "name": "Root" }))
        .await
        .expect_error(403, "insufficient_permissions");
    session.delete("/roles/role_viewer").await.expect_error(403, "insufficient_permissions");
    session.get("/roles/nobodys").await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn a_changed_role_applies_to_tokens_that_were_issued_before() {
    let team = Team::new("viewer").await;
    let alice = &team.alice.session;
    let bob = &team.bob.session;
    let role = team.creates_role(json!(["invites:read"])).await;
    let invites = format!("/organizations/{}/invites", team.organization);
    let refused = bob.get(&invites).await.expect_error(403, "insufficient_permissions");
    assert!(refused.text.contains("invites:read"), "the message names it: {}", refused.text);
    let members = format!("/roles/{role}/members");
    let assigned = alice.post(&members, json!({ "userId": team.bob.id })).await.expect_ok(200);
    assert_eq!(assigned.data()["role"], "viewer", "it is a further role");
    bob.get(&invites).await.expect_ok(200);
    let path = format!("/roles/{role}");
    let changed = alice.patch(&path, json!({ "permissions": ["billing:read"] })).await;
    assert_eq!(changed.expect_ok(200).data()["memberCount"], 1);
    bob.get(&invites).await.expect_error(403, "insufficient_permissions");
    alice.patch(&path, json!({ "permissions": ["invites:*"] })).await.expect_ok(200);
    bob.get(&invites).await.expect_ok(200);
    alice.delete(&format!("{members}/{}", team.bob.id)).await.expect_ok(200);
    bob.get(&invites).await.expect_error(403, "insufficient_permissions");
    alice.post(&members, json!({ "userId": team.bob.id })).await.expect_ok(200);
    alice.delete(&path).await.expect_ok(200);
    bob.get(&invites).await.expect_error(403, "insufficient_permissions");
    alice.get(&path).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn nobody_grants_what_they_do_not_hold() {
    let team = Team::new("admin").await;
    let bob = &team.bob.session;
    for permissions in [json!(["organizations:delete"]), json!(["*"]), json!(["organizations:*"])] {
        let body = json!({ "name": "Root", "permissions": permissions });
        bob.post("/roles", body).await.expect_error(403, "insufficient_permissions");
    }
    let own = json!({ "userId": team.bob.id });
    bob.post("/roles/role_owner/members", own).await.expect_error(403, "insufficient_permissions");
    let invite = json!({ "email": "eve@example.com", "role": "owner" });
    let path = format!("/organizations/{}/invites", team.organization);
    bob.post(&path, invite).await.expect_error(403, "insufficient_permissions");
    let unknown = json!({ "name": "Projects", "permissions": ["projects:read"] });
    let refused = bob.post("/roles", unknown.clone()).await.expect_error(400, "validation_error");
    assert_eq!(refused.fields_at_fault(), ["permissions"].into());
    let define = json!({ "id": "projects:read", "name": "View Projects", "category": "Projects" });
    bob.post("/permissions", define.clone()).await.expect_error(403, "insufficient_permissions");
    let defines =
        async || answer(team.node.server(Method::POST, "/permissions").json(&define)).await;
    has_exactly(
        defines().await.expect_ok(201).data(),
        &["id", "name", "description", "category", "roles"],
    );
    defines().await.expect_error(409, "permission_already_exists");
    bob.post("/roles", unknown).await.expect_ok(201);
    let list = bob.get("/permissions").await.expect_ok(200);
    let permissions = list.data()["permissions"].as_array().expect("a list");
    assert_eq!(permissions[0]["name"], "View Users");
    assert_eq!(permissions.last().expect("one")["id"], "projects:read");
}

#[tokio::test]
async fn only_members_read_permissions_in_an_organization() {
    let team = Team::new("viewer").await;
    let carol = team.node.register("carol").await;
    let list = async |user: &User, organization: &str| {
        user.session.within(organization, Method::GET, "/permissions", None).await
    };
    list(&team.bob, &team.organization).await.expect_ok(200);
    list(&carol, &team.organization).await.expect_error(404, "organization_not_found");
    carol.session.get("/permissions").await.expect_ok(200);
    let none = team.node.server_within("nobodys", Method::GET, "/permissions", Value::Null).await;
    none.expect_error(404, "organization_not_found");
}

#[tokio::test]
async fn a_check_names_the_source_or_the_reason() {
    let team = Team::new("member").await;
    let alice = &team.alice;
    let bob = &team.bob;
    let role = team.creates_role(json!(["billing:*"])).await;
    let members = format!("/roles/{role}/members");
    alice.session.post(&members, json!({ "userId": bob.id })).await.expect_ok(200);
    let direct = format!("/organizations/{}/members/{}/role", team.organization, bob.id);
    alice.session.post(&direct, json!({ "permissions": ["audit:read"] })).await.expect_ok(200);
    let wanted =
        json!(["content:write", "billing:write", "audit:read", "users:read", "projects:read"]);
    let expected = [
        json!({ "permission": "content:write", "granted": true, "source": "role_member" }),
        json!({ "permission": "billing:write", "granted": true, "source": role }),
        json!({ "permission": "audit:read", "granted": true, "source": "direct" }),
        json!({ "permission": "users:read", "granted": false, "reason": "insufficient_privileges" }),
        json!({ "permission": "projects:read", "granted": false, "reason": "unknown_permission" }),
    ];
    for session in [&alice.session, &bob.session] {
        assert_eq!(team.checks(session, bob, wanted.clone()).await, expected);
    }
    let path = format!("/users/{}/permissions/check", alice.id);
    let body = json!({ "permissions": ["users:read"], "context": { "organizationId": team.organization } });
    bob.session.post(&path, body.clone()).await.expect_error(403, "insufficient_permissions");
    let by_server = answer(team.node.server(Method::POST, &path).json(&body)).await.expect_ok(200);
    assert_eq!(by_server.data()["results"][0]["source"], "role_owner");
    let reason = async |session: &Session, user: &User| {
        team.checks(session, user, json!(["users:read"])).await[0]["reason"].clone()
    };
    let carol = team.node.register("carol").await;
    assert_eq!(reason(&carol.session, &carol).await, "not_a_member");
    assert_eq!(reason(&alice.session, &carol).await, "not_a_member");
    answer(team.node.server(Method::POST, &format!("/users/{}/suspend", bob.id)))
        .await
        .expect_ok(200);
    assert_eq!(reason(&alice.session, bob).await, "account_suspended");
    let empty = json!({ "permissions": [] });
    alice.session.post(&path, empty).await.expect_error(400, "validation_error");
}

/// Returns an organization in which Bob holds every permission, directly and by a role.
async fn team_with_wildcard() -> Team {
    let team = Team::new("admin").await;
    let alice = &team.alice.session;
    let bob = &team.bob.id;
    let role = team.creates_role(json!(["*"])).await;
    alice.post(&format!("/roles/{role}/members"), json!({ "userId": bob })).await.expect_ok(200);
    let direct = format!("/organizations/{}/members/{bob}/role", team.organization);
    alice.post(&direct, json!({ "permissions": ["*"] })).await.expect_ok(200);
    team
}

/// A request with its body.
type Request = (Method, String, Value);

/// Asserts that Bob is refused each request, and that the owner Alice is not.
async fn expect_only_for_owners(team: &Team, requests: Vec<Request>) {
    let send = async |user: &User, (method, path, body): Request| {
        let body = Some(body).filter(|body| !body.is_null());
        user.session.within(&team.organization, method, &path, body).await
    };
    for request in &requests {
        let refused = send(&team.bob, request.clone()).await;
        assert_eq!(refused.status, 403, "{request:?}: {}", refused.text);
    }
    for request in &requests {
        let accepted = send(&team.alice, request.clone()).await;
        assert!(accepted.status < 300, "{request:?}: {}", accepted.text);
    }
}

#[tokio::test]
async fn a_member_with_every_permission_manages_no_domain_connection_or_directory() {
    let team = team_with_wildcard().await;
    let alice = &team.alice.session;
    let at = |path: &str| format!("/organizations/{}/{path}", team.organization);
    team.node.set_verified(&team.alice, true).await;
    team.node.verifies_domain(&team.organization, "acme.example").await;
    let draft = json!({ "type": "oidc", "enabled": false });
    let connection = alice.post(&at("connections"), draft.clone()).await.expect_ok(201);
    let connection = at(&format!("connections/{}", connection.text_of("id")));
    let scim = |path: &str| format!("/scim/v2/{path}");
    let person = |name: &str| json!({ "userName": format!("{name}@acme.example") });
    let user = alice.post(&scim("Users"), person("ada")).await.expect_status(201);
    let user = scim(&format!("Users/{}", user.member("id")));
    let group = json!({ "displayName": "Sales" });
    let sales = alice.post(&scim("Groups"), group.clone()).await.expect_status(201);
    let sales = scim(&format!("Groups/{}", sales.member("id")));
    let replace = |value: Value| json!({ "Operations": [{ "op": "replace", "value": value }] });
    let operation =
        json!({ "method": "POST", "path": "/Users", "bulkId": "1", "data": person("eve") });
    alice.post(&at("scim/token"), json!({})).await.expect_ok(201);

    let requests = vec![
        (Method::POST, at("domains"), json!({ "domain": "other.example" })),
        (Method::POST, at("domains/acme.example/verify"), Value::Null),
        (Method::POST, at("connections"), draft),
        (Method::PATCH, connection.clone(), json!({ "jitProvisioning": false })),
        (Method::PUT, at("role-mapping"), json!({ "defaultRole": "viewer" })),
        (Method::DELETE, connection, Value::Null),
        (Method::POST, at("setup-links"), json!({})),
        (Method::DELETE, at("setup-links"), Value::Null),
        (Method::POST, at("scim/token"), json!({})),
        (Method::DELETE, at("scim/token"), Value::Null),
        (Method::POST, scim("Users"), person("grace")),
        (Method::PUT, user.clone(), person("lovelace")),
        (Method::PATCH, user.clone(), replace(json!({ "password": "Another-river-77!" }))),
        (Method::PATCH, user.clone(), replace(json!({ "active": false }))),
        (Method::DELETE, user, Value::Null),
        (Method::POST, scim("Groups"), json!({ "displayName": "Support" })),
        (Method::PUT, sales.clone(), group),
        (Method::PATCH, sales.clone(), replace(json!({ "displayName": "Admin" }))),
        (Method::DELETE, sales, Value::Null),
        (Method::POST, scim("Bulk"), json!({ "Operations": [operation] })),
        (Method::DELETE, at("domains/acme.example?force=true"), Value::Null),
    ];
    expect_only_for_owners(&team, requests).await;
    team.bob.session.get(&scim("Users")).await.expect_status(200);
}

#[tokio::test]
async fn a_member_with_every_permission_neither_makes_nor_removes_an_owner() {
    let team = team_with_wildcard().await;
    let node = &team.node;
    let alice = &team.alice.session;
    let bob = &team.bob.id;
    let at = |path: &str| format!("/organizations/{}/{path}", team.organization);
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let carol = node.register("carol").await;
    let dave = node.register("dave").await;
    node.adds_member(&team.organization, &carol, "owner").await;
    node.adds_member(&team.organization, &dave, "owner").await;
    let invitation = |email: &str| json!({ "email": email, "role": "owner" });
    let invited = alice.post(&at("invites"), invitation("heir@example.com")).await.expect_ok(201);
    let key = json!({ "name": "CI", "role": "owner" });
    let issued = alice.post(&at("access-keys"), key.clone()).await.expect_ok(201);
    let role_of = |user: &str| at(&format!("members/{user}/role"));

    let requests = vec![
        (Method::POST, at("invites"), invitation("double@example.com")),
        (Method::POST, at(&format!("invites/{}/resend", invited.text_of("inviteId"))), Value::Null),
        (Method::POST, at("access-keys"), key),
        (Method::POST, at(&format!("access-keys/{}/rotate", issued.text_of("id"))), Value::Null),
        (Method::POST, role_of(&carol.id), json!({ "role": "viewer" })),
        (Method::DELETE, at(&format!("members/{}", dave.id)), Value::Null),
        (Method::POST, "/roles/role_owner/members".into(), json!({ "userId": bob })),
        (Method::POST, role_of(bob), json!({ "role": "owner" })),
        (Method::POST, at("transfer"), json!({ "userId": bob })),
    ];
    expect_only_for_owners(&team, requests).await;
}

#[tokio::test]
async fn the_hosted_pages_give_a_member_with_every_permission_no_more_than_the_api() {
    let team = team_with_wildcard().await;
    let mut browser = team.node.signed_in(&team.bob).await;
    let member = "/ui/organization/member";
    let settings = "/ui/organization/settings";
    let own = format!("{member}?user={}", team.bob.id);
    for (page, form, action) in [
        (own.as_str(), member, "save"),
        (&own, member, "assign"),
        (&own, member, "transfer"),
        (settings, settings, "connect"),
    ] {
        browser.go_to(page).await;
        browser.submit(form, &[("action", action), ("role", "owner")]).await;
        assert_eq!(browser.page.status, 403, "{action}: {}", browser.page.text);
    }
}
