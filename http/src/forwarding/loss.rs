//! A fault for `tests/long/lost-responses`: a debug build with the variable `LOSE_FORWARDED_RESPONSES` drops the first
//! reply to each request. A relay between the nodes cannot do that, because their connection is encrypted.

use std::sync::LazyLock;

use janua_actors::gateway::{CallError, CallReply};

static IS_ENABLED: LazyLock<bool> =
    LazyLock::new(|| std::env::var_os("LOSE_FORWARDED_RESPONSES").is_some());

/// The state of the fault for one request.
#[derive(Default)]
pub(super) struct SimulatedLoss {
    has_happened: bool,
}

impl SimulatedLoss {
    /// Returns the reply, or the error of a broken connection.
    pub fn apply(&mut self, reply: Result<CallReply, CallError>) -> Result<CallReply, CallError> {
        if cfg!(debug_assertions) && *IS_ENABLED && reply.is_ok() && !self.has_happened {
            self.has_happened = true;
            return Err(CallError::Unknown);
        }
        reply
    }
}
