//! The product's events in batches: their CPU time against that of a refresh, and the wait of a refresh beside them.

use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use serde_json::json;

use super::clients::Refresh;
use super::{CONNECTIONS, cheap_logins, run_at, users};
use crate::Effort;
use crate::load::{Answer, Client, Pace, by_server, post, run};
use crate::table::{Table, spread};

const BATCH: usize = 100;

/// Number of connections of the flood.
const FLOOD: usize = 16;

/// Time between the refreshes whose latency is measured.
const INTERVAL: Duration = Duration::from_millis(20);

/// A client that sends the same batch again and again.
#[derive(Clone)]
struct Recorder {
    path: String,
    key: String,
    body: String,
}

impl Client for Recorder {
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        Some(by_server(post(&self.path, self.body.clone()), &self.key))
    }

    fn answered(&mut self, answer: Answer) -> bool {
        answer.status == 201
    }
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = cheap_logins().with("limits.events", 0).start().await;
    let users = users(&node, CONNECTIONS).await;
    let organization = users[0].session.creates_organization("Acme").await;
    let event = |number: usize| {
        json!({
            "type": "invoice.paid",
            "userId": users[number % users.len()].id,
            "target": { "type": "invoice", "id": number.to_string(), "name": "March" },
            "details": { "amount": 1200 },
            "ipAddress": "203.0.113.7",
        })
    };
    let recorder = Recorder {
        path: format!("/organizations/{organization}/events"),
        key: node.keys().secret,
        body: json!({ "events": Vec::from_iter((0..BATCH).map(event)) }).to_string(),
    };
    let tokens = users.into_iter().map(|user| user.session.refresh_token);
    let mut refreshers: Vec<_> = tokens.map(|token| Refresh::with(vec![token])).collect();
    let mut probe = refreshers.split_off(CONNECTIONS - 1);
    let address = node.api.address();
    let process = node.process_id();
    let mut cpu = Vec::new();
    let mut waits = Vec::new();
    for _ in 0..effort.rounds {
        let refreshes;
        (refreshes, refreshers) = run_at(&node, refreshers, effort.time).await;
        let (batches, _) = run_at(&node, vec![recorder.clone(); 2], effort.time).await;
        cpu.push([batches.cpu_each() / BATCH as f64, refreshes.cpu_each()]);
        let mut medians = [0.0; 2];
        // One connection has one batch in progress at any time.
        for (median, connections) in medians.iter_mut().zip([FLOOD, 1]) {
            let recorders = vec![recorder.clone(); connections];
            let ((measured, clients), _) = tokio::join!(
                run(&address, process, probe, effort.time, Pace::Every(INTERVAL)),
                run(&address, process, recorders, effort.time, Pace::Flat),
            );
            assert_eq!(measured.bad, 0, "every refresh is accepted");
            probe = clients;
            *median = measured.quantile(0.5);
        }
        waits.push(medians);
    }
    let ratios = |pairs: &[[f64; 2]]| Vec::from_iter(pairs.iter().map(|[one, other]| one / other));
    let [event, refresh] = cpu.last().copied().unwrap_or_default();
    table.add(
        "CPU time of an event, in batches of 100",
        format!("{event:.0} µs"),
        format!("a refresh: {refresh:.0} µs"),
        spread(&ratios(&cpu)),
        "≤ 0.25",
    );
    let [flood, single] = waits.last().copied().unwrap_or_default();
    table.add(
        "a refresh beside 16 connections with such batches",
        format!("p50 {flood:.1} ms"),
        format!("beside one: p50 {single:.1} ms"),
        spread(&ratios(&waits)),
        "≤ 1.5",
    );
}
