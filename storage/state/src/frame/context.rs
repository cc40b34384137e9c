//! Access to the records for the command that is being applied.

use std::net::IpAddr;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, OrganizationId, SessionId, TenantNumber, UserId};
use janua_base::key_part::KeyPart;
use janua_base::records::Records;
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::{PendingChanges, Transaction};

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::decision::Decisions;
use crate::frame::effect::{Effect, Topic};
use crate::frame::event::{EventType, PendingEvent};
use crate::frame::feature_set::Features;
use crate::frame::outbox::{Channel, MessageAddress};
use crate::frame::record::Record;
use crate::frame::view::View;
use crate::frame::{expiry, record};

/// The records of one tenant, the shard's time, and the principal.
pub struct ApplyContext<'c, 't> {
    pub(crate) transaction: &'c mut Transaction<'t>,
    /// The tenant whose records the command changes.
    pub tenant: TenantNumber,
    /// Time of the shard.
    pub now: Timestamp,
    pub principal: Principal,
    /// The acting party, if an impersonated session has sent the command.
    pub(crate) impersonator: Option<String>,
    /// The actor of the next events, if it is not the sender of the command.
    pub(crate) initiator: Option<String>,
    /// State of the disks of the shard.
    pub(crate) disk: SpaceState,
    /// State of the quota of the tenant, before the command.
    pub(crate) quota: SpaceState,
    /// The decisions of the proposal.
    pub(crate) decisions: Decisions,
    /// IP address of the client.
    pub(crate) address: Option<IpAddr>,
    /// True if that address is the backend's own.
    pub(crate) has_backend_address: bool,
    /// The way of the mails that the command writes itself.
    pub(crate) mail_channel: Channel,
    /// True if the command has written a message into the outbox.
    pub(crate) has_sent_message: bool,
    /// True if the command copies changes that users have made in another system.
    pub(crate) is_import: bool,
    /// Method and user, if the command is a login.
    pub(crate) login_attempt: Option<(&'static str, Option<UserId>)>,
    /// The connection of that login, if it has one, with the user's email address.
    pub(crate) login_connection: Option<(ConnectionId, Option<String>)>,
    /// Language of the client.
    pub(crate) locale: Option<String>,
    /// The features of all organizations, unless the tenant has its own setting.
    pub default_self_service: Features,
    /// Randomness of the proposal.
    pub seed: [u8; 32],
    /// The organizations of the users whom the command has deleted. They receive its events.
    pub(crate) deleted_users: Vec<(UserId, Relations)>,
    /// The users whose membership in an organization or in a group of the tenant has ended or is suspended.
    pub(crate) former_members: Vec<(TenantNumber, UserId)>,
    /// The organization in which the party acts.
    organization: Option<OrganizationId>,
    /// Events of the command, each with its tenant.
    pub(crate) events: Vec<(TenantNumber, PendingEvent)>,
    /// Reads of loops that may change little. They count for the cost of the entry.
    pub reads: usize,
    /// In a dry run, the cost of the earlier parts of the command.
    pub earlier_cost: usize,
}

impl<'c, 't> ApplyContext<'c, 't> {
    /// Creates the context of a command, or of a dry run whose transaction is not stored.
    pub fn new(
        transaction: &'c mut Transaction<'t>,
        tenant: TenantNumber,
        now: Timestamp,
        authorization: &Authorization,
    ) -> Self {
        let Authorization { principal, organization, .. } = *authorization;
        Self {
            transaction,
            tenant,
            now,
            principal,
            impersonator: None,
            initiator: None,
            disk: SpaceState::Normal,
            quota: SpaceState::Normal,
            decisions: Decisions::default(),
            address: None,
            has_backend_address: false,
            mail_channel: Channel::Mail,
            has_sent_message: false,
            is_import: false,
            login_attempt: None,
            login_connection: None,
            locale: None,
            default_self_service: Features::default(),
            seed: [0; 32],
            deleted_users: Vec::new(),
            former_members: Vec::new(),
            organization,
            events: Vec::new(),
            reads: 0,
            earlier_cost: 0,
        }
    }

    /// The records of the tenant, with the changes of this command.
    pub fn view(&self) -> View<'_> {
        View::new(self.transaction, self.tenant)
    }

    /// All records of the shard, with the changes of this command.
    pub(crate) fn records(&self) -> &dyn Records {
        self.transaction
    }

    /// Reads a record.
    pub fn get<R: Record>(&self, key: R::Key<'_>) -> Result<Option<R>, StorageError> {
        self.view().get(key)
    }

    /// True if there is a record with this key.
    pub fn contains<R: Record>(&self, key: R::Key<'_>) -> Result<bool, StorageError> {
        self.view().contains::<R>(key)
    }

    /// Reads all records whose keys begin with these parts.
    pub fn list<R: Record>(&self, parts: impl KeyPart) -> Result<Vec<R>, StorageError> {
        self.view().list(parts)
    }

    /// The first complete keys that begin with this prefix.
    pub fn first_keys(&self, prefix: &[u8], max: usize) -> Result<Vec<Vec<u8>>, StorageError> {
        let mut found = Vec::new();
        if max > 0 {
            self.transaction.scan(prefix, None, &mut |key, _| {
                found.push(key.to_vec());
                if found.len() < max { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        Ok(found)
    }

    /// The current user, and their session.
    pub fn user_session(&self) -> Result<(UserId, SessionId), Rejection> {
        match self.principal {
            Principal::User { user, session } => Ok((user, session)),
            _ => Err(Rejection::AuthenticationRequired),
        }
    }

    /// Id of the organization in which the party acts, if there is one.
    pub fn organization_id(&self) -> Option<OrganizationId> {
        self.organization
    }

    /// Applies a command in an organization. The caller has checked that the party may act there.
    pub(crate) fn apply_in<C: Command>(
        &mut self,
        organization: OrganizationId,
        command: C,
    ) -> Result<C::Reply, ApplyError> {
        let own = self.organization.replace(organization);
        let reply = command.apply(self);
        self.organization = own;
        reply
    }

    /// Writes a record.
    pub fn put<R: Record>(&mut self, key: R::Key<'_>, record: &R) -> Result<(), StorageError> {
        let key = record::key::<R>(self.tenant, key);
        expiry::add_to_index(self.transaction, &key, record)?;
        self.transaction.put(key, record.encode()?);
        Ok(())
    }

    /// Removes a record, if there is one.
    pub fn delete<R: Record>(&mut self, key: R::Key<'_>) {
        self.delete_key(record::key::<R>(self.tenant, key));
    }

    /// Removes the record with this complete key, if there is one.
    pub fn delete_key(&mut self, key: Vec<u8>) {
        self.transaction.delete(key);
    }

    /// Adds the record with this complete key to the index of expiring records.
    pub(crate) fn add_expiry(&mut self, at: Timestamp, key: &[u8]) -> Result<(), StorageError> {
        expiry::add_entry(self.transaction, at, key)
    }

    /// The number of records and events that the command has changed so far.
    pub(crate) fn changes(&self) -> usize {
        self.transaction.changes() + self.events.len()
    }

    /// Adds a detail to the last event of a type, if the command has caused one.
    pub(crate) fn add_detail(&mut self, event_type: EventType, name: &str, text: &str) {
        if let Some(event) = self.last_event(|event| event.event_type == event_type) {
            event.details.push((name.into(), text.into()));
        }
    }

    /// The last event of the command that meets a condition.
    pub(crate) fn last_event(
        &mut self,
        is_wanted: impl Fn(&PendingEvent) -> bool,
    ) -> Option<&mut PendingEvent> {
        self.events.iter_mut().rev().map(|(_, event)| event).find(|event| is_wanted(event))
    }

    /// The users whom the command's events of a type are about.
    pub(crate) fn subjects_of(&self, event_type: EventType) -> Vec<UserId> {
        let events = self.events.iter().filter(|(tenant, _)| *tenant == self.tenant);
        let events = events.filter(|(_, event)| event.event_type == event_type);
        events.filter_map(|(_, event)| event.user).collect()
    }

    pub(crate) fn take_events(&mut self) -> Vec<(TenantNumber, PendingEvent)> {
        std::mem::take(&mut self.events)
    }

    /// Invalidates the caches of the tenant's settings and keys.
    pub(crate) fn tenant_changed(&mut self) {
        self.transaction.effect(Effect::Tenant(self.tenant));
    }

    /// Notifies the actor of a session.
    pub(crate) fn session_ended(&mut self, session: SessionId) {
        self.transaction.effect(Effect::SessionEnded(session));
    }

    /// Notifies the sender of the outbox.
    pub(crate) fn message_added(&mut self, message: MessageAddress) {
        self.transaction.effect(Effect::Message(message));
    }

    /// Notifies the actors of an extension that its records have changed: those of an organization, or of the tenant itself.
    pub fn records_changed<R: Record>(&mut self, organization: Option<OrganizationId>) {
        self.transaction.effect(Effect::Records {
            tenant: self.tenant,
            kind: R::KIND,
            organization,
        });
    }

    /// Notifies the readers of a list of events.
    pub(crate) fn events_written(&mut self, topic: Topic) {
        self.transaction.effect(Effect::Events(self.tenant, topic));
    }

    /// Accepts the changes so far.
    pub(crate) fn accept(&mut self) {
        self.transaction.accept();
    }

    /// Drops the changes of the command and its events.
    pub(crate) fn discard(&mut self) {
        self.transaction.discard();
        self.events.clear();
    }

    /// Marks the present state of the command, for [`Self::roll_back`].
    pub(crate) fn savepoint(&self) -> Savepoint {
        Savepoint {
            changes: self.transaction.pending(),
            events: self.events.len(),
            deleted_users: self.deleted_users.len(),
            former_members: self.former_members.len(),
            has_sent_message: self.has_sent_message,
        }
    }

    /// True if any record differs from its state at a savepoint.
    pub(crate) fn has_changed_since(&self, savepoint: &Savepoint) -> Result<bool, StorageError> {
        self.transaction.differs_from(&savepoint.changes)
    }

    /// The events since a savepoint.
    pub(crate) fn events_since(
        &self,
        savepoint: &Savepoint,
    ) -> impl Iterator<Item = &PendingEvent> {
        self.events.iter().skip(savepoint.events).map(|(_, event)| event)
    }

    /// Drops the changes and events since a savepoint. Their reads still count.
    pub(crate) fn roll_back(&mut self, savepoint: Savepoint) {
        self.transaction.roll_back(savepoint.changes);
        self.events.truncate(savepoint.events);
        self.deleted_users.truncate(savepoint.deleted_users);
        self.former_members.truncate(savepoint.former_members);
        self.has_sent_message = savepoint.has_sent_message;
    }
}

/// A state within a command, to which the command can return.
pub(crate) struct Savepoint {
    changes: PendingChanges,
    events: usize,
    deleted_users: usize,
    former_members: usize,
    has_sent_message: bool,
}

/// The organizations that learn of changes of an account.
#[derive(Debug, Clone, Default)]
pub(crate) struct Relations {
    /// The organization of which the user is a managed member.
    pub manager: Option<OrganizationId>,
    /// The organizations of which the user is a guest, without hidden memberships.
    pub hosts: Vec<OrganizationId>,
}
