//! Permissions of a principal in an organization.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::{Definitions, Role, RoleId, SystemRole};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::credential::Mandate;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::view::View;
use crate::identity::impact::Impact;
use crate::identity::organizations::Member;

/// The permissions that a principal holds in an organization, with their sources.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grants(Vec<Grant>);

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
enum Grant {
    /// A system role, and the tenant's permissions for which the opposite of its default applies.
    System(SystemRole, BTreeSet<Permission>),
    Custom(RoleId, Permissions),
    Direct(Permissions),
    /// The scopes of a credential without a member.
    Scopes(Permissions),
}

/// The source of a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// A role grants it.
    Role(RoleId),
    /// It was granted directly.
    Direct,
    /// It was granted for the resource of the check.
    Resource,
}

impl Grants {
    /// The scopes of a credential without a member, such as an API key.
    pub fn of_scopes(scopes: Permissions) -> Self {
        Self(vec![Grant::Scopes(scopes)])
    }

    /// The permissions of one role.
    pub fn of_role(role: SystemRole, definitions: &Definitions) -> Self {
        Self(vec![Grant::System(role, definitions.exceptions(role))])
    }

    /// The roles that grant permissions, the main role first.
    pub fn roles(&self) -> impl Iterator<Item = RoleId> {
        self.0.iter().filter_map(|grant| match grant {
            Grant::System(role, _) => Some(RoleId::System(*role)),
            Grant::Custom(id, _) => Some(*id),
            Grant::Direct(_) | Grant::Scopes(_) => None,
        })
    }

    /// The source of a permission; `None` if it is not granted.
    pub fn source(&self, permission: &Permission) -> Option<Source> {
        self.0.iter().find_map(|grant| match grant {
            Grant::System(role, exceptions) => {
                let is_held = if role.includes(permission) {
                    !exceptions.iter().any(|withheld| permission.covers(withheld))
                } else {
                    exceptions.contains(permission)
                };
                is_held.then_some(Source::Role(RoleId::System(*role)))
            }
            Grant::Custom(id, held) => held.covers(permission).then_some(Source::Role(*id)),
            Grant::Direct(held) | Grant::Scopes(held) => {
                held.covers(permission).then_some(Source::Direct)
            }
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
        let definitions = self.definitions()?;
        let mut seen = BTreeSet::new();
        for role in member.roles() {
            match role {
                RoleId::System(role) => {
                    grants.push(Grant::System(role, definitions.exceptions(role)))
                }
                RoleId::Custom(id) => {
                    if let Some(role) = self.get::<Role>((member.organization, id))? {
                        let mut permissions = definitions.effective(role.permissions);
                        // Only the first source counts, so many roles do not multiply the size of the result.
                        if member.further_roles.len() > 1 {
                            permissions
                                .retain(|one| !seen.contains(one) && seen.insert(one.clone()));
                        }
                        grants.push(Grant::Custom(RoleId::Custom(id), permissions));
                    }
                }
            }
        }
        if !member.permissions.is_empty() {
            grants.push(Grant::Direct(definitions.effective(member.permissions.clone())));
        }
        Ok(Grants(grants))
    }

    /// The first permission of these roles and permissions that `held` does not include.
    ///
    /// Decision: scopes cannot name the permissions of a tenant, and need not cover those of a system role. Otherwise
    /// a new permission for members would stop each key that adds members.
    pub fn missing_permission(
        &self,
        held: &Grants,
        organization: OrganizationId,
        roles: impl IntoIterator<Item = RoleId>,
        permissions: &Permissions,
    ) -> Result<Option<Permission>, StorageError> {
        let definitions = self.definitions()?;
        let is_missing = |one: &Permission| !held.include(one);
        let first_of = |all: Permissions| {
            definitions.effective(all).iter().find(|one| is_missing(one)).cloned()
        };
        let has_scopes = matches!(*held.0, [Grant::Scopes(_)]);
        for role in roles {
            let missing = match role {
                RoleId::System(role) => {
                    let all = definitions.predefined().chain([Permission::ALL]);
                    let defined = definitions.of_role(role).filter(|_| !has_scopes).cloned();
                    all.filter(|one| role.includes(one)).chain(defined).find(is_missing)
                }
                // A role that was deleted grants nothing.
                RoleId::Custom(id) => self
                    .get::<Role>((organization, id))?
                    .and_then(|role| first_of(role.permissions)),
            };
            if missing.is_some() {
                return Ok(missing);
            }
        }
        Ok(first_of(permissions.clone()))
    }
}

/// Rejects a change that grants or removes roles and permissions which the principal does not hold.
pub fn require_grantable(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    roles: impl IntoIterator<Item = RoleId>,
    permissions: &Permissions,
) -> Result<(), ApplyError> {
    let roles: Vec<RoleId> = roles.into_iter().collect();
    let is_basic = |id: &RoleId| matches!(*id, RoleId::System(role) if role <= SystemRole::Member);
    if !(permissions.is_empty() && roles.iter().all(is_basic)) {
        context.require(Impact::DelegateAuthority)?;
    }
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
        principal if principal.mandate() == Some(Mandate::Members) => {
            let Some(author) = context.credential_author()? else { return Ok(Grants::default()) };
            let Some(member) = author.member else { return Ok(Grants::of_scopes(author.scopes)) };
            member
        }
        principal => return Ok(Grants::of_scopes(principal.permissions(context)?)),
    };
    match context.get::<Member>((organization, user))? {
        Some(member) => context.view().grants(&member),
        None => Ok(Grants::default()),
    }
}
