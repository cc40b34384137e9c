//! `janua users import --issuer`: the issuer and the passkeys of a Keycloak realm. Passkeys in an export of Janua.

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD};
use janua_tests::Node;
use janua_tests::authenticator::Authenticator;
use janua_tests::command::{Done, Janua};
use reqwest::Method;
use serde_json::{Value, json};

const ORIGIN: &str = "https://sso.example.com";
const ISSUER: &str = "--issuer=https://sso.example.com/auth/realms/shop";
const PASSWORDLESS: &str = "webauthn-passwordless";

fn passkey_of(id: &str) -> Authenticator {
    let mut key = Authenticator::new();
    let options =
        json!({ "rp": { "id": "example.com" }, "user": { "id": URL_SAFE_NO_PAD.encode(id) } });
    key.create_passkey_at(ORIGIN, &options);
    key
}

fn user(name: &str, credentials: &[(&str, &Authenticator)]) -> Value {
    let credentials = credentials.iter().map(|(kind, key)| {
        let [id, key] = key.public_parts();
        let data = json!({ "credentialId": STANDARD.encode(id), "credentialPublicKey": URL_SAFE_NO_PAD.encode(key) });
        json!({ "type": kind, "userLabel": "Laptop", "secretData": "{}", "credentialData": data.to_string() })
    });
    json!({ "id": name, "username": name, "email": format!("{name}@example.com"), "emailVerified": true,
        "enabled": true, "credentials": Value::from_iter(credentials) })
}

fn realm(users: &[Value]) -> Value {
    json!({ "realm": "shop", "webAuthnPolicyPasswordlessRpId": "example.com", "users": users })
}

async fn import(node: &Node, realm: &Value, flags: &[&str]) -> Done {
    let file = node.directory().join("realm.json");
    std::fs::write(&file, realm.to_string()).expect("a file");
    let arguments = ["users", "import", "--from", "keycloak"].iter().chain(flags);
    Janua::command(arguments).and(&file).against(node).run().await
}

async fn login_status(node: &Node, key: &mut Authenticator) -> u16 {
    let options = node.api.begin_passkey_login(json!({})).await;
    assert_eq!(options["rpId"], "example.com");
    node.api.complete_passkey_login(key.sign_at(ORIGIN, &options)).await.status
}

#[tokio::test]
async fn a_passkey_of_keycloak_signs_in_with_its_own_user_handle() {
    let node = Node::start().await;
    let [mut laptop, mut removed, mut foreign] = ["kim", "kim", "lou"].map(passkey_of);
    let first = realm(&[user("kim", &[(PASSWORDLESS, &laptop), (PASSWORDLESS, &removed)])]);
    let path = async || {
        node.operator(Method::GET, "/admin/tenants/default", None).await.data()["issuerPath"]
            .clone()
    };
    import(&node, &first, &[ISSUER, "--dry-run"]).await.expect_success();
    import(&node, &first, &[&format!("{ISSUER}2")]).await.expect_failure(2, "--issuer");
    assert_eq!(path().await, Value::Null);
    import(&node, &first, &[ISSUER]).await.expect_success();
    assert_eq!(path().await, "/auth/realms/shop");
    assert_eq!(import(&node, &first, &[ISSUER, "--json"]).await.json()["unchanged"], 1);
    Janua::command(["tenant", "create", "other"]).against(&node).run().await.expect_success();
    let taken = import(&node, &first, &[ISSUER, "--dry-run", "--tenant=other"]).await;
    taken.expect_failure(1, "has the host");

    let second = realm(&[user("kim", &[(PASSWORDLESS, &laptop), (PASSWORDLESS, &foreign)])]);
    import(&node, &second, &[ISSUER, "--overwrite"]).await.expect_success();
    let thief = realm(&[user("eve", &[(PASSWORDLESS, &laptop)])]);
    assert_eq!(import(&node, &thief, &[ISSUER, "--json"]).await.json()["failed"], 1);
    assert_eq!(login_status(&node, &mut laptop).await, 200);
    assert_eq!(login_status(&node, &mut foreign).await, 401);

    assert_eq!(
        import(&node, &second, &[ISSUER, "--json"]).await.expect_success().json()["unchanged"],
        1
    );
    assert_eq!(import(&node, &first, &[ISSUER]).await.code, Some(1));
    assert_eq!(login_status(&node, &mut removed).await, 401);
}

#[tokio::test]
async fn the_default_tenant_takes_an_issuer_at_the_host_of_the_cluster() {
    let node = Node::with("http.public_url", ORIGIN).start().await;
    let mut laptop = passkey_of("kim");
    let export = realm(&[user("kim", &[(PASSWORDLESS, &laptop)])]);
    import(&node, &export, &[ISSUER]).await.expect_success();
    let metadata = node.api.get("/auth/realms/shop/.well-known/openid-configuration").await;
    assert_eq!(metadata.member("issuer"), "https://sso.example.com/auth/realms/shop");
    assert_eq!(login_status(&node, &mut laptop).await, 200);
}

#[tokio::test]
async fn a_passkey_does_not_make_up_for_a_lost_second_factor() {
    let node = Node::start().await;
    let [mut kim, second, mut lou] = ["kim", "kim", "lou"].map(passkey_of);
    let with_key = realm(&[user("kim", &[(PASSWORDLESS, &kim), ("webauthn", &second)])]);
    import(&node, &with_key, &[ISSUER]).await.expect_success();
    assert_eq!(login_status(&node, &mut kim).await, 403);

    let mut with_flow = realm(&[user("lou", &[(PASSWORDLESS, &lou)])]);
    with_flow["authenticationFlows"] = json!([{ "alias": "browser", "authenticationExecutions": [
        { "authenticator": "auth-username-password-form", "requirement": "REQUIRED" },
        { "authenticator": "webauthn-authenticator-passwordless", "requirement": "OPTIONAL" },
    ] }]);
    import(&node, &with_flow, &[ISSUER]).await.expect_success();
    assert_eq!(login_status(&node, &mut lou).await, 403);
}

#[tokio::test]
async fn an_exported_passkey_signs_in_under_the_same_domain_and_is_a_lost_factor_elsewhere() {
    let start = async |url: &str| Node::with("http.public_url", url).start().await;
    let source = start("https://example.com").await;
    let ada = source.register("ada").await;
    let mut key = Authenticator::new();
    let options = ada.session.begin_passkey_registration().await;
    let response = key.create_passkey_at("https://example.com", &options);
    ada.session.complete_passkey_registration(response).await.expect_ok(201);
    let export = Janua::command(["users", "export", "--organizations"]).against(&source);
    let file = source.directory().join("users.ndjson");
    std::fs::write(&file, export.run().await.expect_success().stdout).expect("a file");
    let import = async |node: &Node| {
        let command = Janua::command("users import --json --from janua".split(' ')).and(&file);
        command.against(node).run().await.expect_success().json()
    };

    let same = start("https://example.com").await;
    assert_eq!(import(&same).await["problems"], json!([]));
    let options = same.api.begin_passkey_login(json!({})).await;
    same.api
        .complete_passkey_login(key.sign_at("https://example.com", &options))
        .await
        .expect_ok(200);

    let other = start("https://example.org").await;
    assert_eq!(import(&other).await["problems"][0]["code"], "second_factor_lost");
    other.api.login(&ada.email, &ada.password).await.expect_error(403, "account_suspended");
}
