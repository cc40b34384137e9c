//! Estimates of the time that one core needs to verify a foreign hash. They bound the work before it starts, and are
//! the same on every node.

use std::time::Duration;

use aws_lc_rs::pbkdf2::PBKDF2_HMAC_SHA512;

use super::legacy::LegacyHash;
use super::stored::{ParsedHash, cost_of};
use super::{Cost, HashingError, Memory, Plaintext};

/// Maximum duration of one verification, for all spellings of the password together.
pub(super) const MAX_DURATION: Duration = Duration::from_secs(1);

/// Length of a password, in bytes, that every accepted hash can verify within [`MAX_DURATION`].
const GUARANTEED_LENGTH: usize = 128;

const MAX_ARGON2_MEMORY_KIB: u32 = 256 * 1024;
const MAX_ARGON2_LANES: u32 = 16;
const MAX_SCRYPT_MEMORY: u64 = 128 * 1024 * 1024;

/// Nanoseconds for one unit of each algorithm's work.
mod nanos {
    pub const ARGON2_KIB: u64 = 1270;
    pub const BCRYPT_ROUND: u64 = 61_000;
    pub const SCRYPT_KIB: u64 = 5000;
    pub const PBKDF2_ITERATION: u64 = 500;
    pub const PBKDF2_SHA512_ITERATION: u64 = 1000;
    pub const DIGESTED_BYTE: u64 = 4;
}

impl Cost {
    /// True if a node computes Argon2 with these parameters: at most 1 GiB, and 4 GiB in all passes.
    pub fn is_within_limits(memory_kib: u32, iterations: u32) -> bool {
        memory_kib <= 1 << 20 && u64::from(memory_kib) * u64::from(iterations) <= 4 << 20
    }
}

impl ParsedHash {
    /// True if an import accepts the time and the memory that the hash needs.
    pub fn is_affordable(&self) -> bool {
        let fits_memory = match self {
            Self::Argon2 { params, .. } => {
                params.m_cost() <= MAX_ARGON2_MEMORY_KIB && params.p_cost() <= MAX_ARGON2_LANES
            }
            Self::Scrypt { memory, .. } => *memory <= MAX_SCRYPT_MEMORY,
            Self::Legacy(LegacyHash::Firebase { scrypt, .. }) => scrypt.is_affordable(),
            _ => true,
        };
        fits_memory && self.duration(GUARANTEED_LENGTH) <= MAX_DURATION
    }

    /// True if a spelling of the password matches. Spellings that exceed the remaining time are not tried.
    pub fn matches_any_spelling(
        &self,
        password: &Plaintext,
        memory: &mut Memory,
    ) -> Result<bool, HashingError> {
        let mut spellings = password.spellings();
        let mut remaining = MAX_DURATION;
        if let Self::Argon2 { params, .. } = self {
            // A restored file can contain any parameters.
            if !Cost::is_within_limits(params.m_cost(), params.t_cost()) {
                return Ok(false);
            }
            // It may be a native hash with earlier parameters, which hashes the normalized text.
            remaining = remaining.max(self.duration(0));
            spellings.sort_by_key(|spelling| **spelling != password.expose());
        }
        for spelling in spellings {
            let Some(rest) = remaining.checked_sub(self.duration(spelling.len())) else { continue };
            remaining = rest;
            if self.matches(spelling.as_bytes(), memory)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Estimates the duration for a password of `length` bytes.
    fn duration(&self, length: usize) -> Duration {
        let bytes = length as u64;
        let (units, nanos) = match self {
            Self::Argon2 { params, .. } => {
                (u64::from(params.m_cost()) * u64::from(params.t_cost()), nanos::ARGON2_KIB)
            }
            Self::Bcrypt { text, .. } => {
                (cost_of(text).map_or(u64::MAX, |cost| 1 << cost), nanos::BCRYPT_ROUND)
            }
            Self::Scrypt { work, .. } => (work / 1024, nanos::SCRYPT_KIB),
            Self::Pbkdf2 { work, digest, .. } if *digest == PBKDF2_HMAC_SHA512 => {
                (*work, nanos::PBKDF2_SHA512_ITERATION)
            }
            Self::Pbkdf2 { work, .. } => (*work, nanos::PBKDF2_ITERATION),
            // A round digests the password twice, with a digest, the salt and padding. The setup is quadratic.
            Self::Legacy(LegacyHash::ShaCrypt { rounds, .. }) => {
                (u64::from(*rounds) * (2 * bytes + 240) + bytes * bytes, nanos::DIGESTED_BYTE)
            }
            // A round digests the password, with a digest and padding.
            Self::Legacy(LegacyHash::Phpass { rounds, .. }) => {
                (rounds.saturating_mul(bytes + 80), nanos::DIGESTED_BYTE)
            }
            Self::Legacy(
                LegacyHash::WordPress(hash) | LegacyHash::Firebase { scrypt: hash, .. },
            ) => {
                return hash.duration(length);
            }
        };
        Duration::from_nanos(units.saturating_mul(nanos))
    }
}
