//! The index of all entries of `memberOf` in a tenant.
//!
//! Decision: the graph is one record of at most 200 KB that needs no decoding, so an access check costs one
//! read and a change one write. Storing the inherited groups of each group instead would grow with the square
//! of their number.

use std::collections::BTreeSet;

use janua_base::codec;
use janua_base::error::StorageError;
use serde::{Deserialize, Serialize};

use super::GroupId;
use crate::frame::command::Rejection;
use crate::frame::record::{Bound, Record};
use crate::frame::view::View;

/// Maximum number of entries in a tenant.
const MAX_ENTRIES: usize = 10_000;

/// Maximum number of groups that they name.
const MAX_NAMED: usize = 2000;

/// The graph of a tenant's groups. It contains no deleted group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct GroupGraph {
    /// The ids of the groups in the entries, in ascending order.
    #[serde(with = "codec::bytes")]
    ids: Vec<u8>,
    /// Pairs of 16-bit positions in `ids`: a group, and one that it gives.
    ///
    /// Invariant: the pairs are sorted topologically: those that give a group precede those that start at it.
    /// A lookup makes only one pass, and would miss inherited groups in any other order.
    #[serde(with = "codec::bytes")]
    entries: Vec<u8>,
    /// The groups with entries that are missing in their LDAP directory.
    pub missing: BTreeSet<GroupId>,
}

impl Record for GroupGraph {
    const KIND: u16 = 105;
    const BOUND: Bound = Bound::Single;
    type Key<'a> = ();
}

impl GroupGraph {
    pub fn read(view: &View<'_>) -> Result<Self, StorageError> {
        Ok(view.get::<Self>(())?.unwrap_or_default())
    }

    fn ids(&self) -> &[[u8; 16]] {
        self.ids.as_chunks().0
    }

    fn entries(&self) -> impl DoubleEndedIterator<Item = (usize, usize)> {
        self.entries.as_chunks::<4>().0.iter().map(|&[a, b, c, d]| {
            (usize::from(u16::from_le_bytes([a, b])), usize::from(u16::from_le_bytes([c, d])))
        })
    }

    fn position(&self, id: GroupId) -> Option<usize> {
        self.ids().binary_search(id.as_bytes()).ok()
    }

    /// Marks the groups of `start`, and those to which the steps lead from them.
    fn follow(&self, start: &[GroupId], steps: impl Iterator<Item = (usize, usize)>) -> Vec<bool> {
        let mut marks = vec![false; self.ids().len()];
        let reached = marks.as_mut_slice();
        for position in start.iter().filter_map(|id| self.position(*id)) {
            reached[position] = true;
        }
        for (from, to) in steps {
            reached[to] |= reached[from];
        }
        marks
    }

    /// Marks these groups, and all that they give.
    pub fn mark_given(&self, groups: &[GroupId]) -> Vec<bool> {
        self.follow(groups, self.entries())
    }

    pub fn is_marked(&self, marks: &[bool], id: GroupId) -> bool {
        self.position(id).is_some_and(|position| marks[position])
    }

    pub fn marked(&self, marks: &[bool]) -> impl Iterator<Item = GroupId> {
        let marked = self.ids().iter().zip(marks).filter(|(_, is_marked)| **is_marked);
        marked.map(|(id, _)| GroupId::from_bytes(*id))
    }

    /// These groups, and all that give one of them.
    pub fn with_givers(&self, groups: &[GroupId]) -> BTreeSet<GroupId> {
        let marks = self.follow(groups, self.entries().rev().map(|(from, to)| (to, from)));
        self.marked(&marks).chain(groups.iter().copied()).collect()
    }

    /// Replaces the entries of a group.
    pub fn set(&mut self, id: GroupId, member_of: &[GroupId]) -> Result<(), Rejection> {
        let invalid = |rule: String| Err(Rejection::InvalidMemberOf(rule));
        let given = self.mark_given(member_of);
        let own = self.position(id);
        if member_of.contains(&id) || self.is_marked(&given, id) {
            return invalid("must not form a cycle".into());
        }
        let (later, mut entries): (Vec<_>, Vec<_>) =
            self.entries().filter(|(from, _)| Some(*from) != own).partition(|it| given[it.0]);
        let mut ids = self.ids().to_vec();
        let mut place = |id: GroupId| {
            self.position(id).unwrap_or_else(|| {
                ids.push(*id.as_bytes());
                ids.len() - 1
            })
        };
        let from = place(id);
        entries.extend(member_of.iter().map(|to| (from, place(*to))).chain(later));
        let mut named = vec![0_usize; ids.len()];
        entries.iter().for_each(|(_, to)| named[*to] = 1);
        if entries.len() > MAX_ENTRIES || named.iter().sum::<usize>() > MAX_NAMED {
            return invalid(format!(
                "exceeds the limits of a tenant: {MAX_ENTRIES} entries that name {MAX_NAMED} groups"
            ));
        }
        self.pack(&ids, &entries);
        Ok(())
    }

    /// Removes the entries of a group, and those that name it.
    pub fn remove_group(&mut self, id: GroupId) {
        let Some(own) = self.position(id) else { return };
        let entries: Vec<_> = self.entries().filter(|it| it.0 != own && it.1 != own).collect();
        let ids = std::mem::take(&mut self.ids);
        self.pack(ids.as_chunks().0, &entries);
    }

    /// Stores entries with positions in `ids`, which may be unsorted and have unused ones.
    fn pack(&mut self, ids: &[[u8; 16]], entries: &[(usize, usize)]) {
        let mut is_used = vec![false; ids.len()];
        for &(from, to) in entries {
            (is_used[from], is_used[to]) = (true, true);
        }
        let mut order: Vec<_> = (0..ids.len()).filter(|old| is_used[*old]).collect();
        order.sort_by_key(|old| ids[*old]);
        let mut positions = vec![[0; 2]; ids.len()];
        for (new, old) in (0_u16..).zip(&order) {
            positions[*old] = new.to_le_bytes();
        }
        self.ids = Vec::from_iter(order.iter().map(|old| ids[*old])).into_flattened();
        let pairs = entries.iter().map(|&(from, to)| [positions[from], positions[to]]);
        self.entries = Vec::from_iter(pairs).into_flattened().into_flattened();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(number: usize) -> GroupId {
        GroupId::from_bytes((number as u128).to_le_bytes())
    }

    #[test]
    fn one_pass_finds_the_groups_of_a_search_after_any_changes() {
        fn gives(lists: &[Vec<usize>], from: usize, to: usize) -> bool {
            from == to || lists[from].iter().any(|next| gives(lists, *next, to))
        }
        let mut graph = GroupGraph::default();
        let mut lists = vec![Vec::new(); 12];
        for round in 0..2000 {
            let random = janua_base::secret::SecretHash::of(&round.to_string()).0;
            let [group, first, second, kind, ..] = random.map(|byte| usize::from(byte) % 12);
            let mut list = vec![first, second];
            list.dedup();
            if kind == 0 {
                graph.remove_group(id(group));
                lists[group].clear();
                lists.iter_mut().for_each(|list: &mut Vec<usize>| list.retain(|to| *to != group));
            } else {
                let result = graph.set(id(group), &Vec::from_iter(list.iter().copied().map(id)));
                assert_eq!(result.is_err(), list.iter().any(|to| gives(&lists, *to, group)));
                if result.is_ok() {
                    lists[group] = list;
                }
            }
            let given = graph.mark_given(&[id(first)]);
            let givers = graph.with_givers(&[id(first)]);
            for other in (0..12).filter(|other| *other != first) {
                assert_eq!(graph.is_marked(&given, id(other)), gives(&lists, first, other));
                assert_eq!(givers.contains(&id(other)), gives(&lists, other, first));
            }
        }
    }

    #[test]
    fn a_tenant_has_10_000_entries_that_name_2000_groups() {
        let mut graph = GroupGraph::default();
        let named = Vec::from_iter((10..2010).map(id));
        graph.set(id(0), &named).unwrap();
        graph.set(id(1), &[id(0)]).unwrap_err();
        (1..5).for_each(|team| graph.set(id(team), &named).unwrap());
        graph.set(id(5), &named[..1]).unwrap_err();
        graph.remove_group(named[1]);
        graph.set(id(5), &[id(0)]).unwrap();
    }
}
