//! Order of the jobs of a pool. Parties form a tree: tenant, class, user, organization.
//!
//! Invariant: a job starts only while the groups on its path together hold fewer slots than are free. No group can
//! therefore take the last slots, however long its jobs run. Of an idle pool, one organization receives a fifth, those of
//! one owner a quarter, those of one tenant a third, and the tenant itself a third.

use std::collections::{BTreeMap, VecDeque};

use janua_base::ids::{OrganizationId, TenantNumber, UserId};

use super::{Party, Priority};

/// Waiting and running jobs of a pool.
pub struct FairQueue<T> {
    slots: usize,
    root: Group<T>,
    /// Counter for the round robin.
    turn: u64,
}

/// Name of a group within its parent.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Tenant(TenantNumber),
    /// The jobs of the tenant itself.
    Own(Priority),
    /// The jobs of all users and organizations of the tenant.
    Customers(Priority),
    User(Option<UserId>),
    Organization(Option<OrganizationId>),
}

/// A node of the tree. It exists while it has jobs.
struct Group<T> {
    running: usize,
    /// Turn in which the group was created or last started a job.
    turn: u64,
    children: BTreeMap<Key, Group<T>>,
    /// Only leaves have waiting jobs.
    waiting: VecDeque<(Party, T)>,
}

impl<T> FairQueue<T> {
    /// Creates the queue of a pool with this number of slots.
    pub fn new(slots: usize) -> Self {
        Self { slots, root: Group::new(0), turn: 0 }
    }

    /// Adds a job behind the other jobs of its party.
    pub fn push(&mut self, party: Party, job: T) {
        self.turn += 1;
        let mut group = &mut self.root;
        for key in path(party) {
            group = group.children.entry(key).or_insert_with(|| Group::new(self.turn));
        }
        group.waiting.push_back((party, job));
    }

    /// Starts the next job, if any party may have another slot. `finish` returns the slot.
    pub fn start_next(&mut self) -> Option<(Party, T)> {
        let party = self.root.next(self.slots)?;
        self.turn += 1;
        let mut group = &mut self.root;
        group.running += 1;
        for key in path(party) {
            group = group.children.get_mut(&key)?;
            group.running += 1;
            group.turn = self.turn;
        }
        group.waiting.pop_front()
    }

    /// Returns the slot of a job.
    pub fn finish(&mut self, party: Party) {
        self.root.update(&path(party), &mut |group| group.running -= 1);
    }

    /// Number of waiting jobs of a party.
    pub fn waiting(&self, party: Party) -> usize {
        let leaf = path(party).iter().try_fold(&self.root, |group, key| group.children.get(key));
        leaf.map_or(0, |leaf| leaf.waiting.len())
    }

    /// Removes the waiting jobs of a party that are no longer needed.
    pub fn retain(&mut self, party: Party, is_needed: impl Fn(&T) -> bool) {
        self.root
            .update(&path(party), &mut |group| group.waiting.retain(|(_, job)| is_needed(job)));
    }
}

impl<T> Group<T> {
    fn new(turn: u64) -> Self {
        Self { running: 0, turn, children: BTreeMap::new(), waiting: VecDeque::new() }
    }

    /// Selects the party of the next job: by priority, then the group with the fewest slots, then in turn.
    /// `room` is the number of slots that the groups above leave.
    fn next(&self, room: usize) -> Option<Party> {
        let room = room.checked_sub(self.running).filter(|room| *room > 0)?;
        if let Some((party, _)) = self.waiting.front() {
            return Some(*party);
        }
        let candidates = self.children.iter().filter_map(|(key, child)| {
            Some(((key.priority(), child.running, child.turn), child.next(room)?))
        });
        candidates.min_by_key(|(rank, _)| *rank).map(|(_, party)| party)
    }

    /// Changes this group and those on a path below it. Removes the groups without jobs.
    fn update(&mut self, path: &[Key], change: &mut impl FnMut(&mut Self)) {
        change(self);
        let Some((key, rest)) = path.split_first() else { return };
        let Some(child) = self.children.get_mut(key) else { return };
        child.update(rest, change);
        if child.running == 0 && child.waiting.is_empty() && child.children.is_empty() {
            self.children.remove(key);
        }
    }
}

impl Key {
    fn priority(self) -> Option<Priority> {
        match self {
            Self::Own(priority) | Self::Customers(priority) => Some(priority),
            Self::Tenant(_) | Self::User(_) | Self::Organization(_) => None,
        }
    }
}

fn path(party: Party) -> Vec<Key> {
    let Party { tenant, priority, user, organization } = party;
    if user.is_none() && organization.is_none() {
        return vec![Key::Tenant(tenant), Key::Own(priority)];
    }
    let class = Key::Customers(priority);
    vec![Key::Tenant(tenant), class, Key::User(user), Key::Organization(organization)]
}
