//! The habits of directory products, and the first day of a connection. `tests/long/directories` has the real servers.

use janua_tests::Node;
use janua_tests::ldap::{self, ScriptedDirectory, group_dn, log_in, user_dn};
use janua_tests::node::answer;
use reqwest::Method;
use serde_json::{Value, json};

use super::runs::groups;

#[tokio::test]
async fn active_directory_accepts_each_name_of_a_user() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    directory.add_user("ada");
    directory.set(&user_dn("ada"), "mail", &["a.quill@mail.example"]);
    directory.set(&user_dn("ada"), "userPrincipalName", &["quill@upn.example"]);
    ldap::connect(&node, directory.connection()).await;
    let log_in = async |node: &Node, name: &str| {
        let field = if name.contains('@') { "email" } else { "username" };
        node.api.post("/auth/login", json!({ field: name, "password": ldap::PASSWORD })).await
    };
    for name in ["quill@upn.example", "ada@corp.example", r"CORP\ada"] {
        log_in(&node, name).await.expect_ok(200);
    }
    directory.set(&user_dn("ada"), "msDS-PrincipalName", &[r"HQ\ada"]);
    log_in(&node, r"hq\Ada").await.expect_ok(200);
    for name in [r"OTHER\ada", "ada@other.example"] {
        log_in(&node, name).await.expect_error(401, "invalid_credentials");
    }
}

#[tokio::test]
async fn a_password_that_must_change_gives_no_session() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    directory.add_user("ada");
    let ada = user_dn("ada");
    let mut body = directory.connection();
    body["preset"] = json!("freeIpa");
    body["users"]["filter"] = json!("(objectClass=user)");
    body["attributes"] = json!({ "id": "objectGUID", "username": "sAMAccountName" });
    ldap::connect(&node, body).await;
    for (name, expired, valid) in [
        ("pwdReset", "TRUE", "FALSE"),
        ("krbPasswordExpiration", "20200101000000Z", "29990101000000Z"),
    ] {
        directory.set(&ada, name, &[expired]);
        log_in(&node, "ada").await.expect_error(403, "password_expired");
        directory.set(&ada, name, &[valid]);
        log_in(&node, "ada").await.expect_ok(200);
    }
    for code in [19, 53] {
        directory.answer_binds(&ada, Some((code, "Contact the system administrator")));
        log_in(&node, "ada").await.expect_error(401, "invalid_credentials");
    }
}

#[tokio::test]
async fn the_second_entry_with_an_email_address_has_none() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    let settings = json!({ "settings": { "usernames": { "emailOptional": true } } });
    node.manage(Method::PATCH, "/tenant", settings).await.expect_ok(200);
    ["ada", "ada-admin"].into_iter().for_each(|name| directory.add_user(name));
    directory.set(&user_dn("ada-admin"), "mail", &["ada@corp.example"]);
    ldap::connect(&node, directory.connection()).await;
    for (name, email) in [("ada", json!("ada@corp.example")), ("ada-admin", Value::Null)] {
        assert_eq!(log_in(&node, name).await.expect_ok(200).data()["user"]["email"], email);
    }
}

#[tokio::test]
async fn an_imported_account_waits_for_the_entry_with_its_id() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    ["ada", "eve"].into_iter().for_each(|name| directory.add_user(name));
    directory.set(&user_dn("ada"), "mail", &["new@corp.example"]);
    directory.set(&user_dn("eve"), "mail", &["old@corp.example"]);
    let line = |id: &str, email: &str| json!({ "externalId": id, "email": email, "ldapId": "00616461-0000-0000-0000-000000000000" });
    let lines =
        format!("{}\n{}", line("former", "old@corp.example"), line("twin", "a@corp.example"));
    let import = node.server(Method::POST, "/users/import?report=true");
    let imported = answer(import.header("Content-Type", "application/x-ndjson").body(lines)).await;
    assert_eq!([&imported.data()["imported"], &imported.data()["failed"]], [1, 1]);
    let mut body = directory.connection();
    body["trustEmail"] = json!(true);
    ldap::connect(&node, body).await;
    let user = log_in(&node, "ada").await.expect_ok(200).data()["user"].clone();
    assert_eq!(user["id"], imported.data()["results"][0]["id"]);
    assert_eq!(user["email"], "new@corp.example");
}

#[tokio::test]
async fn one_document_creates_a_connection_and_admits_its_future_group() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    ["ada", "eve"].into_iter().for_each(|name| directory.add_user(name));
    directory.add_group("staff", &[user_dn("ada")]);
    directory.add_group("staff2", &[user_dn("eve")]);
    directory.set(&group_dn("staff2"), "cn", &["staff"]);
    let apply = async |group: &str| {
        let access = json!({ "allow": { "groups": [group] } });
        let wiki =
            json!({ "name": "Wiki", "redirectUris": ["https://wiki.example/"], "access": access });
        let connections = json!({ "Corp": directory.connection() });
        let document = json!({ "ldapConnections": connections, "clients": { "wiki": wiki } });
        node.manage(Method::PUT, "/tenant/configuration", document).await
    };
    apply("staff").await.expect_ok(200);
    let all = node.manage(Method::GET, "/ldap-connections", Value::Null).await;
    let id =
        all.data().as_object().unwrap().values().find_map(|list| list[0]["id"].as_str()).unwrap();
    ldap::last_run(&node, id).await;
    ldap::synchronize(&node, id).await;
    let client = node.manage(Method::GET, "/clients/wiki", Value::Null).await;
    let group = client.data()["access"]["allow"]["groupIds"][0].as_str().unwrap();
    let ada = log_in(&node, "ada").await.expect_ok(200).text_of("user.id");
    log_in(&node, "eve").await.expect_ok(200);
    let members = node.manage(Method::GET, &format!("/groups/{group}/members"), Value::Null).await;
    assert!(members.text.contains(&ada), "{}", members.text);
    assert_eq!(groups(&node).await, json!({ "staff": 1 }));
    assert_eq!(apply("staff").await.expect_ok(200).data()["changes"], json!([]));
    apply("stuff").await.expect_error(400, "validation_error");
}

#[tokio::test]
async fn a_login_reads_more_groups_than_the_size_limit_of_a_search() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    directory.add_user("ada");
    ldap::connect(&node, directory.connection()).await;
    (0..25).for_each(|number| directory.add_group(&format!("g{number}"), &[user_dn("ada")]));
    log_in(&node, "ada").await.expect_ok(200);
    let all = node.manage(Method::GET, "/groups?limit=100", Value::Null).await;
    assert_eq!(all.data()["groups"].as_array().unwrap().len(), 25);
}
