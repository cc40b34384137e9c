//! The rule that decides who may use a client.

use janua_tests::WebhookReceiver;
use janua_tests::authenticator::Authenticator;
use janua_tests::oauth_client::{DEVICE_GRANT, part};
use janua_tests::second_factors::App;

use super::*;

const DENIED: &str = "You do not have access";

async fn must(node: &Node, method: Method, path: &str, body: Value) -> Value {
    let response = node.manage(method, path, body).await;
    assert!(response.status < 300, "{path}: {}", response.text);
    response.body["data"].clone()
}

#[tokio::test]
async fn a_refused_user_sees_a_page_and_the_client_an_error() {
    let (node, notes, alice, mut tab) = scene(json!({
        "access": { "allow": {} }, "firstParty": false, "homeUrl": "https://app.example/home",
        "grantTypes": ["authorization_code", DEVICE_GRANT],
    }))
    .await;
    tab.open(&notes.address(&[("prompt", "none")])).await;
    tab.expect_error("access_denied");
    let events = must(&node, Method::POST, "/audit/events", json!({})).await;
    assert!(events.to_string().contains("client.access_denied"), "{events}");
    tab.open(&notes.address(&[])).await;
    tab.decide("allow").await;
    tab.0.expect_text("does not have access to Notes");
    let mut other = tab.clone();
    other.follow_link("/ui/sign-in").await;
    other.0.expect_text("to continue to Notes");
    tab.decide("deny").await;
    tab.expect_error("access_denied");

    let device = notes.post("device_authorization", &[]).await;
    tab.open(device.member("verification_uri_complete")).await;
    tab.0.expect_heading(DENIED);
    tab.decide("deny").await;
    let poll = [("grant_type", DEVICE_GRANT), ("device_code", device.member("device_code"))];
    notes.post("token", &poll).await.expect_oauth_error(400, "access_denied");

    let path = format!("/clients/{}", notes.id);
    let allow = json!({ "userIds": [alice.id] });
    for (change, granted, reason) in [
        (json!({ "access": { "mfa": "required" } }), false, "not_allowed"),
        (json!({ "access": { "allow": allow } }), false, "mfa_required"),
        (json!({ "access": { "mfa": "optional" } }), true, "user"),
        (json!({ "access": { "allow": { "groupIds": [] } } }), false, "not_allowed"),
        (json!({ "access": { "allow": null } }), true, "everyone"),
        (json!({ "enabled": false }), false, "client_disabled"),
    ] {
        must(&node, Method::PATCH, &path, change).await;
        let user = json!({ "userId": alice.id });
        let checked = must(&node, Method::POST, &format!("{path}/access/check"), user).await;
        assert_eq!(checked, json!({ "granted": granted, "reason": reason }));
        tab.open("/ui/applications").await;
        // The user can add a factor.
        let is_listed = granted || reason == "mfa_required";
        assert_eq!(tab.page().text.contains("https://app.example/home"), is_listed);
    }
}

#[tokio::test]
async fn a_lost_membership_is_announced_and_its_return_restores_no_token() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    let alice = node.register("alice").await;
    let organization = node.register("owner").await.session.creates_organization("acme").await;
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "Staff" })).await.text_of("id");
    let allow = json!({ "groupIds": [group], "organizationIds": [organization] });
    let settings = json!({ "access": { "allow": allow }, "backchannelLogoutUri": receiver.url() });
    let notes = Application::create(&node, settings).await;
    let membership = format!("/groups/{group}/members/{}", alice.id);
    let join = async || must(&node, Method::PUT, &membership, Value::Null).await;
    let mut tab = Tab::signed_in(&node, &alice).await;
    join().await;
    tab.open(&notes.address(&[])).await;
    tab.0.expect_heading("Verify your email");
    let proof = json!({ "emailVerified": true });
    must(&node, Method::PATCH, &format!("/users/{}", alice.id), proof).await;

    let removals = [
        (membership.clone(), "openid"),
        (format!("/groups/{group}"), "openid offline_access"),
        (format!("/organizations/{organization}/members/{}", alice.id), "openid"),
    ];
    for (number, (path, scope)) in removals.into_iter().enumerate() {
        let tokens = notes.tokens(&mut tab, &[("scope", scope)]).await;
        must(&node, Method::DELETE, &path, Value::Null).await;
        assert_eq!(part(&receiver.call(number).await.text, 1)["sid"], tokens.claim("sid"));
        if path == membership {
            join().await;
        } else {
            node.adds_member(&organization, &alice, "member").await;
        }
        assert!(!notes.is_active(&tokens).await, "{path}");
    }
}

#[tokio::test]
async fn the_login_and_the_approval_must_come_from_an_allowed_network() {
    let node = Node::with("http.trusted_proxies", "127.0.0.0/8").start().await;
    let mut tab = Tab::signed_in(&node, &node.register("alice").await).await;
    let login = "127.0.0.0/8";
    let approval = "203.0.113.7";
    for ranges in [&[login][..], &[approval], &[login, approval]] {
        let settings = json!({ "access": { "allowedIpRanges": ranges } });
        let notes = Application::create(&node, settings).await;
        let request = tab.0.request(Method::GET, &notes.address(&[]));
        tab.0.receive(request.header("X-Forwarded-For", approval)).await;
        if ranges.len() == 1 {
            tab.0.expect_text("only from certain networks");
        } else {
            assert!(notes.is_active(&notes.redeem(&tab).await).await);
        }
    }
}

#[tokio::test]
async fn a_user_sets_up_the_required_factor_and_continues() {
    let (node, notes, _, mut tab) = scene(json!({ "access": { "mfa": "required" } })).await;
    let open = Application::create(&node, json!({})).await;
    for address in [open.address(&[("acr_values", "urn:janua:acr:mfa")]), notes.address(&[])] {
        tab.open(&format!("{address}&prompt=none")).await;
        tab.expect_error("interaction_required");
        tab.open(&address).await;
        tab.follow_link("/ui/authenticator").await;
    }
    let after = |tab: &Tab, start: &str| -> String {
        let (_, rest) = tab.page().text.split_once(start).expect("a value");
        rest.split(['&', '"']).next().unwrap().into()
    };
    tab.submit("/ui/authenticator", &[("action", "enroll"), ("currentPassword", PASSWORD)]).await;
    let code = App::with_secret(&after(&tab, "secret=")).code().await;
    let thief = tab.0.clone();
    tab.submit("/ui/authenticator", &[("action", "enable"), ("code", &code)]).await;
    expect_signed_out(thief).await;
    tab.follow_link(PAGE).await;
    assert_eq!(notes.redeem(&tab).await.claim("acr"), "urn:janua:acr:mfa");

    let vault = Application::create(&node, json!({ "access": { "mfa": "passkey" } })).await;
    tab.open(&vault.address(&[])).await;
    tab.follow_link("/ui/passkeys").await;
    let form = encode(&[("formToken", &after(&tab, "name=\"formToken\" value=\""))]);
    let begun = answer(with_form(tab.0.request(Method::POST, "/ui/passkeys/begin"), form)).await;
    let credential = Authenticator::new().create_passkey(begun.data());
    let thief = tab.0.clone();
    tab.submit("/ui/passkeys", &[("credential", &credential.to_string())]).await;
    expect_signed_out(thief).await;
    assert!(vault.is_active(&vault.redeem(&tab).await).await);
}

/// A copy of the cookie from before the setup of a factor opens nothing.
async fn expect_signed_out(mut thief: janua_tests::visitor::Visitor) {
    thief.go_to("/ui/account").await;
    thief.expect_heading("Sign in");
}
