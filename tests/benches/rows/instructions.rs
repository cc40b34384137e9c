//! Instructions of the whole process for each warm token check and refresh. Unlike times, they hardly depend on the machine.
//!
//! Callgrind does not count the kernel. Its processor lacks the SHA extensions, so hashes have a larger share than usual.

use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::time::{Duration, Instant};

use janua_tests::node::Setup;
use janua_tests::oauth_client::{OAuthClient, path};
use janua_tests::proxied_site::ProxiedSite;
use janua_tests::requirements::{Requirement, require};
use janua_tests::{Node, Session, program};
use serde_json::json;

use super::clients::{Me, Refresh};
use super::openid::{self, Repeat};
use super::{UNTIL_DONE, cheap_logins, forward_auth, members, run_at};
use crate::load::{Client, by_server, by_user, get, post};
use crate::machine::output_of;
use crate::table::Table;

/// Duration of each warm-up, and of each count.
const TIME: Duration = Duration::from_secs(2);

/// Number of tokens that are checked once.
const NEW_TOKENS: usize = 500;

/// The instructions of some requests.
struct Row {
    name: &'static str,
    requests: f64,
    count: Count,
}

/// Measures the requests that every release has, so that `--baseline` works.
pub async fn measure(table: &mut Table) {
    let mut callgrind = Callgrind::start(cheap_logins()).await;
    let user = callgrind.node.register("user").await;
    let check = Repeat(get("/users/me", &user.session.access_token), "\"email\"");
    let session = callgrind.node.register("refresher").await.session;
    let (session, tokens) = issue_tokens(session).await;
    let refresh = Refresh::with(vec![session.refresh_token]);
    callgrind.control(&["instrumentation", "on"]);
    let rows = vec![
        callgrind.count("session check", check).await,
        callgrind.count_tokens("session check with a new token", tokens).await,
        callgrind.count("refresh", refresh).await,
    ];
    callgrind.report(rows, table).await;
}

/// Measures each kind of check.
pub async fn measure_checks(table: &mut Table) {
    let mut callgrind = Callgrind::start(cheap_logins()).await;
    let checks = checks(&callgrind.node).await;
    let (_, plain) = issue_tokens(callgrind.node.register("refresher").await.session).await;
    let (_, pictured) =
        issue_tokens(register_with_picture(&callgrind.node, "portrayed").await).await;
    callgrind.control(&["instrumentation", "on"]);
    let mut rows = Vec::new();
    for (name, check) in checks {
        rows.push(callgrind.count(name, check).await);
    }
    for (name, tokens) in [
        ("session check with a new token", plain),
        ("session check with a new token and a picture", pictured),
    ] {
        rows.push(callgrind.count_tokens(name, tokens).await);
    }
    callgrind.report(rows, table).await;
}

/// Returns the refreshed session, and access tokens that no request has used.
async fn issue_tokens(mut session: Session) -> (Session, Vec<String>) {
    let mut tokens = Vec::new();
    for _ in 0..NEW_TOKENS {
        session = session.refresh_tokens().await;
        tokens.push(session.access_token.clone());
    }
    (session, tokens)
}

/// Returns the directory that keeps the profiles: `callgrind` beside the program.
fn profiles() -> PathBuf {
    program::janua().with_file_name("callgrind")
}

async fn register_with_picture(node: &Node, name: &str) -> Session {
    let session = node.register(name).await.session;
    let image = json!({ "image": "iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAAAAAA6fptV" });
    session.put("/users/me/avatar", image).await.expect_ok(200);
    session
}

/// Returns the checks with their names. Only the user of the last two is in an organization.
async fn checks(node: &Node) -> [(&'static str, Repeat); 8] {
    node.configure(json!({ "accessKeys": { "enabled": true } })).await;
    let user = node.register("user").await;
    let pictured = register_with_picture(node, "face").await;
    let mut browser = node.signed_in(&user).await;
    let client = OAuthClient::create(node, json!({})).await;
    let tokens = client.tokens(&mut browser, "openid email profile").await;
    let [introspection, userinfo] = openid::checks(
        [&path("introspect"), &path("userinfo")],
        &format!("{}:{}", client.id, client.secret),
        tokens.member("access_token"),
    );
    let site = ProxiedSite::create(node, json!({})).await;
    let cookie = site.log_in(&mut browser).await;

    let owner = node.register("owner").await;
    let organization = owner.session.creates_organization("Acme").await;
    let permission = by_user(members::check(&owner.id, &organization), &owner.session.access_token);
    let key =
        json!({ "name": "CI", "organizationId": organization, "permissions": ["content:write"] });
    let key = owner.session.post("/users/me/access-keys", key).await.text_of("key");
    let verification = post("/access-keys/verify", json!({ "key": key }).to_string());
    let host = node.give_domain("default").await.address();
    let mut at_host = get("/users/me", &user.session.access_token);
    at_host.headers_mut().insert("host", host.parse().expect("a header"));
    [
        ("session check", Repeat(get("/users/me", &user.session.access_token), "\"email\"")),
        (
            "session check with a picture",
            Repeat(get("/users/me", &pictured.access_token), "/pictures/"),
        ),
        ("session check at the host of a tenant", Repeat(at_host, "\"email\"")),
        ("userinfo", userinfo),
        ("introspection", introspection),
        ("forward authentication", forward_auth::check(&site.path, &cookie)),
        ("permission check", Repeat(permission, "\"granted\":true")),
        ("access key", Repeat(by_server(verification, &node.keys().secret), "content:write")),
    ]
}

/// Instructions within a time.
struct Count {
    instructions: f64,
    time: Duration,
}

/// A node without rate limits that runs in callgrind.
pub(super) struct Callgrind {
    pub node: Node,
    reset_at: Instant,
    dumps: usize,
}

impl Callgrind {
    pub async fn start(setup: Setup) -> Self {
        require(Requirement::Valgrind);
        fs::create_dir_all(profiles()).expect("a directory");
        // The first OAuth client waits for an RSA key, which takes long in callgrind.
        let mut setup = setup.with("http.request_timeout", "10min").with_launcher(&[
            "valgrind",
            "--tool=callgrind",
            // Valgrind runs one thread at a time. The first threads of sled's pool spin until their creator has built
            // the queue. Without fair turns they can starve it, which adds a billion instructions to the count.
            "--fair-sched=yes",
            "--instr-atstart=no",
            "--callgrind-out-file=dump",
            "--vgdb-prefix=./vgdb",
        ]);
        for limit in ["api", "oauth", "access_keys"] {
            setup = setup.with(&format!("limits.{limit}"), 0);
        }
        Self { node: setup.start().await, reset_at: Instant::now(), dumps: 0 }
    }

    /// Warms a client up, and counts its next requests.
    async fn count(&mut self, name: &'static str, client: impl Client) -> Row {
        let (_, clients) = run_at(&self.node, vec![client], TIME).await;
        self.reset();
        let (measured, _) = run_at(&self.node, clients, TIME).await;
        Row { name, requests: measured.good as f64, count: self.save(name) }
    }

    /// Counts one check of each token.
    async fn count_tokens(&mut self, name: &'static str, tokens: Vec<String>) -> Row {
        self.reset();
        run_at(&self.node, vec![Me::once_with(tokens)], UNTIL_DONE).await;
        Row { name, requests: NEW_TOKENS as f64, count: self.save(name) }
    }

    /// The instructions of one request, with its share of the node's background work.
    pub async fn count_each(&mut self, client: impl Client) -> f64 {
        self.control(&["instrumentation", "on"]);
        let Row { requests, count, .. } = self.count("last request", client).await;
        count.instructions / requests
    }

    /// Adds the rows to the table, without the work of an idle node.
    async fn report(mut self, rows: Vec<Row>, table: &mut Table) {
        self.reset();
        // This pause is the measurement of the idle node.
        tokio::time::sleep(TIME).await;
        let idle = self.save("idle");
        for Row { name, requests, count } in rows {
            let background = idle.instructions * count.time.div_duration_f64(idle.time) / requests;
            table.add(
                &format!("{name}, {requests} requests on one connection"),
                format!("{:.0} instructions each", count.instructions / requests - background),
                format!("idle node, subtracted: {background:.0}"),
                "–".into(),
                "–",
            );
        }
        eprintln!("  profiles for callgrind_annotate: {}", profiles().display());
    }

    fn control(&self, command: &[&str]) {
        let mut vgdb = Command::new("vgdb");
        vgdb.args(["--vgdb-prefix=./vgdb", &format!("--pid={}", self.node.process_id())]);
        output_of(vgdb.args(command).current_dir(self.node.directory()));
    }

    fn reset(&mut self) {
        self.control(&["zero"]);
        self.reset_at = Instant::now();
    }

    /// Writes the profile since the last reset to a file with this name, and returns its total.
    fn save(&mut self, name: &str) -> Count {
        let time = self.reset_at.elapsed();
        self.control(&["dump"]);
        self.dumps += 1;
        let dump = self.node.directory().join(format!("dump.{}", self.dumps));
        let profile = fs::read_to_string(dump).expect("a profile");
        fs::write(profiles().join(name.replace(' ', "-")), &profile).expect("a file");
        let total = profile.lines().find_map(|line| line.strip_prefix("totals: ")?.parse().ok());
        Count { instructions: total.expect("a total"), time }
    }
}
