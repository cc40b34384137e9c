//! Access level of an endpoint.

use janua_state::frame::administrator::Role;
use janua_state::frame::permission::Permission;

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
