//! The storage quota of organizations, and the size of events.

use super::*;

#[tokio::test(flavor = "multi_thread")]
async fn only_a_server_sets_the_quota_and_exceeds_it() {
    let product = Product::new().await;
    let owner = &product.alice.token;
    let shown = product.get("~").await;
    assert_eq!(shown["storageQuota"], 32 << 20);
    for line in ["POST /organizations", "PATCH ~"] {
        let response =
            product.send(owner, line, json!({ "name": "Own", "storageQuota": 1 << 30 })).await;
        response.expect_error(403, "insufficient_permissions");
    }
    let settings = json!({ "organizations": { "storageQuota": shown["storageUsed"] } });
    product.must("PATCH /tenant", json!({ "settings": settings })).await;
    let writes = [
        ("POST ~/invites", json!({ "email": "carol@example.com" })),
        ("POST /roles", json!({ "name": "Editor", "permissions": ["content:read"] })),
        (
            "POST /webhooks",
            json!({ "url": "https://93.184.216.34/", "events": ["tenant.deleted"] }),
        ),
    ];
    for (line, body) in writes.clone() {
        product.send(owner, line, body).await.expect_error(409, "quota_exceeded");
    }
    let [invitation, role, _] = writes;
    product.must(invitation.0, invitation.1).await;
    data(product.send(owner, &format!("DELETE ~/members/{}", product.bob.id), Value::Null).await);
    product.must("PATCH ~", json!({ "storageQuota": 100_000 })).await;
    data(product.send(owner, role.0, role.1).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_has_large_metadata_only_if_a_server_has_set_it() {
    let product = Product::new().await;
    let large = |name: &str| json!({ "metadata": { name: "x".repeat(16_000) } });
    let of_server = format!("PATCH /users/{}", product.bob.id);
    data(product.send(&product.bob.token, "PUT /users/me", large("user")).await);
    let renamed = product.must(&of_server, json!({ "firstName": "Robert" })).await;
    assert_eq!(renamed["metadata"], large("user")["metadata"]);
    product.must(&of_server, large("server")).await;
    let events = product.column("/events?types=user.updated", "events", "data").await;
    for object in [&events[0]["object"], &events[1]["object"]] {
        assert_eq!(
            (object.get("metadata"), &object["omittedFields"]),
            (None, &json!(["metadata"]))
        );
    }
    assert_eq!(events[2]["object"]["metadata"], large("server")["metadata"]);
}
