//! Roles and permissions.

use janua_state::frame::permission::{self, Permission};
use janua_state::identity::roles::{RoleId, RoleKey, SystemRole};
use utoipa::openapi::{ArrayBuilder, Schema};

use super::{Field, Rule, Violation, not_empty, string};

/// Maximum length of a list of permissions.
pub const MAX_PERMISSIONS: usize = 100;

/// The name of a system role, the key of a tenant role, or the id of a role.
pub type Role = Field<RoleRule>;

/// Rule of [`Role`].
pub struct RoleRule;

impl Rule for RoleRule {
    type Sent = String;
    type Value = RoleId;

    fn parse(text: &String) -> Result<RoleId, Violation> {
        let message = "must be owner, admin, member, viewer or the key or id of a role";
        text.parse().map_err(|_| Violation::new(message))
    }

    fn schema() -> impl Into<Schema> {
        string("member").pattern(Some("^((role_)?[a-z][a-z0-9_-]{0,39}|role_[0-9a-z]{26})$"))
    }
}

/// The key of a tenant role.
pub type TenantRoleKey = Field<TenantRoleKeyRule>;

/// Rule of [`TenantRoleKey`].
pub struct TenantRoleKeyRule;

impl Rule for TenantRoleKeyRule {
    type Sent = String;
    type Value = RoleKey;

    fn parse(text: &String) -> Result<RoleKey, Violation> {
        not_empty(text)?;
        let message = "must be at most 40 lower-case letters, digits, _ and -, and begin with a letter but not with role_";
        text.parse().map_err(|_| Violation::new(message))
    }

    fn schema() -> impl Into<Schema> {
        string("accountant").pattern(Some("^[a-z][a-z0-9_-]{0,39}$"))
    }
}

/// The system roles that have a permission, by their names or ids.
///
/// Decision: an empty list is refused. Its author means "nobody but my staff", but owners have every permission, and
/// anybody becomes an owner by creating an organization.
pub type SystemRoles = Field<SystemRolesRule>;

/// Rule of [`SystemRoles`].
pub struct SystemRolesRule;

impl Rule for SystemRolesRule {
    type Sent = Vec<String>;
    type Value = Vec<SystemRole>;

    fn parse(texts: &Vec<String>) -> Result<Vec<SystemRole>, Violation> {
        if texts.is_empty() {
            return Err(Violation::new(
                "must name a role, because the owner of each organization has every permission. \
                 For your own staff, guard the route with a group: requireAuth({group: \"staff\"})",
            ));
        }
        let mut roles = Vec::new();
        for (index, text) in texts.iter().enumerate() {
            let Ok(RoleId::System(role)) = text.parse() else {
                return Err(Violation::new("must be owner, admin, member or viewer").at(index));
            };
            if !roles.contains(&role) {
                roles.push(role);
            }
        }
        Ok(roles)
    }

    fn schema() -> impl Into<Schema> {
        let pattern = "^(role_)?(owner|admin|member|viewer)$";
        ArrayBuilder::new().items(string("member").pattern(Some(pattern))).min_items(Some(1))
    }
}

/// One permission that is no wildcard.
pub type SinglePermission = Field<SinglePermissionRule>;

/// Rule of [`SinglePermission`].
pub struct SinglePermissionRule;

impl Rule for SinglePermissionRule {
    type Sent = String;
    type Value = Permission;

    fn parse(text: &String) -> Result<Permission, Violation> {
        not_empty(text)?;
        let permission = Permission::parse_any(text).ok().filter(|one| !one.is_wildcard());
        permission.ok_or_else(|| Violation::new("must be 1 to 100 letters, digits and _.:-"))
    }

    fn schema() -> impl Into<Schema> {
        string("projects:read").pattern(Some("^[A-Za-z0-9_.:-]{1,100}$"))
    }
}

/// A list of permissions and wildcards. The tenant may have defined them.
pub type Permissions = Field<PermissionsRule<0>>;

/// [`Permissions`] with at least one entry.
pub type NonEmptyPermissions = Field<PermissionsRule<1>>;

/// Rule of a list with at least `MIN` permissions.
pub struct PermissionsRule<const MIN: usize>;

impl<const MIN: usize> Rule for PermissionsRule<MIN> {
    type Sent = Vec<String>;
    type Value = permission::Permissions;

    fn parse(texts: &Vec<String>) -> Result<Self::Value, Violation> {
        if texts.len() < MIN {
            return Err(Violation::new(format!("must have a length of at least {MIN}")));
        }
        if texts.len() > MAX_PERMISSIONS {
            return Err(Violation::new(format!("must have a length of at most {MAX_PERMISSIONS}")));
        }
        let parse = |(index, text): (usize, &String)| {
            Permission::parse_any(text).map_err(|error| Violation::new(error).at(index))
        };
        texts.iter().enumerate().map(parse).collect()
    }

    fn schema() -> impl Into<Schema> {
        let pattern = r"^(\*|[A-Za-z0-9_.:-]{1,100}|[A-Za-z0-9_.:-]{0,99}:\*)$";
        ArrayBuilder::new()
            .items(string("content:read").pattern(Some(pattern)))
            .min_items((MIN > 0).then_some(MIN))
            .max_items(Some(MAX_PERMISSIONS))
    }
}
