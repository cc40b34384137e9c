//! Administrators of the console, who sign in like a browser without scripts.

use std::sync::atomic::{AtomicU32, Ordering};

use reqwest::header::COOKIE;
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use crate::node::{Api, Node, answer};
use crate::response::Response;
use crate::second_factors::App;
use crate::users::PASSWORD;
use crate::visitor::Visitor;

/// Name of the session's cookie.
pub const COOKIE_NAME: &str = "janua-console";

/// Path of the list of administrators.
pub const ADMINISTRATORS: &str = "/admin/administrators";

/// An administrator with a password and an authenticator app, signed in.
pub struct Administrator {
    api: Api,
    /// `adm_…`
    pub id: String,
    /// The email address.
    pub email: String,
    /// Value of the session's cookie.
    pub cookie: String,
    /// The authenticator app.
    pub app: App,
}

impl Administrator {
    /// Invites an administrator with these grants, and redeems the link.
    pub async fn create(node: &Node, grants: Value) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let email = format!("administrator-{}@example.com", COUNT.fetch_add(1, Ordering::Relaxed));
        let body = json!({ "email": email, "grants": grants });
        let invited = node.operator(Method::POST, ADMINISTRATORS, Some(body)).await.expect_ok(201);
        Self::redeem(&node.api, &invited.text_of("link.url"), &email).await
    }

    /// Creates an operator, or an administrator with another role in the default tenant.
    pub async fn with_role(node: &Node, role: &str) -> Self {
        let tenant = (role != "operator").then_some("default");
        Self::create(node, json!([{ "role": role, "tenantId": tenant }])).await
    }

    /// Redeems a setup link.
    pub async fn redeem(api: &Api, link: &str, email: &str) -> Self {
        let mut visitor = Visitor::of(api, path_of(link)).await;
        let fields = [("name", "Ada"), ("email", email), ("password", PASSWORD)];
        visitor.submit("/console/setup", &fields).await;
        let mut app = app_on(&visitor);
        visitor.submit("/console/setup-code", &[("code", &app.code().await)]).await;
        let api = api.clone();
        let email = email.to_owned();
        let cookie = cookie_of(&visitor);
        let administrator = Self { api, id: String::new(), email, cookie, app };
        Self { id: administrator.me().await.expect_ok(200).text_of("id"), ..administrator }
    }

    /// Signs in with another browser, whose cookie replaces the present one.
    pub async fn sign_in(&mut self) {
        let mut visitor = Visitor::of(&self.api, "/console/sign-in").await;
        let fields = [("email", self.email.as_str()), ("password", PASSWORD)];
        visitor.submit("/console/sign-in", &fields).await;
        visitor.submit("/console/sign-in-code", &[("code", &self.app.code().await)]).await;
        self.cookie = cookie_of(&visitor);
    }

    /// Sends further requests to another node or listener.
    pub fn switch_to(&mut self, api: &Api) {
        self.api = api.clone();
    }

    /// Returns the path of the account in the API.
    pub fn path(&self) -> String {
        format!("{ADMINISTRATORS}/{}", self.id)
    }

    /// Adds the cookie and the header of the console to a request.
    pub fn authorize(&self, request: RequestBuilder) -> RequestBuilder {
        let cookie = format!("{COOKIE_NAME}={}", self.cookie);
        request.header(COOKIE, cookie).header("X-Janua-Console", "1")
    }

    /// Creates a request of the console.
    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.authorize(self.api.request(method, path))
    }

    /// Sends a `GET` request.
    pub async fn get(&self, path: &str) -> Response {
        answer(self.request(Method::GET, path)).await
    }

    /// Sends a `DELETE` request.
    pub async fn delete(&self, path: &str) -> Response {
        answer(self.request(Method::DELETE, path)).await
    }

    /// Sends a request with a JSON body.
    pub async fn send(&self, method: Method, path: &str, body: Value) -> Response {
        answer(self.request(method, path).json(&body)).await
    }

    /// Requests the own account.
    pub async fn me(&self) -> Response {
        self.get("/admin/me").await
    }
}

/// Returns path and query of a link to the console.
pub fn path_of(link: &str) -> &str {
    &link[link.find("/console/").expect("a link to the console")..]
}

/// Returns the app for the `otpauth://` link of a page.
#[track_caller]
pub fn app_on(visitor: &Visitor) -> App {
    let text = &visitor.page.text;
    let link = text.split_once("otpauth://").and_then(|(_, link)| link.split_once("secret="));
    let secret = link.and_then(|(_, rest)| rest.split(['&', '"']).next());
    App::with_secret(secret.unwrap_or_else(|| panic!("no link for an app: {text}")))
}

/// Returns the cookie of a visitor who has just signed in.
#[track_caller]
pub fn cookie_of(visitor: &Visitor) -> String {
    assert_eq!(visitor.page.status, 303, "{}", visitor.page.text);
    visitor.cookie(COOKIE_NAME).expect("a session").to_owned()
}

impl Node {
    /// Creates a tenant with this slug; returns its id.
    pub async fn create_tenant(&self, slug: &str) -> String {
        let body = json!({ "name": slug, "slug": slug });
        self.operator(Method::POST, "/admin/tenants", Some(body)).await.expect_ok(201).text_of("id")
    }
}
