//! `janua apply` and `janua export`.

use janua_tests::command::Janua;
use janua_tests::node::{Node, answer};
use reqwest::Method;
use serde_json::json;

const SECRET: &str = "hush-0123456789abcdef0123456789abcdef";

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";

const ACME: &str = "\
tenant: acme
groups: {staff: {}}
clients:
  wiki:
    name: Wiki
    secret: {env: SECRET}
    redirectUris: [https://wiki.example/callback]
";

/// Prepares `janua apply` of a text, as the operator.
fn apply(node: &Node, text: &str, flags: &str) -> Janua {
    let file = node.directory().join("acme.yaml");
    std::fs::write(&file, text).expect("a writable directory");
    let command = Janua::command(["apply"].into_iter().chain(flags.split_whitespace()));
    command.and("-f").and(file).against(node).with("SECRET", SECRET)
}

#[tokio::test]
async fn janua_apply_prints_the_plan_or_the_line_of_a_fault_with_its_exit_code() {
    let node = Node::start().await;
    let literal = format!("{SECRET}-2");
    let hidden = "name: Wiki\n    access: {allow: {groups: [{env: SECRET}]}}";
    for (from, to, flags, code, words) in [
        ("name:", "colour:", "--dry-run", 1, "acme.yaml:5: clients.wiki.colour"),
        ("name:", "colour:", "", 1, "acme.yaml:5: clients.wiki.colour"),
        ("", "", "--dry-run", 2, "+ tenant\n"),
        ("", "", "", 0, "Created the tenant acme"),
        ("", "", "--dry-run", 0, "No changes"),
        ("Wiki", "Book", "--dry-run", 2, "~ clients.wiki\n    name: Wiki -> Book"),
        ("Wiki", "Book", "--if-match other", 1, "precondition_failed"),
        ("{env: SECRET}", literal.as_str(), "--dry-run", 2, "secret: (secret)"),
        ("https:", "", "--json", 1, "\"line\":7"),
        ("SECRET", "ABSENT", "", 1, "acme.yaml:6: clients.wiki.secret: the environment variable"),
        ("[https://wiki.example/callback]", "['https://${HOST}/']", "", 1, "is a placeholder"),
        ("{env: SECRET}", "${SECRET}", "", 1, "acme.yaml:6: clients.wiki.secret: is a placeholder"),
        ("name: Wiki", hidden, "", 1, "{env: SECRET}"),
        ("Wiki", "Wiki\n    access:", "", 1, "acme.yaml:6: clients.wiki.access: is blank"),
        ("Wiki", "a: b", "", 1, "acme.yaml:5: "),
        ("groups", "clients", "", 1, "duplicate"),
        (ACME, "", "--allow-delete", 1, "must be a mapping"),
        ("", "", "--dry-run --colour", 1, "--colour"),
        ("", "", "--dry-run --url nowhere", 1, "--url"),
        ("", "", "--tenant other", 1, "differs from --tenant"),
        ("staff: {}", "", "", 1, "--allow-delete"),
        ("staff: {}", "", "--allow-delete", 0, "- groups.staff"),
    ] {
        let done = apply(&node, &ACME.replacen(from, to, 1), flags).run().await;
        let output = format!("{}{}", done.stdout, done.stderr);
        assert_eq!(done.code, Some(code), "{to} {flags}: {output}");
        assert!(output.contains(words) && !output.contains("hush"), "{to} {flags}: {output}");
    }
}

#[tokio::test]
async fn a_new_tenant_is_open_for_registration_only_after_its_document_has_applied() {
    let node = Node::start().await;
    let refused = ACME.replacen("https:", "", 1);
    for (tenant, text, code, registration) in
        [("acme", refused.as_str(), 1, json!("closed")), ("globex", ACME, 0, json!(null))]
    {
        let done = apply(&node, &text.replace("acme", tenant), "").run().await;
        assert_eq!(done.code, Some(code), "{done:?}");
        let export = Janua::command(["export", "--json", "--tenant", tenant]).against(&node);
        assert_eq!(export.run().await.json()["settings"]["registration"], registration);
    }
}

#[tokio::test]
async fn a_plan_shows_the_variables_that_are_no_secret_and_no_content_of_an_image() {
    let node = Node::start().await;
    std::fs::write(node.directory().join("logo.png"), PNG).unwrap();
    let with_logo = format!("{ACME}settings: {{branding: {{logoUrl: {{file: logo.png}}}}}}");
    apply(&node, &with_logo, "").run().await.expect_success();
    for (name, value, is_shown) in [
        ("TITLE", "Handbook", true),
        ("TITLE", SECRET, false),
        ("TITLE", "jsk_1_hush", false),
        ("TITLE", "smtp://me:hush@mail.example", false),
        ("TITLE", "https://example.com/?token=hush", false),
        ("DEPLOY_TOKEN", "hush", false),
    ] {
        let text = ACME.replace("Wiki", &format!("{{env: {name}}}"));
        let plan = apply(&node, &text, "--dry-run").with(name, value).run().await.stdout;
        assert_eq!(plan.contains(value), is_shown, "{plan}");
        assert!(plan.contains("branding.logoUrl: (image/png, 8 bytes) -> (default)"), "{plan}");
    }
}

#[tokio::test]
async fn the_error_for_an_svg_logo_names_the_supported_formats() {
    let node = Node::start().await;
    std::fs::write(node.directory().join("logo.svg"), "<svg/>").unwrap();
    let text = "settings: {branding: {logoUrl: {file: logo.svg}}}";
    let done = apply(&node, &format!("{ACME}{text}"), "").run().await;
    assert!(done.stderr.contains("PNG, JPEG or WebP"), "{done:?}");
}

#[tokio::test]
async fn the_file_of_the_guide_to_environments_applies_to_the_tenant_of_the_key() {
    let node = Node::start().await;
    let guide = include_str!("../../docs/guides/environments.md");
    let file = guide.split("```").find_map(|block| block.strip_prefix("yaml\n")).unwrap();
    std::fs::write(node.directory().join("logo.png"), PNG).unwrap();
    for name in ["staging", "production"] {
        let create = Janua::command(["tenant", "create", name, "--json"]).against(&node);
        let tenant = create.run().await.expect_success().json();
        let origin = format!("https://{name}.example.com");
        let command = apply(&node, file, "")
            .with("JANUA_OPERATOR_TOKEN", "")
            .with("JANUA_SECRET_KEY", tenant["secretKey"].as_str().unwrap())
            .with("JANUA_APP_KEY", format!("jsk_{SECRET}-{name}"))
            .with("JANUA_APP_URL", &origin);
        let plan = command.run().await.expect_success().stdout;
        for line in ["- permissions.campaigns:read", &format!("sdk.origin: {origin}")] {
            assert!(plan.contains(line) && !plan.contains(SECRET), "{plan}");
        }
    }
}

#[tokio::test]
async fn a_secret_key_applies_and_exports_only_its_tenant() {
    let node = Node::start().await;
    let run = |command: Janua| {
        command.with("JANUA_OPERATOR_TOKEN", "").with("JANUA_SECRET_KEY", node.keys().secret).run()
    };
    run(apply(&node, ACME, "")).await.expect_failure(1, "tenant_mismatch");
    let own = ACME.replace("tenant: acme", "").replace("secret: {env: SECRET}", "");
    let plan = run(apply(&node, &own, "--dry-run --json")).await.json();
    let flags = format!("--json --if-match {}", plan["etag"].as_str().unwrap());
    let applied = run(apply(&node, &own, &flags)).await.expect_success().json();
    let secret = applied["secrets"]["clients.wiki"].as_str().unwrap();
    let export = run(Janua::command(["export"]).against(&node)).await.expect_success().stdout;
    assert!(export.starts_with("tenant: default\n") && !export.contains(secret), "{export}");
    let again = run(apply(&node, &export, "--dry-run --json")).await.expect_success();
    assert_eq!(again.json()["changes"], json!([]));
}

#[tokio::test]
async fn no_stored_value_is_exported_as_a_merge_key() {
    let node = Node::start().await;
    let value = json!({ "<<": {}, "env": "SECRET" });
    let job = json!({
        "name": "Job",
        "authMethod": "federated_jwt",
        "grantTypes": ["client_credentials"],
        "federation": [{ "issuer": "ci", "subject": "job", "claims": { "stage": value } }],
    });
    let issuers = json!({ "ci": { "issuer": "https://8.8.8.8" } });
    let document = json!({ "trustedIssuers": issuers, "clients": { "job": job } });
    let request = node.server(Method::PUT, "/tenant/configuration").json(&document);
    answer(request).await.expect_ok(200);
    Janua::command(["export"]).against(&node).run().await.expect_failure(1, "is a merge key");
}

#[tokio::test]
async fn the_stored_resources_of_a_plan_have_a_memory_limit() {
    let node = Node::start().await;
    let key = json!({
        "kty": "EC",
        "crv": "P-256",
        "kid": "a",
        "x": "f83OJ3D2xF1Bg8vub9tLe1gHMzV76e8Tus9uPHvRVEU",
        "y": "x_FEzRu9m36HLN_tue659LNpXW6pCyStikYjKIWI5a0",
        "padding": vec![0; 30_000],
    });
    let client = json!({
        "name": "Large",
        "redirectUris": ["https://a.example/"],
        "authMethod": "private_key_jwt",
        "jwks": { "keys": [key] },
    });
    for _ in 0..47 {
        answer(node.server(Method::POST, "/clients").json(&client)).await.expect_ok(201);
    }
    let request = node.server(Method::PUT, "/tenant/configuration").json(&json!({}));
    answer(request).await.expect_error(413, "payload_too_large");
}

#[tokio::test]
async fn janua_config_check_warns_of_a_fault_in_the_file_of_a_tenant() {
    let directory = tempfile::tempdir().expect("a directory");
    let file = directory.path().join("acme.yaml");
    std::fs::write(&file, ACME.replace("name:", "colour:")).expect("a file");
    let setting = format!("bootstrap.configuration={}", file.display());
    let check =
        Janua::command(["config", "check", "--set", setting.as_str()]).with("SECRET", SECRET);
    let output = check.run().await.expect_success().stdout;
    assert!(output.contains("acme.yaml:5: clients.wiki.colour"), "{output}");
}
