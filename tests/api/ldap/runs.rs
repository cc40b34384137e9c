//! Synchronization, against a scripted directory.

use janua_tests::administrators::Administrator;
use janua_tests::ldap::{self, Fault, ScriptedDirectory, group_dn, user_dn};
use janua_tests::node::answer;
use janua_tests::{Node, Session, wait};
use reqwest::Method;
use serde_json::{Value, json};

async fn read(node: &Node, path: &str) -> Value {
    node.manage(Method::GET, path, Value::Null).await.expect_ok(200).data().clone()
}

/// Status of a run, and its created, updated and suspended users.
pub fn summary(run: &Value) -> String {
    ["status", "created", "updated", "suspended"]
        .map(|name| run[name].to_string())
        .join(" ")
        .replace('"', "")
}

/// The number of members, by the name of the group.
pub async fn groups(node: &Node) -> Value {
    let all = read(node, "/groups").await;
    let all = all["groups"].as_array().expect("a list").iter();
    all.map(|group| (group["name"].as_str().expect("a name"), group["memberCount"].clone()))
        .collect()
}

/// Connects a directory with the users `u0` to `u24`, who are the group `staff`.
async fn start() -> (Node, ScriptedDirectory, String) {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    (0..25).for_each(|number| directory.add_user(&format!("u{number}")));
    directory.add_group("staff", &(0..25).map(dn).collect::<Vec<_>>());
    let id = ldap::connect(&node, directory.connection()).await;
    assert_eq!(summary(&ldap::last_run(&node, &id).await), "succeeded 25 0 0");
    (node, directory, id)
}

fn dn(number: usize) -> String {
    user_dn(&format!("u{number}"))
}

#[tokio::test]
async fn accounts_follow_the_state_of_their_entries() {
    let (node, directory, id) = start().await;
    let run = async || summary(&ldap::synchronize(&node, &id).await);
    for (attribute, value, former, expected) in [
        ("userAccountControl", "514", "512", "succeeded 0 0 1"),
        ("accountExpires", "130000000000000000", "0", "succeeded 0 0 1"),
        ("objectClass", "contact", "user", "succeeded 0 0 1"),
        ("pwdLastSet", "2", "2", "succeeded 0 1 0"),
        ("pwdLastSet", "0", "3", "succeeded 0 1 0"),
    ] {
        let session = Session::of(&node.api, ldap::log_in(&node, "u0").await.expect_ok(200).data());
        directory.set(&dn(0), attribute, &[value]);
        let dry = format!("/ldap-connections/{id}/sync?dryRun=true");
        let misspelled =
            node.manage(Method::POST, &dry.replace("dryRun", "dry_run"), Value::Null).await;
        misspelled.expect_error(400, "validation_error");
        node.manage(Method::POST, &dry, Value::Null).await.expect_ok(202);
        assert_eq!(summary(&ldap::last_run(&node, &id).await), expected, "{attribute}");
        session.expect_active().await;
        assert_eq!([run().await, run().await], [expected, "succeeded 0 0 0"], "{attribute}");
        assert_ne!(session.me().await.status, 200, "{attribute}");
        directory.set(&dn(0), attribute, &[former]);
        run().await;
    }
    let user = format!("/users/{}", ldap::log_in(&node, "u1").await.text_of("user.id"));
    node.manage(Method::POST, &format!("{user}/suspend"), Value::Null).await.expect_ok(200);
    directory.remove(&dn(1));
    run().await;
    directory.add_user("u1");
    run().await;
    assert_eq!(read(&node, &user).await["status"], "suspended");
}

#[tokio::test]
async fn only_the_directory_changes_its_groups() {
    let (node, directory, id) = start().await;
    let staff = read(&node, "/groups").await["groups"][0]["id"].as_str().expect("an id").to_owned();
    let user = ldap::log_in(&node, "u0").await.text_of("user.id");
    let path = format!("/groups/{staff}");
    let member = format!("/groups/{staff}/members/{user}");
    assert_eq!(read(&node, &path).await["source"], id);
    for (method, path) in [
        (Method::PATCH, &path),
        (Method::DELETE, &path),
        (Method::PUT, &member),
        (Method::DELETE, &member),
    ] {
        node.manage(method, path, json!({ "name": "a" }))
            .await
            .expect_error(409, "managed_resource");
    }
    for method in [Method::PUT, Method::DELETE] {
        let request = node.server(method, &format!("/scim/v2/Groups/{staff}"));
        assert_eq!(answer(request.json(&json!({ "displayName": "staff" }))).await.status, 409);
    }
    let mapping = json!({ "clientId": "a", "clientSecret": "b", "groupMapping": [{ "group": "a", "groupId": staff }] });
    assert!(
        node.try_configure(json!({ "oauth": { "google": mapping } })).await.text.contains("LDAP")
    );

    node.manage(Method::POST, "/groups", json!({ "name": "Admins" })).await.expect_ok(201);
    for name in ["admins", "org_1", "small"] {
        directory.add_group(name, &[r"UID=U\30, OU=People, dc=corp,dc=example", "no DN"]);
    }
    directory.set(&group_dn("staff"), "cn", &["crew"]);
    let problems = ldap::synchronize(&node, &id).await["problems"].take();
    assert_eq!([&problems[0]["code"], &problems[1]["code"]], ["name_taken", "invalid_group_name"]);
    assert_eq!(groups(&node).await, json!({ "Admins": 0, "crew": 25, "small": 1 }));
    directory.remove(&group_dn("small"));
    ldap::synchronize(&node, &id).await;
    let small = read(&node, "/groups?search=small").await["groups"][0]["id"].take();
    let small = format!("/groups/{}", small.as_str().expect("an id"));
    for path in [small, format!("/ldap-connections/{id}"), path] {
        node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    }
}

#[tokio::test]
async fn a_large_removal_is_held_until_a_server_confirms_it() {
    let (node, directory, id) = start().await;
    let administrator = Administrator::with_role(&node, "admin").await;
    let confirm = async |run: &Value| {
        ldap::start_run(&node, &id, json!({ "confirm": run["id"] })).await.expect_ok(202);
        summary(&ldap::last_run(&node, &id).await)
    };
    let succeeded = json!({ "confirm": ldap::last_run(&node, &id).await["id"] });
    ldap::start_run(&node, &id, succeeded).await.expect_error(400, "validation_error");
    (0..11).for_each(|number| directory.remove(&dn(number)));
    directory.add_user("new");
    let first = ldap::synchronize(&node, &id).await;
    assert_eq!((summary(&first), &first["missingUsers"]), ("held 1 0 0".into(), &json!(11)));
    wait::until("the mail has arrived", async || {
        let mails = node.mails_to(&administrator.email).await;
        mails.into_iter().find(|mail| mail.link.ends_with(first["id"].as_str().expect("an id")))
    })
    .await;
    directory.remove(&dn(11));
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "held 0 0 0");
    // The first run has not listed `u11`, and `u0` is back.
    directory.add_user("u0");
    assert_eq!(confirm(&first).await, "succeeded 0 0 10");
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "succeeded 0 0 1");

    directory.add_group("staff", &[dn(0)]);
    let held = ldap::synchronize(&node, &id).await;
    assert_eq!((&held["status"], groups(&node).await), (&json!("held"), json!({ "staff": 14 })));
    directory.remove(&group_dn("staff"));
    confirm(&held).await;
    assert_eq!(groups(&node).await, json!({ "staff": 1 }));
}

#[tokio::test]
async fn a_hostile_directory_fails_its_run_and_nothing_else() {
    let (node, directory, id) = start().await;
    let sequence = |content: Vec<u8>| {
        [vec![0x30, 0x84], (content.len() as u32).to_be_bytes().into(), content].concat()
    };
    let garbage = [
        b"HTTP/1.1 400".to_vec(),
        b"\x30\x84\x7f\xff\xff\xff".to_vec(),
        (0..5000).fold(Vec::new(), |inner, _| sequence(inner)),
        sequence([0x04, 0].repeat(300_000)),
        // The successful end of a search: of another one, and with half a control.
        sequence(b"\x02\x01\x09\x65\x07\x0a\x01\0\x04\0\x04\0".to_vec()),
        sequence(b"\x02\x01\x02\x65\x07\x0a\x01\0\x04\0\x04\0\xa0\x20".to_vec()),
    ];
    let others = [Fault::Close, Fault::Truncate(24), Fault::EndlessPages, Fault::RepeatedRange];
    for fault in garbage.map(Fault::Garbage).into_iter().chain(others) {
        let closes = fault == Fault::Close;
        directory.fail(fault);
        let run = ldap::synchronize(&node, &id).await;
        assert_eq!(summary(&run), "failed 0 0 0");
        assert_eq!(run["error"].to_string().contains("closed"), closes, "{run}");
    }
    directory.fail(Fault::None);
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "succeeded 0 0 0");
    assert_eq!(groups(&node).await, json!({ "staff": 25 }));
}

#[tokio::test]
async fn a_changed_service_password_is_reported() {
    let (node, directory, id) = start().await;
    directory.set(ldap::BIND_DN, "userPassword", &["rotated"]);
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "failed 0 0 0");
    for outcome in ["succeeded", "failed"] {
        let series = format!("janua_ldap_runs_total{{outcome=\"{outcome}\"}}");
        wait::until("the run is counted", async || {
            node.metric(&series).await.filter(|count| *count > 0.0)
        })
        .await;
    }
}

#[tokio::test]
async fn a_run_continues_after_a_crash() {
    let (node, directory, id) = start().await;
    directory.fail(Fault::Hang);
    let started = ldap::start_run(&node, &id, Value::Null).await.expect_ok(202).text_of("id");
    ldap::start_run(&node, &id, Value::Null).await.expect_error(409, "run_in_progress");
    node.kill_9();
    directory.add_user("new");
    directory.fail(Fault::None);
    node.restart().await;
    let run = ldap::last_run(&node, &id).await;
    assert_eq!((&run["id"], summary(&run)), (&json!(started), "succeeded 1 0 0".into()));
}

#[tokio::test]
async fn a_large_attribute_keeps_no_former_value_of_another() {
    let (node, directory, id) = start().await;
    let body = json!({ "attributes": { "appMetadata": { "about": "info", "role": "title" } } });
    node.manage(Method::PATCH, &format!("/ldap-connections/{id}"), body).await.expect_ok(200);
    directory.set(&dn(0), "title", &["admin"]);
    let user = format!("/users/{}", ldap::log_in(&node, "u0").await.text_of("user.id"));
    directory.set(&dn(0), "info", &["x".repeat(9000).as_str()]);
    directory.set(&dn(0), "title", &["guest"]);
    assert_eq!(ldap::synchronize(&node, &id).await["problems"][0]["code"], "metadata_too_large");
    assert_eq!(read(&node, &user).await["appMetadata"], json!({ "role": "guest" }));
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "succeeded 0 0 0");
}

#[tokio::test]
async fn a_large_entry_prevents_no_suspension() {
    let (node, directory, id) = start().await;
    directory.set(&dn(0), "givenName", &["x".repeat(2 << 20).as_str()]);
    directory.remove(&dn(1));
    let run = ldap::synchronize(&node, &id).await;
    assert_eq!(summary(&run), "succeeded 0 0 2");
    assert_eq!(run["problems"][0]["dn"], dn(0));
}

#[tokio::test]
async fn a_provisioned_member_keeps_the_email_address_and_the_account() {
    let (node, directory, _) = start().await;
    let create =
        async |path: &str, body: Value| node.manage(Method::POST, path, body).await.expect_ok(201);
    let owner = ldap::log_in(&node, "u0").await.text_of("user.id");
    let user = ldap::log_in(&node, "u1").await.text_of("user.id");
    let body = json!({ "name": "Corp", "slug": "corp", "ownerId": owner });
    let path = format!("/organizations/{}", create("/organizations", body).await.text_of("id"));
    create(&format!("{path}/domains"), json!({ "domain": "corp.example", "verified": true })).await;
    create(&format!("{path}/members"), json!({ "userId": user, "role": "member" })).await;
    let token = create(&format!("{path}/scim/token"), json!({})).await.text_of("token");
    let resource = format!("/scim/v2/Users/{user}");
    let scim = |method: Method| node.api.request(method, &resource).bearer_auth(&token);
    let patch = json!({ "Operations": [{ "op": "replace", "path": "title", "value": "Clerk" }] });
    assert_eq!(answer(scim(Method::PATCH).json(&patch)).await.status, 200);

    directory.set(&dn(1), "mail", &["u1@other.example"]);
    assert_eq!(ldap::log_in(&node, "u1").await.text_of("user.email"), "u1@corp.example");
    assert_eq!(answer(scim(Method::DELETE)).await.status, 204);
    assert_eq!(ldap::log_in(&node, "u1").await.text_of("user.id"), user);
}

#[tokio::test]
async fn another_source_cannot_take_the_references_to_a_group_of_the_directory() {
    const PATH: &str = "/tenant/configuration";
    let (node, _directory, _) = start().await;
    let document = json!({ "settings": { "login": { "mfaGroups": ["staff"] } } });
    let other = json!({ "source": "other", "groups": { "staff": { "name": "Mine" } } });
    for (body, status) in [(document.clone(), 200), (other, 200), (document, 400)] {
        node.manage(Method::PUT, PATH, body).await.expect_http(status);
    }
}

#[tokio::test]
async fn a_new_group_with_a_former_name_takes_no_reference_of_a_document() {
    let (node, directory, id) = start().await;
    let settings = json!({ "source": "a", "settings": { "login": { "mfaGroups": ["staff"] } } });
    let access = json!({ "allow": { "groups": ["staff"] } });
    let client = json!({ "name": "App", "redirectUris": ["https://app.example/callback"], "access": access });
    let documents = [settings, json!({ "source": "b", "clients": { "app": client } })];
    let expect = async |query: &str, status| {
        for document in &documents {
            let path = format!("/tenant/configuration{query}");
            node.manage(Method::PUT, &path, document.clone()).await.expect_http(status);
        }
    };
    expect("", 200).await;
    directory.set(&group_dn("staff"), "cn", &["platform"]);
    ldap::synchronize(&node, &id).await;
    directory.add_group("new", &[dn(0)]);
    directory.set(&group_dn("new"), "cn", &["staff"]);
    ldap::synchronize(&node, &id).await;
    assert_eq!(groups(&node).await, json!({ "platform": 25, "staff": 1 }));
    for (query, status) in [("", 400), ("?force=true", 200), ("", 200)] {
        expect(query, status).await;
    }
}

#[tokio::test]
async fn groups_that_hold_or_fail_a_run_prevent_no_suspension() {
    let (node, directory, id) = start().await;
    directory.remove(&dn(1));
    directory.fail(Fault::RepeatedRange);
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "failed 0 0 1");
    directory.fail(Fault::None);
    directory.add_group("staff", &[dn(0)]);
    directory.set(&dn(2), "userAccountControl", &["514"]);
    assert_eq!(summary(&ldap::synchronize(&node, &id).await), "held 0 0 1");
    assert_eq!(groups(&node).await, json!({ "staff": 23 }));
}

#[tokio::test]
async fn a_bad_group_or_a_held_run_delays_no_other_removal() {
    let (node, directory, id) = start().await;
    let run = async || summary(&ldap::synchronize(&node, &id).await);
    directory.add_group("admins", &[dn(20), dn(21), dn(22), dn(23)]);
    directory.add_group("all", &[group_dn("staff")]);
    assert_eq!(run().await, "succeeded 0 0 0");

    // Only `staff` has ranges, and `all` contains it.
    directory.fail(Fault::RepeatedRange);
    directory.add_group("admins", &[dn(20), dn(21), dn(22)]);
    directory.set(&dn(24), "pwdLastSet", &["2"]);
    assert_eq!(run().await, "failed 0 1 0");
    assert_eq!(groups(&node).await, json!({ "admins": 3, "all": 25, "staff": 25 }));

    directory.fail(Fault::None);
    directory.add_group("staff", &[dn(24)]);
    directory.add_group("admins", &[dn(20), dn(21)]);
    assert_eq!(run().await, "held 0 0 0");
    assert_eq!(groups(&node).await, json!({ "admins": 2, "all": 25, "staff": 25 }));

    (0..11).for_each(|number| directory.remove(&dn(number)));
    directory.add_group("admins", &[dn(20)]);
    directory.set(&dn(24), "userAccountControl", &["514"]);
    assert_eq!(run().await, "held 0 0 1");
    assert_eq!(groups(&node).await, json!({ "admins": 1, "all": 25, "staff": 25 }));
}

#[tokio::test]
async fn the_new_accounts_of_a_held_run_do_not_lift_its_hold() {
    let (node, directory, id) = start().await;
    (0..11).for_each(|number| directory.remove(&dn(number)));
    (0..100).for_each(|number| directory.add_user(&format!("new{number}")));
    for expected in ["held 100 0 0", "held 0 0 0"] {
        assert_eq!(summary(&ldap::synchronize(&node, &id).await), expected);
    }
}

#[tokio::test]
async fn neither_other_groups_nor_a_new_connection_lift_the_mfa_rule_of_a_group() {
    expect_lasting_mfa_rule(false).await;
}

#[tokio::test]
async fn a_group_that_gives_a_group_with_an_mfa_rule_has_its_protections() {
    expect_lasting_mfa_rule(true).await;
}

async fn expect_lasting_mfa_rule(is_inherited: bool) {
    let (node, directory, id) = start().await;
    let staff = read(&node, "/groups").await["groups"][0]["id"].take();
    let mut listed = json!([staff]);
    if is_inherited {
        let role = node.manage(Method::POST, "/groups", json!({ "name": "role" })).await;
        listed = json!([role.text_of("id")]);
        let path = format!("/groups/{}", staff.as_str().expect("an id"));
        node.manage(Method::PATCH, &path, json!({ "memberOf": listed })).await.expect_ok(200);
    }
    node.configure(json!({ "login": { "mfaGroupIds": listed } })).await;
    directory.add_user("u25");
    (0..201).for_each(|number| directory.add_group(&format!("own-{number}"), &[dn(25)]));
    ldap::synchronize(&node, &id).await;
    directory.add_group("staff", &(0..26).map(dn).collect::<Vec<_>>());
    assert!(ldap::log_in(&node, "u25").await.text.contains("enroll_mfa"));
    let path = format!("/ldap-connections/{id}");
    node.manage(Method::PATCH, &path, json!({ "groups": null })).await.expect_http(409);
    directory.add_group("staff", &(1..26).map(dn).collect::<Vec<_>>());
    assert!(ldap::log_in(&node, "u0").await.text.contains("enroll_mfa"));
    ldap::synchronize(&node, &id).await;
    assert!(ldap::log_in(&node, "u0").await.text.contains("accessToken"));
    directory.remove(&group_dn("staff"));
    let held = ldap::synchronize(&node, &id).await;
    assert!(ldap::log_in(&node, "u0").await.text.contains("enroll_mfa"));
    ldap::start_run(&node, &id, json!({ "confirm": held["id"] })).await.expect_ok(202);
    ldap::last_run(&node, &id).await;
    for path in [path, format!("/groups/{}", staff.as_str().expect("an id"))] {
        assert!(
            node.manage(Method::DELETE, &path, Value::Null)
                .await
                .expect_http(409)
                .text
                .contains("mfaGroupIds")
        );
    }
}

#[tokio::test]
async fn a_renamed_group_takes_no_name_of_another_group() {
    let (node, directory, id) = start().await;
    node.manage(Method::POST, "/groups", json!({ "name": "finance" })).await.expect_ok(201);
    directory.set(&group_dn("staff"), "cn", &["finance"]);
    assert_eq!(ldap::synchronize(&node, &id).await["problems"][0]["code"], "name_taken");
    let groups = groups(&node).await;
    assert_eq!((&groups["finance"], &groups["staff"]), (&json!(0), &Value::Null));
}
