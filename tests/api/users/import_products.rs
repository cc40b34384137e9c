//! `janua users import` with the API of a source, and `janua users export --organizations`.

use std::fs;
use std::path::PathBuf;

use janua_tests::browser::{location, parameter};
use janua_tests::command::Janua;
use janua_tests::issuer::Issuer;
use janua_tests::program::workspace;
use janua_tests::source::{Source, named};
use janua_tests::{Browser, Node};
use reqwest::Method;
use serde_json::{Value, json};

use super::import_command::{OVERWRITE, command_of_guide, get, import, result};

async fn run(command: Janua, node: &Node) -> Value {
    result(&command.and(OVERWRITE).against(node).run().await.expect_success())
}

fn file(node: &Node, lines: impl IntoIterator<Item = Value>) -> PathBuf {
    let path = node.directory().join("lines.ndjson");
    fs::write(&path, String::from_iter(lines.into_iter().map(|line| format!("{line}\n")))).unwrap();
    path
}

/// The lines of an export.
#[derive(Debug, PartialEq)]
struct Export(Vec<Value>);

impl Export {
    async fn of(node: &Node, tenant: &str) -> Self {
        let command = Janua::command(["users", "export", "--organizations", "--tenant", tenant]);
        let text = command.against(node).run().await.expect_success().stdout;
        Self(text.lines().map(|line| serde_json::from_str(line).unwrap()).collect())
    }

    fn line(&self, id: &str) -> &Value {
        self.0
            .iter()
            .find(|line| ["formerId", "key", "id"].iter().any(|name| line[name] == id))
            .expect(id)
    }

    fn roles(&self, user: &str) -> &Value {
        &self.line(user)["memberships"][0]["roles"]
    }
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn a_product_leaves_clerk_closed_and_moves_on_unchanged() {
    let node = Node::start().await;
    let source = Source::start("clerk").await;
    let mut planned = run(source.import().await.and("--dry-run"), &node).await;
    let summary = run(source.import().await, &node).await;
    planned["dryRun"] = false.into();
    assert_eq!(planned, summary);
    for (code, id) in
        [("connection_lost", "org_globex"), ("no_owner", "org_globex"), ("sso_lost", "user_gus")]
    {
        assert_eq!(named(&summary, code), [id]);
    }
    assert_eq!(named(&summary, "rights_gained"), ["admin", "member", "owner", "owner"]);
    assert_eq!(json!([summary["suspended"], summary["identities"]]), json!([2, 1]));
    let export = Export::of(&node, "default").await;
    let acme = export.line("org_acme");
    let globex = export.line("org_globex");
    assert_eq!(
        json!([acme["metadata"], acme["maxMembers"], globex["maxMembers"]]),
        json!([{ "tier": "gold" }, 3, null])
    );
    let domains = json!([{ "domain": "acme-labs.example", "verified": true, "autoJoin": false }, { "domain": "acme.example", "verified": false, "autoJoin": false }]);
    assert_eq!((&acme["domains"], &globex["settings"]["ssoFallback"]), (&domains, &json!(false)));
    assert_eq!(
        json!([export.roles("user_ada"), export.roles("user_di")]),
        json!([["owner"], ["admin"]])
    );
    assert_eq!(
        export.line("project_lead")["permissions"],
        json!(["members:read", "projects:create", "projects:view"])
    );
    assert_eq!(export.line("user_flo")["ssoOnly"], true);

    let zoe = node.register("zoe").await;
    let own = zoe.session.creates_organization("Made in Janua").await;
    let role = json!({ "name": "Reader", "permissions": ["org:*"] });
    let role = zoe.session.within(&own, Method::POST, "/roles", Some(role)).await.expect_ok(201);
    let mapping = json!({ "defaultRole": "viewer", "groups": { "Readers": role.text_of("id") } });
    node.manage(Method::PUT, &format!("/organizations/{own}/role-mapping"), mapping)
        .await
        .expect_ok(200);
    let export = Export::of(&node, "default").await;
    assert!(export.0.iter().any(|line| line["roleMapping"]["groups"]["Readers"].is_string()));
    node.create_tenant("copy").await;
    let command = import(&node, "janua", &file(&node, export.0.clone())).and("--tenant=copy");
    assert_eq!(result(&command.run().await.expect_success())["problems"], json!([]));
    assert_eq!(Export::of(&node, "copy").await, export);
    node.api.for_tenant("copy").login(&zoe.email, &zoe.password).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn a_failing_or_incomplete_source_removes_nobody() {
    let node = Node::start().await;
    let mut source = Source::start("clerk").await;
    let report = node.directory().join("report");
    run(source.import().await.and("--report").and(&report), &node).await;
    let before = Export::of(&node, "default").await;
    let ids = fs::read(&report).unwrap();
    let page = "memberships?limit=500&offset=2";
    for (mut fault, words) in [
        (json!({ "match": page, "status": 500 }), "500"),
        (json!({ "match": page, "status": 302 }), "302"),
        (json!({ "match": page, "body": { "data": [], "total_count": 6 } }), "incomplete"),
        (json!({ "match": page, "body": { "data": [], "total_count": 2 } }), "incomplete"),
        (json!({ "match": "users?", "body": [] }), "incomplete"),
        (json!({ "match": "enterprise", "body": {} }), "lacks its list"),
        (
            json!({ "match": "enterprise", "body": { "data": [{}], "total_count": 1 } }),
            "missing field",
        ),
    ] {
        fault["times"] = 9.into();
        source.state["faults"] = json!([fault]);
        source.import().await.against(&node).run().await.expect_failure(2, words);
    }
    let refused = source.import().await.with("JANUA_SOURCE_KEY", "wrong-key");
    let refused = refused.and("--report").and(&report).against(&node).run().await;
    assert_eq!(fs::read(&report).unwrap(), ids);
    assert!(!refused.expect_failure(2, "JANUA_SOURCE_KEY").stderr.contains("wrong-key"));
    let plain = Janua::command("users import --from clerk --api http://clerk.example".split(' '));
    assert_eq!(plain.against(&node).run().await.code, Some(2));

    source.state["faults"] = json!([
        { "match": page, "status": 429, "times": 1 },
        { "match": page, "status": 500, "times": 1 },
        { "match": page, "body": { "data": [], "total_count": 2 }, "times": 1 },
    ]);
    let summary = run(source.import().await, &node).await;
    assert_eq!(summary["unchanged"], summary["total"]);

    // The key of another instance shows other users and other organizations.
    source.state.as_object_mut().unwrap().values_mut().for_each(|list| *list = json!([]));
    let csv = workspace().join("tests/api/users/exports/clerk-users.csv");
    let other = source.import().await.and(&csv).and(OVERWRITE).against(&node);
    other.run().await.expect_failure(2, "another instance");
    assert_eq!(Export::of(&node, "default").await, before);
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn a_role_that_cannot_manage_members_any_more_is_reported_until_it_can() {
    let node = Node::start().await;
    let mut source = Source::start("clerk").await;
    let manage = json!([{ "key": "org:sys_memberships:manage" }]);
    let role = json!({ "id": "role_lead", "key": "org:team_lead", "permissions": manage });
    source.list("/v1/organization_roles").push(role);
    let note = async || {
        let notes = result(&source.import().await.against(&node).run().await)["notImported"].take();
        let mut notes = notes.as_array().unwrap().iter().filter_map(Value::as_str);
        notes.find(|note| note.contains("team_lead")).map(String::from)
    };
    let first = note().await.expect("a note");
    let mut permissions = Vec::from_iter(first.rsplit(": ").next().unwrap().split(", "));
    assert!(permissions.contains(&"organizations:read"), "{first}");
    permissions.extend(["members:write", "invites:read", "invites:write"]);
    let update = Janua::command(["role", "update", "team_lead"]);
    let update = update.and(format!("permissions={}", json!(permissions)));
    update.against(&node).run().await.expect_success();
    assert_eq!(note().await, None);
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn roles_of_auth0_open_no_endpoint_and_never_merge() {
    let node = Node::start().await;
    let mut source = Source::start("auth0").await;
    let users = ["ada", "bo", "cy"].map(|name| json!({ "user_id": format!("auth0|{name}"), "email": format!("{name}@acme.example") }));
    let flo = json!({ "user_id": "samlp|globex|flo", "email": "flo@globex.example", "blocked": false, "multifactor": [] });
    let users = file(&node, users.into_iter().chain([flo]));
    let without_api = run(import(&node, "auth0", &users), &node).await;
    assert_eq!(named(&without_api, "sso_lost"), ["samlp|globex|flo"]);
    assert!(without_api["notImported"].to_string().contains("--api"));

    let wrong = source.import().await.and(&users).and("--owner-role=boss").against(&node);
    wrong.run().await.expect_failure(2, "billing_manager");
    let summary =
        run(source.import().await.and(&users).and("--owner-role=Administrator"), &node).await;
    assert_eq!(
        (&summary["suspended"], named(&summary, "renamed")[0]),
        (&json!(1), "app:members:write")
    );
    assert_eq!(named(&summary, "still_suspended"), ["samlp|globex|flo"]);
    let export = Export::of(&node, "default").await;
    assert_eq!(
        export.line("billing_manager")["permissions"],
        json!(["app:members:write", "reports.view"])
    );
    assert_eq!([&export.roles("auth0|ada")[0], &export.roles("auth0|cy")[0]], ["owner", "viewer"]);
    assert_eq!(
        export.line("org_initech")["domains"],
        json!([{ "domain": "shared.example", "verified": false, "autoJoin": false }])
    );
    assert_eq!(export.line("org_globex")["domains"][1]["verified"], false);

    source.list("/api/v2/roles").insert(0, json!({ "id": "rol_0", "name": "billing_manager" }));
    source.list("/api/v2/organizations/org_acme/members")[2]["roles"] = json!([{ "id": "rol_0" }]);
    source.list("/api/v2/organizations/org_acme/members").remove(0);
    let bo = json!({ "user_id": "auth0|bo", "email": "bo@acme.example", "blocked": false, "multifactor": [] });
    let only_bo = file(&node, [bo]);
    run(source.import().await.and(only_bo).and("--owner-role=billing_manager"), &node).await;
    let later = Export::of(&node, "default").await;
    assert_eq!(later.line("billing_manager"), export.line("billing_manager"));
    assert!(later.roles("auth0|cy")[0].as_str().unwrap().starts_with("billing_manager_"));
    assert_eq!(later.roles("auth0|bo")[0], "owner");
    assert_eq!(later.line("auth0|ada")["memberships"], json!([]));
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn users_of_workos_keep_their_passwords_through_a_hook() {
    let node = Node::start().await;
    let source = Source::start("workos").await;
    let summary = run(source.import().await, &node).await;
    assert_eq!(
        [named(&summary, "second_factor_lost"), named(&summary, "membership_lost")],
        [["user_bo"], ["user_cy"]]
    );
    assert!(summary["notImported"].to_string().contains("hook set password"));
    let hook = Janua::command("hook set password https://app.example.com/hook".split(' '));
    hook.against(&node).run().await.expect_success();
    run(source.import().await, &node).await;
    let export = Export::of(&node, "default").await;
    assert_eq!(export.roles("user_ada"), &json!(["member", "org-auditor"]));
    assert_eq!(
        [&export.line("user_ada")["passwordMigration"], &export.line("user_bo")["suspended"]],
        [true, true]
    );
    assert_eq!(export.line("org_acme")["metadata"], json!({}));
}

#[tokio::test]
async fn a_dry_run_knows_the_lines_of_its_earlier_requests() {
    let node = Node::start().await;
    let lines = [
        json!({ "type": "permission", "id": "reports.view" }),
        json!({ "type": "organization", "formerId": "acme", "name": "Acme" }),
        json!({ "type": "role", "key": "auditor", "organization": "acme" }),
    ];
    let membership =
        json!({ "organization": "acme", "roles": ["auditor"], "permissions": ["reports.view"] });
    let ada = json!({ "id": "ada", "email": "ada@acme.example", "memberships": [membership] });
    let lines = lines.into_iter().chain(vec![json!({ "type": "unknown" }); 2000]).chain([ada]);
    let summary = result(&import(&node, "janua", &file(&node, lines)).and("--dry-run").run().await);
    assert_eq!(
        (&summary["created"], summary["problems"].as_array().unwrap().len()),
        (&json!(4), 2000)
    );
}

#[tokio::test]
async fn keycloak_finds_its_organization_and_no_other() {
    let node = Node::start().await;
    run(command_of_guide(&node, "keycloak"), &node).await;
    run(command_of_guide(&node, "keycloak"), &node).await;
    let Value::Array(all) = get(&node, "/organizations").await["organizations"].take() else {
        panic!()
    };
    assert_eq!(all.len(), 1);

    let other = Node::start().await;
    let claim =
        json!({ "name": "Claim", "slug": all[0]["slug"], "externalId": all[0]["externalId"] });
    other.manage(Method::POST, "/organizations", claim).await.expect_ok(201);
    for _ in 0..2 {
        run(command_of_guide(&other, "keycloak"), &other).await;
        let list = get(&other, "/organizations").await;
        let counts = list["organizations"].as_array().unwrap().iter().map(|it| &it["memberCount"]);
        assert_eq!(Vec::from_iter(counts), [&json!(0), &all[0]["memberCount"]]);
    }
}

#[tokio::test]
async fn no_social_login_enters_a_closed_organization() {
    const PAGE: &str = "https://app.example.com/callback";
    let issuer = Issuer::start().await;
    let node = issuer.known_as("google", Node::prepare()).start().await;
    node.configure(json!({ "redirectUrls": [PAGE] })).await;
    for (has_fallback, status) in [(false, 403), (true, 200)] {
        let acme = json!({
            "type": "organization", "formerId": "acme", "name": "Acme",
            "domains": [{ "domain": "acme.example", "verified": true }],
            "settings": { "ssoRequired": true, "ssoFallback": has_fallback },
        });
        let ada = json!({
            "id": "ada", "email": "ada@acme.example", "emailVerified": true,
            "identities": [{ "provider": "google", "subject": "1" }],
            "memberships": [{ "organization": "acme", "roles": ["member"] }],
        });
        run(import(&node, "janua", &file(&node, [acme, ada])), &node).await;
        let start = Browser::new(&node.api)
            .visit(&format!("/auth/oauth/google?redirect_uri={PAGE}&state=1"))
            .await;
        let back =
            issuer.approve(&location(&start), &json!({ "sub": "1", "email": "ada@acme.example" }));
        let body = json!({ "code": parameter(&back, "code"), "state": parameter(&back, "state") });
        node.api.post("/auth/oauth/google/callback", body).await.expect_http(status);
    }
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn what_clerk_takes_away_ends_and_its_file_alone_lifts_nothing() {
    let node = Node::start().await;
    let mut source = Source::start("clerk").await;
    let csv = node.directory().join("users.csv");
    let hash = "$2b$06$jPbzZuvUychYvFxm9tQ5hOixSVweJG9/wVh5dGehNckosP43a4PT.";
    let rows = ["ada", "bo", "ed"].map(|name| format!("user_{name},{name}@acme.example,{hash},\n"));
    fs::write(
        &csv,
        "id,primary_email_address,password_digest,totp_secret\n".to_owned() + &rows.concat(),
    )
    .unwrap();
    run(source.import().await.and(&csv), &node).await;

    let users = source.list("/v1/users");
    (users[0]["password_enabled"], users[0]["external_accounts"]) = (json!(false), json!([]));
    users[1]["two_factor_enabled"] = true.into();
    users.remove(4);
    source.list("/v1/enterprise_connections")[0]["organization_id"] = "org_acme".into();
    let summary = run(source.import().await.and(&csv), &node).await;
    assert_eq!(named(&summary, "connection_lost"), ["org_globex", "org_acme"]);
    let export = Export::of(&node, "default").await;
    let ada = export.line("user_ada");
    assert_eq!(json!([ada["passwordHash"], ada["identities"]]), json!([null, []]));
    assert_eq!(
        export.line("org_acme")["domains"][2],
        json!({ "domain": "globex.example", "verified": true, "autoJoin": false })
    );
    assert_eq!(
        run(import(&node, "clerk", &csv).and("--allow-lost-factors"), &node).await["suspended"],
        2
    );
    fs::write(&csv, "id,primary_email_address,banned\nuser_ed,ed@acme.example,false\n").unwrap();
    assert_eq!(
        run(import(&node, "clerk", &csv).and("--allow-lost-factors"), &node).await["suspended"],
        1
    );

    source.list("/v1/organization_roles")[2]["name"] = "org:admin".into();
    run(source.import().await.and("--owner-role=org:admin"), &node).await;
    let export = Export::of(&node, "default").await;
    assert_eq!(
        [&export.roles("user_di")[0], &export.roles("user_cy")[0]],
        ["owner", "project_lead"]
    );
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn an_endless_lock_and_a_deletion_with_the_organization_suspend() {
    let node = Node::start().await;
    let mut source = Source::start("clerk").await;
    run(source.import().await, &node).await;
    let users = source.list("/v1/users");
    users[0]["locked"] = true.into();
    users[1]["locked"] = true.into();
    users[1]["lockout_expires_in_seconds"] = 600.into();
    users.retain(|user| user["id"] != "user_flo");
    source.list("/v1/organizations").pop();
    source
        .list("/v1/organization_memberships")
        .retain(|it| it["organization"]["id"] != "org_globex");
    run(source.import().await, &node).await;
    let export = Export::of(&node, "default").await;
    let suspended = ["user_ada", "user_bo", "user_flo"].map(|id| &export.line(id)["suspended"]);
    assert_eq!(suspended, [true, false, true]);
}

#[tokio::test]
#[ignore = "needs Node.js"]
async fn a_failed_domain_of_workos_stays_unverified_and_roles_of_a_directory_are_reported() {
    let node = Node::start().await;
    let mut source = Source::start("workos").await;
    let domains = json!([{ "domain": "acme.example", "state": "failed" }]);
    source.list("/organizations")[0]["domains"] = domains.clone();
    let connection = json!({ "id": "conn_2", "state": "validating", "organization_id": "org_acme", "domains": domains });
    source.state["/connections"] = json!([connection]);
    source.list("/user_management/organization_memberships")[0]["directory_managed"] = true.into();
    let summary = run(source.import().await, &node).await;
    assert!(summary["notImported"].to_string().contains("Map its groups"), "{summary}");
    let export = Export::of(&node, "default").await;
    let unverified = json!({ "domain": "acme.example", "verified": false, "autoJoin": false });
    assert!(export.line("org_acme")["domains"].as_array().unwrap().contains(&unverified));
}
