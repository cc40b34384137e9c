//! The forms of the setup link, in a browser without scripts.

use janua_tests::customers::Customer;
use janua_tests::saml::{Assertion, Connection, Login, Provider, redirect_target};
use janua_tests::visitor::Visitor;
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{ALICE, Scene};

const SETUP: &str = "/ui/setup";

/// Returns a URL of the node without its origin.
fn local(url: &Url) -> &str {
    url.as_str().strip_prefix("http://localhost:3000").expect("a page of the node")
}

async fn open_link(scene: &Scene, customer: &Customer) -> Visitor {
    let created = customer.send(Method::POST, "/setup-links", json!({})).await.expect_ok(201);
    Visitor::open(&scene.node, local(&created.text_of("url").parse().expect("a URL"))).await
}

/// Runs a test login, and returns to the setup page.
async fn test_login(scene: &Scene, visitor: &mut Visitor, to: &Connection, assertion: Assertion) {
    visitor.submit(SETUP, &[("action", "test")]).await;
    let login = Login::at(visitor.redirect_target().parse().expect("a URL"), &scene.node.api, to);
    visitor.page = login.post(&login.answered_by(assertion).signed_by(&scene.provider.key)).await;
    while visitor.page.status != 200 {
        let request = visitor.request(Method::GET, local(&redirect_target(&visitor.page)));
        visitor.receive(request).await;
    }
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn an_administrator_sets_up_saml_by_a_link() {
    let scene = Scene::start().await;
    let provider = &scene.provider;
    let bank = Customer::create(&scene.node, "bank").await;
    scene.node.verifies_domain(&bank.id, &bank.domain).await;
    let only_connection = async || {
        let listed = bank.send(Method::GET, "/connections", Value::Null).await.expect_ok(200);
        assert_eq!(listed.data()["totalCount"], 1);
        Connection(listed.data()["connections"][0].clone())
    };
    let mut visitor = open_link(&scene, &bank).await;
    for _ in 0..2 {
        visitor.submit(SETUP, &[("action", "choose-saml")]).await;
    }
    let connection = only_connection().await;
    assert_eq!((connection.text("type"), &connection.0["enabled"]), ("saml", &json!(false)));
    for name in ["spEntityId", "acsUrl", "spMetadataUrl"] {
        visitor.expect_text(&format!(">{}<", connection.text(name)));
    }
    visitor.submit(SETUP, &[("action", "connect"), ("metadataXml", "<no-metadata/>")]).await;
    visitor.expect_text(r#"aria-invalid="true""#);
    // The metadata of ADFS has about 70 KiB.
    let xml = format!("{}{}", provider.metadata(), "\n".repeat(100 * 1024));
    visitor.submit(SETUP, &[("action", "connect"), ("metadataXml", &xml)]).await;

    let valid = || provider.assertion(&connection, "bob@bank.example").with(&[("costCenter", "7")]);
    let misdirected = Assertion { audience: "urn:&lt;script&gt;".into(), ..valid() };
    test_login(&scene, &mut visitor, &connection, misdirected).await;
    visitor.expect_text("audience");
    visitor.expect_text("urn:&#60;script&#62;");
    visitor.expect_text("If you finish now, single sign-on stays off");
    test_login(&scene, &mut visitor, &connection, valid()).await;
    visitor.expect_text("bob@bank.example can sign in, with the role Member.");
    visitor.expect_text("costCenter");
    visitor.expect_text("The last test found no name");
    visitor.expect_text("The last test found no groups");
    let mapping = [("action", "map-attributes"), ("firstName", "nick"), ("groups", "costCenter")];
    visitor.submit(SETUP, &mapping).await;
    test_login(&scene, &mut visitor, &connection, valid().with(&[("nick", "Bob"), ("sn", "Ross")]))
        .await;
    assert!(!visitor.page.text.contains("The last test found"));
    assert!(!scene.has_account("bob@bank.example").await);

    visitor.submit(SETUP, &[("action", "finish")]).await;
    visitor.expect_heading("Single sign-on is on");
    let mut login = Login::start(&scene.node.api, &only_connection().await).await;
    login.finish(&login.answered_by(valid()).signed_by(&provider.key)).await.unwrap();
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_link_that_changes_the_entity_id_keeps_the_role_mapping() {
    let scene = Scene::start().await;
    let mapping = json!({ "defaultRole": "admin", "groups": { "bosses": "admin" } });
    scene.acme.send(Method::PUT, "/role-mapping", mapping.clone()).await.expect_ok(200);
    let mut visitor = open_link(&scene, &scene.acme).await;
    test_login(&scene, &mut visitor, &scene.connection, scene.assertion(ALICE)).await;
    visitor.expect_text("alice@acme.example can sign in, with the role Administrator.");
    let other = Provider::start().await;
    visitor.submit(SETUP, &[("action", "connect"), ("metadataUrl", &other.metadata_url())]).await;
    assert_eq!(scene.shown().await["idpEntityId"], other.entity_id());
    let stored = scene.acme.send(Method::GET, "/role-mapping", Value::Null).await.expect_ok(200);
    assert_eq!(*stored.data(), mapping);
}
