//! Management of webhooks. A request manages those of the organization that it has selected, or all of the tenant.

use std::time::Duration;

use janua_actors::error::RequestError;
use janua_actors::proposal::PreparedCommand;
use janua_actors::request::context::Context;
use janua_base::ids::EventId;
use janua_base::secret::Secret;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Event;
use janua_state::frame::level::Level;
use janua_state::frame::limits::Exhausted;
use janua_state::frame::pagination::{Page, PageRequest};
use janua_state::identity::audit;
use janua_webhooks_state::{
    AttemptResult, Changes, Delivery, DeliveryId, DeliveryState, Health, Redeliver, ReplayEvents,
    RotateSecret, Settings, Webhook, WebhookId, may_read_history,
};
use serde_json::{Value, json};

use crate::signature::{self, Secrets};
use crate::{GivenSecrets, Webhooks};

/// Time for which deliveries are also signed with the old secret after a rotation.
const GRACE: Duration = Duration::from_secs(24 * 3600);

/// Maximum difference between the timestamp of a verified delivery and the present time, as in the SDKs.
const TOLERANCE: Duration = Duration::from_secs(5 * 60);

/// Name of the event that a test sends.
const TEST: &str = "webhook.test";

/// The reason for which no test event was sent.
#[derive(Debug)]
pub enum TestError {
    /// The webhook has reached its limit of requests.
    Exhausted(Exhausted<&'static str>),
    /// Deliveries are paused after a restore.
    Paused,
    Request(RequestError),
}

impl From<RequestError> for TestError {
    fn from(error: RequestError) -> Self {
        Self::Request(error)
    }
}

impl Webhooks {
    /// Creates a webhook. Returns it with its secret.
    pub async fn create(
        &self,
        context: &Context,
        settings: Settings,
        given: GivenSecrets,
    ) -> Result<(Webhook, Secret), RequestError> {
        let max = self.max_webhooks(context);
        let created = self.tenant.propose_with(context, async {
            let (create, secret) = self.prepare_create(context, settings, given).await?;
            Ok(PreparedCommand::new(&create)?.with_secrets(secret))
        });
        created.await.map_err(|error| too_many(error, max))?.with_secrets()
    }

    /// Changes a webhook.
    pub async fn update(
        &self,
        context: &Context,
        id: WebhookId,
        changes: Changes,
        given: GivenSecrets,
    ) -> Result<Webhook, RequestError> {
        let updated = self.tenant.propose_with(context, async {
            let before = self.get(context, id).await?;
            PreparedCommand::new(&self.prepare_update(context, &before, changes, given).await?)
        });
        Ok(updated.await?.reply)
    }

    /// Replaces the secret of a webhook. Deliveries are signed with both for 24 hours.
    pub async fn rotate_secret(
        &self,
        context: &Context,
        id: WebhookId,
    ) -> Result<(Webhook, Secret), RequestError> {
        let rotated = self.tenant.propose_with(context, async {
            let clock = &self.tenant.node().clock;
            let cached = self.tenant.cached().await?;
            let secret = signature::generate(&clock.random());
            let encrypted = cached.encrypt_secret(clock.random(), &id.secret_context(), &secret)?;
            let rotate = RotateSecret { id, secret: encrypted, grace_ms: GRACE.as_millis() as u64 };
            Ok(PreparedCommand::new(&rotate)?.with_secrets(secret))
        });
        rotated.await?.with_secrets()
    }

    /// Adds its health to a webhook.
    pub async fn with_health(&self, webhook: Webhook) -> Result<(Webhook, Health), RequestError> {
        // The last deliveries may not be recorded yet.
        self.flush().await;
        let records = self.tenant.read().await?;
        let health = webhook.health(&self.tenant.view(&records))?;
        Ok((webhook, health))
    }

    /// Lists the webhooks, oldest first. Their health is a scan for the party that has requested it.
    pub async fn list(
        &self,
        context: &Context,
        request: &PageRequest,
    ) -> Result<Page<(Webhook, Health)>, RequestError> {
        self.flush().await;
        let tenant = self.tenant.clone();
        let records = self.tenant.read().await?;
        let selected = context.authorization.organization;
        let page = Webhook::page(&tenant.view(&records), selected, request)?;
        let read = move || {
            page.try_filter_map(|webhook| {
                let health = webhook.health(&tenant.view(&records))?;
                Ok(Some((webhook, health)))
            })
        };
        self.tenant.scan(self.tenant.payer(selected), read).await
    }

    /// Finds a webhook by its id.
    pub async fn get(&self, context: &Context, id: WebhookId) -> Result<Webhook, RequestError> {
        let records = self.tenant.read().await?;
        let found = self.tenant.view(&records).get::<Webhook>(id)?;
        let selected = context.authorization.organization;
        Ok(found.filter(|webhook| webhook.is_visible_in(selected)).ok_or(Rejection::NotFound)?)
    }

    /// Lists the failed deliveries of a webhook and the last successful ones, newest first. Returns each with its body,
    /// unless its event is no longer in the audit log, or the principal may not read past events.
    pub async fn deliveries(
        &self,
        context: &Context,
        id: WebhookId,
        request: &PageRequest,
    ) -> Result<Page<(Delivery, Option<Value>)>, RequestError> {
        let webhook = self.get(context, id).await?;
        // The last ones may not be recorded yet.
        self.flush().await;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        // Positions ascend, so those of newer deliveries are lower.
        let position = |delivery: &Delivery| delivery.id.as_bytes().map(|byte| !byte);
        let shows_events = may_read_history(&view, &context.authorization, self.now())?;
        Page::of(Delivery::recent(&view, id)?, request, position).try_filter_map(|mut delivery| {
            if delivery.event_type == TEST {
                let body = test_event(&webhook, delivery.event);
                return Ok(Some((delivery, Some(body))));
            }
            let event = if shows_events { view.get::<Event>(delivery.sequence)? } else { None };
            // The response may quote the event as it was sent.
            if event.as_ref().is_none_or(Event::is_erased)
                && let AttemptResult::Response { body, .. } = &mut delivery.last_attempt.result
            {
                body.clear();
            }
            let shown = event.and_then(|event| event.shown_to(webhook.organization));
            let body = shown.map(|event| self.tenant.event_payload(&event));
            Ok(Some((delivery, body)))
        })
    }

    /// Sends the event of a delivery again.
    pub async fn redeliver(
        &self,
        context: &Context,
        webhook: WebhookId,
        delivery: DeliveryId,
    ) -> Result<(), RequestError> {
        self.require_active(context, webhook).await?;
        self.flush().await;
        self.tenant.propose(context, Redeliver { webhook, delivery }).await
    }

    /// Sends the events of a time span again, in order.
    pub async fn replay_events(
        &self,
        context: &Context,
        webhook: WebhookId,
        from: Timestamp,
        to: Timestamp,
    ) -> Result<(), RequestError> {
        if to < from {
            return Err(RequestError::field("to", "must not be before `from`"));
        }
        self.require_active(context, webhook).await?;
        self.flush().await;
        let sequences = {
            let records = self.tenant.read().await?;
            self.tenant.view(&records).sequences_between(Some(from), Some(to))?
        };
        let after = sequences.start.saturating_sub(1);
        let last = sequences.end.saturating_sub(1);
        self.tenant.propose(context, ReplayEvents { webhook, after, last }).await
    }

    /// Sends a test event to a webhook at once, and returns the result with the body. The event is not in the audit log.
    pub async fn test(
        &self,
        context: &Context,
        id: WebhookId,
    ) -> Result<(Delivery, Value, Option<Level<&'static str>>), TestError> {
        let webhook = self.get(context, id).await?;
        if self.tenant.node().are_deliveries_paused(self.tenant.number()) {
            return Err(TestError::Paused);
        }
        let clock = &self.tenant.node().clock;
        let level = self.count(id).map_err(TestError::Exhausted)?;
        let (ms, random) = clock.id_bits();
        let (_, event_random) = clock.id_bits();
        let event = EventId::new(ms, event_random);
        let body = test_event(&webhook, event);
        let last_attempt = self.send(&webhook, event, body.to_string(), true).await?;
        let is_success = last_attempt.is_success();
        let delivery = Delivery {
            id: DeliveryId::new(ms, random),
            sequence: 0,
            event,
            event_type: TEST.into(),
            attempts: 1,
            state: if is_success { DeliveryState::Delivered } else { DeliveryState::Dead },
            holds_since: None,
            earlier_attempts: 0,
            last_attempt,
        };
        self.report((webhook.organization, id), None, vec![delivery.clone()]);
        Ok((delivery, body, level))
    }

    /// True if the signature of a received delivery is valid and recent. An old one may come from a recording.
    pub async fn verify(
        &self,
        context: &Context,
        id: WebhookId,
        signature: &str,
        timestamp: u64,
        payload: &str,
    ) -> Result<bool, RequestError> {
        let webhook = self.get(context, id).await?;
        let now = self.now();
        let secrets = Secrets::decrypt(&self.tenant.encryption_key().await?, &webhook, now)?;
        let is_recent = now.unix_seconds().abs_diff(timestamp) <= TOLERANCE.as_secs();
        Ok(is_recent && secrets.verify(signature, timestamp, payload))
    }

    async fn require_active(&self, context: &Context, id: WebhookId) -> Result<(), RequestError> {
        if self.get(context, id).await?.is_active {
            Ok(())
        } else {
            Err(RequestError::field("webhookId", "the webhook is not active"))
        }
    }
}

/// Creates the body of a test event.
fn test_event(webhook: &Webhook, event: EventId) -> Value {
    json!({
        "id": event.to_string(),
        "type": TEST,
        "data": { "object": { "id": webhook.id.to_string() } },
        "organizationId": webhook.organization.map(|id| id.to_string()),
        "timestamp": event.time().to_string(),
        "apiVersion": audit::API_VERSION,
    })
}

fn too_many(error: RequestError, max: u32) -> RequestError {
    match error {
        RequestError::Rejected(Rejection::TooMany, _) => {
            RequestError::field("url", format!("the maximum number of webhooks ({max}) is reached"))
        }
        error => error,
    }
}
