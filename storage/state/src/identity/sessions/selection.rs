//! Selection of the organization in which a session acts.

use serde::{Deserialize, Serialize};

use super::{AccessGrant, Claims};
use crate::frame::command::{ApplyError, Class, Command};
use crate::frame::context::ApplyContext;
use crate::identity::organizations;

/// Selects the organization of the request for the current session, and issues an access token for it. A hidden
/// membership becomes visible.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SelectOrganization {
    /// The access token.
    pub access: AccessGrant,
}

impl Command for SelectOrganization {
    const NAME: &'static str = "sessions.select_organization";
    const CLASS: Class = Class::Login;
    const ALLOWS_IMPERSONATION: bool = true;
    type Reply = Claims;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Claims, ApplyError> {
        let organization = context.organization()?.id;
        let mut session = context.session()?;
        // Otherwise a session from before a rule would obtain access tokens without a refresh.
        if context.version()? < 4 {
            session.require_factor_and_entry_v3(&context.view(), context.now)?;
        } else {
            session.require_login_rules(&context.view(), context.now)?;
        }
        if !session.is_impersonated() {
            organizations::reveal_membership(context, organization, session.user)?;
        }
        if session.organization != Some(organization) {
            (session.organization, session.is_personal) = (Some(organization), false);
            session.save(context)?;
        }
        session.claims(context, &self.access)
    }
}
