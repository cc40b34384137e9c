//! CPU time of token requests with ten custom claims, compared with the same requests without.

use janua_tests::Node;
use janua_tests::oauth_client::{OAuthClient, path};
use janua_tests::users::PASSWORD;
use janua_tests::visitor::Visitor;
use reqwest::Method;
use serde_json::{Value, json};

use super::clients::Refresh;
use super::openid::Rotate;
use super::{CONNECTIONS, run_at, shipped};
use crate::Effort;
use crate::load::Client;
use crate::table::{Table, spread};

const CLAIMS: [(&str, &str); 10] = [
    ("plan", "has(user.appMetadata.plan) ? user.appMetadata.plan : 'free'"),
    ("seats", "user.appMetadata.seats"),
    ("role", "'admins' in user.groups ? 'Admin' : 'Viewer'"),
    ("apps", "user.groups.filter(g, g.startsWith('app-')).map(g, g.substring(4))"),
    ("staff", "user.emailVerified && user.email.endsWith('@example.com')"),
    ("domain", "user.email.split('@')[1]"),
    ("uid", "has(user.externalId) ? user.externalId : user.id"),
    ("team", "has(organization.slug) ? organization.slug : 'personal'"),
    ("mfa", "session.amr.exists(method, method != 'pwd')"),
    ("region", "'eu'"),
];

/// Measures the rows. Each user is in three groups.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().with("limits.oauth", "4000000000/hour").start().await;
    let create = async |path: &str, body: Value| {
        node.manage(Method::POST, path, body).await.expect_ok(201).text_of("id")
    };
    let client = OAuthClient::create(&node, json!({})).await;
    let mut groups = Vec::new();
    let mut families = Vec::new();
    let mut sessions = Vec::new();
    for name in ["admins", "app-wiki", "staff"] {
        groups.push(create("/groups", json!({ "name": name })).await);
    }
    for number in 0..CONNECTIONS {
        let email = format!("u{number}@example.com");
        let data = json!({ "plan": "pro", "seats": 5 });
        let user =
            create("/users", json!({ "email": email, "password": PASSWORD, "appMetadata": data }))
                .await;
        for group in &groups {
            let path = format!("/groups/{group}/members/{user}");
            node.manage(Method::PUT, &path, json!({})).await.expect_ok(200);
        }
        let mut browser = Visitor::open(&node, "/ui/sign-in").await;
        browser.post_form("/ui/sign-in", &[("email", &email), ("password", PASSWORD)]).await;
        let token = client.tokens(&mut browser, "openid").await.member("refresh_token").into();
        families.push(Rotate {
            path: path("token"),
            credentials: format!("{}:{}", client.id, client.secret),
            token,
        });
        let login =
            node.api.post("/auth/login", json!({ "email": email, "password": PASSWORD })).await;
        let token = login.data()["session"]["refreshToken"].as_str().expect("a token");
        sessions.push(Refresh::with(vec![token.into()]));
    }
    let path = format!("/clients/{}", client.id);
    for (name, [with, without, ratio]) in [
        ("/oauth/token", compare(effort, &node, &path, families).await),
        ("/auth/refresh", compare(effort, &node, &path, sessions).await),
    ] {
        table.add(
            &format!("CPU time of `{name}` with ten claims"),
            with,
            without,
            ratio,
            "at most 1.2",
        );
    }
}

/// Removes and sets the claims of the tenant and the client in turn; returns both measurements and their ratio.
async fn compare<C: Client>(
    effort: Effort,
    node: &Node,
    client_path: &str,
    mut clients: Vec<C>,
) -> [String; 3] {
    let claims = CLAIMS.map(|(name, value)| json!({ "name": name, "value": value }));
    let mut ratios = Vec::new();
    let mut runs = Vec::new();
    for _ in 0..effort.rounds {
        runs.clear();
        for claims in [&claims[..0], &claims[..]] {
            node.configure(json!({ "tokens": { "claims": claims } })).await;
            node.manage(Method::PATCH, client_path, json!({ "claims": claims }))
                .await
                .expect_ok(200);
            let measured;
            (measured, clients) = run_at(node, clients, effort.time).await;
            runs.push(measured);
        }
        ratios.push(runs[1].cpu_each() / runs[0].cpu_each());
    }
    [runs[1].summary(), format!("without claims: {}", runs[0].summary()), spread(&ratios)]
}
