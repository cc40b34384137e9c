//! The OpenID provider. Checks of tokens are compared with `oidc-provider`, and new tokens with their bare signatures.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::{KeyPair, KeySize};
use aws_lc_rs::signature::RSA_PKCS1_SHA256;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HOST};
use janua_tests::Node;
use janua_tests::oauth_client::{OAuthClient, path};
use janua_tests::program::workspace;
use janua_tests::requirements::{Requirement, require};
use reqwest::Method;
use serde_json::{Value, json};

use super::login::cores;
use super::{CONNECTIONS, run_at, shipped, users};
use crate::Effort;
use crate::load::{Answer, Client, Pace, get, run};
use crate::table::{Table, spread};

const RESOURCE: &str = "https://api.example.com/";

/// Repeats a request, whose response must contain a text.
#[derive(Clone)]
pub(super) struct Repeat(pub Request<Full<Bytes>>, pub &'static str);

impl Client for Repeat {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        Some(self.0.clone())
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status.is_success() && String::from_utf8_lossy(&answer.body).contains(self.1)
    }
}

/// Refreshes one family, always with the latest token.
pub(super) struct Rotate {
    /// Path of the token endpoint.
    pub path: String,
    pub credentials: String,
    pub token: String,
}

impl Client for Rotate {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let body = format!("grant_type=refresh_token&refresh_token={}", self.token);
        Some(form(&self.path, &self.credentials, body))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let tokens: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        self.token = tokens["refresh_token"].as_str().unwrap_or_default().into();
        tokens["id_token"].is_string()
    }
}

/// Creates a request with Basic credentials, `id:secret`.
pub(super) fn form(path: &str, credentials: &str, body: String) -> Request<Full<Bytes>> {
    let request = Request::post(path).header(HOST, "localhost");
    let request = request.header(CONTENT_TYPE, "application/x-www-form-urlencoded");
    let request = request.header(AUTHORIZATION, format!("Basic {}", STANDARD.encode(credentials)));
    request.body(Full::from(body)).expect("a request")
}

/// Returns the introspection and the userinfo request for a token.
pub(super) fn checks(
    [introspect, userinfo]: [&str; 2],
    credentials: &str,
    token: &str,
) -> [Repeat; 2] {
    let introspection = form(introspect, credentials, format!("token={token}"));
    [Repeat(introspection, "\"active\":true"), Repeat(get(userinfo, token), "\"email\"")]
}

/// Creates a resource server. Returns the fields of a client that may request tokens for it.
pub(super) async fn create_resource(node: &Node) -> Value {
    let scopes = json!([{ "name": "read", "description": "Read" }]);
    let server = json!({ "name": "API", "identifier": RESOURCE, "scopes": scopes });
    node.manage(Method::POST, "/resource-servers", server).await.expect_ok(201);
    json!({
        "grantTypes": ["authorization_code", "refresh_token", "client_credentials"],
        "resources": [{ "identifier": RESOURCE, "scopes": ["read"] }],
    })
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().with("limits.oauth", "4000000000/hour").start().await;
    let client = OAuthClient::create(&node, create_resource(&node).await).await;
    let credentials = format!("{}:{}", client.id, client.secret);
    let mut families = Vec::new();
    let mut token = String::new();
    for user in users(&node, CONNECTIONS).await {
        let tokens = client.tokens(&mut node.signed_in(&user).await, "openid email profile").await;
        token = tokens.member("access_token").into();
        families.push(Rotate {
            path: path("token"),
            credentials: credentials.clone(),
            token: tokens.member("refresh_token").into(),
        });
    }
    let ours = checks([&path("introspect"), &path("userinfo")], &credentials, &token);
    compare_checks(effort, &node, ours, table).await;
    let service = form(&path("token"), &credentials, "grant_type=client_credentials".into());
    let services = vec![Repeat(service, "access_token"); CONNECTIONS];
    compare_signatures(effort, &node, services, ("client credentials", 1), table).await;
    compare_signatures(effort, &node, families, ("refresh with an ID token", 2), table).await;
}

async fn compare_checks(effort: Effort, node: &Node, ours: [Repeat; 2], table: &mut Table) {
    require(Requirement::Npm);
    let mut command = Command::new("node");
    command.arg("reference.mjs").current_dir(workspace().join("target/peers/openid"));
    command.env("NODE_ENV", "production").stdin(Stdio::piped()).stdout(Stdio::piped());
    let mut reference = command.stderr(Stdio::null()).spawn().expect("Node.js starts");
    let output = BufReader::new(reference.stdout.as_mut().expect("standard output is piped"));
    let started = output
        .lines()
        .map_while(Result::ok)
        .find_map(|line| serde_json::from_str::<Value>(&line).ok());
    let started = started.expect("the address of the reference");
    let address = format!("127.0.0.1:{}", started["port"]);
    let token = started["accessToken"].as_str().expect("a token");
    let theirs = checks(["/token/introspection", "/me"], "client:secret", token);
    for (name, (ours, theirs)) in
        ["introspection", "userinfo"].into_iter().zip(ours.into_iter().zip(theirs))
    {
        let mut ratios = vec![];
        let mut texts = (String::new(), String::new());
        for _ in 0..effort.rounds {
            let clients = vec![theirs.clone(); CONNECTIONS];
            let (other, _) = run(&address, reference.id(), clients, effort.time, Pace::Flat).await;
            assert_eq!(other.bad, 0, "the reference accepts every request");
            let (own, _) = run_at(node, vec![ours.clone(); CONNECTIONS], effort.time).await;
            ratios.push(own.cpu_each() / other.cpu_each());
            texts = (own.summary(), format!("oidc-provider: {}", other.summary()));
        }
        table.add(
            &format!("CPU time of {name}"),
            texts.0,
            texts.1,
            spread(&ratios),
            "at most 0.33",
        );
    }
    reference.kill().and_then(|()| reference.wait()).expect("the reference ends");
}

/// `work` is the name of a request, with its number of signatures.
async fn compare_signatures<C: Client>(
    effort: Effort,
    node: &Node,
    mut clients: Vec<C>,
    (name, signatures): (&str, u8),
    table: &mut Table,
) {
    let key = KeyPair::generate(KeySize::Rsa2048).expect("a key");
    let mut ratios = vec![];
    let mut texts = (String::new(), String::new());
    for _ in 0..effort.rounds {
        let bare = tokio::task::block_in_place(|| bare_signatures(&key, effort.time));
        let measured;
        (measured, clients) = run_at(node, clients, effort.time).await;
        ratios.push(measured.rate() * f64::from(signatures) / bare);
        texts = (measured.summary(), format!("bare RS256: {bare:.0}/s on {} cores", cores()));
    }
    table.add(
        &format!("signatures per second of {name}"),
        texts.0,
        texts.1,
        spread(&ratios),
        "0.8",
    );
}

/// Returns the RS256 signatures per second when every core does nothing else.
fn bare_signatures(key: &KeyPair, time: Duration) -> f64 {
    let begun = Instant::now();
    let sign = || {
        let mut signature = [0; 256];
        let mut count = 0_u32;
        while begun.elapsed() < time {
            key.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), &[0; 600], &mut signature)
                .expect("a signature");
            count += 1;
        }
        count
    };
    let count: u32 = std::thread::scope(|scope| {
        let threads: Vec<_> = (0..cores()).map(|_| scope.spawn(sign)).collect();
        threads.into_iter().map(|thread| thread.join().expect("no panic")).sum()
    });
    f64::from(count) / begun.elapsed().as_secs_f64()
}
