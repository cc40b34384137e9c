//! An import that changes the credentials of an account resets it, and names what has ended.

use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::second_factors::App;

use super::*;

/// bcrypt of [`IMPORTED_PASSWORD`].
const HASH: &str = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
const IMPORTED_PASSWORD: &str = "lantern-ada-42";

/// Overwrites an account with a line that has these further fields, and returns its result.
async fn overwrite(node: &Node, user: &User, mut line: Value) -> Value {
    line["id"] = user.id.as_str().into();
    line["email"] = user.email.as_str().into();
    line["passwordHash"] = HASH.into();
    let request = node.server(Method::POST, "/users/import?overwrite=true&report=true");
    let request = request.header("content-type", "application/x-ndjson").body(line.to_string());
    answer(request).await.expect_ok(200).data()["results"][0].clone()
}

fn ended(result: &Value) -> &str {
    assert_eq!(result["errors"][0]["code"], "account_reset", "{result}");
    let message = result["errors"][0]["message"].as_str().expect("a text");
    message.split_once("Ended: ").expect("a list").1
}

#[tokio::test]
async fn an_undo_link_does_not_hide_the_factor_of_a_thief_from_an_import() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let undo = change_address(&node, &alice, "thief@example.com").await;
    alice.enrol_app().await;
    node.api.post("/auth/verify-email", undo).await.expect_ok(200);

    assert_eq!(ended(&overwrite(&node, &alice, json!({})).await), "the authenticator app");
    let login = node.api.login(&alice.email, IMPORTED_PASSWORD).await.expect_ok(200);
    Session::of(&node.api, login.data()).expect_active().await;
}

#[tokio::test]
async fn an_imported_app_stays_one_with_backup_codes() {
    let node = Node::start().await;
    let alice = node.register_verified("alice").await;
    let secret = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP";
    overwrite(&node, &alice, json!({ "totpSecret": secret })).await;
    let alice = User { password: IMPORTED_PASSWORD.into(), ..alice };
    let mut app = App::with_secret(secret);
    let session = alice.log_in_with(&mut app).await;
    let body = json!({ "password": alice.password });
    session.post("/users/me/mfa/backup-codes", body).await.expect_ok(200);

    let result = overwrite(&node, &alice, json!({})).await;
    assert_eq!(ended(&result), "sessions, the authenticator app");
    node.api.login(&alice.email, IMPORTED_PASSWORD).await.expect_error(403, "account_suspended");
}

#[tokio::test]
async fn the_report_names_what_an_owner_had_set_up() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let issuer = Issuer::start().await;
    let alice = node.register_verified("alice").await;
    let id = alice.session.creates_organization("Acme").await;
    let connection = json!({ "type": "oidc", "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": SECRET });
    for (path, body) in [("connections", connection), ("scim/token", json!({}))] {
        alice.session.post(&format!("/organizations/{id}/{path}"), body).await.expect_ok(201);
    }
    let result = overwrite(&node, &alice, json!({})).await;
    assert_eq!(ended(&result), "connections (disabled), SCIM tokens, sessions");
    assert_eq!(result["suspended"], Value::Null);
}
