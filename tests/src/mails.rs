//! The mails that a node without a mail server keeps for its operator.

use reqwest::Method;
use serde_json::{Value, json};

use crate::node::{Api, Node, answer};
use crate::response::Response;
use crate::users::User;

/// A mail.
#[derive(Debug, Clone)]
pub struct Mail {
    /// The recipient's address.
    pub to: String,
    pub subject: String,
    /// As text.
    pub text: String,
    /// As HTML.
    pub html: String,
    /// The first link; empty for none.
    pub link: String,
}

impl Mail {
    pub(crate) fn of(mail: &Value) -> Self {
        let text = |value: &Value| value.as_str().expect("text").to_owned();
        Self {
            to: text(&mail["to"]),
            subject: text(&mail["subject"]),
            text: text(&mail["text"]),
            html: text(&mail["html"]),
            link: mail["links"].get(0).map(text).unwrap_or_default(),
        }
    }

    /// Returns the code that signs in.
    pub fn code(&self) -> &str {
        let is_code = |line: &&str| line.len() == 8 && line.parse::<u32>().is_ok();
        self.text.lines().find(is_code).expect("a code")
    }

    /// True for an English notice about a changed login method.
    pub fn is_change_notice(&self) -> bool {
        self.text.contains("and contact support immediately")
    }

    /// Returns path and query of the link to a hosted page.
    #[track_caller]
    pub fn page(&self) -> &str {
        &self.link[self.link.find("/ui/").expect("a link to a hosted page")..]
    }

    /// Returns the token in the link.
    #[track_caller]
    pub fn token(&self) -> String {
        token_in(&self.link)
    }
}

/// Returns the token in a link.
#[track_caller]
pub fn token_in(link: &str) -> String {
    let (_, token) = link.split_once("token=").unwrap_or_else(|| panic!("no token in {link}"));
    token.split('&').next().expect("a first part").to_owned()
}

impl Api {
    /// Returns the newest mails, newest first, for this operator token.
    pub async fn mails_shown_to(&self, operator: &str) -> Vec<Mail> {
        self.newest_mails(operator, 100).await
    }

    /// Returns at most `max` of these mails.
    pub async fn newest_mails(&self, operator: &str, max: usize) -> Vec<Mail> {
        let path = format!("/admin/outbox?limit={max}");
        let request = self.request(Method::GET, &path).bearer_auth(operator);
        let answer = answer(request).await.expect_ok(200);
        let mails = answer.data()["mails"].as_array().expect("a list").clone();
        mails.iter().map(Mail::of).collect()
    }
}

impl Node {
    /// Sends a request with the operator token.
    pub async fn operator(&self, method: Method, path: &str, body: Option<Value>) -> Response {
        let request = self.api.request(method, path).bearer_auth(self.keys().operator);
        answer(match body {
            Some(body) => request.json(&body),
            None => request,
        })
        .await
    }

    /// Registers a user and verifies the email address.
    pub async fn register_verified(&self, name: &str) -> User {
        let user = self.register(name).await;
        let body = json!({ "token": self.mail_to(&user.email).await.token() });
        user.session.post("/users/me/verify-email/confirm", body).await.expect_ok(200);
        user
    }

    /// Sets the flag `emailVerified` of a user, as the backend.
    pub async fn set_verified(&self, user: &User, is_verified: bool) {
        let path = format!("/users/{}", user.id);
        let body = json!({ "emailVerified": is_verified });
        self.manage(Method::PATCH, &path, body).await.expect_ok(200);
    }

    /// Returns the newest mails, newest first.
    pub async fn mails(&self) -> Vec<Mail> {
        self.api.mails_shown_to(&self.keys().operator).await
    }

    /// Requests a magic link, and returns the body that uses it.
    pub async fn magic_link(&self, email: &str) -> Value {
        self.api.post("/auth/magic-link/send", json!({ "email": email })).await.expect_ok(200);
        json!({ "token": self.mail_to(email).await.token() })
    }

    /// Requests a code by email, and returns the body that uses it.
    pub async fn email_code(&self, email: &str) -> Value {
        let sent =
            self.api.post("/auth/email-code/send", json!({ "email": email })).await.expect_ok(200);
        let mail = self.mail_to(email).await;
        json!({ "challenge": sent.text_of("challenge"), "code": mail.code() })
    }

    /// Returns the mails to an address, newest first.
    pub async fn mails_to(&self, address: &str) -> Vec<Mail> {
        let mails = self.mails().await.into_iter();
        mails.filter(|mail| mail.to == address).collect()
    }

    /// Returns the newest mail to an address, apart from notices about changed login methods.
    pub async fn mail_to(&self, address: &str) -> Mail {
        let newest = self.mails_to(address).await.into_iter().find(|mail| !mail.is_change_notice());
        newest.unwrap_or_else(|| panic!("there is no mail to {address}"))
    }
}
