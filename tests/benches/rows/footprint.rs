//! The cost of a user's history: disk, backup, start and cache after 90 days of weekly logins.

use std::fs;
use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use janua_tests::command::Backup;
use janua_tests::{Node, SeededRandom, directories};
use serde_json::{Value, json};

use super::clients::PASSWORD;
use super::compaction::{start_with_compaction, wait_for_compaction};
use super::{UNTIL_DONE, cheap_logins, run_at};
use crate::Effort;
use crate::load::{Answer, Client, post};
use crate::machine::{bytes_read_by, cpu_of, cpu_of_threads};
use crate::table::Table;

const MAX_USERS: usize = 4_000;
/// Number of logins of each user.
const LOGINS: u64 = 13;
/// Number of the first logins, which bring the records of the users and their devices into the cache.
const WARM_UP: u64 = 3;
const CLIENTS: usize = 16;
/// Time after which all sessions have expired. Their markers expire within the same time again, and no event does.
const ABSENCE: Duration = Duration::from_secs(30 * 24 * 3600);
/// Time without a change of the records, after which the expiry counts as complete.
const SETTLING_TIME: Duration = Duration::from_secs(5);

const SYSTEMS: [&str; 4] = [
    "Windows NT 10.0; Win64; x64",
    "Macintosh; Intel Mac OS X 10_15_7",
    "Linux; Android 15; Pixel 9",
    "iPhone; CPU iPhone OS 18_1 like Mac OS X",
];

/// Measures the rows.
pub async fn measure(effort: Effort, table: &mut Table) {
    let users = effort.users.min(MAX_USERS);
    let mut add = |work: &str, result: String, target: &str| {
        table.add(&format!("{work}, {users} users"), result, "–".into(), "–".into(), target);
    };
    let each = |bytes: u64| format!("{} bytes for each", bytes / users as u64);
    let setup = cheap_logins().with("http.trusted_proxies", "127.0.0.0/8");
    let node = setup.with("http.shutdown_delay", 0).with_fault_injection().start().await;
    let cached = write_history(&node, users).await;
    add("left in the cache by one login", format!("{cached:.0} bytes"), "25");

    remove_expired(&node, ABSENCE).await;
    remove_expired(&node, 2 * ABSENCE).await;
    node.stop().await;
    start_with_compaction(&node).await;
    wait_for_compaction(&node).await;
    assert_eq!(node.stop().await, Some(0), "the stop is clean");
    let stored = size_of(&node.data_dir()) - size_of(&node.data_dir().join("log"));
    add("data directory without the log", each(stored), "14000");
    add("read by the first clean start", each(read_by_start(&node).await), "3000");
    node.kill_9();
    add("read by a start after a crash", each(read_by_start(&node).await), "6000");

    let before = cpu_times(&node);
    let backup = Backup::of(&node, node.directory()).await;
    let after = cpu_times(&node);
    add("backup", each(backup.file.metadata().expect("a file").len()), "4500");
    let share = (after.0 - before.0).div_duration_f64(after.1 - before.1);
    add("share of a backup's CPU time on request threads", format!("{share:.2}"), "0.3");
}

/// Registers the users and logs them in. Returns the growth of the cache for each of the later logins, in bytes.
async fn write_history(node: &Node, users: usize) -> f64 {
    let cached =
        async || node.metric(r#"janua_cache_bytes{cache="records"}"#).await.expect("a size");
    let people = |first| People::of((first..users).step_by(CLIENTS));
    let mut clients = (0..CLIENTS).map(people).collect::<Vec<_>>();
    let mut before = 0.0;
    for round in 0..=LOGINS {
        clients.iter_mut().for_each(|people| (people.round, people.next) = (round, 0));
        clients = run_at(node, clients, UNTIL_DONE).await.1;
        if round == WARM_UP {
            before = cached().await;
        }
    }
    (cached().await - before) / ((LOGINS - WARM_UP) as f64 * users as f64)
}

/// Users who register in round 0, and log in once in each later round.
struct People {
    /// Number of each user, and the tokens of the user's two devices.
    users: Vec<(usize, [Option<String>; 2])>,
    round: u64,
    /// Position of the next user.
    next: usize,
}

impl People {
    fn of(numbers: impl Iterator<Item = usize>) -> Self {
        Self { users: numbers.map(|number| (number, [None, None])).collect(), round: 0, next: 0 }
    }
}

impl Client for People {
    /// Sends the credentials from one of the devices, and from a new IP address.
    fn next(&mut self) -> Option<Request<Full<Bytes>>> {
        let round = self.round;
        let (user, tokens) = self.users.get(self.next)?;
        let mut body = json!({ "email": format!("user-{user}@example.com"), "password": PASSWORD });
        if let Some(token) = &tokens[round as usize % 2] {
            body["deviceToken"] = json!(token);
        }
        let mut device = SeededRandom::from_seed(2 * *user as u64 + round % 2);
        let agent = format!(
            "Mozilla/5.0 ({}) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/{}.0.0.0 Safari/537.36",
            SYSTEMS[device.below(SYSTEMS.len() as u64) as usize],
            125 + device.below(10),
        );
        let mut network = SeededRandom::from_seed((round << 32) + *user as u64);
        let [first, second, third, fourth] = [100, 256, 256, 256].map(|limit| network.below(limit));
        let address = format!("{}.{second}.{third}.{fourth}", 11 + first);
        let path = if round == 0 { "/auth/register" } else { "/auth/login" };
        let mut request = post(path, body.to_string());
        for (name, value) in [("user-agent", agent), ("x-forwarded-for", address)] {
            request.headers_mut().insert(name, value.try_into().expect("a header"));
        }
        Some(request)
    }

    fn answered(&mut self, answer: Answer) -> bool {
        let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
        let token = &mut self.users[self.next].1[self.round as usize % 2];
        *token = body["data"]["deviceToken"].as_str().map(str::to_owned);
        self.next += 1;
        token.is_some()
    }
}

/// Restarts the node at a later time, and waits until it has removed the expired records.
async fn remove_expired(node: &Node, later: Duration) {
    let kept = async || node.metric("janua_kept_bytes").await;
    let before = kept().await;
    node.stop().await;
    node.faults().set_clock_ahead(later);
    node.restart().await;
    node.operator(reqwest::Method::POST, "/admin/cluster/time", None).await.expect_ok(200);
    let mut last = before;
    loop {
        tokio::time::sleep(SETTLING_TIME).await;
        let now = kept().await;
        if now == std::mem::replace(&mut last, now) && now < before {
            break;
        }
    }
}

/// Starts the node, and returns the bytes that it has read until it is ready. They include the beginning of the
/// verification in the background.
async fn read_by_start(node: &Node) -> u64 {
    node.restart().await;
    bytes_read_by(node.process_id())
}

fn size_of(directory: &Path) -> u64 {
    directories::files(directory).iter().map(|file| file.metadata().expect("a file").len()).sum()
}

/// Returns the CPU time of the threads that answer requests, and that of the process. The threads for blocking work
/// have the same name, but start later.
fn cpu_times(node: &Node) -> (Duration, Duration) {
    let process = node.process_id();
    let mut threads = Vec::new();
    for (path, time) in cpu_of_threads(process) {
        let id = path.file_name().and_then(|name| name.to_str()?.parse::<u32>().ok());
        let name = fs::read_to_string(path.join("comm")).unwrap_or_default();
        if name.trim() == "janua" && id != Some(process) {
            threads.push((id, time));
        }
    }
    threads.sort_unstable();
    let workers = std::thread::available_parallelism().map_or(1, usize::from);
    (threads.iter().take(workers).map(|(_, time)| *time).sum(), cpu_of(process))
}
