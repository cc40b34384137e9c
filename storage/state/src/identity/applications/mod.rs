//! Applications with an SDK: clients whose users hold ordinary sessions.
//!
//! An extension owns the clients. It publishes each such client as an [`Application`], and judges its users through
//! [`ApplicationRules`].

mod keys;
pub(super) mod records;
mod sessions;

use std::net::IpAddr;
use std::ops::ControlFlow;

use janua_base::error::StorageError;
use janua_base::ids::{OrganizationId, UserId};
use janua_base::secret::SecretHash;
use janua_base::timestamp::Timestamp;
pub use records::{AdmittedLogin, Application, ApplicationId, ApplicationRef};

pub use self::keys::ApplicationSecret;
use crate::frame::capability::{Capability, JobType, RecordType};
use crate::frame::command::{ApplyError, Rejection};
use crate::frame::context::ApplyContext;
use crate::frame::view::View;
use crate::identity::sessions::{Method, Session};
use crate::identity::tenants::claims::ClaimDefinition;
use crate::identity::users::User;

/// Registration of the capability.
pub const CAPABILITY: Capability = Capability {
    records: &[RecordType::of::<Application>(), RecordType::of::<records::ApplicationSession>()],
    jobs: &[JobType::of::<sessions::SessionReview>()],
    ..Capability::EMPTY
};

impl Application {
    /// Creates, changes or removes an application.
    ///
    /// # Errors
    ///
    /// `IdentifierTaken` if another application has the callback.
    pub fn replace(
        context: &mut ApplyContext<'_, '_>,
        former: Option<Self>,
        present: Option<Self>,
    ) -> Result<(), ApplyError> {
        // Each write reloads the tenant's settings on all nodes.
        if former == present {
            return Ok(());
        }
        if let Some(former) = former {
            context.delete::<Self>(SecretHash::of(&former.callback));
        }
        if let Some(present) = present {
            let key = SecretHash::of(&present.callback);
            if context.contains::<Self>(key)? {
                return Err(Rejection::IdentifierTaken.into());
            }
            context.put::<Self>(key, &present)?;
        }
        context.tenant_changed();
        Ok(())
    }
}

/// A condition of a client that a signed-in browser does not meet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AccessStep {
    /// The user can do nothing about it.
    Denied(DenialCause),
    VerifyEmail,
    /// The user must sign in again, with the authenticator app.
    UseSecondFactor,
    /// The user must sign in again, with a passkey.
    UsePasskey,
    /// The user must add an authenticator app or a passkey.
    SetUpFactor,
    SetUpPasskey,
}

/// The cause of a denial, as far as its page tells it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DenialCause {
    Account,
    Network,
    Impersonation,
    ClientDisabled,
}

/// A rule of a client that refuses a user, whatever the login.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ApplicationBlocker {
    ClientDisabled,
    AccessDenied,
    EmailNotVerified,
    /// The user has not set up the required factor.
    MfaRequired,
}

/// The party for which an access key acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyHolder {
    User(UserId),
    /// A user within one organization, with the permissions of the key.
    Member(UserId),
    Organization(OrganizationId),
}

/// A valid personal access key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PersonalKey {
    pub user: UserId,
    pub holder: KeyHolder,
    /// The methods of the login that has created it; `None` if a server has issued it.
    pub methods: Option<Vec<Method>>,
    pub created: Timestamp,
}

/// The access rules of clients. A deleted client admits nobody.
pub trait ApplicationRules: Sync {
    /// Admits the login of a session, or returns the first condition that it does not meet.
    fn admit(
        &self,
        view: &View<'_>,
        application: ApplicationId,
        session: &Session,
        address: Option<IpAddr>,
    ) -> Result<ControlFlow<AccessStep, AdmittedLogin>, StorageError>;

    /// True if the tenant has a client.
    fn has_clients(&self, view: &View<'_>) -> Result<bool, StorageError>;

    /// Makes the keys that a restored tenant has kept the secrets of their applications, and removes those without one.
    fn adopt_keys(&self, context: &mut ApplyContext<'_, '_>) -> Result<(), ApplyError>;

    /// Writes the event of a login that [`Self::admit`] refuses.
    fn record_denial(
        &self,
        context: &mut ApplyContext<'_, '_>,
        application: ApplicationId,
        session: &Session,
        address: Option<IpAddr>,
    ) -> Result<(), StorageError>;

    /// True if the application still admits a login. `user` is the account, if the caller has read it.
    fn still_admits(
        &self,
        view: &View<'_>,
        login: &AdmittedLogin,
        session: &Session,
        user: Option<&User>,
    ) -> Result<bool, StorageError>;

    /// True if the application admits a request with an access key from this IP address. `methods` are those of the
    /// login that has created the key; `None` if the backend has.
    fn admits_key(
        &self,
        view: &View<'_>,
        application: ApplicationId,
        holder: KeyHolder,
        methods: Option<&[Method]>,
        address: Option<IpAddr>,
    ) -> Result<bool, StorageError>;

    /// Lists the `homeUrl` of each enabled client of any kind. Only servers set it.
    fn home_urls(&self, view: &View<'_>) -> Result<Vec<String>, StorageError>;

    /// Reads the custom claims of an application.
    fn claims(
        &self,
        view: &View<'_>,
        application: ApplicationId,
    ) -> Result<Vec<ClaimDefinition>, StorageError>;

    /// Lists the rules by which a client of any kind refuses a user; `None` if no client has this id or `clientId`.
    fn blockers(
        &self,
        view: &View<'_>,
        client_id: &str,
        user: &User,
    ) -> Result<Option<Vec<ApplicationBlocker>>, StorageError>;
}
