//! The configuration of a node, as documented in `cluster.toml`, typed and checked.
//!
//! Each key is read in one line of `Config::read`, so that a test can find unused keys. This module
//! starts and creates nothing; only `files` opens files that keys name.

mod backup;
mod check;
pub mod files;
mod layers;
mod memory;
mod oauth;
mod problem;
mod scope;
mod values;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;

use ipnet::IpNet;
use janua_base::rate::Rate;
use janua_base::version;
use janua_services::smtp::is_sender;
use janua_state::frame::feature_set::Feature;
use janua_state::identity::tenants::Algorithm;
use janua_state::space::MAX_QUOTA;
use serde::Serialize;

pub use self::check::{advice, member_advice, root_advice, warnings};
use self::layers::Layers;
use self::memory::CacheBytes;
pub(crate) use self::memory::client_memory;
pub use self::oauth::{MailOauth, OauthProvider};
pub use self::problem::{Problem, Source};
pub use self::values::{LogFormat, Number, Secret, Span, SpanOrZero, WebUrl};

/// A size in bytes: 1 KiB to 1 TiB.
pub type Bytes = Number<1024, { 1 << 40 }>;

/// Declares the sections with their keys in one place: type, documentation, reading.
macro_rules! sections {
    ($($(#[$doc:meta])* $section:ident: $name:ident { $($key:ident: $type:ty,)* $([$table:ident: $table_type:ty])? })*) => {
        $(
            $(#[$doc])*
            #[derive(Debug, Clone, PartialEq, Serialize)]
            pub struct $name { $(#[doc = concat!("`", stringify!($section), ".", stringify!($key), "`; documented in `cluster.toml`")] pub $key: $type,)*
                $(#[doc = "A nested section."] pub $table: $table_type,)?
            }
        )*

        /// Everything that can be configured.
        #[derive(Debug, Clone, PartialEq, Serialize)]
        pub struct Config {
            $($(#[$doc])* pub $section: $name,)*
            /// The providers to sign in with.
            pub oauth: std::collections::BTreeMap<String, OauthProvider>,
        }

        impl Config {
            fn read(layers: &mut Layers) -> Self {
                Self {
                    $($section: $name {
                        $($key: layers.take(concat!(stringify!($section), ".", stringify!($key))),)*
                        $($table: <$table_type>::read(layers),)?
                    },)*
                    oauth: layers.oauth_names().into_iter().map(|name| OauthProvider::read(layers, name)).collect(),
                }
            }
        }
    };
}

sections! {
    /// Identity of this node.
    node: Node {
        name: String,
        zone: Option<String>,
        data_dir: PathBuf,
    }
    /// The API's listener and its limits.
    http: Http {
        listen: SocketAddr,
        public_url: WebUrl,
        redirect_listen: Option<SocketAddr>,
        admin_listen: Option<SocketAddr>,
        admin_url: Option<WebUrl>,
        public_metrics: Option<bool>,
        metrics_listen: Option<SocketAddr>,
        trusted_proxies: Vec<IpNet>,
        tls_certificate: Option<PathBuf>,
        tls_key: Option<PathBuf>,
        max_body_bytes: Bytes,
        max_import_bytes: Bytes,
        max_header_bytes: Number<8192, 1_048_576>,
        max_connections: Number<1, 1_000_000>,
        max_connections_per_address: Number<1, 1_000_000>,
        max_streams: Number<1, 10_000>,
        header_timeout: Span,
        body_timeout: Span,
        request_timeout: Span,
        import_timeout: Span,
        idle_timeout: Span,
        shutdown_delay: SpanOrZero,
        shutdown_timeout: SpanOrZero,
    }
    /// Automatic certificates.
    acme: Acme {
        enabled: bool,
        email: Option<String>,
        directory: WebUrl,
        ca_file: Option<PathBuf>,
        eab_key_id: Option<String>,
        eab_key: Option<Secret>,
    }
    /// Communication with the other nodes.
    cluster: Cluster {
        listen: SocketAddr,
        advertise: Option<String>,
        join: Vec<String>,
        secret: Option<Secret>,
        previous_secret: Option<Secret>,
        shards: Number<1, 1024>,
        replicas: Number<1, 5>,
        quorum_timeout: SpanOrZero,
        read_leases: bool,
        max_data_version: Option<Number<{ version::OLDEST as u64 }, { version::NEWEST as u64 }>>,
    }
    /// Admission of commands to the log.
    admission: Admission {
        backlog: SpanOrZero,
        queue_bytes: Bytes,
    }
    /// Storage and its encryption.
    storage: Storage {
        reserve_bytes: Number<{ 8 << 20 }, { 1 << 50 }>,
        cache_bytes: CacheBytes,
        check_cache_bytes: Number<0, { 1 << 40 }>,
        purge_within: Span,
        snapshot_log_bytes: Bytes,
        key_file: Option<PathBuf>,
        key_secret: Option<Secret>,
        previous_key_file: Option<PathBuf>,
        previous_key_secret: Option<Secret>,
    }
    /// Scheduled backups.
    backup: Backup {
        interval: Option<Span>,
        continuous: Option<Span>,
        keep: Number<1, 10_000>,
        directory: Option<PathBuf>,
        bucket: Option<String>,
        endpoint: Option<WebUrl>,
        region: String,
        prefix: Option<String>,
        access_key_id: Option<String>,
        secret_access_key: Option<Secret>,
        session_token: Option<Secret>,
        role_arn: Option<String>,
        role_session_name: String,
        web_identity_token_file: Option<PathBuf>,
        sts_endpoint: Option<WebUrl>,
        ca_file: Option<PathBuf>,
        part_bytes: Number<{ 5 << 20 }, { 1 << 30 }>,
        timeout: Span,
    }
    /// Assignment of requests to tenants.
    tenancy: Tenancy {
        default_tenant: Option<String>,
        default_storage_quota: Option<Number<1, MAX_QUOTA>>,
        keep_deleted: Span,
        organization_self_service: Vec<Feature>,
    }
    /// Initial keys of a new cluster, and the document that each start applies.
    bootstrap: Bootstrap {
        publishable_key: Option<Secret>,
        secret_key: Option<Secret>,
        operator_token: Option<Secret>,
        configuration: Option<PathBuf>,
    }
    /// Access tokens and session lifetimes.
    tokens: Tokens {
        access_ttl: Span,
        session_ttl: Span,
        signing_algorithm: Algorithm,
    }
    /// Session limits.
    sessions: Sessions {
        per_user: Number<1, 500>,
        fresh: SpanOrZero,
        streams: Number<1, 10_000>,
        actors: Number<0, 10_000_000>,
        watched: Number<0, 10_000_000>,
    }
    /// Sessions of administrators.
    console: Console {
        session_ttl: Span,
        idle_timeout: Span,
        fresh: Span,
    }
    /// Parameters of Argon2id, and the breach check.
    passwords: Passwords {
        memory_kib: Number<8, 1_048_576>,
        iterations: Number<1, 64>,
        parallelism: Number<1, 16>,
        breach_url: WebUrl,
    }
    /// Passkeys.
    webauthn: Webauthn {
        rp_id: Option<String>,
        rp_name: String,
        origins: Vec<WebUrl>,
    }
    /// Mails.
    mail: Mail {
        smtp_url: Option<Secret>,
        smtp_ca: Option<PathBuf>,
        ehlo_name: Option<String>,
        from: Option<String>,
        link_base_url: Option<WebUrl>,
        [oauth: MailOauth]
    }
    /// Webhooks.
    webhooks: Webhooks {
        retries: Vec<SpanOrZero>,
        per_organization: Number<1, 1000>,
    }
    /// The OpenID provider.
    openid: Openid {
        unused_registrations: Number<1, 1_000_000>,
        unused_registrations_per_address: Number<1, 1_000_000>,
        grants_per_user: Number<1, 500>,
        logout_retries: Vec<SpanOrZero>,
    }
    /// Outgoing calls.
    outbound: Outbound {
        allowed_networks: Vec<IpNet>,
        ldap_networks: Vec<IpNet>,
        allow_private_addresses: bool,
        proxy: Option<Secret>,
        no_proxy: Vec<String>,
    }
    /// Locations of IP addresses.
    geoip: Geoip {
        database: Option<PathBuf>,
    }
    /// Verification of domains.
    dns: Dns {
        server: Option<SocketAddr>,
    }
    /// Rate limits.
    limits: Limits {
        authentication: Rate,
        sso_factor: Number<0, 1_000_000>,
        tenants_per_address: Number<0, 1_000_000>,
        password_reset: Rate,
        email_verification: Rate,
        magic_link: Rate,
        user_messages: Rate,
        invitations: Rate,
        api: Rate,
        api_per_user: Number<0, 1_000_000>,
        console: Rate,
        account_changes: Rate,
        access_keys: Rate,
        events: Rate,
        scim: Rate,
        oauth: Rate,
        webhook_delivery: Rate,
        phone_verification: Rate,
    }
    /// Logging.
    log: Log {
        format: LogFormat,
        level: String,
        otlp_endpoint: Option<WebUrl>,
    }
}

impl Config {
    /// True if `http.listen` hides `/metrics`, `/health/cluster` and the warnings of `/health/ready`.
    pub(crate) fn hides_metrics(&self) -> bool {
        let http = &self.http;
        let is_public = http.public_metrics.unwrap_or_else(|| http.public_url.is_loopback());
        !is_public || http.metrics_listen.is_some()
    }

    /// Returns the default public URL with the port of the listener.
    ///
    /// Decision: a node with `cluster.join` or `cluster.secret` gets no such default. Nodes on different
    /// ports would otherwise have different issuers in their tokens.
    fn url_of_port(&self) -> Option<WebUrl> {
        let port = self.http.listen.port();
        let is_alone = self.cluster.join.is_empty() && self.cluster.secret.is_none();
        WebUrl::parse(&format!("http://localhost:{port}")).filter(|_| is_alone && port != 0)
    }

    /// True if `http.listen` uses TLS.
    pub fn has_tls(&self) -> bool {
        self.acme.enabled || self.http.tls_key.is_some()
    }

    /// Returns the domain of the public URL; `localhost` if its host is an IP address.
    pub fn public_domain(&self) -> String {
        self.http.public_url.domain()
    }

    /// Returns the base URL of a console that has its own listener or address. The default is that listener's address.
    pub fn admin_url(&self) -> Option<WebUrl> {
        let http = &self.http;
        let of_listener = |address: SocketAddr| {
            let scheme = if self.has_tls() { "https" } else { "http" };
            let host = match address.ip() {
                ip if ip.is_unspecified() => http.public_url.host(),
                ip if ip == Ipv4Addr::LOCALHOST => "localhost".into(),
                _ => return WebUrl::parse(&format!("{scheme}://{address}")),
            };
            WebUrl::parse(&format!("{scheme}://{host}:{}", address.port()))
        };
        http.admin_url.clone().or_else(|| http.admin_listen.and_then(of_listener))
    }

    /// Returns the relying party id of passkeys: by default the domain of the public URL.
    pub fn relying_party_id(&self) -> String {
        self.webauthn.rp_id.clone().unwrap_or_else(|| self.public_domain())
    }

    /// Returns the origins of pages with passkeys: by default that of the public URL. Passkeys work
    /// only for a domain, so `localhost` replaces an IP address.
    pub fn passkey_origins(&self) -> Vec<String> {
        if self.webauthn.origins.is_empty() {
            return vec![self.http.public_url.origin_at(&self.public_domain())];
        }
        self.webauthn.origins.iter().map(|origin| origin.as_str().to_owned()).collect()
    }

    /// Returns the sender of mails: by default an address at the domain of the public URL.
    pub fn sender(&self) -> String {
        // A host such as `janua_auth` is valid in a URL, but not in an email address.
        let default = Some(format!("Janua <no-reply@{}>", self.public_domain()))
            .filter(|sender| is_sender(sender));
        self.mail.from.clone().or(default).unwrap_or_else(|| "Janua <no-reply@localhost>".into())
    }

    /// Returns the name in `EHLO`: by default the domain of the public URL. `None` stands for the
    /// name of the machine, because servers reject `localhost` from another machine.
    pub fn ehlo_name(&self) -> Option<String> {
        let default = || (!self.http.public_url.is_loopback()).then(|| self.public_domain());
        self.mail.ehlo_name.clone().or_else(default)
    }
}

/// Values that override the defaults.
#[derive(Clone)]
pub enum Input {
    /// A TOML file.
    File(PathBuf),
    /// Environment variables, with their names.
    Variables(Vec<(String, String)>),
    /// One key and its value, from a flag or from code.
    Value(Source, String, String),
    /// Several keys and their values.
    Table(Source, toml::Table),
}

impl Input {
    /// Returns the variables of this process that begin with `JANUA_` or `AWS_`.
    pub fn environment() -> Self {
        Self::variables(&["JANUA_", "AWS_"])
    }

    /// Returns the variables of this process that begin with one of the prefixes.
    pub fn variables(prefixes: &[&str]) -> Self {
        let variables = std::env::vars_os().filter_map(|(name, value)| {
            Some((name.into_string().ok()?, value.into_string().ok()?))
        });
        let is_read = |name: &str| prefixes.iter().any(|prefix| name.starts_with(*prefix));
        Self::Variables(variables.filter(|(name, _)| is_read(name)).collect())
    }
}

/// Returns the names of all keys, such as `http.listen`, without those of providers.
pub fn keys() -> Vec<String> {
    Layers::new().keys().cloned().collect()
}

/// Loads and checks the configuration, and reports all problems at once. Later inputs override earlier ones.
pub fn load(inputs: &[Input]) -> Result<Config, Vec<Problem>> {
    let (config, layers) = read(inputs);
    into_result(config, layers)
}

/// Loads the configuration, and also returns the given values by their dotted keys, with absolute paths.
/// Those of `AWS_` variables belong to the machine, and need `includes_aws`.
pub fn load_given(
    inputs: &[Input],
    includes_aws: bool,
) -> Result<(Config, toml::Table), Vec<Problem>> {
    let (config, layers) = read(inputs);
    let given = layers.given(includes_aws);
    Ok((into_result(config, layers)?, given))
}

/// Loads the configuration of a node that starts, and also checks the files that it names.
pub fn load_to_serve(inputs: &[Input]) -> Result<Config, Vec<Problem>> {
    load_to_serve_after(inputs, |_| {})
}

/// Loads the configuration like [`load_to_serve`], and calls `prepare` before the check of the files.
pub fn load_to_serve_after(
    inputs: &[Input],
    prepare: impl FnOnce(&Config),
) -> Result<Config, Vec<Problem>> {
    let (config, mut layers) = read(inputs);
    prepare(&config);
    files::check(&config, &mut layers);
    into_result(config, layers)
}

fn read(inputs: &[Input]) -> (Config, Layers) {
    let mut layers = Layers::new();
    for input in inputs {
        match input {
            Input::File(file) => layers.add_file(file),
            Input::Table(source, table) => layers.add_table(table.clone(), source),
            Input::Variables(variables) => layers.add_environment(variables.iter().cloned()),
            Input::Value(source, key, value) => layers.add_text(key, value, source.clone()),
        }
    }
    backup::add_aws_variables(inputs, &mut layers);
    let mut config = Config::read(&mut layers);
    if !layers.is_given("http.public_url")
        && let Some(url) = config.url_of_port()
    {
        config.http.public_url = url;
    }
    check::combinations(&config, &mut layers);
    (config, layers)
}

fn into_result(config: Config, layers: Layers) -> Result<Config, Vec<Problem>> {
    let problems = layers.into_problems();
    if problems.is_empty() { Ok(config) } else { Err(problems) }
}

#[cfg(test)]
mod tests;
