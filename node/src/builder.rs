//! Configuration and start of a node.

use std::fmt;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use janua_base::secret::SecretHash;
use janua_hooks_actors::{Failure, Handlers, Point, Request, Response};

use crate::config::{self, Config, Input, Source};
use crate::error::Error;
use crate::node::Node;
use crate::serve;
use crate::serve::ports::Ports;

/// Function that returns the metrics in Prometheus text format.
pub(crate) type RenderMetrics = Arc<dyn Fn() -> String + Send + Sync>;

/// Builder of a [`Node`].
///
/// The common settings have methods of their own. [`set`](Self::set), [`file`](Self::file) and
/// [`environment`](Self::environment) reach all others. The keys, defaults and checks are those of `janua serve`;
/// `cluster.toml` in the repository documents them. A later call overrides an earlier one.
///
/// This is the second of three copies of an application in production:
///
/// ```no_run
/// # async fn example(secret: &str) -> Result<(), Box<dyn std::error::Error>> {
/// let janua = janua::Node::builder()
///     .name("app-2")
///     .data_dir("/var/lib/app/janua")
///     .public_url("https://app.example.com/id")
///     .trusted_proxies(["10.0.0.0/8"])
///     .smtp_url("smtps://user:password@mail.example.com")
///     .cluster_address("10.0.0.2:7000".parse()?)
///     .cluster_secret(secret)
///     .join(["10.0.0.1:7000"])
///     .start()
///     .await?;
/// # Ok(()) }
/// ```
#[derive(Clone, Default)]
#[must_use]
pub struct Builder {
    pub(crate) inputs: Vec<Input>,
    pub(crate) listens: bool,
    pub(crate) replaces: bool,
    pub(crate) metrics: Option<RenderMetrics>,
    pub(crate) secrets_file: Option<PathBuf>,
    pub(crate) hooks: Handlers,
    pub(crate) dev_server_token: Option<SecretHash>,
    pub(crate) has_sample_figures: bool,
    /// True for a node of a test or of a developer, who reads its outbox at any public URL.
    pub(crate) is_outbox_read: bool,
}

impl Builder {
    /// Sets `node.data_dir`, the directory with the node's data; `data` by default. It must outlast the process.
    pub fn data_dir(self, directory: impl AsRef<Path>) -> Self {
        self.set("node.data_dir", directory.as_ref().display())
    }

    /// Sets `http.public_url`: the origin of your application, and a path for Janua, such as `https://app.example.com/id`.
    /// Pages, links in mails and tokens use it. It is the same on all nodes.
    pub fn public_url(self, url: &str) -> Self {
        self.set("http.public_url", url)
    }

    /// Sets `node.name`. It is unique in the cluster, and stays the same after a restart.
    pub fn name(self, name: &str) -> Self {
        self.set("node.name", name)
    }

    /// Sets `http.listen`, the address at which your application serves; `127.0.0.1:3000` by default. The node only
    /// [reports](Node::http_address) it, unless it [listens](Self::listen) itself.
    pub fn http_address(self, address: SocketAddr) -> Self {
        self.set("http.listen", address)
    }

    /// Sets `http.admin_listen`: the node serves the console and `/admin` only at this address. Use it in production,
    /// because a script in your pages could otherwise act as a signed-in administrator.
    pub fn admin_address(self, address: SocketAddr) -> Self {
        self.set("http.admin_listen", address)
    }

    /// Sets `http.trusted_proxies`: the IP addresses or CIDRs whose `X-Forwarded-For` names the client. Behind a proxy,
    /// all visitors otherwise share its address and its rate limit: `limits.authentication`, 10 logins a minute by
    /// default. Raise that limit if a large office has one IP address.
    pub fn trusted_proxies(self, networks: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        let networks = networks.into_iter().map(|network| network.to_string()).map(|network| {
            network.parse::<IpAddr>().map_or(network, |address| IpNet::from(address).to_string())
        });
        self.set_list("http.trusted_proxies", networks)
    }

    /// Sets `mail.smtp_url`, such as `smtps://user:password@host`. Without it, no mail leaves the node.
    pub fn smtp_url(self, url: &str) -> Self {
        self.set("mail.smtp_url", url)
    }

    /// Sets `mail.from`, such as `Acme <no-reply@example.com>`.
    pub fn mail_from(self, sender: &str) -> Self {
        self.set("mail.from", sender)
    }

    /// Sets `cluster.listen`, the address for the other nodes; `127.0.0.1:7000` by default.
    pub fn cluster_address(self, address: SocketAddr) -> Self {
        self.set("cluster.listen", address)
    }

    /// Sets `cluster.secret`: at least 32 random characters, the same on all nodes. Whoever has it can join the cluster.
    pub fn cluster_secret(self, secret: &str) -> Self {
        self.set("cluster.secret", secret)
    }

    /// Sets `cluster.join`: the cluster addresses of some members, as `host:port`. A node with an empty data directory
    /// joins them.
    pub fn join(self, members: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        self.set_list("cluster.join", members)
    }

    /// Schedules backups to a directory outside the data directory: `backup.directory` and `backup.interval`. If the
    /// cluster has no recovery key, the start creates one. **Store the result of [`Node::recovery_key`].**
    pub fn backups(self, directory: impl AsRef<Path>, interval: Duration) -> Self {
        self.set("backup.directory", directory.as_ref().display())
            .set("backup.interval", humantime::format_duration(interval))
    }

    fn set_list(self, key: &str, items: impl IntoIterator<Item = impl fmt::Display>) -> Self {
        self.set(key, items.into_iter().map(|item| item.to_string()).collect::<Vec<_>>().join(","))
    }

    /// Sets one key, such as `http.public_url`. Commas separate the items of a list.
    pub fn set(self, key: &str, value: impl fmt::Display) -> Self {
        self.inputs([Input::Value(Source::Code, key.into(), value.to_string())])
    }

    /// Adds the keys of a TOML file, which [`start`](Self::start) reads.
    pub fn file(self, path: impl Into<PathBuf>) -> Self {
        self.inputs([Input::File(path.into())])
    }

    /// Adds the environment variables `JANUA_SECTION__KEY`, and the `AWS_` variables of a bucket. Without this call,
    /// they have no effect.
    pub fn environment(self) -> Self {
        self.inputs([Input::environment()])
    }

    /// Sets `bootstrap.configuration`: the YAML file with a tenant's permissions, roles, settings and clients.
    /// [`start`](Self::start) applies it, and fails if the node's first file has a fault. After a fault of a later
    /// file, the earlier rules still apply: the node starts but is not ready, and [`Node::unready`] names the fault.
    ///
    /// ```yaml
    /// source: my-app
    /// settings:
    ///   mail: {brand: My App}
    /// permissions:
    ///   "projects:read": {name: View projects, roles: [viewer]}
    ///   "projects:write": {name: Edit projects, roles: [member]}
    /// ```
    pub fn configuration(self, path: impl Into<PathBuf>) -> Self {
        self.set("bootstrap.configuration", path.into().display())
    }

    /// Lets the node itself serve at `http.listen`, as the program does. By default that address is left to the
    /// application, which mounts the router or [`Node::service`].
    pub fn listen(self, listens: bool) -> Self {
        Self { listens, ..self }
    }

    /// Lets a joining node replace the member of the same name, whose data is permanently lost.
    pub fn replace(self, replaces: bool) -> Self {
        Self { replaces, ..self }
    }

    /// Serves `/metrics` with a function that renders the application's recorder in Prometheus text format. Without it,
    /// `/metrics` does not exist, and the console has no load graphs. With a public URL, only `http.metrics_listen` and
    /// `http.admin_listen` serve it.
    pub fn metrics(self, render: impl Fn() -> String + Send + Sync + 'static) -> Self {
        Self { metrics: Some(Arc::new(render)), ..self }
    }

    /// Sets the handler that decides at a point, for all tenants. It runs on the node that leads the tenant, so every
    /// node of a cluster must set it. An error, a panic or a wait of five seconds rejects the action with 503.
    ///
    /// ```
    /// use janua::hooks::{Point, Response};
    ///
    /// let builder = janua::Node::builder().hook(Point::Login, |request| async move {
    ///     let user = &request.user;
    ///     let is_staff = user.email_verified && user.email.as_ref().is_some_and(|email| email.ends_with("@example.com"));
    ///     Ok(if is_staff { Response::allow() } else { Response::deny("Only for our staff") })
    /// });
    /// ```
    pub fn hook<F>(
        mut self,
        point: Point,
        handler: impl Fn(Request) -> F + Send + Sync + 'static,
    ) -> Self
    where
        F: Future<Output = Result<Response, Failure>> + Send + 'static,
    {
        self.hooks.set(point, handler);
        self
    }

    /// Allows the next start to create a cluster, as `janua cluster init` does. A node needs this unless its public URL
    /// and its cluster port are on loopback.
    ///
    /// Call it from a setup command of your application. At a regular start, it would replace a lost disk by an empty cluster.
    ///
    /// # Errors
    ///
    /// The configuration is invalid, or the data directory has data or cannot be written.
    pub fn init_cluster(&self) -> Result<(), Error> {
        serve::permission::grant(&self.load()?.node.data_dir)
    }

    /// Starts the node in the current runtime. With an empty data directory, it creates a cluster, or waits until it
    /// has joined the one in `cluster.join`. Dropping the future ends that wait, or shuts the node down.
    ///
    /// # Errors
    ///
    /// The configuration is invalid, a port or the data directory cannot be used, or the cluster rejects the node.
    /// An empty data directory is an error if it needs [`init_cluster`](Self::init_cluster).
    ///
    /// # Panics
    ///
    /// There is no tokio runtime with timers and I/O.
    pub async fn start(self) -> Result<Node, Error> {
        let config = self.load()?;
        // A second process must fail at the ports, before it touches the data directory.
        let ports = Ports::open(&config, self.listens)?;
        let mut node = self.open(config, ports).await?;
        node.admit_requests().await?;
        node.create_recovery_key().await;
        Ok(node)
    }

    /// Adds sources of the configuration.
    #[doc(hidden)]
    pub fn inputs(mut self, inputs: impl IntoIterator<Item = Input>) -> Self {
        self.inputs.extend(inputs);
        self
    }

    /// Makes the node a development server, whose console opens with the token that has this hash.
    #[doc(hidden)]
    pub fn dev_server(self, token: SecretHash, has_sample_figures: bool) -> Self {
        Self { dev_server_token: Some(token), has_sample_figures, is_outbox_read: true, ..self }
    }

    /// Names the file to which the program writes generated keys. The status reports a recovery key in it.
    #[doc(hidden)]
    pub fn secrets_file(self, secrets_file: Option<PathBuf>) -> Self {
        Self { secrets_file, ..self }
    }

    /// First step of `start`. The program sets up its log before the next one.
    #[doc(hidden)]
    pub fn load(&self) -> Result<Config, Error> {
        // Each use of a builder begins here, and a restore reads the commands of extensions.
        crate::register_extensions();
        config::load_to_serve(&self.inputs).map_err(Error::Configuration)
    }

    /// Second step of `start`. The program prints the keys before the node reports that it is ready.
    #[doc(hidden)]
    pub async fn open(self, config: Config, ports: Ports) -> Result<Node, Error> {
        serve::start(self, config, ports).await
    }
}

impl fmt::Debug for Builder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The inputs may contain secrets.
        f.debug_struct("Builder").finish_non_exhaustive()
    }
}
