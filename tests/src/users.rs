//! Users of a node, and their sessions.

use reqwest::Method;
use serde_json::{Value, json};

use crate::node::{Api, answer};
use crate::response::Response;

/// A password that satisfies every policy.
pub const PASSWORD: &str = "Seven-quiet-rivers-82!";

/// A user with an account.
#[derive(Clone)]
pub struct User {
    /// Client for the node.
    pub api: Api,
    /// Id, `usr_…`.
    pub id: String,
    /// Email address.
    pub email: String,
    pub password: String,
    /// Session from the registration.
    pub session: Session,
}

impl User {
    /// Registers the account `NAME@example.com`.
    pub async fn register(api: Api, name: &str) -> Self {
        let email = format!("{name}@example.com");
        let answer = api.registration(&email, PASSWORD).await.expect_ok(201);
        let session = Session::of(&api, answer.data());
        Self { id: answer.text_of("user.id"), email, password: PASSWORD.into(), session, api }
    }

    /// Logs in successfully.
    pub async fn log_in(&self) -> Session {
        let answer = self.api.login(&self.email, &self.password).await.expect_ok(200);
        Session::of(&self.api, answer.data())
    }

    /// Sends a login with another password.
    pub async fn guess(&self, password: &str) -> Response {
        self.api.login(&self.email, password).await
    }

    /// Changes the password in the session of the registration, and ends all other sessions.
    pub async fn change_password(&mut self, password: &str) -> Response {
        let body = json!({
            "currentPassword": self.password,
            "newPassword": password,
            "logoutOtherSessions": true,
        });
        let answer = self.session.post("/users/me/change-password", body).await.expect_ok(200);
        self.password = password.into();
        answer
    }
}

/// A session with its current tokens.
#[derive(Clone)]
pub struct Session {
    /// Client for the node.
    pub api: Api,
    /// Access token, a JWT.
    pub access_token: String,
    /// Refresh token, `rt_…`.
    pub refresh_token: String,
}

impl Session {
    /// Reads the session from the `data` of a registration or login.
    #[track_caller]
    pub fn of(api: &Api, data: &Value) -> Self {
        Self::from_tokens(api, &data["session"])
    }

    #[track_caller]
    fn from_tokens(api: &Api, tokens: &Value) -> Self {
        let token = |name: &str| {
            let text = tokens[name].as_str();
            text.unwrap_or_else(|| panic!("no {name} in {tokens}")).to_owned()
        };
        let access_token = token("accessToken");
        let refresh_token = token("refreshToken");
        Self { api: api.clone(), access_token, refresh_token }
    }

    /// Creates a request with the access token.
    pub fn request(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.api.request(method, path).bearer_auth(&self.access_token)
    }

    /// `GET`.
    pub async fn get(&self, path: &str) -> Response {
        answer(self.request(Method::GET, path)).await
    }

    /// `POST` of a JSON body.
    pub async fn post(&self, path: &str, body: Value) -> Response {
        answer(self.request(Method::POST, path).json(&body)).await
    }

    /// `PUT` of a JSON body.
    pub async fn put(&self, path: &str, body: Value) -> Response {
        answer(self.request(Method::PUT, path).json(&body)).await
    }

    /// `DELETE` without a body.
    pub async fn delete(&self, path: &str) -> Response {
        answer(self.request(Method::DELETE, path)).await
    }

    /// `DELETE` with a JSON body.
    pub async fn delete_with(&self, path: &str, body: Value) -> Response {
        answer(self.request(Method::DELETE, path).json(&body)).await
    }

    /// `GET /users/me`.
    pub async fn me(&self) -> Response {
        self.get("/users/me").await
    }

    /// Sends a refresh.
    pub async fn refresh(&self) -> Response {
        self.api.refresh(&self.refresh_token).await
    }

    /// Refreshes successfully; returns the session with its new tokens.
    pub async fn refresh_tokens(&self) -> Self {
        let answer = self.refresh().await.expect_ok(200);
        Self::from_tokens(&self.api, answer.data())
    }

    /// Logs out successfully.
    pub async fn log_out(&self) -> Response {
        let body = json!({ "refreshToken": self.refresh_token });
        self.post("/auth/logout", body).await.expect_ok(200)
    }

    /// Returns the sessions of the user.
    pub async fn list(&self) -> Vec<Value> {
        let answer = self.get("/sessions").await.expect_ok(200);
        answer.data()["sessions"].as_array().expect("a list").clone()
    }

    /// Returns the id of this session.
    pub async fn id(&self) -> String {
        let sessions = self.list().await;
        let current = sessions.iter().find(|session| session["isCurrent"] == true);
        current.and_then(|session| session["id"].as_str()).expect("a current session").to_owned()
    }

    /// Asserts that both tokens are accepted.
    pub async fn expect_active(&self) {
        self.me().await.expect_ok(200);
        self.refresh().await.expect_ok(200);
    }

    /// Asserts that both tokens are rejected.
    pub async fn expect_revoked(&self) {
        self.me().await.expect_error(401, "session_revoked");
        self.refresh().await.expect_error(401, "session_revoked");
    }
}
