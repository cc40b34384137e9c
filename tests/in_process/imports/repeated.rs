//! Repeated imports of one user: the parts that follow the source, and the causes of a suspension.

use http::Request;
use janua_tests::wait;
use serde_json::{Value, json};

use super::{HASH, import_with, log_in, user};
use crate::test_server::TestServer;

const OTHER_HASH: &str = "pbkdf2_sha256$1000$NaCl$Cvu+7RmZPIVusIaxgXR+IEFucuD3ftQOWPqJyGYG9do=";
const SECRET: &str = "JBSWY3DPEHPK3PXP";
const EMAIL: &str = "bo@example.com";

/// A server with the imported user Bo.
struct Move(TestServer);

impl Move {
    async fn of(fields: Value) -> Self {
        let bo = Self(TestServer::new().await);
        assert_eq!(bo.import(fields).await["result"], "created");
        bo
    }

    /// Imports Bo's line with these fields, and returns its result. A dry run must predict it.
    async fn import(&self, fields: Value) -> Value {
        let mut planned = self.import_with("dryRun=true", &fields).await;
        let result = self.import_with("", &fields).await;
        planned["id"] = result["id"].clone();
        assert_eq!(planned, result);
        result
    }

    async fn import_with(&self, query: &str, fields: &Value) -> Value {
        let mut line =
            json!({ "id": 1, "email": EMAIL, "emailVerified": true, "passwordHash": HASH });
        line.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        import_with(&self.0, &format!("report=true&{query}"), &[line]).await["results"][0].take()
    }

    /// Imports the line. Returns true if Bo is then suspended, which the result must report.
    async fn suspends(&self, fields: Value) -> bool {
        let is_reported = self.import(fields).await["suspended"] == true;
        assert_eq!(self.user().await["status"] == "suspended", is_reported);
        is_reported
    }

    async fn user(&self) -> Value {
        user(&self.0, "1").await
    }

    /// Sends a request of the backend. `BO` in the path stands for Bo's id.
    async fn manage(&self, method: &str, path: &str, body: Value) -> Value {
        let path = path.replace("BO", self.user().await["id"].as_str().unwrap());
        let request =
            Request::builder().method(method).uri(path).header("x-api-key", &self.0.secret);
        let response = self.0.send(request, &body).await;
        assert_eq!(response.json()["success"], true, "{response:?}");
        response.json()["data"].take()
    }

    async fn act(&self, action: &str) {
        self.manage("POST", &format!("/users/BO/{action}"), json!({})).await;
    }

    async fn join_organization(&self) {
        let body = json!({ "name": "Acme", "slug": "acme", "ownerId": self.user().await["id"] });
        self.manage("POST", "/organizations", body).await;
    }

    async fn has_session_by_password(&self) -> bool {
        let before = self.user().await["sessionCount"].take();
        log_in(&self.0, EMAIL).await;
        self.user().await["sessionCount"] != before
    }
}

/// The forms of a second factor without a secret.
fn lost_factors() -> [Value; 3] {
    [
        json!({ "hasTotp": true, "totpSecret": null }),
        json!({ "suspendFor": ["second_factor"] }),
        json!({ "suspended": true, "suspendOnce": true, "requiredActions": ["enroll_mfa"] }),
    ]
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_factor_of_the_source_suspends_a_used_account_until_its_release() {
    for factor in lost_factors().into_iter().chain([json!({ "totpSecret": SECRET })]) {
        let bo = Move::of(json!({})).await;
        bo.join_organization().await;
        assert!(bo.has_session_by_password().await);
        assert!(bo.suspends(factor.clone()).await);
        assert_eq!(log_in(&bo.0, EMAIL).await.status, 403);
        assert!(bo.suspends(json!({})).await);
        bo.act("reactivate").await;
        assert!(!bo.suspends(factor).await);
        assert_eq!(
            log_in(&bo.0, EMAIL).await.json()["data"]["requiresAction"],
            json!(["enroll_mfa"])
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_supplied_secret_lifts_the_suspension_for_good() {
    for factor in lost_factors() {
        let bo = Move::of(factor.clone()).await;
        assert!(!bo.suspends(json!({ "totpSecret": SECRET })).await);
        assert_eq!(log_in(&bo.0, EMAIL).await.json()["data"]["requiresMfa"], true);
        assert_eq!(bo.import(factor).await["result"], "unchanged");
        assert_eq!(bo.user().await["requiredActions"], json!([]));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_lifts_only_its_own_suspension_when_no_cause_is_left() {
    let bo = Move::of(json!({ "suspended": true, "suspendFor": ["second_factor"] })).await;
    assert!(bo.suspends(json!({ "totpSecret": SECRET })).await);
    assert!(bo.suspends(json!({ "suspended": false, "suspendFor": ["approval"] })).await);
    assert!(!bo.suspends(json!({ "suspendFor": [] })).await);
    assert!(bo.suspends(json!({ "suspended": true })).await);
    bo.act("suspend").await;
    assert!(bo.suspends(json!({ "suspended": false })).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_release_covers_no_later_cause_and_no_ban() {
    let bo = Move::of(json!({})).await;
    for (fields, acts_again) in [
        (json!({ "suspendFor": ["review"] }), false),
        (json!({ "suspendFor": ["review", "approval"] }), false),
        (json!({ "suspended": true }), true),
    ] {
        assert!(bo.suspends(fields.clone()).await);
        bo.act("reactivate").await;
        assert_eq!(bo.suspends(fields).await, acts_again);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_allowed_loss_only_demands_a_new_factor() {
    let bo = Move::of(json!({})).await;
    assert!(bo.has_session_by_password().await);
    bo.import_with("allowLostFactors=true", &json!({ "totpSecret": SECRET })).await;
    assert!(!bo.suspends(json!({})).await);
    assert_eq!(bo.user().await["requiredActions"], json!(["enroll_mfa"]));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_taken_address_evades_no_ban() {
    let bo = Move::of(json!({})).await;
    bo.0.register("cy@example.com").await;
    let result = bo.import(json!({ "email": "cy@example.com", "suspended": true })).await;
    assert_eq!([&result["result"], &bo.user().await["status"]], ["failed", "suspended"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_password_follows_the_source_until_the_first_login() {
    let bo = Move::of(json!({ "passwordHash": OTHER_HASH, "firstName": "Bo" })).await;
    bo.join_organization().await;
    bo.manage("PATCH", "/users/BO", json!({ "firstName": "Bob" })).await;
    assert_eq!(bo.import(json!({})).await["result"], "updated");
    assert!(bo.has_session_by_password().await);
    assert_eq!(bo.import(json!({ "firstName": "Bo" })).await["errors"], json!([]));

    let late = bo.import(json!({ "passwordHash": OTHER_HASH, "firstName": "Boris" })).await;
    assert_eq!([&late["result"], &late["errors"][0]["code"]], ["unchanged", "kept"]);
    assert!(late["errors"].to_string().contains("firstName, passwordHash"), "{late}");
    assert_eq!(bo.user().await["firstName"], "Bob");
    assert!(bo.has_session_by_password().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_at_the_source_sends_no_mail() {
    let bo = Move::of(json!({ "passwordHash": OTHER_HASH })).await;
    for change in [json!({}), json!({ "totpSecret": SECRET }), json!({ "hasTotp": false })] {
        assert_eq!(bo.import(change).await["result"], "updated");
    }
    // Mails leave in their order, so this one follows any notice.
    bo.manage("POST", "/users/BO/mails", json!({ "kind": "password_reset" })).await;
    let mails = wait::until("the link is sent", async || {
        let mails = bo.0.get("/admin/outbox", &bo.0.operator).await.json()["data"]["mails"].take();
        mails.to_string().contains("token=").then_some(mails)
    });
    assert_eq!(mails.await.as_array().unwrap().len(), 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn no_password_follows_a_reset_or_a_change_in_janua() {
    for (method, path, body) in [
        ("POST", "/users/BO/reset", json!({})),
        ("PATCH", "/users/BO", json!({ "password": "Eleven-loud-harbours-93!" })),
    ] {
        let bo = Move::of(json!({ "passwordHash": null })).await;
        bo.manage(method, path, body).await;
        assert_eq!(bo.import(json!({})).await["errors"][0]["code"], "kept");
        assert!(!bo.has_session_by_password().await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_group_follows_the_source_after_a_login_unless_janua_has_removed_it() {
    let bo = Move::of(json!({})).await;
    let group = bo.manage("POST", "/groups", json!({ "name": "staff" })).await["id"].take();
    let with_groups = |ids: Value| json!({ "groupIds": ids, "appMetadata": { "groups": [] } });
    assert!(bo.has_session_by_password().await);
    for ids in [json!([group]), json!([]), json!([group])] {
        assert_eq!(bo.import(with_groups(ids)).await["result"], "updated");
    }
    let membership = format!("/groups/{}/members/BO", group.as_str().unwrap());
    bo.manage("DELETE", &membership, json!({})).await;
    let late = bo.import(with_groups(json!([group]))).await;
    assert_eq!([&late["result"], &late["errors"][0]["code"]], ["unchanged", "kept"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_line_fails_and_still_suspends() {
    for mut line in
        [json!({ "suspended": true }), json!({ "totpSecret": SECRET }), json!({ "hasTotp": true })]
    {
        let bo = Move::of(json!({})).await;
        assert!(!bo.suspends(json!({ "email": "a%x@example.com" })).await);
        line["email"] = "a%x@example.com".into();
        assert_eq!(bo.import(line).await["result"], "failed");
        assert_eq!(bo.user().await["status"], "suspended");
    }
}
