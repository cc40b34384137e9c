//! Order of the jobs of a pool. Parties form a tree: tenant, class, visitor or user, organization.
//!
//! Invariant: a job starts only while the groups on its path together hold fewer slots than are free. No group can
//! therefore take the last slots, however long its jobs run. Of an idle pool, one organization receives a fifth, those of
//! one owner or one visitor a quarter, those of one tenant a third, and the tenant itself a third.

use std::collections::{BTreeMap, VecDeque};

use janua_base::ids::{OrganizationId, TenantNumber, UserId};

use super::{Network, Party, Priority, Share};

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
    /// The jobs of all anonymous clients of the tenant.
    Visitors(Priority),
    Visitor(Network),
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

    /// Returns the number of waiting jobs of all parties.
    pub(super) fn total_waiting(&self) -> usize {
        self.root.count_waiting()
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

    /// Makes room for a job of a party that may have `max` waiting jobs. Returns false if there is none.
    ///
    /// Decision: the visitors of a tenant divide one limit, because networks are cheap. At the limit, a job replaces the
    /// newest job of the visitor with the most.
    pub(super) fn make_room(
        &mut self,
        party: Party,
        max: usize,
        is_needed: impl Fn(&T) -> bool,
    ) -> bool {
        let mut path = path(party);
        let visitor = path.pop_if(|key| matches!(key, Key::Visitor(_)));
        let group = path.iter().try_fold(&mut self.root, |group, key| group.children.get_mut(key));
        let Some(group) = group.filter(|group| group.count_waiting() >= max) else { return true };
        group.retain(&is_needed);
        if group.count_waiting() < max {
            return true;
        }
        let own = visitor.and_then(|key| group.children.get(&key)).map_or(0, Group::count_waiting);
        let queues = group.children.values_mut().map(|child| &mut child.waiting);
        let longest = queues.max_by_key(|queue| queue.len()).filter(|queue| queue.len() > own + 1);
        longest.and_then(VecDeque::pop_back).is_some()
    }
}

impl<T> Group<T> {
    fn new(turn: u64) -> Self {
        Self { running: 0, turn, children: BTreeMap::new(), waiting: VecDeque::new() }
    }

    fn is_empty(&self) -> bool {
        self.running == 0 && self.waiting.is_empty() && self.children.is_empty()
    }

    fn count_waiting(&self) -> usize {
        self.waiting.len() + self.children.values().map(Self::count_waiting).sum::<usize>()
    }

    /// Removes the waiting jobs that are no longer needed.
    fn retain(&mut self, is_needed: &impl Fn(&T) -> bool) {
        self.waiting.retain(|(_, job)| is_needed(job));
        self.children.retain(|_, child| {
            child.retain(is_needed);
            !child.is_empty()
        });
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
        if child.is_empty() {
            self.children.remove(key);
        }
    }
}

impl Key {
    fn priority(self) -> Option<Priority> {
        match self {
            Self::Own(priority) | Self::Visitors(priority) | Self::Customers(priority) => {
                Some(priority)
            }
            Self::Tenant(_) | Self::Visitor(_) | Self::User(_) | Self::Organization(_) => None,
        }
    }
}

fn path(party: Party) -> Vec<Key> {
    let (tenant, priority) = (Key::Tenant(party.tenant), party.priority);
    match party.share {
        Share::Tenant => vec![tenant, Key::Own(priority)],
        Share::Visitor(network) => vec![tenant, Key::Visitors(priority), Key::Visitor(network)],
        Share::Customer { user, organization } => {
            vec![tenant, Key::Customers(priority), Key::User(user), Key::Organization(organization)]
        }
    }
}
