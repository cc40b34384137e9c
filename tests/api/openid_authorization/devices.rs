//! The page for the code of a device.

use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Application, OAUTH, Tab, Tokens, scene};

const GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";

/// A device that waits for its user.
struct Device(Value);

impl Device {
    async fn start(client: &Application) -> Self {
        Self(client.post("device_authorization", &[("scope", "openid")]).await.body)
    }

    fn get(&self, name: &str) -> &str {
        self.0[name].as_str().expect("a text")
    }

    async fn poll(&self, client: &Application) -> Response {
        client
            .post("token", &[("grant_type", GRANT), ("device_code", self.get("device_code"))])
            .await
    }
}

#[tokio::test]
async fn a_user_enters_the_code_signs_in_and_decides() {
    let (node, tv, alice, _) = scene(json!({ "grantTypes": [GRANT], "authMethod": "none" })).await;
    let device = Device::start(&tv).await;
    let form = format!("{OAUTH}/device");
    let mut tab = Tab::new(&node).await;
    tab.open(device.get("verification_uri")).await;
    tab.submit(&form, &[("user_code", "BBBB-BBBB")]).await;
    tab.expect_form(&form);
    tab.0.expect_text("This code is incorrect or has expired.");
    tab.submit(&form, &[("user_code", &device.get("user_code").to_lowercase().replace('-', " "))])
        .await;
    tab.sign_in(&alice).await;
    tab.expect_consent();
    tab.0.expect_text(device.get("user_code"));
    tab.0.expect_text("Notes");
    let mut second = tab.clone();
    tab.decide("allow").await;
    tab.0.expect_heading("Device connected");
    second.decide("deny").await;
    second.expect_problem("This request has expired");
    assert_eq!(Tokens::of(device.poll(&tv).await).claim("sub"), alice.id);
    tab.open(device.get("verification_uri_complete")).await;
    tab.expect_form(&form);

    // Neither the grant nor the complete address replaces the decision.
    let device = Device::start(&tv).await;
    tab.open(device.get("verification_uri_complete")).await;
    tab.decide("deny").await;
    tab.0.expect_heading("Device not connected");
    assert_eq!(device.poll(&tv).await.body["error"], "access_denied");
}

#[tokio::test]
async fn a_device_connects_without_the_scopes_for_which_its_user_lacks_a_group() {
    let fields = json!({ "grantTypes": [GRANT, "refresh_token"], "offlineGroupIds": [] });
    let (_node, tv, _, mut tab) = scene(fields).await;
    let request = [("scope", "openid offline_access")];
    let device = Device(tv.post("device_authorization", &request).await.body);
    tab.open(device.get("verification_uri_complete")).await;
    tab.decide("allow").await;
    tab.0.expect_heading("Device connected");
    assert_eq!(Tokens::of(device.poll(&tv).await).get("scope"), "openid");
}

#[tokio::test]
async fn a_client_with_offline_groups_gives_a_device_its_own_session_only_with_the_scope() {
    let (node, _, alice, mut tab) = scene(json!({})).await;
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "staff" })).await.text_of("id");
    let proof = json!({ "emailVerified": true });
    node.manage(Method::PATCH, &format!("/users/{}", alice.id), proof).await.expect_ok(200);
    let membership = format!("/groups/{group}/members/{}", alice.id);
    node.manage(Method::PUT, &membership, Value::Null).await.expect_ok(200);
    for (groups, scope, is_offline) in [
        (Value::Null, "openid", true),
        (Value::Null, "openid offline_access", true),
        (json!([]), "openid", false),
        (json!([]), "openid offline_access", false),
        (json!([group]), "openid offline_access", true),
    ] {
        let fields = json!({ "grantTypes": [GRANT, "refresh_token"], "offlineGroupIds": groups });
        let tv = Application::create(&node, fields).await;
        let device = Device(tv.post("device_authorization", &[("scope", scope)]).await.body);
        tab.open(device.get("verification_uri_complete")).await;
        // The page lists each requested scope, even one for which the user lacks the group.
        let is_shown = is_offline || scope.contains("offline_access");
        let notices = tab.page().text.matches("Keep its access after you sign out").count();
        assert_eq!(notices, usize::from(is_shown), "{groups}: {scope}");
        tab.decide("allow").await;
        assert!(tv.is_active(&Tokens::of(device.poll(&tv).await)).await);
        let listed = alice.session.get("/sessions").await.expect_ok(200);
        let mut sessions = listed.data()["sessions"].as_array().into_iter().flatten();
        assert_eq!(sessions.any(|it| it["clientId"] == tv.id), is_offline, "{groups}: {scope}");
    }
}

#[tokio::test]
async fn every_entered_code_counts_as_a_login_attempt() {
    let node = Node::with("limits.authentication", "2/min").start().await;
    let mut tab = Tab::new(&node).await;
    let form = format!("{OAUTH}/device");
    for _ in 0..3 {
        tab.open(&form).await;
    }
    tab.submit(&form, &[("user_code", "BBBB-BBBB")]).await;
    assert_eq!(tab.page().status, 400);
    for status in [400, 429] {
        tab.open(&format!("{form}?user_code=BBBB-BBBB")).await;
        assert_eq!(tab.page().status, status);
    }
}
