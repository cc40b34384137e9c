//! `janua users import`: repeated imports and suspensions.

use std::fs;

use janua_tests::command::Janua;
use janua_tests::second_factors::App;
use janua_tests::{Node, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::import_command::{
    ALLOW, OVERWRITE, codes, command_of_guide, get, import, import_content, result, user,
};

#[tokio::test]
async fn an_allowed_loss_of_a_factor_suspends_only_users_whom_the_source_has_disabled() {
    let node = Node::start().await;
    let done = command_of_guide(&node, "auth0").and(ALLOW).run().await;
    assert_eq!(result(&done)["suspended"], 1);
    let bo = user(&node, "bo").await;
    assert_eq!([&bo["status"], &bo["requiredActions"][0]], ["active", "enroll_mfa"]);
    let path = format!("/users/{}", bo["id"].as_str().unwrap());
    node.manage(Method::PATCH, &path, json!({ "firstName": "Bo" })).await.expect_ok(200);
    let blocked = json!({ "user_id": bo["formerId"], "email": bo["email"], "blocked": true, "multifactor": ["guardian"] });
    import_content(&node, "auth0", blocked.to_string()).await;
    assert_eq!(user(&node, "bo").await["status"], "suspended");
}

#[tokio::test]
async fn a_repetition_follows_a_composite_role_that_has_changed_its_direction() {
    let node = Node::start().await;
    for (outer, inner) in [("b", "a"), ("a", "b")] {
        let roles = json!({ "realm": [{ "name": outer, "composites": { "realm": [inner] } }] });
        let realm = json!({ "realm": "shop", "users": [], "roles": roles }).to_string();
        import_content(&node, "keycloak", &realm).await;
        let group = async |name: &str| {
            get(&node, &format!("/groups?search=realm:{name}")).await["groups"][0].take()
        };
        let outer = group(outer).await;
        let inner = group(inner).await;
        assert_eq!(json!([outer["memberOf"], inner["memberOf"]]), json!([[inner["id"]], []]));
    }
}

#[tokio::test]
async fn a_repetition_removes_a_group_that_the_user_has_left_in_keycloak() {
    let node = Node::start().await;
    for (groups, count) in [(json!(["/admins"]), 1), (json!([]), 0)] {
        let ada = json!({ "username": "ada", "email": "ada@example.com", "groups": groups });
        let realm = json!({ "realm": "shop", "users": [ada] }).to_string();
        import_content(&node, "keycloak", &realm).await;
        assert_eq!(get(&node, "/groups").await["groups"][0]["memberCount"], count);
    }
}

#[tokio::test]
async fn files_that_show_no_bans_or_factors_need_the_allowed_loss() {
    let node = Node::start().await;
    let file = node.directory().join("export");
    let firebase = format!("2,2@example.com,true{}\n", ",".repeat(26));
    for (source, content, better) in [
        ("auth0", r#"{"_id":{"$oid":"1"},"email":"1@example.com"}"#, "bulk export"),
        ("firebase", &firebase, "JSON"),
        ("supabase", "id,email,encrypted_password\n3,3@example.com,\n", "pg_dump"),
        (
            "supabase",
            "INSERT INTO auth.users (id, email) VALUES ('4', '4@example.com');",
            "mfa_factors",
        ),
        (
            "supabase",
            "-- Data for Name: mfa_factors; Type: TABLE DATA; Schema: auth; Owner: -\n\
             INSERT INTO auth.users (id, email) VALUES ('5', '5@example.com');",
            "not show bans, so",
        ),
        ("clerk", "id,primary_email_address,totp_secret\n6,6@example.com,\n", "--api"),
        (
            "auth0",
            r#"{"user_id":"email|7","email":"7@example.com","multifactor":[]}"#,
            "not show bans, so",
        ),
        (
            "auth0",
            r#"{"user_id":"email|8","email":"8@example.com","blocked":false}"#,
            "not show second factors",
        ),
    ] {
        fs::write(&file, content).unwrap();
        let command = || import(&node, source, &file).and("--expect-users=1");
        command().run().await.expect_failure(2, better);
        assert_eq!(result(&command().and(ALLOW).run().await)["created"], 1);
    }
}

#[tokio::test]
async fn a_secret_that_is_supplied_by_the_guide_outlasts_the_next_import() {
    let node = Node::start().await;
    let secret = "NJQW45LBGBZWC3LQNRSTA43FMVSDAYTP";
    command_of_guide(&node, "auth0").run().await.expect_success();
    let export = Janua::command(["users", "export"]).against(&node).run().await.expect_success();
    let line = export.stdout.lines().find(|line| line.contains("auth0|legacy-2")).unwrap();
    let mut line: Value = serde_json::from_str(line).unwrap();
    line["totpSecret"] = secret.into();
    line["suspended"] = Value::Null;
    import_content(&node, "janua", line.to_string()).await;
    manage(&node, Method::POST, "bo", "/reactivate", json!({})).await;
    let again = result(&command_of_guide(&node, "auth0").and(OVERWRITE).run().await);
    assert_eq!([&again["unchanged"], &again["suspended"]], [4, 1]);
    assert_eq!(codes(&again), ["no_email"]);
    let login = node.api.login("bo@example.com", "lantern-bo-42").await.expect_ok(200);
    let code = App::with_secret(secret).code().await;
    let body = json!({ "tempToken": login.data()["tempToken"], "method": "totp", "code": code });
    node.api.post("/auth/login/mfa", body).await.expect_ok(200);
}

#[tokio::test]
async fn a_required_action_of_keycloak_suspends_unless_janua_asks_for_it() {
    let users = [("ada", "UPDATE_PASSWORD"), ("bob", "VERIFY_EMAIL"), ("cyd", "wait-for-approval")];
    let users = users.map(|(name, action)| {
        json!({ "username": name, "email": format!("{name}@example.com"), "enabled": true, "requiredActions": [action] })
    });
    let realm = json!({ "realm": "shop", "users": users }).to_string();
    for (is_asked, count, status) in [(false, 2, "suspended"), (true, 1, "active")] {
        let node = Node::start().await;
        node.configure(json!({ "requireVerifiedEmail": is_asked })).await;
        assert_eq!(import_content(&node, "keycloak", &realm).await["suspended"], count);
        assert_eq!(user(&node, "bob").await["status"], status);
        assert_eq!(user(&node, "cyd").await["status"], "suspended");
    }
}

#[tokio::test]
async fn a_user_whom_the_command_rejects_is_still_suspended() {
    let node = Node::start().await;
    for (email, is_enabled, status) in
        [("bob@example.com", true, "active"), ("ada@example.com", false, "suspended")]
    {
        let users = json!([
            { "id": "1", "username": "ada", "email": "ada@example.com", "enabled": true },
            { "id": "2", "username": "bob", "email": email, "enabled": is_enabled },
        ]);
        let file = node.directory().join("realm.json");
        fs::write(&file, json!({ "realm": "shop", "users": users }).to_string()).unwrap();
        let summary = result(&import(&node, "keycloak", &file).and(OVERWRITE).run().await);
        assert_eq!(summary["suspended"], u8::from(!is_enabled));
        let problems = summary["problems"].to_string();
        assert_eq!(problems.contains("is suspended"), !is_enabled, "{problems}");
        assert_eq!(user(&node, "bob").await["status"], status);
    }
}

/// Sends a request of the backend about a user.
async fn manage(node: &Node, method: Method, name: &str, suffix: &str, body: Value) {
    let id = user(node, name).await["id"].take();
    let path = format!("/users/{}{suffix}", id.as_str().unwrap());
    node.manage(method, &path, body).await.expect_ok(200);
}

#[tokio::test]
async fn without_overwrite_a_changed_user_ends_the_command_with_its_remedy() {
    let node = Node::start().await;
    let file = node.directory().join("export");
    let hash = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
    fs::write(
        &file,
        format!("id,primary_email_address,password_digest\n1,ada@example.com,{hash}\n"),
    )
    .unwrap();
    import(&node, "clerk", &file).and(ALLOW).run().await.expect_success();
    let session = node.api.login("ada@example.com", "lantern-ada-42").await.expect_ok(200);
    assert!(session.data()["session"].is_object());

    let refused = import(&node, "clerk", &file).and(ALLOW).run().await;
    assert!(refused.code == Some(1) && refused.stderr.contains(OVERWRITE), "{refused:?}");
    assert_eq!(codes(&result(&refused)), ["differs"]);
    let planned =
        import(&node, "clerk", &file).and(ALLOW).and(OVERWRITE).and("--dry-run").run().await;
    assert_eq!(result(&planned.expect_success())["signedIn"], 1);
    assert_eq!(user(&node, "ada").await["sessionCount"], 1);
    import(&node, "clerk", &file).and(ALLOW).and(OVERWRITE).run().await.expect_success();
    assert_eq!(user(&node, "ada").await["sessionCount"], 0);
}

#[tokio::test]
async fn usernames_move_and_the_report_names_each_field_that_nothing_reads() {
    let node = Node::start().await;
    node.configure(json!({ "usernames": { "emailOptional": true } })).await;
    let auth0 = json!({ "user_id": "email|1", "username": "ada", "nickname": "A", "last_ip": "::1", "roles": [] });
    for (source, content, name, unread) in [
        ("auth0", auth0.to_string(), "ada", "nickname"),
        (
            "clerk",
            "id,primary_email_address,username,locked,roles\n2,,boris,true,\n".into(),
            "boris",
            "locked",
        ),
    ] {
        let summary = import_content(&node, source, content).await;
        let notes = summary["notImported"].as_array().unwrap().iter().filter_map(Value::as_str);
        let fields =
            notes.filter(|it| it.ends_with("is not read")).filter_map(|it| it.split(':').next());
        assert_eq!(Vec::from_iter(fields), [unread]);
        assert_eq!(
            get(&node, "/users").await["users"].to_string().matches(&format!("\"{name}\"")).count(),
            1
        );
    }
}

#[tokio::test]
async fn the_last_required_action_ends_with_that_of_keycloak() {
    let node = Node::start().await;
    for (actions, expected) in
        [(json!(["CONFIGURE_TOTP"]), json!(["enroll_mfa"])), (json!([]), json!([]))]
    {
        let ada = json!({ "username": "ada", "email": "ada@example.com", "enabled": true, "requiredActions": actions });
        let realm = json!({ "realm": "shop", "users": [ada] });
        import_content(&node, "keycloak", realm.to_string()).await;
        assert_eq!(user(&node, "ada").await["requiredActions"], expected);
    }
}

/// `IMPORTED_USERS=100000` runs it at full size.
#[tokio::test]
async fn a_repetition_completes_an_import_that_was_killed() {
    let users = std::env::var("IMPORTED_USERS").map_or(3000, |users| users.parse().unwrap());
    let node = Node::start().await;
    let file = node.directory().join("users");
    let line = |id| {
        format!(
            "{}\n",
            json!({ "user_id": format!("github|{id}"), "email": format!("{id}@example.com") })
        )
    };
    fs::write(&file, (0..users).map(line).collect::<String>()).unwrap();
    let count = async || get(&node, "/users?limit=1").await["totalCount"].as_u64().unwrap();
    let running = import(&node, "auth0", &file).and(ALLOW).start(node.directory());
    wait::until("the import has begun", async || (count().await > 0).then_some(())).await;
    node.kill_9();
    drop(running);
    node.restart().await;
    let repeated = result(&import(&node, "auth0", &file).and(ALLOW).run().await.expect_success());
    let [created, unchanged] =
        ["created", "unchanged"].map(|name| repeated[name].as_u64().unwrap());
    assert!(created > 0 && unchanged > 0, "{repeated}");
    assert_eq!((created + unchanged, count().await), (users, users));
}

#[tokio::test]
async fn a_repetition_ends_a_password_whose_new_hash_is_of_an_unknown_hasher() {
    let node = Node::start().await;
    let hash = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
    for (hasher, problems) in
        [("bcrypt", &[][..]), ("bcrypt_peppered", &["password_lost", "account_reset"])]
    {
        let header = "id,primary_email_address,password_digest,password_hasher";
        let file = format!("{header}\n1,ada@example.com,{hash},{hasher}\n");
        assert_eq!(codes(&import_content(&node, "clerk", file).await), problems);
        assert_eq!(user(&node, "ada").await["hasPassword"], problems.is_empty());
    }
}

#[tokio::test]
async fn a_user_takes_the_former_address_of_a_line_in_a_later_request() {
    let node = Node::start().await;
    let file = node.directory().join("lines");
    let kept = "usr_01jhmz5ajs9p9tbgc0n4d5x9xq";
    let run = async |names: [&str; 3], options: &[&str]| {
        let line =
            |id: &str, name: &str| json!({ "id": id, "email": format!("{name}@example.com") });
        let mut lines = vec![line("first", names[0]), line("second", names[1])];
        lines.extend((0..2000).map(|id| line(&id.to_string(), &id.to_string())));
        lines.push(line(kept, names[2]));
        fs::write(&file, String::from_iter(lines.iter().map(|line| format!("{line}\n")))).unwrap();
        let command = options.iter().fold(import(&node, "janua", &file), Janua::and);
        result(&command.run().await.expect_success())
    };
    run(["ada", "bo", "cy"], &[]).await;
    for options in [&[OVERWRITE, "--dry-run"][..], &[OVERWRITE]] {
        let summary = run(["bo", "cy", "di"], options).await;
        assert_eq!([&summary["updated"], &summary["suspended"]], [3, 0], "{options:?}");
    }
    assert_eq!(user(&node, "bo").await["formerId"], "first");
}

/// Returns a complete export of a source with these users, and one that may be a part. Firebase has none.
fn exports(source: &str, names: &[&str]) -> [String; 2] {
    let users = |id: &str| {
        let user = |name: &&str| json!({ id: name, "email": format!("{name}@example.com") });
        Vec::from_iter(names.iter().map(user))
    };
    match source {
        "firebase" => [json!({ "users": users("localId") }).to_string(), String::new()],
        "keycloak" => {
            let mut users = users("id");
            users.iter_mut().for_each(|user| user["enabled"] = true.into());
            let part = json!({ "realm": "shop", "users": users });
            [json!({ "realm": "shop", "users": users, "clients": [] }), part]
                .map(|it| it.to_string())
        }
        "supabase" => {
            let row = |name: &&str| {
                format!(
                    "INSERT INTO auth.users (id, email) VALUES ('{name}', '{name}@example.com');\n"
                )
            };
            let rows = String::from_iter(names.iter().map(row));
            [format!("{rows}--\n-- PostgreSQL database dump complete\n--\n"), rows]
        }
        _ => {
            let lines = String::from_iter(users("user_id").iter().map(|user| format!("{user}\n")));
            [lines.clone(), lines]
        }
    }
}

#[tokio::test]
async fn only_a_complete_export_suspends_the_users_whom_it_lacks() {
    for source in ["auth0", "firebase", "keycloak", "supabase"] {
        let node = Node::start().await;
        let file = node.directory().join("export");
        let run = async |names: &[&str], is_complete: bool| {
            fs::write(&file, &exports(source, names)[usize::from(!is_complete)]).unwrap();
            let mut command = import(&node, source, &file).and(OVERWRITE).and(ALLOW);
            // Only the number shows that a file of Auth0 is complete.
            if is_complete && source == "auth0" {
                command = command.and(format!("--expect-users={}", names.len()));
            }
            command.run().await
        };
        run(&["ada", "bo", "cy"], true).await.expect_success();
        if source != "firebase" {
            run(&["ada", "bo"], false).await.expect_success();
        }
        if source == "keycloak" {
            let service = json!({ "id": "s", "serviceAccountClientId": "a", "enabled": true });
            let partial = json!({ "realm": "shop", "clients": [], "users": [service] });
            fs::write(&file, partial.to_string()).unwrap();
            import(&node, source, &file).and(OVERWRITE).run().await.expect_success();
        }
        run(&["ada"], true).await.expect_failure(2, "another instance");
        assert_eq!(get(&node, "/users?status=suspended").await["totalCount"], 0, "{source}");

        let summary = result(&run(&["ada", "bo"], true).await.expect_success());
        assert!(codes(&summary).contains(&"deleted"), "{summary}");
        assert_eq!(get(&node, "/users?status=suspended").await["totalCount"], 1, "{source}");
        assert_eq!(user(&node, "cy").await["status"], "suspended", "{source}");
    }
}
