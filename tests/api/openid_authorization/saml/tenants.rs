//! The identity provider of a tenant: its paths, its metadata, and another tenant as its application.

use janua_tests::saml::{APPLICATION, Connection, Login};

use super::*;

#[tokio::test]
async fn a_realm_also_answers_at_the_paths_of_keycloak() {
    const REALM: &str = "http://sso.localhost/realms/shop";
    let mut wiki = Wiki::start(json!({})).await;
    let fields =
        json!({ "publicUrl": "http://sso.localhost", "issuerPath": "/realms/shop", "force": true });
    wiki.node.operator(Method::PATCH, "/admin/tenants/default", Some(fields)).await.expect_ok(200);
    let get = async |tab: &mut Tab, path: &str| {
        let request = tab.0.request(Method::GET, &format!("/realms/shop/{path}"));
        tab.0.receive(request.header("Host", "sso.localhost")).await;
    };
    for (path, metadata) in [("saml", "metadata"), ("protocol/saml", "descriptor")] {
        get(&mut wiki.tab, &format!("{path}/{metadata}")).await;
        assert_eq!(wiki.tab.page().header("content-type"), "application/samlmetadata+xml");
        assert_eq!(attribute(&wiki.tab.page().text, "entityID"), REALM);
        let xml = login(&format!(" Destination=\"{REALM}/{path}\""));
        get(&mut wiki.tab, &format!("{path}?{}", query(&xml, ""))).await;
        assert_eq!(texts(&wiki.tab.assertion(), "saml:Issuer"), [REALM; 2]);
    }
}

#[tokio::test]
async fn another_tenant_signs_users_in_throughout_a_change_of_the_certificate() {
    const CERTIFICATES: &str = "/tenant/saml/certificates";
    let wiki = Wiki::start(json!({})).await;
    let node = &wiki.node;
    let api = &wiki.node.api;
    let body = json!({ "slug": "other", "settings": { "redirectUrls": [APPLICATION] } });
    let tenant = node.operator(Method::POST, "/admin/tenants", Some(body)).await;
    let send = async |method: Method, path: &str, body: Value| {
        let request = api.request(method, path).json(&body);
        let response = answer(request.header("X-API-Key", tenant.text_of("secretKey"))).await;
        assert!(response.status < 300, "{path}: {}", response.text);
        response
    };
    let acme = send(Method::POST, "/organizations", json!({ "name": "Acme" })).await.text_of("id");
    let acme = format!("/organizations/{acme}");
    let domain = json!({ "domain": wiki.alice.email.split('@').nth(1), "verified": true });
    send(Method::POST, &format!("{acme}/domains"), domain).await;
    let fields = async || {
        let metadata = api.get(&wiki.url("idpMetadataUrl").replace(HERE, "")).await;
        json!({ "type": "saml", "metadataXml": metadata.text })
    };
    let created = send(Method::POST, &format!("{acme}/connections"), fields().await).await;
    let connection = Connection(created.data().clone());
    let metadata = api.get(&connection.path_of("acsUrl").replace("/acs", "/metadata")).await;
    wiki.change(json!({ "saml": { "metadataXml": metadata.text } })).await;

    // The result is the certificate that has signed.
    let sign_in = async || {
        let of_tenant = format!("&tenant_id={}", tenant.text_of("id"));
        let mut login = Login::start_with(api, &connection, &of_tenant).await;
        let mut tab = wiki.tab.clone();
        tab.open(login.url.as_str()).await;
        assert_eq!(tab.posted("RelayState"), login.relay_state());
        let session = login.finish(&tab.assertion()).await.expect("a session");
        assert_eq!(session.me().await.text_of("email"), wiki.alice.email);
        texts(&tab.assertion(), "ds:X509Certificate")[0].to_owned()
    };
    let before = sign_in().await;
    let listed = answer(node.server(Method::GET, CERTIFICATES)).await;
    let old = listed.data()["certificates"][0]["id"].as_str().unwrap();
    let new = node.manage(Method::POST, CERTIFICATES, json!({})).await.text_of("id");
    assert_eq!(sign_in().await, before);
    send(Method::PATCH, &format!("{acme}{}", connection.path()), fields().await).await;
    node.manage(Method::POST, &format!("{CERTIFICATES}/{new}/activate"), json!({})).await;
    let after = sign_in().await;
    let published = api.get(&format!("{SAML}/metadata")).await;
    assert_eq!(texts(&published.text, "ds:X509Certificate"), [&after, &before]);
    answer(node.server(Method::DELETE, &format!("{CERTIFICATES}/{old}"))).await;
    assert!(!fields().await.to_string().contains(&before));
    assert_eq!(sign_in().await, after);
}
