//! Groups in groups.
//!
//! Invariant: inherited groups are never stored with a user; each check reads the graph. Otherwise the
//! members of a group that was taken out of another would keep its access until all their records were
//! rewritten.

use std::collections::BTreeSet;

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use serde::{Deserialize, Serialize};

use super::{Group, GroupGraph, GroupId, GroupMember, GroupSource, Scope, TenantGroupIds};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::job::Job;
use crate::frame::view::View;

/// Maximum number of users, and of groups, that one step reviews.
const STEP: usize = 100;

/// The direct and inherited groups of a user, even if they give no access yet.
#[derive(Debug)]
pub struct HeldGroups {
    direct: Vec<GroupId>,
    pub(crate) graph: GroupGraph,
    marks: Vec<bool>,
}

impl HeldGroups {
    /// Reads two records, whatever the number of groups.
    pub fn read(view: &View<'_>, user: UserId) -> Result<Self, StorageError> {
        let direct = TenantGroupIds::read(view, user)?;
        let graph = GroupGraph::read(view)?;
        Ok(Self { marks: graph.mark_given(&direct), direct, graph })
    }

    /// True if the user has one of these groups.
    pub fn has_any(&self, view: &View<'_>, groups: &[GroupId]) -> Result<bool, StorageError> {
        for &id in groups {
            // The members of a deleted group are removed in steps.
            if self.graph.is_marked(&self.marks, id)
                || (self.direct.binary_search(&id).is_ok()
                    && view.contains::<Group>((Scope::Tenant, id))?)
            {
                return Ok(true);
            }
        }
        Ok(false)
    }
}

impl View<'_> {
    /// These groups, and all that they give.
    pub fn with_given_groups(&self, groups: &[GroupId]) -> Result<BTreeSet<GroupId>, StorageError> {
        let graph = GroupGraph::read(self)?;
        let marks = graph.mark_given(groups);
        Ok(graph.marked(&marks).chain(groups.iter().copied()).collect())
    }
}

impl Group {
    /// Replaces `memberOf` by a list without repetitions. The caller saves the group.
    pub fn set_member_of(
        &mut self,
        context: &mut ApplyContext<'_, '_>,
        member_of: Vec<GroupId>,
    ) -> Result<(), ApplyError> {
        let mut graph = GroupGraph::read(&context.view())?;
        graph.set(self.id, &member_of)?;
        let mut removed = BTreeSet::from_iter(self.member_of.iter().copied());
        for id in &member_of {
            if let Some(rule) = context.view().refusal_of_members(*id)? {
                return Err(Rejection::InvalidMemberOf(rule).into());
            }
            removed.remove(id);
        }
        self.member_of = member_of;
        if !removed.is_empty() {
            let groups = graph.with_givers(&[self.id]);
            context.run_job(MemberReview { cause: self.id, groups, after: None })?;
        }
        Ok(self.save_graph(context, graph)?)
    }

    /// Updates the graph after a change of `source`.
    pub fn index_source(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), StorageError> {
        if self.member_of.is_empty() {
            return Ok(());
        }
        let graph = GroupGraph::read(&context.view())?;
        self.save_graph(context, graph)
    }

    /// Removes a deleted group from the graph. The caller removes its direct members.
    pub fn leave_graph(mut self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        let mut graph = GroupGraph::read(&context.view())?;
        let groups = graph.with_givers(&[self.id]);
        if groups.len() == 1 && self.member_of.is_empty() {
            return Ok(());
        }
        graph.remove_group(self.id);
        self.member_of.clear();
        self.save_graph(context, graph)?;
        context.run_job(MemberReview { cause: self.id, groups, after: None })
    }

    fn save_graph(
        &self,
        context: &mut ApplyContext<'_, '_>,
        mut graph: GroupGraph,
    ) -> Result<(), StorageError> {
        if matches!(self.source, GroupSource::MissingInLdap(_)) && !self.member_of.is_empty() {
            graph.missing.insert(self.id);
        } else {
            graph.missing.remove(&self.id);
        }
        context.put::<GroupGraph>((), &graph)
    }
}

/// Groups whose members may have lost an inherited group. The review stores and announces the end of their tokens.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct MemberReview {
    /// The group that has lost an entry, or was deleted.
    cause: GroupId,
    groups: BTreeSet<GroupId>,
    /// Key of the last reviewed member of the first group.
    after: Option<Vec<u8>>,
}

impl Job for MemberReview {
    const KIND: u8 = 23;
    type Key = GroupId;

    fn key(&self) -> Self::Key {
        self.cause
    }

    fn step(&mut self, context: &mut ApplyContext<'_, '_>) -> Result<bool, ApplyError> {
        for _ in 0..STEP {
            // All jobs of one log entry share the limit.
            let room = STEP.saturating_sub(context.former_members.len());
            let Some(&group) = self.groups.first().filter(|_| room > 0) else { break };
            let view = context.view();
            let after = self.after.take();
            let members =
                view.next::<GroupMember>((Scope::Tenant, group), after.as_deref(), room)?;
            context.reads += 1;
            self.after = members.get(room - 1).map(|(key, _)| key.clone());
            if self.after.is_none() {
                self.groups.pop_first();
            }
            let tenant = context.tenant;
            context.former_members.extend(members.iter().map(|(_, member)| (tenant, member.user)));
        }
        Ok(self.groups.is_empty())
    }
}
