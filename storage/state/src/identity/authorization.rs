//! Verification of the authorization of a proposal, and the records of its principal.
//!
//! Invariant: `apply` verifies the session or key of a command again, although the endpoint has done so.
//! Otherwise a request that was already in progress could change data after its revocation was acknowledged.

use std::net::IpAddr;

use janua_base::error::StorageError;
use janua_base::ids::OrganizationId;
use janua_base::timestamp::Timestamp;
use janua_base::transaction::Transaction;

use crate::frame::authorization::{Authorization, Principal};
use crate::frame::capability::registry;
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::permission::Permissions;
use crate::frame::view::View;
use crate::identity::api_keys::ApiKey;
use crate::identity::organizations::access::SessionRequest;
use crate::identity::organizations::{Organization, access};
use crate::identity::sessions::Session;
use crate::identity::users::User;
use crate::identity::{organizations, sessions};

impl Principal {
    /// The organization to which the session of a user is restricted.
    pub(crate) fn restriction(
        self,
        view: &View<'_>,
    ) -> Result<Option<OrganizationId>, StorageError> {
        let Self::User { user, session } = self else { return Ok(None) };
        let session = view.get::<Session>((user, session))?;
        access::restriction(view, user, session.and_then(|session| session.connection))
    }

    /// The permissions that the principal holds now.
    pub fn permissions(&self, context: &ApplyContext<'_, '_>) -> Result<Permissions, StorageError> {
        Ok(match self {
            Self::ApiKey { secret, .. } => {
                let key: Option<ApiKey> = context.get::<ApiKey>(*secret)?;
                key.map(|key| key.permissions()).unwrap_or_default()
            }
            Self::Credential { kind, .. } => {
                registry().credential(*kind)?.permissions.iter().cloned().collect()
            }
            Self::Operator | Self::System => Permissions::all(),
            Self::Administrator { role, .. } => role.permissions(),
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
            Principal::User { user, session } => {
                sessions::require_live(context, user, session, self.cookie)?;
            }
            Principal::ApiKey { key, secret } => ApiKey::require_live(context, key, &secret)?,
            Principal::Credential { kind, token } => {
                (registry().credential(kind)?.verify)(context, token, self)?;
            }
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

impl ApplyContext<'_, '_> {
    /// Rejects a principal other than the backend: a privileged key, an `admin` of the console, or the operator.
    pub fn require_privilege(&self) -> Result<(), ApplyError> {
        let is_backend =
            self.principal.is_server() && self.principal.permissions(self)?.is_privileged();
        if is_backend { Ok(()) } else { Err(Rejection::PrivilegeRequired.into()) }
    }

    /// Rejects a member, and the holder of an organization's credential.
    pub fn require_server(&self) -> Result<(), ApplyError> {
        if self.principal.is_server() { Ok(()) } else { Err(Rejection::ServerRequired.into()) }
    }

    /// Rejects a member who is no owner of the organization of the request. A server passes within its scopes. So does a
    /// registered credential, because only owners and the backend issue one.
    ///
    /// Invariant: no permission replaces the role `owner` here, not even `*`. Whoever changes a domain, a
    /// connection or the directory can sign in as every managed member, and so could become an owner.
    pub fn require_owner(&self) -> Result<(), ApplyError> {
        let is_allowed = match self.principal {
            Principal::User { user, .. } => {
                organizations::member(self, self.organization()?.id, user)?.is_owner()
            }
            principal => principal != Principal::Anonymous,
        };
        if is_allowed { Ok(()) } else { Err(Rejection::OwnerRequired.into()) }
    }

    /// Rejects a current user whose email address is unverified.
    ///
    /// Decision: single sign-on and SCIM wait for the owner's verification. The owner's first login through the
    /// connection would otherwise reset the account, and undo the setup.
    pub fn require_verified_email(&self) -> Result<(), ApplyError> {
        let is_user = matches!(self.principal, Principal::User { .. });
        if is_user && !self.user()?.is_verified() {
            return Err(Rejection::EmailNotVerified.into());
        }
        Ok(())
    }

    /// The record of the current user's session.
    pub fn session(&self) -> Result<Session, ApplyError> {
        Ok(self.get::<Session>(self.user_session()?)?.ok_or(Rejection::SessionRevoked)?)
    }

    /// The current request, as one of this session.
    pub fn request_of<'s>(&self, session: &'s Session) -> SessionRequest<'s> {
        SessionRequest { session, address: self.address, now: self.now }
    }

    /// The organization in which the party acts. The authorization of the proposal has checked that it may.
    pub fn organization(&self) -> Result<Organization, ApplyError> {
        let id = self.organization_id().ok_or(Rejection::OrganizationNotFound)?;
        Ok(self.get::<Organization>(id)?.ok_or(Rejection::OrganizationNotFound)?)
    }

    /// The record of the current user.
    pub fn user(&self) -> Result<User, ApplyError> {
        let (user, _) = self.user_session()?;
        Ok(self.get::<User>(user)?.ok_or(Rejection::NotFound)?)
    }
}
