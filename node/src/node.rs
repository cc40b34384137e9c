//! The handle of a running node.

use std::fmt;
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::{Arc, Weak};

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use janua_actors::cluster::bootstrap::ClusterSecrets;
use janua_actors::runtime::Runtime;
use janua_base::task;
use janua_http::app::App;
use janua_http::server::Mount;
use janua_storage::secret_file::WrappingKeys;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use crate::api::{Client, Cluster, Tenant};
use crate::backup::RecoveryKey;
use crate::builder::Builder;
use crate::config::{self, Input};
use crate::error::{Error, failed};
use crate::serve::bootstrap::DocumentFile;
use crate::serve::membership::known_secrets;
use crate::serve::{Running, recovery_key};
use crate::service::Service;
use crate::sessions::Sessions;
use crate::temporary::TemporaryNode;
use crate::web::Guard;

/// A running node. The [crate's documentation](crate) has a whole application.
///
/// Dropping it starts the shutdown in the background. If the runtime ends before that has finished, no acknowledged
/// write is lost, but the next start verifies the data.
#[must_use = "the node stops when it is dropped"]
pub struct Node {
    app: Weak<App>,
    runtime: Runtime,
    mount: Mount,
    pub(crate) sessions: Sessions,
    keys: Option<Keys>,
    recovery_key: Shared<BoxFuture<'static, Option<RecoveryKey>>>,
    addresses: (SocketAddr, Option<SocketAddr>),
    document: Option<DocumentFile>,
    inputs: Vec<Input>,
    wrapping: WrappingKeys,
    stop: CancellationToken,
    stopped: Shared<BoxFuture<'static, Result<(), Error>>>,
}

impl Node {
    /// Returns a builder with the default configuration.
    pub fn builder() -> Builder {
        Builder::default()
    }

    /// Starts a node for a test, with the default configuration. [`Builder::temporary`] takes your own.
    ///
    /// # Errors
    ///
    /// No temporary directory can be created.
    pub async fn temporary() -> Result<TemporaryNode, Error> {
        Self::builder().temporary().await
    }

    /// Moves the parts of a node into a task, which stops them on request or after a failure.
    pub(crate) fn spawn(
        running: Running,
        keys: Option<ClusterSecrets>,
        inputs: Vec<Input>,
        wrapping: WrappingKeys,
    ) -> Self {
        let stop = CancellationToken::new();
        let mount = running.server.mount();
        Self {
            app: Arc::downgrade(&running.app),
            runtime: running.runtime.clone(),
            sessions: Sessions::new(mount.clone(), &running.app.settings),
            mount,
            keys: keys.map(Keys),
            recovery_key: std::future::ready(None).boxed().shared(),
            addresses: running.addresses,
            document: DocumentFile::of(&running.config),
            inputs,
            wrapping,
            stop: stop.clone(),
            stopped: {
                let task = task::named("node").spawn(running.run(stop)).continue_on_drop();
                async { task.await.map_err(failed)? }.boxed().shared()
            },
        }
    }

    /// Returns the keys of the cluster, if this start has created it. No later start returns them.
    pub fn keys(&self) -> Option<&Keys> {
        self.keys.as_ref()
    }

    /// Returns the key of [scheduled backups](Builder::backups), if this start has created it. No later start returns it.
    /// **Store it apart from the backups, because nothing else decrypts them.**
    ///
    /// In a cluster that may lack the key, this waits for a quorum.
    pub async fn recovery_key(&self) -> Option<RecoveryKey> {
        self.recovery_key.clone().await
    }

    /// Starts to create the recovery key if it is missing, and waits briefly for the result.
    pub(crate) async fn create_recovery_key(&mut self) {
        let runtime = self.runtime.clone();
        let creation = self.stop.clone().run_until_cancelled_owned(async move {
            if !recovery_key::is_missing(&runtime).await {
                return None;
            }
            let key = RecoveryKey::generate();
            let stored = recovery_key::store(&runtime, &key).await;
            let stored =
                stored.inspect_err(|error| tracing::error!(%error, "no recovery key was created"));
            stored.ok()?.then_some(key)
        });
        let task = task::named("recovery key").spawn(creation);
        self.recovery_key = async { task.await.ok()?? }.boxed().shared();
        drop(timeout(recovery_key::WAIT, self.recovery_key()).await);
    }

    /// Issues a link that creates the first account for the console; `None` if an operator has one. The link works once,
    /// for 30 minutes. Whoever opens it administers the cluster.
    ///
    /// # Errors
    ///
    /// The cluster has no quorum.
    pub async fn setup_link(&self) -> Result<Option<String>, Error> {
        let link = janua_console_actors::issue_first_link(&self.runtime).await.map_err(failed)?;
        Ok(link.map(|link| link.url.expose().to_owned()))
    }

    /// Returns a [`Guard`] that admits users and access keys with a permission in their organization. It applies to the
    /// default tenant; [`Sessions::in_tenant`] selects another.
    ///
    /// # Panics
    ///
    /// The permission is not 1 to 100 of `A-Za-z0-9_.:-`.
    #[track_caller]
    pub fn require(&self, permission: &str) -> Guard {
        self.sessions.require(permission)
    }

    /// Returns a [`Guard`] that admits the members of one of the tenant's groups; see [`Guard::and_group`].
    ///
    /// # Panics
    ///
    /// The name is empty.
    #[track_caller]
    pub fn require_group(&self, group: &str) -> Guard {
        self.sessions.require_group(group)
    }

    /// Returns a [`Guard`] that admits users whose organization has a feature; see [`Guard::and_feature`].
    ///
    /// # Panics
    ///
    /// No feature can have this name.
    #[track_caller]
    pub fn require_feature(&self, feature: &str) -> Guard {
        self.sessions.require_feature(feature)
    }

    /// Returns a [`Guard`] that admits every signed-in user, with or without an organization.
    pub fn require_login(&self) -> Guard {
        self.sessions.require_login()
    }

    /// Returns a [`Guard`] that admits every request. Its handlers can extract `Option<Session>`.
    pub fn allow_anonymous(&self) -> Guard {
        self.sessions.allow_anonymous()
    }

    /// Returns an axum router with Janua's routes. Merge it into yours **after** you have added guards to a whole router,
    /// because the sign-in page must stay open.
    ///
    /// It serves the API, the hosted pages and the console at the path of the [public URL](Builder::public_url). If that
    /// has no path, they are the router's fallback, and your application can have no other. It also adds these routes:
    ///
    /// | route | effect |
    /// |---|---|
    /// | `GET /auth/login` | opens the sign-in page, or the registration with `page=sign-up`. `login_hint` fills in the email address, and `organization` selects one by id or slug |
    /// | `POST /auth/logout` | ends the session |
    /// | `POST /auth/switch?organizationId=…` | selects the organization in which the session acts |
    /// | `GET /auth/session` | returns the user, the organizations and the permissions as JSON |
    /// | `GET /auth/elements.js` | returns the script of the user button and the organization switcher |
    ///
    /// They serve the tenant of your guards, also one from [`Sessions::in_tenant`]. With guards in several tenants, they
    /// serve the default tenant if it has a guard, and otherwise that of the first guard. [`Sessions::router`] names the
    /// tenant instead. A logout ends the browser's session in each tenant that has a guard.
    ///
    /// The first three end at the path in the parameter `returnTo`, by default `/`. These lines add the elements to a page:
    ///
    /// ```html
    /// <script type="module" src="/auth/elements.js"></script>
    /// <janua-organization-switcher></janua-organization-switcher>
    /// <janua-user-button></janua-user-button>
    /// ```
    #[cfg(feature = "axum")]
    pub fn router<S>(&self) -> axum::Router<S> {
        self.sessions.router_of_guards()
    }

    /// Returns the [typed calls](crate::api) of your backend in the tenant with this id or slug. The first tenant is
    /// `default`. For a change that a user requests, prefer [`Session::client`](crate::Session::client).
    pub fn tenant(&self, name: &str) -> Tenant {
        Tenant::new(Client::new(self.mount.clone()).in_tenant(name))
    }

    /// Returns the operator's calls, such as status and backup.
    pub fn cluster(&self) -> Cluster {
        Cluster(Client::new(self.mount.clone()))
    }

    /// Returns the service with the API, the hosted pages and the console, for a server without axum's router. Mount it
    /// at the path of `http.public_url`.
    ///
    /// `Peer` is the extension of a request that contains the address of its connection: in axum,
    /// `ConnectInfo<SocketAddr>`. Rate limits and network rules depend on that address, so a request without the
    /// extension fails with 500. Behind a proxy, also set `http.trusted_proxies`.
    pub fn service<Peer>(&self) -> Service
    where
        Peer: Deref<Target = SocketAddr> + Send + Sync + 'static,
    {
        Service::new(self.mount.clone(), |extensions| Some(extensions.get::<Peer>()?.ip()))
    }

    /// Returns the session check and the guards for the tenant in `tenancy.default_tenant`, else for the tenant `default`.
    pub fn sessions(&self) -> Sessions {
        self.sessions.clone()
    }

    /// Returns `http.listen`, which the status of the cluster shows as the address of this node. With
    /// [`Builder::listen`], it has the port that the node has bound.
    pub fn http_address(&self) -> SocketAddr {
        self.addresses.0
    }

    /// Returns the address of the node's own listener for operators, if `http.admin_listen` is set. The
    /// [service](Self::service) then omits the console, `/admin` and `/metrics`.
    pub fn admin_address(&self) -> Option<SocketAddr> {
        self.addresses.1
    }

    /// Returns the reasons for which `/health/ready` answers 503; none if the node is ready. Most reasons pass by
    /// themselves, as while a new node catches up. Use them for your readiness probe, and do not exit.
    pub fn unready(&self) -> Vec<String> {
        self.app.upgrade().map_or_else(|| vec!["the node has stopped".into()], |app| app.unready())
    }

    /// Reads the configuration files again, and applies `cluster.secret` and `cluster.previous_secret`.
    ///
    /// # Errors
    ///
    /// The configuration is invalid or has no secret, or the node has stopped. The secrets then stay as they are.
    pub fn reload_secrets(&self) -> Result<(), Error> {
        let config = config::load(&self.inputs).map_err(Error::Configuration)?;
        let secrets = known_secrets(&config, &self.wrapping).map_err(failed)?;
        let secrets = secrets.ok_or_else(|| failed("there is no cluster secret to reload"))?;
        let membership = self.app.upgrade().and_then(|app| app.membership().ok().cloned());
        let membership = membership.ok_or_else(|| failed("the node has stopped"))?;
        membership.set_secrets(secrets).map_err(failed)
    }

    /// Stops the node gracefully, and returns when its ports and its data directory are free.
    ///
    /// The node transfers its leaderships. In a cluster, it then reports for `http.shutdown_delay` that it is not ready,
    /// but still serves. It ends event streams, and completes other requests within `http.shutdown_timeout`. Later
    /// requests receive 503.
    ///
    /// # Errors
    ///
    /// The node had already stopped because of a failure.
    pub async fn shutdown(&self) -> Result<(), Error> {
        self.stop.cancel();
        self.stopped.clone().await
    }

    /// Waits for `signal`, and then [stops the node](Self::shutdown).
    ///
    /// # Errors
    ///
    /// Returns at once when the node stops because of a failure, for example because its data is outdated. The
    /// application should then exit, or start a new node. A node that you remove from its cluster keeps running, and
    /// [`unready`](Self::unready) says so.
    pub async fn run_until(&self, signal: impl Future) -> Result<(), Error> {
        tokio::select! {
            stopped = self.stopped.clone() => return stopped,
            _ = signal => {}
        }
        self.shutdown().await
    }

    /// Last step of [`Builder::start`]: applies `bootstrap.configuration`. Requests then no longer wait.
    /// After an error, the node has stopped.
    #[doc(hidden)]
    pub async fn admit_requests(&self) -> Result<(), Error> {
        if let Some(file) = self.document.clone() {
            if let Some(app) = self.app.upgrade() {
                janua_http::server::open_to_nodes(&app, self.runtime.clone());
            }
            let applied = file.apply(self.app.clone(), self.mount.clone(), self.stop.clone()).await;
            if applied.is_err() {
                self.shutdown().await?;
                return applied;
            }
        }
        if let Some(app) = self.app.upgrade() {
            janua_http::server::open(&app, self.runtime.clone());
        }
        Ok(())
    }

    /// Returns the first fault of `bootstrap.configuration` that keeps the node unready.
    #[doc(hidden)]
    pub fn document_fault(&self) -> Option<String> {
        let app = self.app.upgrade()?;
        app.document_problems.get()?.faults.first().cloned()
    }

    /// Returns the actors.
    #[doc(hidden)]
    pub fn runtime(&self) -> &Runtime {
        &self.runtime
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Node").field("http_address", &self.http_address()).finish_non_exhaustive()
    }
}

/// The keys of a new cluster: generated, or taken from `[bootstrap]`. `Debug` does not show them.
#[derive(Debug)]
pub struct Keys(ClusterSecrets);

impl Keys {
    /// Returns the key that identifies the tenant `default`. It is safe in a browser.
    pub fn publishable_key(&self) -> &str {
        self.0.publishable_key.expose()
    }

    /// Returns the key with which servers manage the tenant `default`.
    pub fn secret_key(&self) -> &str {
        self.0.secret_key.expose()
    }

    /// Returns the token for `/admin` and the command line.
    pub fn operator_token(&self) -> &str {
        self.0.operator_token.expose()
    }
}
