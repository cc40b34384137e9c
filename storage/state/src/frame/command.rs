//! Commands: the operations that a shard replicates, and their replies.

use std::time::Duration;

use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::{TenantNumber, UserId};
use janua_base::rate::Rate;
use janua_base::timestamp::Timestamp;
use janua_base::version::OLDEST;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::frame::authorization::Authorization;
use crate::frame::context::ApplyContext;
use crate::frame::decision::{Decisions, Question};
use crate::frame::event::Origin;
use crate::frame::feature_set::Features;
use crate::frame::idempotency::IdempotencyKey;
use crate::frame::level::Level;
use crate::frame::outbox::Channel;
use crate::frame::permission::Permission;
use crate::frame::priority::Priority;
use crate::frame::proof_of_work::SolvedChallenge;

/// One operation on the records of a tenant. Its capability registers it.
pub trait Command: Serialize + DeserializeOwned {
    /// Name of the command in the log: `capability.operation`.
    const NAME: &'static str;

    /// The data version that introduced the command.
    const SINCE: u16 = OLDEST;

    /// The priority of the command, if it is not the [derived](Priority::of) one.
    const PRIORITY: Option<Priority> = None;

    /// True if a restricted session may propose the command outside its organization.
    const ALLOWS_RESTRICTED_SESSION: bool = false;

    /// The budget in which the command counts, unless a server proposes it.
    const CHARGE: Charge = Charge::Shared;

    /// A test of the encoded command, if only some contents end access and may use the last space of the log.
    const IS_URGENT: Option<fn(&[u8]) -> bool> = None;

    /// The result of an accepted command.
    type Reply: Reply;

    /// Changes the records: a pure function of the command and the records. Time, ids and randomness are
    /// part of the command. After a release it changes only with a new [version](ApplyContext::version).
    fn apply(self, context: &mut ApplyContext<'_, '_>) -> Result<Self::Reply, ApplyError>;
}

/// The way in which [budgets](crate::identity::budget) and the storage quota apply to a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Charge {
    /// The command counts in the common budget of its payer. The quota may reject it.
    Shared,
    /// The command belongs to a login, or protects an account, and can be repeated at will. It has a budget of its own.
    /// The quota rejects it only if it adds a member.
    Separate,
    /// No limit rejects the command. It only ends or continues things that another command has paid for.
    Exempt,
}

/// The result of an accepted command.
pub trait Reply: Serialize + DeserializeOwned {
    /// The user whose data the reply contains. It is removed from idempotency records with the account.
    fn user(&self) -> Option<UserId>;
}

impl Reply for () {
    fn user(&self) -> Option<UserId> {
        None
    }
}

/// The number of records that a command has changed.
impl Reply for u32 {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Reply for bool {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Reply for Vec<bool> {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Reply for Timestamp {
    fn user(&self) -> Option<UserId> {
        None
    }
}

impl Reply for TenantNumber {
    fn user(&self) -> Option<UserId> {
        None
    }
}

/// A command as the log contains it.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EncodedCommand {
    pub name: String,
    /// The data version that it requires.
    pub since: u16,
    #[serde(with = "codec::bytes")]
    pub content: Vec<u8>,
}

impl EncodedCommand {
    /// Encodes a command.
    pub fn new<C: Command>(command: &C) -> Result<Self, StorageError> {
        Ok(Self { name: C::NAME.into(), since: C::SINCE, content: codec::encode(command)? })
    }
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
    /// The setting `limits.account_changes` of the proposer.
    pub account_changes: Rate,
    /// True if a voter of the shard has only its reserve of disk space. The leader sets it.
    pub is_space_low: bool,
    /// The proof of work that an accepted command spends.
    pub proof_of_work: Option<SolvedChallenge>,
    /// The decisions about a registration or login that the proposer has obtained.
    pub decisions: Decisions,
    /// Address and program of the client, for events.
    pub origin: Origin,
    /// The principal, and the permission that it needs.
    pub authorization: Authorization,
    /// The keys under which the outcome is recorded, so that a repeated request changes nothing.
    pub idempotency_keys: Vec<IdempotencyKey>,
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

/// The reason for which a rule rejects a request: in `apply`, or in a use case that reads first.
/// `janua_http::error::Code` gives each its code, status and message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rejection {
    /// The record does not exist, or belongs to another tenant.
    NotFound,
    /// The address belongs to a user already.
    EmailAlreadyExists,
    /// The address or the password is wrong, or the password has changed since it was checked.
    InvalidCredentials,
    /// Too many failed attempts.
    AccountLocked {
        /// Time until guesses are accepted again.
        retry_after: Duration,
    },
    /// An administrator has suspended the user.
    AccountSuspended,
    /// The account waits for approval.
    ApprovalRequired,
    /// The tenant has disabled the login method.
    LoginMethodDisabled,
    /// The token is unknown, expired or another tenant's.
    InvalidToken,
    /// The session was revoked.
    SessionRevoked,
    /// The session, or its access token, has expired.
    SessionExpired,
    /// The idempotency key was used with another request before.
    IdempotencyConflict,
    /// The record has changed since it was read.
    Stale,
    /// The record exists already.
    AlreadyExists,
    /// The single-use token has been used.
    TokenUsed,
    /// The code of a second factor is wrong, and has been counted.
    InvalidMfaCode,
    /// The mailed code is wrong, used, expired or beyond a limit.
    InvalidCode,
    /// The request lacks a valid proof of work. The proposer adds a new challenge, as JSON.
    ChallengeRequired(Option<String>),
    /// The address has an account, whose owner must link the provider.
    AccountLinkRequired,
    /// Too many requests for one address or number.
    LimitReached {
        /// Time until the next one is accepted.
        retry_after: Duration,
        /// State of the limit, for limits that responses show.
        level: Option<Level>,
    },
    /// The outbox is full.
    OutboxFull,
    /// The proposal lacks a decision. Its proposer obtains that, and proposes again.
    DecisionRequired(Box<Question>),
    /// A hook has denied the action, with this message for the user.
    DeniedByHook(String),
    /// A hook has given no valid response.
    HookFailed,
    /// The caller lacks a permission, or the tenant does not allow the action.
    InsufficientPermissions,
    /// The provider gave no address, and an account needs one.
    EmailRequired,
    /// The provider's account, or another one of that provider, is linked already.
    IdentityAlreadyLinked,
    /// The user could not sign in without it.
    LastLoginMethod,
    /// An authenticator's credential belongs to an account already.
    CredentialExists,
    /// The account, organization or tenant has reached the maximum number of these records.
    TooMany,
    /// The command must be atomic, and changes more records and events than one log entry may.
    TooManyChanges,
    /// The command reads or returns more bytes than one log entry may.
    TooManyBytes,
    /// The records of the organization would exceed its storage quota.
    QuotaExceeded,
    /// The records of the tenant would exceed its storage quota.
    TenantQuotaExceeded,
    /// The disk of a node has no room for the change.
    InsufficientStorage,
    /// Another tenant or organization has this id or slug.
    SlugTaken,
    /// Fields are missing, malformed or out of range.
    InvalidInput,
    /// The password is too easy to guess.
    WeakPassword,
    /// The password appeared in a data breach.
    PasswordBreached,
    /// The request has no session.
    AuthenticationRequired,
    /// The session has no second factor, and the action requires one.
    MfaRequired,
    /// The last login of the session is too old for the action.
    ReauthenticationRequired,
    /// The login of an administrator is too old for a sensitive change.
    OldConsoleLogin,
    /// Backups are encrypted to another recovery key, or to none.
    RecoveryKeyConflict,
    /// A rotation has replaced the secret of the API key, which therefore manages no keys.
    SecretReplaced,
    /// An API key would give a key a later expiry or a higher rate limit than its own.
    ExceedsOwnKey,
    /// The organization does not exist, or the user is no member.
    OrganizationNotFound,
    /// The user is a member already.
    MemberAlreadyExists,
    /// The organization has its maximum number of members.
    MemberLimitReached,
    /// Another organization has the external id.
    ExternalIdTaken,
    /// Another user, client or resource server has the identifier.
    IdentifierTaken,
    /// The organization would have no owner.
    LastOwner,
    /// Members of an organization of the user must sign in by single sign-on.
    SsoRequired,
    /// The organization does not allow the client's address.
    IpNotAllowed,
    /// The caller lacks this permission.
    MissingPermission(Permission),
    /// Neither the catalogue nor the tenant defines this permission.
    UnknownPermission(Permission),
    /// The permission is defined already.
    PermissionAlreadyExists,
    /// The name is that of a system role.
    RoleNameReserved,
    /// The name of a tenant's group begins like the id of an organization.
    GroupNameReserved,
    /// Another group of the tenant has the name.
    NameTaken,
    /// The tenant or the user has the maximum number of groups.
    TooManyGroups,
    /// The permission is in the catalogue, and cannot be changed.
    PredefinedPermission,
    /// The organization does not accept email addresses of the domain.
    DomainNotAllowed,
    /// The tenant does not accept email addresses of the domain.
    RegistrationDomainNotAllowed,
    /// The organization has no such role.
    RoleNotFound,
    /// The invitation is for another email address.
    InvitedAddressDiffers,
    /// The resource does not have the version that the client expects.
    PreconditionFailed,
    /// The TXT record that verifies the domain was not found.
    DomainNotVerified,
    /// Another organization of the tenant has verified the domain.
    DomainTaken,
    /// The identity provider of an organization has sent no verified address of the organization's domains.
    AddressNotManaged,
    /// A directory has sent an address outside the verified domains of its organization.
    UnverifiedDomain,
    /// The tenant accepts no new accounts.
    RegistrationClosed,
    /// The action needs an owner of the organization, or a server.
    OwnerRequired,
    /// The action needs one of these features, and the organization has none of them.
    FeatureNotEnabled(Features),
    /// The action needs a server.
    ServerRequired,
    /// The session comes from the connection of an organization that does not manage the user, and acts only there.
    RestrictedSession,
    /// The session of a guest had no activity for longer than the organization allows.
    SessionTimedOut,
    /// A directory would delete an owner.
    OwnerNotDeletable,
    /// A managed member whom a directory has provisioned would leave, change the email address or delete the account.
    ProvisionedMember,
    /// A user who is no member would link a connection of the organization.
    MembershipRequired,
    /// A user has changed a field of an organization that only a server sets.
    ServerFields,
    /// The cluster would have no operator account.
    LastOperator,
    /// The tenant requires an owner-verified address for a login.
    EmailNotVerified,
}

impl Rejection {
    /// True if an idempotency record keeps the rejection. Others are checked again for a retried
    /// request: a 401, a temporary rejection, and one for which no command was proposed.
    pub(crate) fn is_kept(&self) -> bool {
        matches!(
            self,
            Self::NotFound
                | Self::EmailAlreadyExists
                | Self::AccountSuspended
                | Self::AccountLinkRequired
                | Self::InsufficientPermissions
                | Self::EmailRequired
                | Self::IdentityAlreadyLinked
                | Self::LastLoginMethod
                | Self::AlreadyExists
                | Self::CredentialExists
                | Self::TooMany
                | Self::SlugTaken
                | Self::ExternalIdTaken
                | Self::IdentifierTaken
                | Self::OrganizationNotFound
                | Self::MemberAlreadyExists
                | Self::LastOwner
                | Self::MissingPermission(_)
                | Self::UnknownPermission(_)
                | Self::PermissionAlreadyExists
                | Self::RoleNameReserved
                | Self::NameTaken
                | Self::DomainNotAllowed
                | Self::RoleNotFound
                | Self::InvitedAddressDiffers
                | Self::DomainTaken
                | Self::AddressNotManaged
        )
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
