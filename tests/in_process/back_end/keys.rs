//! Secret keys in ordinary work: limited keys, privileged scopes, the replacement of a key, and the end of its links.

use janua_state::frame::permission::Permission;
use janua_tests::mails::token_in;

use super::*;
use crate::clock::Machine;
use crate::support::send;

const DENIED: &str = "insufficient_permissions";

/// The scopes that can lead to the login of a user.
const PRIVILEGED: [&str; 9] = [
    "provider_tokens:read",
    "users:impersonate",
    "users:write",
    "scim:write",
    "settings:write",
    "clients:write",
    "tenant:write",
    "api_keys:write",
    "access_keys:write",
];

/// One minute after the start of a [`Machine`].
const SOON: &str = "2025-01-15T10:31:00Z";

impl Product {
    /// Creates a secret key with further fields. Returns its path and its secret.
    async fn create_key(&self, mut fields: Value) -> (String, String) {
        (fields["name"], fields["type"]) = (json!("Backend"), json!("secret"));
        let created = self.must("POST /api-keys", fields).await;
        (format!("/api-keys/{}", text(&created["id"])), text(&created["key"]))
    }

    /// Returns every role but `owner`, among them a custom role with all permissions.
    async fn roles_below_owner(&self) -> [String; 4] {
        let role = json!({ "name": "Manager", "permissions": ["*"] });
        let custom = data(self.send(&self.alice.token, "POST /roles", role).await);
        ["viewer", "member", "admin", &text(&custom["id"])].map(String::from)
    }

    /// Issues a setup link and a password link. Returns their tokens.
    async fn issue_links(&self, key: &str) -> [String; 2] {
        let issue =
            async |line: &str| token_in(&text(&data(self.send(key, line, json!({})).await)["url"]));
        let password = format!("POST /users/{}/password-link", self.bob.id);
        [issue("POST ~/setup-links").await, issue(&password).await]
    }

    async fn expect_links(&self, [setup, password]: &[String; 2], are_live: bool) {
        let request = Request::get(format!("/ui/setup?token={setup}"));
        let page = send(&self.server.app, request.header("host", "localhost:3000"), "").await;
        let heading =
            if are_live { "Set up single sign-on" } else { "This setup link is no longer valid" };
        assert!(
            String::from_utf8_lossy(&page.body).contains(&format!("{heading}</h1>")),
            "{page:?}"
        );
        // A rejected password keeps the token.
        let reset = json!({ "token": password, "newPassword": "password1" });
        let status = self.server.post("/auth/password/reset", reset).await.status;
        assert_eq!(status, if are_live { 422 } else { 401 });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_and_permissions_name_the_privileged_scopes_and_the_wildcards_over_them() {
    let product = Product::new().await;
    let mut scopes = std::collections::BTreeMap::from([("*".to_owned(), true)]);
    for scope in Permission::scopes().map(|scope| scope.to_string()) {
        let is_privileged = PRIVILEGED.contains(&scope.as_str());
        let wildcard = format!("{}:*", scope.split_once(':').unwrap().0);
        *scopes.entry(wildcard).or_default() |= is_privileged;
        scopes.insert(scope, is_privileged);
    }
    assert!(PRIVILEGED.iter().all(|scope| scopes.contains_key(*scope)));
    for (scope, is_privileged) in &scopes {
        let key = json!({ "name": "K", "type": "secret", "scopes": ["audit:read", scope] });
        assert_eq!(
            product.must("POST /api-keys", key).await["privileged"],
            *is_privileged,
            "{scope}"
        );
    }
    product.must("POST /permissions", json!({ "id": "projects:write", "name": "Write" })).await;
    for listed in product.get("/permissions").await["permissions"].as_array().unwrap() {
        let expected = PRIVILEGED.contains(&&*text(&listed["id"])).then_some(true);
        assert_eq!(listed["privileged"], json!(expected), "{listed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_with_members_write_adds_changes_and_removes_every_role_but_owner() {
    let product = Product::new().await;
    let key = product.key_with(&["members:write"]).await;
    let carol = register(&product.server, "carol").await.id;
    let change = format!("POST ~/members/{}/role", product.bob.id);
    for role in product.roles_below_owner().await {
        let added = product.send(&key, "POST ~/members", json!({ "userId": carol, "role": role }));
        assert_eq!(data(added.await)["role"], role);
        data(product.send(&key, &change, json!({ "role": role })).await);
        assert_eq!(product.get(&format!("~/members/{}", product.bob.id)).await["role"], role);
        data(product.send(&key, &format!("DELETE ~/members/{carol}"), Value::Null).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_key_with_invites_write_sends_and_revokes_invitations_for_every_role_but_owner() {
    let product = Product::new().await;
    let key = product.key_with(&["invites:write"]).await;
    for (number, role) in product.roles_below_owner().await.into_iter().enumerate() {
        let invitation = json!({ "email": format!("new{number}@example.com"), "role": role });
        let invited = data(product.send(&key, "POST ~/invites", invitation).await);
        assert_eq!(invited["role"], role);
        let path = format!("~/invites/{}", text(&invited["inviteId"]));
        data(product.send(&key, &format!("POST {path}/resend"), json!({})).await);
        data(product.send(&key, &format!("DELETE {path}"), Value::Null).await);
    }
}

/// `scopes.txt` tries every route to the role with all limited scopes together.
#[tokio::test(flavor = "multi_thread")]
async fn a_limited_key_names_the_first_owner_of_a_new_organization_and_no_other() {
    let product = Product::new().await;
    let bob = &product.bob.id;
    let key = product.key_with(&["organizations:write"]).await;
    let new = json!({ "name": "New", "ownerId": bob });
    let new = text(&data(product.send(&key, "POST /organizations", new).await)["id"]);
    assert_eq!(product.get(&format!("/organizations/{new}/members/{bob}")).await["role"], "owner");

    let ownerless =
        text(&product.must("POST /organizations", json!({ "name": "Other" })).await["id"]);
    product
        .must(&format!("POST /organizations/{ownerless}/members"), json!({ "userId": bob }))
        .await;
    let limited = product.key_with(&["organizations:*", "members:*"]).await;
    for path in ["~".to_owned(), format!("/organizations/{ownerless}")] {
        for (action, body) in [
            ("transfer".to_owned(), json!({ "userId": bob })),
            (format!("members/{bob}/role"), json!({ "role": "owner" })),
        ] {
            product
                .send(&limited, &format!("POST {path}/{action}"), body)
                .await
                .expect_error(403, DENIED);
        }
        product.send(&limited, &format!("PATCH {path}"), json!({ "ownerId": bob })).await;
        assert_eq!(product.get(&format!("{path}/members/{bob}")).await["role"], "member");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_privileged_scope_permits_the_role_owner_and_the_features() {
    let product = Product::new().await;
    let change = format!("POST ~/members/{}/role", product.bob.id);
    for scope in PRIVILEGED {
        let key = product.key_with(&["organizations:write", "members:write", scope]).await;
        for (role, features) in [("member", json!([])), ("owner", json!(["sso"]))] {
            data(product.send(&key, &change, json!({ "role": role })).await);
            let changed = product.send(&key, "PATCH ~", json!({ "features": features })).await;
            assert_eq!(data(changed)["features"], features);
        }
    }
    // A limited key may send back the features that it has read.
    let key = product.key_with(&["organizations:write"]).await;
    data(product.send(&key, "PUT ~", json!({ "name": "Other", "features": ["sso"] })).await);
    product.send(&key, "PUT ~", json!({ "features": [] })).await.expect_error(403, DENIED);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_successor_of_an_expiring_key_is_permanent() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let fields = json!({ "scopes": ["*"], "expiresAt": SOON, "rateLimit": "900/min" });
    let (path, old) = product.create_key(fields).await;
    let successor = json!({ "name": "Next", "type": "secret", "scopes": ["*"] });
    let successor = data(product.send(&old, "POST /api-keys", successor).await);
    assert!(successor["expiresAt"].is_null() && successor["rateLimit"].is_null(), "{successor}");
    let token = text(&data(product.send(&old, "POST ~/scim/token", json!({})).await)["token"]);

    machine.pass(61_000);
    product.send(&old, "GET /users", Value::Null).await.expect_error(401, "invalid_token");
    let new = text(&successor["key"]);
    data(product.send(&new, &format!("DELETE {path}"), Value::Null).await);
    data(product.send(&new, "GET /users", Value::Null).await);
    assert_eq!(product.server.get("/scim/v2/Users", &token).await.status, 200);
}

#[tokio::test(flavor = "multi_thread")]
async fn links_end_with_the_expiry_of_their_key_and_do_not_return_with_a_later_one() {
    let machine = Machine::default();
    let product = Product::on(machine.server().await).await;
    let (path, key) = product.create_key(json!({ "scopes": ["*"], "expiresAt": SOON })).await;
    let links = product.issue_links(&key).await;
    product.expect_links(&links, true).await;
    machine.pass(61_000);
    product.expect_links(&links, false).await;
    product.must(&format!("PATCH {path}"), json!({ "expiresAt": null })).await;
    product.expect_links(&links, false).await;
    product.expect_links(&product.issue_links(&key).await, true).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn links_end_when_their_key_loses_their_scope_but_not_another_one() {
    let product = Product::new().await;
    let scopes = ["users:write", "settings:write", "clients:write", "audit:read"];
    let fields = json!({ "scopes": scopes, "expiresAt": "2999-01-01T00:00:00Z" });
    let (path, key) = product.create_key(fields).await;
    let links = product.issue_links(&key).await;
    for (change, are_live) in [
        (json!({ "scopes": scopes[..2] }), true),
        (json!({ "expiresAt": null }), true),
        (json!({ "scopes": ["audit:read"] }), false),
        (json!({ "scopes": scopes }), false),
    ] {
        product.must(&format!("PATCH {path}"), change).await;
        product.expect_links(&links, are_live).await;
    }
}
