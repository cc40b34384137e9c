//! Stored passwords.

use serde::{Deserialize, Serialize};

use crate::timestamp::Timestamp;

/// A stored password.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Password {
    /// Argon2id hash in the PHC string format, which includes the parameters. Empty if a directory verifies the password.
    pub phc: String,
    /// Number of earlier passwords, plus one.
    pub generation: u32,
    /// Time at which the password was set.
    pub changed: Timestamp,
    /// True if logins reject the password until the address is verified.
    ///
    /// Decision: registration sets this if the tenant hides which accounts exist. Otherwise an attacker could
    /// register an address and try the new password: a successful login would reveal that it had no account
    /// before.
    pub awaits_verification: bool,
}

impl Password {
    /// A password that is accepted from now on.
    pub fn new(phc: String, generation: u32, changed: Timestamp) -> Self {
        Self { phc, generation, changed, awaits_verification: false }
    }
}

impl std::fmt::Debug for Password {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Password(generation {})", self.generation)
    }
}
