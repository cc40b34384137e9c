//! Roles of organizations, and the permissions that they grant.
//!
//! Decision: a member stores the ids of a main role and of any further ones, and no copy of their
//! permissions. Each check reads these few roles. A changed role therefore takes effect at once, without
//! rewriting its members.

mod catalogue;
mod custom;
mod definitions;
mod grants;
pub(super) mod records;
mod resources;
mod tenant_roles;

pub use catalogue::optional_permissions;
pub(crate) use custom::MAX_ADDITIONAL_ROLES;
pub use custom::{
    AssignRole, CreateRole, DeleteRole, DeletedRole, UnassignRole, UpdateRole, require_role,
};
pub use definitions::{DefinePermission, DeletePermission, UpdatePermission};
pub use grants::{Grants, Source, require_grantable};
pub use records::{
    CustomRoleId, Definitions, PermissionDefinition, ResourceGrant, Role, RoleId, RoleKey,
    SystemRole, TenantRole, require_known,
};
pub use resources::{GrantResource, RevokeResource};
pub use tenant_roles::{CreateTenantRole, DeleteTenantRole, UpdateTenantRole};

use crate::frame::capability::{Capability, CommandType, JobType, RecordType};
use crate::frame::event::EventType;
use crate::frame::event_type::DetailType;
use crate::identity::audit;
use crate::identity::callbacks::Callbacks;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[
        CommandType::of::<CreateRole>(),
        CommandType::of::<UpdateRole>(),
        CommandType::of::<DeleteRole>(),
        CommandType::of::<AssignRole>(),
        CommandType::of::<UnassignRole>(),
        CommandType::of::<DefinePermission>(),
        CommandType::of::<UpdatePermission>(),
        CommandType::of::<DeletePermission>(),
        CommandType::of::<GrantResource>(),
        CommandType::of::<RevokeResource>(),
        CommandType::of::<CreateTenantRole>(),
        CommandType::of::<UpdateTenantRole>(),
        CommandType::of::<DeleteTenantRole>(),
    ],
    records: &[
        RecordType::of::<Role>(),
        RecordType::of::<PermissionDefinition>(),
        RecordType::of::<Definitions>(),
        RecordType::of::<records::ResourceList>(),
        RecordType::of::<ResourceGrant>(),
        RecordType::of::<TenantRole>(),
        RecordType::of::<records::FormerPermissions>(),
    ],
    jobs: &[
        JobType::of::<resources::ResourceRemoval>(),
        JobType::of::<definitions::PermissionRemoval>(),
        JobType::of::<DeletedRole>(),
    ],
    events: &[
        CREATED,
        UPDATED,
        DELETED,
        PERMISSION_CREATED,
        PERMISSION_UPDATED,
        PERMISSION_DELETED,
        RESOURCE_GRANTED,
        RESOURCE_REVOKED,
    ],
    callbacks: Callbacks { end_membership: Some(resources::end_membership), ..Callbacks::NONE },
    permissions: catalogue::PERMISSIONS,
    ..Capability::EMPTY
};

const PERMISSION: DetailType = DetailType::text("permission", "The permission", "invoices:read");
const ROLES: DetailType = DetailType::text(
    "systemRoles",
    "The system roles that it names, separated by commas",
    "member",
);

/// A tenant has defined a permission.
pub const PERMISSION_CREATED: EventType =
    EventType::new("permission.created", "Permission defined")
        .about("permission")
        .with(&[PERMISSION, ROLES])
        .showing(audit::resources::PERMISSION);
/// A tenant has changed a permission.
pub const PERMISSION_UPDATED: EventType =
    EventType::new("permission.updated", "Permission changed")
        .about("permission")
        .with(&[PERMISSION, ROLES])
        .showing(audit::resources::PERMISSION);
/// A tenant has deleted a permission.
pub const PERMISSION_DELETED: EventType =
    EventType::new("permission.deleted", "Permission deleted")
        .about("permission")
        .with(&[PERMISSION]);

const RESOURCE_ID: DetailType = DetailType::text("resourceId", "Id of the resource", "project-42");

/// The permissions of a member for a resource were set.
pub const RESOURCE_GRANTED: EventType =
    EventType::new("organization.resource_granted", "Permissions for a resource granted")
        .with(&[RESOURCE_ID, DetailType::list("permissions", "The permissions", "content:read")]);
/// The permissions of a member for a resource were removed.
pub const RESOURCE_REVOKED: EventType =
    EventType::new("organization.resource_revoked", "Permissions for a resource revoked")
        .with(&[RESOURCE_ID]);

const ROLE_ID: DetailType =
    DetailType::text("roleId", "Id of the role", "role_01jhmvcca0000000000000000r");

/// A role was created.
pub const CREATED: EventType = EventType::new("role.created", "Role created")
    .about("roleId")
    .with(&[ROLE_ID])
    .showing(audit::resources::ROLE);
/// A role was changed.
pub const UPDATED: EventType = EventType::new("role.updated", "Role updated")
    .about("roleId")
    .with(&[ROLE_ID])
    .showing(audit::resources::ROLE);
/// A role was deleted.
pub const DELETED: EventType = EventType::new("role.deleted", "Role deleted")
    .about("roleId")
    .with(&[ROLE_ID])
    .showing(audit::OBJECT_NAME);
