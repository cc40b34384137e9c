//! `janua users import --configuration`: a realm of Keycloak becomes a document for `janua apply`.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::PermissionsExt;

use janua_tests::Node;
use janua_tests::command::Janua;
use janua_tests::ldap::{self, ScriptedDirectory, user_dn};
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient, part};
use janua_tests::program::workspace;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

const SECRET: &str = "Zk3mP9aQEAGUZ8KqW2xv7NdR5tYb1LcH";

const NOTES: [&str; 13] = [
    "shop: redirect URI https://shop.example.com/*",
    "shop: password grant",
    "shop: mapper plan",
    "mobile: redirect URI /* stays refused",
    "payroll: secret",
    "payroll: its own browser flow",
    "wiki: left out",
    "bank: left out",
    "my app: left out",
    "corp: search of one level",
    "corp: trust of email addresses",
    "tickets: left out",
    "left to the directory: org_x",
];

#[tokio::test]
async fn a_realm_of_keycloak_becomes_a_document_that_applies() {
    let node = Node::start().await;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("realm.yaml");
    fs::write(&file, "").unwrap();
    let samples = workspace().join("tests/api/users/exports");
    let import = Janua::command(["users", "import", "--from", "keycloak", "--configuration"])
        .and(&file)
        .and(samples.join("keycloak-clients.json"))
        .and(samples.join("keycloak-realm.json"));
    let summary = import.against(&node).run().await.expect_success().stdout;
    for note in NOTES {
        assert!(summary.contains(note), "{note}: {summary}");
    }
    assert!(!summary.contains(SECRET) && !summary.contains("lantern"));
    assert!(fs::read_to_string(&file).unwrap().contains(SECRET));
    assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);

    Janua::command(["apply", "-f"]).and(&file).against(&node).run().await.expect_success();
    let export = answer(node.server(Method::GET, "/tenant/configuration")).await.expect_ok(200);
    let document = export.data();
    assert_eq!(document["clients"].as_object().unwrap().len(), 3);
    assert!(document["groups"]["staff/support"].is_object());
    assert_ne!(document["clients"]["mobile"]["firstParty"], true);
    assert_ne!(document["ldapConnections"]["corp"]["trustEmail"], true);
    assert!(document["clients"]["payroll"]["access"]["allow"].is_object());
    let filter = "(&(objectClass=person)(objectClass=user)(department=7))";
    for (pointer, expected) in [
        ("/clients/shop/redirectUris", json!(["https://shop.example.com/callback"])),
        ("/clients/shop/requirePkce", json!(true)),
        ("/clients/shop/subject", json!("formerId")),
        ("/clients/shop/accessTtl", json!(300)),
        ("/settings/registration", json!("closed")),
        ("/clients/shop/redirectPatterns", json!(["https://shop.example.com/*"])),
        ("/clients/mobile/grantTypes", json!(["authorization_code", "refresh_token"])),
        ("/clients/mobile/authMethod", json!("none")),
        ("/clients/mobile/enabled", json!(false)),
        ("/ldapConnections/corp/enabled", json!(false)),
        ("/ldapConnections/corp/users/filter", json!(filter)),
        ("/ldapConnections/corp/groups/baseDn", json!("OU=Apps,DC=corp")),
        ("/ldapConnections/corp/attributes/email", json!("userPrincipalName")),
    ] {
        assert_eq!(document.pointer(pointer), Some(&expected), "{pointer}");
    }
}

#[tokio::test]
async fn the_login_rules_of_a_realm_restrict_its_clients() {
    let node = Node::start().await;
    let directory = tempfile::tempdir().unwrap();
    let [input, output] = ["realm.json", "document.json"].map(|name| directory.path().join(name));
    let step = json!({ "flowAlias": "Browser - Conditional 2FA", "requirement": "REQUIRED" });
    let flows = json!([{ "alias": "forms", "authenticationExecutions": [step] }]);
    let step = json!({ "flowAlias": "forms", "requirement": "DISABLED" });
    let without_password = json!([{ "alias": "browser", "authenticationExecutions": [step] }]);
    for (field, value, access) in [
        ("browserFlow", json!("browser"), Value::Null),
        ("browserFlow", json!("staff only"), json!({ "allow": { "groups": [] } })),
        ("authenticationFlows", without_password, json!({ "allow": { "groups": [] } })),
        ("authenticationFlows", flows, json!({ "mfa": "required" })),
    ] {
        let realm = json!({ "realm": "r", "clients": [{ "clientId": "shop" }], field: value });
        fs::write(&input, realm.to_string()).unwrap();
        let import = Janua::command(["users", "import", "--from", "keycloak", "--dry-run"]);
        let import = import.and(&input).and("--configuration").and(&output);
        import.against(&node).run().await.expect_success();
        let document: Value = serde_json::from_slice(&fs::read(&output).unwrap()).unwrap();
        assert_eq!(document["clients"]["shop"]["access"], access, "{realm}");
        fs::remove_file(&output).unwrap();
    }
}

#[tokio::test]
async fn an_import_replaces_no_file_with_other_content() {
    let node = Node::start().await;
    let [realm, file] = ["realm.json", "realm.yaml"].map(|name| node.directory().join(name));
    fs::copy(workspace().join("tests/api/users/exports/keycloak-roles.json"), &realm).unwrap();
    let import = |option: &str| {
        let import = Janua::command(["users", "import", "--from", "keycloak", option]);
        import.and(&realm).against(&node)
    };
    for _ in 0..2 {
        import("--dry-run").and("--configuration").and(&file).run().await.expect_success();
    }
    let edited = fs::read_to_string(&file).unwrap() + "# Reviewed\n";
    fs::write(&file, &edited).unwrap();
    for option in ["--dry-run", "--overwrite"] {
        for path in [&file, &realm] {
            let refused = import(option).and("--configuration").and(path).run().await;
            refused.expect_failure(2, "other content");
        }
        import(option).and("--report").and(&realm).run().await.expect_failure(2, "would replace");
    }
    assert_eq!(fs::read_to_string(&file).unwrap(), edited);
    assert_eq!(node.manage(Method::GET, "/users", Value::Null).await.data()["totalCount"], 0);
    fs::write(&file, edited.replace("# Reviewed\n", "")).unwrap();
    import("--overwrite").and("--configuration").and(&file).run().await.expect_success();
}

/// `tests/long/migrations` compares all claims of this realm with those of a real Keycloak.
#[tokio::test]
async fn the_tokens_of_a_moved_realm_have_its_roles() {
    let node = Node::start().await;
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("realm.yaml");
    let realm = workspace().join("tests/api/users/exports/keycloak-roles.json");
    let tenant = node.manage(Method::GET, "/tenant", Value::Null).await.text_of("id");
    let import = Janua::command(["users", "import", "--from", "keycloak", "--configuration"]);
    import.and(&file).and(realm).against(&node).run().await.expect_success();
    let apply = Janua::command(["apply", "--tenant", &tenant, "-f"]).and(&file);
    apply.against(&node).run().await.expect_success();
    let client =
        |id: &str| OAuthClient { api: node.api.clone(), id: id.into(), secret: SECRET.into() };
    let callback = json!({ "allowedRedirectUris": [CALLBACK] });
    node.manage(Method::PATCH, "/clients/shop", callback).await.expect_ok(200);

    let users = node.manage(Method::GET, "/users?search=admin", Value::Null).await;
    let user = &users.data()["users"][0];
    assert_eq!(user["email"], Value::Null, "admin@localhost costs only the field");
    let path = format!("/users/{}", user["id"].as_str().unwrap());
    node.manage(Method::PATCH, &path, json!({ "password": PASSWORD })).await.expect_ok(200);
    let mut browser = Visitor::open(&node, "/ui/sign-in").await;
    browser.submit("/ui/sign-in", &[("email", "admin"), ("password", PASSWORD)]).await;
    let token = part(client("shop").tokens(&mut browser, "openid").await.member("access_token"), 1);
    let sorted = |list: &Value| {
        BTreeSet::from_iter(list.as_array().into_iter().flatten().filter_map(Value::as_str))
            .into_iter()
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(sorted(&token["realm_access"]["roles"]), "admin staff user");
    assert_eq!(sorted(&token["resource_access"]["api"]["roles"]), "read write");
    assert_eq!(sorted(&token["groups"]), "/staff/support");
    assert!(
        sorted(&token["aud"]).starts_with("api ") && token["resource_access"]["shop"].is_null()
    );
    assert!(token["preferred_username"] == "admin" && token["plan"] == "gold", "{token}");

    let limited = part(
        client("limited")
            .tokens(&mut browser, "openid groups organization")
            .await
            .member("access_token"),
        1,
    );
    assert_eq!(limited["resource_access"], json!({ "api": { "roles": ["read"] } }));
    assert!(limited["realm_access"].is_null() && limited["groups"].is_null(), "{limited}");
    assert_eq!(limited["scope"], "openid profile email");
    let own = client("reports").post("token", &[("grant_type", "client_credentials")]).await;
    let own = part(own.member("access_token"), 1);
    assert_eq!(own["resource_access"], json!({ "api": { "roles": ["read"] } }));
}

#[tokio::test]
async fn the_groups_of_a_directory_keep_their_roles_and_follow_its_changes() {
    let node = ldap::start_node().await;
    let directory = ScriptedDirectory::start().await;
    ["ada", "eve"].into_iter().for_each(|name| directory.add_user(name));
    directory.add_group("staff", &[user_dn("eve")]);
    directory.add_group("role:realm:root", &[user_dn("eve")]);
    let connection = directory.connection();
    let config = json!({
        "vendor": ["ad"], "connectionUrl": connection["urls"], "searchScope": ["2"],
        "bindDn": [ldap::BIND_DN], "bindCredential": [ldap::BIND_PASSWORD],
        "usersDn": [connection["users"]["baseDn"]],
    });
    let mapper = json!({ "providerId": "group-ldap-mapper", "config": { "groups.dn": [connection["groups"]["baseDn"]] } });
    let mappers = json!({ "org.keycloak.storage.ldap.mappers.LDAPStorageMapper": [mapper] });
    let provider = json!({ "id": "corp", "name": "corp", "providerId": "ldap", "config": config, "subComponents": mappers });
    let ada = json!({
        "id": "former", "username": "ada", "email": "ada@corp.example", "groups": ["/staff", "/chess"], "enabled": true,
        "federationLink": "corp", "attributes": { "LDAP_ID": ["00616461-0000-0000-0000-000000000000"] },
    });
    let realm = json!({
        "realm": "works", "users": [ada], "roles": { "realm": [{ "name": "employee" }, { "name": "payer" }] },
        "groups": [
            { "name": "staff", "realmRoles": ["employee"] },
            { "name": "finance", "subGroups": [{ "name": "staff", "realmRoles": ["payer"] }] },
        ],
        "clients": [{ "clientId": "shop", "secret": SECRET, "redirectUris": [CALLBACK] }],
        "components": { "org.keycloak.storage.UserStorageProvider": [provider] },
    });
    let [input, file] = ["realm.json", "realm.yaml"].map(|name| node.directory().join(name));
    fs::write(&input, realm.to_string()).unwrap();
    let import = Janua::command(["users", "import", "--from", "keycloak", "--configuration"]);
    let local = "--local-group=chess";
    import.and(&file).and(&input).and(local).against(&node).run().await.expect_success();
    let chess = node.manage(Method::GET, "/groups?search=chess", Value::Null).await;
    assert_eq!(chess.data()["groups"][0]["memberCount"], 1);
    Janua::command(["apply", "-f"]).and(&file).against(&node).run().await.expect_success();
    let shop = OAuthClient { api: node.api.clone(), id: "shop".into(), secret: SECRET.into() };
    let token = async |name| {
        let mut browser = Visitor::open(&node, "/ui/sign-in").await;
        browser.submit("/ui/sign-in", &[("email", name), ("password", ldap::PASSWORD)]).await;
        part(shop.tokens(&mut browser, "openid").await.member("access_token"), 1)
    };
    let ada = token("ada").await;
    let eve = token("eve").await;
    assert!(ada["sub"] == "former" && ada["realm_access"].is_null(), "{ada}");
    let roles = ["employee", "default-roles-works", "offline_access", "uma_authorization"];
    let held = eve["realm_access"]["roles"].as_array().unwrap().iter().filter_map(Value::as_str);
    assert_eq!(BTreeSet::from_iter(held), BTreeSet::from(roles));

    let promote = Janua::command(["group", "add", "role:realm:payer", "ada"]);
    promote.against(&node).run().await.expect_success();
    let import = Janua::command(["users", "import", "--from", "keycloak", local]).and(&input);
    let report = import.against(&node).run().await.stdout;
    assert_eq!(report.matches("differs: former").count(), 1, "{report}");
}
