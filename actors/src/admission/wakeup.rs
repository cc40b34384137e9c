//! Waker that sends a message to a tenant's actor. The actor thus drives futures without waiting for them, and without a
//! task for each. The commits of one batch cause one message.

use std::sync::Arc;
use std::sync::atomic::AtomicU8;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Wake, Waker};

use ractor::ActorRef;

use crate::tenant::TenantMessage;

const IDLE: u8 = 0;
const POLLING: u8 = 1;
const NOTIFIED: u8 = 2;

pub(super) struct Wakeup {
    actor: ActorRef<TenantMessage>,
    state: AtomicU8,
}

impl Wakeup {
    pub fn new(actor: ActorRef<TenantMessage>) -> Arc<Self> {
        Arc::new(Self { actor, state: AtomicU8::new(IDLE) })
    }

    /// Runs `poll` until no notification has arrived meanwhile. The next one sends a message.
    pub fn run(self: Arc<Self>, mut poll: impl FnMut(&mut Context<'_>)) {
        let waker = Waker::from(self.clone());
        loop {
            self.state.swap(POLLING, SeqCst);
            poll(&mut Context::from_waker(&waker));
            if self.state.compare_exchange(POLLING, IDLE, SeqCst, SeqCst).is_ok() {
                return;
            }
        }
    }
}

impl Wake for Wakeup {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        if self.state.swap(NOTIFIED, SeqCst) == IDLE {
            // A stopped actor has passed its futures to a task.
            let _ = self.actor.cast(TenantMessage::AdvanceWrites);
        }
    }
}
