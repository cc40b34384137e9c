//! The endpoints themselves: create, change and delete them.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::timestamp::Timestamp;
use janua_base::url_source::UrlSource;
use janua_state::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use janua_state::frame::context::ApplyContext;
use janua_state::frame::definition::{Define, Definition};
use janua_state::frame::ended_secret::EncryptedSecret;
use janua_state::frame::event::{Event, PendingEvent};
use janua_state::frame::event_type::{EventType, matches};
use janua_state::frame::feature_set::Feature;
use janua_state::frame::record::{self, Bound, QuotaShare, Record};
use janua_state::frame::snapshot::Snapshot;
use janua_state::identity::authorship::Ending;
use janua_state::identity::organizations;
use serde::{Deserialize, Serialize};

use crate::authors::choose_receiver;
use crate::delivery::{self, Cursor};
use crate::history::allows_history;
use crate::{CREATED, DELETED, DISABLED, Header, Ordering, UPDATED, WebhookId, v3};

/// A webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Webhook {
    pub id: WebhookId,
    /// The organization whose events it receives; `None` for all events of the tenant.
    pub organization: Option<OrganizationId>,
    /// The member who has chosen the URL or the headers; `None` if a server did.
    pub author: Option<UserId>,
    /// The URL of the endpoint.
    pub url: String,
    /// Names of events, `resource.*` or `*`.
    pub events: Vec<String>,
    /// A note for people.
    pub description: Option<String>,
    /// The secret that signs deliveries, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
    /// The secret before the last rotation, with its expiry.
    pub previous_secret: Option<(EncryptedSecret, Timestamp)>,
    /// Further headers of deliveries.
    pub headers: Vec<Header>,
    /// True if it receives events.
    pub is_active: bool,
    /// Time at which the server switched it off, if it did.
    pub disabled: Option<Timestamp>,
    /// Rule for the events after a failed delivery.
    pub ordering: Ordering,
    /// Time of creation.
    pub created: Timestamp,
}

impl Record for Webhook {
    const KIND: u16 = 90;
    const BOUND: Bound = Bound::Quota;
    const DEFINE: Option<Define<Self>> = Some(|one, _| {
        if one.organization.is_some() {
            return Ok(Vec::new());
        }
        let headers: Vec<_> = one.headers.iter().map(|header| &header.name).collect();
        let values = (&one.url, &one.events, &one.description, one.ordering, headers);
        let definition = Definition::new(Self::SECTION, one.id, &values)?;
        Ok(vec![Definition { is_disabled: !one.is_active, ..definition }])
    });
    type Key<'a> = WebhookId;

    fn quota_share(key: &[u8], value: &[u8]) -> Result<Option<QuotaShare>, StorageError> {
        let owner = record::decode::<Self>(value)?.organization;
        let bytes = key.len() + value.len();
        Ok(owner.map(|organization| QuotaShare { organization, bytes }))
    }
}

impl ImpersonalReply for Webhook {}

/// Index of webhooks by organization. The key of those of the tenant itself begins with zeros.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WebhookOwner(pub WebhookId);

impl Record for WebhookOwner {
    const KIND: u16 = 91;
    const BOUND: Bound = Bound::Per("Webhook");
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = ([u8; 16], WebhookId);

    /// Removes the webhook with its organization.
    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        context.delete_key(key.to_vec());
        match context.get::<Webhook>(self.0)? {
            Some(webhook) => webhook.remove_records(context),
            None => Ok(()),
        }
    }
}

/// First part of the key of the index.
pub(crate) fn owner_key(organization: Option<OrganizationId>) -> [u8; 16] {
    organization.map_or([0; 16], |organization| *organization.as_bytes())
}

/// Creates a webhook of the tenant, or of the organization that the request selects.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Create {
    pub id: WebhookId,
    pub settings: Settings,
    /// The secret that signs deliveries, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
    /// Further headers of deliveries.
    pub headers: Vec<Header>,
    /// Maximum number of webhooks of the organization, or of the tenant itself.
    pub max: u32,
}

/// The values of a new webhook that are not secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    /// The URL of the endpoint.
    pub url: String,
    /// Names of events, `resource.*` or `*`.
    pub events: Vec<String>,
    /// A note for people.
    pub description: Option<String>,
    /// True if it receives events from now on.
    pub is_active: bool,
    /// Rule for the events after a failed delivery.
    pub ordering: Ordering,
}

/// Changes of a webhook. `None` leaves a value unchanged.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Changes {
    /// The URL of the endpoint.
    pub url: Option<String>,
    /// Names of events.
    pub events: Option<Vec<String>>,
    /// A note for people; `Some(None)` removes it.
    pub description: Option<Option<String>>,
    /// True if it receives events.
    pub is_active: Option<bool>,
    /// Rule for the events after a failed delivery.
    pub ordering: Option<Ordering>,
}

/// Changes a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Update {
    pub id: WebhookId,
    pub changes: Changes,
    /// A new secret, which replaces the others at once.
    pub secret: Option<EncryptedSecret>,
    /// Headers that replace all others.
    pub headers: Option<Vec<Header>>,
}

/// Replaces the secret of a webhook. Deliveries are signed with both for a while.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RotateSecret {
    pub id: WebhookId,
    /// The new secret, encrypted with the tenant's key.
    pub secret: EncryptedSecret,
    /// Time for which the old secret remains valid, in milliseconds.
    pub grace_ms: u64,
}

/// Deletes a webhook with its deliveries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Delete {
    pub id: WebhookId,
}

impl Webhook {
    /// Sets the next secret, and returns the former one. No document can give that one again.
    fn replace_secret(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        next: EncryptedSecret,
    ) -> Result<EncryptedSecret, StorageError> {
        // No document contains the webhook of an organization.
        if self.organization.is_none() && self.secret.hash != next.hash {
            context.end_secret(self.secret.hash)?;
        }
        Ok(std::mem::replace(&mut self.secret, next))
    }

    /// Name of the section in a configuration document.
    pub const SECTION: &str = "webhooks";

    /// The host of the URL, with its port.
    pub fn host(&self) -> Option<&str> {
        self.url.split(['/', '?']).nth(2)?.rsplit('@').next()
    }

    /// True if the webhook receives an event. `name` is that of its type in webhooks.
    pub fn accepts(&self, name: &str, event: &Event) -> bool {
        event.is_visible_to(self.organization)
            && self.events.iter().any(|pattern| matches(pattern, name))
    }

    /// True if a request that has selected this organization may manage the webhook. Without an organization, it is a
    /// request for the whole tenant.
    pub fn is_visible_in(&self, selected: Option<OrganizationId>) -> bool {
        selected.is_none() || selected == self.organization
    }

    /// The source of the URL and the headers.
    pub fn url_source(&self) -> UrlSource {
        if self.author.is_none() { UrlSource::Server } else { UrlSource::Stranger }
    }

    /// Finds a webhook that the principal may manage.
    pub(crate) fn managed(
        context: &ApplyContext<'_, '_>,
        id: WebhookId,
    ) -> Result<Self, ApplyError> {
        let selected = context.organization_id();
        let found = context.get::<Self>(id)?.filter(|webhook| webhook.is_visible_in(selected));
        Ok(found.ok_or(Rejection::NotFound)?)
    }

    pub(crate) fn save(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        context.put::<Self>(self.id, self)?;
        context.records_changed::<Webhook>(self.organization);
        Ok(())
    }

    /// Records an event about the webhook.
    pub(crate) fn record(&self, context: &mut ApplyContext<'_, '_>, event_type: EventType) {
        context.record(self.event(event_type));
    }

    /// Creates an event with the fields that `GET` returns.
    fn event(&self, event_type: EventType) -> PendingEvent {
        let snapshot = Snapshot::default()
            .with("url", &self.url)
            .with("events", &self.events)
            .with("description", &self.description)
            .with("headerNames", self.headers.iter().map(|one| &one.name).collect::<Vec<_>>())
            .with("organizationId", self.organization.map(|id| id.to_string()))
            .with("active", self.is_active)
            .with("disabledAt", self.disabled.map(|at| at.to_string()))
            .with("ordering", self.ordering.name())
            .with("createdAt", self.created.to_string());
        PendingEvent { organization: self.organization, ..PendingEvent::new(event_type, None) }
            .with("webhookId", self.id.to_string().as_str())
            .with_snapshot(snapshot)
    }

    /// Switches the webhook off, because a stranger may have chosen its URL.
    pub(crate) fn disable(
        mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        (self.is_active, self.disabled) = (false, Some(context.now));
        v3::end_retries(context, self.id)?;
        context.record(self.event(DISABLED).without_origin());
        self.save(context)
    }

    /// Starts with the next event. Earlier ones are available through a replay.
    pub(crate) fn start(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        let position = context.last_sequence()?;
        let cursor = Cursor { position, replay: None, failing_since: None };
        context.put::<Cursor>(self.id, &cursor)
    }

    /// Adapts the deliveries to a change. An enabled webhook continues where it has stopped.
    ///
    /// Invariant: if the principal may not read past events, enabling or redirecting the webhook skips those that
    /// wait. Otherwise a member could have the events of months sent to a URL of their own.
    fn resume(
        &self,
        context: &mut ApplyContext<'_, '_>,
        before: &Self,
    ) -> Result<(), StorageError> {
        let is_redirected = self.url != before.url || self.events != before.events;
        let is_enabled = self.is_active && !before.is_active;
        if (is_enabled || is_redirected) && !allows_history(context)? {
            delivery::give_up_all(context, self.id)?;
            return self.start(context);
        }
        if is_enabled {
            // Otherwise the next failure would switch the webhook off again.
            let cursor = Cursor { failing_since: None, ..Cursor::load(&context.view(), self.id)? };
            context.put::<Cursor>(self.id, &cursor)?;
        }
        Ok(())
    }

    fn remove_records(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        context.delete::<Self>(self.id);
        context.delete::<WebhookOwner>((owner_key(self.organization), self.id));
        delivery::remove_all(context, self.id)?;
        context.records_changed::<Webhook>(self.organization);
        Ok(())
    }
}

impl Command for Create {
    const NAME: &'static str = "webhooks.create";
    type Reply = Webhook;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Webhook, ApplyError> {
        context.require_feature(Feature::EventDelivery)?;
        let organization = context.organization_id();
        choose_receiver(context, self.id)?;
        let owner = owner_key(organization);
        let siblings = record::range::<WebhookOwner>(context.tenant, owner);
        let max = self.max as usize;
        if context.first_keys(&siblings, max)?.len() >= max {
            return Err(Rejection::TooMany.into());
        }
        let webhook = Webhook {
            id: self.id,
            organization,
            author: organizations::authors::current(context)?,
            url: self.settings.url,
            events: self.settings.events,
            description: self.settings.description,
            secret: self.secret,
            previous_secret: None,
            headers: self.headers,
            is_active: self.settings.is_active,
            disabled: None,
            ordering: self.settings.ordering,
            created: context.now,
        };
        webhook.record(context, CREATED);
        webhook.start(context)?;
        context.put::<WebhookOwner>((owner, webhook.id), &WebhookOwner(webhook.id))?;
        webhook.save(context)?;
        Ok(webhook)
    }
}

impl Command for Update {
    const NAME: &'static str = "webhooks.update";
    type Reply = Webhook;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Webhook, ApplyError> {
        let mut webhook = Webhook::managed(context, self.id)?;
        let disabled = Webhook { is_active: false, ..webhook.clone() };
        let Changes { url, events, description, is_active, ordering } = self.changes;
        // Otherwise the principal could redirect or widen the replay of somebody else.
        if (url.is_some() || events.is_some()) && !allows_history(context)? {
            delivery::end_replay(context, webhook.id)?;
        }
        if let Some(url) = url.filter(|url| *url != webhook.url) {
            choose_receiver(context, webhook.id)?;
            (webhook.url, webhook.author) = (url, organizations::authors::current(context)?);
            // Otherwise the principal could read the values at a receiver of its own.
            webhook.headers.clear();
        }
        if self.headers.as_ref().is_some_and(|headers| !headers.is_empty()) {
            // The headers of a member must not reach a private network.
            webhook.author = webhook.author.or(organizations::authors::current(context)?);
        }
        webhook.headers = self.headers.unwrap_or(webhook.headers);
        webhook.events = events.unwrap_or(webhook.events);
        webhook.description = description.unwrap_or(webhook.description);
        webhook.ordering = ordering.unwrap_or(webhook.ordering);
        if let Some(secret) = self.secret {
            webhook.replace_secret(context, secret)?;
            webhook.previous_secret = None;
        }
        let was_active = webhook.is_active;
        webhook.is_active = is_active.unwrap_or(was_active);
        webhook.disabled = webhook.disabled.filter(|_| !webhook.is_active);
        if is_active != Some(false) || webhook != disabled {
            context.require_feature(Feature::EventDelivery)?;
        }
        webhook.record(context, UPDATED);
        if context.version()? < 4 {
            v3::switch(context, &webhook, was_active)?;
        } else {
            webhook.resume(context, &Webhook { is_active: was_active, ..disabled })?;
        }
        webhook.save(context)?;
        Ok(webhook)
    }
}

impl Command for RotateSecret {
    const NAME: &'static str = "webhooks.rotate_secret";
    type Reply = Webhook;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Webhook, ApplyError> {
        let mut webhook = Webhook::managed(context, self.id)?;
        context.require_feature(Feature::EventDelivery)?;
        context.record_author::<Webhook>(self.id, Ending::listed("webhook", self.id))?;
        let expires = context.now.after_ms(self.grace_ms);
        let secret = webhook.replace_secret(context, self.secret)?;
        webhook.previous_secret = Some((secret, expires));
        webhook.record(context, UPDATED);
        webhook.save(context)?;
        Ok(webhook)
    }
}

impl Command for Delete {
    const NAME: &'static str = "webhooks.delete";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let webhook = Webhook::managed(context, self.id)?;
        webhook.record(context, DELETED);
        webhook.remove_records(context)
    }
}
