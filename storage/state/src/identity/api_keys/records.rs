//! Records of API keys, with their indexes and reads.

use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{ApiKeyId, TenantNumber};
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::definition::{Define, Definition};
use crate::frame::pagination::{Page, PageRequest};
use crate::frame::permission::Permissions;
use crate::frame::record::{Bound, Record, Restoration};
use crate::frame::view::View;
use crate::identity::applications::records::ApplicationId;

/// The kind of an API key. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ApiKeyKind {
    /// Identifies the tenant; safe in a browser.
    Publishable,
    /// Authorizes a server.
    Secret,
}

/// An API key with one of its secrets.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiKey {
    pub id: ApiKeyId,
    pub kind: ApiKeyKind,
    pub name: String,
    /// Permissions of a secret key.
    pub scopes: Permissions,
    pub hash: SecretHash,
    pub created: Timestamp,
    /// Expiry of the secret.
    pub expires: Option<Timestamp>,
    /// Own rate limit of the key.
    pub rate_limit: Option<Rate>,
    /// False for the initial keys of a tenant and for a replaced secret, which no document contains.
    pub is_configurable: bool,
    /// The application whose secret this is.
    pub application: Option<ApplicationId>,
}

impl Record for ApiKey {
    const KIND: u16 = 18;
    const BOUND: Bound = Bound::Servers;
    const RESTORATION: Restoration = Restoration::ApiKey;
    const DEFINE: Option<Define<Self>> = Some(|key, _| {
        // An export has whole seconds, and must describe the same key.
        let expires = key.expires.map(Timestamp::unix_seconds);
        let values = (&key.name, key.kind, &key.scopes, expires, key.rate_limit);
        let mut definition = Definition::new(Self::SECTION, key.id, &values)?;
        definition.is_revocable = true;
        Ok(Vec::from_iter(key.is_configurable.then_some(definition)))
    });
    type Key<'a> = SecretHash;
}

/// Hash of the current secret of a key, by the id of the key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CurrentSecret(pub SecretHash);

impl Record for CurrentSecret {
    const KIND: u16 = 19;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

/// Hash of the secret that the last rotation has replaced, by the id of the key.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ReplacedSecret(pub(super) SecretHash);

impl Record for ReplacedSecret {
    const KIND: u16 = 21;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

impl ImpersonalReply for ApiKey {}

impl ApiKey {
    /// Name of the section in a configuration document.
    pub const SECTION: &str = "apiKeys";

    /// The permissions of the key. A publishable key has none.
    pub fn permissions(&self) -> Permissions {
        match self.kind {
            ApiKeyKind::Publishable => Permissions::default(),
            ApiKeyKind::Secret => self.scopes.clone(),
        }
    }

    pub(super) fn is_live(&self, now: Timestamp) -> bool {
        self.expires.is_none_or(|expires| expires > now)
    }

    /// Rejects a secret that is revoked or has expired.
    pub(crate) fn require_live(
        context: &ApplyContext<'_, '_>,
        id: ApiKeyId,
        secret: &SecretHash,
    ) -> Result<(), ApplyError> {
        let key = context.get::<Self>(*secret)?;
        let is_live = key.is_some_and(|key| key.id == id && key.is_live(context.now));
        if is_live { Ok(()) } else { Err(Rejection::InvalidToken.into()) }
    }

    pub(super) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>(self.hash, self)?;
        context.put::<CurrentSecret>(self.id, &CurrentSecret(self.hash))
    }
}

/// Prefix and last use of a key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Usage {
    /// The first characters of the current secret, by which people recognize the key.
    pub prefix: String,
    /// Time of its last use, accurate to some minutes.
    pub last_used: Option<Timestamp>,
}

impl Record for Usage {
    const KIND: u16 = 24;
    const BOUND: Bound = Bound::Per("ApiKey");
    const RESTORATION: Restoration = Restoration::ApiKey;
    type Key<'a> = ApiKeyId;
}

/// The tenant of a given API key.
#[derive(Debug, Serialize, Deserialize)]
pub struct KeyRoute(pub TenantNumber);

impl Record for KeyRoute {
    const KIND: u16 = 5;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = SecretHash;
}

/// The keys that the documents of a tenant have given.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct RoutedKeys(pub(super) Vec<SecretHash>);

impl Record for RoutedKeys {
    const KIND: u16 = 236;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = TenantNumber;
}

impl View<'_> {
    /// The API key with this id and its current secret.
    pub fn api_key_by_id(&self, id: ApiKeyId) -> Result<Option<ApiKey>, StorageError> {
        match self.get::<CurrentSecret>(id)? {
            Some(CurrentSecret(hash)) => self.get(hash),
            None => Ok(None),
        }
    }

    /// One page of the API keys, oldest first.
    pub fn api_keys(&self, request: &PageRequest) -> Result<Page<ApiKey>, StorageError> {
        let current = self.page((), request, |_: &CurrentSecret| ControlFlow::Continue(true))?;
        current.try_filter_map(|CurrentSecret(hash)| self.get(hash))
    }

    /// The tenant of a given API key, in the records of the cluster.
    pub fn key_route(&self, key: SecretHash) -> Result<Option<TenantNumber>, StorageError> {
        Ok(self.get::<KeyRoute>(key)?.map(|KeyRoute(tenant)| tenant))
    }
}
