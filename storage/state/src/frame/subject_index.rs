//! Index of tokens and messages by the person to whom they belong. Their keys are digests or ids,
//! so that no other key leads from a person to them.
//!
//! Invariant: each token and message for a person is indexed in the batch that writes it. A password change
//! or an erasure finds them only here, so a reset link without an entry would stay valid.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, JobType, RecordType};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::one_time_token::OneTimeToken;
use crate::frame::outbox::Message;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;
use crate::frame::{capability, record};

/// Registration of the index.
pub const CAPABILITY: Capability = Capability {
    records: &[RecordType::of::<SubjectEntry>()],
    jobs: &[JobType::of::<PendingRemoval>()],
    ..Capability::EMPTY
};

/// An entry of the index. Its key contains the subject, and the record's key without its tenant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubjectEntry {
    expires: Timestamp,
}

impl Record for SubjectEntry {
    const KIND: u16 = 72;
    const BOUND: Bound = Bound::Expiry(&["authentication", "account_changes"]);
    const SINGLE_USE: bool = true;
    type Key<'a> = ([u8; 17], &'a [u8]);

    fn expires(&self) -> Option<Timestamp> {
        Some(self.expires)
    }
}

/// Revoked records of a subject whose removal did not fit into the log entry that revoked them.
///
/// Invariant: a listed token is rejected although its record still exists (see `is_revoked`). Otherwise a
/// revoked link would work until this job reaches it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingRemoval {
    subject: [u8; 17],
    /// Keys of the records, without their tenant.
    targets: BTreeSet<Vec<u8>>,
}

impl Job for PendingRemoval {
    const KIND: u8 = 5;
    type Key = [u8; 17];

    fn key(&self) -> Self::Key {
        self.subject
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        while context.has_room()
            && let Some(target) = self.targets.pop_first()
        {
            remove_target(context, self.subject, &target)?;
        }
        Ok(self.targets.is_empty())
    }
}

/// True if a token was revoked, and its record is not removed yet.
pub(crate) fn is_revoked(
    context: &ApplyContext<'_, '_>,
    token: SecretHash,
) -> Result<bool, StorageError> {
    let key = record::key::<OneTimeToken>(context.tenant, token);
    let pending = context.view().jobs::<PendingRemoval>()?;
    Ok(pending.iter().any(|pending| pending.targets.contains(record::without_tenant(&key))))
}

/// The person to whom a record belongs.
#[derive(Debug, Clone, Copy)]
pub enum Subject<'a> {
    User(UserId),
    /// The owner of this normalized address.
    Address(&'a str),
    /// A user, for records that grant no access. Anyone can cause any number of them, and they must
    /// not delay a change of the password.
    UserChallenge(UserId),
    /// The owner of this normalized address, for invitations and setup links. They outlive an account that has
    /// registered the address and never verified it.
    Invitee(&'a str),
}

impl Subject<'_> {
    /// The subject in keys. An address is represented by its digest.
    pub(crate) fn to_bytes(self) -> [u8; 17] {
        let mut bytes = [0; 17];
        match self {
            Self::User(id) => bytes[1..].copy_from_slice(id.as_bytes()),
            Self::UserChallenge(id) => {
                bytes[0] = 2;
                bytes[1..].copy_from_slice(id.as_bytes());
            }
            Self::Address(address) | Self::Invitee(address) => {
                bytes[0] = if matches!(self, Self::Address(_)) { 1 } else { 3 };
                bytes[1..].copy_from_slice(&SecretHash::of(address).0[..16]);
            }
        }
        bytes
    }
}

/// Adds a record to the index.
pub(crate) fn add<R: Record>(
    context: &mut ApplyContext<'_, '_>,
    subject: Subject<'_>,
    key: R::Key<'_>,
    expires: Timestamp,
) -> Result<(), StorageError> {
    let key = record::key::<R>(context.tenant, key);
    let target = record::without_tenant(&key);
    context.put::<SubjectEntry>((subject.to_bytes(), target), &SubjectEntry { expires })
}

/// Removes all tokens and messages of a deleted user, or of an address that is no longer in use.
pub(crate) fn erase(
    context: &mut ApplyContext<'_, '_>,
    subject: Subject<'_>,
) -> Result<(), ApplyError> {
    if let Subject::User(id) = subject {
        remove(context, Subject::UserChallenge(id), |_, _| Ok(true))?;
    }
    remove(context, subject, |_, _| Ok(true))
}

/// Removes the text messages to a user that were not sent yet. Mails are listed under their address.
pub(crate) fn withdraw_text_messages(
    context: &mut ApplyContext<'_, '_>,
    user: UserId,
) -> Result<(), ApplyError> {
    remove(context, Subject::User(user), |_, (kind, _)| Ok(kind == Message::KIND))
}

/// Reads the tokens of a subject, also the used ones.
pub(crate) fn tokens(
    view: &View<'_>,
    subject: Subject<'_>,
) -> Result<Vec<OneTimeToken>, StorageError> {
    let mut tokens = Vec::new();
    for target in targets(view, subject.to_bytes())? {
        let key = record::in_tenant(view.tenant, &target);
        if record::type_of(&key).is_some_and(|(_, kind)| kind == OneTimeToken::KIND)
            && let Some(value) = view.records.get(&key)?
        {
            tokens.push(record::decode(&value)?);
        }
    }
    Ok(tokens)
}

/// The keys of a subject's messages, without their tenant and kind. The entry of a sent message remains until its expiry.
pub(crate) fn message_keys(
    view: &View<'_>,
    subject: Subject<'_>,
) -> Result<Vec<Vec<u8>>, StorageError> {
    let keys = targets(view, subject.to_bytes())?.into_iter();
    Ok(keys
        .map(|target| record::in_tenant(view.tenant, &target))
        .filter(|key| record::type_of(key).is_some_and(|(_, kind)| kind == Message::KIND))
        .map(|key| record::rest_of(&key).to_vec())
        .collect())
}

/// The keys of a subject's records, without their tenant.
fn targets(view: &View<'_>, subject: [u8; 17]) -> Result<Vec<Vec<u8>>, StorageError> {
    let prefix = record::range::<SubjectEntry>(view.tenant, subject);
    let mut targets = Vec::new();
    view.records.scan(&prefix, None, &mut |entry, _| {
        targets.push(entry[prefix.len()..].to_vec());
        ControlFlow::Continue(())
    })?;
    Ok(targets)
}

/// Removes the tokens of a subject that `selects` accepts.
pub(crate) fn remove_tokens(
    context: &mut ApplyContext<'_, '_>,
    subject: Subject<'_>,
    selects: impl Fn(&ApplyContext<'_, '_>, &OneTimeToken) -> Result<bool, StorageError>,
) -> Result<(), ApplyError> {
    remove(context, subject, |context, (kind, value)| {
        Ok(kind == OneTimeToken::KIND && selects(context, &record::decode(value)?)?)
    })
}

/// Removes the records of a subject that `selects` accepts by their kind and value.
fn remove(
    context: &mut ApplyContext<'_, '_>,
    subject: Subject<'_>,
    selects: impl Fn(&ApplyContext<'_, '_>, (u16, &[u8])) -> Result<bool, StorageError>,
) -> Result<(), ApplyError> {
    let subject = subject.to_bytes();
    let mut later = BTreeSet::new();
    for target in targets(&context.view(), subject)? {
        let key = record::in_tenant(context.tenant, &target);
        let kind = record::type_of(&key).map_or(0, |(_, kind)| kind);
        match context.records().get(&key)? {
            Some(value) if !selects(context, (kind, &value))? => {}
            _ if context.has_room() => remove_target(context, subject, &target)?,
            Some(_) => drop(later.insert(target)),
            // The entry expires by itself.
            None => {}
        }
    }
    if later.is_empty() {
        return Ok(());
    }
    let earlier = context.view().job::<PendingRemoval>(subject)?;
    later.extend(earlier.into_iter().flat_map(|earlier| earlier.targets));
    Ok(context.queue_job(&PendingRemoval { subject, targets: later })?)
}

/// Removes a record and its entry.
fn remove_target(
    context: &mut ApplyContext<'_, '_>,
    subject: [u8; 17],
    target: &[u8],
) -> Result<(), ApplyError> {
    let key = record::in_tenant(context.tenant, target);
    if let (Some((_, kind)), Some(value)) = (record::type_of(&key), context.records().get(&key)?) {
        capability::registry().record(kind)?.remove(context, &key, &value)?;
    }
    context.delete::<SubjectEntry>((subject, target));
    Ok(())
}
