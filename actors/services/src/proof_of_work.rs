//! Challenges of ALTCHA version 2. The client searches the counter whose derived key has a given prefix.
//!
//! Decision: only the formats and signatures come from the library. Its functions that create and verify
//! challenges read the system clock and their own randomness, and would bypass the clock of the node.

use std::num::NonZeroU32;
use std::time::Duration;

use altcha::{Challenge, ChallengeParameters, HmacAlgorithm, Payload};
use aws_lc_rs::pbkdf2;
use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use janua_base::encryption::Key;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use subtle::ConstantTimeEq;

const TTL: Duration = Duration::from_secs(600);

/// Iterations of PBKDF2 for one counter.
const COST: NonZeroU32 = NonZeroU32::new(1000).expect("it is not zero");

/// Number of possible counters. It bounds the work of a client.
const COUNTERS: u128 = 500;

/// Maximum length of an encoded payload.
const MAX_PAYLOAD_BYTES: usize = 2048;

/// Creates a signed challenge, as JSON.
pub fn challenge(key: &Key, now: Timestamp, random: [[u8; 16]; 3]) -> Option<String> {
    let [nonce, salt, counter] = random.map(u128::from_be_bytes);
    let mut parameters = ChallengeParameters {
        algorithm: "PBKDF2/SHA-256".into(),
        cost: COST.get(),
        data: None,
        expires_at: Some(i64::try_from(now.after(TTL).unix_ms() / 1000).ok()?),
        key_length: 32,
        key_prefix: String::new(),
        key_signature: None,
        memory_cost: None,
        nonce: format!("{nonce:032x}"),
        parallelism: None,
        salt: format!("{salt:032x}"),
    };
    parameters.key_prefix = derive_key(&parameters, u32::try_from(counter % COUNTERS).ok()?)?;
    parameters.key_prefix.truncate(32);
    serde_json::to_string(&sign(key, parameters)?).ok()
}

/// Returns the digest and the expiry of the challenge that a payload solves. The caller checks both.
pub fn verify(key: &Key, payload: &str) -> Option<(SecretHash, Timestamp)> {
    if payload.len() > MAX_PAYLOAD_BYTES {
        return None;
    }
    let json = STANDARD_NO_PAD.decode(payload.trim_end_matches('=')).ok()?;
    let Payload { challenge, solution } = serde_json::from_slice(&json).ok()?;
    let Challenge { parameters, signature } = sign(key, challenge.parameters)?;
    let is_solved = bool::from(signature?.as_bytes().ct_eq(challenge.signature?.as_bytes()))
        && solution.derived_key.starts_with(&parameters.key_prefix)
        && solution.derived_key == derive_key(&parameters, solution.counter)?;
    let expires = u64::try_from(parameters.expires_at?).ok()?.checked_mul(1000)?;
    is_solved.then(|| (SecretHash::of(&parameters.nonce), Timestamp::from_unix_ms(expires)))
}

fn sign(key: &Key, mut parameters: ChallengeParameters) -> Option<Challenge> {
    let secret = STANDARD_NO_PAD.encode(key.expose());
    altcha::sign_challenge(&HmacAlgorithm::Sha256, &mut parameters, None, &secret, None).ok()
}

/// Returns the key of a counter, in hexadecimal.
fn derive_key(parameters: &ChallengeParameters, counter: u32) -> Option<String> {
    let bytes = |hex: &str| u128::from_str_radix(hex, 16).ok().map(u128::to_be_bytes);
    let password = [&bytes(&parameters.nonce)?[..], &counter.to_be_bytes()[..]].concat();
    let salt = bytes(&parameters.salt)?;
    let mut halves = [[0; 16]; 2];
    pbkdf2::derive(pbkdf2::PBKDF2_HMAC_SHA256, COST, &salt, &password, halves.as_flattened_mut());
    let [high, low] = halves.map(u128::from_be_bytes);
    Some(format!("{high:032x}{low:032x}"))
}
