//! Hooks: decisions of the tenant's backend about registrations, logins and passwords.

use janua_tests::customers::Customer;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient, path};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::webhook_receiver::{NO_RESPONSE, Received};
use janua_tests::{Node, Response, WebhookReceiver, concurrently};
use reqwest::Method;
use serde_json::{Value, json};

struct Scene {
    node: Node,
    backend: WebhookReceiver,
    issuer: Issuer,
}

impl Scene {
    async fn start() -> Self {
        let issuer = Issuer::start().await;
        let backend = WebhookReceiver::start().await;
        let setup = Node::with("outbound.allow_private_addresses", true);
        let node = issuer.known_as("acme", setup).start().await;
        node.configure(json!({ "redirectUrls": [PAGE], "magicLinkSignup": true })).await;
        Self { node, backend, issuer }
    }

    async fn set(&self, point: &str, mut fields: Value) -> Response {
        fields["url"] = self.backend.url_of(point).into();
        self.node.manage(Method::PUT, &format!("/hooks/{point}"), fields).await
    }

    /// Lets the backend deny at one point, and allow at the others.
    fn deny(&self, point: &'static str) {
        self.backend.respond_with(move |body| {
            let decision = if body["point"] == point { "deny" } else { "allow" };
            json!({ "decision": decision, "message": "Ask <Ada>" })
        });
    }

    fn last_call(&self) -> Received {
        self.backend.received().pop().expect("a call")
    }

    /// The account of an address, or null.
    async fn user(&self, email: &str) -> Value {
        let found =
            self.node.manage(Method::GET, &format!("/users?email={email}"), Value::Null).await;
        found.expect_ok(200).data()["users"][0].clone()
    }
}

#[tokio::test]
async fn no_method_passes_a_denial_and_a_failure_uses_up_no_token() {
    let scene = Scene::start().await;
    let Scene { node, issuer, backend } = &scene;
    let api = &node.api;
    let corp = Customer::create(node, "corp").await;
    node.verifies_domain(&corp.id, &corp.domain).await;
    let connection = corp.connect(issuer, json!({})).await.text_of("id");
    let (mut passkey, _) = corp.owner.session.register_passkey().await;
    let app = corp.owner.enrol_app().await;
    for point in ["registration", "login"] {
        scene.set(point, json!({})).await.expect_ok(200);
    }
    // Returns the last request of a newcomer.
    let prepare = async |method: &str, email: &str| -> (String, Value) {
        let claims = json!({ "sub": email, "email": email, "email_verified": true });
        let (path, body) = match method {
            "password" => ("/auth/register", json!({ "email": email, "password": PASSWORD })),
            "magicLink" => ("/auth/magic-link/verify", node.magic_link(email).await),
            "emailCode" => ("/auth/email-code/verify", node.email_code(email).await),
            "invitation" => {
                let token = node.invites(&corp.id, email, "member").await;
                ("/organizations/invites/accept", json!({ "token": token, "password": PASSWORD }))
            }
            "provider" => return issuer.callback(api, "acme", &claims).await,
            _ => return issuer.callback(api, &connection, &claims).await,
        };
        (path.into(), body)
    };
    for method in ["password", "magicLink", "emailCode", "invitation", "provider", "connection"] {
        for (denied, sessions) in
            [("registration", json!(null)), ("login", json!(0)), ("none", json!(1))]
        {
            let email = format!("{method}-{denied}@corp.example").to_lowercase();
            let (path, body) = prepare(method, &email).await;
            scene.deny(denied);
            backend.will_answer(if denied == "none" { &[200, 500] } else { &[500] });
            api.post(&path, body.clone()).await.expect_error(503, "hook_failed");
            assert!(scene.user(&email).await.is_null(), "{email}");
            let response = api.post(&path, body).await;
            assert_eq!(
                scene.user(&email).await["sessionCount"],
                sessions,
                "{email}: {}",
                response.text
            );
            assert_eq!(scene.last_call().body["method"], method);
            let is_verified = method != "password";
            assert_eq!(scene.last_call().body["user"]["emailVerified"], is_verified, "{email}");
            if denied != "none" {
                assert_eq!(
                    response.expect_error(403, "denied_by_hook").body["error"]["message"],
                    "Ask <Ada>"
                );
            }
        }
    }
    node.mail_to("password-login@corp.example").await;

    scene.deny("login");
    let calls = backend.received().len();
    corp.owner.session.expect_active().await;
    let token = corp.owner.enter_password().await;
    assert_eq!(
        backend.received().len(),
        calls,
        "the hook runs after all factors, and at no refresh"
    );
    backend.will_answer(&[500, 200, 500]);
    let results = [(503, "hook_failed"), (403, "denied_by_hook")];
    for (status, code) in results {
        api.send_backup_code(&token, &app.backup_codes[0]).await.expect_error(status, code);
    }
    let signed = passkey.sign(&api.begin_passkey_login(json!({ "email": corp.owner.email })).await);
    for (status, code) in results {
        api.complete_passkey_login(signed.clone()).await.expect_error(status, code);
    }
    assert_eq!(scene.last_call().body["method"], "passkey");
    assert_eq!(scene.user(&corp.owner.email).await["sessionCount"], 1);

    scene.deny("registration");
    node.configure(json!({ "hideExistingAccounts": true })).await;
    api.registration(&corp.owner.email, PASSWORD).await.expect_error(403, "denied_by_hook");
}

#[tokio::test]
async fn hosted_pages_show_the_message_and_name_the_client() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let client = OAuthClient::create(&scene.node, json!({})).await;
    let start = format!(
        "{}?response_type=code&client_id={}&redirect_uri={CALLBACK}",
        path("authorize"),
        client.id
    );
    for point in ["registration", "login"] {
        scene.set(point, json!({})).await.expect_ok(200);
        scene.deny(point);
        let mut by_provider = Visitor::open(node, &start).await;
        let mut by_password = by_provider.clone();
        scene
            .issuer
            .sign_in(&mut by_provider, &json!({ "sub": "1", "email": "bob@example.com" }))
            .await;
        by_password.go_to(&by_password.link("/ui/sign-up")).await;
        by_password
            .submit("/ui/sign-up", &[("email", "eve@example.com"), ("password", PASSWORD)])
            .await;
        for visitor in [by_provider, by_password] {
            visitor.expect_text("Ask &#60;Ada&#62;");
            assert!(visitor.cookie("janua-session").is_none());
        }
    }
    for call in scene.backend.received() {
        assert_eq!(call.body["clientId"], *client.id, "{}", call.text);
    }
}

#[tokio::test]
async fn only_a_valid_response_in_time_decides() {
    let scene = Scene::start().await;
    let alice = scene.node.register("alice").await;
    let allow = json!({ "decision": "allow" });
    let patch = |patch: Value| json!({ "decision": "allow", "appMetadata": patch });
    let log_in = async |status: u16, body: &Value| {
        let body = body.clone();
        let calls = scene.backend.received().len();
        scene.backend.will_answer(&[status]);
        scene.backend.respond_with(move |_| body.clone());
        let response = alice.guess(PASSWORD).await;
        assert_eq!(scene.backend.received().len(), calls + 1);
        response
    };
    let half = "x".repeat(9000);
    scene.set("login", json!({})).await.expect_ok(200);
    log_in(200, &patch(json!({ "a": half, "b": 1 }))).await.expect_ok(200);
    for (on_failure, expected) in [("deny", 503), ("allow", 200)] {
        scene
            .set("login", json!({ "onFailure": on_failure, "timeoutMs": 1000 }))
            .await
            .expect_ok(200);
        for (status, body) in [
            (NO_RESPONSE, &allow),
            (307, &allow),
            (201, &allow),
            (200, &json!({ "decision": "Allow" })),
            (200, &json!({ "decision": "allow", "more": half.repeat(2) })),
            (200, &patch(json!([]))),
            (200, &patch(json!({ "c": half }))),
        ] {
            assert_eq!(log_in(status, body).await.status, expected, "{status} {body:.60}");
        }
    }
    let denied = log_in(200, &json!({ "decision": "deny", "message": "é".repeat(400) })).await;
    assert_eq!(denied.body["error"]["message"], "é".repeat(300));
    log_in(200, &json!({ "decision": "deny", "message": 1 }))
        .await
        .expect_error(403, "denied_by_hook");
    log_in(200, &patch(json!({ "a": null, "plan": "pro" }))).await.expect_ok(200);
    assert_eq!(scene.user(&alice.email).await["appMetadata"], json!({ "b": 1, "plan": "pro" }));
    scene.deny("login");
    scene.set("login", json!({ "enabled": false })).await.expect_ok(200);
    alice.log_in().await;
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn a_hook_is_validated_signed_rotated_and_deleted() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let created = scene.set("login", json!({})).await.expect_ok(200);
    let listed = node.manage(Method::GET, "/hooks", Value::Null).await.expect_ok(200);
    let saved = scene.set("login", listed.data()["hooks"][0].clone()).await.expect_ok(200);
    assert!(!listed.text.contains("whsec_") && !saved.text.contains("whsec_"));
    for fields in
        [json!({ "enable": false }), json!({ "timeoutMs": 5001 }), json!({ "onFailure": "allow" })]
    {
        scene.set("password", fields).await.expect_error(400, "validation_error");
    }
    scene.set("refresh", json!({})).await.expect_error(404, "resource_not_found");

    let rotated = node.manage(Method::POST, "/hooks/login/rotate-secret", Value::Null).await;
    scene.deny("login");
    let tested = node.manage(Method::POST, "/hooks/login/test", Value::Null).await.expect_ok(200);
    assert_eq!(tested.data()["decision"], "deny");
    for response in [created, rotated] {
        assert!(scene.last_call().is_valid_by_standard(&response.text_of("secret")));
    }

    node.manage(Method::DELETE, "/hooks/login", Value::Null).await.expect_ok(200);
    node.manage(Method::POST, "/hooks/login/test", Value::Null).await.expect_http(404);
}

#[tokio::test]
async fn users_move_in_from_a_former_server_without_a_reset() {
    let scene = Scene::start().await;
    let Scene { node, backend, .. } = &scene;
    let api = &node.api;
    let local = node.register("local").await;
    node.configure(
        json!({ "registration": "closed", "registrationDomains": { "allow": ["new.example"] } }),
    )
    .await;
    scene.set("password", json!({})).await.expect_ok(200);
    backend.respond_with(|body| {
        let user = json!({
            "email": "other@example.com", "firstName": "Ada", "emailVerified": true,
            "externalId": body["user"]["email"], "appMetadata": { "plan": "pro" },
        });
        json!({ "decision": if body["password"] == "old" { "allow" } else { "deny" }, "user": user })
    });
    let ada = "ada@example.com";
    let bob = "bob@example.com";
    let eve = "eve@example.com";
    backend.will_answer(&[500]);
    api.login(ada, "old").await.expect_error(503, "hook_failed");
    let login = json!({ "email": ada, "password": "old" });
    for response in
        concurrently(8, |_| answer(api.request(Method::POST, "/auth/login").json(&login))).await
    {
        response.expect_ok(200);
    }
    let user = scene.user(ada).await;
    let values =
        json!([user["firstName"], user["emailVerified"], user["externalId"], user["appMetadata"]]);
    assert_eq!(values, json!(["Ada", true, ada, { "plan": "pro" }]));

    let marked = node
        .manage(Method::POST, "/users", json!({ "email": bob, "passwordMigration": true }))
        .await;
    assert_eq!(marked.data()["passwordMigration"], true);
    assert_eq!(api.login(bob, "old").await.expect_ok(200).text_of("user.id"), marked.text_of("id"));
    assert_eq!(scene.user(bob).await["passwordMigration"], false);
    for _ in 0..5 {
        api.login(eve, "guess").await.expect_error(401, "invalid_credentials");
    }

    let calls = backend.received().len();
    api.login(eve, "old").await.expect_error(423, "account_locked");
    api.login(bob, "old").await.expect_ok(200);
    local.guess("old").await.expect_error(401, "invalid_credentials");
    for (email, method, body) in [
        ("deleted@example.com", Method::DELETE, Value::Null),
        ("renamed@example.com", Method::PATCH, json!({ "email": "ada@new.example" })),
    ] {
        let id = node.manage(Method::POST, "/users", json!({ "email": email })).await.text_of("id");
        node.manage(method, &format!("/users/{id}"), body).await.expect_ok(200);
        api.login(email, "old").await.expect_error(401, "invalid_credentials");
    }
    api.login("ada@exämple.com", "old").await.expect_error(401, "invalid_credentials");
    node.manage(Method::DELETE, &format!("/users/{}", marked.text_of("id")), Value::Null)
        .await
        .expect_ok(200);
    api.login(bob, "old").await.expect_error(401, "invalid_credentials");
    node.configure(json!({ "login": { "methods": ["passkey"] } })).await;
    api.login("late@example.com", "old").await.expect_error(403, "login_method_disabled");
    assert_eq!(backend.received().len(), calls, "the former server receives no other password");
}

#[tokio::test]
async fn an_unverified_account_cannot_move_to_a_denied_address() {
    let scene = Scene::start().await;
    let stranger = scene.node.register("stranger").await;
    let owner = scene.node.register_verified("owner").await;
    scene.set("registration", json!({})).await.expect_ok(200);
    scene.deny("registration");
    let change = json!({ "email": "eve@evil.example" });
    stranger.session.put("/users/me", change.clone()).await.expect_error(403, "denied_by_hook");
    owner.session.put("/users/me", change).await.expect_ok(200);
}

#[tokio::test]
async fn a_hook_can_tell_the_owner_of_an_address_from_a_stranger() {
    let scene = Scene::start().await;
    let stranger = scene.node.register("stranger").await;
    let owner = scene.node.register_verified("owner").await;
    scene.set("login", json!({})).await.expect_ok(200);
    scene.deny("none");
    for (user, is_verified) in [(stranger, false), (owner, true)] {
        user.log_in().await;
        assert_eq!(scene.last_call().body["user"]["emailVerified"], is_verified);
    }
}

#[tokio::test]
async fn a_client_error_denies_although_failures_are_allowed() {
    let scene = Scene::start().await;
    let alice = scene.node.register("alice").await;
    scene.set("login", json!({ "onFailure": "allow" })).await.expect_ok(200);
    scene.deny("none");
    scene.backend.will_answer(&[403, 500, 404]);
    alice.guess(PASSWORD).await.expect_error(403, "denied_by_hook");
    alice.guess(PASSWORD).await.expect_ok(200);
    let tested = scene.node.manage(Method::POST, "/hooks/login/test", Value::Null).await;
    assert_eq!(tested.expect_ok(200).data()["ok"], false);
}

#[tokio::test]
async fn each_password_that_reaches_the_hook_counts_unless_it_is_allowed() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let api = &scene.node.api;
    let ada = "ada@example.com";
    let eve = "eve@example.com";
    let closed = json!({ "url": "http://127.0.0.1:1/" });
    node.manage(Method::PUT, "/hooks/password", closed).await.expect_ok(200);
    for _ in 0..6 {
        api.login(ada, "old").await.expect_error(503, "hook_failed");
    }

    scene.set("password", json!({ "timeoutMs": 1000 })).await.expect_ok(200);
    scene.deny("none");
    for (status, expected) in [(401, 401), (403, 401), (500, 503), (401, 401), (NO_RESPONSE, 503)] {
        scene.backend.will_answer(&[status]);
        api.login(eve, "guess").await.expect_http(expected);
    }
    api.login(eve, "old").await.expect_error(423, "account_locked");

    scene.backend.will_answer(&[401; 4]);
    for _ in 0..4 {
        api.login(ada, "typo").await.expect_error(401, "invalid_credentials");
    }
    api.login(ada, "old").await.expect_ok(200);
}
