//! Delivery of one message: it is read, sent to its receiver, and removed from the outbox.

use std::sync::Arc;
use std::time::Duration;

use janua_base::caches;
use janua_base::ids::{ShardId, TenantNumber};
use janua_services::smtp::{Connections, SmtpError};
use janua_state::frame::command::Command;
use janua_state::frame::outbox::{Channel, Message, MessageAddress, Remove};
use janua_state::frame::view::View;
use quick_cache::sync::Cache;

use super::failures::{failed_mail, report_receiver};
use super::queue::SLOTS;
use super::text_message;
use crate::error::RequestError;
use crate::mail::{Rendered, TenantMailer};
use crate::request::context::Context;
use crate::runtime::LocalNode;
use crate::tenant::{CachedTenant, TenantInner, TenantRef};

/// Maximum number of cached tenants. The cache avoids decrypting a tenant's keys for each message.
const MAX_TENANTS: usize = 1000;

/// Delay before another attempt to record the result of a delivery.
const RECORD_AGAIN: Duration = Duration::from_millis(200);

impl From<RequestError> for SmtpError {
    /// The message could not be read.
    fn from(error: RequestError) -> Self {
        Self::Temporary(error.to_string())
    }
}

/// Result of an attempt to send a message.
#[derive(Debug, PartialEq, Eq)]
pub enum DeliveryResult {
    /// The receiver accepted the message, or rejected it permanently.
    Sent,
    /// The message is no longer in the outbox, or another node must send it.
    Gone,
    /// The attempt must be repeated, for this reason.
    Failed(String),
    /// The attempt must be repeated for this reason, although the receiver works.
    Postponed(String),
}

/// Shared state of all deliveries.
pub struct Deliveries {
    node: Arc<LocalNode>,
    tenants: Arc<Cache<TenantNumber, TenantRef>>,
    /// Connections to the mail server, if there is one.
    mail_server: Option<Connections>,
}

impl Deliveries {
    pub fn new(node: Arc<LocalNode>) -> Self {
        let mail_server = node.mail.relay.as_ref().map(|relay| relay.connections(SLOTS));
        Self {
            node,
            tenants: caches::counted("outbox_tenants", Cache::new(MAX_TENANTS), Cache::len),
            mail_server,
        }
    }

    /// Sends one message, if it is still in the outbox.
    pub async fn send(&self, address: MessageAddress) -> DeliveryResult {
        self.node.wait_until_deliveries_resume(TenantNumber::CLUSTER).await;
        let (tenant, message) = match self.read(address).await {
            Ok(Some(found)) => found,
            Ok(None) => return DeliveryResult::Gone,
            Err(error) => return DeliveryResult::Failed(error.to_string()),
        };
        if message.expires <= self.node.clock.now() {
            return DeliveryResult::Gone;
        }
        // Invariant: one read of the settings selects both the mail server and the sender address. A tenant
        // may choose any sender for its own server. With two reads, a change in between could send that
        // address through the shared server.
        let cached = match tenant.cached().await {
            // It must not occupy a place in the queue. The end of the pause adds it again.
            Ok(cached) if cached.suspension.is_some() || cached.is_paused => {
                return DeliveryResult::Gone;
            }
            Ok(cached) => cached,
            Err(error) => return DeliveryResult::Failed(error.to_string()),
        };
        let sent = match (message.channel, &self.mail_server) {
            (Channel::Mail, _) if cached.settings.mail.has_own_delivery() => {
                send_own_mail(&tenant, &cached, &message).await
            }
            (Channel::Mail, Some(server)) => {
                self.send_mail(&tenant, &cached, &message, server).await
            }
            (Channel::Sms, _) => text_message::send(&tenant, &message).await,
            (Channel::Mail | Channel::Stored, _) => return DeliveryResult::Gone,
        };
        report_receiver(&tenant, &cached, message.channel, sent.as_ref().err()).await;
        if let Err(error) = &sent
            && let Some(failed) = failed_mail(&tenant, &cached, &message, error)
            && !record(&tenant, failed).await
        {
            return DeliveryResult::Gone;
        }
        match sent {
            Ok(()) => count(message.channel, "sent"),
            Err(SmtpError::Permanent(reason)) => {
                count(message.channel, "refused");
                tracing::warn!(id = %message.id, reason, "a message was rejected permanently and is not sent");
            }
            Err(SmtpError::SenderRejected(reason)) => {
                count(message.channel, "sender_rejected");
                return DeliveryResult::Failed(reason);
            }
            Err(SmtpError::OwnSender(reason)) => {
                count(message.channel, "sender_rejected");
                return DeliveryResult::Postponed(reason);
            }
            Err(SmtpError::Deferred(reason)) => {
                count(message.channel, "deferred");
                return DeliveryResult::Postponed(reason);
            }
            Err(SmtpError::Temporary(reason)) => {
                count(message.channel, "delayed");
                return DeliveryResult::Failed(reason);
            }
        }
        let remove = Remove { channel: message.channel, id: message.id };
        if record(&tenant, remove).await { DeliveryResult::Sent } else { DeliveryResult::Gone }
    }

    /// Sends a mail to the server, and records whether the server accepts mails.
    async fn send_mail(
        &self,
        tenant: &TenantRef,
        cached: &CachedTenant,
        message: &Message,
        server: &Connections,
    ) -> Result<(), SmtpError> {
        let mail = tenant.rendered_with(cached, message).await?;
        tracing::debug!(id = %message.id, "sending a mail");
        let sent = server.send(mail.for_smtp(message.id, message.created)).await;
        if let Err(SmtpError::SenderRejected(reason) | SmtpError::Temporary(reason)) = &sent
            && cached.settings.mail.from != self.node.defaults.mail.from
            && server.accepts_session().await
        {
            return Err(SmtpError::OwnSender(reason.clone()));
        }
        self.node.mail_health.record(&sent, self.node.clock.now());
        sent.map(drop)
    }

    /// Reads and renders a mail that was stored instead of sent.
    pub async fn stored_mail(
        &self,
        address: MessageAddress,
    ) -> Result<Option<Rendered>, RequestError> {
        match self.read(address).await? {
            Some((tenant, mail)) => tenant.rendered(&mail).await.map(Some),
            None => Ok(None),
        }
    }

    /// Lists all messages that wait in the outboxes of a shard. The tenants come from the shard itself,
    /// because this node's replica of the cluster's records may lag behind.
    pub async fn waiting(&self, shard: ShardId) -> Result<Vec<MessageAddress>, RequestError> {
        let no_such_shard = || RequestError::unavailable(format!("there is no shard {shard}"));
        let shard = self.node.shards.get(shard).ok_or_else(no_such_shard)?;
        let records = shard.read().await?;
        let mut found = Vec::new();
        for tenant in View::new(&records, TenantNumber::CLUSTER).senders_here()? {
            for channel in [Channel::Mail, Channel::Sms] {
                let messages = View::new(&records, tenant).list::<Message>(channel)?;
                found.extend(messages.iter().map(|message| message.address(tenant)));
            }
        }
        Ok(found)
    }

    /// Reads a message with its tenant, if both exist.
    async fn read(
        &self,
        address: MessageAddress,
    ) -> Result<Option<(TenantRef, Message)>, RequestError> {
        let MessageAddress { tenant: number, channel, id, .. } = address;
        let records = self.node.shards.read(number).await?;
        let view = View::new(&records, number);
        let Some(message) = view.get::<Message>((channel, id))? else { return Ok(None) };
        if let Some(tenant) = self.tenants.get(&number) {
            return Ok(Some((tenant, message)));
        }
        let Some(record) = view.tenant()? else { return Ok(None) };
        let tenant = TenantRef(TenantInner::new(record.id, number, self.node.clone()));
        self.tenants.insert(number, tenant.clone());
        Ok(Some((tenant, message)))
    }
}

/// Sends a mail to the tenant's own receiver.
async fn send_own_mail(
    tenant: &TenantRef,
    cached: &CachedTenant,
    message: &Message,
) -> Result<(), SmtpError> {
    let mail = tenant.rendered_with(cached, message).await?;
    TenantMailer::of(tenant).send(cached, &mail, message.id, message.created).await?;
    Ok(())
}

fn count(channel: Channel, outcome: &'static str) {
    let channel = if channel == Channel::Sms { "sms" } else { "mail" };
    metrics::counter!("janua_messages_total", "channel" => channel, "outcome" => outcome)
        .increment(1);
}

/// Records the result of a delivery. Retries until it succeeds, and returns false if another node leads the shard.
/// That node may send the message a second time.
async fn record(tenant: &TenantRef, result: impl Command<Reply = ()> + Clone) -> bool {
    while tenant.shard().is_leader() {
        match tenant.propose(&Context::system(), result.clone()).await {
            Ok(()) => return true,
            Err(error) => tracing::debug!(%error, "the result of a delivery was not recorded"),
        }
        tokio::time::sleep(RECORD_AGAIN).await;
    }
    false
}
