//! Lookups among many entries, compared with a thousand: the search for an exact address, and the
//! permission check for one resource.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::header::HOST;
use hyper::{Method, Request};
use janua_tests::Node;
use serde_json::json;

use super::clients::Requests;
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, import, run_at};
use crate::Effort;
use crate::load::{Answer, Client, by_server, post};
use crate::table::Table;

const FEW: usize = 1000;
const MANY: usize = 100_000;

/// Number of members who have the grants.
const MEMBERS: usize = 200;

/// Permission of the grants, which the role of a member lacks.
const PERMISSION: &str = "members:write";

const GRANT: &str = "/organizations/{orgId}/members/{userId}/resources/{resourceId}";

/// Function that creates the request for an entry.
type RequestOf = fn(&Entries, usize) -> Request<Full<Bytes>>;

/// Users, and as many grants for resources.
#[derive(Clone)]
struct Entries {
    count: usize,
    key: String,
    organization: String,
}

fn user_id(number: usize) -> String {
    format!("usr_01jhmz5ajs{number:016}")
}

impl Entries {
    /// Creates the entries. Returns `None` if the program has no grants for resources.
    async fn create(node: &Node, count: usize) -> Option<Self> {
        node.api.get("/openapi.json").await.body["paths"].get(GRANT)?;
        let organization = node.register("owner").await.session.creates_organization("Acme").await;
        let entries = Self { count, key: node.keys().secret, organization };
        let describe = |number| {
            let email = format!("user-{number}@example.com");
            json!({ "id": user_id(number), "email": email }).to_string()
        };
        import(&node.api, &entries.key, 0..count, describe).await;
        entries.send_for_each(node, MEMBERS, Self::add_member).await;
        // The first search and check of an entry read it into the cache.
        for request in [Self::grant, Self::search, Self::check] {
            entries.send_for_each(node, count, request).await;
        }
        Some(entries)
    }

    async fn send_for_each(&self, node: &Node, count: usize, request: RequestOf) {
        let clients = (0..CONNECTIONS).map(|client| {
            let entries = self.clone();
            let numbers = (client..count).step_by(CONNECTIONS);
            Requests(numbers.map(move |number| request(&entries, number)))
        });
        run_at(node, clients.collect(), UNTIL_DONE).await;
    }

    fn add_member(&self, number: usize) -> Request<Full<Bytes>> {
        let path = format!("/organizations/{}/members", self.organization);
        by_server(post(&path, json!({ "userId": user_id(number) }).to_string()), &self.key)
    }

    fn grant(&self, number: usize) -> Request<Full<Bytes>> {
        let organization = &self.organization;
        let user = user_id(number % MEMBERS);
        let path = format!("/organizations/{organization}/members/{user}/resources/file-{number}");
        let mut request = post(&path, json!({ "permissions": [PERMISSION] }).to_string());
        *request.method_mut() = Method::PUT;
        by_server(request, &self.key)
    }

    fn search(&self, number: usize) -> Request<Full<Bytes>> {
        let path = format!("/users?search=user-{number}%40example.com");
        let request = Request::get(path).header(HOST, "localhost").body(Full::default());
        by_server(request.expect("a request"), &self.key)
    }

    fn check(&self, number: usize) -> Request<Full<Bytes>> {
        let path = format!("/users/{}/permissions/check", user_id(number % MEMBERS));
        let resource = format!("file-{number}");
        let context = json!({ "organizationId": self.organization, "resourceId": resource });
        let body = json!({ "permissions": [PERMISSION], "context": context });
        by_server(post(&path, body.to_string()), &self.key)
    }

    /// Returns the CPU time of a request for a random entry, in microseconds.
    async fn cost(&self, node: &Node, work: Work, time: Duration) -> f64 {
        let clients = (0..CONNECTIONS).map(|client| Lookup {
            entries: self.clone(),
            work,
            turn: client * self.count / CONNECTIONS,
        });
        run_at(node, clients.collect(), time).await.0.cpu_each()
    }
}

/// A kind of lookup.
#[derive(Clone, Copy)]
struct Work {
    name: &'static str,
    request: RequestOf,
    /// Text that only a response with the entry contains.
    found: &'static str,
}

const WORKS: [Work; 2] = [
    Work { name: "search for an exact address", request: Entries::search, found: "@example.com" },
    Work {
        name: "permission check with `resourceId`",
        request: Entries::check,
        found: r#""source":"resource""#,
    },
];

/// A client that looks for one entry after the other.
struct Lookup {
    entries: Entries,
    work: Work,
    turn: usize,
}

impl Client for Lookup {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        self.turn += 1;
        // The step has no common factor with the number of entries.
        Some((self.work.request)(&self.entries, self.turn * 7919 % self.entries.count))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status == 200 && String::from_utf8_lossy(&answer.body).contains(self.work.found)
    }
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let count = effort.users.clamp(FEW, MANY);
    let name = |work: Work| format!("{}, {count} entries", work.name);
    let small = cheap_logins().start().await;
    let large = cheap_logins().start().await;
    let entries = (Entries::create(&small, FEW).await, Entries::create(&large, count).await);
    let (Some(few), Some(many)) = entries else {
        return WORKS.into_iter().for_each(|work| table.add_absent(&name(work)));
    };
    for work in WORKS {
        let mut rounds = Vec::new();
        for _ in 0..effort.rounds {
            let ours = many.cost(&large, work, effort.time).await;
            rounds.push((ours, few.cost(&small, work, effort.time).await));
        }
        table.add_costs(&name(work), rounds.into_iter(), FEW, "at most 1.3");
    }
}
