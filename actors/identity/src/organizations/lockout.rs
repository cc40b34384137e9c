//! Rules that would lock out the member who sets them.
//!
//! Decision: only the hosted forms use this check, because a member who is locked out cannot undo the change
//! there. The API accepts such a rule, since the backend can always reverse it.

use std::net::IpAddr;

use janua_actors::error::RequestError;
use janua_actors::runtime::SessionCaller;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::identity::organizations::{Member, Organization, SettingsChanges, access};

use super::Organizations;

/// The thing that the author of a rule lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lockout {
    AllowedIpAddress,
    Connection,
    /// A login through the connection, which proves that it works.
    SingleSignOn,
    SecondFactor,
}

impl Organizations<'_> {
    /// Applies changed rules to the caller's session, without storing them.
    pub async fn find_lockout(
        self,
        caller: &SessionCaller,
        address: IpAddr,
        mut organization: Organization,
        changes: SettingsChanges,
    ) -> Result<Option<Lockout>, RequestError> {
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        let member = view
            .get::<Member>((organization.id, caller.user()))?
            .ok_or(Rejection::OrganizationNotFound)?;
        // The command rejects the rules for IP addresses and single sign-on from all others.
        let is_owner = member.is_owner();
        let request = caller.request_from(Some(address));
        if is_owner && changes.sso_required == Some(true) && !organization.settings.sso_required {
            let connections = view.enabled_connections(organization.id)?;
            if connections.is_empty() {
                return Ok(Some(Lockout::Connection));
            }
            if !connections
                .iter()
                .any(|one| request.session.connection == Some((organization.id, one.id)))
            {
                return Ok(Some(Lockout::SingleSignOn));
            }
        }
        organization.settings = changes.merge_into(organization.settings);
        Ok(match access::require_rules(&view, &organization, &member, request) {
            Err(ApplyError::Rejected(Rejection::IpNotAllowed)) if is_owner => {
                Some(Lockout::AllowedIpAddress)
            }
            Err(ApplyError::Rejected(Rejection::MfaRequired)) => Some(Lockout::SecondFactor),
            Err(ApplyError::Storage(error)) => return Err(error.into()),
            _ => None,
        })
    }
}
