//! Connections of organizations to their identity providers.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::proposal::{PreparedCommand, text};
use janua_actors::request::context::Context;
use janua_actors::tenant::TenantRef;
use janua_base::ids::{ConnectionId, OrganizationId, UserId};
use janua_base::secret::Secret;
use janua_services::outbound::Outbound;
use janua_services::upstream::{ConnectionOptions, ConnectionSettings, MappedGroups, Provider};
use janua_state::frame::command::Rejection;
use janua_state::frame::feature_set::Feature;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::single_sign_on::{
    Connection, CreateConnection, DeleteConnection, Protocol, UpdateConnection,
};

use super::{ConnectionKind, ConnectionUpdate, Saml};
use crate::organizations::Organizations;
use crate::role_mapping::RoleMappings;
use crate::upstream::FlowProvider;

/// The connections of a tenant's organizations.
#[derive(Clone, Copy)]
pub struct Connections<'a> {
    pub(super) tenant: &'a TenantRef,
}

impl<'a> Connections<'a> {
    /// Returns the handle for a tenant.
    pub fn of(tenant: &'a TenantRef) -> Self {
        Self { tenant }
    }

    /// Lists the connections of an organization.
    pub async fn list(
        self,
        organization: OrganizationId,
        request: &PageRequest,
    ) -> Result<Page<Connection>, RequestError> {
        let records = self.tenant.read().await?;
        let all = |_: &Connection| ControlFlow::Continue(true);
        Ok(self.tenant.view(&records).page(organization, request, all)?)
    }

    /// Returns a connection of an organization.
    pub async fn get(
        self,
        organization: OrganizationId,
        id: ConnectionId,
    ) -> Result<Connection, RequestError> {
        let records = self.tenant.read().await?;
        let found = self.tenant.view(&records).get::<Connection>((organization, id))?;
        found.ok_or(Rejection::NotFound.into())
    }

    /// Returns the URL to which the provider of a connection redirects. It is registered there, perhaps before the
    /// connection is `stored`.
    pub fn callback_url(self, id: ConnectionId, stored: Option<&Connection>) -> String {
        let urls = self.tenant.urls();
        let url = stored.map_or(&urls.own.url, |connection| &connection.base_url);
        format!("{}/auth/oauth/{id}/callback", urls.base_at(url.as_deref()))
    }

    /// Creates a connection in the organization of the request.
    pub async fn create(
        self,
        context: &Context,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        self.create_with_id(context, self.tenant.new_id(ConnectionId::new), update).await
    }

    /// Creates a connection whose callback URL is known already.
    pub async fn create_with_id(
        self,
        context: &Context,
        id: ConnectionId,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        let organization = context.organization()?;
        let created = self.tenant.propose_with(context, async {
            self.tenant.check_authority(context, |context| context.require_owner()).await?;
            Organizations::of(self.tenant).features(context).await?.require(Feature::Sso)?;
            self.tenant
                .check_authority(context, |context| context.require_verified_email())
                .await?;
            let kind = update.kind.unwrap_or(ConnectionKind::Oidc);
            update.require_kind(kind)?;
            let mut before = Connection::new(id, organization, self.tenant.node().clock.now());
            before.base_url.clone_from(&self.tenant.urls().own.url);
            if kind == ConnectionKind::Saml {
                let saml = Saml::of(self.tenant).new_service_provider(organization, id).await?;
                before.protocol = Protocol::Saml(saml.into());
            }
            let changes = self.check_update(context, &before, update).await?;
            PreparedCommand::new(&CreateConnection { connection: changes.merge_into(before) })
        });
        let connection = created.await?.reply;
        RoleMappings::of(self.tenant).complete_remapping(context).await?;
        Ok(connection)
    }

    /// Changes a connection of the organization of the request.
    pub async fn update(
        self,
        context: &Context,
        id: ConnectionId,
        update: ConnectionUpdate,
    ) -> Result<Connection, RequestError> {
        let organization = context.organization()?;
        let updated = self.tenant.propose_with(context, async {
            self.tenant.check_authority(context, |context| context.require_owner()).await?;
            let before = self.get(organization, id).await?;
            let calls_provider = update.metadata.is_some()
                || update.changes.issuer.as_ref().is_some_and(|issuer| issuer != before.issuer());
            if calls_provider || update.changes.is_enabled != Some(false) {
                Organizations::of(self.tenant).features(context).await?.require(Feature::Sso)?;
            }
            if calls_provider {
                self.tenant
                    .check_authority(context, |context| context.require_verified_email())
                    .await?;
            }
            update.require_kind(ConnectionKind::of(&before))?;
            let changes = self.check_update(context, &before, update).await?;
            PreparedCommand::new(&UpdateConnection { id, changes })
        });
        let connection = updated.await?.reply;
        RoleMappings::of(self.tenant).complete_remapping(context).await?;
        Ok(connection)
    }

    /// Deletes a connection of the organization of the request.
    pub async fn delete(self, context: &Context, id: ConnectionId) -> Result<(), RequestError> {
        self.tenant.propose(context, DeleteConnection { id }).await?;
        RoleMappings::of(self.tenant).complete_remapping(context).await
    }

    /// Returns the groups that a login reports: those that the role mapping of the organization names.
    pub(super) async fn mapped_groups(
        self,
        connection: &Connection,
    ) -> Result<Vec<String>, RequestError> {
        let mapping = RoleMappings::of(self.tenant).get(connection.organization).await?;
        Ok(mapping.groups.into_keys().collect())
    }

    /// Rejects the link of a connection by a user who is no active member of its organization.
    pub(crate) async fn require_linkable(
        self,
        provider: &str,
        user: UserId,
    ) -> Result<(), RequestError> {
        let Ok(id) = provider.parse() else { return Ok(()) };
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        Ok(view.connection(id)?.ok_or(Rejection::NotFound)?.require_linkable(&view, user)?)
    }

    /// Finds a connection of any organization.
    pub(crate) async fn find(self, id: ConnectionId) -> Result<Option<Connection>, RequestError> {
        let records = self.tenant.read().await?;
        Ok(self.tenant.view(&records).connection(id)?)
    }

    /// Returns the provider of a connection, also of a disabled one. `None` if its issuer is not known yet.
    pub async fn provider(self, id: ConnectionId) -> Result<Option<FlowProvider>, RequestError> {
        let cached = self.tenant.cached().await?;
        let Some(connection) = self.find(id).await? else { return Ok(None) };
        let Some(oidc) = connection.oidc() else {
            return Ok(connection.is_complete().then(|| FlowProvider::Saml(connection.into())));
        };
        let encrypted = oidc.client_secret.as_ref();
        let secret = encrypted
            .map(|encrypted| text(cached.key.decrypt(id.as_bytes(), encrypted)?))
            .transpose()?;
        let groups = self.mapped_groups(&connection).await?;
        let provider = provider_of(&self.tenant.node().outbound, &connection, secret, groups);
        Ok(provider.map(|provider| FlowProvider::OAuth(provider.into())))
    }
}

/// Creates the OpenID provider of a connection. `None` if it has none, or if its issuer is not known yet.
pub(super) fn provider_of(
    outbound: &Outbound,
    connection: &Connection,
    client_secret: Option<Secret>,
    mapped_groups: Vec<String>,
) -> Option<Provider> {
    let oidc = connection.oidc()?;
    Provider::of_connection(ConnectionSettings {
        id: connection.id,
        issuer: oidc.issuer.clone(),
        client_id: oidc.client_id.clone(),
        client_secret,
        trusted_audiences: oidc.trusted_audiences.clone(),
        groups: MappedGroups { names: mapped_groups, claim: oidc.groups_claim.clone() },
        options: ConnectionOptions {
            organization: connection.organization,
            url_source: outbound.provider_source(connection.issuer(), connection.url_source),
            is_enabled: connection.is_enabled,
            is_test: false,
        },
    })
}
