//! Reset of an account: the end of everything that its former holder could use.
//!
//! Anyone can register an address. Until it is verified, everything in the account may therefore belong to a stranger.
//!
//! Invariant: no login method, session or token from before a reset is enough to access the account.
//! Otherwise a stranger could register a victim's email address, wait until the victim uses the account, and
//! still get in.
//!
//! Decision: a reset does not spare things by the time of their setup. The stranger may still have a session
//! from the registration, so even a recent login method or token can be theirs.

use janua_base::error::StorageError;
use janua_base::ids::{ConnectionId, UserId};
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::outbox::{self, OutgoingMessage, Urgency};
use crate::frame::subject_index::Subject;
use crate::identity::users::{Passkey, User};
use crate::identity::{email_verification, linked_accounts, organizations};

/// The cause of a reset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ResetCause {
    /// A party takes an unverified account, without a proof that it has used the account before.
    FirstProof {
        claimant: Claimant,
        /// True for a self-registered account that was never verified. Its second factors may be a stranger's.
        allows_disowning: bool,
    },
    /// The reader of the former address has undone its change.
    Undo,
    /// A directory has deleted its user, and the account remains.
    Deprovisioning,
    Backend,
}

/// The party that takes an unverified account.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Claimant {
    /// The person, by the mailbox or by an LDAP entry with a trusted address.
    Person,
    /// A connection of the organization with the domain.
    Connection(ConnectionId),
    /// A SCIM directory, with the credential of its request.
    Directory(Principal),
}

impl ResetCause {
    /// True if only a mailbox or a directory authorizes the reset, so that the factors remain.
    pub fn is_by_mailbox(self) -> bool {
        self != Self::Backend
    }
}

impl User {
    /// True for a self-registered account that was never verified.
    pub fn may_belong_to_stranger(&self) -> bool {
        self.is_self_registered && !self.was_verified
    }
}

/// Ends all login methods, sessions, grants and pending changes of an account, and the things that it has issued. The
/// caller saves the user.
///
/// # Errors
/// `ManagedByDirectory` for the account of an LDAP directory, whose password would remain.
pub fn reset(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    cause: ResetCause,
) -> Result<(), ApplyError> {
    user.require_local()?;
    context.lift_read_limit();
    user.profile.pending_email = None;
    user.needs_kept_factor = cause.is_by_mailbox() && user.has_factor(&context.view())?;
    context.reset_account(user, cause)
}

/// Pauses the other login methods of an account whose password is reset: each passkey, and each linked account that does
/// not answer for the email address.
///
/// Invariant: they sign in again only after their holder has used them together with another login. The thief of the
/// former password may have added them, and would otherwise keep the account.
pub fn pause_other_methods(
    context: &mut ApplyContext<'_, '_>,
    user: &User,
) -> Result<(), StorageError> {
    if context.version()? < 4 {
        return Ok(());
    }
    for passkey in context.list::<Passkey>(user.profile.id)? {
        let key = (passkey.user, passkey.id);
        context.put::<Passkey>(key, &Passkey { needs_first_factor: true, ..passkey })?;
    }
    linked_accounts::pause_links(context, &user.profile)
}

/// Gives an unverified account to the party that controls its address. A verified account stays as it is. The caller
/// saves the user.
pub fn claim(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    claimant: Claimant,
) -> Result<(), ApplyError> {
    if user.is_verified() {
        return Ok(());
    }
    let allows_disowning = user.may_belong_to_stranger();
    organizations::mark_earlier_memberships(context, user.profile.id, user.profile.email())?;
    email_verification::verify(context, user);
    reset(context, user, ResetCause::FirstProof { claimant, allows_disowning })
}

/// Resets an account that outlasts its deletion by a directory, for the next holder of its address.
pub fn deprovision(context: &mut ApplyContext<'_, '_>, id: UserId) -> Result<(), ApplyError> {
    let mut user = context.get::<User>(id)?.ok_or(Rejection::NotFound)?;
    organizations::mark_earlier_memberships(context, id, user.profile.email())?;
    email_verification::end_undo_links(context, id)?;
    reset(context, &mut user, ResetCause::Deprovisioning)?;
    Ok(user.save(context)?)
}

/// Claims an account for a person who is about to log in. `notice` is sent if that removes a login method.
pub(crate) fn claim_at_login(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    claimant: Claimant,
    notice: OutgoingMessage,
) -> Result<(), ApplyError> {
    user.require_local()?;
    let loses_methods = !user.is_verified() && !user.login_methods(context)?.is_empty();
    claim(context, user, claimant)?;
    if loses_methods
        && let Some(email) = user.profile.email()
        && outbox::has_space(context, Urgency::Urgent)?
    {
        notice.send_to(context, Subject::Address(email), Urgency::Urgent)?;
    }
    Ok(())
}
