//! A single node of the real Janua 0.3.0 with sessions, a passkey and role mappings, and what it has answered.
//!
//! The tests use the recording in `tests/fixtures/0.3.0/customers`. With `OLD_PROGRAM`, each test records its own with
//! that program. `RECORDING` names the directory for it.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use janua_tests::browser::{location, parameter};
use janua_tests::command::Backup;
use janua_tests::issuer::{self, Issuer};
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient, now};
use janua_tests::setup::OPERATOR;
use janua_tests::{Browser, Node, Session, Setup, program, wait};
use reqwest::{Method, RequestBuilder};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::fixtures::fixtures;

/// Nothing listens here. The issuer receives its requests as `outbound.proxy`.
const ISSUER: &str = "http://127.0.0.1:9";

/// The answers of the old program, and the credentials that it has issued. They are test data, and protect nothing.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Recording {
    #[serde(skip)]
    pub directory: PathBuf,
    #[serde(skip)]
    _temporary: Option<TempDir>,
    /// Unix time of the stop.
    pub time: i64,
    pub operator_token: String,
    pub recovery_key: String,
    pub passkey: Value,
    pub session: Tokens,
    /// A session whose previous refresh token has ended.
    pub rotated: Tokens,
    pub client: (String, String),
    pub offline: Tokens,
    /// The body of a request with an idempotency key has created an organization of this name.
    pub idempotent_name: String,
    pub organizations: BTreeMap<String, Organization>,
    pub unchanged: Unchanged,
}

#[derive(Serialize, Deserialize)]
pub struct Tokens {
    pub access: String,
    pub refresh: String,
    pub previous: String,
}

#[derive(Serialize, Deserialize)]
pub struct Organization {
    pub name: String,
    pub id: String,
    pub connection: String,
    pub scim_token: String,
}

/// The answers that a migration must not change.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub struct Unchanged {
    /// The granted permissions by organization and email address.
    pub permissions: BTreeMap<String, Vec<String>>,
    /// The ids of all users, in the order of the list.
    pub users: Vec<Value>,
    pub seats: BTreeMap<String, Value>,
}

/// Returns the program that `OLD_PROGRAM` names.
pub fn old_program() -> Option<&'static Path> {
    let path = PathBuf::from(std::env::var_os("OLD_PROGRAM")?);
    Some(Box::leak(path.canonicalize().expect("the old program").into_boxed_path()))
}

/// Starts an issuer, and prepares a node that reaches it.
pub async fn prepare() -> (Setup, Issuer) {
    let issuer = Issuer::start().await;
    issuer.set_public_base(ISSUER);
    let setup = Node::with("outbound.proxy", issuer.base())
        .with("outbound.allow_private_addresses", true)
        .with("backup.interval", "1d");
    let store = setup.directory.path().join("store");
    (setup.with("backup.directory", store.display()), issuer)
}

/// The request that has an idempotency key.
pub fn idempotent_request(node: &Node, name: &str, owner: &Value) -> RequestBuilder {
    let request = node.api.request(Method::POST, "/organizations");
    let request = request.bearer_auth(node.keys().operator).header("X-Tenant-ID", "default");
    request.header("Idempotency-Key", "only-once").json(&json!({ "name": name, "ownerId": owner }))
}

impl Recording {
    pub async fn get() -> Self {
        let Some(old) = old_program() else {
            let directory = fixtures().join("0.3.0/customers");
            let text = fs::read(directory.join("recording.json")).expect("a file");
            return Self { directory, ..serde_json::from_slice(&text).expect("a recording") };
        };
        let temporary = tempfile::tempdir().expect("a directory");
        let directory =
            std::env::var_os("RECORDING").map_or(temporary.path().into(), PathBuf::from);
        program::substitute(Some(old));
        let recording = Self::record(directory).await;
        program::substitute(None);
        Self { _temporary: Some(temporary), ..recording }
    }

    pub fn backup(&self) -> Backup {
        Backup { file: self.directory.join("backup"), key: self.recovery_key.clone() }
    }

    /// Prepares a node and its issuer, whose clocks are a minute after the recording.
    pub async fn prepare(&self) -> (Setup, Issuer) {
        let (setup, issuer) = prepare().await;
        let setup = setup.with(OPERATOR, &self.operator_token).with_fault_injection();
        let behind = (now() - self.time - 60).max(0);
        let faults = setup.faults.as_ref().expect("injected faults");
        faults.set_clock_behind(Duration::from_secs(behind.unsigned_abs()));
        issuer.sign(issuer::Signature::Own, move |claims| {
            for time in ["iat", "exp"] {
                claims[time] = (claims[time].as_i64().expect("a time") - behind).into();
            }
        });
        (setup, issuer)
    }

    async fn record(directory: PathBuf) -> Self {
        let (setup, issuer) = prepare().await;
        let node = setup.start().await;
        node.configure(json!({ "redirectUrls": [CALLBACK] })).await;
        let texts = json!({ "texts": { "setup.roles_off": "Gone", "sign_in": "Come in" } });
        node.manage(Method::PUT, "/tenant/texts/en", texts).await.expect_ok(200);
        let permission = json!({ "id": "invoices:read", "name": "Invoices", "roles": [] });
        node.manage(Method::POST, "/permissions", permission).await.expect_ok(201);

        let ada = node.register("ada").await;
        let (passkey, _) = ada.session.register_passkey().await;
        let rotated = node.register("grace").await;
        let client = json!({ "grantTypes": ["authorization_code", "refresh_token"] });
        let client = OAuthClient::create(&node, client).await;
        let mut browser = node.signed_in(&rotated).await;
        let first = client.tokens(&mut browser, "openid offline_access").await;
        let second = client.refresh(first.member("refresh_token")).await.expect_http(200);
        let offline = Tokens {
            access: second.member("access_token").into(),
            refresh: second.member("refresh_token").into(),
            previous: first.member("refresh_token").into(),
        };
        let idempotent_name = "Only once".to_owned();
        answer(idempotent_request(&node, &idempotent_name, &json!(ada.id))).await.expect_ok(201);
        let organizations = create_organizations(&node, &issuer, &ada.id).await;
        let session = Tokens::after_refresh(&ada.session).await;
        let rotated = Tokens::after_refresh(&rotated.session).await;

        fs::create_dir_all(&directory).expect("a directory");
        let backup = Backup::of(&node, node.directory()).await;
        fs::copy(backup.file, directory.join("backup")).expect("a copy");
        let store = node.directory().join("store");
        wait::until("a scheduled backup is complete", async || {
            (backups(&store) == 1).then_some(())
        })
        .await;
        let unchanged = Unchanged::read(&node, &organizations).await;
        let pack = |name: &str| {
            let mut tar = Command::new("tar");
            tar.args(["--owner=0", "--group=0", "--numeric-owner", "-czf"])
                .arg(directory.join(name));
            tar.args(["data", "store"]).current_dir(node.directory());
            assert!(tar.status().expect("tar runs").success());
        };
        node.kill_9();
        pack("killed.tar.gz");
        node.restart().await;
        assert_eq!(node.stop().await, Some(0));
        pack("stopped.tar.gz");

        let recording = Self {
            directory,
            _temporary: None,
            time: now(),
            operator_token: node.keys().operator,
            recovery_key: backup.key,
            passkey: passkey.save(),
            session,
            rotated,
            client: (client.id, client.secret),
            offline,
            idempotent_name,
            organizations,
            unchanged,
        };
        let text = serde_json::to_string(&recording).expect("JSON");
        fs::write(recording.directory.join("recording.json"), text + "\n").expect("a file");
        recording
    }
}

/// Counts the complete backups in a directory.
pub fn backups(store: &Path) -> usize {
    let files = fs::read_dir(store).into_iter().flatten().flatten();
    files.filter(|file| file.path().extension().is_some_and(|ending| ending == "backup")).count()
}

/// Creates an organization for each way in which the old roles could differ from the new ones.
async fn create_organizations(
    node: &Node,
    issuer: &Issuer,
    owner: &str,
) -> BTreeMap<String, Organization> {
    let admins = json!({ "roleMapping": { "admins": "admin" } });
    let create = async |name, fields: &Value| Organization::create(node, name, owner, fields).await;
    let set_role = async |organization: &Organization, user: &str, role: Value| {
        let path = format!("/members/{user}/role");
        organization.manage(node, Method::POST, &path, role).await.expect_ok(200);
    };

    let mapped = create("mapped", &admins).await;
    mapped.sign_in(node, issuer, "alice", &["admins"]).await;
    mapped.sign_in(node, issuer, "bob", &[]).await;

    let demoted = create("demoted", &admins).await;
    demoted.sign_in(node, issuer, "alice", &["admins"]).await;
    let (bob, _) = demoted.sign_in(node, issuer, "bob", &["admins"]).await;
    set_role(&demoted, &bob, json!({ "role": "member" })).await;

    let departed = create("departed", &admins).await;
    let (bob, session) = departed.sign_in(node, issuer, "bob", &["admins"]).await;
    set_role(&departed, &bob, json!({ "role": "member" })).await;
    session.post(&format!("/organizations/{}/leave", departed.id), json!({})).await.expect_ok(200);

    let direct = create("direct", &admins).await;
    let (bob, _) = direct.sign_in(node, issuer, "bob", &[]).await;
    set_role(&direct, &bob, json!({ "role": "member", "permissions": ["invoices:read"] })).await;

    let lower = create("lower", &json!({ "roleMapping": { "guests": "viewer" } })).await;
    lower.sign_in(node, issuer, "bob", &["guests"]).await;

    let two = create("two", &admins).await;
    two.connect(node, &json!({ "defaultRole": "viewer" })).await;
    two.sign_in(node, issuer, "bob", &[]).await;

    let role = json!({ "key": "editor", "name": "Editor", "permissions": ["content:write"] });
    node.manage(Method::POST, "/tenant/roles", role).await.expect_ok(201);
    let fields = json!({ "defaultRole": "editor", "roleMapping": { "admins": "admin" } });
    let custom = create("custom", &fields).await;
    custom.sign_in(node, issuer, "alice", &["admins"]).await;
    custom.sign_in(node, issuer, "bob", &[]).await;

    let directory = create("directory", &json!({})).await;
    let provision = async |name: &str, is_active: bool| {
        let user = json!({ "userName": directory.email(name), "active": is_active });
        answer(directory.scim(node, Method::POST, "Users").json(&user)).await.expect_http(201).body
    };
    let alice = provision("alice", true).await;
    provision("bob", true).await;
    provision("carol", false).await;
    let group = json!({ "displayName": "Admin", "members": [{ "value": alice["id"] }] });
    answer(directory.scim(node, Method::POST, "Groups").json(&group)).await.expect_http(201);

    let plain = create("plain", &json!({})).await;
    let all = [mapped, demoted, departed, direct, lower, two, custom, directory, plain];
    all.into_iter().map(|organization| (organization.name.clone(), organization)).collect()
}

impl Tokens {
    async fn after_refresh(session: &Session) -> Self {
        let Session { access_token, refresh_token, .. } = session.refresh_tokens().await;
        Self {
            access: access_token,
            refresh: refresh_token,
            previous: session.refresh_token.clone(),
        }
    }
}

impl Organization {
    /// Creates an organization with a verified domain, a SCIM token, and a connection with these fields.
    pub async fn create(node: &Node, name: &str, owner: &str, fields: &Value) -> Self {
        let body = json!({ "name": name, "ownerId": owner });
        let id =
            node.manage(Method::POST, "/organizations", body).await.expect_ok(201).text_of("id");
        let mut new =
            Self { name: name.into(), id, connection: String::new(), scim_token: String::new() };
        let domain = json!({ "domain": format!("{name}.example"), "verified": true });
        new.manage(node, Method::POST, "/domains", domain).await.expect_ok(201);
        new.connection = new.connect(node, fields).await;
        new.scim_token =
            new.manage(node, Method::POST, "/scim/token", json!({})).await.text_of("token");
        new
    }

    async fn connect(&self, node: &Node, fields: &Value) -> String {
        let mut body = json!({
            "type": "oidc",
            "issuer": ISSUER,
            "clientId": issuer::CLIENT,
            "clientSecret": issuer::SECRET,
            "groupsClaim": "groups",
        });
        janua_actors::settings::merge(&mut body, fields);
        self.manage(node, Method::POST, "/connections", body).await.expect_ok(201).text_of("id")
    }

    /// Sends a request of the operator to a path below the organization.
    pub async fn manage(
        &self,
        node: &Node,
        method: Method,
        path: &str,
        body: Value,
    ) -> janua_tests::Response {
        node.manage(method, &format!("/organizations/{}{path}", self.id), body).await
    }

    pub fn scim(&self, node: &Node, method: Method, path: &str) -> RequestBuilder {
        node.api.request(method, &format!("/scim/v2/{path}")).bearer_auth(&self.scim_token)
    }

    pub fn email(&self, name: &str) -> String {
        format!("{name}@{}.example", self.name)
    }

    /// Signs an employee in through the connection. Returns the user's id and session.
    pub async fn sign_in(
        &self,
        node: &Node,
        issuer: &Issuer,
        name: &str,
        groups: &[&str],
    ) -> (String, Session) {
        let mut browser = Browser::new(&node.api);
        let start = format!("/auth/sso/{}?redirect_uri={CALLBACK}", self.connection);
        let request = location(&browser.visit(&start).await);
        let claims = json!({ "sub": name, "email": self.email(name), "groups": groups });
        let callback = issuer.approve_unchecked(&request, &claims);
        let page = location(&browser.asks(callback.as_str()).await);
        assert_eq!(parameter(&page, "error"), "", "{page}");
        let code = json!({ "code": parameter(&page, "code") });
        let login = node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
        (login.text_of("user.id"), Session::of(&node.api, login.data()))
    }

    pub async fn members(&self, node: &Node) -> Vec<Value> {
        let listed = self.manage(node, Method::GET, "/members", Value::Null).await.expect_ok(200);
        listed.data()["members"].as_array().expect("a list").clone()
    }
}

impl Unchanged {
    pub async fn read(node: &Node, organizations: &BTreeMap<String, Organization>) -> Self {
        const PERMISSIONS: [&str; 7] = [
            "content:read",
            "content:write",
            "invoices:read",
            "members:read",
            "members:write",
            "organizations:delete",
            "organizations:write",
        ];
        let mut permissions = BTreeMap::new();
        let mut seats = BTreeMap::new();
        for (name, organization) in organizations {
            for member in organization.members(node).await {
                let path =
                    format!("/users/{}/permissions/check", member["id"].as_str().expect("an id"));
                let request =
                    node.api.request(Method::POST, &path).bearer_auth(node.keys().operator);
                let request = request
                    .header("X-Tenant-ID", "default")
                    .header("X-Organization-ID", &organization.id);
                let checked = answer(request.json(&json!({ "permissions": PERMISSIONS })))
                    .await
                    .expect_ok(200);
                let is_granted =
                    |index: &usize| checked.data()["results"][index]["granted"] == true;
                let granted = (0..PERMISSIONS.len())
                    .filter(is_granted)
                    .map(|index| PERMISSIONS[index].into());
                permissions.insert(
                    format!("{name} {}", member["email"].as_str().expect("an address")),
                    granted.collect(),
                );
            }
            let shown =
                organization.manage(node, Method::GET, "", Value::Null).await.expect_ok(200);
            seats.insert(name.clone(), shown.data()["seatsUsed"].clone());
        }
        let listed = node
            .manage(Method::GET, "/users?limit=100&order=newest", Value::Null)
            .await
            .expect_ok(200);
        let users = listed.data()["users"]
            .as_array()
            .expect("a list")
            .iter()
            .map(|user| user["id"].clone());
        Self { permissions, users: users.collect(), seats }
    }
}
