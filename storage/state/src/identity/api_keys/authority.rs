//! The authority of a key, for the setup links and password links that it issues.
//!
//! Invariant: the authority ends for good when its key is revoked, expires, is rotated without a grace period, or loses a
//! privileged scope.

use janua_base::error::StorageError;
use janua_base::ids::ApiKeyId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::context::ApplyContext;
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;

/// The number of times that a key has ended its authority.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Generation(u32);

impl Record for Generation {
    const KIND: u16 = 118;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

impl Generation {
    /// Ends the authority behind everything that a key has issued so far.
    pub fn advance(context: &mut ApplyContext<'_, '_>, key: ApiKeyId) -> Result<(), StorageError> {
        let Self(present) = context.get(key)?.unwrap_or_default();
        context.put::<Self>(key, &Self(present.wrapping_add(1)))
    }
}

/// The key that has issued a link, as of that time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyAuthority {
    key: ApiKeyId,
    generation: Generation,
}

impl KeyAuthority {
    /// The authority of the principal, if that is a key.
    pub fn of_principal(context: &ApplyContext<'_, '_>) -> Result<Option<Self>, StorageError> {
        let Principal::ApiKey { key, .. } = context.principal else { return Ok(None) };
        Ok(Some(Self { key, generation: context.get(key)?.unwrap_or_default() }))
    }

    /// True until the authority ends.
    pub fn holds(self, view: &View<'_>, now: Timestamp) -> Result<bool, StorageError> {
        Ok(view.api_key_by_id(self.key)?.is_some_and(|key| key.is_live(now))
            && view.get::<Generation>(self.key)?.unwrap_or_default() == self.generation)
    }
}
