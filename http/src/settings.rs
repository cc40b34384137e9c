//! Settings of the HTTP layer. The program fills them from the node's configuration.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

use ipnet::IpNet;
use janua_base::ids::TenantId;
use janua_base::rate::Rate;
use janua_base::secret::SecretHash;
use url::Url;

/// Settings of the HTTP layer.
#[derive(Debug, Clone)]
pub struct Settings {
    /// Public base URL, without a trailing slash.
    pub public_url: String,
    /// Base URL of the console if it has its own listener, without a trailing slash.
    pub admin_url: Option<String>,
    /// Home page of the application that embeds this node, if it serves the hosted pages at its own origin.
    pub host_application: Option<Url>,
    /// Name of this node, sent as `X-Janua-Node`.
    pub node_name: String,
    /// Tenant for requests that do not name a tenant. If `None`, every request must name its tenant.
    pub default_tenant: Option<TenantId>,
    /// True if a separate listener serves `/admin/*`, `/metrics` and the console.
    pub separate_admin: bool,
    /// True if the public listener hides `/metrics`, `/health/cluster` and the warnings of `/health/ready`.
    pub hides_metrics: bool,
    /// Proxies whose `X-Forwarded-For` is trusted.
    pub trusted_proxies: Vec<IpNet>,
    /// Certificate and key; without them and ACME, the listener uses plain HTTP.
    pub tls: Option<TlsFiles>,
    /// The setting `acme.enabled`.
    pub uses_acme: bool,
    /// Rate limits.
    pub rates: Rates,
    /// Size limits of requests.
    pub sizes: Sizes,
    /// Timeouts of requests and connections.
    pub timeouts: Timeouts,
    /// Limits on connections.
    pub connections: Connections,
    /// Maximum size of the cache of responses to token checks, in bytes.
    pub check_cache_bytes: usize,
    /// Memory for the connections and requests of all clients together, in bytes.
    pub client_memory_bytes: usize,
    /// Hash of the token in a development server's sign-in link to the console. `None` on other nodes.
    pub dev_server_token: Option<SecretHash>,
    /// On a development server, the rate limits that would apply in production.
    pub production_rates: Option<Rates>,
    /// True on a development server with sample data: the statistics of the default tenant have sample figures.
    pub has_sample_figures: bool,
    /// Hash of the further operator token that the local listener accepts.
    pub local_token: Option<SecretHash>,
    /// Advice on the settings that this node lacks for production.
    pub advice: Vec<String>,
    /// Advice that applies only if the cluster has further nodes.
    pub member_advice: Option<String>,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            public_url: "http://localhost:3000".into(),
            admin_url: None,
            host_application: None,
            node_name: "node-1".into(),
            default_tenant: Some(TenantId::default_tenant()),
            separate_admin: false,
            hides_metrics: false,
            trusted_proxies: Vec::new(),
            tls: None,
            uses_acme: false,
            rates: Rates::default(),
            sizes: Sizes::default(),
            timeouts: Timeouts::default(),
            connections: Connections::default(),
            check_cache_bytes: 160 << 20,
            client_memory_bytes: 128 << 20,
            dev_server_token: None,
            production_rates: None,
            has_sample_figures: false,
            local_token: None,
            advice: Vec::new(),
            member_advice: None,
        }
    }
}

impl Settings {
    /// True if browsers reach this server through TLS, either directly or through a proxy.
    pub fn is_https(&self) -> bool {
        self.tls.is_some() || self.uses_acme || self.public_url.starts_with("https://")
    }

    /// Returns the base URL of the console.
    pub fn console_url(&self) -> &str {
        self.admin_url.as_ref().unwrap_or(&self.public_url)
    }

    /// True if browsers reach the console through TLS.
    pub fn is_console_https(&self) -> bool {
        self.admin_url.as_ref().map_or_else(|| self.is_https(), |url| !url.starts_with("http://"))
    }
}

/// A certificate chain and its private key, both PEM. They are loaded again when they change.
#[derive(Debug, Clone)]
pub struct TlsFiles {
    /// Certificate chain, leaf first.
    pub certificate: PathBuf,
    /// Private key of the leaf certificate.
    pub key: PathBuf,
}

/// Rate limits.
#[derive(Debug, Clone)]
pub struct Rates {
    /// Limit for endpoints that check a credential, for each client address.
    pub authentication: Rate,
    /// Limit for logins through a connection, as a multiple of `authentication`. 0 disables the limit.
    pub sso_factor: u32,
    /// Limit for one client address over all tenants, as a multiple of `authentication`. Each node
    /// counts the requests for the tenants that it leads. 0 disables the limit.
    pub tenants_per_address: u32,
    /// Limit for all sessions of one user together, as a multiple of `api`. 0 disables the limit.
    pub api_per_user: u32,
    /// Limit for general API requests, for each API key, session or client address.
    pub api: Rate,
    /// Limits by bucket name. Each secret key or protocol client, such as a SCIM client, is counted separately.
    pub clients: BTreeMap<&'static str, Rate>,
}

impl Default for Rates {
    fn default() -> Self {
        Self {
            authentication: Rate::new(10, Duration::from_secs(60)),
            sso_factor: 120,
            tenants_per_address: 10,
            api_per_user: 5,
            api: Rate::new(1000, Duration::from_secs(3600)),
            clients: BTreeMap::new(),
        }
    }
}

/// Size limits of requests.
#[derive(Debug, Clone)]
pub struct Sizes {
    /// Maximum size of a body, in bytes.
    pub body: usize,
    /// Maximum size of a body that is streamed line by line, such as an import, in bytes.
    pub import: u64,
    /// Maximum size of the request line and the headers together, in bytes.
    pub head: usize,
}

impl Default for Sizes {
    fn default() -> Self {
        Self { body: 1024 * 1024, import: 256 * 1024 * 1024, head: 16 * 1024 }
    }
}

/// Timeouts of requests and connections.
#[derive(Debug, Clone)]
pub struct Timeouts {
    /// Timeout for receiving the head of a request, and for the TLS handshake.
    pub head: Duration,
    /// Timeout for receiving the whole body.
    pub body: Duration,
    /// Timeout from the head to the response. It must exceed the timeout of the body. Otherwise a
    /// late body looks like a slow server.
    pub request: Duration,
    /// Timeout that replaces `request` if the body is streamed line by line.
    pub import: Duration,
    /// Maximum time that a connection may stay open without a request.
    pub idle: Duration,
    /// Maximum time to finish the requests in progress when the server stops.
    pub drain: Duration,
    /// Interval between two checks of the certificate and key files.
    pub tls_reload: Duration,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self {
            head: Duration::from_secs(10),
            body: Duration::from_secs(10),
            request: Duration::from_secs(15),
            import: Duration::from_secs(600),
            idle: Duration::from_secs(75),
            drain: Duration::from_secs(15),
            tls_reload: Duration::from_secs(5),
        }
    }
}

/// Limits on connections.
#[derive(Debug, Clone)]
pub struct Connections {
    /// Maximum number of connections.
    pub total: usize,
    /// Maximum number of connections from one address (IPv6: one /64). Trusted proxies are exempt.
    pub per_address: u32,
    /// Maximum number of concurrent HTTP/2 streams on one connection.
    pub streams: u32,
}

impl Default for Connections {
    fn default() -> Self {
        Self { total: 10_000, per_address: 1_024, streams: 128 }
    }
}
