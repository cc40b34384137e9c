//! Connections of organizations to their identity providers.

use std::ops::ControlFlow;

use janua_base::encryption::Encrypted;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::Secret;
use janua_services::upstream::{ConnectionOptions, ConnectionSettings, Provider, UpstreamError};
use janua_state::capability::roles::RoleId;
use janua_state::capability::scim::{ContinueRemapping, Remapping};
use janua_state::capability::single_sign_on::{
    Connection, ConnectionChanges, CreateConnection, DeleteConnection, SetupChange,
    UpdateConnection, check_authority,
};
use janua_state::command::Rejection;
use janua_state::pagination::{Page, PageRequest};

use crate::context::Context;
use crate::error::RequestError;
use crate::proposal::{PreparedCommand, text};
use crate::tenant::TenantRef;

/// End of the address of a discovery document, which people also take for the issuer.
const DISCOVERY: &str = "/.well-known/openid-configuration";

/// Maximum length of `groupsClaim` in bytes.
const MAX_CLAIM_LENGTH: usize = 256;

/// Changes of a connection, or the values of a new one. `None` leaves a value, or its default.
#[derive(Debug, Clone, Default)]
pub struct ConnectionUpdate {
    pub issuer: Option<String>,
    /// Client id at the provider.
    pub client_id: Option<String>,
    /// Client secret; `Some(None)` removes it.
    pub client_secret: Option<Option<Secret>>,
    /// Further audiences that an ID token may have.
    pub trusted_audiences: Option<Vec<String>>,
    /// Role of members who join by their first login.
    pub default_role: Option<RoleId>,
    /// Roles by the groups of the provider.
    pub role_mapping: Option<Vec<(String, RoleId)>>,
    /// Claim with the groups; an empty text restores the usual claims.
    pub groups_claim: Option<String>,
    /// True if a login adds a user who is neither a member nor invited.
    pub jit_provisioning: Option<bool>,
    /// True if members can sign in with it.
    pub enabled: Option<bool>,
}

impl TenantRef {
    /// Lists the connections of an organization.
    pub async fn connections(
        &self,
        organization: OrganizationId,
        request: &PageRequest,
    ) -> Result<Page<Connection>, RequestError> {
        let records = self.0.shard.read().await?;
        let all = |_: &Connection| ControlFlow::Continue(true);
        Ok(self.0.view(&records).page(organization, request, all)?)
    }

    /// Returns a connection of an organization.
    pub async fn connection(
        &self,
        organization: OrganizationId,
        id: ConnectionId,
    ) -> Result<Connection, RequestError> {
        let records = self.0.shard.read().await?;
        let found = self.0.view(&records).get::<Connection>((organization, id))?;
        found.ok_or(Rejection::NotFound.into())
    }

    /// Returns the URL to which the provider of a connection redirects. It is registered there.
    pub fn callback_url(&self, id: ConnectionId) -> String {
        format!("{}/auth/oauth/{id}/callback", self.0.node.issuer)
    }

    /// Creates a connection in the organization of the request.
    pub async fn create_connection(
        &self,
        context: &Context,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        let (ms, random) = self.0.node.clock.id_bits();
        self.create_connection_with_id(context, ConnectionId::new(ms, random), update).await
    }

    /// Creates a connection whose callback URL is known already.
    pub(super) async fn create_connection_with_id(
        &self,
        context: &Context,
        id: ConnectionId,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        let organization = context.organization()?;
        let created = self.propose_with(context, async {
            self.require_authority(context, SetupChange::Connection).await?;
            let before = Connection::new(id, organization, self.0.node.clock.now());
            let changes = self.changes(&before, update).await?;
            PreparedCommand::new(&CreateConnection { connection: changes.merge_into(before) })
        });
        let connection = created.await?.reply;
        self.complete_remapping(context).await?;
        Ok(connection)
    }

    /// Changes a connection of the organization of the request.
    pub async fn update_connection(
        &self,
        context: &Context,
        id: ConnectionId,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        let organization = context.organization()?;
        let updated = self.propose_with(context, async {
            self.require_authority(context, SetupChange::Connection).await?;
            let before = self.connection(organization, id).await?;
            let changes = self.changes(&before, update).await?;
            PreparedCommand::new(&UpdateConnection { id, changes })
        });
        let connection = updated.await?.reply;
        self.complete_remapping(context).await?;
        Ok(connection)
    }

    /// Deletes a connection of the organization of the request.
    pub async fn delete_connection(
        &self,
        context: &Context,
        id: ConnectionId,
    ) -> Result<(), RequestError> {
        self.propose(context, DeleteConnection { id }).await?;
        self.complete_remapping(context).await
    }

    /// Runs the steps that apply a changed mapping of roles. If the request ends early, a background job completes them.
    pub(super) async fn complete_remapping(&self, context: &Context) -> Result<(), RequestError> {
        let organization = context.organization()?;
        // The mapping may take the permission from its author, and a completed setup ends its link.
        let mut step = Context::system();
        step.authorization.organization = Some(organization);
        while self.is_remapping(organization).await? {
            self.propose(&step, ContinueRemapping).await?;
        }
        Ok(())
    }

    async fn is_remapping(&self, organization: OrganizationId) -> Result<bool, RequestError> {
        let records = self.0.shard.read().await?;
        Ok(self.0.view(&records).get::<Remapping>(organization)?.is_some())
    }

    /// Rejects a principal that may not make a change, before any outgoing call.
    pub(super) async fn require_authority(
        &self,
        context: &Context,
        change: SetupChange,
    ) -> Result<(), RequestError> {
        let records = self.0.shard.read().await?;
        let now = self.0.node.clock.now();
        Ok(check_authority(&self.0.view(&records), now, &context.authorization, change)?)
    }

    /// Rejects the link of a connection by a user who is no active member of its organization.
    pub(crate) async fn require_linkable(
        &self,
        provider: &str,
        user: UserId,
    ) -> Result<(), RequestError> {
        let Ok(id) = provider.parse() else { return Ok(()) };
        let records = self.0.shard.read().await?;
        let view = self.0.view(&records);
        Ok(view.connection(id)?.ok_or(Rejection::NotFound)?.require_linkable(&view, user)?)
    }

    /// Checks an update and encrypts its secret.
    async fn changes(
        &self,
        before: &Connection,
        update: ConnectionUpdate,
    ) -> Result<ConnectionChanges, RequestError> {
        let client_secret = match update.client_secret {
            Some(Some(secret)) => Some(Some(self.encrypt_client_secret(before.id, &secret).await?)),
            Some(None) => Some(None),
            None => None,
        };
        let issuer = update.issuer.map(|issuer| {
            let issuer = issuer.trim();
            issuer.strip_suffix(DISCOVERY).unwrap_or(issuer).to_owned()
        });
        let groups_claim = update.groups_claim.map(|name| name.trim().to_owned());
        if groups_claim.as_ref().is_some_and(|name| name.len() > MAX_CLAIM_LENGTH) {
            let rule = format!("must have at most {MAX_CLAIM_LENGTH} bytes");
            return Err(RequestError::field("groupsClaim", rule));
        }
        let changes = ConnectionChanges {
            issuer,
            client_id: update.client_id.map(|id| id.trim().to_owned()),
            client_secret,
            trusted_audiences: update.trusted_audiences,
            default_role: update.default_role,
            role_mapping: update.role_mapping,
            groups_claim: groups_claim.map(|name| Some(name).filter(|name| !name.is_empty())),
            allows_jit_provisioning: update.jit_provisioning,
            is_enabled: update.enabled,
        };
        let after = changes.clone().merge_into(before.clone());
        for (field, value) in [("issuer", &after.issuer), ("clientId", &after.client_id)] {
            if after.is_enabled && value.is_empty() {
                return Err(RequestError::field(field, "is required, unless enabled is false"));
            }
        }
        if after.issuer != before.issuer && !after.issuer.is_empty() {
            self.check_issuer(&after).await?;
        }
        Ok(changes)
    }

    /// Rejects an issuer without a discovery document. Nobody could sign in with it.
    async fn check_issuer(&self, connection: &Connection) -> Result<(), RequestError> {
        let node = &self.0.node;
        node.outbound
            .check(&connection.issuer)
            .map_err(|problem| RequestError::field("issuer", problem))?;
        let provider = provider_of(connection, None);
        let provider = provider.ok_or_else(|| RequestError::field("issuer", "must be a URL"))?;
        match node.upstream.issuer(self.party(provider.organization()), &provider).await {
            Err(UpstreamError::Unavailable(reason)) => {
                tracing::info!(tenant = %self.id(), reason, "an issuer was rejected");
                let rule = format!("must be an OpenID Connect issuer that serves {DISCOVERY}");
                Err(RequestError::field("issuer", rule))
            }
            checked => Ok(checked.map(drop)?),
        }
    }

    async fn encrypt_client_secret(
        &self,
        id: ConnectionId,
        secret: &Secret,
    ) -> Result<Encrypted, RequestError> {
        let (cached, nonce) = (self.cached().await?, self.0.node.clock.random());
        Ok(cached.key.encrypt(nonce, id.as_bytes(), secret.expose().as_bytes())?)
    }

    /// Returns the provider of a connection, also of a disabled one.
    pub(crate) async fn connection_provider(
        &self,
        id: ConnectionId,
    ) -> Result<Option<Provider>, RequestError> {
        let cached = self.cached().await?;
        let records = self.0.shard.read().await?;
        let Some(connection) = self.0.view(&records).connection(id)? else { return Ok(None) };
        let encrypted = connection.client_secret.as_ref();
        let secret = encrypted
            .map(|encrypted| text(cached.key.decrypt(id.as_bytes(), encrypted)?))
            .transpose()?;
        Ok(provider_of(&connection, secret))
    }
}

/// Creates the provider of a connection. `None` if its issuer is not known yet.
fn provider_of(connection: &Connection, client_secret: Option<Secret>) -> Option<Provider> {
    Provider::of_connection(ConnectionSettings {
        id: connection.id,
        issuer: connection.issuer.clone(),
        client_id: connection.client_id.clone(),
        client_secret,
        trusted_audiences: connection.trusted_audiences.clone(),
        options: ConnectionOptions {
            organization: connection.organization,
            groups: connection.role_mapping.iter().map(|(group, _)| group.clone()).collect(),
            groups_claim: connection.groups_claim.clone(),
            is_enabled: connection.is_enabled,
            is_test: false,
        },
    })
}
