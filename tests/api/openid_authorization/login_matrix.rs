//! Each login method, with each step, to each kind of destination. No cell has a session while a step is open.

use janua_tests::authenticator::Authenticator;
use janua_tests::browser::parameter;
use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::second_factors::App;

use super::*;

const METHODS: [&str; 8] =
    ["password", "link", "code", "passkey", "provider", "connection", "registration", "invitation"];
const STEPS: [&[&str]; 5] = [
    &["mfa"],
    &["enroll_mfa"],
    &["accept_terms"],
    &["mfa", "accept_terms"],
    &["enroll_mfa", "accept_terms"],
];
const DEVICE_GRANT: &str = "urn:ietf:params:oauth:grant-type:device_code";
const CALLBACK: &str = "https://app.example.com/auth/callback";
/// The origin of the client with `sdk`.
const SHOP: &str = "https://shop.example.com";

/// A tenant with the provider `acme`, an OpenID client, one with `sdk`, and a connection for the addresses of all users.
pub(super) struct Scene {
    pub node: Node,
    pub issuer: Issuer,
    pub client: Application,
    pub customer: Customer,
    pub connection: String,
}

impl Scene {
    pub async fn start() -> Self {
        let issuer = Issuer::start().await;
        let node = issuer
            .known_as("acme", Node::with("outbound.allow_private_addresses", true))
            .start()
            .await;
        node.configure(json!({ "redirectUrls": [CALLBACK] })).await;
        let shop = json!({ "name": "Shop", "clientId": "shop", "sdk": { "origin": SHOP } });
        node.manage(Method::POST, "/clients", shop).await.expect_ok(201);
        let grants = json!({ "grantTypes": ["authorization_code", "refresh_token", DEVICE_GRANT] });
        let client = Application::create(&node, grants).await;
        let customer = Customer::create(&node, "corp").await;
        node.verifies_domain(&customer.id, "example.com").await;
        let connection = customer.connect(&issuer, json!({})).await.text_of("id");
        Self { node, issuer, client, customer, connection }
    }

    pub async fn log_in_at(&self, provider: &str, email: &str) -> Response {
        let code = self.issuer.login_code(&self.node.api, provider, &claims(email)).await;
        self.node.api.post("/auth/oauth/exchange", json!({ "code": code })).await
    }

    pub async fn read(&self, path: &str) -> Value {
        answer(self.node.server(Method::GET, path)).await.expect_ok(200).data().clone()
    }
}

fn claims(email: &str) -> Value {
    json!({ "sub": email, "email": email, "email_verified": true })
}

impl Tab {
    /// Requests the options of a passkey, as the script of the page does.
    pub(super) async fn passkey_options(&self, path: &str) -> Value {
        let token = encode(&[("formToken", self.0.form_token())]);
        answer(with_form(self.0.request(Method::POST, path), token))
            .await
            .expect_ok(200)
            .data()
            .clone()
    }
}

/// A user without a session, who is about to log in.
struct Cell<'a> {
    scene: &'a Scene,
    method: &'a str,
    email: String,
    app: Option<App>,
    passkey: Authenticator,
}

impl<'a> Cell<'a> {
    /// Returns `None` if the steps cannot occur: a new account has no second factor.
    async fn prepare(scene: &'a Scene, method: &'a str, steps: &[&str]) -> Option<Self> {
        let name = format!("{method}-{}", steps.join("-"));
        let email = format!("{name}@example.com");
        let mut cell = Self { scene, method, email, app: None, passkey: Authenticator::new() };
        if ["registration", "invitation"].contains(&method) {
            return (steps[0] != "mfa").then_some(cell);
        }
        let user = scene.node.register_verified(&name).await;
        if method == "passkey" {
            cell.passkey = user.session.register_passkey().await.0;
        }
        if steps[0] == "mfa" {
            cell.app = Some(user.enrol_app().await);
        }
        user.session.log_out().await;
        Some(cell)
    }

    async fn has_session(&self) -> bool {
        let found = self.scene.read(&format!("/users?email={}", self.email)).await;
        let id = found["users"][0]["id"].as_str().expect("a user");
        self.scene.read(&format!("/users/{id}/overview")).await["sessions"] != json!([])
    }

    async fn code(&mut self) -> String {
        self.app.as_mut().expect("an app").code().await
    }

    async fn invite(&self) -> String {
        self.scene.node.invites(&self.scene.customer.id, &self.email, "member").await
    }

    async fn log_in_by_api(&mut self, steps: &[&str]) {
        let scene = self.scene;
        let email = &self.email;
        let node = &scene.node;
        let api = &scene.node.api;
        let first = match self.method {
            "password" => api.login(email, PASSWORD).await,
            "link" => api.post("/auth/magic-link/verify", node.magic_link(email).await).await,
            "code" => api.post("/auth/email-code/verify", node.email_code(email).await).await,
            "passkey" => {
                let options = api.begin_passkey_login(json!({})).await;
                api.complete_passkey_login(self.passkey.sign(&options)).await
            }
            "provider" => scene.log_in_at("acme", email).await,
            "connection" => scene.log_in_at(&scene.connection, email).await,
            "registration" => api.registration(email, PASSWORD).await,
            _ => {
                api.post(
                    "/organizations/invites/accept",
                    json!({ "token": self.invite().await, "password": PASSWORD }),
                )
                .await
            }
        };
        let mut last = first.expect_ok(if self.method == "registration" { 201 } else { 200 });
        for (done, &step) in steps.iter().enumerate() {
            assert!(!self.has_session().await && last.data().get("session").is_none());
            let (field, open) = if step == "mfa" {
                ("requiresMfa", json!(true))
            } else {
                ("requiresAction", json!(steps[done..]))
            };
            assert_eq!(last.data()[field], open);
            let token = last.text_of("tempToken");
            if step == "enroll_mfa" {
                let app = api.post("/auth/login/mfa/enroll", json!({ "tempToken": token })).await;
                self.app = Some(App::with_secret(&app.expect_ok(200).text_of("secret")));
            }
            last = match step {
                "accept_terms" => {
                    api.post("/auth/login/terms", json!({ "tempToken": token, "version": "v1" }))
                        .await
                }
                _ => api.send_code(&token, &self.code().await).await,
            }
            .expect_ok(200);
            assert_eq!(last.data()["backupCodes"].is_array(), step == "enroll_mfa");
        }
        api.refresh(&last.text_of("session.refreshToken")).await.expect_ok(200);
    }

    async fn present_first_factor(&mut self, tab: &mut Tab) {
        let scene = self.scene;
        let email = self.email.as_str();
        let fields = [("email", email), ("password", PASSWORD)];
        match self.method {
            "password" => tab.submit("/ui/sign-in", &fields).await,
            "link" | "code" => {
                tab.submit("/ui/sign-in", &fields[..1]).await;
                tab.submit("/ui/magic-link/send", &fields[..1]).await;
                let mail = scene.node.mail_to(email).await;
                if self.method == "code" {
                    return tab.submit("/ui/email-code", &[("code", mail.code())]).await;
                }
                tab.open(&mail.link).await;
                tab.submit("/ui/magic-link", &[]).await;
            }
            "passkey" => {
                let signed =
                    self.passkey.sign(&tab.passkey_options("/ui/sign-in/passkey/begin").await);
                tab.submit("/ui/sign-in/passkey", &[("credential", &signed.to_string())]).await;
            }
            "provider" | "connection" => {
                tab.submit(
                    if self.method == "provider" { "/ui/provider" } else { "/ui/sign-in" },
                    &[fields[0], ("action", "sso")],
                )
                .await;
                let url = tab.0.redirect_target().parse().expect("a URL");
                tab.open(scene.issuer.approve(&url, &claims(email)).as_str()).await;
            }
            "registration" => {
                tab.follow_link("/ui/sign-up").await;
                tab.submit("/ui/sign-up", &fields).await;
            }
            _ => {
                tab.open(&format!("/ui/invitation?token={}", self.invite().await)).await;
                tab.submit("/ui/invitation", &[("action", "register"), fields[1]]).await;
            }
        }
    }

    async fn take_step(&mut self, tab: &mut Tab, step: &str) {
        match step {
            "mfa" => tab.submit("/ui/mfa", &[("code", &self.code().await)]).await,
            "accept_terms" => tab.submit("/ui/terms", &[]).await,
            _ => {
                tab.submit("/ui/mfa/enroll", &[]).await;
                let secret =
                    tab.page().text.split("<code>").nth(1).and_then(|rest| rest.split('<').next());
                self.app = secret.map(App::with_secret);
                tab.submit("/ui/mfa/enroll", &[("code", &self.code().await)]).await;
                tab.0.expect_text("backup-codes.txt");
                if tab.has_form("/ui/continue") {
                    tab.submit("/ui/continue", &[]).await;
                } else {
                    tab.follow_link("/ui/terms").await;
                }
            }
        }
    }

    async fn log_in_on_pages(&mut self, steps: &[&str], destination: &str) {
        let Scene { node, client, .. } = self.scene;
        let mut device = Value::Null;
        let start = match destination {
            "account" => "/ui/account".into(),
            "sdk" => format!("/ui/sign-in?redirect_uri={CALLBACK}"),
            "application" => format!("/ui/sign-in?redirect_uri={SHOP}/auth/callback"),
            "openid" => client.address(&[]),
            _ => {
                device = client.post("device_authorization", &[("scope", "openid")]).await.body;
                device["verification_uri_complete"].as_str().expect("a URL").into()
            }
        };
        let mut tab = Tab::new(node).await;
        tab.open(&start).await;
        self.present_first_factor(&mut tab).await;
        for step in steps {
            let mut shortcut = tab.clone();
            shortcut.open(&start).await;
            assert!(shortcut.has_form("/ui/sign-in") && !self.has_session().await, "{step}");
            self.take_step(&mut tab, step).await;
        }
        // The link of an invitation leads to the only application with an SDK.
        if self.method == "invitation" {
            assert!(tab.0.redirect_target().starts_with(&format!("{SHOP}/?janua_organization=")));
            tab.open(&start).await;
            if ["sdk", "application"].contains(&destination) {
                tab.submit("/ui/continue", &[]).await;
            }
        }
        match destination {
            "account" => tab.0.expect_heading("Your account"),
            "sdk" | "application" => {
                let code = parameter(&tab.0.redirect_target().parse().expect("a URL"), "code");
                let login = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
                let tokens = node.api.refresh(&login.text_of("session.refreshToken")).await;
                let tokens = Tokens(tokens.expect_ok(200).data().clone());
                let client_id = tokens.claim_of("accessToken", "client_id");
                assert_eq!(client_id == "shop", destination == "application");
            }
            "openid" => {
                let amr = client.redeem(&tab).await.claim("amr").to_string();
                assert_eq!(amr.contains("mfa"), self.app.is_some() || self.method == "passkey");
            }
            _ => {
                tab.decide("allow").await;
                let code = device["device_code"].as_str().expect("a code");
                Tokens::of(
                    client
                        .post("token", &[("grant_type", DEVICE_GRANT), ("device_code", code)])
                        .await,
                );
            }
        }
    }
}

async fn check(destination: &str) {
    let scene = Scene::start().await;
    for steps in STEPS {
        scene.node.configure(json!({ "login": null, "terms": null })).await;
        let mut cells = Vec::new();
        for method in METHODS {
            cells.extend(Cell::prepare(&scene, method, steps).await);
        }
        let mfa = steps.contains(&"enroll_mfa").then_some("required");
        let version = steps.contains(&"accept_terms").then_some("v1");
        scene
            .node
            .configure(json!({ "login": { "mfa": mfa }, "terms": { "version": version } }))
            .await;
        for mut cell in cells {
            // A passkey is two factors in one.
            let steps =
                &steps[usize::from(cell.method == "passkey" && steps[0] != "accept_terms")..];
            match destination {
                "api" => cell.log_in_by_api(steps).await,
                _ => cell.log_in_on_pages(steps, destination).await,
            }
            assert!(cell.has_session().await, "{}", cell.email);
        }
    }
}

#[tokio::test]
async fn every_login_by_the_api_passes_its_steps() {
    check("api").await;
}

#[tokio::test]
async fn every_login_to_the_account_passes_its_steps() {
    check("account").await;
}

#[tokio::test]
async fn every_login_to_an_sdk_passes_its_steps() {
    check("sdk").await;
}

#[tokio::test]
async fn every_login_to_a_client_with_an_sdk_passes_its_steps() {
    check("application").await;
}

#[tokio::test]
async fn every_login_to_an_openid_client_passes_its_steps() {
    check("openid").await;
}

#[tokio::test]
async fn every_login_of_a_device_passes_its_steps() {
    check("device").await;
}
