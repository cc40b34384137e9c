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

    /// Sets the roles of groups, above the default role `viewer`.
    async fn map(&self, groups: Value) {
        let mapping = json!({ "defaultRole": "viewer", "groups": groups });
        self.customer.send(Method::PUT, "/role-mapping", mapping).await.expect_ok(200);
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
async fn the_mapping_applies_to_the_groups_of_the_directory() {
    let acme = Acme::start(json!({})).await;
    let object_id = "8aa1a0c0-c4c3-4bc0-b4a5-2ef676900150";
    let group = json!({ "displayName": "IT", "externalId": object_id, "members": [{ "value": acme.alice }] });
    acme.scim(Method::POST, "/Groups", group).await.expect_status(201);
    assert_eq!(acme.role().await, "member");
    for (mapping, role) in [
        (json!({ "IT": "admin" }), "admin"),
        (json!({ "Sales": "admin" }), "viewer"),
        (json!({ object_id: "admin" }), "admin"),
    ] {
        acme.map(mapping.clone()).await;
        assert_eq!(acme.role().await, role, "{mapping}");
        acme.sign_in(json!({})).await.expect("a session");
        assert_eq!(acme.role().await, role, "after a login: {mapping}");
    }
}

#[tokio::test]
async fn a_tenant_role_reaches_mapped_groups_until_it_is_deleted() {
    let acme = Acme::start(json!({})).await;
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
    acme.node.manage(Method::POST, "/tenant/roles", role.clone()).await.expect_ok(201);
    acme.map(json!({ "Finance": "books" })).await;
    assert!(!reads_billing().await);
    acme.sign_in(json!({ "groups": ["Finance"] })).await.expect("a session");
    assert!(reads_billing().await);

    let owner = &acme.customer.owner;
    let mut visitor = Visitor::open(&acme.node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", &owner.email), ("password", &owner.password)]).await;
    visitor.go_to(&format!("/ui/organization/member?user={}", acme.alice)).await;
    visitor.expect_text("Viewer, Accountant");
    let assignment = json!({ "userId": owner.id });
    owner.session.post("/roles/role_books/members", assignment).await.expect_ok(200);
    for list in ["/ui/organization/members", "/ui/organizations"] {
        visitor.go_to(list).await;
        visitor.expect_text("Owner, Accountant");
    }

    acme.node.manage(Method::DELETE, "/tenant/roles/books", Value::Null).await.expect_http(200);
    acme.map(json!({ "Finance": "books", "IT": "admin" })).await;
    acme.node.manage(Method::POST, "/tenant/roles", role).await.expect_ok(201);
    acme.sign_in(json!({ "groups": ["Finance"] })).await.expect("a session");
    assert!(!reads_billing().await);
}

#[tokio::test]
async fn a_login_reads_the_groups_from_the_claim_of_the_connection() {
    let acme = Acme::start(json!({})).await;
    acme.map(json!({ "IT": "admin", "Staff": "member" })).await;
    let path = "realm_access.roles";
    let nested = json!({ "roles": ["IT"] });
    for (claim, sent, role) in [
        (None, json!({ "groups": ["IT"] }), "admin"),
        (None, json!({ "_claim_names": { "groups": "src1" } }), "admin"),
        (None, json!({ "hasgroups": true, "roles": ["Staff"] }), "admin"),
        (None, json!({}), "viewer"),
        (None, json!({ "groups": ["Staff"] }), "member"),
        (None, json!({ "groups": [] }), "viewer"),
        (
            Some("cognito:groups"),
            json!({ "cognito:groups": ["Staff"], "groups": ["IT"] }),
            "member",
        ),
        (Some(path), json!({ "realm_access": nested }), "admin"),
        (Some(path), json!({ "realm_access": nested, path: "Staff" }), "member"),
        (Some("access.my.app.roles"), json!({ "access": { "my.app": nested } }), "admin"),
        (Some(path), json!({ "roles": ["IT"], "_claim_names": { "groups": "src1" } }), "viewer"),
        (None, json!({ "roles": ["IT"] }), "admin"),
    ] {
        let changed = acme.change(json!({ "groupsClaim": claim })).await;
        assert_eq!(changed.data()["groupsClaim"], json!(claim));
        acme.sign_in(sent.clone()).await.expect("a session");
        assert_eq!(acme.role().await, role, "{claim:?} in {sent}");
    }
    acme.change(json!({ "groupsClaim": path })).await;
    acme.issuer.use_userinfo_only(None);
    acme.sign_in(json!({ "realm_access": { "roles": ["Staff"] } })).await.expect("a session");
    assert_eq!(acme.role().await, "member");
}

#[tokio::test]
async fn an_outage_of_userinfo_keeps_the_groups_of_the_last_login() {
    let acme = Acme::start(json!({})).await;
    acme.map(json!({ "IT": "admin" })).await;
    acme.sign_in(json!({ "groups": ["IT"] })).await.expect("a session");
    for (is_down, role) in [(true, "admin"), (false, "viewer")] {
        acme.issuer.set_userinfo_down(is_down);
        acme.sign_in(json!({})).await.expect("a session");
        assert_eq!(acme.role().await, role);
    }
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
    let acme = Acme::start(json!({})).await;
    acme.map(json!({ "Board": "admin" })).await;
    let path = format!("/organizations/{}/role-mapping", acme.customer.id);
    for (field, body) in [
        ("defaultRole", json!({ "defaultRole": "owner" })),
        ("groups.Board", json!({ "groups": { "Board": "owner" } })),
    ] {
        let by_owner = acme.customer.send(Method::PUT, "/role-mapping", body.clone()).await;
        for refused in [by_owner, acme.node.manage(Method::PUT, &path, body).await] {
            assert_eq!(refused.body["error"]["details"][0]["field"], field);
            refused.expect_error(400, "validation_error");
        }
    }

    let path = format!("/members/{}/role", acme.alice);
    for (given, role) in [("owner", "owner"), ("member", "admin")] {
        acme.customer.send(Method::POST, &path, json!({ "role": given })).await.expect_ok(200);
        acme.sign_in(json!({ "groups": ["Board"] })).await.expect("a session");
        assert_eq!(acme.role().await, role);
    }
}
