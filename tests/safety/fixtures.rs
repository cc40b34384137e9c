//! The data directories and backups of all releases, in `tests/fixtures`. Every later program must
//! open them, and accept the credentials in them. It migrates those of 0.2.0 and 0.3.0, and refuses those of 0.1.0.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use futures::future::join_all;
use janua_tests::browser::{location, parameter};
use janua_tests::cluster::free_address;
use janua_tests::command::{Backup, Janua};
use janua_tests::issuer::Issuer;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, OAuthClient};
use janua_tests::program::{janua, workspace};
use janua_tests::requirements::{Requirement, require};
use janua_tests::setup::OPERATOR;
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{App, Browser, Node, Session, Setup, WebhookReceiver, wait};
use reqwest::{Method, Url};
use serde::Deserialize;
use serde_json::{Value, json};
use tempfile::TempDir;

/// The version whose data moves by export and import.
const OBSOLETE: &str = "0.1.0";
/// The versions whose data is migrated.
const MIGRATED: [&str; 2] = ["0.2.0", "0.3.0"];
/// The page that each refusal names.
const PAGE: &str = "docs/operations/older-data.md";

/// The files of one release, and the content of its `test-secrets.json`.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Fixture {
    #[serde(skip)]
    directory: PathBuf,
    /// Removes the directory of a fixture that the test has created.
    #[serde(skip)]
    _temporary: Option<TempDir>,
    wrapping_key: String,
    recovery_key: String,
    tenant_recovery_key: String,
    cluster_secret: String,
    operator_token: String,
    /// The issuer of all OpenID connections. Nothing listens there.
    issuer: String,
    /// One customer in the snapshot, and one in the log after it.
    customers: [Customer; 2],
}

/// Ids and secrets of an organization with one record of each kind.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Customer {
    domain: String,
    user: String,
    password: String,
    totp_secret: String,
    api_key: String,
    organization: String,
    oidc_connection: String,
    saml_connection: String,
    scim_token: String,
    webhook: String,
    webhook_secret: String,
    client: String,
    client_secret: String,
    saml_application: String,
    /// The tenant's certificate, in base64.
    saml_certificate: String,
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_data_directories_of_every_release_open() {
    for fixture in Fixture::all() {
        let setups = fixture.unpack_cluster();
        if fixture.needs_migration() {
            migrate(&setups).run().await.expect_success();
        }
        fixture.expect_content(&start(setups).await).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_snapshot_and_log_of_every_release_rebuild_its_database() {
    for fixture in Fixture::all() {
        let setups = fixture.unpack_cluster();
        let mut with_data = &setups[..];
        if fixture.needs_migration() {
            migrate(&setups).run().await.expect_success();
            with_data = &setups[..1];
        }
        for setup in with_data {
            fs::remove_dir_all(setup.data_dir().join("state")).unwrap();
        }
        fixture.expect_content(&start(setups).await).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_backup_of_every_release_can_be_restored() {
    for fixture in Fixture::all().into_iter().filter(|fixture| !fixture.needs_migration()) {
        let setup = fixture.prepare();
        let restore = fixture.backup().restore(&setup.data_dir());
        let restore = restore.with("JANUA_STORAGE__KEY_SECRET", &fixture.wrapping_key);
        restore.run().await.expect_success();
        let store = setup.directory.path().join("store");
        let node = setup.with("backup.directory", store.display()).start().await;
        let back_up = || Janua::command(["backup", "--scheduled"]).against(&node).run();
        back_up().await.expect_failure(1, "janua cluster resume");
        assert!(!store.exists());
        Janua::command(["cluster", "resume"]).against(&node).run().await.expect_success();
        back_up().await.expect_success();
        fixture.expect_content(&[node]).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_tenant_backup_of_every_release_can_be_restored() {
    for fixture in Fixture::all() {
        let setups = fixture.unpack_cluster();
        if fixture.needs_migration() {
            migrate(&setups).run().await.expect_success();
        }
        let nodes = start(setups).await;
        // Only the restore brings this client back.
        let client = format!("/clients/{}", fixture.customers[0].client);
        nodes[0].manage(Method::DELETE, &client, Value::Null).await.expect_ok(200);
        let backup = fixture.tenant_backup();
        backup.restore_tenant(&nodes[0], "default").and("--replace").run().await.expect_success();
        fixture.expect_content(&nodes).await;
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_old_directory_stays_untouched_until_its_whole_cluster_is_migrated() {
    let fixture = Fixture::named("0.3.0");
    let setups = fixture.unpack_cluster();
    let other_cluster = Fixture::named("0.2.0").unpack("node-3");
    let before = setups.iter().map(|setup| contents(setup.directory.path())).collect::<Vec<_>>();
    let [first, second, third] = [0, 1, 2].map(|index| setups[index].data_dir());
    let missing = setups[0].directory.path().join("missing");
    for (directories, refusal) in [
        (vec![&first], "these nodes are missing: node-2, node-3."),
        (vec![&first, &third], "these nodes are missing: node-2."),
        (vec![&first, &second, &other_cluster.data_dir()], "are of different clusters"),
        (vec![&first, &second, &third, &missing], "is no data directory of Janua 0.3.0"),
    ] {
        let command = directories.into_iter().fold(Janua::command(["migrate"]), Janua::and);
        command.run().await.expect_failure(1, refusal);
    }
    for (words, refusal) in [
        ("serve", "run `janua migrate DIR…` with the directory of each"),
        ("serve --dev", "needs `janua migrate` first"),
        ("init id.example.com", "needs `janua migrate` first"),
        ("cluster init", "needs `janua migrate` first"),
        ("cluster recover --yes", "needs `janua migrate` first"),
        ("cluster status", "needs `janua migrate` first"),
        ("operator-token reset", "needs `janua migrate` first"),
        ("backup copy", "needs `janua migrate` first"),
        ("users export", "needs `janua migrate` first"),
    ] {
        let command = on_directory(words, &setups[0]);
        let command = command.with("JANUA_STORAGE__KEY_SECRET", &fixture.wrapping_key);
        command.run().await.expect_failure(1, refusal).expect_failure(1, PAGE);
    }
    let after = setups.iter().map(|setup| contents(setup.directory.path()));
    assert!(after.eq(before), "a file has changed");
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_migration_keeps_the_old_files_and_takes_each_shard_from_the_replica_that_has_it() {
    let fixture = Fixture::named("0.3.0");
    let mut setups = fixture.unpack_cluster();
    // The directory that receives the data has lost its own records.
    setups.rotate_left(1);
    fs::remove_dir_all(setups[0].data_dir().join("state")).unwrap();
    fs::create_dir(setups[0].data_dir().join("state")).unwrap();
    let logs = |subdirectories: [&str; 3]| {
        let log =
            |(setup, name): (&Setup, &str)| contents(&setup.data_dir().join(name).join("log"));
        Vec::from_iter(setups.iter().zip(subdirectories).flat_map(|one| log(one).into_values()))
    };
    let before = logs([""; 3]);
    migrate(&setups).run().await.expect_success();
    assert!(logs(["before-migration", "before-rejoin", "before-rejoin"]) == before);
    migrate(&setups).run().await.expect_failure(1, "is migrated already");
    fixture.expect_content(&start(setups).await).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn a_migration_waits_for_the_old_program_if_no_database_has_applied_the_log() {
    let setups = Fixture::named("0.3.0").unpack_cluster();
    for setup in &setups {
        fs::remove_dir_all(setup.data_dir().join("state")).unwrap();
    }
    let refused = migrate(&setups).run().await.expect_failure(1, "Nothing was changed");
    for setup in &setups {
        let command = format!("/janua serve --data-dir {}\n", setup.data_dir().display());
        assert!(refused.stderr.contains(&command), "{}", refused.stderr);
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_interrupted_migration_can_run_again() {
    let fixture = Fixture::named("0.2.0");
    let setups = fixture.unpack_cluster();
    let first = setups[0].data_dir();
    let mut killed = migrate(&setups).start(setups[0].directory.path());
    killed.log.wait_for("reading").await;
    killed.kill_9();
    // These obstacles end one run before it moves the files of the last node, and the next one among its own files.
    let obstacles =
        [setups[2].data_dir().join("before-rejoin"), first.join("migration-report.txt")];
    fs::write(&obstacles[0], "").unwrap();
    fs::create_dir(&obstacles[1]).unwrap();
    migrate(&setups).run().await.expect_failure(1, "before-rejoin");
    fs::remove_file(&obstacles[0]).unwrap();
    migrate(&setups).run().await.expect_failure(1, "Is a directory");
    assert!(!first.join("format").exists());
    fs::remove_dir(&obstacles[1]).unwrap();
    // The start of the node finishes the exchange.
    fixture.expect_content(&start(setups).await).await;
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_old_backup_of_a_cluster_is_refused_with_the_commands_of_the_old_program() {
    let node = Node::start().await;
    let target = node.directory().join("restored");
    for backup in MIGRATED.map(|version| Fixture::named(version).backup()) {
        for command in [
            backup.restore(&target),
            backup.restore(&target).and("--check"),
            backup.restore_tenant(&node, "default").and("--replace"),
        ] {
            let refused = command.run().await.expect_failure(1, PAGE);
            assert!(refused.stderr.contains("\n  ~/janua-0.3.0/target/release/janua restore "));
            assert!(refused.stderr.contains(backup.file.to_str().unwrap()), "{}", refused.stderr);
            assert!(!target.exists());
        }
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn the_data_of_0_1_0_is_refused_untouched() {
    const REFUSAL: &str = "is from Janua 0.1.0, whose data moves by export and import";
    let setup = Node::prepare();
    unpack(&fixtures().join(OBSOLETE).join("data.tar.gz"), &setup);
    let before = contents(setup.directory.path());
    let file = fixtures().join(OBSOLETE).join("backup");
    let backup = Backup { file, key: Fixture::named("0.2.0").recovery_key };
    for command in [
        on_directory("serve", &setup),
        migrate(std::slice::from_ref(&setup)),
        backup.restore(&setup.directory.path().join("restored")),
    ] {
        command.run().await.expect_failure(1, REFUSAL).expect_failure(1, PAGE);
        assert!(contents(setup.directory.path()) == before, "a file has changed");
    }
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn an_old_export_is_imported_by_the_commands_of_the_page() {
    let fixture = Fixture::named("0.3.0");
    let page = fs::read_to_string(workspace().join(PAGE)).unwrap();
    let original = fixture.directory.join("export");
    let directory = tempfile::tempdir().unwrap();
    let export = directory.path().to_owned();
    fs::copy(original.join("users.ndjson"), export.join("users.ndjson")).unwrap();
    let document = fs::read_to_string(original.join("configuration.yaml")).unwrap();
    assert!(page.contains("`allow: null`"), "the page lacks the step for SAML applications");
    let document = document.replace("    access:\n", "    access:\n      allow: null\n");
    fs::write(export.join("configuration.yaml"), document).unwrap();
    let node = Node::start().await;
    let run = async |words: &str| {
        let command = Janua::command(words.split(' ')).within(&export).against(&node);
        command.run().await.expect_success()
    };
    for words in [
        "apply --tenant default -f configuration.yaml",
        "users import --tenant default --from janua users.ndjson",
    ] {
        assert!(page.contains(&format!("\njanua {words}\n")), "the page lacks `{words}`");
        run(words).await;
    }

    for customer in &fixture.customers {
        // The owner's permission needs the imported organization and role.
        customer.expect_login_with_two_factors(&node).await;
    }
    let exported = run("export --json").await.json();
    assert_eq!(exported["settings"]["auditRetentionDays"], 0, "{exported}");
    for customer in &fixture.customers {
        let client = &exported["clients"][&customer.client];
        assert_eq!(
            client["resources"][0]["identifier"],
            format!("https://api.{}", customer.domain)
        );
    }
}

pub fn fixtures() -> PathBuf {
    workspace().join("tests/fixtures")
}

/// Unpacks an archive into the directory of a node.
pub fn unpack(archive: &Path, setup: &Setup) {
    let mut tar = Command::new("tar");
    tar.arg("-xzmf").arg(archive).current_dir(&setup.directory);
    assert!(tar.status().expect("tar runs").success());
}

/// Prepares `janua migrate` for the directories of these nodes.
fn migrate(setups: &[Setup]) -> Janua {
    setups.iter().map(Setup::data_dir).fold(Janua::command(["migrate"]), Janua::and)
}

/// Prepares a command for the data directory of a stopped node.
fn on_directory(words: &str, setup: &Setup) -> Janua {
    let command = Janua::command(words.split(' ')).within(setup.directory.path());
    let command = if words.starts_with("init") {
        command.and("--set").and(format!("node.data_dir={}", setup.data_dir().display()))
    } else {
        command.and("--data-dir").and(setup.data_dir())
    };
    command.with("JANUA_HTTP__LISTEN", "127.0.0.1:0").with("JANUA_CLUSTER__LISTEN", "127.0.0.1:0")
}

/// Starts all nodes at once, because none is ready without a quorum.
async fn start(setups: Vec<Setup>) -> Vec<Node> {
    join_all(setups.into_iter().map(Setup::start)).await
}

/// Returns all paths below a directory, with the content of each file.
pub fn contents(directory: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let mut found = BTreeMap::new();
    for entry in fs::read_dir(directory).expect("a directory").flatten() {
        if entry.path().is_dir() {
            found.extend(contents(&entry.path()));
        }
        found.insert(entry.path(), fs::read(entry.path()).ok());
    }
    found
}

impl Fixture {
    /// Returns the fixtures that the program must open. One of them has its own version.
    fn all() -> Vec<Self> {
        let entries = fs::read_dir(fixtures()).expect("a directory");
        let paths = entries.flatten().map(|entry| entry.path());
        let directories = paths.filter(|path| path.is_dir() && !path.ends_with(OBSOLETE));
        let mut all: Vec<_> = directories.map(Self::read).collect();
        if !all.iter().any(|fixture| fixture.directory.ends_with(env!("CARGO_PKG_VERSION"))) {
            all.push(Self::create());
        }
        all
    }

    /// Creates a fixture with the program under test.
    fn create() -> Self {
        require(Requirement::Pip);
        let temporary = tempfile::tempdir().expect("a directory");
        let mut create = Command::new(fixtures().join("create"));
        create.arg(env!("CARGO_PKG_VERSION")).arg(janua()).arg(temporary.path());
        assert!(create.status().expect("Python runs").success());
        let fixture = Self::read(temporary.path().into());
        Self { _temporary: Some(temporary), ..fixture }
    }

    fn named(version: &str) -> Self {
        Self::read(fixtures().join(version))
    }

    fn needs_migration(&self) -> bool {
        MIGRATED.iter().any(|version| self.directory.ends_with(version))
    }

    fn read(directory: PathBuf) -> Self {
        let secrets = fs::read(directory.join("test-secrets.json")).expect("a file");
        Self { directory, ..serde_json::from_slice(&secrets).expect("all secrets") }
    }

    fn backup(&self) -> Backup {
        Backup { file: self.directory.join("backup"), key: self.recovery_key.clone() }
    }

    fn tenant_backup(&self) -> Backup {
        Backup { file: self.directory.join("tenant-backup"), key: self.tenant_recovery_key.clone() }
    }

    /// Prepares a node with the secrets of the fixture, and without a data directory.
    fn prepare(&self) -> Setup {
        eprintln!("fixture {}", self.directory.display());
        Node::with("storage.key_secret", &self.wrapping_key)
            .with(OPERATOR, &self.operator_token)
            .with("outbound.allow_private_addresses", true)
            .with("cluster.shards", 4)
    }

    /// Prepares a node with a copy of a data directory.
    fn unpack(&self, name: &str) -> Setup {
        let setup = self.prepare();
        unpack(&self.directory.join(format!("{name}.tar.gz")), &setup);
        setup
    }

    /// Prepares the three nodes at new addresses. The first has the cluster secret in its directory.
    fn unpack_cluster(&self) -> Vec<Setup> {
        let addresses = [free_address(), free_address(), free_address()];
        let setups = addresses.iter().enumerate().map(|(index, address)| {
            let name = format!("node-{}", index + 1);
            let setup = self.unpack(&name).with("node.name", name).with("cluster.listen", address);
            let setup = setup.with("cluster.join", addresses.join(","));
            if index == 0 { setup } else { setup.with("cluster.secret", &self.cluster_secret) }
        });
        setups.collect()
    }

    async fn expect_content(&self, nodes: &[Node]) {
        let node = &nodes[0];
        let moved = node.api.for_tenant("moved");
        for email in ["before@moved.example", "after@moved.example"] {
            moved.login(email, &self.customers[0].password).await.expect_ok(200);
        }

        node.configure(json!({ "redirectUrls": [CALLBACK] })).await;
        for customer in &self.customers {
            customer.expect_login_with_two_factors(node).await;
            customer.expect_valid_keys(node).await;
            customer.expect_signed_webhook(node).await;
            customer.expect_signed_assertion(node).await;
        }

        let chain = node.manage(Method::GET, "/audit/verify", Value::Null).await.expect_ok(200);
        assert_eq!(chain.data()["valid"], true, "{}", chain.text);
        for customer in &self.customers {
            let query = json!({ "eventType": "user.created", "userId": customer.user });
            let events = node.manage(Method::POST, "/audit/events", query).await.expect_ok(200);
            assert_eq!(events.data()["totalCount"], 1, "{}", events.text);
        }

        // The issuer has a new port, so it receives the requests to its old address as a proxy.
        let issuer = Issuer::start().await;
        issuer.set_public_base(&self.issuer);
        let proxy = format!("outbound.proxy={}", issuer.base());
        let arguments = ["--set", proxy.as_str()];
        join_all(nodes.iter().map(|node| node.restart_with(&arguments))).await;
        for customer in &self.customers {
            customer.expect_single_sign_on(node, &issuer).await;
            customer.expect_signed_saml_request(node).await;
        }
        wait::until("the cluster is healthy", async || {
            let status = node.operator(Method::GET, "/admin/cluster", None).await;
            (status.data()["health"] == "healthy").then_some(())
        })
        .await;
    }
}

impl Customer {
    async fn expect_login_with_two_factors(&self, node: &Node) {
        let login = node.api.login(&format!("owner@{}", self.domain), &self.password).await;
        let token = login.expect_ok(200).text_of("tempToken");
        let code = App::with_secret(&self.totp_secret).code().await;
        let login = node.api.send_code(&token, &code).await.expect_ok(200);
        let session = Session::of(&node.api, login.data());
        self.expect_permission(&session, "organizations:delete").await;
    }

    /// Uses the API key, the SCIM token and the secret of the OpenID client.
    async fn expect_valid_keys(&self, node: &Node) {
        let user = node.api.request(Method::GET, &format!("/users/{}", self.user));
        answer(user.header("X-API-Key", &self.api_key)).await.expect_ok(200);

        let member = node.api.request(Method::GET, &format!("/scim/v2/Users/{}", self.user));
        answer(member.bearer_auth(&self.scim_token)).await.expect_status(200);

        let id = self.client.clone();
        let secret = self.client_secret.clone();
        let client = OAuthClient { api: node.api.clone(), id, secret };
        client.post("token", &[("grant_type", "client_credentials")]).await.expect_http(200);
    }

    async fn expect_signed_webhook(&self, node: &Node) {
        let receiver = WebhookReceiver::start().await;
        let path = format!("/webhooks/{}", self.webhook);
        node.manage(Method::PATCH, &path, json!({ "url": receiver.url() })).await.expect_ok(200);
        node.manage(Method::POST, &format!("{path}/test"), json!({})).await.expect_ok(200);
        assert!(receiver.call(0).await.is_signed_with(&self.webhook_secret));
    }

    /// The assertion needs the tenant's private key, and has the certificate that applications pin.
    async fn expect_signed_assertion(&self, node: &Node) {
        let email = format!("{}@reader.example", self.domain);
        let user = json!({ "email": email, "password": PASSWORD, "emailVerified": true });
        node.manage(Method::POST, "/users", user).await.expect_ok(201);
        let mut visitor = Visitor::open(node, "/ui/sign-in").await;
        visitor.submit("/ui/sign-in", &[("email", email.as_str()), ("password", PASSWORD)]).await;
        let xml = visitor.start_saml_login("default", &self.saml_application).await;
        assert!(xml.contains(&self.saml_certificate), "{xml}");
    }

    /// The stored metadata demands a signature, which needs the connection's private key.
    async fn expect_signed_saml_request(&self, node: &Node) {
        let request = start_login(&mut Browser::new(&node.api), &self.saml_connection).await;
        assert_eq!(request.host_str(), Some("idp.example"));
        assert!(!parameter(&request, "Signature").is_empty(), "{request}");
    }

    /// The login needs the verified domain and the connection's secret, and assigns a custom role.
    async fn expect_single_sign_on(&self, node: &Node, issuer: &Issuer) {
        let mut browser = Browser::new(&node.api);
        let request = start_login(&mut browser, &self.oidc_connection).await;
        let claims = json!({ "sub": "employee", "email": format!("employee@{}", self.domain) });
        let callback = issuer.approve_unchecked(&request, &claims);
        let page = location(&browser.asks(callback.as_str()).await);
        assert_eq!(parameter(&page, "error"), "");
        let code = json!({ "code": parameter(&page, "code") });
        let login = node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
        self.expect_permission(&Session::of(&node.api, login.data()), "content:write").await;
    }

    async fn expect_permission(&self, session: &Session, permission: &str) {
        let user = session.me().await.expect_ok(200).text_of("id");
        let path = format!("/users/{user}/permissions/check");
        let body = Some(json!({ "permissions": [permission] }));
        let checked = session.within(&self.organization, Method::POST, &path, body).await;
        assert_eq!(checked.data()["results"][0]["granted"], true, "{}", checked.text);
    }
}

/// Returns the redirect to the identity provider of a connection.
async fn start_login(browser: &mut Browser, connection: &str) -> Url {
    location(&browser.visit(&format!("/auth/sso/{connection}?redirect_uri={CALLBACK}")).await)
}
