//! Clients of the simulation. They write and read a few registers, and record all
//! answers. They retry with the same operation id until the outcome of a write is known. They read
//! at leaders and at replicas.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use janua_base::error::StorageError;
use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use super::history::{Event, History};
use super::logic::{Write, register};
use super::machine::{RunningNode, RunningNodes};
use crate::tests::Dice;
use crate::{Shard, Unavailable, View};

/// Number of registers.
pub const KEYS: u64 = 3;
/// Number of clients.
pub const CLIENTS: u64 = 4;

/// Time limit of a client for one answer.
const WAIT_LIMIT: Duration = Duration::from_millis(1_500);
/// Time after which a client gives up a read, or one write in `RESIGNED`.
const RESIGNATION: Duration = Duration::from_secs(4);
const RESIGNED: u64 = 20;
/// Maximum pause between two requests, in milliseconds.
const REST: u64 = 80;

/// Sends a request to a node, and waits for the answer up to a limit.
pub async fn run_on<T, F>(node: RunningNode, work: impl FnOnce(Arc<Shard>) -> F) -> Option<T>
where
    T: Send + 'static,
    F: Future<Output = T> + Send + 'static,
{
    let (answer, answered) = oneshot::channel();
    let work = work(node.shard().clone());
    node.handle.spawn(async move {
        // The client may have disconnected.
        drop(answer.send(work.await));
    });
    let limit = WAIT_LIMIT + node.shard().round_trip() * 4;
    drop(node);
    timeout(limit, answered).await.ok()?.ok()
}

/// State shared by the clients.
#[derive(Clone)]
pub struct Shared {
    pub running_nodes: RunningNodes,
    /// Recorded events.
    pub history: History,
    /// Signals the clients to stop.
    pub over: Arc<AtomicBool>,
    /// Number of requests so far: the next value to write, or the number of a read.
    pub questions: Arc<AtomicU64>,
    /// False for a deliberate mistake: replicas do not wait for the commit position.
    pub waits_for_position: bool,
}

/// Simulated client.
pub struct Client {
    shared: Shared,
    dice: Dice,
    /// Leader, according to the last answer.
    leader: Option<u64>,
}

impl Client {
    /// Creates a client that knows no leader.
    pub fn new(shared: &Shared, dice: Dice) -> Self {
        Self { shared: shared.clone(), dice, leader: None }
    }

    /// Sets all registers to 0.
    pub async fn prepare(&mut self) {
        for key in 0..KEYS {
            self.propose(Write { operation: u64::MAX - key, key, value: 0 }, None).await;
        }
    }

    /// Sends requests until it is told to stop.
    pub async fn work(mut self) {
        while !self.shared.over.load(Ordering::Relaxed) {
            let key = self.dice.roll(KEYS);
            match self.dice.roll(5) {
                0..3 => self.read(key).await,
                _ => self.write(key).await,
            }
            self.rest(REST).await;
        }
    }

    /// Writes each key until the write is acknowledged.
    pub async fn write_all(&mut self) {
        for key in 0..KEYS {
            let value = self.shared.questions.fetch_add(1, Ordering::Relaxed) + 1;
            self.shared.history.note(Event::Writes { key, value });
            self.propose(Write { operation: value, key, value }, None).await;
            self.shared.history.note(Event::Written { key, value });
        }
    }

    /// Reads each key until there is an answer.
    pub async fn read_all(&mut self) {
        for key in 0..KEYS {
            let answers = self.shared.history.answers();
            while self.shared.history.answers() == answers {
                self.read(key).await;
            }
        }
    }

    async fn write(&mut self, key: u64) {
        let value = self.shared.questions.fetch_add(1, Ordering::Relaxed) + 1;
        self.shared.history.note(Event::Writes { key, value });
        let resigns = (self.dice.roll(RESIGNED) == 0).then(|| Instant::now() + RESIGNATION);
        if self.propose(Write { operation: value, key, value }, resigns).await {
            self.shared.history.note(Event::Written { key, value });
        }
    }

    /// Proposes a write; returns `false` if the client gives up before the outcome is known.
    async fn propose(&mut self, write: Write, resigns: Option<Instant>) -> bool {
        while resigns.is_none_or(|at| Instant::now() < at) {
            if let Some(node) = self.choose(8) {
                let clock = node.clock.clone();
                let result =
                    run_on(
                        node,
                        |shard| async move { shard.write(write.proposal(clock.now())).await },
                    );
                match result.await {
                    Some(Ok(_)) => return true,
                    Some(Err(problem)) => self.follow_hint(&problem),
                    None => self.leader = None,
                }
            }
            self.rest(40).await;
        }
        false
    }

    async fn read(&mut self, key: u64) {
        let question = self.shared.questions.fetch_add(1, Ordering::Relaxed) + 1;
        self.shared.history.note(Event::Reads { key, question });
        let resigns = Instant::now() + RESIGNATION;
        while Instant::now() < resigns {
            let value = match self.dice.roll(2) {
                0 => self.read_at_leader(key).await,
                _ => self.read_at_replica(key).await,
            };
            if let Some(value) = value {
                return self.shared.history.note(Event::Read { key, question, value });
            }
            self.rest(40).await;
        }
    }

    async fn read_at_leader(&mut self, key: u64) -> Option<u64> {
        self.ask_leader(|shard| async move { value_of(&shard.read().await?, key) }).await
    }

    /// Reads at a random node. The client carries its messages to the leader, so a node that
    /// receives no entries still receives commit positions.
    async fn read_at_replica(&mut self, key: u64) -> Option<u64> {
        let ids: Vec<u64> = self.shared.running_nodes.lock().keys().copied().collect();
        let id = *ids.get(self.dice.roll(ids.len() as u64) as usize)?;
        let visible = self.node(id)?.shard().visible_position();
        let position = self.read_index(visible).await?;
        let waits = self.shared.waits_for_position;
        let read = run_on(self.node(id)?, |shard| async move {
            let view = if waits { shard.read_at(position).await } else { shard.follow() };
            Some((value_of(&view.ok()?, key).ok()?, shard.visible_position()))
        });
        let (value, visible) = read.await??;
        if visible > position {
            self.read_index(visible).await?;
        }
        Some(value)
    }

    async fn read_index(&mut self, visible: u64) -> Option<u64> {
        self.ask_leader(|shard| async move { shard.read_index(visible).await }).await
    }

    /// Sends a read to the leader. Former leaders that have not learned of their successor receive
    /// some too.
    async fn ask_leader<F>(&mut self, read: impl FnOnce(Arc<Shard>) -> F) -> Option<u64>
    where
        F: Future<Output = Result<u64, Unavailable>> + Send + 'static,
    {
        match run_on(self.choose(2)?, read).await {
            Some(Ok(answer)) => return Some(answer),
            Some(Err(problem)) => self.follow_hint(&problem),
            None => self.leader = None,
        }
        None
    }

    fn node(&self, id: u64) -> Option<RunningNode> {
        self.shared.running_nodes.lock().get(&id).cloned()
    }

    /// Returns the known leader, or a random node in one of `stray` cases.
    fn choose(&mut self, stray: u64) -> Option<RunningNode> {
        let nodes = self.shared.running_nodes.lock();
        let strays = self.dice.roll(stray) == 0;
        let leader = self.leader.filter(|_| !strays).and_then(|leader| nodes.get(&leader).cloned());
        leader.or_else(|| {
            let at = self.dice.roll(nodes.len() as u64);
            nodes.values().nth(at as usize).cloned()
        })
    }

    fn follow_hint(&mut self, problem: &Unavailable) {
        self.leader = problem.leader();
    }

    async fn rest(&mut self, max_ms: u64) {
        sleep(Duration::from_millis(1 + self.dice.roll(max_ms))).await;
    }
}

fn value_of(view: &View, key: u64) -> Result<u64, Unavailable> {
    let failed = |fault: StorageError| Unavailable::new(fault.to_string());
    register(view, key).map_err(failed)?.ok_or_else(|| Unavailable::new("the register is empty"))
}
