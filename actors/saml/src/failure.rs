//! Rejections of a message, and internal faults.

use std::fmt::Display;

/// Maximum length of the expected and of the received value in a message, in characters.
const MAX_VALUE_LENGTH: usize = 480;

/// The rule that a message violates.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reason {
    /// The document is too large, malformed or ambiguous.
    Structure,
    /// The identity provider reports an error.
    Status,
    /// A signature is missing or invalid.
    Signature,
    /// A signature uses a weak or unknown algorithm.
    Algorithm,
    /// An encrypted assertion is unusable.
    Decryption,
    /// Another identity provider issued the response.
    Issuer,
    /// The assertion is for another service provider.
    Audience,
    /// The response is for another URL.
    Recipient,
    /// The assertion is expired or not yet valid.
    Time,
    /// The response belongs to another request.
    Request,
    /// The assertion was used before. Only the caller can detect this.
    Replay,
}

impl Reason {
    /// The name in the REST API.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Structure => "structure",
            Self::Status => "status",
            Self::Signature => "signature",
            Self::Algorithm => "algorithm",
            Self::Decryption => "decryption",
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Recipient => "recipient",
            Self::Time => "time",
            Self::Request => "request",
            Self::Replay => "replay",
        }
    }

    /// A failure with this reason.
    pub(crate) fn failure(self, expected: impl Display, received: impl Display) -> Failure {
        let [expected, received] = [expected.to_string(), received.to_string()]
            .map(|value| excerpt(&value, MAX_VALUE_LENGTH));
        let received = if received.is_empty() { "none" } else { &received };
        let message = format!("Expected {expected}, received {received}");
        Failure { reason: self, message, suggests_new_key: false, is_idp_initiated: false }
    }
}

/// A rejected request or response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{}: {message}", reason.as_str())]
pub struct Failure {
    /// The violated rule.
    pub reason: Reason,
    /// The expected and the received value, in at most 1,000 characters.
    pub message: String,
    /// True if newer metadata of the identity provider could make the response valid.
    pub suggests_new_key: bool,
    /// True if a trusted key has signed the response, and it answers no request.
    pub is_idp_initiated: bool,
}

/// The start of a stranger's text, without control characters. `length` counts characters.
pub(crate) fn excerpt(text: &str, length: usize) -> String {
    text.chars().take(length).map(|letter| if letter.is_control() { ' ' } else { letter }).collect()
}

/// A fault of a library or of stored values. No request causes it.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("SAML: {0}")]
pub struct Error(String);

pub(crate) fn fault(cause: impl Display) -> Error {
    Error(cause.to_string())
}
