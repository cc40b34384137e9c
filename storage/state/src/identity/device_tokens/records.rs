//! Records of device tokens.

use janua_base::error::StorageError;
use janua_base::ids::{DeviceId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// The device tokens of a user, in the order of their logins.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceTokens(pub Vec<DeviceToken>);

impl Record for DeviceTokens {
    const KIND: u16 = 73;
    const BOUND: Bound = Bound::Per("User");
    type Key<'a> = UserId;
}

impl DeviceTokens {
    /// Makes all devices present a second factor again. Their tokens keep their own counters.
    pub fn forget(&mut self) {
        self.0.iter_mut().for_each(|token| token.remembered = None);
    }
}

/// The number of a tenant's sign-outs. A device is remembered only under the number that was current at its login,
/// so one write makes the devices of all users present a second factor again.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct SignOuts(pub u32);

impl Record for SignOuts {
    const KIND: u16 = 74;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// A device with its token.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceToken {
    /// Identifies the counters, which outlast a replacement of the token.
    pub device: DeviceId,
    pub(super) hashes: DeviceTokenHashes,
    /// Time of the login.
    pub issued: Timestamp,
    /// The beginning of the login's user agent.
    pub user_agent: Option<String>,
    /// Time of the second factor that the token replaces, and `login.rememberMfaDays` at that time.
    pub(super) remembered: Option<(Timestamp, u32)>,
    /// The tenant's [`SignOuts`] at the time of that second factor.
    pub(super) sign_outs: u32,
}

impl DeviceToken {
    pub(super) fn matches(&self, hash: SecretHash) -> bool {
        self.hashes.new == hash || self.hashes.presented == Some(hash)
    }
}

/// The device tokens of one login.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceTokenHashes {
    pub new: SecretHash,
    /// The token that the client has sent. It stays valid until a login with the new one, because a response may be lost.
    pub presented: Option<SecretHash>,
}

impl View<'_> {
    /// The devices of a user. None is remembered from before the last sign-out of the tenant.
    pub fn device_tokens(&self, user: UserId) -> Result<Vec<DeviceToken>, StorageError> {
        let DeviceTokens(mut tokens) = self.get(user)?.unwrap_or_default();
        for token in &mut tokens {
            if token.remembered.is_some() && token.sign_outs != self.sign_outs()? {
                token.remembered = None;
            }
        }
        Ok(tokens)
    }

    pub(super) fn sign_outs(&self) -> Result<u32, StorageError> {
        Ok(self.get::<SignOuts>(())?.unwrap_or_default().0)
    }

    /// The device of a token, if the token is valid for this user.
    pub(crate) fn device_of_token(
        &self,
        user: UserId,
        token: Option<SecretHash>,
    ) -> Result<Option<DeviceToken>, StorageError> {
        let Some(hash) = token else { return Ok(None) };
        Ok(self.device_tokens(user)?.into_iter().find(|token| token.matches(hash)))
    }
}
