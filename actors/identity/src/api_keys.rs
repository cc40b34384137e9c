//! Management of a tenant's API keys: create, update, rotate and revoke.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::api_keys::{given_kind, tenant_number_of};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ApiKeyId, TenantNumber};
use janua_base::rate::Rate;
use janua_base::secret::{Purpose, Secret, SecretHash};
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::frame::permission::{Permission, Permissions};
use janua_state::identity::api_keys::{
    AddRoutes, ApiKey, ApiKeyKind, Create, Rotate, Update, Usage,
};

/// Number of characters of a key that are stored, so that people can recognise it. The other
/// characters still cannot be guessed.
const SHOWN: usize = 12;

/// Time for which the old secret remains valid after a rotation.
const GRACE: Duration = Duration::from_secs(24 * 3600);

/// API key to create.
#[derive(Debug, Clone)]
pub struct NewApiKey {
    /// Display name.
    pub name: String,
    /// Publishable or secret.
    pub kind: ApiKeyKind,
    /// Permissions; only for secret keys.
    pub scopes: Vec<String>,
    /// Time of expiry.
    pub expires: Option<Timestamp>,
    pub rate_limit: Option<Rate>,
}

/// Changes to an API key; `None` leaves a value unchanged.
#[derive(Debug, Clone, Default)]
pub struct ApiKeyChanges {
    /// Display name.
    pub name: Option<String>,
    /// Permissions; only for secret keys.
    pub scopes: Option<Vec<String>>,
    /// Time of expiry.
    pub expires: Option<Option<Timestamp>>,
    pub rate_limit: Option<Option<Rate>>,
}

/// API key with its usage, as in lists.
#[derive(Debug, Clone)]
pub struct ApiKeyInfo {
    /// Record of the key.
    pub key: ApiKey,
    /// Visible prefix, and time of the last use.
    pub usage: Usage,
}

/// New API key with its secret, which is returned only once.
pub struct CreatedApiKey {
    /// Record and usage of the key.
    pub info: ApiKeyInfo,
    /// The secret: `jpk_…` or `jsk_…`
    pub secret: Secret,
}

/// The API keys of a tenant.
#[derive(Clone, Copy)]
pub struct ApiKeys<'a> {
    tenant: &'a TenantRef,
}

impl<'a> ApiKeys<'a> {
    /// Creates the handle.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Creates an API key. Its permissions cannot exceed those of its creator.
    pub async fn create(
        self,
        context: &Context,
        new: NewApiKey,
    ) -> Result<CreatedApiKey, RequestError> {
        let created = self.tenant.propose_with(context, async {
            let (create, secret) = self.prepare_create(new, None)?;
            Ok(PreparedCommand::new(&create)?.with_secrets(secret))
        });
        Ok(new_key(created.await?.with_secrets()?))
    }

    /// Checks a new key, and returns the command with its given or generated secret.
    pub fn prepare_create(
        self,
        new: NewApiKey,
        given: Option<Secret>,
    ) -> Result<(Create, Secret), RequestError> {
        let node = self.tenant.node();
        if new.expires.is_some_and(|expires| expires <= node.clock.now()) {
            return Err(RequestError::field("expiresAt", "must be in the future"));
        }
        let secret = given.unwrap_or_else(|| self.generate(new.kind));
        let key = ApiKey {
            id: node.clock.new_id(ApiKeyId::new),
            kind: new.kind,
            name: new.name,
            scopes: scopes_of(new.kind, &new.scopes)?,
            hash: secret.hash(),
            created: node.clock.now(),
            expires: new.expires,
            rate_limit: new.rate_limit,
            is_configurable: true,
            application: None,
        };
        Ok((Create { key, prefix: shown(&secret) }, secret))
    }

    /// Returns the commands that replace all fields of a key. A given secret that differs ends the former ones at once.
    pub fn prepare_replace(
        before: &ApiKey,
        new: NewApiKey,
        given: Option<Secret>,
    ) -> Result<(Update, Option<Rotate>), RequestError> {
        if new.kind != before.kind {
            return Err(RequestError::conflict("type", "cannot be changed"));
        }
        let id = before.id;
        let update = Update {
            id,
            name: Some(new.name),
            scopes: Some(scopes_of(new.kind, &new.scopes)?),
            expires: Some(new.expires),
            rate_limit: Some(new.rate_limit),
        };
        let rotate = given.map(|given| Rotate {
            id,
            hash: given.hash(),
            prefix: shown(&given),
            grace_ms: 0,
        });
        Ok((update, rotate.filter(|rotate| rotate.hash != before.hash)))
    }

    /// Returns the command that ends the secrets of a key at once, with the generated new one.
    pub fn prepare_new_secret(self, key: &ApiKey) -> (Rotate, Secret) {
        let secret = self.generate(key.kind);
        (Rotate { id: key.id, hash: secret.hash(), prefix: shown(&secret), grace_ms: 0 }, secret)
    }

    /// Rejects a given secret that is malformed or belongs to another tenant. Returns true if it still needs a route.
    pub fn check_given(self, kind: ApiKeyKind, secret: &Secret) -> Result<bool, RequestError> {
        if given_kind(secret) != Some(kind) {
            let prefix = purpose(kind).name();
            let rule = format!("must begin with {prefix}_ and have 32 to 256 printable characters");
            return Err(RequestError::field("key", rule));
        }
        let owner =
            self.tenant.node().replica_key_route(secret.hash())?.or(tenant_number_of(secret));
        if owner.is_some_and(|owner| owner != self.tenant.number()) {
            return Err(RequestError::conflict("key", "is not available; generate another one"));
        }
        Ok(owner.is_none())
    }

    /// Routes the requests with these given secrets to the tenant.
    pub async fn add_routes(self, keys: Vec<SecretHash>) -> Result<(), RequestError> {
        if keys.is_empty() {
            return Ok(());
        }
        let add = AddRoutes { tenant: self.tenant.id().clone(), keys };
        self.tenant.node().propose_to(TenantNumber::CLUSTER, &Context::system(), &add).await
    }

    /// Updates an API key. The caller must have each scope that it adds.
    pub async fn update(
        self,
        context: &Context,
        id: ApiKeyId,
        changes: ApiKeyChanges,
    ) -> Result<ApiKeyInfo, RequestError> {
        let ApiKeyInfo { key, usage } = self.get(id).await?;
        let ApiKeyChanges { name, scopes, expires, rate_limit } = changes;
        let scopes = scopes.map(|scopes| scopes_of(key.kind, &scopes)).transpose()?;
        let update = Update { id, name, scopes, expires, rate_limit };
        Ok(ApiKeyInfo { key: self.tenant.propose(context, update).await?, usage })
    }

    /// Replaces the secret of an API key. The old one remains valid for 24 hours. The caller must
    /// have all permissions of the key.
    pub async fn rotate(
        self,
        context: &Context,
        id: ApiKeyId,
    ) -> Result<CreatedApiKey, RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let secret = self.generate(self.get(id).await?.key.kind);
            let hash = secret.hash();
            let prefix = shown(&secret);
            let rotate = Rotate { id, hash, prefix, grace_ms: GRACE.as_millis() as u64 };
            Ok(PreparedCommand::new(&rotate)?.with_secrets(secret))
        });
        Ok(new_key(rotated.await?.with_secrets()?))
    }

    /// Finds an API key by its id.
    pub async fn get(self, id: ApiKeyId) -> Result<ApiKeyInfo, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let key = view.api_key_by_id(id)?.ok_or(Rejection::NotFound)?;
        let usage = view.get::<Usage>(id)?.unwrap_or_else(|| unknown(&key));
        Ok(ApiKeyInfo { key, usage })
    }

    /// Lists the API keys, oldest first.
    pub async fn list(self, request: &PageRequest) -> Result<Page<ApiKeyInfo>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        view.api_keys(request)?.try_filter_map(|key| {
            let usage = view.get::<Usage>(key.id)?.unwrap_or_else(|| unknown(&key));
            Ok(Some(ApiKeyInfo { key, usage }))
        })
    }

    fn generate(self, kind: ApiKeyKind) -> Secret {
        self.tenant.new_secret(purpose(kind))
    }
}

fn purpose(kind: ApiKeyKind) -> Purpose {
    match kind {
        ApiKeyKind::Publishable => Purpose::PublishableKey,
        ApiKeyKind::Secret => Purpose::SecretKey,
    }
}

fn shown(secret: &Secret) -> String {
    secret.expose().chars().take(SHOWN).collect()
}

/// Usage of a key that was created with the cluster: only its kind is known.
fn unknown(key: &ApiKey) -> Usage {
    Usage { prefix: format!("{}_", purpose(key.kind).name()), last_used: None }
}

/// Parses permissions by name. Only secret keys have permissions.
fn scopes_of(kind: ApiKeyKind, names: &[String]) -> Result<Permissions, RequestError> {
    if kind == ApiKeyKind::Publishable && !names.is_empty() {
        return Err(RequestError::field("scopes", "a publishable key has none"));
    }
    let scopes = names.iter().enumerate().map(|(at, name)| {
        name.parse::<Permission>()
            .map_err(|_| RequestError::field(&format!("scopes[{at}]"), "unknown permission"))
    });
    scopes.collect()
}

fn new_key((key, secret): (ApiKey, Secret)) -> CreatedApiKey {
    let usage = Usage { prefix: shown(&secret), last_used: None };
    CreatedApiKey { info: ApiKeyInfo { key, usage }, secret }
}
