//! Many users and sessions: cost of requests compared with a thousand users, and memory.

use std::time::Duration;

use super::population::{Population, cost};
use crate::Effort;
use crate::machine::memory_of;
use crate::table::Table;

/// Number of users for comparison.
const FEW: usize = 1000;

/// Number of users for which the target is defined.
const MANY: usize = 100_000;

#[derive(Clone, Copy)]
enum Work {
    Check,
    Refresh,
    Login,
}

/// Checks come first. The others invalidate cached responses, which only the large node would have to compute again.
const WORKS: [(Work, &str); 3] = [
    (Work::Check, "`GET /users/me` with a known token"),
    (Work::Refresh, "`POST /auth/refresh`"),
    (Work::Login, "login less hashing"),
];

/// Returns the CPU time of a request in microseconds.
async fn cost_of(work: Work, population: &mut Population, time: Duration) -> f64 {
    match work {
        Work::Check => cost(&population.node, &mut population.me, time).await,
        Work::Refresh => cost(&population.node, &mut population.refresh, time).await,
        Work::Login => cost(&population.node, &mut population.login, time).await,
    }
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
            "–",
        );
        previous = (users, resident);
    }
}

async fn compare(many: &mut Population, effort: Effort, table: &mut Table) {
    let target = if effort.users > MANY { "–" } else { "at most 1.2" };
    for (work, name) in WORKS {
        let mut rounds = Vec::new();
        for _ in 0..effort.rounds {
            // Logins add records, so each round needs a new small node.
            let mut few = Population::start().await;
            few.grow(FEW).await;
            let large = cost_of(work, many, effort.time).await;
            rounds.push((large, cost_of(work, &mut few, effort.time).await));
        }
        let name = format!("{name}, {} users", effort.users);
        table.add_costs(&name, rounds.into_iter(), FEW, target);
    }
}
