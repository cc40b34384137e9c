//! The loss of forwarded responses, for `tests/long/lost-responses`.

use janua_actors::gateway::{CallError, CallReply};
use janua_actors::proposal::loss;

/// The state of the fault for one request.
#[derive(Default)]
pub(super) struct SimulatedLoss {
    has_happened: bool,
}

impl SimulatedLoss {
    /// Returns the reply, or the error of a broken connection.
    pub fn apply(&mut self, reply: Result<CallReply, CallError>) -> Result<CallReply, CallError> {
        if loss::is_simulated() && reply.is_ok() && !self.has_happened {
            self.has_happened = true;
            return Err(CallError::Unknown);
        }
        reply
    }
}
