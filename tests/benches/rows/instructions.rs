//! Instructions of the whole process for each warm token check and refresh. Unlike times, they hardly depend on the machine.
//!
//! Callgrind does not count the kernel. Its processor lacks the SHA extensions, so hashes have a larger share than usual.

use std::fs;
use std::path::Path;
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

/// Measures the rows. The profiles stay in the directory `callgrind` beside the program.
pub async fn measure(table: &mut Table) {
    require(Requirement::Valgrind);
    let profiles = program::janua().with_file_name("callgrind");
    fs::create_dir_all(&profiles).expect("a directory");
    let mut callgrind = Callgrind::start(cheap_logins()).await;
    let checks = checks(&callgrind.node).await;
    let mut session = callgrind.node.register("refresher").await.session;
    let mut pictured = register_with_picture(&callgrind.node, "portrayed").await;
    let (mut new_tokens, mut pictured_tokens) = (Vec::new(), Vec::new());
    for _ in 0..NEW_TOKENS {
        (session, pictured) = (session.refresh_tokens().await, pictured.refresh_tokens().await);
        new_tokens.push(session.access_token.clone());
        pictured_tokens.push(pictured.access_token.clone());
    }
    let refresh = Refresh::with(vec![session.refresh_token]);
    callgrind.control(&["instrumentation", "on"]);
    let mut counts = Vec::new();
    for (name, check) in checks {
        counts.push((name, callgrind.count(check, &profiles.join(name.replace(' ', "-"))).await));
    }
    for (name, tokens) in [
        ("session check with a new token", new_tokens),
        ("session check with a new token and a picture", pictured_tokens),
    ] {
        callgrind.reset();
        run_at(&callgrind.node, vec![Me::once_with(tokens)], UNTIL_DONE).await;
        counts.push((
            name,
            (NEW_TOKENS as f64, callgrind.save(&profiles.join(name.replace(' ', "-")))),
        ));
    }
    counts.push(("refresh", callgrind.count(refresh, &profiles.join("refresh")).await));
    callgrind.reset();
    // This pause is the measurement of the idle node.
    tokio::time::sleep(TIME).await;
    let idle = callgrind.save(&profiles.join("idle"));
    for (name, (requests, count)) in counts {
        let background = idle.instructions * count.time.div_duration_f64(idle.time) / requests;
        table.add(
            &format!("{name}, {requests} requests on one connection"),
            format!("{:.0} instructions each", count.instructions / requests - background),
            format!("idle node, subtracted: {background:.0}"),
            "–".into(),
            "–",
        );
    }
    eprintln!("  profiles for callgrind_annotate: {}", profiles.display());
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
        // The first OAuth client waits for an RSA key, which takes long in callgrind.
        let mut setup = setup.with("http.request_timeout", "10min").with_launcher(&[
            "valgrind",
            "--tool=callgrind",
            "--instr-atstart=no",
            "--callgrind-out-file=dump",
            "--vgdb-prefix=./vgdb",
        ]);
        for limit in ["api", "oauth", "access_keys"] {
            setup = setup.with(&format!("limits.{limit}"), 0);
        }
        Self { node: setup.start().await, reset_at: Instant::now(), dumps: 0 }
    }

    /// Warms a client up, and returns the number of its next requests with their instructions.
    async fn count(&mut self, client: impl Client, profile: &Path) -> (f64, Count) {
        let (_, clients) = run_at(&self.node, vec![client], TIME).await;
        self.reset();
        let (measured, _) = run_at(&self.node, clients, TIME).await;
        (measured.good as f64, self.save(profile))
    }

    /// The instructions of one request, with its share of the node's background work.
    pub async fn count_each(&mut self, client: impl Client) -> f64 {
        self.control(&["instrumentation", "on"]);
        let profile = self.node.directory().join("profile");
        let (requests, count) = self.count(client, &profile).await;
        count.instructions / requests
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

    /// Writes the profile since the last reset to a file, and returns its total.
    fn save(&mut self, file: &Path) -> Count {
        let time = self.reset_at.elapsed();
        self.control(&["dump"]);
        self.dumps += 1;
        let dump = self.node.directory().join(format!("dump.{}", self.dumps));
        let profile = fs::read_to_string(dump).expect("a profile");
        fs::write(file, &profile).expect("a file");
        let total = profile.lines().find_map(|line| line.strip_prefix("totals: ")?.parse().ok());
        Count { instructions: total.expect("a total"), time }
    }
}
