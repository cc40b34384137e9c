//! Lists of a tenant with many users, who are all members of one organization, compared with 1,000 users.

use std::time::{Duration, Instant};

use janua_tests::node::answer;
use janua_tests::{Node, Response};
use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::{cheap_logins, import};
use crate::Effort;
use crate::table::{Table, median};

/// Number of users for comparison.
const FEW: usize = 1000;

/// Number of users that SCIM creates after the import.
const CHANGED: usize = 10;

/// Time limit of a request. An older program needs several seconds for some.
const TIMEOUT: Duration = Duration::from_secs(120);

const FLAT: &str = "at most 3";

/// A node with its users.
struct Tenant {
    node: Node,
    organization: String,
    users: usize,
    /// A time between the import and the last changes.
    imported: String,
}

/// The time of one kind of request.
struct Timing {
    work: &'static str,
    target: &'static str,
    milliseconds: f64,
    /// Status and size of the last response. A fast error or an empty page is no success.
    result: String,
}

impl Tenant {
    async fn with(users: usize) -> Self {
        let node = cheap_logins().start().await;
        let acme = json!({ "type": "organization", "formerId": "acme", "name": "Acme" });
        let request =
            node.server(Method::POST, "/tenant/import?report=true").body(acme.to_string());
        let created = answer(request.header("Content-Type", "application/x-ndjson")).await;
        let organization = created.data()["results"][0]["id"].as_str().expect("an id").to_owned();
        let memberships = json!([{ "organization": "acme", "roles": ["member"] }]);
        let describe = |number: usize| {
            let email = format!("user-{number}@example.com");
            let name = if number == 0 { "Lovelace".to_owned() } else { format!("Smith-{number}") };
            json!({ "email": email, "firstName": "Ada", "lastName": name, "memberships": memberships })
                .to_string()
        };
        import(&node.api, &node.keys().secret, 0..users, describe).await;
        let mut tenant = Self { node, organization, users, imported: String::new() };
        tenant.imported = tenant.create_later_users().await;
        tenant
    }

    /// Creates users by SCIM. Returns the `lastModified` of the first, which the others exceed.
    async fn create_later_users(&self) -> String {
        let create = async |number: usize| {
            let user = json!({ "userName": format!("later-{number}@example.com") });
            let created = answer(self.request(Method::POST, "/scim/v2/Users").json(&user)).await;
            assert_eq!(created.status, 201, "{}", created.text);
            created.body["meta"]["lastModified"].as_str().expect("a time").to_owned()
        };
        let first = create(CHANGED).await;
        // Times have whole seconds.
        tokio::time::sleep(Duration::from_secs(1)).await;
        for number in 0..CHANGED {
            create(number).await;
        }
        first
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        self.node.server(method, path).timeout(TIMEOUT)
    }

    fn get(&self, path: &str) -> RequestBuilder {
        self.request(Method::GET, path)
    }

    fn in_organization(&self, request: RequestBuilder) -> RequestBuilder {
        request.header("X-Organization-ID", self.organization.as_str())
    }

    /// The requests, each with its description and target. The last one starts a job, which would slow down others.
    fn requests(&self, round: usize) -> Vec<(&'static str, &'static str, RequestBuilder)> {
        let scim = "/scim/v2/Users?count=50";
        let changes = format!("{scim}&filter=meta.lastModified%20gt%20%22{}%22", self.imported);
        let events = json!({ "eventType": "organization.member_added", "limit": 50 });
        let events = self.request(Method::POST, "/audit/events").json(&events);
        let offset = format!("/users?offset={}", self.users.saturating_sub(100));
        let settings = json!({ "settings": { "sessionTimeout": 3600 + round } });
        let update = self.request(Method::PUT, &format!("/organizations/{}", self.organization));
        vec![
            ("SCIM, 50 users of the tenant", FLAT, self.get(scim)),
            ("SCIM, 50 members", FLAT, self.in_organization(self.get(scim))),
            (
                "search for an early user",
                FLAT,
                self.get("/users?search=lovelace&order=newest&limit=25"),
            ),
            ("`status=active`", FLAT, self.get("/users?status=active")),
            ("an organization's events of one type", FLAT, self.in_organization(events)),
            ("SCIM `meta.lastModified gt`", FLAT, self.get(&changes)),
            ("offset of the last 100 users", "a quarter of the baseline", self.get(&offset)),
            ("new `sessionTimeout`", "no wait for the job", update.json(&settings)),
        ]
    }

    /// Sends each request `rounds` times, and returns the medians.
    async fn timings(&self, rounds: usize) -> Vec<Timing> {
        let mut timings = Vec::new();
        for (index, (work, target, _)) in self.requests(0).into_iter().enumerate() {
            let mut times = Vec::new();
            let mut result = String::new();
            for round in 0..rounds {
                let (_, _, request) = self.requests(round).swap_remove(index);
                let begun = Instant::now();
                let response = answer(request).await;
                times.push(begun.elapsed().as_secs_f64() * 1000.0);
                result = summary(&response);
            }
            timings.push(Timing { work, target, milliseconds: median(times), result });
        }
        timings
    }
}

fn summary(response: &Response) -> String {
    let data = response.data();
    let lists = [&response.body["Resources"], &data["users"], &data["events"]];
    match lists.into_iter().find_map(Value::as_array) {
        Some(items) => format!("{} items", items.len()),
        None => format!("status {}", response.status),
    }
}

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let small = Tenant::with(FEW).await.timings(effort.rounds).await;
    let large = Tenant::with(effort.users).await.timings(effort.rounds).await;
    for (few, many) in small.iter().zip(&large) {
        table.add(
            &format!("{}, {} users", many.work, effort.users),
            format!("{:.1} ms, {}", many.milliseconds, many.result),
            format!("{:.1} ms, {} at {FEW}", few.milliseconds, few.result),
            format!("{:.2}", many.milliseconds / few.milliseconds),
            many.target,
        );
    }
}
