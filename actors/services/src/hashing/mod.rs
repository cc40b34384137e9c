//! Password hashing on dedicated threads with low priority. Each party has its own queue, which is
//! bounded by the time for which a client waits.

mod duration;
mod legacy;
mod pool;
mod stored;
#[cfg(test)]
mod stored_tests;
mod workers;

use std::time::Duration;

use argon2::password_hash::phc::{Output, PasswordHash, Salt};
use argon2::{Algorithm, Argon2, Params, Version};
use janua_base::password::Password;
use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization;
use zeroize::Zeroizing;

pub use self::pool::HashingPool;
use self::stored::ParsedHash;
pub use self::stored::{UnsupportedHash, check};
use crate::fair::PoolError;

/// Cost of Argon2id (RFC 9106 §3.1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cost {
    /// Memory in KiB.
    pub memory_kib: u32,
    /// Number of passes.
    pub iterations: u32,
    /// Number of lanes.
    pub parallelism: u32,
}

impl Default for Cost {
    /// The parameters that OWASP and the API specification recommend.
    fn default() -> Self {
        Self { memory_kib: 19456, iterations: 2, parallelism: 1 }
    }
}

/// A password that a client sent. It is zeroed on drop.
#[derive(Clone, PartialEq, Eq)]
pub struct Plaintext {
    /// The text in normalization form C.
    normalized: Zeroizing<String>,
    /// The text as it was sent, if it differs.
    sent: Option<Zeroizing<String>>,
}

impl Plaintext {
    /// Maximum number of characters, as sent and after normalization.
    pub const MAX_LENGTH: usize = 4096;

    /// Normalises the password that a client sent (NIST SP 800-63B-4 §3.1.1.2). Returns `None` if it is too long.
    pub fn new(text: &str) -> Option<Self> {
        let fits = |text: &str| text.chars().nth(Self::MAX_LENGTH).is_none();
        let normalized: Zeroizing<String> =
            fits(text).then(|| Zeroizing::new(text.nfc().collect()))?;
        let sent = (*normalized != text).then(|| Zeroizing::new(text.to_owned()));
        fits(&normalized).then_some(Self { normalized, sent })
    }

    /// The normalised text.
    pub fn expose(&self) -> &str {
        &self.normalized
    }

    /// The text as the client sent it.
    pub fn expose_sent(&self) -> &str {
        self.sent.as_ref().unwrap_or(&self.normalized)
    }

    /// The texts that may have been hashed by a system without normalisation: as sent, composed and
    /// decomposed. An ASCII password has only one.
    fn spellings(&self) -> Vec<Zeroizing<String>> {
        let mut spellings = Vec::new();
        let decomposed = Zeroizing::new(self.normalized.nfd().collect::<String>());
        for other in self.sent.iter().chain([&self.normalized, &decomposed]) {
            if !spellings.contains(other) {
                spellings.push(other.clone());
            }
        }
        spellings
    }
}

impl std::fmt::Debug for Plaintext {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Plaintext(…)")
    }
}

/// Result of a password check.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordCheck {
    /// True if the password matches.
    pub matches: bool,
    /// New hash of the password with the current parameters, if it was stored with others.
    pub rehashed: Option<String>,
    /// Time to wait before a client receives a negative result.
    pub delay: Duration,
}

/// The memory that Argon2 fills. It is reused because a new allocation costs a tenth of a hash.
#[derive(Default)]
pub struct Memory {
    blocks: Vec<argon2::Block>,
    /// Number of times that the memory was filled.
    fills: u64,
}

impl Memory {
    fn blocks(&mut self, params: &Params) -> &mut [argon2::Block] {
        let wanted = params.block_count();
        if self.blocks.len() < wanted {
            self.blocks.resize(wanted, argon2::Block::default());
        }
        self.fills += 1;
        &mut self.blocks[..wanted]
    }
}

/// Failure to create or verify a hash.
#[derive(Debug, Clone, thiserror::Error, Serialize, Deserialize)]
pub enum HashingError {
    /// The parameters or the stored hash are invalid.
    #[error("password hash: {0}")]
    Invalid(String),
    /// The pool did not run the job.
    #[error(transparent)]
    Pool(#[from] PoolError),
}

impl HashingError {
    fn new(error: impl std::fmt::Display) -> Self {
        Self::Invalid(error.to_string())
    }
}

impl Cost {
    /// Returns the Argon2 parameters, or an error if they are invalid.
    pub fn params(&self) -> Result<Params, HashingError> {
        Params::new(self.memory_kib, self.iterations, self.parallelism, None)
            .map_err(HashingError::new)
    }

    /// Returns the PHC string of a password with these parameters. It blocks the calling thread.
    pub fn hash(
        &self,
        password: &Plaintext,
        salt: &[u8; 16],
        memory: &mut Memory,
    ) -> Result<String, HashingError> {
        let params = self.params()?;
        let mut output = Zeroizing::new([0; 32]);
        let kind = (Algorithm::Argon2id, Version::V0x13);
        fill(&params, kind, password.expose().as_bytes(), salt, &mut *output, memory)?;
        let hash = PasswordHash {
            algorithm: Algorithm::Argon2id.ident(),
            version: Some(Version::V0x13.into()),
            params: (&params).try_into().map_err(HashingError::new)?,
            salt: Some(Salt::new(salt).map_err(HashingError::new)?),
            hash: Some(Output::new(&*output).map_err(HashingError::new)?),
        };
        Ok(hash.to_string())
    }

    /// True if a stored password has the current algorithm and parameters.
    pub(crate) fn wrote(&self, stored: &Password) -> bool {
        let hash = ParsedHash::parse(&stored.phc);
        hash.zip(self.params().ok()).is_some_and(|(hash, params)| hash.is_current(&params))
    }

    /// Verifies `password` against the stored one. Without a stored password, it does the same work
    /// and returns false.
    pub(crate) fn verify(
        &self,
        password: &Plaintext,
        stored: Option<&Password>,
        salt: &[u8; 16],
        memory: &mut Memory,
    ) -> Result<PasswordCheck, HashingError> {
        let Some(stored) = stored else {
            self.hash(password, salt, memory)?;
            return Ok(PasswordCheck::default());
        };
        let hash = ParsedHash::parse(&stored.phc);
        let hash = hash.ok_or_else(|| HashingError::new("a stored hash has an unknown format"))?;
        if hash.is_current(&self.params()?) {
            let matches = hash.matches(password.expose().as_bytes(), memory)?;
            return Ok(PasswordCheck { matches, ..PasswordCheck::default() });
        }
        let matches = hash.matches_any_spelling(password, memory)?;
        // The duration of a foreign hash must not affect the estimate for native ones.
        memory.fills += 2;
        let rehashed = matches.then(|| self.hash(password, salt, memory)).transpose()?;
        Ok(PasswordCheck { matches, rehashed, delay: Duration::ZERO })
    }
}

fn fill(
    params: &Params,
    (algorithm, version): (Algorithm, Version),
    password: &[u8],
    salt: &[u8],
    output: &mut [u8],
    memory: &mut Memory,
) -> Result<(), HashingError> {
    Argon2::new(algorithm, version, params.clone())
        .hash_password_into_with_memory(password, salt, output, memory.blocks(params))
        .map_err(HashingError::new)
}

#[cfg(test)]
mod tests {
    use argon2::PasswordVerifier;
    use janua_base::timestamp::Timestamp;

    use super::*;

    const QUICK: Cost = Cost { memory_kib: 32, iterations: 1, parallelism: 1 };

    fn stored(phc: String) -> Password {
        Password::new(phc, 1, Timestamp::MIN)
    }

    #[test]
    fn a_hash_is_what_the_argon2_crate_verifies() {
        let mut memory = Memory::default();
        let password = Plaintext::new("Pa\u{308}ssword 1").expect("a password");
        let phc = QUICK.hash(&password, &[3; 16], &mut memory).expect("a hash");
        assert!(phc.starts_with("$argon2id$v=19$m=32,t=1,p=1$"), "{phc}");
        let parsed = PasswordHash::new(&phc).expect("a PHC string");
        Argon2::default()
            .verify_password("P\u{e4}ssword 1".as_bytes(), &parsed)
            .expect("the password");
    }

    #[test]
    fn a_hash_is_updated_only_by_the_correct_password() {
        let mut memory = Memory::default();
        let dearer = Cost { iterations: 2, ..QUICK };
        let right = Plaintext::new("right").expect("a password");
        let old = stored(QUICK.hash(&right, &[3; 16], &mut memory).expect("a hash"));
        let verified = dearer.verify(&right, Some(&old), &[4; 16], &mut memory).expect("a check");
        assert!(verified.matches && verified.rehashed.is_some_and(|phc| phc.contains("t=2")));
        let wrong = Plaintext::new("wrong").expect("a password");
        let refused = dearer.verify(&wrong, Some(&old), &[4; 16], &mut memory).expect("a check");
        assert_eq!(refused, PasswordCheck::default());
        let unknown = dearer.verify(&right, None, &[4; 16], &mut memory).expect("a check");
        assert_eq!(unknown, PasswordCheck::default());
    }
}
