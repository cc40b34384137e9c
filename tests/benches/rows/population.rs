//! A node with many users, each with a session, and clients that use them in random order.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use janua_tests::Node;
use janua_tests::node::Setup;

use super::clients::{Login, Me, PASSWORD, Refresh, Register};
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, run_at};
use crate::load::{Client, Pace, run};

/// Number of clients that log in. Their passwords are hashed beside other work.
const LOGINS: usize = 8;

/// A node and the clients of its users.
pub struct Population {
    pub node: Node,
    pub login: Vec<Login>,
    pub me: Vec<Me>,
    pub refresh: Vec<Refresh>,
    users: usize,
}

impl Population {
    /// Starts a node without users. Hashing is cheap here, and access tokens are valid for the whole measurement.
    pub async fn start() -> Self {
        Self::with_setup(cheap_logins()).await
    }

    /// Starts such a node with other settings.
    pub async fn with_setup(setup: Setup) -> Self {
        Self::of(setup.with("tokens.access_ttl", "1d").start().await)
    }

    /// Creates a population without users at a running node.
    pub fn of(node: Node) -> Self {
        Self {
            node,
            login: vec![Login::new(Vec::new(), 0); LOGINS],
            me: (0..CONNECTIONS).map(|_| Me::with(Vec::new())).collect(),
            refresh: (0..CONNECTIONS).map(|_| Refresh::with(Vec::new())).collect(),
            users: 0,
        }
    }

    /// Registers users until the node has this many. Returns their access tokens for each connection, oldest first.
    pub async fn register(&mut self, users: usize) -> Vec<Vec<String>> {
        let share = (users - self.users).div_ceil(CONNECTIONS);
        // The number of a client is part of its addresses.
        let clients = (0..CONNECTIONS).map(|number| Register::new(self.users + number, share));
        let address = self.node.api.address();
        let process = self.node.process_id();
        let (filled, clients) =
            run(&address, process, clients.collect(), UNTIL_DONE, Pace::Flat).await;
        let good = filled.good;
        let rate = filled.rate();
        let bad = filled.bad;
        eprintln!("  {good} users registered at {rate:.0}/s, after {bad} rejected requests");
        self.users = users;
        let mut access_tokens = Vec::new();
        for (number, client) in clients.into_iter().enumerate() {
            let accounts = client.emails.into_iter().map(|email| (email, PASSWORD.to_owned()));
            self.login[number % LOGINS].users.extend(accounts);
            let (refresh, access): (Vec<String>, Vec<String>) = client.tokens.into_iter().unzip();
            self.refresh[number].tokens.extend(refresh);
            shuffle(&mut self.refresh[number].tokens);
            access_tokens.push(access);
        }
        self.login.iter_mut().for_each(|client| shuffle(&mut client.users));
        access_tokens
    }

    /// Registers users until the node has this many, and uses each new session once.
    pub async fn grow(&mut self, users: usize) {
        let mut first_uses = self.register(users).await.into_iter().map(Me::once_with).collect();
        cost(&self.node, &mut first_uses, UNTIL_DONE).await;
        for (client, used) in self.me.iter_mut().zip(first_uses) {
            client.tokens.extend(used.tokens);
            shuffle(&mut client.tokens);
        }
    }
}

/// Puts distinct items into a random order.
pub fn shuffle(items: &mut [impl std::hash::Hash]) {
    let random = RandomState::new();
    items.sort_by_cached_key(|item| random.hash_one(item));
}

/// Runs clients, and keeps them for the next round. Returns the CPU time of each request in microseconds.
pub async fn cost<C: Client>(node: &Node, clients: &mut Vec<C>, time: Duration) -> f64 {
    let measured;
    (measured, *clients) = run_at(node, std::mem::take(clients), time).await;
    measured.cpu_each()
}
