//! `login.methods`, approval and `registrationDomains`, for each way to an account.

use janua_tests::customers::Customer;
use janua_tests::issuer::{Issuer, PAGE};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

/// The login methods that create accounts, and the other ways.
const METHODS: [&str; 4] = ["password", "magicLink", "emailCode", "provider"];
const OTHERS: [&str; 3] = ["member", "server", "connection"];

struct Scene {
    node: Node,
    issuer: Issuer,
    corp: Customer,
    connection: String,
}

fn address(way: &str) -> String {
    format!("{}@corp.example", way.to_lowercase())
}

impl Scene {
    async fn start() -> Self {
        let issuer = Issuer::start().await;
        let setup = Node::with("outbound.allow_private_addresses", true);
        let node = issuer.known_as("acme", setup).start().await;
        node.configure(json!({ "redirectUrls": [PAGE], "magicLinkSignup": true })).await;
        let corp = Customer::create(&node, "corp").await;
        node.verifies_domain(&corp.id, &corp.domain).await;
        let connection = corp.connect(&issuer, json!({})).await.text_of("id");
        Self { node, issuer, corp, connection }
    }

    /// Returns the last request of a newcomer.
    async fn prepare(&self, way: &str, email: &str) -> (String, Value) {
        let Self { node, issuer, corp, connection } = self;
        let claims = json!({ "sub": email, "email": email, "email_verified": true });
        let (path, body) = match way {
            "password" => ("/auth/register", json!({ "email": email, "password": PASSWORD })),
            "magicLink" => ("/auth/magic-link/verify", node.magic_link(email).await),
            "emailCode" => ("/auth/email-code/verify", node.email_code(email).await),
            "provider" => return issuer.callback(&node.api, "acme", &claims).await,
            "connection" => return issuer.callback(&node.api, connection, &claims).await,
            inviter => {
                let path = format!("/organizations/{}/invites", corp.id);
                let body = json!({ "email": email });
                if inviter == "member" {
                    corp.owner.session.post(&path, body).await;
                } else {
                    node.manage(Method::POST, &path, body).await;
                }
                let token = node.mail_to(email).await.token();
                ("/organizations/invites/accept", json!({ "token": token, "password": PASSWORD }))
            }
        };
        (path.into(), body)
    }

    async fn enter(&self, way: &str, email: &str) -> Response {
        let (path, body) = self.prepare(way, email).await;
        self.node.api.post(&path, body).await
    }

    /// Starts each way, changes the settings, and completes each way.
    async fn enter_all(&self, settings: Value) -> Vec<(&'static str, Response)> {
        let mut prepared = Vec::new();
        let mut responses = Vec::new();
        for way in METHODS.into_iter().chain(OTHERS) {
            prepared.push((way, self.prepare(way, &address(way)).await));
        }
        self.node.configure(settings).await;
        for (way, (path, body)) in prepared {
            responses.push((way, self.node.api.post(&path, body).await));
        }
        responses
    }

    async fn users(&self, query: &str) -> Vec<Value> {
        let found = self.node.manage(Method::GET, &format!("/users?{query}"), Value::Null).await;
        found.expect_ok(200).data()["users"].as_array().expect("a list").clone()
    }
}

fn has_session(response: &Response) -> bool {
    response.body["data"]["session"].is_object()
}

fn only(method: &str) -> Value {
    json!({ "login": { "methods": [method] } })
}

#[tokio::test]
async fn a_disabled_method_has_no_login_registration_reset_or_setup() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let owner = &scene.corp.owner;
    let disabled = |response: Response| drop(response.expect_error(403, "login_method_disabled"));
    let (mut passkey, _) = owner.session.register_passkey().await;
    node.api.post("/auth/password/forgot", json!({ "email": owner.email })).await.expect_ok(200);
    let reset = node.mail_to(&owner.email).await.token();
    for (way, response) in scene.enter_all(only("passkey")).await {
        // The invitations are accepted with a password.
        if way != "connection" {
            disabled(response);
        } else {
            assert!(has_session(&response), "{way}: {}", response.text);
        }
    }
    let new = "Eight-loud-rivers-93!";
    let body = json!({
        "email": owner.email, "token": reset, "password": new, "newPassword": new,
        "currentPassword": PASSWORD,
    });
    for path in ["login", "password/forgot", "password/reset", "magic-link/send", "email-code/send"]
    {
        disabled(node.api.post(&format!("/auth/{path}"), body.clone()).await);
    }
    disabled(owner.guess(PASSWORD).await);
    disabled(owner.session.post("/users/me/change-password", body).await);
    disabled(owner.session.post("/auth/oauth/acme/link", json!({ "redirectUri": PAGE })).await);
    let (path, body) = scene.prepare("member", "new@corp.example").await;
    disabled(node.api.post(&path, body.clone()).await);
    assert!(has_session(&node.api.post(&path, json!({ "token": body["token"] })).await));
    let id = owner.session.get("/passkeys").await.data()["passkeys"][0]["id"].clone();
    let removed = owner.session.delete(&format!("/passkeys/{}", id.as_str().expect("an id"))).await;
    removed.expect_error(409, "last_login_method");

    let options = node.api.begin_passkey_login(json!({ "email": owner.email })).await;
    node.configure(only("password")).await;
    disabled(node.api.complete_passkey_login(passkey.sign(&options)).await);
    for path in ["register", "authenticate"] {
        disabled(owner.session.post(&format!("/auth/passkeys/{path}/begin"), json!({})).await);
    }

    let parts = [
        ("password", "type=\"password\""),
        ("passkey", "data-passkey"),
        ("provider", "/ui/provider"),
    ];
    for (method, _) in parts {
        node.configure(only(method)).await;
        let html = Visitor::open(node, "/ui/sign-in").await.page.text;
        assert!(
            parts.iter().all(|(other, part)| html.contains(part) == (*other == method)),
            "{html}"
        );
        assert!(!html.contains("/ui/magic-link"));
    }
}

#[tokio::test]
async fn a_new_account_waits_for_approval() {
    let scene = Scene::start().await;
    let node = &scene.node;
    for (way, response) in scene.enter_all(json!({ "registration": "approval" })).await {
        let is_exempt = matches!(way, "server" | "connection");
        assert_eq!(has_session(&response), is_exempt, "{way}: {}", response.text);
        if matches!(way, "password" | "member") {
            assert_eq!(response.data()["user"]["status"], "pending");
            node.api.login(&address(way), PASSWORD).await.expect_error(403, "approval_required");
        } else if !is_exempt {
            response.expect_error(403, "approval_required");
            scene.enter(way, &address(way)).await.expect_error(403, "approval_required");
        }
    }
    let waiting = scene.users("status=pending").await;
    assert_eq!(waiting.len(), 5);
    for user in waiting {
        let [id, email] = ["id", "email"].map(|name| user[name].as_str().expect("a text"));
        node.manage(Method::POST, &format!("/users/{id}/reactivate"), Value::Null)
            .await
            .expect_ok(200);
        assert!(node.mail_to(email).await.subject.contains("approved"));
        assert!(has_session(&scene.enter("emailCode", email).await));
    }

    let mut stranger = Visitor::open(node, "/ui/sign-up").await;
    stranger.submit("/ui/sign-up", &[("email", "ceo@corp.example"), ("password", PASSWORD)]).await;
    stranger.expect_heading("You are on the waiting list");
    assert!(has_session(&scene.enter("connection", "ceo@corp.example").await));
    node.api.login("ceo@corp.example", PASSWORD).await.expect_error(401, "invalid_credentials");

    let guest = scene.enter("member", "guest@elsewhere.example").await.data()["user"].clone();
    let patch = json!({ "userName": guest["email"], "active": true });
    let path = format!("/scim/v2/Users/{}", guest["id"].as_str().expect("an id"));
    let token = scene.corp.send(Method::POST, "/scim/token", json!({})).await.text_of("token");
    let request = node.api.request(Method::PUT, &path).bearer_auth(token).json(&patch);
    assert_eq!(janua_tests::node::answer(request).await.status, 200);
    assert_eq!(scene.users("status=pending").await.len(), 1, "a directory approves no guest");

    node.configure(json!({ "hideExistingAccounts": true })).await;
    assert_eq!(
        scene.enter("password", "ceo@corp.example").await.data()["user"]["status"],
        "pending"
    );
}

#[tokio::test]
async fn a_directory_approves_no_stranger_who_has_registered_the_address() {
    let scene = Scene::start().await;
    let node = &scene.node;
    node.configure(json!({ "registration": "approval" })).await;
    for (email, states) in [("a@corp.example", [true, true]), ("b@corp.example", [false, true])] {
        let user = scene.enter("password", email).await.data()["user"].clone();
        let path = format!("/scim/v2/Users/{}", user["id"].as_str().expect("an id"));
        let [first, second] = states.map(|state| json!({ "userName": email, "active": state }));
        let corp = &scene.corp.id;
        node.server_within(corp, Method::POST, "/scim/v2/Users", first).await.expect_status(201);
        node.server_within(corp, Method::PUT, &path, second).await.expect_status(200);
        node.api.login(email, PASSWORD).await.expect_error(401, "invalid_credentials");
    }
    assert!(scene.users("status=pending").await.is_empty());
}

#[tokio::test]
async fn registration_domains_apply_to_new_addresses_when_their_token_is_used() {
    let scene = Scene::start().await;
    let node = &scene.node;
    let rejected =
        |response: Response| drop(response.expect_error(403, "email_domain_not_allowed"));
    let alice = node.register_verified("alice").await;
    let change = json!({ "email": "alice@corp.example" });
    alice.session.put("/users/me", change.clone()).await.expect_ok(200);
    let token = json!({ "token": node.mail_to("alice@corp.example").await.token() });
    for (way, response) in
        scene.enter_all(json!({ "registrationDomains": { "deny": ["Corp.Example"] } })).await
    {
        if way == "connection" {
            assert!(has_session(&response), "{}", response.text);
        } else {
            rejected(response);
        }
    }
    rejected(alice.session.post("/users/me/verify-email/confirm", token).await);
    rejected(alice.session.put("/users/me", change).await);
    assert!(has_session(&scene.enter("password", "a@sub.corp.example").await));
    assert!(has_session(&scene.enter("emailCode", &address("connection")).await));
    let sent = node.api.post("/auth/email-code/send", json!({ "email": "b@corp.example" })).await;
    let guess = json!({ "challenge": sent.text_of("challenge"), "code": "12345678" });
    node.api.post("/auth/email-code/verify", guess).await.expect_error(401, "invalid_code");
    assert!(node.mails_to("b@corp.example").await.is_empty());

    let domains = json!({ "deny": null, "allow": ["corp.example"] });
    node.configure(json!({ "registrationDomains": domains, "hideExistingAccounts": true })).await;
    for email in ["b@sub.corp.example", alice.email.as_str()] {
        rejected(scene.enter("password", email).await);
    }
    scene.enter("password", "B@CORP.example").await.expect_ok(201);
}
