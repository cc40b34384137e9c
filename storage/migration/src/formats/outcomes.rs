//! The recorded outcomes of requests with an idempotency key.
//!
//! Invariant: each key stays until its expiry, so that no retry runs a second time.

use std::time::Duration;

use janua_base::codec;
use janua_base::encryption::Encrypted;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::timestamp::Timestamp;
use janua_state::frame::command::{self, Outcome};
use janua_state::frame::decision::{Decider, Occasion};
use janua_state::frame::event::Origin;
use janua_state::frame::feature_set::Features;
use janua_state::frame::level::Level;
use janua_state::frame::permission::Permission;
use serde::{Deserialize, Serialize};

use super::tagged;

#[derive(Deserialize)]
struct RecordedOutcome {
    request: [u8; 32],
    result: Result<Vec<u8>, Rejection>,
    _secrets: Option<Encrypted>,
    user: Option<UserId>,
    expires: Timestamp,
}

/// Converts an outcome. A rejection stays. A reply becomes a conflict, because the record does not name its command:
/// its bytes cannot be converted, and a present type could misread them.
pub fn convert(value: &[u8]) -> Result<Vec<u8>, StorageError> {
    let RecordedOutcome { request, result, user, expires, .. } = codec::decode(value)?;
    let rejection = match result {
        Ok(_) => command::Rejection::IdempotencyConflict,
        // The variants have kept their names, but not their positions.
        Err(rejection) => serde_json::to_string(&rejection)
            .and_then(|named| serde_json::from_str(&named))
            .map_err(|error| StorageError::Damaged(format!("a rejection: {error}")))?,
    };
    codec::encode(&(request, Outcome::new(Err(rejection)), user, expires))
}

#[rustfmt::skip]
#[derive(Serialize, Deserialize)]
enum Rejection {
    NotFound, EmailAlreadyExists, UsernameTaken, InvalidCredentials,
    AccountLocked { retry_after: Duration }, AccountSuspended, ApprovalRequired,
    LoginMethodDisabled, ManagedByDirectory, PasswordExpired, InvalidToken, SessionRevoked,
    SessionExpired, IdempotencyConflict, Stale, AlreadyExists, TokenUsed, InvalidMfaCode,
    InvalidCode, ChallengeRequired(Option<String>), AccountLinkRequired,
    LimitReached { retry_after: Duration, level: Option<Level> }, OutboxFull,
    DecisionRequired(Box<Question>), DeniedByHook(String), HookFailed, InsufficientPermissions,
    EmailRequired, IdentityAlreadyLinked, LastLoginMethod, CredentialExists, TooMany,
    TooManyChanges, TooManyBytes, QuotaExceeded, TenantQuotaExceeded, InsufficientStorage,
    SlugTaken, InvalidInput, WeakPassword, PasswordBreached, AuthenticationRequired, MfaRequired,
    ReauthenticationRequired, RecoveryKeyConflict, SecretReplaced, KeyTaken, OrganizationNotFound,
    MemberAlreadyExists, MemberLimitReached, ExternalIdTaken, IdentifierTaken, LastOwner,
    SsoRequired, IpNotAllowed, MissingPermission(Permission), UnknownPermission(Permission),
    PermissionAlreadyExists, RoleNameReserved, RoleKeyTaken, UnknownRole(String),
    GroupNameReserved, NameTaken, ManagedResource, ManagedBySource(String),
    StaleRevision { given: u64, applied: u64 }, RunInProgress, TooManyGroups,
    InvalidMemberOf(String), PredefinedPermission, DomainNotAllowed, RegistrationDomainNotAllowed,
    RoleNotFound, InvitedAddressDiffers, PreconditionFailed, DomainNotVerified, DomainTaken,
    AddressNotManaged, UnverifiedDomain, RegistrationClosed, SelfServiceDisabled, OwnerRequired,
    FeatureNotEnabled(Features), ServerRequired, PrivilegeRequired, RestrictedSession,
    ImpersonationNotAllowed, ImpersonationDisabled, SessionTimedOut, OwnerNotDeletable,
    ProvisionedMember, MembershipRequired, ServerFields, LastOperator, EmailNotVerified,
    MfaGroupInUse, WidensAccess, TenantSuspended, TenantMoving, MoveInProgress, EpochChanged,
    AccessDenied, DomainInUse, ReauthorizationRequired,
}

#[derive(Serialize, Deserialize)]
struct Question {
    occasion: Occasion,
    decider: Decider,
    user: UserId,
    email: Option<String>,
    email_verified: bool,
    username: Option<String>,
    first_name: Option<String>,
    last_name: Option<String>,
    method: String,
    origin: Option<Origin>,
    #[serde(deserialize_with = "tagged")]
    group_ids: Vec<String>,
}
