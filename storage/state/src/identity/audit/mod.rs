//! The audit log: every event of a tenant, each with a hash over all events before it. Personal values enter the chain
//! as digests, so that they can be erased and the chain still verifies.

mod audience;
mod canonical;
mod export;
mod head;
pub(crate) mod index;
mod payload;
mod recording;
pub(crate) mod resources;
mod retention;
#[cfg(test)]
pub(crate) mod tests;
mod tree;

use std::ops::ControlFlow;

pub use export::{ExportProblem, ExportVerifier, hash_text, to_line};
pub use head::{AuditKey, HeadLine, SignedHead};
use janua_base::encryption;
use janua_base::error::StorageError;
use janua_base::ids::{EventId, TenantNumber, UserId};
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
pub use payload::{API_VERSION, to_json, to_payload};
pub use resources::OBJECT_NAME;
pub use retention::{Checkpoint, DEFAULT_RETENTION_DAYS};
pub(crate) use retention::{Retention, configure as configure_retention};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
pub use tree::Proof;

use self::canonical::Form;
use self::index::{AddressEntry, ListChunk, ListTail};
use self::tree::MerkleNode;
use super::{statistics, users};
use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, RecordType};
use crate::frame::context::ApplyContext;
use crate::frame::effect::Topic;
use crate::frame::event::{Detail, Event, Origin, PendingEvent, Personal, Visibility};
use crate::frame::event_type::EventType;
use crate::frame::record::{Bound, Record};
use crate::frame::snapshot::{PersonalData, Snapshot};
use crate::frame::view::View;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    records: &[
        RecordType::of::<Event>(),
        RecordType::of::<Head>(),
        RecordType::of::<ListChunk>(),
        RecordType::of::<ListTail>(),
        RecordType::of::<AddressEntry>(),
        RecordType::of::<MerkleNode>(),
        RecordType::of::<Checkpoint>(),
        RecordType::of::<Retention>(),
        RecordType::of::<Epoch>(),
    ],
    ..Capability::EMPTY
};

/// Kinds of the records that index events, and accumulate with them. The tail of a list is none: each event changes it.
pub const INDEX_KINDS: [u16; 3] = [ListChunk::KIND, AddressEntry::KIND, MerkleNode::KIND];

/// An event is stored under its sequence number.
impl Record for Event {
    const KIND: u16 = 80;
    const BOUND: Bound = Bound::Rate(&["authentication", "account_changes"]);
    type Key<'a> = u64;
}

/// The end of a tenant's chain.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Head {
    /// Sequence of the last event; 0 before the first.
    pub sequence: u64,
    /// Hash of the last event; 32 zero bytes before the first.
    pub hash: [u8; 32],
}

impl Record for Head {
    const KIND: u16 = 81;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

/// The epoch of a tenant's chain. It changes when the chain continues from a state that may not be
/// the last one. Two heads with the same sequence number can thus be distinguished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Epoch {
    /// Number of the epoch. The first is 1.
    pub number: u64,
    /// Time at which the epoch started.
    pub opened: Timestamp,
}

impl Record for Epoch {
    const KIND: u16 = 88;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl Epoch {
    /// The epoch that follows this one. Its number comes from the clock, so two restores of one backup differ.
    pub fn next(&self, now: Timestamp) -> Self {
        Self { number: self.number.saturating_add(1).max(now.unix_ms()), opened: now }
    }
}

impl Default for Epoch {
    fn default() -> Self {
        Self { number: 1, opened: Timestamp::default() }
    }
}

/// Result of a verification of the chain.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verification {
    /// Number of events that were checked.
    pub checked: u64,
    /// The first event whose hash does not match its predecessors.
    pub first_invalid: Option<u64>,
    /// The end of the chain.
    pub head: Head,
}

/// Appends the events of one command to the chains of their tenants.
pub(crate) fn append(
    context: &mut ApplyContext<'_, '_>,
    origin: &Origin,
    seed: &[u8; 32],
    pending: Vec<(TenantNumber, PendingEvent)>,
) -> Result<(), StorageError> {
    for pending in pending.chunk_by(|(one, _), (other, _)| one == other) {
        context.tenant = pending[0].0;
        let mut head = context.get::<Head>(())?.unwrap_or_default();
        for (_, pending) in pending {
            let event = link(context, &head, (origin, seed), pending)?;
            head = Head { sequence: event.sequence, hash: event.hash };
            index::add(context, &event)?;
            statistics::count(context, pending)?;
            context.report_login(&pending.event_type);
            context.put::<Event>(event.sequence, &event)?;
            tree::add_nodes(context, event.sequence)?;
        }
        context.put::<Head>((), &head)?;
        context.events_written(Topic::Tenant);
    }
    Ok(())
}

fn link(
    context: &ApplyContext<'_, '_>,
    head: &Head,
    (origin, seed): (&Origin, &[u8; 32]),
    pending: &PendingEvent,
) -> Result<Event, StorageError> {
    let sequence = head.sequence + 1;
    let (salt, id) = salt_and_id(context.tenant, sequence, seed);
    let (name, origin) = match &pending.of_product {
        Some((name, stated)) => (name.as_str(), stated),
        None => (pending.event_type.audit_name, origin),
    };
    let kept =
        |value: &Option<String>| value.clone().filter(|_| pending.has_origin).map(Personal::Kept);
    let audience = audience::of(context, pending)?;
    let snapshot = resources::read(&context.view(), pending, context.now)?;
    let is_trusted = |field: &str| is_of_server(context.principal, pending, field);
    let mut snapshot = snapshot.map(|snapshot| snapshot.without_large_values(is_trusted));
    if let Some(snapshot) = &mut snapshot {
        snapshot.restrictions = audience::restrictions(context, pending, &audience)?;
    }
    let own = audience.iter().find(|(_, visibility)| *visibility != Visibility::Guest);
    let mut event = Event {
        id: EventId::new(context.now.unix_ms(), id),
        sequence,
        epoch: context.view().audit_epoch()?.number,
        name: name.into(),
        user: pending.user,
        organization: own.map(|(organization, _)| *organization),
        audience,
        time: context.now,
        ip_address: kept(&origin.ip_address),
        user_agent: kept(&origin.user_agent),
        details: pending.details.clone(),
        snapshot,
        salt: None,
        hash: [0; 32],
    };
    // A salt that protects nothing would be covered by no hash.
    if event.personal_values().next().is_some() {
        event.salt = Some(salt);
    }
    event.hash = chain_hash(&head.hash, &event);
    Ok(event)
}

/// Derives the salt of an event and the random bits of its id.
fn salt_and_id(tenant: TenantNumber, sequence: u64, seed: &[u8; 32]) -> ([u8; 16], u128) {
    let place = [&tenant.0.to_be_bytes()[..], &sequence.to_be_bytes()].concat();
    let random = encryption::mac(seed, &place);
    let (salt, id) = random.split_at(16);
    (first_16_bytes(salt), u128::from_be_bytes(first_16_bytes(id)))
}

/// The id that the command's event with this sequence will have.
pub(crate) fn id_of(context: &ApplyContext<'_, '_>, sequence: u64) -> EventId {
    EventId::new(context.now.unix_ms(), salt_and_id(context.tenant, sequence, &context.seed).1)
}

/// True if the proposal with this seed has written the event.
pub fn has_seed(tenant: TenantNumber, event: &Event, seed: &[u8; 32]) -> bool {
    event.id == EventId::new(event.time.unix_ms(), salt_and_id(tenant, event.sequence, seed).1)
}

/// True if a server is responsible for the copy of a field in an event. Users write their `metadata` themselves, and
/// anybody can start a background step.
fn is_of_server(principal: Principal, event: &PendingEvent, field: &str) -> bool {
    let is_of_user = field == "metadata"
        && event.event_type.personal_data() == Some(PersonalData::Account)
        && event.event_type != users::CREATED
        && !event.text("fields").unwrap_or_default().split(',').any(|changed| changed == field);
    principal.is_server() && principal != Principal::System && !is_of_user
}

fn first_16_bytes(bytes: &[u8]) -> [u8; 16] {
    let mut array = [0; 16];
    array.copy_from_slice(&bytes[..16]);
    array
}

/// SHA-256 of the previous hash and the event's canonical JSON (RFC 8785), which contains the
/// digests of personal values.
pub(crate) fn chain_hash(previous: &[u8; 32], event: &Event) -> [u8; 32] {
    let canonical = canonical::write(event, Form::Chained);
    Sha256::new().chain_update(previous).chain_update(&canonical).finalize().into()
}

/// Erases the personal values of an event, with the salt of their digests. The chain still verifies, because the
/// digests remain.
///
/// The snapshot of another account stays, because copies need it. The message of an invitation may name either party.
pub(crate) fn erase(
    context: &mut ApplyContext<'_, '_>,
    sequence: u64,
    deleted: UserId,
) -> Result<(), StorageError> {
    let Some(mut event) = context.get::<Event>(sequence)? else { return Ok(()) };
    // An erased address is no longer found.
    index::remove_addresses(context, &event);
    event.erase();
    let is_personal = match EventType::by_name(&event.name).and_then(EventType::personal_data) {
        Some(PersonalData::Account | PersonalData::OfUser) => event.user == Some(deleted),
        Some(PersonalData::OfAnyParty) => true,
        None => false,
    };
    if is_personal && let Some(snapshot) = &mut event.snapshot {
        snapshot.erase();
    }
    context.put::<Event>(sequence, &event)
}

impl Event {
    /// True if the event has lost values by an erasure.
    pub fn is_erased(&self) -> bool {
        self.personal_values().any(|value| matches!(value, Personal::Erased(_)))
            || self.snapshot.as_ref().is_some_and(Snapshot::is_erased)
    }

    fn erase(&mut self) {
        let Some(salt) = self.salt.take() else { return };
        let details = self.details.iter_mut().filter_map(|(_, detail)| match detail {
            Detail::Personal(value) => Some(value),
            _ => None,
        });
        let origin = [&mut self.ip_address, &mut self.user_agent];
        for value in origin.into_iter().flatten().chain(details) {
            *value = Personal::Erased(digest(&salt, value));
        }
    }

    fn personal_values(&self) -> impl Iterator<Item = &Personal> {
        let details = self.details.iter().filter_map(|(_, detail)| match detail {
            Detail::Personal(value) => Some(value),
            _ => None,
        });
        [&self.ip_address, &self.user_agent].into_iter().flatten().chain(details)
    }
}

/// Digest that the chain contains in place of a personal value.
fn digest(salt: &[u8; 16], value: &Personal) -> [u8; 32] {
    match value {
        Personal::Kept(text) => encryption::mac(salt, &canonical::text(text)),
        Personal::Erased(digest) => *digest,
    }
}

/// Verifies the stored chain of a tenant. Events may be appended and removed in the meantime.
pub fn verify(records: &dyn Records, tenant: TenantNumber) -> Result<Verification, StorageError> {
    let view = View::new(records, tenant);
    loop {
        let start = view.audit_checkpoint()?;
        let head = view.audit_head()?;
        let mut reached = Head { sequence: start.sequence, hash: start.hash };
        let mut first_invalid = None;
        view.scan((), None, |event: Event| {
            let next = Head { sequence: event.sequence, hash: event.hash };
            let is_valid = next.sequence == reached.sequence + 1
                && chain_hash(&reached.hash, &event) == next.hash
                && (next.sequence != head.sequence || next == head);
            if !is_valid {
                first_invalid = Some(reached.sequence + 1);
                return ControlFlow::Break(());
            }
            reached = next;
            ControlFlow::Continue(())
        })?;
        if reached.sequence < head.sequence && first_invalid.is_none() {
            first_invalid = Some(reached.sequence + 1);
        }
        if first_invalid.is_none() || view.audit_checkpoint()? == start {
            let checked = reached.sequence - start.sequence;
            return Ok(Verification { checked, first_invalid, head });
        }
    }
}

/// Writes every event of a tenant as a line of an export.
pub fn export(
    records: &dyn Records,
    tenant: TenantNumber,
    mut line: impl FnMut(String),
) -> Result<(), StorageError> {
    View::new(records, tenant).scan((), None, |event: Event| {
        line(to_line(&event));
        ControlFlow::Continue(())
    })
}

impl View<'_> {
    /// The epoch of the audit chain.
    pub fn audit_epoch(&self) -> Result<Epoch, StorageError> {
        Ok(self.get::<Epoch>(())?.unwrap_or_default())
    }

    /// The end of the audit chain.
    pub fn audit_head(&self) -> Result<Head, StorageError> {
        Ok(self.get::<Head>(())?.unwrap_or_default())
    }

    /// The first events after a sequence, oldest first.
    pub fn events_after(&self, sequence: u64, max: usize) -> Result<Vec<Event>, StorageError> {
        self.list_after::<Event>((), Some(sequence), max)
    }
}
