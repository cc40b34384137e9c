//! The commands that manage tenants, against a running node.

use janua_tests::Node;
use janua_tests::command::{Done, Janua};
use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use reqwest::Method;
use serde_json::{Value, json};

/// Runs a command whose arguments contain no spaces.
async fn run(node: &Node, line: &str) -> Done {
    Janua::command(line.split(' ')).against(node).run().await
}

async fn text(node: &Node, line: &str) -> String {
    run(node, line).await.expect_success().stdout
}

async fn object(node: &Node, line: &str) -> Value {
    run(node, &format!("{line} --json")).await.expect_success().json()
}

/// True if a line of the text begins with these words.
fn has_row(text: &str, words: &[&str]) -> bool {
    text.lines().any(|line| line.split_whitespace().collect::<Vec<_>>().starts_with(words))
}

#[tokio::test]
async fn a_tenant_is_listed_shown_and_changed_by_its_slug() {
    let node = Node::start().await;
    let id = node.create_tenant("acme").await;
    let secret = node.directory().join("secret");
    std::fs::write(&secret, "the-client-secret\n").unwrap();
    let line = format!(
        "tenant set acme --name Acme registration=invite settings.tokens.accessTtl=10min \
         auditRetentionDays=2weeks lockout.window=60 mail.brand=3M \
         redirectUrls=[\"https://app.example/cb\"] oauth.google.clientId=\"42\" \
         oauth.google.clientSecret=@{}",
        secret.display()
    );
    let updated = text(&node, &line).await;
    assert!(has_row(&updated, &["settings.tokens.accessTtl", "600"]), "{updated}");
    for row in [
        ["settings.auditRetentionDays", "14"],
        ["settings.lockout.window", "60"],
        ["settings.mail.brand", "3M"],
    ] {
        assert!(has_row(&updated, &row), "{updated}");
    }
    assert!(!updated.contains("the-client-secret"), "{updated}");
    let acme = object(&node, "tenant get acme").await;
    assert_eq!([&acme["id"], &acme["name"]], [&id, "Acme"]);
    assert_eq!(acme["settings"]["redirectUrls"], json!(["https://app.example/cb"]));
    assert_eq!(acme["settings"]["oauth"]["google"]["clientId"], "42");
    let shown = text(&node, &format!("tenant get {id}")).await;
    assert!(has_row(&shown, &["settings.registration", "invite"]), "{shown}");
    let reset = object(&node, "tenant set acme registration=null name=2026").await;
    assert_eq!([&reset["settings"]["registration"], &reset["name"]], ["open", "2026"]);

    let list = text(&node, "tenant list").await;
    assert!(
        has_row(&list, &["acme", &id, "active", "0"]) && has_row(&list, &["default"]),
        "{list}"
    );
    let found = object(&node, "tenant list --search acm").await;
    let mut expected = reset;
    for rate in ["requestsPerSecond", "writesPerSecond"] {
        expected[rate] = found["tenants"][0][rate].clone();
    }
    assert_eq!(found["tenants"], json!([expected]));
}

#[tokio::test]
async fn a_mistaken_change_of_a_tenant_is_named_and_changes_nothing() {
    let node = Node::start().await;
    let before = object(&node, "tenant get default").await;
    for (changes, code, words) in [
        ("registraton=closed", 1, "settings.registraton"),
        ("registraton=null", 1, "settings.registraton"),
        ("oauth.google.client=null", 1, "settings.oauth.google.client"),
        ("tokens.accessTtl=long", 1, "settings.tokens.accessTtl"),
        ("auditRetentionDays=12h", 2, "whole number of days"),
        ("tokens=null tokens.accessTtl=600", 2, "would overwrite settings.tokens"),
        ("redirectUrls=[https://app.example]", 2, "not JSON"),
        ("registration", 2, "KEY=VALUE"),
        ("oauth.microsoft.issuer=", 2, "the value is empty"),
        ("terms.version=@/dev/null", 2, "/dev/null is empty"),
    ] {
        let line = format!("tenant set default --json name=Changed {changes}");
        run(&node, &line).await.expect_failure(code, words);
    }
    run(&node, "tenant set default --json").await.expect_failure(2, "KEY=VALUE");
    assert_eq!(object(&node, "tenant get default").await, before);
}

#[tokio::test]
async fn every_command_accepts_a_slug_and_names_an_unknown_one() {
    let node = Node::start().await;
    node.create_tenant("acme").await;
    for command in [
        "tenant get",
        "tenant set --name Acme",
        "key create --type publishable --tenant",
        "client create Grafana --redirect-uri https://app.example/cb --tenant",
        "client list --tenant",
        "application list --tenant",
        "users list --tenant",
        "webhook list --tenant",
        "admin link sam@example.com --tenant",
    ] {
        run(&node, &format!("{command} acme")).await.expect_success();
        run(&node, &format!("{command} acne")).await.expect_failure(1, "slug \"acne\"");
    }
}

#[tokio::test]
async fn a_user_is_suspended_reactivated_and_reset_by_address_or_id() {
    let node = Node::start().await;
    let ada = node.register("ada").await;
    // A stranger may choose the id of another user as a name.
    let stranger = json!({ "email": "eve@example.com", "firstName": ada.id });
    answer(node.server(Method::POST, "/users").json(&stranger)).await.expect_ok(201);
    ada.enrol_app().await;
    let shown = text(&node, "users get ADA@example.com").await;
    assert!(
        has_row(&shown, &["id", &ada.id]) && has_row(&shown, &["mfaEnabled", "true"]),
        "{shown}"
    );

    assert_eq!(object(&node, &format!("users reset-mfa {}", ada.id)).await["mfaEnabled"], false);
    assert!(text(&node, "users suspend ada@example.com").await.contains("janua users reactivate"));
    ada.guess(&ada.password).await.expect_error(403, "account_suspended");
    let suspended = text(&node, "users list --status suspended").await;
    assert!(has_row(&suspended, &[&ada.id, &ada.email, "suspended", "off"]), "{suspended}");
    assert!(!suspended.contains("eve@"), "{suspended}");
    text(&node, "users reactivate ada@example.com").await;
    let required = object(&node, "users require ada@example.com set_password").await;
    assert_eq!(required["requiredActions"][0], "set_password");
    text(&node, "users require ada@example.com").await;
    text(&node, "users welcome ada@example.com").await;
    assert!(node.mail_to(&ada.email).await.subject.starts_with("Welcome"));
    ada.log_in().await;

    text(&node, "users delete ada@example.com").await;
    for user in [&ada.id, &ada.email] {
        let done = run(&node, &format!("users suspend {user}")).await;
        done.expect_failure(1, &format!("has no user {user}"));
    }
}

#[tokio::test]
async fn a_reset_ends_the_password_and_the_sessions_of_a_user() {
    let node = Node::start().await;
    let ada = node.register("ada").await;
    assert!(text(&node, "users reset ada@example.com").await.starts_with("Reset ada@example.com."));
    ada.session.expect_revoked().await;
    ada.guess(&ada.password).await.expect_error(401, "invalid_credentials");
    assert_eq!(object(&node, &format!("users reset {}", ada.id)).await["hasPassword"], false);
}

#[tokio::test]
async fn the_commands_for_keys_name_the_privileged_ones() {
    let node = Node::start().await;
    assert!(text(&node, "key create --help").await.contains("users:impersonate, users:write"));
    for (scope, privileged) in [("users:read", "no"), ("users:*", "yes")] {
        let create = format!("key create --tenant default --type secret --scope {scope}");
        assert_eq!(text(&node, &create).await.contains("is privileged"), privileged == "yes");
        let id = object(&node, &create).await["id"].as_str().unwrap().to_owned();
        let list = text(&node, "key list --tenant default").await;
        assert!(has_row(&list, &[&id, "secret", privileged]), "{list}");
    }
}

#[tokio::test]
async fn a_list_contains_all_pages_and_no_control_characters() {
    let node = Node::start().await;
    let line = |number| format!("{}\n", json!({ "email": format!("user+{number}@example.com") }));
    let import = node.server(Method::POST, "/users/import");
    let import = import.header("Content-Type", "application/x-ndjson");
    answer(import.body((0..230).map(line).collect::<String>())).await.expect_ok(200);
    for (flags, count, has_more) in
        [("", 230, false), (" --limit 120", 120, true), (" --search user+1", 111, false)]
    {
        let list = object(&node, &format!("users list{flags}")).await;
        let ids = list["users"].as_array().unwrap().iter().map(|user| user["id"].to_string());
        assert_eq!(ids.collect::<std::collections::HashSet<_>>().len(), count, "{flags}");
        assert_eq!(list["hasMore"], has_more, "{flags}");
    }

    let metadata = json!({ "\u{1b}[2J": "\u{1b}]0;title\u{7}", "list": ["\u{9b}2J"] });
    let eve = json!({ "email": "eve@example.com", "metadata": metadata });
    answer(node.server(Method::POST, "/users").json(&eve)).await.expect_ok(201);
    for line in ["users get eve@example.com", "users get eve@example.com --json"] {
        let shown = text(&node, line).await;
        assert!(shown.contains(r"\u001b]0;title") && shown.contains(r"\u009b2J"), "{shown}");
        assert!(!shown.contains(|one: char| one.is_control() && one != '\n'), "{shown:?}");
    }
}

#[tokio::test]
async fn the_list_of_webhooks_shows_their_status_and_no_secret() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    assert!(text(&node, "webhook list").await.contains("no webhooks"));
    let created =
        object(&node, "webhook create http://127.0.0.1:9/hook --event user.deleted").await;
    let id = created["id"].as_str().unwrap();
    let list = text(&node, "webhook list").await;
    let row = [id, "active", "0", "-", "http://127.0.0.1:9/hook", "user.deleted"];
    assert!(has_row(&list, &row), "{list}");
    let list = object(&node, "webhook list").await;
    assert_eq!(list["webhooks"][0]["id"], id);
    assert!(!list.to_string().contains(created["secret"].as_str().unwrap()));
}

#[tokio::test]
async fn groups_organizations_clients_and_hooks_are_managed_by_their_names() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let ada = json!({ "email": "ada@example.com", "emailVerified": true });
    node.manage(Method::POST, "/users", ada).await.expect_ok(201);
    node.manage(Method::POST, "/users", json!({ "email": "eve@example.com" })).await.expect_ok(201);
    let file = node.directory().join("claims.json");
    std::fs::write(&file, r#"[{"name": "teams", "value": "user.groups"}]"#).unwrap();
    let update = format!(
        "client update wiki --allow-group ops access.mfa=required --claims {}",
        file.display()
    );
    let create = "client create Wiki --client-id wiki --redirect-uri https://wiki.example/cb";
    let issuer = object(&node, "trusted-issuer create http://127.0.0.1:1").await;
    let issuer = issuer["id"].as_str().unwrap();
    let job = "client create Job --auth-method federated_jwt --grant-type client_credentials";
    for (line, field, expected) in [
        (
            "client create Blog --forward-auth https://blog.example/ --allow-everybody",
            "/forwardAuth/origin",
            json!("https://blog.example"),
        ),
        (
            "client create Shop --client-id shop --sdk https://shop.example/ --callback-path /back",
            "/callback",
            json!("https://shop.example/back"),
        ),
        ("group create Staff --external-id 7", "/externalId", json!("7")),
        ("group update staff name=ops", "/name", json!("ops")),
        ("group add ops ada@example.com", "/effective", json!(true)),
        ("group get ops", "/memberCount", json!(1)),
        ("group members ops", "/members/0/email", json!("ada@example.com")),
        ("group list --user ada@example.com", "/groups/0/name", json!("ops")),
        ("group create all", "/memberOf", json!([])),
        ("group update ops --member-of all", "/name", json!("ops")),
        ("group list --user ada@example.com", "/groups/1/inherited", json!(true)),
        ("organization create Acme --slug corp", "/slug", json!("corp")),
        ("organization update corp plan=pro", "/plan", json!("pro")),
        ("member add corp ada@example.com", "/role", json!("member")),
        ("member set-role corp ada@example.com admin", "/role", json!("admin")),
        ("member list corp", "/members/0/role", json!("admin")),
        ("member remove corp ada@example.com", "/removed", json!(true)),
        ("organization get corp", "/memberCount", json!(0)),
        ("organization delete corp", "/deleted", json!(true)),
        ("organization list", "/organizations", json!([])),
        ("hook set login http://127.0.0.1:1/ --disabled", "/enabled", json!(false)),
        ("hook rotate-secret login", "/point", json!("login")),
        ("hook list", "/hooks/0/onFailure", json!("deny")),
        (&format!("{job} --workload {issuer}=a=b"), "/federation/0/subject", json!("a=b")),
        (&format!("trusted-issuer update {issuer} --max-ttl 60"), "/maxTtl", json!(60)),
        (&format!("trusted-issuer delete {issuer}"), "/deleted", json!(true)),
        ("trusted-issuer list", "/trustedIssuers", json!([])),
        (create, "/clientId", json!("wiki")),
        (&update, "/access/mfa", json!("required")),
        ("client check wiki ada@example.com", "/reason", json!("mfa_required")),
        ("client preview wiki ada@example.com", "/claims/teams", json!(["ops", "all"])),
    ] {
        assert_eq!(object(&node, line).await.pointer(field), Some(&expected), "{line}");
    }
    for (line, code, words) in [
        ("member set-role corp eve@example.com admin", 1, "is not verified"),
        ("member add corp eve@example.com", 1, "is not verified"),
        ("organization create Acme --owner eve@example.com", 1, "is not verified"),
        ("client update wiki --allow-user eve@example.com", 1, "is not verified"),
        ("group get op", 1, "has no group op"),
        ("client update wiki acess.mfa=optional", 1, "acess is not known"),
        ("client update wiki", 2, "KEY=VALUE"),
        ("client create Docs --forward-auth https://docs.example", 2, "--allow-everybody"),
        ("organization update corp mfaRequired=true", 2, "settings.mfaRequired"),
        ("hook test login", 1, "the hook has failed"),
    ] {
        run(&node, line).await.expect_failure(code, words);
    }
    for (line, row) in [
        ("group remove ops ada@example.com", ["Removed", "ada@example.com"]),
        ("client check wiki ada@example.com", ["granted", "false"]),
        ("client rotate-secret shop", ["secret", "key"]),
        ("client get wiki", ["access.mfa", "required"]),
        ("group delete ops", ["Deleted", "the"]),
        ("hook delete login", ["Deleted", "the"]),
    ] {
        assert!(has_row(&text(&node, line).await, &row), "{line}");
    }
}

#[tokio::test]
async fn the_removal_of_a_member_says_if_the_user_still_inherits_the_group() {
    let node = Node::start().await;
    text(&node, "users create ada@example.com").await;
    text(&node, "group create admins").await;
    text(&node, "group create ops --member-of admins").await;
    text(&node, "group add ops ada@example.com").await;

    let remove = "group remove admins ada@example.com";
    let output = text(&node, remove).await;
    assert!(output.contains("still inherits admins from ops"), "{output}");
    assert_eq!(object(&node, remove).await["inherited"], true);

    text(&node, "group remove ops ada@example.com").await;
    assert_eq!(object(&node, remove).await["inherited"], false);
}

#[tokio::test]
async fn a_created_user_signs_in_and_is_invited_with_a_tenant_role() {
    let node = Node::start().await;
    let file = node.directory().join("password");
    std::fs::write(&file, format!("{PASSWORD}\n")).unwrap();
    let create = "users create ada@example.com --email-verified --password-file";
    assert_eq!(object(&node, &format!("{create} {}", file.display())).await["emailVerified"], true);
    node.api.login("ada@example.com", PASSWORD).await.expect_ok(200);

    text(&node, "tenant set default applicationUrl=https://app.example").await;
    text(&node, "organization create Acme --slug acme").await;
    text(&node, "role create clerk --permission billing:read,billing:write").await;
    text(&node, "role update clerk name=Accountant").await;
    let list = text(&node, "role list").await;
    assert!(has_row(&list, &["clerk", "Accountant", "billing:read,billing:write"]), "{list}");
    let invite = "member invite acme ada@example.com --role clerk --redirect-url";
    let invited = object(&node, &format!("{invite} https://app.example/a")).await;
    assert_eq!([&invited["role"], &invited["redirectUrl"]], ["clerk", "https://app.example/a"]);

    run(&node, "role update clerk key=other").await.expect_failure(2, "key cannot be set");
    run(&node, "role update .. name=Other --json").await.expect_failure(2, "must be a key");
    text(&node, "role delete clerk").await;
    assert_eq!(object(&node, "role list").await["roles"], json!([]));
}
