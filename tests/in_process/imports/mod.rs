//! Imports of users from other systems.

mod order;
mod products;
mod repeated;

use http::Request;
use serde_json::{Value, json};

use crate::clock::Machine;
use crate::support::{TestResponse, send};
use crate::test_server::{TestServer, bearing};

async fn import(server: &TestServer, lines: &[Value]) -> Value {
    import_with(server, "", lines).await
}

/// Returns the result of each line.
async fn results(server: &TestServer, query: &str, lines: &[Value]) -> Vec<String> {
    let imported = import_with(server, &format!("report=true&{query}"), lines).await;
    let results = imported["results"].as_array().unwrap().iter();
    results.map(|line| line["result"].as_str().unwrap().into()).collect()
}

async fn import_with(server: &TestServer, query: &str, lines: &[Value]) -> Value {
    import_at(server, &format!("/users/import?{query}"), lines).await
}

async fn import_at(server: &TestServer, target: &str, lines: &[Value]) -> Value {
    let lines: Vec<_> = lines.iter().map(Value::to_string).collect();
    import_text(server, target, &lines.join("\n")).await
}

async fn import_text(server: &TestServer, target: &str, text: &str) -> Value {
    let request = Request::post(target).header("x-api-key", server.secret.as_str());
    let request = request.header("content-type", "application/x-ndjson");
    let answer = send(&server.app, request, text).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.json()["data"].clone()
}

async fn get(server: &TestServer, path: &str) -> TestResponse {
    let request = Request::get(path).header("x-api-key", server.secret.as_str());
    send(&server.app, request, "").await
}

#[tokio::test(flavor = "multi_thread")]
async fn imported_users_keep_their_ids_and_creation_dates() {
    let server = TestServer::new().await;
    let id = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq";
    let imported = import(
        &server,
        &[
            json!({ "id": id, "email": "a@example.com", "createdAt": "2020-02-03T04:05:06Z" }),
            json!({ "id": id, "email": "b@example.com" }),
            json!({ "id": "auth0|5f7c8ec7", "email": "c@example.com", "createdAt": "2019-01-01T00:00:00Z" }),
            json!({ "externalId": "4711", "email": "d@example.com" }),
        ],
    )
    .await;
    assert_eq!(imported, json!({ "imported": 4, "failed": 0, "errors": [] }));
    let kept = get(&server, &format!("/users/{id}")).await.json()["data"].clone();
    assert_eq!(
        (&kept["email"], &kept["createdAt"]),
        (&json!("a@example.com"), &json!("2020-02-03T04:05:06Z"))
    );
    for (external, email) in [
        (&*format!("import:{id}"), "b@example.com"),
        ("auth0|5f7c8ec7", "c@example.com"),
        ("4711", "d@example.com"),
    ] {
        let external = external.replace('|', "%7C");
        let found = get(&server, &format!("/users?externalId={external}")).await.json();
        assert_eq!(found["data"]["users"][0]["email"], email, "{found}");
    }
    let before = get(&server, "/users?createdBefore=2019-06-01T00:00:00Z").await.json();
    assert_eq!(before["data"]["totalCount"], 1, "{before}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_numeric_id_becomes_the_external_id() {
    let server = TestServer::new().await;
    let imported = import(&server, &[json!({ "id": 4711, "email": "a@example.com" })]).await;
    assert_eq!(imported, json!({ "imported": 1, "failed": 0, "errors": [] }));
    let found = get(&server, "/users?externalId=4711").await.json();
    assert_eq!(found["data"]["users"][0]["email"], "a@example.com", "{found}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_field_with_null_is_equal_to_an_absent_one() {
    let server = TestServer::new().await;
    let line = json!({
        "email": "a@example.com", "emailVerified": null, "firstName": null, "phoneNumber": null,
        "phoneVerified": null, "avatar": null, "createdAt": null, "passwordHash": null,
        "metadata": null, "id": null, "externalId": null,
    });
    let imported = import(&server, &[line]).await;
    assert_eq!(imported, json!({ "imported": 1, "failed": 0, "errors": [] }));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_invalid_optional_field_is_reported_and_left_out() {
    let server = TestServer::new().await;
    let line = json!({
        "email": "a@example.com", "firstName": "Ada", "phoneNumber": "call me", "avatar": 7,
        "createdAt": "yesterday", "passwordHash": "5f4dcc3b5aa765d61d8327deb882cf99",
        "metadata": { "plan": "pro" },
    });
    let imported = import(&server, &[line, json!({ "email": "nobody", "avatar": 7 })]).await;
    assert_eq!((&imported["imported"], &imported["failed"]), (&json!(1), &json!(1)));
    let errors = imported["errors"].to_string();
    for field in ["phoneNumber", "avatar", "createdAt", "passwordHash"] {
        assert!(errors.contains(field), "{field}: {errors}");
    }
    let found = get(&server, "/users?email=a@example.com").await.json();
    let user = &found["data"]["users"][0];
    assert_eq!((&user["firstName"], &user["phoneNumber"]), (&json!("Ada"), &Value::Null));
    assert_eq!(user["metadata"]["plan"], "pro");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_decomposed_password_matches_its_imported_hash() {
    let server = TestServer::new().await;
    let hash = "pbkdf2_sha256$1000$NaCl$Cvu+7RmZPIVusIaxgXR+IEFucuD3ftQOWPqJyGYG9do=";
    import(&server, &[json!({ "email": "a@example.com", "passwordHash": hash })]).await;
    for password in ["Cafe\u{301}-quiet-rivers-82!", "Caf\u{e9}-quiet-rivers-82!"] {
        let body = json!({ "email": "a@example.com", "password": password });
        assert_eq!(server.post("/auth/login", body).await.status, 200, "{password:?}");
    }
}

/// bcrypt of `Seven-quiet-rivers-82!`
const HASH: &str = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";

async fn user(server: &TestServer, external_id: &str) -> Value {
    get(server, &format!("/users?externalId={external_id}")).await.json()["data"]["users"][0].take()
}

async fn log_in(server: &TestServer, email: &str) -> TestResponse {
    let body = json!({ "email": email, "password": janua_tests::users::PASSWORD });
    server.post("/auth/login", body).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_line_fails_if_a_protection_of_the_account_would_be_lost() {
    let server = TestServer::new().await;
    for (field, value) in [
        ("blocked", json!(true)),
        ("suspended", json!("yes")),
        ("suspendFor", json!("approval")),
        ("hasTotp", json!(1)),
        ("totpSecret", json!("JBSWY3DP")),
        ("totpSecret", json!("otpauth://totp/?secret=JBSWY3DPEHPK3PXP&period=121")),
        ("totpSecret", json!("otpauth://totp/?secret=JBSWY3DPEHPK3PXP&algorithm=MD5")),
        ("requiredActions", json!(["verify_profile"])),
    ] {
        let imported = import(&server, &[json!({ "email": "a@example.com", field: value })]).await;
        assert_eq!((&imported["imported"], &imported["failed"]), (&json!(0), &json!(1)), "{field}");
        assert!(imported["errors"][0]["message"].as_str().unwrap().contains(field), "{imported}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dry_run_has_the_results_of_the_import_and_writes_nothing() {
    let server = TestServer::new().await;
    import(&server, &[json!({ "id": 1, "email": "taken@example.com" })]).await;
    let mut lines = vec![json!({ "id": 2, "email": "taken@example.com" })];
    lines.extend((3..150).map(|id| json!({ "id": id, "email": format!("{id}@example.com") })));
    lines.push(json!({ "id": 150, "email": "3@example.com" }));
    lines.push(json!({ "id": 1, "email": "taken@example.com", "firstName": "Ada" }));
    let planned = results(&server, "overwrite=true&dryRun=true", &lines).await;
    assert_eq!(get(&server, "/users").await.json()["data"]["totalCount"], 1);
    assert_eq!(user(&server, "1").await["firstName"], Value::Null);
    assert_eq!(results(&server, "overwrite=true", &lines).await, planned);
    assert_eq!(
        [&planned[0], &planned[1], &planned[148], &planned[149]],
        ["failed", "created", "failed", "updated"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_that_overwrites_wins_in_what_its_line_states() {
    let server = TestServer::new().await;
    let run = async |line: Value| results(&server, "overwrite=true", &[line]).await.remove(0);
    let first = json!({
        "id": 1, "email": "a@example.com", "firstName": "Ada", "passwordHash": HASH,
        "appMetadata": { "plan": "gold" }, "identities": [{ "provider": "github", "subject": 7 }],
    });
    assert_eq!([run(first.clone()).await, run(first).await], ["created", "unchanged"]);
    assert_eq!(
        run(json!({ "id": 1, "email": "a@example.com", "lastName": "Quill" })).await,
        "updated"
    );
    let updated = user(&server, "1").await;
    let kept = ["firstName", "lastName", "identityCount"].map(|name| updated[name].clone());
    assert_eq!(kept, [json!("Ada"), json!("Quill"), json!(1)]);
    assert_eq!(updated["appMetadata"]["plan"], "gold");
    assert_eq!(log_in(&server, "a@example.com").await.status, 200);

    let mut later = json!({ "id": 1, "email": "c@example.com", "firstName": "Eve" });
    assert_eq!(run(later.clone()).await, "updated");
    later["suspended"] = true.into();
    assert_eq!([run(later.clone()).await, run(later.clone()).await], ["updated", "unchanged"]);
    let last = user(&server, "1").await;
    let values = ["firstName", "email", "status"].map(|name| last[name].as_str().unwrap());
    assert_eq!((values, &last["sessionCount"]), (["Eve", "c@example.com", "suspended"], &json!(0)));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_second_factor_of_80_bits_is_required_and_is_no_change_in_the_next_import() {
    let server = TestServer::new().await;
    let line = json!({
        "id": 1, "email": "a@example.com", "passwordHash": HASH, "totpSecret": "jbsw y3dp ehpk 3pxp",
    });
    assert_eq!(results(&server, "", &[line.clone(), line]).await, ["created", "unchanged"]);
    let login = log_in(&server, "a@example.com").await.json();
    assert_eq!(login["data"]["requiresMfa"], true, "{login}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_identity_of_another_user_or_of_an_unknown_provider_is_reported() {
    let server = TestServer::new().await;
    let line = |id: u8, provider: &str| {
        let identities = json!([{ "provider": provider, "subject": "7" }]);
        json!({ "id": id, "email": format!("{id}@example.com"), "identities": identities })
    };
    let imported = import(&server, &[line(1, "google"), line(2, "google"), line(3, "acme")]).await;
    let lines: Vec<_> =
        imported["errors"].as_array().unwrap().iter().map(|one| &one["line"]).collect();
    assert_eq!((lines, &imported["imported"]), (vec![&json!(2), &json!(3)], &json!(3)));
    assert_eq!(user(&server, "2").await["identityCount"], 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_later_import_restores_no_deleted_user_who_has_signed_in() {
    let server = TestServer::new().await;
    let line = json!({ "id": 1, "email": "a@example.com", "passwordHash": HASH });
    let delete = async || {
        let path = format!("/users/{}", user(&server, "1").await["id"].as_str().unwrap());
        let request = Request::delete(path).header("x-api-key", server.secret.as_str());
        assert_eq!(send(&server.app, request, "").await.status, 200);
    };
    import(&server, std::slice::from_ref(&line)).await;
    delete().await;
    assert_eq!(
        results(&server, "", std::slice::from_ref(&line)).await,
        ["created"],
        "nobody has signed in"
    );
    assert_eq!(log_in(&server, "a@example.com").await.status, 200);
    delete().await;
    assert_eq!(import(&server, &[line]).await["errors"][0]["code"], "resource_not_found");
    assert_eq!(get(&server, "/users").await.json()["data"]["totalCount"], 0);
}

#[tokio::test]
async fn an_app_keeps_its_parameters_in_import_and_export() {
    let server = Machine::default().server().await;
    for (parameters, code) in [
        ("algorithm=SHA256&digits=8&period=15", "44065940"),
        ("algorithm=SHA512&digits=6&period=120", "673061"),
    ] {
        let email = format!("{code}@example.com");
        let secret = format!("otpauth://totp/?secret=JBSWY3DPEHPK3PXP&{parameters}");
        import(&server, &[json!({ "email": email, "passwordHash": HASH, "totpSecret": secret })])
            .await;
        for status in [200, 401] {
            let token = log_in(&server, &email).await.json()["data"]["tempToken"].take();
            let body = json!({ "tempToken": token, "method": "totp", "code": code });
            assert_eq!(server.post("/auth/login/mfa", body).await.status, status);
        }
        let export =
            bearing(Request::post("/admin/tenants/default/users/export"), &server.operator);
        assert!(server.send(export, &json!({})).await.json().to_string().contains(&secret));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn an_import_finds_its_user_after_the_external_id_has_passed_to_another() {
    let server = TestServer::new().await;
    let line = |id: u8| json!({ "id": id, "email": format!("{id}@example.com") });
    import(&server, &[line(1), line(2)]).await;
    for (old, new) in [("1", "3"), ("2", "1")] {
        let path = format!("/users/{}", user(&server, old).await["id"].as_str().unwrap());
        let request = Request::patch(path).header("x-api-key", &server.secret);
        let changed = server.send(request, &json!({ "externalId": new })).await.json();
        assert_eq!(changed["data"]["formerId"], old);
    }
    let suspension = json!({ "id": 1, "email": "1@example.com", "suspended": true });
    assert_eq!(
        results(&server, "overwrite=true", &[suspension, line(2), line(3)]).await,
        ["updated", "unchanged", "failed"]
    );
    assert_eq!(user(&server, "3").await["status"], "suspended");
    assert_eq!(user(&server, "1").await["status"], "active");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_misspelled_dry_run_is_refused_and_writes_nothing() {
    let server = TestServer::new().await;
    let line = json!({ "id": 1, "email": "a@example.com" });
    for path in ["/users/import", "/tenant/import"] {
        let request = Request::post(format!("{path}?overwrite=true&dry_run=true"));
        let request = request.header("x-api-key", server.secret.as_str());
        let request = request.header("content-type", "application/x-ndjson");
        let refused = send(&server.app, request, &line.to_string()).await;
        assert_eq!(refused.status, 400, "{refused:?}");
        assert!(refused.json().to_string().contains("dry_run"), "{refused:?}");
    }
    assert_eq!(results(&server, "overwrite=true&dryRun=true", &[line]).await, ["created"]);
    assert_eq!(get(&server, "/users").await.json()["data"]["totalCount"], 0);
}
