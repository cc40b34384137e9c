//! The end of the sessions and unfinished logins that come from a disabled provider or connection.
//!
//! Invariant: disabling a provider stores a [`ProviderEnd`], which rejects all its sessions at once, because
//! they can be too many to remove in one log entry. The record remains until all are removed, or enabling the
//! provider again would revive the rest. The credentials of extensions follow, by the callback
//! `end_provider`.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;

use super::records::ProviderSession;
use super::{EndReason, ProviderEnd, Session};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::linked_accounts::Identity;
use crate::identity::users::User;

/// Time for which the end of a provider is kept. No token of an unfinished login lasts longer.
const RETENTION: Duration = Duration::from_secs(30 * 60);

impl ProviderEnd {
    /// Records that a provider or connection was enabled or disabled.
    pub fn switch(
        context: &mut ApplyContext<'_, '_>,
        name: &str,
        is_enabled: bool,
    ) -> Result<(), StorageError> {
        let provider = SecretHash::of(name);
        let at = context.now;
        if !is_enabled {
            context.lift_read_limit();
            return Self { provider, at, is_enabled_again: false, after: None, due: at }
                .end_sessions(context);
        }
        match context.get::<Self>(provider)? {
            Some(end) => context.put::<Self>(provider, &Self { is_enabled_again: true, ..end }),
            None => Ok(()),
        }
    }

    /// Rejects an unfinished login whose provider was disabled after the user had signed in there.
    pub(crate) fn require_none(
        view: &View<'_>,
        user: UserId,
        name: &str,
    ) -> Result<(), ApplyError> {
        let Some(end) = view.get::<Self>(SecretHash::of(name))? else { return Ok(()) };
        match view.get::<Identity>((user, name))? {
            Some(identity) if !end.covers(identity.last_used) => Ok(()),
            _ => Err(Rejection::InvalidToken.into()),
        }
    }

    pub(super) fn end_sessions(
        mut self,
        context: &mut ApplyContext<'_, '_>,
    ) -> Result<(), StorageError> {
        while context.has_room() {
            let mut next =
                context.view().next::<ProviderSession>(self.provider, self.after.as_deref(), 1)?;
            let Some((key, ProviderSession(user, id))) = next.pop() else {
                if !context.end_provider(&self)? {
                    break;
                }
                self.due = self.at.after(RETENTION);
                if self.due <= context.now {
                    context.delete::<Self>(self.provider);
                    return Ok(());
                }
                break;
            };
            let session = context.get::<Session>((user, id))?;
            if let Some(session) = session.filter(|session| self.ends(session)) {
                session.revoke(context, EndReason::Revoked)?;
            }
            context.reads += 1;
            self.after = Some(key);
        }
        context.put::<Self>(self.provider, &self)
    }
}

/// Makes the sessions of a user end with a provider. Those of other providers end now. The caller saves the user.
pub(crate) fn assign_provider(
    context: &mut ApplyContext<'_, '_>,
    user: &mut User,
    name: &str,
) -> Result<(), StorageError> {
    for session in context.list::<Session>(user.profile.id)? {
        if session.provider.is_some() {
            super::end::end(context, user, &session, EndReason::Revoked)?;
        }
    }
    for mut session in context.list::<Session>(user.profile.id)? {
        session.provider = Some((name.into(), context.now));
        session.add_to_provider(context)?;
        session.save(context)?;
    }
    context.assign_provider(user.profile.id, name)
}
