//! The outbox of a tenant: mails and text messages that wait to be sent. A message is written in the entry of its
//! cause. It is sent if and only if its cause has happened. It is encrypted, and removed once it was sent.
//!
//! Without a mail server, a mail is stored for a while so that the operator can read it.
//!
//! Invariant: by default, a message counts toward the limit of the party whose request has caused it, and
//! waits behind urgent mails. Otherwise a new command that declares nothing could let a user send unlimited
//! mail, and delay everybody's password resets.

mod failure;
mod own_delivery;

use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{MessageId, TenantNumber};
use janua_base::key_part::KeyPart;
use janua_base::network::Network;
use janua_base::payer::Party;
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

pub use self::failure::{FailedAttempt, MAIL_FAILED};
pub use self::own_delivery::OwnDelivery;
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, CommandType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::level::Bucket;
use crate::frame::limits::ActionLimit;
use crate::frame::notice::Notice;
use crate::frame::one_time_token::{OneTimeToken, TokenPayload};
use crate::frame::record::{Bound, Record};
use crate::frame::subject_index::Subject;
use crate::frame::{record, subject_index};

/// Registration of the outbox.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<Remove>()],
    records: &[
        RecordType::of::<Message>(),
        RecordType::of::<Length>(),
        RecordType::of::<OwnDelivery>(),
        RecordType::of::<PayerLength>(),
    ],
    ..Capability::EMPTY
};

/// Maximum number of messages of a tenant that may wait for one channel.
pub const MAX_WAITING: u32 = 10_000;

/// The part of the outbox that messages may fill unless they are urgent.
pub const MAX_WAITING_ORDINARY: u32 = 9_000;

/// The part of the outbox that mails of organizations may fill.
pub const MAX_WAITING_OF_ORGANIZATIONS: u32 = 8_000;

/// Maximum number of mails of a tenant that are stored to be read. The oldest one is removed first.
pub const MAX_STORED: u32 = 500;

/// Time for which a mail is stored to be read, in milliseconds.
const STORED_MS: u64 = 7 * 24 * 3_600_000;

/// The way of a message to its recipient. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Channel {
    /// The mail server.
    Mail,
    /// The webhook that sends the text messages of the tenant.
    Sms,
    /// None: there is no mail server, and the operator reads the mail.
    Stored,
}

impl KeyPart for Channel {
    fn append(&self, key: &mut Vec<u8>) {
        key.push(*self as u8);
    }
}

/// Recipient and content of a message. Append-only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// Content of the proposer, encrypted with the tenant's key.
    Encrypted(Encrypted),
    /// A mail that the state machine has written.
    Notice(Notice),
}

/// The party that pays for the messages of a command. In an organization, it is that for every principal.
fn payer(context: &ApplyContext<'_, '_>) -> Party {
    match (context.organization_id(), context.principal, context.address) {
        (Some(organization), ..) => Party::Organization(organization),
        (_, Principal::User { user, .. }, _) => Party::User(user),
        (_, Principal::Anonymous, Some(address)) => Party::Network(Network::of(address)),
        _ => Party::Backend,
    }
}

/// Rank of a message among those of its tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Urgency {
    /// The mail protects or recovers an account. It counts in no limit of a user.
    Urgent,
    Ordinary,
}

/// A message in the outbox.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// Id of the message. It is the same for all attempts, so that the recipient can ignore duplicates.
    pub id: MessageId,
    /// The way to its recipient.
    pub channel: Channel,
    /// Recipient and content.
    pub content: Content,
    pub payer: Party,
    pub urgency: Urgency,
    /// True for a mail that waits for the tenant's own receiver.
    pub has_own_delivery: bool,
    /// Time at which it was written.
    pub created: Timestamp,
    /// Time after which the message is no longer needed.
    pub expires: Timestamp,
    /// The last failed attempt to send a mail.
    pub failed_attempt: Option<FailedAttempt>,
}

impl Message {
    /// Address of the message in the outbox of a tenant.
    pub fn address(&self, tenant: TenantNumber) -> MessageAddress {
        let Self { channel, id, payer, urgency, has_own_delivery, .. } = *self;
        MessageAddress { tenant, channel, id, payer, urgency, has_own_delivery }
    }
}

impl Record for Message {
    const KIND: u16 = 67;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    const SINGLE_USE: bool = true;
    type Key<'a> = (Channel, MessageId);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }

    fn on_expiry(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        self.give_up(context, key)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, key: &[u8]) -> Result<(), ApplyError> {
        let Length(length) = length(context, self.channel)?;
        context.put::<Length>(self.channel, &Length(length.saturating_sub(1)))?;
        match length_of(context, self.payer)? {
            0 => {}
            1 => context.delete::<PayerLength>(self.payer),
            length => context.put(self.payer, &PayerLength(length - 1))?,
        }
        context.delete_key(key.to_vec());
        Ok(())
    }
}

/// The number of messages for a channel.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Length(pub u32);

impl Record for Length {
    const KIND: u16 = 68;
    const BOUND: Bound = Bound::Per("Message");
    const SINGLE_USE: bool = true;
    type Key<'a> = Channel;
}

/// The number of messages that a payer other than the tenant has caused. The record ends with the last of them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PayerLength(pub u32);

impl Record for PayerLength {
    const KIND: u16 = 130;
    const BOUND: Bound = Bound::Per("Message");
    const SINGLE_USE: bool = true;
    type Key<'a> = Party;
}

/// Address of a message in the outboxes of all tenants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct MessageAddress {
    pub tenant: TenantNumber,
    /// The way to its recipient.
    pub channel: Channel,
    pub id: MessageId,
    pub payer: Party,
    pub urgency: Urgency,
    /// True for a mail that waits for the tenant's own receiver.
    pub has_own_delivery: bool,
}

/// A message that a command may send.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutgoingMessage {
    pub id: MessageId,
    /// The way to its recipient.
    pub channel: Channel,
    /// Recipient and content, encrypted with the tenant's key.
    pub content: Encrypted,
    /// Time for which it is worth sending, in milliseconds.
    pub ttl_ms: u64,
    /// Limit of the messages that one user causes.
    pub user_rate: Rate,
}

/// A mail that contains a single-use token. The token expires with the mail.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TokenMail {
    pub token: SecretHash,
    pub mail: OutgoingMessage,
}

/// Removes a message that was sent, or that will never be.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Remove {
    /// The way to its recipient.
    pub channel: Channel,
    pub id: MessageId,
}

impl Command for Remove {
    const NAME: &'static str = "outbox.remove";
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let key = (self.channel, self.id);
        let Some(message) = context.get::<Message>(key)? else { return Ok(()) };
        message.remove(context, &record::key::<Message>(context.tenant, key))
    }
}

impl OutgoingMessage {
    /// Writes a mail into the outbox. `to` is the normalized address of its recipient.
    pub fn send(self, context: &mut ApplyContext<'_, '_>, to: &str) -> Result<(), ApplyError> {
        self.send_to(context, Subject::Address(to), Urgency::Ordinary)
    }

    /// Writes the message into the outbox. It is removed with its recipient.
    pub fn send_to(
        self,
        context: &mut ApplyContext<'_, '_>,
        to: Subject<'_>,
        urgency: Urgency,
    ) -> Result<(), ApplyError> {
        let Self { id, channel, content, ttl_ms, user_rate: rate } = self;
        if let (Party::User(user), Urgency::Ordinary) = (payer(context), urgency) {
            ActionLimit { bucket: Bucket::UserMessages, rate }.take(context, &user.to_string())?;
        }
        add(context, to, (channel, id), Content::Encrypted(content), ttl_ms, urgency)
    }
}

/// Writes a message into the outbox.
pub(crate) fn add(
    context: &mut ApplyContext<'_, '_>,
    to: Subject<'_>,
    (channel, id): (Channel, MessageId),
    content: Content,
    ttl_ms: u64,
    urgency: Urgency,
) -> Result<(), ApplyError> {
    let has_own_delivery = channel != Channel::Sms && context.contains::<OwnDelivery>(())?;
    let channel = if has_own_delivery { Channel::Mail } else { channel };
    let ttl_ms = if channel == Channel::Stored {
        remove_oldest_stored(context)?;
        STORED_MS
    } else {
        require_space_for(context, channel, urgency)?;
        ttl_ms
    };
    let key = (channel, id);
    let created = context.now;
    let expires = created.after_ms(ttl_ms);
    subject_index::add::<Message>(context, to, key, expires)?;
    let payer = payer(context);
    let message = Message {
        id,
        channel,
        content,
        payer,
        urgency,
        has_own_delivery,
        created,
        expires,
        failed_attempt: None,
    };
    context.put::<Message>(key, &message)?;
    if payer != Party::Backend {
        let length = PayerLength(length_of(context, payer)? + 1);
        context.put(payer, &length)?;
    }
    let Length(length) = length(context, channel)?;
    context.put::<Length>(channel, &Length(length + 1))?;
    context.has_sent_message = true;
    context.message_added(message.address(context.tenant));
    Ok(())
}

impl TokenMail {
    /// Issues the token and writes the mail into the outbox.
    pub(crate) fn send<P: TokenPayload>(
        self,
        context: &mut ApplyContext<'_, '_>,
        to: &str,
        payload: &P,
    ) -> Result<(), ApplyError> {
        self.send_to(context, Subject::Address(to), payload, Urgency::Ordinary)
    }

    /// Issues the token and writes the mail into the outbox. The mail is removed with the subject.
    pub fn send_to<P: TokenPayload>(
        self,
        context: &mut ApplyContext<'_, '_>,
        to: Subject<'_>,
        payload: &P,
        urgency: Urgency,
    ) -> Result<(), ApplyError> {
        OneTimeToken::issue(context, self.token, payload, self.mail.ttl_ms)?;
        self.mail.send_to(context, to, urgency)
    }
}

/// Rejects a request while too many mails wait. Commands check this before they look for an account,
/// so that the rejection is the same for every address.
pub(crate) fn require_space(context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    require_space_for(context, Channel::Mail, Urgency::Ordinary)
}

/// Rejects a request while too many messages wait for one with this urgency.
pub(crate) fn require_space_for(
    context: &ApplyContext<'_, '_>,
    channel: Channel,
    urgency: Urgency,
) -> Result<(), ApplyError> {
    if has_space_in(context, channel, urgency)? {
        Ok(())
    } else {
        Err(Rejection::OutboxFull.into())
    }
}

/// True if one more mail may wait to be sent.
pub(crate) fn has_space(
    context: &ApplyContext<'_, '_>,
    urgency: Urgency,
) -> Result<bool, StorageError> {
    has_space_in(context, Channel::Mail, urgency)
}

/// True if the principal may add a message. A payer has at most as many as its part has free places, so it leaves
/// space for others. The tenant itself can fill its part.
fn has_space_in(
    context: &ApplyContext<'_, '_>,
    channel: Channel,
    urgency: Urgency,
) -> Result<bool, StorageError> {
    let payer = payer(context);
    let places = match (payer, urgency) {
        (Party::Organization(_), _) => MAX_WAITING_OF_ORGANIZATIONS,
        (_, Urgency::Ordinary) => MAX_WAITING_ORDINARY,
        (_, Urgency::Urgent) => MAX_WAITING,
    };
    Ok(length(context, channel)?.0 + length_of(context, payer)? < places)
}

fn length_of(context: &ApplyContext<'_, '_>, payer: Party) -> Result<u32, StorageError> {
    Ok(context.get::<PayerLength>(payer)?.unwrap_or_default().0)
}

fn length(context: &ApplyContext<'_, '_>, channel: Channel) -> Result<Length, StorageError> {
    Ok(context.get::<Length>(channel)?.unwrap_or_default())
}

/// Removes the oldest mail that is stored to be read, if there is no space for another one.
fn remove_oldest_stored(context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
    if length(context, Channel::Stored)?.0 < MAX_STORED {
        return Ok(());
    }
    let oldest = context.view().first::<Message>(Channel::Stored, 1)?;
    oldest.into_iter().try_for_each(|(key, message)| message.remove(context, &key))
}
