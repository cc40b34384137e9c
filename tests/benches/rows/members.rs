//! An organization with many members: permission checks, pages and searches, compared with a small organization. A
//! permission check is also compared with `GET /users/me`.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::{Node, Session};
use serde_json::json;

use super::clients::{Me, Pages, Requests};
use super::{CONNECTIONS, UNTIL_DONE, cheap_logins, import, run_at, users};
use crate::Effort;
use crate::load::{Client, Measured, by_server, by_user, get, post};
use crate::table::{Table, spread};

/// Number of members for comparison.
const FEW: usize = 1000;

/// Number of members in a page, and of those that a search finds.
const LISTED: usize = 10;

/// A node with one organization.
struct Organization {
    node: Node,
    owner: Session,
    id: String,
    members: usize,
}

/// The id of an imported member.
fn user_id(number: usize) -> String {
    format!("usr_01jhmz5ajs{number:016}")
}

pub(super) fn check(user: &str, organization: &str) -> Request<Full<Bytes>> {
    let context = json!({ "organizationId": organization });
    let body = json!({ "permissions": ["members:read"], "context": context });
    post(&format!("/users/{user}/permissions/check"), body.to_string())
}

impl Organization {
    async fn with(members: usize) -> Self {
        let node = cheap_logins().with("tokens.access_ttl", "1d").start().await;
        let owner = node.register("owner").await.session;
        let id = owner.creates_organization("Acme").await;
        let key = node.keys().secret;
        let describe = |number| {
            json!({
                "id": user_id(number), "email": format!("member-{number:07}@example.com"),
                "firstName": "John", "lastName": format!("Doe {number}"),
            })
            .to_string()
        };
        import(&node.api, &key, 0..members, describe).await;
        let organization = Self { node, owner, id, members };
        let path = format!("/organizations/{}/members", organization.id);
        let clients = (0..CONNECTIONS).map(|client| {
            let path = path.clone();
            let key = key.clone();
            Requests((client..members).step_by(CONNECTIONS).map(move |number| {
                by_server(post(&path, json!({ "userId": user_id(number) }).to_string()), &key)
            }))
        });
        let added = organization.run(clients.collect(), UNTIL_DONE).await;
        eprintln!("  {members} members added at {:.0}/s", added.rate());
        organization
    }

    async fn run<C: Client>(&self, clients: Vec<C>, time: Duration) -> Measured {
        run_at(&self.node, clients, time).await.0
    }

    /// Returns the CPU time of a check, of a page and of a search in microseconds. They concern another member each time.
    async fn costs(&self, effort: Effort) -> [f64; 3] {
        let members = self.members;
        let key = self.node.keys().secret;
        let list = format!("/organizations/{}/members?limit={LISTED}", self.id);
        let token = &self.owner.access_token;
        // The step has no common factor with the number of members.
        let spread = |client: usize| (client..).map(move |turn| turn * 7919 % members);
        let checks = (0..CONNECTIONS).map(|client| {
            let key = key.clone();
            let id = self.id.clone();
            let check = move |number| by_server(check(&user_id(number), &id), &key);
            Requests(spread(client * members / CONNECTIONS).map(check))
        });
        let searches = (0..CONNECTIONS).map(|client| {
            let list = list.clone();
            let token = token.clone();
            let search =
                move |number| get(&format!("{list}&search=member-{:06}", number / LISTED), &token);
            Requests(spread(client * members / CONNECTIONS).map(search))
        });
        let pages = (0..CONNECTIONS).map(|_| Pages::of(list.clone(), token.clone()));
        [
            self.run(checks.collect(), effort.time).await.cpu_each(),
            self.run(pages.collect(), effort.time).await.cpu_each(),
            self.run(searches.collect(), effort.time).await.cpu_each(),
        ]
    }
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let small = Organization::with(FEW).await;
    beside_me(&small, effort, table).await;
    let large = Organization::with(effort.users / 10).await;
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        rounds.push((large.costs(effort).await, small.costs(effort).await));
    }
    let rows = [
        ("permission check by a server", "at most 1.3"),
        ("page of 10 members", "at most 1.3"),
        // Its exact total needs the whole index.
        ("search", "–"),
    ];
    for (index, (name, target)) in rows.into_iter().enumerate() {
        let work = format!("{name}, {} members", large.members);
        let costs = rounds.iter().map(|(many, few)| (many[index], few[index]));
        table.add_costs(&work, costs, FEW, target);
    }
}

/// Compares checks of the caller's own permissions with `GET /users/me`.
async fn beside_me(organization: &Organization, effort: Effort, table: &mut Table) {
    let node = &organization.node;
    let members = users(node, CONNECTIONS).await;
    for user in &members {
        node.adds_member(&organization.id, user, "member").await;
    }
    let mut ratios = vec![];
    let mut ours = String::new();
    let mut theirs = String::new();
    for _ in 0..effort.rounds {
        let me = members.iter().map(|user| Me::with(vec![user.session.access_token.clone()]));
        let me = organization.run(me.collect(), effort.time).await;
        let checks = members.iter().map(|user| {
            let id = user.id.clone();
            let token = user.session.access_token.clone();
            let organization = organization.id.clone();
            Requests(std::iter::repeat_with(move || by_user(check(&id, &organization), &token)))
        });
        let checks = organization.run(checks.collect(), effort.time).await;
        ratios.push(checks.cpu_each() / me.cpu_each());
        (ours, theirs) = (checks.summary(), me.summary());
    }
    let theirs = format!("`GET /users/me`: {theirs}");
    table.add("check of an own permission", ours, theirs, spread(&ratios), "at most 1.2");
}
