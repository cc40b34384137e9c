//! The source of a URL that a node calls.

use serde::{Deserialize, Serialize};

/// The party that has set a URL. A URL in a fetched document has the source of the document's URL.
///
/// Invariant: only a URL that the backend has set may reach `outbound.allowed_networks`, so each outgoing
/// call names its source. Otherwise a member of an organization could make a node call an internal service
/// (SSRF).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum UrlSource {
    /// A secret key, an administrator of the console, or the operator.
    Server,
    /// A member of an organization, the holder of a setup link, or a self-registered client.
    Stranger,
}
