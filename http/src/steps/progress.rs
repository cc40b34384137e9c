//! The state of a request that survives forwarding.

use janua_actors::error::VerifiedCredentials;

use crate::limits::RateLimitStatus;

/// The work of earlier attempts that a later one must not repeat. It is sent with a forwarded request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Progress {
    /// Verified credentials. Another node may lack the records to verify them.
    pub credentials: VerifiedCredentials,
    pub count: Count,
    /// True if a node has started the handler, or has found the tenant in the query of a page's URL. The next node then does
    /// not send the request back for the default tenant.
    pub is_admitted: bool,
    /// The number of earlier attempts that may have had an effect.
    pub attempt: u8,
}

/// The state of a request in the rate limits.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Count {
    /// No node has counted the request.
    #[default]
    Pending,
    /// The request is counted, and this is the status for its response.
    Taken(RateLimitStatus),
    /// The limit is off, or does not apply to the request.
    Unlimited,
    /// A replica runs the request only to find the party that pays. This attempt counts nowhere.
    Probe,
}

impl Count {
    /// Returns the state after a count. `None` means that the limit is off.
    pub fn after(status: Option<RateLimitStatus>) -> Self {
        status.map_or(Self::Unlimited, Self::Taken)
    }
}

impl Progress {
    /// Adds credentials that an attempt has verified before it needed another node.
    pub fn add_credentials(&mut self, credentials: VerifiedCredentials) {
        self.credentials.token = credentials.token.or(self.credentials.token);
        self.credentials.operator |= credentials.operator;
    }

    /// Adds the progress of an attempt on another node.
    pub fn merge(&mut self, other: Self) {
        self.add_credentials(other.credentials);
        if self.count == Count::Pending {
            self.count = other.count;
        }
        self.is_admitted |= other.is_admitted;
        self.attempt = self.attempt.max(other.attempt);
    }

    /// Records that the current attempt has ended without a response, and may have had an effect.
    pub fn start_next_attempt(&mut self) {
        self.attempt = self.attempt.saturating_add(1);
    }
}
