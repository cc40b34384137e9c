//! The LDAP connections of a tenant: create, change and delete them.

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::LdapConnectionId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::event::{EventType, PendingEvent};
use janua_state::frame::record::{Bound, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::frame::view::View;
use janua_state::identity::authorship::Ending;
use janua_state::identity::sessions::ProviderEnd;
use serde::{Deserialize, Serialize};

use crate::runs::Schedule;
use crate::{CREATED, DELETED, Settings, UPDATED, groups};

/// Maximum number of connections of a tenant. A login searches all of them.
const MAX_CONNECTIONS: usize = 5;

/// A connection to an LDAP directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapConnection {
    pub id: LdapConnectionId,
    pub settings: Settings,
    /// Password of the service account, encrypted with the tenant's key.
    pub bind_password: Encrypted,
    /// Number of changes. A command names the revision with which its proposer has read the directory.
    pub revision: u64,
    pub created: Timestamp,
    pub updated: Timestamp,
}

impl Record for LdapConnection {
    const KIND: u16 = 400;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|connection, _| {
        let values = Settings { enabled: false, ..connection.settings.clone() };
        let definition = Definition::new(Self::SECTION, connection.id, &values)?;
        Ok(vec![Definition { is_disabled: !connection.settings.enabled, ..definition }])
    });
    type Key<'a> = LdapConnectionId;
}

impl ImpersonalReply for LdapConnection {}

impl LdapConnection {
    /// Name of the connections in the configuration document.
    pub const SECTION: &str = "ldapConnections";

    /// Associated data of the encrypted password.
    pub const PASSWORD_CONTEXT: &'static [u8] = b"ldap";

    /// Reads a connection, if it is enabled.
    pub fn enabled(view: &View<'_>, id: LdapConnectionId) -> Result<Option<Self>, StorageError> {
        Ok(view.get::<Self>(id)?.filter(|connection| connection.settings.enabled))
    }

    /// Reads a connection that is enabled and has this revision. Any other is [`Rejection::Stale`].
    pub fn unchanged(
        view: &View<'_>,
        id: LdapConnectionId,
        revision: u64,
    ) -> Result<Self, ApplyError> {
        let found = Self::enabled(view, id)?.filter(|connection| connection.revision == revision);
        Ok(found.ok_or(Rejection::Stale)?)
    }

    /// Reads a connection that exists.
    pub fn find(view: &View<'_>, id: LdapConnectionId) -> Result<Self, ApplyError> {
        Ok(view.get::<Self>(id)?.ok_or(Rejection::NotFound)?)
    }

    fn save(
        self,
        context: &mut ApplyContext<'_, '_>,
        event_type: EventType,
    ) -> Result<Self, ApplyError> {
        self.announce(context, event_type);
        context.record_author::<Self>(self.id, Ending::listed("ldap_connection", self.id))?;
        context.put::<Self>(self.id, &self)?;
        Schedule::update(context, self.id)?;
        Ok(self)
    }

    fn announce(&self, context: &mut ApplyContext<'_, '_>, event_type: EventType) {
        let snapshot = Snapshot::default()
            .with("name", self.settings.name.as_str())
            .with("trustEmail", self.settings.trust_email)
            .with("enabled", self.settings.enabled);
        let event = PendingEvent::new(event_type, None).with_snapshot(snapshot);
        context.record(event.with("connectionId", self.id.to_string().as_str()));
    }
}

/// Creates a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub id: LdapConnectionId,
    pub settings: Settings,
    pub bind_password: Encrypted,
}

impl Command for Create {
    const NAME: &'static str = "ldap.create";
    type Reply = LdapConnection;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LdapConnection, ApplyError> {
        let Self { id, settings, bind_password } = self;
        if context.list::<LdapConnection>(())?.len() >= MAX_CONNECTIONS {
            return Err(Rejection::TooMany.into());
        }
        let created = context.now;
        let updated = context.now;
        LdapConnection { id, settings, bind_password, revision: 0, created, updated }
            .save(context, CREATED)
    }
}

/// Replaces the settings of a connection.
///
/// Invariant: a change that sends the bind password elsewhere, such as a new URL, must include the password
/// again. Otherwise its author could learn the stored one by naming a server of their own.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub id: LdapConnectionId,
    /// The revision from which the settings derive.
    pub revision: u64,
    pub settings: Settings,
    pub bind_password: Option<Encrypted>,
}

impl Command for Update {
    const NAME: &'static str = "ldap.update";
    type Reply = LdapConnection;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<LdapConnection, ApplyError> {
        let Self { id, revision, settings, bind_password } = self;
        let before = LdapConnection::find(&context.view(), id)?;
        if before.revision != revision {
            return Err(Rejection::Stale.into());
        }
        if bind_password.is_none() && !settings.has_same_receiver(&before.settings) {
            return Err(Rejection::InvalidInput.into());
        }
        if settings.groups.is_none() && before.settings.groups.is_some() {
            groups::require_no_mfa_rule(&context.view(), id)?;
        }
        if settings.enabled != before.settings.enabled {
            ProviderEnd::switch(context, &id.to_string(), settings.enabled)?;
        }
        let bind_password = bind_password.unwrap_or(before.bind_password);
        let revision = revision + 1;
        let updated = context.now;
        LdapConnection { settings, bind_password, revision, updated, ..before }
            .save(context, UPDATED)
    }
}

/// Deletes a connection. Its accounts remain, and cannot sign in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete {
    pub id: LdapConnectionId,
}

impl Command for Delete {
    const NAME: &'static str = "ldap.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        LdapConnection::find(&context.view(), self.id)?.announce(context, DELETED);
        groups::require_no_mfa_rule(&context.view(), self.id)?;
        context.delete::<LdapConnection>(self.id);
        Schedule::update(context, self.id)?;
        Ok(ProviderEnd::switch(context, &self.id.to_string(), false)?)
    }
}
