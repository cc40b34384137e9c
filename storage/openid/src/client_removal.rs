//! Removal of the records of a client that was deleted or has lost a right, in steps of limited size.
//!
//! This job is only cleanup. Each check of a token reads its client, so the tokens are invalid before the
//! first step.

use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::job::Job;
use serde::{Deserialize, Serialize};

use crate::grant::ClientUser;
use crate::{Client, ClientId, Family, Grant};

/// Maximum number of users that one step visits.
const USERS_AT_ONCE: usize = 100;

/// A client whose families, and after a deletion whose grants, still exist.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClientRemoval {
    client: ClientId,
    /// Key of the last user that was visited.
    after: Option<Vec<u8>>,
}

impl Job for ClientRemoval {
    const KIND: u8 = 2;
    type Key = ClientId;

    fn key(&self) -> Self::Key {
        self.client
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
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
        Ok(!has_more)
    }
}

impl ClientRemoval {
    /// Runs the first step.
    pub(crate) fn start(
        context: &mut ApplyContext<'_, '_>,
        client: ClientId,
    ) -> Result<(), ApplyError> {
        context.run_job(Self { client, after: None })
    }
}
