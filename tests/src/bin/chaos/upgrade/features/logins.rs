//! Provider logins that wait for a second factor. From data version 2, they change no group until they finish.

use std::time::{Duration, Instant};

use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::{App, Node, Session, User};
use reqwest::Method;
use serde_json::{Value, json};

/// Lifetime of a login that waits for an enrolment, less a minute for its last requests.
const MAX_ENROLMENT_AGE: Duration = Duration::from_secs(14 * 60);

pub struct Logins {
    provider: Provider,
    /// A login of the old program whose user must enrol an app. It lasts longer than one that waits for a code.
    enrolment: Login,
}

struct Provider {
    issuer: Issuer,
    /// The group that its mapping gives.
    group: String,
    user_count: usize,
}

struct Login {
    user: String,
    token: String,
    started: Instant,
}

/// A login that waits for a backup code.
pub struct WaitingLogin {
    login: Login,
    code: String,
}

impl Logins {
    pub async fn create(node: &Node) -> Self {
        let issuer = Issuer::start().await;
        let group = node.manage(Method::POST, "/groups", json!({ "name": "Engineers" })).await;
        let group = group.expect_ok(201).text_of("id");
        let settings = json!({
            "enabled": true, "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": SECRET,
            "groupMapping": [{ "group": "engineers", "groupId": group }],
        });
        node.configure(json!({ "oauth": { "staff": settings } })).await;
        let mut provider = Provider { issuer, group, user_count: 0 };
        Self { enrolment: provider.begin_enrolment(node).await, provider }
    }

    pub async fn renew_enrolment(&mut self, old_leader: &Node) {
        self.enrolment = self.provider.begin_enrolment(old_leader).await;
    }

    pub async fn begin(&mut self, node: &Node) -> WaitingLogin {
        let user = self.provider.register(node).await;
        let code = user.enrol_app().await.backup_codes.pop().expect("a backup code");
        WaitingLogin { login: self.provider.begin(node, user).await, code }
    }

    pub async fn finish(&self, node: &Node, WaitingLogin { login, code }: WaitingLogin) {
        let finished = node.api.send_backup_code(&login.token, &code).await.expect_ok(200);
        self.expect_session(node, &login, finished.data()).await;
    }

    pub async fn check(&mut self, node: &Node, is_upgraded: bool) {
        let waiting = self.begin(node).await;
        assert_eq!(self.provider.has_member(node, &waiting.login.user).await, !is_upgraded);
        self.finish(node, waiting).await;
        if is_upgraded {
            self.finish_enrolment(node).await;
        }
    }

    async fn finish_enrolment(&self, node: &Node) {
        let Login { token, started, .. } = &self.enrolment;
        if started.elapsed() > MAX_ENROLMENT_AGE {
            println!("skipped: the last login of the old program has expired before the agreement");
            return;
        }
        let secret = node.api.post("/auth/login/mfa/enroll", json!({ "tempToken": token })).await;
        let code = App::with_secret(&secret.expect_ok(200).text_of("secret")).code().await;
        let finished = node.api.send_code(token, &code).await.expect_ok(200);
        self.expect_session(node, &self.enrolment, finished.data()).await;
    }

    async fn expect_session(&self, node: &Node, login: &Login, data: &Value) {
        assert_eq!(Session::of(&node.api, data).me().await.text_of("id"), login.user);
        assert!(self.provider.has_member(node, &login.user).await);
    }
}

impl Provider {
    async fn begin_enrolment(&mut self, node: &Node) -> Login {
        let (user, change) =
            (self.register(node).await, json!({ "requiredActions": ["enroll_mfa"] }));
        node.manage(Method::PATCH, &format!("/users/{}", user.id), change).await.expect_ok(200);
        self.begin(node, user).await
    }

    async fn register(&mut self, node: &Node) -> User {
        self.user_count += 1;
        let user = node.register(&format!("engineer-{}", self.user_count)).await;
        node.set_verified(&user, true).await;
        user
    }

    async fn begin(&self, node: &Node, user: User) -> Login {
        let claims = json!({
            "sub": user.id, "email": user.email, "email_verified": true, "groups": ["engineers"],
        });
        let code = self.issuer.login_code(&node.api, "staff", &claims).await;
        let exchanged = node.api.post("/auth/oauth/exchange", json!({ "code": code })).await;
        Login {
            user: user.id,
            token: exchanged.expect_ok(200).text_of("tempToken"),
            started: Instant::now(),
        }
    }

    async fn has_member(&self, node: &Node, user: &str) -> bool {
        let path = format!("/groups/{}/members?limit=100", self.group);
        node.manage(Method::GET, &path, Value::Null).await.expect_ok(200).text.contains(user)
    }
}
