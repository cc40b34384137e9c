//! The authority of the caller that has received the secret of a key.
//!
//! Invariant: a secret never gains what its issuer lacked, by whatever route. A weak key could otherwise create or rotate
//! a key, and wait until a stronger one extends it.

use janua_base::error::StorageError;
use janua_base::ids::ApiKeyId;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::{ApiKey, acting_key};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::record::{Bound, Record};

/// The most that the current secret of a key can receive. The operator and present administrators set no ceiling.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Ceiling {
    scopes: Permissions,
    expires: Option<Timestamp>,
    rate_limit: Option<Rate>,
}

impl Record for Ceiling {
    const KIND: u16 = 238;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = ApiKeyId;
}

impl Ceiling {
    pub fn of(key: &ApiKey) -> Self {
        Self { scopes: key.scopes.clone(), expires: key.expires, rate_limit: key.rate_limit }
    }

    /// Records the acting key, before a new secret is stored.
    pub fn save(context: &mut ApplyContext<'_, '_>, id: ApiKeyId) -> Result<(), ApplyError> {
        match acting_key(context)? {
            Some(acting) => context.put::<Self>(id, &Self::of(&acting))?,
            None => context.delete::<Self>(id),
        }
        Ok(())
    }

    /// Rejects a changed key that exceeds its ceiling.
    pub fn require(context: &ApplyContext<'_, '_>, key: &ApiKey) -> Result<(), ApplyError> {
        let is_covered = context.get::<Self>(key.id)?.is_none_or(|ceiling| ceiling.covers(key));
        if is_covered { Ok(()) } else { Err(Rejection::ExceedsIssuer.into()) }
    }

    /// True if a key has no further scope, no later expiry and no higher rate limit.
    pub fn covers(&self, key: &ApiKey) -> bool {
        self.scopes.cover_all(&key.scopes)
            && self.expires.is_none_or(|end| key.expires.is_some_and(|expires| expires <= end))
            && self.covers_rate(key.rate_limit)
    }

    fn covers_rate(&self, rate: Option<Rate>) -> bool {
        self.rate_limit.is_none_or(|max| rate.is_some_and(|rate| !rate.allows_more_than(max)))
    }
}

impl ApiKey {
    /// A replaced secret after a change of its key. It loses what the key loses, and gains nothing.
    pub(super) fn limited_to(self, key: &Self) -> Self {
        let is_shared = |scope: &&_| self.scopes.covers(scope) && key.scopes.covers(scope);
        let scopes =
            self.scopes.iter().chain(key.scopes.iter()).filter(is_shared).cloned().collect();
        let has_lower_rate = Ceiling::of(key).covers_rate(self.rate_limit);
        let rate_limit = if has_lower_rate { self.rate_limit } else { key.rate_limit };
        let expires = key.expires.min(self.expires).or(self.expires);
        Self { name: key.name.clone(), scopes, expires, rate_limit, ..self }
    }

    /// Makes the present rights the ceiling of this secret, because its issuer is no longer an administrator.
    pub(crate) fn freeze(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        let is_current = context.view().api_key_by_id(self.id)?.as_ref() == Some(self);
        if is_current { context.put::<Ceiling>(self.id, &Ceiling::of(self)) } else { Ok(()) }
    }
}
