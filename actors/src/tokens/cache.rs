//! Cache of tokens with a verified signature. It contains only a digest of each token, so that it is large enough for
//! all sessions in use. The claims are read from the token again.

use std::collections::HashMap;
use std::sync::Arc;

use janua_base::caches;
use janua_base::timestamp::Timestamp;
use parking_lot::RwLock;
use sha2::{Digest as _, Sha256};

/// Number of parts, each with its own lock.
const PARTS: usize = 64;

/// Memory for each token of a full part, in bytes: a slot of 21 bytes, and free slots.
const BYTES_PER_TOKEN: usize = 64;

/// The first 128 bits of the SHA-256 of a token. A forged token with the digest of another token takes more than 2¹⁰⁰ attempts,
/// even if the cache is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct TokenDigest([u32; 4]);

impl TokenDigest {
    /// Computes the digest of a token.
    pub fn of(token: &str) -> Self {
        let digest: [u8; 32] = Sha256::digest(token.as_bytes()).into();
        let (words, _) = digest.as_chunks();
        Self(std::array::from_fn(|index| u32::from_be_bytes(words[index])))
    }
}

/// Expiry of each token, in Unix minutes, rounded down.
type Part = HashMap<TokenDigest, u32>;

/// Bounded set of tokens with a verified signature. The expiry of a token and the validity of its key and its
/// session are checked for every request.
pub struct TokenCache {
    parts: Arc<[RwLock<Part>; PARTS]>,
    /// Maximum number of tokens that remain in a full part.
    max_kept: usize,
}

impl TokenCache {
    /// Creates a cache that grows to at most this many bytes.
    pub fn new(bytes: usize) -> Self {
        let parts: [RwLock<Part>; PARTS] = std::array::from_fn(|_| RwLock::default());
        let parts = caches::counted("verified_tokens", parts, |parts| {
            parts.iter().map(|part| part.read().len()).sum()
        });
        Self { parts, max_kept: bytes / PARTS / BYTES_PER_TOKEN }
    }

    /// True if the signature of the token was verified.
    pub fn contains(&self, token: TokenDigest) -> bool {
        self.part(token).read().contains_key(&token)
    }

    /// Adds a token with a verified signature. The cache grows only for tokens that have not expired.
    pub fn add(&self, token: TokenDigest, expires: Timestamp, now: Timestamp) {
        let mut part = self.part(token).write();
        if part.len() == part.capacity() {
            *part = with_free_space(&part, self.max_kept, now);
        }
        part.insert(token, minutes(expires));
    }

    fn part(&self, token: TokenDigest) -> &RwLock<Part> {
        &self.parts[token.0[0] as usize % PARTS]
    }
}

/// Copies the tokens that have not expired, or an even share of them if they are too many.
fn with_free_space(part: &Part, max_kept: usize, now: Timestamp) -> Part {
    let valid = || part.iter().filter(|(_, expires)| **expires >= minutes(now));
    let count = valid().count();
    let step = count.div_ceil(max_kept.max(1)).max(1);
    let mut kept = Part::with_capacity(count.div_ceil(step) * 4 / 3 + 1);
    kept.extend(valid().step_by(step));
    kept
}

fn minutes(time: Timestamp) -> u32 {
    u32::try_from(time.unix_seconds() / 60).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;
    const MAX_KEPT: usize = 21_000;
    const BYTES: usize = MAX_KEPT * PARTS * BYTES_PER_TOKEN;

    /// Returns a token of the first part.
    fn token(number: u32) -> TokenDigest {
        TokenDigest([0, number, 0, 0])
    }

    #[test]
    fn the_cache_is_bounded_and_keeps_new_tokens() {
        let cache = TokenCache::new(BYTES);
        for number in 0..100_000 {
            cache.add(token(number), Timestamp::from_unix_ms(HOUR), Timestamp::MIN);
            assert!(cache.contains(token(number)));
            assert!(cache.parts[0].read().capacity() < 32_768);
        }
        assert!(cache.parts[0].read().len() > MAX_KEPT / 2);
        assert!(!cache.contains(TokenDigest::of("another token")));
    }

    #[test]
    fn a_larger_cache_keeps_more_tokens() {
        let cache = TokenCache::new(5 * BYTES);
        (0..100_000).for_each(|number| {
            cache.add(token(number), Timestamp::from_unix_ms(HOUR), Timestamp::MIN)
        });
        assert!((0..100_000).all(|number| cache.contains(token(number))));
    }

    #[test]
    fn expired_tokens_make_space_for_new_ones() {
        let cache = TokenCache::new(BYTES);
        // A thousand tokens are valid at any time.
        for number in 0..20_000 {
            let now = u64::from(number) * HOUR / 1000;
            cache.add(
                token(number),
                Timestamp::from_unix_ms(now + HOUR),
                Timestamp::from_unix_ms(now),
            );
            assert!(cache.contains(token(number.saturating_sub(999))));
        }
        assert!(cache.parts[0].read().capacity() < 2_048);
    }
}
