//! Commands: the operations that a shard replicates, and their replies.

mod class;
mod rejection;

use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{TenantNumber, UserId};
use janua_base::space::SpaceState;
use janua_base::timestamp::Timestamp;
use janua_base::version::{self, OLDEST};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize, Serializer};

pub use self::class::Class;
pub use self::rejection::Rejection;
use crate::frame::attempt::Attempt;
use crate::frame::authorization::Authorization;
use crate::frame::context::ApplyContext;
use crate::frame::decision::Decisions;
use crate::frame::event::Origin;
use crate::frame::feature_set::Features;
use crate::frame::idempotency::IdempotencyKey;
use crate::frame::outbox::Channel;
use crate::frame::proof_of_work::SolvedChallenge;

/// One operation on the records of a tenant. Its capability registers it.
pub trait Command: Serialize + DeserializeOwned {
    /// Name of the command in the log: `capability.operation`.
    const NAME: &'static str;

    /// The data version that introduced the command.
    const SINCE: u16 = OLDEST;

    /// The class, from which the priority and all exemptions from limits follow.
    const CLASS: Class = Class::Change;

    /// True if the command ends the session of a reused token, which no state of space prevents. For any other token, its
    /// `apply` calls [`ApplyContext::require_space`].
    const DETECTS_REUSE: bool = false;

    /// True if a restricted session may propose the command outside its organization.
    const ALLOWS_RESTRICTED_SESSION: bool = false;

    /// True if an impersonated session may propose the command.
    const ALLOWS_IMPERSONATION: bool = false;

    /// The result of an accepted command.
    type Reply: Reply;

    /// Changes the records: a pure function of the command and the records. Time, ids and randomness are
    /// part of the command. After a release it changes only with a new [version](ApplyContext::version).
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError>;
}

/// The result of an accepted command.
pub trait Reply: Serialize + DeserializeOwned {
    /// The user whose data the reply contains. It is removed from idempotency records with the account.
    fn user(&self) -> Option<UserId>;
}

/// A reply that no deletion of an account removes from idempotency records.
pub trait ImpersonalReply: Serialize + DeserializeOwned {}

impl<R: ImpersonalReply> Reply for R {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl ImpersonalReply for () {}

/// The number of records that a command has changed.
impl ImpersonalReply for u32 {}

impl ImpersonalReply for bool {}

impl ImpersonalReply for Vec<bool> {}

impl ImpersonalReply for Timestamp {}

impl ImpersonalReply for TenantNumber {}

/// A command as the log contains it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedCommand {
    pub name: String,
    /// The data version that the command and its tagged fields require.
    #[serde(serialize_with = "serialize_since")]
    pub since: u16,
    #[serde(with = "codec::bytes")]
    pub content: Vec<u8>,
}

impl EncodedCommand {
    /// Encodes a command.
    pub fn new<C: Command>(command: &C) -> Result<Self, StorageError> {
        let (content, required) = version::required_by(|| codec::encode(command));
        Ok(Self { name: C::NAME.into(), since: C::SINCE.max(required), content: content? })
    }
}

/// Makes a command that contains other commands require their data versions.
fn serialize_since<S: Serializer>(since: &u16, serializer: S) -> Result<S::Ok, S::Error> {
    version::require(*since);
    since.serialize(serializer)
}

impl std::fmt::Debug for EncodedCommand {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.name)
    }
}

/// A command with everything that `apply` needs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proposal {
    /// The tenant whose records the command changes.
    pub tenant: TenantNumber,
    /// Time of the proposer.
    pub proposed: Timestamp,
    /// Randomness for the ids and salts of events.
    pub seed: [u8; 32],
    /// The way of mails at the proposer, for those that `apply` writes itself.
    pub mail_channel: Channel,
    /// The proposer's `tenancy.organization_self_service`. `apply` reads no configuration.
    pub default_self_service: Features,
    /// The state of the disks of the shard. The leader sets it.
    pub disk: SpaceState,
    /// The proof of work that an accepted command spends.
    pub proof_of_work: Option<SolvedChallenge>,
    /// The decisions about a registration or login that the proposer has obtained.
    pub decisions: Decisions,
    /// Address and program of the client, for events.
    pub origin: Origin,
    /// True if that address is the backend's own, because it has stated none for a visitor. The principal does not show
    /// this: it is anonymous for a login, and a user for a request with an access token.
    pub has_backend_address: bool,
    /// The principal, and the permission that it needs.
    pub authorization: Authorization,
    /// The keys under which the outcome is recorded, so that a repeated request changes nothing.
    pub idempotency_keys: Vec<IdempotencyKey>,
    /// The attempt of the request to which the command belongs, if another node may start that request again.
    pub attempt: Option<Attempt>,
    /// The secrets that the response will contain, encrypted with the tenant's key. They are recorded with the
    /// outcome.
    pub secrets: Option<Encrypted>,
    pub command: EncodedCommand,
}

/// The result of a proposal, as nodes send and record it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The encoded reply, or the reason of the rejection.
    pub result: Result<Vec<u8>, Rejection>,
    /// The secrets of the first response, if the request was answered before.
    pub secrets: Option<Encrypted>,
}

impl Outcome {
    /// The first outcome of a request.
    pub fn new(result: Result<Vec<u8>, Rejection>) -> Self {
        Self { result, secrets: None }
    }

    /// Decodes the reply of a command, or returns its rejection.
    pub fn reply<R: Reply>(self) -> Result<R, ApplyError> {
        Ok(codec::decode(&self.result?)?)
    }
}

/// The reason for which a command ends early.
#[derive(Debug, Clone)]
pub enum ApplyError {
    /// A rule rejects the command. None of its changes remain.
    Rejected(Rejection),
    /// The command records a failed attempt, such as a wrong password. Its changes remain.
    FailedAttempt(Rejection),
    /// Storage has failed.
    Storage(StorageError),
}

impl From<Rejection> for ApplyError {
    fn from(rejection: Rejection) -> Self {
        Self::Rejected(rejection)
    }
}

impl From<StorageError> for ApplyError {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}
