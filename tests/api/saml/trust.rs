//! The accounts that a provider reaches. The rules are those of every connection.

use janua_tests::customers::Customer;
use janua_tests::node::answer;
use janua_tests::oauth_client::part;
use janua_tests::saml::{
    APPLICATION, Assertion, Connection, Login, Provider, form, redirect_target,
};
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::json;

use super::{ALICE, Scene, expect_error, expect_no_login, user_id};

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_provider_of_another_organization_reaches_no_account() {
    let scene = Scene::start().await;
    let api = &scene.node.api;
    let theirs = Provider::start().await;
    let rival =
        Customer { domain: "acme.example".into(), ..Customer::create(&scene.node, "rival").await };
    rival.add_domain().await;
    // The rival also claims the entity id of acme's provider.
    let xml = theirs.metadata().replace(&theirs.entity_id(), &scene.provider.entity_id());
    let connection = rival.connect_saml(json!({ "metadataXml": xml })).await;
    let genuine = scene.assertion(ALICE);
    let session = scene.sign_in(genuine.clone()).await.unwrap();

    expect_error(
        scene.sign_in_with(&theirs.key, scene.assertion(ALICE)).await,
        "invalid_credentials",
    );
    assert_eq!(scene.reason().await, "signature");
    // Subject and assertion ID count per connection, and the domain is not verified for this one.
    let mut login = Login::start(api, &connection).await;
    let forged = Assertion { id: genuine.id, ..scene.provider.assertion(&connection, ALICE) };
    let forged = login.answered_by(forged).signed_by(&theirs.key);
    expect_error(login.finish(&forged).await, "email_domain_not_allowed");
    // A flow of acme's connection is not open at the rival's ACS.
    let mut login = scene.start_login().await;
    let crossed = login.answered_by(scene.provider.assertion(&connection, ALICE));
    let request =
        form(api, &connection, &crossed.signed_by(&theirs.key), Some(&login.relay_state()));
    assert_eq!(answer(request).await.status, 401);
    assert_eq!(session.list().await.len(), 1);
    login.finish(&scene.response(&login, ALICE)).await.unwrap();
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_response_for_another_tenant_is_rejected_although_the_provider_is_the_same() {
    let scene = Scene::start().await;
    let api = &scene.node.api;
    let provider = &scene.provider;
    let body = json!({ "slug": "other", "settings": { "redirectUrls": [APPLICATION] } });
    let tenant = scene.node.operator(Method::POST, "/admin/tenants", Some(body)).await;
    let create = async |path: &str, body| {
        let request = api.request(Method::POST, path).json(&body);
        answer(request.header("X-API-Key", tenant.text_of("secretKey"))).await.expect_ok(201)
    };
    let id = create("/organizations", json!({ "name": "Acme" })).await.text_of("id");
    let domain = json!({ "domain": "acme.example", "verified": true });
    create(&format!("/organizations/{id}/domains"), domain).await;
    let fields = json!({ "type": "saml", "metadataXml": provider.metadata() });
    let created = create(&format!("/organizations/{id}/connections"), fields).await;
    let connection = Connection(created.data().clone());

    let query = format!("&tenant_id={}", tenant.text_of("id"));
    let mut login = Login::start_with(api, &connection, &query).await;
    let response =
        login.answered_by(provider.assertion(&connection, ALICE)).signed_by(&provider.key);
    let crossed = form(api, &scene.connection, &response, Some(&login.relay_state()));
    assert_eq!(answer(crossed).await.status, 401);
    expect_error(scene.start_login().await.finish(&response).await, "invalid_credentials");
    login.finish(&response).await.unwrap().me().await.expect_ok(200);
    assert!(!scene.has_account(ALICE).await, "the account belongs to the other tenant");
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_connection_satisfies_the_requirement_of_single_sign_on() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let acme = &scene.acme;
    let member = node.register_verified("member").await;
    expect_error(scene.sign_in(scene.assertion(&member.email)).await, "email_domain_not_allowed");
    node.adds_member(&acme.id, &member, "member").await;
    node.verifies_domain(&acme.id, "example.com").await;
    acme.configure(json!({ "ssoRequired": true })).await;
    member.guess(PASSWORD).await.expect_error(403, "sso_required");
    let session = scene.sign_in(scene.assertion(&member.email)).await.unwrap();
    assert_eq!(user_id(&session).await, member.id);
    session.get(&format!("/organizations/{}", acme.id)).await.expect_ok(200);
    session.refresh_tokens().await.expect_active().await;
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_guest_links_the_connection_and_receives_a_restricted_session() {
    let scene = Scene::start().await;
    let api = &scene.node.api;
    let guest = scene.node.register("guest").await;
    let own = guest.session.creates_organization("Own").await;
    scene.node.adds_member(&scene.acme.id, &guest, "admin").await;
    let path = format!("/organizations/{}{}", scene.acme.id, scene.connection.path());
    let changed = guest.session.patch(&path, json!({ "metadataXml": scene.provider.metadata() }));
    changed.await.expect_error(403, "insufficient_permissions");
    expect_error(scene.sign_in(scene.assertion(&guest.email)).await, "email_domain_not_allowed");

    let link = format!("/auth/oauth/{}/link", scene.connection.text("id"));
    let body = json!({ "redirect_uri": APPLICATION, "state": Login::STATE });
    let started = guest.session.post(&link, body).await.expect_ok(200);
    let url = started.text_of("authorizationUrl").parse().unwrap();
    let mut login = Login::at(url, api, &scene.connection);
    let posted = login.post(&scene.response(&login, &guest.email)).await;
    let code = json!({ "code": login.follow(&posted).await.unwrap() });
    guest.session.post("/auth/oauth/exchange", code).await.expect_ok(200);

    let session = scene.sign_in(scene.assertion(&guest.email)).await.unwrap();
    assert_eq!(user_id(&session).await, guest.id);
    assert_eq!(part(&session.access_token, 1)["restricted"], true);
    session.get(&format!("/organizations/{}", scene.acme.id)).await.expect_ok(200);
    assert_eq!(session.get(&format!("/organizations/{own}")).await.status, 403);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn the_subjects_and_open_logins_of_a_replaced_provider_no_longer_count() {
    let scene = Scene::start().await;
    let alice = user_id(&scene.sign_in(scene.assertion(ALICE)).await.unwrap()).await;
    let mut pending = scene.start_login().await;
    let posted = pending.post(&scene.response(&pending, ALICE)).await;
    let next = Provider::start().await;
    scene.change(json!({ "metadataUrl": next.metadata_url() })).await;
    let callback = pending.browser.asks(redirect_target(&posted).as_str()).await;
    expect_no_login(&callback);
    expect_error(scene.sign_in(scene.assertion(ALICE)).await, "invalid_credentials");

    let sign_in = async |email, name_id| {
        let assertion = Assertion { name_id, ..next.assertion(&scene.connection, email) };
        user_id(&scene.sign_in_with(&next.key, assertion).await.expect("a session")).await
    };
    assert_ne!(sign_in("bob@acme.example", scene.assertion(ALICE).name_id).await, alice);
    assert_eq!(sign_in(ALICE, "another-subject".into()).await, alice);
}
