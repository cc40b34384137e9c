//! Passkeys in the product's mobile apps.

use janua_tests::{Authenticator, Node};
use reqwest::Method;
use serde_json::json;

const APPLE_FILE: &str = "/.well-known/apple-app-site-association";
const ANDROID_FILE: &str = "/.well-known/assetlinks.json";
const APPLE_APP: &str = "A1B2C3D4E5.com.example.app";

#[tokio::test]
async fn only_the_listed_apps_are_published_and_use_passkeys() {
    let node = Node::start().await;
    for file in [APPLE_FILE, ANDROID_FILE] {
        node.api.get(file).await.expect_error(404, "resource_not_found");
    }
    let android = |fingerprint: &str| json!([{ "packageName": "com.example.app", "sha256Fingerprints": [fingerprint] }]);
    for webauthn in
        [json!({ "appleAppIds": ["com.example.app"] }), json!({ "androidApps": android("FF:FF") })]
    {
        let body = json!({ "settings": { "webauthn": webauthn } });
        node.manage(Method::PATCH, "/tenant", body).await.expect_error(400, "validation_error");
    }
    let fingerprint = ["ff"; 32].join(":");
    let apps = json!({ "appleAppIds": [APPLE_APP], "androidApps": android(&fingerprint) });
    node.configure(json!({ "webauthn": apps })).await;
    let file = node.api.get(APPLE_FILE).await.expect_http(200);
    assert_eq!(file.body, json!({ "webcredentials": { "apps": [APPLE_APP] } }));
    let target = json!({
        "namespace": "android_app", "package_name": "com.example.app",
        "sha256_cert_fingerprints": [fingerprint.to_uppercase()],
    });
    assert_eq!(node.api.get(ANDROID_FILE).await.expect_http(200).body[0]["target"], target);

    let on_android = format!("android:apk-key-hash:{}8", "_".repeat(42));
    let alice = node.register("alice").await;
    let mut key = Authenticator::new();
    let created =
        key.create_passkey_at(&on_android, &alice.session.begin_passkey_registration().await);
    alice.session.complete_passkey_registration(created).await.expect_ok(201);
    let mut log_in = async |origin: &str| {
        let options = node.api.begin_passkey_login(json!({})).await;
        node.api.complete_passkey_login(key.sign_at(origin, &options)).await.status
    };
    assert_eq!(log_in(&on_android).await, 200);
    assert_eq!(log_in("https://localhost").await, 200);
    assert_eq!(log_in(&on_android.replace('_', "A")).await, 401);
    node.configure(json!({ "webauthn": { "appleAppIds": [], "androidApps": [] } })).await;
    assert_eq!([log_in(&on_android).await, log_in("https://localhost").await], [401, 401]);
}
