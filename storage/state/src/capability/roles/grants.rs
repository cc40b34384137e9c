//! Permissions of a principal in an organization.

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{Role, RoleId, SystemRole};
use crate::authorization::Principal;
use crate::capability::organizations::Member;
use crate::capability::scim::ScimToken;
use crate::command::{ApplyError, Rejection};
use crate::permission::{Permission, Permissions};
use crate::state_machine::ApplyContext;
use crate::view::View;

/// The permissions that a principal holds in an organization, with their sources.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grants(Vec<Grant>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Grant {
    System(SystemRole),
    Custom(RoleId, Permissions),
    Direct(Permissions),
}

/// The source of a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// A role grants it.
    Role(RoleId),
    /// It was granted directly.
    Direct,
}

impl Grants {
    /// The permissions that were granted directly, such as the scopes of an API key.
    pub fn direct(permissions: Permissions) -> Self {
        Self(vec![Grant::Direct(permissions)])
    }

    /// The permissions of one role.
    pub fn of_role(role: SystemRole) -> Self {
        Self(vec![Grant::System(role)])
    }

    /// The roles that grant permissions, the main role first.
    pub fn roles(&self) -> impl Iterator<Item = RoleId> {
        self.0.iter().filter_map(|grant| match grant {
            Grant::System(role) => Some(RoleId::System(*role)),
            Grant::Custom(id, _) => Some(*id),
            Grant::Direct(_) => None,
        })
    }

    /// The source of a permission; `None` if it is not granted.
    pub fn source(&self, permission: &Permission) -> Option<Source> {
        self.0.iter().find_map(|grant| match grant {
            Grant::System(role) => {
                role.includes(permission).then_some(Source::Role(RoleId::System(*role)))
            }
            Grant::Custom(id, held) => held.covers(permission).then_some(Source::Role(*id)),
            Grant::Direct(held) => held.covers(permission).then_some(Source::Direct),
        })
    }

    /// Those of the known permissions that are granted. Wildcards are thus replaced by what they cover.
    pub fn expand(&self, known: &[Permission]) -> Vec<Permission> {
        known.iter().filter(|permission| self.include(permission)).cloned().collect()
    }

    /// True if a permission is granted.
    pub fn include(&self, permission: &Permission) -> bool {
        self.source(permission).is_some()
    }
}

impl View<'_> {
    /// The permissions of a member. A role that was deleted grants nothing, and a suspended member has none.
    pub fn grants(&self, member: &Member) -> Result<Grants, StorageError> {
        let mut grants = Vec::new();
        if member.is_suspended {
            return Ok(Grants::default());
        }
        for role in member.roles() {
            match role {
                RoleId::System(role) => grants.push(Grant::System(role)),
                RoleId::Custom(id) => {
                    if let Some(role) = self.get::<Role>((member.organization, id))? {
                        grants.push(Grant::Custom(RoleId::Custom(id), role.permissions));
                    }
                }
            }
        }
        if !member.permissions.is_empty() {
            grants.push(Grant::Direct(member.permissions.clone()));
        }
        Ok(Grants(grants))
    }

    /// The first permission of these roles and permissions that `held` does not include.
    pub(crate) fn missing_permission(
        &self,
        held: &Grants,
        organization: OrganizationId,
        roles: impl IntoIterator<Item = RoleId>,
        permissions: &Permissions,
    ) -> Result<Option<Permission>, StorageError> {
        let first_of = |all: &Permissions| all.iter().find(|one| !held.include(one)).cloned();
        for role in roles {
            let missing = match role {
                RoleId::System(role) => {
                    let mut all = Permission::predefined().chain([Permission::ALL]);
                    all.find(|permission| role.includes(permission) && !held.include(permission))
                }
                // A role that was deleted grants nothing.
                RoleId::Custom(id) => self
                    .get::<Role>((organization, id))?
                    .and_then(|role| first_of(&role.permissions)),
            };
            if missing.is_some() {
                return Ok(missing);
            }
        }
        Ok(first_of(permissions))
    }
}

/// Rejects a change that grants or removes roles and permissions which the principal does not hold.
pub(crate) fn require_grantable(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    roles: impl IntoIterator<Item = RoleId>,
    permissions: &Permissions,
) -> Result<(), ApplyError> {
    let held = held(context, organization)?;
    match context.view().missing_permission(&held, organization, roles, permissions)? {
        Some(missing) => Err(Rejection::MissingPermission(missing).into()),
        None => Ok(()),
    }
}

/// The permissions that the principal holds in an organization.
fn held(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
) -> Result<Grants, StorageError> {
    let user = match context.principal {
        Principal::User { user, .. } => user,
        Principal::ScimClient { token } => return ScimToken::grants(context, token),
        principal => return Ok(Grants::direct(principal.permissions(context)?)),
    };
    match context.get::<Member>((organization, user))? {
        Some(member) => context.view().grants(&member),
        None => Ok(Grants::default()),
    }
}
