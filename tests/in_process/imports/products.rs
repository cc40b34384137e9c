//! `POST /tenant/import`: permissions, organizations, roles and memberships.

use http::Request;
use serde_json::{Value, json};

use super::{import, import_at};
use crate::test_server::TestServer;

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

    /// Returns the result of each line with its codes. A dry run must predict them.
    async fn import(&self, lines: &[Value]) -> Vec<String> {
        let mut runs = Vec::new();
        for is_dry in [true, false] {
            let reply =
                import_at(&self.0, &format!("/tenant/import?report=true&dryRun={is_dry}"), lines)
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
async fn a_role_mapping_follows_its_source_until_it_changes_in_janua() {
    let tenant = Tenant::with_product().await;
    let line = |default_role: &str, role: &str| {
        acme(&json!({ "roleMapping": { "defaultRole": default_role, "groups": { "IT": role } } }))
    };
    let stored = async || tenant.get("/organizations/ACME/role-mapping").await;
    for result in ["updated", "unchanged"] {
        assert_eq!(tenant.line(line("viewer", "auditor")).await, result);
    }
    assert!(stored().await["groups"]["IT"].as_str().unwrap().starts_with("role_"));
    assert_eq!(tenant.line(line("viewer", "owner")).await, "unchanged validation_error");
    assert_eq!(tenant.line(line("unknown", "admin")).await, "updated validation_error");
    assert_eq!(stored().await, json!({ "defaultRole": "viewer", "groups": { "IT": "admin" } }));

    tenant.call("PUT /organizations/ACME/role-mapping", json!({ "groups": {} })).await;
    tenant.line(line("member", "admin")).await;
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
async fn what_was_changed_or_removed_in_janua_stays_so() {
    let tenant = Tenant::with_product().await;
    let change = json!({ "name": "Acme Ltd", "settings": { "sessionTimeout": 600 } });
    tenant.call("PATCH /organizations/ACME", change).await;
    tenant.call("PATCH /tenant/roles/billing_manager", json!({ "permissions": [] })).await;
    tenant.call("POST /organizations/ACME/members/ADA/role", json!({ "role": "viewer" })).await;
    assert_eq!(tenant.import(&product()).await, ["unchanged"; 5], "the source has no news");

    let news = acme(
        &json!({ "name": "Apex", "settings": { "sessionTimeout": 900, "mfaRequired": true } }),
    );
    assert_eq!(
        tenant.import(&[news, member(&["admin"])]).await,
        ["updated kept", "unchanged kept"]
    );
    let Value::Object(now) = tenant.get("/organizations/ACME").await else { panic!() };
    assert_eq!(
        json!([now["name"], now["settings"]["sessionTimeout"], now["settings"]["mfaRequired"]]),
        json!(["Acme Ltd", 600, true])
    );
    assert_eq!(tenant.role_of_ada().await, "viewer");

    for path in [
        "/organizations/ACME/members/ADA",
        "/organizations/ACME/domains/acme.example",
        "/permissions/org:invoices:pay",
    ] {
        tenant.call(&format!("DELETE {path}"), json!({})).await;
    }
    let results = tenant.import(&product()).await;
    assert_eq!([&results[0], &results[1], &results[4]], ["unchanged kept"; 3]);
    tenant.call("DELETE /organizations/ACME", json!({})).await;
    assert_eq!(tenant.line(acme(&json!({}))).await, "unchanged kept");
    assert_eq!(tenant.get("/organizations").await["organizations"], json!([]));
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
        assert_eq!(tenant.line(member(&["admin"])).await, "updated");
        assert!(
            tenant
                .line(ada(&json!({ "email": email, "memberships": [] })))
                .await
                .starts_with("failed")
        );
        assert_eq!(tenant.role_of_ada().await, Value::Null, "the user escapes no removal");
    }
    tenant
        .call("POST /organizations/ACME/members", json!({ "userId": ADA, "role": "member" }))
        .await;
    assert_eq!(tenant.import(&lines).await, ["unchanged"; 2], "no import has made this membership");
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
        (ada(&json!({ "ssoOnly": "yes" })), "failed validation_error"),
        (ada(&json!({ "memberships": "none" })), "unchanged validation_error"),
        (member(&["unknown"]), "updated validation_error"),
    ] {
        assert_eq!(tenant.line(line.clone()).await, expected, "{line}");
    }
    assert_eq!(tenant.role_of_ada().await, "viewer");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_closed_organization_replaces_the_suspension_for_single_sign_on() {
    let tenant = Tenant::with_product().await;
    let sso_only = ada(&json!({ "ssoOnly": true }));
    assert_eq!(tenant.line(sso_only.clone()).await, "updated sso_lost suspended");
    assert_eq!(
        tenant.line(ada(&json!({ "suspended": false }))).await,
        "unchanged sso_lost suspended"
    );
    let moved = ada(&json!({ "email": "a%b@home.example", "ssoOnly": false, "memberships": [] }));
    let closed = acme(&json!({ "settings": { "ssoRequired": true, "ssoFallback": false } }));
    assert_eq!(tenant.import(&[closed.clone(), sso_only.clone()]).await, ["updated"; 2]);

    tenant.call("PATCH /organizations/ACME", json!({ "settings": { "ssoRequired": false } })).await;
    assert_eq!(
        tenant.import(&[closed, sso_only.clone()]).await,
        ["unchanged"; 2],
        "it was imported closed"
    );
    assert_eq!(tenant.line(moved).await, "failed validation_error");
    assert_eq!(tenant.get("/users/ADA").await["status"], "suspended", "she keeps the address");
    tenant.call("POST /users/ADA/reactivate", json!({})).await;
    assert_eq!(tenant.line(sso_only).await, "unchanged", "a release stays");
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
    tenant.line(ada(&json!({ "passwordHash": "$unknown$1" }))).await;
    assert_eq!(state().await, json!([false, true, "active"]));
    tenant.line(ada(&json!({ "passwordHash": hash }))).await;
    assert_eq!(state().await, json!([true, true, "active"]), "a corrected file restores it");
    tenant.line(ada(&json!({ "passwordHash": "$unknown$1" }))).await;
    tenant.line(ada(&json!({ "hasTotp": false, "suspendFor": ["second_factor"] }))).await;
    assert_eq!(state().await, json!([false, false, "suspended"]));
    tenant.line(ada(&json!({ "hasTotp": false, "suspendFor": [] }))).await;
    assert_eq!(state().await, json!([false, false, "active"]));
}
