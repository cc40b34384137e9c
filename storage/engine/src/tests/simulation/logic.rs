//! State machine of the simulation: the production code, with a counter for each operation.

use crate::codec;
use crate::command::{Outcome, Proposal};
use crate::engine::Logic;
use crate::error::StorageError;
use crate::idempotency;
use crate::records::Records;
use crate::state_machine;
use crate::transaction::Transaction;
use crate::view::View;

/// State machine that counts the applications of each operation.
pub struct CountingStateMachine;

/// Returns the key of an operation's counter.
pub fn mark(operation: &[u8; 32]) -> Vec<u8> {
    [b"\xffmark".as_slice(), operation].concat()
}

/// Prefix of all counters.
pub const MARKS: &[u8] = b"\xffmark";

impl Logic for CountingStateMachine {
    fn apply(
        &self,
        transaction: &mut Transaction<'_>,
        proposal: Proposal,
    ) -> Result<Outcome, StorageError> {
        let view = View::new(transaction, proposal.tenant);
        let is_repeated = idempotency::find(&view, &proposal.idempotency_keys)?.is_some();
        let operation =
            proposal.idempotency_keys.first().map(|idempotency_key| mark(&idempotency_key.digest));
        let outcome = state_machine::apply(transaction, proposal)?;
        if let Some(mark) = operation.filter(|_| outcome.result.is_ok() && !is_repeated) {
            let times: Option<u32> =
                transaction.get(&mark)?.map(|times| codec::decode(&times)).transpose()?;
            transaction.put(mark, codec::encode(&(times.unwrap_or_default() + 1))?);
            transaction.accept();
        }
        Ok(outcome)
    }
}
