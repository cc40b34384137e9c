//! Erasure of a user's data. Most of it is removed in the entry that ends the account. The audit log and many
//! recorded outcomes follow in steps of limited size, on whichever node leads.
//!
//! Invariant: deleting an unverified account leaves the invitations to its email address, and their events.
//! Otherwise a stranger could destroy another person's invitations by registering the address and deleting
//! the account.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::{DELETED, DeletedImport, EmailOwner, FormerIdHolder, Profile, User, search};
use crate::frame::command::ApplyError;
use crate::frame::context::{ApplyContext, Relations};
use crate::frame::event::{Event, PendingEvent};
use crate::frame::job::Job;
use crate::frame::outbox::MAIL_FAILED;
use crate::frame::record::{Bound, Record};
use crate::frame::snapshot::Snapshot;
use crate::frame::subject_index::Subject;
use crate::frame::view::View;
use crate::frame::{idempotency, subject_index};
use crate::identity::audit::index::Criterion;
use crate::identity::organizations::{INVITE_CREATED, INVITE_RESENT, INVITE_REVOKED};
use crate::identity::pictures::{self, Avatar};
use crate::identity::sessions::EndReason;
use crate::identity::{audit, passwords, sessions};

/// The number of events that one command changes, so that others do not wait long.
const ERASED_AT_ONCE: usize = 100;

/// Erasure of a deleted user's personal data from the audit log and from recorded outcomes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    /// The deleted user.
    pub user: UserId,
    /// Sequence of the last event about the user that was erased.
    pub after: u64,
    /// Sequence of the last erased event that the user has caused about others.
    pub after_caused: u64,
    /// Sequence of the last event of the deletion. An address in a later one is that of another person.
    pub last: u64,
}

impl Job for Erasure {
    const KIND: u8 = 15;
    type Key = UserId;

    fn key(&self) -> Self::Key {
        self.user
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        let has_more_events = self.erase_events(context)?;
        let has_more_outcomes = idempotency::erase(context, self.user)?;
        Ok(!has_more_events && !has_more_outcomes)
    }
}

/// An email address or username that an account has given up. Invitations and failed logins are recorded only under it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormerAddress {
    pub(crate) email: String,
    was_verified: bool,
    /// Sequence of the last event while the account had the address.
    held_until: u64,
    /// Sequence of the last event that the erasure has read.
    after: u64,
}

impl Record for FormerAddress {
    const KIND: u16 = 113;
    const BOUND: Bound = Bound::Per("Event");
    type Key<'a> = (UserId, &'a str);
}

impl FormerAddress {
    /// True if an event with the address concerns the deleted user. Other accounts may have had the address too.
    fn concerns(&self, user: UserId, event: &Event) -> bool {
        let is_invitation = [INVITE_CREATED, INVITE_RESENT, INVITE_REVOKED]
            .iter()
            .any(|one| one.audit_name == event.name)
            || (MAIL_FAILED.audit_name == event.name && event.organization.is_some());
        event.user.is_none_or(|subject| subject == user) && (self.was_verified || !is_invitation)
    }
}

impl View<'_> {
    /// True if a user has given up no address and no username since the event with this sequence.
    pub(crate) fn has_kept_login_names(
        &self,
        user: UserId,
        since: u64,
    ) -> Result<bool, StorageError> {
        const MAX_READ: usize = 100;
        let former = self.first::<FormerAddress>(user, MAX_READ)?;
        Ok(former.len() < MAX_READ && former.iter().all(|(_, name)| name.held_until < since))
    }
}

impl Erasure {
    /// Erases personal data from the next events. Returns true if there may be more.
    fn erase_events(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        let mut left = ERASED_AT_ONCE;
        for (_, address) in context.view().first::<FormerAddress>(self.user, ERASED_AT_ONCE)? {
            left -= self.erase_address(context, address, left)?.max(1);
            if left == 0 {
                return Ok(true);
            }
        }
        let actor = self.user.to_string();
        for (criterion, after) in [
            (Criterion::User(self.user), &mut self.after),
            (Criterion::Actor(&actor), &mut self.after_caused),
        ] {
            for sequence in context.view().sequences_of(criterion, *after, left)? {
                // An import may have given the id to a new account.
                if sequence <= self.last || !context.contains::<User>(self.user)? {
                    audit::erase(context, sequence, self.user)?;
                }
                *after = sequence;
                left -= 1;
            }
        }
        Ok(left == 0)
    }

    /// Reads at most `max` events with an address, and erases those of the user. Returns the number that it has read.
    fn erase_address(
        &self,
        context: &mut ApplyContext<'_, '_>,
        mut address: FormerAddress,
        max: usize,
    ) -> Result<usize, StorageError> {
        let has_other_owner = context.contains::<EmailOwner>(&address.email)?;
        let last = if has_other_owner { address.held_until } else { self.last };
        let mut sequences =
            context.view().sequences_with_address(&address.email, address.after, max)?;
        sequences.retain(|sequence| *sequence <= last);
        for sequence in &sequences {
            let event = context.get::<Event>(*sequence)?;
            if event.is_some_and(|event| address.concerns(self.user, &event)) {
                audit::erase(context, *sequence, self.user)?;
            }
            address.after = *sequence;
        }
        if sequences.len() < max {
            context.delete::<FormerAddress>((self.user, &address.email));
        } else {
            context.put::<FormerAddress>((self.user, &address.email), &address)?;
        }
        Ok(sequences.len())
    }
}

/// Releases the address of a user with its tokens and mails, and keeps it for the erasure.
pub(super) fn give_up_address(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), ApplyError> {
    let Profile { id, email: Some(email), .. } = &user.profile else { return Ok(()) };
    context.delete::<EmailOwner>(email);
    context.leave_address(user)?;
    subject_index::erase(context, Subject::Address(email))?;
    if user.profile.email_verified {
        subject_index::erase(context, Subject::Invitee(email))?;
    }
    let known = context.get::<FormerAddress>((*id, email))?;
    let was_verified = user.profile.email_verified || known.is_some_and(|known| known.was_verified);
    let held_until = context.last_sequence()?;
    let address = FormerAddress { email: email.clone(), was_verified, held_until, after: 0 };
    Ok(context.put::<FormerAddress>((*id, email), &address)?)
}

/// Keeps the username of a user for the erasure.
pub(super) fn give_up_username(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), StorageError> {
    let Profile { id, username: Some(name), .. } = &user.profile else { return Ok(()) };
    let held_until = context.last_sequence()?;
    let former = FormerAddress { email: name.clone(), was_verified: false, held_until, after: 0 };
    context.put::<FormerAddress>((*id, name), &former)
}

/// Deletes an account and starts the erasure.
pub fn delete(context: &mut ApplyContext<'_, '_>, mut user: User) -> Result<(), ApplyError> {
    let id = user.profile.id;
    let relations = Relations::of(context, id)?;
    context.deleted_users.push((id, relations));
    sessions::end_all(context, &mut user, None, EndReason::AccountDeleted)?;
    context.erase_user(&user)?;
    passwords::unlock(context, &user)?;
    subject_index::erase(context, Subject::User(id))?;
    give_up_address(context, &user)?;
    give_up_username(context, &user)?;
    // The first recorded outcomes, which are nearly always all of them.
    idempotency::erase(context, id)?;
    DeletedImport::mark(context, &user)?;
    user.clone().set_external_id(context, None)?;
    if let Some(former) = &user.former_id {
        context.delete::<FormerIdHolder>(former);
    }
    search::remove(context, &user.profile);
    pictures::release::<Avatar>(context, user.profile.avatar.as_deref(), None);
    context.delete::<User>(id);
    // The erasure leaves this id, by which receivers find their copy. An id that contains an address is omitted.
    let snapshot = Snapshot::default().with_external_id(&user, |id| !id.contains('@'));
    context.record(PendingEvent::new(DELETED, id).with_snapshot(snapshot));
    // Last: it counts the events of this command.
    let last = context.last_sequence()?;
    Ok(context.queue_job(&Erasure { user: id, after: 0, after_caused: 0, last })?)
}
