//! IT staff and owners map groups to roles, on the hosted pages and by the API.

use janua_tests::Response;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::{Scene, claims};

const SETUP: &str = "/ui/setup";
const GROUPS: &str = "/ui/organization/groups";
const MEMBER: &str = "/ui/organization/member";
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
        self.send(Method::GET, "/role-mapping", Value::Null).await.data()["groups"].clone()
    }

    async fn ann(&self) -> Value {
        self.send(Method::GET, "/members?search=ann", Value::Null).await.data()["members"][0]
            .clone()
    }

    /// Sends a request of the backend that may fail.
    async fn try_send(&self, method: Method, path: &str, body: Value) -> Response {
        let key = self.scene.node.keys().unwrap().secret_key();
        let request = self.scene.api.request(method, &format!("{}{path}", self.path));
        answer(request.header("X-API-Key", key).json(&body)).await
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
    assert_eq!(acme.last_actor("role_mapping_changed").await, "setup_link");
    assert_eq!(acme.last_actor("role_changed").await, "setup_link");

    staff.submit(SETUP, &[("action", "unmap-group"), ("group", "Engineering")]).await;
    staff.expect_text(ANN);
    assert!(acme.ann_has("admin").await);
    staff.confirm().await;
    staff.expect_text("Mapping removed.");
    assert!(acme.ann_has("member").await);
}

#[tokio::test]
async fn a_typed_group_applies_at_the_next_login_and_the_highest_role_counts() {
    let acme = Acme::start().await;
    let mut staff = acme.open_link().await;
    for (group, role) in [("Everyone", "member"), ("IT", "member"), ("IT", "admin")] {
        staff.submit(SETUP, &map(group, role)).await;
    }
    assert_eq!(acme.mapping().await, json!({ "IT": "admin", "Everyone": "member" }));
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
        ("IT", "viewer", "Choose a higher role for the group, or a lower default role."),
        (" ", "admin", "Enter a value."),
        (&long, "admin", "Enter a shorter name."),
    ] {
        staff.submit(SETUP, &map(group, role)).await;
        assert_eq!(staff.page.status, 400);
        staff.expect_text(text);
    }
    assert_eq!(acme.mapping().await, json!({}));

    let full: Value = (0..200).map(|number| (number.to_string(), "member")).collect();
    acme.send(Method::PUT, "/role-mapping", json!({ "groups": full })).await;
    staff.submit(SETUP, &map("IT", "admin")).await;
    staff.expect_text("You have reached the maximum number of mappings.");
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
    owner.submit(GROUPS, &[("action", "set-default-role"), ("defaultRole", "viewer")]).await;
    owner.expect_text("Default role saved.");
    owner.submit(GROUPS, &map("Sales", "member")).await;
    owner.confirm().await;
    assert!(acme.ann_has("viewer").await);
    let actor = acme.last_actor("role_mapping_changed").await;
    assert!(actor.starts_with("usr_"));
    assert_eq!(acme.last_actor("role_changed").await, actor);

    owner.submit(GROUPS, &[("action", "set-default-role"), ("defaultRole", "admin")]).await;
    assert_eq!(owner.page.status, 400);
    owner.expect_text("Choose a higher role for the group, or a lower default role.");
}

#[tokio::test]
async fn the_pages_warn_before_the_first_entry_and_then_offer_no_form_for_the_role() {
    let acme = Acme::start().await;
    acme.push_group().await;
    let id = acme.ann().await["id"].as_str().unwrap().to_owned();
    let mut owner = acme.scene.sign_in_to(&acme.path, "owner").await;
    owner.go_to(GROUPS).await;
    assert!(!owner.page.text.contains(ANN), "she has only the default role");
    let page_of_ann = format!("{MEMBER}?user={id}");
    owner.go_to(&page_of_ann).await;
    owner.expect_text("This role is set manually.");
    owner.submit(MEMBER, &[("action", "save"), ("role", "admin")]).await;
    let mut stale_tab = owner.clone();

    owner.go_to(GROUPS).await;
    for (visitor, path) in [(&mut acme.open_link().await, SETUP), (&mut owner, GROUPS)] {
        visitor.submit(path, &map("IT", "admin")).await;
        visitor.expect_text(ANN);
    }
    assert!(acme.ann_has("admin").await);
    owner.confirm().await;
    assert!(!owner.page.text.contains(ANN) && acme.ann_has("member").await);
    owner.go_to("/ui/organization/members").await;
    owner.expect_text("From groups");
    owner.go_to(&page_of_ann).await;
    assert!(!owner.page.text.contains(r#"value="save""#));
    stale_tab.submit(MEMBER, &[("action", "save"), ("role", "admin")]).await;
    stale_tab.expect_text("the page was out of date");
    assert!(acme.ann_has("member").await);
    assert!(!stale_tab.page.text.contains("work password"));
}

#[tokio::test]
async fn a_demotion_on_the_page_ends_the_direct_permissions() {
    let acme = Acme::start().await;
    acme.push_group().await;
    let id = acme.ann().await["id"].as_str().unwrap().to_owned();
    let mut owner = acme.scene.sign_in_to(&acme.path, "owner").await;
    owner.go_to(&format!("{MEMBER}?user={id}")).await;
    let manages_members = async || acme.ann().await.to_string().contains("members:write");
    owner.submit(MEMBER, &[("action", "save"), ("permissions", "members:write")]).await;
    assert!(manages_members().await && acme.ann_has("member").await);

    // A browser sends each checked box of a form, so the form of the role must have none.
    let mut forms = owner.page.text.split("<form ");
    let form = forms.find(|form| form.contains(r#"name="role""#)).unwrap();
    assert!(!form.contains(r#"name="permissions""#));
    owner.submit(MEMBER, &[("action", "save"), ("role", "viewer")]).await;
    assert!(!manages_members().await && acme.ann_has("viewer").await);
}

#[tokio::test]
async fn the_backend_changes_the_mapping_but_no_role_that_groups_decide() {
    let acme = Acme::start().await;
    acme.push_group().await;
    let initial = acme.send(Method::GET, "/role-mapping", Value::Null).await;
    assert_eq!(*initial.data(), json!({ "defaultRole": "member", "groups": {} }));
    assert_eq!(acme.ann().await["roleSource"], "manual");
    let narrowing = json!({ "groups": { "Engineering": "viewer" } });
    let refused = acme.try_send(Method::PUT, "/role-mapping", narrowing).await;
    assert!(refused.expect_error(400, "validation_error").text.contains("a lower defaultRole"));

    let mapping = json!({ "defaultRole": "viewer", "groups": { "Engineering": "member" } });
    assert_eq!(*acme.send(Method::PUT, "/role-mapping", mapping.clone()).await.data(), mapping);
    let ann = acme.ann().await;
    assert_eq!([&ann["role"], &ann["roleSource"]], ["member", "groups"]);
    let path = format!("/members/{}/role", ann["id"].as_str().unwrap());
    let refused = acme.try_send(Method::POST, &path, json!({ "role": "admin" })).await;
    assert!(refused.expect_error(403, "managed_by_directory").text.contains("role mapping"));
    let owner = acme.send(Method::POST, &path, json!({ "role": "owner" })).await;
    assert_eq!(owner.data()["roleSource"], "manual");
}

#[tokio::test]
async fn an_administrator_neither_sees_nor_changes_the_mapping() {
    let acme = Acme::start().await;
    let mut admin = acme.scene.sign_in_to(&acme.path, "admin").await;
    admin.go_to("/ui/organization/settings").await;
    let id = acme.path.rsplit('/').next().unwrap();
    let token = janua_tests::visitor::form_token(&admin.cookie_header());
    let fields = "action=map-group&group=IT&role=admin";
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
    staff.expect_text(r#"<option value="Engineering">"#);
    staff.submit(SETUP, &map("Engineering", "admin")).await;
    assert!(acme.ann_has("admin").await);
    acme.grant(&[]).await;
    staff.submit(SETUP, &[("action", "unmap-group"), ("group", "Engineering")]).await;
    assert_eq!(staff.page.status, 403);
    assert_eq!(acme.mapping().await, json!({ "Engineering": "admin" }));
}
