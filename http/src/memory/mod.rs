//! The pool of memory that all clients of a node share. Each connection, large body and forwarded request has a
//! [`Place`] in it, which counts its buffers.
//!
//! Decision: a full pool displaces others, instead of refusing the newcomer. An unfinished request costs its sender
//! almost nothing, so whoever came first could otherwise keep the pool full.
//!
//! Invariant: the owner of a place ends its work as soon as the place is displaced. No new request is read while the pool is
//! overdrawn, so a late owner would delay all clients.

mod order;

use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use dashmap::DashMap;
use janua_base::network::Network;
use parking_lot::Mutex;
use tokio::sync::{Notify, SetOnce};
use tokio::time::Instant;

/// Memory of a request in progress, apart from its head and its body.
pub const REQUEST_BYTES: usize = 32 * 1024;

/// Time without a request after which a connection counts as idle. Until then, its next request is probably on its way.
const MIN_IDLE: Duration = Duration::from_secs(1);

/// The owner of a place.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Holder {
    /// A connection from this network.
    Connection(Network),
    /// A connection from a trusted proxy, which serves many networks.
    Proxy,
    /// A request of a client in this network.
    Request(Network),
}

/// A limited number of bytes.
pub struct MemoryPool {
    limit: usize,
    /// Bytes of all places.
    used: AtomicUsize,
    /// Bytes of the places that are not displaced.
    kept: AtomicUsize,
    next_id: AtomicU64,
    places: DashMap<u64, Weak<Place>>,
    making_room: Mutex<()>,
    /// The queue of those that wait for room. Only its first waits for `freed`.
    turns: tokio::sync::Mutex<()>,
    freed: Notify,
}

/// The bytes of one holder, which return to the pool on drop.
pub struct Place {
    pool: Arc<MemoryPool>,
    id: u64,
    holder: Holder,
    usage: Mutex<Usage>,
    /// Set under the lock of `usage`.
    displaced: SetOnce<()>,
}

#[derive(Clone, Copy)]
struct Usage {
    /// Bytes of the holder itself.
    own: usize,
    /// Bytes of its charges.
    charged: usize,
    charges: usize,
    /// End of the last charge, or else the creation of the place.
    since: Instant,
}

/// Further bytes of a place, for a request or an unsent response. A connection with a charge is not idle.
pub struct Charge {
    place: Arc<Place>,
    bytes: usize,
}

impl MemoryPool {
    /// Creates a pool of `limit` bytes.
    pub fn new(limit: usize) -> Arc<Self> {
        Arc::new(Self {
            limit,
            used: AtomicUsize::new(0),
            kept: AtomicUsize::new(0),
            next_id: AtomicU64::new(0),
            places: DashMap::new(),
            making_room: Mutex::new(()),
            turns: tokio::sync::Mutex::new(()),
            freed: Notify::new(),
        })
    }

    /// Takes a place. It is displaced at once if the pool is full, and no other network holds more.
    pub fn take(self: &Arc<Self>, holder: Holder, bytes: usize) -> Arc<Place> {
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let usage = Mutex::new(Usage { own: 0, charged: 0, charges: 0, since: Instant::now() });
        let pool = Arc::clone(self);
        let place = Arc::new(Place { pool, id, holder, usage, displaced: SetOnce::new() });
        self.places.insert(id, Arc::downgrade(&place));
        place.resize(bytes);
        place
    }

    /// True until displaced holders have freed enough memory.
    pub fn is_overdrawn(&self) -> bool {
        self.used.load(Ordering::Relaxed) > self.limit
    }

    /// Waits until the pool is not overdrawn. Callers continue in the order of their arrival.
    pub async fn wait_for_room(&self) {
        let _turn = self.turns.lock().await;
        while self.is_overdrawn() {
            self.freed.notified().await;
        }
    }

    fn keeps_more_than(&self, bytes: usize) -> bool {
        self.kept.load(Ordering::Relaxed) > bytes
    }

    /// Displaces holders until the others fit. It frees an eighth of the pool, so that few requests pay for a search.
    fn make_room(&self) {
        let _alone = self.making_room.lock();
        if !self.keeps_more_than(self.limit) {
            return;
        }
        // Collected before any is dropped, because the drop of a place locks the map.
        let places: Vec<_> = self.places.iter().filter_map(|place| place.upgrade()).collect();
        let needs_room = |_: &&Place| self.keeps_more_than(self.limit - self.limit / 8);
        for place in order::heaviest_network_first(&places).take_while(needs_room) {
            if place.idle_time(Instant::now()).is_none() {
                metrics::counter!("janua_pool_rejected_total", "pool" => "memory").increment(1);
            }
            place.displace();
        }
    }
}

impl Place {
    /// Sets the bytes of the holder itself.
    pub fn resize(&self, bytes: usize) {
        self.change(|usage| usage.own = bytes);
    }

    /// Adds bytes until the charge is dropped.
    pub fn charge(self: &Arc<Self>, bytes: usize) -> Charge {
        self.change(|usage| {
            usage.charged += bytes;
            usage.charges += 1;
        });
        Charge { place: Arc::clone(self), bytes }
    }

    /// Returns the pool of this place.
    pub fn pool(&self) -> &MemoryPool {
        &self.pool
    }

    /// Returns a number that no other place has. An older place has a lower one.
    pub fn id(&self) -> u64 {
        self.id
    }

    /// Returns the time for which the holder has been an idle connection, if it is one.
    pub fn idle_time(&self, now: Instant) -> Option<Duration> {
        let usage = *self.usage.lock();
        let is_unused = usage.charges == 0 && !matches!(self.holder, Holder::Request(_));
        Some(now - usage.since).filter(|time| is_unused && *time >= MIN_IDLE)
    }

    /// Tells the owner to end its work.
    pub fn displace(&self) {
        let usage = self.usage.lock();
        if self.displaced.set(()).is_ok() {
            self.pool.kept.fetch_sub(usage.bytes(), Ordering::Relaxed);
        }
    }

    /// True if the owner must end its work.
    pub fn is_displaced(&self) -> bool {
        self.displaced.get().is_some()
    }

    /// Waits until the place is displaced.
    pub async fn displaced(&self) {
        self.displaced.wait().await;
    }

    /// Runs `work`, and cancels it if the place is displaced.
    pub async fn unless_displaced<T>(&self, work: impl Future<Output = T> + Unpin) -> Option<T> {
        tokio::select! {
            biased;
            () = self.displaced() => None,
            result = work => Some(result),
        }
    }

    fn change(&self, change: impl FnOnce(&mut Usage)) {
        let mut usage = self.usage.lock();
        let before = usage.bytes();
        change(&mut usage);
        // The addition wraps too, which subtracts.
        let difference = usage.bytes().wrapping_sub(before);
        let used = self.pool.used.fetch_add(difference, Ordering::Relaxed);
        if used > self.pool.limit && used.wrapping_add(difference) <= self.pool.limit {
            self.pool.freed.notify_one();
        }
        if self.is_displaced() {
            return;
        }
        self.pool.kept.fetch_add(difference, Ordering::Relaxed);
        let has_grown = usage.bytes() > before;
        drop(usage);
        if has_grown && self.pool.keeps_more_than(self.pool.limit) {
            self.pool.make_room();
        }
    }
}

impl Usage {
    fn bytes(self) -> usize {
        self.own + self.charged
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        self.resize(0);
        self.pool.places.remove(&self.id);
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        self.place.change(|usage| {
            usage.charged -= self.bytes;
            usage.charges -= 1;
            usage.since = Instant::now();
        });
    }
}
