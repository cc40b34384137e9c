//! Capacity of 3 and 6 nodes for one tenant with the default placement, against one node.
//!
//! The nodes share the cores of one machine, so their rate cannot grow. The row therefore divides the CPU time of a request
//! on a lone node by its CPU time on the busiest node of a cluster.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, HeaderValue};
use janua_tests::cluster::Cluster;
use janua_tests::oauth_client::{OAuthClient, encoded, path};
use janua_tests::users::PASSWORD;
use janua_tests::{User, program, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::{SHARDS, everywhere};
use crate::Effort;
use crate::load::{Answer, Client, Pace, by_server, by_user, get, post, run_on, with_new_key};
use crate::machine::{cpu_of_threads, cpu_since};
use crate::rows::shipped;
use crate::table::{Table, median, spread};

/// Numbers of nodes. The first one is the reference.
const SIZES: [usize; 3] = [1, 3, 6];

const CLIENTS_PER_NODE: usize = 32;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    MiddlewareCheck,
    TokenCheck,
    ClientToken,
    SignInPage,
    ScimSearch,
    PermissionCheck,
    UserList,
    Login,
    Refresh,
}

/// The kinds of requests of a case, each with its weight.
type Mix = &'static [(Kind, usize)];

/// The measurements: title, requests, and the targets for 3 and 6 nodes.
const CASES: [(&str, Mix, [f64; 2]); 9] = [
    ("middleware check", &[(Kind::MiddlewareCheck, 1)], [1.8, 3.2]),
    ("ES256 client token", &[(Kind::ClientToken, 1)], [1.8, 3.2]),
    ("sign-in page", &[(Kind::SignInPage, 1)], [1.8, 3.2]),
    ("SCIM search", &[(Kind::ScimSearch, 1)], [1.8, 3.2]),
    ("permission check", &[(Kind::PermissionCheck, 1)], [1.8, 3.2]),
    ("list of 50 users", &[(Kind::UserList, 1)], [1.5, 2.2]),
    ("password login", &[(Kind::Login, 1)], [1.8, 2.8]),
    ("refresh", &[(Kind::Refresh, 1)], [0.7, 0.7]),
    (
        "a mix",
        &[
            (Kind::MiddlewareCheck, 400),
            (Kind::TokenCheck, 300),
            (Kind::PermissionCheck, 180),
            (Kind::Refresh, 30),
            (Kind::Login, 1),
            (Kind::ClientToken, 30),
            (Kind::SignInPage, 30),
            (Kind::ScimSearch, 20),
            (Kind::UserList, 9),
        ],
        [1.6, 2.2],
    ),
];

/// The credentials of the tenant's backend.
struct Backend {
    secret_key: String,
    /// The form of a token request, with the client's secret.
    token_form: String,
}

/// A user, and the backend that acts for them.
struct Visitor {
    user: User,
    backend: Arc<Backend>,
    mix: Mix,
    turn: usize,
    pending: Kind,
}

impl Client for Visitor {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        // The step has no common factor with the sum of the weights, so that the kinds alternate.
        self.turn += 379;
        let mut weights =
            self.mix.iter().flat_map(|(kind, weight)| std::iter::repeat_n(*kind, *weight));
        self.pending =
            weights.nth(self.turn % self.mix.iter().map(|(_, weight)| weight).sum::<usize>())?;
        Some(self.request())
    }

    fn answered(&mut self, answer: Answer) -> bool {
        if self.pending == Kind::Refresh {
            let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
            self.user.session.refresh_token =
                body["data"]["refreshToken"].as_str().unwrap_or_default().into();
        }
        // The cores that all nodes share cannot hash for 192 clients, so a node sheds some logins. They count as cost.
        let is_shed = self.pending == Kind::Login && answer.status == 503;
        assert!(answer.status == 200 || is_shed, "{}", String::from_utf8_lossy(&answer.body));
        !is_shed
    }
}

impl Visitor {
    fn request(&self) -> Request<Full<Bytes>> {
        let User { id, email, session, .. } = &self.user;
        let key = &self.backend.secret_key;
        let refresh_token = || json!({ "refreshToken": session.refresh_token }).to_string();
        let anonymous = |path: &str| {
            let mut request = get(path, "");
            request.headers_mut().remove(AUTHORIZATION);
            request
        };
        match self.pending {
            Kind::MiddlewareCheck => by_server(post("/sessions/check", refresh_token()), key),
            Kind::TokenCheck => get("/users/me", &session.access_token),
            Kind::ClientToken => {
                let mut request = post(&path("token"), self.backend.token_form.clone());
                let form = HeaderValue::from_static("application/x-www-form-urlencoded");
                request.headers_mut().insert(CONTENT_TYPE, form);
                request
            }
            Kind::SignInPage => anonymous("/ui/sign-in"),
            Kind::ScimSearch => by_server(
                anonymous(&format!("/scim/v2/Users?filter=userName%20eq%20%22{email}%22")),
                key,
            ),
            Kind::PermissionCheck => {
                let body = json!({ "permissions": ["members:read"] }).to_string();
                by_user(
                    post(&format!("/users/{id}/permissions/check"), body),
                    &session.access_token,
                )
            }
            Kind::UserList => by_server(anonymous("/users?limit=50"), key),
            // Another account, because further sessions would end the one that the client uses.
            Kind::Login => {
                let body = json!({ "email": format!("second-{email}"), "password": PASSWORD });
                post("/auth/login", body.to_string())
            }
            Kind::Refresh => with_new_key(post("/auth/refresh", refresh_token())),
        }
    }
}

/// A cluster with its clients.
struct Installation {
    cluster: Cluster,
    visitors: Vec<Visitor>,
}

impl Installation {
    async fn start(nodes: usize) -> Self {
        let setup = || {
            let counted = ["limits.oauth", "limits.scim"].into_iter();
            counted
                .fold(shipped(), |setup, key| setup.with(key, "4000000000/hour"))
                .with("tokens.access_ttl", "1d")
        };
        let cluster = Cluster::with_setup(nodes, SHARDS, Box::new(setup)).await;
        let first = cluster.node(1);
        let api = json!({ "name": "API", "identifier": "urn:api" });
        first.manage(Method::POST, "/resource-servers", api).await.expect_ok(201);
        let fields = json!({
            "grantTypes": ["client_credentials"], "resources": [{ "identifier": "urn:api" }], "accessTokenAlgorithm": "ES256",
        });
        let OAuthClient { id, secret, .. } = OAuthClient::create(first, fields).await;
        let form =
            [("grant_type", "client_credentials"), ("client_id", &id), ("client_secret", &secret)];
        let backend =
            Arc::new(Backend { secret_key: first.keys().secret, token_form: encoded(&form) });
        let mut visitors = Vec::new();
        for number in 0..CLIENTS_PER_NODE * nodes {
            let names = [format!("user-{number}"), format!("second-user-{number}")];
            let (user, _) = tokio::join!(first.register(&names[0]), first.register(&names[1]));
            let backend = backend.clone();
            visitors.push(Visitor {
                user,
                backend,
                mix: &[],
                turn: number * 31,
                pending: Kind::TokenCheck,
            });
        }
        // The clusters of tests have no read replicas. An earlier program refuses this value, and has none by default.
        if cluster.change(1, json!({ "readReplicas": "auto" })).await.status == 200 {
            wait::until("each node has a replica that has caught up", async || {
                let status = cluster.status().await?;
                let replicas = status.0["shards"][1]["replicas"].as_array()?;
                (replicas.iter().filter(|it| it["caughtUp"] == true).count() == nodes).then_some(())
            })
            .await;
        }
        cluster.wait_until_balanced().await;
        Self { cluster, visitors }
    }

    /// Returns the CPU time of the busiest node for each request, in microseconds.
    async fn cost(&mut self, mix: Mix, time: Duration) -> f64 {
        self.visitors.iter_mut().for_each(|visitor| visitor.mix = mix);
        let target = everywhere(&self.cluster);
        let before = Vec::from_iter(target.processes.iter().copied().map(cpu_of_threads));
        let (measured, visitors) =
            run_on(&target, std::mem::take(&mut self.visitors), time, Pace::Flat).await;
        let spent = target.processes.iter().zip(&before).map(|(id, before)| cpu_since(*id, before));
        let busiest = spent.max().unwrap_or_default();
        self.visitors = visitors;
        busiest.as_secs_f64() * 1e6 / measured.good as f64
    }
}

/// Measures the row, and writes its chart to `target/capacity.svg`.
pub async fn measure(effort: Effort, table: &mut Table) {
    let mut installations = Vec::new();
    for nodes in SIZES {
        installations.push(Installation::start(nodes).await);
    }
    let mut bars = Vec::new();
    for (title, mix, targets) in CASES {
        let mut costs = SIZES.map(|_| Vec::new());
        for installation in &mut installations {
            // Fills the caches.
            installation.cost(mix, effort.time / 4).await;
        }
        for _ in 0..effort.rounds {
            for (installation, costs) in installations.iter_mut().zip(&mut costs) {
                costs.push(installation.cost(mix, effort.time).await);
            }
        }
        let ratios = [1, 2].map(|size| {
            let ratios =
                Vec::from_iter(costs[0].iter().zip(&costs[size]).map(|(lone, own)| lone / own));
            table.add(
                &format!("{} nodes: {title}", SIZES[size]),
                format!("{:.1} µs CPU at the busiest node", median(costs[size].clone())),
                format!("one node: {:.1} µs", median(costs[0].clone())),
                spread(&ratios),
                &format!("at least {}", targets[size - 1]),
            );
            median(ratios)
        });
        bars.push((title, ratios));
    }
    let path = program::workspace().join("target/capacity.svg");
    std::fs::write(&path, chart(&bars)).expect("a file");
    eprintln!("  the chart is in {}", path.display());
}

/// Draws a bar for 3 nodes and one for 6 nodes for each case.
fn chart(cases: &[(&str, [f64; 2])]) -> String {
    const UNIT: f64 = 85.0;
    const COLORS: [&str; 2] = ["#0072b2", "#d55e00"];
    let height = 36 * cases.len();
    let frame = format!(r#"x="-135" y="-45" width="700" height="{}""#, height + 70);
    let mut svg = vec![
        format!(
            r#"<svg xmlns="http://www.w3.org/2000/svg" viewBox="-135 -45 700 {}" font-family="sans-serif" font-size="12">"#,
            height + 70
        ),
        format!(r#"<rect {frame} fill="white"/>"#),
        r#"<text y="-22">Capacity for one tenant, relative to one node</text>"#.to_owned(),
    ];
    for (index, color) in COLORS.iter().enumerate() {
        let (x, nodes) = (360 + 80 * index, SIZES[index + 1]);
        svg.push(format!(r#"<text x="{x}" y="-22" fill="{color}">■ {nodes} nodes</text>"#));
    }
    for ratio in 0..=6 {
        let x = f64::from(ratio) * UNIT;
        svg.push(format!(r#"<path d="M{x} -5V{height}" stroke="gainsboro"/>"#));
        svg.push(format!(
            r#"<text x="{x}" y="{height}" dy="15" text-anchor="middle">{ratio}×</text>"#
        ));
    }
    for (row, (title, ratios)) in cases.iter().enumerate() {
        svg.push(format!(
            r#"<text x="-10" y="{}" text-anchor="end">{title}</text>"#,
            36 * row + 17
        ));
        for (index, (ratio, color)) in ratios.iter().zip(COLORS).enumerate() {
            let (y, width) = (36 * row + 14 * index, ratio * UNIT);
            svg.push(format!(r#"<rect y="{y}" width="{width:.0}" height="12" fill="{color}"/>"#));
            svg.push(format!(r#"<text x="{width:.0}" y="{y}" dx="5" dy="10">{ratio:.1}</text>"#));
        }
    }
    svg.join("\n") + "\n</svg>\n"
}
