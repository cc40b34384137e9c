//! Provisioning by SCIM: rate of a first synchronization, compared with registrations, and cost of the lookup before
//! each new user at two sizes.

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use hyper::header::{AUTHORIZATION, HeaderValue};
use janua_tests::Node;
use serde_json::{Value, json};

use super::clients::Register;
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, run_at, shipped};
use crate::Effort;
use crate::load::{Answer, Client, Pace, get, post, run};
use crate::table::Table;

const MANY: usize = 100_000;
const FEW: usize = 1000;

fn user_name(number: usize) -> String {
    format!("employee-{number}@example.com")
}

fn lookup(key: &str, number: usize) -> Request<Full<Bytes>> {
    let name = user_name(number).replace('@', "%40");
    get(&format!("/scim/v2/Users?filter=userName%20eq%20%22{name}%22"), key)
}

/// A client that looks for each user, and then creates it, as directories do.
struct Synchronize {
    key: String,
    next: usize,
    count: usize,
    has_looked: bool,
}

impl Client for Synchronize {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        if self.next >= self.count {
            return None;
        }
        let number = self.next;
        self.has_looked = !self.has_looked;
        if self.has_looked {
            return Some(lookup(&self.key, number));
        }
        self.next += CONNECTIONS;
        let email = user_name(number);
        let body = json!({
            "schemas": ["urn:ietf:params:scim:schemas:core:2.0:User"],
            "externalId": format!("external-{number}"),
            "userName": email,
            "name": { "givenName": "John", "familyName": "Doe" },
            "emails": [{ "value": email, "type": "work", "primary": true }],
            "active": true,
        });
        let mut request = post("/scim/v2/Users", body.to_string());
        let key = HeaderValue::try_from(format!("Bearer {}", self.key)).expect("a header");
        request.headers_mut().insert(AUTHORIZATION, key);
        Some(request)
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status == if self.has_looked { 200 } else { 201 }
    }
}

/// A client that looks for users who exist.
struct Find {
    key: String,
    turn: usize,
    count: usize,
}

impl Client for Find {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        self.turn += 7919;
        Some(lookup(&self.key, self.turn % self.count))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        body["totalResults"] == 1
    }
}

/// Starts a node and synchronizes users. Returns the users per second.
async fn synchronized(count: usize) -> (Node, f64) {
    let node = shipped().with("limits.scim", "4000000000/hour").start().await;
    let key = node.keys().secret;
    let client = |next| Synchronize { key: key.clone(), next, count, has_looked: false };
    let clients = (0..CONNECTIONS).map(client).collect();
    let (measured, _) = run_at(&node, clients, UNTIL_DONE).await;
    eprintln!("  {count} users synchronized: {}", measured.summary());
    (node, measured.rate() / 2.0)
}

/// Returns the registrations per second without the cost of password hashes.
async fn registrations(count: usize) -> f64 {
    let node = cheap_logins().start().await;
    let client = |number| Register::new(number, count / CONNECTIONS);
    let clients = (0..CONNECTIONS).map(client).collect();
    let address = node.api.address();
    let process = node.process_id();
    run(&address, process, clients, UNTIL_DONE, Pace::Flat).await.0.rate()
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let users = effort.users.min(MANY);
    let reference = registrations(users).await;
    let (many, rate) = synchronized(users).await;
    let (few, _) = synchronized(FEW).await;
    table.add(
        &format!("first synchronization of {users} users by SCIM, each with a lookup"),
        format!("{rate:.0} users/s"),
        format!("registrations without password hashes: {reference:.0}/s"),
        format!("{:.2}", rate / reference),
        "0.7",
    );
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        rounds.push((find(&many, users, effort).await, find(&few, FEW, effort).await));
    }
    let work = format!("SCIM filter `userName eq`, {users} users");
    table.add_costs(&work, rounds.into_iter(), FEW, "at most 1.3");
}

/// Returns the CPU time of a lookup among `count` users in microseconds.
async fn find(node: &Node, count: usize, effort: Effort) -> f64 {
    let key = node.keys().secret;
    let client = |turn| Find { key: key.clone(), turn, count };
    run_at(node, (0..8).map(client).collect(), effort.time).await.0.cpu_each()
}
