//! The authenticator app of a user, with its backup codes.

use janua_base::encryption::Encrypted;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record};

/// Number of time steps, greater than the distance of any two codes that are valid at the same
/// time. It allows for the clock difference of two nodes.
const STEPS_APART: u64 = 4;

/// The second factors of a user, except passkeys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Factors {
    /// The active authenticator app.
    pub totp: Option<Totp>,
    /// An app that has not been confirmed by a code yet.
    pub pending: Option<Totp>,
    /// Number of apps so far, including a pending one.
    pub generation: u32,
    /// Hashes of the unused backup codes.
    pub backup_codes: Vec<SecretHash>,
    /// True if the factors may belong to a stranger who has registered the address. It ends when one is presented.
    pub unconfirmed: bool,
}

/// An authenticator app (RFC 6238).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Totp {
    /// Generation of the app.
    pub generation: u32,
    /// The shared secret of app and server with its parameters, encrypted with the tenant's key.
    pub seed: Encrypted,
    /// Time of the enrolment.
    pub enrolled: Timestamp,
    /// The last time step whose code was accepted.
    ///
    /// Invariant: it only increases, so that no code is accepted twice (RFC 6238 §5.2), unless the
    /// operator sets the time back.
    pub last_step: u64,
}

impl Record for Factors {
    const KIND: u16 = 36;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

impl Totp {
    /// Associated data of an encrypted seed.
    pub const SEED_CONTEXT: &[u8] = b"totp seed";

    /// Accepts the code of a time step, which must be later than that of any earlier code. A time
    /// step long before the last one is accepted as well, because the clock must have been set
    /// back.
    pub(crate) fn take(&mut self, generation: u32, time_step: u64) -> bool {
        let is_later = time_step > self.last_step || time_step + STEPS_APART <= self.last_step;
        let good = self.generation == generation && is_later;
        if good {
            self.last_step = time_step;
        }
        good
    }
}

#[cfg(test)]
mod tests {
    use janua_base::encryption::Key;

    use super::*;

    #[test]
    fn a_code_is_taken_once_also_after_the_time_was_set_back() {
        let seed = Key::new([1; 32]).encrypt([2; 12], b"", b"seed").expect("encryption");
        let mut app = Totp { generation: 1, seed, enrolled: Timestamp::MIN, last_step: 0 };
        let day = 24 * 120;
        for step in [100, 101, 101 + day, 102] {
            assert!(app.take(1, step), "{step}");
            for taken in step - 3..=step {
                assert!(!app.take(1, taken), "{taken} after {step}");
            }
        }
    }
}
