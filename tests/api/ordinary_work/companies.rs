//! Companies that set up a directory, replace its credentials, and change their domain, owner or identity provider.

use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use janua_tests::{User, WebhookReceiver};

use super::*;

/// Creates a secret key; returns its id and its value.
async fn create_key(node: &Node, scopes: &[&str]) -> (String, String) {
    let key = json!({ "name": "Backend", "type": "secret", "scopes": scopes });
    let created = node.manage(Method::POST, "/api-keys", key).await.expect_ok(201);
    (created.text_of("id"), created.text_of("key"))
}

async fn revoke_key(node: &Node, id: &str) {
    node.manage(Method::DELETE, &format!("/api-keys/{id}"), Value::Null).await.expect_ok(200);
}

async fn post_with_key(node: &Node, key: &str, path: &str) -> Response {
    let request = node.api.request(Method::POST, path).header("X-API-Key", key);
    answer(request.json(&json!({}))).await.expect_ok(201)
}

#[tokio::test]
async fn an_admin_is_refused_the_scim_token_when_she_asks_for_it() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let admin = node.register("admin").await;
    node.adds_member(&acme.customer.id, &admin, "admin").await;
    for resource in ["scim/token", "setup-links"] {
        let refused = admin.session.post(&acme.path(resource), json!({})).await;
        let refused = refused.expect_error(403, "insufficient_permissions");
        assert!(refused.text.contains("owner"), "the message names who can: {}", refused.text);
    }
}

#[tokio::test]
async fn entra_renames_a_user_who_then_signs_in_to_the_same_account_until_her_deactivation() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    for (name, has_signed_in) in [("ada", true), ("grace", false)] {
        let person = Person::new(name, &format!("{name}@acme.example"));
        let id = acme.entra().assign(&person).await;
        if has_signed_in {
            acme.sign_in(&person, &id).await;
        }
        let person = person.at(&format!("{name}.new@acme.example"));
        acme.entra().rename(&id, &person).await;
        let session = acme.sign_in(&person, &id).await;

        acme.entra().disable(&id).await;
        session.expect_revoked().await;
        acme.try_sign_in(&person).await.expect_error(403, "account_suspended");
    }
    assert_eq!(accounts(&node).await, ["ada.new@acme.example", "grace.new@acme.example"]);
}

#[tokio::test]
async fn the_token_from_the_setup_link_of_a_key_deletes_an_employee_who_is_signed_out() {
    let node = start_node().await;
    let mut acme = Company::create(&node, "acme").await;
    let (_, key) = create_key(&node, &["settings:write"]).await;
    let link = post_with_key(&node, &key, &acme.path("setup-links")).await.text_of("url");
    let mut staff = Visitor::open(&node, &link[link.find("/ui/").expect("a page")..]).await;
    staff.submit("/ui/setup", &[("action", "issue-scim-token")]).await;
    let shown = staff.page.text.split("<code>scim_").nth(1).expect("a token");
    acme.token = format!("scim_{}", shown.split('<').next().expect("a token"));

    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.entra().assign(&ada).await;
    let session = acme.sign_in(&ada, &id).await;
    acme.entra().delete(&id).await;
    session.me().await.expect_http(401);
    session.refresh().await.expect_http(401);
    assert!(accounts(&node).await.is_empty());
}

#[tokio::test]
async fn renames_work_after_the_key_of_a_token_is_revoked_and_after_the_token_is_replaced() {
    let node = start_node().await;
    let mut acme = Company::create(&node, "acme").await;
    let (key_id, key) = create_key(&node, &["scim:write"]).await;
    acme.token = post_with_key(&node, &key, &acme.path("scim/token")).await.text_of("token");
    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.okta().assign(&ada).await;

    revoke_key(&node, &key_id).await;
    let ada = ada.at("second@acme.example");
    acme.okta().update(&id, &ada).await.expect_status(200);
    acme.sign_in(&ada, &id).await;

    acme.replace_token().await;
    let ada = ada.at("third@acme.example");
    acme.okta().update(&id, &ada).await.expect_status(200);
    assert_eq!(accounts(&node).await, ["third@acme.example"]);
    acme.sign_in(&ada, &id).await;
}

#[tokio::test]
async fn renames_work_after_the_backend_has_replaced_the_key_of_its_own_directory() {
    let node = start_node().await;
    let entra = |token| Entra(ScimClient { api: node.api.clone(), token });
    let (first_id, first) = create_key(&node, &["scim:read", "scim:write"]).await;
    let ada = Person::new("Ada", "ada@acme.example");
    let id = entra(first).assign(&ada).await;
    let (_, second) = create_key(&node, &["scim:read", "scim:write"]).await;
    revoke_key(&node, &first_id).await;

    let ada = ada.at("lovelace@acme.example");
    entra(second).rename(&id, &ada).await;
    assert_eq!(accounts(&node).await, ["lovelace@acme.example"]);
    let login = node.api.post("/auth/magic-link/verify", node.magic_link(&ada.email).await).await;
    assert_eq!(login.expect_ok(200).text_of("user.id"), id);
}

#[tokio::test]
async fn a_company_changes_its_domain_and_its_early_employees_keep_their_accounts() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let ada = Person::new("Ada", "ada@acme.example");
    let bob = Person::new("Bob", "bob@acme.example");
    // The directory moves Ada. Bob is known only to the connection.
    let ada_id = acme.entra().assign(&ada).await;
    let session = acme.sign_in(&ada, &ada_id).await;
    let bob_id = acme.try_sign_in(&bob).await.expect_ok(200).text_of("user.id");

    node.verifies_domain(&acme.customer.id, "apex.example").await;
    let ada = ada.at("ada@apex.example");
    let bob = bob.at("bob@apex.example");
    acme.entra().rename(&ada_id, &ada).await;
    acme.sign_in(&bob, &bob_id).await;
    acme.remove_domain("acme.example", false).await.expect_ok(200);

    assert_eq!(acme.role_in(&session).await, "member");
    acme.sign_in(&ada, &ada_id).await;
    acme.sign_in(&bob, &bob_id).await;
    assert_eq!(accounts(&node).await, ["ada@apex.example", "bob@apex.example"]);
}

#[tokio::test]
async fn a_company_is_bought_and_its_employees_keep_their_accounts() {
    let node = start_node().await;
    let acme = Company::create(&node, "acme").await;
    let buyer = Company::create(&node, "buyer").await;
    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.okta().assign(&ada).await;
    let (mut passkey, _) = acme.sign_in(&ada, &id).await.register_passkey().await;

    acme.remove_domain("acme.example", true).await.expect_ok(200);
    node.verifies_domain(&buyer.customer.id, "acme.example").await;
    let ada = Person { id: "id-at-the-buyer".into(), ..ada };
    assert_eq!(buyer.entra().assign(&ada).await, id);
    let session = buyer.sign_in(&ada, &id).await;
    // The former directory is shut down, and the buyer moves her to its own domain.
    acme.okta().patch(&id, json!({ "active": false })).await;
    let ada = ada.at("ada@buyer.example");
    buyer.entra().rename(&id, &ada).await;

    assert_eq!(buyer.role_in(&session).await, "member");
    buyer.sign_in(&ada, &id).await;
    let signed = passkey.sign(&node.api.begin_passkey_login(json!({})).await);
    node.api.complete_passkey_login(signed).await.expect_ok(200);
    assert_eq!(accounts(&node).await, ["ada@buyer.example"]);
}

#[tokio::test]
async fn a_company_changes_from_okta_to_entra_and_its_employees_keep_their_accounts() {
    let node = start_node().await;
    let mut acme = Company::create(&node, "acme").await;
    let ada = Person::new("Ada", "ada@acme.example");
    let id = acme.okta().assign(&ada).await;
    acme.sign_in(&ada, &id).await;

    let former = format!("/connections/{}", acme.connection);
    acme.issuer = Issuer::start().await;
    acme.connection = acme.customer.connect(&acme.issuer, json!({})).await.text_of("id");
    acme.customer.send(Method::DELETE, &former, Value::Null).await.expect_ok(200);
    acme.replace_token().await;
    let ada = Person { id: "id-at-entra".into(), ..ada };
    assert_eq!(acme.entra().assign(&ada).await, id);

    let session = acme.sign_in(&ada, &id).await;
    assert_eq!(accounts(&node).await, ["ada@acme.example"]);
    acme.entra().disable(&id).await;
    session.expect_revoked().await;
}

#[tokio::test]
async fn a_founder_confirms_on_her_phone_resets_her_password_and_keeps_invitations_and_webhook() {
    let node = start_node().await;
    let receiver = WebhookReceiver::start().await;
    let founder = node.register("founder").await;
    let verification = node.mail_to(&founder.email).await;
    let id = founder.session.creates_organization("Acme").await;
    let invites = format!("/organizations/{id}/invites");
    let colleague = "colleague@acme.example";
    founder.session.post(&invites, json!({ "email": colleague })).await.expect_ok(201);
    let webhook = json!({ "url": receiver.url(), "events": ["organization.member_added"] });
    founder.session.post("/webhooks", webhook).await.expect_ok(201);

    let mut phone = Visitor::open(&node, verification.page()).await;
    phone.expect_text("Enter the password that you chose for this account.");
    phone.submit("/ui/verify", &[("password", &founder.password)]).await;
    assert_eq!(founder.session.me().await.data()["emailVerified"], true);

    let founder = User { password: "A-second-river-41!".into(), ..founder };
    node.api.post("/auth/password/forgot", json!({ "email": founder.email })).await.expect_ok(200);
    let token = node.mail_to(&founder.email).await.token();
    let reset = json!({ "token": token, "newPassword": founder.password });
    node.api.post("/auth/password/reset", reset).await.expect_ok(200);
    founder.log_in().await.get(&invites).await.expect_ok(200);

    let token = node.mail_to(colleague).await.token();
    let acceptance = json!({ "token": token, "password": "Nine-calm-forests-17!" });
    let accepted = node.api.post("/organizations/invites/accept", acceptance).await;
    assert!(accepted.status < 300, "{}", accepted.text);
    assert!(receiver.call(0).await.text.contains(colleague));
}
