//! Access keys of users and organizations. `storage/access-keys` tests their ends, and `tests/cluster` the replicas.

use janua_tests::command::Janua;
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

const OWN: &str = "/users/me/access-keys";

/// Allows keys. Returns the owner and an administrator of an organization, and its id.
async fn prepare(node: &Node) -> (User, User, String) {
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let owner = node.register_verified("owner").await;
    let admin = node.register("admin").await;
    let organization = owner.session.creates_organization("Acme").await;
    node.adds_member(&organization, &admin, "admin").await;
    (owner, admin, organization)
}

async fn verify(node: &Node, key: &str, address: Option<&str>) -> Response {
    node.manage(Method::POST, "/access-keys/verify", json!({ "key": key, "ipAddress": address }))
        .await
}

async fn is_valid(node: &Node, key: &str, address: Option<&str>) -> bool {
    verify(node, key, address).await.expect_ok(200).data() != &json!({ "valid": false })
}

#[tokio::test]
async fn a_personal_access_key_is_created_verified_rotated_and_revoked() {
    let node = Node::start().await;
    let (owner, admin, organization) = prepare(&node).await;
    let body = json!({ "name": "CI", "organizationId": organization, "permissions": ["content:read"], "userId": owner.id });
    let create = || {
        answer(admin.session.request(Method::POST, OWN).header("Idempotency-Key", "1").json(&body))
    };
    let created = create().await.expect_ok(201);
    assert_eq!(create().await.data(), created.data());
    let id = created.text_of("id");
    let key = created.text_of("key");
    let expected = json!({ "valid": true, "keyId": id, "userId": admin.id, "organizationId": organization, "permissions": ["content:read"], "features": [] });
    assert_eq!(verify(&node, &key, None).await.data(), &expected);
    janua_tests::wait::until("the user has a mail", async || {
        let mails = node.mails_to(&admin.email).await;
        mails.into_iter().find(|mail| mail.text.contains("personal access key"))
    })
    .await;
    node.api.me(&key).await.expect_error(401, "invalid_token");
    for path in [OWN, "/users/me/export"] {
        let listed = admin.session.get(path).await.expect_ok(200).text;
        assert!(listed.contains(&id) && !listed.contains(&key), "{listed}");
    }
    for (field, value, status) in [
        ("expiresAt", json!("2200-01-01T00:00:00Z"), 400),
        ("expiresAt", json!("2020-01-01T00:00:00Z"), 400),
        ("role", json!("viewer"), 400),
        ("permissions", json!(["nothing:known"]), 400),
        ("permissions", json!(["*"]), 403),
        ("organizationId", json!(owner.session.creates_organization("Other").await), 404),
    ] {
        let mut body = body.clone();
        body[field] = value;
        admin.session.post(OWN, body).await.expect_http(status);
    }

    node.configure(json!({ "accessKeys": null })).await;
    assert!(!is_valid(&node, &key, None).await);
    admin.session.post(OWN, body.clone()).await.expect_error(403, "feature_not_enabled");
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    assert!(is_valid(&node, &key, None).await);

    let path = format!("{OWN}/{id}");
    owner.session.delete(&path).await.expect_error(404, "resource_not_found");
    let next = admin.session.post(&format!("{path}/rotate"), json!({})).await.text_of("key");
    assert!(!is_valid(&node, &key, None).await && is_valid(&node, &next, None).await);
    admin.session.delete(&path).await.expect_ok(200);
    assert!(!is_valid(&node, &next, None).await);
}

#[tokio::test]
async fn the_rules_of_an_organization_judge_the_login_and_the_sender_of_an_access_key() {
    let node = Node::start().await;
    let (owner, admin, organization) = prepare(&node).await;
    let path = format!("/organizations/{organization}");
    let shared = format!("{path}/access-keys");
    let service = json!({ "name": "CI", "role": "viewer" });
    let personal = json!({ "name": "Laptop", "organizationId": organization });
    let codes = owner.enrol_app().await.backup_codes;
    let token = owner.enter_password().await;
    let strong = Session::of(&node.api, node.api.send_backup_code(&token, &codes[0]).await.data());
    let keys = [
        admin.session.post(OWN, personal.clone()).await,
        admin.session.post(&shared, service.clone()).await,
        strong.post(OWN, personal).await,
        node.manage(Method::POST, &shared, service).await,
    ];
    let id = keys[1].text_of("id");
    janua_tests::wait::until("the owner has a mail", async || {
        node.mails_to(&owner.email).await.into_iter().find(|mail| mail.text.contains(&id))
    })
    .await;
    for (settings, address, expected) in [
        (json!({ "mfaRequired": true }), None, [false, false, true, true]),
        (json!({ "mfaRequired": false, "ssoRequired": true }), None, [false, false, false, true]),
        (json!({ "ssoRequired": false, "allowedIpRanges": ["192.0.2.0/24"] }), None, [false; 4]),
        (json!({}), Some("198.51.100.1"), [false; 4]),
        (json!({}), Some("192.0.2.1"), [true; 4]),
    ] {
        node.manage(Method::PATCH, &path, json!({ "settings": settings })).await.expect_ok(200);
        for (key, expected) in keys.iter().zip(expected) {
            assert_eq!(
                is_valid(&node, &key.text_of("key"), address).await,
                expected,
                "{settings} {}",
                key.text
            );
        }
    }
}

#[tokio::test]
async fn the_hosted_pages_and_the_commands_manage_access_keys() {
    let node = Node::start().await;
    let (owner, admin, organization) = prepare(&node).await;
    let mut visitor = node.signed_in(&admin).await;
    let secret_in = |text: &str| {
        let rest = &text[text.find("jak_").expect("a secret")..];
        rest.split(['<', '\n']).next().unwrap().to_owned()
    };
    for (page, parameter) in
        [("/ui/access-keys", "for"), ("/ui/organization/access-keys", "organization")]
    {
        let mut keys = Vec::new();
        for action in ["create", "rotate", "revoke", "create"] {
            visitor.go_to(&format!("{page}?{parameter}={organization}")).await;
            let fields = [
                ("action", action),
                ("name", "Deploy"),
                ("role", "viewer"),
                ("permissions", "content:read"),
            ];
            visitor.submit(page, &fields).await;
            keys.extend((action != "revoke").then(|| secret_in(&visitor.page.text)));
        }
        assert!(!is_valid(&node, &keys[0], None).await && !is_valid(&node, &keys[1], None).await);
        assert!(verify(&node, &keys[2], None).await.text.contains("content:read"));
    }
    let mut visitor = node.signed_in(&owner).await;
    visitor
        .go_to(&format!("/ui/organization/member?organization={organization}&user={}", admin.id))
        .await;
    visitor.expect_text("Deploy");

    let run = async |line: &str| {
        let line = format!("access-key {line}");
        Janua::command(line.split(' ')).against(&node).run().await.expect_success().stdout
    };
    assert!(run(&format!("list --user {}", admin.email)).await.contains("Deploy"));
    let key = secret_in(&run("create CI --organization acme --role member").await);
    let verified = verify(&node, &key, None).await;
    assert_eq!(verified.data().get("userId"), Some(&Value::Null));
    let named = format!("{} --organization acme", verified.text_of("keyId"));
    let key = secret_in(&run(&format!("rotate {named}")).await);
    assert!(is_valid(&node, &key, None).await);
    run(&format!("revoke {named}")).await;
    assert!(!is_valid(&node, &key, None).await);
}

#[tokio::test]
async fn a_session_without_the_required_second_factor_creates_no_access_key() {
    let node = Node::start().await;
    let (owner, ..) = prepare(&node).await;
    node.configure(json!({ "login": { "mfa": "required" } })).await;
    owner.session.post(OWN, json!({ "name": "CI" })).await.expect_error(403, "mfa_required");
}

#[tokio::test]
async fn the_keys_of_a_managed_member_end_with_the_first_proof_and_with_the_deprovisioning() {
    let node = Node::start().await;
    let (_, admin, organization) = prepare(&node).await;
    node.verifies_domain(&organization, "example.com").await;
    let path = format!("/organizations/{organization}");
    let body = json!({ "name": "CI", "role": "admin" });
    let key = admin.session.post(&format!("{path}/access-keys"), body).await.text_of("key");
    let link = node.magic_link(&admin.email).await;
    let login = node.api.post("/auth/magic-link/verify", link).await.expect_ok(200);
    assert!(!is_valid(&node, &key, None).await);

    let session = Session::of(&node.api, login.data());
    session.creates_organization("Own").await;
    let key = session.post(OWN, json!({ "name": "Own" })).await.text_of("key");
    let token =
        node.manage(Method::POST, &format!("{path}/scim/token"), json!({})).await.text_of("token");
    let deletion = node.api.request(Method::DELETE, &format!("/scim/v2/Users/{}", admin.id));
    answer(deletion.bearer_auth(token)).await.expect_http(204);
    assert!(!is_valid(&node, &key, None).await);
}

#[tokio::test]
async fn a_key_does_not_return_with_a_permission_of_its_author() {
    let node = Node::start().await;
    let (_, admin, organization) = prepare(&node).await;
    node.manage(Method::POST, "/permissions", json!({ "id": "x:do", "name": "Do" }))
        .await
        .expect_ok(201);
    let role = json!({ "name": "Doer", "permissions": ["x:do"] });
    let role = node
        .server_within(&organization, Method::POST, "/roles", role)
        .await
        .expect_ok(201)
        .text_of("id");
    let path = format!("/organizations/{organization}/access-keys");
    let key = admin.session.post(&path, json!({ "name": "CI", "role": role })).await.text_of("key");
    for role in ["owner", "admin"] {
        node.manage(Method::PATCH, "/permissions/x:do", json!({ "roles": [role] }))
            .await
            .expect_ok(200);
    }
    assert!(!is_valid(&node, &key, None).await);
}

#[tokio::test]
async fn a_key_ends_when_its_tenant_role_exceeds_its_author_or_is_deleted() {
    let node = Node::start().await;
    let (owner, admin, organization) = prepare(&node).await;
    let role = json!({ "key": "robot", "name": "Robot" });
    node.manage(Method::POST, "/tenant/roles", role.clone()).await.expect_ok(201);
    let path = format!("/organizations/{organization}/access-keys");
    let body = json!({ "name": "CI", "role": "robot" });
    let of_owner = owner.session.post(&path, body.clone()).await.text_of("key");
    let of_admin = admin.session.post(&path, body).await.text_of("key");
    for (permission, is_kept) in [("audit:read", true), ("*", false), ("audit:read", false)] {
        let changes = json!({ "permissions": [permission] });
        node.manage(Method::PATCH, "/tenant/roles/robot", changes).await.expect_ok(200);
        assert_eq!(is_valid(&node, &of_admin, None).await, is_kept, "{permission}");
        assert!(is_valid(&node, &of_owner, None).await);
    }
    node.manage(Method::DELETE, "/tenant/roles/robot", Value::Null).await.expect_http(200);
    node.manage(Method::POST, "/tenant/roles", role).await.expect_ok(201);
    assert!(!is_valid(&node, &of_owner, None).await);
}

#[tokio::test]
async fn a_new_password_ends_the_personal_keys_together_with_the_other_sessions() {
    let node = Node::start().await;
    let (owner, admin, _) = prepare(&node).await;
    for (user, logs_out) in [(owner, false), (admin, true)] {
        let key = user.session.post(OWN, json!({ "name": "CI" })).await.text_of("key");
        let change = json!({
            "currentPassword": PASSWORD, "newPassword": "Another-river-12!", "logoutOtherSessions": logs_out,
        });
        user.session.post("/users/me/change-password", change).await.expect_ok(200);
        assert_eq!(is_valid(&node, &key, None).await, !logs_out);
    }
}
