//! Secrets that the browser keeps between a form and the page that shows them, so that a reload loses and replaces none.

use std::time::Duration;

use janua_base::secret::Secret;
use janua_http::call::Call;
use janua_http::error::Error;
use janua_http::response::output::{Raw, Response};
use serde::{Deserialize, Serialize};

use super::mark;
use super::sealed::SealedCookie;

const COOKIE: SealedCookie = SealedCookie("janua-kept");

/// Time for which a page shows a new secret again.
pub const SHOWN_FOR: Duration = Duration::from_mins(10);

/// Maximum size of all values with their names. Beyond it, the oldest ones go.
const MAX_BYTES: usize = 1400;

/// Size of an entry without its value.
const ENTRY_BYTES: usize = 70;

/// The secrets in a browser, oldest first.
///
/// Invariant: a name includes the user or the link that its page has authenticated. Otherwise the next user of the
/// browser could read the secret of the last one.
pub struct KeptSecrets<'a> {
    call: &'a Call,
    entries: Vec<Entry>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    name: String,
    value: String,
    expires_ms: u64,
}

impl<'a> KeptSecrets<'a> {
    /// Reads the secrets that have not expired.
    pub fn of(call: &'a Call) -> Self {
        let content = COOKIE.open(&call.app, &call.headers).unwrap_or_default();
        let mut entries: Vec<Entry> = serde_json::from_slice(&content).unwrap_or_default();
        let now = call.app.services.clock.now().unix_ms();
        entries.retain(|entry| now < entry.expires_ms);
        Self { call, entries }
    }

    /// Returns the secret with this name.
    pub fn get(&self, name: &str) -> Option<Secret> {
        let name = mark("kept", name);
        let entry = self.entries.iter().find(|entry| entry.name == name)?;
        Some(Secret::given(&entry.value))
    }

    /// Adds a secret, in place of any with the same name.
    pub fn with(self, name: &str, value: &str, ttl: Duration) -> Self {
        let mut kept = self.without(name);
        let expires_ms = kept.call.app.services.clock.now().after(ttl).unix_ms();
        kept.entries.push(Entry { name: mark("kept", name), value: value.into(), expires_ms });
        let size = |entries: &[Entry]| -> usize {
            entries.iter().map(|entry| entry.value.len() + ENTRY_BYTES).sum()
        };
        while kept.entries.len() > 1 && size(&kept.entries) > MAX_BYTES {
            kept.entries.remove(0);
        }
        kept
    }

    /// Removes a secret.
    pub fn without(mut self, name: &str) -> Self {
        let name = mark("kept", name);
        self.entries.retain(|entry| entry.name != name);
        self
    }

    /// Stores the secrets in the browser that receives a response.
    pub fn send(self, mut response: Response) -> Result<Raw, Error> {
        let now = self.call.app.services.clock.now().unix_ms();
        let last = self.entries.iter().map(|entry| entry.expires_ms).max().unwrap_or(now);
        let content = serde_json::to_vec(&self.entries).map_err(Error::internal)?;
        COOKIE.set(
            &self.call.app,
            &mut response,
            &content,
            last.saturating_sub(now).div_ceil(1000),
        )?;
        Ok(Raw(response))
    }
}
