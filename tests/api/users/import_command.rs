//! `janua users import` with the export files of other servers. The commands are those of the guides.
//!
//! In each export, `ada` has a password and a Google identity, `bo` a second factor, and `di` only an identity. `cy` is
//! blocked, and the fifth user is skipped.

use std::fs;
use std::path::{Path, PathBuf};

use janua_tests::browser::{location, parameter};
use janua_tests::command::{Done, Janua};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::program::workspace;
use janua_tests::second_factors::App;
use janua_tests::{Browser, Node};
use reqwest::Method;
use serde_json::{Value, json};

pub(super) const ALLOW: &str = "--allow-lost-factors";
pub(super) const OVERWRITE: &str = "--overwrite";
const PAGE: &str = "https://app.example.com/callback";

fn sample(name: &str) -> PathBuf {
    workspace().join("tests/api/users/exports").join(name)
}

/// The first line of a guide's import, with the sample files. The tenant keeps its issuer.
pub(super) fn command_of_guide(node: &Node, source: &str) -> Janua {
    let guide =
        fs::read_to_string(workspace().join(format!("docs/guides/import-from-{source}.md")))
            .unwrap();
    let line = guide.lines().find_map(|line| line.strip_prefix("janua users import")).unwrap();
    let arguments = line.trim_end_matches('\\').split_whitespace().map(|word| {
        if word.ends_with(".yaml") {
            node.directory().join(word)
        } else if word.contains('.') {
            sample(word)
        } else {
            word.into()
        }
    });
    // The guide of Clerk has `--api` on its second line.
    let arguments = arguments.chain((source == "clerk").then(|| ALLOW.into()));
    Janua::command(["users".into(), "import".into()].into_iter().chain(arguments))
        .against(node)
        .and("--json")
}

pub(super) fn import(node: &Node, source: &str, file: &Path) -> Janua {
    Janua::command(["users", "import", "--json", "--from", source]).and(file).against(node)
}

pub(super) fn result(done: &Done) -> Value {
    serde_json::from_str(&done.stdout).unwrap_or_else(|_| panic!("{done:?}"))
}

pub(super) fn codes(result: &Value) -> Vec<&str> {
    result["problems"].as_array().unwrap().iter().map(|one| one["code"].as_str().unwrap()).collect()
}

pub(super) async fn get(node: &Node, path: &str) -> Value {
    answer(node.server(Method::GET, path)).await.expect_ok(200).data().clone()
}

pub(super) async fn user(node: &Node, name: &str) -> Value {
    get(node, &format!("/users?email={name}@example.com")).await["users"][0].take()
}

/// Imports the sample of a source three times, and signs its users in. Returns the node and the result.
async fn move_in(source: &str) -> (Node, Value) {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("google", Node::prepare()).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    let run = async |command: Janua| result(&command.run().await.expect_success());
    let mut planned = run(command_of_guide(&node, source).and("--dry-run")).await;
    assert_eq!(get(&node, "/users").await["totalCount"], 0);
    let first = run(command_of_guide(&node, source)).await;
    planned["dryRun"] = false.into();
    assert_eq!(planned, first);
    let counters = ["total", "created", "skipped", "failed", "passwords"].map(|name| &first[name]);
    assert_eq!(counters, [5, 4, 1, 0, 3], "{first}");
    assert_eq!(run(command_of_guide(&node, source)).await["unchanged"], 4);

    let log_in = async |name: &str| {
        node.api.login(&format!("{name}@example.com"), &format!("lantern-{name}-42")).await
    };
    log_in("ada").await.expect_ok(200);
    let ada = user(&node, "ada").await;
    assert_eq!([&ada["firstName"], &ada["lastName"]], ["Ada", "Quill"]);
    assert_eq!([&ada["emailVerified"], &user(&node, "cy").await["emailVerified"]], [true, false]);
    if first["suspended"] != 0 {
        log_in("cy").await.expect_error(403, "account_suspended");
    }
    if codes(&first).contains(&"second_factor_lost") {
        log_in("bo").await.expect_error(403, "account_suspended");
        Janua::command(["users", "reactivate", "bo@example.com"])
            .against(&node)
            .run()
            .await
            .expect_success();
        let after_switch = command_of_guide(&node, source).run().await;
        assert_eq!(json!([after_switch.code, result(&after_switch)["differs"]]), json!([1, 2]));
        assert_eq!(user(&node, "bo").await["requiredActions"], json!(["enroll_mfa"]));
    }
    let bo = log_in("bo").await.expect_ok(200);
    if first["secondFactors"] == 1 {
        let code = App::with_secret("NJQW45LBGBZWC3LQNRSTA43FMVSDAYTP").code().await;
        let body = json!({ "tempToken": bo.data()["tempToken"], "method": "totp", "code": code });
        node.api.post("/auth/login/mfa", body).await.expect_ok(200);
    }
    if first["identities"] == 2 {
        // The provider has another address by now, so only the subject finds the account.
        let claims = json!({ "sub": "100000000000000000004", "email": "marsh@example.org" });
        let start = format!("/auth/oauth/google?redirect_uri={PAGE}&state=1");
        let back = issuer.approve(&location(&Browser::new(&node.api).visit(&start).await), &claims);
        let body = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
        let login = node.api.post("/auth/oauth/google/callback", body).await.expect_ok(200);
        assert_eq!(login.data()["user"]["email"], "di@example.com");
    }
    (node, first)
}

fn kept(result: &Value) -> [&Value; 3] {
    ["secondFactors", "identities", "suspended"].map(|name| &result[name])
}

#[tokio::test]
async fn the_users_of_auth0_sign_in_as_before() {
    let (node, result) = move_in("auth0").await;
    assert_eq!(kept(&result), [0, 2, 2]);
    assert_eq!(codes(&result), ["second_factor_lost", "no_email"]);
    let ada = user(&node, "ada").await;
    assert_eq!([&ada["metadata"]["theme"], &ada["appMetadata"]["plan"]], ["dark", "gold"]);
    assert_eq!(user(&node, "bo").await["firstName"], Value::Null);
}

#[tokio::test]
async fn the_users_of_firebase_sign_in_as_before() {
    let (node, result) = move_in("firebase").await;
    assert_eq!(kept(&result), [0, 2, 1]);
    assert_eq!(user(&node, "ada").await["createdAt"], "2024-03-04T10:20:30Z");
    let without_config = import(&node, "firebase", &sample("firebase-users.json"));
    without_config.run().await.expect_failure(2, "--hash-config");
}

#[tokio::test]
async fn the_users_of_keycloak_sign_in_as_before() {
    let (node, result) = move_in("keycloak").await;
    assert_eq!(kept(&result), [1, 2, 1]);
    assert_eq!(codes(&result), ["service_account"]);
    assert_eq!(user(&node, "ada").await["appMetadata"]["realmRoles"][1], "editor");
    let group = get(&node, "/groups?search=staff").await["groups"][0].take();
    assert_eq!(json!([group["name"], group["memberCount"]]), json!(["staff/support", 1]));
    let login = json!({ "username": "ada", "password": "lantern-ada-42" });
    node.api.post("/auth/login", login).await.expect_ok(200);
    let organization = get(&node, "/organizations").await["organizations"][0].take();
    assert_eq!(
        (&organization["slug"], &organization["memberCount"]),
        (&json!("harbour-works"), &json!(2))
    );
}

#[tokio::test]
async fn the_users_of_supabase_sign_in_as_before() {
    let (node, result) = move_in("supabase").await;
    assert_eq!(kept(&result), [1, 2, 1]);
    assert_eq!(user(&node, "ada").await["metadata"]["motto"], "say \"yes\"");
    assert_eq!(user(&node, "bo").await["phoneNumber"], "+12025550102");
}

#[tokio::test]
async fn the_users_of_clerk_sign_in_as_before() {
    let (_, result) = move_in("clerk").await;
    assert_eq!(kept(&result), [1, 0, 0]);
    assert!(result["notImported"][0].as_str().unwrap().contains("banned users"), "{result}");
}

#[tokio::test]
async fn a_truncated_or_foreign_file_imports_nobody() {
    let node = Node::start().await;
    let samples = [
        ("auth0", "auth0-users.ndjson"),
        ("firebase", "firebase-users.json"),
        ("keycloak", "keycloak-realm.json"),
        ("supabase", "supabase-auth.sql"),
        ("clerk", "clerk-users.csv"),
    ];
    let cut = node.directory().join("export");
    for (source, own) in samples {
        let text = fs::read(sample(own)).unwrap();
        fs::write(&cut, &text[..text.len() - 20]).unwrap();
        let foreign =
            samples.iter().filter(|(other, _)| *other != source).map(|(_, name)| sample(name));
        for file in foreign.chain([cut.clone()]) {
            let mut command = import(&node, source, &sample(own)).and(&file);
            if source == "firebase" {
                command = command.and("--hash-config").and(sample("firebase-hash-config.txt"));
            }
            command.run().await.expect_failure(2, file.to_str().unwrap());
        }
    }
    assert_eq!(get(&node, "/users").await["totalCount"], 0);
}

#[tokio::test]
async fn an_import_takes_no_account_and_no_organization_of_a_stranger() {
    let node = Node::start().await;
    let stranger = node.register("ada").await;
    let body = json!({ "name": "Harbour", "slug": "harbour-works" });
    stranger.session.post("/organizations", body).await.expect_ok(201);
    let report = node.directory().join("report");
    let done = command_of_guide(&node, "keycloak").and("--report").and(&report).run().await;
    assert_eq!(done.code, Some(1));
    assert_eq!(codes(&result(&done)), ["field_lost", "email_already_exists", "service_account"]);
    assert_eq!(get(&node, "/organizations").await["organizations"][0]["memberCount"], 1);
    let report = fs::read_to_string(report).unwrap();
    let lines: Vec<Value> =
        report.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let results: Vec<_> = lines.iter().map(|line| &line["result"]).collect();
    assert_eq!(results, ["failed", "created", "created", "created", "skipped"]);
    assert_eq!(lines[1]["id"], user(&node, "bo").await["id"]);
}

/// Imports a file with this content, and returns the result.
pub(super) async fn import_content(node: &Node, source: &str, content: impl AsRef<[u8]>) -> Value {
    let file = node.directory().join("export");
    fs::write(&file, content).unwrap();
    let command = import(node, source, &file).and(OVERWRITE);
    // The few rows of these sources show no bans.
    let hides_bans = ["auth0", "clerk", "supabase"].contains(&source);
    result(&if hides_bans { command.and(ALLOW) } else { command }.run().await)
}

#[tokio::test]
async fn a_quote_in_a_name_of_firebase_enables_nobody() {
    let node = Node::start().await;
    let gap = ",".repeat(21);
    let row =
        |id: &str, name: &str| format!("{id},{id}@example.com,true,,,\"{name}\"{gap}true,,\n");
    let file =
        row("cy", &format!(r#"Cy"{gap}false,{{"admin":true}},"#)) + &row("ada", "Quill, Ada");
    let path = node.directory().join("export");
    fs::write(&path, file).unwrap();
    let result =
        result(&import(&node, "firebase", &path).and("--expect-users=2").and(ALLOW).run().await);
    assert_eq!([&result["created"], &result["suspended"], &result["failed"]], [1, 1, 1]);
    assert!(result["problems"][0]["message"].as_str().unwrap().contains("JSON"));
    assert_eq!(get(&node, "/users?search=cy").await["users"], json!([]));
}

#[tokio::test]
async fn the_number_of_users_reveals_a_forged_row() {
    let node = Node::start().await;
    let file = node.directory().join("export");
    let gap = ",".repeat(20);
    let picture = format!("{gap}false,,\nforged,bo@example.com,true,,,,");
    fs::write(&file, format!("cy,cy@example.com,true,,,,{picture}{gap}true,,\n")).unwrap();
    let done = import(&node, "firebase", &file).and("--expect-users=1").run().await;
    done.expect_failure(2, "2 users instead of 1");
    import(&node, "firebase", &file).run().await.expect_failure(2, "--expect-users");
    assert_eq!(get(&node, "/users?search=cy").await["users"], json!([]));
}

#[tokio::test]
async fn a_value_that_no_parser_reads_is_lost_alone() {
    let node = Node::start().await;
    let nested = |levels| ("[".repeat(levels) + &"]".repeat(levels)).into_bytes();
    let mut values = [62, 63, 125, 126, 127, 100_000].map(nested).to_vec();
    let texts = [
        r#""\ud800""#,
        r#""\u0000""#,
        "1e999",
        "18446744073709551617",
        r#"{"$serde_json::private::RawValue":"["}"#,
    ];
    values.extend(texts.map(Vec::from));
    values.extend([b"\"\xff\"".to_vec(), format!("\"{}\"", "x".repeat(100_000)).into_bytes()]);
    // Each format has a start, a row with a number and a value, and an end.
    let formats = [
        (
            "auth0",
            "",
            r#"{"user_id":"email|%","email":"a%@example.com","user_metadata":{"a":?}}"#,
            "",
        ),
        (
            "keycloak",
            "",
            r#"{"realm":"r","users":[{"id":"k%","email":"k%@example.com","enabled":true,"attributes":?}]}"#,
            "",
        ),
        (
            "supabase",
            "-- Data for Name: mfa_factors; Type: TABLE DATA; Schema: auth; Owner: -\n\
             INSERT INTO auth.users (id, email, raw_user_meta_data) VALUES",
            r#"('s%', 's%@example.com', '{"a":?}'),"#,
            "('last', NULL, NULL);",
        ),
    ];
    for (source, start, row, end) in formats {
        let mut file = format!("{start}\n").into_bytes();
        for (number, value) in values.iter().enumerate() {
            let row = row.replace('%', &number.to_string()) + "\n";
            file.extend(
                row.split('?').map(str::as_bytes).collect::<Vec<_>>().join(value.as_slice()),
            );
        }
        file.extend(end.as_bytes());
        let result = import_content(&node, source, file).await;
        assert_eq!(result["created"], values.len(), "{result}");
        let losses = codes(&result).into_iter().filter(|code| *code == "field_lost");
        assert_eq!(losses.count(), values.len() - 1, "{result}");
    }
    assert!(user(&node, "a0").await["metadata"]["a"].is_array());
}

#[tokio::test]
async fn a_cell_of_clerk_verifies_no_other_address_and_controls_no_terminal() {
    let node = Node::start().await;
    let file = b"id,primary_email_address,verified_email_addresses,first_name\n\
        1,ada@example.com,cy+|ada@example.com,\xff\n2,\x1b[2J\xc2\x9b2J,,\n";
    let result = import_content(&node, "clerk", file).await;
    assert_eq!(codes(&result), ["field_lost", "validation_error"]);
    assert_eq!(result["problems"][1]["email"], " [2J 2J");
    assert_eq!(user(&node, "ada").await["emailVerified"], false);
}

#[tokio::test]
async fn a_username_of_keycloak_takes_no_membership_of_another_user() {
    let node = Node::start().await;
    let user = |id: &str, name: &str| json!({ "id": id, "username": name, "email": format!("{id}@example.com") });
    let realm = json!({
        "realm": "shop",
        "users": [user("1", "ada"), user("2", "bo"), user("3", "1"), user("4", "bo\u{a0}")],
        "organizations": [{ "name": "harbour", "members": [{ "id": "1" }, { "username": "bo" }] }],
    });
    assert_eq!(import_content(&node, "keycloak", realm.to_string()).await["created"], 4);
    assert_eq!(get(&node, "/organizations").await["organizations"][0]["memberCount"], 2);
}

#[tokio::test]
async fn a_realm_keeps_what_fits_and_names_the_rest() {
    let node = Node::start().await;
    let hash = "$2b$12$R9h/cIPz0gi.URNNX3kh2OPST9/PgBkqquzi.Ss7KIUgO2t0jWMUW";
    let secret = json!({ "value": hash, "salt": "" }).to_string();
    let mut users = json!([
        { "username": "ada@example.com" },
        { "username": "ａda", "email": "mallory@example.com", "groups": ["/staff", "/org_x"] },
        { "username": "ada", "email": "ada@example.com", "groups": ["/Staff"],
          "attributes": { "photo": ["x".repeat(20_000)], "plan": ["gold"] } },
        { "username": "bo@example.com", "emailVerified": true },
        { "username": "kiosk", "credentials": [{ "type": "password", "secretData": secret }] },
    ]);
    users.as_array_mut().unwrap().iter_mut().for_each(|user| user["enabled"] = true.into());
    let clients = json!([{ "clientId": "account" }, { "clientId": "shop" }]);
    let realm = json!({ "realm": "shop", "clients": clients, "users": users }).to_string();
    let result = import_content(&node, "keycloak", &realm).await;
    let lost = "field_lost";
    assert_eq!(codes(&result), ["email_already_exists", lost, lost, lost, lost, lost, "no_email"]);
    assert_eq!(result["notImported"], json!(["clients: shop"]));
    let ada = user(&node, "ada").await;
    assert_eq!(ada["username"], "ada");
    assert_eq!(ada["appMetadata"]["attributes"], json!({ "plan": ["gold"] }));
    assert_eq!(user(&node, "bo").await["emailVerified"], false);

    // A repetition does not undo the removal from a group.
    let group = get(&node, "/groups").await["groups"][0].take();
    let [group, ada] = [&group, &ada].map(|one| one["id"].as_str().unwrap());
    let membership = format!("/groups/{group}/members/{ada}");
    answer(node.server(Method::DELETE, &membership)).await.expect_ok(200);
    node.configure(json!({ "usernames": { "emailOptional": true } })).await;
    let again = import(&node, "keycloak", &node.directory().join("export")).run().await.json();
    assert_eq!([&again["created"], &again["passwords"], &again["unchanged"]], [1, 1, 3]);
    assert_eq!(get(&node, "/groups").await["groups"][0]["memberCount"], 0);
}

#[tokio::test]
async fn newer_exports_of_auth0_and_firebase_are_read() {
    let node = Node::start().await;
    let hashes = fs::read_to_string(sample("auth0-passwords.ndjson")).unwrap();
    let hashes = hashes.replace(r#""_id""#, r#""_ID""#);
    let file = node.directory().join("export");
    let gap = |cells| ",".repeat(cells);
    fs::write(&file, hashes).unwrap();
    assert_eq!(result(&import(&node, "auth0", &file).and(ALLOW).run().await)["passwords"], 3);
    fs::write(&file, format!("ed,ed@example.com,true{}apple,,,,ms{}\n", gap(26), gap(20))).unwrap();
    let done = import(&node, "firebase", &file).and("--expect-users=1").and(ALLOW).run().await;
    assert_eq!(codes(&result(&done)), ["identity_lost", "identity_lost"]);
}

#[tokio::test]
async fn a_value_that_the_source_has_removed_ends_with_overwrite() {
    let node = Node::start().await;
    let export = |fields: Value| {
        let mut user = json!({ "localId": "1", "email": "ada@example.com" });
        user.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        json!({ "users": [user] }).to_string()
    };
    let claims = json!({ "customAttributes": r#"{"admin":true}"#, "phoneNumber": "+14155550123" });
    import_content(&node, "firebase", export(claims)).await;
    assert_eq!(user(&node, "ada").await["appMetadata"]["admin"], true);

    assert_eq!(import_content(&node, "firebase", export(json!({}))).await["updated"], 1);
    let ada = user(&node, "ada").await;
    assert!(ada["appMetadata"]["admin"].is_null() && ada["phoneNumber"].is_null(), "{ada}");
}

#[tokio::test]
async fn a_password_that_the_source_has_removed_ends_with_overwrite() {
    let node = Node::start().await;
    let export = |digest: &str| {
        let header = "id,primary_email_address,password_digest,password_hasher";
        format!("{header}\nuser_1,ada@example.com,{digest},bcrypt\n")
    };
    let hash = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";
    let log_in = || node.api.login("ada@example.com", "Seven-quiet-rivers-82!");
    import_content(&node, "clerk", export(hash)).await;
    log_in().await.expect_ok(200);
    import_content(&node, "clerk", export("")).await;
    log_in().await.expect_error(401, "invalid_credentials");
}
