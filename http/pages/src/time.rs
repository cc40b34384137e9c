//! Times on pages. They are in UTC, and the script makes them relative to now.

use std::fmt;

use askama::filters::HtmlSafe;
use janua_base::timestamp::Timestamp;

/// A time that displays as a `time` element.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Time(pub Timestamp);

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let exact = self.0.to_string();
        let minute = exact.get(.."2026-01-01T00:00".len()).unwrap_or_default().replace('T', " ");
        write!(f, r#"<time datetime="{exact}">{minute} UTC</time>"#)
    }
}

impl HtmlSafe for Time {}
