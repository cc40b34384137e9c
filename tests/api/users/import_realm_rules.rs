//! A moved realm of Keycloak admits whom the realm did, also after changes. The report names each exception.

use std::collections::BTreeSet;
use std::fs;

use janua_tests::command::Janua;
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, EXCHANGE_GRANT, OAuthClient, part};
use janua_tests::program::workspace;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

const SECRET: &str = "Zk3mP9aQEAGUZ8KqW2xv7NdR5tYb1LcH";
const PASSWORD: &str = "lantern-ada-42";

pub fn with(mut object: Value, fields: Value) -> Value {
    for (name, value) in fields.as_object().into_iter().flatten() {
        object[name] = value.clone();
    }
    object
}

/// The credential of [`PASSWORD`].
fn password() -> Value {
    let sample = fs::read(workspace().join("tests/api/users/exports/keycloak-realm.json"));
    let mut realm: Value = serde_json::from_slice(&sample.expect("the sample")).expect("JSON");
    realm["users"][0]["credentials"][0].take()
}

pub fn user(name: &str, fields: Value) -> Value {
    let usual = json!({
        "id": name, "username": name, "email": format!("{name}@example.com"), "enabled": true,
        "credentials": [password()],
    });
    with(usual, fields)
}

pub fn client(id: &str, fields: Value) -> Value {
    with(json!({ "clientId": id, "secret": SECRET, "redirectUris": [CALLBACK] }), fields)
}

fn step(name: &str) -> Value {
    json!({ "authenticator": name, "requirement": "REQUIRED" })
}

pub fn sorted(list: &Value) -> String {
    let names = list.as_array().into_iter().flatten().filter_map(Value::as_str);
    Vec::from_iter(BTreeSet::from_iter(names)).join(" ")
}

pub struct MovedRealm {
    pub node: Node,
    pub report: String,
    pub document: Value,
}

impl MovedRealm {
    pub async fn of(fields: Value) -> Self {
        Self::at(Node::start().await, fields, &[]).await
    }

    pub async fn at(node: Node, fields: Value, options: &[&str]) -> Self {
        let usual = json!({ "realm": "r", "users": [user("ada", Value::Null)], "clients": [client("shop", Value::Null)] });
        let [input, output] = ["realm.json", "document.json"].map(|it| node.directory().join(it));
        fs::write(&input, with(usual, fields).to_string()).expect("a file");
        let import =
            Janua::command([&["users", "import", "--from", "keycloak"][..], options].concat());
        let import = import.and(&input).and("--configuration").and(&output);
        let report = import.against(&node).run().await.expect_success().stdout;
        let document = serde_json::from_slice(&fs::read(&output).expect("a file")).expect("JSON");
        fs::remove_file(output).expect("a file");
        let moved = Self { node, report, document };
        moved.apply().await;
        moved
    }

    async fn apply(&self) {
        self.node
            .manage(Method::PUT, "/tenant/configuration", self.document.clone())
            .await
            .expect_ok(200);
    }

    pub async fn run(&self, line: &str) {
        Janua::command(line.split(' ')).against(&self.node).run().await.expect_success();
    }

    pub fn expect_note(&self, note: &str) {
        assert!(self.report.contains(note), "{note}: {}", self.report);
    }

    fn client(&self, id: &str) -> OAuthClient {
        OAuthClient { api: self.node.api.clone(), id: id.into(), secret: SECRET.into() }
    }

    async fn login(&self, name: &str) -> Response {
        let email = format!("{name}@example.com");
        self.node.api.post("/auth/login", json!({ "email": email, "password": PASSWORD })).await
    }

    async fn tokens(&self, client: &str, name: &str, scope: &str) -> Response {
        let mut browser = Visitor::open(&self.node, "/ui/sign-in").await;
        browser.submit("/ui/sign-in", &[("email", name), ("password", PASSWORD)]).await;
        let client = self.client(client);
        answer(client.redemption(&client.code(&mut browser, &[("scope", scope)]).await)).await
    }

    pub async fn claims(&self, client: &str, name: &str, scope: &str) -> Value {
        part(self.tokens(client, name, scope).await.member("access_token"), 1)
    }

    async fn roles(&self, client: &str, name: &str) -> String {
        sorted(&self.claims(client, name, "openid").await["realm_access"]["roles"])
    }

    pub async fn service_claims(&self, id: &str) -> Value {
        let tokens = self.client(id).post("token", &[("grant_type", "client_credentials")]).await;
        part(tokens.member("access_token"), 1)
    }
}

#[tokio::test]
async fn roles_follow_the_changes_of_groups() {
    let mut moved = MovedRealm::of(json!({
        "roles": { "realm": [{ "name": "admin", "composites": { "realm": ["reader"] } }] },
        "groups": [{ "name": "admins", "realmRoles": ["admin"] }],
        "users": [user("ada", json!({ "groups": ["/admins"], "realmRoles": ["reader"] }))],
        "clients": [client("shop", Value::Null), client("limited", json!({ "fullScopeAllowed": false }))],
        "scopeMappings": [{ "client": "limited", "roles": ["admin"] }],
    })).await;
    assert_eq!(moved.roles("limited", "ada").await, "admin reader");
    moved.document["groups"]["role:realm:later"] = json!({});
    moved.document["groups"]["role:realm:admin"]["memberOf"] = json!(["role:realm:later"]);
    moved.apply().await;
    assert_eq!(moved.roles("shop", "ada").await, "admin later reader");
    assert_eq!(moved.roles("limited", "ada").await, "admin later");
    moved.run("group remove admins ada@example.com").await;
    assert_eq!(moved.roles("shop", "ada").await, "reader");
}

#[tokio::test]
async fn the_holder_of_a_role_in_a_cycle_has_all_its_roles() {
    let role = |name: &str, next: &str| json!({ "name": name, "composites": { "realm": [next] } });
    let moved = MovedRealm::of(json!({
        "roles": { "realm": [role("a", "b"), role("b", "c"), role("c", "a")] },
        "users": [user("ada", json!({ "realmRoles": ["c"] }))],
    }))
    .await;
    assert!(
        moved.report.starts_with("Needs your decision:\n  roles: composite roles form a cycle")
    );
    assert_eq!(moved.roles("shop", "ada").await, "a b c");
}

#[tokio::test]
async fn a_password_alone_admits_only_the_users_whom_it_did() {
    let app = json!({
        "type": "otp", "secretData": r#"{"value":"janua0sample0seed0bo"}"#,
        "credentialData": r#"{"subType":"totp","digits":8,"period":60,"algorithm":"HmacSHA256"}"#,
    });
    let moved = MovedRealm::of(json!({ "users": [
        user("ada", Value::Null),
        user("app", json!({ "credentials": [password(), app] })),
        user("passkey", json!({ "credentials": [password(), { "type": "webauthn" }] })),
        user("extension", json!({ "credentials": [password(), { "type": "mobile-number" }] })),
        user("unset", json!({ "enabled": null })),
        user("root", json!({ "username": "root@example.com", "email": null })),
        user("new", json!({ "requiredActions": ["UPDATE_PASSWORD", "CONFIGURE_TOTP"] })),
    ] }))
    .await;
    moved.claims("shop", "ada", "openid").await;
    assert_eq!(moved.login("app").await.data()["requiresMfa"], true);
    assert_eq!(
        sorted(&moved.login("new").await.data()["requiresAction"]),
        "enroll_mfa set_password"
    );
    for name in ["passkey", "extension", "unset", "root"] {
        moved.login(name).await.expect_http(403);
        moved.expect_note(&format!("({name}@example.com)"));
    }
}

#[tokio::test]
async fn a_directory_is_disabled_if_its_users_would_lose_a_protection() {
    let provider = |id: &str, attribute: &str| {
        let config = json!({
            "connectionUrl": ["ldaps://ldap.example"], "bindDn": ["cn=a"], "bindCredential": ["b"],
            "usersDn": ["dc=c"], "searchScope": ["2"], "uuidLDAPAttribute": [attribute],
        });
        json!({ "id": id, "name": id, "providerId": "ldap", "config": config })
    };
    let entry = |id: &str, fields| {
        with(user(id, fields), json!({ "federationLink": id, "attributes": { "LDAP_ID": [id] } }))
    };
    let app = json!({ "credentials": [{ "type": "otp", "secretData": r#"{"value":"janua0sample0seed0bo"}"# }] });
    let providers = [
        provider("app", "uid"),
        provider("left", "uid"),
        provider("remote", "entryUUID"),
        provider("plain", "uid"),
    ];
    let moved = MovedRealm::of(json!({
        "components": { "org.keycloak.storage.UserStorageProvider": providers },
        "users": [entry("app", app.clone()), entry("left", json!({ "enabled": false })), entry("plain", Value::Null)],
        "federatedUsers": [with(app, json!({ "id": "f:remote:eve" }))],
    })).await;
    for name in ["app", "left", "remote"] {
        assert_eq!(moved.document["ldapConnections"][name]["enabled"], false);
        moved.expect_note(&format!("{name}: second factors or the disabled state"));
    }
    assert_ne!(moved.document["ldapConnections"]["plain"]["enabled"], false);
}

#[tokio::test]
async fn the_roles_of_a_service_account_reach_no_exchanged_token() {
    let mapper = |kind: &str, name: &str| {
        let config = json!({ "claim.name": name, "user.session.note": name, "multivalued": "true", "access.token.claim": "true" });
        json!({ "name": name, "protocolMapper": format!("oidc-{kind}-mapper"), "config": config })
    };
    let mappers = [
        mapper("usermodel-realm-role", "realm_access.roles"),
        mapper("usermodel-realm-role", "roles"),
        mapper("usersessionmodel-note", "clientId"),
        mapper("usersessionmodel-note", "clientHost"),
    ];
    let agent = json!({ "standardFlowEnabled": false, "serviceAccountsEnabled": true, "protocolMappers": mappers });
    let mut moved = MovedRealm::of(json!({
        "clientScopes": [{ "name": "read" }, { "name": "write" }],
        "defaultDefaultClientScopes": ["read"], "defaultOptionalClientScopes": ["write"],
        "clients": [client("shop", Value::Null), client("agent", agent)],
        "users": [
            user("ada", json!({ "realmRoles": ["reader"] })),
            user("service", json!({ "serviceAccountClientId": "agent", "realmRoles": ["admin"] })),
        ],
    }))
    .await;
    let shown = |token: Value| {
        json!([token["realm_access"]["roles"], token["roles"], token["clientId"], token["scope"]])
    };
    assert_eq!(
        shown(moved.service_claims("agent").await),
        json!([["admin"], ["admin"], "agent", "read"])
    );
    assert!(!moved.report.contains("mapper client"), "{}", moved.report);

    let api = "urn:keycloak:r";
    let agent = &mut moved.document["clients"]["agent"];
    agent["grantTypes"] = json!([EXCHANGE_GRANT]);
    agent["exchanges"] = json!([{ "from": api, "to": api, "scopes": ["read"] }]);
    moved.apply().await;
    let subject = moved.tokens("shop", "ada", "openid").await;
    let exchanged = moved.client("agent").exchange(subject.member("access_token"), api).await;
    assert_eq!(
        shown(part(exchanged.member("access_token"), 1)),
        json!([["reader"], ["reader"], null, "read"])
    );
}

#[tokio::test]
async fn an_unknown_rule_closes_registration() {
    let email = json!({ "name": "email", "validations": { "pattern": { "pattern": ".*@corp\\.example" } } });
    let config =
        json!({ "kc.user.profile.config": [json!({ "attributes": [email] }).to_string()] });
    let profile = json!({ "org.keycloak.userprofile.UserProfileProvider": [{ "config": config }] });
    let flow = json!({ "alias": "invited", "authenticationExecutions": [step("invitation-code")] });
    let action = |name: &str| json!({ "requiredActions": [{ "alias": name, "enabled": true, "defaultAction": true }] });
    for (rule, status) in [
        (action("UPDATE_PROFILE"), 201),
        (action("await-approval"), 403),
        (json!({ "components": profile }), 403),
        (json!({ "registrationFlow": "invited", "authenticationFlows": [flow] }), 403),
    ] {
        let moved = MovedRealm::of(with(rule, json!({ "registrationAllowed": true }))).await;
        let eve = json!({ "email": "eve@example.com", "password": janua_tests::users::PASSWORD, "firstName": "Eve", "lastName": "Ray" });
        moved.node.api.post("/auth/register", eve).await.expect_http(status);
        assert_eq!(moved.report.contains("registration is closed"), status == 403);
    }
}

#[tokio::test]
async fn a_copy_of_the_browser_flow_requires_the_factors_of_its_steps() {
    let if_admin = with(step("conditional-user-role"), json!({ "authenticatorConfig": "admin" }));
    for (requirement, condition, enrolling) in [
        ("CONDITIONAL", step("conditional-user-configured"), ""),
        ("CONDITIONAL", if_admin, "ada"),
        ("REQUIRED", step("conditional-user-configured"), "ada bob"),
    ] {
        let code = json!({ "flowAlias": "code", "requirement": requirement });
        let moved = MovedRealm::of(json!({
            "browserFlow": "copy",
            "authenticationFlows": [
                { "alias": "copy", "authenticationExecutions": [step("auth-username-password-form"), code] },
                { "alias": "code", "authenticationExecutions": [condition, step("auth-otp-form")] },
            ],
            "authenticatorConfig": [{ "alias": "admin", "config": { "condUserRole": "admin" } }],
            "users": [user("ada", json!({ "realmRoles": ["admin"] })), user("bob", Value::Null)],
        })).await;
        for name in ["ada", "bob"] {
            if enrolling.contains(name) {
                assert_eq!(moved.login(name).await.data()["requiresAction"], json!(["enroll_mfa"]));
            } else {
                moved.claims("shop", name, "openid").await;
            }
        }
    }
}

#[tokio::test]
async fn the_switches_of_a_realm_move() {
    for (allows_reset, status) in [(false, 403), (true, 200)] {
        let moved = MovedRealm::of(
            json!({ "resetPasswordAllowed": allows_reset, "registrationEmailAsUsername": true }),
        )
        .await;
        moved
            .node
            .api
            .post("/auth/password/forgot", json!({ "email": "ada@example.com" }))
            .await
            .expect_http(status);
        let settings = &moved.document["settings"];
        assert_eq!(settings["tokens"]["idleTtl"], 1800);
        assert_eq!(
            settings["account"],
            json!({ "deletion": false, "editable": ["name", "avatar", "phoneNumber", "metadata"] })
        );
    }
}

#[tokio::test]
async fn a_provider_of_all_tenants_takes_identities_and_stays_open() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("corp", Node::prepare()).start().await;
    let ada = user(
        "ada",
        json!({ "federatedIdentities": [{ "identityProvider": "old", "userId": "7" }] }),
    );
    let realm = json!({ "identityProviders": [{ "alias": "old" }], "users": [ada] });
    let moved = MovedRealm::at(node, realm, &["--json", "--provider", "old=corp"]).await;
    moved.expect_note(r#""identities":1"#);
    assert_eq!(moved.document["settings"]["oauth"]["corp"]["registration"], "open");
    let tenant = moved.node.manage(Method::GET, "/tenant", Value::Null).await;
    assert!(
        tenant.data()["providers"]
            .as_array()
            .unwrap()
            .iter()
            .any(|it| it["id"] == "corp" && it["enabled"] == true)
    );
}

#[tokio::test]
async fn a_provider_with_an_unknown_rule_for_each_login_is_disabled() {
    let issuer = Issuer::start().await;
    let node = issuer.known_as("corp", Node::prepare()).start().await;
    let realm = json!({
        "identityProviders": [{ "alias": "old", "postBrokerLoginFlowAlias": "after" }],
        "authenticationFlows": [{ "alias": "after", "authenticationExecutions": [step("deny-access-authenticator")] }],
    });
    let moved = MovedRealm::at(node, realm, &["--provider", "old=corp"]).await;
    moved.expect_note("old: Janua lacks its rules, so it is disabled");
    assert!(!Visitor::open(&moved.node, "/ui/sign-in").await.page.text.contains("provider=corp"));
}

#[tokio::test]
async fn a_client_that_a_text_disables_receives_no_token() {
    let cases = [("used", "true"), ("former", "false"), ("unknown", "${ENABLED}")];
    let clients = cases
        .map(|(id, text)| client(id, json!({ "enabled": text, "serviceAccountsEnabled": true })));
    let moved = MovedRealm::of(json!({ "clients": clients })).await;
    for (id, text) in cases {
        let tokens = moved.client(id).post("token", &[("grant_type", "client_credentials")]).await;
        assert_eq!(tokens.status == 200, text == "true", "{id}: {}", tokens.text);
    }
}

#[tokio::test]
async fn roles_fill_a_token_and_more_are_refused() {
    let names =
        |count: usize| Vec::from_iter((0..count).map(|number| format!("role-{number:035}")));
    let many = json!({ "a": names(90), "b": names(20), "c": names(20), "d": names(20) });
    let moved = MovedRealm::of(json!({ "users": [
        user("ada", json!({ "clientRoles": many })),
        user("bob", json!({ "clientRoles": { "a": names(200) } })),
    ] }))
    .await;
    let token = moved.claims("shop", "ada", "openid").await;
    for name in ["a", "b", "c", "d"] {
        assert_eq!(sorted(&token["resource_access"][name]["roles"]), sorted(&many[name]));
    }
    assert!(sorted(&token["aud"]).starts_with("a b c d "));
    moved.tokens("shop", "bob", "openid").await.expect_oauth_error(400, "invalid_scope");
    moved.expect_note("(bob@example.com): roles: may exceed a token");
    assert!(!moved.report.contains("ada@example.com"));
}

#[tokio::test]
async fn a_scope_that_is_limited_to_a_role_goes_to_its_holders() {
    let service = json!({ "standardFlowEnabled": false, "serviceAccountsEnabled": true });
    let moved = MovedRealm::of(json!({
        "clientScopes": [{ "name": "pay" }, { "name": "offline_access" }],
        "defaultDefaultClientScopes": ["pay"], "defaultOptionalClientScopes": ["offline_access"],
        "scopeMappings": [{ "clientScope": "pay", "roles": ["payer"] }],
        "clients": [client("shop", Value::Null), client("agent", service)],
        "users": [user("ada", json!({ "realmRoles": ["payer", "default-roles-r"] })), user("bob", Value::Null)],
    })).await;
    for (name, scope) in [("ada", "openid offline_access pay"), ("bob", "openid")] {
        assert_eq!(moved.claims("shop", name, "openid offline_access").await["scope"], scope);
    }
    assert!(moved.service_claims("agent").await["scope"].is_null());
}

#[tokio::test]
async fn the_mappers_of_the_address_and_of_organizations_keep_their_claims() {
    let config =
        json!({ "user.attribute": "email", "claim.name": "email", "access.token.claim": "true" });
    let mapper = json!({ "protocolMapper": "oidc-usermodel-property-mapper", "config": config });
    let moved = MovedRealm::of(json!({
        "organizationsEnabled": true,
        "organizations": [{ "name": "Acme", "alias": "acme", "members": [{ "username": "ada" }] }],
        "clients": [client("shop", json!({ "optionalClientScopes": ["organization"], "protocolMappers": [mapper] }))],
    })).await;
    let token = moved.claims("shop", "ada", "openid organization").await;
    let claims = ["email_verified", "organization", "roles", "permissions"].map(|it| &token[it]);
    assert_eq!(json!(claims), json!([false, ["acme"], null, null]));
}

#[tokio::test]
async fn invalid_role_claims_are_refused() {
    let node = Node::start().await;
    for option in [
        json!({ "visibleRoles": ["staff"] }),
        json!({ "roles": [] }),
        json!({ "claims": [{ "name": "aud", "in": ["idToken"] }] }),
    ] {
        let body = json!({ "name": "Shop", "redirectUris": [CALLBACK], "roleClaims": option });
        node.manage(Method::POST, "/clients", body).await.expect_error(400, "validation_error");
    }
}
