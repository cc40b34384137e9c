//! The settings of LDAP connections, and their test.

use janua_state::frame::merge_patch::merge;
use janua_tests::Node;
use janua_tests::ldap::{self, BIND_PASSWORD, PASSWORD, ScriptedDirectory, Slapd, user_dn};
use reqwest::Method;
use serde_json::{Value, json};

#[tokio::test]
async fn a_connection_has_valid_settings_and_keeps_its_password_to_itself() {
    let node = Node::with("outbound.ldap_networks", "127.0.0.0/8").start().await;
    let directory = ScriptedDirectory::start().await;
    let path = format!("/ldap-connections/{}", ldap::connect(&node, directory.connection()).await);
    for (change, field) in [
        (json!({ "urls": ["ldaps://evil.example"] }), "bindPassword"),
        (json!({ "bindDn": "cn=other" }), "bindPassword"),
        (json!({ "bindPassword": "" }), "bindPassword"),
        (json!({ "urls": ["ldaps://10.0.0.1"], "bindPassword": "x" }), "urls"),
        (json!({ "urls": [] }), "urls"),
        (json!({ "caCertificate": "text" }), "caCertificate"),
        (json!({ "users": { "filter": "(uid=" } }), "users.filter"),
        (json!({ "groups": { "fliter": "(cn=*)" } }), "groups.fliter"),
        (json!({ "attributes": { "id": "mail" } }), "attributes.id"),
        (
            json!({ "attributes": { "appMetadata": { "a": "userPassword" } } }),
            "attributes.appMetadata",
        ),
        (json!({ "attributes": { "lastName": "userPassword;binary" } }), "attributes.lastName"),
        (json!({ "attributes": { "lastName": "2.5.4.35" } }), "attributes.lastName"),
        (json!({ "syncInterval": 0 }), "syncInterval"),
    ] {
        let refused = node.manage(Method::PATCH, &path, change).await;
        assert_eq!(
            refused.expect_error(400, "validation_error").body["error"]["details"][0]["field"],
            field
        );
    }
    let change = json!({ "preset": "openLdap", "groups": null });
    let changed = node.manage(Method::PATCH, &path, change).await.expect_ok(200);
    assert!(changed.text_of("attributes.id") == "entryUUID" && changed.data()["groups"].is_null());
    node.manage(Method::PATCH, &path, changed.data().clone()).await.expect_ok(200);
    for status in [201, 201, 201, 201, 400] {
        node.manage(Method::POST, "/ldap-connections", directory.connection())
            .await
            .expect_http(status);
    }
    node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    node.manage(Method::GET, &path, Value::Null).await.expect_http(404);
    let list = node.manage(Method::GET, "/ldap-connections", Value::Null).await;
    assert_eq!(list.data()["connections"].as_array().map(Vec::len), Some(4));
    assert!(!list.text.contains(BIND_PASSWORD) && !list.text.contains("bindPassword"));
}

#[tokio::test]
#[ignore = "needs slapd"]
async fn each_failed_step_of_a_test_at_slapd_names_what_to_change() {
    let (node, slapd) = tokio::join!(ldap::start_node(), Slapd::start());
    slapd.add_user("ada");
    slapd.add_group("staff", &[user_dn("ada")]);
    let tls = [format!("ldaps://localhost:{}", slapd.tls_port)];
    let nowhere = "ou=x,dc=corp,dc=example";
    for (change, password, failed, text) in [
        (json!({ "urls": tls, "caCertificate": slapd.certificate }), PASSWORD, "", "staff"),
        (json!({ "urls": ["ldap://127.0.0.1:1"] }), PASSWORD, "connect", "urls"),
        (json!({ "urls": tls }), PASSWORD, "TLS", "caCertificate"),
        (json!({ "bindPassword": "wrong" }), PASSWORD, "bind", "bindPassword"),
        (json!({}), "wrong", "bind", "Check password"),
        (json!({ "users": { "baseDn": nowhere } }), PASSWORD, "search", "users.baseDn"),
        (json!({ "attributes": { "username": "sn" } }), PASSWORD, "search", "attributes.username"),
        (json!({ "attributes": { "id": "objectGUID" } }), PASSWORD, "attributes", "attributes.id"),
        (json!({ "attributes": { "email": "sn" } }), PASSWORD, "attributes", "attributes.email"),
        (json!({ "groups": { "baseDn": nowhere } }), PASSWORD, "groups", "groups.baseDn"),
    ] {
        let mut body = slapd.connection();
        merge(&mut body, &change);
        body["enabled"] = false.into();
        let created = node.manage(Method::POST, "/ldap-connections", body).await.expect_ok(201);
        let path = format!("/ldap-connections/{}", created.text_of("id"));
        let user = json!({ "username": "ada", "password": password });
        let test = node.manage(Method::POST, &format!("{path}/test"), user).await.expect_ok(200);
        let step = test.data()["steps"].as_array().unwrap().iter().find(|step| step["ok"] == false);
        assert_eq!(step.map_or("", |step| step["name"].as_str().unwrap()), failed, "{}", test.text);
        assert!(test.text.contains(text), "{}", test.text);
        node.manage(Method::DELETE, &path, Value::Null).await.expect_ok(200);
    }
    assert_eq!(node.manage(Method::GET, "/users", Value::Null).await.data()["users"], json!([]));
}

#[tokio::test]
async fn a_configured_connection_keeps_its_password_to_itself() {
    const PATH: &str = "/tenant/configuration";
    let (node, directory) = tokio::join!(ldap::start_node(), ScriptedDirectory::start());
    let document = |change: Value| {
        let mut connection = directory.connection();
        merge(&mut connection, &change);
        json!({ "source": "git", "ldapConnections": { "Corp": connection } })
    };
    node.manage(Method::PUT, PATH, document(json!({ "bindPassword": null })))
        .await
        .expect_http(400);
    node.manage(Method::PUT, PATH, document(json!({}))).await.expect_ok(200);
    for (change, status, fields) in [
        (json!({}), 200, Value::Null),
        (json!({ "bindPassword": null, "urls": ["ldaps://evil.example"] }), 400, Value::Null),
        (json!({ "bindPassword": null, "trustEmail": true }), 200, json!(["trustEmail"])),
        (json!({}), 200, json!(["trustEmail"])),
        (json!({ "bindPassword": "other" }), 200, json!(["bindPassword"])),
    ] {
        let applied = node.manage(Method::PUT, PATH, document(change)).await.expect_http(status);
        assert_eq!(applied.data()["changes"][0]["fields"], fields);
    }
    let exported = node.manage(Method::GET, PATH, Value::Null).await.text;
    assert!(exported.contains("bindDn") && !exported.contains("bindPassword"));

    let list = node.manage(Method::GET, "/ldap-connections", Value::Null).await;
    let listed = &list.data()["connections"][0];
    assert_eq!(listed["managedBy"], "git");
    let path = format!("/ldap-connections/{}", listed["id"].as_str().unwrap());
    for (method, body, status) in [
        (Method::PATCH, json!({ "trustEmail": true }), 409),
        (Method::PATCH, json!({ "bindPassword": BIND_PASSWORD }), 200),
        (Method::PATCH, json!({ "enabled": false }), 200),
        (Method::PATCH, json!({ "enabled": true }), 409),
        (Method::DELETE, Value::Null, 409),
    ] {
        node.manage(method, &path, body).await.expect_http(status);
    }
    node.manage(Method::PUT, &format!("{PATH}?allowDelete=true"), json!({ "source": "git" }))
        .await
        .expect_ok(200);
    node.manage(Method::GET, &path, Value::Null).await.expect_http(404);
}

#[tokio::test]
async fn the_backend_of_a_full_tenant_starts_no_run() {
    let (node, directory) = tokio::join!(ldap::start_node(), ScriptedDirectory::start());
    let id = ldap::connect(&node, directory.connection()).await;
    node.set_quota(1).await;
    let start = node.server(Method::POST, &format!("/ldap-connections/{id}/sync"));
    janua_tests::node::answer(start.json(&json!({}))).await.expect_error(409, "quota_exceeded");
}
