//! Roles of organizations, and the permissions that they grant.
//!
//! Decision: a member has one main role and may have further ones. A check reads the member and its custom roles, of
//! which there are few. A changed role therefore takes effect at once, however many members have it.

mod catalogue;
mod custom;
mod definitions;
mod grants;
mod system;

pub(crate) use custom::require_role;
pub use custom::{AssignRole, CreateRole, DeleteRole, DeletedRole, Role, UnassignRole, UpdateRole};
pub(crate) use definitions::require_known;
pub use definitions::{DefinePermission, PermissionDefinition};
pub(crate) use grants::require_grantable;
pub use grants::{Grants, Source};
pub(crate) use system::DELETE_ORGANIZATION;
pub use system::{CustomRoleId, RoleId, SystemRole};

use super::{Capability, CommandType, RecordType};
use crate::event::EventType;
use crate::event_type::DetailType;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateRole>(),
        CommandType::of::<UpdateRole>(),
        CommandType::of::<DeleteRole>(),
        CommandType::of::<AssignRole>(),
        CommandType::of::<UnassignRole>(),
        CommandType::of::<DefinePermission>(),
    ],
    records: &[
        RecordType::of::<Role>(),
        RecordType::of::<DeletedRole>(),
        RecordType::of::<PermissionDefinition>(),
    ],
    events: &[CREATED, UPDATED, DELETED, PERMISSION_CREATED],
    permissions: catalogue::PERMISSIONS,
    ..Capability::EMPTY
};

/// A tenant has defined a permission.
pub const PERMISSION_CREATED: EventType =
    EventType::new("permission.created", "Permission defined")
        .about("permission")
        .with(&[DetailType::text("permission", "The permission", "invoices:read")]);

const ROLE_ID: DetailType =
    DetailType::text("roleId", "Id of the role", "role_01jhmvcca0000000000000000r");

/// A role was created.
pub const CREATED: EventType =
    EventType::new("role.created", "Role created").about("roleId").with(&[ROLE_ID]);
/// A role was changed.
pub const UPDATED: EventType =
    EventType::new("role.updated", "Role updated").about("roleId").with(&[ROLE_ID]);
/// A role was deleted.
pub const DELETED: EventType =
    EventType::new("role.deleted", "Role deleted").about("roleId").with(&[ROLE_ID]);
