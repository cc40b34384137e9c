//! Errors of requests. `janua_http::error` maps each to its code and status.

use std::fmt;
use std::time::Duration;

use janua_base::error::StorageError;
use janua_base::ids::ShardId;
use janua_base::task::TaskError;
use janua_base::version::TooNew;
use janua_engine::Unavailable;
use janua_services::dns::DnsError;
use janua_services::fair::PoolError;
use janua_services::hashing::HashingError;
use janua_services::upstream::UpstreamError;
use janua_state::frame::command::{ApplyError, Rejection};
use janua_state::identity::role_mapping::RoleMapping;
use serde::Serialize;

use crate::request::organization_selection::SELECTOR;
use crate::tokens::VerifiedToken;

/// The rule that an absent or empty field breaks.
pub const REQUIRED: &str = "is required";

/// The kind of problem that a field has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Problem {
    /// The field is absent or empty.
    Missing,
    /// The value has too few characters.
    TooShort,
    /// The value has too many characters.
    TooLong,
    /// The value breaks another rule.
    Invalid,
    /// The value is valid in itself, but conflicts with stored records.
    Conflict,
    /// The value breaks a rule of a protocol that has this name for the error.
    Protocol(&'static str),
}

/// An invalid field of a request, with the reason.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Detail {
    /// The path of the field: `deviceInfo.userAgent`, `permissions[2]`.
    pub field: String,
    /// The rule that the value must meet.
    pub message: String,
    /// The kind of problem, for texts in other languages.
    #[serde(skip)]
    pub problem: Problem,
}

impl Detail {
    /// Creates the error of a field whose value violates the rule in `message`.
    pub fn new(field: impl Into<String>, message: impl Into<String>) -> Self {
        Self { field: field.into(), message: message.into(), problem: Problem::Invalid }
    }

    /// A required field that is absent or empty.
    pub fn missing(field: impl Into<String>) -> Self {
        Self::new(field, REQUIRED).of_kind(Problem::Missing)
    }

    /// Returns the same error with another kind of problem.
    pub fn of_kind(self, problem: Problem) -> Self {
        Self { problem, ..self }
    }

    /// Creates the error of a field with the wrong type. serde's own message may quote the value,
    /// which may be a secret, so only the expected type is kept.
    pub fn of_type<E: fmt::Display>(error: &serde_path_to_error::Error<E>) -> Self {
        let path = error.path().to_string();
        let text = error.inner().to_string();
        let text = text.split(" at line ").next().unwrap_or_default();
        let named = |prefix| {
            let name = text.strip_prefix(prefix)?.strip_suffix('`')?;
            Some(if path == "." { name.to_owned() } else { format!("{path}.{name}") })
        };
        if let Some(field) = named("missing field `") {
            return Self::missing(field);
        }
        if let Some(field) = named("duplicate field `") {
            return Self::new(field, "must occur only once");
        }
        let expected = text.rsplit_once(", expected ").map(|(_, expected)| expected);
        let message = match expected {
            _ if text.starts_with("unknown field ") => "is not known".into(),
            Some(expected) if expected.starts_with("struct ") || expected == "a map" => {
                "expected an object".into()
            }
            Some("u8" | "u16" | "u32" | "u64" | "i64") => "expected a whole number".into(),
            Some("a boolean") => "expected true or false".into(),
            Some("a sequence") => "expected a list".into(),
            Some(expected) => format!("expected {expected}"),
            None => "is not of the expected form".into(),
        };
        Self::new(if path == "." { "body" } else { &path }, message)
    }
}

/// Credentials that this node has verified, for the node to which it forwards the request.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct VerifiedCredentials {
    /// Content of the access token, whose signature is valid.
    pub token: Option<VerifiedToken>,
    /// True if the request has the operator's token.
    pub operator: bool,
}

/// Shard whose leader has to serve a request. The leader may be this node, once it has caught up or
/// has restarted a missing actor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NotLeader {
    /// The shard that it needs.
    pub shard: ShardId,
    /// Verified credentials that the other node need not verify again.
    pub credentials: VerifiedCredentials,
}

impl NotLeader {
    /// Creates the redirection to the leader of `shard`.
    pub fn to(shard: ShardId) -> Self {
        Self { shard, credentials: VerifiedCredentials::default() }
    }
}

/// The error of a request.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RequestError {
    /// A rule rejects the request, because of these fields if it lists any.
    #[error("rejected: {0:?}")]
    Rejected(Rejection, Vec<Detail>),
    /// Too many requests are waiting.
    #[error("too busy")]
    Overloaded {
        /// Delay before the next attempt.
        retry_after: Duration,
    },
    /// The request needs the leader of a shard. It is retried there within its deadline, and no
    /// client receives this error. Nothing was changed on this node.
    #[error("the request needs the leader of shard {}", .0.shard)]
    NotLeader(NotLeader),
    /// The outcome of a proposal is unknown. Requests that can be repeated are retried; all others
    /// fail.
    #[error("unknown outcome in shard {shard}")]
    OutcomeUnknown {
        shard: ShardId,
        /// Reason for the operator. It is never returned to clients.
        reason: String,
    },
    /// A majority of the shard's voters has been unreachable for longer than an election takes.
    #[error("shard {0} has lost its quorum")]
    QuorumLost(ShardId),
    /// The shard changes the epochs of its tenants after a recovery, or reindexes the registry.
    #[error("shard {0} is being recovered")]
    Recovering(ShardId),
    /// A recovery has found no records of the tenant.
    #[error("the tenant is lost")]
    TenantLost,
    /// Some nodes do not support the command yet. Nothing was proposed.
    #[error(transparent)]
    TooNew(TooNew),
    /// Consistent data cannot be read or written at the moment.
    #[error("service unavailable")]
    Unavailable {
        /// Reason for the operator. It is never returned to clients.
        reason: String,
    },
}

impl RequestError {
    /// Creates the error for one invalid field.
    pub fn field(field: &str, message: impl Into<String>) -> Self {
        Self::Rejected(Rejection::InvalidInput, vec![Detail::new(field, message)])
    }

    /// A field conflicts with stored records.
    pub fn conflict(field: &str, message: impl Into<String>) -> Self {
        let detail = Detail::new(field, message).of_kind(Problem::Conflict);
        Self::Rejected(Rejection::InvalidInput, vec![detail])
    }

    /// A required field is absent.
    pub fn missing(field: &str) -> Self {
        Self::Rejected(Rejection::InvalidInput, vec![Detail::missing(field)])
    }

    /// Returns the first field that has failed validation, for a protocol with its own error format.
    pub fn invalid_field(&self) -> Option<&Detail> {
        match self {
            Self::Rejected(Rejection::InvalidInput, details) => details.first(),
            _ => None,
        }
    }

    /// Creates the error for an unexpected failure; `reason` is for the operator.
    pub fn unavailable(reason: impl Into<String>) -> Self {
        Self::Unavailable { reason: reason.into() }
    }

    /// Adds verified credentials to an error that forwards the request to another node.
    pub(crate) fn with_credentials(self, credentials: VerifiedCredentials) -> Self {
        match self {
            Self::NotLeader(elsewhere) => Self::NotLeader(NotLeader { credentials, ..elsewhere }),
            error => error,
        }
    }
}

impl From<TaskError> for RequestError {
    fn from(error: TaskError) -> Self {
        Self::unavailable(error.to_string())
    }
}

impl From<Rejection> for RequestError {
    fn from(rejection: Rejection) -> Self {
        let details = match rejection {
            Rejection::CredentialExists => vec![Detail::new("id", "is registered already")],
            Rejection::UnknownRole(ref field) => vec![Detail::new(
                field.clone(),
                "must be owner, admin, member, viewer or the key or id of a role",
            )],
            Rejection::MappingGivesOwner(ref field) => {
                vec![Detail::new(field.clone(), "must not be owner")]
            }
            Rejection::RoleBelowDefault(ref field) => {
                let rule = "must not be below defaultRole; choose a lower default role";
                vec![Detail::new(field.clone(), rule).of_kind(Problem::Conflict)]
            }
            Rejection::UnknownUserOfEvent(index) => {
                vec![Detail::new(format!("events[{index}].userId"), "must be the id of a user")]
            }
            Rejection::InvalidMappedGroup => {
                let max = RoleMapping::MAX_NAME_LENGTH;
                vec![Detail::new("groups", format!("must have names of 1 to {max} bytes"))]
            }
            Rejection::TooManyMappedGroups => {
                let rule = format!("must have at most {} entries", RoleMapping::MAX_GROUPS);
                vec![Detail::new("groups", rule).of_kind(Problem::Conflict)]
            }
            Rejection::InvalidMemberOf(ref rule) => vec![Detail::new("memberOf", rule.clone())],
            Rejection::TooMany => vec![Detail::new("id", "exceeds the maximum number")],
            Rejection::UnknownPermission(ref permission) if permission.is_of_servers() => {
                let message = format!("{permission} is for secret keys and administrators only");
                vec![Detail::new("permissions", message)]
            }
            Rejection::UnknownPermission(ref permission) => {
                let message = format!("{permission} is an unknown permission; define it first");
                vec![Detail::new("permissions", message)]
            }
            Rejection::OrganizationRequired => vec![Detail::missing(SELECTOR)],
            Rejection::ExpiryOutOfRange => {
                let rule = "must be in the future, and within the tenant setting accessKeys.maxTtl";
                vec![Detail::new("expiresAt", rule)]
            }
            Rejection::TermsNotCurrent => {
                vec![Detail::new("version", "is not the current version of the terms")]
            }
            Rejection::LdapConnectionDisabled => {
                vec![Detail::new("dryRun", "must be true while the connection is disabled")]
            }
            Rejection::LdapRunNotHeld => {
                vec![Detail::new("confirm", "must be the id of a held run that is no dry run")]
            }
            // Only a restore reports it to a client. A move runs in the background, and starts again.
            Rejection::CopyEnded => {
                let reason = "is of a restore that has ended: it was idle for a minute, or the tenant was moved or \
                              changed meanwhile; start it again";
                vec![Detail::new("ticket", reason)]
            }
            Rejection::TransferToSelf => vec![Detail::new("userId", "must be another member")],
            Rejection::InvitationAccepted => {
                vec![Detail::new("administratorId", "has already set up the account")]
            }
            Rejection::LastNode => vec![Detail::new("id", "must not be the last node")],
            Rejection::TooFewWorkingNodes => {
                let rule = "is required, because fewer than two working copies of the data would remain: first start or \
                            add another node, or run `janua cluster remove NODE --force`";
                vec![Detail::new("force", rule)]
            }
            Rejection::UnknownZone => {
                let rule = "must contain only zones that a node has as its node.zone";
                vec![Detail::new("leaderZones", rule)]
            }
            _ => Vec::new(),
        };
        Self::Rejected(rejection, details)
    }
}

impl From<ApplyError> for RequestError {
    fn from(error: ApplyError) -> Self {
        match error {
            ApplyError::Rejected(rejection) | ApplyError::FailedAttempt(rejection) => {
                rejection.into()
            }
            ApplyError::Storage(error) => error.into(),
        }
    }
}

impl From<Unavailable> for RequestError {
    fn from(unavailable: Unavailable) -> Self {
        Self::unavailable(unavailable.to_string())
    }
}

impl From<StorageError> for RequestError {
    fn from(error: StorageError) -> Self {
        Self::unavailable(error.to_string())
    }
}

impl From<PoolError> for RequestError {
    fn from(error: PoolError) -> Self {
        match error {
            PoolError::Overloaded { retry_after } => Self::Overloaded { retry_after },
            PoolError::Thread(reason) => Self::Unavailable { reason },
        }
    }
}

impl From<HashingError> for RequestError {
    fn from(error: HashingError) -> Self {
        match error {
            HashingError::Pool(error) => error.into(),
            HashingError::Invalid(_) => Self::unavailable(error.to_string()),
        }
    }
}

impl From<DnsError> for RequestError {
    fn from(error: DnsError) -> Self {
        tracing::info!(%error, "a name server has failed");
        Rejection::NameServerFailed.into()
    }
}

impl From<UpstreamError> for RequestError {
    fn from(error: UpstreamError) -> Self {
        match error {
            UpstreamError::LoginRejected(reason) => {
                let details = reason.map(|reason| Detail::new("provider", reason));
                Self::Rejected(Rejection::InvalidCredentials, details.into_iter().collect())
            }
            UpstreamError::Unavailable(reason) | UpstreamError::RateLimited(reason) => {
                Self::Unavailable { reason }
            }
            UpstreamError::Fault(error) => (*error).into(),
            UpstreamError::Pool(error) => error.into(),
        }
    }
}
