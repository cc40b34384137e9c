//! The end of families after a change of their user, in steps of limited size.
//!
//! Invariant: the tokens are invalid without it, because each use checks the rule. The review stores and announces their
//! end, also to an application that never refreshes.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use serde::{Deserialize, Serialize};

use crate::client_index::ListedClient;
use crate::{Client, ClientId, Family, Grant};

/// A user whom a client may no longer admit. The record expires at once: each removal is one step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AdmissionReview {
    user: UserId,
    /// The last client that was checked.
    after: Option<ClientId>,
    since: Timestamp,
}

impl Record for AdmissionReview {
    const KIND: u16 = 248;
    const BOUND: Bound = Bound::Step;
    type Key<'a> = UserId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.since)
    }

    fn remove(self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        context.delete::<Self>(self.user);
        Ok(self.run(context)?)
    }
}

impl AdmissionReview {
    /// Runs the first step, if the tenant has a client that depends on its users.
    pub(crate) fn start(
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<(), StorageError> {
        if context.view().first::<ListedClient>(ListedClient::SELECTIVE, 1)?.is_empty() {
            return Ok(());
        }
        let review = Self { user, after: None, since: context.now };
        if context.has_room() {
            return review.run(context);
        }
        if !context.view().first::<Family>(user, 1)?.is_empty() {
            context.put::<Self>(user, &review)?;
        }
        Ok(())
    }

    fn run(mut self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        for Grant { client: id, .. } in context.list::<Grant>(self.user)? {
            if self.after < Some(id)
                && context.contains::<ListedClient>((ListedClient::SELECTIVE, id))?
                && let Some(client) = context.get::<Client>(id)?
            {
                Family::end_without_rights(context, self.user, &client)?;
                self.after = Some(id);
                if !context.has_room() {
                    return context.put::<Self>(self.user, &self);
                }
            }
        }
        Ok(())
    }
}
