//! Members whom the directory of an organization has provisioned.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;

use crate::frame::command::{ApplyError, Rejection};
use crate::frame::view::View;
use crate::identity::users::{Profile, User};

impl View<'_> {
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
