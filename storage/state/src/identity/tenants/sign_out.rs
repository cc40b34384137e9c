//! The sign-out of all users of a tenant, while it serves.
//!
//! Invariant: the log entry that replaces the signing keys also ends the last session and single-use token.
//! Otherwise a thief's remaining session could obtain a token with the new key, or start another session,
//! between two steps.

use serde::{Deserialize, Serialize};

use super::{SigningKey, TENANT_ID, Tenant};
use crate::frame::command::{ApplyError, Class, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::identity::device_tokens;
use crate::identity::sessions::{self, EndReason};

pub(super) const SIGNED_OUT: EventType =
    EventType::new("tenant.signed_out", "All sessions and tokens of the tenant ended")
        .about("tenantId")
        .with(&[TENANT_ID]);

/// Maximum number of records that one command ends.
const ENDED_AT_ONCE: u32 = 250;

/// Ends some sessions and single-use tokens. Repeated until it returns true.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EndSessions;

/// The last step, which also ends remembered devices. It is `Stale` if too many sessions have started since [`EndSessions`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SignOut {
    /// The new signing key.
    pub key: SigningKey,
}

impl Command for EndSessions {
    const NAME: &'static str = "tenants.end_sessions";
    const CLASS: Class = Class::Removal;
    type Reply = bool;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        Ok(sessions::end_some(context, ENDED_AT_ONCE as usize, EndReason::Revoked)? < ENDED_AT_ONCE)
    }
}

impl Command for SignOut {
    const NAME: &'static str = "tenants.sign_out";
    const CLASS: Class = Class::Removal;
    type Reply = ();

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        if !EndSessions.apply(context)? {
            return Err(Rejection::Stale.into());
        }
        let tenant = Tenant::replace_keys(context, &self.key)?;
        device_tokens::forget_in_tenant(context)?;
        context.record(tenant.event(SIGNED_OUT));
        Ok(())
    }
}
