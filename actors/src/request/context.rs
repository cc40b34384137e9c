//! Data of a request apart from its body.

use std::net::IpAddr;

use janua_base::ids::{OrganizationId, RequestId, SessionId, UserId};
use janua_base::secret::{Secret, SecretHash};
use janua_state::frame::authorization::{Authorization, Principal};
use janua_state::frame::command::Rejection;
use janua_state::frame::event::Origin;
use janua_state::identity::email_verification::AccountProof;
use sha2::{Digest, Sha256};

use crate::error::RequestError;
use crate::mail::PostLoginRedirect;
use crate::request::run::Run;
use crate::runtime::SessionCaller;

/// The party that makes a request, its origin, and its identity for retries.
#[derive(Debug, Clone)]
pub struct Context {
    /// The principal, and the permission that the request requires.
    pub authorization: Authorization,
    /// The request id, as returned in `X-Request-ID`, if this cluster generated it.
    pub request: Option<RequestId>,
    /// The client's address, determined behind trusted proxies.
    pub ip: Option<IpAddr>,
    /// True if that address is the backend's own, because it has stated none for a visitor.
    pub has_backend_address: bool,
    /// The client's `User-Agent`.
    pub user_agent: Option<String>,
    /// Tags of the languages that the client accepts, the preferred one first.
    pub languages: Vec<String>,
    /// The client's `Idempotency-Key`, bound to the caller, the route and the request.
    pub idempotency: Option<ClientIdempotencyKey>,
    /// True for a server. At a public endpoint, its principal is anonymous.
    pub is_from_server: bool,
    /// The solution of a challenge, as the client has sent it.
    pub proof_of_work: Option<String>,
    /// Identifies the request within the cluster, if nodes may retry it.
    pub operation: Option<Operation>,
    /// The run of the request. Each command with this context is one of its effects.
    pub run: Option<Run>,
    /// Set for a login on a hosted page.
    pub hosted_login: Option<HostedLogin>,
    /// Hash of the device token that a login has presented. It is not verified.
    pub device_token: Option<SecretHash>,
    /// The evidence that the client of a mailed token uses the account.
    pub account_proof: AccountProof,
    /// True for a revocation beyond its rate limit. Its command enters the log only if it has an effect.
    pub exceeds_rate_limit: bool,
    /// True if neither a full queue nor a budget refuses a command.
    pub is_admitted: bool,
}

/// A login whose session stays in the browser.
#[derive(Debug, Clone)]
pub struct HostedLogin {
    /// The cookie of the session that the browser has had until now.
    pub cookie: Option<Secret>,
    /// Parameters for the link of a verification mail that the login may cause.
    pub redirect: Box<PostLoginRedirect>,
}

/// Cluster-wide id of a request: the receiving node, its current run and a sequence number.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Operation {
    /// The node's id.
    pub node: u64,
    /// Random number of the node's current run.
    pub incarnation: u64,
    /// Sequence number of the request on the node.
    pub number: u64,
}

impl Operation {
    /// Returns the key of the recorded outcome.
    ///
    /// Decision: the key is not hashed, so that the outcomes of consecutive requests are neighbours in the
    /// database. With random keys, each outcome would rewrite another page.
    pub fn key(self) -> [u8; 32] {
        let mut key = [0; 32];
        key[8..].copy_from_slice(
            [self.node, self.incarnation, self.number].map(u64::to_be_bytes).as_flattened(),
        );
        key
    }
}

/// An `Idempotency-Key`, bound to its caller, its route and its request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientIdempotencyKey {
    /// The value of the header.
    pub key: String,
    /// The caller: the id of an API key or a session, or an anonymous client.
    pub caller: String,
    /// Method and path template.
    pub route: String,
    /// SHA-256 of path and body.
    pub request: [u8; 32],
}

/// A client's description of its device.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct DeviceInfo {
    /// Replaces the `User-Agent` header.
    pub user_agent: Option<String>,
    /// The address that the client reports. It is used only with a secret key, in place of the
    /// server's own address.
    pub ip_address: Option<String>,
    /// Distinguishes the devices of a user.
    pub fingerprint: Option<String>,
}

/// Maximum length of a stored header value.
const MAX_LENGTH: usize = 512;

impl Context {
    /// Creates the context of a background job of the cluster.
    pub fn system() -> Self {
        Self {
            authorization: Principal::System.into(),
            request: None,
            ip: None,
            has_backend_address: false,
            user_agent: None,
            languages: Vec::new(),
            idempotency: None,
            is_from_server: true,
            proof_of_work: None,
            operation: None,
            run: None,
            hosted_login: None,
            device_token: None,
            account_proof: AccountProof::default(),
            exceeds_rate_limit: false,
            is_admitted: false,
        }
    }

    /// Counts a call to another system, before it starts. Fails if an earlier attempt of the request may have made it, or if
    /// the request starts again at the leader.
    pub fn begin_call(&self) -> Result<(), RequestError> {
        self.run.as_ref().map_or(Ok(()), Run::begin_effect)
    }

    /// Returns a digest that identifies the request, if it may be repeated.
    pub fn request_digest(&self) -> Option<[u8; 32]> {
        let of_client = self.idempotency.as_ref().map(ClientIdempotencyKey::digest);
        of_client.or(self.operation.map(Operation::key))
    }

    /// Returns the organization in which the request acts.
    pub fn organization(&self) -> Result<OrganizationId, RequestError> {
        self.authorization.organization.ok_or(Rejection::OrganizationNotFound.into())
    }

    /// The origin of the request, for events.
    pub fn origin(&self) -> Origin {
        Origin {
            ip_address: self.ip.map(|ip| ip.to_string()),
            user_agent: self.user_agent.as_deref().map(shortened),
            locale: None,
        }
    }

    /// Returns the same request with the client's description of its device. The observed IP
    /// address remains.
    pub fn on_device(&self, device: &DeviceInfo) -> Self {
        let user_agent = device.user_agent.clone().or_else(|| self.user_agent.clone());
        Self { user_agent, ..self.clone() }
    }

    /// Returns the same request as an action of a user who has just authenticated.
    pub fn in_session(&self, user: UserId, session: SessionId) -> Self {
        Self { authorization: Principal::User { user, session }.into(), ..self.clone() }
    }

    /// Returns the same request as an action of the caller.
    pub fn by(&self, caller: &SessionCaller) -> Self {
        self.in_session(caller.user(), caller.session()).with_cookie(caller.cookie())
    }

    /// Makes the request valid only while its session has this cookie.
    pub fn with_cookie(mut self, cookie: Option<SecretHash>) -> Self {
        self.authorization.cookie = cookie;
        self
    }

    /// Returns the same request as an action in an organization.
    pub fn in_organization(&self, organization: OrganizationId) -> Self {
        let mut context = self.clone();
        context.authorization.organization = Some(organization);
        context
    }

    /// Returns the same request for a command that completes work which the limits have already admitted.
    pub fn admitted(&self) -> Self {
        Self { is_admitted: true, ..self.clone() }
    }

    /// Returns the same request for a command whose outcome is not that of the request. A client that repeats the request
    /// repeats the step.
    pub fn for_step(&self) -> Self {
        Self { idempotency: None, operation: None, ..self.clone() }
    }
}

impl ClientIdempotencyKey {
    /// Identifies the request among all those of its tenant.
    pub fn digest(&self) -> [u8; 32] {
        digest([&self.caller, &self.route, &self.key])
    }
}

/// The lengths of the parts prevent ambiguity.
fn digest(parts: [&str; 3]) -> [u8; 32] {
    let mut hash = Sha256::new();
    for part in parts {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hash.finalize().into()
}

fn shortened(text: &str) -> String {
    text.chars().take(MAX_LENGTH).collect()
}
