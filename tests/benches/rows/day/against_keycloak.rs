//! The requests of a day against Keycloak, with 100,000 users who are all active. Both servers sign with ES256.
//!
//! Keycloak answers checks at its userinfo endpoint, and logins with the password grant.

use janua_tests::node::answer;
use janua_tests::oauth_client::part;
use reqwest::Method;
use serde_json::json;

use super::super::against_keycloak::{
    CONNECTIONS, Comparison, Server, add_amounts, expect_equal_settings, realm,
};
use super::super::{CHEAP_HASH, UNTIL_DONE};
use super::mix::{Crowd, Product};
use super::{ACTIVE, Tenant};
use crate::Effort;
use crate::keycloak::{Keycloak, login_form};
use crate::machine::{total_memory_of, with_children};
use crate::table::Table;

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let users = effort.users.min(ACTIVE);
    let ours = Tenant::prepare(users).await;
    let janua = Server::freeze(ours.node.api.address(), vec![ours.node.process_id()]);
    let mut keycloak = Keycloak::prepare(CHEAP_HASH).await;
    keycloak.start().await;
    let theirs = Crowd::new(Product::Keycloak, create_users(&keycloak, users).await);
    let servers = [janua, Server::freeze(keycloak.api.address(), keycloak.processes())];
    let logins = servers[1].run(&mut theirs.first_logins(CONNECTIONS), UNTIL_DONE).await;
    eprintln!("  {} users logged in at Keycloak at {:.0}/s", logins.good, logins.rate());

    let mut clients = [ours.crowd.mix(CONNECTIONS), theirs.mix(CONNECTIONS)];
    // Janua receives the same load, so that its caches are filled when the memory is measured.
    servers[0].run(&mut clients[0], effort.warm_up / 4).await;
    let work = format!("a day with {users} users, ES256");
    Comparison { servers: &servers, effort, table }.add(&work, clients, 8.0).await;
    let memory = servers.map(|server| total_memory_of(&with_children(&server.processes)));
    add_amounts(table, "memory after that day", memory, "MB");
}

/// Creates a realm with one user, and copies that user in the database. The admin API would need many minutes.
async fn create_users(keycloak: &Keycloak, users: usize) -> Vec<String> {
    let mut realm = realm(&["user-0".into()]);
    realm["defaultSignatureAlgorithm"] = json!("ES256");
    let created = answer(keycloak.administer(Method::POST, "").await.json(&realm)).await;
    assert_eq!(created.status, 201, "{}", created.text);
    let tokens = keycloak.request_tokens("bench", "ES256", login_form("user-0")).await;
    assert_eq!(part(tokens.member("access_token"), 0)["alg"], "ES256");
    expect_equal_settings(keycloak, "user-0", CHEAP_HASH).await;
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
