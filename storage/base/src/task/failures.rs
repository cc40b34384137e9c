//! Failures of tasks and actors, for the log, the metrics and the status. Like the metrics, they belong to the process.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

/// Time for which the status names a failure.
pub(super) const RETENTION: Duration = Duration::from_secs(3600);

/// The number of each kind of failure and its last time, by its description. The program has a fixed set of names.
static FAILURES: Mutex<BTreeMap<String, (u64, Instant)>> = Mutex::new(BTreeMap::new());

/// Returns the message of a panic.
pub fn panic_text(panic: &(dyn Any + Send)) -> &str {
    let text = panic.downcast_ref::<String>().map(String::as_str);
    text.or_else(|| panic.downcast_ref::<&str>().copied()).unwrap_or("a panic")
}

pub(super) fn record_panic(task: &'static str, panic: &(dyn Any + Send)) {
    tracing::error!(task, cause = panic_text(panic), "a task has panicked");
    metrics::counter!("janua_task_panics_total").increment(1);
    record(format!("the task `{task}` has panicked"));
}

/// Records the panic or error of an actor. Its supervisor calls this.
pub fn record_actor_failure(actor: &'static str, cause: impl Display) {
    tracing::error!(actor, %cause, "an actor has failed");
    metrics::counter!("janua_actor_failures_total", "actor" => actor).increment(1);
    record(format!("the actor `{actor}` has failed"));
}

fn record(description: String) {
    let mut failures = FAILURES.lock();
    let count = failures.get(&description).map_or(0, |(count, _)| *count);
    failures.insert(description, (count + 1, Instant::now()));
}

/// Describes each task and actor that has failed in the hour before `now`.
pub fn recent_failures(now: Instant) -> Vec<String> {
    let mut descriptions = Vec::new();
    for (failure, &(count, last)) in FAILURES.lock().iter() {
        if now.duration_since(last) < RETENTION {
            let times = if count == 1 { "once".into() } else { format!("{count} times") };
            descriptions.push(format!(
                "{failure} in the last hour ({times} since the start): this is a bug in Janua, and the node's log has the cause"
            ));
        }
    }
    descriptions
}
