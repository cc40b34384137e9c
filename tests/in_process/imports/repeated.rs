//! Repeated imports of one user: the source wins or nothing changes, and the causes of a suspension.

use http::Request;
use janua_tests::wait;
use serde_json::{Value, json};

use super::{HASH, import_text, import_with, log_in, user};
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

    /// Imports Bo's line with these fields and `overwrite`, and returns its result. A dry run must predict it.
    async fn import(&self, fields: Value) -> Value {
        let mut planned = self.import_with("overwrite=true&dryRun=true", &fields).await;
        let result = self.import_with("overwrite=true", &fields).await;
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
fn lost_factors() -> [Value; 2] {
    [json!({ "hasTotp": true, "totpSecret": null }), json!({ "suspendFor": ["second_factor"] })]
}

fn codes(result: &Value) -> Vec<&str> {
    Vec::from_iter(result["errors"].as_array().unwrap().iter().filter_map(|it| it["code"].as_str()))
}

#[tokio::test(flavor = "multi_thread")]
async fn without_overwrite_a_line_changes_and_suspends_nothing_that_exists() {
    let bo = Move::of(json!({})).await;
    assert!(bo.has_session_by_password().await);
    bo.import(json!({})).await;
    assert!(bo.has_session_by_password().await);
    let before =
        (bo.user().await, bo.manage("GET", "/audit/head", json!({})).await["sequence"].take());
    for fields in [
        json!({ "firstName": "Boris" }),
        json!({ "passwordHash": OTHER_HASH }),
        json!({ "email": "boris@example.com" }),
        json!({ "passwordHash": null, "suspended": true }),
        json!({ "passwordHash": null, "hasTotp": true }),
        json!({ "passwordHash": null, "identities": [{ "provider": "github", "subject": "7" }] }),
    ] {
        let result = bo.import_with("", &fields).await;
        assert_eq!(codes(&result), ["differs"], "{fields}");
        assert_eq!(
            json!([result["result"], result["signedIn"], result["suspended"]]),
            json!(["unchanged", true, null])
        );
    }
    bo.import_with("", &json!({ "email": "invalid", "suspended": true })).await;
    let head = bo.manage("GET", "/audit/head", json!({})).await["sequence"].take();
    assert_eq!((bo.user().await, head), before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_password_at_the_source_ends_the_session_and_the_factor_of_a_thief() {
    let bo = Move::of(json!({})).await;
    let token = log_in(&bo.0, EMAIL).await.json()["data"]["session"]["accessToken"].take();
    let token = token.as_str().unwrap();
    let thief = json!({ "totpSecret": SECRET, "passwordHash": null });
    assert_eq!(
        bo.import(json!({ "firstName": "Bo", "passwordHash": null })).await["result"],
        "updated"
    );
    assert_eq!(bo.0.get("/users/me", token).await.status, 200, "a name is no credential");

    assert_eq!(bo.import(json!({ "passwordHash": OTHER_HASH })).await["signedIn"], true);
    assert_eq!(bo.0.get("/users/me", token).await.status, 401);
    assert_eq!(log_in(&bo.0, EMAIL).await.status, 401);
    let owner = json!({ "email": EMAIL, "password": "Caf\u{e9}-quiet-rivers-82!" });
    let login = bo.0.post("/auth/login", owner).await.json();
    assert_eq!(json!([login["success"], login["data"]["passwordRemoved"]]), json!([true, null]));

    // The reset also ends what the line does not state.
    bo.import(thief).await;
    assert_eq!(
        json!([bo.user().await["hasPassword"], bo.user().await["mfaEnabled"]]),
        json!([false, true])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_factor_of_the_source_that_the_account_lacks_suspends_in_each_import() {
    for factor in lost_factors() {
        let bo = Move::of(json!({})).await;
        bo.join_organization().await;
        assert!(bo.has_session_by_password().await);
        assert!(bo.suspends(factor.clone()).await);
        assert_eq!(log_in(&bo.0, EMAIL).await.status, 403);
        bo.act("reactivate").await;
        let login = log_in(&bo.0, EMAIL).await.json();
        assert_eq!(login["data"]["requiresAction"], json!(["enroll_mfa"]));
        assert!(bo.suspends(factor).await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_import_reactivates_and_the_report_names_the_account() {
    for cause in lost_factors()
        .into_iter()
        .chain([json!({ "suspended": true }), json!({ "suspendFor": ["approval"] })])
    {
        let bo = Move::of(cause.clone()).await;
        assert!(codes(&bo.import(cause).await).is_empty());
        let late =
            bo.import(json!({ "suspended": false, "suspendFor": [], "totpSecret": SECRET })).await;
        assert_eq!((codes(&late), &late["suspended"]), (vec!["still_suspended"], &json!(true)));
        bo.act("reactivate").await;
        assert!(!bo.suspends(json!({ "suspendFor": ["second_factor"] })).await);
        assert_eq!(log_in(&bo.0, EMAIL).await.json()["data"]["requiresMfa"], true);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_allowed_loss_only_demands_a_new_factor() {
    let bo = Move::of(json!({})).await;
    bo.import_with("overwrite=true&allowLostFactors=true", &json!({ "hasTotp": true })).await;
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
async fn a_change_at_the_source_sends_no_mail() {
    let bo = Move::of(json!({})).await;
    assert!(bo.has_session_by_password().await);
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
async fn a_list_that_is_present_is_complete_and_an_absent_one_changes_nothing() {
    let bo = Move::of(json!({})).await;
    let group = bo.manage("POST", "/groups", json!({ "name": "staff" })).await["id"].take();
    let github = json!([{ "provider": "github", "subject": "7" }]);
    for (fields, result, count) in [
        (json!({ "groupIds": [group], "identities": github }), "updated", 1),
        (json!({}), "unchanged", 1),
        (json!({ "groupIds": [], "identities": [] }), "updated", 0),
    ] {
        assert_eq!(bo.import(fields).await["result"], result);
        let members =
            bo.manage("GET", "/groups", json!({})).await["groups"][0]["memberCount"].take();
        assert_eq!([&members, &bo.user().await["identityCount"]], [count; 2]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn each_failed_line_suspends_its_account_if_the_import_overwrites() {
    let bo = Move::of(json!({ "appMetadata": { "role": "admin" } })).await;
    bo.0.register("cy@example.com").await;
    for fields in [
        json!({ "email": "cy@example.com" }),
        json!({ "email": "a%x@example.com", "passwordHash": OTHER_HASH, "appMetadata": {} }),
        json!({ "unknown": 1 }),
        json!({ "type": "User" }),
        json!({ "type": "usr" }),
        json!({ "firstName": "\0" }),
    ] {
        assert_eq!(bo.import_with("", &fields).await["result"], "failed");
        assert_eq!(bo.user().await["status"], "active", "only overwrite changes an account");
        assert!(bo.suspends(fields).await);
        assert_eq!(bo.user().await["appMetadata"]["role"], "admin");
        bo.act("reactivate").await;
    }
    assert!(!bo.suspends(json!({ "email": "boris@example.com" })).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_value_that_stops_the_parser_evades_no_suspension() {
    let bo = Move::of(json!({})).await;
    let import = async |line: String| {
        let summary = import_text(&bo.0, "/users/import?overwrite=true", &line).await;
        assert_eq!(summary["failed"], 1);
        bo.user().await["status"].take()
    };
    let nested = "[".repeat(130) + &"]".repeat(130);
    let long = format!(r#""{}""#, "a".repeat(70_000));
    for value in [r#""\ud800""#, "1e999", "NaN", &nested, &long] {
        let metadata = format!(r#""metadata":{{"id":2,"q":"\"}},","n":{value}}}"#);
        for line in [format!(r#"{{"id":1,{metadata}}}"#), format!(r#"{{{metadata}, "id": 1}}"#)] {
            assert_eq!(import(line).await, "suspended");
            bo.act("reactivate").await;
        }
        assert_eq!(import(format!(r#"{{"metadata":{{"id":1,"n":{value}}}}}"#)).await, "active");
    }
    assert_eq!(import(r#"{"firstName":"\ud800","id":1}"#.into()).await, "suspended");
    bo.act("reactivate").await;
    assert_eq!(import(r#"{"id":1"#.into()).await, "active", "the id may be 12");
}

#[tokio::test(flavor = "multi_thread")]
async fn users_who_swap_their_addresses_do_not_enter_the_account_of_the_other() {
    let server = TestServer::new().await;
    let lines = |emails: [&str; 2]| {
        [1, 2].map(|id| json!({ "id": id, "email": emails[id - 1], "emailVerified": true }))
    };
    import_with(&server, "", &lines([EMAIL, "cy@example.com"])).await;
    let swapped = import_with(&server, "overwrite=true", &lines(["cy@example.com", EMAIL])).await;
    assert_eq!(swapped["failed"], 2);
    assert!(swapped["errors"][0]["message"].as_str().unwrap().contains("is suspended"));
    for id in ["1", "2"] {
        assert_eq!(user(&server, id).await["status"], "suspended");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_flag_of_an_invalid_phone_number_does_not_verify_the_former_one() {
    let bo = Move::of(json!({ "phoneNumber": "+14155550123" })).await;
    bo.import(json!({ "phoneNumber": "12 abc", "phoneVerified": true })).await;
    assert_eq!(bo.user().await["phoneNumber"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_text_removes_a_value_and_null_keeps_it() {
    let values = json!({ "firstName": "Bo", "username": "bobo", "phoneNumber": "+14155550123" });
    let bo = Move::of(values.clone()).await;
    for (empty, result) in [(Value::Null, "unchanged"), (json!(""), "updated")] {
        let fields = json!({ "firstName": empty, "username": empty, "phoneNumber": empty });
        assert_eq!(bo.import(fields).await["result"], result);
        let user = bo.user().await;
        for (name, value) in values.as_object().unwrap() {
            assert_eq!(user[name], if empty.is_null() { value.clone() } else { Value::Null });
        }
    }

    let without_email = json!({ "email": "", "username": "bobo" });
    assert_eq!(bo.import(without_email.clone()).await["result"], "failed");
    let settings = json!({ "settings": { "usernames": { "emailOptional": true } } });
    bo.manage("PATCH", "/tenant", settings).await;
    assert_eq!(bo.import(without_email).await["result"], "updated");
    assert_eq!(bo.user().await["email"], Value::Null);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_value_does_not_keep_the_access_of_an_earlier_import() {
    let github = json!({ "provider": "github", "subject": "7" });
    let google = json!({ "provider": "google", "subject": "8" });
    let bo = Move::of(json!({ "identities": [github, google], "appMetadata": { "admin": true } }));
    let bo = bo.await;
    let fields = json!({ "identities": [{ "provider": "?" }, google], "appMetadata": "none" });
    assert_eq!(
        codes(&bo.import(fields).await),
        ["validation_error", "validation_error", "account_reset"]
    );
    let user = bo.user().await;
    assert_eq!([&user["identityCount"], &user["appMetadata"]["admin"]], [&json!(1), &Value::Null]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_user_who_is_reset_and_then_deleted_stays_deleted() {
    let bo = Move::of(json!({})).await;
    assert!(bo.has_session_by_password().await);
    bo.act("reset").await;
    bo.manage("DELETE", "/users/BO", json!({})).await;
    assert_eq!(codes(&bo.import_with("", &json!({})).await), ["resource_not_found"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_failed_line_of_an_organization_suspends_no_user_with_its_id() {
    let bo = Move::of(json!({})).await;
    for name in ["organization", "organisation"] {
        let line = json!({ "type": name, "formerId": 1, "name": "" }).to_string();
        assert_eq!(import_text(&bo.0, "/tenant/import?overwrite=true", &line).await["failed"], 1);
        assert_eq!(bo.user().await["status"], "active");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_that_ends_an_imported_app_suspends() {
    let bo = Move::of(json!({ "totpSecret": SECRET, "phoneNumber": "+14155550123" })).await;
    let result = bo.import(json!({ "passwordHash": OTHER_HASH })).await;
    assert_eq!(codes(&result), ["account_reset", "second_factor_lost"]);
    let message = result["errors"][0]["message"].as_str().unwrap();
    assert!(message.ends_with("Ended: the authenticator app, the phone number"), "{message}");
    let user = bo.user().await;
    assert_eq!([&user["status"], &user["requiredActions"][0]], ["suspended", "enroll_mfa"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reset_suspends_nobody_whose_line_states_the_app_or_its_removal() {
    let bo = Move::of(json!({ "totpSecret": SECRET })).await;
    let kept = bo.import(json!({ "passwordHash": OTHER_HASH, "totpSecret": SECRET })).await;
    assert_eq!(
        json!([kept["errors"], kept["suspended"], kept["mfaEnabled"]]),
        json!([[], null, true])
    );
    assert!(!bo.suspends(json!({ "hasTotp": false })).await);

    bo.import(json!({ "totpSecret": SECRET })).await;
    let other = json!({ "passwordHash": OTHER_HASH });
    bo.import_with("overwrite=true&allowLostFactors=true", &other).await;
    let user = bo.user().await;
    assert_eq!([&user["status"], &user["requiredActions"][0]], ["active", "enroll_mfa"]);
}
