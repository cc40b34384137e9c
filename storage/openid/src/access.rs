//! The scopes and the resource that a client may obtain, and the reasons to deny a token request.

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_state::frame::command::{ApplyError, Reply};
use janua_state::frame::view::View;
use janua_state::identity::organizations::Organization;
use serde::{Deserialize, Serialize};

use crate::{Client, GrantType, ResourceServer, ResourceServerId, same_identifier};

/// Maximum length of the claim `scope`, in bytes.
const MAX_SCOPE_BYTES: usize = 4096;

/// The scopes that belong to no resource server.
pub mod scopes {
    pub const OPENID: &str = "openid";
    pub const PROFILE: &str = "profile";
    pub const EMAIL: &str = "email";
    pub const PHONE: &str = "phone";
    pub const OFFLINE_ACCESS: &str = "offline_access";
    pub const ORGANIZATION: &str = "organization";
    pub const GROUPS: &str = "groups";

    /// All of them.
    pub const STANDARD: [&str; 7] =
        [OPENID, PROFILE, EMAIL, PHONE, OFFLINE_ACCESS, ORGANIZATION, GROUPS];
}

/// Scopes, and the resource server for which they are valid.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Access {
    pub scopes: Vec<String>,
    pub resource: Option<ResourceServerId>,
}

impl Access {
    /// True if a scope is included.
    pub fn has(&self, scope: &str) -> bool {
        self.scopes.iter().any(|own| own == scope)
    }
}

/// The reason for which a client receives no token. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Denial {
    /// The code or token is unknown, expired or another client's.
    Unknown,
    /// The code or refresh token was used before.
    Reused,
    /// The session, the grant, the membership or the client's access has ended.
    Ended,
    RedirectUri,
    Verifier,
    /// The request lacks a DPoP proof with the key to which the code or token is bound.
    DpopKey,
    /// No scope remains, or a scope is outside the family.
    Scope,
    /// The scopes do not fit into a token.
    ScopeTooLong,
    /// The client may not use the resource, or it is not that of the authorization.
    Target,
    /// The user has not decided about the device yet.
    Pending,
    /// The user has denied the request of the device.
    Refused,
    DeviceCodeExpired,
}

/// The error of a rule of the OpenID provider.
#[derive(Debug, Clone)]
pub enum Failure {
    Denied(Denial),
    Storage(StorageError),
}

impl From<Denial> for Failure {
    fn from(denial: Denial) -> Self {
        Self::Denied(denial)
    }
}

impl From<StorageError> for Failure {
    fn from(error: StorageError) -> Self {
        Self::Storage(error)
    }
}

/// The core rejects only sessions here.
impl From<ApplyError> for Failure {
    fn from(error: ApplyError) -> Self {
        match error {
            ApplyError::Rejected(_) | ApplyError::FailedAttempt(_) => Denial::Ended.into(),
            ApplyError::Storage(error) => error.into(),
        }
    }
}

/// The result of a rule. The changes of a denied command remain, such as the end of a family.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict<T> {
    Accepted(T),
    Denied(Denial),
}

impl<T> Verdict<T> {
    /// Separates a denial from a storage error.
    pub fn of(result: Result<T, Failure>) -> Result<Self, StorageError> {
        match result {
            Ok(accepted) => Ok(Self::Accepted(accepted)),
            Err(Failure::Denied(denial)) => Ok(Self::Denied(denial)),
            Err(Failure::Storage(error)) => Err(error),
        }
    }

    /// Converts a denial into an error.
    pub fn into_result(self) -> Result<T, Denial> {
        match self {
            Self::Accepted(accepted) => Ok(accepted),
            Self::Denied(denial) => Err(denial),
        }
    }
}

impl<T: Reply> Reply for Verdict<T> {
    fn user(&self) -> Option<UserId> {
        match self {
            Self::Accepted(accepted) => accepted.user(),
            Self::Denied(_) => None,
        }
    }
}

/// Rejects an empty list of scopes, and one that does not fit into a token.
fn require_usable(scopes: Vec<String>) -> Result<Vec<String>, Denial> {
    if scopes.is_empty() { Err(Denial::Scope) } else { require_size(scopes) }
}

fn require_size(scopes: Vec<String>) -> Result<Vec<String>, Denial> {
    let bytes: usize = scopes.iter().map(|name| name.len() + 1).sum();
    if bytes > MAX_SCOPE_BYTES + 1 { Err(Denial::ScopeTooLong) } else { Ok(scopes) }
}

/// Keeps the allowed scopes that a `scope` parameter names.
pub(crate) fn select(allowed: Vec<String>, scope: &str) -> Vec<String> {
    let requested: std::collections::BTreeSet<_> = scope.split(' ').collect();
    allowed.into_iter().filter(|name| requested.contains(name.as_str())).collect()
}

/// Rejects a `resource` parameter that names another resource than the authorization.
pub(crate) fn require_same_resource(
    authorized: Option<&ResourceServer>,
    requested: Option<&str>,
) -> Result<(), Denial> {
    let is_same = requested.is_none_or(|requested| {
        authorized.is_some_and(|server| same_identifier(&server.identifier, requested))
    });
    if is_same { Ok(()) } else { Err(Denial::Target) }
}

impl Client {
    /// The scopes of a resource server that the client may use; `None` if it may not use the server.
    pub fn scopes_at(&self, server: &ResourceServer) -> Option<Vec<String>> {
        let names = server.scopes.iter().map(|scope| scope.name.clone());
        if self.is_self_registered() && server.allows_self_registered {
            return Some(names.collect());
        }
        let listed = self.settings.resources.iter().find(|one| one.server == server.id)?;
        Some(names.filter(|name| listed.scopes.contains(name)).collect())
    }

    /// All scopes that the client may obtain from a user, with or without a resource server.
    pub(crate) fn allowed_scopes(&self, server: Option<&ResourceServer>) -> Vec<String> {
        let standard = scopes::STANDARD.into_iter().filter(|scope| {
            *scope != scopes::OFFLINE_ACCESS || self.allows(GrantType::RefreshToken)
        });
        let of_server = server.and_then(|server| self.scopes_at(server)).unwrap_or_default();
        standard.map(String::from).chain(of_server).collect()
    }

    /// Resolves the parameters `scope` and `resource` of a request to a user.
    pub fn access(
        &self,
        view: &View<'_>,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<Access, Failure> {
        let target = resource.map(|identifier| self.target(view, identifier)).transpose()?;
        let (server, of_server) = target.unzip();
        let scopes = match (scope, of_server) {
            (Some(scope), _) => select(self.allowed_scopes(server.as_ref()), scope),
            (None, Some(all)) if !all.is_empty() => all,
            (None, _) => vec![scopes::OPENID.into()],
        };
        let scopes = require_usable(scopes)?;
        Ok(Access { scopes, resource: server.map(|server| server.id) })
    }

    /// Resolves the parameters `scope` and `resource` of a request with client credentials.
    pub fn own_access(
        &self,
        view: &View<'_>,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<(ResourceServer, Vec<String>), Failure> {
        if let Some(organization) = self.settings.organization {
            view.get::<Organization>(organization)?.ok_or(Denial::Ended)?;
        }
        let (server, allowed) = match (resource, &*self.existing_resources(view)?) {
            (Some(identifier), _) => self.target(view, identifier)?,
            (None, [only]) => self.target(view, &only.identifier)?,
            (None, _) => return Err(Denial::Target.into()),
        };
        let scopes = match scope {
            Some(scope) => require_usable(select(allowed, scope))?,
            None => require_size(allowed)?,
        };
        Ok((server, scopes))
    }

    /// The client's resources, without the servers and scopes that were deleted since.
    pub fn existing_resources(
        &self,
        view: &View<'_>,
    ) -> Result<Vec<crate::ClientResource>, StorageError> {
        let mut existing = Vec::new();
        for mut resource in self.settings.resources.iter().cloned() {
            if let Some(server) = view.get::<ResourceServer>(resource.server)? {
                resource.scopes.retain(|name| server.has_scope(name));
                existing.push(resource);
            }
        }
        Ok(existing)
    }

    /// Finds a resource server that the client may use, with the allowed scopes.
    fn target(
        &self,
        view: &View<'_>,
        identifier: &str,
    ) -> Result<(ResourceServer, Vec<String>), Failure> {
        let server = ResourceServer::find(view, identifier)?.ok_or(Denial::Target)?;
        let scopes = self.scopes_at(&server).ok_or(Denial::Target)?;
        Ok((server, scopes))
    }
}
