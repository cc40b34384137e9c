//! Permissions, such as `projects:read`, and the wildcards `resource:*` and `*`. API keys hold them as scopes.

use std::borrow::Cow;
use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

use crate::frame::capability;

/// A permission that every tenant has.
#[derive(Debug, Clone, Copy)]
pub struct CatalogueEntry {
    /// `resource:action`
    pub id: &'static str,
    /// Heading of related permissions in lists.
    pub category: &'static str,
    pub name: &'static str,
    pub description: &'static str,
}

/// Declares a permission of the catalogue.
pub const fn entry(
    id: &'static str,
    category: &'static str,
    name: &'static str,
    description: &'static str,
) -> CatalogueEntry {
    CatalogueEntry { id, category, name, description }
}

/// The permissions of a new tenant, by category.
pub fn catalogue() -> &'static [&'static CatalogueEntry] {
    capability::registry().permissions()
}

/// Permits help with the login of any user. It sets neither password nor address.
pub const SUPPORT_USERS: Permission = Permission::new("users:support");

/// Permits a session as any user, if the tenant enables impersonation.
pub const IMPERSONATE_USERS: Permission = Permission::new("users:impersonate");

/// Permits the use of any user's access token at a provider.
pub const READ_PROVIDER_TOKENS: Permission = Permission::new("provider_tokens:read");

/// Permits the recording of the product's own events.
pub const WRITE_EVENTS: Permission = Permission::new("audit:write");

/// The permissions of the core that only servers hold.
static OF_SERVERS: [Permission; 6] = [
    WRITE_EVENTS,
    SUPPORT_USERS,
    IMPERSONATE_USERS,
    READ_PROVIDER_TOKENS,
    Permission::new("tenant:read"),
    Permission::new("tenant:write"),
];

/// The scopes that can lead to the login of a user.
static PRIVILEGED: [Permission; 9] = [
    IMPERSONATE_USERS,
    Permission::new("users:write"),
    Permission::new("scim:write"),
    Permission::new("settings:write"),
    Permission::new("clients:write"),
    Permission::new("tenant:write"),
    Permission::new("api_keys:write"),
    Permission::new("access_keys:write"),
    READ_PROVIDER_TOKENS,
];

/// Maximum number of characters of a permission.
const MAX_LENGTH: usize = 100;

/// A permission or a wildcard over permissions.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Permission(Cow<'static, str>);

impl Permission {
    /// Every permission.
    pub const ALL: Self = Self::new("*");

    /// Creates a permission that the program defines.
    pub const fn new(text: &'static str) -> Self {
        Self(Cow::Borrowed(text))
    }

    /// The permissions of the catalogue.
    pub fn predefined() -> impl Iterator<Item = Self> + Clone {
        catalogue().iter().map(|entry| Self::new(entry.id))
    }

    /// The permissions that only servers hold. They are not in the catalogue, so no role of an organization grants them.
    pub fn of_servers() -> impl Iterator<Item = Self> + Clone {
        let added = capability::registry().capabilities().flat_map(|one| one.server_permissions);
        OF_SERVERS.iter().chain(added).cloned()
    }

    /// True if only servers hold the permission.
    pub fn is_of_servers(&self) -> bool {
        Self::of_servers().any(|known| known == *self)
    }

    /// The permissions that a server may hold.
    pub fn scopes() -> impl Iterator<Item = Self> + Clone {
        Self::predefined().chain(Self::of_servers())
    }

    /// Parses a permission that may be defined by a tenant, or a wildcard. It need not be known.
    pub fn parse_any(text: &str) -> Result<Self, MalformedPermission> {
        let name = if text.ends_with(":*") { &text[..text.len() - 1] } else { text };
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"_.:-".contains(&byte);
        let is_formed =
            text == "*" || ((1..=MAX_LENGTH).contains(&name.len()) && name.bytes().all(is_plain));
        if is_formed { Ok(Self(Cow::Owned(text.to_owned()))) } else { Err(MalformedPermission) }
    }

    /// The scopes that can lead to the login of a user, without wildcards.
    pub fn privileged() -> impl Iterator<Item = &'static Self> {
        PRIVILEGED.iter()
    }

    /// True if a secret key with this scope can obtain the login of a user.
    pub fn is_privileged(&self) -> bool {
        Self::privileged().any(|scope| self.covers(scope))
    }

    /// True if the permission may cover several others.
    pub fn is_wildcard(&self) -> bool {
        self.0.ends_with('*')
    }

    /// The text form.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// True if every holder of this permission also holds `other`. Only a wildcard covers a
    /// wildcard; all permissions that it includes today do not.
    pub fn covers(&self, other: &Self) -> bool {
        let held = self.as_str();
        let wanted = other.as_str();
        held == "*"
            || held == wanted
            || (held == "users:write" && *other == SUPPORT_USERS)
            || held
                .strip_suffix('*')
                .is_some_and(|start| start.ends_with(':') && wanted.starts_with(start))
    }
}

/// The text is not a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("unknown permission")]
pub struct UnknownPermission;

/// The text does not have the form of a permission.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be 1 to 100 letters, digits and _.:-, or a wildcard such as projects:* or *")]
pub struct MalformedPermission;

impl FromStr for Permission {
    type Err = UnknownPermission;

    /// Accepts the permissions that a server may hold, and wildcards over some of them.
    fn from_str(text: &str) -> Result<Self, UnknownPermission> {
        let permission = Self(Cow::Owned(text.to_owned()));
        let is_known = Self::scopes().any(|known| permission.covers(&known));
        if is_known { Ok(permission) } else { Err(UnknownPermission) }
    }
}

impl fmt::Display for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl fmt::Debug for Permission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

/// The permissions that an API key, a role or a member holds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Permissions {
    list: Vec<Permission>,
    /// The revision of the tenant's definitions at which they were granted. See `roles::Definitions`.
    pub(crate) revision: u32,
}

impl Permissions {
    /// Every permission.
    pub fn all() -> Self {
        Self::from_iter([Permission::ALL])
    }

    /// True if one of them covers the permission.
    pub fn covers(&self, permission: &Permission) -> bool {
        self.list.iter().any(|held| held.covers(permission))
    }

    /// True if they cover each of the others.
    pub fn cover_all(&self, others: &Self) -> bool {
        others.iter().all(|other| self.covers(other))
    }

    /// True if one of them is a privileged scope.
    pub fn is_privileged(&self) -> bool {
        self.list.iter().any(Permission::is_privileged)
    }

    /// True if there are none.
    pub fn is_empty(&self) -> bool {
        self.list.is_empty()
    }

    /// The permissions in the order in which they were granted.
    pub fn iter(&self) -> std::slice::Iter<'_, Permission> {
        self.list.iter()
    }

    /// Removes the permissions that are not selected.
    pub(crate) fn retain(&mut self, is_kept: impl FnMut(&Permission) -> bool) {
        self.list.retain(is_kept);
    }
}

impl FromIterator<Permission> for Permissions {
    fn from_iter<I: IntoIterator<Item = Permission>>(permissions: I) -> Self {
        let mut distinct = Vec::new();
        for permission in permissions {
            if !distinct.contains(&permission) {
                distinct.push(permission);
            }
        }
        Self { list: distinct, revision: 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wildcard_covers_its_resource_and_nothing_else() {
        for (held, wanted) in [
            ("*", "users:read"),
            ("*", "users:*"),
            ("users:*", "users:read"),
            ("users:*", "users:*"),
            ("org:*", "org:invoices:create"),
            ("users:read", "users:read"),
            ("users:write", "users:support"),
        ] {
            assert!(Permission::new(held).covers(&Permission::new(wanted)), "{held} {wanted}");
        }
        for (held, wanted) in [
            ("users:read", "users:write"),
            ("users:support", "users:write"),
            ("users:read", "users:*"),
            ("users:*", "*"),
            ("user*", "users:read"),
            ("u:*", "users:read"),
            ("org:a:*", "org:ab:read"),
            ("", "users:read"),
        ] {
            assert!(!Permission::new(held).covers(&Permission::new(wanted)), "{held} {wanted}");
        }
    }

    #[test]
    fn a_wildcard_over_a_privileged_scope_is_privileged() {
        for text in ["*", "users:*", "users:write", "users:impersonate", "access_keys:*"] {
            assert!(Permission::new(text).is_privileged(), "{text}");
        }
        for text in ["users:support", "users:delete", "members:*", "groups:write", "tenant:read"] {
            assert!(!Permission::new(text).is_privileged(), "{text}");
        }
    }

    #[test]
    fn only_permissions_of_the_catalogue_and_wildcards_over_them_are_known() {
        for text in ["*", "users:*", "audit:read"] {
            assert_eq!(text.parse(), Ok(Permission::new(text)));
        }
        for text in ["", "users", "users:", "root:*", "users:admin", "**", ":*"] {
            assert_eq!(text.parse::<Permission>(), Err(UnknownPermission), "{text}");
        }
    }

    #[test]
    fn a_tenant_may_define_any_well_formed_permission() {
        for text in ["projects:read", "org:invoices:create", "Reports.view", "org:invoices:*", "*"]
        {
            assert_eq!(Permission::parse_any(text).map(|one| one.to_string()), Ok(text.into()));
        }
        for text in ["", "*:read", "a*", "a:*:*", "a b:c", "a,b", &"x".repeat(MAX_LENGTH + 1)] {
            assert_eq!(Permission::parse_any(text), Err(MalformedPermission), "{text}");
        }
    }

    #[test]
    fn permissions_cover_others_if_each_is_covered() {
        let set = |texts: &[&'static str]| texts.iter().map(|text| Permission::new(text)).collect();
        let held: Permissions = set(&["audit:read", "users:*"]);
        let some: Permissions = set(&["users:read", "users:write"]);
        assert!(held.cover_all(&some) && held.cover_all(&Permissions::default()));
        assert!(!some.cover_all(&held) && !held.cover_all(&Permissions::all()));
        assert!(Permissions::all().cover_all(&held));
        assert_eq!(
            set(&["users:read", "audit:read", "users:read"]),
            set(&["users:read", "audit:read"])
        );
    }
}
