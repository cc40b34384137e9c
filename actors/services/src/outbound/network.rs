//! The way of a call through the network: the addresses that it may reach, and the proxy.
//!
//! Invariant: a direct connection uses the IP addresses that were checked. With a second lookup, a name could
//! resolve to a public address for the check, and to an internal one for the call (DNS rebinding).

use std::error::Error;
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use janua_base::url_source::UrlSource;
use reqwest::ClientBuilder;
use reqwest::dns::{Addrs, Name, Resolve, Resolving};
use reqwest::header::{HOST, HeaderValue};
use url::{Host, Position, Url};

use super::{Proxy, Trust, is_loopback, is_public};
use crate::dns;

/// Timeout of a connection attempt.
const CONNECT: Duration = Duration::from_secs(3);

/// Maximum time to resolve a name for a check.
const LOOKUP: Duration = Duration::from_secs(2);

/// Top-level domains that are reserved for private networks, or common in them (RFC 6762, appendix G).
const PRIVATE_DOMAINS: &str = "arpa cluster consul corp docker domain home internal intra intranet lan local \
    localdomain localhost localnet mshome novalocal openstacklocal pod priv private svc";

/// The rule that a rejected URL breaks.
const RULE: &str = "must be an https URL with a public IP address. A secret key or an administrator may \
    also set a private one, once the operator has added its network to outbound.allowed_networks in the \
    configuration file of each node, or with `janua serve --set`";

/// The reason for a connection that was not opened.
const NO_ADDRESS: &str = "the name has no public address for https, and none that outbound.allowed_networks \
    in the configuration file of the node allows for this URL";

/// Settings of outgoing calls.
#[derive(Debug, Clone, Default)]
pub struct OutboundSettings {
    /// True if calls may reach every address, also by `http`.
    pub allows_private_addresses: bool,
    /// Networks that the URLs of servers may reach besides the public addresses, also by `http`.
    pub allowed_networks: Vec<IpNet>,
    /// True on a development server: the identity provider of an organization may run on loopback.
    pub allows_local_providers: bool,
    /// The proxy that carries all calls but its exceptions.
    pub proxy: Option<Proxy>,
}

/// The addresses to which a call may connect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Reach {
    /// Every address.
    Any,
    /// Public addresses.
    Public,
    /// Public addresses and the allowed networks.
    PublicOrListed,
    /// Only the allowed networks, because the call is not encrypted.
    Listed,
}

impl OutboundSettings {
    /// True for an exception of the proxy. Its call uses [`Self::without_proxy`], and so has all checks of a direct one.
    pub(super) fn bypasses_proxy(&self, url: &Url) -> bool {
        self.proxy.as_ref().is_some_and(|proxy| proxy.is_exception(url))
    }

    pub(super) fn without_proxy(&self) -> Arc<Self> {
        Arc::new(Self { proxy: None, ..self.clone() })
    }

    /// Checks the text of a URL. `is_named` is true for a host from the operator's configuration.
    pub(super) fn reach(
        &self,
        url: &Url,
        source: UrlSource,
        is_named: bool,
    ) -> Result<Reach, &'static str> {
        let reach = match url.scheme() {
            "https" | "http" if self.allows_private_addresses => Reach::Any,
            "https" if source == UrlSource::Stranger => Reach::Public,
            _ if source == UrlSource::Stranger => return Err(RULE),
            "https" if is_named => Reach::Any,
            "https" => Reach::PublicOrListed,
            "http" if is_named && is_loopback(url) => Reach::Any,
            "http" if !self.allowed_networks.is_empty() => Reach::Listed,
            _ => return Err(RULE),
        };
        let is_permitted = match url.host() {
            Some(Host::Ipv4(address)) => self.permits(reach, address.into()),
            Some(Host::Ipv6(address)) => self.permits(reach, address.into()),
            Some(Host::Domain(_)) => true,
            None => false,
        };
        if is_permitted { Ok(reach) } else { Err(RULE) }
    }

    pub(super) fn permits(&self, reach: Reach, address: IpAddr) -> bool {
        let is_listed =
            self.allowed_networks.iter().any(|network| network.contains(&address.to_canonical()));
        match reach {
            Reach::Any => true,
            Reach::Public => is_public(address),
            Reach::PublicOrListed => is_public(address) || is_listed,
            Reach::Listed => is_listed,
        }
    }

    /// Checks the present addresses of the name in a URL, and returns one of them.
    ///
    /// Decision: `https` may use a name that this node cannot resolve, unless only a private network can have it. In many
    /// companies only the proxy resolves public names.
    pub(super) async fn check_name(
        &self,
        url: &Url,
        reach: Reach,
    ) -> Result<Option<IpAddr>, &'static str> {
        let Some(name) = url.domain().filter(|_| reach != Reach::Any) else { return Ok(None) };
        let found = tokio::time::timeout(LOOKUP, dns::addresses(name)).await;
        let addresses = found.ok().and_then(Result::ok).unwrap_or_default();
        let is_permitted = if addresses.is_empty() {
            reach != Reach::Listed && !is_private_name(name)
        } else {
            addresses.iter().all(|address| self.permits(reach, *address))
        };
        if is_permitted { Ok(addresses.first().copied()) } else { Err(RULE) }
    }

    /// Checks the name of a request that the proxy will carry. The proxy resolves names itself.
    ///
    /// Invariant: a DNS record that changes after the check cannot lead the request to an internal server.
    /// For `http`, the proxy receives the checked IP address. For `https`, it receives the name, and the
    /// server needs a certificate for that name.
    pub(super) async fn check_for_proxy(
        &self,
        request: &mut reqwest::Request,
        reach: Reach,
    ) -> Result<(), &'static str> {
        if self.proxy.is_none() {
            return Ok(());
        }
        let address = self.check_name(request.url(), reach).await?;
        let Some(address) = address.filter(|_| reach == Reach::Listed) else { return Ok(()) };
        let host = &request.url()[Position::BeforeHost..Position::AfterPort];
        let host = HeaderValue::from_str(host).map_err(|_| RULE)?;
        request.headers_mut().insert(HOST, host);
        request.url_mut().set_ip_host(address).map_err(|()| RULE)
    }

    /// Prepares a client. It ignores the proxy variables of the environment.
    pub(super) fn client(self: &Arc<Self>, trust: &Trust, reach: Reach) -> ClientBuilder {
        let client = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .connect_timeout(CONNECT)
            .no_proxy()
            .tls_backend_preconfigured(trust.tls())
            .user_agent(concat!("janua/", env!("CARGO_PKG_VERSION")));
        match &self.proxy {
            Some(proxy) if reach == Reach::Any => client.proxy(proxy.with_exceptions()),
            Some(proxy) => client.proxy(proxy.for_all_calls()),
            None if reach == Reach::Any => client,
            None => client.dns_resolver(Arc::new(Resolver { settings: self.clone(), reach })),
        }
    }

    /// Prepares a client for a server from the operator's configuration, which may have any address.
    pub(crate) fn operator_client(self, trust: Option<Trust>) -> Result<ClientBuilder, String> {
        let trust = trust.map_or_else(|| Trust::new(Vec::new()), Ok)?;
        Ok(Arc::new(self).client(&trust, Reach::Any))
    }

    /// Returns the reason of a failed call, for the party that has configured the URL.
    pub(super) fn reason(&self, error: &reqwest::Error, reach: Reach) -> String {
        if self.proxy.is_some() && reach != Reach::Any && error.is_connect() {
            // The cause could reveal the ports and certificates of internal servers.
            tracing::info!(cause = %root(error), "a connection through outbound.proxy has failed");
            return "no connection through the proxy".into();
        }
        if error.is_timeout() { "timeout".into() } else { root(error).to_string() }
    }
}

/// True for a name that no public name server resolves.
fn is_private_name(name: &str) -> bool {
    let labels = name.trim_end_matches('.').rsplit_once('.');
    labels.is_none_or(|(_, last)| PRIVATE_DOMAINS.split(' ').any(|domain| domain == last))
}

/// The root cause of an error: the outer errors are generic and contain the URL.
pub(crate) fn root(error: &reqwest::Error) -> &dyn Error {
    let mut root: &dyn Error = error;
    while let Some(source) = root.source() {
        root = source;
    }
    root
}

/// Resolver of direct connections. It returns only permitted addresses.
struct Resolver {
    settings: Arc<OutboundSettings>,
    reach: Reach,
}

impl Resolve for Resolver {
    fn resolve(&self, name: Name) -> Resolving {
        let settings = self.settings.clone();
        let reach = self.reach;
        Box::pin(async move {
            let mut found = dns::addresses(name.as_str()).await?;
            found.retain(|address| settings.permits(reach, *address));
            if found.is_empty() {
                return Err(NO_ADDRESS.into());
            }
            Ok(Box::new(found.into_iter().map(|address| SocketAddr::new(address, 0))) as Addrs)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn reach(settings: &OutboundSettings, url: &str, is_named: bool) -> Option<Reach> {
        settings.reach(&Url::parse(url).expect("a URL"), UrlSource::Server, is_named).ok()
    }

    #[test]
    fn plain_text_and_private_hosts_require_permission() {
        let strict = OutboundSettings::default();
        assert_eq!(reach(&strict, "https://issuer.example/x", false), Some(Reach::PublicOrListed));
        assert_eq!(reach(&strict, "http://issuer.example/x", false), None);
        assert_eq!(reach(&strict, "http://issuer.example/x", true), None);
        for url in ["https://127.0.0.1/x", "https://[::1]/x", "https://2130706433/x"] {
            assert_eq!(reach(&strict, url, false), None, "{url}");
        }
        assert_eq!(reach(&strict, "http://127.0.0.1:8080/x", true), Some(Reach::Any));
        let lenient = OutboundSettings { allows_private_addresses: true, ..strict };
        assert_eq!(reach(&lenient, "http://keycloak:8080/x", false), Some(Reach::Any));
        assert_eq!(reach(&lenient, "ftp://issuer.example/x", true), None);
    }

    #[test]
    fn names_of_private_networks_are_distinguished_from_public_ones() {
        for name in [
            "vault",
            "vault.",
            "kubernetes.default.svc",
            "vault.corp.",
            "db.lan",
            "localhost.localdomain",
            "db.service.consul",
            "router.home.arpa",
        ] {
            assert!(is_private_name(name), "{name}");
        }
        for name in ["hooks.example.com", "receiver.test", "a.invalid", "corp.example", "a.milan"] {
            assert!(!is_private_name(name), "{name}");
        }
    }

    #[test]
    fn an_allowed_network_opens_only_its_own_addresses() {
        let networks = ["10.1.0.0/16", "fd00:1::/32"].map(|text| text.parse().unwrap());
        let settings = OutboundSettings { allowed_networks: networks.into(), ..Default::default() };
        for (url, expected) in [
            ("http://10.1.2.3/", Some(Reach::Listed)),
            ("http://[::ffff:10.1.2.3]/", Some(Reach::Listed)),
            ("http://[fd00:1::7]/", Some(Reach::Listed)),
            ("https://10.1.2.3/", Some(Reach::PublicOrListed)),
            ("https://1.1.1.1/", Some(Reach::PublicOrListed)),
            ("http://1.1.1.1/", None),
            ("https://10.2.0.1/", None),
            ("https://[fd00:2::7]/", None),
            ("ftp://10.1.2.3/", None),
        ] {
            assert_eq!(reach(&settings, url, false), expected, "{url}");
            let of_stranger = settings.reach(&url.parse().unwrap(), UrlSource::Stranger, false);
            assert_eq!(of_stranger.ok(), (url == "https://1.1.1.1/").then_some(Reach::Public));
        }
    }
}
