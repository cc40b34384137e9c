//! The steps of a routed request that no cache answers: caller, rate limit, access, body and handler.

use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;

use bytes::Bytes;
use http::Method;
use janua_base::dependencies;
use janua_base::ids::TenantNumber;
use parking_lot::Mutex;

use super::{RequestContext, anonymous, issuer_path, tenant_host};
use crate::app::{App, Listener};
use crate::browser::same_origin::{is_foreign_simple_request, is_same_origin};
use crate::call::Call;
use crate::caller::{Caller, Credential};
use crate::endpoint::router::Parameters;
use crate::endpoint::single_sign_on::is_single_sign_on;
use crate::endpoint::{Endpoint, Limit};
use crate::error::Error;
use crate::limits::RateLimitSubject;
use crate::limits::key::Network;
use crate::limits::visitors::{self, Counter};
use crate::pipeline::access;
use crate::pipeline::identification::identify;
use crate::request::body::{RequestBody, Stream};
use crate::request::idempotency;
use crate::request::lines::Chunks;
use crate::request::request_head::RequestHead;
use crate::response::output::Response;

/// Runs the steps in their order.
pub(super) async fn run<B: Stream>(
    app: &Arc<App>,
    endpoint: &Endpoint,
    parameters: Parameters,
    request: &RequestHead,
    body: &mut RequestBody<B>,
    context: &mut RequestContext<'_>,
) -> Result<Response, Error> {
    let (resolved, client) = identify(app, endpoint, request, body, context).await;
    let mut counter =
        visitors::counter(app, endpoint, request, client, body, &resolved, context).await;
    if counter == Counter::Caller
        && is_single_sign_on(app, endpoint, &parameters, request, body, &resolved).await
    {
        counter = Counter::SingleSignOn;
    }
    count(app, endpoint, request, client, &resolved, counter, context)?;
    let mut caller = resolved?;
    context.tenant = caller.tenant.clone();
    caller.check_suspension().await?;
    context.credentials.operator |= matches!(caller.credential, Credential::Operator);
    if endpoint.is_token_check {
        context.subject =
            Some(caller.rate_limit_subject(endpoint.counted_for, Network::of(client)));
        if matches!(caller.credential, Credential::Operator | Credential::Administrator(_))
            && request.listener != Listener::Embedded
        {
            // These credentials are records of shard 0, which another node may have verified.
            dependencies::forbid_reuse();
        }
    }
    issuer_path::check(&request.headers, &caller).await?;
    if tenant_host::is_navigation(endpoint)
        && let Some(redirect) =
            Box::pin(tenant_host::redirect(app, request, &caller, context)).await?
    {
        return Ok(redirect);
    }
    access::check_tenant_in_path(&parameters, &caller)?;
    access::check(endpoint, &caller)?;

    let selected =
        access::select_organization(endpoint.access, request, client, &parameters, &caller).await;
    let may_be_repeated = endpoint.protocol.allows_retry_without_permission()
        && (context.admitted || idempotency::is_given(&request.headers));
    let (organization, refusal) = match selected {
        Ok(organization) => (organization, None),
        Err(error) if error.retry_reason().is_none() && may_be_repeated => {
            (parameters.get("orgId").and_then(|id| id.parse().ok()), Some(error))
        }
        Err(error) => return Err(error),
    };
    let mut authorization = caller.authorization(endpoint.access);
    authorization.organization = organization;

    let whole = if endpoint.takes_body {
        body.whole(endpoint, &request.headers, &app.settings).await?
    } else {
        Bytes::new()
    };
    let call = Call {
        app: Arc::clone(app),
        listener: request.listener,
        idempotency: idempotency::of(request, endpoint, &caller, &whole)?,
        operation: request.operation.filter(|_| !endpoint.idempotent),
        authorization,
        is_foreign: is_foreign(endpoint, request),
        is_from_backend: caller.is_server() && client == request.client,
        caller,
        allows_impersonation: endpoint.allows_impersonation,
        is_head: request.method == Method::HEAD,
        query: request.uri.query().unwrap_or_default().to_owned(),
        headers: request.headers.clone(),
        host: context.host.clone(),
        parameters,
        client,
        request_id: request.request_id.clone(),
        limited_for: context.exceeded.as_ref().and_then(Error::retry_after),
        chunks: Mutex::default(),
        named: context.named.clone(),
    };
    if let Some(error) = refusal
        && !call.tenant()?.is_repeated(&call.context()).await?
    {
        return Err(error);
    }
    (context.admitted, context.handled) = (true, true);
    if endpoint.takes_lines {
        return Box::pin(handle_lines(endpoint, call, body)).await;
    }
    let Credential::Client(client) = &call.caller.credential else {
        return endpoint.handle(call, whole).await;
    };
    let client = Arc::clone(client);
    let result = endpoint.handle(call, whole).await;
    // After an error with a retry reason, another node handles the request.
    if !result.as_ref().is_err_and(|error| error.retry_reason().is_some()) {
        let observing = client.observe(request, result.as_ref());
        observing.await;
    }
    result
}

/// Runs a handler while the body is still being received.
async fn handle_lines<B: Stream>(
    endpoint: &Endpoint,
    call: Call,
    body: &mut RequestBody<B>,
) -> Result<Response, Error> {
    let (sender, chunks) = Chunks::channel();
    *call.chunks.lock() = Some(chunks);
    let app = call.app.clone();
    let headers = call.headers.clone();
    let mut arriving = pin!(body.stream_to_handler(&headers, &app.settings, sender));
    let mut handling = pin!(endpoint.handle(call, Bytes::new()));
    tokio::select! {
        answer = &mut handling => answer,
        () = &mut arriving => handling.await,
    }
}

/// Counts a request, unless another node has counted it. Requests with failed authentication count
/// too, because authentication is the most expensive step. A request that must be forwarded is
/// counted on the other node.
fn count(
    app: &App,
    endpoint: &Endpoint,
    request: &RequestHead,
    client: IpAddr,
    resolved: &Result<Caller, Error>,
    counter: Counter,
    context: &mut RequestContext<'_>,
) -> Result<(), Error> {
    if context.counted.is_some() {
        return Ok(());
    }
    let network = Network::of(client);
    let subject = match resolved {
        Ok(caller) => {
            let of_a_tenant = endpoint.access.has_tenant();
            if caller.tenant.is_none() && of_a_tenant && endpoint.limit != Limit::Free {
                // The request counts against the default tenant, whose leader keeps the counter.
                app.runtime()?.require_leadership(TenantNumber::DEFAULT)?;
            }
            caller.rate_limit_subject(endpoint.counted_for, network)
        }
        Err(error) => match error.retry_reason() {
            Some(_) => return Ok(()),
            None => anonymous(network),
        },
    };
    let (limit, subject) = match counter {
        Counter::Caller => (endpoint.limit, subject),
        Counter::SingleSignOn => (Limit::SingleSignOn, subject),
        Counter::Visitor(api) => {
            (endpoint.limit, RateLimitSubject { api, api_rate: None, user: None, ..subject })
        }
        Counter::Nobody => (Limit::Free, subject),
        Counter::InResponse => return Ok(()),
    };
    let is_foreign = matches!(limit, Limit::Authentication | Limit::SingleSignOn)
        && is_foreign(endpoint, request);
    let (limit_status, taken) = app.limits.take(limit, &RateLimitSubject { is_foreign, ..subject });
    context.counted = Some(limit_status);
    if matches!(endpoint.limit, Limit::Revocation | Limit::ClientRevocation(_)) {
        context.exceeded = taken.err();
        return Ok(());
    }
    taken
}

/// True if a page of any other site can have caused the request.
fn is_foreign(endpoint: &Endpoint, request: &RequestHead) -> bool {
    // Every page passes the preflight of a protocol that is open to all origins.
    let is_open = endpoint.protocol.exposed_to_all_origins().is_some();
    is_foreign_simple_request(&request.headers) || (is_open && !is_same_origin(&request.headers))
}
