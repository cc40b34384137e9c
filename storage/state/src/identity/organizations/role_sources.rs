//! Sources of the roles of a member.
//!
//! Invariant: each writer changes only its own source, and [`Member::with_fallback`] alone computes the roles. A login
//! therefore takes no role away that a directory or a person has given.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::ConnectionId;

use super::{Member, RoleSources};
use crate::frame::command::ApplyError;
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::roles::{RoleId, SystemRole};

/// The number of reads for which the comparison of two roles counts.
const COMPARISON_READS: usize = 16;

impl RoleSources {
    /// The roles of all groups, also of those that do not count.
    fn of_groups(&self) -> impl Iterator<Item = RoleId> {
        self.scim.iter().copied().chain(self.logins.iter().map(|group| group.role))
    }

    /// The overruled roles that no group gives at present, as after a change of a mapping.
    pub(super) fn dormant(&self) -> BTreeSet<RoleId> {
        let given = BTreeSet::from_iter(self.of_groups());
        self.overruled.iter().copied().filter(|role| !given.contains(role)).collect()
    }

    /// Stops overruling the roles of groups that the member has left, unless another group gives them.
    ///
    /// Invariant: nothing else ends the overruling of an existing role. No change of the configuration does.
    pub fn end_overruling(&mut self, left: &[RoleId]) {
        let dormant = self.dormant();
        self.overruled.retain(|role| !(dormant.contains(role) && left.contains(role)));
    }

    /// The role of the first group of each connection that is not hidden.
    fn of_logins(&self) -> impl Iterator<Item = RoleId> {
        let logins = self.logins.chunk_by(|one, next| one.connection == next.connection);
        logins.filter_map(|groups| Some(groups.iter().find(|group| !group.is_hidden)?.role))
    }

    /// The roles of groups that compete for the main role. A custom role of a SCIM group replaces only the default role.
    fn main_of_groups(&self) -> impl Iterator<Item = RoleId> {
        let system = self.scim.iter().copied().filter(|role| role.is_system());
        system.chain(self.of_logins())
    }
}

/// The order of main roles. A custom role is between `member` and `admin`.
pub fn rank(role: RoleId) -> (SystemRole, bool) {
    match role {
        RoleId::System(role) => (role, false),
        RoleId::Custom(_) | RoleId::Tenant(..) => (SystemRole::Member, true),
    }
}

impl Member {
    /// The same member with the roles of these sources. The default role applies only if no source gives a role.
    pub(crate) fn with_sources(&self, sources: RoleSources) -> Self {
        let of_group = sources.scim.iter().copied().find(|role| !sources.overruled.contains(role));
        self.with_fallback(of_group.or(sources.default), sources)
    }

    /// Computes the roles. The main one is the highest competing role, else `fallback`. Other custom roles are added.
    fn with_fallback(&self, fallback: Option<RoleId>, mut sources: RoleSources) -> Self {
        let overruled = sources.of_groups().filter(|role| sources.overruled.contains(role));
        sources.overruled = overruled.chain(sources.dormant()).collect();
        let is_valid = |role: &RoleId| !sources.overruled.contains(role);
        let assigned = sources.by_hand.or(sources.invitation);
        // The last one of equal roles counts.
        let candidates = sources.main_of_groups().filter(is_valid).chain(assigned);
        let highest = candidates.max_by_key(|role| rank(*role));
        let role = highest.or(fallback).unwrap_or(RoleId::System(SystemRole::Member));
        let mut further_roles = Vec::new();
        let others = sources.further.iter().copied().chain(assigned);
        let of_groups = sources.scim.iter().copied().chain(sources.of_logins());
        for other in others.chain(of_groups.filter(is_valid)) {
            if !other.is_system() && other != role && !further_roles.contains(&other) {
                further_roles.push(other);
            }
        }
        Self { role, further_roles, sources, ..self.clone() }
    }

    /// The same member with a main role that is set by hand. It overrules all other roles of groups, also hidden ones.
    pub(crate) fn with_main_role(&self, role: RoleId) -> Self {
        let mut sources = self.sources.clone();
        (sources.by_hand, sources.invitation) = (Some(role), None);
        sources.further.retain(|other| *other != role);
        sources.overruled.extend(self.sources.of_groups().filter(|other| *other != role));
        self.with_sources(sources)
    }

    /// The same member with a further role that is added by hand.
    pub(crate) fn with_further_role(&self, role: RoleId) -> Self {
        let mut sources = self.sources.clone();
        sources.further.push(role);
        self.with_fallback(Some(self.role), sources)
    }

    /// The same member without a role, whatever its source. Without another source, a member who loses the main role
    /// gets the lowest one, so that the loss of a role grants as little as possible.
    pub(crate) fn without(&self, role: RoleId) -> Self {
        let mut sources = self.sources.clone();
        sources.further.retain(|other| *other != role);
        sources.overruled.extend(self.sources.of_groups().find(|given| *given == role));
        for source in [&mut sources.by_hand, &mut sources.invitation, &mut sources.default] {
            source.take_if(|held| *held == role);
        }
        if self.role == role && sources.by_hand.or(sources.invitation).is_none() {
            sources.by_hand = Some(RoleId::VIEWER);
        }
        self.with_fallback(Some(self.role), sources)
    }

    /// Stores the sources, and hides the groups of connections that are disabled, or whose login lacks the claim.
    ///
    /// Invariant: unknown groups end no demotion, and cause no promotion. If the next role would be one, a main role
    /// that grants no more stays. Any other role ends, and `viewer` replaces the default role.
    pub(crate) fn hide_groups(
        &self,
        context: &mut ApplyContext<'_, '_>,
        sources: RoleSources,
        connections: &[ConnectionId],
        mut default: Option<RoleId>,
    ) -> Result<(), ApplyError> {
        let hide_except = |kept: Option<RoleId>| {
            let mut changed = sources.clone();
            for group in &mut changed.logins {
                group.is_hidden |=
                    connections.contains(&group.connection) && Some(group.role) != kept;
            }
            changed
        };
        let mut hidden = hide_except(None);
        if hidden != sources {
            context.reads += COMPARISON_READS;
            let view = context.view();
            let next = RoleSources { default: default.or(hidden.default), ..hidden.clone() };
            let next = self.with_sources(next).role;
            if !self.with_only(self.role).has_at_least(&view, next)? {
                if self.with_only(next).has_permissions_of(&view, self.role)? {
                    hidden = hide_except(Some(self.role));
                } else {
                    default = Some(RoleId::VIEWER);
                }
            }
        }
        self.set_group_roles(context, hidden, default)
    }

    /// An active member who has only this role.
    fn with_only(&self, role: RoleId) -> Self {
        Self::new(self.organization, self.user, role, self.joined)
    }

    /// True if a role is no promotion for the member. Custom roles have no order, so their permissions decide.
    pub(crate) fn has_at_least(&self, view: &View<'_>, role: RoleId) -> Result<bool, StorageError> {
        if self.role.is_system() && rank(self.role) >= rank(role) {
            return Ok(true);
        }
        self.has_permissions_of(view, role)
    }

    fn has_permissions_of(&self, view: &View<'_>, role: RoleId) -> Result<bool, StorageError> {
        let known = view.known_permissions()?;
        let held = BTreeSet::from_iter(view.grants(self)?.expand(&known));
        let given = BTreeSet::from_iter(view.grants(&self.with_only(role))?.expand(&known));
        Ok(given.is_subset(&held))
    }

    /// Stores other roles of groups. `default` is the present default role, if there is one.
    pub fn set_group_roles(
        &self,
        context: &mut ApplyContext<'_, '_>,
        sources: RoleSources,
        default: Option<RoleId>,
    ) -> Result<(), ApplyError> {
        if sources == self.sources {
            return Ok(());
        }
        let mut sources = RoleSources { default: default.or(sources.default), ..sources };
        // Without the deleted roles, the number of roles bounds the list.
        for role in sources.dormant() {
            context.reads += 1;
            if !context.view().has_role(self.organization, role)? {
                sources.overruled.retain(|other| *other != role);
            }
        }
        Ok(self.with_sources(sources).replace(context, self)?)
    }
}
