//! The error catalogue: one row for each code of the API. Error responses, OpenAPI, the texts of
//! forms and the tests derive from it.
//!
//! A row lists, in parentheses, the rejections that have the code. Status, name and message follow.
//! The message tells the client what to do.

use std::borrow::Cow;

use http::StatusCode as S;
use janua_state::frame::command::Rejection;
use janua_state::frame::level::{Bucket, Level};
use janua_state::frame::size::{MAX_CHANGES, MAX_READ_BYTES, MAX_REPLY_BYTES};

use super::code::{Row, Sample, catalogue, row};

catalogue! {
    /// The request cannot be parsed, or a field is missing, malformed or out of range.
    ValidationError(
        InvalidInput, CredentialExists, KeyTaken, TooMany, TooManyGroups, InvalidMemberOf,
        MappingGivesOwner, RoleBelowDefault, InvalidMappedGroup, TooManyMappedGroups, UnknownUserOfEvent,
        GroupNameReserved, UnknownPermission, UnknownRole, ExpiryOutOfRange, ExternalIdReserved,
        OrganizationRequired, OrganizationIdTaken, TermsNotCurrent, LdapConnectionDisabled,
        LdapRunNotHeld, CopyEnded, LastNode, TooFewWorkingNodes, UnknownZone, TransferToSelf,
        InvitationAccepted
    ) = row(S::BAD_REQUEST, "validation_error",
        "Invalid input data")
        .sample(Sample::Detail("email", "is required"));
    /// The request line and headers exceed the limit.
    HeadersTooLarge() = row(S::REQUEST_HEADER_FIELDS_TOO_LARGE, "headers_too_large",
        "The headers are too large; send fewer or shorter ones");
    /// The request names no tenant, and its host belongs neither to the cluster nor to a tenant.
    MisdirectedRequest() = row(S::MISDIRECTED_REQUEST, "misdirected_request",
        "This host serves no tenant; name yours by X-API-Key or X-Tenant-ID");
    /// The body did not arrive in time.
    RequestTimeout() = row(S::REQUEST_TIMEOUT, "request_timeout",
        "The body did not arrive in time; send it again");
    /// The request has no credential, or one of another kind than the endpoint requires.
    AuthenticationRequired(AuthenticationRequired) = row(S::UNAUTHORIZED, "authentication_required",
        "Sign in and send the access token as Authorization: Bearer");
    /// A password, a passkey or the code of a provider is wrong.
    InvalidCredentials(InvalidCredentials, PasskeyPaused) = row(S::UNAUTHORIZED, "invalid_credentials",
        "Invalid credentials")
        .form(None);
    /// The token or key is unknown, expired, revoked or another tenant's.
    InvalidToken(InvalidToken) = row(S::UNAUTHORIZED, "invalid_token",
        "The token is unknown, expired or revoked")
        .rejects_token()
        .form(None);
    /// The single-use token has been used.
    TokenUsed(TokenUsed) = row(S::UNAUTHORIZED, "token_used",
        "The token has already been used; it works only once, and reusing a refresh token revokes its session")
        .rejects_token()
        .form(None);
    /// The code of a second factor is wrong.
    InvalidMfaCode(InvalidMfaCode) = row(S::UNAUTHORIZED, "invalid_mfa_code",
        "Invalid code; enter a new one")
        .form(Some("code"));
    /// The mailed code is wrong, used, expired or beyond a limit.
    InvalidCode(InvalidCode) = row(S::UNAUTHORIZED, "invalid_code",
        "The code is wrong or no longer valid; check it, or request a new one")
        .form(Some("code"));
    /// The session was revoked.
    SessionRevoked(SessionRevoked) = row(S::UNAUTHORIZED, "session_revoked",
        "The session was revoked; sign in again")
        .rejects_token();
    /// The access token or its session has expired.
    SessionExpired(SessionExpired) = row(S::UNAUTHORIZED, "session_expired",
        "The access token has expired; refresh it")
        .rejects_token();
    /// The caller lacks a permission, or the tenant does not allow the action.
    InsufficientPermissions(InsufficientPermissions, SecretReplaced,
        MissingPermission, PredefinedPermission, InvitedAddressDiffers, RegistrationClosed, OwnerRequired, PrivilegeRequired, ServerRequired, ServerFields,
        RestrictedSession, MembershipRequired, AddressRemoved, SelfServiceDisabled, EventOfOtherSession) = row(S::FORBIDDEN, "insufficient_permissions",
        "The caller lacks the required permission");
    /// The request is not open to an impersonated session, or the tenant has not enabled impersonation.
    ImpersonationNotAllowed(ImpersonationNotAllowed, ImpersonationDisabled) = row(S::FORBIDDEN,
        "impersonation_not_allowed", "An impersonated session may not do this")
        .form(None);
    /// The tenant has not granted the feature to the organization.
    FeatureNotEnabled(FeatureNotEnabled) = row(S::FORBIDDEN, "feature_not_enabled",
        "The organization does not have this feature; a server can add it to the field features")
        .form(None);
    /// The session has no second factor, and the action requires one.
    MfaRequired(MfaRequired, StepUpRequired) = row(S::FORBIDDEN, "mfa_required",
        "This action requires a second factor; sign in with one first")
        .form(None);
    /// Members of an organization of the user must sign in by single sign-on.
    SsoRequired(SsoRequired) = row(S::FORBIDDEN, "sso_required",
        "Your organization requires single sign-on; sign in with its identity provider")
        .form(None);
    /// The organization does not allow the client's address.
    IpNotAllowed(IpNotAllowed) = row(S::FORBIDDEN, "ip_not_allowed",
        "The organization does not allow your IP address; use its network, or ask an owner")
        .form(None);
    /// The tenant does not accept email addresses of the domain.
    RegistrationDomainNotAllowed(RegistrationDomainNotAllowed) = row(S::FORBIDDEN, "email_domain_not_allowed",
        "Email addresses of this domain are not accepted; use another address")
        .form(Some("email"));
    /// The key, the token and the header name different tenants.
    TenantMismatch() = row(S::FORBIDDEN, "tenant_mismatch",
        "API key, access token and X-Tenant-ID must name the same tenant");
    /// The last login of the session is too old for the action.
    ReauthenticationRequired(ReauthenticationRequired, SessionTimedOut) = row(
        S::FORBIDDEN, "reauthentication_required",
        "This action requires a recent login; send the password, or sign in again")
        .form(None);
    /// A login, or the setup of single sign-on or SCIM, requires a verified address.
    EmailNotVerified(EmailNotVerified) = row(S::FORBIDDEN, "email_not_verified",
        "The email address is not verified; verify it by a mailed link or through an administrator, then try again")
        .form(None);
    /// An administrator has suspended the account.
    AccountSuspended(AccountSuspended) = row(S::FORBIDDEN, "account_suspended",
        "The account is suspended; ask an administrator")
        .form(None);
    /// The operator has suspended or deleted the tenant.
    TenantSuspended(TenantSuspended) = row(S::FORBIDDEN, "tenant_suspended",
        "The tenant is suspended; ask the operator")
        .form(None);
    /// The account waits for approval.
    ApprovalRequired(ApprovalRequired) = row(S::FORBIDDEN, "approval_required",
        "The account waits for the approval of an administrator")
        .form(None);
    /// The tenant has disabled the login method.
    LoginMethodDisabled(LoginMethodDisabled) = row(S::FORBIDDEN, "login_method_disabled",
        "This login method is disabled; use another one, or see the setting login.methods")
        .form(None);
    /// The account belongs to an LDAP directory, or groups decide the roles of the member.
    ManagedByDirectory(ManagedByDirectory, RolesManagedByGroups) = row(S::FORBIDDEN, "managed_by_directory",
        "A directory manages this account; use its password or a passkey").form(None);
    /// The directory demands another password.
    PasswordExpired(PasswordExpired) = row(S::FORBIDDEN, "password_expired",
        "The password has expired; change it in the directory").form(None);
    /// The application to which a code belongs does not admit the login.
    AccessDenied(AccessDenied) = row(S::FORBIDDEN, "access_denied",
        "The application does not admit this user; check its access rule");
    /// A hook has denied the registration or login.
    DeniedByHook(DeniedByHook) = row(S::FORBIDDEN, "denied_by_hook",
        "The application has denied this; contact its support")
        .form(None);
    /// The resource does not exist, or the caller may not see it.
    ResourceNotFound(NotFound, RoleNotFound) = row(S::NOT_FOUND, "resource_not_found",
        "The requested resource does not exist");
    /// The organization does not exist, or the caller is no member.
    OrganizationNotFound(OrganizationNotFound) = row(S::NOT_FOUND, "organization_not_found",
        "The organization does not exist, or you are not a member");
    /// The path exists, but does not support the method.
    MethodNotAllowed() = row(S::METHOD_NOT_ALLOWED, "method_not_allowed",
        "The path does not support this method; see the Allow header");
    /// Another user already has the email address.
    EmailAlreadyExists(EmailAlreadyExists) = row(S::CONFLICT, "email_already_exists",
        "An account with this email address already exists")
        .form(Some("email"));
    /// Another account has the username, or has had it.
    UsernameTaken(UsernameTaken) = row(S::CONFLICT, "username_taken",
        "This username is taken; choose another one")
        .form(Some("username"));
    /// The email address has an account, whose owner must link the provider.
    AccountLinkRequired(AccountLinkRequired, LinkPaused) = row(S::CONFLICT, "account_link_required",
        "An account with this email address already exists; sign in to it and link the provider there");
    /// No usable token of the provider is stored. The user must link the provider again.
    ReauthorizationRequired(ReauthorizationRequired) = row(S::CONFLICT, "reauthorization_required",
        "The user must authorize access at the provider again");
    /// Another tenant has this id or slug.
    SlugTaken(SlugTaken) = row(S::CONFLICT, "slug_taken",
        "The id or slug is taken; choose another one");
    /// Another group of the tenant has the name.
    NameTaken(NameTaken) = row(S::CONFLICT, "name_taken",
        "Another group has this name; choose another one");
    /// Only its source changes the resource.
    ManagedResource(ManagedResource, ManagedBySource, MfaGroupInUse) = row(S::CONFLICT, "managed_resource",
        "A directory manages this resource; change it there");
    /// The plan of a configuration document deletes resources, or the SAML certificate is active.
    DeletionNotAllowed(SamlCertificateActive) = row(S::CONFLICT, "deletion_not_allowed",
        "The document omits resources of its source; add them, or set allowDelete");
    /// The source has applied a higher revision.
    StaleRevision(StaleRevision) = row(S::CONFLICT, "stale_revision",
        "The source has applied a higher revision; send its latest document");
    /// The LDAP connection has a run in progress.
    RunInProgress(RunInProgress) = row(S::CONFLICT, "run_in_progress",
        "Another run is in progress; wait for its end");
    /// The tenant is already on its way to another shard.
    MoveInProgress(MoveInProgress) = row(S::CONFLICT, "move_in_progress",
        "The tenant is being moved; wait, or cancel that with a move to its present shard");
    /// The replicas of a move's source or target differ.
    ShardDisputed() = row(S::CONFLICT, "shard_disputed",
        "The replicas of a shard differ; see `janua cluster status`, and run `janua cluster repair`");
    /// The cluster has no store for backups, or is passive after a restore.
    BackupsDisabled() = row(S::CONFLICT, "backups_disabled",
        "The cluster has no store for backups; set backup.directory or backup.bucket");
    /// Neither the cluster nor the tenant has a way to deliver mail.
    MailNotConfigured(MailNotConfigured, ClusterMailNotConfigured) = row(S::CONFLICT, "mail_not_configured",
        "No email can be sent, because no mail server is configured; set mail.smtp_url, or the tenant's own delivery")
        .form(None);
    /// `Last-Event-ID` is from before a restore or a recovery of the tenant.
    EpochChanged(EpochChanged) = row(S::BAD_REQUEST, "epoch_changed",
        "The tenant was restored to an earlier state; load your copy again, and start a new stream");
    /// The user is a member of the organization already.
    MemberAlreadyExists(MemberAlreadyExists) = row(S::CONFLICT, "member_already_exists",
        "The user is a member of the organization already")
        .form(Some("email"));
    /// The organization has its maximum number of members.
    MemberLimitReached(MemberLimitReached) = row(S::CONFLICT, "member_limit_reached",
        "The organization has its maximum number of members; remove one, or raise maxMembers")
        .form(None);
    /// The records of the organization or tenant would exceed its storage quota.
    QuotaExceeded(QuotaExceeded, TenantQuotaExceeded, TooManySamlCertificates) = row(S::CONFLICT, "quota_exceeded",
        "The organization has used its storage quota; delete some of its data, or raise storageQuota")
        .form(None);
    /// Another organization has the external id.
    ExternalIdTaken(ExternalIdTaken) = row(S::CONFLICT, "external_id_taken",
        "Another organization has this externalId; find it with GET /organizations?externalId=");
    /// Another user, client or resource server has the identifier.
    IdentifierTaken(IdentifierTaken) = row(S::CONFLICT, "identifier_taken",
        "This externalId, clientId, entityId, identifier, host or callback URL is in use; choose another one");
    /// Passkeys, connections or SAML clients depend on the tenant's domain, or members on that of their organization. The
    /// details have their numbers.
    DomainInUse(DomainInUse, OrganizationDomainInUse) = row(S::CONFLICT, "domain_in_use",
        "Passkeys, connections or SAML clients would stop working; to change the domain anyway, set force, or run `janua tenant set` with --force; a document also needs allowDelete");
    /// The organization would have no owner.
    LastOwner(LastOwner, OwnerNotDeletable, LastOperator) = row(S::CONFLICT, "last_owner",
        "The organization needs an owner; make another member the owner first")
        .form(None);
    /// The directory of the organization manages the membership, the email address and the account.
    MemberProvisioned(ProvisionedMember) = row(S::CONFLICT, "member_provisioned",
        "The directory of the organization manages your membership and your account; ask its administrator")
        .form(None);
    /// Another organization has verified the domain.
    DomainTaken(DomainTaken) = row(S::CONFLICT, "domain_taken",
        "Another organization has verified the domain; remove it there first")
        .form(Some("domain"));
    /// The permission is defined already.
    PermissionAlreadyExists(PermissionAlreadyExists) = row(S::CONFLICT, "permission_already_exists",
        "The permission is defined already; choose another id");
    /// The name is that of a system role, a tenant role, or another role of the organization.
    RoleNameReserved(RoleNameReserved, RoleKeyTaken, RoleNameTaken) = row(S::CONFLICT, "role_name_reserved",
        "A system role or a tenant role has this name; choose another one")
        .form(Some("name"));
    /// Backups are encrypted to another recovery key, or to none.
    RecoveryKeyConflict(RecoveryKeyConflict) = row(S::CONFLICT, "recovery_key_conflict",
        "Backups are encrypted to another recovery key, or no key is set yet");
    /// The provider's account, or another one of that provider, is linked already.
    IdentityAlreadyLinked(IdentityAlreadyLinked, AccountOfColleague) = row(S::CONFLICT, "identity_already_linked",
        "An account of this provider is linked already; unlink it there first");
    /// The login method is the last one of the user.
    LastLoginMethod(LastLoginMethod) = row(S::CONFLICT, "last_login_method",
        "This is the last way to sign in, or a required factor; add another one first")
        .form(None);
    /// The idempotency key was used for another request, or before the migration of the data from Janua 0.3.0 or 0.2.0.
    IdempotencyConflict(IdempotencyConflict) = row(S::CONFLICT, "idempotency_conflict",
        "The Idempotency-Key was already used; another request needs a new one");
    /// The resource does not have the version that the client expects.
    PreconditionFailed(PreconditionFailed) = row(S::PRECONDITION_FAILED, "precondition_failed",
        "The resource has changed; read it again");
    /// The body, or the number of changes that it causes, exceeds the limit.
    PayloadTooLarge(TooManyChanges, TooManyBytes) = row(S::PAYLOAD_TOO_LARGE, "payload_too_large",
        "The body is too large");
    /// The endpoint does not support the media type of the body.
    UnsupportedMediaType() = row(S::UNSUPPORTED_MEDIA_TYPE, "unsupported_media_type",
        "Send the body as Content-Type: application/json");
    /// The organization does not accept email addresses of the domain.
    EmailDomainNotAllowed(DomainNotAllowed, AddressNotManaged, UnverifiedDomain) = row(S::UNPROCESSABLE_ENTITY, "email_domain_not_allowed",
        "The organization does not accept email addresses of this domain; see its allowedDomains")
        .form(Some("email"));
    /// The TXT record that verifies a domain was not found, or `autoJoin` was set for an unverified domain.
    DomainNotVerified(DomainNotVerified) = row(S::UNPROCESSABLE_ENTITY, "domain_not_verified",
        "The domain is not verified; create its TXT record from txtName and txtValue, wait a few minutes, and verify the domain")
        .form(Some("domain"));
    /// The provider sent no email address, and an account requires one.
    EmailRequired(EmailRequired) = row(S::UNPROCESSABLE_ENTITY, "email_required",
        "The provider sent no email address; allow it to, or sign up another way");
    /// The password is too easy to guess.
    WeakPassword(WeakPassword) = row(S::UNPROCESSABLE_ENTITY, "weak_password",
        "Choose a password that is harder to guess")
        .sample(Sample::Detail("password", "must have at least 8 characters"));
    /// The password appeared in a data breach.
    PasswordBreached(PasswordBreached) = row(S::UNPROCESSABLE_ENTITY, "password_breached",
        "This password appeared in a data breach; choose another one")
        .sample(Sample::Detail("password", "appeared in a data breach"))
        .form(Some("password"));
    /// Too many failed attempts.
    AccountLocked(AccountLocked) = row(S::LOCKED, "account_locked",
        "Too many failed attempts; wait, or reset the password")
        .sample(Sample::RetryAfter(900))
        .form(None);
    /// The request needs a proof of work.
    ChallengeRequired(ChallengeRequired) = row(S::PRECONDITION_REQUIRED, "challenge_required",
        "Solve error.challenge, and repeat the request with the payload as X-Janua-Proof")
        .form(None);
    /// Too many requests.
    RateLimitExceeded(LimitReached) = row(S::TOO_MANY_REQUESTS, "rate_limit_exceeded",
        "Too many requests. Please try again later.")
        .sample(Sample::RetryAfter(60))
        .form(None);
    /// A bug, or damaged data.
    InternalError() = row(S::INTERNAL_SERVER_ERROR, "internal_error",
        "Internal error; the request id helps the operator to find the cause");
    /// The node is overloaded, has no quorum, or is stopping.
    ServiceUnavailable(
        Stale, WidensAccess, AlreadyExists, OutboxFull, TenantMoving, Recovering, VersionNotAgreed,
        NodeTooOld, NodeNameTaken, SessionStillValid, SigningKeyAlreadyRotated,
        PasswordAlreadyMigrated, LdapRunEnded, UserCodeTaken, RequestRestarted, NameServerFailed
    ) = row(S::SERVICE_UNAVAILABLE, "service_unavailable",
        "Temporarily unavailable; try again")
        .sample(Sample::RetryAfter(1));
    /// A hook has given no valid response.
    HookFailed(HookFailed, DecisionRequired) = row(S::SERVICE_UNAVAILABLE, "hook_failed",
        "A hook of the application has failed; try again")
        .form(None)
        .sample(Sample::RetryAfter(1));
    /// The disk of a node has only its reserve left.
    InsufficientStorage(InsufficientStorage) = row(S::INSUFFICIENT_STORAGE, "insufficient_storage",
        "The server has no disk space for this change; the operator finds the disk with janua cluster status")
        .form(None);
}

/// Returns the message of a rejection that shares its code with others, if it has its own.
pub(super) fn own_message(rejection: &Rejection) -> Option<Cow<'static, str>> {
    let message = match rejection {
        Rejection::MissingPermission(permission) => {
            return Some(format!("The caller needs the permission {permission}").into());
        }
        Rejection::ManagedBySource(source) => {
            let reason = format!("The configuration document of the source \"{source}\"");
            return Some(format!("{reason} manages this; change it there").into());
        }
        Rejection::StaleRevision { given, applied } => {
            let reason = format!("The source has applied revision {applied}");
            let given = if *given == 0 { "none".into() } else { given.to_string() };
            return Some(format!("{reason}, and this document has {given}; raise it").into());
        }
        Rejection::FeatureNotEnabled(any_of) => {
            let names: Vec<_> = any_of.iter().map(|feature| feature.name()).collect();
            let rule = format!("The organization needs the feature {}", names.join(" or "));
            return Some(format!("{rule}; a server can add it to the field features").into());
        }
        Rejection::StepUpRequired => {
            "This change requires a recent code or passkey; send one to POST /users/me/mfa/step-up, or ask support to remove lost factors"
        }
        Rejection::MfaGroupInUse => {
            "login.mfaGroupIds applies to this group, or to one of this connection; change that setting or memberOf first"
        }
        Rejection::PasskeyPaused => {
            "This passkey is paused since a reset; sign in with another method, and use the passkey once as a second factor or for a step-up"
        }
        Rejection::LinkPaused => {
            "This link is paused since a reset of the password; sign in with the password, and link the account again"
        }
        Rejection::AccountOfColleague => {
            "This work account has another email address; if it is yours, change your address to it first"
        }
        Rejection::OrganizationDomainInUse => {
            "Members or ssoRequired still use this domain; move the members to another verified domain first, or set force"
        }
        Rejection::TooManyChanges => {
            let limit = format!("A request changes at most {MAX_CHANGES} records and events");
            return Some(format!("{limit}; send the changes in several requests").into());
        }
        Rejection::TooManyBytes => {
            let read = MAX_READ_BYTES >> 20;
            let reply = MAX_REPLY_BYTES >> 20;
            let limit =
                format!("A change reads at most {read} MiB and returns at most {reply} MiB");
            return Some(format!("{limit}; send smaller requests").into());
        }
        Rejection::TenantQuotaExceeded => {
            "The tenant has used its storage quota; its backend can delete users, and the operator can raise storageQuota"
        }
        Rejection::TooManyGroups => {
            "A user has at most 200 groups, and a tenant 10,000; remove another one first"
        }
        Rejection::TooManySamlCertificates => "The tenant has 10 certificates; delete one",
        Rejection::SamlCertificateActive => "Activate another certificate first",
        Rejection::GroupNameReserved => "The name of a group must not begin with org_",
        Rejection::KeyTaken => "A given key or secret is not available; generate another one",
        Rejection::TooMany => "The maximum number is reached; remove another one first",
        Rejection::PredefinedPermission => "This permission is built in; it cannot be changed",
        Rejection::RoleKeyTaken => "Another tenant role has this key; choose another one",
        Rejection::NameServerFailed => {
            "The name server of the domain does not answer, so its TXT record cannot be read; check the DNS of the domain, and verify it again"
        }
        Rejection::RoleNameTaken => {
            "Another role of the organization has this name; choose another one"
        }
        Rejection::ClusterMailNotConfigured => {
            "The invitation needs the mail server of the cluster, and there is none; ask the operator to set mail.smtp_url, or to invite this person and pass the link on"
        }
        Rejection::RoleNotFound => "The organization has no such role; see GET /roles",
        Rejection::RolesManagedByGroups => {
            "Groups decide the roles and permissions of this member; change the member's groups in the directory or at the identity provider, or change the role mapping"
        }
        Rejection::MappingGivesOwner(_) => {
            "A role mapping cannot give the role owner; an owner or your backend appoints each owner"
        }
        Rejection::RoleBelowDefault(_) => {
            "Groups only add to the default role, so a lower role would have no effect; choose a lower defaultRole"
        }
        Rejection::AddressNotManaged => {
            "The identity provider must send a verified address of the organization's domains; verify the domain first"
        }
        Rejection::InvitedAddressDiffers => {
            "The invitation is for another email address; sign in with that one"
        }
        Rejection::UnverifiedDomain => {
            "The address is in no verified domain of the organization; verify the domain, or invite the person"
        }
        Rejection::RegistrationClosed => {
            "The tenant accepts no new accounts; see its setting registration"
        }
        Rejection::SelfServiceDisabled => {
            "Only an administrator can make this change; see the tenant's setting account"
        }
        Rejection::OwnerRequired => "Only an owner of the organization or your backend may do this",
        Rejection::PrivilegeRequired => {
            "The role owner and the field features need a privileged key, such as one with users:write"
        }
        Rejection::ServerFields => {
            "Only a server sets externalId, metadata, features, storageQuota and maxMembers; omit them, or send a secret key and no access token"
        }
        Rejection::ServerRequired => {
            "Only a server may do this; send a secret key as X-API-Key, and no access token"
        }
        Rejection::ImpersonationDisabled => {
            "Switch on the tenant setting impersonation.enabled first"
        }
        Rejection::RestrictedSession => {
            "This session comes from the identity provider of one organization and acts only there; sign in another way"
        }
        Rejection::MembershipRequired => {
            "Only members can use the identity provider of this organization; ask for an invitation"
        }
        Rejection::EventOfOtherSession => {
            "An application's key records events only for the user and the organization of its own session; use a secret key with audit:write for others"
        }
        Rejection::AddressRemoved => {
            "This email address was removed from the organization; ask for an invitation"
        }
        Rejection::LimitReached {
            level: Some(Level { bucket: Bucket::AccountChanges, .. }),
            ..
        } => {
            "The account has made too many changes; try again later, or raise limits.account_changes"
        }
        Rejection::LimitReached {
            level: Some(Level { bucket: Bucket::NetworkChanges, .. }),
            ..
        } => {
            "This IP address has used its daily budget of changes and logins; try again later, or raise limits.account_changes"
        }
        Rejection::LimitReached {
            level: Some(Level { bucket: Bucket::OrganizationChanges, .. }),
            ..
        } => {
            "The organization has made too many changes; try again later, or raise its storageQuota"
        }
        Rejection::SessionTimedOut => {
            "The session was inactive for longer than the organization allows; sign in again"
        }
        Rejection::LastOperator => {
            "The cluster needs an operator who can sign in; give another administrator the role first"
        }
        Rejection::OwnerNotDeletable => {
            "A directory cannot delete an owner; deactivate the user, or change the role first"
        }
        _ => return None,
    };
    Some(message.into())
}
