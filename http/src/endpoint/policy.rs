//! Access level and rate limit of an endpoint.

use janua_state::frame::administrator::Role;
use janua_state::frame::permission::Permission;

use crate::limits::Bucket;

/// Access level of an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Any caller, for a tenant.
    Public,
    /// Any caller, without a tenant: the endpoint belongs to the service.
    Service,
    /// A user with an active session.
    Session,
    /// The operator token, or an administrator with the role `operator`.
    Operator,
    /// A caller as for `Operator`, or an administrator with at least this role in any tenant. The use case shows and
    /// changes only what belongs to those tenants.
    OperatorOr(Role),
    /// An administrator with a session of the console.
    Administrator,
    /// A caller with this permission. It is a server whose secret key has the scope, the
    /// operator on behalf of the named tenant, or an administrator whose role in it has the permission.
    Permission(&'static Permission),
    /// A caller as for `Permission`, with `tenant:write`. A dry run also accepts `tenant:read`, so the handler decides.
    Server,
    /// A user with an active session, or a caller with this permission for the whole tenant.
    SessionOr(&'static Permission),
    /// A member of the selected organization with this permission, or a caller with the permission for the whole tenant.
    Organization(&'static Permission),
    /// A caller with this permission for the whole tenant, or for the organization that the request selects. A server
    /// need not select one; a user has access to one organization at a time.
    TenantOrOrganization(&'static Permission),
    /// A client that the protocol of the endpoint authenticates.
    Client,
    /// A client of an organization that the protocol of the endpoint authenticates, or a caller as for
    /// `TenantOrOrganization`.
    ClientOr(&'static Permission),
}

impl Access {
    /// The permission that a caller for the whole tenant needs: a server with a secret key, or the operator.
    pub fn tenant_permission(self) -> Option<&'static Permission> {
        match self {
            Self::Permission(permission)
            | Self::SessionOr(permission)
            | Self::Organization(permission)
            | Self::TenantOrOrganization(permission)
            | Self::ClientOr(permission) => Some(permission),
            Self::Public
            | Self::Service
            | Self::Session
            | Self::Operator
            | Self::OperatorOr(_)
            | Self::Administrator
            | Self::Server
            | Self::Client => None,
        }
    }

    /// True if a request concerns one tenant.
    pub fn has_tenant(self) -> bool {
        self != Self::Service && !self.is_of_cluster()
    }

    /// True if only the operator or administrators have access, without a tenant.
    pub fn is_of_cluster(self) -> bool {
        matches!(self, Self::Operator | Self::OperatorOr(_) | Self::Administrator)
    }

    /// True if secret keys may have access, and the operator on behalf of a tenant.
    pub fn allows_servers(self) -> bool {
        self == Self::Server || self.tenant_permission().is_some()
    }

    /// True if administrators may have access.
    pub fn allows_administrators(self) -> bool {
        self.is_of_cluster() || self.allows_servers()
    }

    /// True if users with a session have access.
    pub fn allows_sessions(self) -> bool {
        matches!(self, Self::Session | Self::SessionOr(_)) || self.selects_organization()
    }

    /// True if a request acts in an organization.
    pub fn selects_organization(self) -> bool {
        matches!(self, Self::Organization(_) | Self::TenantOrOrganization(_) | Self::ClientOr(_))
    }
}

/// Rate limit that applies to an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    /// `auth`: the endpoint checks a credential, sends a mail or issues a challenge.
    Authentication,
    /// `sso`: a step of a login through a connection. A whole office signs in from one IP address.
    SingleSignOn,
    /// `api`: all other endpoints.
    Api,
    /// `api`, for a logout or revocation. Beyond the limit, it is 429 only if it fails for another reason as well.
    ///
    /// Invariant: another holder of the credential cannot prevent it. Its writes are bounded by the things that it can
    /// revoke. A handler calls `Call::require_within_limit` before any other work.
    Revocation,
    /// A separate bucket for the clients of a protocol and for secret keys. Other callers count in `api`.
    Clients(&'static Bucket),
    /// The bucket of `Clients`, with the rule of `Revocation`.
    ClientRevocation(&'static Bucket),
    /// No limit: documents and health checks.
    Free,
}

impl Limit {
    /// Name of the limit in messages between nodes.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Authentication => "auth",
            Self::SingleSignOn => "sso",
            Self::Api => "api",
            Self::Revocation => "revocation",
            Self::Clients(bucket) | Self::ClientRevocation(bucket) => bucket.name,
            Self::Free => "free",
        }
    }
}
