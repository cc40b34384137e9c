//! Id and roles of an administrator, which authorization reads. The accounts belong to the extension `console`.

use std::fmt;

use janua_base::ids::{TenantId, TenantNumber, UserId};
use serde::{Deserialize, Serialize};

use crate::frame::permission::{Permission, Permissions, SUPPORT_USERS};

janua_base::declare_ids! {
    /// An administrator. Its user in the tenant `console` has the same bytes.
    AdministratorId = "adm_";
}

impl AdministratorId {
    /// The user of the administrator in the tenant `console`.
    pub const fn user(self) -> UserId {
        UserId::from_bytes(self.0)
    }
}

impl From<UserId> for AdministratorId {
    fn from(user: UserId) -> Self {
        Self(*user.as_bytes())
    }
}

/// A role of administrators. Each role includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Role {
    /// Reads a tenant.
    Viewer,
    /// Also helps its users to sign in.
    Support,
    /// Has all permissions in a tenant.
    Admin,
    /// Has the authority of the operator token.
    Operator,
}

impl Role {
    /// All roles, from the highest to the lowest.
    pub const ALL: [Self; 4] = [Self::Operator, Self::Admin, Self::Support, Self::Viewer];

    /// Name of the role in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Viewer => "viewer",
            Self::Support => "support",
            Self::Admin => "admin",
            Self::Operator => "operator",
        }
    }

    /// The permissions of the role in a tenant.
    pub fn permissions(self) -> Permissions {
        let reading = Permission::scopes()
            .filter(|one| one.as_str().ends_with(":read") && !one.is_privileged());
        match self {
            Self::Viewer => reading.collect(),
            Self::Support => reading.chain([SUPPORT_USERS]).collect(),
            Self::Admin | Self::Operator => Permissions::all(),
        }
    }
}

/// A role in a tenant, or the role `operator`.
///
/// Invariant: a grant names its tenant by number, and not only by id. An id can be reused after a deletion,
/// and the administrators of the old tenant would otherwise have their roles in the new one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    pub role: Role,
    pub tenant: Option<(TenantId, TenantNumber)>,
}

impl Grant {
    /// The role `operator`.
    pub const OPERATOR: Self = Self { role: Role::Operator, tenant: None };
}

impl fmt::Display for Grant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.tenant {
            Some((tenant, _)) => write!(f, "{}:{tenant}", self.role.name()),
            None => f.write_str(self.role.name()),
        }
    }
}

/// All grants of one administrator.
#[derive(Debug, Clone, Copy)]
pub struct Roles<'a>(pub &'a [Grant]);

impl<'a> Roles<'a> {
    /// True for the role `operator`.
    pub fn is_operator(self) -> bool {
        self.0.contains(&Grant::OPERATOR)
    }

    /// The role in a tenant, if there is one.
    pub fn in_tenant(self, tenant: TenantNumber) -> Option<Role> {
        let applies = |grant: &&Grant| grant.tenant.as_ref().is_none_or(|own| own.1 == tenant);
        self.0.iter().filter(applies).map(|grant| grant.role).max()
    }

    /// The highest role in any tenant; `viewer` without a grant.
    pub fn highest(self) -> Role {
        self.0.iter().map(|grant| grant.role).max().unwrap_or(Role::Viewer)
    }

    /// The tenants that the grants name.
    pub fn tenants(self) -> impl Iterator<Item = &'a (TenantId, TenantNumber)> {
        self.0.iter().filter_map(|grant| grant.tenant.as_ref())
    }
}
