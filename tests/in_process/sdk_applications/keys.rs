//! The secret key of an application.

use super::*;
use crate::clock::Machine;

async fn verify(server: &TestServer, key: &str, body: Value) -> TestResponse {
    with_key(server, key, "POST /access-keys/verify", body).await
}

async fn status(server: &TestServer, key: &str) -> u16 {
    verify(server, key, json!({ "key": "jak_1_unknown" })).await.status
}

#[tokio::test]
async fn the_key_is_a_limited_one_that_ends_with_its_client() {
    let (server, _) = start().await;
    let before = manage(&server, "GET /api-keys", Value::Null).await["total"].take();
    let shop = Shop::create(&server, json!({})).await;
    assert_eq!(manage(&server, "GET /api-keys", Value::Null).await["total"], before);
    let as_key = format!("DELETE /api-keys/{}", shop.id.replace("cli_", "key_"));
    attempt(&server, &as_key, Value::Null).await.expect_error(404, "resource_not_found");
    for line in ["GET /users", "GET /clients", "GET /api-keys"] {
        let response = with_key(&server, &shop.key, line, Value::Null).await;
        response.expect_error(403, "insufficient_permissions");
    }
    for (is_enabled, expected) in [(false, 401), (true, 200)] {
        shop.change(json!({ "enabled": is_enabled })).await;
        assert_eq!(status(&server, &shop.key).await, expected);
    }
    manage(&server, &format!("DELETE /clients/{}", shop.id), Value::Null).await;
    assert_eq!(status(&server, &shop.key).await, 401);
}

#[tokio::test]
async fn the_previous_key_works_for_a_day_after_a_rotation() {
    let machine = Machine::default();
    let server = machine.server().await;
    let shop = Shop::create(&server, json!({})).await;
    let rotate = async || {
        let line = format!("POST /clients/{}/rotate-secret", shop.id);
        let rotated = manage(&server, &line, Value::Null).await;
        assert_eq!(rotated.as_object().unwrap().len(), 1, "{rotated}");
        text(&rotated["secretKey"])
    };
    let second = rotate().await;
    let third = rotate().await;
    let all = async || {
        let first = status(&server, &shop.key).await;
        [first, status(&server, &second).await, status(&server, &third).await]
    };
    machine.pass(24 * 3_600_000 - 1000);
    assert_eq!(all().await, [401, 200, 200]);
    machine.pass(2000);
    assert_eq!(all().await, [401, 401, 200]);
}

#[tokio::test]
async fn with_the_key_of_an_application_an_access_key_must_pass_its_rule() {
    let (server, alice) = start().await;
    configure(&server, json!({ "accessKeys": { "enabled": true } })).await;
    let session = token(&server.log_in(ALICE).await);
    let create = async |path: &str, body: Value| {
        data(&server.send(bearing(Request::post(path), &session), &body).await)
    };
    let acme =
        text(&create("/organizations", json!({ "name": "Acme", "slug": "acme" })).await["id"]);
    let personal = create("/users/me/access-keys", json!({ "name": "Laptop" })).await;
    let shared = json!({ "name": "CI", "role": "member" });
    let shared = create(&format!("/organizations/{acme}/access-keys"), shared).await;
    let shop = Shop::create(&server, json!({})).await;
    let ranges = json!({ "allow": null, "allowedIpRanges": ["10.0.0.0/8"] });
    for (access, address, expected) in [
        (json!({ "mfa": "required" }), None, [false, false]),
        (json!({ "mfa": "optional" }), None, [true, true]),
        (json!({ "allow": {} }), None, [false, false]),
        (json!({ "allow": { "userIds": [alice] } }), None, [true, false]),
        (json!({ "allow": { "organizationIds": [acme] } }), None, [true, true]),
        (ranges.clone(), None, [false, false]),
        (ranges.clone(), Some("203.0.113.7"), [false, false]),
        (ranges, Some("10.1.2.3"), [true, true]),
    ] {
        shop.change(json!({ "access": access })).await;
        for (key, is_valid) in [&personal, &shared].into_iter().zip(expected) {
            let body = json!({ "key": key["key"], "ipAddress": address });
            let by_application = data(&verify(&server, &shop.key, body.clone()).await);
            assert_eq!(by_application["valid"], is_valid, "{access} {address:?}");
            assert_eq!(data(&verify(&server, &server.secret, body).await)["valid"], true);
        }
    }
    // A key of the backend has no login that could lack a factor.
    shop.change(json!({ "access": { "mfa": "required", "allowedIpRanges": [] } })).await;
    let line = format!("POST /organizations/{acme}/access-keys");
    let issued = manage(&server, &line, json!({ "name": "Cron", "role": "member" })).await;
    let body = json!({ "key": issued["key"] });
    assert_eq!(data(&verify(&server, &shop.key, body).await)["valid"], true);
}

#[tokio::test]
async fn the_key_refreshes_only_the_sessions_of_its_application() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let blog = Shop::create(&server, json!({ "sdk": { "origin": "https://blog.example" } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    let refresh_at_shop = async |login: &Value| {
        with_key(&server, &shop.key, "POST /auth/refresh", refresh_token(login)).await
    };
    for foreign in [server.log_in(ALICE).await, blog.open(&mut browser).await] {
        refresh_at_shop(&foreign).await.expect_error(401, "invalid_token");
        data(&refresh(&server, &foreign).await);
    }
    data(&refresh_at_shop(&shop.open(&mut browser).await).await);
}

#[tokio::test]
async fn another_origin_ends_the_sessions_and_codes_of_the_former_one() {
    let (server, _) = start().await;
    let shop = Shop::create(&server, json!({})).await;
    let mut browser = signed_in(&server, ALICE).await;
    let login = shop.open(&mut browser).await;
    let code = code_of(&go_on(&mut browser, CALLBACK).await);
    shop.change(json!({ "name": "Store" })).await;
    data(&check(&server, &login).await);
    shop.change(json!({ "sdk": { "origin": "https://store.example" } })).await;
    check(&server, &login).await.expect_error(401, "session_revoked");
    shop.exchange(&code).await.expect_error(403, "access_denied");
}

#[tokio::test]
async fn an_application_that_requires_a_verified_address_admits_no_key_without_one() {
    let (server, alice) = start().await;
    configure(&server, json!({ "accessKeys": { "enabled": true } })).await;
    let shop = Shop::create(&server, json!({ "requireVerifiedEmail": true })).await;
    let acme = json!({ "name": "Acme", "slug": "acme", "ownerId": alice });
    let acme = manage(&server, "POST /organizations", acme).await;
    for is_verified in [false, true] {
        manage(&server, &format!("PATCH /users/{alice}"), json!({ "emailVerified": is_verified }))
            .await;
        for organization in [&Value::Null, &acme["id"]] {
            let fields = json!({ "name": "Script", "organizationId": organization });
            let key = manage(&server, &format!("POST /users/{alice}/access-keys"), fields).await;
            let verified = verify(&server, &shop.key, json!({ "key": key["key"] })).await;
            assert_eq!(data(&verified)["valid"], is_verified, "{organization}");
        }
    }
}
