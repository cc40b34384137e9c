//! Sign in with Apple: the signed client secret, and the posted name.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use janua_tests::browser::{location, parameter};
use janua_tests::issuer::{Apple, CLIENT};
use janua_tests::node::answer;
use janua_tests::{Browser, Node, wait};
use rcgen::{KeyPair, PKCS_ECDSA_P384_SHA384};
use reqwest::{Method, Url};
use serde_json::{Value, json};

use super::{PAGE, changed, start_login_with};

const DOCUMENT: &str = "/tenant/configuration";

fn provider(apple: &Apple) -> Value {
    json!({
        "enabled": true, "issuer": apple.base(), "clientId": CLIENT,
        "teamId": Apple::TEAM_ID, "keyId": Apple::KEY_ID, "privateKey": apple.private_key,
    })
}

fn settings(provider: &Value) -> Value {
    json!({ "redirectUrls": [PAGE], "oauth": { "apple": provider } })
}

/// Posts a form as a browser does for another site, without cookies. Returns the redirect.
async fn post(node: &Node, browser: &mut Browser, form: String) -> String {
    let request = node.api.request(Method::POST, "/auth/oauth/apple/callback");
    let request = request.header("content-type", "application/x-www-form-urlencoded").body(form);
    let redirected = answer(request).await.expect_http(302);
    browser.store_cookies_of(&redirected);
    redirected.header("location").to_owned()
}

/// Signs in, and returns the URL at which the browser arrives.
async fn sign_in(node: &Node, apple: &Apple, subject: &str, first_name: &str) -> Url {
    let mut browser = Browser::new(&node.api);
    let name = json!({ "firstName": first_name, "lastName": "Liddell" });
    let form = apple.approve(&start_login_with(&mut browser, "apple").await, subject, &name);
    let path = post(node, &mut browser, form).await;
    let landed = location(&browser.visit(&path).await);
    assert!(!format!("{path} {landed}").contains("Liddell"), "{path} {landed}");
    landed
}

async fn user_of(node: &Node, landed: &Url) -> Value {
    assert_eq!(parameter(landed, "error"), "");
    let code = json!({ "code": parameter(landed, "code") });
    node.api.post("/auth/oauth/exchange", code).await.expect_ok(200).data()["user"].clone()
}

#[tokio::test]
async fn the_posted_name_fills_only_the_new_account_of_its_flow() {
    let apple = Apple::start().await;
    let setup = Node::with("oauth.apple.base_url", apple.base())
        .with("oauth.apple.client_id", CLIENT)
        .with("oauth.apple.team_id", Apple::TEAM_ID)
        .with("oauth.apple.key_id", Apple::KEY_ID)
        .with("oauth.apple.private_key", &apple.private_key);
    let node = setup.start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    for posted in ["Zoë; Ann\r\n", "Other"] {
        let user = user_of(&node, &sign_in(&node, &apple, "zoe", posted).await).await;
        assert_eq!([&user["firstName"], &user["lastName"]], ["Zoë; Ann", "Liddell"]);
        assert_eq!(user["email"], "zoe@privaterelay.appleid.com");
    }

    let mut browser = Browser::new(&node.api);
    let form = apple.approve(&start_login_with(&mut browser, "apple").await, "bob", &json!(7));
    let path = post(&node, &mut browser, form).await;
    let foreign = r#"state=other&user={"name":{"firstName":"Planted"}}"#;
    post(&node, &mut browser, foreign.into()).await;
    let user = user_of(&node, &location(&browser.visit(&path).await)).await;
    assert_eq!(user["firstName"], Value::Null);
}

#[tokio::test]
async fn the_key_of_a_document_signs_logins_and_refreshes_and_is_never_returned() {
    let (node, apple) = tokio::join!(Node::start(), Apple::start());
    let mut own = changed(&provider(&apple), json!({ "storeTokens": true }));
    for secret in [json!({ "clientSecret": "former", "privateKey": null }), json!({})] {
        let document = json!({ "settings": settings(&changed(&own, secret)) });
        node.manage(Method::PUT, DOCUMENT, document).await.expect_ok(200);
    }
    // A document without the key keeps it.
    own.as_object_mut().unwrap().remove("privateKey");
    node.manage(Method::PUT, DOCUMENT, json!({ "settings": settings(&own) })).await.expect_ok(200);
    let user = user_of(&node, &sign_in(&node, &apple, "alice", "Alice").await).await;
    let path = format!("/users/{}/identities/apple/token", user["id"].as_str().unwrap());
    let token = node.manage(Method::GET, &path, Value::Null).await.expect_ok(200);
    assert_eq!(token.text_of("accessToken"), "refreshed");
    for path in ["/tenant", DOCUMENT] {
        let text = node.manage(Method::GET, path, Value::Null).await.expect_http(200).text;
        assert!(text.contains(Apple::KEY_ID) && !text.contains("\"privateKey\""), "{text}");
    }
}

#[tokio::test]
async fn a_key_and_a_client_secret_replace_each_other() {
    let (node, apple) = tokio::join!(Node::start(), Apple::start());
    node.configure(settings(&provider(&apple))).await;
    let other = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).unwrap().serialize_pem();
    for wrong in [json!({ "clientSecret": "wrong" }), json!({ "privateKey": other })] {
        node.configure(settings(&wrong)).await;
        assert_ne!(parameter(&sign_in(&node, &apple, "alice", "Alice").await, "error"), "");
        node.configure(settings(&json!({ "privateKey": apple.private_key }))).await;
        user_of(&node, &sign_in(&node, &apple, "alice", "Alice").await).await;
    }
}

#[tokio::test]
async fn a_key_is_valid_complete_and_stays_with_its_issuer() {
    let (node, apple) = tokio::join!(Node::start(), Apple::start());
    node.configure(settings(&provider(&apple))).await;
    let p384 = KeyPair::generate_for(&PKCS_ECDSA_P384_SHA384).unwrap().serialize_pem();
    for (name, change, field) in [
        ("apple", json!({ "privateKey": "no key" }), "privateKey"),
        ("apple", json!({ "privateKey": p384 }), "privateKey"),
        ("apple", json!({ "teamId": null }), "teamId"),
        ("apple", json!({ "keyId": "" }), "keyId"),
        ("apple", json!({ "privateKey": apple.private_key, "clientSecret": "a" }), "clientSecret"),
        ("apple", json!({ "issuer": "https://other.example" }), "privateKey"),
        ("google", provider(&apple), "privateKey"),
    ] {
        let refused =
            node.try_configure(json!({ "oauth": { name: change } })).await.expect_http(400);
        let field = format!("settings.oauth.{name}.{field}");
        assert!(refused.fields_at_fault().contains(field.as_str()), "{}", refused.text);
    }
}

#[tokio::test]
async fn an_expired_client_secret_is_rejected_and_a_stored_one_blocks_nothing() {
    let node = Node::start().await;
    let now = || time::OffsetDateTime::now_utc().unix_timestamp();
    let expiry = now() + 4;
    let secret =
        format!("e30.{}.c2ln", URL_SAFE_NO_PAD.encode(json!({ "exp": expiry }).to_string()));
    let own = settings(&json!({ "clientId": CLIENT, "clientSecret": secret }));
    node.configure(own.clone()).await;
    wait::until("the secret has expired", async || (now() > expiry).then_some(())).await;
    node.try_configure(own.clone()).await.expect_http(400);
    node.configure(settings(&json!({ "enabled": true }))).await;
    node.manage(Method::PUT, DOCUMENT, json!({ "settings": own })).await.expect_ok(200);
}
