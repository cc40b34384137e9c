//! An organization with a connection and a directory: roles of groups, and people whom both know.

use janua_tests::customers::Customer;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, Session};
use reqwest::Method;
use serde_json::{Value, json};

use super::{connected, id, scene, sign_in};

struct Acme {
    node: Node,
    customer: Customer,
    issuer: Issuer,
    connection: Value,
    scim_token: String,
    /// Id of a user whom the directory has created.
    alice: String,
}

impl Acme {
    async fn start(connection_changes: Value) -> Self {
        let (node, dns) = scene().await;
        let (customer, issuer, connection) = connected(&node, &dns, "acme").await;
        let issued = customer.send(Method::POST, "/scim/token", json!({})).await;
        let scim_token = issued.expect_ok(201).text_of("token");
        let mut acme =
            Self { node, customer, issuer, connection, scim_token, alice: String::new() };
        acme.change(connection_changes).await;
        let created =
            acme.scim(Method::POST, "/Users", json!({ "userName": "alice@acme.example" })).await;
        acme.alice = created.expect_status(201).body["id"].as_str().expect("an id").into();
        acme
    }

    async fn change(&self, changes: Value) -> Response {
        let path = format!("/connections/{}", id(&self.connection));
        self.customer.send(Method::PATCH, &path, changes).await.expect_ok(200)
    }

    async fn scim(&self, method: Method, path: &str, body: Value) -> Response {
        let request = self.node.api.request(method, &format!("/scim/v2{path}"));
        let request = request.bearer_auth(&self.scim_token);
        answer(if body.is_null() { request } else { request.json(&body) }).await
    }

    /// Signs in as Alice, with further claims.
    async fn sign_in(&self, more: Value) -> Result<Session, String> {
        let mut claims = self.customer.employee("alice");
        claims.as_object_mut().expect("claims").extend(more.as_object().expect("claims").clone());
        let entered = sign_in(&self.node, &self.issuer, &self.connection, &claims).await?;
        Ok(Session::of(&self.node.api, entered.expect_ok(200).data()))
    }

    async fn role(&self) -> Value {
        let listed = self.customer.send(Method::GET, "/members", Value::Null).await.expect_ok(200);
        let mut members = listed.data()["members"].as_array().expect("members").iter();
        members.find(|member| member["id"] == self.alice).expect("a member")["role"].clone()
    }
}

#[tokio::test]
async fn the_mapping_and_the_default_role_of_a_connection_apply_to_the_directory() {
    let acme = Acme::start(json!({ "defaultRole": "viewer" })).await;
    let object_id = "8aa1a0c0-c4c3-4bc0-b4a5-2ef676900150";
    let group = json!({ "displayName": "IT", "externalId": object_id, "members": [{ "value": acme.alice }] });
    acme.scim(Method::POST, "/Groups", group).await.expect_status(201);
    assert_eq!(acme.role().await, "viewer");
    for (mapping, role) in [
        (json!({ "IT": "admin" }), "admin"),
        (json!({ "Sales": "admin" }), "viewer"),
        (json!({ object_id: "admin" }), "admin"),
    ] {
        acme.change(json!({ "roleMapping": mapping })).await;
        assert_eq!(acme.role().await, role, "{mapping}");
        acme.sign_in(json!({})).await.expect("a session");
        assert_eq!(acme.role().await, role, "after a login: {mapping}");
    }
}

#[tokio::test]
async fn a_tenant_role_reaches_mapped_groups_and_new_ones_with_its_name() {
    let acme = Acme::start(json!({})).await;
    let group = |name: &str| json!({ "displayName": name, "members": [{ "value": acme.alice }] });
    let member = format!("/members/{}", acme.alice);
    let reads_billing = async || {
        acme.customer
            .send(Method::GET, &member, Value::Null)
            .await
            .expect_ok(200)
            .text
            .contains("billing:read")
    };
    let role = json!({ "key": "books", "name": "Accountant", "permissions": ["billing:read"] });
    acme.scim(Method::POST, "/Groups", group("Books")).await.expect_status(201);
    acme.node.manage(Method::POST, "/tenant/roles", role.clone()).await.expect_ok(201);
    acme.change(json!({ "roleMapping": { "Finance": "books" } })).await;
    assert!(!reads_billing().await, "the group is older");
    acme.scim(Method::POST, "/Groups", group("accountant")).await.expect_status(201);
    assert!(reads_billing().await);
    acme.sign_in(json!({ "groups": ["Finance"] })).await.expect("a session");
    assert_eq!(acme.role().await, "books");

    let owner = &acme.customer.owner;
    let form = "/ui/organization/member";
    let mut visitor = Visitor::open(&acme.node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &owner.email), ("password", &owner.password)]).await;
    visitor.go_to(&format!("{form}?user={}", acme.alice)).await;
    visitor.expect_text(r#"value="books""#);
    let assignment = json!({ "userId": owner.id });
    owner.session.post("/roles/role_books/members", assignment).await.expect_ok(200);
    for list in ["/ui/organization/members", "/ui/organizations"] {
        visitor.go_to(list).await;
        visitor.expect_text("Owner, Accountant");
    }

    acme.node.manage(Method::DELETE, "/tenant/roles/books", Value::Null).await.expect_http(200);
    acme.change(json!({ "roleMapping": { "Finance": "books", "IT": "admin" } })).await;
    acme.node.manage(Method::POST, "/tenant/roles", role).await.expect_ok(201);
    acme.sign_in(json!({ "groups": ["Finance"] })).await.expect("a session");
    assert!(!reads_billing().await);
}

#[tokio::test]
async fn a_login_reads_the_groups_from_the_claim_of_the_connection() {
    let acme = Acme::start(json!({ "roleMapping": { "IT": "admin", "Visitors": "viewer" } })).await;
    let path = "realm_access.roles";
    let nested = json!({ "roles": ["IT"] });
    for (claim, sent, role) in [
        (None, json!({ "groups": ["IT"] }), "admin"),
        (None, json!({ "_claim_names": { "groups": "src1" } }), "admin"),
        (None, json!({ "hasgroups": true, "roles": ["Visitors"] }), "admin"),
        (None, json!({}), "member"),
        (None, json!({ "groups": ["Visitors"] }), "viewer"),
        (None, json!({}), "viewer"),
        (None, json!({ "groups": [] }), "member"),
        (
            Some("cognito:groups"),
            json!({ "cognito:groups": ["Visitors"], "groups": ["IT"] }),
            "viewer",
        ),
        (Some(path), json!({ "realm_access": nested }), "admin"),
        (Some(path), json!({ "realm_access": nested, path: "Visitors" }), "viewer"),
        (Some("access.my.app.roles"), json!({ "access": { "my.app": nested } }), "admin"),
        (Some(path), json!({ "roles": ["IT"], "_claim_names": { "groups": "src1" } }), "member"),
        (None, json!({ "roles": ["IT"] }), "admin"),
    ] {
        let changed = acme.change(json!({ "groupsClaim": claim })).await;
        assert_eq!(changed.data()["groupsClaim"], json!(claim));
        acme.sign_in(sent.clone()).await.expect("a session");
        assert_eq!(acme.role().await, role, "{claim:?} in {sent}");
    }
    acme.change(json!({ "groupsClaim": path })).await;
    acme.issuer.use_userinfo_only(None);
    acme.sign_in(json!({ "realm_access": { "roles": ["Visitors"] } })).await.expect("a session");
    assert_eq!(acme.role().await, "viewer");
}

#[tokio::test]
async fn the_first_entry_of_a_role_mapping_wins_in_the_order_of_the_request() {
    let acme = Acme::start(json!({})).await;
    let path = format!("/organizations/{}/connections/{}", acme.customer.id, id(&acme.connection));
    for (mapping, role) in [
        (r#"{"IT":"admin","Everyone":"viewer"}"#, "admin"),
        (r#"{"Everyone":"viewer","IT":"admin"}"#, "viewer"),
    ] {
        let request = acme.customer.owner.session.request(Method::PATCH, &path);
        let request = request.header("Content-Type", "application/json");
        let changed = answer(request.body(format!(r#"{{"roleMapping":{mapping}}}"#))).await;
        assert!(changed.expect_ok(200).text.contains(mapping));
        acme.sign_in(json!({ "groups": ["Everyone", "IT"] })).await.expect("a session");
        assert_eq!(acme.role().await, role, "{mapping}");
    }
}

#[tokio::test]
async fn neither_an_outage_of_userinfo_nor_the_member_form_changes_the_source_of_a_role() {
    let acme = Acme::start(json!({ "roleMapping": { "IT": "admin" } })).await;
    acme.sign_in(json!({ "groups": ["IT"] })).await.expect("a session");
    acme.issuer.set_userinfo_down(true);
    acme.sign_in(json!({})).await.expect("a session");
    assert_eq!(acme.role().await, "admin");

    let owner = &acme.customer.owner;
    let form = "/ui/organization/member";
    let mut visitor = Visitor::open(&acme.node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &owner.email), ("password", &owner.password)]).await;
    visitor.go_to(&format!("{form}?user={}", acme.alice)).await;
    let fields = [("action", "save"), ("role", "admin"), ("permissions", "billing:read")];
    visitor.submit(form, &fields).await;
    visitor.expect_text(r#"role="status""#);
    acme.issuer.set_userinfo_down(false);
    acme.sign_in(json!({})).await.expect("a session");
    assert_eq!(acme.role().await, "member");
}

#[tokio::test]
async fn an_account_follows_the_provider_until_the_directory_deletes_it() {
    let acme = Acme::start(json!({ "jitProvisioning": false })).await;
    acme.sign_in(json!({})).await.expect("a member");
    let married = json!({ "email": "smith@acme.example", "family_name": "Smith" });
    let me = acme.sign_in(married.clone()).await.expect("a session").me().await.expect_ok(200);
    let shown = ["id", "email", "lastName"].map(|name| me.text_of(name));
    assert_eq!(shown, [&acme.alice, "smith@acme.example", "Smith"]);

    let path = format!("/Users/{}", acme.alice);
    acme.scim(Method::DELETE, &path, Value::Null).await.expect_status(204);
    assert_eq!(acme.sign_in(married).await.err().as_deref(), Some("insufficient_permissions"));
    acme.node
        .api
        .registration("smith@acme.example", janua_tests::users::PASSWORD)
        .await
        .expect_ok(201);
    acme.change(json!({ "jitProvisioning": true })).await;
    acme.sign_in(json!({})).await.expect("a new member");
}

#[tokio::test]
async fn no_login_makes_a_former_owner_an_owner_again() {
    let acme = Acme::start(json!({ "roleMapping": { "Board": "admin" } })).await;
    let existing = format!("/connections/{}", id(&acme.connection));
    for (field, value) in
        [("defaultRole", json!("owner")), ("roleMapping", json!({ "Board": "owner" }))]
    {
        for (method, path) in [(Method::POST, "/connections"), (Method::PATCH, existing.as_str())] {
            let body = json!({ "type": "oidc", field: value });
            let by_owner = acme.customer.send(method.clone(), path, body.clone()).await;
            let path = format!("/organizations/{}{path}", acme.customer.id);
            for refused in [by_owner, acme.node.manage(method, &path, body).await] {
                assert_eq!(refused.body["error"]["details"][0]["field"], field);
                refused.expect_error(400, "validation_error");
            }
        }
    }

    let member = format!("/members/{}", acme.alice);
    let board = json!({ "groups": ["Board"] });
    for role in ["owner", "member"] {
        let path = format!("{member}/role");
        acme.customer.send(Method::POST, &path, json!({ "role": role })).await.expect_ok(200);
        acme.sign_in(board.clone()).await.expect("a session");
        assert_eq!(acme.role().await, role);
    }
    acme.customer.send(Method::DELETE, &member, Value::Null).await.expect_ok(200);
    assert_eq!(acme.sign_in(board).await.err().as_deref(), Some("insufficient_permissions"));
}
