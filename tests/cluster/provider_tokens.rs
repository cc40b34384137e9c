//! A provider's tokens at several nodes. `oidc-provider` revokes a grant whose refresh token is used twice.

use std::collections::BTreeSet;

use futures::future::join_all;
use janua_tests::browser::parameter;
use janua_tests::cluster::Cluster;
use janua_tests::issuer::{CLIENT, PAGE, SECRET};
use janua_tests::oidc_provider::OidcProvider;
use janua_tests::{Browser, wait};
use reqwest::Method;
use serde_json::{Value, json};

const LOGIN: &str = "http://localhost:3000/auth/oauth/acme";

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn three_nodes_cause_one_refresh_and_the_grant_outlasts_a_failover() {
    let alice = json!({ "sub": "alice", "email": "alice@example.com", "email_verified": true });
    let provider = OidcProvider::start(&[&format!("{LOGIN}/callback")], &alice);
    let cluster = Cluster::of(3).await;
    let leader = cluster.leader_of_the_default_tenant().await;
    let node = cluster.other_than(&[leader]);
    let acme = json!({
        "enabled": true, "issuer": provider.issuer, "clientId": CLIENT, "clientSecret": SECRET,
        "storeTokens": true,
    });
    node.configure(json!({ "redirectUrls": [PAGE], "oauth": { "acme": acme } })).await;
    let start = format!("{LOGIN}?redirect_uri={PAGE}&scope=email");
    let landed = Browser::new(&node.api).follow(&start, PAGE).await;
    let code = json!({ "code": parameter(&landed, "code") });
    let login = node.api.post("/auth/oauth/exchange", code).await.expect_ok(200);
    let user = login.data()["user"]["id"].as_str().unwrap();
    let path = format!("/users/{user}/identities/acme/token");

    let nodes = cluster.nodes().iter().cycle().take(64);
    let answers = join_all(nodes.map(|node| node.manage(Method::GET, &path, Value::Null))).await;
    let tokens: BTreeSet<String> =
        answers.into_iter().map(|answer| answer.expect_ok(200).text_of("accessToken")).collect();
    assert_eq!((tokens.len(), provider.refreshes().await), (1, 1));

    cluster.node(leader).kill_9();
    let next = wait::until("the new leader refreshes the token", async || {
        let answer = node.manage(Method::GET, &path, Value::Null).await;
        assert_ne!(answer.status, 409, "{}", answer.text);
        let token = (answer.status == 200).then(|| answer.text_of("accessToken"));
        token.filter(|token| !tokens.contains(token))
    })
    .await;
    assert_eq!(provider.refreshes().await, 2);
    assert!(provider.accepts(&next).await);
}
