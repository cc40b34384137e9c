//! `janua ldap …`, with the commands of `docs/guides/ldap.md`.

use janua_tests::command::Janua;
use janua_tests::ldap::{self, BIND_DN, BIND_PASSWORD, PASSWORD, ScriptedDirectory, user_dn};

#[tokio::test]
async fn the_commands_of_the_guide_lead_to_a_login_and_confirm_a_held_run() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    let leavers: Vec<_> = (0..11).map(|number| format!("user{number}")).collect();
    leavers.iter().for_each(|name| directory.add_user(name));
    directory.add_user("ada");
    let file = |name: &str, password: &str| {
        let path = node.directory().join(name);
        std::fs::write(&path, format!("{password}\n")).unwrap();
        path.display().to_string()
    };
    let run = async |line: &str| Janua::command(line.split_whitespace()).against(&node).run().await;
    let guide = include_str!("../../docs/guides/ldap.md")
        .replace("\\\n", "")
        .replace("ldaps://dc1.corp.example", directory.connection()["urls"][0].as_str().unwrap())
        .replace("janua@corp.example", BIND_DN)
        .replace("service.txt", &file("service", BIND_PASSWORD))
        .replace("ada.txt", &file("ada", PASSWORD));
    for line in guide.lines().filter_map(|line| line.strip_prefix("janua ")) {
        run(line).await.expect_success();
    }
    let shown = run("ldap get corp --json").await.expect_success().json();
    assert_eq!(ldap::last_run(&node, shown["id"].as_str().unwrap()).await["created"], 12);
    ldap::log_in(&node, "ada").await.expect_ok(200);
    let wrong = run(&format!("ldap test Corp ada --password-file {}", file("ada", "wrong"))).await;
    assert!(wrong.code == Some(1) && wrong.stdout.contains("FAILED"), "{}", wrong.stderr);

    leavers.iter().for_each(|name| directory.remove(&user_dn(name)));
    let held = run("ldap sync Corp").await;
    let (_, id) = held.stderr.split_once("--confirm ").expect("a held run");
    let confirmed = run(&format!("ldap sync Corp --json --confirm {id}")).await.expect_success();
    assert_eq!(confirmed.json()["suspended"], 11);
    run("ldap delete Corp").await.expect_success();
    assert_eq!(run("ldap list").await.stdout, "No directory is connected.\n");
}
