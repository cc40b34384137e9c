//! The ways into an account: registration, invitations and single sign-on, by page and by API.

mod company_changes;
mod employees;
mod forms;
mod group_roles;
mod invitations;
mod limits;
mod organization_forms;
mod passkeys;
mod removals;
mod restricted_tokens;
mod table;
mod thieves;

use janua::Node;
use janua_tests::Response;
use janua_tests::browser::location;
use janua_tests::issuer::{CLIENT, Issuer, PAGE, SECRET};
use janua_tests::mails::Mail;
use janua_tests::node::{Api, answer};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use url::Position;

/// The provider of the tenant.
const PROVIDER: &str = "social";
const SIGN_IN: &str = "/ui/sign-in";
const SIGN_UP: &str = "/ui/sign-up";
const INVITATION: &str = "/ui/invitation";

/// A node with one issuer, which serves the tenant's provider and all connections.
struct Scene {
    node: Node,
    api: Api,
    issuer: Issuer,
    _directory: TempDir,
}

impl Scene {
    async fn start() -> Self {
        let off = ["limits.authentication", "limits.api", "limits.account_changes"];
        Self::with(&off.map(|key| (key, "0"))).await
    }

    /// Starts a node whose other limits are the default ones.
    async fn with(settings: &[(&str, &str)]) -> Self {
        let directory = tempfile::tempdir().unwrap();
        let issuer = Issuer::start().await;
        let mut builder = crate::embedded::builder(directory.path())
            .listen(true)
            .set("http.listen", "127.0.0.1:0")
            .set("http.public_url", "http://localhost:3000")
            .set("outbound.allow_private_addresses", true);
        for (key, value) in settings {
            builder = builder.set(key, value);
        }
        let node = Box::pin(builder.start()).await.unwrap();
        let api = Api::new(&format!("http://{}", node.http_address()));
        let scene = Self { node, api, issuer, _directory: directory };
        let oauth = json!({ PROVIDER: scene.client() });
        scene.configure(json!({ "redirectUrls": [PAGE], "oauth": oauth })).await;
        scene
    }

    fn client(&self) -> Value {
        let issuer = self.issuer.base();
        json!({ "enabled": true, "issuer": issuer, "clientId": CLIENT, "clientSecret": SECRET })
    }

    /// Sends a request of the backend, which must succeed.
    async fn manage(&self, method: Method, path: &str, body: Value) -> Response {
        let key = self.node.keys().unwrap().secret_key();
        let request = self.api.request(method, path).header("X-API-Key", key);
        let response = answer(if body.is_null() { request } else { request.json(&body) }).await;
        assert!(response.status < 300, "{path}: {}", response.text);
        response
    }

    async fn configure(&self, settings: Value) {
        self.manage(Method::PATCH, "/tenant", json!({ "settings": settings })).await;
    }

    /// Creates an organization with the verified domain `NAME.example`, and returns its path.
    async fn organization(&self, name: &str, requires_sso: bool) -> String {
        let owner = json!({ "email": format!("{name}@owners.example"), "emailVerified": true });
        let owner = self.manage(Method::POST, "/users", owner).await.text_of("id");
        let settings = json!({ "ssoRequired": requires_sso });
        let new = json!({ "name": name, "ownerId": owner, "settings": settings });
        let id = self.manage(Method::POST, "/organizations", new).await.text_of("id");
        let domain = json!({ "domain": format!("{name}.example"), "verified": true });
        self.manage(Method::POST, &format!("/organizations/{id}/domains"), domain).await;
        format!("/organizations/{id}")
    }

    /// Signs in as a new member of an organization, who has this role.
    async fn sign_in_to(&self, organization: &str, role: &str) -> Visitor {
        let email = format!("{role}@example.com");
        let user = json!({ "email": email, "password": PASSWORD, "emailVerified": true });
        let user = self.manage(Method::POST, "/users", user).await.text_of("id");
        let member = json!({ "userId": user, "role": role });
        self.manage(Method::POST, &format!("{organization}/members"), member).await;
        let mut visitor = self.open(SIGN_IN).await;
        visitor.submit(SIGN_IN, &[("email", &email), ("password", PASSWORD)]).await;
        visitor
    }

    /// Creates a connection, and returns its id.
    async fn connect(&self, organization: &str, is_enabled: bool) -> String {
        let mut new = self.client();
        new["type"] = "oidc".into();
        new["enabled"] = is_enabled.into();
        self.manage(Method::POST, &format!("{organization}/connections"), new).await.text_of("id")
    }

    /// Sends an invitation, and returns its path.
    async fn invite(&self, organization: &str, email: &str) -> String {
        let path = format!("{organization}/invites");
        let new = json!({ "email": email, "role": "member" });
        format!("{path}/{}", self.manage(Method::POST, &path, new).await.text_of("inviteId"))
    }

    /// Returns the newest mail of the node, if it has this recipient.
    async fn last_mail(&self, email: &str) -> Option<Mail> {
        let operator = self.node.keys().unwrap().operator_token();
        self.api.newest_mails(operator, 1).await.pop().filter(|mail| mail.to == email)
    }

    async fn open(&self, path: &str) -> Visitor {
        Visitor::of(&self.api, path).await
    }

    /// Signs in at the issuer to which the page of a visitor leads.
    async fn return_from_issuer(&self, visitor: &mut Visitor, email: &str) {
        let back = self.issuer.approve(&visitor.redirect_target().parse().unwrap(), &claims(email));
        visitor.go_to(&back[Position::BeforePath..]).await;
        let page = location(&visitor.page);
        visitor.go_to(&page[Position::BeforePath..]).await;
    }

    /// Signs in by the API with a provider or a connection.
    async fn log_in_at(&self, provider: &str, claims: &Value) -> Response {
        let (path, body) = self.issuer.callback(&self.api, provider, claims).await;
        self.api.post(&path, body).await
    }
}

fn claims(email: &str) -> Value {
    json!({ "sub": email.replace('@', "-"), "email": email, "email_verified": true })
}
