//! Support staff help a user who cannot sign in.

use serde_json::{Value, json};

use super::{Product, data, text};

#[tokio::test(flavor = "multi_thread")]
async fn support_sees_what_the_user_sees_and_the_last_failure() {
    let product = Product::new().await;
    let bob = &product.bob;
    let key = product.key_with(&["users:read"]).await;
    let read = async |part: &str| {
        data(product.send(&key, &format!("GET /users/{}/{part}", bob.id), Value::Null).await)
    };
    let overview = read("overview").await;
    assert_eq!(
        (&overview["lastFailedLogin"], &overview["user"]["id"]),
        (&Value::Null, &json!(bob.id))
    );
    for (part, own) in [
        ("mfa", "/users/me/mfa"),
        ("passkeys", "/passkeys"),
        ("identities", "/users/me/identities"),
        ("organizations", "/organizations"),
    ] {
        let own = data(product.server.get(own, &bob.token).await);
        assert_eq!(read(part).await, own, "{part}");
        assert_eq!(&overview[part], if part == "mfa" { &own } else { &own[part] }, "{part}");
        let unknown = format!("GET /users/usr_01jhmz5ajs9p9tbgc0n4d5x9xq/{part}");
        product.call(&unknown, Value::Null).await.expect_error(404, "resource_not_found");
    }
    let guess = json!({ "email": "bob@example.com", "password": "wrong-password" });
    assert_eq!(product.server.post("/auth/login", guess).await.status, 401);
    assert_eq!(read("overview").await["lastFailedLogin"]["method"], "password");
}

#[tokio::test(flavor = "multi_thread")]
async fn support_ends_sessions_and_suspends_but_sets_no_password() {
    let product = Product::new().await;
    let alice = &product.alice;
    let bob = &product.bob;
    let key = product.key_with(&["users:support"]).await;
    let act = async |method: &str, user: &str, path: &str| {
        product.send(&key, &format!("{method} /users/{user}{path}"), json!({})).await
    };
    let session = product.column(&format!("/users/{}/sessions", bob.id), "sessions", "id").await;
    let path = format!("/sessions/{}", text(&session[0]));
    act("DELETE", &alice.id, &path).await.expect_error(404, "resource_not_found");
    data(act("DELETE", &bob.id, &path).await);
    product.server.get("/users/me", &bob.token).await.expect_error(401, "session_revoked");
    for path in ["/suspend", "/reactivate", "/unlock"] {
        data(act("POST", &bob.id, path).await);
    }
    for path in ["/sessions", "/mfa"] {
        data(act("DELETE", &bob.id, path).await);
    }
    for method in ["PATCH", "DELETE"] {
        act(method, &bob.id, "").await.expect_error(403, "insufficient_permissions");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn support_sends_mails_within_the_limits_and_sees_no_link() {
    let product = Product::new().await;
    let path = format!("/users/{}", product.bob.id);
    let mail = async |kind: &str| {
        product.call(&format!("POST {path}/mails"), json!({ "kind": kind })).await
    };
    for (kind, page) in [
        ("password_reset", "/ui/reset"),
        ("verification", "/ui/verify"),
        ("magic_link", "/ui/magic-link"),
    ] {
        let outbox =
            async || data(product.server.get("/admin/outbox", &product.server.operator).await);
        let count = |outbox: Value| {
            let is_wanted = |one: &&Value| {
                one["to"] == "bob@example.com" && text(&one["links"][0]).contains(page)
            };
            outbox["mails"].as_array().unwrap().iter().filter(is_wanted).count()
        };
        let before = count(outbox().await);
        let sent = mail(kind).await;
        assert_eq!((sent.status, sent.json().get("data")), (202, None), "{sent:?}");
        assert_eq!(count(outbox().await), before + 1, "{kind}");
    }
    // The public endpoint sends the same mail, but without an event.
    product.must("POST /auth/password/forgot", json!({ "email": "bob@example.com" })).await;
    let filter = json!({ "eventType": "user.mail_sent", "userId": product.bob.id });
    let events = product.must("POST /audit/events", filter).await;
    let details = events["events"].as_array().unwrap().iter().map(|event| &event["details"]);
    let by_key = details.filter(|details| text(&details["actor"]).starts_with("key_"));
    let kinds: Value = by_key.map(|details| details["kind"].clone()).collect();
    assert_eq!(kinds, json!(["magic_link", "verification", "password_reset"]));
    assert_eq!(events["totalCount"], 3);
    for status in [202, 429] {
        assert_eq!(mail("password_reset").await.status, status);
    }
    mail("invitation").await.expect_error(400, "validation_error");
    product.must(&format!("PATCH {path}"), json!({ "emailVerified": true })).await;
    mail("verification").await.expect_error(400, "validation_error");
    product.must(&format!("POST {path}/suspend"), json!({})).await;
    mail("magic_link").await.expect_error(400, "validation_error");
}

/// Sends the resource of Bob from the directory of Acme.
pub(super) async fn provision_bob(product: &Product, is_active: bool) {
    let request = http::Request::put(format!("/scim/v2/Users/{}", product.bob.id))
        .header("x-api-key", &product.server.secret)
        .header("x-organization-id", &product.acme);
    let resource = json!({ "userName": "bob@example.com", "title": "Buyer", "active": is_active });
    let response = product.server.send(request, &resource).await;
    assert_eq!(response.status, 200, "{response:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_login_check_names_the_directory_that_has_deactivated_a_guest_or_an_employee() {
    let product = Product::new().await;
    let check = format!("/users/{}/login-check", product.bob.id);
    for (code, object) in [("membership_suspended", "membership"), ("account_suspended", "user")] {
        if object == "user" {
            product
                .must("POST ~/domains", json!({ "domain": "example.com", "verified": true }))
                .await;
        }
        provision_bob(&product, false).await;
        let blocker = json!({
            "code": code, "organizationId": product.acme, "directory": "scim",
            "message": format!("The SCIM directory of Acme has deactivated the {object}"),
        });
        assert_eq!(product.get(&check).await["blockers"], json!([blocker]));
        provision_bob(&product, true).await;
        assert_eq!(product.get(&check).await["blockers"], json!([]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn support_exports_the_same_data_as_the_user() {
    let product = Product::new().await;
    let bob = &product.bob;
    provision_bob(&product, true).await;
    let group = product.must("POST /groups", json!({ "name": "Beta" })).await;
    product
        .must(&format!("PUT /groups/{}/members/{}", text(&group["id"]), bob.id), json!({}))
        .await;

    let mut own = data(product.server.get("/users/me/export", &bob.token).await);
    let membership = &own["organizations"][0];
    assert_eq!((&membership["name"], &membership["roles"]), (&json!("Acme"), &json!(["member"])));
    assert_eq!(own["directories"][0]["attributes"]["title"], "Buyer");
    assert_eq!(own["groups"], json!(["Beta"]));
    assert!(!own.to_string().contains("alice@"));

    let key = product.key_with(&["users:support"]).await;
    let line = format!("GET /users/{}/export", bob.id);
    let mut by_support = data(product.send(&key, &line, Value::Null).await);
    // Only the user's own request has a current session.
    assert_eq!(by_support["sessions"].take()[0]["id"], own["sessions"].take()[0]["id"]);
    assert_eq!(by_support, own);
    assert_eq!(product.send(&product.alice.token, &line, Value::Null).await.status, 403);
    let unknown = "GET /users/usr_01jhmz5ajs9p9tbgc0n4d5x9xq/export";
    product.call(unknown, Value::Null).await.expect_error(404, "resource_not_found");
}
