//! The cost of inherited groups: instructions without the cache of token checks, and the time of a removal.

use std::ops::Range;
use std::time::Instant;

use janua_tests::oauth_client::{OAuthClient, path};
use janua_tests::{Node, User};
use reqwest::Method;
use serde_json::{Value, json};

use super::instructions::Callgrind;
use super::openid::{self, Repeat, Rotate};
use super::{cheap_logins, import, shipped};
use crate::table::Table;

/// Measures the rows.
pub async fn measure(table: &mut Table) {
    let mut callgrind = Callgrind::start(cheap_logins().with("storage.check_cache_bytes", 0)).await;
    let node = &callgrind.node;
    let roles = create(node, 0..500).await;
    let own = create(node, 500..502).await;
    node.configure(json!({ "login": { "mfaGroupIds": [own[1]] } })).await;
    let client = client_for(node, &roles[0]).await;
    let heir = member(node, "heir", &own[..1]).await;
    let direct = member(node, "direct", &roles[..200]).await;
    let mut costs = Vec::new();
    for (user, inherited, scope) in [
        (&heir, 5, "openid"),
        (&heir, 500, "openid"),
        (&direct, 0, "openid groups"),
        (&heir, 199, "openid groups"),
    ] {
        nest(&callgrind.node, &own[0], &roles[..inherited]).await;
        let (check, refresh) = requests(&callgrind.node, &client, user, scope).await;
        costs.push([callgrind.count_each(check).await, callgrind.count_each(refresh).await]);
    }
    for (work, cost, name, reference, target) in [
        (
            "userinfo with rules, 500 inherited groups",
            costs[1][0],
            "five",
            costs[0][0],
            "at most 2",
        ),
        ("refresh with rules, 500 inherited groups", costs[1][1], "five", costs[0][1], "at most 2"),
        ("userinfo that lists 200 inherited groups", costs[3][0], "direct", costs[2][0], "about 1"),
    ] {
        let ratio = format!("{:.2}", cost / reference);
        table.add(
            work,
            format!("{cost:.0} instructions"),
            format!("{name}: {reference:.0}"),
            ratio,
            target,
        );
    }
    drop(callgrind);
    measure_removal(table).await;
}

async fn measure_removal(table: &mut Table) {
    let node = shipped().start().await;
    let groups = create(&node, 0..2).await;
    client_for(&node, &groups[1]).await;
    nest(&node, &groups[0], &groups[1..]).await;
    let line = |number: usize| {
        json!({ "email": format!("{number}@example.com"), "groupIds": [groups[0]] }).to_string()
    };
    import(&node.api, &node.keys().secret, 0..100_000, line).await;
    let start = Instant::now();
    nest(&node, &groups[0], &[]).await;
    let time = format!("{:.0?}", start.elapsed());
    table.add(
        "removal of an entry that reaches 100,000 users",
        time,
        "–".into(),
        "–".into(),
        "at most 1 s",
    );
}

async fn create(node: &Node, numbers: Range<usize>) -> Vec<String> {
    let mut ids = Vec::new();
    for number in numbers {
        let body = json!({ "name": format!("group-{number}") });
        ids.push(node.manage(Method::POST, "/groups", body).await.text_of("id"));
    }
    ids
}

async fn nest(node: &Node, id: &str, member_of: &[String]) {
    node.manage(Method::PATCH, &format!("/groups/{id}"), json!({ "memberOf": member_of }))
        .await
        .expect_ok(200);
}

/// Creates a client that admits a group. An RSA signature would hide the cost of the rule.
async fn client_for(node: &Node, group: &str) -> OAuthClient {
    let access = json!({ "allow": { "groupIds": [group] } });
    let fields =
        json!({ "access": access, "idTokenAlgorithm": "ES256", "accessTokenAlgorithm": "ES256" });
    OAuthClient::create(node, fields).await
}

async fn member(node: &Node, name: &str, groups: &[String]) -> User {
    let user = node.register(name).await;
    let id = &user.id;
    let proof = json!({ "emailVerified": true });
    node.manage(Method::PATCH, &format!("/users/{id}"), proof).await.expect_ok(200);
    for group in groups {
        node.manage(Method::PUT, &format!("/groups/{group}/members/{id}"), Value::Null)
            .await
            .expect_ok(200);
    }
    user
}

async fn requests(node: &Node, client: &OAuthClient, user: &User, scope: &str) -> (Repeat, Rotate) {
    let tokens = client.tokens(&mut node.signed_in(user).await, scope).await;
    let credentials = format!("{}:{}", client.id, client.secret);
    let [_, Repeat(userinfo, _)] = openid::checks(
        [&path("introspect"), &path("userinfo")],
        &credentials,
        tokens.member("access_token"),
    );
    let token = tokens.member("refresh_token").to_owned();
    (Repeat(userinfo, "\"sub\""), Rotate { path: path("token"), credentials, token })
}
