//! The authority of a key, for the setup links and password links that it issues.
//!
//! Invariant: these links end for good when their key is revoked, expires, is rotated without a grace period,
//! or loses the scope that has created them. Otherwise the thief of a key could prepare a password link, and
//! use it after the revocation.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::ApiKeyId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permission;
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;

/// The number of times that a key has ended its authority, by privileged scope.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Generation(BTreeMap<Permission, u32>);

impl Record for Generation {
    const KIND: u16 = 118;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

impl Generation {
    /// Ends the authority behind everything that a key has issued so far with the selected scopes.
    pub fn advance(
        context: &mut ApplyContext<'_, '_>,
        key: ApiKeyId,
        is_ended: impl Fn(&Permission) -> bool,
    ) -> Result<(), StorageError> {
        for scope in Permission::privileged().filter(|scope| is_ended(scope)) {
            let Self(mut counts) = context.get::<Self>(key)?.unwrap_or_default();
            let count = counts.entry(scope.clone()).or_default();
            *count = count.wrapping_add(1);
            context.put::<Self>(key, &Self(counts))?;
        }
        Ok(())
    }

    fn read(view: &View<'_>, key: ApiKeyId, scope: &Permission) -> Result<u32, StorageError> {
        Ok(view.get::<Self>(key)?.and_then(|counts| counts.0.get(scope).copied()).unwrap_or(0))
    }
}

/// The key that has issued a link, as of that time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyAuthority {
    key: ApiKeyId,
    generation: u32,
}

impl KeyAuthority {
    /// The authority of the principal, if that is a key.
    pub fn of_principal(
        context: &ApplyContext<'_, '_>,
        scope: &Permission,
    ) -> Result<Option<Self>, StorageError> {
        let Principal::ApiKey { key, .. } = context.principal else { return Ok(None) };
        Ok(Some(Self { key, generation: Generation::read(&context.view(), key, scope)? }))
    }

    /// True until the authority ends.
    pub fn holds(
        self,
        view: &View<'_>,
        scope: &Permission,
        now: Timestamp,
    ) -> Result<bool, StorageError> {
        Ok(view.api_key_by_id(self.key)?.is_some_and(|key| key.is_live(now))
            && Generation::read(view, self.key, scope)? == self.generation)
    }
}
