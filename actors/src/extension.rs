//! Extensions: large capabilities in crates of their own. The core reaches their actors only through [`Extension`].
//!
//! The use cases of an extension work on a [`TenantRef`], like those of the core. They read its
//! shard and propose commands to it.

use crate::request::administrators::Administrators;
use std::any::Any;
use std::sync::Arc;

use futures::future::BoxFuture;
use janua_base::error::StorageError;
use janua_base::ids::UserId;
use janua_base::records::Records;
use janua_base::timestamp::Timestamp;
use janua_services::hashing::Plaintext;
use janua_state::frame::decision::{Decision, Occasion, Question};
use janua_state::frame::effect::Effect;
use janua_state::frame::view::View;
use janua_state::identity::users::LdapIdentity;
use ractor::{ActorCell, SpawnErr};

use crate::error::RequestError;
use crate::request::context::Context;
use crate::runtime::LocalNode;
use crate::settings::Settings;
use crate::tenant::{Permit, TenantRef};

/// The state of an extension on one node, and the root of its actors.
pub trait Extension: Any + Send + Sync {
    /// Name of the extension in logs and metrics.
    fn name(&self) -> &'static str;

    /// Starts the root actor as a child of `supervisor`, which starts it again after a failure. An offline node never
    /// starts it. Returns `None` if the extension has no actors.
    fn start(
        self: Arc<Self>,
        _node: Arc<LocalNode>,
        _supervisor: ActorCell,
    ) -> Option<BoxFuture<'static, Result<ActorCell, SpawnErr>>> {
        None
    }

    /// Receives the effects of each batch that a replica on this node has applied. It must not block.
    fn notify(&self, _effects: &[Effect]) {}

    /// Returns the job of the record with this key, if the record is a timer of the extension that is due.
    ///
    /// A timer is a record that expires. The shard's leader starts the job after it has committed the expiry.
    /// The job is lost if the node stops. A timer that must not be lost sets itself again when it expires.
    fn timer_job(
        &self,
        _node: &Arc<LocalNode>,
        _records: &dyn Records,
        _key: &[u8],
        _now: Timestamp,
    ) -> Result<Option<BoxFuture<'static, ()>>, RequestError> {
        Ok(None)
    }

    /// Rejects new settings of a tenant that conflict with the extension's records. The error names the setting.
    fn check_settings(&self, _view: &View<'_>, _settings: &Settings) -> Result<(), RequestError> {
        Ok(())
    }

    /// Counts the resources that stop working when the tenant's issuer changes. Each count has the name of its detail
    /// in the rejection `DomainInUse`.
    fn count_issuer_dependents(
        &self,
        _view: &View<'_>,
    ) -> Result<Vec<(&'static str, usize)>, RequestError> {
        Ok(Vec::new())
    }

    /// Continues unfinished work. Each node calls it periodically, when it maintains its tenants.
    fn maintain<'a>(&'a self, _node: &'a Arc<LocalNode>) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }

    /// The accounts of administrators, if the extension has them.
    fn administrators(&self) -> Option<&dyn Administrators> {
        None
    }

    /// The source of decisions about registrations and logins, if the extension has it.
    fn decision_source(&self) -> Option<&dyn DecisionSource> {
        None
    }

    /// The verifier of passwords that another server stores, if the extension has one.
    fn password_verifier(&self) -> Option<&dyn PasswordVerifier> {
        None
    }

    /// The access to LDAP directories, if the extension has it.
    fn directory(&self) -> Option<&dyn Directory> {
        None
    }

    /// Returns the client whose request waits for a hosted login, if the extension has issued `pending`.
    fn waiting_client<'a>(
        &'a self,
        _tenant: &'a TenantRef,
        _pending: &'a str,
    ) -> BoxFuture<'a, Result<Option<WaitingClient>, RequestError>> {
        Box::pin(async { Ok(None) })
    }

    /// Writes buffered state before the node stops.
    fn flush<'a>(&'a self, _node: &'a LocalNode) -> BoxFuture<'a, ()> {
        Box::pin(async {})
    }
}

/// A client whose request waits for a hosted login.
#[derive(Debug)]
pub struct WaitingClient {
    /// The `client_id`.
    pub id: String,
    /// The name, unless a stranger has chosen it.
    pub name: Option<String>,
}

impl WaitingClient {
    /// Finds the client of a pending request.
    pub async fn of(
        tenant: &TenantRef,
        pending: Option<&str>,
    ) -> Result<Option<Self>, RequestError> {
        let Some(pending) = pending else { return Ok(None) };
        for extension in tenant.node().extensions() {
            if let Some(client) = extension.waiting_client(tenant, pending).await? {
                return Ok(Some(client));
            }
        }
        Ok(None)
    }
}

/// The source of the decisions that `apply` demands.
pub trait DecisionSource: Send + Sync {
    /// The occasions that need a decision in every tenant, because this node has a handler for them.
    fn embedded(&self) -> Vec<Occasion>;

    /// Obtains a decision.
    fn decide<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        question: &'a Question,
    ) -> BoxFuture<'a, Result<Decision, RequestError>>;
}

/// A verifier of passwords that another server stores.
pub trait PasswordVerifier: Send + Sync {
    /// Verifies the password of a login after the lockout check. It creates the account if necessary.
    ///
    /// It counts the attempt in the lockout `counter`. A wrong password is
    /// [`InvalidCredentials`](janua_state::frame::command::Rejection::InvalidCredentials), and is counted already.
    fn verify<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        email: &'a str,
        counter: &'a str,
        password: &'a Plaintext,
    ) -> BoxFuture<'a, Result<ExternalPassword, RequestError>>;
}

/// The result of a [`PasswordVerifier`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExternalPassword {
    /// The verifier is not responsible for the email address.
    Unknown,
    /// The login continues for this user and this generation of the password.
    Correct { user: UserId, generation: u32 },
}

/// The LDAP directories of tenants. They come before a [`PasswordVerifier`].
///
/// Decision: an implementation applies the lockout itself, because only its LDAP search shows which account a
/// login name belongs to. A wrong password returns
/// [`InvalidCredentials`](janua_state::frame::command::Rejection::InvalidCredentials), and the caller must
/// not count it again.
pub trait Directory: Send + Sync {
    /// True if the tenant has an enabled connection.
    fn is_in_use(&self, view: &View<'_>) -> Result<bool, StorageError>;

    /// True if a disabled connection has accounts. Any unknown name may belong to one of them.
    fn has_disabled_accounts(&self, view: &View<'_>) -> Result<bool, StorageError>;

    /// Verifies the password of the entry with a name, and creates or updates its account.
    /// `has_fallback` is true if a hook receives the password of a name without an entry.
    fn log_in<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        name: &'a str,
        password: &'a Plaintext,
        has_fallback: bool,
    ) -> BoxFuture<'a, Result<DirectoryLogin, RequestError>>;

    /// Verifies the current password of an account, within the lockout `counter`.
    fn verify<'a>(
        &'a self,
        tenant: &'a TenantRef,
        context: &'a Context,
        identity: &'a LdapIdentity,
        counter: &'a str,
        password: &'a Plaintext,
    ) -> BoxFuture<'a, Result<Permit, RequestError>>;

    /// Updates an account before a login with a passkey. Rejects a disabled or missing entry.
    fn refresh<'a>(
        &'a self,
        tenant: &'a TenantRef,
        identity: &'a LdapIdentity,
    ) -> BoxFuture<'a, Result<(), RequestError>>;
}

/// The result of a login at the directories of a tenant.
pub enum DirectoryLogin {
    /// All directories have responded, and none has an entry with the name.
    NoEntry,
    /// The name identifies several entries, or an excluded one. No password is correct.
    Ambiguous,
    /// The login continues for this user and this generation of the password.
    Correct { user: UserId, generation: u32, permit: Permit },
}

/// Creates the state of an extension for a node that starts.
pub type ExtensionFactory =
    Box<dyn FnOnce(&LocalNode) -> Result<Arc<dyn Extension>, RequestError> + Send + Sync>;

impl LocalNode {
    pub(crate) fn create_extensions(
        &self,
        factories: Vec<ExtensionFactory>,
    ) -> Result<(), RequestError> {
        let extensions =
            factories.into_iter().map(|create| create(self)).collect::<Result<_, _>>()?;
        self.extensions.get_or_init(|| extensions);
        Ok(())
    }

    /// The registered extensions.
    pub fn extensions(&self) -> &[Arc<dyn Extension>] {
        self.extensions.get().map_or(&[], Vec::as_slice)
    }

    /// The access to LDAP directories. Fails if the program lacks that extension.
    pub fn directory(&self) -> Result<&dyn Directory, RequestError> {
        let found = self.extensions().iter().find_map(|extension| extension.directory());
        found.ok_or_else(|| RequestError::unavailable("LDAP is not registered"))
    }

    /// True if a tenant has an enabled LDAP connection.
    pub fn has_directory(&self, view: &View<'_>) -> Result<bool, StorageError> {
        self.directory().map_or(Ok(false), |directory| directory.is_in_use(view))
    }

    /// The extension of this type. Fails if the program has not passed it to the runtime.
    pub fn extension<E: Extension>(&self) -> Result<Arc<E>, RequestError> {
        let found = self.extensions().iter().find(|&one| (&**one as &dyn Any).is::<E>());
        let found = found.and_then(|extension| {
            let extension: Arc<dyn Any + Send + Sync> = extension.clone();
            extension.downcast().ok()
        });
        found.ok_or_else(|| {
            RequestError::unavailable(format!("{} is not registered", std::any::type_name::<E>()))
        })
    }
}
