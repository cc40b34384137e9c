//! Token checks, new tokens, logins, memory and start, against Keycloak. A ratio above 1 is in favour of Janua.
//!
//! Decision: a server is frozen unless it has the load, because Java also compiles and collects garbage between rounds.
//! Keycloak stores no events, counts no failed logins and puts no roles into tokens. Janua keeps its audit log and limits.

use std::time::{Duration, Instant};

use janua_tests::node::answer;
use janua_tests::oauth_client::{OAuthClient, part, path};
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Value, json};

use super::openid::{Repeat, Rotate, checks, create_resource, form};
use super::{DEFAULT_HASH, shipped, users};
use crate::Effort;
use crate::keycloak::{Argon2, Keycloak, login_form};
use crate::load::{Client, Measured, Pace, Target, post, run_on};
use crate::machine::{signal, total_memory_of, with_children};
use crate::table::{Table, median, spread};

/// Number of connections. Each has its own user.
pub(super) const CONNECTIONS: usize = 32;
const LOGIN_CONNECTIONS: usize = 4;

/// Each server has one OAuth client for each algorithm.
const ALGORITHMS: [&str; 2] = ["RS256", "ES256"];

/// Load before each round, during which the overdue timers of a frozen server run.
const LEAD_IN: Duration = Duration::from_secs(1);

/// Time between two reports of the warm-up.
const REPORT_INTERVAL: Duration = Duration::from_secs(15);

/// Measures the rows. In each pair, Janua is first.
pub async fn measure(effort: Effort, table: &mut Table) {
    let setup = shipped().with("limits.oauth", "4000000000/hour");
    let begun = Instant::now();
    let node = setup.start().await;
    let first_start = begun.elapsed();
    node.stop().await;
    let begun = Instant::now();
    node.restart().await;
    let restart = begun.elapsed();
    let idle = total_memory_of(&[node.process_id()]);
    let ours = prepare_janua(&node).await;
    let janua = Server::freeze(node.api.address(), vec![node.process_id()]);

    let mut keycloak = Keycloak::prepare(DEFAULT_HASH).await;
    for (work, own) in [("first start", first_start), ("second start", restart)] {
        let times = [own, keycloak.start().await].map(|time| time.as_secs_f64() * 1000.0);
        add_amounts(table, work, times, "ms");
    }
    let idle = [idle, total_memory_of(&with_children(&keycloak.processes()))];
    add_amounts(table, "memory after the second start", idle, "MB");
    let theirs = prepare_keycloak(&keycloak).await;

    let servers = [janua, Server::freeze(keycloak.api.address(), keycloak.processes())];
    let mut comparison = Comparison { servers: &servers, effort, table: &mut *table };
    comparison.add("`/userinfo`", [ours.userinfo, theirs.userinfo], 10.0).await;
    comparison.add("introspection", [ours.introspections, theirs.introspections], 10.0).await;
    for (own, other) in ours.grants.into_iter().zip(theirs.grants) {
        let target = if own.algorithm == "ES256" { 8.0 } else { 3.2 };
        let work = format!("client credentials, {}", own.algorithm);
        comparison.add(&work, [own.services, other.services], target).await;
        let work = format!("refresh with an ID token, {}", own.algorithm);
        comparison.add(&work, [own.families, other.families], target).await;
    }
    comparison.add("password login", [ours.logins, theirs.logins], 2.4).await;
    let memory = servers.map(|server| total_memory_of(&with_children(&server.processes)));
    add_amounts(table, "memory after all requests", memory, "MB");
}

pub(super) fn add_amounts(table: &mut Table, work: &str, [own, other]: [f64; 2], unit: &str) {
    let ours = format!("{own:.0} {unit}");
    let theirs = format!("Keycloak: {other:.0} {unit}");
    table.add(work, ours, theirs, format!("{:.1}", other / own), "–");
}

/// The connections to one server, for each line of the table.
#[derive(Default)]
struct Workload {
    userinfo: Vec<Repeat>,
    introspections: Vec<Repeat>,
    grants: Vec<Grants>,
    logins: Vec<Repeat>,
}

/// The token requests of one OAuth client.
struct Grants {
    algorithm: &'static str,
    services: Vec<Repeat>,
    families: Vec<Rotate>,
}

impl Workload {
    /// Adds the requests of an OAuth client, which has received the tokens of each user.
    fn add_client(
        &mut self,
        algorithm: &'static str,
        [token_path, introspection_path, userinfo_path]: [String; 3],
        credentials: &str,
        responses: &[Response],
    ) {
        let mut families = Vec::new();
        for tokens in responses {
            for name in ["access_token", "id_token"] {
                assert_eq!(part(tokens.member(name), 0)["alg"], algorithm);
            }
            // RS256 is the default of both servers, and the faster one to verify.
            if algorithm == "RS256" {
                let token = tokens.member("access_token");
                let [introspection, userinfo] =
                    checks([&introspection_path, &userinfo_path], credentials, token);
                self.introspections.push(introspection);
                self.userinfo.push(userinfo);
            }
            let token = tokens.member("refresh_token").into();
            families.push(Rotate {
                path: token_path.clone(),
                credentials: credentials.into(),
                token,
            });
        }
        let service = form(&token_path, credentials, "grant_type=client_credentials".into());
        let services = vec![Repeat(service, "access_token"); CONNECTIONS];
        self.grants.push(Grants { algorithm, services, families });
    }
}

async fn prepare_janua(node: &Node) -> Workload {
    let mut workload = Workload::default();
    let users = users(node, CONNECTIONS).await;
    let mut fields = create_resource(node).await;
    fields["accessTtl"] = json!(3600);
    for algorithm in ALGORITHMS {
        fields["accessTokenAlgorithm"] = json!(algorithm);
        fields["idTokenAlgorithm"] = json!(algorithm);
        let client = OAuthClient::create(node, fields.clone()).await;
        let mut tokens = Vec::new();
        for user in &users {
            tokens
                .push(client.tokens(&mut node.signed_in(user).await, "openid email profile").await);
        }
        let paths = ["token", "introspect", "userinfo"].map(path);
        workload.add_client(algorithm, paths, &format!("{}:{}", client.id, client.secret), &tokens);
    }
    for user in &users[..LOGIN_CONNECTIONS] {
        let body = json!({ "email": user.email, "password": PASSWORD }).to_string();
        workload.logins.push(Repeat(post("/auth/login", body), "accessToken"));
    }
    workload
}

async fn prepare_keycloak(keycloak: &Keycloak) -> Workload {
    let users: Vec<_> = (0..CONNECTIONS).map(|number| format!("user-{number}")).collect();
    let created = answer(keycloak.administer(Method::POST, "").await.json(&realm(&users))).await;
    assert_eq!(created.status, 201, "{}", created.text);
    expect_equal_settings(keycloak, &users[0], DEFAULT_HASH).await;
    let mut workload = Workload::default();
    let path = |endpoint: &str| format!("/realms/bench/protocol/openid-connect/{endpoint}");
    for algorithm in ALGORITHMS {
        let mut tokens = Vec::new();
        for user in &users {
            let login = login_form(user) + "&scope=openid+email+profile";
            tokens.push(keycloak.request_tokens("bench", algorithm, login).await);
        }
        let paths = ["token", "token/introspect", "userinfo"].map(path);
        workload.add_client(algorithm, paths, &format!("{algorithm}:{PASSWORD}"), &tokens);
    }
    // Janua also signs the token of a login with ES256.
    for user in &users[..LOGIN_CONNECTIONS] {
        let login = form(&path("token"), &format!("ES256:{PASSWORD}"), login_form(user));
        workload.logins.push(Repeat(login, "access_token"));
    }
    workload
}

pub(super) fn realm(users: &[String]) -> Value {
    let user = |name: &String| {
        json!({
            "username": name, "email": format!("{name}@example.com"), "enabled": true,
            "firstName": "John", "lastName": "Doe", "credentials": [{ "type": "password", "value": PASSWORD }],
        })
    };
    let client = |algorithm: &str| {
        // Only a client in the audience of a token may introspect it.
        let audience = json!({
            "name": "audience", "protocol": "openid-connect", "protocolMapper": "oidc-audience-mapper",
            "config": { "included.client.audience": algorithm, "access.token.claim": "true" },
        });
        json!({
            "clientId": algorithm, "secret": PASSWORD, "protocolMappers": [audience],
            "directAccessGrantsEnabled": true, "serviceAccountsEnabled": true, "fullScopeAllowed": false,
            "defaultClientScopes": ["basic"], "optionalClientScopes": ["email", "profile"],
            "attributes": { "access.token.signed.response.alg": algorithm, "id.token.signed.response.alg": algorithm },
        })
    };
    json!({
        "realm": "bench", "enabled": true, "revokeRefreshToken": true,
        "accessTokenLifespan": 3600, "ssoSessionIdleTimeout": 36_000,
        "users": users.iter().map(user).collect::<Vec<_>>(), "clients": ALGORITHMS.map(client),
    })
}

/// Checks the parameters of Argon2id and the single use of refresh tokens. Keycloak ignores unknown options of providers.
pub(super) async fn expect_equal_settings(keycloak: &Keycloak, user: &str, argon2: Argon2) {
    let tokens = keycloak.request_tokens("bench", "RS256", login_form(user)).await;
    let claims = part(tokens.member("access_token"), 1);
    let path = format!("/bench/users/{}/credentials", claims["sub"].as_str().expect("an id"));
    let credentials = answer(keycloak.administer(Method::GET, &path).await).await;
    let hash = credentials.body[0]["credentialData"].as_str().expect("a password");
    for value in [
        r#""type":["id"]"#,
        &format!(r#""memory":["{}"]"#, argon2.memory_kib),
        &format!(r#""hashIterations":{},"#, argon2.iterations),
        r#""parallelism":["1"]"#,
    ] {
        assert!(hash.contains(value), "{hash}");
    }
    let refresh =
        format!("grant_type=refresh_token&refresh_token={}", tokens.member("refresh_token"));
    for status in [200, 400] {
        assert_eq!(keycloak.request_tokens("bench", "RS256", refresh.clone()).await.status, status);
    }
}

/// A server that runs only under load.
pub(super) struct Server {
    address: String,
    /// Main processes. Their children also belong to the server.
    pub processes: Vec<u32>,
}

impl Server {
    pub fn freeze(address: String, processes: Vec<u32>) -> Self {
        signal("STOP", &with_children(&processes));
        Self { address, processes }
    }

    pub async fn run<C: Client>(&self, clients: &mut Vec<C>, time: Duration) -> Measured {
        let processes = with_children(&self.processes);
        let target = Target { addresses: vec![self.address.clone()], processes };
        signal("CONT", &target.processes);
        let (measured, finished) = run_on(&target, std::mem::take(clients), time, Pace::Flat).await;
        signal("STOP", &with_children(&self.processes));
        assert_eq!(measured.bad, 0, "{} accepts every request", self.address);
        *clients = finished;
        measured
    }
}

pub(super) struct Comparison<'a> {
    pub servers: &'a [Server; 2],
    pub effort: Effort,
    pub table: &'a mut Table,
}

impl Comparison<'_> {
    /// Warms Keycloak up, and measures both servers in turn. `target` is the lowest intended ratio of the rates.
    pub async fn add<C: Client>(
        &mut self,
        work: &str,
        mut clients: [Vec<C>; 2],
        target: impl Into<Option<f64>>,
    ) {
        let begun = Instant::now();
        while let Some(left) = self.effort.warm_up.checked_sub(begun.elapsed()) {
            let measured = self.servers[1].run(&mut clients[1], left.min(REPORT_INTERVAL)).await;
            let seconds = begun.elapsed().as_secs();
            eprintln!("  {work}, warm-up of Keycloak, {seconds} s: {}", summarize(&[measured]));
        }
        let mut rounds = [Vec::new(), Vec::new()];
        for side in [1_usize, 0].repeat(self.effort.rounds) {
            self.servers[side].run(&mut clients[side], LEAD_IN).await;
            rounds[side].push(self.servers[side].run(&mut clients[side], self.effort.time).await);
        }
        self.add_rounds(
            &format!("{work}, {} connections", clients[0].len()),
            rounds,
            target.into(),
        );
    }

    /// Adds a line for the rounds of both servers.
    pub fn add_rounds(&mut self, work: &str, rounds: [Vec<Measured>; 2], target: Option<f64>) {
        let [ours, theirs] = rounds;
        let ratios = |(own, other): (&Measured, &Measured)| {
            (own.rate() / other.rate(), other.cpu_each() / own.cpu_each())
        };
        let (rates, costs): (Vec<f64>, Vec<f64>) = ours.iter().zip(&theirs).map(ratios).unzip();
        self.table.add(
            work,
            summarize(&ours),
            format!("Keycloak: {}", summarize(&theirs)),
            format!("rate {}; CPU {}", spread(&rates), spread(&costs)),
            &target.map_or_else(|| "–".to_owned(), |target| format!("rate at least {target}")),
        );
    }
}

/// Formats the medians of the rounds.
fn summarize(rounds: &[Measured]) -> String {
    let rate = median(rounds.iter().map(Measured::rate).collect());
    let cost = median(rounds.iter().map(Measured::cpu_each).collect());
    let p99 = median(rounds.iter().map(|round| round.quantile(0.99)).collect());
    format!("{rate:.0}/s, {cost:.0} µs CPU each, p99 {p99:.1} ms")
}
