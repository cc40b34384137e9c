//! Limit for repeated warnings and errors. Strangers can cause many of them, and must not fill the disk with the log.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;
use tracing::callsite::Identifier;
use tracing::{Event, Level, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

const PERIOD: Duration = Duration::from_secs(60);

/// Maximum number of warnings of one statement in a period.
const MAX_WARNINGS: u32 = 10;

/// Maximum number of errors of one statement in a period. A failed disk causes one for each shard.
const MAX_ERRORS: u32 = 100;

/// Start of the current period and number of its lines, for each statement of the program and its libraries.
#[derive(Default)]
pub struct LogLimit(Mutex<HashMap<Identifier, (Instant, u32)>>);

impl<S: Subscriber> Layer<S> for LogLimit {
    fn event_enabled(&self, event: &Event<'_>, _: Context<'_, S>) -> bool {
        let max = match *event.metadata().level() {
            Level::ERROR => MAX_ERRORS,
            Level::WARN => MAX_WARNINGS,
            _ => return true,
        };
        let now = Instant::now();
        let mut periods = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (start, lines) = periods.entry(event.metadata().callsite()).or_insert((now, 0));
        if now.duration_since(*start) >= PERIOD {
            (*start, *lines) = (now, 0);
        }
        if *lines >= max {
            metrics::counter!("janua_log_lines_dropped_total").increment(1);
            return false;
        }
        *lines += 1;
        true
    }
}
