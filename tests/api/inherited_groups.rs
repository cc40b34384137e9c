//! Groups in groups, default groups, and scopes for groups.

use janua_tests::node::answer;
use janua_tests::oauth_client::{EXCHANGE_GRANT, OAuthClient, part};
use janua_tests::{Node, Response, User, WebhookReceiver, ldap};
use reqwest::Method;
use serde_json::{Value, json};

const DOCUMENT: &str = "/tenant/configuration";

async fn read(node: &Node, path: &str) -> Value {
    node.manage(Method::GET, path, Value::Null).await.expect_ok(200).data().clone()
}

async fn create(node: &Node, name: &str, member_of: &[&String]) -> String {
    let body = json!({ "name": name, "memberOf": member_of });
    node.manage(Method::POST, "/groups", body).await.expect_ok(201).text_of("id")
}

async fn nest(node: &Node, id: &str, member_of: &[&String]) -> Response {
    node.manage(Method::PATCH, &format!("/groups/{id}"), json!({ "memberOf": member_of })).await
}

async fn apply(node: &Node, document: &Value) -> Response {
    node.manage(Method::PUT, &format!("{DOCUMENT}?allowDelete=true"), document.clone()).await
}

async fn member(node: &Node, group: &str) -> User {
    let user = node.register("alice").await;
    let id = &user.id;
    let proof = json!({ "emailVerified": true });
    node.manage(Method::PATCH, &format!("/users/{id}"), proof).await.expect_ok(200);
    node.manage(Method::PUT, &format!("/groups/{group}/members/{id}"), Value::Null)
        .await
        .expect_ok(200);
    user
}

/// The names of a user's groups. A star marks an inherited one.
async fn groups_of(node: &Node, user: &str) -> String {
    let page = read(node, &format!("/users/{user}/groups")).await;
    let names = page["groups"].as_array().expect("a list").iter().map(|group| {
        let star = if group["inherited"] == true { "*" } else { "" };
        format!("{}{star}", group["name"].as_str().expect("a name"))
    });
    Vec::from_iter(names).join(" ")
}

#[tokio::test]
async fn inherited_groups_follow_the_direct_ones_and_have_no_members() {
    let node = Node::start().await;
    let role = create(&node, "role", &[]).await;
    let staff = create(&node, "staff", &[&role]).await;
    let team = create(&node, "team", &[&staff, &staff]).await;
    for refused in [&role, &team, &"grp_01jhmvcca0000000000000000g".to_owned(), &"x".to_owned()] {
        assert!(nest(&node, &role, &[refused]).await.expect_http(400).text.contains("memberOf"));
    }
    let rename = node.server(Method::PUT, &format!("/scim/v2/Groups/{team}"));
    answer(rename.json(&json!({ "displayName": "crew" }))).await.expect_http(200);
    let alice = member(&node, &team).await;
    assert_eq!(groups_of(&node, &alice.id).await, "crew role* staff*");
    assert_eq!(read(&node, &format!("/groups/{role}/members")).await["members"], json!([]));
    let scim = answer(node.server(Method::GET, &format!("/scim/v2/Users/{}", alice.id))).await;
    assert!(scim.text.contains(&team) && !scim.text.contains(&staff));

    let claims = json!([{ "name": "both", "value": "[user.directGroups, size(user.groups)]", "in": ["idToken"] }]);
    let client = OAuthClient::create(&node, json!({ "claims": claims })).await;
    let tokens = client.tokens(&mut node.signed_in(&alice).await, "openid groups").await;
    let token = part(tokens.member("id_token"), 1);
    assert_eq!(token["groups"], json!(["crew", "role", "staff"]));
    assert_eq!(token["both"], json!([["crew"], 3]));

    node.configure(json!({ "login": { "mfaGroupIds": [role] } })).await;
    client.refresh(tokens.member("refresh_token")).await.expect_oauth_error(400, "invalid_grant");
    node.manage(Method::DELETE, &format!("/groups/{staff}"), Value::Null).await.expect_ok(200);
    assert_eq!(groups_of(&node, &alice.id).await, "crew");
    assert_eq!(read(&node, &format!("/groups/{team}")).await["memberOf"], json!([]));
}

#[tokio::test]
async fn a_removed_entry_or_group_is_announced_and_its_return_restores_no_token() {
    let node = Node::with("outbound.allow_private_addresses", true).start().await;
    let receiver = WebhookReceiver::start().await;
    let role = create(&node, "role", &[]).await;
    let staff = create(&node, "staff", &[&role]).await;
    let team = create(&node, "team", &[&staff, &role]).await;
    let mut browser = node.signed_in(&member(&node, &team).await).await;
    let fields = json!({ "access": { "allow": { "groupIds": [role] } }, "backchannelLogoutUri": receiver.url() });
    let client = OAuthClient::create(&node, fields).await;
    let removals =
        [(Method::PATCH, json!({ "memberOf": [] }), &staff), (Method::DELETE, Value::Null, &team)];
    for (number, (method, body, restored)) in removals.into_iter().enumerate() {
        let tokens = client.tokens(&mut browser, "openid").await;
        nest(&node, &team, &[&staff]).await.expect_ok(200);
        assert!(client.is_active(tokens.member("access_token")).await, "another chain remains");
        node.manage(method, &format!("/groups/{staff}"), body).await.expect_ok(200);
        nest(&node, restored, &[&role]).await.expect_ok(200);
        receiver.call(number).await;
        assert!(!client.is_active(tokens.member("access_token")).await);
    }
}

#[tokio::test]
async fn only_members_receive_a_scope_with_groups() {
    const API: &str = "https://api.example";
    let node = Node::start().await;
    let role = create(&node, "role", &[]).await;
    let team = create(&node, "team", &[&role]).await;
    let mut browser = node.signed_in(&member(&node, &team).await).await;
    for (group, status) in [("grp_01jhmvcca0000000000000000g", 400), (role.as_str(), 201)] {
        let scopes = json!([{ "name": "all" }, { "name": "some", "groupIds": [group] }, { "name": "none", "groupIds": [] }]);
        let server = json!({ "name": "API", "identifier": API, "scopes": scopes });
        node.manage(Method::POST, "/resource-servers", server).await.expect_http(status);
    }
    let scopes = ["all", "some", "none"];
    let fields = json!({
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials", EXCHANGE_GRANT],
        "resources": [{ "identifier": API, "scopes": scopes }],
        "exchanges": [{ "from": API, "to": API, "scopes": scopes }],
        "offlineGroupIds": [role],
        "defaultScopes": ["all"],
    });
    let client = OAuthClient::create(&node, fields).await;
    let own = client.post("token", &[("grant_type", "client_credentials")]).await;
    assert_eq!(own.member("scope"), "all some none");
    let offline = client.tokens(&mut browser, "offline_access all some none").await;
    assert_eq!(offline.member("scope"), "offline_access all some");
    let online = client.tokens(&mut browser, "all some").await;
    assert_eq!(
        client.exchange(online.member("access_token"), API).await.member("scope"),
        "all some"
    );

    nest(&node, &team, &[]).await.expect_ok(200);
    assert_eq!(client.exchange(online.member("access_token"), API).await.member("scope"), "all");
    assert_eq!(client.refresh(online.member("refresh_token")).await.member("scope"), "all");
    assert_eq!(client.tokens(&mut browser, "offline_access all some").await.member("scope"), "all");
    nest(&node, &team, &[&role]).await.expect_ok(200);
    client.refresh(offline.member("refresh_token")).await.expect_oauth_error(400, "invalid_grant");

    node.manage(Method::DELETE, &format!("/groups/{role}"), Value::Null).await.expect_ok(200);
    assert_eq!(client.tokens(&mut browser, "offline_access all some").await.member("scope"), "all");
    assert_eq!(read(&node, &format!("/clients/{}", client.id)).await["offlineGroupIds"], json!([]));
}

#[tokio::test]
async fn a_new_account_joins_the_default_groups_unless_an_import_or_an_organization_brings_it() {
    let node = Node::start().await;
    let scim = async |path: &str, body: Value| {
        answer(node.server(Method::POST, path).json(&body)).await.expect_http(201)
    };
    let all =
        scim("/scim/v2/Groups", json!({ "displayName": "all" })).await.member("id").to_owned();
    node.try_configure(json!({ "defaultGroupIds": vec![&all; 21] })).await.expect_http(400);
    node.configure(json!({ "defaultGroupIds": [all] })).await;
    let alice = node.register("alice").await;
    let other = format!("/groups/{}/members/{}", create(&node, "admins", &[]).await, alice.id);
    node.manage(Method::PUT, &other, Value::Null).await.expect_ok(200);
    alice.session.put("/users/me", json!({ "email": "a@example.com" })).await.expect_ok(200);
    let proof = json!({ "token": node.mail_to("a@example.com").await.token() });
    alice.session.post("/users/me/verify-email/confirm", proof).await.expect_ok(200);
    assert_eq!(groups_of(&node, &alice.id).await, "all");

    let count = async || read(&node, &format!("/groups/{all}")).await["memberCount"].take();
    node.manage(Method::POST, "/users", json!({ "email": "b@example.com" })).await.expect_ok(201);
    scim("/scim/v2/Users", json!({ "userName": "c@example.com" })).await;
    assert_eq!(count().await, 3);
    let acme = alice.session.creates_organization("Acme").await;
    let guest = node.server(Method::POST, "/scim/v2/Users").header("X-Organization-ID", acme);
    answer(guest.json(&json!({ "userName": "d@example.com" }))).await.expect_http(201);
    let import =
        node.server(Method::POST, "/users/import").header("Content-Type", "application/x-ndjson");
    answer(import.body(r#"{"email": "e@example.com"}"#)).await.expect_ok(200);
    assert_eq!(read(&node, "/users").await["totalCount"], 5);
    assert_eq!(count().await, 3);
}

#[tokio::test]
async fn a_document_has_chains_in_any_order_and_can_reverse_them() {
    let node = Node::start().await;
    for step in [1, -1] {
        let group = |number: i32| {
            let next =
                (0..20).filter(|next| *next == number + step).map(|next| format!("g{next:02}"));
            (format!("g{number:02}"), json!({ "memberOf": Vec::from_iter(next) }))
        };
        let document = json!({
            "groups": Value::from_iter((0..20).map(group)),
            "settings": { "defaultGroups": ["g01"] },
            "resourceServers": { "api": { "identifier": "urn:api", "scopes": [{ "name": "a", "groups": ["g02"] }] } },
            "clients": { "app": { "name": "App", "redirectUris": ["https://app.example/"], "offlineGroups": ["g03"] } },
        });
        apply(&node, &document).await.expect_ok(200);
        assert_eq!(apply(&node, &document).await.data()["changes"], json!([]));
    }
    let mut export = read(&node, DOCUMENT).await;
    assert_eq!(export["groups"]["g01"], json!({ "memberOf": ["g00"] }));
    assert_eq!(export["resourceServers"]["api"]["scopes"][0]["groups"], json!(["g02"]));
    assert_eq!(export["clients"]["app"]["offlineGroups"], json!(["g03"]));
    assert_eq!(groups_of(&node, &node.register("alice").await.id).await, "g01 g00*");
    for refused in ["g19", "typo", "grp_01jhmvcca0000000000000000g"] {
        export["groups"]["g00"] = json!({ "memberOf": [refused] });
        assert!(apply(&node, &export).await.expect_http(400).text.contains("memberOf"));
    }
    let id = read(&node, "/groups?search=g01").await["groups"][0]["id"].take();
    nest(&node, id.as_str().unwrap(), &[]).await.expect_error(409, "managed_resource");
}

#[tokio::test]
async fn a_document_gives_groups_to_an_ldap_group_before_and_after_the_first_run() {
    let node = ldap::start_node().await;
    let directory = ldap::ScriptedDirectory::start().await;
    directory.add_user("ada");
    directory.add_group("staff", &[ldap::user_dn("ada")]);
    let entry = json!({ "name": "staff", "ldapConnection": "corp", "memberOf": ["role"] });
    let mut document = json!({ "ldapConnections": { "corp": directory.connection() }, "groups": { "role": {}, "staff": entry } });
    apply(&node, &document).await.expect_ok(200);
    let staff = read(&node, "/groups?search=staff").await["groups"][0].take();
    let [id, connection] = ["id", "source"].map(|name| staff[name].as_str().unwrap().to_owned());
    ldap::last_run(&node, &connection).await;
    let ada = ldap::log_in(&node, "ada").await.text_of("user.id");
    assert_eq!(groups_of(&node, &ada).await, "staff role*");
    assert_eq!(
        read(&node, DOCUMENT).await["groups"]["staff"],
        json!({ "ldapConnection": "corp", "memberOf": ["role"] })
    );
    nest(&node, &id, &[]).await.expect_error(409, "managed_resource");
    nest(&node, &create(&node, "team", &[]).await, &[&id]).await.expect_http(400);
    node.try_configure(json!({ "defaultGroupIds": [id] })).await.expect_http(400);
    for (groups, expected) in [
        (json!({ "role": {} }), "staff"),
        (json!({ "role": {}, "staff": entry }), "staff role*"),
        (json!({ "role": {}, "other-key": entry }), "staff role*"),
    ] {
        document["groups"] = groups;
        apply(&node, &document).await.expect_ok(200);
        assert_eq!(apply(&node, &document).await.data()["changes"], json!([]));
        assert_eq!(groups_of(&node, &ada).await, expected);
    }
    directory.set(&ldap::group_dn("staff"), "cn", &["crew"]);
    ldap::synchronize(&node, &connection).await;
    assert_eq!(groups_of(&node, &ada).await, "crew role*");
    assert!(apply(&node, &document).await.expect_http(400).text.contains("crew"));
}
