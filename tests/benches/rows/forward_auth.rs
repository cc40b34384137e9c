//! The check of forward authentication, against a session check and against oauth2-proxy.

use std::process::{Child, Command, Stdio};

use hyper::Request;
use janua_tests::node::answer;
use janua_tests::oauth_client::{CALLBACK, ISSUER, OAuthClient, path};
use janua_tests::ports::free_port;
use janua_tests::program::workspace;
use janua_tests::proxied_site::ProxiedSite;
use janua_tests::requirements::{Requirement, require};
use janua_tests::visitor::Visitor;
use janua_tests::{Node, Response, wait};
use reqwest::Method;
use serde_json::{Value, json};

use super::clients::Me;
use super::openid::Repeat;
use super::{CONNECTIONS, run_at, shipped, users};
use crate::Effort;
use crate::load::{Pace, run};
use crate::table::{Table, spread};

pub(super) fn check(path: &str, cookie: &str) -> Repeat {
    let request = Request::get(path).header("host", "localhost").header("cookie", cookie);
    Repeat(request.header("x-forwarded-uri", "/a").body("".into()).expect("a request"), "")
}

/// Measures the rows. Each user is in the group that the clients admit.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().with("limits.oauth", "4000000000/hour").start().await;
    let group =
        node.manage(Method::POST, "/groups", json!({ "name": "admins" })).await.text_of("id");
    let mut sites = Vec::new();
    for (name, headers) in [
        ("forward authentication", json!({})),
        (
            "forward authentication with an expression",
            json!({ "X-Admin": "'admins' in user.groups" }),
        ),
    ] {
        let access = json!({ "allow": { "groupIds": [group] } });
        let fields = json!({ "forwardAuth": { "headers": headers }, "access": access });
        sites.push((name, ProxiedSite::create(&node, fields).await, Vec::new()));
    }
    let peer = OAuth2Proxy::start(&node).await;
    let mut sessions = Vec::new();
    let mut of_peer = Vec::new();
    for user in users(&node, CONNECTIONS).await {
        let id = &user.id;
        let verified = json!({ "emailVerified": true });
        node.manage(Method::PATCH, &format!("/users/{id}"), verified).await.expect_ok(200);
        node.manage(Method::PUT, &format!("/groups/{group}/members/{id}"), Value::Null).await;
        let mut browser = node.signed_in(&user).await;
        for (_, site, checks) in &mut sites {
            checks.push(check(&site.path, &site.log_in(&mut browser).await));
        }
        of_peer.push(check("/oauth2/auth", &peer.log_in(&mut browser).await));
        sessions.push(Me::with(vec![user.session.access_token]));
    }
    for (name, _, checks) in sites {
        let mut rounds = Vec::new();
        for _ in 0..effort.rounds {
            let me;
            (me, sessions) = run_at(&node, sessions, effort.time).await;
            let (own, _) = run_at(&node, checks.clone(), effort.time).await;
            let (other, _) =
                run(&peer.address, peer.process.id(), of_peer.clone(), effort.time, Pace::Flat)
                    .await;
            assert_eq!(other.bad, 0, "oauth2-proxy accepts every request");
            rounds.push([own, me, other]);
        }
        let last = rounds.last().expect("a round");
        for (index, reference, target) in
            [(1, "`GET /users/me`", "at most 1.5"), (2, "oauth2-proxy", "–")]
        {
            let ratios: Vec<_> =
                rounds.iter().map(|it| it[0].cpu_each() / it[index].cpu_each()).collect();
            let theirs = format!("{reference}: {}", last[index].summary());
            table.add(
                &format!("CPU time of {name}"),
                last[0].summary(),
                theirs,
                spread(&ratios),
                target,
            );
        }
    }
}

/// oauth2-proxy with its default session store, an encrypted cookie.
struct OAuth2Proxy {
    process: Child,
    address: String,
    http: reqwest::Client,
}

impl OAuth2Proxy {
    async fn start(node: &Node) -> Self {
        require(Requirement::OAuth2Proxy);
        let client = OAuthClient::create(node, json!({})).await;
        let address = format!("127.0.0.1:{}", free_port());
        let janua = format!("http://{}{}", node.api.address(), path(""));
        let arguments = format!(
            "--provider=oidc --skip-oidc-discovery --oidc-issuer-url={ISSUER} \
             --login-url={janua}authorize --redeem-url={janua}token --oidc-jwks-url={janua}jwks \
             --client-id={} --client-secret={} --redirect-url={CALLBACK} --http-address={address} \
             --cookie-secret=0123456789abcdef0123456789abcdef --email-domain=* \
             --set-xauthrequest --request-logging=false",
            client.id, client.secret
        );
        let installed = workspace().join("target/peers/oauth2-proxy/bin/oauth2-proxy");
        let mut command =
            Command::new(if installed.exists() { installed } else { "oauth2-proxy".into() });
        command.args(arguments.split(' ')).arg("--scope=openid email profile groups");
        let process = command.stdout(Stdio::null()).spawn().expect("oauth2-proxy starts");
        let http = node.api.request(Method::GET, "/").build_split().0;
        let peer = Self { process, address, http };
        wait::until("oauth2-proxy is ready", async || peer.get("/ping").send().await.ok()).await;
        peer
    }

    fn get(&self, path: &str) -> reqwest::RequestBuilder {
        self.http.get(format!("http://{}{path}", self.address))
    }

    /// Returns the cookies of a login.
    async fn log_in(&self, browser: &mut Visitor) -> String {
        let query =
            |of: &Response| of.header("location").split_once('?').expect("a query").1.to_owned();
        let cookies = |of: &Response| {
            let lines = of.headers.get_all("set-cookie").iter();
            let pairs = lines.filter_map(|line| line.to_str().ok()?.split(';').next());
            pairs.collect::<Vec<_>>().join("; ")
        };
        let started = answer(self.get("/oauth2/start")).await;
        let login = format!("{}?{}", path("authorize"), query(&started));
        browser.receive(browser.request(Method::GET, &login)).await;
        let callback = self.get(&format!("/oauth2/callback?{}", query(&browser.page)));
        cookies(&answer(callback.header("cookie", cookies(&started))).await.expect_http(302))
    }
}

impl Drop for OAuth2Proxy {
    fn drop(&mut self) {
        drop(self.process.kill().and_then(|()| self.process.wait()));
    }
}
