//! One call of a hook: no retry, no redirect, and limits of time and size.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures::FutureExt;
use janua_actors::error::RequestError;
use janua_actors::extension::WaitingClient;
use janua_actors::proposal::idempotency_keys;
use janua_actors::request::context::Context;
use janua_base::codec;
use janua_base::url_source::UrlSource;
use janua_hooks_state::{Hook, Point};
use janua_services::outbound::{self, OutboundError};
use janua_state::frame::decision::Decider;
use janua_state::frame::json::{INTEGER_RULE, has_rounded_integer};
use janua_state::identity::failures::Dependency;
use tokio::time::{Instant, timeout};

use crate::{Handler, Hooks, Request, Response, User};

const HANDLER_TIMEOUT: Duration = Duration::from_secs(5);
const MAX_RESPONSE_BYTES: usize = 16 * 1024;

/// The receiver of a call.
pub(crate) enum Target {
    Url(Hook),
    Handler(Handler),
}

impl Target {
    pub fn decider(&self) -> Decider {
        match self {
            Self::Url(hook) => hook.decider(),
            Self::Handler(_) => Decider::Embedded,
        }
    }
}

/// The result of a call.
#[derive(Debug)]
pub struct CallResult {
    /// The response, or the reason of the failure. A reason quotes nothing of a body, which may repeat a password.
    pub response: Result<Response, String>,
    pub duration: Duration,
    pub(crate) delivery: Delivery,
}

impl CallResult {
    /// The cause, if the hook itself fails. A wrong path or secret denies every user, by a 4xx status without a message.
    /// A former server may deny a wrong password in that way.
    fn failure(&self, point: Point) -> Option<String> {
        match (&self.response, self.delivery) {
            (Err(cause), _) => Some(cause.clone()),
            (Ok(Response::Deny { message }), Delivery::ClientError(status)) => {
                (message.is_empty() && point != Point::Password).then(|| wrong_status(status))
            }
            _ => None,
        }
    }
}

/// The progress of the request of a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Delivery {
    /// The hook has not received the request.
    NotSent,
    /// The hook may have received the request.
    Sent,
    /// The hook has responded with this 4xx status, which is a denial.
    ClientError(u16),
}

/// Describes a status other than 200.
pub(crate) fn wrong_status(status: u16) -> String {
    format!("the status is {status}, and must be 200")
}

impl Hooks<'_> {
    /// Creates the request of an attempt. Its id derives from the idempotency key, so a new leader sends the same one.
    pub(crate) async fn request(
        self,
        context: &Context,
        point: Point,
        user: User,
        method: &str,
    ) -> Result<Request, RequestError> {
        let node = self.tenant.node();
        let key = self.tenant.encryption_key().await?.derive("hook calls");
        let digest: [u8; 32] = match idempotency_keys(context, &key).first() {
            Some(attempt) => {
                key.mac(&codec::encode(&(attempt, point, &user.email, &user.username))?)
            }
            None => node.clock.random(),
        };
        let flow = context.hosted_login.as_ref().map(|login| &*login.redirect);
        let pending = flow.and_then(|flow| flow.pending.as_deref());
        let client_id = match WaitingClient::of(self.tenant, pending).await? {
            Some(client) => Some(client.id),
            None => {
                let settings = self.tenant.settings().await?;
                let callback = flow.and_then(|flow| flow.redirect_uri.as_deref());
                let found = callback.and_then(|url| settings.applications.with_callback(url));
                found.map(|application| application.client_id.clone())
            }
        };
        let origin = context.origin();
        Ok(Request {
            id: digest[..16].iter().fold("msg_".to_owned(), |id, byte| id + &format!("{byte:02x}")),
            tenant: self.tenant.id().to_string(),
            point,
            user,
            method: method.into(),
            ip_address: origin.ip_address,
            user_agent: origin.user_agent,
            client_id,
            password: None,
        })
    }

    /// Calls a hook.
    ///
    /// Invariant: a full pool of outgoing calls fails the request, and does not count as a failure of the
    /// hook. Otherwise a visitor could skip a hook with `onFailure: "allow"` by filling their own share of
    /// the pool.
    pub(crate) async fn call(
        self,
        target: &Target,
        request: Request,
    ) -> Result<CallResult, RequestError> {
        let _slot = self.tenant.node().outbound.slot(self.tenant.payer(None)).await?;
        let point = request.point.name();
        let started = Instant::now();
        let mut delivery = Delivery::Sent;
        let response = match target {
            Target::Url(hook) => {
                let signed = self.sign(hook, &request).await?;
                let within = Duration::from_millis(hook.settings.timeout_ms.into());
                timeout(within, self.send(signed, &mut delivery)).await
            }
            Target::Handler(handler) => timeout(HANDLER_TIMEOUT, run(handler, request)).await,
        };
        let response = response.unwrap_or_else(|_| Err("no response within the timeout".into()));
        let response = response.and_then(Response::checked);
        if let Delivery::ClientError(status) = delivery {
            tracing::warn!(tenant = %self.tenant.id(), point, status, "a hook has denied by its status");
        }
        let outcome = match &response {
            Ok(Response::Allow { .. }) => "allow",
            Ok(Response::Deny { .. }) => "deny",
            Err(reason) => {
                tracing::warn!(tenant = %self.tenant.id(), point, reason, "a hook has failed");
                "failure"
            }
        };
        metrics::counter!("janua_hook_calls_total", "outcome" => outcome).increment(1);
        let result = CallResult { response, duration: started.elapsed(), delivery };
        if let Target::Url(hook) = target {
            let cause = result.failure(hook.point);
            self.tenant.report_result(Dependency::Hook, point, cause.as_deref()).await;
        }
        Ok(result)
    }

    async fn sign(self, hook: &Hook, request: &Request) -> Result<outbound::Request, RequestError> {
        let key = self.tenant.encryption_key().await?;
        let now = self.tenant.node().clock.now();
        let body = serde_json::to_string(request).unwrap_or_default();
        let previous = hook.previous_secret.iter().filter(|(_, expires)| *expires > now);
        let mut signatures = Vec::new();
        for secret in [&hook.secret].into_iter().chain(previous.map(|(secret, _)| secret)) {
            let secret = crate::manage::decrypt(&key, secret)?;
            signatures.push(outbound::standard_signature(
                &secret,
                &request.id,
                now.unix_seconds(),
                &body,
            ));
        }
        http::Request::post(&hook.settings.url)
            .header("content-type", "application/json")
            .header("webhook-id", &request.id)
            .header("webhook-timestamp", now.unix_seconds())
            .header("webhook-signature", signatures.join(" "))
            .body(body.into_bytes())
            .map_err(|error| RequestError::unavailable(error.to_string()))
    }

    async fn send(
        self,
        request: outbound::Request,
        delivery: &mut Delivery,
    ) -> Result<Response, String> {
        let node = self.tenant.node();
        if node.are_deliveries_paused(self.tenant.number()) {
            *delivery = Delivery::NotSent;
            return Err(
                "hooks are paused after a restore or a suspension, until the operator resumes them"
                    .into(),
            );
        }
        let response = node.outbound.send(request, UrlSource::Server).await;
        if matches!(response, Err(OutboundError::Forbidden(..) | OutboundError::NoConnection(..))) {
            *delivery = Delivery::NotSent;
        }
        let response = response.map_err(|error| error.to_string())?;
        let status = response.status();
        // Invariant: a 4xx status is a denial, even with `onFailure: "allow"`. Otherwise a visitor could skip
        // the hook with input that a firewall in front of it rejects.
        if status.is_client_error() {
            *delivery = Delivery::ClientError(status.as_u16());
            return Ok(match serde_json::from_slice::<Response>(response.body()) {
                Ok(denial @ Response::Deny { .. }) => denial,
                _ => Response::deny(""),
            });
        }
        if status != http::StatusCode::OK {
            return Err(wrong_status(status.as_u16()));
        }
        if response.body().len() > MAX_RESPONSE_BYTES {
            return Err("the response has more than 16 KiB".into());
        }
        let rule = "the response must be JSON with the decision allow or deny, and fields of the documented types";
        match serde_json::from_slice(response.body()).map_err(|_| rule)? {
            Response::Allow { .. } if has_rounded_integer(response.body()) => {
                Err(format!("the response {INTEGER_RULE}"))
            }
            decision => Ok(decision),
        }
    }
}

async fn run(handler: &Handler, request: Request) -> Result<Response, String> {
    match AssertUnwindSafe(async { handler(request).await }).catch_unwind().await {
        Ok(response) => response.map_err(|error| error.to_string()),
        Err(_) => Err("the handler has panicked".into()),
    }
}
