//! Events that a product records in the audit log of an organization, such as `app.invoice.paid`.
//!
//! Invariant: their names begin with `app.`, and no rule reads their details. Otherwise a product could
//! record an event that passes for one of Janua's own, such as a login.

use janua_base::ids::{EventId, OrganizationId, SessionId, UserId};
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::capability::{Capability, CommandType};
use crate::frame::command::{ApplyError, Class, Command, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::{Detail, EventType, Origin, PendingEvent};
use crate::frame::event_type::{OF_PRODUCT, is_product_name};
use crate::frame::permission::WRITE_EVENTS;
use crate::identity::api_keys::ApiKey;
use crate::identity::organizations::access;
use crate::identity::sessions::Session;
use crate::identity::users::User;
use crate::identity::{audit, organizations, sessions};

/// Registration of the capability.
pub const CAPABILITY: Capability =
    Capability { commands: &[CommandType::of::<RecordEvents>()], ..Capability::EMPTY };

/// The common type of these events. Each has a name of its own.
const RECORDED: EventType = EventType::new(OF_PRODUCT, "Event of the product");

/// Records events in the organization of the request: all of them, or none.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordEvents {
    pub events: Vec<ProductEvent>,
    /// The session whose actions they are. Without one, the principal needs `audit:write`.
    pub visitor: Option<Visitor>,
}

/// An event as the product states it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProductEvent {
    /// The name, with its prefix `app.`.
    pub name: String,
    pub user: Option<UserId>,
    /// The IP address and the user agent of that user.
    pub origin: Origin,
    pub details: Vec<(String, Detail)>,
}

/// The session for which an application records events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Visitor {
    pub user: UserId,
    pub session: SessionId,
    /// The organization in which its request has begun. Another tab may have selected another one since.
    pub organization: Option<OrganizationId>,
}

/// The ids of the recorded events, in the order of the command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RecordedEvents(pub Vec<EventId>);

impl ImpersonalReply for RecordedEvents {}

impl Visitor {
    /// Returns the session, if the principal may record its actions in an organization.
    fn verify(
        self,
        context: &ApplyContext<'_, '_>,
        organization: OrganizationId,
    ) -> Result<Session, ApplyError> {
        sessions::require_live(context, self.user, self.session, None)?;
        let session = context.get::<Session>((self.user, self.session))?;
        let session = session.ok_or(Rejection::SessionRevoked)?;
        let is_own = match context.principal {
            Principal::ApiKey { secret, .. } => {
                let key = context.get::<ApiKey>(secret)?.ok_or(Rejection::InvalidToken)?;
                let login = session.admitted_login();
                key.permissions().covers(&WRITE_EVENTS)
                    || login.is_some_and(|login| Some(login.application.id) == key.application)
            }
            // An application that embeds the node.
            principal => principal == Principal::Operator,
        };
        if !is_own {
            return Err(Rejection::EventOfOtherSession.into());
        }
        let view = context.view();
        let request = context.request_of(&session);
        access::authorize(&view, organization, request, None)?;
        let selected = access::membership_of_token(&view, request)?;
        if ![self.organization, selected.map(|member| member.organization)]
            .contains(&Some(organization))
        {
            return Err(Rejection::EventOfOtherSession.into());
        }
        Ok(session)
    }
}

impl Command for RecordEvents {
    const NAME: &'static str = "audit.record_events";
    const CLASS: Class = Class::Bulk;
    type Reply = RecordedEvents;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RecordedEvents, ApplyError> {
        let organization = context.organization()?.id;
        if let Some(visitor) = self.visitor {
            let session = visitor.verify(context, organization)?;
            context.act_in(&session);
        } else if !context.principal.permissions(context)?.covers(&WRITE_EVENTS) {
            return Err(Rejection::MissingPermission(WRITE_EVENTS).into());
        }
        let own_user = self.visitor.map(|visitor| visitor.user);
        let mut sequence = context.last_sequence()?;
        let mut ids = Vec::new();
        for (index, ProductEvent { name, user, origin, details }) in (0..).zip(self.events) {
            if !is_product_name(&name) {
                return Err(Rejection::InvalidInput.into());
            }
            match (user, own_user) {
                (Some(user), Some(own)) if user != own => {
                    return Err(Rejection::EventOfOtherSession.into());
                }
                (Some(user), None) if !context.contains::<User>(user)? => {
                    return Err(Rejection::UnknownUserOfEvent(index).into());
                }
                _ => {}
            }
            let event = PendingEvent {
                details,
                of_product: Some((name, origin)),
                ..organizations::event(RECORDED, user.or(own_user), organization)
            };
            if own_user.is_some() && context.impersonator.is_none() {
                // The user has acted, so the event has no other actor.
                context.events.push((context.tenant, event));
            } else {
                context.record(event);
            }
            sequence += 1;
            ids.push(audit::id_of(context, sequence));
        }
        Ok(RecordedEvents(ids))
    }
}
