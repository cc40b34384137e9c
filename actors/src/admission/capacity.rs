//! Capacity of a shard: the limit on the commands in flight of all its tenants. A command's cost is its time in `apply`.
//!
//! Each class has an *allowance*: the capacity that higher classes are not using, but at least a quarter of the total.
//! A lower class therefore never blocks a higher one, and never starves.
//!
//! An allowance is divided into equal *windows*, one for each tenant with commands of that class. A command that fits
//! into its tenant's window starts at once. Other commands wait in a queue until the allowance has room.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};

use janua_state::frame::command::Class;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;

/// Time for which a measurement of the commit time is used.
const MEASUREMENT_TTL: Duration = Duration::from_millis(100);

/// Capacity of one shard.
pub(crate) struct Capacity {
    backlog: Duration,
    commit_time: Box<dyn Fn() -> Duration + Send + Sync>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    limit: Duration,
    measured: Option<Instant>,
    loads: [Load; Class::ALL.len()],
}

/// Work of one class.
#[derive(Default)]
struct Load {
    in_flight: Duration,
    windows: u32,
    /// The cost of the next command of each waiting tenant.
    turns: VecDeque<(Duration, oneshot::Sender<Grant>)>,
}

/// Work in flight of one tenant and class. It exists while the tenant has such work.
pub(super) struct Window {
    capacity: Arc<Capacity>,
    class: Class,
    pub in_flight: Duration,
}

/// The right to have one command in flight. Dropping it returns its cost to the capacity.
pub(crate) struct Grant {
    capacity: Arc<Capacity>,
    class: Class,
    pub(super) cost: Duration,
}

impl Capacity {
    /// Creates the capacity of a shard.
    pub fn new(
        backlog: Duration,
        commit_time: impl Fn() -> Duration + Send + Sync + 'static,
    ) -> Arc<Self> {
        Arc::new(Self { backlog, commit_time: Box::new(commit_time), state: Mutex::default() })
    }

    /// Returns the current capacity: the backlog plus 1.5 times the commit time.
    ///
    /// Decision: one commit time keeps `apply` busy while other entries are being replicated. The other half covers an
    /// entry's average wait for the previous batch.
    pub fn limit(&self) -> Duration {
        self.backlog + (self.commit_time)() * 3 / 2
    }

    pub(super) fn open_window(self: &Arc<Self>, class: Class) -> Window {
        self.state.lock().loads[class as usize].windows += 1;
        Window { capacity: self.clone(), class, in_flight: Duration::ZERO }
    }

    fn grant(self: &Arc<Self>, state: &mut State, class: Class, cost: Duration) -> Grant {
        state.loads[class as usize].in_flight += cost;
        Grant { capacity: self.clone(), class, cost }
    }

    /// Gives the free part of the capacity to the waiting tenants.
    fn dispatch(self: &Arc<Self>, mut state: MutexGuard<'_, State>) {
        let mut granted = Vec::new();
        for class in Class::ALL {
            let index = class as usize;
            while !state.loads[index].turns.is_empty()
                && state.loads[index].in_flight <= state.allowance(class)
                && let Some((cost, tenant)) = state.loads[index].turns.pop_front()
            {
                if !tenant.is_closed() {
                    granted.push((tenant, self.grant(&mut state, class, cost)));
                }
            }
        }
        // Unlock first: a failed send drops its grant, and `Grant::drop` takes the lock.
        drop(state);
        for (tenant, grant) in granted {
            drop(tenant.send(grant));
        }
    }
}

impl State {
    fn allowance(&self, class: Class) -> Duration {
        let higher = self.loads[..class as usize].iter().map(|load| load.in_flight).sum();
        self.limit.saturating_sub(higher).max(self.limit / 4)
    }
}

impl Window {
    /// Returns a grant if a command need not wait.
    pub fn try_acquire(&self, cost: Duration, now: Instant) -> Option<Grant> {
        let mut state = self.capacity.state.lock();
        if state.measured.is_none_or(|at| now >= at + MEASUREMENT_TTL) {
            let limit = MutexGuard::unlocked(&mut state, || self.capacity.limit());
            (state.limit, state.measured) = (limit, Some(now));
        }
        let allowance = state.allowance(self.class);
        let load = &state.loads[self.class as usize];
        let may_start = (load.turns.is_empty() && load.in_flight <= allowance)
            || self.in_flight + cost <= allowance / load.windows;
        may_start.then(|| self.capacity.grant(&mut state, self.class, cost))
    }

    /// Queues a request for a grant, behind the tenants that are already waiting.
    pub fn request_turn(&self, cost: Duration) -> oneshot::Receiver<Grant> {
        let (tenant, grant) = oneshot::channel();
        let mut state = self.capacity.state.lock();
        state.loads[self.class as usize].turns.push_back((cost, tenant));
        self.capacity.dispatch(state);
        grant
    }
}

impl Grant {
    /// Raises the grant's cost to `cost`, unless it is already higher.
    pub(super) fn raise_to(&mut self, cost: Duration) {
        if cost > self.cost {
            self.capacity.state.lock().loads[self.class as usize].in_flight += cost - self.cost;
            self.cost = cost;
        }
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        self.capacity.state.lock().loads[self.class as usize].windows -= 1;
    }
}

impl Drop for Grant {
    fn drop(&mut self) {
        let mut state = self.capacity.state.lock();
        state.loads[self.class as usize].in_flight -= self.cost;
        self.capacity.dispatch(state);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: Duration = Duration::from_millis(1);

    /// Starts commands of one millisecond until one has to wait.
    fn fill(window: &mut Window) -> Vec<Grant> {
        let next = || window.try_acquire(MS, Instant::now()).inspect(|_| window.in_flight += MS);
        std::iter::from_fn(next).collect()
    }

    #[test]
    fn bulk_work_leaves_the_whole_capacity_to_logins_and_keeps_a_quarter() {
        let capacity = Capacity::new(MS * 20, || Duration::ZERO);
        let bulk = fill(&mut capacity.open_window(Class::Bulk));
        let logins = fill(&mut capacity.open_window(Class::Login));
        assert_eq!((bulk.len(), logins.len()), (21, 21));
        drop(bulk);
        assert_eq!(fill(&mut capacity.open_window(Class::Bulk)).len(), 6);
    }

    #[test]
    fn the_capacity_grows_with_the_round_trip() {
        let capacity = Capacity::new(MS * 20, || MS * 400);
        assert_eq!(fill(&mut capacity.open_window(Class::Bulk)).len(), 621);
    }

    #[test]
    fn large_commands_take_turns_and_leave_another_tenant_its_window() {
        let capacity = Capacity::new(MS * 30, || Duration::ZERO);
        let [first, second, mut light] = [(); 3].map(|()| capacity.open_window(Class::Bulk));
        let running = first.try_acquire(MS * 100, Instant::now()).expect("an idle capacity");
        assert!(second.try_acquire(MS * 100, Instant::now()).is_none());
        let [mut earlier, mut later] = [&second, &first].map(|one| one.request_turn(MS * 100));
        let small = fill(&mut light);
        assert_eq!(small.len(), 10);
        drop(running);
        let running = earlier.try_recv().expect("the next turn");
        assert!(later.try_recv().is_err());
        drop(running);
        assert!(later.try_recv().is_ok());
    }
}
