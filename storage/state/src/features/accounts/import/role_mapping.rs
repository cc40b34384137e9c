//! Import of the role mapping of an organization.

use std::collections::BTreeMap;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::definitions::role_by_key;
use super::{ImportLoss, rejection_of};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::role_mapping::{RoleMapping, SetRoleMapping};
use crate::identity::roles::{RoleId, RoleKey};

/// A role mapping of another system. It names roles by their keys, as a membership does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedRoleMapping {
    pub default_role: RoleKey,
    pub groups: BTreeMap<String, RoleKey>,
}

impl ImportedRoleMapping {
    /// True if the mapping names a custom role, and the organization is as its first line has created it.
    ///
    /// Such a role needs its organization, so only a second line of the organization can have the mapping. Once the
    /// organization has members or a mapping, the line would change who holds a role, and needs `overwrite`.
    pub(super) fn completes(
        &self,
        view: &View<'_>,
        id: OrganizationId,
    ) -> Result<bool, StorageError> {
        for key in self.groups.values().chain([&self.default_role]) {
            if let Some(RoleId::Custom(_)) = role_by_key(view, id, *key)? {
                return Ok(!view.contains::<RoleMapping>(id)? && view.member_counts(id)?.total == 0);
            }
        }
        Ok(false)
    }

    /// Replaces the mapping of an organization.
    pub(super) fn set(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: OrganizationId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<(), ApplyError> {
        let RoleMapping { default_role, groups } = self.with_known_roles(context, id, losses)?;
        let set = SetRoleMapping { default_role: Some(default_role), groups: Some(groups) };
        losses.extend(rejection_of(context.apply_in(id, set))?.map(ImportLoss::RoleMapping));
        Ok(())
    }

    /// The mapping without the entries of unknown roles. An unknown default role becomes `viewer`, because `member`
    /// might grant more.
    fn with_known_roles(
        &self,
        context: &ApplyContext<'_, '_>,
        id: OrganizationId,
        losses: &mut Vec<ImportLoss>,
    ) -> Result<RoleMapping, ApplyError> {
        let view = context.view();
        let default_role = role_by_key(&view, id, self.default_role)?;
        let mut unknown = Vec::from_iter(default_role.is_none().then_some(self.default_role));
        let mut groups = BTreeMap::new();
        for (group, key) in &self.groups {
            if let Some(role) = role_by_key(&view, id, *key)? {
                groups.insert(group.clone(), role);
            } else {
                unknown.push(*key);
            }
        }
        let count = unknown.len() as u32;
        losses.extend(unknown.first().map(|&first| ImportLoss::MappedRoles { first, count }));
        Ok(RoleMapping { default_role: default_role.unwrap_or(RoleId::VIEWER), groups })
    }
}
