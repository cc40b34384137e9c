//! Response heads fit into the buffer of nginx. `Visitor` checks each one, also in the other tests of this folder.

use janua_tests::Node;
use janua_tests::customers::Customer;
use janua_tests::saml::{Login, Provider, redirect_target};
use reqwest::Method;
use serde_json::json;

use super::{Application, HERE, OAUTH, SIGNED_OUT, Tab, encode, scene, unreserved};

#[tokio::test]
async fn the_longest_state_returns_from_a_login_an_error_and_a_logout() {
    let (node, notes, alice, _) = scene(json!({})).await;
    for state in ["~".repeat(2048), unreserved(2048)] {
        let mut tab = Tab::new(&node).await;
        tab.open(&notes.address(&[("state", &state), ("prompt", "none")])).await;
        tab.expect_error("login_required");
        tab.open(&notes.address(&[("state", &state)])).await;
        tab.sign_in(&alice).await;
        assert_eq!(tab.answer()["state"], state);
        let logout = [
            ("client_id", &*notes.id),
            ("post_logout_redirect_uri", SIGNED_OUT),
            ("state", &*state),
        ];
        tab.post_from_elsewhere(&node, &format!("{OAUTH}/logout"), encode(&logout)).await;
        tab.submit("/ui/logout", &[("decision", "allow")]).await;
        assert_eq!(tab.destination(), format!("{SIGNED_OUT}?state={state}"));
    }
}

#[tokio::test]
async fn a_request_that_fits_into_no_head_continues_by_a_page() {
    let (_node, notes, alice, mut tab) = scene(json!({})).await;
    tab.0.forget();
    let address = notes.address(&[("login_hint", &"@".repeat(512))]);
    tab.0.receive(tab.0.request(Method::GET, address.trim_start_matches(HERE))).await;
    tab.0.expect_text("http-equiv=\"refresh\"");
    tab.follow().await;
    tab.sign_in(&alice).await;
    notes.redeem(&tab).await;
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_saml_login_returns_with_the_longest_state() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let provider = Provider::start().await;
    let acme = Customer::create(&node, "acme").await;
    node.verifies_domain(&acme.id, &acme.domain).await;
    let connection = acme.connect_saml(json!({ "metadataUrl": provider.metadata_url() })).await;
    let notes = Application::create(&node, json!({})).await;
    let mut tab = Tab::new(&node).await;
    tab.open(&notes.address(&[])).await;
    tab.submit("/ui/sign-in", &[("email", "alice@acme.example"), ("action", "sso")]).await;
    let login = Login::at(tab.destination().parse().unwrap(), &node.api, &connection);
    let assertion = login.answered_by(provider.assertion(&connection, "alice@acme.example"));
    let posted = login.post(&assertion.signed_by(&provider.key)).await;
    assert!(posted.head_bytes() <= 4096);
    tab.open(redirect_target(&posted).as_str()).await;
    assert_eq!(notes.redeem(&tab).await.claim("nonce"), unreserved(512));
}
