//! A fault for `tests/long/lost-responses`: a debug build with the variable `LOSE_RESPONSES` drops the first reply to each
//! command and to each forwarded request. A relay between the nodes cannot do that, because their connection is encrypted.

use std::sync::LazyLock;

use janua_state::frame::command::{Outcome, Rejection};

use crate::error::RequestError;

static IS_SET: LazyLock<bool> = LazyLock::new(|| std::env::var_os("LOSE_RESPONSES").is_some());

/// True if the fault is active.
pub fn is_simulated() -> bool {
    cfg!(debug_assertions) && *IS_SET
}

/// True if the fault drops this reply. It spares a refusal by a budget, which the second try would pass.
pub(super) fn drops(written: &Result<Outcome, RequestError>) -> bool {
    is_simulated()
        && written
            .as_ref()
            .is_ok_and(|it| !it.result.as_ref().is_err_and(Rejection::is_lack_of_space))
}
