//! The request pipeline. [`answer`] receives a request from a client, and `attempt` takes it through its steps:
//!
//! 1. Find the route.
//! 2. Identify the caller.
//! 3. Count the request in a rate limit.
//! 4. Check access.
//! 5. Read the body.
//! 6. Run the handler.
//! 7. Finish the response.
//!
//! Each step is a module of [`steps`](crate::steps), and takes the result of the one before it. A new check belongs in the
//! first step that has what it needs: `route` for the head of a request, `access` for the caller and its tenant. A rule
//! about stored data belongs in the use case or its command instead.
//!
//! A token check that this node has answered before comes from the cache. It skips steps 2 to 6, except for the count, so a
//! new check in `access` does not run for it: the cached answer must depend on the records that the check reads.
//!
//! Any step may find that another node leads the shard that it needs. A read then makes a second attempt on this node's
//! replica. Any other request is forwarded as a whole, and the leader makes its own attempt. Only `Progress` travels with
//! it, so that the request is counted once. After its first effect, a request stays on its node (`once`).

mod arrival;
mod departure;

use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::FutureExt;
use http::Request;
use hyper::body::Body;
use janua_base::task::panic_text;
use janua_services::trace::{self, TraceContext};
use tokio::time::Instant;

use crate::app::{App, Listener};
use crate::error::Error;
use crate::forwarding::LeaderForwarder;
use crate::request::body::{RequestBody, Stream};
use crate::response::output::Response;
use crate::steps::access::Decision;
use crate::steps::finish::{Attempt, Findings, Target};
use crate::steps::{Answer, Incoming, Progress};
use crate::steps::{access, body, cache, count, finish, handler, identify, once, route};
use crate::telemetry::observe::InFlightGuard;

/// Returns the response to a request from `peer` on a listener.
pub async fn answer<B>(
    app: &Arc<App>,
    listener: Listener,
    peer: IpAddr,
    request: Request<B>,
) -> Response
where
    B: Body<Data = Bytes> + Unpin + Send,
{
    let _in_flight = InFlightGuard::in_gauge(&app.in_flight);
    let (head, body) = request.into_parts();
    let (request, arrival) = arrival::receive(app, listener, peer, head).await;
    let body = arrival::reserve_body(&request, &arrival, body);
    let place = body.place();
    let mut body = RequestBody::Unread(body);
    let mut progress = arrival::first_progress(&request, &arrival);

    let answered = {
        let answering = pin!(async {
            let Attempt { result, target } =
                attempt(&request, &mut body, &mut progress, arrival.deadline).await;
            let reason = match result {
                Ok(answer) => return (answer.response, target),
                Err(reason) => reason,
            };
            // Another node leads the shard: a replica answers a read, and all else is forwarded.
            let times = arrival.started..arrival.deadline;
            let forwarder = LeaderForwarder::new(&request, &mut body, progress, target, times);
            // Boxed to keep the future small, because most requests are not forwarded.
            Box::pin(forwarder.run(reason)).await
        });
        match &place {
            Some(place) => place.unless_displaced(answering).await,
            None => Some(answering.await),
        }
    };
    let (response, target) = answered.unwrap_or_else(|| {
        let endpoint = arrival.expected;
        (finish::displaced(&request, endpoint), Target { endpoint, tenant: None })
    });
    departure::send(&request, arrival, &target, response)
}

/// Takes a request through its steps on this node, whether a client or another node has sent it. The result is an
/// `Err` only if the request must be forwarded; every other failure is an error response.
pub(crate) async fn attempt<'a, B: Stream>(
    request: &'a Incoming<'a>,
    body: &mut RequestBody<B>,
    progress: &mut Progress,
    deadline: Instant,
) -> Attempt<'a> {
    let route = match route::find(request) {
        Ok(route) => route,
        Err(early) => return Box::pin(finish::early(request, *early, progress)).await,
    };
    let app = request.app;
    let endpoint = route.endpoint;
    // Unlike `progress`, these stay on this node.
    let mut findings = Findings::default();
    let mut run = None;
    let mut result = {
        let steps = pin!(async {
            // A repeated token check is answered from the cache, and only counted.
            let key = cache::key_of(&route, body).await;
            if let Some(cached) = cache::find(app, key, &mut findings).await? {
                return count::take_for_answer(app, endpoint, &cached, progress).map(|()| cached);
            }
            run = once::run_of(&route, progress);
            let uncached = Box::pin(async {
                let steps = pin!(async {
                    body::keep_form(request, endpoint, body).await;
                    // A failed authentication is counted too, so the next step reports it.
                    let identified = identify::caller(route, body, progress).await;
                    let counted = count::take(identified, body, progress, &mut findings).await?;
                    let authorized = match access::check(counted, progress).await? {
                        Decision::Granted(authorized) => authorized,
                        Decision::AtOtherHost(redirect) => return Ok(redirect.into()),
                    };
                    let ready = body::read(authorized, body, &findings).await?;
                    handler::run(ready, body, progress, &mut findings).await
                });
                once::execute(run.as_ref(), deadline, steps).await
            });
            let (answer, dependencies) = cache::record(app, key, uncached).await?;
            // Counts only a request whose handler had to find the party that pays.
            count::take_for_answer(app, endpoint, &answer, progress)?;
            cache::store(app, key, &answer, dependencies);
            Ok(answer)
        });
        guard(request, deadline, steps).await
    };
    if let Some(run) = &run {
        result = once::check(run, endpoint, result, progress);
    }
    finish::respond(request, Some(endpoint), result, progress, findings).await
}

/// Runs the steps within the trace of their request, and converts a timeout or a panic into an error.
///
/// The caller pins the steps, because each wrapper here would otherwise contain a copy of their large future.
async fn guard(
    request: &Incoming<'_>,
    deadline: Instant,
    steps: impl Future<Output = Result<Answer, Error>> + Unpin,
) -> Result<Answer, Error> {
    let traced = trace::scope(TraceContext::of(&request.head.headers), steps);
    match tokio::time::timeout_at(deadline, AssertUnwindSafe(traced).catch_unwind()).await {
        Ok(Ok(result)) => result,
        Ok(Err(panic)) => {
            let node = &request.app.settings.node_name;
            let cause = panic_text(&*panic);
            Err(Error::internal(format!("a handler panicked on {node}: {cause}")))
        }
        Err(_) => {
            let message = "The request timed out; try again with the same Idempotency-Key";
            Err(Error::unavailable(message, Duration::from_secs(1)))
        }
    }
}
