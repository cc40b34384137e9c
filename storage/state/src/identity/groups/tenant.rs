//! Groups of the tenant, which grant access to its applications.

use janua_base::error::StorageError;

use super::{GroupId, ScimGroup, Scope, UserGroup};
use crate::frame::view::View;
use crate::identity::users::User;

impl User {
    /// True if the user's groups count. A stranger may have registered the address of the intended member.
    pub fn has_effective_groups(&self) -> bool {
        self.owner_verified || !self.is_self_registered
    }
}

impl View<'_> {
    /// The groups of the tenant that count for a user, in the order of their creation.
    pub fn tenant_groups_of(&self, user: &User) -> Result<Vec<ScimGroup>, StorageError> {
        if !user.has_effective_groups() {
            return Ok(Vec::new());
        }
        self.scim_groups_of(Scope::Tenant, user.profile.id)?.collect()
    }

    /// True if one of these groups of the tenant counts for a user.
    pub fn is_in_tenant_group<'g>(
        &self,
        user: &User,
        groups: impl IntoIterator<Item = &'g GroupId>,
    ) -> Result<bool, StorageError> {
        for &group in groups {
            // The members of a deleted group are removed in steps.
            if self.contains::<UserGroup>((Scope::Tenant, (user.profile.id, group)))?
                && self.contains::<ScimGroup>((Scope::Tenant, group))?
            {
                return Ok(user.has_effective_groups());
            }
        }
        Ok(false)
    }
}
