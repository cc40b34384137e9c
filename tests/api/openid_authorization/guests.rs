//! An organization has no power over its guests at other clients.

use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::oauth_client::{EXCHANGE_GRANT, OAuthClient, part};
use janua_tests::{Node, User};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Application, OAUTH, Tab, Tokens, scene};

#[tokio::test]
async fn the_rules_of_a_default_organization_do_not_keep_a_guest_from_other_clients() {
    let (node, notes, alice, mut tab) = scene(json!({})).await;
    let acme = Customer::create(&node, "acme").await;
    node.adds_member(&acme.id, &alice, "member").await;
    let silent = ("prompt", "none");
    for (settings, error) in [
        (json!({ "mfaRequired": true }), "interaction_required"),
        (json!({ "allowedIpRanges": ["10.0.0.0/8"] }), "access_denied"),
    ] {
        configure(&node, &acme, settings).await;
        notes.tokens(&mut tab, &[silent, ("scope", "openid email")]).await;
        for reason in [("scope", "openid organization"), ("organization", "acme")] {
            tab.open(&notes.address(&[silent, reason])).await;
            tab.expect_error(error);
        }
    }
    node.verifies_domain(&acme.id, alice.email.split_once('@').expect("a domain").1).await;
    tab.open(&notes.address(&[silent])).await;
    tab.expect_error("access_denied");
}

/// Changes the settings by the secret key, because they may lock the owner out.
async fn configure(node: &Node, customer: &Customer, settings: Value) {
    let request = node.server(Method::PUT, &format!("/organizations/{}", customer.id));
    answer(request.json(&json!({ "settings": settings }))).await.expect_ok(200);
}

/// A guest who has authorized an unrelated client, and then a client of the organization through its connection.
struct Scene {
    node: Node,
    acme: Customer,
    guest: User,
    tab: Tab,
    unrelated: (Application, Tokens),
    restricted: (Application, Tokens),
}

impl Scene {
    async fn new() -> Self {
        let node = Node::with("outbound.allow_private_addresses", true).start().await;
        let acme = Customer::create(&node, "acme").await;
        let issuer = Issuer::start().await;
        node.verifies_domain(&acme.id, &acme.domain).await;
        acme.connect(&issuer, json!({})).await;
        let notes = Application::create(&node, json!({})).await;
        let of_acme = Application::create(&node, json!({ "organizationId": acme.id })).await;
        let guest = node.register("guest").await;
        node.adds_member(&acme.id, &guest, "member").await;
        acme.configure(json!({ "ssoRequired": true })).await;

        let mut tab = Tab::signed_in(&node, &guest).await;
        let earlier = notes.tokens(&mut tab, &[]).await;
        tab.open(&of_acme.address(&[])).await;
        let claims = json!({ "sub": "guest", "email": guest.email, "email_verified": true });
        tab.follow_link("/ui/identities").await;
        for action in ["/ui/link", "/ui/provider"] {
            tab.submit(action, &[]).await;
            let back = issuer.approve(&tab.destination().parse().expect("a URL"), &claims);
            tab.open(back.as_str()).await;
        }
        let tokens = of_acme.redeem(&tab).await;
        Self { node, acme, guest, tab, unrelated: (notes, earlier), restricted: (of_acme, tokens) }
    }
}

#[tokio::test]
async fn the_tokens_of_a_restricted_login_name_the_organization_or_are_denied() {
    let Scene { node, acme, restricted: (client, tokens), .. } = Scene::new().await;
    let refresh = [("grant_type", "refresh_token"), ("refresh_token", tokens.get("refresh_token"))];
    let tokens = Tokens::of(client.post("token", &refresh).await);
    for token in ["access_token", "id_token"] {
        let claims = ["org", "restricted", "roles"].map(|name| tokens.claim_of(token, name));
        assert_eq!(claims, [json!(acme.id), json!(true), Value::Null]);
    }
    for token in ["access_token", "refresh_token"] {
        let described = client.post("introspect", &[("token", tokens.get(token))]).await.body;
        assert!(described["restricted"] == true && described["org"] == acme.id, "{described}");
    }

    let refresh = [("grant_type", "refresh_token"), ("refresh_token", tokens.get("refresh_token"))];
    configure(&node, &acme, json!({ "allowedIpRanges": ["10.0.0.0/8"] })).await;
    assert_eq!(client.post("token", &refresh).await.body["error"], "invalid_grant");
    assert!(!client.is_active(&tokens).await);
    let introspect = async || {
        let access = client.post("introspect", &[("token", tokens.get("access_token"))]).await;
        let refresh = client.post("introspect", &[("token", tokens.get("refresh_token"))]).await;
        [access, refresh].map(|response| response.body["active"].clone())
    };
    assert_eq!(introspect().await, [false, false]);
    configure(&node, &acme, json!({ "allowedIpRanges": [] })).await;
    assert_eq!(introspect().await, [false, false]);
    assert_eq!(client.post("token", &refresh).await.body["error"], "invalid_grant");
}

#[tokio::test]
async fn only_a_client_of_the_organization_exchanges_the_token_of_a_restricted_login() {
    const API: &str = "https://api.example";

    let Scene { node, acme, mut tab, restricted: (client, _), .. } = Scene::new().await;
    let server = json!({ "name": "API", "identifier": API });
    node.manage(Method::POST, "/resource-servers", server).await.expect_ok(201);
    let change = json!({ "resources": [{ "identifier": API }] });
    node.manage(Method::PATCH, &format!("/clients/{}", client.id), change).await.expect_ok(200);
    let tokens = client.tokens(&mut tab, &[("resource", API)]).await;
    for (organization, status) in [(Value::Null, 400), (json!(acme.id), 200)] {
        let fields = json!({
            "grantTypes": [EXCHANGE_GRANT], "exchanges": [{ "from": API, "to": API }],
            "organizationId": organization,
        });
        let agent = OAuthClient::create(&node, fields).await;
        let response = agent.exchange(tokens.get("access_token"), API).await;
        assert_eq!(response.status, status, "{}", response.text);
    }
}

#[tokio::test]
async fn an_access_token_of_a_restricted_login_has_no_audience_of_an_ordinary_one() {
    const API: &str = "https://api.example";

    let Scene { node, acme, guest, mut tab, restricted: (client, _), .. } = Scene::new().await;
    let server = json!({ "name": "API", "identifier": API });
    node.manage(Method::POST, "/resource-servers", server).await.expect_ok(201);
    let change = json!({
        "resources": [{ "identifier": API }], "audienceIncludesClient": true,
        "additionalAudiences": "['billing']",
    });
    node.manage(Method::PATCH, &format!("/clients/{}", client.id), change).await.expect_ok(200);
    let ordinary = [API, &client.id, "billing"];
    let restricted = ordinary.map(|name| format!("urn:janua:restricted:{name}"));
    let tokens = client.tokens(&mut tab, &[("resource", API)]).await;
    assert_eq!(tokens.claim_of("access_token", "aud"), json!(restricted));
    assert_eq!(tokens.claim_of("id_token", "aud"), client.id);

    let token = tokens.get("access_token");
    let fields = json!({
        "grantTypes": [EXCHANGE_GRANT], "exchanges": [{ "from": API, "to": API }],
        "organizationId": acme.id,
    });
    let exchanged = OAuthClient::create(&node, fields).await.exchange(token, API).await;
    assert_eq!(part(exchanged.member("access_token"), 1)["aud"], restricted[0]);
    for (listed, is_active) in [(API, false), (&restricted[0], true)] {
        let api = OAuthClient::create(&node, json!({ "introspects": [listed] })).await;
        assert_eq!(api.is_active(token).await, is_active, "{listed}");
    }

    configure(&node, &acme, json!({ "ssoRequired": false })).await;
    let own = client.tokens(&mut Tab::signed_in(&node, &guest).await, &[("resource", API)]).await;
    assert_eq!(own.claim_of("access_token", "aud"), json!(ordinary));
}

#[tokio::test]
async fn the_removal_of_a_guest_ends_no_tokens_of_an_earlier_login() {
    let Scene { node, acme, guest, unrelated, restricted, .. } = Scene::new().await;
    let path = format!("/organizations/{}/members/{}", acme.id, guest.id);
    let removed = answer(node.server(Method::DELETE, &path)).await;
    assert!(removed.status < 300, "{}", removed.text);
    assert!(!restricted.0.is_active(&restricted.1).await);
    assert!(unrelated.0.is_active(&unrelated.1).await);
}

#[tokio::test]
async fn the_logout_of_a_guest_ends_the_tokens_of_an_earlier_login() {
    let Scene { node: _node, mut tab, unrelated, restricted, .. } = Scene::new().await;
    assert!(unrelated.0.is_active(&unrelated.1).await);
    tab.open(&format!("{OAUTH}/logout?id_token_hint={}", restricted.1.get("id_token"))).await;
    assert!(!restricted.0.is_active(&restricted.1).await);
    assert!(!unrelated.0.is_active(&unrelated.1).await);
}

#[tokio::test]
async fn a_restricted_session_opens_only_an_application_that_admits_its_organization() {
    let Scene { node, acme, guest, mut tab, .. } = Scene::new().await;
    let access = |allow: Value| json!({ "access": { "allow": allow } });
    super::sdk_steps::create_shop(&node, access(json!({ "userIds": [guest.id] }))).await;
    tab.open_shop().await;
    tab.0.expect_text("does not have access to Shop");
    for allow in [json!({ "organizationIds": [acme.id] }), Value::Null] {
        node.manage(Method::PATCH, "/clients/shop", access(allow)).await.expect_ok(200);
        tab.open_shop().await;
        tab.enter_shop(&node).await;
    }
}

#[tokio::test]
async fn a_restricted_login_receives_no_scope_by_the_groups_of_its_guest() {
    const API: &str = "https://api.example";

    let Scene { node, acme, guest, mut tab, restricted: (client, _), .. } = Scene::new().await;
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "staff" })).await.text_of("id");
    let scopes = json!([{ "name": "read" }, { "name": "admin", "groupIds": [group] }]);
    let server = json!({ "name": "API", "identifier": API, "scopes": scopes });
    node.manage(Method::POST, "/resource-servers", server).await.expect_ok(201);
    let resources = json!([{ "identifier": API, "scopes": ["read", "admin"] }]);
    for (method, path, body) in [
        (Method::PATCH, format!("/users/{}", guest.id), json!({ "emailVerified": true })),
        (Method::PUT, format!("/groups/{group}/members/{}", guest.id), Value::Null),
        (Method::PATCH, format!("/clients/{}", client.id), json!({ "resources": resources })),
    ] {
        node.manage(method, &path, body).await.expect_ok(200);
    }
    let fields = json!({
        "grantTypes": [EXCHANGE_GRANT], "organizationId": acme.id,
        "exchanges": [{ "from": API, "to": API, "scopes": ["read", "admin"] }],
    });
    let agent = OAuthClient::create(&node, fields).await;
    let request = [("resource", API), ("scope", "read admin")];
    let tokens = client.tokens(&mut tab, &request).await;
    assert_eq!(tokens.get("scope"), "read");
    assert_eq!(agent.exchange(tokens.get("access_token"), API).await.member("scope"), "read");

    configure(&node, &acme, json!({ "ssoRequired": false })).await;
    let mut own = Tab::signed_in(&node, &guest).await;
    assert!(client.tokens(&mut own, &request).await.get("scope").contains("admin"));
}
