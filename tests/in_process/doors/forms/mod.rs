//! Forms act on what their page has shown, survive a reload, and say what has happened.

mod consequences;
mod every_form;
mod places;
mod refusals;
mod reloads;
mod tabs;

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::{SIGN_IN, Scene};

const ACCOUNT: &str = "/ui/account";
const DATA: &str = "/ui/data";
const PROFILE: &str = "/ui/profile";
const APP: &str = "/ui/authenticator";
const KEYS: &str = "/ui/organization/access-keys";
const MEMBER: &str = "/ui/organization/member";
const MEMBERS: &str = "/ui/organization/members";
const ROLES: &str = "/ui/organization/roles";
const SETTINGS: &str = "/ui/organization/settings";
const GROUPS: &str = "/ui/organization/groups";
const SETUP: &str = "/ui/setup";

const OWNER: &str = "owner@example.com";
const OTHER_USER: &str = "this browser has signed in or out since the page was opened";
const OUT_OF_DATE: &str = "the page was out of date";
const PENDING: &str = "Your change has not been made yet.";

/// An organization with all features, and an owner who is signed in.
struct Acme {
    scene: Scene,
    path: String,
    owner: Visitor,
}

impl Acme {
    async fn start() -> Self {
        Self::of(Scene::start().await).await
    }

    async fn of(scene: Scene) -> Self {
        scene.configure(json!({ "accessKeys": { "enabled": true } })).await;
        let path = scene.organization("acme", false).await;
        scene.manage(Method::PATCH, &path, json!({ "features": ["sso", "scim"] })).await;
        let owner = scene.sign_in_to(&path, "owner").await;
        Self { scene, path, owner }
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> Value {
        self.scene.manage(method, &format!("{}{path}", self.path), body).await.data().clone()
    }

    /// Creates or changes a role, and returns its id.
    async fn save_role(&self, method: Method, path: &str, body: Value) -> String {
        let key = self.scene.node.keys().unwrap().secret_key();
        let request = self.scene.api.request(method, path).header("X-API-Key", key);
        let request = request.header("X-Organization-ID", self.path.rsplit('/').next().unwrap());
        answer(request.json(&body)).await.text_of("id")
    }

    /// Opens a page in another tab of the owner.
    async fn tab(&self, path: &str) -> Visitor {
        let mut tab = self.owner.clone();
        tab.go_to(path).await;
        tab
    }
}

impl Scene {
    /// Creates a user with a password, and returns the id.
    async fn user(&self, email: &str) -> String {
        let user = json!({ "email": email, "password": PASSWORD, "emailVerified": true });
        self.manage(Method::POST, "/users", user).await.text_of("id")
    }

    /// Returns the path of a new setup link.
    async fn setup_link(&self, organization: &str) -> String {
        let path = format!("{organization}/setup-links");
        let url = self.manage(Method::POST, &path, json!({})).await.text_of("url");
        url[url.find("/ui/").unwrap()..].to_owned()
    }
}

/// Signs in with another tab of a browser.
async fn sign_in_beside(tab: &mut Visitor, email: &str) {
    let mut other = tab.clone();
    other.go_to(SIGN_IN).await;
    other.submit(SIGN_IN, &[("email", email), ("password", PASSWORD)]).await;
    other.expect_text(&format!("You are signed in as {email}."));
    tab.share_cookies(&other);
}

/// Returns the link to the German version of a page.
fn german(page: &str) -> String {
    let link = page.split("href=\"").find(|link| link.contains("\" lang=\"de\"")).unwrap();
    link.split('"').next().unwrap().replace("&#38;", "&")
}

/// Returns the values that a page offers to copy.
fn values(visitor: &Visitor) -> Vec<String> {
    let codes = visitor.page.text.split("<code>").skip(1);
    codes.map(|rest| rest.split_once("</code>").unwrap().0.to_owned()).collect()
}
