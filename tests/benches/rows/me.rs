//! `GET /users/me` with its session check, compared with a bare hyper server that returns the same
//! JSON. The rows use known tokens and new tokens. A third one shows the limit that the headers set.

use hyper::HeaderMap;
use janua_tests::{Node, Session};

use super::clients::{Me, Refresh};
use super::{CONNECTIONS, run_at, sessions, shipped};
use crate::Effort;
use crate::bare_hyper::Bare;
use crate::load::{Measured, Pace, run};
use crate::table::{Table, spread};

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = shipped().start().await;
    let sessions = sessions(&node, CONNECTIONS).await;
    let answer = sessions[0].me().await.expect_ok(200);
    let bare = Bare::start(&answer.text, &HeaderMap::new());
    warm(effort, &node, &bare, &sessions, table).await;
    cold(effort, &node, &bare, sessions, table).await;
    limit(effort, &Bare::start(&answer.text, &answer.headers), &bare, table).await;
}

/// Measures a server that does no work, but sends the headers that the API requires.
async fn limit(effort: Effort, with_headers: &Bare, bare: &Bare, table: &mut Table) {
    let mut ratios = vec![];
    let mut ours = String::new();
    let mut theirs = String::new();
    for _ in 0..effort.rounds {
        let plain = reference(effort, bare).await;
        let full = reference(effort, with_headers).await;
        ratios.push(full.rate() / plain.rate());
        (ours, theirs) = (full.summary(), format!("bare hyper: {}", plain.summary()));
    }
    let work = "upper limit: bare hyper with the response headers of Janua";
    table.add(work, ours, theirs, spread(&ratios), "–");
}

async fn reference(effort: Effort, bare: &Bare) -> Measured {
    let clients = (0..CONNECTIONS).map(|_| Me::with(vec!["x".repeat(500)])).collect();
    run(&bare.address, bare.process_id(), clients, effort.time, Pace::Flat).await.0
}

async fn warm(effort: Effort, node: &Node, bare: &Bare, sessions: &[Session], table: &mut Table) {
    let mut ratios = vec![];
    let mut ours = String::new();
    let mut theirs = String::new();
    for _ in 0..effort.rounds {
        let reference = reference(effort, bare).await;
        let clients = sessions.iter().map(|session| Me::with(vec![session.access_token.clone()]));
        let (measured, _) = run_at(node, clients.collect(), effort.time).await;
        ratios.push(measured.rate() / reference.rate());
        (ours, theirs) = (measured.summary(), format!("bare hyper: {}", reference.summary()));
    }
    table.add(
        "`GET /users/me` with known tokens, 64 connections",
        ours,
        theirs,
        spread(&ratios),
        "0.7",
    );
}

async fn cold(effort: Effort, node: &Node, bare: &Bare, sessions: Vec<Session>, table: &mut Table) {
    let mut ratios = vec![];
    let mut ours = String::new();
    let mut theirs = String::new();
    let mut refreshing: Vec<_> =
        sessions.into_iter().map(|session| Refresh::with(vec![session.refresh_token])).collect();
    for _ in 0..effort.rounds {
        let reference = reference(effort, bare).await;
        let collecting = refreshing.into_iter().map(Refresh::collecting).collect();
        (_, refreshing) = run_at(node, collecting, effort.time).await;
        let clients = refreshing
            .iter_mut()
            .map(|client| Me::once_with(client.collected.take().unwrap_or_default()));
        let (measured, _) = run_at(node, clients.collect(), effort.time).await;
        ratios.push(measured.rate() / reference.rate());
        (ours, theirs) = (measured.summary(), format!("bare hyper: {}", reference.summary()));
    }
    table.add(
        "`GET /users/me` with new tokens of the same node, 64 connections",
        ours,
        theirs,
        spread(&ratios),
        "0.10",
    );
}
