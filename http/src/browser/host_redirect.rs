//! Redirects to the host of a tenant. Behind a proxy that replaces `Host`, they would repeat without end.
//!
//! Decision: such a proxy may add no header. A redirect that one client repeats therefore gains a query parameter, which
//! the right host ignores. A request that returns with it proves the loop, and receives a page. Other redirects keep
//! their URL, so that the parameter stays out of bookmarks.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use http::header::{HOST, LOCATION};
use http::{HeaderValue, StatusCode};
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use janua_services::counters::Counters;
use janua_state::identity::tenants::host_of;

use crate::app::App;
use crate::error::Error;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Equal redirects without the parameter.
const UNMARKED: Rate = Rate::new(3, Duration::from_secs(60));

/// The counts of recent redirects, by a short hash that bounds their number. A collision only adds the parameter.
pub(crate) struct RecentRedirects {
    counters: Counters<u16>,
    hasher: RandomState,
}

impl Default for RecentRedirects {
    fn default() -> Self {
        Self { counters: Counters::new("host_redirects"), hasher: RandomState::new() }
    }
}

impl RecentRedirects {
    /// Counts a redirect, and returns true if it may be part of a loop.
    fn count(&self, request: &RequestHead, location: &str, now: Timestamp) -> bool {
        let key = (request.client, &request.method, request.headers.get(HOST), location);
        let hash = self.hasher.hash_one(key) as u16;
        self.counters.update(hash, |counter| counter.take(UNMARKED, now)).is_err()
    }
}

/// Returns the redirect to an absolute URL, or the page if the request has followed it already.
pub(crate) fn respond(app: &App, request: &RequestHead, url: &str) -> Result<Response, Error> {
    let marker = format!("janua_host={}", host_of(url));
    if request.uri.query().is_some_and(|query| query.ends_with(&marker)) {
        return replaced_host_page(app, request);
    }
    let mut location = url.to_owned();
    if app.redirects.count(request, url, app.services.clock.now()) {
        location.push(if url.contains('?') { '&' } else { '?' });
        location.push_str(&marker);
    }
    let location = HeaderValue::try_from(location.into_bytes()).map_err(|_| Error::not_found())?;
    let mut response = Response::default();
    *response.status_mut() =
        if request.method.is_safe() { StatusCode::FOUND } else { StatusCode::TEMPORARY_REDIRECT };
    response.headers_mut().insert(LOCATION, location);
    Ok(response)
}

/// Returns the page that names the proxy's setting.
pub(crate) fn replaced_host_page(app: &App, request: &RequestHead) -> Result<Response, Error> {
    let page = app.protocols.iter().find_map(|it| it.replaced_host_page(request));
    page.ok_or_else(Error::not_found)
}
