//! Suspension and approval of accounts.
//!
//! Invariant: a directory lifts only its own suspension, while the backend lifts all. Otherwise the next
//! synchronization would reactivate a user whom the backend has banned.

use super::{REACTIVATED, SUSPENDED, Status, SuspendedBy, UPDATED, User};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::event::PendingEvent;
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::organizations::{credential_withdrawal, suspensions};
use crate::identity::sessions::{self, EndReason};
use crate::identity::{device_tokens, proofs};

/// Suspends an account. The caller saves the user.
///
/// Invariant: a suspension ends all sessions. The check of a session does not read the user's status, so one
/// that remained would keep working.
pub fn suspend(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    author: SuspendedBy,
) -> Result<(), ApplyError> {
    let is_new_author = user.suspended_by.insert(author);
    if user.status != Status::Suspended {
        user.status = Status::Suspended;
        context.record(PendingEvent::new(SUSPENDED, user.profile.id));
    } else if is_new_author {
        context.record(PendingEvent::new(UPDATED, user.profile.id).with("fields", "suspension"));
    }
    if is_new_author {
        suspensions::record_for_account(context, user.profile.id, author, true)?;
    }
    sessions::end_all(context, user, None, EndReason::Suspended)?;
    device_tokens::end_all(context, user.profile.id);
    Ok(credential_withdrawal::after_suspension(context, user.profile.id)?)
}

/// Ends the suspensions that this author may end. The caller saves the user.
///
/// Earlier proofs are rejected during the suspension, and worthless after it.
pub fn reactivate(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    author: SuspendedBy,
) -> Result<(), ApplyError> {
    let before = user.suspended_by.clone();
    user.suspended_by.retain(|other| author != SuspendedBy::Server && *other != author);
    if user.suspended_by.is_empty() && user.status == Status::Suspended {
        user.status = Status::Active;
        proofs::revoke_tokens(context, user)?;
        context.record(PendingEvent::new(REACTIVATED, user.profile.id));
    } else if author == SuspendedBy::Ldap {
        context.record(PendingEvent::new(UPDATED, user.profile.id).with("fields", "suspension"));
    }
    for ended in before.difference(&user.suspended_by) {
        suspensions::record_for_account(context, user.profile.id, *ended, false)?;
    }
    Ok(())
}

/// Approves an account if it is pending, and notifies its user. The caller saves the user.
pub fn approve(context: &mut ApplyContext<'_, '_>, user: &mut User) -> Result<(), ApplyError> {
    if user.status == Status::Pending {
        user.status = Status::Active;
        context.record(PendingEvent::new(REACTIVATED, user.profile.id));
        Notice::new(NoticeKind::AccountApproved, user)
            .map_or(Ok(()), |notice| notice.send(context))?;
    }
    Ok(())
}
