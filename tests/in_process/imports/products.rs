//! `POST /tenant/import`: permissions, organizations, roles and memberships.

use http::Request;
use serde_json::{Value, json};

use super::{import, import_at};
use crate::test_server::{TestServer, bearing};

const ACME: &str = "org_01jhmz5ajs9p9tbgc0n4d5x9xq";
const ADA: &str = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq";
const PAY: &str = "org:invoices:pay";

struct Tenant(TestServer);

fn with(mut line: Value, fields: &Value) -> Value {
    line.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    line
}

fn acme(fields: &Value) -> Value {
    with(json!({ "type": "organization", "formerId": "acme", "id": ACME, "name": "Acme" }), fields)
}

fn ada(fields: &Value) -> Value {
    with(
        json!({ "id": ADA, "formerId": "ada", "email": "ada@acme.example", "emailVerified": true }),
        fields,
    )
}

fn member(roles: &[&str]) -> Value {
    ada(&json!({ "memberships": [{ "organization": "acme", "roles": roles }] }))
}

fn product() -> Vec<Value> {
    vec![
        json!({ "type": "permission", "id": PAY, "name": "Pay" }),
        acme(
            &json!({ "createdAt": "2020-02-03T04:05:06Z", "domains": [{ "domain": "acme.example", "verified": true }] }),
        ),
        json!({ "type": "role", "key": "billing_manager", "permissions": ["org:invoices:*"] }),
        json!({ "type": "role", "key": "auditor", "organization": "acme", "permissions": ["audit:read"] }),
        member(&["member", "billing_manager", "auditor"]),
    ]
}

impl Tenant {
    async fn with_product() -> Self {
        let tenant = Self(TestServer::new().await);
        assert_eq!(tenant.import(&product()).await, ["created"; 5]);
        tenant
    }

    async fn import(&self, lines: &[Value]) -> Vec<String> {
        self.import_with("overwrite=true", lines).await
    }

    /// Returns the result of each line with its codes. A dry run must predict them.
    async fn import_with(&self, query: &str, lines: &[Value]) -> Vec<String> {
        let mut runs = Vec::new();
        for is_dry in [true, false] {
            let reply = import_at(
                &self.0,
                &format!("/tenant/import?report=true&dryRun={is_dry}&{query}"),
                lines,
            )
            .await;
            runs.push(Vec::from_iter(reply["results"].as_array().unwrap().iter().map(|line| {
                let codes = line["errors"].as_array().unwrap().iter().map(|error| &error["code"]);
                let words = [&line["result"]].into_iter().chain(codes).filter_map(Value::as_str);
                Vec::from_iter(words.chain((line["suspended"] == true).then_some("suspended")))
                    .join(" ")
            })));
        }
        assert_eq!(runs[0], runs[1]);
        runs.remove(0)
    }

    async fn line(&self, line: Value) -> String {
        self.import(&[line]).await.remove(0)
    }

    /// Sends a request of the backend. `ACME` and `ADA` stand for their ids.
    async fn call(&self, line: &str, body: Value) -> Value {
        let line = line.replace("ACME", ACME).replace("ADA", ADA);
        let (method, path) = line.split_once(' ').unwrap();
        let request =
            Request::builder().method(method).uri(path).header("x-api-key", &self.0.secret);
        let response = self.0.send(request, &body).await;
        assert_eq!(response.json()["success"], true, "{response:?}");
        response.json()["data"].take()
    }

    async fn get(&self, path: &str) -> Value {
        self.call(&format!("GET {path}"), json!({})).await
    }

    /// Returns the first page of an export.
    async fn export(&self, body: Value) -> Value {
        let request = Request::post("/admin/tenants/default/users/export");
        self.0.send(bearing(request, &self.0.operator), &body).await.json()["data"].take()
    }

    async fn role_of_ada(&self) -> Value {
        self.get("/organizations/ACME/members").await["members"][0]["role"].clone()
    }

    async fn ada_may(&self, permission: &str) -> bool {
        let list =
            self.call("POST /users/ADA/permissions/list", json!({ "organizationId": ACME })).await;
        list["permissions"].as_array().unwrap().contains(&json!(permission))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_organization_arrives_with_the_features_of_its_plan() {
    let tenant = Tenant(TestServer::new().await);
    let features = json!(["sso", "app:reports"]);
    assert_eq!(tenant.line(acme(&json!({ "features": features }))).await, "created");
    assert_eq!(tenant.get("/organizations/ACME").await["features"], features);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refused_value_does_not_fall_back_to_a_wider_default() {
    let tenant = Tenant::with_product().await;
    let permission = json!({ "type": "permission", "id": "backoffice:access", "roles": [] });
    let mapping = json!({ "roleMapping": { "defaultRole": "viewer", "groups": { "IT": "" } } });
    for line in [permission, acme(&mapping)] {
        assert_eq!(tenant.line(line).await, "failed validation_error");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_line_completes_a_role_mapping_and_only_overwrite_changes_one() {
    let tenant = Tenant(TestServer::new().await);
    assert_eq!(tenant.import(&product()[..4]).await, ["created"; 4]);
    let line = |default_role: &str, role: &str| {
        acme(&json!({ "roleMapping": { "defaultRole": default_role, "groups": { "IT": role } } }))
    };
    let stored = async || tenant.get("/organizations/ACME/role-mapping").await;
    for result in ["updated", "unchanged"] {
        assert_eq!(tenant.import_with("", &[line("viewer", "auditor")]).await, [result]);
    }
    assert!(stored().await["groups"]["IT"].as_str().unwrap().starts_with("role_"));
    assert_eq!(tenant.line(line("viewer", "owner")).await, "unchanged validation_error");
    assert_eq!(tenant.line(line("unknown", "admin")).await, "updated validation_error");
    assert_eq!(stored().await, json!({ "defaultRole": "viewer", "groups": { "IT": "admin" } }));

    tenant.call("PUT /organizations/ACME/role-mapping", json!({ "groups": {} })).await;
    assert_eq!(tenant.import_with("", &[line("viewer", "auditor")]).await, ["unchanged differs"]);
    assert_eq!(stored().await, json!({ "defaultRole": "viewer", "groups": {} }));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_product_arrives_with_its_rights_and_the_same_input_writes_nothing() {
    let tenant = Tenant::with_product().await;
    let organization = tenant.get("/organizations/ACME").await;
    assert_eq!(
        [&organization["externalId"], &organization["createdAt"]],
        ["acme", "2020-02-03T04:05:06Z"]
    );
    assert!(tenant.ada_may(PAY).await && tenant.ada_may("audit:read").await);
    let head = tenant.get("/audit/head").await;
    assert_eq!(tenant.import(&product()).await, ["unchanged"; 5]);
    assert_eq!(tenant.import(&[acme(&json!({})), ada(&json!({}))]).await, ["unchanged"; 2]);
    assert_eq!(tenant.get("/audit/head").await["sequence"], head["sequence"]);

    assert_eq!(tenant.line(member(&["admin"])).await, "updated");
    assert!(!tenant.ada_may(PAY).await, "only owners have an imported permission by default");
    assert!(tenant.ada_may("billing:read").await);
    assert_eq!(tenant.line(json!({ "type": "permission", "id": "billing:read" })).await, "created");
    assert!(!tenant.ada_may("billing:read").await);
    assert_eq!(import(&tenant.0, &product()).await["failed"], 5, "users:write imports no rights");
}

#[tokio::test(flavor = "multi_thread")]
async fn changes_in_janua_stay_unless_the_import_overwrites() {
    let tenant = Tenant::with_product().await;
    tenant.call("PATCH /permissions/org:invoices:pay", json!({ "name": "Settle" })).await;
    tenant.call("PATCH /organizations/ACME", json!({ "name": "Acme Ltd" })).await;
    tenant.call("PATCH /tenant/roles/billing_manager", json!({ "permissions": [] })).await;
    tenant.call("DELETE /organizations/ACME/members/ADA", json!({})).await;
    let head = tenant.get("/audit/head").await;
    let differs = "unchanged differs";
    assert_eq!(
        tenant.import_with("", &product()).await,
        [differs, differs, differs, "unchanged", differs]
    );
    assert_eq!(tenant.get("/audit/head").await["sequence"], head["sequence"]);
    assert_eq!(tenant.role_of_ada().await, Value::Null, "no removed membership returns");

    assert_eq!(
        tenant.import(&product()).await,
        ["updated", "updated", "updated", "unchanged", "updated"]
    );
    assert_eq!(tenant.get("/organizations/ACME").await["name"], "Acme");
    assert!(tenant.ada_may(PAY).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deleted_permission_or_organization_returns() {
    let tenant = Tenant(TestServer::new().await);
    let lines =
        [product().remove(0), json!({ "type": "organization", "formerId": 1, "name": "One" })];
    for _ in 0..2 {
        assert_eq!(tenant.import_with("", &lines).await, ["created"; 2]);
        let id = tenant.get("/organizations").await["organizations"][0]["id"].take();
        tenant.call(&format!("DELETE /organizations/{}", id.as_str().unwrap()), json!({})).await;
        tenant.call("DELETE /permissions/org:invoices:pay", json!({})).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_membership_or_domain_that_its_list_lacks_always_ends() {
    let tenant = Tenant::with_product().await;
    tenant.call("POST /organizations/ACME/members/ADA/role", json!({ "role": "owner" })).await;
    let lines = [acme(&json!({ "domains": [] })), ada(&json!({ "memberships": [] }))];
    assert_eq!(tenant.import(&lines).await, ["updated"; 2]);
    assert_eq!(tenant.get("/organizations/ACME/domains").await["domains"], json!([]));
    assert_eq!(tenant.role_of_ada().await, Value::Null);

    tenant.0.register("taken@example.com").await;
    for email in ["taken@example.com", "invalid"] {
        assert!(
            tenant
                .line(with(member(&["admin"]), &json!({ "email": email })))
                .await
                .starts_with("failed")
        );
        assert_eq!(tenant.role_of_ada().await, Value::Null, "a failed line adds no member");
        assert_eq!(tenant.line(member(&["admin"])).await, "updated still_suspended suspended");
        assert!(
            tenant
                .line(ada(&json!({ "email": email, "memberships": [] })))
                .await
                .starts_with("failed")
        );
        assert_eq!(tenant.role_of_ada().await, Value::Null, "the user escapes no removal");
    }
    tenant.call("POST /users/ADA/reactivate", json!({})).await;
    tenant.call("POST /organizations", json!({ "name": "Own", "ownerId": ADA })).await;
    assert_eq!(tenant.import(&lines).await, ["unchanged"; 2], "this organization has no former id");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_bad_line_fails_alone_and_a_bad_value_is_left_out() {
    let tenant = Tenant::with_product().await;
    let other =
        |fields| with(json!({ "type": "organization", "formerId": 2, "name": "Other" }), &fields);
    let bo = |roles| json!({ "id": "bo", "email": "bo@example.com", "memberships": [{ "organization": 2, "roles": roles }] });
    for (line, expected) in [
        (json!({ "type": "group" }), "failed validation_error"),
        (
            json!({ "type": "permission", "id": "members:write" }),
            "failed permission_already_exists",
        ),
        (json!({ "type": "permission", "id": "a:*" }), "failed validation_error"),
        (json!({ "type": "role", "key": "owner" }), "failed validation_error"),
        (
            json!({ "type": "role", "key": "a", "organization": "none" }),
            "failed organization_not_found",
        ),
        (json!({ "type": "role", "key": "boss", "name": "Owner" }), "created validation_error"),
        (other(json!({ "blocked": true })), "failed validation_error"),
        (other(json!({ "settings": { "ssoRequred": true } })), "failed validation_error"),
        (other(json!({ "settings": { "ssoRequired": "yes" } })), "failed validation_error"),
        (other(json!({ "id": ACME })), "failed validation_error"),
        (other(json!({ "externalId": "acme" })), "failed external_id_taken"),
        (bo(json!(["member"])), "created membership_lost"),
        (
            other(
                json!({ "slug": "acme", "maxMembers": 1, "settings": { "allowedDomains": ["a.example"] } }),
            ),
            "created validation_error",
        ),
        (other(json!({ "logo": 7 })), "unchanged validation_error"),
        (
            other(json!({ "domains": [{ "domain": "acme.example", "verified": true }] })),
            "updated validation_error",
        ),
        (bo(json!(["auditor"])), "unchanged validation_error membership_lost"),
        (bo(json!(["member", "No key"])), "updated validation_error"),
        (with(bo(json!(["member"])), &json!({ "id": "cy", "email": "cy@example.com" })), "created"),
        (ada(&json!({ "memberships": "none" })), "unchanged validation_error"),
        (member(&["unknown"]), "updated validation_error"),
        (ada(&json!({ "ssoOnly": "yes" })), "failed validation_error suspended"),
    ] {
        assert_eq!(tenant.line(line.clone()).await, expected, "{line}");
    }
    assert_eq!(tenant.role_of_ada().await, "viewer");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_required_single_sign_on_for_the_domain_replaces_the_suspension() {
    let tenant = Tenant::with_product().await;
    let sso_only = ada(&json!({ "ssoOnly": true }));
    assert_eq!(tenant.line(sso_only.clone()).await, "updated sso_lost suspended");
    let closed = acme(&json!({ "settings": { "ssoRequired": true, "ssoFallback": false } }));
    let results = tenant.import(&[closed, sso_only.clone()]).await;
    assert_eq!(results, ["updated", "unchanged still_suspended suspended"]);
    tenant.call("POST /users/ADA/reactivate", json!({})).await;
    assert_eq!(tenant.line(sso_only).await, "unchanged");
    let moved = ada(&json!({ "email": "ada@home.example", "ssoOnly": true }));
    assert_eq!(tenant.line(moved).await, "updated sso_lost suspended");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_joins_the_maximum_of_organizations_across_batches() {
    let tenant = Tenant(TestServer::new().await);
    let mut lines = Vec::from_iter(
        (0..101).map(|id| json!({ "type": "organization", "formerId": id, "name": "Same" })),
    );
    let memberships =
        Vec::from_iter((0..101).map(|id| json!({ "organization": id, "roles": ["owner"] })));
    lines.push(ada(&json!({ "memberships": memberships })));
    let mut results = tenant.import(&lines).await;
    assert_eq!(results.pop().unwrap(), "created membership_lost");
    assert_eq!(results, ["created"; 101]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_proof_of_the_address_at_the_source_ends_a_password_that_its_line_does_not_repeat() {
    let tenant = Tenant(TestServer::new().await);
    let hash = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
    tenant.line(ada(&json!({ "emailVerified": false, "passwordHash": hash }))).await;
    let login = json!({ "email": "ada@acme.example", "password": "lantern-ada-42" });
    for (hash, status) in [(None, 401), (Some(hash), 200)] {
        tenant.line(ada(&json!({ "hasPassword": true, "passwordHash": hash }))).await;
        assert_eq!(tenant.0.post("/auth/login", login.clone()).await.status, status);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_password_and_an_app_end_if_the_source_has_replaced_them_with_unusable_ones() {
    let tenant = Tenant(TestServer::new().await);
    let hash = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
    let secret = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP";
    tenant.line(ada(&json!({ "passwordHash": hash, "totpSecret": secret }))).await;
    let state = async || {
        let user = tenant.get("/users/ADA").await;
        json!([user["hasPassword"], user["mfaEnabled"], user["status"]])
    };
    assert_eq!(state().await, json!([true, true, "active"]));
    tenant.line(ada(&json!({ "passwordHash": "$unknown$1", "totpSecret": secret }))).await;
    assert_eq!(state().await, json!([false, true, "active"]));
    tenant.line(ada(&json!({ "passwordHash": hash, "totpSecret": secret }))).await;
    assert_eq!(state().await, json!([true, true, "active"]), "a corrected file restores it");
    tenant.line(ada(&json!({ "passwordHash": "$unknown$1", "totpSecret": secret }))).await;
    tenant.line(ada(&json!({ "hasTotp": false, "suspendFor": ["second_factor"] }))).await;
    assert_eq!(state().await, json!([false, false, "suspended"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_first_role_mapping_needs_overwrite_once_the_organization_has_members() {
    let tenant = Tenant::with_product().await;
    let mapping = json!({ "defaultRole": "viewer", "groups": { "IT": "auditor" } });
    let line = acme(&json!({ "roleMapping": mapping }));
    assert_eq!(tenant.import_with("", &[line]).await, ["unchanged differs"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn roles_that_are_no_list_make_a_member_a_viewer() {
    let tenant = Tenant::with_product().await;
    let line = ada(&json!({ "memberships": [{ "organization": "acme", "roles": "viewer" }] }));
    assert_eq!(tenant.line(line).await, "updated validation_error");
    assert_eq!(tenant.role_of_ada().await, "viewer");
}

#[tokio::test(flavor = "multi_thread")]
async fn auto_join_moves_unless_it_would_admit_a_removed_member() {
    let source = Tenant::with_product().await;
    let domain = json!({ "domain": "acme.example", "verified": true, "autoJoin": true });
    let open = acme(&json!({ "domains": [domain] }));
    assert_eq!(source.line(open.clone()).await, "updated");
    assert_eq!(source.line(open).await, "unchanged");
    let copy = Tenant(TestServer::new().await);
    let move_organization = async || {
        let page = source.export(json!({ "organizations": true })).await;
        let lines = page["resources"].as_array().unwrap();
        let line = lines.iter().find(|line| line["type"] == "organization").unwrap();
        let result = copy.line(line.clone()).await;
        let domains = copy.get("/organizations/ACME/domains").await;
        json!([page["omitted"]["removals of members"], result, domains["domains"][0]["autoJoin"]])
    };
    assert_eq!(move_organization().await, json!([null, "created", true]));
    source.call("DELETE /organizations/ACME/members/ADA", json!({})).await;
    assert_eq!(move_organization().await, json!([1, "updated validation_error", false]));

    let unverified = json!({ "domains": [{ "domain": "labs.example", "autoJoin": true }] });
    assert_eq!(copy.line(acme(&unverified)).await, "updated validation_error");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_export_of_only_users_keeps_single_sign_on_closed_and_counts_its_omissions() {
    let tenant = Tenant::with_product().await;
    assert_eq!(tenant.export(json!({})).await["users"][0]["ssoOnly"], Value::Null);
    let closed = acme(&json!({ "settings": { "ssoRequired": true, "ssoFallback": false } }));
    let entry = json!({ "id": "bo", "email": "bo@example.com", "ldapId": "7" });
    tenant.import(&[closed, entry]).await;
    let page = tenant.export(json!({})).await;
    assert_eq!(page["users"][0]["ssoOnly"], true);
    let omitted = json!({ "links to LDAP entries": 1, "memberships in organizations": 1 });
    assert_eq!(page["omitted"], omitted);
}
