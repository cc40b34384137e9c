//! The role mapping of an organization: its default role, and the roles that groups give.
//!
//! Invariant: either people or groups decide the roles of a member, never both. Otherwise each side could undo a
//! demotion by the other one.

mod records;
mod remapping;
mod rules;

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
pub use records::RoleMapping;
pub use remapping::Remapping;
pub(crate) use remapping::after_unlinking;
pub use rules::{MembersAtRisk, RoleRules};
use serde::{Deserialize, Serialize};

use crate::frame::capability::{Capability, CommandType, JobType, RecordType};
use crate::frame::command::{ApplyError, Command, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::event::EventType;
use crate::frame::event_type::DetailType;
use crate::frame::feature_set::Features;
use crate::frame::view::View;
use crate::identity::organizations;
use crate::identity::roles::RoleId;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    commands: &[CommandType::of::<SetRoleMapping>()],
    records: &[RecordType::of::<RoleMapping>()],
    jobs: &[JobType::of::<Remapping>()],
    events: &[CHANGED],
    ..Capability::EMPTY
};

/// The role of one group, or the default role, has changed.
pub const CHANGED: EventType =
    EventType::new("organization.role_mapping_changed", "Role of a group or default role changed")
        .about("organizationId")
        .with(&[
            DetailType::text("group", "The group; absent for the default role", "IT admins"),
            DetailType::text("role", "The new role; absent if the entry was removed", "admin"),
            DetailType::text("previousRole", "The role before; absent for a new entry", "member"),
        ]);

/// Changes the role mapping of the organization of the request. `None` leaves a value.
///
/// Decision: a setup link may map groups to any role but `owner`, although it does not hold their
/// permissions. It acts for the owner or the backend that has issued it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetRoleMapping {
    pub default_role: Option<RoleId>,
    /// All entries. They replace the present ones.
    pub groups: Option<BTreeMap<String, RoleId>>,
}

impl Command for SetRoleMapping {
    const NAME: &'static str = "role_mapping.set";
    type Reply = RoleMapping;

    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<RoleMapping, ApplyError> {
        context.require_owner()?;
        context.require_feature(Features::WITH_DOMAINS)?;
        let organization = context.organization()?.id;
        let before = context.view().role_mapping(organization)?;
        let mapping = self.merge_into(&context.view(), organization, &before)?;
        mapping.check()?;
        if mapping == before {
            return Ok(mapping);
        }
        context.put::<RoleMapping>(organization, &mapping)?;
        record_changes(context, organization, &before, &mapping);
        if !before.groups.is_empty() || !mapping.groups.is_empty() {
            Remapping::start(context, organization)?;
        }
        Ok(mapping)
    }
}

impl SetRoleMapping {
    /// Returns the changed mapping, with the stored id of each role.
    fn merge_into(
        self,
        view: &View<'_>,
        organization: OrganizationId,
        before: &RoleMapping,
    ) -> Result<RoleMapping, ApplyError> {
        let mut mapping = before.clone();
        if let Some(role) = self.default_role {
            let role = existing_role(view, organization, role)?;
            mapping.default_role = role.ok_or(Rejection::UnknownRole("defaultRole".into()))?;
        }
        let Some(groups) = self.groups else { return Ok(mapping) };
        if groups.len() > RoleMapping::MAX_GROUPS {
            return Err(Rejection::TooManyMappedGroups.into());
        }
        mapping.groups.clear();
        for (group, role) in groups {
            if group.trim().is_empty() || group.len() > RoleMapping::MAX_NAME_LENGTH {
                return Err(Rejection::InvalidMappedGroup.into());
            }
            // A client sends back what it has read, also an entry whose role was deleted.
            let repeated = before.groups.get(&group).filter(|known| known.name() == role.name());
            let role = existing_role(view, organization, role)?.or(repeated.copied());
            let role = role.ok_or_else(|| Rejection::UnknownRole(format!("groups.{group}")))?;
            mapping.groups.insert(group, role);
        }
        Ok(mapping)
    }
}

/// The stored id of a role that a request names; `None` if the organization has no such role.
fn existing_role(
    view: &View<'_>,
    organization: OrganizationId,
    role: RoleId,
) -> Result<Option<RoleId>, StorageError> {
    let Some(role) = view.resolve_role(role)? else { return Ok(None) };
    Ok(view.has_role(organization, role)?.then_some(role))
}

impl RoleMapping {
    /// Rejects the role `owner`, and an entry that would have no effect.
    ///
    /// Invariant: no mapping makes an owner. A demoted owner could otherwise regain the role by a login.
    pub fn check(&self) -> Result<(), Rejection> {
        if self.default_role == RoleId::OWNER {
            return Err(Rejection::MappingGivesOwner("defaultRole".into()));
        }
        for (group, role) in &self.groups {
            if *role == RoleId::OWNER {
                return Err(Rejection::MappingGivesOwner(format!("groups.{group}")));
            }
            if self.is_below_default(*role) {
                return Err(Rejection::RoleBelowDefault(format!("groups.{group}")));
            }
        }
        Ok(())
    }
}

/// Records one event for the default role, if it has changed, and one for each changed entry.
fn record_changes(
    context: &mut ApplyContext<'_, '_>,
    organization: OrganizationId,
    before: &RoleMapping,
    after: &RoleMapping,
) {
    let mut changes = vec![(None, Some(&before.default_role), Some(&after.default_role))];
    for group in BTreeSet::from_iter(before.groups.keys().chain(after.groups.keys())) {
        changes.push((Some(group), before.groups.get(group), after.groups.get(group)));
    }
    changes.retain(|(_, previous, role)| previous != role);
    for (group, previous, role) in changes {
        let mut event = organizations::event(CHANGED, None, organization);
        let details = [
            ("group", group.cloned()),
            ("role", role.map(|role| role.name())),
            ("previousRole", previous.map(|role| role.name())),
        ];
        for (name, value) in details {
            if let Some(value) = value {
                event = event.with(name, value.as_str());
            }
        }
        context.record(event);
    }
}

impl View<'_> {
    /// The role mapping of an organization. `viewer` replaces a default role that was deleted.
    pub fn role_mapping(&self, organization: OrganizationId) -> Result<RoleMapping, StorageError> {
        let mut mapping = self.get::<RoleMapping>(organization)?.unwrap_or_default();
        mapping.default_role = self.role_or_viewer(organization, mapping.default_role)?;
        Ok(mapping)
    }
}
