//! Invitations: mails, acceptance by users and newcomers, and revocation.

use janua_tests::node::answer;
use janua_tests::response::has_exactly;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Session};
use reqwest::Method;
use serde_json::{Value, json};

const ACCEPT: &str = "/organizations/invites/accept";

#[tokio::test]
async fn only_a_server_finds_the_organizations_that_have_invited_an_address() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    alice.session.creates_organization("Other").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}/invites");
    let invited = alice.session.post(&path, json!({ "email": "bob@example.com" })).await;
    let invitation = format!("{path}/{}", invited.expect_ok(201).text_of("inviteId"));

    let search = "/organizations?invitedEmail=Bob@example.com";
    let found = answer(node.server(Method::GET, search)).await.expect_ok(200);
    assert_eq!(found.data()["organizations"][0]["name"], "Acme");
    alice.session.get(search).await.expect_error(400, "validation_error");
    answer(node.server(Method::DELETE, &invitation)).await.expect_ok(200);
    assert_eq!(answer(node.server(Method::GET, search)).await.data()["organizations"], json!([]));
}

#[tokio::test]
async fn a_newcomer_registers_by_an_invitation() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme Corp").await;
    let path = format!("/organizations/{organization}/invites");
    let body = json!({
        "email": "NewUser@example.com", "role": "member", "permissions": ["users:read"],
        "message": "Welcome to Acme Corp!",
    });
    let invited = alice.session.post(&path, body).await.expect_ok(201);
    has_exactly(invited.data(), &["inviteId", "email", "role", "expiresAt"]);
    let mail = node.mail_to("newuser@example.com").await;
    assert!(
        mail.text.contains("Acme Corp") && mail.text.contains("Welcome to Acme Corp!"),
        "{}",
        mail.text
    );
    assert!(
        mail.text.contains("7 days") && mail.link.contains("/ui/invitation?token=inv_"),
        "{}",
        mail.text
    );
    let token = mail.token();
    for _ in 0..2 {
        let shown = node.api.get(&format!("/organizations/invites/{token}")).await.expect_ok(200);
        has_exactly(
            shown.data(),
            &["organization", "email", "role", "roleName", "message", "expiresAt"],
        );
        assert_eq!(shown.data()["organization"]["name"], "Acme Corp");
        assert_eq!(shown.data()["email"], "newuser@example.com");
    }
    let accept = async |body: Value| node.api.post(ACCEPT, body).await;
    let missing = accept(json!({ "token": token })).await.expect_error(400, "validation_error");
    assert_eq!(missing.fields_at_fault(), ["password"].into());
    let weak = json!({ "token": token, "password": "password1" });
    accept(weak).await.expect_error(422, "weak_password");
    let right = json!({ "token": token, "password": PASSWORD, "firstName": "New" });
    let accepted = accept(right.clone()).await.expect_ok(200);
    has_exactly(accepted.data(), &["organization", "user", "session", "deviceToken"]);
    assert_eq!(accepted.data()["organization"]["userRole"], "member");
    assert_eq!(accepted.data()["user"]["emailVerified"], true);
    accept(right).await.expect_error(401, "token_used");
    let shown = node.api.get(&format!("/organizations/invites/{token}")).await;
    shown.expect_error(401, "token_used");
    let session = Session::of(&node.api, accepted.data());
    let list = session.get("/organizations").await.expect_ok(200);
    let permissions = list.data()["organizations"][0]["userPermissions"].as_array().cloned();
    assert!(permissions.expect("a list").contains(&json!("users:read")));
    node.api.login("newuser@example.com", PASSWORD).await.expect_ok(200);
}

#[tokio::test]
async fn a_user_accepts_in_a_session_of_the_invited_address() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register("bob").await;
    let carol = node.register("carol").await;
    let organization = alice.session.creates_organization("Acme").await;
    let token = node.invites(&organization, &bob.email, "admin").await;
    let with_password = json!({ "token": token, "password": PASSWORD });
    node.api.post(ACCEPT, with_password).await.expect_error(409, "email_already_exists");
    let body = json!({ "token": token });
    node.api.post(ACCEPT, body.clone()).await.expect_error(401, "authentication_required");
    carol.session.post(ACCEPT, body.clone()).await.expect_error(403, "insufficient_permissions");
    let accepted = bob.session.post(ACCEPT, body.clone()).await.expect_ok(200);
    has_exactly(accepted.data(), &["organization", "user"]);
    assert_eq!(bob.session.me().await.data()["emailVerified"], true);
    bob.session.post(ACCEPT, body).await.expect_error(401, "token_used");
    let again = json!({ "email": bob.email });
    let path = format!("/organizations/{organization}/invites");
    alice.session.post(&path, again).await.expect_error(409, "member_already_exists");
}

#[tokio::test]
async fn an_invitation_is_listed_sent_again_and_revoked() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}/invites");
    for (email, role) in [("a@example.com", "member"), ("b@example.com", "viewer")] {
        alice.session.post(&path, json!({ "email": email, "role": role })).await.expect_ok(201);
    }
    let list = alice.session.get(&path).await.expect_ok(200);
    let fields = [
        "inviteId",
        "email",
        "role",
        "permissions",
        "message",
        "invitedBy",
        "createdAt",
        "expiresAt",
    ];
    has_exactly(&list.data()["invites"][0], &fields);
    assert_eq!((&list.data()["totalCount"], &list.data()["hasMore"]), (&json!(2), &json!(false)));
    for query in ["role=viewer", "search=B@", "search=b&limit=1"] {
        let found = alice.session.get(&format!("{path}?{query}")).await.expect_ok(200);
        assert_eq!(found.data()["invites"].as_array().map(Vec::len), Some(1), "{query}");
        assert_eq!(found.data()["invites"][0]["email"], "b@example.com", "{query}");
    }
    let first = node.mail_to("a@example.com").await.token();
    let found = alice.session.get(&format!("{path}?search=a@")).await.expect_ok(200);
    let id = found.data()["invites"][0]["inviteId"].as_str().expect("an id");
    alice.session.post(&format!("{path}/{id}/resend"), json!({})).await.expect_ok(200);
    let second = node.mail_to("a@example.com").await.token();
    let accept = async |token: &str| {
        node.api.post(ACCEPT, json!({ "token": token, "password": PASSWORD })).await
    };
    accept(&first).await.expect_error(401, "invalid_token");
    alice.session.delete(&format!("{path}/{id}")).await.expect_ok(200);
    accept(&second).await.expect_error(401, "invalid_token");
    alice.session.delete(&format!("{path}/{id}")).await.expect_error(404, "resource_not_found");
}

#[tokio::test]
async fn an_address_receives_few_invitations() {
    let node = Node::with("limits.email_verification", "2/hour").start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let path = format!("/organizations/{organization}/invites");
    let invite = async |email: &str| alice.session.post(&path, json!({ "email": email })).await;
    invite("bob@example.com").await.expect_ok(201);
    invite("bob@example.com").await.expect_ok(201);
    let refused = invite("bob@example.com").await.expect_error(429, "rate_limit_exceeded");
    assert_eq!(refused.header("x-ratelimit-bucket"), "email_verification");
    invite("carol@example.com").await.expect_ok(201);
}

#[tokio::test]
async fn a_closed_tenant_accepts_no_newcomers_and_an_invite_only_one_does() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let token = node.invites(&organization, "bob@example.com", "member").await;
    let body = json!({ "token": token, "password": PASSWORD });
    node.configure(json!({ "registration": "closed", "mail": { "locale": "es" } })).await;
    node.api.post(ACCEPT, body.clone()).await.expect_error(403, "insufficient_permissions");
    node.configure(json!({ "registration": "invite" })).await;
    node.api
        .registration("bob@example.com", PASSWORD)
        .await
        .expect_error(403, "insufficient_permissions");
    let mail = node.mail_to("bob@example.com").await;
    assert!(mail.text.contains("7 días"), "{}", mail.text);
    node.api.post(ACCEPT, body).await.expect_ok(200);
}

#[tokio::test]
async fn a_server_invites_too() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let body = json!({ "name": "Acme", "ownerId": alice.id });
    let created = answer(node.server(Method::POST, "/organizations").json(&body)).await;
    let created = created.expect_ok(201);
    assert_eq!(created.data()["userRole"], "owner");
    let organization = created.text_of("id");
    node.invites(&organization, "bob@example.com", "owner").await;
    let list = alice.session.get(&format!("/organizations/{organization}/invites")).await;
    assert_eq!(list.expect_ok(200).data()["invites"][0]["invitedBy"], Value::Null);
}

#[tokio::test]
async fn an_invitation_with_a_deleted_role_makes_a_viewer() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let organization = alice.session.creates_organization("Acme").await;
    let role = json!({ "name": "Accounting", "permissions": ["billing:read"] });
    let role = alice.session.post("/roles", role).await.expect_ok(201).text_of("id");
    let token = node.invites(&organization, "bob@example.com", &role).await;
    alice.session.delete(&format!("/roles/{role}")).await.expect_ok(200);
    let late = json!({ "email": "carol@example.com", "role": role });
    let late = alice.session.post(&format!("/organizations/{organization}/invites"), late).await;
    let late = late.expect_error(404, "resource_not_found");
    assert!(late.text.contains("no such role"), "{}", late.text);
    let body = json!({ "token": token, "password": PASSWORD });
    let accepted = node.api.post(ACCEPT, body).await.expect_ok(200);
    assert_eq!(accepted.data()["organization"]["userRole"], "viewer");
}

#[tokio::test]
async fn the_verified_owner_of_an_address_lists_its_invitations() {
    let node = Node::start().await;
    let alice = node.register("alice").await;
    let bob = node.register_verified("bob").await;
    let squatter = node.register("carol").await;
    let acme = alice.session.creates_organization("Acme").await;
    let bank = alice.session.creates_organization("Bank").await;
    let replaced = node.invites(&acme, &bob.email, "owner").await;
    node.invites(&acme, &bob.email, "viewer").await;
    let token = node.invites(&bank, &bob.email, "admin").await;
    node.invites(&acme, &squatter.email, "admin").await;
    bob.session.post(ACCEPT, json!({ "token": replaced })).await.expect_error(401, "invalid_token");

    let list = async |session: &Session, query: &str| {
        session.get(&format!("/users/me/invitations?{query}")).await.expect_ok(200)
    };
    let first = list(&bob.session, "limit=1").await;
    let second = list(&bob.session, &format!("cursor={}", first.text_of("nextCursor"))).await;
    assert_eq!(first.data()["totalCount"], 2);
    for (page, name, role) in [(&first, "Acme", "viewer"), (&second, "Bank", "admin")] {
        let invite = &page.data()["invites"][0];
        assert_eq!(
            (&invite["organization"]["name"], &invite["role"]),
            (&json!(name), &json!(role))
        );
        assert!(invite["inviteId"].is_string() && !page.text.contains(&token));
    }
    let nothing = json!({ "invites": [], "totalCount": 0, "hasMore": false });
    assert_eq!(list(&squatter.session, "").await.data(), &nothing);

    // A directory adds the user to one organization, and the other one is deleted.
    node.verifies_domain(&bank, "example.com").await;
    let user =
        json!({ "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"], "userName": bob.email });
    node.server_within(&bank, Method::POST, "/scim/v2/Users", user).await.expect_status(201);
    alice.session.delete(&format!("/organizations/{bank}/members/{}", bob.id)).await.expect_ok(200);
    alice.session.delete(&format!("/organizations/{acme}")).await.expect_ok(200);
    assert_eq!(list(&bob.session, "").await.data(), &nothing);
    bob.session.post(ACCEPT, json!({ "token": token })).await.expect_error(401, "invalid_token");
}
