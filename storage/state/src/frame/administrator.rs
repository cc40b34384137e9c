//! Id and role of an administrator, as a principal. The accounts belong to the extension `console`.

use janua_base::ids::UserId;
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
        let reading = Permission::scopes().filter(|one| one.as_str().ends_with(":read"));
        match self {
            Self::Viewer => reading.collect(),
            Self::Support => reading.chain([SUPPORT_USERS]).collect(),
            Self::Admin | Self::Operator => Permissions::all(),
        }
    }
}
