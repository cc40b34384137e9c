//! The remedies after a break-in, and the separation of a copy from its original.

use janua_base::secret::Secret;
use janua_services::outbound::standard_signature;
use janua_tests::command::{Backup, Janua};
use janua_tests::customers::Customer;
use janua_tests::ldap::{self, BIND_DN, ScriptedDirectory};
use janua_tests::node::answer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::restored_tenant::expect_valid_audit_log;
use janua_tests::second_factors::RememberedDevice;
use janua_tests::users::User;
use janua_tests::webhook_receiver::Received;
use janua_tests::{Node, Response, WebhookReceiver, wait};
use reqwest::Method;
use serde_json::{Value, json};

const SECRET: &str = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
const ENDED: &str = "whsec_0fKQ9r8GKYqrTwjUPD8ILPZIo2LaLaS0";

async fn send(node: &Node, tenant: &str, method: Method, path: &str, body: Value) -> Response {
    let request = node.api.for_tenant(tenant).request(method, path);
    answer(request.bearer_auth(node.keys().operator).json(&body)).await
}

async fn run(node: &Node, arguments: &str) {
    Janua::command(arguments.split(' ')).against(node).run().await.expect_success();
}

/// A tenant with a receiver of each kind, and a directory.
struct Scene {
    node: Node,
    receiver: WebhookReceiver,
    directory: ScriptedDirectory,
    connection: String,
}

impl Scene {
    async fn start() -> Self {
        let node = ldap::start_node().await;
        let (receiver, directory) =
            tokio::join!(WebhookReceiver::start(), ScriptedDirectory::start());
        directory.add_user("ada");
        let connection = ldap::connect(&node, directory.connection()).await;
        let relay = |name| json!({ "webhookUrl": receiver.url_of(name), "secret": SECRET });
        node.configure(json!({ "mail": relay("mail"), "sms": relay("sms") })).await;
        let scene = Self { node, receiver, directory, connection };
        scene.apply(ENDED).await;
        scene.apply(SECRET).await;
        scene
    }

    async fn apply(&self, secret: &str) {
        let webhook = json!({
            "url": self.receiver.url_of("webhook"), "events": ["user.deleted", "session.revoked"],
            "secret": secret, "headers": { "Authorization": SECRET },
        });
        let hook =
            json!({ "url": self.receiver.url_of("hook"), "secret": secret, "enabled": false });
        let document =
            json!({ "source": "git", "webhooks": { "crm": webhook }, "hooks": { "login": hook } });
        self.node.manage(Method::PUT, "/tenant/configuration", document).await.expect_ok(200);
    }

    /// Waits for the first call of a receiver that contains `text`.
    async fn call(&self, path: &str, text: &str) -> Received {
        let matches = |call: &Received| call.path == path && call.text.contains(text);
        wait::until(path, async || self.receiver.received().into_iter().find(matches)).await
    }

    /// Causes a webhook, a hook, a mail and a text message.
    async fn calls_of(&self, tenant: &str) -> [Received; 4] {
        let user = User::register(self.node.api.for_tenant(tenant), "tester").await;
        user.session
            .put("/users/me", json!({ "phoneNumber": "+14155550123" }))
            .await
            .expect_ok(200);
        user.session.post("/users/me/verify-phone/send", json!({})).await.expect_ok(200);
        let mail = self.call("/mail", &user.email).await;
        let sms = self.call("/sms", "").await;
        send(&self.node, tenant, Method::POST, "/hooks/login/test", json!({})).await.expect_ok(200);
        let deletion = json!({ "password": user.password, "confirmation": "DELETE" });
        user.session.delete_with("/users/me", deletion).await.expect_ok(200);
        [self.call("/webhook", "user.deleted").await, self.call("/hook", "").await, mail, sms]
    }
}

fn is_signed(call: &Received, secret: &str) -> bool {
    let header = |name: &str| call.headers.get(name).map_or("", String::as_str);
    let standard = standard_signature(
        &Secret::given(secret),
        header("webhook-id"),
        header("webhook-timestamp").parse().unwrap_or_default(),
        &call.text,
    );
    call.is_signed_with(secret) || header("webhook-signature").contains(&standard)
}

#[tokio::test]
async fn secrets_work_under_a_new_key_and_ended_ones_stay_ended() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let acme = Customer::create(node, "acme").await;
    let saml = acme.connect_saml(json!({ "enabled": false })).await;
    let oidc = json!({ "type": "oidc", "enabled": false, "clientSecret": "at-the-provider" });
    acme.send(Method::POST, "/connections", oidc).await.expect_ok(201);
    node.configure(json!({ "oauth": { "google": { "clientId": "1", "clientSecret": "2" } } }))
        .await;
    OAuthClient::create(node, json!({})).await;
    let mut app = acme.owner.enrol_app().await;
    let metadata =
        async || node.api.get(&saml.path_of("spMetadataUrl")).await.expect_http(200).text;
    let before = metadata().await;

    // The second change can decrypt only what the first one has converted.
    for _ in 0..2 {
        let backup = Backup::of_tenant(node, "default").await;
        let restore = backup.restore_tenant(node, "default").and("--replace").and("--no-save");
        let report = restore.and("--new-key").run().await.expect_success().json();
        let exposed = json!({
            "authenticatorSeeds": 1, "passwordHashes": 1, "providerTokens": 0, "clientSecrets": 1,
            "webhookSecrets": 1, "hookSecrets": 1, "mailSecrets": 2, "providerSecrets": 2,
            "directorySecrets": 1,
        });
        assert_eq!((&report["exposed"], &report["replacedCertificates"]), (&exposed, &json!(1)));
        std::fs::remove_file(backup.file).unwrap();
    }

    assert_ne!(metadata().await, before);
    acme.owner.log_in_with(&mut app).await;
    let token = acme.owner.enter_password().await;
    node.api.send_backup_code(&token, &app.backup_codes[0]).await.expect_ok(200);
    ldap::log_in(node, "ada").await.expect_ok(200);
    scene.apply(ENDED).await;
    let calls = scene.calls_of("default").await;
    assert!(calls.iter().all(|call| is_signed(call, SECRET)), "{calls:?}");
    assert!(calls[0].is_signed_with(SECRET) && calls[0].headers["authorization"] == SECRET);
}

#[tokio::test]
async fn a_copy_sends_nothing_of_its_original_and_signs_with_none_of_its_secrets() {
    let scene = Scene::start().await;
    let Scene { node, receiver, directory, connection } = &scene;
    let alice = node.register("alice").await;
    let client = json!({ "backchannelLogoutUri": receiver.url_of("logout") });
    let client = OAuthClient::create(node, client).await;
    client.tokens(&mut node.signed_in(&alice).await, "openid").await;
    scene.call("/mail", &alice.email).await;
    receiver.will_answer(&[500; 3]);
    alice.session.log_out().await.expect_ok(200);
    scene.call("/webhook", &alice.id).await;
    let backup = Backup::of_tenant(node, "default").await;
    let audit_keys = node.api.get("/.well-known/audit-keys.json").await.body;
    run(node, "tenant delete default --purge").await;

    backup.restore_tenant(node, "default").and("--as=staging").run().await.expect_success();
    let own_keys = node.api.for_tenant("staging").get("/.well-known/audit-keys.json").await;
    assert_ne!(own_keys.expect_http(200).body["keys"][0]["x"], audit_keys["keys"][0]["x"]);
    let earlier = receiver.received().len();
    let binds = directory.binds(BIND_DN);
    let login = json!({ "username": "ada", "password": ldap::PASSWORD });
    for (path, body) in [
        ("/tenant/mail/test", json!({ "to": "test@example.com" })),
        ("/hooks/login/test", json!({})),
        (format!("/ldap-connections/{connection}/test").as_str(), login),
    ] {
        let tested = send(node, "staging", Method::POST, path, body).await;
        assert!([200, 503].contains(&tested.status), "{}", tested.text);
    }
    assert_eq!((receiver.received().len(), directory.binds(BIND_DN)), (earlier, binds));

    run(node, "tenant resume staging").await;
    scene.calls_of("staging").await;
    for call in &receiver.received()[earlier..] {
        assert!(!is_signed(call, SECRET) && !is_signed(call, ENDED), "{call:?}");
        assert!(call.headers.values().all(|value| value != SECRET), "{call:?}");
        assert!(call.path != "/logout" && !call.text.contains(&alice.id), "{call:?}");
    }
}

#[tokio::test]
async fn a_sign_out_ends_sessions_and_tokens_but_no_api_key_and_no_epoch() {
    let node = Node::start().await;
    run(&node, "tenant create other").await;
    let other = User::register(node.api.for_tenant("other"), "bob").await;
    let alice = node.register_verified("alice").await;
    let grants = ["authorization_code", "refresh_token", "client_credentials"];
    let client = OAuthClient::create(&node, json!({ "grantTypes": grants })).await;
    let mut browser = node.signed_in(&alice).await;
    let tokens = client.tokens(&mut browser, "openid offline_access").await;
    let code = client.code(&mut browser, &[("scope", "openid")]).await;
    let link = node.magic_link(&alice.email).await;
    // More single-use tokens than one step ends.
    for _ in 0..260 {
        node.api.begin_passkey_login(json!({})).await;
    }
    let keys = node.api.get("/.well-known/jwks.json").await.body;

    run(&node, "tenant sign-out default").await;

    alice.session.me().await.expect_http(401);
    alice.session.refresh().await.expect_error(401, "session_revoked");
    assert!(!client.is_active(tokens.member("access_token")).await);
    client.refresh(tokens.member("refresh_token")).await.expect_oauth_error(400, "invalid_grant");
    answer(client.redemption(&code)).await.expect_oauth_error(400, "invalid_grant");
    assert_eq!(node.api.post("/auth/magic-link/verify", link).await.code(), "invalid_token");
    let published = node.api.get("/.well-known/jwks.json").await.text;
    assert!(!published.contains(keys["keys"][0]["kid"].as_str().unwrap()));
    let events = answer(node.server(Method::GET, "/events?after=0&types=tenant.signed_out")).await;
    assert_eq!(events.expect_ok(200).data()["events"][0]["epoch"], 1);
    other.session.expect_active().await;
    alice.log_in().await.expect_active().await;
}

#[tokio::test]
async fn a_sign_out_and_a_new_key_end_remembered_devices() {
    let node = Node::start().await;
    node.configure(json!({ "login": { "rememberMfaDays": 30 } })).await;
    let alice = node.register("alice").await;
    let mut app = alice.enrol_app().await;
    for _ in 0..2 {
        let device = RememberedDevice::of(&alice, &mut app).await;
        assert!(device.skips_factor(&node.api).await);
        run(&node, "tenant sign-out default").await;
        assert!(!device.skips_factor(&node.api).await);
    }
    let listed = alice.log_in_with(&mut app).await.get("/users/me/devices").await.expect_ok(200);
    let devices = listed.data()["devices"].as_array().unwrap();
    assert!(devices.iter().all(|device| device["rememberedUntil"].is_null()), "{}", listed.text);

    let device = RememberedDevice::of(&alice, &mut app).await;
    assert!(device.skips_factor(&node.api).await);
    let backup = Backup::of_tenant(&node, "default").await;
    let restore = || backup.restore_tenant(&node, "default").and("--replace").and("--no-save");
    restore().run().await.expect_success();
    assert!(device.skips_factor(&node.api).await);
    restore().and("--new-key").run().await.expect_success();
    assert!(!device.skips_factor(&node.api).await);
    assert!(RememberedDevice::of(&alice, &mut app).await.skips_factor(&node.api).await);
}

const CERTIFICATES: &str = "/tenant/saml/certificates";

/// Returns the audit key and the SAML certificates of a tenant.
async fn keys_of(node: &Node, tenant: &str) -> (Value, Value) {
    let audit = node.api.for_tenant(tenant).get("/.well-known/audit-keys.json").await;
    let listed = send(node, tenant, Method::GET, CERTIFICATES, json!({})).await.expect_ok(200);
    (audit.expect_http(200).body["keys"][0]["x"].clone(), listed.data()["certificates"].clone())
}

#[tokio::test]
async fn only_a_copy_and_a_new_key_replace_the_saml_certificates() {
    let node = Node::start().await;
    let without = Backup::of(&node, node.directory()).await;
    let add = async || node.manage(Method::POST, CERTIFICATES, json!({})).await.expect_ok(201);
    add().await;
    let deleted = format!("{CERTIFICATES}/{}", add().await.text_of("id"));
    let backup = Backup::of_tenant(&node, "default").await;
    node.manage(Method::DELETE, &deleted, Value::Null).await.expect_ok(200);
    add().await;
    let before = keys_of(&node, "default").await;
    let replace =
        |file: &Backup| file.restore_tenant(&node, "default").and("--replace").and("--no-save");
    for file in [&backup, &without] {
        replace(file).run().await.expect_success();
        assert_eq!(keys_of(&node, "default").await, before);
    }

    for (flag, tenant) in [("--as=staging", "staging"), ("--new-key", "default")] {
        let report = replace(&backup).and(flag).run().await.expect_success().json();
        assert_eq!(report["newSamlCertificate"], true);
        let (_, after) = keys_of(&node, tenant).await;
        assert!(after[0]["active"] == true && after[1].is_null(), "{after}");
        assert_ne!(after[0]["certificate"], before.1[0]["certificate"]);
    }
    let of_copy = keys_of(&node, "staging").await;
    replace(&backup).and("--as=staging").run().await.expect_success();
    assert_eq!(keys_of(&node, "staging").await, of_copy);
}

#[tokio::test]
async fn an_earlier_backup_brings_no_replaced_key_back() {
    let node = ldap::start_node().await;
    let acme = Customer::create(&node, "acme").await;
    let saml = acme.connect_saml(json!({ "enabled": false })).await;
    let mut app = acme.owner.enrol_app().await;
    node.manage(Method::POST, CERTIFICATES, json!({})).await.expect_ok(201);
    let keys = async || {
        let metadata = node.api.get(&saml.path_of("spMetadataUrl")).await.expect_http(200).text;
        (keys_of(&node, "default").await, metadata)
    };
    let (stolen, _) = keys().await;
    let backup = Backup::of_tenant(&node, "default").await;
    let replace = || backup.restore_tenant(&node, "default").and("--replace");
    replace().and("--new-key").run().await.expect_success();
    let renewed = keys().await;
    assert_ne!(renewed.0.0, stolen.0);

    replace().run().await.expect_success();
    assert_eq!(keys().await, renewed);
    acme.owner.log_in_with(&mut app).await;
    expect_valid_audit_log(&node, "default").await;

    // The tenant of a new cluster has a key, but no certificate.
    let other = Node::start().await;
    let (own, _) = keys_of(&other, "default").await;
    let import = backup.import_tenant(&node, &other, "default").await;
    import.and("--replace").run().await.expect_success();
    assert_eq!(keys_of(&other, "default").await, (own, stolen.1));
}
