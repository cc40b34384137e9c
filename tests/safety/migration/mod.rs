//! The migration of a single node of Janua 0.3.0 that has sessions, a passkey and role mappings. `fixtures.rs` has the
//! migration of clusters.

mod recording;

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;

use janua_tests::authenticator::Authenticator;
use janua_tests::command::Janua;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::oauth_client::OAuthClient;
use janua_tests::process::{Lines, Process};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Setup, wait};
use reqwest::Method;
use serde_json::{Value, json};

use self::recording::{
    Organization, Recording, Unchanged, backups, idempotent_request, old_program,
};
use crate::fixtures::{contents, unpack};

/// A node that has migrated the recording at its first start.
async fn migrated() -> (Recording, Node, Issuer) {
    let recording = Recording::get().await;
    let (setup, issuer) = recording.prepare().await;
    unpack(&recording.directory.join("stopped.tar.gz"), &setup);
    (recording, setup.start().await, issuer)
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_stopped_node_migrates_at_its_first_start_and_keeps_its_accounts_and_sessions() {
    let (recording, node, _issuer) = migrated().await;
    expect_accounts(&recording, &node).await;
    expect_sessions(&recording, &node).await;
    assert_eq!(node.stop().await, Some(0));
    node.restart().await;
    assert_eq!(node.log.text().matches("migrated the data").count(), 1);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_replaced_refresh_token_does_not_work_again() {
    let (recording, node, _issuer) = migrated().await;
    let reused = node.api.refresh(&recording.rotated.previous).await;
    assert_eq!(reused.status, 401, "{}", reused.text);
    let reused = client(&recording, &node).refresh(&recording.offline.previous).await;
    reused.expect_oauth_error(400, "invalid_grant");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_repeated_request_does_not_run_again() {
    let (recording, node, _issuer) = migrated().await;
    let owner = node.api.me(&recording.session.access).await.data()["id"].clone();
    let repeated = answer(idempotent_request(&node, &recording.idempotent_name, &owner)).await;
    repeated.expect_error(409, "idempotency_conflict");
    let found = node.manage(Method::GET, "/organizations?search=Only", Value::Null).await;
    assert_eq!(found.data()["totalCount"], 1, "{}", found.text);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn groups_still_decide_where_they_give_each_member_the_same_permissions() {
    let (recording, node, issuer) = migrated().await;
    for (name, default_role, group) in [
        ("mapped", "member", "admins"),
        ("custom", "editor", "admins"),
        ("directory", "member", "Admin"),
    ] {
        let organization = &recording.organizations[name];
        let expected = json!({ "defaultRole": default_role, "groups": { group: "admin" } });
        assert_eq!(mapping(organization, &node).await, expected);
        let alice = member(organization, &node, "alice").await;
        assert_eq!([&alice["role"], &alice["roleSource"]], ["admin", "groups"], "{name}");
        assert!(!report(&node).contains(&organization.id), "{name}");
    }
    let editors = &recording.organizations["custom"];
    let editors = editors.manage(&node, Method::GET, "/members?role=editor", Value::Null).await;
    assert_eq!(editors.data()["totalCount"], 2, "{}", editors.text);

    // A change of the mapping finds the groups of the last login before the migration.
    let mapped = &recording.organizations["mapped"];
    let changed = json!({ "defaultRole": "viewer", "groups": { "admins": "admin" } });
    mapped.manage(&node, Method::PUT, "/role-mapping", changed).await.expect_ok(200);
    wait::until("the mapping applies", async || {
        (member(mapped, &node, "bob").await["role"] == "viewer").then_some(())
    })
    .await;
    assert_eq!(member(mapped, &node, "alice").await["role"], "admin");
    mapped.sign_in(&node, &issuer, "alice", &[]).await;
    assert_eq!(member(mapped, &node, "alice").await["role"], "viewer");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn people_decide_where_a_mapping_would_change_permissions() {
    let (recording, node, issuer) = migrated().await;
    let report = report(&node);
    for (name, default_role, former, role) in [
        ("demoted", "member", r#""admins": admin"#, "member"),
        ("departed", "member", r#""admins": admin"#, "member"),
        ("direct", "member", r#""admins": admin"#, "member"),
        ("lower", "member", r#""guests": viewer"#, "viewer"),
        ("two", "viewer", r#""admins": admin"#, "member"),
    ] {
        let organization = &recording.organizations[name];
        let expected = json!({ "defaultRole": default_role, "groups": {} });
        assert_eq!(mapping(organization, &node).await, expected, "{name}");
        let part = report.split("\n\n").find(|part| part.contains(&organization.id));
        assert!(part.is_some_and(|part| part.contains(former)), "{name}: {report}");

        organization.sign_in(&node, &issuer, "bob", &["admins"]).await;
        let bob = member(organization, &node, "bob").await;
        assert_eq!([&bob["role"], &bob["roleSource"]], [role, "manual"], "{name}");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn lists_quotas_and_texts_are_as_if_this_program_had_written_them() {
    let (recording, node, _issuer) = migrated().await;
    let directory = &recording.organizations["directory"];
    let changed = r#"Users?filter=meta.lastModified gt "2027-01-01T00:00:00Z""#;
    let changed = answer(directory.scim(&node, Method::GET, changed)).await.expect_http(200);
    assert_eq!(changed.body["totalResults"], directory.members(&node).await.len());

    let owner = node.api.me(&recording.session.access).await.text_of("id");
    let twin = Organization::create(&node, "fresh", &owner, &json!({})).await;
    let used = async |organization: &Organization| {
        let shown = organization.manage(&node, Method::GET, "", Value::Null).await;
        shown.data()["storageUsed"].as_u64().expect("a size")
    };
    assert_eq!(used(&recording.organizations["plain"]).await, used(&twin).await);

    let texts = node.manage(Method::GET, "/tenant/texts/en", Value::Null).await.expect_ok(200);
    assert_eq!(texts.data()["texts"], json!({ "sign_in": "Come in" }));
    // The old definition had no role.
    let renamed = json!({ "name": "Bills" });
    node.manage(Method::PATCH, "/permissions/invoices:read", renamed).await.expect_ok(200);
    let granted = Unchanged::read(&node, &recording.organizations).await.permissions;
    assert!(granted["mapped alice@mapped.example"].contains(&"invoices:read".into()));
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_full_backup_follows_the_migration() {
    let (recording, node, _issuer) = migrated().await;
    let store = node.directory().join("store");
    wait::until("the store has a new backup", async || (backups(&store) == 2).then_some(())).await;
    let check = Janua::command(["restore", "--check", "--scheduled", "latest"]);
    let check = check.with("JANUA_BACKUP__DIRECTORY", store);
    check.with("JANUA_RECOVERY_KEY", &recording.recovery_key).run().await.expect_success();
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_killed_node_stays_unchanged_and_prints_the_command_of_the_old_program() {
    let recording = Recording::get().await;
    let (setup, issuer) = recording.prepare().await;
    unpack(&recording.directory.join("killed.tar.gz"), &setup);
    let before = contents(&setup.data_dir());
    let refused = Janua::command(setup.arguments()).run().await;
    let refused = refused.expect_failure(1, "was not stopped regularly");
    assert!(contents(&setup.data_dir()) == before, "a file has changed");
    let command = printed_command(&refused.stderr);
    assert!(!refused.stderr.contains(&recording.operator_token), "{}", refused.stderr);
    // The URL of a proxy may contain a password.
    let command = command
        .replace("proxy=SECRET", &format!("proxy={}", issuer.base()))
        .replace("token=SECRET", &format!("token={}", recording.operator_token));
    let arguments = setup.arguments().join(" ");
    assert_eq!(command.replace('\'', "").split_once(' ').unwrap().1, arguments);

    if let Some(old) = old_program() {
        let mut started = run_printed(&command, old, &setup, &recording);
        started.wait_for_event("listening").await;
        started.signal("INT");
        assert!(started.wait_for_exit().await.success());
        let node = setup.start().await;
        expect_accounts(&recording, &node).await;
        expect_sessions(&recording, &node).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backup_of_a_cluster_prints_the_command_of_the_old_program() {
    let recording = Recording::get().await;
    let (setup, _issuer) = recording.prepare().await;
    let backup = recording.backup();
    let refused = backup.restore(&setup.data_dir()).run().await.expect_failure(1, "log entries");
    let command = printed_command(&refused.stderr);
    let file = backup.file.display();
    let arguments = format!("restore --json {file} --data-dir {}", setup.data_dir().display());
    assert_eq!(command.replace('\'', "").split_once(' ').unwrap().1, arguments);

    if let Some(old) = old_program() {
        assert!(run_printed(command, old, &setup, &recording).wait_for_exit().await.success());
        expect_accounts(&recording, &setup.start().await).await;
    }
}

/// Returns the line of an error that runs the old program.
fn printed_command(error: &str) -> &str {
    let found = error.lines().map(str::trim).find(|line| line.starts_with("~/janua-0.3.0/"));
    found.unwrap_or_else(|| panic!("no command in {error}"))
}

/// Runs a printed command in a shell, for a user who has built the old program at the printed place.
fn run_printed(command: &str, old: &Path, setup: &Setup, recording: &Recording) -> Process {
    let home = setup.directory.path();
    fs::create_dir_all(home.join("janua-0.3.0/target/release")).unwrap();
    symlink(old, home.join("janua-0.3.0/target/release/janua")).unwrap();
    let variables = vec![
        ("HOME".into(), home.display().to_string()),
        ("JANUA_RECOVERY_KEY".into(), recording.recovery_key.clone()),
    ];
    let arguments = ["-c".into(), format!("exec {command}")];
    Process::run(Command::new("sh"), variables, &arguments, home, Lines::default())
}

/// Checks everything that also a restore keeps.
async fn expect_accounts(recording: &Recording, node: &Node) {
    assert_eq!(Unchanged::read(node, &recording.organizations).await, recording.unchanged);
    node.api.login("grace@example.com", PASSWORD).await.expect_ok(200);
    let challenge = node.api.begin_passkey_login(json!({})).await;
    let signed = Authenticator::load(&recording.passkey).sign(&challenge);
    let login = node.api.complete_passkey_login(signed).await.expect_ok(200);
    assert_eq!(login.text_of("user.email"), "ada@example.com");
    let chain = node.manage(Method::GET, "/audit/verify", Value::Null).await.expect_ok(200);
    assert_eq!(chain.data()["valid"], true, "{}", chain.text);
}

/// The access tokens also need the signing keys of the old program.
async fn expect_sessions(recording: &Recording, node: &Node) {
    node.api.me(&recording.session.access).await.expect_ok(200);
    node.api.refresh(&recording.session.refresh).await.expect_ok(200);
    let client = client(recording, node);
    client.userinfo(&recording.offline.access).await.expect_http(200);
    client.refresh(&recording.offline.refresh).await.expect_http(200);
}

fn client(recording: &Recording, node: &Node) -> OAuthClient {
    let (id, secret) = recording.client.clone();
    OAuthClient { api: node.api.clone(), id, secret }
}

fn report(node: &Node) -> String {
    fs::read_to_string(node.data_dir().join("migration-report.txt")).expect("a report")
}

async fn mapping(organization: &Organization, node: &Node) -> Value {
    let mapping = organization.manage(node, Method::GET, "/role-mapping", Value::Null).await;
    mapping.expect_ok(200).data().clone()
}

async fn member(organization: &Organization, node: &Node, name: &str) -> Value {
    let mut members = organization.members(node).await.into_iter();
    members.find(|member| member["email"] == organization.email(name)).expect("a member")
}
