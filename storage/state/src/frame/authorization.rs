//! Authorization of proposals: the principal, and the permission that the request requires.

use janua_base::ids::{ApiKeyId, OrganizationId, SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::url_source::UrlSource;
use serde::{Deserialize, Serialize};

use crate::frame::administrator::{AdministratorId, Role};
use crate::frame::capability::registry;
use crate::frame::permission::Permission;

/// Originator of a proposal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Principal {
    /// Client of a public endpoint. The command verifies what the request presents.
    Anonymous,
    /// User with a session.
    User { user: UserId, session: SessionId },
    /// Server with a secret API key.
    ApiKey {
        key: ApiKeyId,
        /// Hash of the secret that was presented. During a rotation, a key has two.
        secret: SecretHash,
    },
    /// Holder of a [registered credential](crate::frame::credential), by its type and the hash of its token.
    Credential { kind: u8, token: SecretHash },
    /// Operator of the cluster.
    Operator,
    /// The cluster itself: a background job, or a step of an operation that spans shards.
    System,
    /// Administrator of the console, with the role that the request had on arrival. The session is in shard 0, so `apply`
    /// cannot verify it.
    Administrator { id: AdministratorId, session: SessionId, role: Role },
}

/// Authorization of a proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorization {
    pub principal: Principal,
    /// Hash of the cookie that has authenticated a user, if any. A session keeps its id when it gains a login or a
    /// factor, but not its cookie.
    pub cookie: Option<SecretHash>,
    /// The permission that the request requires, if any.
    pub permission: Option<Permission>,
    /// The organization in which the principal acts, if any.
    pub organization: Option<OrganizationId>,
}

impl From<Principal> for Authorization {
    fn from(principal: Principal) -> Self {
        Self { principal, cookie: None, permission: None, organization: None }
    }
}

impl Principal {
    /// Name of the principal in events that are not about themselves.
    pub fn name(&self) -> Option<String> {
        match self {
            Self::User { user, .. } => Some(user.to_string()),
            Self::ApiKey { key, .. } => Some(key.to_string()),
            Self::Credential { kind, .. } => {
                registry().credential(*kind).ok().map(|credential| credential.actor.into())
            }
            Self::Operator => Some("operator".into()),
            Self::Administrator { id, .. } => Some(id.to_string()),
            Self::Anonymous | Self::System => None,
        }
    }

    /// True for a party that the tenant trusts: a secret key within its scopes, an administrator within the role, the
    /// operator, or the cluster itself.
    pub fn is_server(&self) -> bool {
        matches!(
            self,
            Self::ApiKey { .. } | Self::Administrator { .. } | Self::Operator | Self::System
        )
    }

    /// True for an operator, and for the cluster itself. Only they act in a suspended tenant.
    pub fn ignores_suspension(&self) -> bool {
        matches!(
            self,
            Self::Operator | Self::Administrator { role: Role::Operator, .. } | Self::System
        )
    }

    /// The source of a URL that the principal sets.
    pub fn url_source(&self) -> UrlSource {
        if self.is_server() { UrlSource::Server } else { UrlSource::Stranger }
    }
}
