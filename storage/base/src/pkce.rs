//! Proof Key for Code Exchange (RFC 7636). A code that was requested with a challenge is only
//! redeemed with its verifier. An intercepted code is therefore worthless. Only `S256` is
//! supported.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use subtle::ConstantTimeEq;

/// SHA-256 of a verifier (RFC 7636 §4.2).
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Challenge(pub [u8; 32]);

/// Proof that a client sends with a code (RFC 7636 §4.5).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Proof {
    /// No verifier.
    None,
    /// The challenge that belongs to the presented verifier.
    Verifier(Challenge),
    /// A text that is not a valid verifier.
    Malformed,
}

impl Challenge {
    /// The only supported method (RFC 7636 §4.2). `plain` does not protect against an attacker who can
    /// read the request.
    pub const METHOD: &str = "S256";

    /// The challenge that belongs to a verifier.
    pub fn of(verifier: &str) -> Self {
        Self(Sha256::digest(verifier).into())
    }

    /// Encodes the challenge for URLs.
    pub fn encode(&self) -> String {
        URL_SAFE_NO_PAD.encode(self.0)
    }
}

impl std::fmt::Debug for Challenge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Challenge(…)")
    }
}

impl Proof {
    /// True if the proof matches the challenge with which the code was requested.
    ///
    /// Invariant: a verifier does not match a code without a challenge (RFC 9700 §2.1.1). A client
    /// that sends a verifier has also sent a challenge, which an attacker must have removed.
    pub fn answers(&self, challenge: Option<&Challenge>) -> bool {
        match (challenge, self) {
            (None, Self::None) => true,
            (Some(challenge), Self::Verifier(shown)) => challenge.0.ct_eq(&shown.0).into(),
            _ => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_challenge_is_answered_by_its_verifier_alone_and_none_by_none() {
        let right = Challenge::of("right");
        let wrong = Challenge::of("wrong");
        assert!(Proof::Verifier(right).answers(Some(&right)));
        assert!(Proof::None.answers(None));
        for proof in [Proof::None, Proof::Verifier(wrong), Proof::Malformed] {
            assert!(!proof.answers(Some(&right)), "{proof:?}");
        }
        for proof in [Proof::Verifier(right), Proof::Malformed] {
            assert!(!proof.answers(None), "{proof:?}");
        }
    }
}
