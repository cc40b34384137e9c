//! The run of a request, and the rule that its answer is true. It surrounds all steps that the cache does not replace.

use janua_actors::error::RequestError;
use janua_actors::replica_reads::is_at_replica;
use janua_actors::request::run::Run;
use tokio::time::Instant;

use super::route::Route;
use super::{Answer, Progress};
use crate::endpoint::Endpoint;
use crate::error::{Code, Error};

/// Creates the run of an attempt. Returns `None` at a replica, whose read has one, and while the node starts.
pub(crate) fn run_of(
    Route { request, endpoint, .. }: &Route<'_>,
    progress: &Progress,
) -> Option<Run> {
    let node = request.app.runtime().ok().filter(|_| !is_at_replica())?.node().clone();
    let operation = request.head.operation.filter(|_| endpoint.runs_once());
    Some(Run::new(node, operation, progress.attempt))
}

/// Runs the steps within their run.
pub(crate) async fn execute<T>(
    run: Option<&Run>,
    deadline: Instant,
    steps: impl Future<Output = T> + Unpin,
) -> T {
    match run {
        Some(run) => run.execute(deadline, steps).await,
        None => steps.await,
    }
}

/// Returns the result of a run, unless it has missed the leader, or an earlier attempt may have made it false.
pub(crate) fn check(
    run: &Run,
    endpoint: &Endpoint,
    result: Result<Answer, Error>,
    progress: &mut Progress,
) -> Result<Answer, Error> {
    let status = match &result {
        Ok(answer) => answer.response.status(),
        Err(error) if error.retry_reason().is_some() => {
            // The run needs a shard of which this node has no replica. The next one must expect its writes.
            if endpoint.runs_once() && run.has_effects() {
                progress.start_next_attempt();
            }
            return result;
        }
        Err(error) => error.code().status(),
    };
    if let Some(leader) = run.missed_leader() {
        return Err(RequestError::NotLeader(leader).into());
    }
    if !endpoint.runs_once() {
        return result;
    }
    // A claim does not cover the registry of tenants. A second deletion of a tenant, for example, finds nothing.
    let is_true =
        progress.attempt == 0 || run.is_decided() || !(run.is_replay() || status.is_client_error());
    match result {
        _ if !is_true => Err(Error::outcome_unknown()),
        Err(error)
            if error.code() == Code::ServiceUnavailable
                && (run.has_effects() || run.is_replay()) =>
        {
            Err(error.with_unknown_outcome())
        }
        result => result,
    }
}
