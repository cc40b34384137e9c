//! Export of all data about a user, for that user.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_base::ids::UserId;
use janua_base::payer::Payer;
use janua_state::features::personal_data::Export;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::{ACTOR, Event};
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::audit;
use janua_state::identity::users::User;
use serde_json::Value;

use super::Users;
use crate::sessions::Sessions;

/// Maximum number of events in one response.
pub const MAX_EVENTS: u32 = 1000;

impl Users<'_> {
    /// Exports all data about a user, with at most `limit` events after a sequence number.
    ///
    /// # Errors
    /// `NotFound` for an unknown user.
    pub async fn export_personal_data(
        self,
        id: UserId,
        after: u64,
        limit: u32,
    ) -> Result<Export, RequestError> {
        let tenant = self.tenant.clone();
        let now = self.tenant.node().clock.now();
        let sessions = Sessions::of(self.tenant).list(id, &PageRequest::all()).await?.items;
        let records = self.tenant.read().await?;
        let user = self.tenant.view(&records).get::<User>(id)?.ok_or(Rejection::NotFound)?;
        self.tenant
            .scan(Payer::of_user(self.tenant.number(), id), move || {
                let view = tenant.view(&records);
                let mut found = Vec::new();
                let mut next = None;
                view.events_of(id, after, |event| {
                    if found.len() == limit as usize {
                        next = found.last().map(|last: &Event| last.sequence);
                        return ControlFlow::Break(());
                    }
                    found.push(event);
                    ControlFlow::Continue(())
                })?;
                let events = found.into_iter().map(as_its_user_sees).collect();
                Ok(Export { sessions, events, next, ..Export::of(&view, user, now)? })
            })
            .await
    }
}

/// Converts an event for its user, without data of the administrator or server that caused it.
/// Their address, user agent and id remain in the audit log.
fn as_its_user_sees(mut event: Event) -> Value {
    if let Some((_, actor)) = event.details.iter_mut().find(|(name, _)| name == ACTOR) {
        *actor = "administrator".into();
        (event.ip_address, event.user_agent) = (None, None);
    }
    audit::to_json(&event)
}
