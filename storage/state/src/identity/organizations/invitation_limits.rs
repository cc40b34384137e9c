//! Limits of the mails that organizations send: invitations and setup links.
//!
//! Invariant: mails are counted per sender, and never per recipient alone. Otherwise a stranger could use up
//! the limit of an email address, and no other organization could invite that person.

use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Principal;
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::level::{Bucket, Level};
use crate::frame::limits::ActionLimit;
use crate::frame::view::View;

/// Limits that apply to each organization and to each inviting user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvitationLimits {
    /// Limit of all mails of a sender. Servers are exempt.
    pub total: ActionLimit,
    /// Limit of the mails of a sender to one address.
    pub per_recipient: ActionLimit,
}

impl Default for InvitationLimits {
    fn default() -> Self {
        let an_hour = |bucket, count| ActionLimit {
            bucket,
            rate: Rate::new(count, Duration::from_secs(3600)),
        };
        Self {
            total: an_hour(Bucket::SentInvitations, 200),
            per_recipient: an_hour(Bucket::Invitation, 5),
        }
    }
}

impl InvitationLimits {
    /// Counts a mail of the principal to a normalized address, or rejects it.
    pub fn take(
        &self,
        context: &mut ApplyContext<'_, '_>,
        organization: OrganizationId,
        recipient: &str,
    ) -> Result<(), ApplyError> {
        for sender in senders(&context.view(), context.principal, organization)? {
            if !is_exempt(context.principal) {
                self.total.take(context, &sender)?;
            }
            self.per_recipient.take(context, &format!("{sender} {recipient}"))?;
        }
        Ok(())
    }

    /// Returns the state of the total limit that has the fewest mails left for a principal.
    pub fn level(
        &self,
        view: &View<'_>,
        principal: Principal,
        organization: OrganizationId,
        now: Timestamp,
    ) -> Result<Option<Level>, StorageError> {
        if is_exempt(principal) {
            return Ok(None);
        }
        let mut levels = Vec::new();
        for sender in senders(view, principal, organization)? {
            levels.extend(self.total.peek(view, &sender, now)?);
        }
        Ok(levels.into_iter().min_by_key(|level| level.remaining))
    }
}

fn is_exempt(principal: Principal) -> bool {
    principal.is_server()
}

/// Returns the owners of the counts: the organization, and the user if one acts. A restricted session counts only for
/// the organization, which controls it.
fn senders(
    view: &View<'_>,
    principal: Principal,
    organization: OrganizationId,
) -> Result<Vec<String>, StorageError> {
    Ok(match (principal, principal.restriction(view)?) {
        (Principal::User { user, .. }, None) => vec![organization.to_string(), user.to_string()],
        _ => vec![organization.to_string()],
    })
}
