//! An organization that has lost a domain keeps no account from the reader of its mailbox.

use janua_tests::Session;
use janua_tests::node::answer;
use janua_tests::second_factors::App;
use janua_tests::users::PASSWORD;
use reqwest::Method;

use super::*;

const DISOWN: &str = "/auth/login/mfa/disown";

async fn scim(node: &Node, corp: &Customer, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.request(method, &format!("/scim/v2/Users{path}"));
    let request = request.bearer_auth(&corp.owner.session.access_token);
    answer(request.header("X-Organization-ID", &corp.id).json(&body)).await
}

async fn remove_domain(corp: &Customer, domain: &str) {
    corp.send(Method::DELETE, &format!("/domains/{domain}"), json!({})).await.expect_ok(200);
}

async fn open_magic_link(node: &Node, email: &str) -> Response {
    let link = node.magic_link(email).await;
    let token = link["token"].as_str().expect("a token");
    node.api.get(&format!("/auth/magic-link/verify?token={token}")).await
}

#[tokio::test]
async fn the_mailbox_ends_the_suspension_of_a_former_manager_outside_its_organization() {
    let (node, _dns) = scene().await;
    let corp = Customer::create(&node, "corp").await;
    node.verifies_domain(&corp.id, "example.com").await;
    let mut users = Vec::new();
    for name in ["ada", "bob", "eve"] {
        let user = node.register_verified(name).await;
        let inactive = json!({ "userName": user.email, "active": false });
        scim(&node, &corp, Method::POST, "", inactive).await.expect_http(201);
        users.push(user);
    }
    let [ada, bob, eve] = &users[..] else { unreachable!() };
    node.manage(Method::POST, &format!("/users/{}/suspend", eve.id), json!({}))
        .await
        .expect_ok(200);
    let receives_reset = async |email: &str| {
        let before = node.mails_to(email).await.len();
        node.api.post("/auth/password/forgot", json!({ "email": email })).await.expect_ok(200);
        node.mails_to(email).await.len() > before
    };
    assert!(!receives_reset(&ada.email).await);

    remove_domain(&corp, "example.com").await;
    node.api.login(&ada.email, PASSWORD).await.expect_error(403, "account_suspended");
    assert!(receives_reset(&ada.email).await && !receives_reset(&eve.email).await);
    let (token, new) = (node.mail_to(&ada.email).await.token(), "A-second-river-41!");
    let reset = json!({ "token": token, "newPassword": new });
    node.api.post("/auth/password/reset", reset).await.expect_ok(200);
    for login in [node.api.login(&ada.email, new).await, open_magic_link(&node, &bob.email).await] {
        let session = Session::of(&node.api, login.expect_ok(200).data());
        let members = format!("/organizations/{}/members", corp.id);
        session.get(&members).await.expect_error(403, "account_suspended");
    }
}

#[tokio::test]
async fn the_mailbox_disowns_only_an_app_that_a_former_manager_may_have_enabled() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    node.verifies_domain(&corp.id, "example.com").await;
    let own = node.register_verified("own").await;
    own.enrol_app().await;
    let mut apps = Vec::new();
    for name in ["ada", "bob"] {
        let login = sign_in(&node, &issuer, &connection, &corp.employee(name)).await;
        let session = Session::of(&node.api, login.expect("a login").data());
        let prepared = session.post("/users/me/mfa/totp/enroll", json!({})).await.expect_ok(200);
        let mut app = App::with_secret(&prepared.text_of("secret"));
        let code = json!({ "code": app.code().await });
        session.post("/users/me/mfa/totp/verify", code).await.expect_ok(200);
        apps.push(app);
    }
    let disowns = async |email: &str| {
        let token = open_magic_link(&node, email).await.text_of("tempToken");
        node.api.post(DISOWN, json!({ "tempToken": token })).await
    };
    let [ada, bob] = ["ada", "bob"].map(|name| format!("{name}@{}", corp.domain));
    disowns(&ada).await.expect_http(404);

    remove_domain(&corp, &corp.domain).await;
    remove_domain(&corp, "example.com").await;
    disowns(&ada).await.expect_ok(200);
    disowns(&own.email).await.expect_http(404);
    let token = open_magic_link(&node, &bob).await.text_of("tempToken");
    node.api.send_code(&token, &apps[1].code().await).await.expect_ok(200);
    disowns(&bob).await.expect_http(404);
}

#[tokio::test]
async fn an_organization_moves_no_account_out_of_a_domain_that_it_has_verified_later() {
    let (node, dns) = scene().await;
    let (corp, issuer, connection) = connected(&node, &dns, "corp").await;
    let ada = node.register_verified("ada").await;
    node.verifies_domain(&corp.id, "example.com").await;
    let moved = format!("ada@{}", corp.domain);
    let mut claims = corp.employee("ada");
    for email in [&ada.email, &moved] {
        claims["email"] = json!(email);
        let login = sign_in(&node, &issuer, &connection, &claims).await.expect("a login");
        assert_eq!(login.text_of("user.email"), ada.email);
        let session = Session::of(&node.api, login.data());
        let change = json!({ "email": moved, "currentPassword": PASSWORD });
        answer(session.request(Method::PUT, "/users/me").json(&change))
            .await
            .expect_error(422, "email_domain_not_allowed");
    }

    let rename = async |id: &str, email: &str| {
        scim(&node, &corp, Method::PUT, &format!("/{id}"), json!({ "userName": email })).await
    };
    rename(&ada.id, &moved).await.expect_http(400);
    rename(&ada.id, "lovelace@example.com").await.expect_http(200);
    let bob = node.register_verified("bob").await;
    scim(&node, &corp, Method::POST, "", json!({ "userName": bob.email })).await.expect_http(201);
    rename(&bob.id, &format!("bob@{}", corp.domain)).await.expect_http(200);
}
