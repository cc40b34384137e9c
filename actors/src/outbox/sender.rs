//! Sender of a node's messages.
//!
//! It sends the messages in the outboxes of all tenants whose shards this node leads, at least once
//! each. It is notified when a message is committed. It reads an outbox when the node becomes
//! leader of the shard, and never polls. Its state can be read again from the records.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use janua_base::ids::{ShardId, TenantNumber};
use janua_base::payer::{Party, Payer};
use janua_base::task::{self, Task};
use janua_base::timestamp::Timestamp;
use janua_state::frame::outbox::{Channel, MessageAddress, Urgency};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::oneshot;

use super::delivery::{Deliveries, DeliveryResult};
use super::queue::{Queue, Receiver};
use crate::error::RequestError;
use crate::mail::Rendered;
use crate::runtime::LocalNode;

/// Delay before an outbox is read again after an error.
const LOOK_AGAIN: Duration = Duration::from_secs(1);

/// Message to the sender.
pub(crate) enum OutboxSenderMessage {
    /// A message was committed to the outbox of a shard that this node may lead.
    Added(MessageAddress),
    /// The outboxes of a shard may contain unknown messages: of earlier leaders, or of a tenant that has arrived or is
    /// reactivated.
    ReadOutboxes(ShardId),
    /// Messages that were found in the outboxes of a shard.
    OutboxRead(Vec<MessageAddress>),
    /// A message may be due.
    SendDue,
    /// An attempt has ended with this result.
    DeliveryEnded(MessageAddress, DeliveryResult),
    /// Requests the number of mails that this node still has to send.
    CountMails(oneshot::Sender<u64>),
}

/// Local message: it is never sent to other nodes.
impl ractor::Message for OutboxSenderMessage {}

/// Actor that sends the messages of a node.
pub(crate) struct OutboxSender;

pub(crate) struct State {
    node: Arc<LocalNode>,
    deliveries: Arc<Deliveries>,
    queues: HashMap<Receiver, Queue>,
    /// Time of the next scheduled check.
    next_look: Option<Timestamp>,
    _watches: Vec<Task>,
}

impl Actor for OutboxSender {
    type Msg = OutboxSenderMessage;
    type State = State;
    type Arguments = Arc<LocalNode>;

    async fn pre_start(
        &self,
        myself: ActorRef<OutboxSenderMessage>,
        node: Arc<LocalNode>,
    ) -> Result<State, ActorProcessingErr> {
        let mut watches = Vec::new();
        for shard in node.shards.iter() {
            let id = shard.id();
            let sender = myself.clone();
            watches.push(shard.watch_work(move |leads| {
                !leads || sender.cast(OutboxSenderMessage::ReadOutboxes(id)).is_ok()
            }));
        }
        *node.outbox_sender.write() = Some(myself);
        let deliveries = Arc::new(Deliveries::new(node.clone()));
        let queues = HashMap::new();
        Ok(State { node, deliveries, queues, next_look: None, _watches: watches })
    }

    async fn handle(
        &self,
        myself: ActorRef<OutboxSenderMessage>,
        message: OutboxSenderMessage,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            OutboxSenderMessage::Added(message) if message.channel == Channel::Stored => {
                state.log_stored_mail(message).await;
            }
            OutboxSenderMessage::Added(message) => state.add(message),
            OutboxSenderMessage::ReadOutboxes(shard) => state.scan_outboxes(shard, &myself),
            OutboxSenderMessage::OutboxRead(messages) => {
                messages.into_iter().for_each(|message| state.add(message));
            }
            OutboxSenderMessage::CountMails(reply) => {
                let mails =
                    state.queues.get(&Receiver::MailServer).into_iter().flat_map(Queue::messages);
                let _ = reply.send(mails.filter(|mail| state.leads(mail.tenant)).count() as u64);
            }
            OutboxSenderMessage::SendDue => state.next_look = None,
            OutboxSenderMessage::DeliveryEnded(message, result) => {
                state.record_result(message, result);
            }
        }
        state.send_due(&myself);
        Ok(())
    }
}

impl State {
    /// Adds a message to the share of its payer. No mail of an organization is urgent.
    fn add(&mut self, message: MessageAddress) {
        if self.leads(message.tenant) {
            let MessageAddress { tenant, payer, urgency, .. } = message;
            let payer = match payer {
                Party::Organization(id) => self.node.payer_of(tenant, id).in_background(),
                party => Payer::new(tenant, party),
            };
            let payer = if urgency == Urgency::Urgent { payer } else { payer.in_background() };
            self.queues.entry(message.into()).or_default().add(payer, message);
        }
    }

    fn leads(&self, tenant: TenantNumber) -> bool {
        self.node.shards.of(tenant).is_leader()
    }

    /// Reads the outboxes of a shard in a separate task, so that the mailbox is not blocked.
    fn scan_outboxes(&self, shard: ShardId, myself: &ActorRef<OutboxSenderMessage>) {
        let deliveries = self.deliveries.clone();
        let myself = myself.clone();
        let scan = async move { deliveries.waiting(shard).await };
        let scan = task::named("outbox scan").spawn_reporting(scan, move |end| {
            match end.map_err(RequestError::from).flatten() {
                Ok(found) => {
                    let _ = myself.cast(OutboxSenderMessage::OutboxRead(found));
                }
                Err(error) => {
                    tracing::debug!(%shard, %error, "an outbox could not be read");
                    myself.send_after(LOOK_AGAIN, move || OutboxSenderMessage::ReadOutboxes(shard));
                }
            }
        });
        scan.detach();
    }

    fn record_result(&mut self, message: MessageAddress, result: DeliveryResult) {
        let Some(queue) = self.queues.get_mut(&message.into()) else { return };
        let now = self.node.clock.now();
        let MessageAddress { id, channel, .. } = message;
        match result {
            DeliveryResult::Sent => queue.succeed(message),
            DeliveryResult::Gone => queue.remove(message),
            // Only the first of many failures is logged as a warning.
            DeliveryResult::Failed(reason) if queue.fail(message, now) => {
                tracing::warn!(%id, ?channel, reason, "a message could not be sent and is tried again");
            }
            DeliveryResult::Postponed(reason) if queue.postpone(message, now) => {
                let tenant = message.tenant;
                tracing::warn!(%id, %tenant, reason, "the mail server works, but has not accepted a mail, which is tried again");
            }
            DeliveryResult::Failed(reason) | DeliveryResult::Postponed(reason) => {
                tracing::debug!(%id, ?channel, reason, "a message could not be sent either");
            }
        }
    }

    /// Sends the messages that are due, and schedules the next check.
    fn send_due(&mut self, myself: &ActorRef<OutboxSenderMessage>) {
        let now = self.node.clock.now();
        for queue in self.queues.values_mut() {
            while let Some(message) = queue.start_next(now) {
                if !self.node.shards.of(message.tenant).is_leader() {
                    queue.remove(message);
                    continue;
                }
                let deliveries = self.deliveries.clone();
                let myself = myself.clone();
                let name =
                    if message.channel == Channel::Sms { "SMS delivery" } else { "mail delivery" };
                let send = async move { deliveries.send(message).await };
                let delivery = task::named(name).spawn_reporting(send, move |end| {
                    let result =
                        end.unwrap_or_else(|error| DeliveryResult::Failed(error.to_string()));
                    let _ = myself.cast(OutboxSenderMessage::DeliveryEnded(message, result));
                });
                delivery.detach();
            }
        }
        self.queues.retain(|_, queue| !queue.is_empty());
        if let Some(next) = self.queues.values().filter_map(Queue::next_attempt).min()
            && self.next_look.is_none_or(|look| look > next)
        {
            self.next_look = Some(next);
            myself.send_after(next.since(now), || OutboxSenderMessage::SendDue);
        }
    }

    /// Logs a mail that was stored instead of sent.
    ///
    /// Invariant: a mail's link is logged only if no mail is sent and the cluster has a loopback address, as
    /// in development. Anywhere else, a reader of the log could take over accounts with reset links. The link
    /// of an administrator is never logged.
    async fn log_stored_mail(&self, message: MessageAddress) {
        if !self.leads(message.tenant) {
            return;
        }
        let logs_link = self.node.mail.logs_links && message.tenant != TenantNumber::CLUSTER;
        match self.deliveries.stored_mail(message).await {
            Ok(Some(Rendered { to, subject, link, .. })) if logs_link => {
                tracing::info!(to, subject, link, "a mail is kept for /admin/outbox");
            }
            Ok(Some(Rendered { to, subject, .. })) => {
                tracing::info!(to, subject, "a mail is kept for /admin/outbox");
            }
            Ok(None) => {}
            Err(error) => tracing::debug!(%error, "a stored mail could not be read"),
        }
    }
}
