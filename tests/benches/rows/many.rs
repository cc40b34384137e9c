//! Many users and sessions: cost of requests compared with a thousand users, and memory.

use std::time::Duration;

use super::population::{Population, cost};
use crate::Effort;
use crate::machine::memory_of;
use crate::table::Table;

/// Number of users for comparison.
const FEW: usize = 1000;

/// Number of users for which the lower targets are defined.
const MANY: usize = 100_000;

const WORKS: [&str; 3] =
    ["`GET /users/me` with a known token", "`POST /auth/refresh`", "login less hashing"];

/// Returns the CPU time of each of `WORKS` in microseconds.
async fn costs(population: &mut Population, time: Duration) -> [f64; 3] {
    [
        cost(&population.node, &mut population.me, time).await,
        cost(&population.node, &mut population.refresh, time).await,
        cost(&population.node, &mut population.login, time).await,
    ]
}

/// Measures the rows with 100,000 users, and then with all. One node grows to both sizes.
pub async fn measure(effort: Effort, table: &mut Table) {
    let mut many = Population::start().await;
    let mut previous = (0, memory_of(many.node.process_id()).0);
    for users in (effort.users > MANY).then_some(MANY).into_iter().chain([effort.users]) {
        many.grow(users).await;
        let (resident, _) = memory_of(many.node.process_id());
        compare(&mut many, Effort { users, ..effort }, table).await;
        let (afterwards, peak) = memory_of(many.node.process_id());
        let each = (resident - previous.1) * 1024.0 * 1024.0 / (users - previous.0) as f64;
        table.add(
            &format!("resident memory with {users} users, after one request of each session"),
            format!("{resident:.0} MB; {afterwards:.0} MB after the rounds, {peak:.0} MB at most"),
            format!("{:.0} MB with {} users", previous.1, previous.0),
            format!("{each:.0} bytes for each further user"),
            if previous.0 == 0 { "–" } else { "900 MB with 1,000,000 users" },
        );
        previous = (users, resident);
    }
}

async fn compare(many: &mut Population, effort: Effort, table: &mut Table) {
    let mut rounds = Vec::new();
    for _ in 0..effort.rounds {
        // Logins add records, so each round needs a new small node.
        let mut few = Population::start().await;
        few.grow(FEW).await;
        rounds.push((costs(many, effort.time).await, costs(&mut few, effort.time).await));
    }
    let target = if effort.users > MANY { "at most 1.5" } else { "at most 1.2" };
    for (index, work) in WORKS.into_iter().enumerate() {
        let costs = rounds.iter().map(|(many, few)| (many[index], few[index]));
        table.add_costs(&format!("{work}, {} users", effort.users), costs, FEW, target);
    }
}
