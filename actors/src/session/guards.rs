//! The questions that the guard of an application asks about a session, besides its permissions.
//!
//! Invariant: the SDKs and the library implement none of these rules themselves. Otherwise the same guard
//! could admit a person in one framework and reject them in another.

use janua_state::identity::organizations::Organization;

use crate::error::RequestError;
use crate::runtime::SessionCaller;

/// The access tokens that a service accepts besides those of its own application. The default accepts none.
///
/// Decision: a token of another application needs an option. Otherwise each application of a tenant could use the
/// tokens of its visitors at the staff area of another.
#[derive(Debug, Clone, Default)]
pub struct AcceptedClients {
    /// The accepted values of the claim `client_id`.
    pub client_ids: Vec<String>,
    /// True if a token without that claim is accepted, such as one from `POST /auth/login`.
    pub allows_no_client: bool,
}

impl AcceptedClients {
    /// True if a token with this `client_id` is accepted.
    pub fn accepts(&self, client_id: Option<&str>) -> bool {
        client_id.map_or(self.allows_no_client, |id| self.client_ids.iter().any(|it| it == id))
    }
}

/// The result of a check of groups. The names are spelled as in the request.
#[derive(Debug, Default)]
pub struct GroupCheck {
    /// The groups that the user has or inherits.
    pub held: Vec<String>,
    /// The names that no group of the tenant has.
    pub unknown: Vec<String>,
}

/// The data of the organization switcher.
#[derive(Debug)]
pub struct Overview {
    /// The organizations of the user, in the order of their creation.
    pub organizations: Vec<Organization>,
    /// The number of open invitations to the user.
    pub invitation_count: u32,
    pub can_create_organization: bool,
}

impl SessionCaller {
    /// Returns the claim `client_id` of the session's access tokens.
    pub fn client_id(&self) -> Option<&str> {
        self.active.session.admitted_login().map(|login| login.application.client_id.as_str())
    }

    /// Checks the user against the tenant's groups with these names. It never reads the group of an organization,
    /// because each customer can create one with any name.
    pub async fn check_groups(&self, names: &[String]) -> Result<GroupCheck, RequestError> {
        let mut check = GroupCheck::default();
        if names.is_empty() {
            return Ok(check);
        }
        let records = self.tenant.read().await?;
        let view = self.tenant.view(&records);
        // An unverified account may have the email address of somebody else. The owner of an organization can open the
        // restricted session of a guest.
        let has_groups = self.active.user.is_verified() && self.active.restriction.is_none();
        let held = if has_groups { view.group_ids_of(self.user())?.concat() } else { Vec::new() };
        for name in names {
            match view.group_named(name)? {
                Some(id) if held.contains(&id) => check.held.push(name.clone()),
                Some(_) => {}
                None => check.unknown.push(name.clone()),
            }
        }
        Ok(check)
    }
}
