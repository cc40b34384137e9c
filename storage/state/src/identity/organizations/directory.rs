//! Members whom the directory of an organization has provisioned.

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::upstream_account::Account;

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::groups::{IndexedAttribute, Scope, index};
use crate::identity::single_sign_on::ConnectionOwner;
use crate::identity::users::{Profile, User};

/// Minimum length of a subject that no second system gives to another person, such as a UUID or an id of Okta.
const MIN_GLOBAL_ID_LENGTH: usize = 16;

/// The state of a directory, for the owners of its organization.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DirectoryStatus {
    /// True if the token has ended with its author's role, and nobody has issued another.
    pub has_lost_token: bool,
    /// The cause, if the directory is failing.
    pub failure: Option<String>,
}

impl View<'_> {
    /// Finds the employee of a single sign-on in the organization's directory, which may not have sent her new email
    /// address yet. Its `userName` is the address or the subject of the login, or its `externalId` is that subject.
    ///
    /// Invariant: only a managed account is found. Anybody can connect a provider and a directory, and could otherwise
    /// sign in as a guest by giving her a `userName`.
    pub(crate) fn provisioned_user(&self, login: &Account) -> Result<Option<User>, StorageError> {
        let (Some(connection), Some(email)) = (login.connection(), login.email.as_deref()) else {
            return Ok(None);
        };
        let Some(ConnectionOwner(organization)) = self.get(connection)? else { return Ok(None) };
        // With two providers, nothing shows which one the directory's ids belong to.
        let has_one_provider = self.connections_of(organization)?.len() == 1;
        // A short subject, such as `jsmith` or `1042`, may be another person's in the directory.
        let is_global = login.subject.len() >= MIN_GLOBAL_ID_LENGTH;
        let candidates = [
            (IndexedAttribute::UserName, email, true),
            (IndexedAttribute::UserName, &login.subject.to_lowercase(), is_global),
            (IndexedAttribute::UserExternalId, &login.subject, is_global),
        ];
        let count = if has_one_provider { candidates.len() } else { 1 };
        for (attribute, value, is_proof) in candidates.into_iter().take(count) {
            let ids = index::ids_with(self, Scope::Organization(organization), attribute, value)?;
            if let [id] = *ids
                && let Some(user) = self.get::<User>(UserId::from_bytes(id))?
                && self.manages(organization, user.profile.email())?
                && (is_proof || user.profile.email().map(local_part) == Some(local_part(email)))
            {
                return Ok(Some(user));
            }
        }
        Ok(None)
    }

    /// The organization that manages a user, if its directory has provisioned the user.
    pub fn directory_of(&self, profile: &Profile) -> Result<Option<OrganizationId>, StorageError> {
        let Some(manager) = self.organization_by_address(profile.email())? else { return Ok(None) };
        Ok(self.is_provisioned(manager, profile.id)?.then_some(manager))
    }

    /// Rejects a user whom a directory manages.
    ///
    /// Invariant: such a user can neither change the email address nor delete the account. Otherwise an
    /// employee could move the account out of the directory's reach, and a later deactivation would miss it.
    pub(crate) fn require_no_directory(&self, user: &User) -> Result<(), ApplyError> {
        let is_managed = user.ldap.is_some() || self.directory_of(&user.profile)?.is_some();
        if is_managed { Err(Rejection::ProvisionedMember.into()) } else { Ok(()) }
    }
}

fn local_part(email: &str) -> &str {
    email.rsplit_once('@').map_or(email, |(local, _)| local)
}
