//! Records of roles, permission definitions and resource grants.
//!
//! Invariant: a permission that is deleted and then defined again does not return to its former holders,
//! although their records still list its id. Each deletion starts a revision, and a list of granted
//! permissions includes only the definitions that existed at its own revision.
//!
//! Decision: a change of a permission does not rewrite its holders. They can be too many for one log entry,
//! and the change must apply in all organizations at once.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;

use janua_base::error::StorageError;
use janua_base::ids::{InvalidId, OrganizationId, UserId};
use janua_base::key_part::KeyPart;
use janua_base::timestamp::Timestamp;
use serde::{Deserialize, Serialize};

use crate::frame::command::{ApplyError, ImpersonalReply, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::definition::{Define, Definition};
use crate::frame::permission::{Permission, Permissions};
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

janua_base::declare_ids! {
    /// A role that an organization has created.
    CustomRoleId = "role_";
}

/// A role that every organization has. It cannot be changed. Each role holds the permissions of those below it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum SystemRole {
    /// Reads.
    Viewer,
    /// Works with content.
    Member,
    /// Manages everything but the existence of the organization.
    Admin,
    /// May do everything.
    Owner,
}

impl SystemRole {
    /// All system roles, from the highest to the lowest.
    pub const ALL: [Self; 4] = [Self::Owner, Self::Admin, Self::Member, Self::Viewer];

    /// Name of the role in members and invitations. With the prefix `role_` it is the id of the role.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Owner => "owner",
            Self::Admin => "admin",
            Self::Member => "member",
            Self::Viewer => "viewer",
        }
    }

    /// The role with this name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|role| role.name() == name)
    }

    /// True if no tenant role may have this key or name.
    pub fn reserves_in_tenant(name: &str) -> bool {
        Self::reserves(name) || Self::ALL.iter().any(|role| is_same_name(name, role.title()))
    }

    /// True if an application could take a name for that of a system role: it differs only in case and outer spaces.
    pub fn reserves(name: &str) -> bool {
        Self::ALL.iter().any(|role| is_same_name(name, role.name()))
    }

    /// Display name of the role.
    pub const fn title(self) -> &'static str {
        match self {
            Self::Owner => "Owner",
            Self::Admin => "Administrator",
            Self::Member => "Member",
            Self::Viewer => "Viewer",
        }
    }

    /// Description of the role.
    pub const fn description(self) -> &'static str {
        match self {
            Self::Owner => "Full access, including the deletion of the organization",
            Self::Admin => "Full access to organization",
            Self::Member => "Read members, and work with content",
            Self::Viewer => "Read members and content",
        }
    }

    /// True if the role grants a permission by default. A tenant chooses the roles of its own permissions.
    pub fn includes(self, permission: &Permission) -> bool {
        match self {
            Self::Owner => true,
            Self::Admin => !permission.covers(&DELETE_ORGANIZATION),
            Self::Member => WRITE_CONTENT.covers(permission) || Self::Viewer.includes(permission),
            Self::Viewer => OF_VIEWERS.iter().any(|held| held.covers(permission)),
        }
    }
}

/// True if two names differ only in case and outer spaces.
pub(super) fn is_same_name(one: &str, other: &str) -> bool {
    fn fold(name: &str) -> impl Iterator<Item = char> {
        let name = name.trim_matches(|one: char| one.is_whitespace() || one == '\u{feff}');
        // Some languages convert the Turkish forms of the letter to ASCII.
        name.chars().flat_map(|one| if matches!(one, 'ı' | 'İ') { 'i' } else { one }.to_lowercase())
    }
    fold(one).eq(fold(other))
}

/// Key of a tenant role: `[a-z][a-z0-9_-]{0,39}`, padded with zeros. It has two halves, because serde has no longer arrays.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RoleKey([[u8; 20]; 2]);

impl RoleKey {
    /// The key as a text.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(self.0.as_flattened()).unwrap_or_default().trim_end_matches('\0')
    }
}

impl FromStr for RoleKey {
    type Err = InvalidId;

    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let mut key = [[0_u8; 20]; 2];
        key.as_flattened_mut()
            .get_mut(..text.len())
            .ok_or(InvalidId)?
            .copy_from_slice(text.as_bytes());
        let is_valid = text.starts_with(|first: char| first.is_ascii_lowercase())
            && text.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_' | b'-'))
            && !text.starts_with(CustomRoleId::PREFIX);
        is_valid.then_some(Self(key)).ok_or(InvalidId)
    }
}

impl KeyPart for RoleKey {
    fn append(&self, key: &mut Vec<u8>) {
        key.extend_from_slice(self.0.as_flattened());
    }
}

/// Id of a role.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RoleId {
    /// A role that every organization has.
    System(SystemRole),
    /// A role of one organization.
    Custom(CustomRoleId),
    /// A tenant role, with its [`TenantRole::revision`]. A request names none; [`View::resolve_role`] adds it.
    Tenant(RoleKey, Option<u32>),
}

/// The only permission that an owner has and an administrator lacks.
const DELETE_ORGANIZATION: Permission = Permission::new("organizations:delete");

/// The only permission that a member has and a viewer lacks.
const WRITE_CONTENT: Permission = Permission::new("content:write");

static OF_VIEWERS: [Permission; 6] = [
    Permission::new("organizations:read"),
    Permission::new("members:read"),
    Permission::new("roles:read"),
    Permission::new("content:read"),
    Permission::new("analytics:read"),
    Permission::new("campaigns:read"),
];

impl fmt::Display for RoleId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::System(role) => write!(f, "{}{}", CustomRoleId::PREFIX, role.name()),
            Self::Custom(id) => write!(f, "{id}"),
            Self::Tenant(key, _) => write!(f, "{}{}", CustomRoleId::PREFIX, key.as_str()),
        }
    }
}

impl FromStr for RoleId {
    type Err = InvalidId;

    /// Accepts the id of a role, the name of a system role, and the key of a tenant role.
    fn from_str(text: &str) -> Result<Self, InvalidId> {
        let name = text.strip_prefix(CustomRoleId::PREFIX).unwrap_or(text);
        match SystemRole::named(name) {
            Some(role) => Ok(Self::System(role)),
            // The id of a custom role begins with a digit, and a key with a letter.
            None => match name.parse() {
                Ok(key) => Ok(Self::Tenant(key, None)),
                Err(InvalidId) => text.parse().map(Self::Custom),
            },
        }
    }
}

impl KeyPart for RoleId {
    fn append(&self, key: &mut Vec<u8>) {
        match self {
            Self::System(role) => {
                let mut bytes = [0; 17];
                bytes[1] = *role as u8;
                bytes.append(key);
            }
            Self::Custom(id) => (1_u8, *id).append(key),
            Self::Tenant(name, revision) => (2_u8, (*name, *revision)).append(key),
        }
    }
}

impl RoleId {
    /// The role `owner`.
    pub const OWNER: Self = Self::System(SystemRole::Owner);

    /// The role `viewer`, which replaces a deleted role.
    pub const VIEWER: Self = Self::System(SystemRole::Viewer);

    /// True for a system role. All others can be further roles of a member.
    pub const fn is_system(self) -> bool {
        matches!(self, Self::System(_))
    }

    /// Name of the role in members and invitations: the id of a custom role, else the id without its prefix.
    pub fn name(self) -> String {
        match self {
            Self::System(role) => role.name().into(),
            Self::Custom(id) => id.to_string(),
            Self::Tenant(key, _) => key.as_str().into(),
        }
    }
}

/// A role that an organization has created.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    pub id: CustomRoleId,
    /// Display name of the role.
    pub name: String,
    pub description: String,
    /// The permissions that it grants.
    pub permissions: Permissions,
    /// Time of creation.
    pub created: Timestamp,
}

impl Record for Role {
    const KIND: u16 = 25;
    const BOUND: Bound = Bound::Quota;
    const OF_ORGANIZATION: bool = true;
    type Key<'a> = (OrganizationId, CustomRoleId);
}

impl ImpersonalReply for Role {}

/// A role that the tenant defines for all its organizations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TenantRole {
    pub key: RoleKey,
    /// The revision of [`Definitions`] at its creation. A later role with the same key has another one.
    pub revision: u32,
    /// Display name of the role.
    pub name: String,
    pub description: String,
    /// The permissions that it grants.
    pub permissions: Permissions,
    /// Time of creation.
    pub created: Timestamp,
}

impl Record for TenantRole {
    const KIND: u16 = 137;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> = Some(|role, _| {
        let values = (&role.name, &role.description, role.permissions.iter().as_slice());
        Ok(vec![Definition::new(Self::SECTION, role.key.as_str(), &values)?])
    });
    type Key<'a> = RoleKey;
}

impl ImpersonalReply for TenantRole {}

impl TenantRole {
    /// Name of the section in a configuration document.
    pub const SECTION: &str = "roles";

    /// The id that its holders store.
    pub const fn id(&self) -> RoleId {
        RoleId::Tenant(self.key, Some(self.revision))
    }
}

/// The permissions of a tenant role before a change. The record ends with the withdrawal that follows the change.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct FormerPermissions {
    /// Time of the change.
    pub until: Timestamp,
    pub permissions: Permissions,
}

impl Record for FormerPermissions {
    const KIND: u16 = 138;
    const BOUND: Bound = Bound::Servers;
    type Key<'a> = (RoleId, Timestamp);
}

/// A permission of a tenant's application.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PermissionDefinition {
    pub permission: Permission,
    /// Display name of the permission.
    pub name: String,
    pub description: String,
    /// The group in which it is listed.
    pub category: String,
    /// The system roles that have it, with the higher ones. Owners have every permission.
    pub roles: Vec<SystemRole>,
}

impl Record for PermissionDefinition {
    const KIND: u16 = 31;
    const BOUND: Bound = Bound::Servers;
    const DEFINE: Option<Define<Self>> =
        Some(|one, _| Ok(vec![Definition::new(Self::SECTION, one.permission.as_str(), one)?]));
    type Key<'a> = &'a str;
}

impl ImpersonalReply for PermissionDefinition {}

impl PermissionDefinition {
    /// Name of the section in a configuration document.
    pub const SECTION: &str = "permissions";

    /// The category of a permission that was defined without one.
    pub const DEFAULT_CATEGORY: &str = "Application";
}

/// Maximum number of permissions that a tenant may define.
const MAX_DEFINITIONS: usize = 500;

/// Index of the permissions that a tenant defines.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definitions {
    /// The number of deleted permissions and tenant roles.
    pub(super) revision: u32,
    entries: BTreeMap<Permission, Entry>,
    /// The permissions of the catalogue that the tenant has deleted. It may define them again as its own.
    removed: BTreeSet<Permission>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    /// The revision in which the permission was defined.
    since: u32,
    /// The lowest system role that has it.
    lowest: SystemRole,
}

impl Record for Definitions {
    const KIND: u16 = 133;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl Definitions {
    /// Adds or changes a permission.
    pub(super) fn set(&mut self, definition: &PermissionDefinition) -> Result<(), Rejection> {
        let lowest = definition.roles.iter().copied().min().unwrap_or(SystemRole::Owner);
        let entry = Entry { since: self.revision, lowest };
        self.entries.entry(definition.permission.clone()).or_insert(entry).lowest = lowest;
        if self.entries.len() > MAX_DEFINITIONS { Err(Rejection::TooMany) } else { Ok(()) }
    }

    /// Turns a permission of the catalogue into one of the tenant. Its grants stay.
    pub(super) fn take_over(&mut self, permission: &Permission) {
        self.removed.insert(permission.clone());
        self.entries.insert(permission.clone(), Entry { since: 0, lowest: SystemRole::Owner });
    }

    pub(super) fn delete(&mut self, permission: &Permission) {
        if self.entries.remove(permission).is_none() {
            self.removed.insert(permission.clone());
        }
        self.revision += 1;
    }

    /// The permissions of the catalogue that the tenant has kept.
    pub(super) fn predefined(&self) -> impl Iterator<Item = Permission> {
        Permission::predefined().filter(|one| !self.removed.contains(one))
    }

    /// Those permissions, and the ones that the tenant defines.
    pub fn into_known(self) -> Vec<Permission> {
        let mut known: Vec<_> = self.predefined().collect();
        known.extend(self.entries.into_keys());
        known
    }

    /// True if a permission is in the catalogue, and the tenant has kept it.
    pub fn is_predefined(&self, permission: &Permission) -> bool {
        self.predefined().any(|known| known == *permission)
    }

    /// True if a permission is in the catalogue or defined by the tenant, or is a wildcard over such permissions.
    pub fn is_known(&self, permission: &Permission) -> bool {
        self.entries.contains_key(permission)
            || self.predefined().any(|known| permission.covers(&known))
            || (permission.is_wildcard() && self.entries.keys().any(|one| permission.covers(one)))
    }

    /// Removes the permissions that were deleted since their grant. Returns true if there were any.
    pub fn remove_deleted(&self, granted: &mut Permissions) -> bool {
        let revision = std::mem::replace(&mut granted.revision, self.revision);
        let before = granted.iter().len();
        if revision < self.revision {
            granted.retain(|one| match self.entries.get(one) {
                Some(entry) => entry.since <= revision,
                None => one.is_wildcard() || self.is_predefined(one),
            });
        }
        granted.iter().len() < before
    }

    /// The permissions that were not deleted since their grant.
    pub fn effective(&self, mut granted: Permissions) -> Permissions {
        self.remove_deleted(&mut granted);
        granted
    }

    /// The defined permissions that a system role has.
    pub(super) fn of_role(&self, role: SystemRole) -> impl Iterator<Item = &Permission> {
        self.entries.iter().filter(move |(_, entry)| entry.lowest <= role).map(|(one, _)| one)
    }

    /// The defined permissions for which `SystemRole::includes` is wrong.
    pub(super) fn exceptions(&self, role: SystemRole) -> BTreeSet<Permission> {
        let differs =
            |(one, entry): &(&Permission, &Entry)| (entry.lowest <= role) != role.includes(one);
        self.entries.iter().filter(differs).map(|(one, _)| one.clone()).collect()
    }
}

/// Prepares permissions of a request for a grant: rejects unknown ones, and sets the current revision.
pub fn require_known(
    context: &ApplyContext<'_, '_>,
    permissions: &mut Permissions,
) -> Result<(), ApplyError> {
    let definitions = context.view().definitions()?;
    if let Some(unknown) = permissions.iter().find(|one| !definitions.is_known(one)) {
        return Err(Rejection::UnknownPermission(unknown.clone()).into());
    }
    permissions.revision = definitions.revision;
    Ok(())
}

/// The permissions of a member for one resource.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceGrant {
    /// Id of the resource in the application.
    pub resource: String,
    pub permissions: Permissions,
}

impl Record for ResourceGrant {
    const KIND: u16 = 136;
    const BOUND: Bound = Bound::Quota;
    /// Organization and number of the list, and the resource.
    type Key<'a> = ((OrganizationId, u64), &'a str);
}

impl ImpersonalReply for ResourceGrant {}

/// The list of a member's grants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResourceList {
    /// Sequence of the event of its first grant.
    pub(super) number: u64,
    pub(super) length: u32,
}

impl Record for ResourceList {
    const KIND: u16 = 135;
    const BOUND: Bound = Bound::Quota;
    type Key<'a> = (OrganizationId, UserId);
}

impl View<'_> {
    /// The number of resources for which a member has permissions.
    pub fn count_resource_grants(
        &self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<u32, StorageError> {
        Ok(self.get::<ResourceList>((organization, user))?.map_or(0, |list| list.length))
    }

    /// The tenant roles, in the order of their keys.
    pub fn tenant_roles(&self) -> Result<Vec<TenantRole>, StorageError> {
        let mut roles = self.list::<TenantRole>(())?;
        let definitions = self.definitions()?;
        for role in &mut roles {
            definitions.remove_deleted(&mut role.permissions);
        }
        Ok(roles)
    }

    /// The tenant role that has a key now.
    pub fn tenant_role(&self, key: RoleKey) -> Result<Option<TenantRole>, StorageError> {
        let Some(mut role) = self.get::<TenantRole>(key)? else { return Ok(None) };
        self.definitions()?.remove_deleted(&mut role.permissions);
        Ok(Some(role))
    }

    /// The stored id of the role that a request names; `None` for a key that no tenant role has.
    pub fn resolve_role(&self, id: RoleId) -> Result<Option<RoleId>, StorageError> {
        let RoleId::Tenant(key, None) = id else { return Ok(Some(id)) };
        Ok(self.get::<TenantRole>(key)?.map(|role| role.id()))
    }

    /// Display name and stored permissions of a custom role or a tenant role; `None` if it was deleted.
    pub fn role_content(
        &self,
        organization: OrganizationId,
        id: RoleId,
    ) -> Result<Option<(String, Permissions)>, StorageError> {
        Ok(match id {
            RoleId::System(_) => None,
            RoleId::Custom(id) => {
                self.get::<Role>((organization, id))?.map(|role| (role.name, role.permissions))
            }
            RoleId::Tenant(key, _) => {
                let role = self.get::<TenantRole>(key)?.filter(|role| role.id() == id);
                role.map(|role| (role.name, role.permissions))
            }
        })
    }

    /// The index of the permissions that the tenant defines.
    pub fn definitions(&self) -> Result<Definitions, StorageError> {
        Ok(self.get::<Definitions>(())?.unwrap_or_default())
    }

    /// The permissions of the catalogue, and those that the tenant defines.
    pub fn known_permissions(&self) -> Result<Vec<Permission>, StorageError> {
        Ok(self.definitions()?.into_known())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_role_holds_the_permissions_of_those_below_it() {
        for (higher, lower) in SystemRole::ALL.into_iter().zip(SystemRole::ALL.into_iter().skip(1))
        {
            assert!(higher > lower);
            for permission in Permission::predefined() {
                assert!(higher.includes(&permission) || !lower.includes(&permission));
            }
        }
    }

    #[test]
    fn an_administrator_cannot_delete_the_organization() {
        for text in ["organizations:delete", "organizations:*", "*"] {
            assert!(!SystemRole::Admin.includes(&Permission::new(text)), "{text}");
            assert!(SystemRole::Owner.includes(&Permission::new(text)), "{text}");
        }
        assert!(SystemRole::Admin.includes(&Permission::new("billing:*")));
    }

    #[test]
    fn a_role_is_found_by_its_id_and_a_system_role_by_its_name() {
        let custom = RoleId::Custom(CustomRoleId::new(1, 1));
        for role in [custom, RoleId::System(SystemRole::Admin), "a-1_b".parse().expect("a key")] {
            assert_eq!(role.to_string().parse(), Ok(role));
            assert_eq!(role.name().parse(), Ok(role));
        }
        assert_eq!("role_a".parse::<RoleKey>(), Err(InvalidId));
        assert_eq!("Root".parse::<RoleId>(), Err(InvalidId));
    }
}
