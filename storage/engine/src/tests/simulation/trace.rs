//! Trace output of a simulation: the nodes' log lines, each with its machine and time.

use std::fmt::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};

use tracing::field::{Field, Visit};
use tracing::span::{Attributes, Id, Record};
use tracing::{Event, Level, Metadata, Subscriber};

use super::host;

/// Current time of the simulation.
pub static NOW: AtomicU64 = AtomicU64::new(0);

/// Checks whether trace output is enabled.
pub fn is_enabled() -> bool {
    std::env::var_os("JANUA_TRACE").is_some()
}

/// Prints an event.
pub fn print(what: impl fmt::Display) {
    if is_enabled() {
        println!("{:>6} {what}", NOW.load(Ordering::Relaxed));
    }
}

/// Prints all events of this thread from now on.
pub fn enable() -> Option<tracing::subscriber::DefaultGuard> {
    is_enabled().then(|| tracing::subscriber::set_default(Printer))
}

struct Printer;

struct Line(String);

impl Visit for Line {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        // Writing to a string cannot fail.
        let _ = match field.name() {
            "message" => write!(self.0, " {value:?}"),
            name => write!(self.0, " {name}={value:?}"),
        };
    }
}

impl Subscriber for Printer {
    fn enabled(&self, metadata: &Metadata<'_>) -> bool {
        let all = std::env::var("JANUA_TRACE").is_ok_and(|value| value == "all");
        let level = if all { Level::DEBUG } else { Level::INFO };
        *metadata.level() <= level && (all || metadata.target().starts_with("janua"))
    }

    fn new_span(&self, _: &Attributes<'_>) -> Id {
        Id::from_u64(1)
    }

    fn record(&self, _: &Id, _: &Record<'_>) {}

    fn record_follows_from(&self, _: &Id, _: &Id) {}

    fn event(&self, event: &Event<'_>) {
        let mut line = Line(String::new());
        event.record(&mut line);
        let machine = host::network().map_or(0, |(machine, _)| machine);
        print(format_args!("{machine} {}{}", event.metadata().level(), line.0));
    }

    fn enter(&self, _: &Id) {}

    fn exit(&self, _: &Id) {}
}
