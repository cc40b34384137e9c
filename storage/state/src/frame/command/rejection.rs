//! The reasons for which rules reject requests.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::frame::decision::Question;
use crate::frame::feature_set::Features;
use crate::frame::level::{Bucket, Level};
use crate::frame::permission::Permission;

/// The reason for which a rule rejects a request: in `apply`, or in a use case that reads first.
/// `janua_http::error::Code` gives each its code, status and message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Rejection {
    /// The record does not exist, or belongs to another tenant.
    NotFound,
    /// The address belongs to a user already.
    EmailAlreadyExists,
    /// Another account has the username, or has had it.
    UsernameTaken,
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
    /// The account of an LDAP directory would receive a password, or sign in by mail or provider.
    ManagedByDirectory,
    /// The password has expired in the directory, or must change there.
    PasswordExpired,
    /// The token is unknown, expired or another tenant's.
    InvalidToken,
    /// The session was revoked.
    SessionRevoked,
    /// The session, or its access token, has expired.
    SessionExpired,
    /// The session cannot expire, because a concurrent request has extended it or changed its rules.
    SessionStillValid,
    /// The idempotency key was used with another request before.
    IdempotencyConflict,
    /// The state has changed since the proposer read it. The proposer reads it again and retries.
    ///
    /// Invariant: code matches this variant only to retry. Many rules return it, so a caller that translated
    /// it into a specific error, such as "name taken", would often report the wrong cause.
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
    /// The account no longer waits for a password from the former server, or its address was migrated before.
    PasswordAlreadyMigrated,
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
    /// Fields are missing, malformed or out of range. Many rules return it, so it does not identify a cause.
    InvalidInput,
    /// The password is too easy to guess.
    WeakPassword,
    /// The password appeared in a data breach.
    PasswordBreached,
    /// The request has no session.
    AuthenticationRequired,
    /// The session has no second factor, and the action requires one.
    MfaRequired,
    /// The user has a factor, and the session has not presented one recently enough for a sensitive change.
    StepUpRequired,
    /// The last login of the session is too old for the action.
    ReauthenticationRequired,
    /// Backups are encrypted to another recovery key, or to none.
    RecoveryKeyConflict,
    /// A rotation has replaced the secret of the API key, which therefore manages no keys.
    SecretReplaced,
    /// A given secret has ended, or is that of another key.
    KeyTaken,
    /// The expiry of an access key is in the past, or beyond the setting `accessKeys.maxTtl`.
    ExpiryOutOfRange,
    /// A concurrent request has replaced the signing key.
    SigningKeyAlreadyRotated,
    /// The organization does not exist, or the user is no member.
    OrganizationNotFound,
    /// The request names no organization, and has no default one.
    OrganizationRequired,
    /// An imported organization would keep an id that another organization has, or has had.
    OrganizationIdTaken,
    /// The user is a member already.
    MemberAlreadyExists,
    /// The organization has its maximum number of members.
    MemberLimitReached,
    /// Another organization has the external id.
    ExternalIdTaken,
    /// The external id of a user has a form that Janua reserves for itself.
    ExternalIdReserved,
    /// Another user, client or resource server has the identifier.
    IdentifierTaken,
    /// The organization would have no owner.
    LastOwner,
    /// The organization of the request, or of the email address, requires single sign-on.
    SsoRequired,
    /// The organization does not allow the client's address.
    IpNotAllowed,
    /// The caller lacks this permission.
    MissingPermission(Permission),
    /// Neither the catalogue nor the tenant defines this permission.
    UnknownPermission(Permission),
    /// The permission is defined already.
    PermissionAlreadyExists,
    /// The name is that of a system role or a tenant role.
    RoleNameReserved,
    /// Another tenant role has the key.
    RoleKeyTaken,
    /// No tenant role has the key in this field of the request.
    UnknownRole(String),
    /// This field of a role mapping has the role `owner`.
    MappingGivesOwner(String),
    /// This entry of a role mapping has a system role below the default role, and would have no effect.
    RoleBelowDefault(String),
    /// The name of a group in a role mapping is empty or too long.
    InvalidMappedGroup,
    /// A role mapping has too many entries.
    TooManyMappedGroups,
    /// The groups of the member decide their roles and direct permissions.
    RolesManagedByGroups,
    /// The name of a tenant's group begins like the id of an organization.
    GroupNameReserved,
    /// Another group of the tenant has the name.
    NameTaken,
    /// Only its source changes the resource.
    ManagedResource,
    /// Only a configuration document of this source changes the resource or setting.
    ManagedBySource(String),
    /// The source has applied a document with a higher revision.
    StaleRevision { given: u64, applied: u64 },
    /// The LDAP connection has a run in progress, or a backup is being written to the store.
    RunInProgress,
    /// The LDAP run has ended, or its connection has changed since its start.
    LdapRunEnded,
    /// The LDAP run to confirm is unknown, is not held, or is a dry run.
    LdapRunNotHeld,
    /// The LDAP connection is disabled, and therefore permits only dry runs.
    LdapConnectionDisabled,
    /// The tenant or the user has the maximum number of groups.
    TooManyGroups,
    /// A group's `memberOf` breaks this rule.
    InvalidMemberOf(String),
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
    /// The TXT record that verifies the domain was not found, or the change needs a verified domain.
    DomainNotVerified,
    /// Another organization of the tenant has verified the domain.
    DomainTaken,
    /// The identity provider of an organization has sent no verified address of the organization's domains.
    AddressNotManaged,
    /// A directory has sent an address outside the verified domains of its organization.
    UnverifiedDomain,
    /// The tenant accepts no new accounts.
    RegistrationClosed,
    /// The tenant does not allow users to make this change to their own account.
    SelfServiceDisabled,
    /// The action needs an owner of the organization, or a server.
    OwnerRequired,
    /// The action needs one of these features, and the organization has none of them.
    FeatureNotEnabled(Features),
    /// The action needs a server.
    ServerRequired,
    /// A limited key would give or remove the role `owner`, or change the features of an organization.
    PrivilegeRequired,
    /// The session comes from the connection of an organization that does not manage the user, and acts only there.
    RestrictedSession,
    /// The allow-list of impersonated sessions, or an organization, excludes the request.
    ImpersonationNotAllowed,
    /// The tenant has not enabled impersonation.
    ImpersonationDisabled,
    /// The session of a guest had no activity for longer than the organization allows.
    SessionTimedOut,
    /// A directory would delete an owner.
    OwnerNotDeletable,
    /// A managed member whom a directory has provisioned would leave, change the email address or delete the account.
    ProvisionedMember,
    /// A user who is no member would link a connection of the organization.
    MembershipRequired,
    /// The organization has removed the email address, which would join again without an invitation.
    AddressRemoved,
    /// A user has changed a field of an organization that only a server sets.
    ServerFields,
    /// The cluster would have no operator account.
    LastOperator,
    /// The tenant requires a verified address for a login.
    EmailNotVerified,
    /// The accepted version of the terms is not the current one.
    TermsNotCurrent,
    /// An LDAP group that is or gives one of `login.mfaGroupIds` would be deleted, or its connection would.
    MfaGroupInUse,
    /// A directory's request was proposed as a removal, and contains another change.
    WidensAccess,
    /// The operator has suspended the tenant.
    TenantSuspended,
    /// The tenant is frozen for a move, or another shard has it. The proposer repeats the command.
    TenantMoving,
    /// The tenant is already on its way to another shard.
    MoveInProgress,
    /// The copy of a restore or move cannot continue: it was given up or replaced, or its tenant has changed.
    CopyEnded,
    /// The shard changes the epochs of its tenants after a recovery, or the tenant registry is being reindexed.
    Recovering,
    /// The command would write a field of a data version that the cluster has not agreed on.
    VersionNotAgreed,
    /// The node does not support the data version that the cluster has agreed on.
    NodeTooOld,
    /// Another node of the cluster has the name.
    NodeNameTaken,
    /// The removal of the node would leave the cluster without a member.
    LastNode,
    /// The removal of the node would leave fewer than two working copies of the data.
    TooFewWorkingNodes,
    /// No node that holds replicas is in the zone.
    UnknownZone,
    /// The position of an event stream is of another epoch.
    EpochChanged,
    /// The application does not admit the login.
    AccessDenied,
    /// Passkeys or connections depend on the public URL of the tenant.
    DomainInUse,
    /// A linked account has no usable token of its provider.
    ReauthorizationRequired,
    /// Another device authorization has the user code.
    UserCodeTaken,
    /// The SAML certificate cannot be deleted, because it is the one that signs.
    SamlCertificateActive,
    /// The tenant has the maximum number of SAML certificates.
    TooManySamlCertificates,
    /// Another attempt of the request has written, or has claimed it.
    RequestRestarted,
    /// An application has recorded an event for another user or organization than those of its own session.
    EventOfOtherSession,
    /// The event at this index names no user of the tenant.
    UnknownUserOfEvent(u32),
    /// The request asks for a mail, and nothing would deliver it.
    MailNotConfigured,
    /// The passkey does not sign in alone, because its user has not confirmed it since a reset.
    PasskeyPaused,
    /// Members or `ssoRequired` use the domain that an organization would remove.
    OrganizationDomainInUse,
    /// The account at the connection has another email address of the user's organization.
    AccountOfColleague,
    /// The account at the provider does not sign in, because its user has not linked it again since a reset.
    LinkPaused,
    /// Another custom role of the organization has the name.
    RoleNameTaken,
    /// An owner would transfer the organization to themselves.
    TransferToSelf,
    /// The invitation of an administrator needs the cluster's mail server, and there is none.
    ClusterMailNotConfigured,
    /// The invitation cannot be sent again, because its administrator has set up the account.
    InvitationAccepted,
    /// The name server of a domain has not answered the query for its TXT record.
    NameServerFailed,
}

impl Rejection {
    /// True if a disk, a quota or a budget has refused the command because of its class.
    pub fn is_lack_of_space(&self) -> bool {
        match self {
            Self::InsufficientStorage | Self::TenantQuotaExceeded | Self::QuotaExceeded => true,
            Self::LimitReached { level: Some(level), .. } => {
                matches!(
                    level.bucket,
                    Bucket::AccountChanges | Bucket::NetworkChanges | Bucket::OrganizationChanges
                )
            }
            _ => false,
        }
    }

    /// True if an idempotency record keeps the rejection. Others are checked again for a retried
    /// request: a 401, a temporary rejection, and one for which no command was proposed.
    pub fn is_kept(&self) -> bool {
        matches!(
            self,
            Self::NotFound
                | Self::EmailAlreadyExists
                | Self::UsernameTaken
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
                | Self::RoleKeyTaken
                | Self::RoleNameTaken
                | Self::UnknownRole(_)
                | Self::NameTaken
                | Self::DomainNotAllowed
                | Self::RoleNotFound
                | Self::InvitedAddressDiffers
                | Self::DomainTaken
                | Self::AddressNotManaged
                | Self::UnknownZone
        )
    }
}
