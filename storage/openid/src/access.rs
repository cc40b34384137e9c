//! The scopes and the resource that a client may obtain, and the reasons to deny a token request.

use std::collections::{BTreeMap, BTreeSet};

use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::secret::SecretHash;
use janua_state::frame::command::{ApplyError, Reply};
use janua_state::frame::view::View;
use janua_state::identity::organizations::Organization;
use serde::{Deserialize, Serialize};

use crate::resource::OpenScope;
use crate::{Client, GrantType, ResourceServer, ResourceServerId, same_identifier};

/// Maximum length of the claim `scope`, in bytes.
const MAX_SCOPE_BYTES: usize = 4096;

/// Maximum number of scopes of a request that can select its resource. Each may cost a read.
const MAX_SELECTING_SCOPES: usize = 200;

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
    /// The user has denied the request of the device, or an acting client does not admit the user.
    Refused,
    DeviceCodeExpired,
    /// The scopes select different resource servers.
    SeveralResources,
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
pub(crate) fn require_usable(scopes: Vec<String>) -> Result<Vec<String>, Denial> {
    if scopes.is_empty() { Err(Denial::Scope) } else { require_size(scopes) }
}

pub(crate) fn require_size(scopes: Vec<String>) -> Result<Vec<String>, Denial> {
    let bytes: usize = scopes.iter().map(|name| name.len() + 1).sum();
    if bytes > MAX_SCOPE_BYTES + 1 { Err(Denial::ScopeTooLong) } else { Ok(scopes) }
}

/// Keeps the allowed scopes that a `scope` parameter names.
pub(crate) fn select(allowed: Vec<String>, scope: &str) -> Vec<String> {
    let requested: BTreeSet<_> = scope.split(' ').collect();
    allowed.into_iter().filter(|name| requested.contains(name.as_str())).collect()
}

/// True if a `scope` parameter is empty, or names only standard scopes.
fn is_standard(scope: &str) -> bool {
    scope.split_ascii_whitespace().all(|name| scopes::STANDARD.contains(&name))
}

/// Adds the allowed scopes of a resource server to a `scope` parameter that names only standard scopes. MCP clients
/// send such a parameter, or none, if the server announces no scopes.
///
/// Invariant: an unknown scope prevents this. Otherwise a typo in `invoices:read` would grant `invoices:write` too.
fn complete(scope: Option<&str>, allowed: &[String]) -> String {
    let scope = scope.unwrap_or_default();
    if is_standard(scope) { format!("{scope} {}", allowed.join(" ")) } else { scope.into() }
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

    /// True if `deniedScopes` contains a scope.
    pub fn is_denied_scope(&self, scope: &str) -> bool {
        self.settings.denied_scopes.iter().any(|name| name == scope)
    }

    /// The standard scopes that the client may obtain.
    pub(crate) fn standard_scopes(&self) -> impl Iterator<Item = &'static str> {
        scopes::STANDARD.into_iter().filter(move |&scope| {
            !self.is_denied_scope(scope)
                && (scope != scopes::OFFLINE_ACCESS || self.allows(GrantType::RefreshToken))
        })
    }

    /// All scopes that the client may obtain from a user, with or without a resource server.
    pub(crate) fn allowed_scopes(&self, server: Option<&ResourceServer>) -> Vec<String> {
        let of_server = server.and_then(|server| self.scopes_at(server)).unwrap_or_default();
        self.standard_scopes().map(String::from).chain(of_server).collect()
    }

    /// Resolves the parameters `scope` and `resource` of a request to a user.
    pub fn access(
        &self,
        view: &View<'_>,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<Access, Failure> {
        let target = self.requested_target(view, scope, resource)?;
        let requested = match &target {
            Some((_, allowed)) if !allowed.is_empty() => complete(scope, allowed),
            _ => scope.unwrap_or(scopes::OPENID).into(),
        };
        let requested = self.with_default_scopes(&requested);
        let mut server = target.map(|it| it.0);
        if server.is_none() {
            server = self.default_server(view)?;
        }
        let scopes = require_usable(select(self.allowed_scopes(server.as_ref()), &requested))?;
        Ok(Access { scopes, resource: server.map(|server| server.id) })
    }

    /// Resolves the parameters `scope` and `resource` of a request with client credentials.
    ///
    /// A client without any resource receives no scope. Libraries send those of a login too, which are ignored.
    pub fn own_access(
        &self,
        view: &View<'_>,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<(Option<ResourceServer>, Vec<String>), Failure> {
        if let Some(organization) = self.settings.organization {
            view.get::<Organization>(organization)?.ok_or(Denial::Ended)?;
        }
        if self.settings.resources.is_empty() && resource.is_none() {
            if !is_standard(scope.unwrap_or_default()) {
                return Err(Denial::Scope.into());
            }
            return Ok((None, Vec::new()));
        }
        let (server, allowed) = match self.requested_target(view, scope, resource)? {
            Some(target) => target,
            None => match &*self.existing_resources(view)? {
                [only] => self.target(view, &only.identifier)?,
                _ => self.with_scopes(self.default_server(view)?)?,
            },
        };
        let requested = match scope {
            None if self.settings.role_claims.is_none() => {
                return Ok((Some(server), require_size(allowed)?));
            }
            // A service account of Keycloak must request its optional scopes.
            None => return Ok((Some(server), select(allowed, &self.with_default_scopes("")))),
            Some(_) if resource.is_some() => complete(scope, &allowed),
            Some(scope) => scope.into(),
        };
        let scopes = require_usable(select(allowed, &self.with_default_scopes(&requested)))?;
        Ok((Some(server), scopes))
    }

    /// The resource server that a request names, or that its scopes select (RFC 9068 §3).
    fn requested_target(
        &self,
        view: &View<'_>,
        scope: Option<&str>,
        resource: Option<&str>,
    ) -> Result<Option<(ResourceServer, Vec<String>)>, Failure> {
        if let Some(identifier) = resource {
            return self.target(view, identifier).map(Some);
        }
        match self.selected_servers(view, scope.unwrap_or_default())?[..] {
            [] => Ok(None),
            [id] => self.with_scopes(view.get::<ResourceServer>(id)?).map(Some),
            _ => Err(Denial::SeveralResources.into()),
        }
    }

    /// The resource server that the default scopes select.
    fn default_server(&self, view: &View<'_>) -> Result<Option<ResourceServer>, StorageError> {
        match self.selected_servers(view, &self.settings.default_scopes.join(" "))?[..] {
            [id] => view.get::<ResourceServer>(id),
            _ => Ok(None),
        }
    }

    /// The permitted resource servers that have one of these scopes alone.
    fn selected_servers(
        &self,
        view: &View<'_>,
        scope: &str,
    ) -> Result<Vec<ResourceServerId>, StorageError> {
        let names = scope.split(' ').filter(|it| !it.is_empty() && !scopes::STANDARD.contains(it));
        let mut owners: BTreeMap<&str, BTreeSet<ResourceServerId>> =
            names.take(MAX_SELECTING_SCOPES).map(|name| (name, BTreeSet::new())).collect();
        if owners.is_empty() {
            return Ok(Vec::new());
        }
        for resource in self.existing_resources(view)? {
            for name in &resource.scopes {
                if let Some(servers) = owners.get_mut(name.as_str()) {
                    servers.insert(resource.server);
                }
            }
        }
        let mut selected = BTreeSet::new();
        for (name, mut servers) in owners {
            if self.is_self_registered() {
                let open = view.next::<OpenScope>(SecretHash::of(name), None, 2)?;
                servers.extend(open.into_iter().map(|(_, OpenScope(id))| id));
            }
            if servers.len() == 1 {
                selected.extend(servers);
            }
        }
        Ok(selected.into_iter().collect())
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
        self.with_scopes(ResourceServer::find(view, identifier)?)
    }

    fn with_scopes(
        &self,
        server: Option<ResourceServer>,
    ) -> Result<(ResourceServer, Vec<String>), Failure> {
        let server = server.ok_or(Denial::Target)?;
        let scopes = self.scopes_at(&server).ok_or(Denial::Target)?;
        Ok((server, scopes))
    }
}
