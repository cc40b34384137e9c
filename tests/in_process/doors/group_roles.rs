//! IT staff and owners map groups to roles on the hosted pages.

use janua_tests::Response;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Scene, claims};

const SETUP: &str = "/ui/setup";
const GROUPS: &str = "/ui/organization/groups";
const ANN: &str = "ann@acme.example";

/// An organization with an enabled connection.
struct Acme {
    scene: Scene,
    path: String,
    connection: String,
}

impl Acme {
    async fn start() -> Self {
        let scene = Scene::start().await;
        let path = scene.organization("acme", false).await;
        let connection = scene.connect(&path, true).await;
        let acme = Self { scene, path, connection };
        acme.grant(&["sso", "scim"]).await;
        acme
    }

    async fn send(&self, method: Method, path: &str, body: Value) -> Response {
        self.scene.manage(method, &format!("{}{path}", self.path), body).await
    }

    async fn grant(&self, features: &[&str]) {
        self.send(Method::PATCH, "", json!({ "features": features })).await;
    }

    async fn open_link(&self) -> Visitor {
        let url = self.send(Method::POST, "/setup-links", json!({})).await.text_of("url");
        self.scene.open(&url[url.find("/ui/").unwrap()..]).await
    }

    /// Provisions Ann in the group Engineering, and returns the token of the directory.
    async fn push_group(&self) -> String {
        let token = self.send(Method::POST, "/scim/token", json!({})).await.text_of("token");
        let ann = self.push(&token, "Users", json!({ "userName": ANN })).await;
        let ann: Value = serde_json::from_str(&ann.text).unwrap();
        let group = json!({ "displayName": "Engineering", "members": [{ "value": ann["id"] }] });
        assert_eq!(self.push(&token, "Groups", group).await.status, 201);
        token
    }

    async fn push(&self, token: &str, kind: &str, resource: Value) -> Response {
        let request = self.scene.api.request(Method::POST, &format!("/scim/v2/{kind}"));
        answer(request.bearer_auth(token).json(&resource)).await
    }

    async fn ann_has(&self, role: &str) -> bool {
        let path = format!("/members?role={role}");
        self.send(Method::GET, &path, Value::Null).await.text.contains(ANN)
    }

    async fn mapping(&self) -> Value {
        let path = format!("/connections/{}", self.connection);
        self.send(Method::GET, &path, Value::Null).await.data()["roleMapping"].clone()
    }

    /// Returns the actor of the last event of a type.
    async fn last_actor(&self, event_type: &str) -> String {
        let filter = json!({ "eventType": format!("organization.{event_type}") });
        let events = self.scene.manage(Method::POST, "/audit/events", filter).await;
        events.data()["events"][0]["details"]["actor"].as_str().unwrap_or_default().into()
    }
}

fn map<'a>(group: &'a str, role: &'a str) -> [(&'static str, &'a str); 3] {
    [("action", "map-group"), ("group", group), ("role", role)]
}

#[tokio::test]
async fn a_setup_link_maps_a_group_of_the_directory_and_removes_the_mapping() {
    let acme = Acme::start().await;
    acme.push_group().await;
    let mut staff = acme.open_link().await;
    staff.expect_text(r#"<option value="Engineering">"#);
    staff.expect_text("Last request");
    staff.submit(SETUP, &map(" Engineering ", "admin")).await;
    staff.expect_text("Mapping saved.");
    staff.expect_text(r#"data-go="roles" aria-current="step""#);
    assert!(acme.ann_has("admin").await);
    assert_eq!(acme.last_actor("connection_updated").await, "setup_link");
    assert_eq!(acme.last_actor("role_changed").await, "setup_link");

    staff.submit(SETUP, &[("action", "unmap-group"), ("group", "Engineering")]).await;
    staff.expect_text("Mapping removed.");
    assert!(acme.ann_has("member").await);
}

#[tokio::test]
async fn a_typed_group_applies_at_the_next_login_and_precedes_lower_roles() {
    let acme = Acme::start().await;
    let mut staff = acme.open_link().await;
    for (group, role) in [("Everyone", "viewer"), ("IT", "viewer"), ("IT", "admin")] {
        staff.submit(SETUP, &map(group, role)).await;
    }
    assert_eq!(acme.mapping().await, json!({ "IT": "admin", "Everyone": "viewer" }));
    let mut ann = claims(ANN);
    ann["groups"] = json!(["Everyone", "IT"]);
    acme.scene.log_in_at(&acme.connection, &ann).await.expect_ok(200);
    assert!(acme.ann_has("admin").await);
}

#[tokio::test]
async fn a_mapping_needs_a_short_name_and_a_role_of_the_organization_below_owner() {
    let acme = Acme::start().await;
    let bank = acme.scene.organization("bank", false).await;
    let mut banker = acme.scene.sign_in_to(&bank, "owner").await;
    banker.go_to("/ui/organization/roles").await;
    banker.post_form("/ui/organization/roles", &[("action", "save"), ("name", "Teller")]).await;
    let teller = banker.page.header("location").split("changed=").nth(1).unwrap();
    let mut staff = acme.open_link().await;
    let long = "x".repeat(257);
    for (group, role, text) in [
        ("IT", "owner", "Choose a role from the list."),
        ("IT", teller, "Choose a role from the list."),
        (" ", "admin", "Enter a value."),
        (&long, "admin", "Enter a shorter name."),
    ] {
        staff.submit(SETUP, &map(group, role)).await;
        assert_eq!(staff.page.status, 400);
        staff.expect_text(text);
    }
    assert_eq!(acme.mapping().await, json!({}));

    let full: Value = (0..200).map(|number| (number.to_string(), "viewer")).collect();
    let path = format!("/connections/{}", acme.connection);
    acme.send(Method::PATCH, &path, json!({ "roleMapping": full })).await;
    staff.submit(SETUP, &map("IT", "admin")).await;
    staff.expect_text("The list is full.");
}

#[tokio::test]
async fn an_owner_maps_groups_and_sees_the_failure_of_the_directory() {
    let acme = Acme::start().await;
    let token = acme.push_group().await;
    assert_eq!(acme.push(&token, "Users", json!({})).await.status, 400);
    let mut owner = acme.scene.sign_in_to(&acme.path, "owner").await;
    owner.go_to("/ui/organization/settings").await;
    owner.go_to(&owner.link(GROUPS)).await;
    owner.expect_text("Last request");
    owner.expect_text("userName: is required");
    owner.submit(GROUPS, &map("Engineering", "viewer")).await;
    assert!(acme.ann_has("viewer").await);
    assert!(acme.last_actor("connection_updated").await.starts_with("usr_"));
    assert_eq!(acme.last_actor("role_changed").await, acme.last_actor("connection_updated").await);

    let bank = acme.scene.organization("bank", false).await;
    let foreign = acme.scene.connect(&bank, true).await;
    let mut other_tab = owner.clone();
    other_tab
        .submit(GROUPS, &[&map("IT", "admin")[..], &[("connection", &foreign)]].concat())
        .await;
    assert_eq!(other_tab.page.status, 404);
}

#[tokio::test]
async fn an_administrator_neither_sees_nor_changes_the_mapping() {
    let acme = Acme::start().await;
    let mut admin = acme.scene.sign_in_to(&acme.path, "admin").await;
    admin.go_to("/ui/organization/settings").await;
    let id = acme.path.rsplit('/').next().unwrap();
    let token = admin.cookie("janua-form").unwrap();
    let fields = format!("action=map-group&group=IT&role=admin&connection={}", acme.connection);
    let request = admin
        .request(Method::POST, GROUPS)
        .header("content-type", "application/x-www-form-urlencoded")
        .body(format!("formToken={token}&organization={id}&{fields}"));
    assert_eq!(answer(request).await.status, 403);
    assert_eq!(acme.mapping().await, json!({}));
    admin.go_to(GROUPS).await;
    assert_eq!(admin.page.status, 403);
}

#[tokio::test]
async fn the_link_of_an_owner_offers_only_the_granted_features() {
    let acme = Acme::start().await;
    acme.push_group().await;
    let mut owner = acme.scene.sign_in_to(&acme.path, "owner").await;
    owner.go_to("/ui/organization/settings").await;
    owner.submit("/ui/organization/settings", &[("action", "connect")]).await;
    let link = owner.page.text.split("/ui/setup?").nth(1).unwrap().split('<').next().unwrap();
    let link = format!("{SETUP}?{link}");

    acme.grant(&["sso"]).await;
    let staff = acme.scene.open(&link).await;
    assert!(staff.page.text.contains("map-group") && !staff.page.text.contains("Engineering"));
    acme.grant(&["scim"]).await;
    let mut staff = acme.scene.open(&link).await;
    assert!(!staff.page.text.contains("map-group") && staff.page.text.contains("Engineering"));
    staff.submit(SETUP, &map("Engineering", "admin")).await;
    assert_eq!(staff.page.status, 403);
    assert_eq!(acme.mapping().await, json!({}));
}
