//! An application with guarded routes, on a temporary node.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::routing::{any, get};
use http::Request;
use janua::api::{
    Method, NewOrganization, NewPermission, OrganizationChanges, Tenant, Value, json,
};
use janua::{Builder, Caller, Node, Session, TemporaryNode, TestUser};
use janua_tests::Response;
use janua_tests::node::Api;
use janua_tests::visitor::FORM_TOKEN;
use janua_tests::visitor::Visitor;
use tokio::net::TcpListener;
use tokio::runtime::Handle;
use tower::ServiceExt;

/// The origin of a temporary node.
pub const ORIGIN: &str = "http://app.example";

pub const FORM: (&str, &str) = ("content-type", "application/x-www-form-urlencoded");
pub const JSON: (&str, &str) = ("content-type", "application/json");

pub struct Product {
    pub janua: TemporaryNode,
    pub backend: Tenant,
    pub app: Router,
}

/// Returns the routes. Each handler names the organization of its caller, or `none`.
pub fn router(janua: &Node) -> Router {
    let name = |session: Session| session.organization.map_or("none".into(), |own| own.name);
    let of_session = move |session: Session| async move { name(session) };
    let of_anybody =
        move |session: Option<Session>| async move { session.map_or("anonymous".into(), name) };
    let of_caller = |caller: Caller| async move {
        (
            [("cdn-cache-control", "max-age=60")],
            caller.organization_id().unwrap_or("none").to_owned(),
        )
    };
    let nested =
        Router::new().route("/page", get(of_session)).layer(janua.require("projects:write"));
    let own_page =
        janua.require("billing:write").forbidden_page(|why| format!("<h1>Sorry</h1>{why}"));
    Router::new()
        .route("/", any(of_anybody).layer(janua.allow_anonymous()))
        .route("/profile", any(of_session).layer(janua.require_login()))
        .route("/projects", any(of_session).layer(janua.require("projects:write")))
        .route("/billing", get(of_session).layer(own_page))
        .route("/undefined", get(of_session).layer(janua.require("project:write")))
        .route("/export", get(of_caller).layer(janua.require("projects:write").and("members:read")))
        .route("/personal", get(of_caller).layer(janua.require_login().allow_access_keys()))
        .route("/open", get(of_caller).layer(janua.allow_anonymous()))
        .route("/staff", any(of_session).layer(janua.require_group("staff")))
        .route("/staff-typo", any(of_session).layer(janua.require_group("no-such-group")))
        .route("/paid", any(of_caller).layer(janua.require_feature("app:reports")))
        .route(
            "/paid-billing",
            any(of_caller).layer(janua.require("billing:read").and_feature("app:reports")),
        )
        .route("/statement", any(of_session).layer(janua.require("billing:read")))
        .route("/unguarded", get(of_anybody))
        .nest("/nested", nested)
        .merge(janua.router())
}

impl Product {
    pub async fn start() -> Self {
        Self::with(|builder| builder).await
    }

    pub async fn with(change: impl FnOnce(Builder) -> Builder) -> Self {
        let builder = change(Node::builder().public_url(&format!("{ORIGIN}/id")));
        let janua = builder.temporary().await.unwrap();
        let backend = janua.tenant("default");
        let permission = NewPermission::new("projects:write", "Edit projects").roles(&["member"]);
        backend.roles().define_permission(permission).await.unwrap();
        Self { app: router(&janua), janua, backend }
    }

    pub async fn user(&self, name: &str) -> TestUser {
        self.janua.sign_in(&format!("{name}@example.com")).await.unwrap()
    }

    /// Creates an organization in which a user has a role, and returns its id.
    pub async fn organization(&self, name: &str, user: &TestUser, role: &str) -> String {
        let id =
            self.backend.organizations().create(NewOrganization::named(name)).await.unwrap().id;
        self.backend.members(&id).add(&user.id, role).await.unwrap();
        id
    }

    pub async fn configure(&self, settings: Value) {
        let call =
            self.backend.call(Method::PATCH, "/tenant").json(&json!({ "settings": settings }));
        call.send::<Value>().await.unwrap();
    }

    /// Sends a request of the backend that must succeed, and returns its data.
    pub async fn call(&self, method: Method, path: &str, body: Value) -> Value {
        self.backend.call(method, path).json(&body).send().await.unwrap()
    }

    /// Creates a group of the tenant with these members, and returns its id.
    pub async fn group(&self, group: Value, members: &[&str]) -> String {
        let id = text(&self.call(Method::POST, "/groups", group).await["id"]);
        for user in members {
            self.call(Method::PUT, &format!("/groups/{id}/members/{user}"), json!({})).await;
        }
        id
    }

    pub async fn grant(&self, organization: &str, features: &[&str]) {
        let changes = OrganizationChanges::default().features(features);
        self.backend.organizations().update(organization, changes).await.unwrap();
    }

    /// Signs in on the hosted page of a tenant, and returns the cookie of the session as `name=value`.
    pub async fn cookie(&self, tenant: &str, email: &str, password: &str) -> String {
        let path = format!("/id/ui/sign-in?tenant={tenant}");
        let fields = format!("formToken={FORM_TOKEN}&email={email}&password={password}");
        let cookies = format!("janua-form=f; janua-form-{tenant}=f");
        let page = self.post(&path, &[FORM, ("cookie", &cookies)], &fields).await;
        let lines = page.headers.get_all("set-cookie").iter();
        let mut cookies = lines.filter_map(|line| line.to_str().ok()?.split(';').next());
        let cookie = cookies.find(|cookie| cookie.starts_with("janua-session"));
        cookie.unwrap_or_else(|| panic!("no session: {}", page.text)).to_owned()
    }

    /// Posts a body without a socket.
    pub async fn post(&self, path: &str, headers: &[(&str, &str)], body: &str) -> Response {
        send_body(&self.app, Method::POST, path, headers, body).await
    }

    /// Sends a request without a socket.
    pub async fn send(&self, method: Method, path: &str, headers: &[(&str, &str)]) -> Response {
        send(&self.app, method, path, headers).await
    }

    pub async fn get(&self, user: &TestUser, path: &str) -> Response {
        self.send(Method::GET, path, &[("authorization", &user.authorization())]).await
    }

    /// Opens a page in a new browser.
    pub async fn browser(&self, path: &str) -> Visitor {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let api = Api::new(&format!("http://{}", listener.local_addr().unwrap()));
        Handle::current().spawn(axum::serve(listener, self.app.clone()).into_future());
        let mut browser = Visitor::of(&api, "/auth/session").await;
        browser.browse(ORIGIN, path).await;
        browser
    }

    /// Opens a page in a new browser, and signs in on the way.
    pub async fn signed_in(&self, user: &TestUser, path: &str) -> Visitor {
        let mut browser = self.browser(path).await;
        submit(
            &mut browser,
            "/id/ui/sign-in",
            &[("email", &user.email), ("password", &user.password)],
        )
        .await;
        browser
    }
}

/// Posts a form, and returns the page at which its redirects end.
pub async fn submit(browser: &mut Visitor, action: &str, fields: &[(&str, &str)]) -> String {
    browser.post_form(action, fields).await;
    browser.follow_within(ORIGIN).await.unwrap_or_default()
}

pub async fn send(app: &Router, method: Method, path: &str, headers: &[(&str, &str)]) -> Response {
    send_body(app, method, path, headers, "").await
}

async fn send_body(
    app: &Router,
    method: Method,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Response {
    let request = Request::builder().method(method).uri(path).header("host", "app.example");
    let request =
        headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    let response =
        app.clone().oneshot(request.body(Body::from(body.to_owned())).unwrap()).await.unwrap();
    let (head, body) = response.into_parts();
    let text = String::from_utf8(to_bytes(body, usize::MAX).await.unwrap().into()).unwrap();
    let body = serde_json::from_str(&text).unwrap_or_default();
    Response { status: head.status.as_u16(), headers: head.headers, text, body }
}

/// Returns the text of a success, else the code of the error.
pub fn outcome(response: &Response) -> &str {
    if response.status == 200 { &response.text } else { response.code() }
}

pub fn text(value: &Value) -> String {
    value.as_str().unwrap().to_owned()
}
