//! The keys that the roles of a source have in Janua.
//!
//! Invariant: two roles never share a key, or the members of one would gain the permissions of the other. A
//! key that is invalid or taken gets a suffix from the role's id. A counter would depend on the order of the
//! list, so a repeated import could swap the keys.

use std::collections::{BTreeMap, HashMap};

use janua_base::secret::SecretHash;
use janua_state::identity::roles::{CustomRoleId, RoleKey, SystemRole};

use super::{PresentRole, Role};
use crate::error::Error;

/// Maximum length of a key before its suffix.
const MAX_STEM_LENGTH: usize = 31;

/// A role with its key.
pub struct KeyedRole<'a> {
    pub source: &'a Role,
    pub key: String,
    pub makes_owner: bool,
}

/// All roles, by their organization and their id in the source.
pub struct RoleKeys<'a>(BTreeMap<(Option<&'a str>, &'a str), KeyedRole<'a>>);

/// Converts a name to lower case, with `_` for each character that no key has.
pub fn key_of(name: &str) -> String {
    name.to_ascii_lowercase().replace(|it: char| !it.is_ascii_alphanumeric() && it != '-', "_")
}

impl PresentRole {
    pub(super) fn key(&self) -> &str {
        self.id.strip_prefix(CustomRoleId::PREFIX).unwrap_or(&self.id)
    }
}

impl Role {
    fn has_valid_key(&self) -> bool {
        let is_system = self.organization.is_none() && SystemRole::named(&self.key).is_some();
        is_system
            || (self.key.parse::<RoleKey>().is_ok() && !SystemRole::reserves_in_tenant(&self.key))
    }

    fn suffixed_key(&self) -> String {
        let digest = SecretHash::of(&self.id).0;
        let suffix = u32::from_be_bytes(std::array::from_fn(|at| digest[at]));
        let with_start = |start: &str| {
            format!("{:.MAX_STEM_LENGTH$}_{suffix:08x}", start.to_owned() + &key_of(&self.key))
        };
        Some(with_start(""))
            .filter(|key| key.parse::<RoleKey>().is_ok())
            .unwrap_or_else(|| with_start("x_"))
    }

    /// The key of a role among all those that would have the same one. An earlier import decides, or else the exact name.
    fn key_among(&self, rivals: &[&Self], present: &[PresentRole]) -> String {
        let find =
            |key: &str| present.iter().find(|it| self.organization.is_none() && it.key() == key);
        let rivals = Vec::from_iter(rivals.iter().filter(|it| find(&it.suffixed_key()).is_none()));
        let name = find(&self.key).map_or(&self.key, |holder| &holder.name);
        let holders = Vec::from_iter(
            rivals.iter().filter(|it| rivals.len() == 1 || it.name.as_ref() == Some(name)),
        );
        let is_holder = matches!(holders[..], [only] if only.id == self.id);
        if is_holder && self.has_valid_key() { self.key.clone() } else { self.suffixed_key() }
    }
}

impl<'a> RoleKeys<'a> {
    pub fn assign(
        roles: &'a [Role],
        present: &[PresentRole],
        owner_roles: &[String],
    ) -> Result<Self, Error> {
        let mut claims = HashMap::<_, Vec<_>>::new();
        for role in roles {
            claims.entry((role.organization.as_deref(), &role.key)).or_default().push(role);
        }
        let mut all = BTreeMap::new();
        for ((organization, key), rivals) in &claims {
            // A role of an organization must not hide one of the tenant.
            let is_hiding = organization.is_some() && claims.contains_key(&(None, *key));
            for &source in rivals {
                let key = if is_hiding {
                    source.suffixed_key()
                } else {
                    source.key_among(rivals, present)
                };
                all.insert(
                    (*organization, source.id.as_str()),
                    KeyedRole { source, key, makes_owner: false },
                );
            }
        }
        for name in owner_roles {
            // A customer can name a role of their organization, so such a role counts only by its key in Janua.
            let of_tenant = || all.values().filter(|it| it.source.organization.is_none());
            let found = of_tenant()
                .find(|it| it.key == *name)
                .or_else(|| of_tenant().find(|it| it.source.id == *name))
                .or_else(|| of_tenant().find(|it| it.source.name.as_ref() == Some(name)));
            let key = found.map_or(name, |role| &role.key).clone();
            let is_of_tenant = found.is_some();
            let named =
                all.values_mut().filter(|it| it.source.organization.is_none() == is_of_tenant);
            let named = Vec::from_iter(named.filter(|it| it.key == key));
            if named.is_empty() && name != SystemRole::Owner.name() {
                let keys = all.values().filter(|it| it.source.organization.is_none());
                let keys = Vec::from_iter(keys.map(|it| it.key.as_str())).join(", ");
                return Err(Error::Input(format!(
                    "the source has no role {name} (--owner-role); it has: {keys}"
                )));
            }
            named.into_iter().for_each(|role| role.makes_owner = true);
        }
        Ok(Self(all))
    }

    /// The role that a member of an organization has.
    pub fn find(&'a self, organization: &'a str, id: &'a str) -> Option<&'a KeyedRole<'a>> {
        self.0.get(&(Some(organization), id)).or_else(|| self.0.get(&(None, id)))
    }

    /// All roles, those of the tenant first.
    pub fn iter(&self) -> impl Iterator<Item = &KeyedRole<'a>> {
        self.0.values()
    }
}
