//! Connections of organizations to their identity providers.
//!
//! A connection reuses the login with a provider (`features/upstream`). Its id serves as the name of the
//! provider.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId};
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use serde::{Deserialize, Serialize};

use super::records::{FailingConnection, MAX_CONNECTIONS};
use super::{
    CONNECTION_CREATED, CONNECTION_DELETED, CONNECTION_UPDATED, Connection, ConnectionChanges,
    ConnectionOwner, OidcSettings, Protocol, TestLogin, saml,
};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::feature_set::Feature;
use crate::frame::notice::Item;
use crate::frame::view::View;
use crate::identity::audit::resources;
use crate::identity::authorship::Ending;
use crate::identity::organizations::{self, Member, Withdrawal};
use crate::identity::reset::Claimant;
use crate::identity::role_mapping::Remapping;
use crate::identity::sessions::ProviderEnd;

/// Creates a connection in the organization of the request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateConnection {
    pub connection: Connection,
}

/// Changes a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpdateConnection {
    pub id: ConnectionId,
    pub changes: ConnectionChanges,
}

/// Deletes a connection. Users can no longer sign in with it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteConnection {
    pub id: ConnectionId,
}

impl Connection {
    /// Creates an OpenID Connect connection that needs an issuer and a client id before it can be used.
    pub fn new(id: ConnectionId, organization: OrganizationId, created: Timestamp) -> Self {
        Self {
            id,
            organization,
            author: None,
            url_source: UrlSource::Stranger,
            base_url: None,
            protocol: Protocol::Oidc(OidcSettings::default()),
            allows_jit_provisioning: true,
            trusts_mfa: false,
            is_enabled: false,
            created,
            fault: None,
        }
    }

    /// Disables the connection, because a stranger may have chosen its issuer.
    fn disable(mut self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        self.is_enabled = false;
        context.record(self.event(CONNECTION_UPDATED).without_origin());
        self.put(context)
    }

    /// Writes the record. The groups of its logins count only while it is enabled.
    pub fn put(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        let before = context.get::<Self>((self.organization, self.id))?;
        if before.as_ref().is_some_and(|before| before.is_enabled) != self.is_enabled {
            ProviderEnd::switch(context, &self.id.to_string(), self.is_enabled)?;
            Remapping::start_if_mapped(context, self.organization)?;
            if !self.is_enabled {
                organizations::end_sso_fallback(context, self.organization)?;
            }
        }
        if self.is_failing() {
            context.put::<FailingConnection>(self.id, &FailingConnection(self.id))?;
        } else if before.as_ref().is_some_and(Self::is_failing) {
            context.delete::<FailingConnection>(self.id);
        }
        let known = before.as_ref().and_then(Self::metadata);
        saml::update_timers(context, self.id, known, self.metadata())?;
        context.put::<Self>((self.organization, self.id), self)
    }

    pub(super) fn delete(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.delete::<Self>((self.organization, self.id));
        context.delete::<ConnectionOwner>(self.id);
        if self.is_failing() {
            context.delete::<FailingConnection>(self.id);
        }
        saml::update_timers(context, self.id, self.metadata(), None)
    }

    fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if self.is_enabled && !self.is_complete() {
            return Err(Rejection::InvalidInput.into());
        }
        context.record_author::<ConnectionOwner>(self.id, Ending::listed("connection", self.id))?;
        context.put::<ConnectionOwner>(self.id, &ConnectionOwner(self.organization))?;
        Ok(self.put(context)?)
    }

    /// An event about the connection.
    pub fn event(&self, event_type: EventType) -> PendingEvent {
        let event = organizations::event(event_type, None, self.organization);
        event.with("connectionId", self.id.to_string().as_str())
    }
}

/// Reads a connection of the organization of the request.
fn find(context: &ApplyContext<'_, '_>, id: ConnectionId) -> Result<Connection, ApplyError> {
    let organization = context.organization()?.id;
    Ok(context.get::<Connection>((organization, id))?.ok_or(Rejection::NotFound)?)
}

impl Command for CreateConnection {
    const NAME: &'static str = "single_sign_on.create_connection";
    type Reply = Connection;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Connection, ApplyError> {
        context.require_owner()?;
        context.require_feature(Feature::Sso)?;
        let saml = self.connection.saml();
        let alias = saml.and_then(|saml| saml.sp_entity_id.as_ref().or(saml.acs_alias.as_ref()));
        if self.connection.trusts_mfa || alias.is_some() {
            context.require_server()?;
        }
        context.require_verified_email()?;
        let organization = context.organization()?.id;
        if context.contains::<ConnectionOwner>(self.connection.id)? {
            return Err(Rejection::AlreadyExists.into());
        }
        if context.list::<Connection>(organization)?.len() >= MAX_CONNECTIONS {
            return Err(Rejection::TooMany.into());
        }
        let author = organizations::authors::current(context)?;
        let url_source = context.principal.url_source();
        let created = context.now;
        let connection =
            Connection { organization, author, url_source, created, ..self.connection };
        connection.save(context)?;
        context.record(connection.event(CONNECTION_CREATED));
        Ok(connection)
    }
}

impl Command for UpdateConnection {
    const NAME: &'static str = "single_sign_on.update_connection";
    type Reply = Connection;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Connection, ApplyError> {
        context.require_owner()?;
        let sets_trust = self.changes.trusts_mfa.is_some();
        if sets_trust || self.changes.sp_entity_id.is_some() || self.changes.acs_alias.is_some() {
            context.require_server()?;
        }
        let before = find(context, self.id)?;
        let disables = self.changes.is_enabled == Some(false);
        let mut connection = self.changes.merge_into(before.clone());
        if !disables || connection != (Connection { is_enabled: false, ..before.clone() }) {
            context.require_feature(Feature::Sso)?;
        }
        let has_other_issuer = connection.issuer() != before.issuer();
        // Anybody can write metadata with a known entity id. Its keys decide who can sign in.
        if has_other_issuer || connection.metadata() != before.metadata() {
            context.require_verified_email()?;
            connection.author = organizations::authors::current(context)?;
        }
        if connection.called_url() != before.called_url() {
            connection.url_source = context.principal.url_source();
        }
        let has_other_keys = connection
            .metadata()
            .zip(before.metadata())
            .is_some_and(|(metadata, before)| metadata.adds_keys_to(before));
        // The trust belongs to the provider that the server has examined.
        let has_other_source = has_other_keys || connection.called_url() != before.called_url();
        if !sets_trust && (has_other_issuer || (has_other_source && !context.principal.is_server()))
        {
            connection.trusts_mfa = false;
        }
        if connection == before {
            return Ok(before);
        }
        connection.save(context)?;
        if has_other_issuer || connection.client_id() != before.client_id() {
            TestLogin::forget(context, &connection)?;
        }
        context.record(connection.event(CONNECTION_UPDATED));
        Ok(connection)
    }
}

impl Command for DeleteConnection {
    const NAME: &'static str = "single_sign_on.delete_connection";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.require_owner()?;
        let connection = find(context, self.id)?;
        connection.delete(context)?;
        ProviderEnd::switch(context, &self.id.to_string(), false)?;
        Remapping::start_if_mapped(context, connection.organization)?;
        if connection.is_enabled {
            organizations::end_sso_fallback(context, connection.organization)?;
        }
        TestLogin::forget(context, &connection)?;
        let provider = resources::protocol(&connection);
        context.record(connection.event(CONNECTION_DELETED).with_snapshot(provider));
        Ok(())
    }
}

/// Lists the connections that a member has set up.
pub(super) fn list_authored(view: &View<'_>, author: &Member) -> Result<Vec<Item>, StorageError> {
    let all = view.connections_of(author.organization)?;
    let authored = all.iter().filter(|one| one.author == Some(author.user));
    let items = authored.map(|one| Item::Text {
        key: "mail.item_connection_author".into(),
        id: one.id.to_string(),
        user: one.author,
    });
    Ok(items.collect())
}

/// Disables the connections that a stranger may have created.
pub(super) fn disable_authored(
    context: &mut ApplyContext<'_, '_>,
    withdrawal: &Withdrawal,
    disabled: &mut Vec<Item>,
) -> Result<bool, StorageError> {
    let mut connections = context.view().connections_of(withdrawal.organization())?;
    connections.retain(|one| one.is_enabled && withdrawal.concerns(one.author));
    connections.retain(|one| !withdrawal.spares(Claimant::Connection(one.id)));
    for connection in connections {
        if !context.has_room() {
            return Ok(false);
        }
        disabled.push(Item::Connection(connection.id));
        connection.disable(context)?;
    }
    Ok(true)
}
