//! Permissions of the product: for system roles, and for single resources.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use serde_json::{Value, json};

use super::{Person, Product, data, register, text};

const READ: &str = "projects:read";
const DENIED: &str = "insufficient_privileges";

impl Product {
    async fn define(&self, roles: Value) {
        let body = json!({ "id": READ, "name": "Read", "roles": roles });
        assert_eq!(self.must("POST /permissions", body).await["roles"], roles);
    }

    /// Returns the source of a permission in Acme, or the reason for its denial.
    pub(super) async fn check(
        &self,
        person: &Person,
        permission: &str,
        resource: Option<&str>,
    ) -> String {
        let context = json!({ "organizationId": self.acme, "resourceId": resource });
        let body = json!({ "permissions": [permission], "context": context });
        let checked =
            self.must(&format!("POST /users/{}/permissions/check", person.id), body).await;
        let result = &checked["results"][0];
        text(&result[if result["granted"] == true { "source" } else { "reason" }])
    }
}

fn lists(permissions: &Value, permission: &str) -> bool {
    permissions.as_array().unwrap().contains(&json!(permission))
}

#[tokio::test(flavor = "multi_thread")]
async fn a_permission_for_no_role_is_refused_because_each_owner_would_have_it() {
    let product = Product::new().await;
    let for_nobody = json!({ "name": "Back office", "roles": [] });
    let document = json!({ "permissions": { "backoffice:access": for_nobody } });
    let request = json!({ "id": "backoffice:access", "name": "Back office", "roles": [] });
    for (line, body) in [("POST /permissions", request), ("PUT /tenant/configuration", document)] {
        let refused = product.call(line, body).await;
        refused.expect_error(400, "validation_error");
        assert!(refused.json().to_string().contains("requireAuth({group"), "{refused:?}");
    }
    assert_ne!(product.check(&product.alice, "backoffice:access", None).await, "role_owner");

    let usual = json!({ "id": READ, "name": "Read projects" });
    assert_eq!(product.must("POST /permissions", usual).await["roles"], json!(["admin"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_permission_of_a_system_role_is_in_checks_tokens_and_lists() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    product.define(json!(["member"])).await;
    assert_eq!(product.check(bob, READ, None).await, "role_member");
    let roles = data(product.server.get("/roles", &bob.token).await);
    let roles = roles["roles"].as_array().unwrap().iter();
    let holders: Vec<_> = roles.map(|role| lists(&role["permissions"], READ)).collect();
    assert_eq!(holders, [true, true, true, false]);
    assert!(lists(&product.get(&format!("~/members/{}", bob.id)).await["permissions"], READ));
    let token = text(&product.server.log_in("bob@example.com").await["session"]["accessToken"]);
    let claims = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap();
    assert!(lists(&serde_json::from_slice::<Value>(&claims).unwrap()["permissions"], READ));

    let patch = async |body| product.must("PATCH /permissions/projects:read", body).await;
    assert_eq!(patch(json!({ "name": "View" })).await["roles"], json!(["member"]));
    assert_eq!(patch(json!({ "roles": ["admin"] })).await["name"], "View");
    assert_eq!(product.check(bob, READ, None).await, DENIED);
    assert_eq!(product.check(alice, READ, None).await, "role_owner");
    for (line, body, status) in [
        ("PATCH /permissions/projects:read", json!({ "roles": ["root"] }), 400),
        ("PATCH /permissions/projects:read", json!({ "roles": [] }), 400),
        ("PATCH /permissions/users:read", json!({ "roles": ["viewer"] }), 403),
        ("DELETE /permissions/users:read", Value::Null, 403),
        ("DELETE /permissions/projects:write", Value::Null, 404),
    ] {
        assert_eq!(product.call(line, body).await.status, status, "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scoped_key_adds_members_whose_role_has_a_permission_of_the_product() {
    let product = Product::new().await;
    let key = product.key_with(&["members:write"]).await;
    product.define(json!(["member"])).await;
    let carol = register(&product.server, "carol").await;
    data(product.send(&key, "POST ~/members", json!({ "userId": carol.id })).await);
    let line = format!("PUT ~/members/{}/resources/1", carol.id);
    data(product.send(&key, &line, json!({ "permissions": ["billing:read"] })).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_removes_the_permissions_that_it_lacks() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    let granted = json!({ "name": "Payer", "permissions": ["billing:read"] });
    product.must(&format!("PUT ~/members/{}/resources/1", bob.id), granted.clone()).await;
    for id in ["analytics:read", "billing:read", "campaigns:write", "content:read"] {
        product.must(&format!("DELETE /permissions/{id}"), Value::Null).await;
        assert!(!lists(&product.column("/permissions", "permissions", "id").await, id));
        assert!(!product.get("~/members").await.to_string().contains(id));
        assert_eq!(product.check(alice, id, None).await, "unknown_permission");
    }
    product.send(&alice.token, "POST /roles", granted).await.expect_error(400, "validation_error");
    // A new definition restores neither grants nor the former roles.
    for id in ["billing:read", "content:read"] {
        product.must("POST /permissions", json!({ "id": id, "name": "Read" })).await;
        assert_eq!(product.check(bob, id, Some("1")).await, DENIED);
        assert_eq!(product.check(alice, id, None).await, "role_owner");
        product.must(&format!("DELETE /permissions/{id}"), Value::Null).await;
        assert_eq!(product.check(alice, id, None).await, "unknown_permission");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_permission_leaves_every_list() {
    let product = Product::new().await;
    let alice = &product.alice.token;
    let bob = &product.bob;
    product.define(json!(["viewer"])).await;
    let granted = json!({ "name": "Reader", "email": "carol@example.com", "permissions": [READ] });
    let resources = format!("~/members/{}/resources", bob.id);
    for line in ["POST /roles", "POST ~/invites", &format!("PUT {resources}/1")] {
        data(product.send(alice, line, granted.clone()).await);
    }
    product.must("DELETE /permissions/projects%3Aread", Value::Null).await;
    assert_eq!(product.check(bob, READ, Some("1")).await, "unknown_permission");
    assert!(!lists(&product.column("/permissions", "permissions", "id").await, READ));
    product.define(json!(["admin"])).await;
    assert_eq!(product.check(bob, READ, Some("1")).await, DENIED);
    assert_eq!(
        data(product.server.get("/roles", alice).await)["roles"][4]["permissions"],
        json!([])
    );
    assert_eq!(product.column("~/invites", "invites", "permissions").await, json!([[]]));
    assert_eq!(product.column(&resources, "resources", "permissions").await, json!([[]]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_grant_for_a_resource_counts_only_in_checks_with_its_id() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    let resources = format!("~/members/{}/resources", bob.id);
    let put = async |by: &Person, id: &str, permissions: Value| {
        let body = json!({ "permissions": permissions });
        product.send(&by.token, &format!("PUT {resources}/{id}"), body).await
    };
    let granted = data(put(alice, "a%2Fb", json!(["billing:*", "members:write"])).await);
    assert_eq!(
        granted,
        json!({ "resourceId": "a/b", "permissions": ["billing:*", "members:write"] })
    );
    assert_eq!(product.check(bob, "billing:read", Some("a/b")).await, "resource");
    assert_eq!(product.check(bob, "content:read", Some("a/b")).await, "role_member");
    for other in [None, Some("a"), Some("a/bc"), Some("")] {
        assert_eq!(product.check(bob, "billing:read", other).await, DENIED);
    }
    put(bob, "a%2Fb", json!(["content:read"])).await.expect_error(403, "insufficient_permissions");
    let longest = "a".repeat(256);
    put(alice, "c", json!(["nothing:read"])).await.expect_error(400, "validation_error");
    put(alice, &format!("{longest}a"), json!(["*"])).await.expect_error(400, "validation_error");

    data(put(alice, "a%2Fb", json!(["audit:read"])).await);
    assert_eq!(product.check(bob, "billing:read", Some("a/b")).await, DENIED, "PUT replaces");
    for id in [&longest, "z"] {
        data(put(alice, id, json!(["audit:read"])).await);
    }
    let first = product.get(&format!("{resources}?limit=2")).await;
    assert_eq!(first["totalCount"], 3);
    let rest = format!("{resources}?cursor={}", text(&first["nextCursor"]));
    assert_eq!(product.column(&rest, "resources", "resourceId").await, json!(["z"]));

    let delete = async || product.call(&format!("DELETE {resources}/z"), Value::Null).await;
    data(delete().await);
    delete().await.expect_error(404, "resource_not_found");
    assert_eq!(product.check(bob, "audit:read", Some("z")).await, DENIED);
    product.must(&format!("POST /users/{}/suspend", bob.id), json!({})).await;
    assert_eq!(product.check(bob, "audit:read", Some("a/b")).await, "account_suspended");
}

#[tokio::test]
async fn a_permission_of_the_product_opens_no_endpoint() {
    let product = Product::new().await;
    let define = async |id: &str| {
        let definition = json!({ "id": id, "name": "Support", "roles": ["member"] });
        product.call("POST /permissions", definition).await
    };
    for id in ["users:write", "webhooks:write", "users:support", "tenant:write"] {
        assert_eq!(define(id).await.status, 409, "{id}");
    }
    data(define("users:help").await);
    let reset = format!("DELETE /users/{}/mfa", product.alice.id);
    assert_eq!(product.send(&product.bob.token, &reset, json!({})).await.status, 403);
}

#[tokio::test]
async fn a_token_beside_a_secret_key_changes_no_management_of_accounts() {
    let Product { server, alice, bob, .. } = Product::new().await;
    for (method, action) in [("POST", "unlock"), ("DELETE", "mfa")] {
        let path = format!("/users/{}/{action}", bob.id);
        let request = http::Request::builder().method(method).uri(path);
        let request = super::bearing(request, &alice.token).header("x-api-key", &*server.secret);
        data(server.send(request, &json!({})).await);
    }
}
