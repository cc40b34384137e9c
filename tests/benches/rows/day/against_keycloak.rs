//! The requests of a day against Keycloak, with users who are all active. Both servers sign with ES256.
//!
//! Keycloak answers checks at its userinfo endpoint, and logins with the password grant.

use std::sync::Arc;

use janua_tests::Node;
use janua_tests::node::answer;
use janua_tests::oauth_client::part;
use reqwest::Method;
use serde_json::json;

use super::super::against_keycloak::{
    CONNECTIONS, Comparison, Server, add_amounts, expect_equal_settings, realm,
};
use super::super::clients::Requests;
use super::super::{CHEAP_HASH, DEFAULT_HASH, UNTIL_DONE};
use super::mix::{Crowd, Mix, Product};
use super::{ACTIVE, FEW, HASHING_CONNECTIONS, Tenant};
use crate::Effort;
use crate::keycloak::{Argon2, Keycloak, login_form};
use crate::machine::{total_memory_of, with_children};
use crate::table::Table;

/// Both servers with the same users, who are logged in. Janua is first.
struct Pair {
    servers: [Server; 2],
    crowds: [Arc<Crowd>; 2],
    _node: Node,
    _keycloak: Keycloak,
}

impl Pair {
    async fn prepare(users: usize, hash: Argon2) -> Self {
        let Tenant { node, crowd: ours } = Tenant::prepare(users, hash).await;
        let janua = Server::freeze(node.api.address(), vec![node.process_id()]);
        let mut keycloak = Keycloak::prepare(hash).await;
        keycloak.start().await;
        let theirs = Crowd::new(Product::Keycloak, create_users(&keycloak, users, hash).await);
        let servers = [janua, Server::freeze(keycloak.api.address(), keycloak.processes())];
        let logins = servers[1].run(&mut theirs.first_logins(CONNECTIONS), UNTIL_DONE).await;
        eprintln!("  {} users logged in at Keycloak at {:.0}/s", logins.good, logins.rate());
        Self { servers, crowds: [ours, theirs], _node: node, _keycloak: keycloak }
    }

    fn mix(&self, connections: usize) -> [Vec<Mix>; 2] {
        self.crowds.each_ref().map(|crowd| crowd.mix(connections))
    }
}

/// Measures the row with many users and a cheap hash.
pub async fn measure(effort: Effort, table: &mut Table) {
    let users = effort.users.min(ACTIVE);
    let pair = Pair::prepare(users, CHEAP_HASH).await;
    let servers = &pair.servers;
    let mut clients = pair.mix(CONNECTIONS);
    // Janua receives the same load, so that its caches are filled when the memory is measured.
    servers[0].run(&mut clients[0], effort.warm_up / 4).await;
    let work = format!("a day with {users} users, ES256");
    Comparison { servers, effort, table }.add(&work, clients, 8.0).await;
    let memory =
        servers.each_ref().map(|server| total_memory_of(&with_children(&server.processes)));
    add_amounts(table, "memory after that day", memory, "MB");
}

/// Measures the row with the default hash. It has few users, because 100,000 logins would take Keycloak two hours.
pub async fn default_hash(effort: Effort, table: &mut Table) {
    let users = effort.users.clamp(CONNECTIONS, FEW);
    let pair = Pair::prepare(users, DEFAULT_HASH).await;
    let mut comparison = Comparison { servers: &pair.servers, effort, table };
    let work = format!("a day with {users} users and the default hash, ES256");
    comparison.add(&work, pair.mix(HASHING_CONNECTIONS), None::<f64>).await;

    // The day has warmed up Keycloak's checks.
    let mut rounds = [Vec::new(), Vec::new()];
    for side in [1_usize, 0].repeat(effort.rounds) {
        let mut refreshes = pair.crowds[side].refreshes(CONNECTIONS);
        pair.servers[side].run(&mut refreshes, effort.time).await;
        let mut checks: Vec<_> =
            refreshes.into_iter().map(|client| Requests(client.checks.into_iter())).collect();
        rounds[side].push(pair.servers[side].run(&mut checks, UNTIL_DONE).await);
    }
    let work = format!("checks of new tokens of these users, {CONNECTIONS} connections");
    comparison.add_rounds(&work, rounds, None);
}

/// Creates a realm with one user, and copies that user in the database. The admin API would need many minutes.
async fn create_users(keycloak: &Keycloak, users: usize, hash: Argon2) -> Vec<String> {
    let mut realm = realm(&["user-0".into()]);
    realm["defaultSignatureAlgorithm"] = json!("ES256");
    let created = answer(keycloak.administer(Method::POST, "").await.json(&realm)).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let tokens = keycloak.request_tokens("bench", "ES256", login_form("user-0")).await;
    assert_eq!(part(tokens.member("access_token"), 0)["alg"], "ES256");
    expect_equal_settings(keycloak, "user-0", hash).await;
    keycloak.run_sql(&format!(
        "INSERT INTO user_entity (id, username, email, email_constraint, first_name, last_name, \
             realm_id, enabled, created_timestamp) \
         SELECT gen_random_uuid(), 'user-' || n, n || '@example.com', n || '@example.com', \
             first_name, last_name, realm_id, enabled, created_timestamp \
         FROM user_entity, generate_series(1, {users} - 1) n WHERE username = 'user-0'; \
         INSERT INTO credential (id, user_id, type, created_date, secret_data, credential_data, priority) \
         SELECT gen_random_uuid(), copy.id, type, created_date, secret_data, credential_data, priority \
         FROM credential JOIN user_entity first ON first.id = user_id AND first.username = 'user-0' \
         JOIN user_entity copy ON copy.realm_id = first.realm_id AND copy.id <> first.id; \
         ANALYZE"
    ));
    (0..users).map(|number| format!("user-{number}")).collect()
}
