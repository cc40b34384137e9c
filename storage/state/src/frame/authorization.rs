//! Authorization of proposals: the principal, and the permission that the request requires.
//!
//! Invariant: a credential authorizes a command only while it is valid. `apply` verifies it again.
//! A request in progress therefore changes nothing after the end of its session or key was
//! acknowledged.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::{ApiKeyId, OrganizationId, SessionId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;
use janua_base::url_source::UrlSource;
use serde::{Deserialize, Serialize};

use crate::frame::administrator::{AdministratorId, Role};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::{Permission, Permissions};
use crate::frame::view::View;
use crate::identity::api_keys::ApiKey;
use crate::identity::organizations::access;
use crate::identity::scim::ScimToken;
use crate::identity::single_sign_on::{SETUP_PERMISSIONS, require_setup_link};
use crate::identity::{organizations, sessions};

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
    /// SCIM client of an organization, with its SCIM token.
    ScimClient { token: SecretHash },
    /// Operator of the cluster.
    Operator,
    /// The cluster itself: a background job, or a step of an operation that spans shards.
    System,
    /// Holder of a link that sets up the single sign-on of an organization, by the hash of its token.
    SetupLink(SecretHash),
    /// Administrator of the console, with the role that the request had on arrival. The session is in shard 0, so `apply`
    /// cannot verify it.
    Administrator { id: AdministratorId, session: SessionId, role: Role, has_recent_login: bool },
}

/// Authorization of a proposal.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authorization {
    pub principal: Principal,
    /// The permission that the request requires, if any.
    pub permission: Option<Permission>,
    /// The organization in which the principal acts, if any.
    pub organization: Option<OrganizationId>,
}

impl From<Principal> for Authorization {
    fn from(principal: Principal) -> Self {
        Self { principal, permission: None, organization: None }
    }
}

impl Principal {
    /// The organization to which the session of a user is restricted.
    pub(crate) fn restriction(
        self,
        view: &View<'_>,
    ) -> Result<Option<OrganizationId>, StorageError> {
        let Self::User { user, session } = self else { return Ok(None) };
        let session = view.get::<sessions::Session>((user, session))?;
        access::restriction(view, user, session.and_then(|session| session.connection))
    }

    /// Name of the principal in events that are not about themselves.
    pub fn name(&self) -> Option<String> {
        match self {
            Self::User { user, .. } => Some(user.to_string()),
            Self::ApiKey { key, .. } => Some(key.to_string()),
            Self::ScimClient { .. } => Some("scim".into()),
            Self::Operator => Some("operator".into()),
            Self::Administrator { id, .. } => Some(id.to_string()),
            Self::SetupLink(_) => Some("setup_link".into()),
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

    /// The source of a URL that the principal sets.
    pub fn url_source(&self) -> UrlSource {
        if self.is_server() { UrlSource::Server } else { UrlSource::Stranger }
    }

    /// The permissions that the principal holds now.
    pub fn permissions(&self, context: &ApplyContext<'_, '_>) -> Result<Permissions, StorageError> {
        Ok(match self {
            Self::ApiKey { secret, .. } => {
                let key: Option<ApiKey> = context.get::<ApiKey>(*secret)?;
                key.map(|key| key.permissions()).unwrap_or_default()
            }
            Self::ScimClient { .. } => ScimToken::permissions(),
            Self::Operator | Self::System => Permissions::all(),
            Self::Administrator { role, .. } => role.permissions(),
            Self::SetupLink(_) => SETUP_PERMISSIONS.iter().cloned().collect(),
            Self::User { .. } | Self::Anonymous => Permissions::default(),
        })
    }
}

impl Authorization {
    /// Verifies the authorization of a read that continues after its request, such as an event stream.
    pub fn verify_read(
        &self,
        view: &View<'_>,
        now: Timestamp,
        address: Option<IpAddr>,
    ) -> Result<(), ApplyError> {
        self.check_with(view, now, |context| {
            context.address = address;
            self.verify(context)?;
            self.require_within_restriction(context)
        })
    }

    /// Runs a check of `apply` on the present records.
    pub fn check_with<T, E>(
        &self,
        view: &View<'_>,
        now: Timestamp,
        check: impl FnOnce(&mut ApplyContext<'_, '_>) -> Result<T, E>,
    ) -> Result<T, E> {
        let mut transaction = Transaction::new(view.records);
        check(&mut ApplyContext::new(&mut transaction, view.tenant, now, self))
    }

    /// Rejects a restricted session that acts outside its organization.
    pub(crate) fn require_within_restriction(
        &self,
        context: &ApplyContext<'_, '_>,
    ) -> Result<(), ApplyError> {
        // In an organization, `verify` has compared it with the restriction.
        if self.organization.is_none() && matches!(self.principal, Principal::User { .. }) {
            let session = context.session()?;
            if access::restriction(&context.view(), session.user, session.connection)?.is_some() {
                return Err(Rejection::RestrictedSession.into());
            }
        }
        Ok(())
    }

    /// Rejects a proposal whose credential has ended or has lost the permission, and one that the organization does not
    /// accept.
    pub(crate) fn verify(&self, context: &ApplyContext<'_, '_>) -> Result<(), ApplyError> {
        match self.principal {
            Principal::User { user, session } => sessions::require_live(context, user, session)?,
            Principal::ApiKey { key, secret } => ApiKey::require_live(context, key, &secret)?,
            Principal::ScimClient { token } => {
                ScimToken::require_live(context, self.organization, token)?;
            }
            Principal::SetupLink(token) => require_setup_link(context, token, self)?,
            Principal::Anonymous
            | Principal::Administrator { .. }
            | Principal::Operator
            | Principal::System => {}
        }
        if let (Some(organization), Principal::User { .. }) = (self.organization, self.principal) {
            let session = context.session()?;
            let request = context.request_of(&session);
            access::authorize(&context.view(), organization, request, self.permission.as_ref())?;
            return Ok(());
        }
        if let Some(organization) = self.organization {
            organizations::find(context, organization)?;
        }
        match &self.permission {
            Some(required) if !self.principal.permissions(context)?.covers(required) => {
                Err(Rejection::InsufficientPermissions.into())
            }
            _ => Ok(()),
        }
    }
}
