//! Roles that the product defines for all its customers.

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use serde_json::{Value, json};

use super::{Product, data, text};

const BILLING: &str = "billing:read";
const CREATE: &str = "POST /tenant/roles";
const UPDATE: &str = "PATCH /tenant/roles/books";

fn accountant() -> Value {
    json!({ "key": "books", "name": "Accountant", "permissions": [BILLING, "invites:write"] })
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tenant_role_is_in_lists_checks_and_tokens_until_it_is_deleted() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    assert_eq!(product.must(CREATE, accountant()).await["id"], "role_books");
    let member = format!("~/members/{}", bob.id);
    data(
        product
            .send(&alice.token, &format!("POST {member}/role"), json!({ "role": "books" }))
            .await,
    );
    let listed = data(product.server.get("/roles", &alice.token).await)["roles"][4].clone();
    assert_eq!([&listed["isTenantRole"], &listed["memberCount"]], [&json!(true), &json!(1)]);
    assert_eq!(product.column("~/members?role=books", "members", "role").await, json!(["books"]));
    assert_eq!(product.check(bob, BILLING, None).await, "role_books");
    let token = text(&product.server.log_in("bob@example.com").await["session"]["accessToken"]);
    let claims = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&claims).unwrap()["roles"], json!(["books"]));

    product.must(CREATE, json!({ "key": "all", "name": "All", "permissions": ["*"] })).await;
    for (role, status) in [("all", 403), ("unknown", 400), ("role_books", 201)] {
        let invitation = json!({ "email": "carol@example.com", "role": role });
        assert_eq!(product.send(&bob.token, "POST ~/invites", invitation).await.status, status);
    }
    product.must(UPDATE, json!({ "permissions": [] })).await;
    assert_eq!(product.check(bob, BILLING, None).await, "insufficient_privileges");
    assert!(!product.get("~/invites").await.to_string().contains("carol"));

    product.must("DELETE /tenant/roles/books", Value::Null).await;
    product.must(CREATE, accountant()).await;
    assert_eq!(product.get(&member).await["role"], "viewer");
    assert_eq!(product.check(bob, BILLING, None).await, "insufficient_privileges");
    data(
        product
            .send(&alice.token, "POST /roles/role_books/members", json!({ "userId": bob.id }))
            .await,
    );
    assert_eq!(product.check(bob, BILLING, None).await, "role_books");
    let listed = product.column("~/members?role=books", "members", "roles").await;
    assert_eq!(listed, json!([["viewer", "books"]]));
    let of_bob = format!("/organizations?userId={}", bob.id);
    assert_eq!(product.column(&of_bob, "organizations", "userRoles").await, listed);
    let unassign = format!("DELETE /roles/role_books/members/{}", bob.id);
    data(product.send(&alice.token, &unassign, Value::Null).await);
    assert_eq!(product.check(bob, BILLING, None).await, "insufficient_privileges");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_back_end_changes_a_tenant_role_and_no_new_role_takes_its_name() {
    let product = Product::new().await;
    let owner: &str = &product.alice.token;
    let key: &str = &product.server.secret;
    let older = data(product.send(owner, "POST /roles", json!({ "name": "Accountant" })).await);
    let older = format!("PATCH /roles/{}", text(&older["id"]));
    for (credential, line, body, status) in [
        (owner, CREATE, accountant(), 403),
        (key, CREATE, accountant(), 201),
        (key, CREATE, accountant(), 409),
        (key, CREATE, json!({ "key": "admin", "name": "Boss" }), 409),
        (key, CREATE, json!({ "key": "Boss", "name": "Boss" }), 400),
        (key, CREATE, json!({ "key": "a".repeat(41), "name": "Boss" }), 400),
        (key, CREATE, json!({ "key": "a".repeat(26), "name": "Boss" }), 201),
        (owner, "GET /roles/role_aaaaaaaaaaaaaaaaaaaaaaaaaa", Value::Null, 200),
        (key, UPDATE, json!({ "name": "ADMINISTRATOR" }), 409),
        (key, UPDATE, json!({ "key": "other" }), 400),
        (key, UPDATE, json!({ "permissions": ["nothing:read"] }), 400),
        (owner, "GET /tenant/roles", Value::Null, 403),
        (owner, "PATCH /roles/role_books", json!({ "name": "Mine" }), 403),
        (owner, "DELETE /roles/role_books", Value::Null, 403),
        (owner, "DELETE /roles/role_unknown", Value::Null, 404),
        (owner, "POST /roles", json!({ "name": "accountant" }), 409),
        (owner, older.as_str(), json!({ "name": "Books" }), 409),
        (owner, older.as_str(), json!({ "name": "Accountant", "description": "Ours" }), 200),
    ] {
        assert_eq!(
            product.send(credential, line, body.clone()).await.status,
            status,
            "{line} {body}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_document_manages_up_to_100_tenant_roles() {
    let product = Product::new().await;
    let role = json!({ "name": "Role", "permissions": [BILLING] });
    let roles: Value = (0..100).map(|number| (format!("r{number}"), role.clone())).collect();
    product.must("PUT /tenant/configuration", json!({ "source": "git", "roles": roles })).await;
    assert_eq!(product.call(CREATE, accountant()).await.status, 400);
    assert_eq!(product.call("DELETE /tenant/roles/r0", Value::Null).await.status, 409);
    product.must("DELETE /permissions/billing:read", Value::Null).await;
    let first = product.get("/tenant/roles").await["roles"][0].clone();
    assert_eq!([&first["managedBy"], &first["permissions"]], [&json!("git"), &json!([])]);
}
