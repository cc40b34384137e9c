//! The rule that a request takes effect once, and that its answer is true. It surrounds the steps of each request that
//! changes something in a cluster. A single node never starts a request again.

use janua_actors::error::RequestError;
use janua_actors::replica_reads::is_at_replica;
use janua_actors::request::run::Run;

use super::route::Route;
use super::{Answer, Progress};
use crate::error::{Code, Error};

/// Returns the run of a request that must not simply start again.
pub(crate) fn run_of(
    Route { request, endpoint, .. }: &Route<'_>,
    progress: &Progress,
) -> Option<Run> {
    let operation = request.head.operation.filter(|_| endpoint.runs_once() && !is_at_replica())?;
    Some(Run::new(request.app.runtime().ok()?.node().clone(), operation, progress.attempt))
}

/// Returns the result of a run, unless an earlier attempt may have made it false.
pub(crate) fn check(
    run: &Run,
    result: Result<Answer, Error>,
    progress: &mut Progress,
) -> Result<Answer, Error> {
    let status = match &result {
        Ok(answer) => answer.response.status(),
        Err(error) if error.retry_reason().is_some() => {
            // The run needs a shard of which this node has no replica. The next one must expect its writes.
            if run.has_effects() {
                progress.start_next_attempt();
            }
            return result;
        }
        Err(error) => error.code().status(),
    };
    if let Some(leader) = run.missed_leader() {
        return Err(RequestError::NotLeader(leader).into());
    }
    let is_true = if run.is_replay() {
        run.has_recorded_outcome()
    } else {
        // A claim does not cover the registry of tenants. A second deletion of a tenant, for example, finds nothing.
        let is_decided = run.has_effects() || run.has_recorded_outcome();
        progress.attempt == 0 || is_decided || !status.is_client_error()
    };
    let has_written = run.has_effects() || run.is_replay();
    match result {
        _ if !is_true => Err(Error::outcome_unknown()),
        Err(error) if has_written && error.code() == Code::ServiceUnavailable => {
            Err(error.with_unknown_outcome())
        }
        result => result,
    }
}
