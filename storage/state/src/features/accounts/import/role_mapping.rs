//! Import of the role mapping of an organization.

use std::collections::BTreeMap;

use janua_base::ids::OrganizationId;
use serde::{Deserialize, Serialize};

use super::definitions::role_by_key;
use super::digests::{Comparison, PartDigests, ShortDigest};
use super::lines::rejection_of;
use super::{ImportLoss, ImportOutcome};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::identity::role_mapping::{RoleMapping, SetRoleMapping};
use crate::identity::roles::{RoleId, RoleKey};

/// A role mapping of another system. It names roles by their keys, as a membership does.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedRoleMapping {
    pub default_role: RoleKey,
    pub groups: BTreeMap<String, RoleKey>,
}

impl ImportedRoleMapping {
    /// Sets the mapping, unless it has changed in Janua. Returns the digests if the line applies.
    pub(super) fn follow(
        &self,
        context: &mut ApplyContext<'_, '_>,
        id: OrganizationId,
        imported: Option<PartDigests>,
        outcome: &mut ImportOutcome,
    ) -> Result<Option<PartDigests>, ApplyError> {
        let wanted = self.with_known_roles(context, id, outcome)?;
        let after = ShortDigest::of(&wanted)?;
        let before = ShortDigest::of(&context.view().role_mapping(id)?)?;
        // Every organization has a mapping, so the first import may replace the initial one.
        let initial = ShortDigest::of(&RoleMapping::default())?;
        let part = Comparison {
            imported: imported.or(Some(PartDigests { stored: initial, source: initial })),
            present: Some(before),
            source: ShortDigest::of(self)?,
            differs: before != after,
        };
        if !part.admits("roleMapping", outcome) {
            return Ok(None);
        }
        let RoleMapping { default_role, groups } = wanted;
        let set = SetRoleMapping { default_role: Some(default_role), groups: Some(groups) };
        if let Some(rejection) = rejection_of(context.apply_in(id, set))? {
            outcome.losses.push(ImportLoss::RoleMapping(rejection));
            return Ok(None);
        }
        Ok(Some(part.applied(after, outcome)))
    }

    /// The mapping without the entries of unknown roles. An unknown default role becomes `viewer`, because `member`
    /// might grant more.
    fn with_known_roles(
        &self,
        context: &ApplyContext<'_, '_>,
        id: OrganizationId,
        outcome: &mut ImportOutcome,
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
        outcome
            .losses
            .extend(unknown.first().map(|&first| ImportLoss::MappedRoles { first, count }));
        Ok(RoleMapping { default_role: default_role.unwrap_or(RoleId::VIEWER), groups })
    }
}
