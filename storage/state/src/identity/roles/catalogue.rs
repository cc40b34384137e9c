//! The permissions of the core. Extensions add their own.

use crate::frame::permission::{CatalogueEntry, Permission, entry};

/// Resources of the tenant's product. No endpoint requires their permissions.
const OPTIONAL: [&str; 4] = ["analytics:", "billing:", "campaigns:", "content:"];

/// True if a tenant may delete a permission of the catalogue.
pub(super) fn is_optional(permission: &Permission) -> bool {
    OPTIONAL.iter().any(|resource| permission.as_str().starts_with(resource))
}

/// The permissions of the catalogue that a tenant may delete.
pub fn optional_permissions() -> impl Iterator<Item = Permission> {
    Permission::predefined().filter(is_optional)
}

pub(super) const PERMISSIONS: &[CatalogueEntry] = &[
    entry("users:read", "User Management", "View Users", "View user profiles and information"),
    entry("users:write", "User Management", "Manage Users", "Create, update user profiles"),
    entry("users:delete", "User Management", "Delete Users", "Delete users and their data"),
    entry(
        "organizations:read",
        "Organization",
        "View Organization",
        "View the organization and its settings",
    ),
    entry(
        "organizations:write",
        "Organization",
        "Manage Organization",
        "Change the organization and its settings",
    ),
    entry(
        "organizations:delete",
        "Organization",
        "Delete Organization",
        "Delete the organization; an owner can also transfer it",
    ),
    entry("members:read", "Members", "View Members", "View the members of the organization"),
    entry(
        "members:write",
        "Members",
        "Manage Members",
        "Change roles of members and remove members",
    ),
    entry(
        "invites:read",
        "Members",
        "View Invitations",
        "View invitations that wait for an answer",
    ),
    entry("invites:write", "Members", "Invite Members", "Send, resend and revoke invitations"),
    entry("roles:read", "Roles", "View Roles", "View roles and their permissions"),
    entry("roles:write", "Roles", "Manage Roles", "Create, change, delete and assign roles"),
    entry(
        "settings:read",
        "Settings",
        "View Settings",
        "View connections, domains and setup links",
    ),
    entry(
        "settings:write",
        "Settings",
        "Manage Settings",
        "Manage connections, domains and setup links; a member must also be an owner",
    ),
    entry("billing:read", "Billing", "View Billing", "View billing information and invoices"),
    entry("billing:write", "Billing", "Manage Billing", "Change the plan and payment methods"),
    entry("api_keys:read", "Developers", "View API Keys", "View API keys without their secrets"),
    entry("api_keys:write", "Developers", "Manage API Keys", "Create, rotate and revoke API keys"),
    entry("audit:read", "Security", "View Audit Log", "View and export the audit log"),
    entry("scim:read", "Provisioning", "View Provisioning", "Read users and groups by SCIM"),
    entry(
        "scim:write",
        "Provisioning",
        "Manage Provisioning",
        "Change users and groups by SCIM; a member must also be an owner",
    ),
    entry("content:read", "Application", "View Content", "View content of the application"),
    entry("content:write", "Application", "Manage Content", "Create and change content"),
    entry("analytics:read", "Application", "View Analytics", "View reports and statistics"),
    entry("campaigns:read", "Application", "View Campaigns", "View marketing campaigns"),
    entry(
        "campaigns:write",
        "Application",
        "Manage Campaigns",
        "Create and change marketing campaigns",
    ),
];
