//! The import of a B2B product with default limits, against that of its users alone. Another tenant writes meanwhile.

use std::time::{Duration, Instant};

use janua_tests::command::Janua;
use janua_tests::{Node, User};
use serde_json::{Value, json};

use crate::Effort;
use crate::table::Table;

const MEMBERS_OF_ORGANIZATION: usize = 10;

/// Interval of the other tenant's refreshes. It stays within the default limits.
const INTERVAL: Duration = Duration::from_secs(2);

/// Measures the row for a quarter of the users, and for all.
pub async fn measure(effort: Effort, table: &mut Table) {
    for users in [effort.users / 4, effort.users] {
        let count = users.div_ceil(MEMBERS_OF_ORGANIZATION);
        let organizations = (0..count).map(
            |id| json!({ "type": "organization", "formerId": id, "name": format!("Company {id}") }),
        );
        let members = (0..users).map(|number| {
            let mut line = user(number);
            let role = if number < count { "owner" } else { "member" };
            line["memberships"] = json!([{ "organization": number % count, "roles": [role] }]);
            line
        });
        let (alone, _) = import((0..users).map(user)).await;
        let (whole, refreshes) = import(organizations.chain(members)).await;
        let work = format!("import of {users} users as members of {count} organizations");
        let ours = format!("{whole:.0} s; all {refreshes} refreshes of another tenant succeed");
        table.add(
            &work,
            ours,
            format!("the users alone: {alone:.0} s"),
            format!("{:.2}", whole / alone),
            "≤ 2",
        );
    }
}

fn user(number: usize) -> Value {
    let id = format!("user_{number}");
    let email = format!("user-{number}@example.com");
    json!({ "externalId": id, "email": email, "firstName": "Ada", "lastName": format!("L{number}") })
}

/// Imports lines into a new node. Returns the seconds, and the number of the other tenant's refreshes.
async fn import(lines: impl Iterator<Item = Value>) -> (f64, usize) {
    let node = Node::prepare().as_shipped().start().await;
    node.create_tenant("other").await;
    let mut session = User::register(node.api.for_tenant("other"), "neighbour").await.session;
    let file = node.directory().join("lines");
    std::fs::write(&file, String::from_iter(lines.map(|line| format!("{line}\n"))))
        .expect("a file");
    let command = Janua::command(["users", "import", "--from", "janua"]).and(file).against(&node);
    let begun = Instant::now();
    let mut import = Box::pin(command.run());
    let mut refreshes = 0;
    loop {
        if let Ok(done) = tokio::time::timeout(INTERVAL, &mut import).await {
            done.expect_success();
            return (begun.elapsed().as_secs_f64(), refreshes);
        }
        session = session.refresh_tokens().await;
        refreshes += 1;
    }
}
