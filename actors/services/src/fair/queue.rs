//! Order of the jobs of a pool. Parties form a tree: tenant, class, visitor or user, organization.
//!
//! Invariant: a job starts only while its party and the groups above it together hold fewer slots than are
//! free. Otherwise one tenant could take all slots with long jobs, and every other tenant would wait for
//! them.
//!
//! Of an idle pool, one organization can take a fifth. One visitor can take a quarter, and so can all
//! organizations of one creator. All organizations of a tenant can take a third, and so can the tenant
//! itself.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use janua_base::ids::{OrganizationId, TenantNumber, UserId};
use janua_base::payer::{Party, Payer};

use janua_base::network::Network;

/// Waiting and running jobs of a pool.
pub struct FairQueue<T> {
    slots: usize,
    root: Group<T>,
    /// Counter for the round robin.
    turn: u64,
}

/// Order of the jobs within a tenant.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Priority {
    /// A person waits for the job: a login, a password reset.
    Interactive,
    /// Provisioning, invitations.
    Background,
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
    /// A user, with the organizations that they have created.
    User(UserId),
    /// An organization without such a user.
    Independent(OrganizationId),
    Organization(Option<OrganizationId>),
}

/// A node of the tree. It exists while it has jobs.
struct Group<T> {
    running: usize,
    /// Turn in which the group was created or last started a job.
    turn: u64,
    children: BTreeMap<Key, Group<T>>,
    /// The children in the order of their turns, so that thousands of parties do not slow the selection.
    order: BTreeSet<Rank>,
    /// Size of the waiting jobs in this group and below it.
    size: usize,
    /// Only leaves have waiting jobs.
    waiting: VecDeque<Entry<T>>,
}

/// Position of a group within its parent: by priority, then the group with the fewest slots, then in turn.
type Rank = (Option<Priority>, usize, u64, Key);

struct Entry<T> {
    payer: Payer,
    job: T,
    size: usize,
}

impl<T> FairQueue<T> {
    /// Creates the queue of a pool with this number of slots.
    pub fn new(slots: usize) -> Self {
        Self { slots, root: Group::new(0), turn: 0 }
    }

    /// Returns the number of waiting jobs of all parties.
    pub(super) fn total_waiting(&self) -> usize {
        self.root.size
    }

    /// Adds a job of size one behind the other jobs of its party.
    pub fn push(&mut self, payer: Payer, job: T) {
        self.push_sized(payer, job, 1);
    }

    /// Adds a job with the size for which it counts in the limit of the queue.
    pub fn push_sized(&mut self, payer: Payer, job: T, size: usize) {
        self.turn += 1;
        let mut group = &mut self.root;
        group.size += size;
        for key in path(payer) {
            let child = group.children.entry(key).or_insert_with(|| Group::new(self.turn));
            group.order.insert(child.rank(key));
            child.size += size;
            group = child;
        }
        group.waiting.push_back(Entry { payer, job, size });
    }

    /// Starts the next job, if any party may have another slot. `finish` returns the slot.
    pub fn start_next(&mut self) -> Option<(Payer, T)> {
        self.take_next(1).map(|entry| (entry.payer, entry.job))
    }

    /// Removes the next job, for a caller that limits the running jobs itself. It takes no slot.
    pub fn pop(&mut self) -> Option<T> {
        self.take_next(0).map(|entry| entry.job)
    }

    fn take_next(&mut self, slots: usize) -> Option<Entry<T>> {
        let &Entry { payer, size, .. } = self.root.next(self.slots)?;
        self.turn += 1;
        let mut taken = None;
        self.root.update(&path(payer), &mut |group| {
            group.running += slots;
            group.size -= size;
            group.turn = self.turn;
            taken = group.waiting.pop_front();
        });
        taken
    }

    /// Removes the newest job of the largest party, if all waiting jobs together exceed this size.
    pub fn shed(&mut self, max: usize) -> Option<T> {
        if self.root.size <= max {
            return None;
        }
        let &Entry { payer, size, .. } = self.root.largest_leaf().waiting.back()?;
        self.remove_newest(payer, size)
    }

    fn remove_newest(&mut self, payer: Payer, size: usize) -> Option<T> {
        let mut removed = None;
        self.root.update(&path(payer), &mut |group| {
            group.size -= size;
            removed = group.waiting.pop_back();
        });
        removed.map(|entry| entry.job)
    }

    /// Returns the slot of a job.
    pub fn finish(&mut self, payer: Payer) {
        self.root.update(&path(payer), &mut |group| group.running -= 1);
    }

    /// Makes room for a job of a party that may have `max` waiting jobs. Returns false if there is none.
    ///
    /// Decision: the anonymous visitors of a tenant share one limit, because an attacker with many IP
    /// addresses could otherwise queue any number of jobs. At the limit, a new job replaces the newest job of
    /// the visitor with the most, so that a flood does not lock out other visitors.
    pub(super) fn make_room(
        &mut self,
        payer: Payer,
        max: usize,
        is_needed: impl Fn(&T) -> bool,
    ) -> bool {
        let mut path = path(payer);
        let visitor = path.pop_if(|key| matches!(key, Key::Visitor(_)));
        let group = path.iter().try_fold(&mut self.root, |group, key| group.children.get_mut(key));
        let Some(group) = group.filter(|group| group.size >= max) else { return true };
        let before = group.size;
        group.retain(&is_needed);
        let freed = before - group.size;
        let has_room = group.size < max;
        let own = visitor.and_then(|key| group.children.get(&key)).map_or(0, |own| own.size);
        let largest =
            Some(group.largest_leaf()).filter(|leaf| visitor.is_some() && leaf.size > own + 1);
        let newest = largest.and_then(|leaf| leaf.waiting.back()).map(|one| (one.payer, one.size));
        // The group is on the path, which subtracts the freed size once more.
        group.size = before;
        self.root.update(&path, &mut |group| group.size -= freed);
        has_room || newest.and_then(|(payer, size)| self.remove_newest(payer, size)).is_some()
    }
}

impl<T> Group<T> {
    fn new(turn: u64) -> Self {
        let children = BTreeMap::new();
        let order = BTreeSet::new();
        Self { running: 0, turn, children, order, size: 0, waiting: VecDeque::new() }
    }

    fn is_empty(&self) -> bool {
        self.running == 0 && self.waiting.is_empty() && self.children.is_empty()
    }

    fn rank(&self, key: Key) -> Rank {
        (key.priority(), self.running, self.turn, key)
    }

    /// Follows the largest group at each level. Among equal ones, it is the one whose turn comes last.
    fn largest_leaf(&self) -> &Self {
        let largest = self.children.values().max_by_key(|child| (child.size, child.turn));
        largest.map_or(self, Self::largest_leaf)
    }

    /// Removes the waiting jobs that are no longer needed.
    fn retain(&mut self, is_needed: &impl Fn(&T) -> bool) {
        self.waiting.retain(|entry| is_needed(&entry.job));
        self.size = self.waiting.iter().map(|entry| entry.size).sum();
        self.children.retain(|key, child| {
            child.retain(is_needed);
            self.size += child.size;
            if child.is_empty() {
                self.order.remove(&child.rank(*key));
            }
            !child.is_empty()
        });
    }

    /// Selects the next job. `room` is the number of slots that the groups above leave.
    fn next(&self, room: usize) -> Option<&Entry<T>> {
        let room = room.checked_sub(self.running).filter(|room| *room > 0 && self.size > 0)?;
        let below = || self.order.iter().find_map(|(.., key)| self.children.get(key)?.next(room));
        self.waiting.front().or_else(below)
    }

    /// Changes this group and then those on a path below it. Removes the groups without jobs.
    fn update(&mut self, path: &[Key], change: &mut impl FnMut(&mut Self)) {
        change(self);
        let Some((key, rest)) = path.split_first() else { return };
        let Some(child) = self.children.get_mut(key) else { return };
        self.order.remove(&child.rank(*key));
        child.update(rest, change);
        if child.is_empty() {
            self.children.remove(key);
        } else {
            self.order.insert(child.rank(*key));
        }
    }
}

impl Key {
    fn priority(self) -> Option<Priority> {
        match self {
            Self::Own(priority) | Self::Visitors(priority) | Self::Customers(priority) => {
                Some(priority)
            }
            Self::Tenant(_)
            | Self::Visitor(_)
            | Self::User(_)
            | Self::Independent(_)
            | Self::Organization(_) => None,
        }
    }
}

fn path(payer: Payer) -> Vec<Key> {
    let priority = if payer.is_background { Priority::Background } else { Priority::Interactive };
    let tenant = Key::Tenant(payer.tenant);
    let customers = Key::Customers(priority);
    match (payer.party, payer.parent) {
        (Party::Backend, _) => vec![tenant, Key::Own(priority)],
        (Party::Network(network), _) => {
            vec![tenant, Key::Visitors(priority), Key::Visitor(network)]
        }
        (Party::User(user), _) => vec![tenant, customers, Key::User(user), Key::Organization(None)],
        (Party::Organization(id), Some(Party::User(creator))) => {
            vec![tenant, customers, Key::User(creator), Key::Organization(Some(id))]
        }
        (Party::Organization(id), _) => {
            vec![tenant, customers, Key::Independent(id), Key::Organization(Some(id))]
        }
    }
}
