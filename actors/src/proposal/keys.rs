//! The idempotency keys of a request.

use janua_base::encryption::Key;
use janua_state::frame::idempotency::{IdempotencyKey, Retention};

use crate::request::context::Context;

/// The idempotency keys of a request: for its client, which may repeat it for a day, and for the node that has received it.
pub fn idempotency_keys(context: &Context, key: &Key) -> Vec<IdempotencyKey> {
    let client = context.idempotency.as_ref().map(|request| IdempotencyKey {
        digest: request.digest(),
        request: key.mac(&request.request),
        retention: Retention::Client,
    });
    let node = context.operation.map(|operation| of_node(operation.key()));
    client.into_iter().chain(node).collect()
}

/// Returns the key for an outcome that only nodes request again.
pub(super) fn of_node(digest: [u8; 32]) -> IdempotencyKey {
    IdempotencyKey { digest, request: [0; 32], retention: Retention::Node }
}

/// Removes the keys of a request under which one of its commands may have recorded its outcome.
pub(super) fn unspent(context: &Context, mut keys: Vec<IdempotencyKey>) -> Vec<IdempotencyKey> {
    keys.retain(|key| !context.run.as_ref().is_some_and(|run| run.is_spent(key.retention)));
    keys
}
