//! The end of all passkeys of a tenant whose relying party id has changed.
//!
//! Invariant: no passkey remains that cannot work any more. It would still count as a factor, so its user could neither
//! pass a login that demands one, nor add another.

use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::notice::{Notice, NoticeKind};
use crate::identity::users::{Passkey, User};

/// The removal of the passkeys from before a change, one user after the other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasskeyRemoval {
    /// Time of the change. A later passkey belongs to the new relying party.
    changed: Timestamp,
    /// Key of the last passkey that a step has read.
    after: Option<Vec<u8>>,
}

impl PasskeyRemoval {
    pub(super) fn start(context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        Ok(context.queue_job(&Self { changed: context.now, after: None })?)
    }
}

impl Job for PasskeyRemoval {
    const KIND: u8 = 24;
    type Key = ();

    fn key(&self) {}

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        while context.has_room() {
            let next = context.view().next::<Passkey>((), self.after.as_deref(), 1)?.pop();
            let Some((key, Passkey { user, .. })) = next else { return Ok(true) };
            let mut passkeys = context.list::<Passkey>(user)?;
            context.reads += passkeys.len();
            passkeys.retain(|passkey| passkey.created <= self.changed);
            passkeys.iter().for_each(|passkey| passkey.remove_from_account(context));
            if !passkeys.is_empty()
                && let Some(user) = context.get::<User>(user)?
                && let Some(notice) = Notice::new(NoticeKind::PasskeysEnded, &user)
            {
                notice.send_change(context, &user)?;
            }
            self.after = Some(key);
        }
        Ok(false)
    }
}
