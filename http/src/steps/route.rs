//! First step: finds the endpoint of a request, and applies the checks that need no caller.

use std::time::Duration;

use http::{HeaderValue, Method};

use super::{Incoming, Sender, fetch_destination, head_checks};
use crate::browser::cors;
use crate::browser::same_origin::{is_foreign_simple_request, is_same_origin};
use crate::endpoint::router::Parameters;
use crate::endpoint::{Access, Endpoint};
use crate::error::Error;
use crate::hosts::loopback;
use crate::response::output::Response;

/// Message of a node that has left the cluster.
const REMOVED: &str = "This node has been removed from the cluster; use another node";

/// A request with the endpoint that serves it.
pub(crate) struct Route<'a> {
    pub request: &'a Incoming<'a>,
    pub endpoint: &'a Endpoint,
    pub(super) parameters: Parameters,
}

/// The result of a request that needs no handler, such as a redirect or 404.
pub(crate) struct EarlyResult<'a> {
    /// The endpoint, if the request has got far enough to find it.
    pub endpoint: Option<&'a Endpoint>,
    pub result: Result<Response, Error>,
    /// True if the host has decided. Another node would not check the host again, and would serve the request.
    pub is_final: bool,
}

/// Finds the route of a request.
pub(crate) fn find<'a>(request: &'a Incoming<'a>) -> Result<Route<'a>, Box<EarlyResult<'a>>> {
    let Incoming { app, head, sender } = request;
    let early = |endpoint, result| Box::new(EarlyResult { endpoint, result, is_final: false });
    let by_host = |endpoint, result| Box::new(EarlyResult { endpoint, result, is_final: true });
    let site = match sender {
        Sender::Client { site, .. } => Some(site),
        Sender::Node => None,
    };

    head_checks::check(request).map_err(|error| early(None, Err(error)))?;
    if let Some(result) = site.and_then(|site| site.refuse(app, head)) {
        return Err(by_host(None, result));
    }
    if head.method == Method::OPTIONS {
        return Err(early(None, options(request)));
    }
    let found = app.find(head.listener, &head.method, head.uri.path());
    let (endpoint, parameters) = found.map_err(|error| early(None, Err(error)))?;
    // A removed node reaches no leader, so the later steps would report a lost quorum.
    if app.is_removed() && endpoint.access != Access::Service {
        return Err(early(
            Some(endpoint),
            Err(Error::unavailable(REMOVED, Duration::from_secs(1))),
        ));
    }
    fetch_destination::check(endpoint, &head.headers)
        .map_err(|error| early(Some(endpoint), Err(error)))?;
    if let Some(result) = site.and_then(|site| site.refuse_misdirected(app, endpoint, head)) {
        return Err(by_host(Some(endpoint), result));
    }
    if let Some(redirect) = loopback::redirect(app, endpoint, head) {
        return Err(early(Some(endpoint), Ok(redirect)));
    }
    Ok(Route { request, endpoint, parameters })
}

fn options(Incoming { app, head, .. }: &Incoming<'_>) -> Result<Response, Error> {
    if head.uri.path() == "*" {
        // `OPTIONS *` concerns the whole server (RFC 9110 §9.3.7).
        return Ok(cors::options(&HeaderValue::from_static(head_checks::METHODS), None));
    }
    let allow = app.allow(head.listener, head.uri.path()).ok_or_else(Error::not_found)?;
    let is_preflight = cors::is_preflight(&head.method, &head.headers);
    Ok(cors::options(&allow, is_preflight.then_some(&*head.headers)))
}

impl Route<'_> {
    /// True if a page of any other site can have caused the request.
    pub(super) fn is_foreign(&self) -> bool {
        let headers = &self.request.head.headers;
        // Every page passes the preflight of a protocol that is open to all origins.
        let is_open = self.endpoint.protocol.exposed_to_all_origins().is_some();
        is_foreign_simple_request(headers) || (is_open && !is_same_origin(headers))
    }
}
