//! No public endpoint reveals if an address has an account: not by status, body or response time.
//! The exception is the status 409 of registrations, which a tenant can disable.

use std::time::{Duration, Instant};

use janua_tests::node::answer;
use janua_tests::users::PASSWORD;
use janua_tests::{Node, Response};
use reqwest::Method;
use serde_json::{Map, Value, json};

/// Number of requests per address, in turn.
const SAMPLES: usize = 40;

/// bcrypt hash of an unused password.
const IMPORTED: &str = "$2y$04$abcdefghijklmnopqrstuuIGHIID3xjCsL2tON37VNPB.blmVc1KC";

/// Password of every login, and of the address that was registered last.
const GUESS: &str = "Not-the-password-7!";

/// Requests that contain an address.
type Body = fn(&str) -> Value;

const ENDPOINTS: [(&str, Body); 6] = [
    ("/auth/login", |email| json!({ "email": email, "password": GUESS })),
    ("/auth/password/forgot", |email| json!({ "email": email })),
    ("/auth/magic-link/send", |email| json!({ "email": email })),
    ("/auth/verify-email/send", |email| json!({ "email": email })),
    ("/auth/passkeys/authenticate/begin", |email| json!({ "email": email })),
    ("/auth/register", |email| json!({ "email": email, "password": PASSWORD })),
];

/// Replaces the values of a body that differ between requests. Texts keep their length. Elements of
/// lists keep only their names, because ids of passkeys have any length.
fn shape(body: &Value) -> Value {
    match body {
        Value::String(text) => json!("x".repeat(text.len())),
        Value::Array(list) => json!(
            list.first()
                .and_then(Value::as_object)
                .map(|element| { element.keys().collect::<Vec<_>>() })
        ),
        Value::Object(fields) => {
            let fields = fields.iter().map(|(name, value)| (name.clone(), shape(value)));
            Value::Object(fields.collect::<Map<_, _>>())
        }
        other => other.clone(),
    }
}

async fn timed(node: &Node, path: &str, body: Value) -> (Response, Duration) {
    let begun = Instant::now();
    let answer = node.api.post(path, body).await;
    (answer, begun.elapsed())
}

/// Returns median and lower quartile.
fn middle(mut times: Vec<Duration>) -> (Duration, Duration) {
    times.sort_unstable();
    (times[times.len() / 2], times[times.len() / 4])
}

async fn import_user(node: &Node, email: &str) {
    let line = json!({ "email": email, "passwordHash": IMPORTED }).to_string();
    let request = node.server(Method::POST, "/users/import");
    let request = request.header("Content-Type", "application/x-ndjson").body(line);
    answer(request).await.expect_ok(200);
}

#[tokio::test]
#[ignore = "needs `tests/run all`"]
async fn known_and_unknown_addresses_get_the_same_answer_in_the_same_time() {
    let node = Node::with("passwords.memory_kib", 8192).start().await;
    let settings = json!({ "hideExistingAccounts": true, "lockout": { "attempts": 0 } });
    node.register("known1").await.session.register_passkey().await;
    import_user(&node, "known2@example.com").await;
    node.configure(settings).await;
    node.api.registration("fresh1@example.com", GUESS).await.expect_ok(201);
    for (path, body) in ENDPOINTS {
        // The first requests fill caches, and are not measured.
        for email in
            ["known1", "known2", "fresh1", "nobody"].map(|name| format!("{name}@example.com"))
        {
            node.api.post(path, body(&email)).await;
        }
        let mut times = [const { Vec::new() }; 4];
        let mut answers = Vec::new();
        for sample in 0..SAMPLES {
            // A different password each time, with the same length.
            let unknown = format!("x{sample:05}@example.com");
            let [known, imported, fresh] =
                ["known1@example.com", "known2@example.com", "fresh1@example.com"];
            let addresses = [known, imported, fresh, unknown.as_str()];
            for (address, times) in addresses.into_iter().zip(&mut times) {
                let (answer, took) = timed(&node, path, body(address)).await;
                answers.push((answer.status, shape(&answer.body)));
                times.push(took);
            }
        }
        let first = &answers[0];
        for answer in &answers {
            assert_eq!(answer, first, "{path}");
        }
        let [known, imported, fresh, unknown] = times.map(middle);
        println!(
            "{path}: known {:?}, imported {:?}, fresh {:?}, unknown {:?}",
            known.0, imported.0, fresh.0, unknown.0
        );
        for known in [known.1, imported.1, fresh.1] {
            let less = known.min(unknown.1);
            let more = known.max(unknown.1);
            // Half of the measurements may be disturbed by other processes. A missing hash or write
            // would change the time several times as much.
            let bound = less * 2 + Duration::from_millis(5);
            assert!(more <= bound, "{path}: {known:?} beside {:?}", unknown.1);
        }
    }
}
