//! Background job that ends a user's token families and application sessions after the user has lost access.
//!
//! Access does not depend on this job, because each use of a token checks the access rule. The job stores and
//! announces the end, so that an application that never refreshes learns of it too.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::command::ApplyError;
use janua_state::frame::context::ApplyContext;
use janua_state::frame::job::Job;
use janua_state::identity::applications::Application;
use janua_state::identity::sessions::Session;
use serde::{Deserialize, Serialize};

use crate::client_index::ListedClient;
use crate::{Client, ClientId, Family, Grant};

/// A user whom a client may no longer admit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AdmissionReview {
    user: UserId,
    /// The last client that was checked.
    after: Option<ClientId>,
}

impl Job for AdmissionReview {
    const KIND: u8 = 1;
    type Key = UserId;

    fn key(&self) -> Self::Key {
        self.user
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        Ok(self.review_clients(context)?)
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
        let mut review = Self { user, after: None };
        if context.has_room() {
            let is_done = review.review_clients(context)?;
            return context.save_job(&review, is_done);
        }
        let view = context.view();
        if !view.first::<Family>(user, 1)?.is_empty()
            || (Application::exists(&view)? && !view.first::<Session>(user, 1)?.is_empty())
        {
            context.queue_job(&review)?;
        }
        Ok(())
    }

    fn review_clients(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, StorageError> {
        if self.after.is_none() {
            Application::review_user(context, self.user)?;
        }
        for Grant { client: id, .. } in context.list::<Grant>(self.user)? {
            if self.after < Some(id)
                && context.contains::<ListedClient>((ListedClient::SELECTIVE, id))?
                && let Some(client) = context.get::<Client>(id)?
            {
                Family::end_without_rights(context, self.user, &client)?;
                self.after = Some(id);
                if !context.has_room() {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}
