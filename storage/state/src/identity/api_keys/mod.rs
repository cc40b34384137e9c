//! API keys: publishable keys identify a tenant to its applications, secret keys authorize servers.

mod authority;
pub(super) mod records;
mod revocation;
mod routes;
mod usage;

use authority::Generation;
pub use authority::KeyAuthority;
use janua_base::error::StorageError;
use janua_base::ids::ApiKeyId;
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use records::ReplacedSecret;
pub use records::{ApiKey, ApiKeyKind, CurrentSecret, KeyRoute, RoutedKeys, Usage};
use serde::{Deserialize, Serialize};

pub use self::revocation::Revoke;
pub use self::routes::AddRoutes;
pub use self::usage::RecordUse;
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::ended_secret::{EndedSecret, EndedSecretKey};
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::event_type::DetailType;
use crate::frame::permission::{Permission, Permissions};
use crate::identity::audit::resources;
use crate::identity::authorship::Ending;
use crate::identity::sessions::Impersonation;
use crate::identity::tenants::Tenant;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<Create>(),
        CommandType::of::<Update>(),
        CommandType::of::<Rotate>(),
        CommandType::of::<Revoke>(),
        CommandType::of::<RecordUse>(),
        CommandType::of::<AddRoutes>(),
    ],
    records: &[
        RecordType::of::<ApiKey>(),
        RecordType::of::<CurrentSecret>(),
        RecordType::of::<Generation>(),
        RecordType::of::<ReplacedSecret>(),
        RecordType::of::<EndedSecret>(),
        RecordType::of::<EndedSecretKey>(),
        RecordType::of::<Usage>(),
        RecordType::of::<KeyRoute>(),
        RecordType::of::<RoutedKeys>(),
    ],
    events: &[CREATED, UPDATED, REVOKED],
    ..Capability::EMPTY
};

/// Maximum number of API keys of a tenant.
pub(crate) const MAX_KEYS: usize = 10_000;

const API_KEY_ID: DetailType =
    DetailType::text("apiKeyId", "Id of the API key", "key_01jhmvcca0000000000000000k");

/// An API key was created.
pub const CREATED: EventType = EventType::new("api_key.created", "API key created")
    .about("apiKeyId")
    .with(&[API_KEY_ID])
    .showing(resources::API_KEY);
/// An API key was changed or rotated.
pub const UPDATED: EventType = EventType::new("api_key.updated", "API key changed or rotated")
    .about("apiKeyId")
    .with(&[API_KEY_ID])
    .showing(resources::API_KEY);
/// An API key was revoked.
pub const REVOKED: EventType =
    EventType::new("api_key.revoked", "API key revoked").about("apiKeyId").with(&[API_KEY_ID]);

/// Creates a key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub key: ApiKey,
    /// The first characters of its secret.
    pub prefix: String,
}

/// Changes a key. `None` leaves a value unchanged.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub id: ApiKeyId,
    pub name: Option<String>,
    /// Permissions of a secret key.
    pub scopes: Option<Permissions>,
    /// Expiry of the key; `Some(None)` for never.
    pub expires: Option<Option<Timestamp>>,
    /// Own rate limit of the key; `Some(None)` for that of all keys.
    pub rate_limit: Option<Option<Rate>>,
}

/// Replaces the secret of a key. The old one remains valid for a while.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rotate {
    pub id: ApiKeyId,
    /// Hash of the new secret.
    pub hash: SecretHash,
    /// The first characters of the new secret.
    pub prefix: String,
    /// Time for which the old secret remains valid, in milliseconds.
    pub grace_ms: u64,
}

impl ApiKey {
    /// Finds a key with its current secret, for a principal that manages keys.
    fn managed(context: &ApplyContext<'_, '_>, id: ApiKeyId) -> Result<Self, ApplyError> {
        require_current_secret(context)?;
        Ok(context.view().api_key_by_id(id)?.ok_or(Rejection::NotFound)?)
    }

    /// A replaced secret after a change of its key. It loses the scopes that the key loses, and gains none.
    fn limited_to(self, key: &Self) -> Self {
        let is_shared = |scope: &&_| self.scopes.covers(scope) && key.scopes.covers(scope);
        let scopes =
            self.scopes.iter().chain(key.scopes.iter()).filter(is_shared).cloned().collect();
        let expires = key.expires.min(self.expires).or(self.expires);
        Self { name: key.name.clone(), scopes, expires, rate_limit: key.rate_limit, ..self }
    }

    /// Writes a new key.
    pub(crate) fn create(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        self.save(context)?;
        record(context, CREATED, self.id);
        context.record_author::<Self>(self.hash, Ending::listed("api_key", self.id))
    }

    /// The other secret of the key, which a rotation has replaced.
    fn replaced(&self, context: &ApplyContext<'_, '_>) -> Result<Option<Self>, StorageError> {
        match context.get::<ReplacedSecret>(self.id)? {
            Some(ReplacedSecret(hash)) if hash != self.hash => context.get::<Self>(hash),
            _ => Ok(None),
        }
    }
}

/// Invariant: during the grace period of a rotation, the old secret cannot manage keys. Otherwise its thief
/// could rotate again or create a key, and so keep access with a new secret.
fn require_current_secret(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    match context.principal {
        Principal::ApiKey { key, secret } if context.get(key)? != Some(CurrentSecret(secret)) => {
            Err(Rejection::SecretReplaced.into())
        }
        _ => Ok(()),
    }
}

/// Invariant: a caller must hold every scope that it gives to a key, and every scope of a key whose secret it
/// receives. Otherwise a limited key could promote itself by creating or rotating a stronger one.
fn require_scopes<'a>(
    context: &ApplyContext<'_, '_>,
    mut scopes: impl Iterator<Item = &'a Permission>,
) -> Result<(), ApplyError> {
    let held = context.principal.permissions(context)?;
    match scopes.find(|scope| !held.covers(scope)) {
        Some(missing) => Err(Rejection::MissingPermission(missing.clone()).into()),
        None => Ok(()),
    }
}

impl Command for Create {
    const NAME: &'static str = "api_keys.create";
    type Reply = ApiKey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ApiKey, ApplyError> {
        if !context.contains::<Tenant>(())? {
            return Err(Rejection::NotFound.into());
        }
        require_current_secret(context)?;
        require_scopes(context, self.key.scopes.iter())?;
        if context.list::<CurrentSecret>(())?.len() >= MAX_KEYS {
            return Err(Rejection::TooMany.into());
        }
        require_unused(context, self.key.hash)?;
        self.key.create(context)?;
        let usage = Usage { prefix: self.prefix, last_used: None };
        context.put::<Usage>(self.key.id, &usage)?;
        Ok(self.key)
    }
}

impl Command for Update {
    const NAME: &'static str = "api_keys.update";
    type Reply = ApiKey;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ApiKey, ApplyError> {
        let mut key = ApiKey::managed(context, self.id)?;
        let before = key.clone();
        key.name = self.name.unwrap_or(key.name);
        key.scopes = self.scopes.unwrap_or(key.scopes);
        key.expires = self.expires.unwrap_or(key.expires);
        key.rate_limit = self.rate_limit.unwrap_or(key.rate_limit);
        require_scopes(context, key.scopes.iter().filter(|scope| !before.scopes.covers(scope)))?;
        // The links of an expired key must not return with a later expiry.
        let has_expired = !before.is_live(context.now);
        Generation::advance(context, key.id, |scope| {
            has_expired || (before.scopes.covers(scope) && !key.scopes.covers(scope))
        })?;
        if let Some(replaced) = key.replaced(context)? {
            context.put::<ApiKey>(replaced.hash, &replaced.limited_to(&key))?;
        }
        key.save(context)?;
        record(context, UPDATED, key.id);
        context.tenant_changed();
        Impersonation::review(context)?;
        Ok(key)
    }
}

impl Command for Rotate {
    const NAME: &'static str = "api_keys.rotate";
    type Reply = ApiKey;

    /// Only one replaced secret remains valid.
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<ApiKey, ApplyError> {
        let mut key = ApiKey::managed(context, self.id)?;
        require_scopes(context, key.scopes.iter())?;
        if let Some(replaced) = key.replaced(context)? {
            context.delete::<ApiKey>(replaced.hash);
        }
        require_unused(context, self.hash)?;
        let end = context.now.after_ms(self.grace_ms);
        let end = key.expires.map_or(end, |expires| expires.min(end));
        if self.grace_ms == 0 {
            Generation::advance(context, key.id, |_| true)?;
            context.delete::<ApiKey>(key.hash);
            context.delete::<ReplacedSecret>(key.id);
        } else {
            let replaced = ApiKey { expires: Some(end), is_configurable: false, ..key.clone() };
            context.put::<ApiKey>(key.hash, &replaced)?;
            context.put::<ReplacedSecret>(key.id, &ReplacedSecret(key.hash))?;
        }
        context.end_secret(key.hash)?;
        key.hash = self.hash;
        context.record_author::<ApiKey>(key.hash, Ending::listed("api_key", key.id))?;
        key.save(context)?;
        let usage = context.get::<Usage>(self.id)?.unwrap_or_default();
        context.put::<Usage>(self.id, &Usage { prefix: self.prefix, ..usage })?;
        record(context, UPDATED, key.id);
        context.tenant_changed();
        Impersonation::review(context)?;
        Ok(key)
    }
}

/// Invariant: a secret that the caller supplies must be new. Keys are stored under their hash, so a duplicate
/// would overwrite another key. A revoked secret may have leaked.
fn require_unused(context: &ApplyContext<'_, '_>, hash: SecretHash) -> Result<(), ApplyError> {
    context.reject_ended_secret(hash)?;
    if context.contains::<ApiKey>(hash)? { Err(Rejection::KeyTaken.into()) } else { Ok(()) }
}

fn record(context: &mut ApplyContext<'_, '_>, event_type: EventType, id: ApiKeyId) {
    let event = PendingEvent::new(event_type, None);
    context.record(event.with("apiKeyId", id.to_string().as_str()));
}
