//! Counters of the simulated users.

use serde::Serialize;

/// Counters of requests and writes.
#[derive(Debug, Default, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct Counts {
    /// Requests that succeeded or were rejected.
    pub answered: u64,
    /// Requests that were sent again, after no response or a temporary error such as 503.
    pub retried: u64,
    /// Requests whose retry has failed as well.
    pub failed: u64,
    /// Writes that succeeded.
    pub acknowledged: u64,
    /// Acknowledged writes that another node confirmed.
    pub checked: u64,
    /// Acknowledged writes that are missing.
    pub lost: u64,
    /// Description of the first lost write.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_loss: Option<String>,
}

impl Counts {
    /// Counts a lost write; `what` describes it without secrets.
    pub fn add_loss(&mut self, what: String) {
        self.lost += 1;
        // Only the first loss is kept, because later ones often follow from it.
        self.first_loss.get_or_insert(what);
    }
}
