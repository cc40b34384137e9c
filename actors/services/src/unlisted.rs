//! Log of addresses that a request needs and a setting does not list. It shows a developer what to add.

use std::collections::BTreeSet;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

/// Anybody can send such requests. A period therefore has one line for each address, and at most `MAX_LINES`.
const PERIOD: Duration = Duration::from_secs(60);
const MAX_LINES: usize = 100;

/// Maximum number of characters of a displayed address.
const MAX_LENGTH: usize = 200;

static REPORTED: Mutex<Reported> = Mutex::new(Reported { since: None, lines: BTreeSet::new() });

/// The lines of the current period.
struct Reported {
    since: Option<Instant>,
    lines: BTreeSet<(&'static str, String)>,
}

impl Reported {
    fn admits(&mut self, now: Instant, setting: &'static str, address: &str) -> bool {
        if self.since.is_none_or(|since| now.duration_since(since) >= PERIOD) {
            *self = Self { since: Some(now), lines: BTreeSet::new() };
        }
        self.lines.len() < MAX_LINES && self.lines.insert((setting, address.into()))
    }
}

/// Logs that `setting` does not list an address.
pub fn report(setting: &'static str, address: &str) {
    let address = displayed(address);
    let is_new = REPORTED.lock().admits(Instant::now(), setting, &address);
    if is_new {
        tracing::warn!(
            address,
            setting,
            "a request was rejected because the setting does not list the address; add it if it is yours"
        );
    }
}

/// Returns an untrusted address for a log or a page: one short word, without the parts that may hold a secret.
pub fn displayed(address: &str) -> String {
    let end = address.find(['?', '#']).map_or(address.len(), |at| at + 1);
    let mut shown = address[..end].to_owned();
    let omitted = &address[end..];
    let start = shown.find("://").map_or(0, |at| at + 3);
    if let Some(at) = shown[start..].split('/').next().and_then(|authority| authority.rfind('@')) {
        shown.replace_range(start..start + at, "…");
    }
    let is_cut = !omitted.is_empty() || shown.chars().count() > MAX_LENGTH;
    let visible =
        |letter: char| if letter.is_ascii_graphic() || letter == '…' { letter } else { '�' };
    shown.chars().take(MAX_LENGTH).map(visible).chain(is_cut.then_some('…')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_displayed_address_has_no_secret_and_no_sentence() {
        for (address, shown) in [
            ("https://app.example/back", "https://app.example/back"),
            ("https://app.example/back?token=x", "https://app.example/back?…"),
            ("https://user:secret@app.example/@me", "https://…@app.example/@me"),
            ("call us\nnow", "call�us�now"),
        ] {
            assert_eq!(displayed(address), shown);
        }
        assert_eq!(displayed(&"a".repeat(999)).chars().count(), MAX_LENGTH + 1);
    }

    #[test]
    fn a_period_has_a_limited_number_of_lines() {
        let mut reported = Reported { since: None, lines: BTreeSet::new() };
        let now = Instant::now();
        let addresses = (0..999).map(|number| (number / 2).to_string());
        assert_eq!(addresses.filter(|one| reported.admits(now, "a", one)).count(), MAX_LINES);
        assert!(reported.admits(now + PERIOD, "a", "0"));
        assert!(!reported.admits(now + PERIOD, "a", "0"));
    }
}
