//! Removal of the records of a client that was deleted or has lost a right, in steps of limited size.
//!
//! Invariant: the tokens of the client are invalid before the first step, because each check reads the client.

use janua_base::timestamp::Timestamp;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::record::{Bound, Record};
use serde::{Deserialize, Serialize};

use crate::grant::ClientUser;
use crate::{Client, ClientId, Family, Grant};

/// Maximum number of users that one step visits.
const USERS_AT_ONCE: usize = 100;

/// A client whose families, and after a deletion whose grants, still exist. The record expires at once: each removal is
/// one step, and the last one removes the record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClientRemoval {
    client: ClientId,
    /// Key of the last user that was visited.
    after: Option<Vec<u8>>,
    since: Timestamp,
}

impl Record for ClientRemoval {
    const KIND: u16 = 202;
    const BOUND: Bound = Bound::Step;
    type Key<'a> = ClientId;

    fn expires(&self) -> Option<Timestamp> {
        Some(self.since)
    }

    fn remove(mut self, context: &mut ApplyContext<'_, '_>, _: &[u8]) -> Result<(), ApplyError> {
        let client = context.get::<Client>(self.client)?;
        let users =
            context.view().next::<ClientUser>(self.client, self.after.as_deref(), USERS_AT_ONCE)?;
        let mut has_more = users.len() == USERS_AT_ONCE;
        for (key, ClientUser(user)) in users {
            if !context.has_room() {
                has_more = true;
                break;
            }
            if let Some(client) = &client {
                Family::end_without_rights(context, user, client)?;
            } else {
                Family::end_all(context, user, self.client)?;
                Grant::forget(context, user, self.client)?;
            }
            self.after = Some(key);
        }
        if has_more {
            context.put::<Self>(self.client, &self)?;
        } else {
            context.delete::<Self>(self.client);
        }
        Ok(())
    }
}

impl ClientRemoval {
    /// Runs the first step.
    pub(crate) fn start(
        context: &mut ApplyContext<'_, '_>,
        client: ClientId,
    ) -> Result<(), ApplyError> {
        Self { client, after: None, since: context.now }.remove(context, &[])
    }
}
