//! Connections to a server: permitted IP addresses, and TLS.
//!
//! Invariant: the client connects to the same IP address that it has checked. With a second lookup, the name
//! could resolve to a public IP address for the check, and to a private one for the connection (DNS
//! rebinding).

use std::net::IpAddr;
use std::sync::{Arc, LazyLock};

use ipnet::IpNet;
use janua_services::dns;
use janua_services::outbound::is_public;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    ClientConfig, ConfigBuilder, DigitallySignedStruct, RootCertStore, SignatureScheme,
    WantsVerifier,
};
use rustls_platform_verifier::BuilderVerifierExt;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use url::Url;

const NOT_PERMITTED: &str = "must have a public IP address. For a private one, add its network to \
    outbound.ldap_networks in the configuration file of each node, or with `janua serve --set`";

/// The IP addresses that directories may have, besides the public ones.
#[derive(Debug, Clone, Default)]
pub struct Networks {
    /// True if every address is permitted.
    pub allows_private_addresses: bool,
    /// The setting `outbound.ldap_networks`.
    pub allowed: Vec<IpNet>,
}

/// The content of a URL.
pub(super) struct Server {
    pub name: ServerName<'static>,
    port: u16,
    pub is_ldaps: bool,
}

impl Server {
    pub fn parse(url: &str) -> Result<Self, &'static str> {
        const RULE: &str = "must be a URL such as ldaps://dc1.corp.example, without user or path";
        let url = Url::parse(url).map_err(|_| RULE)?;
        let is_bare = url.as_str().trim_end_matches('/') == &url[..url::Position::AfterPort];
        if !is_bare || url.authority().contains('@') || !matches!(url.scheme(), "ldap" | "ldaps") {
            return Err(RULE);
        }
        let host = url.host_str().ok_or(RULE)?.trim_matches(['[', ']']).to_ascii_lowercase();
        let is_ldaps = url.scheme() == "ldaps";
        let port = url.port().unwrap_or(if is_ldaps { 636 } else { 389 });
        Ok(Self { name: ServerName::try_from(host).map_err(|_| RULE)?, port, is_ldaps })
    }

    /// The IP address, if the URL determines it.
    fn address(&self) -> Option<IpAddr> {
        match &*self.name.to_str() {
            "localhost" => Some(std::net::Ipv4Addr::LOCALHOST.into()),
            host => host.parse().ok(),
        }
    }

    /// True if the connection has no TLS. No answer of a name server decides this.
    pub fn is_plain(&self) -> bool {
        !self.is_ldaps && self.address().is_some_and(|address| address.is_loopback())
    }
}

impl Networks {
    /// Checks the text of a URL. Host names are checked when they are resolved.
    pub fn check_url(&self, url: &str) -> Result<(), &'static str> {
        let is_permitted = Server::parse(url)?.address().is_none_or(|one| self.permits(one));
        if is_permitted { Ok(()) } else { Err(NOT_PERMITTED) }
    }

    fn permits(&self, address: IpAddr) -> bool {
        self.allows_private_addresses
            || is_public(address)
            || self.allowed.iter().any(|network| network.contains(&address.to_canonical()))
    }

    /// Connects to the first permitted IP address of a server that accepts.
    pub(super) async fn connect(&self, server: &Server) -> Result<TcpStream, String> {
        let addresses = match server.address() {
            Some(address) => vec![address],
            None => dns::addresses(&server.name.to_str()).await.map_err(|_| "unknown host name")?,
        };
        let mut failure = format!("the server {NOT_PERMITTED}");
        for address in addresses.into_iter().filter(|address| self.permits(*address)) {
            let stream = TcpStream::connect((address, server.port)).await;
            match stream.and_then(|stream| stream.set_nodelay(true).map(|()| stream)) {
                Ok(stream) => return Ok(stream),
                Err(error) => failure = error.to_string(),
            }
        }
        Err(failure)
    }
}

/// Checks the text of certificate authorities.
pub fn check_certificate(pem: &str) -> Result<(), &'static str> {
    authorities(pem).map(drop)
}

fn authorities(pem: &str) -> Result<RootCertStore, &'static str> {
    const RULE: &str = "must be certificates in PEM format";
    let mut roots = RootCertStore::empty();
    for certificate in CertificateDer::pem_slice_iter(pem.as_bytes()) {
        roots.add(certificate.map_err(|_| RULE)?).map_err(|_| RULE)?;
    }
    if roots.is_empty() { Err(RULE) } else { Ok(roots) }
}

/// Returns a connector that trusts only these authorities, or else those of the system.
pub(super) fn connector(pem: Option<&str>) -> Result<TlsConnector, rustls::Error> {
    // Reading the authorities of the system takes milliseconds.
    static SYSTEM: LazyLock<Result<TlsConnector, rustls::Error>> = LazyLock::new(|| {
        Ok(Arc::new(builder()?.with_platform_verifier()?.with_no_client_auth()).into())
    });
    let Some(pem) = pem else { return SYSTEM.clone() };
    let roots = authorities(pem).map_err(|rule| rustls::Error::General(rule.into()))?;
    let builder = builder()?;
    let chains = WebPkiServerVerifier::builder_with_provider(
        roots.into(),
        builder.crypto_provider().clone(),
    );
    let verifier = Arc::new(OwnCertificates {
        chains: chains.build().map_err(|error| rustls::Error::General(error.to_string()))?,
        certificates: CertificateDer::pem_slice_iter(pem.as_bytes()).flatten().collect(),
    });
    let builder = builder.dangerous().with_custom_certificate_verifier(verifier);
    Ok(Arc::new(builder.with_no_client_auth()).into())
}

/// Verifier for `caCertificate`. A server that has exactly one of these certificates needs no name in it: Samba and
/// many appliances create theirs without one. The handshake still proves that the server has the key.
#[derive(Debug)]
struct OwnCertificates {
    certificates: Vec<CertificateDer<'static>>,
    chains: Arc<WebPkiServerVerifier>,
}

impl ServerCertVerifier for OwnCertificates {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        if self.certificates.iter().any(|own| own[..] == certificate[..]) {
            return Ok(ServerCertVerified::assertion());
        }
        self.chains.verify_server_cert(certificate, intermediates, name, ocsp_response, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.chains.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.chains.supported_verify_schemes()
    }
}

fn builder() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, rustls::Error> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_names_a_public_or_listed_server() {
        let allowed = vec!["10.1.0.0/16".parse().unwrap()];
        let networks = Networks { allows_private_addresses: false, allowed };
        for url in ["ldaps://dc1.corp.example/", "ldap://10.1.2.3:1389", "ldap://1.1.1.1"] {
            assert!(networks.check_url(url).is_ok() && !Server::parse(url).unwrap().is_plain());
        }
        let hosts =
            "10.2.0.1 LOCALHOST [::1] [::ffff:7f00:1] 2130706433 a@b.example a.example/o=b ";
        for host in hosts.split(' ') {
            assert!(networks.check_url(&format!("ldap://{host}")).is_err(), "{host}");
        }
    }
}
