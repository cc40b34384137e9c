//! Second factors: an authenticator app, and logins that require it.

use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};
use totp_rs::{Builder, Secret, Totp};

use crate::node::Api;
use crate::response::Response;
use crate::users::{Session, User};
use crate::wait;

/// Lifetime of a code in seconds.
const STEP: u64 = 30;

/// An authenticator app with the secret of one account.
pub struct App {
    totp: Totp,
    used: u64,
    /// Backup codes from the enrolment.
    pub backup_codes: Vec<String>,
}

/// Writes the digits of a code as a Persian keyboard types them.
pub fn in_persian_digits(code: &str) -> String {
    let convert = |one: char| one.to_digit(10).and_then(|digit| char::from_u32(0x6f0 + digit));
    code.chars().map(|one| convert(one).unwrap_or(one)).collect()
}

impl App {
    /// Creates an app from the secret that is shown at enrolment.
    pub fn with_secret(secret: &str) -> Self {
        let secret = Secret::try_from_base32(secret).expect("a secret in base32");
        let totp = Builder::new().with_secret(secret).build().expect("a long secret");
        Self { totp, used: 0, backup_codes: Vec::new() }
    }

    /// Returns an unused code. Codes of neighbouring steps are valid too, so the first three are
    /// available at once. A further code is available after some time.
    pub async fn code(&mut self) -> String {
        // The code of the previous step must still be valid when it arrives.
        let wanted = (self.used + 1).max(step_in(5) - 1);
        wait::until("the next code is taken", async || {
            (wanted <= present_step() + 1).then_some(())
        })
        .await;
        self.used = wanted;
        self.totp.generate(wanted * STEP).to_string()
    }

    /// Returns the last code again.
    pub fn last_code(&self) -> String {
        self.totp.generate(self.used * STEP).to_string()
    }

    /// Returns an invalid code.
    pub fn wrong_code(&self) -> String {
        let now = present_step();
        let good: Vec<String> =
            (now - 2..=now + 2).map(|step| self.totp.generate(step * STEP).to_string()).collect();
        let wrong = (0..).map(|number| format!("{number:06}")).find(|code| !good.contains(code));
        wrong.expect("five of a million are good")
    }
}

fn present_step() -> u64 {
    step_in(0)
}

#[expect(clippy::disallowed_methods, reason = "an authenticator app has a clock of its own")]
fn step_in(seconds: u64) -> u64 {
    (SystemTime::now().duration_since(UNIX_EPOCH).expect("after 1970").as_secs() + seconds) / STEP
}

impl User {
    /// Requests a TOTP secret in the session of the registration.
    pub async fn request_totp_secret(&self) -> Response {
        let body = json!({ "password": self.password });
        self.session.post("/users/me/mfa/totp/enroll", body).await.expect_ok(200)
    }

    /// Enables the second factor in the session of the registration.
    pub async fn enrol_app(&self) -> App {
        let mut app = App::with_secret(&self.request_totp_secret().await.text_of("secret"));
        let body = json!({ "code": app.code().await });
        let enabled = self.session.post("/users/me/mfa/totp/verify", body).await.expect_ok(200);
        let codes = enabled.data()["backupCodes"].as_array().expect("backup codes");
        app.backup_codes =
            codes.iter().map(|code| code.as_str().expect("a text").to_owned()).collect();
        app
    }

    /// Logs in with the password of a user with a second factor; returns the temporary token.
    pub async fn enter_password(&self) -> String {
        let answer = self.api.login(&self.email, &self.password).await.expect_ok(200);
        assert_eq!(answer.data()["requiresMfa"], true, "{}", answer.text);
        assert!(answer.data().get("session").is_none(), "{}", answer.text);
        answer.text_of("tempToken")
    }

    /// Logs in successfully with both factors.
    pub async fn log_in_with(&self, app: &mut App) -> Session {
        let token = self.enter_password().await;
        let answer = self.api.send_code(&token, &app.code().await).await.expect_ok(200);
        Session::of(&self.api, answer.data())
    }
}

/// A device that its user has asked to remember.
pub struct RememberedDevice {
    login: Value,
}

impl RememberedDevice {
    /// Logs in with a backup code of the app.
    pub async fn of(user: &User, app: &mut App) -> Self {
        let factor = json!({
            "tempToken": user.enter_password().await, "method": "backup_code",
            "code": app.backup_codes.pop(), "rememberDevice": true,
        });
        let response = user.api.post("/auth/login/mfa", factor).await.expect_ok(200);
        let token = response.text_of("deviceToken");
        Self {
            login: json!({ "email": user.email, "password": user.password, "deviceToken": token }),
        }
    }

    /// True if the password alone starts a session on the device.
    pub async fn skips_factor(&self, api: &Api) -> bool {
        let response = api.post("/auth/login", self.login.clone()).await.expect_ok(200);
        response.data()["session"].is_object()
    }
}

impl Api {
    /// Sends a second factor for a temporary token.
    pub async fn send_factor(
        &self,
        token: &str,
        method: &str,
        name: &str,
        factor: Value,
    ) -> Response {
        let body = json!({ "tempToken": token, "method": method, name: factor });
        self.post("/auth/login/mfa", body).await
    }

    /// Sends a code of an app for a temporary token.
    pub async fn send_code(&self, token: &str, code: &str) -> Response {
        self.send_factor(token, "totp", "code", code.into()).await
    }

    /// Sends a backup code for a temporary token.
    pub async fn send_backup_code(&self, token: &str, code: &str) -> Response {
        self.send_factor(token, "backup_code", "code", code.into()).await
    }
}
