//! The rate limits among which an endpoint chooses.

use super::Bucket;

/// Rate limit that applies to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    /// `auth`: the endpoint checks a credential, sends a mail or issues a challenge.
    Authentication,
    /// `sso`: a step of a login through a connection. A whole office signs in from one IP address.
    SingleSignOn,
    /// `api`: all other endpoints.
    Api,
    /// `api`, for a logout or revocation. Beyond the limit, it is 429 only if it fails for another reason as well.
    ///
    /// Invariant: a valid revocation succeeds even above the limit. Otherwise a thief with the same
    /// credential could use up the limit, and keep the user from signing out. Each credential can be revoked
    /// only once, which bounds the writes. A handler calls `Call::require_within_limit` before any other
    /// work.
    Revocation,
    /// A separate bucket for the clients of a protocol and for secret keys. Other callers count in `api`.
    Clients(&'static Bucket),
    /// The bucket of `Clients`, with the rule of `Revocation`.
    ClientRevocation(&'static Bucket),
    /// No limit: documents and health checks.
    Free,
}

impl Limit {
    /// True if a request continues beyond the limit.
    pub(crate) fn is_of_revocation(self) -> bool {
        matches!(self, Self::Revocation | Self::ClientRevocation(_))
    }

    /// Name of the limit in messages between nodes.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Authentication => "auth",
            Self::SingleSignOn => "sso",
            Self::Api => "api",
            Self::Revocation => "revocation",
            Self::Clients(bucket) | Self::ClientRevocation(bucket) => bucket.name,
            Self::Free => "free",
        }
    }
}
