//! The roles of a member, computed from the present mapping, links and groups.
//!
//! Decision: the result is stored in the member, so that a check of permissions reads neither groups nor the mapping.
//! Each change of an input therefore calls [`RoleRules::apply`], or starts a [`Remapping`](super::Remapping).

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};

use super::{Remapping, RoleMapping};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::groups::{Group, Scope};
use crate::identity::organizations::{Member, RoleHolder, RoleSource};
use crate::identity::roles::RoleId;

/// The number of reads for which a member counts, without the groups of the directory.
const MEMBER_READS: usize = 8;

/// Maximum number of members that each of the two searches for [`MembersAtRisk`] reads.
const MAX_EXAMINED: usize = 500;

/// The mapping of an organization, and the source of its members' groups.
#[derive(Debug, Clone)]
pub struct RoleRules {
    organization: OrganizationId,
    mapping: RoleMapping,
    /// True if the mapping has an entry, and the directory has any group. The groups of logins then do not count.
    uses_directory: bool,
    /// True if the stored groups of logins are removed, so that they cannot count again after the directory's last group.
    discards_login_groups: bool,
}

/// The stored facts about a member that decide the roles.
#[derive(Default)]
struct Facts {
    /// True if the directory has provisioned the member, or lists them in a group.
    is_provisioned: bool,
    /// True if the member is linked to a connection of the organization.
    is_linked: bool,
    /// True if the link with which the stored groups of a login came has ended.
    has_lost_link: bool,
    /// The existing roles of the member's mapped groups.
    mapped_roles: BTreeSet<RoleId>,
    /// The number of reads for which these facts count.
    reads: usize,
}

impl Facts {
    /// True if a mapping applies to the member.
    fn is_covered(&self) -> bool {
        self.is_provisioned || self.is_linked
    }
}

/// The members who lose rights once groups decide for them, unless their groups give these rights.
#[derive(Debug, Clone)]
pub struct MembersAtRisk {
    /// The members that were found, those with the rarest roles first.
    pub members: Vec<Member>,
    /// True if the organization may have further ones.
    pub has_more: bool,
}

impl RoleRules {
    /// Reads the present rules of an organization.
    pub fn of(view: &View<'_>, organization: OrganizationId) -> Result<Self, StorageError> {
        let mapping = view.role_mapping(organization)?;
        let uses_directory = !mapping.groups.is_empty()
            && (!view.first::<Group>(Scope::Organization(organization), 1)?.is_empty()
                || Remapping::ends_directory(view, organization)?);
        let discards_login_groups = uses_directory && view.version()? >= 4;
        Ok(Self { organization, mapping, uses_directory, discards_login_groups })
    }

    /// True if the mapping has an entry. Without one, no group affects any member.
    pub fn has_entries(&self) -> bool {
        !self.mapping.groups.is_empty()
    }

    /// The roles that a group of the directory gives. An entry matches its name or its `externalId`, in any case.
    pub fn roles_of_group(&self, group: &Group) -> BTreeSet<RoleId> {
        self.roles_of_directory_names(&BTreeSet::from_iter(names_of(group)))
    }

    /// The roles of a user who would join by a login with these groups, the main one first. Only data version 3 uses it.
    pub(crate) fn roles_of_login(
        &self,
        view: &View<'_>,
        groups: &[String],
    ) -> Result<Vec<RoleId>, StorageError> {
        let mapped = self.existing(view, self.roles_of_login_names(groups))?;
        let (main, further) = self.combine(&mapped);
        Ok(std::iter::once(main).chain(further).collect())
    }

    /// Returns the member with the roles that follow from the present state, at a login, a join, or the end of ownership.
    pub fn evaluate(&self, view: &View<'_>, member: &Member) -> Result<Member, StorageError> {
        Ok(self.decide(member, &self.facts(view, member)?))
    }

    /// Gives a stored member the roles that follow from the present state. It does nothing for any other user.
    ///
    /// Decision: for a member with manual roles, the groups from single sign-on take effect only at the next
    /// login. Earlier logins have not stored their groups, so the first entry of a mapping would otherwise
    /// demote the administrator whom it is meant to match.
    pub fn apply(
        &self,
        context: &mut ApplyContext<'_, '_>,
        user: UserId,
    ) -> Result<(), StorageError> {
        let Some(member) = context.get::<Member>((self.organization, user))? else { return Ok(()) };
        let facts = self.facts(&context.view(), &member)?;
        context.reads += MEMBER_READS + facts.reads;
        if member.role_source == RoleSource::Manual && facts.is_linked && !self.uses_directory {
            return Ok(());
        }
        self.decide(&member, &facts).replace(context, &member)
    }

    /// The rule itself. It reads nothing.
    fn decide(&self, member: &Member, facts: &Facts) -> Member {
        let mut result = member.clone();
        if self.can_decide_for(member) && facts.is_covered() {
            let (main, further) = self.combine(&facts.mapped_roles);
            result = member.with_only_role(main);
            result.further_roles = further;
            result.role_source = RoleSource::Groups;
        } else if member.role_source == RoleSource::Groups {
            result = member.with_only_role(self.mapping.default_role);
        }
        // An entry that is removed and added again applies at the next login, like any new one.
        if let Some(login) = &mut result.login_groups {
            login.names.retain(|name| self.mapping.groups.contains_key(name));
        }
        // Another person at the provider may link the account next, and must not inherit these groups.
        result.login_groups.take_if(|login| login.names.is_empty() || facts.has_lost_link);
        result.login_groups.take_if(|_| self.discards_login_groups);
        result
    }

    /// Invariant: groups never decide the roles of an owner. Otherwise a wrong mapping could demote all
    /// owners, and none would be left to correct it.
    fn can_decide_for(&self, member: &Member) -> bool {
        self.has_entries() && !member.is_owner()
    }

    /// Adds the default role, and returns the main role and the further ones. The main role is the highest system role,
    /// which includes the lower ones, or else the default role.
    fn combine(&self, mapped: &BTreeSet<RoleId>) -> (RoleId, Vec<RoleId>) {
        let default = self.mapping.default_role;
        let mut all = mapped.clone();
        all.insert(default);
        let main = all.iter().copied().filter(|role| role.is_system()).max().unwrap_or(default);
        (main, all.into_iter().filter(|role| !role.is_system() && *role != main).collect())
    }

    /// Reads the facts, unless they cannot matter.
    fn facts(&self, view: &View<'_>, member: &Member) -> Result<Facts, StorageError> {
        if self.can_decide_for(member) {
            self.read_facts(view, member)
        } else {
            Ok(Facts::default())
        }
    }

    fn read_facts(&self, view: &View<'_>, member: &Member) -> Result<Facts, StorageError> {
        let links = view.linked_connections(self.organization, member.user)?;
        let mut names = BTreeSet::new();
        let mut reads = 0;
        for group in view.scim_groups_of(Scope::Organization(self.organization), member.user)? {
            let group = group?;
            reads += group.read_cost();
            names.extend(names_of(&group));
        }
        let mut roles = self.roles_of_directory_names(&names);
        if let Some(login) = &member.login_groups
            && links.contains(&login.connection)
            && view.connection(login.connection)?.is_some_and(|connection| connection.is_enabled)
        {
            roles.extend(self.roles_of_login_names(&login.names));
        }
        Ok(Facts {
            is_provisioned: !names.is_empty()
                || view.is_provisioned(self.organization, member.user)?,
            is_linked: !links.is_empty(),
            has_lost_link: (member.login_groups.as_ref())
                .is_some_and(|login| !links.contains(&login.connection)),
            reads: reads + roles.len(),
            mapped_roles: self.existing(view, roles)?,
        })
    }

    fn roles_of_directory_names(&self, names: &BTreeSet<String>) -> BTreeSet<RoleId> {
        let entries = self.mapping.groups.iter();
        entries
            .filter(|(name, _)| names.contains(&normalize(name)))
            .map(|(_, role)| *role)
            .collect()
    }

    /// The roles that the groups of a login give. An entry matches exactly.
    fn roles_of_login_names(&self, names: &[String]) -> BTreeSet<RoleId> {
        if self.uses_directory {
            return BTreeSet::new();
        }
        names.iter().filter_map(|name| self.mapping.groups.get(name).copied()).collect()
    }

    /// The roles without those that were deleted.
    fn existing(
        &self,
        view: &View<'_>,
        roles: BTreeSet<RoleId>,
    ) -> Result<BTreeSet<RoleId>, StorageError> {
        let mut existing = BTreeSet::new();
        for role in roles {
            if view.has_role(self.organization, role)? {
                existing.insert(role);
            }
        }
        Ok(existing)
    }
}

/// The name and the `externalId` of a group, in the form in which they are compared.
fn names_of(group: &Group) -> impl Iterator<Item = String> {
    std::iter::once(group.name.as_str()).chain(group.indexed.group_external_id()).map(normalize)
}

fn normalize(name: &str) -> String {
    name.trim().to_lowercase()
}

impl RoleRules {
    /// Finds at most `max` members who have more than the default role, and for whom groups do not decide yet, but will.
    pub fn members_at_risk(
        &self,
        view: &View<'_>,
        max: usize,
    ) -> Result<MembersAtRisk, StorageError> {
        let organization = self.organization;
        let mapping = &self.mapping;
        let counts = view.member_counts(organization)?;
        let mut roles = Vec::from_iter(counts.by_role);
        roles.retain(|(role, _)| {
            ![RoleId::OWNER, mapping.default_role].contains(role)
                && !mapping.is_below_default(*role)
        });
        // The index finds the few administrators of a large organization. Direct permissions have no index.
        roles.sort_by_key(|(_, count)| *count);
        let mut users = Vec::new();
        for (role, _) in roles {
            let room = MAX_EXAMINED - users.len();
            let holders = view.list_after::<RoleHolder>((organization, role), None, room)?;
            users.extend(holders.into_iter().map(|RoleHolder(user)| user));
        }
        let first = view.list_after::<Member>(organization, None, MAX_EXAMINED)?;
        users.extend(first.iter().filter(|one| !one.permissions.is_empty()).map(|one| one.user));

        let mut members: Vec<Member> = Vec::new();
        for user in users {
            if members.iter().all(|listed| listed.user != user)
                && let Some(member) = view.get::<Member>((organization, user))?
                && !member.is_owner()
                && member.role_source == RoleSource::Manual
                && self.read_facts(view, &member)?.is_covered()
            {
                if members.len() == max {
                    return Ok(MembersAtRisk { members, has_more: true });
                }
                members.push(member);
            }
        }
        Ok(MembersAtRisk { members, has_more: counts.total as usize > MAX_EXAMINED })
    }
}
