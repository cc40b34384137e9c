//! Clients of the simulation. They write and read the profiles of a few users, and record all
//! answers. They retry with the same operation id until the outcome of a write is known.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tokio::sync::oneshot;
use tokio::time::{Instant, sleep, timeout};

use super::history::{Event, History};
use super::machine::{Directory, Node};
use crate::authorization::Principal;
use crate::capability::users::{Changes, Create, NewUser, UpdateAccount, User};
use crate::command::{EncodedCommand, Outcome, Proposal};
use crate::engine::tests::Dice;
use crate::engine::{Shard, Unavailable};
use crate::error::StorageError;
use crate::event::Origin;
use crate::idempotency::{IdempotencyKey, Retention};
use crate::ids::{TenantNumber, UserId};
use crate::outbox::Channel;
use crate::timestamp::Timestamp;
use crate::view::View;

/// Number of users whose profiles are written and read.
pub const KEYS: u64 = 3;
/// Number of clients.
pub const CLIENTS: u64 = 4;

const TENANT: TenantNumber = TenantNumber(1);
/// Time limit of a client for one answer.
const WAIT_LIMIT: Duration = Duration::from_millis(1_500);
/// Time after which a client gives up a read, or one write in `RESIGNED`.
const RESIGNATION: Duration = Duration::from_secs(4);
const RESIGNED: u64 = 20;
/// Maximum pause between two requests, in milliseconds.
const REST: u64 = 80;

/// Sends a request to a node, and waits for the answer up to a limit.
pub async fn run_on<T, F>(node: Node, work: impl FnOnce(Arc<Shard>) -> F) -> Option<T>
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
    drop(node);
    timeout(WAIT_LIMIT, answered).await.ok()?.ok()
}

/// Returns the id of the operation that writes a value.
pub fn operation(value: u64) -> [u8; 32] {
    let mut operation = [0; 32];
    operation[..8].copy_from_slice(&value.to_be_bytes());
    operation
}

fn user(key: u64) -> UserId {
    UserId::new(1, key.into())
}

fn proposal(proposed: Timestamp, value: u64, command: EncodedCommand) -> Proposal {
    Proposal {
        tenant: TENANT,
        proposed,
        seed: [7; 32],
        mail_channel: Channel::Mail,
        origin: Origin::default(),
        authorization: Principal::Operator.into(),
        idempotency_keys: vec![IdempotencyKey {
            digest: operation(value),
            request: operation(value),
            retention: Retention::Client,
        }],
        secrets: None,
        command,
    }
}

fn create(key: u64) -> EncodedCommand {
    let email = format!("user{key}@example.com");
    let user = NewUser { metadata: "0".into(), ..NewUser::with_email(user(key), email) };
    EncodedCommand::new(&Create { user }).expect("a command")
}

fn update(key: u64, value: u64) -> EncodedCommand {
    let update_account = UpdateAccount {
        user: user(key),
        changes: Changes { metadata: Some(value.to_string()), ..Changes::default() },
        email: None,
        email_verified: None,
        phone_verified: None,
        password: None,
    };
    EncodedCommand::new(&update_account).expect("a command")
}

/// State shared by the clients.
#[derive(Clone)]
pub struct Shared {
    /// Running nodes.
    pub directory: Directory,
    /// Recorded events.
    pub history: History,
    /// Signals the clients to stop.
    pub over: Arc<AtomicBool>,
    /// Number of requests so far: the next value to write, or the number of a read.
    pub questions: Arc<AtomicU64>,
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

    /// Creates the users.
    pub async fn prepare(&mut self) {
        for key in 0..KEYS {
            self.propose(u64::MAX - key, create(key), None).await;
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
            self.propose(value, update(key, value), None).await;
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
        if self.propose(value, update(key, value), resigns).await {
            self.shared.history.note(Event::Written { key, value });
        }
    }

    /// Proposes a command; returns `false` if the client gives up before the outcome is known.
    async fn propose(
        &mut self,
        value: u64,
        command: EncodedCommand,
        resigns: Option<Instant>,
    ) -> bool {
        while resigns.is_none_or(|at| Instant::now() < at) {
            if let Some(node) = self.choose(8) {
                let (clock, command) = (node.clock.clone(), command.clone());
                let result = run_on(node, |shard| async move {
                    shard.write(proposal(clock.now(), value, command)).await
                });
                match result.await {
                    Some(Ok(outcome)) => return done(value, &outcome),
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
            // Former leaders that do not know about their successor must also be read.
            if let Some(node) = self.choose(2) {
                let result = run_on(node, |shard| async move {
                    let view = shard.read().await?;
                    let failed = |fault: StorageError| Unavailable::new(fault.to_string());
                    let found = View::new(&view, TENANT).get::<User>(user(key)).map_err(failed)?;
                    found.ok_or_else(|| Unavailable::new("there is no such user"))
                });
                match result.await {
                    Some(Ok(user)) => {
                        let value = user.profile.metadata.parse().expect("a number");
                        return self.shared.history.note(Event::Read { key, question, value });
                    }
                    Some(Err(problem)) => self.follow_hint(&problem),
                    None => self.leader = None,
                }
            }
            self.rest(40).await;
        }
    }

    /// Returns the known leader, or a random node in one of `stray` cases.
    fn choose(&mut self, stray: u64) -> Option<Node> {
        let nodes = self.shared.directory.lock();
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

    async fn rest(&mut self, longest_ms: u64) {
        sleep(Duration::from_millis(1 + self.dice.roll(longest_ms))).await;
    }
}

fn done(value: u64, outcome: &Outcome) -> bool {
    assert!(outcome.result.is_ok(), "write {value} was refused: {outcome:?}");
    true
}
