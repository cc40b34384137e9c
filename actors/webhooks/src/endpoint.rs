//! Actor of one webhook. It sends the tenant's events one at a time, in the order of the audit log. A stored cursor
//! marks its position in that log, so a new leader can continue from there.
//!
//! Invariant: before each request, the actor reads the webhook again as the leader of the shard. Otherwise a
//! deleted or disabled webhook would still receive events, and a former leader would keep sending beside the new
//! one.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::SeqCst;
use std::time::{Duration, Instant};

use janua_actors::error::RequestError;
use janua_base::codec;
use janua_base::ids::{EventId, OrganizationId};
use janua_base::timestamp::Timestamp;
use janua_engine::View as ShardView;
use janua_services::outbound::DeliveryRequest;
use janua_services::trace;
use janua_state::frame::event::Event;
use janua_webhooks_state::{
    Attempt, AttemptResult, Cursor, Delivery, DeliveryId, DeliveryReport, Webhook, WebhookId,
};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::task::AbortHandle;

use crate::Webhooks;
use crate::dispatcher::{DispatcherMessage, Owner};
use crate::progress::{Progress, Step, Upcoming};
use crate::signature::Secrets;

/// Time without events after which the actor stops.
const IDLE: Duration = Duration::from_secs(60);

/// Delay after an error, such as a missing quorum.
const ERROR_DELAY: Duration = Duration::from_secs(1);

/// Request duration above which an endpoint counts as slow. Slow endpoints use a separate pool, so that they cannot
/// delay the others.
const SLOW: Duration = Duration::from_secs(1);

/// Number of skipped events after which the cursor is stored without a delivery. Otherwise a webhook for a rare
/// event type would scan the same events again after each restart.
const MANY_SKIPPED: u64 = 1000;

/// Message to the actor of a webhook.
pub(crate) enum EndpointMessage {
    /// There may be new events. The dispatcher numbers its messages; see `State::last_message`.
    EventsWritten(u64),
    /// The webhook or one of its deliveries was changed, so the progress must be read again.
    WebhookChanged(u64),
    /// Performs the next action. The actor sends this to itself, and ignores it if the number is not the current
    /// `turn`.
    Continue(u64),
}

/// The message never leaves the node.
impl ractor::Message for EndpointMessage {}

pub(crate) struct Endpoint;

pub(crate) struct Arguments {
    pub webhooks: Webhooks,
    pub owner: Owner,
    pub webhook: WebhookId,
    pub dispatcher: ActorRef<DispatcherMessage>,
    /// True while `EventsWritten` waits in the mailbox. The dispatcher then sends no second one, so a slow endpoint
    /// cannot make the mailbox grow.
    pub is_notified: Arc<AtomicBool>,
}

pub(crate) struct State {
    arguments: Arguments,
    progress: Option<Progress>,
    /// Position of the cursor that was last reported for storage.
    reported: u64,
    /// True if the last request has failed or was slow.
    is_slow: bool,
    /// Number of the dispatcher's last message. An idle actor sends it back, so that the dispatcher does not stop
    /// an actor to which it has just sent new work.
    last_message: u64,
    /// Number of the last `Continue`.
    turn: u64,
    timer: Option<Timer>,
}

/// A delayed message, which is cancelled on drop.
struct Timer(AbortHandle);

impl Drop for Timer {
    fn drop(&mut self) {
        self.0.abort();
    }
}

/// Time of the next action.
enum Next {
    Now,
    At(Timestamp),
    /// After the next message of the dispatcher.
    Idle,
}

impl Actor for Endpoint {
    type Msg = EndpointMessage;
    type State = State;
    type Arguments = Arguments;

    async fn pre_start(
        &self,
        _: ActorRef<EndpointMessage>,
        arguments: Arguments,
    ) -> Result<State, ActorProcessingErr> {
        Ok(State {
            arguments,
            progress: None,
            reported: 0,
            is_slow: false,
            last_message: 0,
            turn: 0,
            timer: None,
        })
    }

    async fn handle(
        &self,
        myself: ActorRef<EndpointMessage>,
        message: EndpointMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            EndpointMessage::EventsWritten(number) => {
                // Clear the flag before reading. Otherwise an event written during the read would cause no message.
                state.arguments.is_notified.store(false, SeqCst);
                state.last_message = number;
            }
            EndpointMessage::WebhookChanged(number) => {
                state.last_message = number;
                state.progress = None;
            }
            EndpointMessage::Continue(turn) if turn != state.turn => return Ok(()),
            EndpointMessage::Continue(_) => {}
        }
        let next = state.act().await.unwrap_or_else(|error| {
            tracing::debug!(webhook = %state.arguments.webhook, %error, "the deliveries of a webhook are delayed");
            Next::At(state.now().after(ERROR_DELAY))
        });
        state.schedule(&next, &myself);
        Ok(())
    }
}

impl State {
    fn now(&self) -> Timestamp {
        self.arguments.webhooks.now()
    }

    fn schedule(&mut self, next: &Next, myself: &ActorRef<EndpointMessage>) {
        self.turn += 1;
        let turn = self.turn;
        self.timer = match next {
            Next::Now => {
                let _ = myself.cast(EndpointMessage::Continue(turn));
                None
            }
            Next::At(time) => {
                let delay = time.since(self.now());
                let timer = myself.send_after(delay, move || EndpointMessage::Continue(turn));
                Some(Timer(timer.abort_handle()))
            }
            Next::Idle => {
                let Arguments { owner, webhook, dispatcher, .. } = &self.arguments;
                let owner = *owner;
                let webhook = *webhook;
                let last = self.last_message;
                let idle = move || DispatcherMessage::EndpointIdle(owner, webhook, last);
                Some(Timer(dispatcher.send_after(IDLE, idle).abort_handle()))
            }
        };
    }

    /// Performs the next action. It sends at most one request, so the actor sees a change of the webhook before the
    /// next one.
    async fn act(&mut self) -> Result<Next, RequestError> {
        let tenant = self.arguments.webhooks.tenant.clone();
        // Deliveries pause, for example, while the tenant is suspended and after a restore.
        tenant.node().wait_until_deliveries_resume(tenant.number()).await;
        let mut progress = match self.progress.take() {
            Some(progress) => progress,
            None => self.load().await?,
        };
        let records = tenant.read().await?;
        let webhook = tenant.view(&records).get::<Webhook>(self.arguments.webhook)?;
        let next = match webhook.filter(|webhook| webhook.is_active) {
            Some(webhook) => self.act_for(&webhook, &mut progress, &records).await,
            None => Ok(Next::Idle),
        };
        self.progress = Some(progress);
        next
    }

    /// Reads the stored progress. It writes the pending reports first, because an outdated cursor would send events
    /// twice.
    async fn load(&mut self) -> Result<Progress, RequestError> {
        let Arguments { webhooks, webhook, .. } = &self.arguments;
        let tenant = &webhooks.tenant;
        webhooks.flush().await;
        if webhooks.deliveries.reports.has_pending(tenant.number(), *webhook) {
            return Err(RequestError::unavailable(
                "the progress of the webhook is not written yet",
            ));
        }
        let records = tenant.read().await?;
        let progress = Progress::load(&tenant.view(&records), *webhook)?;
        self.reported = progress.live.position();
        Ok(progress)
    }

    async fn act_for(
        &mut self,
        webhook: &Webhook,
        progress: &mut Progress,
        records: &ShardView,
    ) -> Result<Next, RequestError> {
        let tenant = self.arguments.webhooks.tenant.clone();
        let step = progress.step(webhook.ordering, self.now());
        let retried = match step {
            Step::Wait(until) => return Ok(Next::At(until)),
            Step::Retry(delivery) => Some(delivery),
            Step::Proceed => None,
        };
        if let Some(delivery) = retried {
            let event = tenant.view(records).get::<Event>(delivery.sequence)?;
            let Some(event) = event.and_then(|event| event.shown_to(webhook.organization)) else {
                // The event has left the audit log, or is no longer visible to the webhook's organization.
                let ended = progress.give_up(delivery);
                self.report(progress, vec![ended]);
                return Ok(Next::Now);
            };
            if let Some(wait) = self.count() {
                return Ok(wait);
            }
            let last_attempt = self.send(webhook, &event).await?;
            self.record(progress, Delivery { last_attempt, ..delivery });
            return Ok(Next::Now);
        }
        // No retry is due, so continue with an event that has not been sent yet.
        let (event, is_replayed) = match self.next_event(webhook, progress, records)? {
            (Upcoming::Event(event), is_replayed) => (event, is_replayed),
            (Upcoming::Skipped, _) => return Ok(Next::Now),
            (Upcoming::Nothing, _) => {
                return Ok(progress.next_retry().map_or(Next::Idle, Next::At));
            }
        };
        if let Some(wait) = self.count() {
            return Ok(wait);
        }
        let attempt = self.send(webhook, &event).await?;
        let delivery =
            progress.advance(tenant.new_id(DeliveryId::new), &event, is_replayed, attempt);
        self.record(progress, delivery);
        Ok(Next::Now)
    }

    /// Finds the next event, and returns true with it if it belongs to a replay. New events come first, so that a
    /// long replay does not delay them.
    fn next_event(
        &mut self,
        webhook: &Webhook,
        progress: &mut Progress,
        records: &ShardView,
    ) -> Result<(Upcoming, bool), RequestError> {
        let view = self.arguments.webhooks.tenant.view(records);
        match progress.live.next(&view, webhook)? {
            Upcoming::Nothing => {}
            upcoming => {
                if progress.live.position() >= self.reported + MANY_SKIPPED {
                    self.report(progress, Vec::new());
                }
                return Ok((upcoming, false));
            }
        }
        let replay = progress.replay.as_mut().map(|(_, lane)| lane);
        let Some(replay) = replay.filter(|lane| !lane.is_finished()) else {
            return Ok((Upcoming::Nothing, false));
        };
        match replay.next(&view, webhook)? {
            Upcoming::Nothing => {
                // The audit log no longer contains the last events.
                replay.finish();
                self.report(progress, Vec::new());
                Ok((Upcoming::Nothing, true))
            }
            upcoming => Ok((upcoming, true)),
        }
    }

    /// Counts a request against the webhook's rate limit. At the limit, returns the time of the next allowed
    /// request.
    fn count(&self) -> Option<Next> {
        let exhausted = self.arguments.webhooks.count(self.arguments.webhook).err()?;
        Some(Next::At(self.now().after(exhausted.retry_after)))
    }

    async fn send(&mut self, webhook: &Webhook, event: &Event) -> Result<Attempt, RequestError> {
        tracing::debug!(webhook = %webhook.id, event = %event.id, "sending an event");
        let webhooks = &self.arguments.webhooks;
        let body = webhooks.tenant.event_payload(event).to_string();
        let cause = webhooks.tenant.node().recent_traces.of_event(webhooks.tenant.number(), event);
        let attempt =
            trace::scope(cause, webhooks.send(webhook, event.id, body, self.is_slow)).await?;
        self.is_slow = !attempt.is_success() || u128::from(attempt.duration_ms) > SLOW.as_millis();
        Ok(attempt)
    }

    fn record(&mut self, progress: &mut Progress, delivery: Delivery) {
        let retries = &self.arguments.webhooks.deliveries.options.retries;
        let delivery = progress.record(delivery, retries);
        self.report(progress, vec![delivery]);
    }

    fn report(&mut self, progress: &Progress, deliveries: Vec<Delivery>) {
        let Arguments { webhooks, owner, webhook, .. } = &self.arguments;
        webhooks.report((owner.organization, *webhook), Some(progress.cursor()), deliveries);
        self.reported = progress.live.position();
    }
}

impl Webhooks {
    /// Queues the cursor and the delivery records of a webhook for storage.
    ///
    /// The records of an organization's webhook count against that organization's write budget. Beyond the budget
    /// they are dropped, so that one organization cannot fill the disk. The cursor is stored in any case.
    pub(crate) fn report(
        &self,
        (organization, webhook): (Option<OrganizationId>, WebhookId),
        cursor: Option<Cursor>,
        mut deliveries: Vec<Delivery>,
    ) {
        let tenant = self.tenant.number();
        let mut has_lost_failure = false;
        if let Some(id) = organization.filter(|_| !deliveries.is_empty())
            && !self
                .tenant
                .take_budget(id, codec::encode(&deliveries).map_or(0, |bytes| bytes.len()))
        {
            has_lost_failure = deliveries.drain(..).any(|one| !one.last_attempt.is_success());
        }
        self.deliveries.reports.add(DeliveryReport {
            tenant,
            webhook,
            cursor,
            deliveries,
            has_lost_failure,
        });
    }

    /// Signs a body and sends it to a webhook. A failed request is an `Attempt` too; an error means that nothing
    /// was sent.
    pub(crate) async fn send(
        &self,
        webhook: &Webhook,
        event: EventId,
        body: String,
        is_slow: bool,
    ) -> Result<Attempt, RequestError> {
        let client = &self.deliveries.client;
        let _slot = client.slot(self.tenant.payer(webhook.organization), is_slow).await?;
        let at = self.now();
        let key = self.tenant.encryption_key().await?;
        let secrets = Secrets::decrypt(&key, webhook, at)?;
        let mut headers = crate::headers::decrypt(&key, webhook)?;
        headers.extend(secrets.headers(event, at.unix_seconds(), &body)?);
        let url = webhook.url.clone();
        let started = Instant::now();
        let request =
            DeliveryRequest { url: url.clone(), source: webhook.url_source(), headers, body };
        let result = match client.deliver(request).await {
            Ok((status, body)) => AttemptResult::Response { status, body },
            Err(error) => AttemptResult::Error(error.to_string()),
        };
        let duration_ms = u64::try_from(started.elapsed().as_millis()).unwrap_or(u64::MAX);
        let attempt = Attempt { at, url, duration_ms, result };
        let outcome = if attempt.is_success() { "delivered" } else { "failed" };
        metrics::counter!("janua_webhook_deliveries_total", "outcome" => outcome).increment(1);
        Ok(attempt)
    }
}
