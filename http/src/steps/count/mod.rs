//! Third step: counts the request in a rate limit, once in the whole cluster.

mod visitors;

use std::net::IpAddr;
use std::time::Duration;

use janua_base::ids::TenantNumber;

use self::visitors::Counter;
use super::finish::Findings;
use super::identify::Identified;
use super::route::Route;
use super::{Answer, Count, Progress};
use crate::app::App;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, Limit};
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::limits::key::Network;
use crate::request::body::{RequestBody, Stream};

/// A request of a valid caller that the rate limit has let through.
pub(crate) struct Counted<'a>(Parts<'a>);

/// The content of a [`Counted`] request.
pub(super) struct Parts<'a> {
    pub route: Route<'a>,
    pub caller: Box<Caller>,
    /// The IP address of the request, or of the user for whom a server acts.
    pub client: IpAddr,
    /// Time until the limit permits a request, for a revocation that continues beyond it.
    pub limited_for: Option<Duration>,
}

impl<'a> Counted<'a> {
    pub(super) fn into_parts(self) -> Parts<'a> {
        self.0
    }
}

/// Counts a request, unless another node has. Only then does it report a failed authentication: that is the most
/// expensive step, so it must not be free.
pub(crate) async fn take<'a, B: Stream>(
    identified: Identified<'a>,
    body: &mut RequestBody<B>,
    progress: &mut Progress,
    findings: &mut Findings,
) -> Result<Counted<'a>, Error> {
    if progress.count == Count::Pending
        && let Some((limit, subject)) = limit_of(&identified, body, progress).await?
    {
        let (status, taken) = identified.route.request.app.limits.take(limit, &subject);
        progress.count = Count::after(status);
        if identified.route.endpoint.limit.is_of_revocation() {
            findings.excess = taken.err();
        } else {
            taken?;
        }
    }
    let Identified { route, caller, client } = identified;
    let caller = caller?;
    findings.tenant = caller.tenant.clone();
    let limited_for = findings.excess.as_ref().and_then(Error::retry_after);
    Ok(Counted(Parts { route, caller, client, limited_for }))
}

/// Counts a token check for the party that its answer names, unless it was counted before. This is the case for a cached
/// answer, and for an endpoint whose handler finds that party.
pub(crate) fn take_for_answer(
    app: &App,
    endpoint: &Endpoint,
    answer: &Answer,
    progress: &mut Progress,
) -> Result<(), Error> {
    let (Count::Pending, Some(payer)) = (progress.count, &answer.payer) else { return Ok(()) };
    let (status, taken) = app.limits.take(endpoint.limit, payer);
    progress.count = Count::after(status);
    taken
}

/// Returns the subject of a request without a valid caller.
pub(super) fn anonymous(client: IpAddr) -> RateLimitSubject {
    RateLimitSubject::anonymous(TenantNumber::DEFAULT.0, Network::of(client))
}

/// Returns the limit and the subject of a request; `None` if it is counted later, or on another node.
pub(crate) async fn limit_of<B: Stream>(
    identified: &Identified<'_>,
    body: &mut RequestBody<B>,
    progress: &Progress,
) -> Result<Option<(Limit, RateLimitSubject)>, Error> {
    let counter = visitors::counter(identified, body, progress).await;
    let Identified { route, caller, client } = identified;
    let endpoint = route.endpoint;
    let subject = match caller {
        Ok(caller) => {
            let of_a_tenant = endpoint.access.has_tenant();
            if caller.tenant.is_none() && of_a_tenant && endpoint.limit != Limit::Free {
                // The request counts against the default tenant, whose leader keeps the counter.
                route.request.app.runtime()?.require_leadership(TenantNumber::DEFAULT)?;
            }
            caller.rate_limit_subject(endpoint.counted_for, Network::of(*client))
        }
        Err(error) if error.retry_reason().is_some() => return Ok(None),
        Err(_) => anonymous(*client),
    };
    let (limit, subject) = match counter {
        Counter::Caller => (endpoint.limit, subject),
        Counter::SingleSignOn => (Limit::SingleSignOn, subject),
        Counter::Visitor(api) => {
            (endpoint.limit, RateLimitSubject { api, api_rate: None, user: None, ..subject })
        }
        Counter::Nobody => (Limit::Free, subject),
        Counter::InResponse => return Ok(None),
    };
    let is_foreign =
        matches!(limit, Limit::Authentication | Limit::SingleSignOn) && route.is_foreign();
    Ok(Some((limit, RateLimitSubject { is_foreign, ..subject })))
}
