//! Deliveries to webhooks of one node, compared with the same HTTP client that repeats one delivery.

use std::time::{Duration, Instant};

use janua_tests::node::{Setup, answer};
use janua_tests::{Node, WebhookReceiver, wait};
use reqwest::header::{HeaderMap, HeaderName};
use reqwest::{Client, Method};
use serde_json::json;
use tokio::task::JoinSet;

use super::{CONNECTIONS, import, shipped};
use crate::Effort;
use crate::machine::cpu_of;
use crate::receivers::{Behaviour, Receiver};
use crate::table::{Table, median, spread};

/// Number of events that every webhook receives in each round. They suffice for the whole round.
const EVENTS: usize = 50_000;

/// Enables webhooks to this machine, without a limit.
pub fn with_local_webhooks(setup: Setup) -> Setup {
    setup.with("outbound.allow_private_addresses", true).with("limits.webhook_delivery", 0)
}

/// A delivery of the node, which the reference repeats.
struct Sample {
    headers: HeaderMap,
    body: String,
}

/// Measures the row.
pub async fn measure(effort: Effort, table: &mut Table) {
    let node = with_local_webhooks(shipped()).start().await;
    let key = node.keys().secret;
    let describe = |number| json!({ "email": format!("user-{number}@example.com") }).to_string();
    import(&node.api, &key, 0..EVENTS, describe).await;
    let sample = sample(&node).await;
    let mut receivers = Vec::new();
    for _ in 0..CONNECTIONS {
        receivers.push(Receiver::start(Behaviour::Healthy).await);
    }
    let mut ours = vec![];
    let mut theirs = vec![];
    let mut ratios = vec![];
    let mut cost = vec![];
    for _ in 0..effort.rounds {
        let client = reference(&receivers, &sample);
        let reference = rate(&receivers, effort.time).await;
        drop(client);
        let webhooks = create(&node, &receivers).await;
        for webhook in &webhooks {
            let all = json!({ "from": "2020-01-01T00:00:00Z", "to": "2100-01-01T00:00:00Z" });
            let replay = node.server(Method::POST, &format!("/webhooks/{webhook}/replay"));
            answer(replay.json(&all)).await.expect_ok(200);
        }
        let before = cpu_of(node.process_id());
        let rate = rate(&receivers, effort.time).await;
        let cpu = cpu_of(node.process_id()) - before;
        for webhook in webhooks {
            answer(node.server(Method::DELETE, &format!("/webhooks/{webhook}")))
                .await
                .expect_ok(200);
        }
        cost.push(cpu.as_secs_f64() * 1e6 / (rate * effort.time.as_secs_f64()));
        ratios.push(rate / reference);
        ours.push(rate);
        theirs.push(reference);
    }
    table.add(
        "deliveries to 64 webhooks",
        format!("{:.0}/s, {:.0} µs CPU each", median(ours), median(cost)),
        format!("the same HTTP client: {:.0}/s", median(theirs)),
        spread(&ratios),
        "0.3",
    );
}

/// Receives one delivery of the node.
async fn sample(node: &Node) -> Sample {
    let receiver = WebhookReceiver::start().await;
    let body = json!({ "url": receiver.url(), "events": ["user.created"] });
    let webhook = answer(node.server(Method::POST, "/webhooks").json(&body)).await.expect_ok(201);
    node.register("alice").await;
    let call = receiver.call(0).await;
    let path = format!("/webhooks/{}", webhook.text_of("id"));
    answer(node.server(Method::DELETE, &path)).await.expect_ok(200);
    let headers = call
        .headers
        .iter()
        .filter(|(name, _)| !["host", "content-length"].contains(&name.as_str()));
    let headers = headers.map(|(name, value)| {
        let name: HeaderName = name.parse().expect("a name");
        (name, value.parse().expect("a value"))
    });
    Sample { headers: headers.collect(), body: call.text }
}

async fn create(node: &Node, receivers: &[Receiver]) -> Vec<String> {
    let mut webhooks = Vec::new();
    for receiver in receivers {
        let body = json!({ "url": receiver.url, "events": ["user.created"] });
        let created = answer(node.server(Method::POST, "/webhooks").json(&body)).await;
        webhooks.push(created.expect_ok(201).text_of("id"));
    }
    webhooks
}

/// Starts to send the sample to all receivers, with the settings of the node's client.
fn reference(receivers: &[Receiver], sample: &Sample) -> JoinSet<()> {
    let client = Client::builder().no_proxy().timeout(Duration::from_secs(10));
    let client = client.pool_max_idle_per_host(16).build().expect("a client");
    let mut sending = JoinSet::new();
    for receiver in receivers {
        let request = client.post(&receiver.url).headers(sample.headers.clone());
        let request = request.body(sample.body.clone());
        sending.spawn(async move {
            loop {
                let request = request.try_clone().expect("a body in memory");
                request.send().await.expect("a response").bytes().await.expect("a body");
            }
        });
    }
    sending
}

/// Returns the number of requests per second, once all receivers have received some.
async fn rate(receivers: &[Receiver], time: Duration) -> f64 {
    let count = |receiver: &Receiver| receiver.read(|received| received.requests);
    let before: Vec<_> = receivers.iter().map(count).collect();
    wait::until("every receiver is in use", async || {
        let has_more = |(receiver, before): (&Receiver, &u64)| count(receiver) > before + 10;
        receivers.iter().zip(&before).all(has_more).then_some(())
    })
    .await;
    let total = || receivers.iter().map(count).sum::<u64>();
    let before = total();
    let begun = Instant::now();
    tokio::time::sleep(time).await;
    (total() - before) as f64 / begun.elapsed().as_secs_f64()
}
