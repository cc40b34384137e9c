//! The keys of a run's commands. One command records its outcome under the id of the request: its `Idempotency-Key`, or
//! its operation id. Each other command is a step, with a key of its own.
//!
//! Invariant: any recorded outcome spends the id, also a rejection. A page that signs a user in and then sends a mail would
//! otherwise receive the outcome of the login for the mail.

use std::collections::BTreeMap;

use janua_state::frame::command::{EncodedCommand, Outcome, Rejection};
use janua_state::frame::idempotency::Retention;
use sha2::{Digest, Sha256};

use super::Run;
use crate::tenant::Permit;

#[derive(Default)]
pub(super) struct Keys {
    is_client_key_spent: bool,
    is_operation_id_spent: bool,
    /// The number of steps so far, by the hash of their command.
    steps: BTreeMap<[u8; 32], u32>,
    /// The permit for which other requests with the same `Idempotency-Key` wait.
    pub permit: Option<Permit>,
}

impl Run {
    /// True if no further command may have the request's key of this kind.
    pub(crate) fn is_spent(&self, retention: Retention) -> bool {
        let keys = &self.0.state.lock().keys;
        match retention {
            Retention::Client => keys.is_client_key_spent,
            Retention::Node => keys.is_operation_id_spent,
        }
    }

    /// Notes the outcome of a command that had the id of the request.
    ///
    /// Decision: every outcome spends the operation id. It also records failed attempts, which the proposer cannot tell from
    /// other rejections. The client's key outlasts a temporary rejection, so that it covers the handler's next try.
    pub(crate) fn spend_request_id(&self, outcome: &Outcome) {
        let mut state = self.0.state.lock();
        state.is_decided = true;
        state.keys.is_operation_id_spent = true;
        state.keys.is_client_key_spent |=
            outcome.result.as_ref().err().is_none_or(Rejection::is_kept);
    }

    /// Returns the key of the next step, under which a later attempt finds its outcome. `None` if there can be no such attempt.
    ///
    /// Invariant: the key covers the content of the command. A replay that generates another code would otherwise
    /// receive the outcome for the first code, and return one that was never stored.
    pub(crate) fn next_step(&self, command: &EncodedCommand) -> Option<[u8; 32]> {
        let step = Sha256::new_with_prefix(self.0.attempt?.request)
            .chain_update(Sha256::digest(&command.content))
            .chain_update(command.name.as_bytes());
        let mut state = self.0.state.lock();
        let count = state.keys.steps.entry(step.clone().finalize().into()).or_default();
        *count += 1;
        Some(step.chain_update(count.to_be_bytes()).finalize().into())
    }

    /// True if other requests with the same `Idempotency-Key` wait for this run.
    pub(crate) fn excludes_duplicates(&self) -> bool {
        self.0.state.lock().keys.permit.is_some()
    }

    /// Keeps the permit of the `Idempotency-Key` until the run ends.
    pub(crate) fn exclude_duplicates(&self, permit: Permit) {
        self.0.state.lock().keys.permit = Some(permit);
    }
}
