//! Permissions of a principal in an organization.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use super::records::FormerPermissions;
use super::{Definitions, RoleId, SystemRole};
use crate::frame::authorization::Principal;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::record;
use crate::frame::view::View;
use crate::identity::organizations::Member;

/// The number of unfinished changes of one tenant role that the check of an author reads.
const MAX_FORMER_STATES: usize = 20;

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
        self.grants_with(member, &BTreeMap::new())
    }

    /// The permissions of a member, if some roles had the permissions in `replaced`.
    fn grants_with(
        &self,
        member: &Member,
        replaced: &BTreeMap<RoleId, &Permissions>,
    ) -> Result<Grants, StorageError> {
        let member = self.effective_member(member)?;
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
                id => {
                    if let Some((_, stored)) = self.role_content(member.organization, id)? {
                        let stored = replaced.get(&id).copied().cloned().unwrap_or(stored);
                        let mut permissions = definitions.effective(stored);
                        // Only the first source counts, so many roles do not multiply the size of the result.
                        if member.further_roles.len() > 1 {
                            permissions
                                .retain(|one| !seen.contains(one) && seen.insert(one.clone()));
                        }
                        grants.push(Grant::Custom(id, permissions));
                    }
                }
            }
        }
        if !member.permissions.is_empty() {
            grants.push(Grant::Direct(definitions.effective(member.permissions.clone())));
        }
        Ok(Grants(grants))
    }

    /// True if a member could grant a role and permissions before each unfinished change of a tenant role after `since`.
    ///
    /// Invariant: an invitation or token whose author has lost a permission stays invalid, even if the tenant
    /// role gets it back. The job that withdraws such credentials may not have reached this organization yet,
    /// so they would otherwise work again.
    pub(crate) fn was_grantable(
        &self,
        member: &Member,
        since: Timestamp,
        role: RoleId,
        permissions: &Permissions,
    ) -> Result<bool, StorageError> {
        let mut changes = BTreeMap::<Timestamp, Vec<(RoleId, Permissions)>>::new();
        for id in member.roles().chain([role]).filter(|id| matches!(id, RoleId::Tenant(..))) {
            let after = record::key::<FormerPermissions>(self.tenant, (id, since));
            for (_, former) in
                self.next::<FormerPermissions>(id, Some(after.as_slice()), MAX_FORMER_STATES)?
            {
                changes.entry(former.until).or_default().push((id, former.permissions));
            }
        }
        let mut replaced = BTreeMap::<RoleId, &Permissions>::new();
        for change in changes.values().rev() {
            replaced.extend(change.iter().map(|(id, former)| (*id, former)));
            let held = self.grants_with(member, &replaced)?;
            let former = replaced.get(&role).copied();
            let unchanged = former.is_none().then_some(role);
            for needed in former.into_iter().chain([permissions]) {
                if self.refusal_to_grant(&held, member.organization, unchanged, needed)?.is_some() {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// The reason for which the holder of `held` may not give or remove these roles and permissions, if there is one.
    ///
    /// Invariant: a member grants only permissions that they hold, and only an owner gives or removes the
    /// role `owner`. Otherwise anybody who manages members could promote themselves.
    pub fn refusal_to_grant(
        &self,
        held: &Grants,
        organization: OrganizationId,
        roles: impl IntoIterator<Item = RoleId>,
        permissions: &Permissions,
    ) -> Result<Option<Rejection>, StorageError> {
        let definitions = self.definitions()?;
        let is_missing = |one: &Permission| !held.include(one);
        let first_of = |all: Permissions| {
            definitions.effective(all).iter().find(|one| is_missing(one)).cloned()
        };
        for role in roles {
            let missing = match role {
                RoleId::OWNER if held.roles().any(|own| own == RoleId::OWNER) => None,
                RoleId::OWNER => return Ok(Some(Rejection::OwnerRequired)),
                RoleId::System(role) => {
                    let predefined = definitions.predefined().filter(|one| role.includes(one));
                    predefined.chain(definitions.of_role(role).cloned()).find(is_missing)
                }
                // A role that was deleted grants nothing.
                id => self.role_content(organization, id)?.and_then(|(_, all)| first_of(all)),
            };
            if let Some(missing) = missing {
                return Ok(Some(Rejection::MissingPermission(missing)));
            }
        }
        Ok(first_of(permissions.clone()).map(Rejection::MissingPermission))
    }
}

/// Rejects a principal that may not give or remove these roles and permissions.
///
/// Decision: a secret key needs only the scope of its endpoint. The role `owner` needs a privileged key, because an owner
/// can sign in as every managed member.
pub fn require_grantable(
    context: &ApplyContext<'_, '_>,
    organization: OrganizationId,
    roles: impl IntoIterator<Item = RoleId>,
    permissions: &Permissions,
) -> Result<(), ApplyError> {
    let held = match context.principal {
        server if server.is_server() => {
            let has_owner = roles.into_iter().any(|role| role == RoleId::OWNER);
            return if has_owner { context.require_privilege() } else { Ok(()) };
        }
        Principal::User { user, .. } => match context.get::<Member>((organization, user))? {
            Some(member) => context.view().grants(&member)?,
            None => Grants::default(),
        },
        credential => Grants::of_scopes(credential.permissions(context)?),
    };
    let refusal = context.view().refusal_to_grant(&held, organization, roles, permissions)?;
    refusal.map_or(Ok(()), |refusal| Err(refusal.into()))
}
