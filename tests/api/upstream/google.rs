//! Google, which answers only for the mailboxes that it hosts.

use janua_tests::issuer::Issuer;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{PAGE, changed, configure};

async fn scene() -> (Node, Issuer) {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("google", Node::prepare()).start().await;
    configure(&node, json!({ "redirectUrls": [PAGE] })).await;
    (node, issuer)
}

async fn sign_in(node: &Node, issuer: &Issuer, claims: &Value) -> Response {
    let (path, body) = issuer.callback(&node.api, "google", claims).await;
    node.api.post(&path, body).await
}

#[tokio::test]
async fn only_an_address_of_gmail_or_workspace_opens_the_account_with_that_address() {
    let (node, issuer) = scene().await;
    for (email, more, is_admitted) in [
        ("ada@example.com", json!({}), false),
        ("bo@example.com", json!({ "hd": "" }), false),
        ("cy@notgmail.com", json!({}), false),
        ("di@gmail.com", json!({ "email_verified": false }), false),
        ("ed@gmail.com", json!({ "email": "Ed@GMail.com" }), true),
        ("flo@googlemail.com", json!({}), true),
        ("gus@example.com", json!({ "hd": "example.com" }), true),
    ] {
        let user = json!({ "email": email, "emailVerified": true });
        let id = node.manage(Method::POST, "/users", user).await.expect_ok(201).text_of("id");
        let claims = json!({ "sub": id, "email": email, "email_verified": true });
        let login = sign_in(&node, &issuer, &changed(&claims, more)).await;
        if is_admitted {
            assert_eq!(login.expect_ok(200).text_of("user.id"), id);
        } else {
            login.expect_error(409, "account_link_required");
        }
    }
}

#[tokio::test]
async fn a_linked_account_signs_in_with_any_address() {
    let (node, issuer) = scene().await;
    let ada = node.register_verified("ada").await;
    let claims = json!({ "sub": "ada", "email": ada.email, "email_verified": true });
    let workspace = changed(&claims, json!({ "hd": "example.com" }));
    for claims in [workspace, claims] {
        let login = sign_in(&node, &issuer, &claims).await;
        assert_eq!(login.expect_ok(200).text_of("user.id"), ada.id);
    }
}
