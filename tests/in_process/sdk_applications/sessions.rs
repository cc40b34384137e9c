//! The end of an application's sessions.

use super::*;

#[tokio::test]
async fn a_later_denial_ends_that_session_for_good_and_no_other() {
    let (server, alice) = start().await;
    let group = text(&manage(&server, "POST /groups", json!({ "name": "staff" })).await["id"]);
    let membership = format!("/groups/{group}/members/{alice}");
    manage(&server, &format!("PUT {membership}"), json!({})).await;
    let access = json!({ "allow": { "groupIds": [group] }, "mfa": null, "allowedIpRanges": [] });
    let shop = Shop::create(&server, json!({ "access": access })).await;
    let blog = Shop::create(&server, json!({ "sdk": { "origin": "https://blog.example" } })).await;
    let mut browser = signed_in(&server, ALICE).await;
    let others = [blog.open(&mut browser).await, server.log_in(ALICE).await];

    let patch = format!("PATCH /clients/{}", shop.id);
    let restore = (patch.clone(), json!({ "access": access, "enabled": true }));
    let narrowed = |fields: Value| [(patch.clone(), fields), restore.clone()];
    for [(line, body), (undo, former)] in [
        [(format!("DELETE {membership}"), Value::Null), (format!("PUT {membership}"), json!({}))],
        narrowed(json!({ "access": { "allow": {} } })),
        narrowed(json!({ "access": { "mfa": "required" } })),
        narrowed(json!({ "access": { "allowedIpRanges": ["10.0.0.0/8"] } })),
        narrowed(json!({ "enabled": false })),
    ] {
        let used = shop.open(&mut browser).await;
        let unused = shop.open(&mut browser).await;
        // The second check comes from the cache.
        for _ in 0..2 {
            data(&check(&server, &used).await);
        }
        manage(&server, &line, body).await;
        check(&server, &used).await.expect_error(401, "session_revoked");
        manage(&server, &undo, former).await;
        for login in [&used, &unused] {
            check(&server, login).await.expect_error(401, "session_revoked");
            refresh(&server, login).await.expect_error(401, "session_revoked");
        }
    }
    let last = shop.open(&mut browser).await;
    shop.change(json!({ "name": "Store", "access": { "allow": { "userIds": [alice] } } })).await;
    data(&check(&server, &last).await);
    manage(&server, &format!("DELETE /clients/{}", shop.id), Value::Null).await;
    // The browser, and the two others.
    let listed = data(&server.get("/sessions", &token(&others[0])).await);
    assert_eq!(listed["sessions"].as_array().unwrap().len(), 3, "{listed}");
    check(&server, &last).await.expect_error(401, "session_revoked");
    for login in &others {
        data(&refresh(&server, login).await);
    }
}

#[tokio::test]
async fn a_session_ends_with_the_organization_or_the_proof_that_has_admitted_it() {
    let (server, _) = start().await;
    let bob = text(&server.register("bob@example.com").await["user"]["id"]);
    let verify = async |is_verified: bool| {
        manage(&server, &format!("PATCH /users/{bob}"), json!({ "emailVerified": is_verified }))
            .await
    };
    verify(true).await;
    let acme = json!({ "name": "Acme", "slug": "acme", "ownerId": bob });
    let acme = text(&manage(&server, "POST /organizations", acme).await["id"]);
    let group = text(&manage(&server, "POST /groups", json!({ "name": "staff" })).await["id"]);
    manage(&server, &format!("PUT /groups/{group}/members/{bob}"), json!({})).await;
    let shop = Shop::create(&server, json!({})).await;
    let mut browser = signed_in(&server, "bob@example.com").await;

    shop.allow(json!({ "organizationIds": [acme] })).await;
    let login = shop.open(&mut browser).await;
    manage(&server, &format!("DELETE /organizations/{acme}"), Value::Null).await;
    refresh(&server, &login).await.expect_error(401, "session_revoked");

    shop.allow(json!({ "groupIds": [group] })).await;
    let login = shop.open(&mut browser).await;
    verify(false).await;
    verify(true).await;
    check(&server, &login).await.expect_error(401, "session_revoked");
}

/// A change of an organization's rules starts no review, so only the use of the session can notice it.
#[tokio::test]
async fn a_check_or_refresh_that_notices_a_denial_makes_it_final() {
    let (server, alice) = start().await;
    configure(&server, json!({ "impersonation": { "enabled": true } })).await;
    let acme = json!({ "name": "Acme", "slug": "acme", "ownerId": alice });
    let acme = text(&manage(&server, "POST /organizations", acme).await["id"]);
    let access = json!({ "allow": { "organizationIds": [acme] }, "impersonation": true });
    let shop = Shop::create(&server, json!({ "access": access })).await;
    let allow = async |is_allowed: bool| {
        let rules = json!({ "settings": { "allowImpersonation": is_allowed } });
        manage(&server, &format!("PATCH /organizations/{acme}"), rules).await
    };
    let enter = async || data(&shop.exchange(&code_of(&impersonate(&server, &alice).await)).await);
    let checked = enter().await;
    let refreshed = enter().await;
    data(&check(&server, &checked).await);
    for is_allowed in [false, true] {
        allow(is_allowed).await;
        check(&server, &checked).await.expect_error(401, "session_revoked");
        refresh(&server, &refreshed).await.expect_error(401, "session_revoked");
    }
    data(&check(&server, &enter().await).await);
}
