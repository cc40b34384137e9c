//! CPU time of session checks, refreshes and logins, against another build.
//!
//! Decision: both nodes run at once and take short turns. The speed of a machine changes too quickly for a difference of
//! a few percent to show between two runs.

use std::path::Path;
use std::time::Duration;

use janua_tests::{Node, User, program};

use super::clients::{Login, Me, Refresh};
use super::{CONNECTIONS, cheap_logins, run_at, users};
use crate::Effort;
use crate::load::Client;
use crate::table::{Table, median, spread};

/// Time for which one node has the load.
const TURN: Duration = Duration::from_millis(200);

/// Measures the row. Without a baseline it compares the program with itself, which shows the noise.
pub async fn measure(effort: Effort, baseline: Option<&'static Path>, table: &mut Table) {
    program::substitute(baseline);
    let old = cheap_logins().start().await;
    program::substitute(None);
    let nodes = [old, cheap_logins().start().await];
    let users = [users(&nodes[0], CONNECTIONS).await, users(&nodes[1], CONNECTIONS).await];
    let checks = clients(&users, |user| Me::with(vec![user.session.access_token.clone()]));
    compare("`GET /users/me`", &nodes, checks, effort, table).await;
    let refreshes = clients(&users, |user| Refresh::with(vec![user.session.refresh_token.clone()]));
    compare("`POST /auth/refresh`", &nodes, refreshes, effort, table).await;
    let logins =
        clients(&users, |user| Login::new(vec![(user.email.clone(), user.password.clone())], 0));
    compare("`POST /auth/login` with the cheapest hash", &nodes, logins, effort, table).await;
}

fn clients<C>(users: &[Vec<User>; 2], create: fn(&User) -> C) -> [Vec<C>; 2] {
    users.each_ref().map(|all| all.iter().map(create).collect())
}

async fn compare<C: Client>(
    work: &str,
    nodes: &[Node; 2],
    mut clients: [Vec<C>; 2],
    effort: Effort,
    table: &mut Table,
) {
    let turns = effort.time.div_duration_f64(TURN).ceil();
    let mut old = vec![];
    let mut new = vec![];
    let mut costs = vec![];
    let mut rates = vec![];
    for _ in 0..effort.rounds {
        let mut cpu = [0.0; 2];
        let mut rate = [0.0; 2];
        for index in [0, 1].repeat(turns as usize) {
            let waiting = std::mem::take(&mut clients[index]);
            let (measured, finished) = run_at(&nodes[index], waiting, TURN).await;
            clients[index] = finished;
            cpu[index] += measured.cpu_each() / turns;
            rate[index] += measured.rate();
        }
        old.push(cpu[0]);
        new.push(cpu[1]);
        costs.push(cpu[1] / cpu[0]);
        rates.push(rate[1] / rate[0]);
    }
    table.add(
        work,
        format!("{:.1} µs CPU each", median(new)),
        format!("baseline: {:.1} µs", median(old)),
        format!("CPU {}; rate {}", spread(&costs), spread(&rates)),
        "CPU at most 1.05",
    );
}
