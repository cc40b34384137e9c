//! Rejected responses: their effect, and the reason that the connection shows.

use janua_tests::node::answer;
use janua_tests::response::{has_exactly, unix_seconds};
use janua_tests::saml::{Assertion, Login, SigningKey, form};
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::Value;
use time::{Duration, OffsetDateTime};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{ALICE, Scene, expect_error};

const OTHER: &str = "https://other.example";

/// Returns a response that fails for this reason, with the values that its message must name.
fn fault(scene: &Scene, reason: &str, mut assertion: Assertion) -> (String, Vec<String>) {
    let key = &scene.provider.key;
    let edited = |from, to| (assertion.signed_by(key).replace(from, to), Vec::new());
    let replace = |field: &mut String| vec![std::mem::replace(field, OTHER.into()), OTHER.into()];
    let values = match reason {
        "structure" => return edited("<Subject>", "<!-- a comment --><Subject>"),
        "algorithm" => {
            return edited("2001/04/xmldsig-more#rsa-sha256", "2000/09/xmldsig#rsa-sha1");
        }
        "signature" => return (assertion.signed_by(&SigningKey::generate()), Vec::new()),
        "issuer" => replace(&mut assertion.issuer),
        "audience" => replace(&mut assertion.audience),
        "recipient" => replace(&mut assertion.recipient),
        "request" => replace(assertion.request_id.as_mut().expect("a request")),
        "status" => {
            assertion.status = "Responder";
            vec!["Responder".into()]
        }
        "time" => {
            assertion.issued_at -= Duration::minutes(9);
            Vec::new()
        }
        _ => panic!("no fault for {reason}"),
    };
    (assertion.signed_by(key), values)
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_rejected_response_ends_the_flow_changes_no_account_and_shows_its_reason() {
    let scene = Scene::start().await;
    scene.sign_in(scene.assertion(ALICE).with(&[("firstName", "Alice")])).await.unwrap();
    let users = scene.read("/users").await;
    let started_at = OffsetDateTime::now_utc();
    let reasons = "structure status signature algorithm issuer audience recipient time request";
    for (reason, email) in reasons.split(' ').zip([ALICE, "bob@acme.example"].iter().cycle()) {
        let mut login = scene.start_login().await;
        let assertion = scene.assertion(email).with(&[("firstName", "Mallory")]);
        let (response, values) = fault(&scene, reason, login.answered_by(assertion));
        let posted = login.post(&response).await;
        assert_eq!(login.post(&scene.response(&login, email)).await.status, 401, "{reason}");
        let error = if reason == "status" { "access_denied" } else { "invalid_credentials" };
        assert_eq!(login.follow(&posted).await, Err(error.into()), "{reason}");

        let failure = &scene.shown().await["lastFailure"];
        has_exactly(failure, &["reason", "message", "at"]);
        assert_eq!(failure["reason"], reason, "{failure}");
        assert!(unix_seconds(&failure["at"]) >= started_at.unix_timestamp() - 1, "{failure}");
        for value in values {
            assert!(failure["message"].as_str().unwrap().contains(&value), "{value}: {failure}");
        }
    }
    assert_eq!(scene.read("/users").await, users);
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_forced_login_is_not_answered_by_an_earlier_one() {
    let scene = Scene::start().await;
    let mut visitor = Visitor::open(&scene.node, "/ui/sign-in").await;
    let path = format!("/ui/provider?provider={}&reauthenticate=1", scene.connection.text("id"));
    for (minutes, reason) in [(2, Value::Null), (4, "time".into())] {
        let request = visitor.request(Method::POST, &path);
        let request = request.header("Content-Type", "application/x-www-form-urlencoded");
        let token = janua_tests::visitor::form_token(&visitor.cookie_header());
        visitor.receive(request.body(format!("formToken={token}"))).await;
        let url = visitor.redirect_target().parse().unwrap();
        let login = Login::at(url, &scene.node.api, &scene.connection);
        assert!(login.request().contains(r#"ForceAuthn="true""#));
        let mut assertion = login.answered_by(scene.assertion(ALICE));
        assertion.issued_at -= Duration::minutes(minutes);
        assert_eq!(login.post(&assertion.signed_by(&scene.provider.key)).await.status, 302);
        assert_eq!(scene.reason().await, reason);
    }
    assert!(scene.shown().await["lastFailure"].to_string().contains("AuthnInstant"));
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_response_without_an_open_flow_is_unauthorized_and_not_recorded() {
    let scene = Scene::start().await;
    let mut login = scene.start_login().await;
    let response = scene.response(&login, ALICE);
    for relay_state in [None, Some(""), Some("unknown")] {
        for xml in [&response, "no XML"] {
            let posted = answer(form(&scene.node.api, &scene.connection, xml, relay_state)).await;
            assert_eq!((posted.status, &posted.body["success"]), (401, &false.into()));
        }
    }
    assert_eq!(scene.shown().await["lastFailure"], Value::Null);
    login.finish(&response).await.unwrap();
}

#[tokio::test]
#[ignore = "needs xmlsec1"]
async fn a_response_has_at_most_512_kib() {
    let scene = Scene::start().await;
    // Question marks become slashes in Base64, which a form encodes with three bytes.
    let padded = |kib: usize| scene.assertion(ALICE).with(&[("note", &"?".repeat(kib * 1024))]);
    scene.sign_in(padded(505)).await.unwrap();
    expect_error(scene.sign_in(padded(512)).await, "invalid_credentials");
    assert_eq!(scene.reason().await, "structure");

    // The server rejects the announced length without waiting for the body.
    let request = format!(
        "POST {} HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\ncontent-length: {}\r\n\
         content-type: application/x-www-form-urlencoded\r\n\r\nSAMLResponse=",
        scene.connection.path_of("acsUrl"),
        8 << 20
    );
    let mut stream = TcpStream::connect(scene.node.api.address()).await.unwrap();
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = String::new();
    stream.read_to_string(&mut response).await.unwrap();
    assert!(
        response.starts_with("HTTP/1.1 413") && response.contains("payload_too_large"),
        "{response}"
    );
}
