//! A developer calls every endpoint of the API reference, in its order, at three nodes in turn. The leader of the
//! tenant is killed on the way, and returns later. Only the deletion of the account leaves the order: it comes last.

mod client;

use janua_tests::browser::{location, parameter};
use janua_tests::cluster::Cluster;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::{App, Authenticator, Node, Response, WebhookReceiver};
use serde_json::{Value, json};

use self::client::Client;

/// Token of a request without credentials.
const ANONYMOUS: &str = "";
// Values in the examples of the reference.
const EMAIL: &str = "user@example.com";
const INVITED_EMAIL: &str = "newuser@example.com";
const PASSWORD: &str = "SecurePassword123!";
const NEW_PASSWORD: &str = "NewPassword456!";

/// A user with the tokens of one session.
struct Login {
    id: String,
    token: String,
    refresh_token: String,
}

impl Login {
    fn of(response: &Response) -> Self {
        Self {
            id: response.text_of("user.id"),
            token: response.text_of("session.accessToken"),
            refresh_token: response.text_of("session.refreshToken"),
        }
    }
}

#[tokio::test]
async fn every_endpoint_of_the_reference_works_while_the_leader_is_killed() {
    let issuer = Issuer::start().await;
    let base = issuer.base().to_owned();
    let setup = move || {
        Issuer::known_at(&base, "acme", Node::with("outbound.allow_private_addresses", true))
    };
    let cluster = Cluster::with_setup(3, 4, Box::new(setup)).await;
    cluster.node(1).configure(json!({ "redirectUrls": [PAGE], "magicLinkSignup": true })).await;
    let secret_key = cluster.node(1).keys().secret;
    let client = &mut Client::new(&cluster);

    let user = register_and_log_in(client).await;
    let colleague = follow_magic_link(client).await;
    let mut passkey = register_passkey(client, &user).await;
    let second = log_in_with_passkey(client, &mut passkey).await;
    assert_eq!(second.id, user.id);
    refresh_and_log_out(client, &second).await;
    manage_account(client, &user).await;

    let leader = cluster.leader_of_the_default_tenant().await;
    cluster.node(leader).kill_9();
    client.killed = Some(leader);
    client.expect_revoked(&second.token).await;
    let organization = create_organization(client, &user).await;
    manage_members(client, &user, &colleague).await;
    manage_roles(client, &user, &organization).await;

    cluster.node(leader).restart().await;
    client.killed = None;
    revoke_sessions(client, &user, &mut passkey).await;
    log_in_upstream(client, &issuer).await;
    audit_and_provision(client, &secret_key, &user).await;
    delete_account_with_webhook(client, &secret_key, &user).await;

    let missed = client.missed_endpoints();
    assert!(missed.is_empty(), "endpoints without a call: {missed:?}");
}

/// Returns one text field of each item in a list of the response.
fn column<'a>(response: &'a Response, list: &str, field: &str) -> Vec<&'a str> {
    let items = response.data()[list].as_array().expect("a list");
    items.iter().map(|item| item[field].as_str().expect("a text")).collect()
}

async fn register_and_log_in(client: &mut Client<'_>) -> Login {
    let id = client.call(ANONYMOUS, "POST /auth/register").await.text_of("user.id");
    let user = Login::of(&client.call(ANONYMOUS, "POST /auth/login").await);
    assert_eq!(user.id, id);

    let body = json!({ "password": PASSWORD });
    let enrolled = client.send(&user.token, "POST /users/me/mfa/totp/enroll", body).await;
    let mut app = App::with_secret(&enrolled.text_of("secret"));
    // The first code may expire within seconds.
    app.code().await;
    let body = json!({ "code": app.code().await });
    let enabled = client.send(&user.token, "POST /users/me/mfa/totp/verify", body).await;
    let code = enabled.expect_ok(200).data()["backupCodes"][0].clone();
    let pending = client.call(ANONYMOUS, "POST /auth/login").await.text_of("tempToken");
    let fields = json!({ "tempToken": pending, "method": "backup_code", "code": code });
    let completed = client.call_with(ANONYMOUS, "POST /auth/login/mfa", fields).await;
    Login {
        id,
        token: completed.text_of("session.accessToken"),
        refresh_token: completed.text_of("session.refreshToken"),
    }
}

/// Signs up a second user. The link would remove the password of the first one, whose email address is unverified.
async fn follow_magic_link(client: &mut Client<'_>) -> Login {
    let fields = json!({ "email": INVITED_EMAIL });
    client.call_with(ANONYMOUS, "POST /auth/magic-link/send", fields).await;
    let token = client.mailed_token(INVITED_EMAIL).await;
    let line = format!("GET /auth/magic-link/verify?token={token}");
    let verified = client.call(ANONYMOUS, &line).await;
    assert_eq!(verified.text_of("user.email"), INVITED_EMAIL);
    Login::of(&verified)
}

async fn register_passkey(client: &mut Client<'_>, user: &Login) -> Authenticator {
    let mut passkey = Authenticator::new();
    let options = client.call(&user.token, "POST /auth/passkeys/register/begin").await;
    let fields = passkey.create_passkey(options.data());
    let done = client.call_with(&user.token, "POST /auth/passkeys/register/complete", fields).await;
    assert_eq!(done.data()["verified"], true);
    passkey
}

async fn log_in_with_passkey(client: &mut Client<'_>, passkey: &mut Authenticator) -> Login {
    let options = client.call(ANONYMOUS, "POST /auth/passkeys/authenticate/begin").await;
    let line = "POST /auth/passkeys/authenticate/complete";
    Login::of(&client.call_with(ANONYMOUS, line, passkey.sign(options.data())).await)
}

async fn refresh_and_log_out(client: &mut Client<'_>, login: &Login) {
    let fields = json!({ "refreshToken": login.refresh_token });
    let refreshed = client.call_with(ANONYMOUS, "POST /auth/refresh", fields).await;
    assert_ne!(refreshed.text_of("refreshToken"), login.refresh_token);
    let token = refreshed.text_of("accessToken");
    let fields = json!({ "refreshToken": refreshed.text_of("refreshToken") });
    client.call_with(&token, "POST /auth/logout", fields).await;
    client.expect_revoked(&token).await;
}

async fn manage_account(client: &mut Client<'_>, user: &Login) {
    assert_eq!(client.call(&user.token, "GET /users/me").await.text_of("firstName"), "John");
    client.call(&user.token, "PUT /users/me").await;
    let fields = json!({ "currentPassword": PASSWORD });
    client.call_with(&user.token, "POST /users/me/change-password", fields).await;
    client.call_with(ANONYMOUS, "POST /auth/login", json!({ "password": NEW_PASSWORD })).await;
    client.call(&user.token, "POST /users/me/verify-email/send").await;
    let fields = json!({ "token": client.mailed_token(EMAIL).await });
    client.call_with(&user.token, "POST /users/me/verify-email/confirm", fields).await;
    let profile = client.call(&user.token, "GET /users/me").await;
    assert_eq!(profile.text_of("firstName"), "Jane");
    assert_eq!(profile.data()["emailVerified"], true);
}

async fn create_organization(client: &mut Client<'_>, user: &Login) -> String {
    assert_eq!(client.call(&user.token, "GET /organizations").await.data()["totalCount"], 0);
    // The settings of the examples would exclude the invited user.
    let fields = json!({ "settings": {} });
    let created = client.call_with(&user.token, "POST /organizations", fields.clone()).await;
    client.parameters.insert("{orgId}", created.text_of("id"));
    let found = client.call(&user.token, "GET /organizations/{orgId}").await;
    assert_eq!(found.text_of("name"), "My Organization");
    client.call_with(&user.token, "PUT /organizations/{orgId}", fields).await;
    let listed = client.call(&user.token, "GET /organizations").await;
    assert_eq!(column(&listed, "organizations", "name"), ["Acme Corporation"]);
    created.text_of("id")
}

async fn manage_members(client: &mut Client<'_>, user: &Login, colleague: &Login) {
    let list = "GET /organizations/{orgId}/members";
    assert_eq!(column(&client.call(&user.token, list).await, "members", "role"), ["owner"]);
    client.call(&user.token, "POST /organizations/{orgId}/invites").await;
    let body = json!({ "token": client.mailed_token(INVITED_EMAIL).await });
    client.send(&colleague.token, "POST /organizations/invites/accept", body).await.expect_ok(200);
    client.parameters.insert("{userId}", colleague.id.clone());
    client.call(&user.token, "POST /organizations/{orgId}/members/{userId}/role").await;
    assert!(column(&client.call(&user.token, list).await, "members", "role").contains(&"admin"));
    client.call(&user.token, "DELETE /organizations/{orgId}/members/{userId}").await;
    assert_eq!(column(&client.call(&user.token, list).await, "members", "email"), [EMAIL]);
}

async fn manage_roles(client: &mut Client<'_>, user: &Login, organization: &str) {
    let before = client.call(&user.token, "GET /roles").await;
    let role = client.call(&user.token, "POST /roles").await.text_of("id");
    let after = client.call(&user.token, "GET /roles").await;
    assert!(!column(&before, "roles", "id").contains(&role.as_str()));
    assert!(column(&after, "roles", "id").contains(&role.as_str()));
    let permissions = client.call(&user.token, "GET /permissions").await;
    assert!(column(&permissions, "permissions", "id").contains(&"users:read"));
    client.parameters.insert("{userId}", user.id.clone());
    let fields = json!({ "context": { "organizationId": organization } });
    let line = "POST /users/{userId}/permissions/check";
    let checked = client.call_with(&user.token, line, fields).await;
    assert_eq!(checked.data()["results"][0]["granted"], true);
}

async fn revoke_sessions(client: &mut Client<'_>, user: &Login, passkey: &mut Authenticator) {
    let laptop = log_in_with_passkey(client, passkey).await;
    let phone = log_in_with_passkey(client, passkey).await;
    let listed = client.call(&laptop.token, "GET /sessions").await;
    let sessions = listed.data()["sessions"].as_array().expect("a list");
    let current = sessions.iter().find(|session| session["isCurrent"] == true).expect("a session");
    client.parameters.insert("{sessionId}", current["id"].as_str().expect("an id").to_owned());
    client.call(&user.token, "DELETE /sessions/{sessionId}").await;
    client.expect_revoked(&laptop.token).await;
    assert_eq!(client.call(&user.token, "DELETE /sessions").await.data()["revokedCount"], 1);
    client.expect_revoked(&phone.token).await;
}

async fn log_in_upstream(client: &mut Client<'_>, issuer: &Issuer) {
    let providers = client.call(ANONYMOUS, "GET /auth/oauth/providers").await;
    assert!(column(&providers, "providers", "id").contains(&"acme"));
    client.parameters.insert("{provider}", "acme".to_owned());
    let line = format!("GET /auth/oauth/{{provider}}?redirect_uri={PAGE}");
    let started = client.call(ANONYMOUS, &line).await;
    let claims = json!({ "sub": "carol", "email": "carol@example.com", "email_verified": true });
    let back = issuer.approve(&location(&started), &claims);
    let fields = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
    let done = client.call_with(ANONYMOUS, "POST /auth/oauth/{provider}/callback", fields).await;
    let profile = client.call(&Login::of(&done).token, "GET /users/me").await;
    assert_eq!(profile.text_of("email"), "carol@example.com");
}

async fn audit_and_provision(client: &mut Client<'_>, secret_key: &str, user: &Login) {
    // The killed leader has recorded this event.
    let fields = json!({ "eventType": "user.created", "userId": user.id, "endDate": null });
    let found = client.call_with(secret_key, "POST /audit/events", fields).await;
    assert_eq!(column(&found, "events", "eventType"), ["user.created"]);
    let created = client.call(secret_key, "POST /scim/v2/Users").await;
    let line = format!("GET /users/{}", created.body["id"].as_str().expect("an id"));
    let provisioned = client.send(secret_key, &line, Value::Null).await;
    assert_eq!(provisioned.text_of("email"), "john.doe@acme.com");
}

async fn delete_account_with_webhook(client: &mut Client<'_>, secret_key: &str, user: &Login) {
    let receiver = WebhookReceiver::start().await;
    let secret = "whsec_of-the-journey";
    let fields = json!({ "url": receiver.url(), "events": ["user.deleted"], "secret": secret });
    client.call_with(secret_key, "POST /webhooks", fields).await;
    client.call_with(&user.token, "DELETE /users/me", json!({ "password": NEW_PASSWORD })).await;
    client.expect_revoked(&user.token).await;
    let delivery = receiver.call(0).await;
    assert!(delivery.is_signed_with(secret));
    assert_eq!(delivery.body["data"]["object"]["id"], user.id);
}
