//! The content of an assertion, and its preview.

use janua_tests::response::unix_seconds;

use super::*;

const VALUE: &str = "saml:AttributeValue";

#[tokio::test]
async fn an_assertion_names_its_parties_and_a_name_adds_no_markup() {
    let mut wiki = Wiki::start(json!({})).await;
    wiki.change_user(json!({ "firstName": "<saml:NameID>&", "lastName": "Doe" })).await;
    wiki.join("Staff").await;
    let xml = wiki.log_in().await;
    let User { id, email, .. } = &wiki.alice;
    assert_eq!(
        texts(&xml, VALUE),
        [id.as_str(), email, "&lt;saml:NameID&gt;&amp;", "Doe", "Staff"]
    );
    assert_eq!(texts(&xml, "saml:NameID"), [id]);
    assert_eq!(texts(&xml, "saml:Issuer"), [ISSUER; 2]);
    assert_eq!(texts(&xml, "saml:Audience"), [ENTITY]);
    let named = ["Destination", "Recipient", "InResponseTo"].map(|name| attribute(&xml, name));
    assert_eq!(named, [ACS, ACS, "_request"]);
    let [start, now, end] = ["NotBefore", "IssueInstant", "NotOnOrAfter"]
        .map(|name| unix_seconds(&json!(attribute(&xml, name))));
    assert_eq!((now - start, end - now), (60, 300));

    wiki.change(json!({ "saml": { "encryptionCertificate": Key::generate().certificate } })).await;
    wiki.tab.request_login("").await;
    let xml = wiki.tab.saml_response();
    assert!(xml.contains("EncryptedAssertion") && !xml.contains("NameID"), "{xml}");
}

#[tokio::test]
async fn attributes_without_a_value_are_left_out_and_one_that_cannot_be_sent_refuses_the_login() {
    let mut wiki = Wiki::start(json!({ "attributes": [] })).await;
    assert!(!wiki.log_in().await.contains("AttributeStatement"));
    let long = "x".repeat(15_000);
    wiki.change_user(json!({ "appMetadata": { "long": long, "bell": "\u{7}" } })).await;
    let mut values = vec!["null", "''", "[]", "user.appMetadata.none"];
    values.extend(["user.appMetadata.long"; 4]);
    values.push("['a', 7, true]");
    let define = |(at, value)| json!({ "name": format!("a{at}"), "value": value });
    let attributes: Vec<_> = values.into_iter().enumerate().map(define).collect();
    wiki.change(json!({ "saml": { "attributes": attributes } })).await;
    let xml = wiki.log_in().await.replace(&long, "long");
    assert_eq!(texts(&xml, VALUE), ["long", "long", "long", "long", "a", "7", "true"]);
    assert_eq!(texts(&xml, "saml:Attribute").len(), 6);
    assert_eq!(values_of(&xml, "a2"), Some(Vec::new()), "an empty list");

    for value in ["user.appMetadata.long", "['a', user.appMetadata.bell]"] {
        let mut attributes = attributes.clone();
        attributes.push(json!({ "name": "further", "value": value }));
        wiki.change(json!({ "saml": { "attributes": attributes } })).await;
        wiki.tab.request_login("").await;
        let page = &wiki.tab.0.page.text;
        assert!(page.contains("The attribute further") && !page.contains("SAMLResponse"), "{page}");
    }
}

#[tokio::test]
async fn the_session_of_an_application_is_short_and_has_an_index_of_its_own() {
    let mut wiki = Wiki::start(json!({})).await;
    let lifetime = |xml: &str| {
        let [now, end] = ["IssueInstant", "SessionNotOnOrAfter"]
            .map(|name| unix_seconds(&json!(attribute(xml, name))));
        (end - now + 30) / 60
    };
    let first = wiki.log_in().await;
    assert_eq!(lifetime(&first), 24 * 60);
    wiki.change(json!({ "saml": { "sessionTtl": 3600 } })).await;
    assert_eq!(lifetime(&wiki.log_in().await), 60);
    wiki.change(json!({ "saml": { "sessionTtl": 365 * 86_400 } })).await;
    let last = wiki.log_in().await;
    let sessions = wiki.alice.session.list().await;
    assert!(sessions.iter().any(|it| it["expiresAt"] == attribute(&last, "SessionNotOnOrAfter")));

    let index = attribute(&first, "SessionIndex");
    assert_eq!(attribute(&last, "SessionIndex"), index);
    assert!(sessions.iter().all(|it| it["id"] != index));
    let body = json!({ "name": "Chat", "access": { "allow": null }, "saml": { "entityId": "urn:chat", "acsUrls": [ACS] } });
    let chat = wiki.node.manage(Method::POST, "/clients", body).await.text_of("id");
    wiki.tab.open(&format!("{SAML}/start/{chat}")).await;
    assert_ne!(attribute(&wiki.tab.assertion(), "SessionIndex"), index);
}

#[tokio::test]
async fn a_strict_client_refuses_another_name_id_format_and_names_both() {
    let mut wiki = Wiki::start(json!({ "nameId": "email", "strictNameIdFormat": true })).await;
    let requesting = |format: &str| {
        let policy = format!("<NameIDPolicy Format=\"urn:oasis:names:tc:SAML:{format}\"/>");
        query(&message("AuthnRequest", "", &policy), "")
    };
    wiki.log_in().await;
    wiki.tab.send_saml(&requesting("1.1:nameid-format:emailAddress")).await;
    wiki.tab.assertion();
    wiki.tab.send_saml(&requesting("2.0:nameid-format:persistent")).await;
    wiki.tab.expect_problem("nameid-format:persistent");
    wiki.tab.expect_problem("nameid-format:emailAddress");
}

#[tokio::test]
async fn the_setting_decides_the_name_id() {
    let mut wiki = Wiki::start(json!({ "nameId": "transient" })).await;
    let first = wiki.log_in().await;
    let second = wiki.log_in().await;
    assert_ne!(texts(&first, "saml:NameID"), texts(&second, "saml:NameID"));
    wiki.change_user(
        json!({ "username": "ali", "externalId": "E7", "appMetadata": { "a.b": "G-1" } }),
    )
    .await;
    let policy = r#"<NameIDPolicy Format="urn:oasis:names:tc:SAML:2.0:nameid-format:transient"/>"#;
    for (saml, format, value) in [
        (json!({ "nameId": "email" }), "emailAddress", wiki.alice.email.as_str()),
        (json!({ "nameId": "username" }), "unspecified", "ali"),
        (json!({ "nameId": "persistent" }), "persistent", "E7"),
        (json!({ "nameIdValue": "user.appMetadata['a.b']" }), "persistent", "G-1"),
    ] {
        wiki.change(json!({ "saml": saml, "subject": "externalId" })).await;
        wiki.tab.send_saml(&query(&message("AuthnRequest", "", policy), "")).await;
        let xml = wiki.tab.assertion();
        assert!(xml.contains(&format!("nameid-format:{format}\">{value}<")), "{xml}");
    }
}

#[tokio::test]
async fn an_address_that_a_user_has_only_typed_is_no_name_id() {
    let wiki = Wiki::start(json!({})).await;
    wiki.change(json!({ "requireVerifiedEmail": false })).await;
    let boss = wiki.node.register("boss").await;
    let mut tab = Tab::signed_in(&wiki.node, &boss).await;
    tab.request_login("").await;
    assert!(!tab.assertion().contains(&boss.email));
    for saml in [
        json!({ "nameId": "email" }),
        json!({ "nameId": "username" }),
        json!({ "nameId": "persistent", "nameIdValue": "user.appMetadata.none" }),
        json!({ "nameIdValue": "user.groups" }),
        json!({ "nameIdValue": "'boss '" }),
    ] {
        wiki.change(json!({ "saml": saml })).await;
        tab.request_login("").await;
        tab.0.expect_text("lacks the identifier (NameID) that Wiki needs");
        tab.decide("deny").await;
        tab.expect_refusal("RequestDenied");
        tab.request_login(PASSIVE).await;
        tab.expect_refusal("NoPassive");
    }
    assert_eq!(wiki.count_events("client.authorized").await, 1);
}

#[tokio::test]
async fn the_preview_shows_the_assertion_without_a_signature() {
    let mut wiki = Wiki::start(json!({})).await;
    let signed = wiki.log_in().await;
    let mut body = json!({ "userId": wiki.alice.id, "clientId": wiki.client.text_of("id") });
    let preview = async |body: Value| wiki.node.manage(Method::POST, "/claims/preview", body).await;
    let xml = preview(body.clone()).await.text_of("assertion");
    assert!(!xml.contains("Signature"), "{xml}");
    assert_eq!(texts(&xml, VALUE), texts(&signed, VALUE));
    assert_eq!(wiki.count_events("client.authorized").await, 1);

    wiki.change(json!({ "saml": { "nameIdValue": "user.appMetadata.none" } })).await;
    let failed = preview(body.clone()).await;
    assert!(failed.data()["assertion"].is_null());
    assert_eq!(failed.data()["errors"][0]["name"], "NameID");
    body["claims"] = json!([]);
    preview(body).await.expect_error(400, "validation_error");
}
