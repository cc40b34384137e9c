//! The bindings, and the validation of a request.

use super::*;

#[tokio::test]
async fn a_posted_request_finds_the_session_and_any_relay_state_returns() {
    let Wiki { node, alice, mut tab, .. } = Wiki::start(json!({})).await;
    let padding = format!("<Extensions>{}</Extensions>", " ".repeat(63 * 1024));
    let second = format!("{PASSIVE} AssertionConsumerServiceURL=\"{ACS}/2\"");
    tab.post_from_elsewhere(&node, SAML, form(&message("AuthnRequest", &second, &padding))).await;
    tab.expect_form(&format!("{ACS}/2\""));
    assert_eq!(texts(&tab.assertion(), "saml:NameID"), [&alice.id]);
    assert!(!tab.page().text.contains("RelayState"));

    tab.send_saml(&query(&login(""), "\"><script>a&b")).await;
    assert_eq!(tab.posted("RelayState"), "&#34;&#62;&#60;script&#62;a&#38;b");
    let mut visitor = Tab::new(&node).await;
    let id = unreserved(1024);
    visitor.send_saml(&query(&login("").replace("_request", &id), &unreserved(2048))).await;
    visitor.0.expect_text("to continue to Wiki");
    visitor.sign_in(&alice).await;
    assert_eq!(visitor.posted("RelayState"), unreserved(2048));
    assert_eq!(attribute(&visitor.assertion(), "InResponseTo"), id);
}

#[tokio::test]
async fn an_office_posts_more_requests_than_the_limit_of_its_address() {
    let node = Node::with("limits.api", "5/hour").start().await;
    let body = json!({ "name": "Wiki", "access": { "allow": null }, "saml": { "entityId": ENTITY, "acsUrls": [ACS] } });
    node.operator(Method::POST, "/clients?tenant=default", Some(body)).await.expect_ok(201);
    for _ in 0..10 {
        let request = node.api.request(Method::POST, SAML).header("Sec-Fetch-Site", "cross-site");
        let response = answer(with_form(request, form(&login("")))).await;
        assert!(response.header("location").contains(PAGE), "{}", response.text);
    }
}

#[tokio::test]
async fn an_invalid_request_shows_its_cause_and_value_and_stores_nothing() {
    let mut wiki = Wiki::start(json!({})).await;
    let before = wiki.count_events("").await;
    let at = |url: &str| login(&format!(" AssertionConsumerServiceURL=\"{url}\""));
    for (xml, shown) in [
        (login("").replace(ENTITY, "urn:stranger"), "urn:stranger"),
        (at("https://wiki.example/acs/"), "https://wiki.example/acs/"),
        (at("javascript:&lt;script>"), "javascript:&#60;script&#62;"),
        (login(r#" Destination="https://other.example/saml""#), "https://other.example/saml"),
        (message("AuthnRequest", "", &" ".repeat(1 << 20)), "64 KiB"),
        (message("ArtifactResolve", "", ""), "ArtifactResolve"),
        (message("LogoutRequest", "", &"<a/>".repeat(14_000)), "at most 500"),
        (login("").replace("_request", &"x".repeat(1025)), "1024"),
        (login(r#" AssertionConsumerServiceIndex="1""#), "ACS index 1 is unknown"),
    ] {
        wiki.tab.send_saml(&query(&xml, "")).await;
        wiki.tab.expect_problem(shown);
    }
    wiki.tab.send_saml(&query(&login(""), &unreserved(2049))).await;
    wiki.tab.expect_problem("RelayState");
    wiki.tab.open(SAML).await;
    wiki.tab.expect_problem("SAMLRequest");
    assert_eq!(wiki.count_events("").await, before);

    let notes = Application::create(&wiki.node, json!({})).await;
    wiki.tab.open(&format!("{SAML}/start/{}", notes.id)).await;
    wiki.tab.expect_problem(&notes.id);
    let id = wiki.client.text_of("id");
    wiki.tab.open(&notes.address(&[("client_id", &id), ("redirect_uri", ACS)])).await;
    wiki.tab.expect_problem("invalid_client");
}

#[tokio::test]
async fn any_certificate_may_sign_and_a_signature_counts_only_where_it_is_required() {
    let first = Key::generate();
    let second = Key::generate();
    let mut wiki = Wiki::start(json!({ "certificates": [first.certificate] })).await;
    let xml = addressed(&login(""), &wiki.url("idpSsoUrl"));
    wiki.tab.send_saml(&second.signed_query(&xml)).await;
    wiki.tab.assertion();

    wiki.change(json!({ "saml": { "requireSignedRequests": true } })).await;
    let changed = first.signed_query(&xml).replace("=state", "=other");
    for sent in
        [query(&xml, ""), second.signed_query(&xml), changed, first.signed_query(&login(""))]
    {
        wiki.tab.send_saml(&sent).await;
        wiki.tab.expect_problem("signature");
    }
    wiki.tab.post_from_elsewhere(&wiki.node, SAML, form(&second.signed_xml(&xml))).await;
    wiki.tab.expect_problem("signature");

    wiki.change(json!({ "saml": { "certificates": [first.certificate, second.certificate] } }))
        .await;
    for key in [first, second] {
        wiki.tab.send_saml(&key.signed_query(&xml)).await;
        wiki.tab.assertion();
        wiki.tab.post_from_elsewhere(&wiki.node, SAML, form(&key.signed_xml(&xml))).await;
        wiki.tab.assertion();
    }
}

#[tokio::test]
async fn the_tile_begins_a_login_unless_the_application_has_a_home_url() {
    let mut wiki = Wiki::start(json!({ "defaultRelayState": "start" })).await;
    let start = wiki.url("startUrl");
    wiki.tab.open("/ui/applications").await;
    wiki.tab.0.expect_text(&format!("href=\"{start}\""));
    wiki.tab.open(&start).await;
    assert!(!wiki.tab.assertion().contains("InResponseTo"));
    assert_eq!(wiki.tab.posted("RelayState"), "start");
    wiki.tab.open(&format!("{start}?RelayState=%2Forders%2F7")).await;
    assert_eq!(wiki.tab.posted("RelayState"), "/orders/7");
    wiki.tab.open(&format!("{start}?RelayState={}", unreserved(2049))).await;
    wiki.tab.expect_problem("RelayState");
    wiki.change(json!({ "homeUrl": "https://wiki.example/home" })).await;
    wiki.tab.open("/ui/applications").await;
    wiki.tab.0.expect_text("href=\"https://wiki.example/home\"");
}
