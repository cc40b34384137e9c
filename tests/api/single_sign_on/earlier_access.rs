//! Connections activate nothing that has ended, or that was meant for another person.

use janua_tests::Session;
use janua_tests::users::PASSWORD;
use reqwest::Method;

use super::*;

#[tokio::test]
async fn a_later_login_restores_no_login_that_has_ended_with_its_connection() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    node.configure(json!({ "terms": { "version": "v1" } })).await;
    let begin = async || {
        let login = sign_in(&node, &issuer, &connection, &corp.employee("ada")).await;
        json!({ "tempToken": login.expect("a login").text_of("tempToken"), "version": "v1" })
    };
    let ended = begin().await;
    let path = format!("/connections/{}", id(&connection));
    for is_enabled in [false, true] {
        corp.send(Method::PATCH, &path, json!({ "enabled": is_enabled })).await.expect_ok(200);
    }
    let later = begin().await;
    node.api.post("/auth/login/terms", ended).await.expect_http(401);
    node.api.post("/auth/login/terms", later).await.expect_ok(200);
}

#[tokio::test]
async fn the_address_of_a_login_activates_no_group_of_the_former_address() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let registered = node.api.registration(&format!("hire@{}", corp.domain), PASSWORD).await;
    let user = registered.text_of("user.id");
    let session = Session::of(&node.api, registered.data());
    let members = format!("/organizations/{}/members", corp.id);
    node.manage(Method::POST, &members, json!({ "userId": user, "role": "member" }))
        .await
        .expect_ok(201);
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "finance" })).await.text_of("id");
    node.manage(Method::PUT, &format!("/groups/{group}/members/{user}"), Value::Null)
        .await
        .expect_ok(200);
    // With another verified address, the link would be refused.
    let mut unverified = corp.employee("mallory");
    unverified["email_verified"] = false.into();
    guests::link(&session, &issuer, &connection, &unverified).await;
    let login =
        sign_in(&node, &issuer, &connection, &corp.employee("mallory")).await.expect("a login");
    assert_eq!(login.text_of("user.id"), user);
    let groups = Session::of(&node.api, login.data()).get("/users/me/groups").await.expect_ok(200);
    assert!(!groups.text.contains("finance"));
}
