//! Start of a node: the HTTP server, storage, actors and membership, in this order. `running` stops them.

pub(crate) mod bootstrap;
pub mod data_dir;
mod gauges;
pub mod local_access;
pub mod membership;
mod monitoring;
pub mod permission;
pub mod ports;
pub mod recovery_key;
pub mod rejoin;
mod running;
mod sampling;
mod time_mark;
pub mod wiring;
mod wrapping;

use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use janua_actors::cluster::backup::ClusterBackups;
use janua_actors::cluster::bootstrap::{Bootstrap, ClusterSecrets, cluster_exists};
use janua_actors::gateway::MemberLinks;
use janua_actors::request::context::Context;
use janua_actors::runtime::Runtime;
use janua_base::encryption::Key;
use janua_base::ids::TenantNumber;
use janua_base::secret::{Purpose, Secret};
use janua_base::task;
use janua_engine::files::RealDisk;
use janua_engine::link::Secrets;
use janua_engine::{Claim, Components, Shards};
use janua_hooks_actors::Handlers;
use janua_http::app::{App, Listener};
use janua_http::capability::Capability;
use janua_http::server::RunningServer;
use janua_services::clock::{SharedClock, SystemClock};
use janua_storage::cluster_key::{self, ClusterKeyError};
use janua_storage::membership::node_identity::NodeIdentity;
use janua_storage::membership::{Membership, NodeOptions, TimeAndSeed};
use janua_storage::replication::StateMachine;
use janua_storage::secret_file::WrappingKeys;
use tokio::time::timeout;
use url::Url;

use self::local_access::LocalAccess;
use self::membership::{ClusterPort, Identity};
use self::monitoring::Monitoring;
use self::ports::{Port, Ports};
pub(crate) use self::running::Running;
use crate::builder::Builder;
use crate::config::{self, Config};
use crate::error::{Error, failed};
use crate::node::Node;

/// Timeout for recording the version of a new cluster before it serves requests.
const AGREEMENT_TIMEOUT: Duration = Duration::from_secs(10);

/// Starts a node. Its requests wait until `Node::admit_requests` is called.
pub(crate) async fn start(builder: Builder, config: Config, ports: Ports) -> Result<Node, Error> {
    if let Some(file) = bootstrap::DocumentFile::of(&config) {
        file.check_if_first()?;
    }
    install_crypto_providers();
    let mut settings = wiring::http_settings(&config)?;
    settings.host_application = Url::parse(&settings.public_url)
        .and_then(|url| url.join("/"))
        .ok()
        .filter(|_| ports.public.is_none());
    settings.dev_server_token = builder.dev_server_token;
    if builder.dev_server_token.is_some() {
        let defaults = crate::config::load(&[]).map_err(Error::Configuration)?;
        settings.production_rates = Some(wiring::rates(&defaults));
    }
    settings.has_sample_figures = builder.has_sample_figures;
    let http_address = ports.public.as_ref().map_or(config.http.listen, |port| port.address);
    let admin_address = ports.admin.as_ref().map(|port| port.address);
    let public = ports.public.map(Port::register).transpose()?;
    let admin = ports.admin.map(Port::register).transpose()?;
    let clock = SystemClock::default();
    let node_clock = clock.node();
    let port = ClusterPort::new(
        &config,
        ports.cluster,
        http_address.to_string(),
        builder.replaces,
        clock.node(),
    );
    let clock: SharedClock = Arc::new(clock);
    let token = Secret::new(Purpose::OperatorToken, TenantNumber::CLUSTER, &clock.random());
    settings.local_token = Some(token.hash());
    let shards = Arc::new(OnceLock::new());
    let capabilities = capabilities(&builder);
    let monitoring = Monitoring::new(&config, &clock, builder.metrics, builder.secrets_file);
    let app = App::new(settings, monitoring.services(&shards), capabilities).map_err(failed)?;

    // The server reports liveness from here on.
    let server = RunningServer::start(app.clone(), public, admin)
        .map_err(|error| failed(format!("the listener cannot be served: {error}")))?;
    if let Some(port) = ports.redirect {
        server.listen(port.register()?, Listener::Redirect);
    }
    if let Some(port) = ports.metrics {
        server.listen(port.register()?, Listener::Metrics);
    }
    crate::migration::before_start(&config.node.data_dir).await?;
    let claim = claim(&config, builder.dev_server_token.is_some())?;
    let access = ports.local.as_ref().map(|port| LocalAccess { port: port.address.port(), token });
    if let Some(port) = ports.local {
        server.listen(port.register()?, Listener::Local);
    }
    let wrapping = wiring::wrapping_keys(&config)?;
    let identity = port.identify(&config, &wrapping, &clock).await?;

    // The rest is a task, so that a cancelled start leaves nothing half open: the unused `Node` shuts down.
    let finishing = task::named("node start").spawn(async move {
        let storage = Storage::open(&config, claim, identity, wrapping, http_address).await?;
        shards.get_or_init(|| storage.shards.clone());
        time_mark::load(&config.node.data_dir, &storage.shards, &node_clock);
        let (runtime, keys) =
            storage.start(&config, &app, clock, builder.hooks, builder.is_outbox_read).await?;
        let mut tasks = monitoring.start(&app, &storage.shards);
        tasks.push(time_mark::keep_current(&config.node.data_dir, node_clock).await);
        let running = Running {
            tasks,
            addresses: (http_address, admin_address),
            local_access: access.and_then(|access| access.publish(&config.node.data_dir)),
            shards: storage.shards,
            app,
            server,
            runtime,
            config,
        };
        Ok(Node::spawn(running, keys, builder.inputs, storage.wrapping))
    });
    finishing.continue_on_drop().await.map_err(failed)?
}

/// Selects AWS-LC as the default of `rustls` and `jsonwebtoken`, unless the application has selected one.
///
/// Decision: these defaults are the only process-wide state that the library sets. Janua enables AWS-LC in
/// both crates. If the application enables a second provider and no default is set, both crates panic at
/// their first use, also in the application's own code.
fn install_crypto_providers() {
    rustls::crypto::aws_lc_rs::default_provider().install_default().ok();
    jsonwebtoken::crypto::aws_lc::DEFAULT_PROVIDER.install_default().ok();
}

/// Returns the endpoints that a node with this builder serves.
fn capabilities(builder: &Builder) -> Vec<Capability> {
    let mut capabilities = crate::endpoints();
    if builder.metrics.is_none() {
        for capability in &mut capabilities {
            capability.endpoints.retain(|endpoint| endpoint.path != "/metrics");
        }
    }
    capabilities.push(crate::sessions::capability());
    capabilities.extend(builder.dev_server_token.map(|_| janua_console::dev_server::capability()));
    capabilities
}

/// Locks the data directory, and creates it if it is missing.
fn claim(config: &Config, is_dev_server: bool) -> Result<Claim, Error> {
    let directory = &config.node.data_dir;
    if !is_dev_server && data_dir::is_dev_server(directory) {
        let directory = directory.display();
        return Err(failed(format!(
            "{directory} belongs to a development server, and has its keys in plain text: start it with `janua serve --dev`, or choose another --data-dir"
        )));
    }
    data_dir::make_private(directory)?;
    let claim = Claim::take(&RealDisk, directory).map_err(failed)?;
    // Warnings are logged only now, so that an earlier failure prints nothing but its error.
    for warning in config::warnings(config) {
        tracing::warn!("{warning}");
    }
    if directory.join(data_dir::INCOMPLETE).exists() {
        let directory = directory.display();
        return Err(failed(format!(
            "a restore into {directory} is incomplete: empty the directory and restore again, or run `janua cluster recover` again if that was interrupted"
        )));
    }
    Ok(claim)
}

/// An open data directory.
struct Storage {
    shards: Arc<Shards>,
    wrapping: WrappingKeys,
    /// `None` for the founder of a cluster.
    identity: Option<NodeIdentity>,
    secrets: Secrets,
    http_address: SocketAddr,
}

impl Storage {
    async fn open(
        config: &Config,
        claim: Claim,
        identity: Identity,
        wrapping: WrappingKeys,
        http_address: SocketAddr,
    ) -> Result<Self, Error> {
        let options = wiring::storage_options(config, identity.node_identity.as_ref());
        let secrets = identity.cluster_listener.secrets.clone();
        let components = Components {
            claim: Some(claim),
            cluster: Some(identity.cluster_listener),
            ..Components::new(StateMachine)
        };
        let shards = Arc::new(Shards::open(options, components).await.map_err(failed)?);
        Ok(Self { shards, wrapping, identity: identity.node_identity, secrets, http_address })
    }

    /// Starts the actors and the membership. Also returns the keys if it has created the cluster. After a failure,
    /// the directory is closed.
    async fn start(
        &self,
        config: &Config,
        app: &App,
        clock: SharedClock,
        hooks: Handlers,
        is_outbox_read: bool,
    ) -> Result<(Runtime, Option<ClusterSecrets>), Error> {
        let error = match self.start_actors(config, app, &clock, hooks, is_outbox_read).await {
            Ok((runtime, key)) => match self.enter_cluster(config, app, &runtime, key, clock).await
            {
                Ok(keys) => return Ok((runtime, keys)),
                Err(error) => {
                    runtime.stop().await;
                    error
                }
            },
            Err(error) => error,
        };
        let rejection = self.shards.rejection();
        self.shards.close().await;
        Err(rejection.map_or(error, |refusal| rejoin::rejected(&config.node.data_dir, &refusal)))
    }

    /// Starts the actors with the cluster key, which a new cluster generates.
    async fn start_actors(
        &self,
        config: &Config,
        app: &App,
        clock: &SharedClock,
        hooks: Handlers,
        is_outbox_read: bool,
    ) -> Result<(Runtime, Key), Error> {
        let directory = &config.node.data_dir;
        let wrapping = &self.wrapping;
        // Rewrap only after all checks: a rejected start must leave the files unchanged.
        data_dir::rewrap(directory, wrapping, clock)?;
        // The records decide, not the directory: a crash can leave a directory without a founded
        // cluster.
        let is_fresh =
            self.identity.is_none() && !cluster_exists(&self.shards).await.map_err(failed)?;
        let key = match cluster_key::open(directory, wrapping) {
            Err(ClusterKeyError::Missing(_)) if is_fresh => {
                let key = Key::new(clock.random());
                cluster_key::write(directory, &key, wrapping, clock.random()).map_err(failed)?;
                key
            }
            opened => opened.map_err(failed)?,
        };
        let mut options = wiring::actor_options(config, hooks)?;
        options.outbound.allows_local_providers = app.settings.dev_server_token.is_some();
        options.mail.is_outbox_read |= is_outbox_read;
        options.acme = wiring::acme(config, app.file_certificate.clone())?;
        let runtime = Runtime::start(self.shards.clone(), key.clone(), clock.clone(), options);
        Ok((runtime.await.map_err(failed)?, key))
    }

    /// Creates the cluster unless it exists, and sets the recovery key from `janua init`.
    async fn create_cluster(
        &self,
        config: &Config,
        runtime: &Runtime,
    ) -> Result<Option<ClusterSecrets>, Error> {
        let recipient = permission::read_recipient(&config.node.data_dir, &self.wrapping)?;
        let bootstrap = Bootstrap {
            publishable_key: wiring::secret(config.bootstrap.publishable_key.as_ref()),
            secret_key: wiring::secret(config.bootstrap.secret_key.as_ref()),
            operator_token: wiring::secret(config.bootstrap.operator_token.as_ref()),
        };
        let keys = runtime.create_cluster(bootstrap).await.map_err(failed)?;
        if let Some(recipient) = recipient {
            let backups = ClusterBackups::of(runtime.node());
            backups
                .set_recovery_key(&Context::system(), &recipient, false)
                .await
                .map_err(failed)?;
        }
        Ok(keys)
    }

    /// Creates the cluster if necessary, and connects to its other nodes. Returns the keys of a new cluster.
    async fn enter_cluster(
        &self,
        config: &Config,
        app: &App,
        runtime: &Runtime,
        key: Key,
        clock: SharedClock,
    ) -> Result<Option<ClusterSecrets>, Error> {
        let directory = &config.node.data_dir;
        let shards = &self.shards;
        let founds = self.identity.is_none();
        let keys = if founds { self.create_cluster(config, runtime).await? } else { None };
        let about = NodeOptions {
            name: config.node.name.clone(),
            zone: config.node.zone.clone(),
            http_address: self.http_address.to_string(),
            public_url: config.http.public_url.as_str().into(),
            seeds: config.cluster.join.clone(),
            data_dir: directory.clone(),
            identity: self.identity.clone(),
            founded: keys.is_some(),
            max_data_version: wiring::max_data_version(config),
            supersedes: data_dir::superseded(directory),
            replicas: wiring::replicas(config),
            removal_delay: config.http.shutdown_delay.0,
            quorum_timeout: config.cluster.quorum_timeout.0,
            secrets: self.secrets.clone(),
        };
        let stamp: TimeAndSeed = Arc::new(move || (clock.now(), clock.random()));
        let membership = Membership::start(shards.clone(), about, key, stamp);
        let membership = membership.map_err(membership::unable)?;
        if let Err(error) = permission::discard(directory) {
            tracing::warn!(%error, "the permission to create a cluster was not removed");
        }
        let Some(membership) = membership else { return Ok(keys) };
        if let Some(links) = MemberLinks::of(shards, membership.known()) {
            runtime.connect(links).await.map_err(failed)?;
        }
        if founds {
            agree_on_version(&membership, runtime, keys.is_some()).await;
        }
        app.set_membership(Arc::new(membership));
        Ok(keys)
    }
}

/// Waits until a single node has agreed with itself, so that the newest rules apply to its first request.
///
/// Decision: a failure only logs a warning. A new cluster shows its first keys once, after this step, so
/// ending the start here would lose them.
async fn agree_on_version(membership: &Membership, runtime: &Runtime, is_new: bool) {
    let agreement = async {
        membership.wait_for_target_version().await;
        if is_new { runtime.raise_default_shard().await } else { Ok(()) }
    };
    if !matches!(timeout(AGREEMENT_TIMEOUT, agreement).await, Ok(Ok(()))) {
        tracing::warn!(
            "the data version is not recorded yet, so the first requests may use older rules"
        );
    }
}
