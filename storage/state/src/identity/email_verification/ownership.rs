//! Ownership of accounts. Anyone can register an address; its owner is the person who reads its
//! mail.
//!
//! An account has a verified owner (`User::owner_verified`) once the same person has used it and
//! read the mail of its address. Until then, everything in it may belong to a stranger. It is
//! removed when the owner signs in by a proof of the address: a mailed link, a reset, or a provider
//! that has verified it.
//!
//! Decision: a verification link verifies the address and proves no owner. Its reader may
//! innocently confirm a stranger's registration. It proves an owner if it is opened in a session of
//! the account, in the registration's browser, or with the password.
//!
//! Decision: the time at which something was set up does not count. Until the owner signs in, all
//! sessions descend from the registration. So does everything that is set up in them.

use janua_base::timestamp::Timestamp;

use super::VERIFIED;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::outbox;
use crate::frame::outbox::{OutgoingMessage, Urgency};
use crate::frame::subject_index::Subject;
use crate::identity::organizations;
use crate::identity::users::User;

impl User {
    /// Sets `owner_verified`, and records the time at which it ends.
    pub(crate) fn set_owner_verified(&mut self, is_verified: bool, now: Timestamp) {
        if std::mem::replace(&mut self.owner_verified, is_verified) && !is_verified {
            self.owned_until = Some(now);
        }
    }
}

/// Transfers the account to the owner of its address, who has just verified the ownership and is
/// about to log in. The caller saves the user.
///
/// Invariant: after this login, a person who has registered another person's address has no access
/// to the account.
///
/// The owner may change names and pictures. `notice` is sent if a login method was removed.
pub(crate) fn claim(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    notice: OutgoingMessage,
) -> Result<(), ApplyError> {
    user.require_local()?;
    verify(context, user);
    if std::mem::replace(&mut user.owner_verified, true) {
        return Ok(());
    }
    let had_login_methods = !user.login_methods(context)?.is_empty();
    remove_access(context, user)?;
    if had_login_methods
        && let Some(email) = user.profile.email()
        && outbox::has_space(context, Urgency::Urgent)?
    {
        notice.send_to(context, Subject::Address(email), Urgency::Urgent)?;
    }
    Ok(())
}

/// Removes the access of the person who has used the account so far, and marks the memberships of that time.
pub fn remove_access(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    organizations::mark_earlier_memberships(context, user.profile.id, user.profile.email(), None)?;
    end_access(context, user)
}

/// Removes every first factor, the access that the account gave to others, and data that the owner must not find.
pub(super) fn end_access(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
) -> Result<(), ApplyError> {
    // The user of a directory would keep access.
    user.require_local()?;
    user.profile.pending_email = None;
    context.revoke_access(user)
}

/// Verifies the address. The caller saves the user.
pub(crate) fn verify(context: &mut ApplyContext<'_, '_>, user: &mut User) {
    if !user.profile.email_verified
        && let Some(email) = user.profile.email.clone()
    {
        user.verify_email();
        let verified = PendingEvent::new(VERIFIED, user.profile.id);
        context.record(verified.with_personal("email", &email));
    }
}
