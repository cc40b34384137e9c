//! The table of failures: each system is broken, found in the console, the status and the alerts, and repaired.

use std::fs;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use janua_tests::cluster::Cluster;
use janua_tests::command::{Backup, Done, Janua};
use janua_tests::issuer::{CLIENT, Issuer, SECRET};
use janua_tests::ldap::{self, ScriptedDirectory};
use janua_tests::node::{Api, answer};
use janua_tests::pebble::{Options, Pebble};
use janua_tests::ports::free_port;
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use janua_tests::smtp::{self, MailServer};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, WebhookReceiver, script, wait};
use reqwest::Method;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};

const MEMBERS: &str = "/ui/organization/members";
const PROFILE: &str = "/ui/profile";
const OWNER: &str = "owner@example.com";
const HOST: &str = "id.localhost";

/// The type of a failure, its warning on the overview, its cause, the green status that its page must not show, and the
/// next step that the affected person reads. An empty status stands for any; a webhook stops nobody.
type Row = [&'static str; 5];

/// The last two stop the logins of the others, so they are repaired first.
const OF_TENANT: [Row; 8] = [
    ["connection", "Single sign-on of Acme", "invalid_client", "Enabled", "IT administrator"],
    ["provider", "The provider social", "invalid_client", "", "use another method"],
    ["directory", "Directory sync of Bank", "maxMembers", "", "raise maxMembers"],
    ["mail", "The mail server", "no answer", "", "If it does not arrive, contact support"],
    ["sms", "The SMS webhook", "no answer", "", "check the number or contact support"],
    ["webhook", "A webhook", "no answer", "", ""],
    ["hook", "The login hook", "no answer", "", "contact support"],
    ["ldap", "The LDAP directory Corp", "code 52", "Enabled", "contact support"],
];

/// The row of a problem of the cluster, whose next step the operator reads in the status. Then the exit code of
/// `janua cluster status`, and whether the tenant's administrators see the problem.
struct ClusterRow(Row, i32, bool);

const CERTIFICATE: ClusterRow = ClusterRow(
    ["certificate", "The certificate", "acme-challenge", "Valid", "janua certificate list"],
    0,
    false,
);
const BACKUP: ClusterRow =
    ClusterRow(["backup", "The backups", "os error", "Healthy", "/admin/backups"], 3, false);
const MAIL: ClusterRow =
    ClusterRow(["mail", "The mail server", "Connection refused", "", "they are kept"], 3, true);
const PAUSED: ClusterRow =
    ClusterRow(["paused", "are paused", "makes no backups", "Healthy", "cluster resume"], 3, true);
const PUBLIC_URL: ClusterRow = ClusterRow(
    ["public_url", "Links in emails", "another cluster", "Valid", "http.public_url"],
    0,
    true,
);
const HANGING_STORE: ClusterRow = ClusterRow(
    ["backup", "The backups", "lacks the writes", "Healthy", "check the store"],
    3,
    false,
);
const DISK: ClusterRow =
    ClusterRow(["disk", "A disk is full", "MiB are free", "Healthy", "reserve_bytes"], 3, true);
const NODE: ClusterRow =
    ClusterRow(["node", "A node", "node-3 is unreachable", "Healthy", "Start node-3"], 3, false);

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium, Node.js and Python"]
async fn each_failure_of_a_tenant_is_shown_with_its_cause_until_it_is_repaired() {
    require(Requirement::Chromium);
    let tenant = TenantScene::start().await;
    let node = &tenant.node;
    assert_eq!(failures(node).await, json!([]));
    for [kind, _, cause, _, next_step] in OF_TENANT {
        tenant.set_working(kind, false).await;
        let text = tenant.attempt(kind).await;
        assert!(text.contains(next_step) && !text.contains("Invitation sent"), "{kind}: {text}");
        expect_failure(node, kind, cause).await;
    }
    expect_healthy(node).await;
    let other = node.create_tenant("other").await;
    let request = node.api.for_tenant(&other).request(Method::GET, "/tenant/failures");
    let of_other = answer(request.bearer_auth(node.keys().operator)).await;
    assert_eq!(of_other.data()["failures"], json!([]));
    Console::of(node).await.expect(&OF_TENANT);
    // No tenant can wake the operator.
    expect_no_problem(node).await;

    for [kind, ..] in OF_TENANT.into_iter().rev() {
        tenant.set_working(kind, true).await;
        tenant.attempt(kind).await;
        expect_end(node, kind).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium, Node.js, Pebble and Python"]
async fn each_failing_system_of_the_cluster_is_shown_everywhere_until_it_is_repaired() {
    require(Requirement::Chromium);
    let pebble = Pebble::start(Options::default()).await;
    pebble.resolve(HOST, "127.0.0.9").await;
    let store = tempfile::tempdir_in("/dev/shm").expect("a directory on another disk");
    let backups = store.path().join("backups");
    let mail = smtp::Setup { port: free_port(), ..Default::default() };
    let mail_server = MailServer::start(&mail).await;
    let node = Node::with("acme.enabled", true)
        .with("acme.email", "operator@example.com")
        .with("acme.directory", &pebble.directory_url)
        .with("acme.ca_file", pebble.ca_file.display())
        .with("http.listen", format!("127.0.0.1:{}", pebble.tls_port))
        .with("http.public_url", format!("https://{HOST}:{}", pebble.tls_port))
        .with("http.public_metrics", true)
        .with("backup.directory", backups.display())
        .with("backup.interval", "2s")
        .with("mail.smtp_url", format!("smtp://127.0.0.1:{}", mail.port))
        .start()
        .await;
    let console = Console::of(&node).await;

    expect_problem(&node, &console, CERTIFICATE).await;
    pebble.resolve(HOST, "127.0.0.1").await;
    let renew = format!("/admin/certificates/{HOST}/renew");
    node.operator(Method::POST, &renew, None).await.expect_ok(200);
    expect_no_problem(&node).await;

    let aside = store.path().join("aside");
    fs::rename(&backups, &aside).expect("it is moved");
    fs::write(&backups, "a file in place of the directory").expect("it is written");
    expect_problem(&node, &console, BACKUP).await;
    fs::remove_file(&backups).expect("it is removed");
    fs::rename(&aside, &backups).expect("it is moved");
    expect_no_problem(&node).await;

    drop(mail_server);
    node.register("alice").await;
    expect_problem(&node, &console, MAIL).await;
    let _mail_server = MailServer::start(&mail).await;
    node.register("bob").await;
    expect_no_problem(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and Node.js"]
async fn each_problem_of_a_restored_node_is_shown_everywhere_until_it_is_repaired() {
    require(Requirement::Chromium);
    let original = Node::start().await;
    let proxy = Proxy::start().await;
    let store = tempfile::tempdir_in("/dev/shm").expect("a directory on another disk");
    let setup = Node::with("bootstrap.operator_token", original.keys().operator)
        .with("http.listen", format!("127.0.0.1:{}", free_port()))
        .with("http.public_url", &proxy.url)
        .with("backup.directory", store.path().display())
        .with("backup.interval", "1h")
        .with("backup.continuous", "1s")
        .with_faulty_disk(store.path());
    let backup = Backup::of(&original, original.directory()).await;
    backup.restore(&setup.data_dir()).run().await.expect_success();
    let node = setup.start().await;
    proxy.forward(&node, &node);
    let console = Console::of(&node).await.with_key_of(&original);

    expect_problem(&node, &console, PAUSED).await;
    Janua::command(["cluster", "resume"]).against(&node).run().await.expect_success();
    expect_no_problem(&node).await;
    assert!(!status(&node).await.stdout.contains("http.public_url"), "the node has tested it");

    proxy.forward(&node, &original);
    expect_problem(&node, &console, PUBLIC_URL).await;
    proxy.forward(&node, &node);
    expect_no_problem(&node).await;

    node.faults().slow_disk(Duration::from_secs(20));
    node.register("alice").await;
    expect_problem(&node, &console, HANGING_STORE).await;
    node.faults().clear();
    expect_no_problem(&node).await;

    node.restart_with(&["--set", "storage.reserve_bytes=1000000000000000"]).await;
    expect_problem(&node, &console, DISK).await;
    node.restart().await;
    expect_no_problem(&node).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and Node.js"]
async fn a_dead_node_is_shown_everywhere_until_it_returns() {
    require(Requirement::Chromium);
    let proxy = Proxy::start().await;
    let cluster = Cluster::with(3, &[("http.public_url", &proxy.url)]).await;
    let node = cluster.node(1);
    proxy.forward(node, cluster.node(2));
    let console = Console::of(node).await;
    cluster.node(3).kill_9();
    expect_problem(node, &console, NODE).await;
    cluster.node(3).restart().await;
    expect_no_problem(node).await;
}

#[tokio::test]
#[ignore = "needs Node.js and Python"]
async fn a_mistyped_address_fails_only_its_invitation() {
    let setup =
        smtp::Setup { refusals: 1, refusal: "550 5.1.1 No such user", ..Default::default() };
    let server = MailServer::start(&setup).await;
    let node = Node::with("mail.smtp_url", server.url("")).start().await;
    let (acme, mut owner) = sign_in_as_owner(&node).await;
    let path = format!("/organizations/{acme}/invites");
    let invitation =
        async || answer(node.server(Method::GET, &path)).await.data()["invites"][0].clone();

    assert!(!invite(&mut owner).await.contains("Invitation sent"));
    let failed = async || Some(invitation().await).filter(|one| one["deliveryError"].is_object());
    let failed = wait::until("the mail is given up", failed).await;
    assert_eq!(failed["deliveryError"]["statusCode"], 550);
    owner.go_to(MEMBERS).await;
    owner.expect_text("Not delivered. Check the email address, or resend. (SMTP 550)");
    let events =
        send(&node, Method::POST, "/audit/events", json!({ "eventType": "mail.failed" })).await;
    let details = &events.data()["events"][0]["details"];
    assert_eq!([&details["kind"], &details["email"]], ["invitation", "carol@example.com"]);
    assert_eq!(details["statusCode"], 550);
    assert_eq!(failures(&node).await, json!([]));
    expect_healthy(&node).await;

    let id = failed["inviteId"].as_str().expect("an id");
    owner.submit(MEMBERS, &[("action", "resend"), ("invitation", id)]).await;
    server.mail_to("carol@example.com").await;
    assert!(invitation().await["deliveryError"].is_null());
    assert!(!owner.page.text.contains("Not delivered"));
}

#[tokio::test]
async fn an_inviter_learns_that_there_is_no_mail_server() {
    let node = Node::with("http.public_url", "https://id.example.com").start().await;
    let (_, mut owner) = sign_in_as_owner(&node).await;
    let page = invite(&mut owner).await;
    assert!(page.contains("no mail server is set up") && !page.contains("Invitation sent"));
}

/// A tenant with everything that it can depend on.
struct TenantScene {
    node: Node,
    issuer: Issuer,
    directory: ScriptedDirectory,
    receiver: WebhookReceiver,
    owner: Visitor,
    /// The organization with the connection.
    acme: String,
    connection: String,
    /// The organization with the SCIM directory.
    bank: String,
    scim_token: String,
    webhook: String,
}

impl TenantScene {
    async fn start() -> Self {
        let issuer = Issuer::start().await;
        let directory = ScriptedDirectory::start().await;
        let receiver = WebhookReceiver::start().await;
        let port = free_port();
        receiver.respond_with(|_| json!({ "decision": "allow" }));
        let node = Node::with("outbound.allow_private_addresses", true)
            .with("http.listen", format!("127.0.0.1:{port}"))
            .with("http.public_url", format!("http://localhost:{port}"))
            .start()
            .await;
        let (acme, owner) = sign_in_as_owner(&node).await;
        node.verifies_domain(&acme, "acme.example").await;
        let body = json!({
            "type": "oidc", "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": SECRET,
        });
        let connection = create(&node, &format!("/organizations/{acme}/connections"), body).await;
        let bank = node.register("banker").await.session.creates_organization("Bank").await;
        node.verifies_domain(&bank, "bank.example").await;
        let scim_token = issue_token(&node, &bank).await;
        let body = json!({ "url": receiver.url(), "events": ["group.*"], "ordering": "none" });
        let webhook = create(&node, "/webhooks", body).await;
        directory.add_user("ada");
        ldap::connect(&node, directory.connection()).await;
        Self {
            node,
            issuer,
            directory,
            receiver,
            owner,
            acme,
            connection,
            bank,
            scim_token,
            webhook,
        }
    }

    /// Breaks or repairs a dependency.
    async fn set_working(&self, kind: &str, is_working: bool) {
        let Self { node, issuer, acme, connection, bank, webhook, .. } = self;
        let (url, secret, seats, bind) = if is_working {
            (self.receiver.url(), SECRET, 2, None)
        } else {
            ("http://127.0.0.1:9/".to_owned(), "an-expired-secret", 1, Some((52, "unavailable")))
        };
        let settings =
            |value: Value| (Method::PATCH, "/tenant".to_owned(), json!({ "settings": value }));
        let (method, path, body) = match kind {
            "connection" => (
                Method::PATCH,
                format!("/organizations/{acme}/connections/{connection}"),
                json!({ "clientSecret": secret }),
            ),
            "provider" => settings(json!({ "oauth": { "social": {
                "enabled": true,
                "issuer": issuer.base(), "clientId": CLIENT, "clientSecret": secret,
            } } })),
            "directory" => {
                (Method::PUT, format!("/organizations/{bank}"), json!({ "maxMembers": seats }))
            }
            "mail" => {
                settings(json!({ "mail": { "webhookUrl": url, "secret": "whsec_c2VjcmV0" } }))
            }
            "sms" => settings(json!({ "sms": { "webhookUrl": url } })),
            "webhook" => (Method::PATCH, format!("/webhooks/{webhook}"), json!({ "url": url })),
            "hook" => (Method::PUT, "/hooks/login".into(), json!({ "url": url, "enabled": true })),
            "ldap" => return self.directory.answer_binds(ldap::BIND_DN, bind),
            other => panic!("{other} is unknown"),
        };
        send(node, method, &path, body).await;
    }

    /// Uses a dependency, and returns the text that the person reads.
    async fn attempt(&self, kind: &str) -> String {
        let node = &self.node;
        let mut owner = self.owner.clone();
        let through_issuer = async |path: String, email: &'static str| {
            let mut visitor = open(node, &path).await;
            let claims = json!({ "sub": email, "email": email, "email_verified": true });
            self.issuer.sign_in(&mut visitor, &claims).await;
            visitor.page.text
        };
        match kind {
            "connection" => {
                let path = format!("/ui/sign-in?connection={}", self.connection);
                through_issuer(path, "eve@acme.example").await
            }
            "provider" => through_issuer("/ui/sign-in".into(), "sam@example.com").await,
            "directory" => {
                let user = json!({ "userName": "new@bank.example" });
                let request = node.api.request(Method::POST, "/scim/v2/Users").json(&user);
                answer(request.bearer_auth(&self.scim_token)).await.text
            }
            "mail" => invite(&mut owner).await,
            "sms" => {
                owner.go_to(PROFILE).await;
                owner.submit(PROFILE, &[("action", "save"), ("phoneNumber", "+14155550123")]).await;
                owner.submit(PROFILE, &[("action", "send-code")]).await;
                owner.page.text
            }
            "webhook" => {
                let group = create(node, "/groups", json!({ "name": "Staff" })).await;
                answer(node.server(Method::DELETE, &format!("/groups/{group}"))).await.text
            }
            "hook" => sign_in(node, OWNER, PASSWORD).await.page.text,
            "ldap" => sign_in(node, "ada@corp.example", ldap::PASSWORD).await.page.text,
            other => panic!("{other} is unknown"),
        }
    }
}

/// A TCP proxy at the public URL.
struct Proxy {
    url: String,
    /// Addresses for the browser, and for the test of the public URL.
    targets: Arc<Mutex<[String; 2]>>,
}

impl Proxy {
    async fn start() -> Self {
        let port = free_port();
        let listener = TcpListener::bind(("127.0.0.1", port)).await.expect("a free port");
        let targets = Arc::<Mutex<[String; 2]>>::default();
        let shared = targets.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let targets = shared.lock().expect("no holder panics").clone();
                tokio::spawn(Self::relay(client, targets));
            }
        });
        Self { url: format!("http://localhost:{port}"), targets }
    }

    async fn relay(mut client: TcpStream, [browser, test]: [String; 2]) -> std::io::Result<()> {
        let mut start = [0; 16];
        client.peek(&mut start).await?;
        let target = if &start == b"GET /health/live" { test } else { browser };
        copy_bidirectional(&mut client, &mut TcpStream::connect(target).await?).await.map(drop)
    }

    /// The browser has its own target, so that it reaches the console while the public URL is wrong.
    fn forward(&self, browser: &Node, test: &Node) {
        *self.targets.lock().expect("no holder panics") =
            [browser, test].map(|to| to.api.address());
    }
}

/// An operator of the console, who signs in once, and the key of the tenant's backend.
struct Console {
    link: String,
    directory: TempDir,
    secret_key: String,
}

impl Console {
    async fn of(node: &Node) -> Self {
        let body =
            json!({ "name": "Op", "email": "op@example.com", "grants": [{ "role": "operator" }] });
        let created = node.operator(Method::POST, "/admin/administrators", Some(body)).await;
        let link = created.data()["link"]["url"].as_str().expect("a link").to_owned();
        let directory = tempfile::tempdir().expect("a directory");
        Self { link, directory, secret_key: node.keys().secret }
    }

    /// A restored node prints no keys.
    fn with_key_of(self, original: &Node) -> Self {
        Self { secret_key: original.keys().secret, ..self }
    }

    /// Follows each row from the overview to its cause, in a browser.
    fn expect(&self, rows: &[Row]) {
        let rows = rows.iter().map(|[_, warning, cause, green, _]| {
            json!({ "warning": warning, "cause": cause, "green": green })
        });
        let session = self.directory.path().join("session.json");
        let input = json!({ "link": self.link, "session": session, "rows": Vec::from_iter(rows) });
        script::pass_with("console", "failures.test.mjs", &[&input.to_string()]);
    }
}

/// Sends a request of the backend, which must succeed.
async fn send(node: &Node, method: Method, path: &str, body: Value) -> Response {
    let response = answer(node.server(method, path).json(&body)).await;
    assert_eq!(response.body["success"], true, "{path}: {}", response.text);
    response
}

async fn create(node: &Node, path: &str, body: Value) -> String {
    send(node, Method::POST, path, body).await.text_of("id")
}

async fn issue_token(node: &Node, organization: &str) -> String {
    let path = format!("/organizations/{organization}/scim/token");
    send(node, Method::POST, &path, json!({ "gracePeriod": 0 })).await.text_of("token")
}

/// Opens a page at the host of the public URL. The node redirects other loopback names there.
async fn open(node: &Node, path: &str) -> Visitor {
    Visitor::of(&Api::new(&node.api.base().replace("127.0.0.1", "localhost")), path).await
}

async fn sign_in(node: &Node, email: &str, password: &str) -> Visitor {
    let mut visitor = open(node, "/ui/sign-in").await;
    visitor.submit("/ui/sign-in", &[("email", email), ("password", password)]).await;
    visitor
}

/// Creates the organization Acme without causing a mail. Returns its id and its owner.
async fn sign_in_as_owner(node: &Node) -> (String, Visitor) {
    let user = json!({ "email": OWNER, "password": PASSWORD, "emailVerified": true });
    let owner = create(node, "/users", user).await;
    let acme = create(node, "/organizations", json!({ "name": "Acme", "ownerId": owner })).await;
    (acme, sign_in(node, OWNER, PASSWORD).await)
}

async fn invite(owner: &mut Visitor) -> String {
    owner.go_to(MEMBERS).await;
    let fields = [("action", "invite"), ("email", "carol@example.com"), ("role", "member")];
    owner.submit(MEMBERS, &fields).await;
    owner.page.text.clone()
}

async fn status(node: &Node) -> Done {
    Janua::command(["cluster", "status", "--data-dir"]).and(node.data_dir()).run().await
}

/// Returns the types for which the condition of the alert `JanuaProblem` holds.
async fn alerts(node: &Node) -> Vec<String> {
    let rules = fs::read_to_string(workspace().join("node/packaging/monitoring/alerts.yml"));
    assert!(rules.expect("the rules").contains("expr: max by (job, type) (janua_problems) > 0"));
    let metrics = node.api.get("/metrics").await.text;
    let series = metrics.lines().filter_map(|line| line.strip_prefix("janua_problems{type=\""));
    let counts = series.filter_map(|line| line.split_once("\"} "));
    counts.filter(|(_, count)| *count != "0").map(|(kind, _)| kind.to_owned()).collect()
}

/// Checks a row in the status, the alerts, the tenant's list and the console. It must be the only problem.
async fn expect_problem(node: &Node, console: &Console, row: ClusterRow) {
    let ClusterRow(row @ [kind, _, cause, _, next_step], code, affects_tenant) = row;
    expect_failure(node, kind, cause).await;
    wait::until(&format!("only {kind} alerts"), async || {
        (alerts(node).await == [kind]).then_some(())
    })
    .await;
    let printed = status(node).await;
    assert!(printed.stdout.contains(next_step), "{kind}: {printed:?}");
    assert_eq!(printed.code, Some(code), "{kind}: {printed:?}");
    assert_eq!(printed.stdout.starts_with("healthy"), code == 0, "{kind}: {printed:?}");

    let request = node.api.request(Method::GET, "/tenant/failures");
    let of_tenant = answer(request.header("X-API-Key", &console.secret_key)).await.expect_ok(200);
    let shown = &of_tenant.data()["failures"];
    assert_eq!(shown[0]["type"] == kind, affects_tenant, "{kind}: {shown}");
    assert!(shown[1].is_null() && !of_tenant.text.contains(cause), "{kind}: {shown}");
    console.expect(&[row]);
}

/// Waits until the status has no warning and exits with 0, and no alert remains.
async fn expect_no_problem(node: &Node) {
    wait::until("the warnings and alerts end", async || {
        let status = node.operator(Method::GET, "/admin/cluster", None).await;
        (alerts(node).await.is_empty() && status.data()["warnings"] == json!([])).then_some(())
    })
    .await;
    wait::until("it is healthy", async || (status(node).await.code == Some(0)).then_some(())).await;
}

async fn failures(node: &Node) -> Value {
    let listed = node.manage(Method::GET, "/tenant/failures", Value::Null).await.expect_ok(200);
    listed.data()["failures"].clone()
}

async fn cause_of(node: &Node, kind: &str) -> Option<String> {
    let all = failures(node).await;
    all.as_array()?.iter().find(|one| one["type"] == kind).map(|one| one["cause"].to_string())
}

async fn expect_failure(node: &Node, kind: &str, cause: &str) {
    let found = async || cause_of(node, kind).await.filter(|found| found.contains(cause));
    wait::until(&format!("{kind} fails with {cause}"), found).await;
}

async fn expect_end(node: &Node, kind: &str) {
    let has_ended = async || cause_of(node, kind).await.is_none().then_some(());
    wait::until(&format!("the failure of {kind} ends"), has_ended).await;
}

async fn expect_healthy(node: &Node) {
    let status = node.operator(Method::GET, "/admin/cluster", None).await;
    assert_eq!(status.data()["health"], "healthy");
    let ready = node.api.get("/health/ready").await;
    assert_eq!(ready.body, json!({ "status": "ready" }));
}
