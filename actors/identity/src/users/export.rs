//! Export of all data about a user, for that user.

use std::ops::ControlFlow;

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_base::payer::Payer;
use janua_state::features::personal_data::Export;
use janua_state::frame::command::Rejection;
use janua_state::frame::event::{ACTOR, Event};
use janua_state::frame::pagination::PageRequest;
use janua_state::identity::audit;
use janua_state::identity::users::{ManagedUser, User};
use serde_json::Value;

use super::Users;
use crate::mfa::Mfa;
use crate::sessions::Sessions;

/// Maximum number of events in one response.
pub const MAX_EVENTS: u32 = 1000;

impl Users<'_> {
    /// Exports all data about the caller, with at most `limit` events after a sequence number.
    pub async fn export_own(
        self,
        caller: &SessionCaller,
        after: u64,
        limit: u32,
    ) -> Result<Export, RequestError> {
        let (tenant, id) = (self.tenant.clone(), caller.user());
        let sessions = Sessions::of(self.tenant).list(id, &PageRequest::all()).await?.items;
        let factors = Mfa::of(self.tenant).factors(caller).await?;
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let user = view.get::<User>(id)?.ok_or(Rejection::SessionRevoked)?;
        let devices = user.devices.clone();
        let user = ManagedUser::new(&view, user, self.tenant.node().clock.now())?;
        let (passkeys, identities) = (view.list(id)?, view.list(id)?);
        let (events, next) = self
            .tenant
            .scan(Payer::of_user(self.tenant.number(), id), move || {
                let (mut found, mut next) = (Vec::new(), None);
                tenant.view(&records).events_of(id, after, |event| {
                    if found.len() == limit as usize {
                        next = found.last().map(|last: &Event| last.sequence);
                        return ControlFlow::Break(());
                    }
                    found.push(event);
                    ControlFlow::Continue(())
                })?;
                Ok((found.into_iter().map(as_its_user_sees).collect(), next))
            })
            .await?;
        Ok(Export { user, devices, factors, passkeys, identities, sessions, events, next })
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
