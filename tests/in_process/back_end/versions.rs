//! A change overwrites no other one unseen, and a cleared value is cleared.

use super::*;

/// Returns the body of a change that stores a name.
type Change = fn(&str) -> Value;

impl Product {
    /// Sends `METHOD PATH` as the operator, with an entity tag as `If-Match`.
    async fn if_match(&self, etag: &str, line: &str, body: Value) -> TestResponse {
        let (method, path) = line.split_once(' ').unwrap();
        let request = Request::builder().method(method).uri(path).header("if-match", etag);
        self.server.send(bearing(request, &self.server.operator), &body).await
    }

    async fn invite_administrator(&self, role: &str, keeps_roles: bool) -> TestResponse {
        let grants = json!([{ "role": role, "tenantId": "default" }]);
        let body =
            json!({ "email": "sam@example.com", "grants": grants, "keepRoles": keeps_roles });
        self.send(&self.server.operator, "POST /admin/administrators", body).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_changes_that_have_read_one_version_only_one_applies() {
    let product = Product::new().await;
    let client = json!({ "name": "Wiki", "grantTypes": ["client_credentials"] });
    let client = format!("/clients/{}", text(&product.must("POST /clients", client).await["id"]));
    let mapping = format!("/organizations/{}/role-mapping", product.acme);
    let changes: [(_, _, Change); 3] = [
        ("PATCH", client.as_str(), |name| json!({ "name": name })),
        ("PUT", "/tenant/texts/en", |name| json!({ "texts": { "sign_in": name } })),
        ("PUT", mapping.as_str(), |name| json!({ "groups": { name: "admin" } })),
    ];
    for (method, path, change) in changes {
        let read = product.call(&format!("GET {path}"), Value::Null).await;
        let line = format!("{method} {path}");
        let (one, other) = tokio::join!(
            product.if_match(read.header("etag"), &line, change("One")),
            product.if_match(read.header("etag"), &line, change("Other")),
        );
        let mut statuses = [one.status, other.status];
        statuses.sort_unstable();
        assert_eq!(statuses, [200, 412], "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_roles_of_an_administrator_change_neither_unseen_nor_by_a_careful_invitation() {
    let product = Product::new().await;
    let sam = data(product.invite_administrator("admin", true).await);
    let refused = product.invite_administrator("viewer", true).await;
    refused.expect_error(400, "validation_error");
    assert_eq!(refused.json()["error"]["details"][0]["field"], "email");

    let line = format!("PATCH /admin/administrators/{}", text(&sam["id"]));
    let to = |role: &str| json!({ "grants": [{ "role": role, "tenantId": "default" }] });
    data(product.if_match(&text(&sam["etag"]), &line, to("viewer")).await);
    let stale = product.if_match(&text(&sam["etag"]), &line, to("support")).await;
    stale.expect_error(412, "precondition_failed");
}

#[tokio::test(flavor = "multi_thread")]
async fn null_restores_the_default_of_a_plan_and_of_a_category() {
    let product = Product::new().await;
    product.must("PATCH ~", json!({ "plan": "team", "subscriptionStatus": "trial" })).await;
    product.must("PATCH ~", json!({ "plan": null, "subscriptionStatus": null })).await;
    let acme = product.get("~").await;
    assert_eq!([&acme["plan"], &acme["subscriptionStatus"]], ["free", "active"]);

    let permission = json!({ "id": "projects:read", "name": "Read", "category": "Projects" });
    product.must("POST /permissions", permission).await;
    let cleared = product.must("PATCH /permissions/projects:read", json!({ "category": null }));
    assert_eq!(cleared.await["category"], "Application");
}
