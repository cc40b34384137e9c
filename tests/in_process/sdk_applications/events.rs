//! Events that an application records for its visitors, with its own key.

use super::*;

#[tokio::test]
async fn the_key_of_an_application_records_only_for_its_own_session() {
    let (server, alice) = start().await;
    let bob = create_user(&server, "bob@example.com").await;
    let create = async |name: &str| {
        let organization = json!({ "name": name, "ownerId": alice });
        text(&manage(&server, "POST /organizations", organization).await["id"])
    };
    let acme = create("Acme").await;
    let shop = Shop::create(&server, json!({})).await;
    let other = json!({ "name": "Blog", "sdk": { "origin": "https://blog.example.com" } });
    let blog = Shop::create(&server, other).await;
    let login = token(&shop.open(&mut signed_in(&server, ALICE).await).await);
    let globex = create("Globex").await;
    let record = async |key: &str, token: Option<&str>, organization: &str, event: Value| {
        let request = Request::post(format!("/organizations/{organization}/events"));
        let request = match token {
            Some(token) => bearing(request.header("x-janua-application-key", key), token),
            None => request.header("x-api-key", key),
        };
        server.send(request, &json!({ "events": [event] })).await
    };
    let event = || json!({ "type": "cart.filled" });
    data(&record(&shop.key, Some(&login), &acme, event()).await);

    let plain = token(&server.log_in(ALICE).await);
    for refused in [
        record(&shop.key, None, &acme, event()).await,
        record(&shop.key, Some(&login), &acme, json!({ "type": "a", "userId": bob })).await,
        record(&shop.key, Some(&login), &globex, event()).await,
        record(&shop.key, Some(&plain), &acme, event()).await,
        record(&blog.key, Some(&login), &acme, event()).await,
        record(&server.publishable, Some(&login), &acme, event()).await,
    ] {
        refused.expect_error(403, "insufficient_permissions");
    }
    let found = manage(&server, "POST /audit/events", json!({ "eventType": "app.*" })).await;
    assert_eq!(found["totalCount"], 1);
    let recorded = &found["events"][0];
    assert_eq!((&recorded["userId"], &recorded["details"]), (&json!(alice), &json!({})));
}
